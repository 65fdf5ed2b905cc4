//! Runs of one design that differ only in their faults, their length and their checks are equal until their first fault. That start is
//! simulated once, and each run goes on from a clone of it.
//!
//! A start is simulated without the tokens of the faults and of the end of the load, and its clients never stop. A run adds those when
//! it takes over. It then has the digest, the verdict and the figures that it would have had by itself, as `tests/laws/needs.rs` checks.

use std::collections::{BTreeSet, VecDeque};

use partita_host::{EndpointId, FaultId, Simulation, class};
use partita_kernel::{EventClass, Span, Time};
use partita_load::Load;
use serde_json::Value;

use crate::explain::outcome::Run;
use crate::model::scenario::{SETTLE_IS_DEADLINE, Scenario};
use crate::model::stretches::PlannedLoad;
use crate::pipeline::needs::Needs;
use crate::run::active::{ActiveRun, starts_of_stretches};
use crate::run::deploy::RunOptions;
use crate::run::error::RunError;
use crate::run::life_cycles::LifeCycles;
use crate::run::load_samples::LoadSamples;
use crate::run::reach::Reach;

/// The limits on the number of the starts that are kept, and on their estimated memory.
const MOST_STARTS: usize = 8;
const MOST_BYTES: u64 = 32 << 20;

/// The fields of a file that matter to its start only through the other fields of [`StartKey`].
const LATER_FIELDS: [&str; 10] = [
    "title",
    "seed",
    "warm_up",
    "duration",
    "settle",
    SETTLE_IS_DEADLINE,
    "final_reads",
    "faults",
    "hypothesis",
    "only_measures",
];

/// The starts of recent runs. Nodes are not `Send`, so each thread needs its own.
#[derive(Default)]
pub struct SharedStarts {
    /// The one that was used last comes first.
    starts: VecDeque<Start>,
    forks: u64,
}

/// Everything on which the start of a run depends.
#[derive(PartialEq)]
struct StartKey {
    seed: u64,
    first_fault: Time,
    /// The end of the warm-up, if it comes before the first fault.
    warm_up: Option<Span>,
    /// Whether the host watches invariants, the order of writes, and notes.
    watches: [bool; 3],
    /// If calls are kept: the services whose reads are among them, and whether the reads of clients are.
    kept_reads: Option<(BTreeSet<usize>, bool)>,
    follows_writes: bool,
    starts_of_stretches: Vec<Time>,
    slow_endpoints: Vec<(FaultId, EndpointId)>,
    /// The address of the flag that cancels the run.
    cancelled: Option<usize>,
    design: Value,
}

/// The parts of a run that change before its first fault.
struct Start {
    key: StartKey,
    simulation: Simulation,
    load: Load,
    load_samples: LoadSamples,
    life_cycles: LifeCycles,
    reach: Reach,
    pending: Vec<(Time, EventClass)>,
    bytes: u64,
}

impl SharedStarts {
    /// Returns what [`Scenario::run_with`] returns, and simulates the start of the run only if it is not known.
    pub fn run(&mut self, scenario: &Scenario, seed: u64, needs: Needs<'_>) -> Result<Run, RunError> {
        let fork = self.fork(scenario, seed, needs);
        scenario.run_from(fork, seed, needs)
    }

    /// The same for [`Scenario::measure`].
    pub fn measure(&mut self, scenario: &Scenario, seed: u64) -> Result<Run, RunError> {
        scenario.with_verdict(self.run(scenario, seed, Needs::FIGURES)?)
    }

    /// Returns the number of runs that have gone on from the start of another run.
    pub const fn forks(&self) -> u64 {
        self.forks
    }

    /// Returns a run just before its first fault; `None` if it has to be made by itself.
    fn fork<'a>(&mut self, scenario: &'a Scenario, seed: u64, needs: Needs<'_>) -> Option<ActiveRun<'a>> {
        let key = StartKey::of(scenario, seed, needs)?;
        let first_fault = key.first_fault;

        let simulation = scenario.simulation(RunOptions { seed, keep_trace: false }, None).ok()?;
        let mut active = ActiveRun::without_schedule(scenario, simulation, seed).ok()?;
        if active.expected.exceeds_limit(scenario) {
            return None;
        }

        if let Some(place) = self.starts.iter().position(|start| start.key == key) {
            self.starts.make_contiguous()[..=place].rotate_right(1);
            let start = &self.starts[0];
            if !can_take_over(scenario, start.simulation.events(), &start.pending) {
                return None;
            }

            active.simulation = start.simulation.clone();
            active.simulation.limit_events(scenario.limits.events);
            active.load = start.load.clone();
            active.load_samples = start.load_samples.clone();
            active.life_cycles = start.life_cycles.clone();
            active.reach = start.reach.clone();
            self.forks += 1;
        } else {
            needs.choose_records(&mut active);
            if !active.run_start(first_fault, needs.is_simulating) {
                return None;
            }

            let pending = active.simulation.pending_events();
            let goes_on = can_take_over(scenario, active.simulation.events(), &pending);
            self.keep(key, &active, pending);
            if !goes_on {
                return None;
            }
        }

        active.schedule_after_start(first_fault);
        Some(active)
    }

    fn keep(&mut self, key: StartKey, active: &ActiveRun<'_>, pending: Vec<(Time, EventClass)>) {
        let bytes = active.simulation.footprint().total();
        if bytes > MOST_BYTES {
            return;
        }

        self.starts.truncate(MOST_STARTS - 1);
        while bytes + self.starts.iter().map(|start| start.bytes).sum::<u64>() > MOST_BYTES {
            self.starts.pop_back();
        }
        self.starts.push_front(Start {
            key,
            simulation: active.simulation.clone(),
            load: active.load.clone(),
            load_samples: active.load_samples.clone(),
            life_cycles: active.life_cycles.clone(),
            reach: active.reach.clone(),
            pending,
            bytes,
        });
    }
}

impl StartKey {
    /// Returns `None` if the run cannot share its start.
    fn of(scenario: &Scenario, seed: u64, needs: Needs<'_>) -> Option<Self> {
        if needs.has_optional_records() || !can_be_cloned(scenario) || !has_plain_faults(scenario) {
            return None;
        }
        let first_fault = scenario.plan.faults.iter().filter_map(|fault| fault.start.instant()).min()?;

        let mut design = scenario.resolved.clone();
        design.as_object_mut()?.retain(|name, _| !LATER_FIELDS.contains(&name.as_str()));
        let evidence = scenario.hypothesis.needs();
        let reads = scenario.needs_calls().then(|| scenario.needed_reads());

        Some(Self {
            seed,
            first_fault,
            warm_up: (Time::ZERO + scenario.warm_up < first_fault).then_some(scenario.warm_up),
            watches: [evidence.invariants, evidence.order, evidence.notes],
            kept_reads: reads.map(|reads| (reads.callees, reads.includes_clients)),
            follows_writes: scenario.follows_writes(),
            starts_of_stretches: starts_of_stretches(scenario, &PlannedLoad::of(scenario)),
            slow_endpoints: scenario.slow_endpoints.clone(),
            cancelled: scenario.cancelled().map(|flag| std::ptr::from_ref(flag).addr()),
            design,
        })
    }
}

/// Async nodes and real processes cannot be cloned, and a user's own node need not be.
fn can_be_cloned(scenario: &Scenario) -> bool {
    !scenario.has_processes() && !scenario.may_run_own_code() && scenario.isolation().is_none()
}

/// Whether the file lists all faults, and none of them has any effect before its instant.
fn has_plain_faults(scenario: &Scenario) -> bool {
    let is_drawn = scenario.varied.is_some()
        || scenario.chaos.is_some()
        || scenario.deep_run.is_some()
        || !scenario.nemeses.is_empty()
        || !scenario.points.is_empty();

    // The order of events within an instant must follow from the order in which they were scheduled.
    let reorders_events = scenario.shuffle_ties || scenario.priorities.is_some();

    // The further versions and the spares of a service exist from the beginning.
    let changes_services = scenario.services.iter().any(|service| !service.others.is_empty());
    let acts_early = scenario.plan.faults.iter().any(|fault| {
        fault.start.instant().is_none_or(|start| start == Time::ZERO)
            || fault.rollout.is_some()
            || fault.what.backup_taken().is_some()
    });
    !(is_drawn || reorders_events || changes_services || acts_early) && scenario.context.aims.is_empty()
}

/// Whether a run would have had the `events` of a start, and its `pending` ones in the same order.
fn can_take_over(scenario: &Scenario, events: u64, pending: &[(Time, EventClass)]) -> bool {
    let end = Time::ZERO + scenario.duration;
    let starts_fault = |at| scenario.plan.faults.iter().any(|fault| fault.start.instant() == Some(at));

    let is_in_the_way = |&(at, class): &(Time, EventClass)| match class {
        // The run would not have planned this operation.
        class::CLIENT => at >= end,
        // The run would have scheduled its own token before this event.
        class::CHECK => at == end,
        class::FAULT_START | class::CLOCK => starts_fault(at),
        _ => false,
    };
    events <= scenario.limits.events && !pending.iter().any(is_in_the_way)
}
