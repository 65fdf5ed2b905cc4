//! The state machine of the search.
//!
//! It runs the unchanged scenario under successive seeds until enough of them fail. Then it screens candidates under one seed, and
//! confirms the best of those that pass under all seeds, with all checks of data. Last, each of those faces the gate and a validation.
//!
//! A remedy is also run under the seeds that did not fail. Any change reshuffles the events, so a rare bug usually disappears from
//! the failing seeds whatever is changed, and moves to others. If the bug showed in k of the seeds, a change that does not affect it
//! passes all of them with a probability of about e^-k. For the same reason, the first change of a pair has to fail by itself
//! under enough seeds: otherwise any second change might seem to complete it.
//!
//! Rows that no cause names are limited, although each remedy is hunted. The hunts come after the choice of the rows,
//! so guesses would crowd out a setting of the cause.

mod stages;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use serde_json::{Value, json};

use partita_kernel::{Arrange, Span};
use partita_scenario::settings::WholeNumber;
use partita_scenario::{Document, Registry, Run, Scenario};

use partita_explore::needed_faults::NeededFaults;

use super::avoided::Avoided;
use super::baseline::Baseline;
use super::budget::{SearchBudget, SearchEnd};
use super::change::{Change, Edit, Relevance, Versions, edits};
use super::closest::{CLOSEST, closest};
use super::driver::Search;
use super::merit::{Merit, Passed};
use super::plan::{Candidate, Plan, Rejected};
use super::result::{Control, Remedies};
use super::row::{Harm, NearMiss, Row, SeedEvidence};
use super::shortlist::Shortlist;
use super::strain::Strain;
use super::trial::{Original, Outcome, Trial, escapes_nemesis};
use super::validation::LongerFaults;

/// The number of failing seeds that a remedy needs to be confirmed.
pub const ENOUGH_SEEDS: u64 = 5;
/// The number of failing seeds that the search looks for, and the most seeds that it runs for that.
const WANTED_SEEDS: u64 = 10;
const MOST_SEEDS: usize = 200;
/// The number of fresh seeds of a validation.
const FRESH_SEEDS: usize = 20;
/// A changed run may have this many times the events of the longest unchanged one, and this many more.
const EVENTS_FACTOR: u64 = 10;
const EVENTS_EXTRA: u64 = 1_000_000;

/// The share of the budget from which a run is too costly to be repeated without a change.
const SCARCE: f64 = 0.25;

/// The purpose of the next runs. Seeds are places in the [`Baseline`].
enum Stage {
    /// Runs the unchanged scenario from this seed on. The refuted run is repeated, because it lacks the checks of data.
    Seeds(usize),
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
    /// Runs a candidate that holds under all seeds without faults, and then under these strains. The unchanged scenario comes first,
    /// unless it has been run under the same condition.
    Gate {
        passed: Passed,
        conditions: VecDeque<Option<Strain>>,
    },
    /// Runs the candidate that was confirmed last with longer faults, unless that is done, and then under fresh seeds.
    Validate(Option<LongerFaults>),
    Ended(SearchEnd),
}

/// A search for the remedies of a refuted run.
pub struct RemedySearch {
    original: Arc<Original>,
    /// The file and the resolved scenario, of which the search edits the limits and the faults.
    file: Value,
    resolved: Value,
    duration: Span,
    has_only_scripts: bool,
    budget: SearchBudget,
    spent: SearchBudget,
    /// Whether the refuted run is the whole baseline. It has no checks of data, so changed runs get none either.
    is_scarce: bool,
    wanted_seeds: u64,
    fresh_seeds: usize,
    plan: Plan,
    stage: Stage,
    baseline: Baseline,
    /// Whether candidates are also run without faults, and those runs of the unchanged scenario.
    has_gate: bool,
    healthy: Vec<(Option<Strain>, Option<Outcome>)>,
    /// The control experiment, before its start and after its end.
    planned_control: Option<Control>,
    control: Option<Control>,
    /// The rest of the current round.
    unscreened: VecDeque<Candidate>,
    shortlist: Shortlist,
    rejected: Vec<Rejected>,
    /// The first changes of pairs that were run by themselves, and whether enough seeds failed with each.
    tested_alone: Vec<(Change, bool)>,
    tried: u64,
}

impl RemedySearch {
    /// Starts a search. `scenario` was read from `document` with `registry`, and `run` is a refuted run of it.
    pub(super) fn new(
        document: &Document,
        registry: &Registry,
        scenario: &Scenario,
        run: &Run,
        budget: SearchBudget,
        avoided: &[Avoided],
    ) -> Self {
        // Controls do not affect a run, and the reader tries each of their values.
        let document = document.set("/controls", "null").unwrap_or_else(|_| document.clone());
        let original = Original::new(document, registry, scenario).avoiding(avoided);
        let has_gate =
            !run.faults.is_empty() && !scenario.has_only_scripts() && original.healthy(scenario, 1, None).is_some();

        let mut search = Self {
            file: original.document.tree().to_value(),
            resolved: scenario.resolved.clone(),
            plan: Plan::new(&original, scenario, run),
            original: Arc::new(original),
            duration: scenario.duration,
            has_only_scripts: scenario.has_only_scripts(),
            budget,
            spent: SearchBudget { runs: 1, events: run.events + run.facts.epilogue_events },
            is_scarce: false,
            wanted_seeds: WANTED_SEEDS,
            fresh_seeds: FRESH_SEEDS,
            stage: Stage::Seeds(0),
            baseline: Baseline { runs: vec![Outcome::of(scenario, run)], harmless: BTreeSet::new() },
            has_gate,
            healthy: Vec::new(),
            planned_control: None,
            control: None,
            unscreened: VecDeque::new(),
            shortlist: Shortlist::default(),
            rejected: Vec::new(),
            tested_alone: Vec::new(),
            tried: 0,
        };

        // If the budget pays for only a few runs, they go to the changes that the cause names.
        search.is_scarce = search.check_budget() && search.progress() >= SCARCE;
        search
    }

    /// Tries these proposals before all other candidates.
    pub(super) fn starting_with(mut self, proposals: Vec<Vec<Change>>) -> Self {
        if !proposals.is_empty() {
            self.plan.start_with(proposals);
        }
        self.begun()
    }

    /// Skips the other seeds if runs are scarce.
    fn begun(mut self) -> Self {
        if self.is_scarce {
            self.stage = self.next_stage();
        }
        self
    }

    /// Makes the search quick, for a caller that confirms its rows itself. If `only_named`, it stops after the settings that the
    /// cause names.
    pub(super) fn for_proposals(mut self, only_named: bool) -> Self {
        self.wanted_seeds = if self.baseline.violates_safety() { ENOUGH_SEEDS } else { 2 };
        self.fresh_seeds = 1;
        self.has_gate = false;
        if only_named {
            self.plan.keep_only_named();
        }
        self.begun()
    }

    /// Makes the search run only the unchanged scenario, and then whatever [`Self::test`] gives it. The caller has its own gate.
    pub(super) fn without_candidates(mut self) -> Self {
        self.plan.clear();
        self.has_gate = false;
        self.begun()
    }

    /// Replaces the rows of an ended search by the test of these changes, all of which are known to be needed.
    pub(super) fn test(&mut self, changes: Vec<Change>) {
        self.shortlist = Shortlist::default();
        self.unscreened = [Candidate::leading(0, changes)].into();
        self.rejected.clear();
        self.stage = Stage::Screen;
        self.check_budget();
    }

    /// Returns the run that has rejected the last candidate.
    pub(super) fn last_miss(&self) -> Option<NearMiss> {
        let Rejected { candidate, outcome, .. } = self.rejected.last().filter(|it| !it.outcome.holds())?;
        Some(NearMiss::of(&self.baseline.runs[candidate.seed], outcome))
    }

    /// Allows the faults that the run does not need to miss. Also runs all seeds with the needed faults muted, if all of those are in
    /// the file: generated faults differ from seed to seed.
    #[must_use]
    pub fn with_needed_faults(mut self, run: &Run, needed: &[NeededFaults]) -> Self {
        let is_harmless = |place: &usize| needed.iter().all(|it| it.others.contains(place));
        let harmless = needed.first().into_iter().flat_map(|it| it.others.iter().copied()).filter(is_harmless);
        self.baseline.harmless.extend(harmless.map(|place| run.faults[place].id.clone()));
        let sets = needed
            .iter()
            .filter(|it| it.stopped_after.is_none())
            .flat_map(|it| it.alternative.iter().chain([&it.smallest]));
        let faults: BTreeSet<_> = sets.flat_map(|set| set.faults.iter().copied()).collect();
        if self.is_scarce || faults.last().is_none_or(|&last| self.resolved["faults"].get(last).is_none()) {
            return self;
        }
        let edits = self.fault_edits(faults.iter().copied(), "muted");
        let faults = faults.into_iter().map(|place| run.faults[place].id.clone()).collect();
        self.planned_control = Some(Control { faults, edits, failing: 0, other_class: None, inconclusive: 0 });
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

    fn trials_with(&self, edits: Vec<Edit>, seeds: impl IntoIterator<Item = usize>) -> Vec<Trial> {
        let is_audited = !self.is_scarce && matches!(self.stage, Stage::Seeds(_) | Stage::Confirm { .. });
        let without_faults = match &self.stage {
            Stage::Gate { conditions, .. } => Some((self.baseline.runs[0].operations, conditions[0].clone())),
            _ => None,
        };
        let trial =
            Trial { original: Arc::clone(&self.original), edits: edits.into(), seed: 0, is_audited, without_faults };
        seeds.into_iter().map(|place| Trial { seed: self.baseline.seed(place), ..trial.clone() }).collect()
    }

    /// Returns the larger of the shares of the runs and of the events that are spent.
    fn progress(&self) -> f64 {
        self.budget.share_of(self.spent)
    }

    /// Ends the search if its budget is spent. Returns whether it goes on.
    fn check_budget(&mut self) -> bool {
        if self.progress() >= 1.0 && !matches!(self.stage, Stage::Ended(_)) {
            let end = if self.spent.runs >= self.budget.runs { SearchEnd::OutOfRuns } else { SearchEnd::OutOfEvents };
            if let Stage::Confirm { passed, .. } | Stage::Gate { passed, .. } =
                std::mem::replace(&mut self.stage, Stage::Ended(end))
            {
                self.shortlist.waiting.insert(0, passed);
            }
        }
        !matches!(self.stage, Stage::Ended(_))
    }

    /// Returns the edits of some changes, with a limit that ends a run whose events explode. The run is `length` times as long as usual.
    fn limited(&self, changes: &[Change], length: u64) -> Vec<Edit> {
        let most = self.baseline.runs.iter().map(|run| run.events).max().unwrap_or_default() * length * EVENTS_FACTOR
            + EVENTS_EXTRA;
        let is_lower = self.resolved["limits"]["events"].as_count().is_none_or(|own| most < own);
        let versions = Versions { file: &self.file, resolved: &self.resolved };
        edits(changes).into_iter().chain(is_lower.then(|| versions.edit("/limits/events", json!(most)))).collect()
    }

    /// Whether the rest of the budget pays for this number of confirmations, at the mean cost of the runs so far.
    fn can_afford(&self, confirmations: usize) -> bool {
        let runs = (confirmations * (self.baseline.runs.len() + self.fresh_seeds)) as f64;
        self.progress() * (1.0 + runs / self.spent.runs as f64) < 1.0
    }

    fn next_stage(&mut self) -> Stage {
        if let Some(control) = self.planned_control.take() {
            return Stage::Control { control, seed: 0 };
        }
        while let Some(passed) = self.shortlist.next_to_confirm() {
            if let Some(stage) = self.stage_for(passed) {
                return stage;
            }
        }

        while !self.has_allowed_candidates() {
            let is_done = match self.shortlist.answers_cause() {
                true => !self.plan.has_likely_round(),
                false => {
                    (self.shortlist.has(Merit::Design) || self.shortlist.has_named_capacity())
                        && !self.plan.has_likely_steps()
                }
            };
            if is_done {
                return Stage::Ended(SearchEnd::Found);
            }

            let is_late = self.progress() > 0.5;
            match self.plan.next_round(&self.original, &self.rejected, is_late, &|it| self.shortlist.settles(it)) {
                Some(round) => self.unscreened = round.into(),
                None => return Stage::Ended(SearchEnd::Complete),
            }
            if self.shortlist.has(Merit::Capacity) {
                self.unscreened
                    .retain(|it| it.changes.iter().all(|it| !it.is_capacity || it.relevance != Relevance::Unnamed));
            }
        }
        Stage::Screen
    }

    /// Drops the unscreened candidates that no remedy may be, and returns whether any are left.
    fn has_allowed_candidates(&mut self) -> bool {
        self.unscreened.retain(|it| Avoided::allow(&self.original.avoided, &it.changes) && !it.stacks_retries());
        !self.unscreened.is_empty()
    }

    /// Returns the next test of a candidate that has passed the screening; `None` if it is dropped.
    fn stage_for(&mut self, passed: Passed) -> Option<Stage> {
        let changes = &passed.candidate.changes;
        if changes.len() > 1 && !passed.candidate.is_repair {
            match self.tested_alone.iter().find(|(change, _)| *change == changes[0]) {
                None => return Some(Stage::Alone { passed, seed: 0, failures: 0 }),
                Some((_, false)) => return None,
                Some((_, true)) => {}
            }
        }

        let mut seeds: Vec<_> = (0..self.baseline.runs.len()).collect();
        seeds.retain(|seed| passed.runs.iter().all(|(done, _)| done != seed));
        seeds.arrange_by_key(|&seed| (!self.baseline.fails(seed), seed == passed.candidate.seed));
        if !seeds.is_empty() {
            return Some(Stage::Confirm { passed, seeds: seeds.into() });
        }

        if self.baseline.withholds_load(&passed.candidate, &passed.row.price)
            || escapes_nemesis(&self.baseline.runs, passed.runs.iter().map(|(_, run)| run))
        {
            return None;
        }

        let (_, changed) = self.original.edited(&edits(changes))?;
        if self.has_gate && !self.is_scarce && !passed.has_faced_gate {
            let strains = Strain::of_gate(changes, &changed.design_facts()).into_iter().map(Some);
            return Some(Stage::Gate { conditions: [None].into_iter().chain(strains).collect(), passed });
        }

        // A standby with a failover counts as one change, and needs `wait_for` to keep the promises of a single primary.
        if !passed.candidate.is_repair
            && (changes.len() == 1 || changes[0].is_capacity)
            && passed.row.harms().contains(&Harm::GivesUpPromise)
        {
            self.unscreened.extend(self.plan.repairs(&self.original, changes));
        }
        self.unscreened.extend(self.plan.with_spare(&self.original, &passed.row));

        let longer = LongerFaults::of(&changed, changes);
        self.shortlist.confirmed.push(passed);
        Some(Stage::Validate(longer))
    }

    fn remedy(&self, passed: &Passed, has_all_seeds: bool) -> Row {
        let mut runs: Vec<_> = passed.runs.iter().map(|(seed, run)| (*seed, run)).collect();
        if !has_all_seeds {
            runs = vec![runs.first().copied().unwrap_or((passed.candidate.seed, &passed.screening))];
        }

        let missed: BTreeMap<_, _> = runs.iter().flat_map(|(_, run)| run.missed.clone()).collect();
        let mut of_failing_seeds = runs.iter().filter(|(seed, _)| self.baseline.fails(*seed));
        let unproven = of_failing_seeds.find_map(|(_, run)| run.failed.first()).map(|(_, finding)| finding.clone());

        let holding = runs.iter().filter(|(_, run)| run.holds()).count() as u64;
        let refuted = runs.iter().filter(|(_, run)| run.verdict.class().is_some()).count() as u64;
        let only_seed = (!has_all_seeds).then(|| runs[0].1.seed);
        Row {
            edits: [edits(&passed.candidate.changes), self.fault_edits(missed.keys().copied(), "may_miss")].concat(),
            is_confirmed: has_all_seeds && unproven.is_none() && self.baseline.failing() >= ENOUGH_SEEDS,
            seeds: Some(SeedEvidence {
                holding,
                refuted,
                missed: missed.into_values().collect(),
                only_seed,
                unproven,
            }),
            ..passed.row.clone()
        }
    }
}

impl Search for RemedySearch {
    type Run = Trial;
    type Result = Outcome;

    fn next_runs(&self) -> Vec<Trial> {
        let seeds = self.baseline.runs.len();
        match &self.stage {
            Stage::Seeds(next) => {
                self.trials_with(Vec::new(), *next..seeds + (self.wanted_seeds - self.baseline.failing()) as usize)
            }
            Stage::Control { control, seed } => self.trials_with(control.edits.clone(), *seed..seeds),
            Stage::Screen => self
                .unscreened
                .iter()
                .flat_map(|it| self.trials_with(self.limited(&it.changes, 1), [it.seed]))
                .collect(),
            Stage::Confirm { passed, seeds } => {
                self.trials_with(self.limited(&passed.candidate.changes, 1), seeds.iter().copied())
            }
            Stage::Alone { passed, seed, .. } => {
                self.trials_with(self.limited(&passed.candidate.changes[..1], 1), *seed..seeds)
            }
            Stage::Gate { passed, conditions } => {
                let has_original = self.healthy.iter().any(|(condition, _)| *condition == conditions[0]);
                let changes = if has_original { &passed.candidate.changes[..] } else { &[] };
                self.trials_with(self.limited(changes, 1), [0])
            }
            Stage::Validate(longer) => {
                let Passed { candidate, row: Row { validation, .. }, .. } =
                    self.shortlist.confirmed.last().expect("a candidate is confirmed");
                let longer =
                    longer.iter().map(|it| [self.limited(&candidate.changes, it.factor), it.edits.clone()].concat());
                let fresh = self.trials_with(
                    self.limited(&candidate.changes, 1),
                    seeds + validation.seeds as usize..seeds + self.fresh_seeds,
                );
                longer.flat_map(|edits| self.trials_with(edits, [0])).chain(fresh).collect()
            }
            Stage::Ended(_) => Vec::new(),
        }
    }

    fn make(trial: &Trial) -> Option<Outcome> {
        trial.run()
    }

    fn record(&mut self, outcome: Option<Outcome>) -> bool {
        if let Some(outcome) = &outcome {
            self.spent.runs += 1;
            self.spent.events += outcome.events;
        }
        let goes_on = match &self.stage {
            &Stage::Seeds(seed) => self.record_seed(seed, outcome),
            Stage::Validate(_) => self.record_validation(outcome.as_ref()),
            Stage::Control { .. } => self.record_control(outcome),
            Stage::Screen => self.record_screening(outcome),
            Stage::Confirm { .. } => self.record_confirmation(outcome),
            Stage::Alone { .. } => self.record_alone(outcome.as_ref()),
            Stage::Gate { .. } => self.record_gate(outcome),
            Stage::Ended(_) => return false,
        };
        if !goes_on {
            self.stage = self.next_stage();
        }
        self.check_budget() && goes_on
    }

    fn spent(&self) -> SearchBudget {
        self.spent
    }

    fn result(&self) -> Remedies {
        let mut rows = self.shortlist.rows();
        let has_remedy = rows.iter().any(|it| it.merit() != Merit::TradeOff && !it.row.relies_on_timing);
        let closest = match has_remedy {
            true => Vec::new(),
            false => closest(&self.rejected, &self.baseline.runs, rows.iter().map(|row| &row.candidate)),
        };

        let mut remedies: Vec<_> = rows.iter().map(|row| self.remedy(row, true)).collect();
        if rows.is_empty() {
            rows.extend(if let Stage::Confirm { passed, .. } | Stage::Gate { passed, .. } = &self.stage {
                Some(passed)
            } else {
                None
            });
            rows.extend(&self.shortlist.waiting);
            rows.arrange_by_key(|row| row.rank());
            remedies.extend(rows.iter().take(CLOSEST).map(|row| self.remedy(row, false)));
        }

        Remedies {
            seeds: self.baseline.seed(0)..self.baseline.seed(self.baseline.runs.len()),
            failing: self.baseline.failing(),
            control: self.control.clone(),
            closest,
            remedies,
            pinned: self.plan.pinned(),
            fixed: self.plan.fixed.clone(),
            has_only_scripts: self.has_only_scripts,
            tried: self.tried,
            spent: self.spent,
            end: if let Stage::Ended(end) = self.stage { Some(end) } else { None },
            ..Remedies::default()
        }
    }
}
