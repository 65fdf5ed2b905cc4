//! The writes that a replica still had to apply at some time. Replication has no spans, so this is computed from the times at which
//! the leader served writes, and from the replica's mean work for one.

use partita_check::Phase;
use partita_host::{NodeId, SpanKind};
use partita_kernel::{Span, Time};

use super::explainer::Explainer;

pub(crate) struct UnappliedWrites {
    /// The leader's serve spans of all writes since the replica was last idle.
    pub(crate) writes: Vec<usize>,
    pub(crate) since: Time,
    /// The replica's work for one write, and the time that it needs for those that are left.
    pub(crate) cost: Span,
    pub(crate) wait: Span,
}

impl Explainer<'_> {
    pub(crate) fn unapplied_writes(&self, replica: NodeId, leader: NodeId, at: Time) -> Option<UnappliedWrites> {
        let (spans, load) = (self.trees.all(), self.run.load_in(Phase::Always));
        let is_write = |&index: &usize| {
            (spans[index].kind, spans[index].node) == (SpanKind::Serve, leader) && self.trees.summary(index).is_change
        };
        let all: Vec<_> = (0..spans.len()).filter(is_write).collect();
        let for_requests =
            spans.iter().filter(|it| (it.kind, it.node) == (SpanKind::Work, replica) && load.counts(it.start));
        let for_writes = for_requests.fold(load.busy_nodes(&[replica])?.0, |rest, it| rest - it.end.since(it.start));
        let measured = all.iter().filter(|&&write| load.counts(spans[write].start)).count();
        let cost = Span::from_nanos(for_writes.as_nanos().checked_div(measured as u64)?);
        let (mut writes, mut idle_from) = (Vec::new(), Time::ZERO);
        for write in all.into_iter().filter(|&write| spans[write].start <= at) {
            if idle_from <= spans[write].start {
                (writes, idle_from) = (Vec::new(), spans[write].start);
            }
            writes.push(write);
            idle_from += cost;
        }
        Some(UnappliedWrites { since: spans[*writes.first()?].start, writes, cost, wait: idle_from.since(at) })
    }
}
