//! Makes the runs of the search, and keeps the part of each that its questions read.

use std::cell::Cell;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use partita_check::finding::Finding;
use partita_check::{Class, Phase, Quantity, Subject, Verdict};
use partita_host::{GROUP_LAG, REFUSED_CONNECTIONS, ReplicaLoad};
use partita_kernel::Span;
use partita_scenario::settings::design::{Concern, DEAD_LETTERS, DesignFacts};
use partita_scenario::{Check, Document, Needs, Registry, Run, RunError, Scenario, SharedStarts};
use serde_json::Value;

use super::goal::{Goal, GoalKind};
use super::result::{Harm, Obstacle};
use super::setup::{DesignFile, Peaks, Setup};
use super::timeline::{Timeline, seconds, whole_seconds};

/// A run may have this many times the events of the healthy design, and this many more.
const STORM_FACTOR: f64 = 100.0;
const SPARE_EVENTS: f64 = 2e6;

/// The figures of services that a review reads.
const COUNTS: [&str; 5] = [DEAD_LETTERS, GROUP_LAG, REFUSED_CONNECTIONS, "most_waiting", "restarts"];

thread_local! {
    static STARTS: Cell<SharedStarts> = Cell::default();
}

/// Frees the starts that the runs on this thread have shared.
pub(super) fn forget_starts() {
    STARTS.take();
}

pub(super) struct Runner {
    pub(super) facts: DesignFacts,
    pub(super) design: DesignFile,
    pub(super) registry: Registry,
    cancelled: Option<&'static AtomicBool>,
    /// The events after which a run is given up, so that a busy loop of retries cannot stall the search.
    event_limit: u64,
    /// The events per second of the healthy design, once they are known.
    pub(super) event_rate: Option<f64>,
    runs: AtomicU64,
    events: AtomicU64,
}

pub(super) struct Observation {
    pub(super) setup: Setup,
    pub(super) timeline: Timeline,
    /// The worst finding of each goal of the setup.
    findings: Vec<Option<Check>>,
    /// The finding if a node has panicked, or time has stood still.
    pub(super) breakdown: Option<Check>,
    pub(super) had_effect: bool,
    pub(super) loads: Vec<ReplicaLoad>,
    /// The services that cannot keep up with the load.
    pub(super) overloaded: Vec<usize>,
    /// The [`COUNTS`] of each service.
    counts: Vec<[u64; COUNTS.len()]>,
    pub(super) events: u64,
}

impl Runner {
    pub(super) fn new(
        document: &Document,
        registry: &Registry,
        scenario: &Scenario,
        event_limit: u64,
        peaks: Peaks,
    ) -> Self {
        let facts = scenario.design_facts();
        Self {
            design: DesignFile::new(document, scenario, &facts, peaks),
            facts,
            registry: registry.clone(),
            cancelled: scenario.cancelled(),
            event_limit,
            event_rate: None,
            runs: AtomicU64::new(0),
            events: AtomicU64::new(0),
        }
    }

    /// Returns the time in which the healthy design takes half of the events that a run may have.
    pub(super) fn longest_healthy_run(&self) -> Span {
        self.event_rate.map_or(Span::MAX, |rate| whole_seconds(self.event_limit as f64 / 2.0 / rate))
    }

    /// Returns the numbers of the runs and of the events so far.
    pub(super) fn spent(&self) -> (u64, u64) {
        (self.runs.load(Ordering::Relaxed), self.events.load(Ordering::Relaxed))
    }

    pub(super) fn file(&self, setup: &Setup) -> Value {
        self.design.with(&self.with_whole_load(setup.clone()), &self.facts)
    }

    /// A script or a job must not start after the end of the run.
    fn with_whole_load(&self, setup: Setup) -> Setup {
        let last = self.facts.clients.iter().map(|client| client.last_instant).max().unwrap_or_default();
        Setup { duration: setup.duration.max(last + Span::from_secs(1)), ..setup }
    }

    pub(super) fn scenario(&self, setup: &Setup) -> Result<Scenario, Obstacle> {
        let scenario = self.read(&self.file(setup))?;
        let healthy = self.event_rate.map(|rate| rate * seconds(setup.duration + scenario.settle));
        let in_proportion = healthy.map_or(u64::MAX, |events| (STORM_FACTOR * events + SPARE_EVENTS) as u64);
        Ok(scenario.with_event_limit(in_proportion))
    }

    pub(super) fn read(&self, file: &Value) -> Result<Scenario, Obstacle> {
        let read = Scenario::read(&Document::without_text(file), &self.registry);
        let scenario = read.map_err(|problems| Obstacle::Invalid(problems.to_string()))?;
        let scenario = scenario.with_event_limit(self.event_limit).with_chosen_load();
        Ok(match self.cancelled {
            Some(flag) => scenario.cancelled_by(flag),
            None => scenario,
        })
    }

    pub(super) fn is_cancelled(&self) -> bool {
        self.cancelled.is_some_and(|flag| flag.load(Ordering::Relaxed))
    }

    /// Makes a run, and adds it to the effort of the search.
    pub(super) fn counted(&self, simulate: impl FnOnce() -> Result<Run, RunError>) -> Result<Run, Obstacle> {
        let run = match partita_explore::caught(simulate) {
            Ok(Ok(run)) => run,
            Ok(Err(RunError::Cancelled)) => return Err(Obstacle::Interrupted),
            Ok(Err(error)) => return Err(Obstacle::Invalid(error.to_string())),
            Err(message) => return Err(Obstacle::Invalid(format!("a panic has ended the run: {message}"))),
        };

        self.runs.fetch_add(1, Ordering::Relaxed);
        self.events.fetch_add(run.events + run.facts.epilogue_events, Ordering::Relaxed);
        Ok(run)
    }

    pub(super) fn measure(&self, setup: Setup) -> Result<Observation, Obstacle> {
        self.observe(setup, Needs::FIGURES).map(|(observation, _)| observation)
    }

    pub(super) fn explain(&self, setup: Setup) -> Result<Observation, Obstacle> {
        self.observe(setup, Needs::CAUSES).map(|(observation, _)| observation)
    }

    /// Repeats a run with longer durations until each job with a deadline has ended or has missed it.
    pub(super) fn until_jobs_end(&self, mut observation: Observation) -> Result<Observation, Obstacle> {
        let last_start = self.facts.clients.iter().map(|client| client.last_instant).max().unwrap_or_default();
        loop {
            let setup = &observation.setup;
            let open =
                setup.goals.iter().filter(|(phase, goal)| observation.verdict(*phase, goal) == Verdict::Inconclusive);
            let deadlines = open.filter_map(|(_, goal)| match goal.concern() {
                Some(Concern::Completion(limit)) => Some(last_start + limit + Span::from_secs(1)),
                _ => None,
            });

            let Some(deadline) = deadlines.max().filter(|&it| it > setup.duration) else { return Ok(observation) };
            observation =
                self.measure(Setup { duration: deadline.min(setup.duration.times(3)), ..observation.setup })?;
        }
    }

    pub(super) fn observe(&self, setup: Setup, needs: Needs<'_>) -> Result<(Observation, Run), Obstacle> {
        let setup = self.with_whole_load(setup);
        let scenario = self.scenario(&setup)?;
        let needs = Needs { only_figures: Some(&COUNTS), ..needs };

        let mut starts = STARTS.take();
        let run = self.counted(|| starts.run(&scenario, setup.seed, needs));
        STARTS.set(starts);
        let run = run?;

        // The checks that Partita adds by itself follow those of the goals.
        let of_goals = run.by_expectation();
        let automatic = &run.checks[of_goals.iter().map(|it| it.checks.len()).sum()..];
        let breakdown = automatic.iter().find(|check| check.verdict.class().is_some()).cloned();
        if let Some(check) = automatic.first().filter(|_| breakdown.is_none() && run.ended_early.is_some()) {
            return Err(Obstacle::Incomplete(Box::new(check.finding.clone())));
        }

        let observation = Observation {
            setup,
            timeline: Timeline::of(&self.facts, &run),
            findings: of_goals.iter().map(|it| it.checks.iter().min_by_key(|it| gravity(it)).cloned()).collect(),
            breakdown,
            had_effect: run.faults.iter().all(|fault| fault.touched > 0),
            loads: run.facts.replica_loads.clone(),
            overloaded: (0..self.facts.services.len())
                .filter(|&it| run.facts.overloaded_services.contains(&self.facts.services[it].name))
                .collect(),
            counts: self.facts.services.iter().map(|service| counts_of(&run, &service.name)).collect(),
            events: run.events + run.facts.epilogue_events,
        };
        Ok((observation, run))
    }
}

/// A service that has no such figure has counted nothing.
fn counts_of(run: &Run, service: &str) -> [u64; COUNTS.len()] {
    let subject = Subject::Service(service.to_owned());
    COUNTS.map(|name| match run.figure(&subject, name) {
        Some(Quantity::Count(count)) => count,
        _ => 0,
    })
}

/// Orders checks from the worst verdict to the best.
const fn gravity(check: &Check) -> u8 {
    match check.verdict {
        Verdict::Refuted(Class::Safety) => 0,
        Verdict::Refuted(_) => 1,
        Verdict::Holds => 3,
        _ => 2,
    }
}

impl Observation {
    /// Returns the result of a goal's checker; `None` if the run has not checked that goal.
    pub(super) fn explained(&self, phase: Phase, goal: &Goal) -> Option<&Check> {
        let is_meant =
            |(of, other): &(Phase, Goal)| other.kind == goal.kind && (*of == phase || goal.is_of_whole_run());
        self.findings.get(self.setup.goals.iter().position(is_meant)?)?.as_ref()
    }

    pub(super) fn finding(&self, phase: Phase, goal: &Goal) -> Option<&Finding> {
        self.explained(phase, goal).map(|explained| &explained.finding)
    }

    pub(super) fn verdict(&self, phase: Phase, goal: &Goal) -> Verdict {
        self.finding(phase, goal).map_or(Verdict::Inconclusive, |finding| finding.verdict)
    }

    /// Whether the run has missed a goal: by its checker, or by the timeline if the goal was not checked.
    pub(super) fn misses(&self, phase: Phase, goal: &Goal) -> bool {
        match (self.finding(phase, goal), goal.share()) {
            (Some(finding), _) => finding.is_refuted(),
            (None, Some(share)) => {
                // However few requests there are, the checks allow one failure, or ten late answers.
                let tally = self.timeline.tally_for(share, &self.setup.window(phase));
                tally.bad_share() > share.allowed && tally.bad() > if share.latency.is_some() { 10 } else { 1 }
            }
            (None, None) => false,
        }
    }

    pub(super) fn harm(&self, phase: Phase, goal: &Goal) -> Option<Harm> {
        let window = self.setup.window(phase);
        Some(match &goal.kind {
            GoalKind::Share(share) => Harm::Requests {
                goal: share.clone(),
                tally: self.timeline.tally_for(share, &window),
                window: window.end - window.start,
            },
            GoalKind::Check { purpose, .. } => {
                Harm::Check { finding: Box::new(self.finding(phase, goal)?.clone()), purpose: *purpose }
            }
        })
    }

    /// Returns one of the [`COUNTS`] of the service with this index.
    pub(super) fn count(&self, service: usize, name: &str) -> u64 {
        let place = COUNTS.iter().position(|&count| count == name);
        self.counts[service][place.expect("a review requests the figures that it reads")]
    }
}
