//! The breakdown of several requests' time by activity, summed over their critical paths.

use std::collections::{BTreeMap, BTreeSet};

use partita_host::{NodeId, SpanKind};
use partita_kernel::{Arrange, Gather};

use super::critical_path::PathSegment;
use super::explainer::Explainer;
use super::faults::Whereabouts;
use crate::explain::facts::time::{Activity, Breakdown, TimeUse};

/// The maximum number of activities in a breakdown.
const LISTED: usize = 3;

/// The time spent on one activity at one service or client.
pub(crate) struct TimeShare<'a> {
    pub(crate) used: TimeUse,
    /// The guard that was waited for.
    pub(crate) guard: Option<&'a str>,
    pub(crate) segments: Vec<PathSegment>,
    pub(crate) nanos: u128,
}

impl TimeShare<'_> {
    pub(crate) fn activity(&self, explainer: &Explainer<'_>) -> Activity {
        let longest = self.segments.iter().max_by_key(|it| it.length()).expect("a share has a segment");
        let behind = explainer.trees.all()[longest.span].peer;
        let sightings = self.long_segments().into_iter().map(|(_, (from, _))| from).collect();
        explainer.activity(self.used, &self.nodes(), (self.guard, behind), sightings)
    }

    pub(crate) fn nodes(&self) -> Vec<NodeId> {
        self.segments.iter().map(|segment| segment.node).gather::<BTreeSet<_>>().into_iter().collect()
    }

    /// Returns the segments of at least average length, because the few long segments show the cause.
    pub(crate) fn long_segments(&self) -> Vec<Whereabouts> {
        let is_long =
            |it: &&PathSegment| u128::from(it.length().as_nanos()) * self.segments.len() as u128 >= self.nanos;
        self.segments.iter().filter(is_long).map(|it| (it.node, (it.from, it.to))).collect()
    }
}

/// The time shares of all activities, largest first.
pub(crate) struct TimeShares<'a>(pub(crate) Vec<TimeShare<'a>>);

impl<'a> Explainer<'a> {
    /// Breaks down the time of these spans by activity, including only the segments that match `counts`.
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
    pub(crate) fn total(&self) -> u128 {
        self.0.iter().map(|share| share.nanos).sum()
    }

    /// Returns the largest shares; `None` if no time has passed.
    pub(crate) fn breakdown(&self, explainer: &Explainer<'_>) -> Option<Breakdown> {
        let largest = self.percentages().into_iter().zip(&self.0).take(LISTED).filter(|&(percent, _)| percent > 0);
        let shares: Vec<_> = largest.map(|(percent, share)| (percent, share.activity(explainer))).collect();
        (!shares.is_empty()).then_some(Breakdown(shares))
    }

    /// Returns the percentage of each share. The largest remainders are rounded up, so that the percentages sum to 100.
    pub(crate) fn percentages(&self) -> Vec<u64> {
        let total = self.total().max(1);
        let mut percentages: Vec<_> = self.0.iter().map(|share| (share.nanos * 100 / total) as u64).collect();
        let mut by_remainder: Vec<_> = (0..self.0.len()).collect();
        by_remainder.arrange_by_key(|&place| std::cmp::Reverse(self.0[place].nanos * 100 % total));
        let missing = 100 - percentages.iter().sum::<u64>();
        by_remainder.into_iter().take(missing as usize).for_each(|place| percentages[place] += 1);
        percentages
    }
}
