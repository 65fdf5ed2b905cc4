//! The ranking of the candidates that hold.

use super::change::Change;
use super::plan::Candidate;
use super::price::Cost;
use super::trial::Outcome;

/// The classes of remedies, the best first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Merit {
    Design,
    Capacity,
    /// It leaves work undone, as a fallback does.
    Partial,
}

impl Merit {
    fn of(changes: &[Change], price: &[Cost]) -> Self {
        if price.iter().any(|cost| cost.is_undone_work) {
            Self::Partial
        } else if adds_capacity(changes, price) {
            Self::Capacity
        } else {
            Self::Design
        }
    }

    /// The number of remedies of this class that the search reports.
    pub(super) const fn wanted(self) -> usize {
        if matches!(self, Self::Design) { 3 } else { 1 }
    }
}

/// A candidate that holds under the seeds that it was run with.
pub(super) struct Passed {
    pub(super) candidate: Candidate,
    /// Its runs, each with the place of its seed.
    pub(super) runs: Vec<(usize, Outcome)>,
    pub(super) price: Vec<Cost>,
    pub(super) relies_on_timing: bool,
}

impl Passed {
    pub(super) fn merit(&self) -> Merit {
        Merit::of(&self.candidate.changes, &self.price)
    }

    pub(super) fn rank(&self) -> impl Ord + use<> {
        let changes = &self.candidate.changes;
        (
            self.merit(),
            self.relies_on_timing,
            loses_answers(&self.price),
            changes.len(),
            self.price.len(),
            changes[0].tier,
        )
    }
}

pub(super) fn loses_answers(price: &[Cost]) -> bool {
    price.iter().any(|cost| cost.before.name == "availability")
}

/// Whether a change adds a resource or raises a limit, or makes an autoscaler use more replicas.
pub(super) fn adds_capacity(changes: &[Change], price: &[Cost]) -> bool {
    changes.iter().any(|change| change.is_capacity) || price.iter().any(|cost| cost.before.name == "replica_time")
}
