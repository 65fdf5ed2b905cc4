//! The state machine of the search.
//!
//! It runs the unchanged scenario under successive seeds until enough of them fail. Then it screens candidates under one seed, and
//! confirms the best of those that pass under all seeds.
//!
//! A remedy is also run under the seeds that did not fail. Any change reshuffles the events, so a rare bug usually disappears from
//! the failing seeds whatever is changed, and moves to others. If the bug showed in k of the seeds, a change that does not affect it
//! passes all of them with a probability of about e^-k. For the same reason, the first change of a pair has to fail by itself
//! under enough seeds: otherwise any second change might seem to complete it.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use serde_json::{Value, json};

use partita_check::Class;
use partita_kernel::{Arrange, Span};
use partita_scenario::{Document, Registry, Run, Scenario};

use crate::needed_faults::NeededFaults;

use super::change::{Action, Change, Edit, Versions, edits};
use super::closest::{CLOSEST, closest};
use super::merit::{Merit, Passed, loses_answers};
use super::plan::{Candidate, Plan, Rejected, is_of_figure};
use super::price::{Cost, price};
use super::result::{Control, Remedies, Remedy, SearchEnd};
use super::trial::{Original, Outcome, Trial, escapes_nemesis};

/// The number of failing seeds that a remedy needs to be confirmed.
pub const ENOUGH_SEEDS: u64 = 5;
/// The number of failing seeds that the search looks for, and the most seeds that it runs for that.
const WANTED_SEEDS: u64 = 10;
const MOST_SEEDS: usize = 200;
/// A changed run may have this many times the events of the longest unchanged one, and this many more.
const EVENTS_FACTOR: u64 = 10;
const EVENTS_EXTRA: u64 = 200_000;

/// The limits of a search. No run starts once one of them is reached.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct SearchBudget {
    pub runs: u64,
    pub events: u64,
}

impl SearchBudget {
    pub const DEFAULT: Self = Self { runs: 1_000, events: 100_000_000 };
}

/// The purpose of the next runs. Seeds are places in [`RemedySearch::unchanged`].
enum Stage {
    Seeds,
    Control {
        control: Control,
        seed: usize,
    },
    Screen,
    /// Runs the first change of a pair by itself, to see whether it needs the second.
    Alone {
        passed: Passed,
        seed: usize,
        failures: u64,
    },
    Confirm {
        passed: Passed,
        seeds: VecDeque<usize>,
    },
    Ended(SearchEnd),
}

/// A search for the remedies of a refuted run.
pub struct RemedySearch {
    original: Arc<Original>,
    /// The file and the resolved scenario, of which the search edits the limits and the faults.
    file: Value,
    resolved: Value,
    duration: Span,
    budget: SearchBudget,
    spent: SearchBudget,
    plan: Plan,
    stage: Stage,
    /// The runs of the unchanged scenario under successive seeds, from that of the refuted run.
    unchanged: Vec<Outcome>,
    /// The control experiment, before its start and after its end.
    planned_control: Option<Control>,
    control: Option<Control>,
    /// The ids of the faults that no refuted check needs.
    harmless: BTreeSet<String>,
    /// The rest of the current round.
    unscreened: VecDeque<Candidate>,
    /// The candidates that have passed the screening, and wait for their confirmation.
    waiting: Vec<Passed>,
    found: Vec<Passed>,
    rejected: Vec<Rejected>,
    /// The first changes of pairs that were run by themselves, and whether enough seeds failed with each.
    tested_alone: Vec<(Change, bool)>,
    tried: u64,
}

impl RemedySearch {
    /// Starts a search. `scenario` was read from `document` with `registry`, and `run` is a refuted run of it.
    #[must_use]
    pub fn new(
        document: &Document,
        registry: &Registry,
        scenario: &Scenario,
        run: &Run,
        budget: SearchBudget,
    ) -> Self {
        // Controls do not affect a run, and the reader tries each of their values.
        let document = document.set("/controls", "null").unwrap_or_else(|_| document.clone());
        let original = Original { document, registry: registry.clone(), cancelled: scenario.cancelled() };
        let mut search = Self {
            file: original.document.tree().to_value(),
            resolved: scenario.resolved.clone(),
            plan: Plan::new(&original, scenario, run),
            original: Arc::new(original),
            duration: scenario.duration,
            budget,
            spent: SearchBudget { runs: 1, events: run.events + run.details().epilogue_events },
            stage: Stage::Seeds,
            unchanged: vec![Outcome::of(run)],
            planned_control: None,
            control: None,
            harmless: BTreeSet::new(),
            unscreened: VecDeque::new(),
            waiting: Vec::new(),
            found: Vec::new(),
            rejected: Vec::new(),
            tested_alone: Vec::new(),
            tried: 0,
        };
        search.check_budget();
        search
    }

    /// Allows the faults that the run does not need to miss. Also runs all seeds with the needed faults muted, if all of those are in
    /// the file: generated faults differ from seed to seed.
    #[must_use]
    pub fn with_needed_faults(mut self, run: &Run, needed: &[NeededFaults]) -> Self {
        let is_harmless = |place: &usize| needed.iter().all(|it| it.others.contains(place));
        let harmless = needed.first().into_iter().flat_map(|it| it.others.iter().copied()).filter(is_harmless);
        self.harmless.extend(harmless.map(|place| run.faults[place].id.clone()));
        let sets = needed
            .iter()
            .filter(|it| it.stopped_after.is_none())
            .flat_map(|it| it.alternative.iter().chain([&it.smallest]));
        let faults: BTreeSet<_> = sets.flat_map(|set| set.faults.iter().copied()).collect();
        if faults.last().is_none_or(|&last| self.resolved["faults"].get(last).is_none()) {
            return self;
        }
        let edits = self.fault_edits(faults.iter().copied(), "muted");
        let faults = faults.into_iter().map(|place| run.faults[place].id.clone()).collect();
        self.planned_control = Some(Control { faults, edits, failing: 0, inconclusive: 0 });
        self
    }

    /// Returns the edits that set a boolean field of some faults.
    fn fault_edits(&self, faults: impl Iterator<Item = usize>, field: &str) -> Vec<Edit> {
        let (mut edits, mut resolved) = (Vec::<Edit>::new(), self.resolved.clone());
        for place in faults.filter(|&place| self.resolved["faults"].get(place).is_some()) {
            // If the faults are a parameter, each edit replaces the whole list, and has to include the earlier ones.
            let versions = Versions { file: &self.file, resolved: &resolved };
            let edit = versions.edit(&format!("/faults/{place}/{field}"), json!(true));
            resolved["faults"][place][field] = json!(true);
            edits.retain(|earlier| earlier.pointer != edit.pointer);
            edits.push(edit);
        }
        edits
    }

    /// Returns the next runs in their order, or none if the search has ended.
    #[must_use]
    pub fn trials(&self) -> Vec<Trial> {
        let trial = |edits: &Arc<[Edit]>, seed| Trial {
            original: Arc::clone(&self.original),
            edits: Arc::clone(edits),
            seed,
        };
        let seed = |place: usize| self.unchanged[0].seed.wrapping_add(place as u64);
        let all =
            |edits: Arc<[Edit]>, places: Vec<usize>| places.into_iter().map(|it| trial(&edits, seed(it))).collect();
        match &self.stage {
            Stage::Seeds => {
                let missing = (WANTED_SEEDS - self.failing()) as usize;
                all(Arc::default(), (self.unchanged.len()..self.unchanged.len() + missing).collect())
            }
            Stage::Control { control, seed } => {
                all(control.edits[..].into(), (*seed..self.unchanged.len()).collect())
            }
            Stage::Screen => {
                self.unscreened.iter().map(|it| trial(&self.limited(&it.changes), seed(it.seed))).collect()
            }
            Stage::Confirm { passed, seeds } => {
                all(self.limited(&passed.candidate.changes), seeds.iter().copied().collect())
            }
            Stage::Alone { passed, seed, .. } => {
                all(self.limited(&passed.candidate.changes[..1]), (*seed..self.unchanged.len()).collect())
            }
            Stage::Ended(_) => Vec::new(),
        }
    }

    /// Records the outcome of the next run, which is `None` if it could not be made. Returns whether the other trials from
    /// [`Self::trials`] are still the next ones.
    pub fn record(&mut self, outcome: Option<Outcome>) -> bool {
        if let Some(outcome) = &outcome {
            self.spent.runs += 1;
            self.spent.events += outcome.events;
        }
        let goes_on = match &self.stage {
            Stage::Seeds => self.record_seed(outcome),
            Stage::Control { .. } => self.record_control(outcome),
            Stage::Screen => self.record_screening(outcome),
            Stage::Confirm { .. } => self.record_confirmation(outcome),
            Stage::Alone { .. } => self.record_alone(outcome.as_ref()),
            Stage::Ended(_) => return false,
        };
        if !goes_on {
            self.stage = self.next_stage();
        }
        self.check_budget() && goes_on
    }

    /// Returns the runs and events so far.
    #[must_use]
    pub const fn spent(&self) -> SearchBudget {
        self.spent
    }

    /// Returns the larger of the shares of the runs and of the events that are spent.
    #[must_use]
    pub fn progress(&self) -> f64 {
        let share = |spent: u64, of: u64| spent as f64 / of.max(1) as f64;
        share(self.spent.runs, self.budget.runs).max(share(self.spent.events, self.budget.events))
    }

    /// Ends the search if its budget is spent. Returns whether it goes on.
    fn check_budget(&mut self) -> bool {
        if self.progress() >= 1.0 && !matches!(self.stage, Stage::Ended(_)) {
            let end = if self.spent.runs >= self.budget.runs { SearchEnd::OutOfRuns } else { SearchEnd::OutOfEvents };
            if let Stage::Confirm { passed, .. } = std::mem::replace(&mut self.stage, Stage::Ended(end)) {
                self.waiting.insert(0, passed);
            }
        }
        !matches!(self.stage, Stage::Ended(_))
    }

    fn fails(&self, seed: usize) -> bool {
        self.unchanged[seed].fails_like(&self.unchanged[0])
    }

    fn failing(&self) -> u64 {
        (0..self.unchanged.len()).filter(|&seed| self.fails(seed)).count() as u64
    }

    /// Returns the edits of some changes, with a limit that ends a run whose events explode.
    fn limited(&self, changes: &[Change]) -> Arc<[Edit]> {
        let most =
            self.unchanged.iter().map(|run| run.events).max().unwrap_or_default() * EVENTS_FACTOR + EVENTS_EXTRA;
        let is_lower = self.resolved["limits"]["events"].as_u64().is_none_or(|own| most < own);
        let versions = Versions { file: &self.file, resolved: &self.resolved };
        edits(changes).into_iter().chain(is_lower.then(|| versions.edit("/limits/events", json!(most)))).collect()
    }

    fn record_seed(&mut self, outcome: Option<Outcome>) -> bool {
        // The seeds have to be a range for the command that repeats them.
        let Some(outcome) = outcome.filter(|it| (self.unchanged[0].seed..u64::MAX).contains(&it.seed)) else {
            return false;
        };
        self.unchanged.push(outcome);
        // Each confirmation costs as much as these runs.
        let (failing, spent) = (self.failing(), self.progress());
        failing < WANTED_SEEDS
            && self.unchanged.len() < MOST_SEEDS
            && spent < if failing < ENOUGH_SEEDS { 0.3 } else { 0.15 }
    }

    fn record_control(&mut self, outcome: Option<Outcome>) -> bool {
        let (Stage::Control { control, seed }, Some(outcome)) = (&mut self.stage, outcome) else { return false };
        let first = &self.unchanged[0];
        let mut refuted = first.failed.iter().filter(|(_, finding)| finding.is_refuted());
        if outcome.fails_like(first) {
            control.failing += 1;
        } else if refuted.any(|check| outcome.counterpart(check).is_some()) {
            control.inconclusive += 1;
        }
        *seed += 1;
        self.control = (*seed == self.unchanged.len()).then(|| control.clone());
        self.control.is_none()
    }

    fn record_screening(&mut self, outcome: Option<Outcome>) -> bool {
        let Some(candidate) = self.unscreened.pop_front() else { return false };
        if let Some(outcome) = outcome {
            self.tried += 1;
            if self.passes(candidate.seed, &outcome) {
                let runs = vec![(candidate.seed, outcome)];
                let passed = Passed {
                    price: self.price(&runs),
                    relies_on_timing: self.relies_on_timing(&candidate),
                    candidate,
                    runs,
                };
                if !self.withholds_load(&passed.candidate, &passed.price) {
                    self.waiting.push(passed);
                }
            } else {
                self.reject(candidate, outcome);
            }
        }
        !self.unscreened.is_empty() && (self.waiting.is_empty() || self.can_afford(3))
    }

    fn record_alone(&mut self, outcome: Option<&Outcome>) -> bool {
        let Stage::Alone { passed, seed, failures } = std::mem::replace(&mut self.stage, Stage::Screen) else {
            return false;
        };
        let failures = failures + u64::from(outcome.is_some_and(|outcome| !self.passes(seed, outcome)));
        let is_enough = failures >= ENOUGH_SEEDS.min(self.failing());
        if is_enough || seed + 1 == self.unchanged.len() {
            self.tested_alone.push((passed.candidate.changes[0].clone(), is_enough));
            self.waiting.insert(0, passed);
            return false;
        }
        self.stage = Stage::Alone { passed, seed: seed + 1, failures };
        true
    }

    fn record_confirmation(&mut self, outcome: Option<Outcome>) -> bool {
        let Stage::Confirm { mut passed, mut seeds } = std::mem::replace(&mut self.stage, Stage::Screen) else {
            return false;
        };
        let (Some(seed), Some(outcome)) = (seeds.pop_front(), outcome) else { return false };
        if !self.passes(seed, &outcome) {
            self.reject(Candidate { seed, ..passed.candidate }, outcome);
            return false;
        }
        passed.runs.push((seed, outcome));
        if seeds.is_empty() {
            self.accept(passed);
            return false;
        }
        self.stage = Stage::Confirm { passed, seeds };
        true
    }

    /// Whether a changed run holds where the unchanged one fails, is no worse elsewhere, and meets the same faults.
    fn passes(&self, seed: usize, outcome: &Outcome) -> bool {
        let unchanged = &self.unchanged[seed];
        let is_good = if self.fails(seed) { outcome.holds() } else { outcome.is_no_worse_than(unchanged) };
        is_good && !outcome.escapes_fault_of(unchanged, &self.harmless)
    }

    fn price(&self, runs: &[(usize, Outcome)]) -> Vec<Cost> {
        let pairs: Vec<_> = runs.iter().map(|(seed, run)| [&self.unchanged[*seed].figures, &run.figures]).collect();
        price(&pairs, is_of_figure(self.unchanged[0].verdict))
    }

    /// Whether a candidate avoids a violation of safety by durations alone, or postpones something beyond the end of the load.
    fn relies_on_timing(&self, Candidate { changes, .. }: &Candidate) -> bool {
        self.unchanged[0].verdict.class() == Some(Class::Safety) && changes.iter().all(Change::is_timing)
            || changes.iter().any(|change| change.outlasts(self.duration))
    }

    /// Whether a new guard hides a bug by refusing the requests that show it. That is a change of the load.
    fn withholds_load(&self, candidate: &Candidate, price: &[Cost]) -> bool {
        let adds_guard = candidate.changes.iter().any(|change| matches!(change.action, Action::Add(_)));
        adds_guard && loses_answers(price) && !is_of_figure(self.unchanged[0].verdict)
    }

    fn accept(&mut self, passed: Passed) {
        let passed = Passed { price: self.price(&passed.runs), ..passed };
        if !self.withholds_load(&passed.candidate, &passed.price)
            && !escapes_nemesis(&self.unchanged, passed.runs.iter().map(|(_, run)| run))
        {
            self.found.push(passed);
        }
    }

    fn reject(&mut self, candidate: Candidate, outcome: Outcome) {
        let unchanged = &self.unchanged[candidate.seed];
        // A change that the faults miss has not helped, and neither has one that moves the failure to another seed.
        let is_moved = !self.fails(candidate.seed) && outcome.fails_like(&self.unchanged[0]);
        let withholds_load =
            self.withholds_load(&candidate, &price(&[[&unchanged.figures, &outcome.figures]], false));
        let is_void = is_moved || withholds_load || outcome.escapes_fault_of(unchanged, &self.harmless);
        let distance = if is_void { 1.0 } else { outcome.distance(unchanged) };
        self.rejected.push(Rejected { candidate, outcome, distance });
    }

    /// Whether the rest of the budget pays for this number of confirmations, at the mean cost of the runs so far.
    fn can_afford(&self, confirmations: usize) -> bool {
        let runs = (confirmations * self.unchanged.len()) as f64;
        self.progress() * (1.0 + runs / self.spent.runs as f64) < 1.0
    }

    fn count(&self, merit: Merit) -> usize {
        self.found.iter().filter(|found| found.merit() == merit).count()
    }

    fn next_stage(&mut self) -> Stage {
        if let Some(control) = self.planned_control.take() {
            return Stage::Control { control, seed: 0 };
        }
        self.waiting.arrange_by_key(Passed::rank);
        while !self.waiting.is_empty() {
            let passed = self.waiting.remove(0);
            // Another value of the same setting would add nothing, and neither would a pair with a remedy in it.
            let is_known = |found: &Passed| {
                found.merit() <= passed.merit()
                    && found
                        .candidate
                        .changes
                        .iter()
                        .all(|one| passed.candidate.changes.iter().any(|other| one.is_like(other)))
            };
            if self.count(passed.merit()) >= passed.merit().wanted() || self.found.iter().any(is_known) {
                continue;
            }
            if passed.candidate.changes.len() > 1 {
                match self.tested_alone.iter().find(|(change, _)| *change == passed.candidate.changes[0]) {
                    None => return Stage::Alone { passed, seed: 0, failures: 0 },
                    Some((_, false)) => continue,
                    Some((_, true)) => {}
                }
            }
            let mut seeds: Vec<_> = (0..self.unchanged.len()).filter(|&seed| seed != passed.candidate.seed).collect();
            seeds.arrange_by_key(|&seed| !self.fails(seed));
            if !seeds.is_empty() {
                return Stage::Confirm { passed, seeds: seeds.into() };
            }
            self.accept(passed);
        }
        if self.count(Merit::Design) > 0 {
            return Stage::Ended(SearchEnd::Found);
        }
        while self.unscreened.is_empty() {
            let wishes = (self.progress() > 0.5, self.count(Merit::Capacity) == 0);
            match self.plan.next_round(&self.original, &self.rejected, wishes) {
                Some(round) => self.unscreened = round.into(),
                None => return Stage::Ended(SearchEnd::Complete),
            }
            let wants_capacity = wishes.1;
            self.unscreened.retain(|it| wants_capacity || it.changes.iter().all(|change| !change.is_capacity));
        }
        Stage::Screen
    }

    /// Returns what the search has found so far.
    #[must_use]
    pub fn result(&self) -> Remedies {
        let failing = self.failing();
        let remedy = |passed: &Passed, has_all_seeds: bool| {
            let runs = if has_all_seeds { &passed.runs[..] } else { &passed.runs[..1] };
            let missed: BTreeMap<_, _> = runs.iter().flat_map(|(_, run)| run.missed.clone()).collect();
            Remedy {
                changes: passed.candidate.changes.clone(),
                edits: [edits(&passed.candidate.changes), self.fault_edits(missed.keys().copied(), "may_miss")]
                    .concat(),
                missed: missed.into_values().collect(),
                only_seed: (!has_all_seeds).then(|| runs[0].1.seed),
                holding: runs.iter().filter(|(_, run)| run.holds()).count() as u64,
                is_confirmed: has_all_seeds && failing >= ENOUGH_SEEDS,
                relies_on_timing: passed.relies_on_timing,
                price: passed.price.clone(),
            }
        };
        let mut found: Vec<_> = self.found.iter().collect();
        found.arrange_by_key(|passed| passed.rank());
        let mut remedies: Vec<_> = found.into_iter().map(|passed| remedy(passed, true)).collect();
        if remedies.is_empty() {
            let confirming = if let Stage::Confirm { passed, .. } = &self.stage { Some(passed) } else { None };
            let mut waiting: Vec<_> = confirming.into_iter().chain(&self.waiting).collect();
            waiting.arrange_by_key(|passed| passed.rank());
            remedies.extend(waiting.into_iter().take(CLOSEST).map(|passed| remedy(passed, false)));
        }
        let first = self.unchanged[0].seed;
        Remedies {
            seeds: first..=first + (self.unchanged.len() as u64 - 1),
            failing,
            control: self.control.clone(),
            closest: if self.count(Merit::Design) == 0 {
                closest(&self.rejected, &self.unchanged, self.found.iter().map(|it| &it.candidate))
            } else {
                Vec::new()
            },
            remedies,
            pinned: self.plan.pinned(),
            tried: self.tried,
            runs: self.spent.runs,
            events: self.spent.events,
            end: if let Stage::Ended(end) = self.stage { Some(end) } else { None },
        }
    }
}
