//! The forecast of a run's memory, from a pilot: the start of that run.
//!
//! The file alone does not tell how many calls a request makes, because chance, caches and guards decide that. A pilot does not see
//! later faults, or a backlog that builds up slowly.
//!
//! Reading a file must stay cheap, so commands ask for the forecast, and it is not among the warnings of a
//! `Scenario`.

use partita_check::finding::{Text, text};
use partita_host::{Footprint, OptionalRecords};

use crate::model::memory::{advice, note_on_dropped_requests, rounded, size};
use crate::model::scenario::Scenario;
use crate::run::active::ActiveRun;
use crate::run::deploy::RunOptions;
use crate::run::error::RunError;

/// A pilot ends after this share of the load, or after this number of events.
const PILOT_SHARE: f64 = 1.0 / 32.0;
const PILOT_EVENTS: u64 = 200_000;

/// A forecast of this size gets a warning, unless the file sets a limit that covers it.
pub(crate) const LARGE: u64 = 500_000_000;

/// From this size of the record of requests, it is better to repeat a failed run for its causes than to always record them.
pub(crate) const LONG: u64 = 100_000_000;

/// The expected memory of one run, in bytes.
#[derive(Clone, Copy, Debug)]
pub struct MemoryForecast {
    /// The memory without optional records.
    pub needed: u64,
    requests: u64,
    operations: u64,
    pub(crate) limit: u64,
    has_own_limit: bool,
}

impl MemoryForecast {
    /// Returns the forecast that follows from a number of operations alone.
    pub(crate) fn of_operations(scenario: &Scenario, operations: u64) -> Self {
        Self {
            needed: Footprint::of_operations(operations),
            requests: 0,
            operations,
            limit: scenario.most_memory(),
            has_own_limit: scenario.memory_limit.is_some(),
        }
    }

    /// Runs the pilot of a scenario whose values are drawn.
    pub(crate) fn by_pilot(scenario: &Scenario, seed: u64) -> Result<Self, RunError> {
        let short = scenario.clone().with_event_limit(PILOT_EVENTS);
        let chaos = short.draw_chaos(seed)?;
        let simulation =
            short.simulation(RunOptions { seed, keep_trace: false }, chaos.as_ref()).map_err(RunError::Build)?;
        let mut pilot = ActiveRun::new(&short, simulation, seed, chaos)?;
        pilot.simulation.limit_memory(LARGE);
        pilot.simulation.keep_records(OptionalRecords { are_required: true, ..short.optional_records(true) });

        // Computing the progress visits every client, so it is not done at each step.
        for count in 1.. {
            let step = pilot.next_step();
            let is_due = count % (16 * scenario.clients.len().max(1)) == 0;
            if pilot.follow(step).is_some() || is_due && has_seen_enough(&pilot) {
                break;
            }
        }

        let progress = pilot.expected.progress(scenario, &pilot.simulation);
        let footprint = pilot.simulation.footprint();
        let least = Self::of_operations(scenario, progress.expected);
        let needed = progress.at_end(footprint.needed() - footprint.backlog).saturating_add(footprint.backlog);
        Ok(Self { needed: needed.max(least.needed), requests: progress.at_end(footprint.requests), ..least })
    }

    /// Returns a warning if the run is large, or may reach its limit.
    pub fn warning(&self) -> Option<String> {
        if self.needed > self.limit - self.limit / 10 {
            return Some(format!("{}. To be sure of a verdict, {}.", self.words(), advice(self.needed)));
        }
        (self.needed > LARGE && !self.has_own_limit).then(|| format!("{}.", self.words()))
    }

    /// Explains why a run was not started.
    pub(crate) fn refusal(&self) -> Text {
        text!("The run was not started: {}. To run it, {}.", self.words(), advice(self.needed))
    }

    fn words(&self) -> String {
        let [needed, limit] = [self.needed, self.limit].map(size);
        let operations = rounded(self.operations);
        format!("a run of about {operations} operations needs about {needed} of memory, and the limit is {limit}")
    }

    /// Whether the run is so long, or so near its limit, that it should record its requests only if that proves necessary.
    pub fn is_long(&self) -> bool {
        self.with_requests() >= LONG.min(self.limit / 4)
    }

    /// Whether the record of requests is so large that an attempt to keep it would only waste time.
    pub const fn has_hopeless_requests(&self) -> bool {
        self.requests > LARGE && self.with_requests() > self.limit.saturating_add(self.limit / 4)
    }

    /// Says that the run lacks its record of requests, and which limit would give it.
    pub fn note_on_missing_requests(&self) -> String {
        note_on_dropped_requests(self.with_requests(), self.limit)
    }

    const fn with_requests(&self) -> u64 {
        self.needed.saturating_add(self.requests)
    }
}

fn has_seen_enough(pilot: &ActiveRun<'_>) -> bool {
    let ActiveRun { scenario, simulation, expected, .. } = pilot;

    // Until a closed loop has shown its rate, its first operations seem to be all of them.
    let share_of_time = simulation.now().as_nanos() as f64 / scenario.duration.as_nanos() as f64;
    (expected.is_known() || share_of_time >= PILOT_SHARE)
        && expected.progress(scenario, simulation).share() >= PILOT_SHARE
}
