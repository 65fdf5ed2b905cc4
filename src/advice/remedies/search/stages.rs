//! How each stage of the search takes the outcome of a run. Each function returns whether its stage goes on.

use partita_check::Class;

use crate::remedies::gate;
use crate::remedies::merit::Passed;
use crate::remedies::plan::{Candidate, is_of_figure};
use crate::remedies::row::Row;
use crate::remedies::trial::Outcome;
use crate::remedies::validation::{LongerRun, LongerTest};

use super::{ENOUGH_SEEDS, MOST_SEEDS, RemedySearch, Stage};

impl RemedySearch {
    pub(super) fn record_seed(&mut self, seed: usize, outcome: Option<Outcome>) -> bool {
        // The seeds have to be a range for the command that repeats them.
        let Some(outcome) = outcome.filter(|it| (self.baseline.runs[0].seed..u64::MAX).contains(&it.seed)) else {
            return false;
        };
        self.baseline.runs.truncate(seed);
        self.baseline.runs.push(outcome);
        self.stage = Stage::Seeds(seed + 1);

        // Each confirmation costs as much as these runs.
        let (failing, spent) = (self.baseline.failing(), self.progress());
        failing < self.wanted_seeds
            && self.baseline.runs.len() < MOST_SEEDS
            && spent < if failing < ENOUGH_SEEDS { 0.3 } else { 0.15 }
    }

    pub(super) fn record_control(&mut self, outcome: Option<Outcome>) -> bool {
        let (Stage::Control { control, seed }, Some(outcome)) = (&mut self.stage, outcome) else { return false };
        let first = &self.baseline.runs[0];
        let mut refuted = first.failed.iter().filter(|(_, finding)| finding.is_refuted());
        if outcome.fails_like(first) {
            let class = outcome.verdict.class().filter(|_| outcome.verdict != first.verdict);
            control.other_class = class.filter(|_| control.failing == 0 || control.other_class == class);
            control.failing += 1;
        } else if refuted.any(|check| outcome.counterpart(check).is_some()) {
            control.inconclusive += 1;
        }
        *seed += 1;
        self.control = (*seed == self.baseline.runs.len()).then(|| control.clone());
        self.control.is_none()
    }

    pub(super) fn record_screening(&mut self, outcome: Option<Outcome>) -> bool {
        let Some(candidate) = self.unscreened.pop_front() else { return false };
        if let Some(outcome) = outcome {
            self.tried += 1;
            if self.baseline.passes(candidate.seed, &outcome) {
                let verdict = self.baseline.verdict();
                let row = Row {
                    price: self.baseline.price_of_run(candidate.seed, &outcome),
                    relies_on_timing: self.relies_on_timing(&candidate),
                    is_for_objective: is_of_figure(verdict),
                    ..Row::of(candidate.changes.clone())
                };
                let passed =
                    Passed { candidate, runs: Vec::new(), screening: outcome, row, verdict, has_faced_gate: false };
                if !self.baseline.withholds_load(&passed.candidate, &passed.row.price) {
                    self.shortlist.waiting.push(passed);
                }
            } else {
                self.rejected.push(self.baseline.rejection(candidate, outcome));
            }
        }
        !self.unscreened.is_empty() && (self.shortlist.waiting.is_empty() || self.can_afford(3))
    }

    pub(super) fn record_alone(&mut self, outcome: Option<&Outcome>) -> bool {
        let Stage::Alone { passed, seed, failures } = std::mem::replace(&mut self.stage, Stage::Screen) else {
            return false;
        };
        let failures = failures + u64::from(outcome.is_some_and(|outcome| !self.baseline.passes(seed, outcome)));
        let is_enough = failures >= ENOUGH_SEEDS.min(self.baseline.failing());
        if is_enough || seed + 1 == self.baseline.runs.len() {
            self.tested_alone.push((passed.candidate.changes[0].clone(), is_enough));
            self.shortlist.waiting.insert(0, passed);
            return false;
        }
        self.stage = Stage::Alone { passed, seed: seed + 1, failures };
        true
    }

    pub(super) fn record_confirmation(&mut self, outcome: Option<Outcome>) -> bool {
        let Stage::Confirm { mut passed, mut seeds } = std::mem::replace(&mut self.stage, Stage::Screen) else {
            return false;
        };
        let (Some(seed), Some(outcome)) = (seeds.pop_front(), outcome) else { return false };
        if !self.baseline.passes(seed, &outcome) {
            self.rejected.push(self.baseline.rejection(Candidate { seed, ..passed.candidate }, outcome));
            return false;
        }

        // If the checks of data show a harm, other candidates may now be better.
        let merit = passed.merit();
        passed.runs.push((seed, outcome));
        if passed.runs.len() == 1 || seeds.is_empty() {
            passed.row.price = self.baseline.price(&passed.runs);
        }
        if seeds.is_empty() || passed.merit() > merit {
            self.shortlist.waiting.insert(0, passed);
            return false;
        }
        self.stage = Stage::Confirm { passed, seeds };
        true
    }

    pub(super) fn record_gate(&mut self, outcome: Option<Outcome>) -> bool {
        let Stage::Gate { mut passed, mut conditions } = std::mem::replace(&mut self.stage, Stage::Screen) else {
            return false;
        };

        if let Some((strain, original)) = self.healthy.iter().find(|(known, _)| *known == conditions[0]) {
            // A strain may not fit the file, for example because it has only a job.
            if let Some(original) = original {
                let Some(changed) = outcome else { return false };
                let paced = if self.baseline.violates_safety() { &changed } else { original };
                passed.row.regressions = match strain {
                    Some(strain) => Vec::from_iter(gate::under_strain(strain, original, &changed)),
                    None => gate::regressions(original, paced, &changed),
                };
            }
            conditions.pop_front();
        } else {
            // If the scenario fails without faults too, its own runs are the comparison, and their price shows any harm.
            self.has_gate &=
                conditions[0].is_some() || outcome.as_ref().is_some_and(|it| it.verdict.class().is_none());
            self.healthy.push((conditions[0].clone(), outcome));
        }

        let goes_on = self.has_gate && !conditions.is_empty() && passed.row.regressions.is_empty();
        if goes_on {
            self.stage = Stage::Gate { passed, conditions };
        } else {
            passed.has_faced_gate = true;
            self.shortlist.waiting.insert(0, passed);
        }
        goes_on
    }

    pub(super) fn record_validation(&mut self, outcome: Option<&Outcome>) -> bool {
        let (Stage::Validate(longer), Some(Passed { row: Row { validation, .. }, .. })) =
            (&mut self.stage, self.shortlist.confirmed.last_mut())
        else {
            return false;
        };
        let is_refuted = outcome.is_some_and(|outcome| outcome.verdict.class().is_some());

        if let Some(faults) = longer.take() {
            validation.longer = match outcome {
                Some(outcome) if is_refuted || outcome.holds() => {
                    let is_unsafe = matches!(outcome.verdict.class(), Some(Class::Safety | Class::Crash));
                    LongerTest::Decided(LongerRun { faults, seed: outcome.seed, holds: !is_refuted, is_unsafe })
                }
                Some(_) => LongerTest::Inconclusive,
                None => LongerTest::NotRun,
            };
            return true;
        }

        let Some(outcome) = outcome else { return false };
        validation.seeds += 1;
        validation.failing_seeds.extend(is_refuted.then_some(outcome.seed));
        validation.seeds < self.fresh_seeds as u64
    }

    /// Whether a candidate avoids a violation of safety only by winning a race, or postpones something beyond the end of the load.
    fn relies_on_timing(&self, Candidate { changes, .. }: &Candidate) -> bool {
        self.baseline.violates_safety()
            && changes.iter().all(|change| change.is_timing() || change.raises_threshold || change.only_adds_speed())
            || changes.iter().any(|change| change.outlasts(self.duration))
    }
}
