//! The runs of the unchanged scenario, against which each changed run is judged. Seeds are given by their places in this list.

use std::collections::BTreeSet;

use partita_check::{Class, Verdict};

use super::change::Action;
use super::plan::{Candidate, Rejected, is_of_figure};
use super::price::Price;
use super::trial::Outcome;

pub(super) struct Baseline {
    /// The runs under successive seeds, from that of the refuted run.
    pub(super) runs: Vec<Outcome>,
    /// The ids of the faults that no refuted check needs.
    pub(super) harmless: BTreeSet<String>,
}

impl Baseline {
    pub(super) fn verdict(&self) -> Verdict {
        self.runs[0].verdict
    }

    pub(super) fn violates_safety(&self) -> bool {
        self.verdict().class() == Some(Class::Safety)
    }

    pub(super) fn seed(&self, place: usize) -> u64 {
        self.runs[0].seed.wrapping_add(place as u64)
    }

    pub(super) fn fails(&self, seed: usize) -> bool {
        self.runs[seed].fails_like(&self.runs[0])
    }

    pub(super) fn failing(&self) -> u64 {
        (0..self.runs.len()).filter(|&seed| self.fails(seed)).count() as u64
    }

    /// Whether a changed run meets the limits where the unchanged one fails, is no worse elsewhere, and meets the same faults.
    pub(super) fn passes(&self, seed: usize, outcome: &Outcome) -> bool {
        let unchanged = &self.runs[seed];
        let is_good =
            if self.fails(seed) { outcome.meets_limits(unchanged) } else { outcome.is_no_worse_than(unchanged) };
        is_good && !outcome.escapes_fault_of(unchanged, &self.harmless)
    }

    pub(super) fn price(&self, changed: &[(usize, Outcome)]) -> Price {
        // The order of the seeds fixes the rounding of the sums, so that `compare` gets the same means.
        let mut changed = Vec::from_iter(changed);
        changed.sort_unstable_by_key(|(seed, _)| *seed);
        Price::of(&changed.iter().map(|(seed, run)| [&self.runs[*seed].sheet, &run.sheet]).collect::<Vec<_>>())
    }

    pub(super) fn price_of_run(&self, seed: usize, changed: &Outcome) -> Price {
        Price::of(&[[&self.runs[seed].sheet, &changed.sheet]])
    }

    /// Whether a new guard hides a bug by refusing the requests that show it. That is a change of the load.
    pub(super) fn withholds_load(&self, candidate: &Candidate, price: &Price) -> bool {
        let adds_guard = candidate.changes.iter().any(|change| matches!(change.action, Action::Add(_)));
        adds_guard && price.has("availability") && !is_of_figure(self.verdict())
    }

    pub(super) fn rejection(&self, candidate: Candidate, outcome: Outcome) -> Rejected {
        let unchanged = &self.runs[candidate.seed];

        // A change that the faults miss has not helped, and neither has one that moves the failure to another seed.
        let is_moved = !self.fails(candidate.seed) && outcome.fails_like(&self.runs[0]);
        let price = self.price_of_run(candidate.seed, &outcome);
        let is_void = is_moved
            || outcome.lacks_memory
            || self.withholds_load(&candidate, &price)
            || outcome.escapes_fault_of(unchanged, &self.harmless);

        let distance = if is_void { 1.0 } else { outcome.distance(unchanged) };
        Rejected { candidate, outcome, distance }
    }
}
