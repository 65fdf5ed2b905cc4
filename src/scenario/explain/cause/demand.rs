//! The requests that some replicas received in an interval: their rate, their cost and their senders.

use std::collections::{BTreeMap, BTreeSet};

use partita_fault::FaultReport;
use partita_host::{NodeId, SpanKind, SpanOutcome};
use partita_kernel::{Arrange, Span, Time};

use super::explainer::Explainer;
use super::faults::active_at;
use super::overload::is_request;
use crate::explain::facts::load::{Rate, RepeatKind};
use crate::format::faults::{Harm, harm};

/// The source of some work. A service is represented by its first replica.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Sender {
    /// The first attempts of a client's operations, or the background work of a service.
    Origin(NodeId),
    Repeats(RepeatKind, NodeId),
}

/// The load on some replicas in an interval.
pub(crate) struct Demand {
    pub(crate) requests: u64,
    pub(crate) rate: Rate,
    /// The requests that were only sent on to a leader.
    pub(crate) redirected: u64,
    /// The mean work for a request that got any; `None` if none did.
    pub(crate) cost: Option<Span>,
    /// The nanoseconds of work that each sender asked for, the largest first.
    pub(crate) senders: Vec<(Sender, u128)>,
}

/// The requests of one sender that arrived in an interval, and the work that was done for it in that interval.
#[derive(Default)]
struct SentWork {
    requests: usize,
    /// The spans that the work belongs to.
    served: BTreeSet<Option<usize>>,
    nanos: u128,
}

impl<'a> Explainer<'a> {
    pub(crate) fn demand(&self, nodes: &[NodeId], (from, to): (Time, Time)) -> Demand {
        let (mut by_sender, is_meant) = (BTreeMap::<Sender, SentWork>::new(), self.among(nodes));
        let mut redirected = 0;

        // A slowdown stretches the work in progress, which then says nothing about the time before it.
        let ends_at_slowdown =
            self.run.faults.iter().any(|fault| fault.start == Some(to) && harm(fault.kind) == Some(Harm::Slows));
        for (index, span) in self.trees.all().iter().enumerate() {
            if !(from..to).contains(&span.start) || !is_meant(span.node) {
                continue;
            }
            if is_request(span) {
                by_sender.entry(self.sender(index)).or_default().requests += 1;
                redirected += u64::from(span.outcome == SpanOutcome::Redirected);
            } else if span.kind == SpanKind::Work && !(ends_at_slowdown && span.end > to) {
                let sent = by_sender.entry(self.sender(index)).or_default();
                sent.served.insert(span.parent());
                sent.nanos += u128::from(span.end.since(span.start).as_nanos());
            }
        }
        let requests: usize = by_sender.values().map(|it| it.requests).sum();
        let served: usize = by_sender.values().map(|it| it.served.len()).sum();
        let cost = by_sender.values().map(|it| it.nanos).sum::<u128>().checked_div(served as u128);
        // Under a backlog the cores work for earlier requests, so the work that was done only tells the cost of each sender's.
        let asked = |sent: &SentWork| match sent.nanos.checked_div(sent.served.len() as u128).or(cost) {
            Some(each) if sent.requests > 0 => each * sent.requests as u128,
            _ => sent.nanos,
        };
        let mut senders: Vec<_> = by_sender.iter().map(|(&sender, sent)| (sender, asked(sent))).collect();
        senders.arrange_by_key(|&(_, nanos)| std::cmp::Reverse(nanos));
        Demand {
            requests: requests as u64,
            redirected,
            rate: Rate::of(requests, to.since(from)),
            cost: cost.map(|nanos| Span::from_nanos(nanos as u64)),
            senders,
        }
    }

    pub(crate) fn sender(&self, span: usize) -> Sender {
        let of_service = |node| self.service(node).map_or(node, |service| self.run.reach.replicas(service)[0]);
        let spans = self.trees.all();
        match self.repetitions().of(span).filter(|it| it.adds_load()) {
            Some(it) => Sender::Repeats(it.kind, of_service(spans[it.attempt()].node)),
            None => Sender::Origin(of_service(spans[self.root_of(span)].node)),
        }
    }

    /// Returns the surges that multiplied the load of the clients of these spans, if at least half of them began during one.
    pub(crate) fn surges(&self, spans: impl Iterator<Item = usize>) -> Vec<&'a FaultReport> {
        let roots = spans.map(|span| &self.trees.all()[self.root_of(span)]);
        let places: Vec<_> = roots.map(|root| (root.node, (root.start, root.start))).collect();
        active_at(&self.suspects, &places, |_, harm| harm == Harm::Loads)
    }
}
