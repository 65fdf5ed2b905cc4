//! Bounded exhaustive search: every run of a small scenario within a few deviations from its default run. It can show that none of
//! them fails.
//!
//! This is delay-bounded scheduling (Emmi, Qadeer and Rakamaric, Delay-Bounded Scheduling, POPL 2011). The default
//! run has no deviations. A deviation delays a message until after the next event at its receiver, or starts a fault
//! at another time. The search makes all runs with no deviation, then all with one, with two, and so on. The first
//! failure found therefore has the fewest deviations, and most failures need very few.
//!
//! Runs share their common prefix. The search is depth first: it stops a run at each choice and clones it, and the
//! clone deviates and runs to its end. Running the clone's resolved scenario from the start gives the same result,
//! which a test checks for every explored run. The search uses one thread, and the order of runs depends only on the
//! scenario.

use std::collections::{BTreeMap, BTreeSet};
use std::panic::{AssertUnwindSafe, catch_unwind};

use partita_host::panic_message;
use partita_kernel::{Gather, Span, stable_hash_str};
use partita_scenario::{Choice, Run, RunError, RunInProgress, Scenario};

use super::quiet::quietly;
use super::row::Failure;

/// The settings of an exhaustive search.
#[derive(Clone, Debug)]
pub struct Exhaustive<'a> {
    /// The seed of all runs.
    pub seed: u64,
    /// The most deviations in one run.
    pub bound: u32,
    /// The most runs to make.
    pub budget: u64,
    /// The longest time by which a message may be delayed so that it arrives after another event at its receiver; zero: only events
    /// of the same instant are reordered.
    pub within: Span,
    /// The ids of the faults that may start at other instants.
    pub moved: &'a [String],
}

/// The results of an exploration.
#[derive(Clone, Debug, Default)]
pub struct Exploration {
    /// The number of points at which the default run could have deviated.
    pub choices: u64,
    /// One level per number of deviations, starting at zero. The last level may be incomplete.
    pub levels: Vec<DeviationLevel>,
    /// The number of runs with each verdict.
    pub verdicts: BTreeMap<String, u64>,
    /// The number of distinct digests among the runs.
    pub digests: u64,
    /// The number of runs that differ in clients' requests and answers, ignoring times.
    pub outcomes: u64,
    /// The number of runs that differ in the final state of nodes and disks.
    pub final_states: u64,
    /// The distinct failures, in the order in which they were found.
    pub failures: Vec<FoundFailure>,
    /// The extent of the search.
    pub extent: Extent,
}

/// The runs with a given number of deviations.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct DeviationLevel {
    /// The number of deviations.
    pub deviations: u32,
    /// How many runs were made.
    pub runs: u64,
    /// Whether all runs with this many deviations were made.
    pub is_complete: bool,
}

/// The part of the search space that was explored.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Extent {
    /// Every run within the bound was made.
    #[default]
    Exhausted,
    /// The budget ran out first.
    BudgetSpent,
    /// The search was interrupted.
    Interrupted,
}

/// Runs that failed in the same way.
#[derive(Clone, Debug)]
pub struct FoundFailure {
    /// The failure that these runs have in common.
    pub failure: Failure,
    /// The number of such runs.
    pub runs: u64,
    /// The number of deviations of the first run, which has the fewest.
    pub deviations: u32,
    /// The first of them; its resolved scenario replays it.
    pub first: Box<Run>,
}

/// Why a scenario cannot be explored.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum ExploreError {
    /// The scenario cannot be run.
    #[error("{}{}", if matches!(.0, RunError::NotCloneable(_)) { "" } else { "this scenario cannot run: " }, .0)]
    Run(RunError),
    /// A fault cannot be moved to another time, for the given reason.
    #[error("{0}")]
    Fault(String),
}

impl Exploration {
    /// How many runs were made.
    pub fn runs(&self) -> u64 {
        self.levels.iter().map(|level| level.runs).sum()
    }

    /// Whether deviations were requested but none was possible, so that only the default run was explored.
    pub fn is_without_choice(&self) -> bool {
        self.choices == 0 && self.levels.len() > 1
    }
}

impl Exhaustive<'_> {
    /// Makes the runs, and passes each to `see`. Before each run, and at each choice, `is_over` says whether time is up. A run that
    /// is [cancelled](Scenario::cancelled_by) ends the search, too.
    ///
    /// # Errors
    /// If the scenario cannot be run, a fault cannot be moved, or a node cannot be cloned.
    pub fn explore(
        &self,
        scenario: &Scenario,
        is_over: &dyn Fn() -> bool,
        see: &mut dyn FnMut(&Run),
    ) -> Result<Exploration, ExploreError> {
        quietly(|| self.search(scenario, is_over, see))
    }

    fn search(
        &self,
        scenario: &Scenario,
        is_over: &dyn Fn() -> bool,
        see: &mut dyn FnMut(&Run),
    ) -> Result<Exploration, ExploreError> {
        let scenario = scenario.drawn(self.seed).map_err(ExploreError::Run)?;
        let own = scenario.begin(self.seed, self.within).map_err(ExploreError::Run)?;
        let starts = self.starts(&own)?;
        let is_over: &dyn Fn() -> bool = &|| scenario.is_cancelled() || is_over();
        let mut search = ExhaustiveSearch {
            settings: self,
            is_over,
            see,
            found: Exploration::default(),
            seen: SeenState::default(),
        };
        for start in starts.iter().filter(|start| start.put_off_count() <= 1) {
            search.count_choices(fork(start)?)?;
        }
        for deviations in 0..=self.bound {
            search.found.levels.push(DeviationLevel { deviations, runs: 0, is_complete: false });
            for start in starts.iter().filter(|start| start.put_off_count() as u64 <= u64::from(deviations)) {
                search.descend(fork(start)?, deviations)?;
            }
            let is_empty = search.level().runs == 0;
            search.level().is_complete = search.found.extent == Extent::Exhausted;
            // Stop if no run has this many deviations, or if the search was cut short.
            if is_empty || search.found.extent != Extent::Exhausted {
                break;
            }
        }
        let ExhaustiveSearch { mut found, seen, .. } = search;
        found.digests = seen.digests.len() as u64;
        found.outcomes = seen.outcomes.len() as u64;
        found.final_states = seen.final_states.len() as u64;
        Ok(found)
    }

    /// Returns one initial state for each subset of the movable faults, with that subset postponed.
    fn starts<'s>(&self, own: &RunInProgress<'s>) -> Result<Vec<RunInProgress<'s>>, ExploreError> {
        let ids: BTreeSet<_> = self.moved.iter().gather();
        let mut starts = vec![fork(own)?];
        for id in ids {
            for number in 0..starts.len() {
                let mut start = fork(&starts[number])?;
                start.put_off(id).map_err(ExploreError::Fault)?;
                starts.push(start);
            }
        }
        Ok(starts)
    }
}

fn fork<'s>(run: &RunInProgress<'s>) -> Result<RunInProgress<'s>, ExploreError> {
    cloning(|| run.clone())
}

/// Advances a run to its next choice. Looking ahead clones the run, which can fail.
fn advance(run: &mut RunInProgress<'_>) -> Result<Option<Choice>, ExploreError> {
    cloning(|| run.advance())
}

/// Turns the panic of a node's `clone`, as that of a [`NoClone`](partita_host::NoClone), into an error. The host catches the panics
/// of all other callbacks.
fn cloning<T>(act: impl FnOnce() -> T) -> Result<T, ExploreError> {
    catch_unwind(AssertUnwindSafe(act))
        .map_err(|panic| ExploreError::Run(RunError::NotCloneable(panic_message(&*panic).to_owned())))
}

/// An exhaustive search in progress.
struct ExhaustiveSearch<'s, 'a> {
    settings: &'s Exhaustive<'a>,
    is_over: &'s dyn Fn() -> bool,
    see: &'s mut dyn FnMut(&Run),
    found: Exploration,
    seen: SeenState,
}

/// The hashes seen so far, for counting distinct runs.
#[derive(Default)]
struct SeenState {
    digests: BTreeSet<u64>,
    outcomes: BTreeSet<u64>,
    final_states: BTreeSet<u64>,
}

impl ExhaustiveSearch<'_, '_> {
    /// Counts the single deviations that are possible in a run: one per delivery or, if a fault is postponed, one per
    /// possible start of that fault.
    fn count_choices(&mut self, mut run: RunInProgress<'_>) -> Result<(), ExploreError> {
        let is_put_off = run.put_off_count() > 0;
        while let Some(choice) = advance(&mut run)?.filter(|_| !self.is_interrupted()) {
            self.found.choices += u64::from(matches!(choice, Choice::Start { .. }) == is_put_off);
        }
        // Check that the final state can be cloned. Nodes often build their state after the start, and a search
        // without choices would never clone it.
        fork(&run).map(drop)
    }

    /// Makes all continuations of `run` that have exactly `deviations` more deviations.
    fn descend(&mut self, mut run: RunInProgress<'_>, deviations: u32) -> Result<(), ExploreError> {
        let Some(fewer) = deviations.checked_sub(1) else {
            if self.may_go_on() {
                let run = run.finish();
                // A run that was cancelled midway has no meaningful result.
                if !self.is_interrupted() {
                    self.judge(&run);
                }
            }
            return Ok(());
        };
        while let Some(choice) = advance(&mut run)?.filter(|_| !self.is_interrupted()) {
            let is_start = matches!(choice, Choice::Start { .. });
            // Each postponed fault needs one deviation to start.
            if run.put_off_count() > fewer as usize + usize::from(is_start) {
                continue;
            }
            let mut other = fork(&run)?;
            other.deviate(&choice);
            self.descend(other, fewer)?;
            if self.found.extent != Extent::Exhausted {
                break;
            }
        }
        Ok(())
    }

    fn may_go_on(&mut self) -> bool {
        if !self.is_interrupted() && self.found.runs() >= self.settings.budget {
            self.found.extent = Extent::BudgetSpent;
        }
        self.found.extent == Extent::Exhausted
    }

    fn is_interrupted(&mut self) -> bool {
        if (self.is_over)() {
            self.found.extent = Extent::Interrupted;
        }
        self.found.extent == Extent::Interrupted
    }

    fn judge(&mut self, run: &Run) {
        (self.see)(run);
        self.level().runs += 1;
        let deviations = self.level().deviations;
        *self.found.verdicts.entry(run.verdict.name().to_owned()).or_default() += 1;
        self.seen.digests.insert(run.digest().value());
        self.seen.final_states.insert(run.final_state);
        let operations = &run.history().operations;
        let said: String = operations
            .iter()
            .map(|operation| format!("{} {:?} {:?}\n", operation.client, operation.request, operation.outcome))
            .collect();
        self.seen.outcomes.insert(stable_hash_str(&said));
        let Some(failure) = Failure::of_run(run) else { return };
        match self.found.failures.iter_mut().find(|found| found.failure == failure) {
            Some(found) => found.runs += 1,
            None => {
                let first = Box::new(run.clone());
                self.found.failures.push(FoundFailure { failure, runs: 1, deviations, first });
            }
        }
    }

    fn level(&mut self) -> &mut DeviationLevel {
        let last = self.found.levels.len() - 1;
        &mut self.found.levels[last]
    }
}
