//! The runs that a repair asks for.

use std::ops::Range;
use std::sync::Arc;

use partita_check::Class;
use partita_scenario::{Run, RunOptions, Scenario, WholeFailure};

use crate::remedies::path::WitnessPath;
use crate::remedies::trial::Outcome;
use partita_explore::Hunt;

/// The part of a run that the search needs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Wanted {
    Verdict,
    /// Also the causes of a failure.
    Causes,
    /// Also the causes, and the failure itself for replays.
    Failure,
    Price,
    /// The price and the requests of a run without faults.
    Health,
}

#[derive(Clone)]
pub struct PlannedRun {
    pub(super) scenario: Arc<Scenario>,
    pub(super) seed: u64,
    pub(super) wanted: Wanted,
}

/// The guidance that a failing run gives for the next change.
pub(super) struct Lead {
    pub(super) path: WitnessPath,
    pub(super) is_of_liveness: bool,
}

impl Lead {
    pub(super) fn of(scenario: &Scenario, run: &Run) -> Self {
        Self { path: WitnessPath::of(scenario, run), is_of_liveness: run.verdict.class() == Some(Class::Liveness) }
    }
}

pub struct RunResult {
    /// The hunt that consists of this run.
    pub(super) hunt: Hunt,
    pub(super) digest: u64,
    /// The names of the refuted checks.
    pub(super) refuted: Vec<String>,
    /// The share of the operations that were answered, in parts per billion.
    pub(super) availability: u64,
    pub(super) lead: Option<Arc<Lead>>,
    pub(super) failure: Option<WholeFailure>,
    pub(super) outcome: Option<Outcome>,
}

impl PlannedRun {
    pub(super) fn of_seeds(scenario: &Arc<Scenario>, seeds: Range<u64>, wanted: Wanted) -> Vec<Self> {
        seeds.map(|seed| Self { scenario: Arc::clone(scenario), seed, wanted }).collect()
    }

    /// Makes the run. Returns `None` if it cannot be made or was cancelled.
    pub fn make(&self) -> Option<RunResult> {
        let Self { scenario, seed, wanted } = self;
        let explained = || scenario.run(RunOptions { seed: *seed, keep_trace: false });
        let mut run = if *wanted == Wanted::Causes { explained() } else { scenario.measure(*seed) }.ok()?;
        let hunt = Hunt::of(&run);

        // Few seeds of a hunt fail, so only those are repeated with their details.
        let mut failure = None;
        if hunt.found.is_some() && *wanted == Wanted::Failure {
            run = explained().ok()?;
            failure = Some(WholeFailure::new(scenario, *seed, &run.resolved).ok()?);
        }

        let has_causes = hunt.found.is_some() && matches!(wanted, Wanted::Causes | Wanted::Failure);
        Some(RunResult {
            hunt,
            digest: run.digest().value(),
            refuted: run.checks.iter().filter(|it| it.verdict.class().is_some()).map(|it| it.name.clone()).collect(),
            availability: run.metrics.availability().unwrap_or_default(),
            lead: has_causes.then(|| Arc::new(Lead::of(scenario, &run))),
            failure,
            outcome: match wanted {
                Wanted::Price => Some(Outcome::of(scenario, &run)),
                Wanted::Health => Some(Outcome::with_requests(scenario, &run)),
                Wanted::Verdict | Wanted::Causes | Wanted::Failure => None,
            },
        })
    }
}
