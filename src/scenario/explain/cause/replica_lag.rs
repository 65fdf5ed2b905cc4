//! Why a replica lacked a write. Replication has no spans, so the backlog of a replica is computed from the times at which
//! the leader served writes, and from the replica's mean work for one.

use partita_check::Phase;
use partita_host::{NodeId, SpanKind};
use partita_kernel::{Span, Time};

use super::diagnosis::Diagnosis;
use super::explainer::Explainer;
use super::overload::{BUSY, FEWEST};
use crate::explain::facts::chain::Chain;
use crate::explain::facts::load::Sent;
use crate::explain::facts::nodes::{Impairment, Moment, NodeCause};

struct UnappliedWrites {
    /// The leader's serve spans of all writes since the replica was last idle.
    writes: Vec<usize>,
    since: Time,
    /// The replica's work for one write, and the time that it needs for those that are left.
    cost: Span,
    wait: Span,
}

impl Explainer<'_> {
    fn unapplied_writes(&self, replica: NodeId, leader: NodeId, at: Time) -> Option<UnappliedWrites> {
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

impl Diagnosis<'_, '_> {
    /// Finds why a replica lacked, until some time, the write that another replica had served in an interval.
    pub(crate) fn replica_delay(
        &self,
        replica: NodeId,
        writer: NodeId,
        served: (Time, Time),
        until: Time,
    ) -> Option<Chain> {
        let since_write = (served.0, until);
        let mut intervals = [(Moment::DuringWrite, served), (Moment::SinceWrite, since_write)].into_iter();
        let found = intervals.find_map(|(moment, interval)| {
            Some((moment, self.explainer.hindrance(replica, Some(writer), interval)?))
        });

        let is_stopped = found.as_ref().is_some_and(|(_, it)| it.impairment.is_stop());
        let overload = if is_stopped { None } else { self.busy_replica(replica, writer, since_write) };

        // A slow link does not explain a busy replica.
        let found = found.filter(|(_, it)| overload.is_none() || it.impairment == Impairment::Degraded);
        Chain::from(overload).then(found.map(|(moment, hindrance)| hindrance.at(moment))).non_empty()
    }

    /// Finds that a replica's cores were saturated, or that they had earlier writes to apply for most of an interval.
    fn busy_replica(&self, node: NodeId, writer: NodeId, (from, to): (Time, Time)) -> Option<Chain> {
        let replica = self.explainer.node_name(node);
        let (work, cores) = self.load.busy_nodes(&[node])?;
        let busy = u128::from(work.as_nanos()) * 100 / u128::from(cores.as_nanos().max(1));
        if busy >= BUSY {
            return Some(NodeCause::BusyReplica(replica, busy as u64).into());
        }

        let UnappliedWrites { writes, since, cost, wait } = self.explainer.unapplied_writes(node, writer, from)?;
        if wait.times(2) < to.since(from) || writes.len() < FEWEST {
            return None;
        }
        let backlog = NodeCause::UnappliedWrites { replica, writes: writes.len(), length: from.since(since), cost };
        Some(Chain::from(backlog).then(self.largest_sender(&writes, Sent::UnappliedWrites)))
    }
}
