//! The uses of the time of several requests, summed over their critical paths.

use std::collections::{BTreeMap, BTreeSet};

use partita_host::{NodeId, SpanKind};
use partita_kernel::{Arrange, Gather};

use super::critical_path::{PathSegment, TimeUse};
use super::explainer::Explainer;

/// The number of uses that a sentence names.
const NAMED: usize = 3;

/// One use of time at one service or client.
pub(crate) struct TimeShare<'a> {
    pub(crate) used: TimeUse,
    /// The guard that was waited for.
    pub(crate) guard: Option<&'a str>,
    pub(crate) segments: Vec<PathSegment>,
    pub(crate) nanos: u128,
}

impl TimeShare<'_> {
    pub(crate) fn nodes(&self) -> Vec<NodeId> {
        self.segments.iter().map(|segment| segment.node).gather::<BTreeSet<_>>().into_iter().collect()
    }
}

/// All uses, the largest first.
pub(crate) struct TimeShares<'a>(pub(crate) Vec<TimeShare<'a>>);

impl<'a> Explainer<'a> {
    /// The uses of the time of these spans, as far as they count.
    pub(crate) fn time_shares(
        &self,
        spans: impl Iterator<Item = usize>,
        counts: impl Fn(&PathSegment) -> bool,
    ) -> TimeShares<'a> {
        let mut shares = BTreeMap::new();
        for segment in spans.flat_map(|span| self.critical_path(span)).filter(counts) {
            let span = &self.trees.all()[segment.span];
            let (used, guard) = (segment.used, self.trees.name_of(span).filter(|_| span.kind == SpanKind::GuardWait));
            let share = shares.entry((used, self.service(segment.node), guard));
            let share = share.or_insert_with(|| TimeShare { used, guard, segments: Vec::new(), nanos: 0 });
            share.nanos += u128::from(segment.length().as_nanos());
            share.segments.push(segment);
        }
        let mut shares: Vec<_> = shares.into_values().collect();
        shares.arrange_by_key(|share| std::cmp::Reverse(share.nanos));
        TimeShares(shares)
    }
}

impl TimeShares<'_> {
    /// The percentage of each use, rounded so that they sum to 100: the largest remainders are rounded up.
    pub(crate) fn percentages(&self) -> Vec<u128> {
        let total = self.0.iter().map(|share| share.nanos).sum::<u128>().max(1);
        let mut percentages: Vec<_> = self.0.iter().map(|share| share.nanos * 100 / total).collect();
        let mut by_remainder: Vec<_> = (0..self.0.len()).collect();
        by_remainder.arrange_by_key(|&place| std::cmp::Reverse(self.0[place].nanos * 100 % total));
        let missing = 100 - percentages.iter().sum::<u128>();
        by_remainder.into_iter().take(missing as usize).for_each(|place| percentages[place] += 1);
        percentages
    }

    /// The largest uses and the rest, as a list; `None` if no time has passed.
    pub(crate) fn in_words(&self, explainer: &Explainer<'_>) -> Option<String> {
        let named = self.0.iter().zip(self.percentages()).take(NAMED).filter(|&(_, percent)| percent > 0);
        let (mut rest, mut parts) = (100, Vec::new());
        for (share, percent) in named {
            rest -= percent;
            parts.push(format!("{percent}% {}", explainer.use_in_words(share.used, &share.nodes(), share.guard)));
        }
        parts.first()?;
        parts.extend((rest > 0).then(|| format!("{rest}% elsewhere")));
        Some(parts.join(", "))
    }
}

impl Explainer<'_> {
    /// A use of time at these nodes, to follow "time was spent".
    pub(crate) fn use_in_words(&self, used: TimeUse, nodes: &[NodeId], guard: Option<&str>) -> String {
        let who = self.who(nodes);
        let TimeUse::Within(kind) = used else {
            return match used {
                TimeUse::Network => format!("on the network to and from {who}"),
                _ => format!("waiting for lost calls to {who}"),
            };
        };
        match kind {
            SpanKind::Work => format!("computing at {who}"),
            SpanKind::Sleep => format!("in a `wait` of {who}"),
            SpanKind::SessionWait => format!("waiting for a free session of {who}"),
            SpanKind::EntryWait => format!("waiting at the entry of {who}"),
            SpanKind::CoreWait => format!("waiting for a core of {who}"),
            SpanKind::HostWait => format!("waiting for the process of {who}"),
            SpanKind::GuardWait => format!("waiting for the {} of {who}", guard.unwrap_or("guard").replace('_', " ")),
            SpanKind::Backoff => format!("in the backoff of {who}"),
            SpanKind::LockWait => format!("waiting at {who} for a lock that was held"),
            SpanKind::Queued => format!("waiting in the queue {who}"),
            _ => format!("inside {who}"),
        }
    }

    /// The names of some nodes; that of their service if they are many.
    pub(crate) fn who(&self, nodes: &[NodeId]) -> String {
        let names: Vec<_> = nodes.iter().map(|&node| self.run.simulation.name(node)).collect();
        let service = nodes.first().and_then(|&first| self.service(first));
        let service = service.filter(|&service| nodes.iter().all(|&node| self.service(node) == Some(service)));
        let is_one_group = service.is_some() && nodes.iter().all(|node| self.peers(nodes[0]).contains(node));
        let shard = nodes.first().and_then(|&first| self.shard(first)).filter(|_| is_one_group);
        let shard = shard.map_or(String::new(), |shard| format!(" (shard {shard})"));
        match (service, names.split_last()) {
            (Some(_), _) if names.len() > NAMED && is_one_group => self.group_name(nodes[0]),
            (Some(service), _) if names.len() > NAMED => format!("\"{}\"", self.run.scenario.services[service].name),
            (_, Some(_)) if names.len() > NAMED => format!("one of {} nodes", names.len()),
            (_, Some((last, []))) => format!("{last}{shard}"),
            (_, Some((last, others))) => format!("{} and {last}{shard}", others.join(", ")),
            (_, None) => "no node".to_owned(),
        }
    }
}
