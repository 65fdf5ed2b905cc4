//! Runs the tests of variants, and remembers their results.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::rc::Rc;

use serde_json::Value;

use partita_check::{Class, Verdict};
use partita_kernel::{Arrange, stable_hash_str};
use partita_scenario::{Document, Guarantee, Needs, Registry, Run, RunError, RunOptions, Scenario, SharedStarts};

use crate::remedies::avoided::Avoided;
use crate::remedies::budget::SearchBudget;
use crate::remedies::change::set;
use crate::remedies::gate::{self, Regression};
use crate::remedies::measures::Profile;
use crate::remedies::price::lost_guarantees;
use crate::remedies::row::Harm;
use crate::remedies::strain::Strain;
use crate::remedies::trial::{HEALTHY_REQUESTS, Original, Outcome};
use crate::weaknesses::{Experiment, Progress, Question, WeaknessId, WeaknessSearch, seconds, violations};
use partita_explore::Pool;

use super::variant::{Step, Variant};
use super::witness::{Test, Witness};

/// The seeds over which two designs are compared.
pub(super) const COMPARED_SEEDS: u64 = 3;
/// The seeds in which the original has to be free of a rare damage before a change is blamed for it.
const CLEAN_SEEDS: u64 = 10;
/// The violations that a check may gain by chance, if the original breaks it too.
const CHANCE_VIOLATIONS: f64 = 3.0;
const HUNTED_SEEDS: u64 = 48;

/// A run may have this many times the events of the healthy design, and this many more.
const STORM_FACTOR: f64 = 100.0;
const SPARE_EVENTS: u64 = 2_000_000;

/// A design to repair. `scenario` is the one that `document` describes.
pub struct DesignRepair<'a> {
    pub document: &'a Document,
    pub registry: &'a Registry,
    pub scenario: &'a Scenario,
    /// The seed of its reviews.
    pub seed: u64,
    pub pool: &'a Pool<'a>,
    pub watch: &'a dyn Fn(RepairProgress<'_>),
    pub avoided: &'a [Avoided],
}

#[derive(Clone, Copy)]
pub struct RepairProgress<'a> {
    /// `None` if the stage has not changed.
    pub stage: Option<RepairStage<'a>>,
    pub spent: SearchBudget,
}

#[derive(Clone, Copy)]
pub enum RepairStage<'a> {
    Review { number: usize, progress: Progress },
    Finding { id: &'a WeaknessId, done: usize, total: usize },
}

/// A test has no result, because a cancellation has prevented one of its runs.
#[derive(PartialEq, Eq)]
pub(super) struct Cancelled;

/// The hash of a file, and a seed.
type RunKey = (u64, u64);

pub(super) struct Bench<'a> {
    pub(super) job: &'a DesignRepair<'a>,
    pub(super) original: Variant,
    pub(super) profile: Profile,
    pub(super) healthy: Witness,
    /// The requests per second of all clients.
    pub(super) request_rate: f64,
    pub(super) budget: SearchBudget,
    /// The checks of data that the original is known to break under some fault.
    pub(super) broken_checks: RefCell<BTreeSet<String>>,
    source: Original,
    events_per_second: Option<f64>,
    spent: Cell<SearchBudget>,
    cancelled_runs: Cell<u64>,
    outcomes: RefCell<BTreeMap<RunKey, Option<Rc<Outcome>>>>,
    failing_seeds: RefCell<BTreeMap<(u64, String), Option<u64>>>,
    starts: RefCell<SharedStarts>,
}

impl<'a> Bench<'a> {
    /// Profiles the healthy design. Returns `None` if that cannot be run.
    pub(super) fn new(job: &'a DesignRepair<'a>, search: &WeaknessSearch, budget: SearchBudget) -> Option<Self> {
        // These fields affect no run, and may point into lists of guards.
        let mut file = job.document.self_contained();
        set(&mut file, "/controls", Value::Null);
        set(&mut file, "/sweep", Value::Null);

        let original = Variant::of(file, job.registry)?;
        let mut bench = Self {
            job,
            healthy: Witness::new(&search.healthy_file(HEALTHY_REQUESTS)?, &original, job.registry)?,
            original,
            profile: Profile::default(),
            request_rate: 0.0,
            budget,
            broken_checks: RefCell::default(),
            source: Original::new(job.document.clone(), job.registry, job.scenario),
            events_per_second: None,
            spent: Cell::default(),
            cancelled_runs: Cell::default(),
            outcomes: RefCell::default(),
            failing_seeds: RefCell::default(),
            starts: RefCell::default(),
        };

        let file = bench.healthy.file_for(&bench.original);
        let scenario = bench.read(&file)?.audited();
        let run = bench.counted(|| scenario.run_with(job.seed, Needs::REQUESTS))?;
        bench.profile = Profile::of(&scenario, &run);
        bench.request_rate = run.load_operations().len() as f64 / seconds(scenario.duration);
        bench.events_per_second = Some(run.events as f64 / seconds(scenario.duration));
        bench
            .outcomes
            .get_mut()
            .insert((hash_of(&file), job.seed), Some(Rc::new(Outcome::with_requests(&scenario, &run))));
        Some(bench)
    }

    pub(super) const fn spent(&self) -> SearchBudget {
        self.spent.get()
    }

    pub(super) fn charge(&self, effort: SearchBudget) {
        self.spent.set(self.spent() + effort);
        self.show(None);
    }

    pub(super) fn show(&self, stage: Option<RepairStage<'_>>) {
        (self.job.watch)(RepairProgress { stage, spent: self.spent() });
    }

    pub(super) fn has_to_stop(&self) -> bool {
        self.job.pool.is_cancelled() || self.budget.end_after(self.spent()).is_some()
    }

    /// Takes further steps. Earlier steps whose values depend on them are fitted again, so the order of the findings does not matter.
    pub(super) fn extended<'s>(&self, variant: &Variant, steps: impl IntoIterator<Item = &'s Step>) -> Variant {
        let mut all = variant.steps.clone();
        all.extend(steps.into_iter().cloned());
        all.arrange_by_key(|step| step.measure.fitting_order(&self.original.draft));

        let start = if all.starts_with(&variant.steps) { variant } else { &self.original };
        start.with(&all[start.steps.len()..], &self.profile, self.job.registry, self.job.avoided)
    }

    pub(super) fn without(&self, variant: &Variant, step: &Step) -> Variant {
        self.extended(&self.original, variant.steps.iter().filter(|other| *other != step))
    }

    pub(super) fn cancellable(&self, scenario: Scenario) -> Scenario {
        self.source.cancellable(scenario)
    }

    fn read(&self, file: &Value) -> Option<Scenario> {
        let scenario = Scenario::read(&Document::without_text(file), self.job.registry).ok()?;
        let healthy = self.events_per_second.map(|rate| rate * seconds(scenario.duration + scenario.settle));
        let limit = healthy.map_or(u64::MAX, |events| (STORM_FACTOR * events) as u64 + SPARE_EVENTS);
        Some(self.cancellable(scenario.with_event_limit(limit)))
    }

    /// Makes one run. The pool keeps the message of a panic.
    fn counted(&self, simulate: impl Fn() -> Result<Run, RunError>) -> Option<Run> {
        let run = self.job.pool.try_here(|| simulate().ok())?;
        self.charge(SearchBudget { runs: 1, events: run.events + run.facts.epilogue_events });
        Some(run)
    }

    /// Returns whether the search is cancelled, and then counts the current run as missing.
    fn note_cancellation(&self) -> bool {
        let is_cancelled = self.job.pool.is_cancelled();
        self.cancelled_runs.update(|count| count + u64::from(is_cancelled));
        is_cancelled
    }

    pub(super) fn outcome(&self, file: &Value, seed: u64, is_detailed: bool) -> Option<Rc<Outcome>> {
        let key = (hash_of(file), seed);
        if let Some(known) = self.outcomes.borrow().get(&key) {
            return known.clone();
        }

        let scenario = self.read(file)?;
        let scenario = if is_detailed { scenario.audited() } else { scenario };
        let run = self.counted(|| self.starts.borrow_mut().measure(&scenario, seed));
        if self.note_cancellation() {
            return None;
        }

        let outcome = run.map(|run| {
            Rc::new(if is_detailed { Outcome::with_requests(&scenario, &run) } else { Outcome::of(&scenario, &run) })
        });
        self.outcomes.borrow_mut().insert(key, outcome.clone());
        outcome
    }

    /// Returns a run with its requests and all checks of data.
    pub(super) fn detailed_outcome(&self, witness: &Witness, variant: &Variant) -> Option<Rc<Outcome>> {
        self.outcome(&witness.file_for(variant), witness.seed, true)
    }

    /// Returns the run of the scenario of a test, under its own seed or a later one.
    pub(super) fn faulty_outcome(&self, witness: &Witness, variant: &Variant, offset: u64) -> Option<Rc<Outcome>> {
        self.outcome(&witness.file_for(variant), witness.seed.wrapping_add(offset), false)
    }

    /// Returns a run in which a variant fails a test, with its causes.
    pub(super) fn explained(&self, test: &Test, variant: &Variant) -> Option<(Scenario, Run)> {
        let seed = match test {
            Test::SurvivesHunt(witness, check) => self.failing_seed(witness, check, variant)?,
            _ => test.witness().seed,
        };
        let scenario = self.read(&test.witness().file_for(variant))?;
        let run = self.counted(|| scenario.run(RunOptions { seed, keep_trace: false }))?;
        run.verdict.class().map(|_| (scenario, run))
    }

    pub(super) fn passes(&self, test: &Test, variant: &Variant) -> bool {
        self.objection([test], variant) == Ok(None)
    }

    /// A cancelled test neither passes nor fails.
    pub(super) fn fails(&self, test: &Test, variant: &Variant) -> bool {
        matches!(self.objection([test], variant), Ok(Some(_)))
    }

    /// Returns why a variant fails one of these tests. After a cancellation, only the runs that are known can decide that.
    pub(super) fn objection<'t>(
        &self,
        tests: impl IntoIterator<Item = &'t Test>,
        variant: &Variant,
    ) -> Result<Option<Regression>, Cancelled> {
        let cancelled_runs = self.cancelled_runs.get();
        let regression = tests.into_iter().find_map(|test| self.regression(test, variant));
        if self.cancelled_runs.get() > cancelled_runs { Err(Cancelled) } else { Ok(regression) }
    }

    /// Returns why a variant fails a test. A comparison under a fault is void if that fault does not fit the variant.
    fn regression(&self, test: &Test, variant: &Variant) -> Option<Regression> {
        match test {
            Test::Holds(witness, id) => {
                (!self.holds(witness, id, variant, 0)).then(|| Regression::Weakness(id.clone()))
            }
            Test::SurvivesHunt(witness, check) => {
                self.failing_seed(witness, check, variant).map(|_| Regression::Hunt(check.clone()))
            }
            Test::NoMoreDamage(witness, fault) => self.further_damage(witness, fault, variant),
            Test::RidesOut(witness) => {
                let facts = &self.original.draft.facts;
                Strain::of_gate(&variant.changes.concat(), facts).iter().find_map(|strain| {
                    let [before, after] = [&self.original, variant].map(|it| {
                        self.outcome(
                            &strain.applied_to(witness.file_for(it), facts, self.request_rate),
                            witness.seed,
                            true,
                        )
                    });
                    gate::under_strain(strain, &*before?, &*after?)
                })
            }
            Test::StaysHealthy(witness) => {
                self.of_settings(variant).or_else(|| match self.without_faults(witness, variant) {
                    Some(regressions) => regressions.into_iter().next(),
                    None => Some(Regression::Weakness(WeaknessId::of_no_fault())),
                })
            }
        }
    }

    pub(super) fn holds(&self, witness: &Witness, id: &WeaknessId, variant: &Variant, offset: u64) -> bool {
        // As in a review, writes that are only late are no damage.
        let is_excused = |verdict| id.question == Question::Data && verdict == Verdict::Refuted(Class::Liveness);
        let outcome = self.faulty_outcome(witness, variant, offset);
        outcome.is_some_and(|outcome| outcome.failed.iter().all(|(_, finding)| is_excused(finding.verdict)))
    }

    /// Returns a regression that shows without a run.
    fn of_settings(&self, variant: &Variant) -> Option<Regression> {
        let [old, new] = [&self.original, variant].map(|it| &it.scenario);
        let mut lost = lost_guarantees(&old.guarantees(), &new.guarantees()).into_iter();
        if let Some((owner, guarantee)) = lost
            .find(|&(_, guarantee)| guarantee == Guarantee::SpareReplicas(1) || Harm::of_losing(guarantee).is_some())
        {
            return Some(Regression::Promise(owner, guarantee));
        }

        // The writer deals with a parameter that has lost its last use. A warning that stays may have other numbers now.
        let [old, new] = [old, new]
            .map(|it| Vec::from_iter(it.warnings.iter().filter(|it| !it.place.pointer.starts_with("/parameters"))));
        let added = new.iter().find(|it| old.iter().all(|known| known.says != it.says && known.help != it.help));
        added.or(new.get(old.len())).map(|warning| Regression::Warning(warning.says.clone()))
    }

    /// Returns `None` if a run cannot be made.
    fn without_faults(&self, witness: &Witness, variant: &Variant) -> Option<Vec<Regression>> {
        let changed = self.detailed_outcome(witness, variant)?;
        let usual = self.detailed_outcome(&self.healthy, &self.original)?;
        let essential = self.extended(&self.original, variant.steps.iter().filter(|step| step.is_essential()));
        let paced = self.detailed_outcome(&self.healthy, &essential)?;

        // The original needs a longer run of its own only if the usual one leaves a doubt.
        if gate::regressions(&usual, &paced, &changed).is_empty() {
            return Some(Vec::new());
        }
        Some(gate::regressions(
            &*self.detailed_outcome(witness, &self.original)?,
            &*self.detailed_outcome(witness, &essential)?,
            &changed,
        ))
    }

    fn further_damage(&self, witness: &Witness, fault: &Experiment, variant: &Variant) -> Option<Regression> {
        let first = self.faulty_outcome(witness, variant, 0)?;
        for check in first.failed.iter().filter(|(_, finding)| violations(finding) > 0) {
            let count = |design, offset| {
                let outcome = self.faulty_outcome(witness, design, offset)?;
                Some(outcome.counterpart(check).map_or(0, violations))
            };

            // The fault may hit a replica that the original lacks, and there it does no damage.
            let of_original = |offset| count(&self.original, offset).unwrap_or(0);
            if of_original(0) > 0 {
                self.broken_checks.borrow_mut().insert(check.1.check.clone());
            }
            if !gate::exceeds(violations(&check.1) as f64, of_original(0) as f64, 0.0) {
                continue;
            }

            let old: Vec<_> = (0..COMPARED_SEEDS).map(of_original).collect();
            let new: Vec<_> = (0..COMPARED_SEEDS).filter_map(|offset| count(variant, offset)).collect();
            let [before, after] = [&old, &new].map(|counts| counts.iter().sum::<u64>());

            let is_beyond_spread = before == 0 || new.iter().min() > old.iter().max();
            let has_grown = is_beyond_spread && gate::exceeds(after as f64, before as f64, CHANCE_VIOLATIONS);
            let is_known = self.broken_checks.borrow().contains(&check.1.check);
            if has_grown || !is_known && (0..CLEAN_SEEDS).all(|offset| of_original(offset) == 0) {
                return Some(Regression::Damage {
                    check: check.1.check.clone(),
                    fault: Box::new(fault.clone()),
                    seeds: COMPARED_SEEDS,
                    before,
                    after,
                });
            }
        }
        None
    }

    /// Returns the first seed of a hunt that refutes a check, or that cannot be run.
    fn failing_seed(&self, witness: &Witness, check: &str, variant: &Variant) -> Option<u64> {
        let file = witness.file_for(variant);
        let key = (hash_of(&file), check.to_owned());
        if let Some(&known) = self.failing_seeds.borrow().get(&key) {
            return known;
        }
        let Some(scenario) = self.read(&file) else { return Some(witness.seed) };

        let hunt = |seed| {
            let run = scenario.run_with(seed, Needs::VERDICT).ok()?;
            let mut refuted =
                run.checks.iter().filter(|it| matches!(it.verdict.class(), Some(Class::Safety | Class::Crash)));
            Some((run.events, refuted.any(|it| it.finding.check == check)))
        };
        let seeds = witness.seed..witness.seed + HUNTED_SEEDS;
        let mut open = seeds.clone();
        self.job.pool.try_in_order(seeds, hunt, |result| {
            let Some((events, is_refuted)) = result else { return ControlFlow::Break(()) };
            self.charge(SearchBudget { runs: 1, events });
            open.start += u64::from(!is_refuted);
            if is_refuted { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });

        if self.note_cancellation() {
            return None;
        }
        let failing = open.next();
        self.failing_seeds.borrow_mut().insert(key, failing);
        failing
    }
}

fn hash_of(file: &Value) -> u64 {
    stable_hash_str(&file.to_string())
}
