//! The ranking of the candidates that hold.

use partita_check::{Concern, Verdict};

use super::change::{Change, Relevance, Tier};
use super::plan::{Candidate, is_of_figure};
use super::row::{Harm, Row};
use super::trial::Outcome;

/// Rows are compared by these fields in turn, and the smallest comes first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Rank {
    /// It is a trade-off, and lacks more than a spare replica.
    is_behind_remedies: bool,
    fails_fresh_seeds: bool,
    is_found_by_search: bool,
    is_remedy_by_timing: bool,
    is_guess: bool,
    /// Capacity only moves the load at which a design fails, so it comes after isolation and after what the cause names.
    only_moves_limit: bool,
    turn: Option<usize>,
    relevance: Relevance,
    /// With whether no further change makes up for a part of it.
    worst_harm: Option<(Harm, bool)>,
    adds_capacity: bool,
    has_removal: bool,
    costs_availability: bool,
    depends_on_length_of_fault: bool,
    changes: usize,
    costs: usize,
    tier: Tier,
}

/// The classes of rows, the best first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Merit {
    Design,
    Capacity,
    TradeOff,
}

impl Merit {
    /// The number of rows of this class that the search reports.
    pub(super) const fn wanted(self) -> usize {
        if matches!(self, Self::Capacity) { 2 } else { 3 }
    }
}

/// A candidate that holds under the seeds that it was run with.
pub(super) struct Passed {
    pub(super) candidate: Candidate,
    /// Its audited runs, each with the place of its seed. There are none after the screening.
    pub(super) runs: Vec<(usize, Outcome)>,
    pub(super) screening: Outcome,
    /// Its row, without the evidence of the seeds.
    pub(super) row: Row,
    pub(super) has_faced_gate: bool,
    /// The verdict of the unchanged scenario.
    pub(super) verdict: Verdict,
}

impl Passed {
    /// Whether it limits the requests that wait for one dependency, so that others meet their objective.
    pub(super) fn isolates(&self) -> bool {
        is_of_figure(self.verdict) && self.candidate.changes.iter().all(|it| it.isolates && it.callee.is_some())
    }

    pub(super) fn merit(&self) -> Merit {
        if !self.row.harms().is_empty() {
            Merit::TradeOff
        } else if self.row.adds_capacity() {
            Merit::Capacity
        } else {
            Merit::Design
        }
    }

    pub(super) fn relevance(&self) -> Relevance {
        self.candidate.changes.iter().map(|change| change.relevance).max().unwrap_or(Relevance::Unnamed)
    }

    /// Whether a cause names one of its changes.
    pub(super) fn follows_cause(&self) -> bool {
        self.candidate.changes.iter().any(|change| change.relevance != Relevance::Unnamed)
    }

    /// Whether it holds under all fresh seeds that it was run with.
    pub(super) const fn is_reliable(&self) -> bool {
        self.row.validation.failing_seeds.is_empty()
    }

    /// Whether this row makes another candidate redundant: that one has another value of the same setting, or is a pair with these
    /// changes in it, and is no better.
    pub(super) fn covers(&self, other: &Self) -> bool {
        let mut changes = self.candidate.changes.iter();
        let is_repaired = other.candidate.is_repair && !self.candidate.is_repair && self.merit() == Merit::TradeOff;
        let is_less_available = other.candidate.changes.len() > 1
            && self.row.price.has("availability")
            && !other.row.price.has("availability");
        let is_less_safe =
            other.candidate.changes.len() > 1 && self.row.relies_on_timing && !other.row.relies_on_timing;
        !is_repaired
            && (other.candidate.turn.is_none() || self.candidate.turn.is_some())
            && !is_less_available
            && !is_less_safe
            && self.merit() <= other.merit()
            && changes.all(|own| other.candidate.changes.iter().any(|it| own.is_like(it)))
    }

    pub(super) fn rank(&self) -> Rank {
        let Row { changes, price, relies_on_timing, validation, .. } = &self.row;
        let worst_harm = self.row.harms().first().copied();

        Rank {
            is_behind_remedies: !self.row.ranks_as_remedy(),
            fails_fresh_seeds: !self.is_reliable(),
            is_found_by_search: self.candidate.turn.is_none(),
            is_remedy_by_timing: *relies_on_timing && worst_harm.is_none(),
            is_guess: self.relevance() == Relevance::Unnamed && !self.isolates(),
            only_moves_limit: is_of_figure(self.verdict) && self.merit() == Merit::Capacity,
            turn: self.candidate.turn,
            relevance: self.relevance(),
            worst_harm: worst_harm.map(|harm| (harm, !self.candidate.is_repair)),
            adds_capacity: self.row.adds_capacity(),
            has_removal: changes.iter().any(Change::is_removal),
            costs_availability: price.has("availability"),
            depends_on_length_of_fault: *relies_on_timing || validation.fails_longer_faults(),
            changes: changes.len(),
            costs: price.costs.iter().filter(|cost| cost.concern != Concern::Detail).count() + price.guarantees.len(),
            tier: changes[0].tier,
        }
    }
}
