//! The hunt: seeds of the deep search in ascending order, up to the first failure.
//!
//! Results are taken in the order of their seeds, so they do not depend on the number of threads.
//!
//! Without a check, it stops after the probe only for built-in kinds. A user's own kind may panic or never let time
//! pass, and such a hunt has always exited with 1.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::{ControlFlow, Range};
use std::sync::atomic::{AtomicBool, Ordering};

use partita_check::{Class, Verdict};
use partita_host::End;
use partita_scenario::{Exercises, Exposure, Run, RunError, Scenario, Site};

use super::determinism::Fingerprint;
use super::pool::Pool;
use super::row::Failure;

/// A hunt without a check or a fault makes this many runs, which may still find a panic or a race.
const VACUOUS_RUNS: u64 = 64;

/// The result of a hunt so far.
#[derive(Clone, Debug, Default)]
pub struct Hunt {
    /// The number of runs, including the one that failed.
    pub runs: u64,
    /// The events of these runs and of their epilogues.
    pub events: u64,
    /// The number of runs that did not test all expectations.
    pub inconclusive: u64,
    /// The seed of one of them.
    pub inconclusive_seed: Option<u64>,
    /// Whether a run has met code that cannot be simulated, which ends the hunt.
    pub is_unsupported: bool,
    /// Whether a test of real processes has failed, although perhaps by its own fault. The hunt goes on, but cannot pass.
    pub has_unexplained_failure: bool,
    /// The messages of the assertions that some run has to make true, each with whether one has.
    pub assertion_goals: BTreeMap<String, bool>,
    /// The things on which the checks depend, each of which some run has to exercise.
    pub exercises: Exercises,
    /// Whether the hunt ran no seed, because none could fail.
    pub has_nothing_to_check: bool,
    /// The number of runs that hold although a check left out something that could have changed its verdict.
    pub partly_judged: u64,
    /// The sums over all runs.
    pub exposure: Exposure,
    /// The names of the checks that were judged, in the order of their first appearance.
    pub checks: Vec<String>,
    /// The rare paths that some run has reached.
    pub reached: BTreeSet<String>,
    /// The lowest failing seed, and its failure.
    pub found: Option<(u64, Failure)>,
    /// The marks of that run, which its repeat has to match.
    pub fingerprint: Option<Box<Fingerprint>>,
    /// The crash sites that real processes have reached, each with the number of faults at it.
    pub sites: BTreeMap<Site, u64>,
    /// The system calls of real processes, which measure the cost of the hunt.
    pub system_calls: u64,
}

impl Hunt {
    /// Returns the failure of a run if a hunt looks for it. Availability and latency depend on the load, which most seeds change.
    /// Only a few seeds keep an expectation of those, with a load that suits it.
    pub fn failure_of(run: &Run) -> Option<Failure> {
        let is_wanted = matches!(run.verdict.class()?, Class::Safety | Class::Crash | Class::Liveness)
            || run.facts.only_reorders_tasks
            || run.facts.judges_recovery;
        Failure::of_run(run).filter(|_| is_wanted)
    }

    /// Hunts on `jobs` threads until the first failure, the last seed, or until `is_over`. `watch` sees each new result.
    ///
    /// # Errors
    /// If the scenario of a seed cannot be run.
    pub fn run(
        scenario: &Scenario,
        seeds: Range<u64>,
        jobs: usize,
        is_over: &(dyn Fn() -> bool + Sync),
        mut watch: impl FnMut(&Self),
    ) -> Result<Self, RunError> {
        Self::run_while(scenario, seeds, jobs, is_over, |hunt| {
            watch(hunt);
            true
        })
    }

    /// As [`Self::run`], and ends at the first result for which `wants_more` is false.
    pub fn run_while(
        scenario: &Scenario,
        seeds: Range<u64>,
        jobs: usize,
        is_over: &(dyn Fn() -> bool + Sync),
        mut wants_more: impl FnMut(&Self) -> bool,
    ) -> Result<Self, RunError> {
        if scenario.has_nothing_to_hunt() {
            return Ok(Self { has_nothing_to_check: true, ..Self::default() });
        }

        // No higher seed starts after a failure, even while a lower one is still running.
        let has_last_seed = AtomicBool::new(false);
        let pool = Pool::new(jobs, [scenario], || has_last_seed.load(Ordering::Relaxed) || is_over());
        let run_seed = |seed| {
            let result = scenario.measure(seed).map(|run| Self::of(&run));
            has_last_seed.fetch_or(result.as_ref().map_or(true, Self::is_decided), Ordering::Relaxed);
            result
        };

        let mut hunt = Self::default();
        let mut first_error = None;
        pool.run_in_order(seeds, run_seed, |result| {
            let mut is_enough = false;
            match result {
                Ok(next) => {
                    hunt.merge(next);
                    is_enough = !wants_more(&hunt);
                }
                // A cancelled run leaves a gap, and a failure behind it is still worth keeping.
                Err(RunError::Cancelled) => {}
                Err(error) => first_error = Some(error),
            }
            if is_enough || hunt.is_decided() || first_error.is_some() {
                ControlFlow::Break(())
            } else {
                ControlFlow::Continue(())
            }
        });

        first_error.map_or(Ok(hunt), Err)
    }

    /// Adds the next run.
    pub fn add(&mut self, run: &Run) {
        self.merge(Self::of(run));
    }

    /// Whether the hunt has neither found a failure nor tested all that its file declares.
    pub fn is_inconclusive(&self) -> bool {
        self.found.is_none() && (self.lacks_conclusive_runs() || !self.exercises.are_complete())
    }

    /// Whether fewer than half of its runs have tested the expectations, or one of them casts doubt on all.
    pub const fn lacks_conclusive_runs(&self) -> bool {
        let is_in_doubt = self.is_unsupported || self.has_unexplained_failure;
        self.runs == 0 || self.inconclusive * 2 > self.runs || is_in_doubt
    }

    /// Says what no seed has exercised, if only that keeps the hunt from passing.
    pub fn doubt_about_exercises(&self) -> Option<String> {
        if self.found.is_some() || self.lacks_conclusive_runs() { None } else { self.exercises.doubt() }
    }

    /// Whether further seeds are pointless: the code cannot be simulated, or many runs had no check or no fault.
    pub const fn is_hopeless(&self) -> bool {
        self.is_unsupported
            || self.runs >= VACUOUS_RUNS
                && self.inconclusive == self.runs
                && (self.checks.is_empty() || self.exposure.faults == 0)
    }

    /// Returns the messages of the assertions that no run has reached, or made true.
    pub fn unmet_assertions(&self) -> Vec<&str> {
        self.assertion_goals.iter().filter(|&(_, &is_met)| !is_met).map(|(message, _)| message.as_str()).collect()
    }

    pub const fn is_decided(&self) -> bool {
        self.found.is_some() || self.is_hopeless()
    }

    pub fn of(run: &Run) -> Self {
        let failure = Self::failure_of(run);
        let is_inconclusive = failure.is_none() && !run.holds_as_far_as_exercised();
        let is_partial = run.verdict == Verdict::Holds && run.checks_with_decisive_omissions().next().is_some();
        let of_hypothesis = run.expectations.iter().map(|(_, count)| count).sum();
        let judged_under_faults = if run.facts.only_reorders_tasks { 0 } else { of_hypothesis };

        let mut sites = BTreeMap::from_iter(run.facts.sites.all.iter().map(|site| (site.clone(), 0)));
        for hit in run.facts.sites.of_faults.values() {
            *sites.entry(hit.site.clone()).or_default() += 1;
        }

        let goals = run.assertions.iter().filter(|(_, assertion)| assertion.is_goal);
        Self {
            runs: 1,
            fingerprint: failure.is_some().then(|| Box::new(Fingerprint::of_figures(run))),
            sites,
            system_calls: run.processes.system_calls,
            events: run.events + run.facts.epilogue_events + run.facts.exposure.walk_events,
            inconclusive: is_inconclusive.into(),
            inconclusive_seed: is_inconclusive.then_some(run.seed),
            is_unsupported: matches!(run.ended_early, Some(End::Unsupported { .. })),
            has_unexplained_failure: run.has_unexplained_failure(),
            assertion_goals: goals.map(|(message, assertion)| (message.clone(), assertion.is_met)).collect(),
            exercises: run.facts.exercises.clone(),
            has_nothing_to_check: false,
            partly_judged: is_partial.into(),
            exposure: run.facts.exposure,
            checks: run.checks.iter().take(judged_under_faults).map(|check| check.name.clone()).collect(),
            reached: run.facts.covered.paths.clone(),
            found: failure.map(|failure| (run.seed, failure)),
        }
    }

    pub fn merge(&mut self, next: Self) {
        self.runs += next.runs;
        self.events += next.events;
        self.inconclusive += next.inconclusive;
        let says_more = next.is_unsupported || next.has_unexplained_failure && !self.has_unexplained_failure;
        if says_more || self.inconclusive_seed.is_none() {
            self.inconclusive_seed = next.inconclusive_seed;
        }
        self.has_unexplained_failure |= next.has_unexplained_failure;
        self.is_unsupported |= next.is_unsupported;
        self.partly_judged += next.partly_judged;
        self.exposure += next.exposure;
        self.reached.extend(next.reached);
        self.exercises.merge(next.exercises);
        self.found = self.found.take().or(next.found);
        self.fingerprint = self.fingerprint.take().or(next.fingerprint);
        self.system_calls += next.system_calls;
        for (message, is_met) in next.assertion_goals {
            *self.assertion_goals.entry(message).or_default() |= is_met;
        }
        for (site, faults) in next.sites {
            *self.sites.entry(site).or_default() += faults;
        }

        for check in next.checks {
            if !self.checks.contains(&check) {
                self.checks.push(check);
            }
        }
    }
}
