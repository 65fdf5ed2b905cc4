//! The forecast of memory for commands, which warn of large runs and limit the number of simultaneous ones.

use partita_host::Ambient;

use crate::model::memory::ExpectedLoad;
use crate::model::scenario::Scenario;
use crate::run::forecast::{LONG, MemoryForecast};

/// The bytes of an operation that passes through dozens of services. A run that is small even at this price needs no pilot.
const COSTLY_OPERATION: u64 = 10_000;

#[doc(hidden)]
impl Scenario {
    /// Forecasts the memory of a run. Unless the run is plainly small, this simulates its start.
    pub fn forecast(&self, seed: u64) -> MemoryForecast {
        // A deep search draws short runs, whatever the file's load is, and drawing one would need its probe.
        if self.deep.is_some() {
            return MemoryForecast::of_operations(self, 0);
        }
        let drawn = self.draw(seed).ok().flatten();
        let scenario = drawn.as_ref().map_or(self, |(scenario, _)| scenario);

        let load = ExpectedLoad::new(scenario, &scenario.plan);
        let least = MemoryForecast::of_operations(scenario, load.least_kept(scenario));
        let is_small = load.is_known() && load.least().saturating_mul(COSTLY_OPERATION) < LONG.min(least.limit);

        // A pilot of a program would leave its traces in statics, and might be the only run that is refused. The memory of a folded run
        // does not follow its operations.
        if is_small || scenario.is_folded() || !scenario.programs().is_empty() {
            return least;
        }

        // An error is left to the run itself.
        Ambient::isolated(scenario.isolation(), seed, || MemoryForecast::by_pilot(scenario, seed)).unwrap_or(least)
    }

    /// The number of simultaneous runs whose forecasts together stay within the memory limit; at least one.
    pub fn runs_at_once(&self) -> usize {
        // Some seeds of a deep search keep the file's load and duration.
        let least = MemoryForecast::of_operations(self, ExpectedLoad::new(self, &self.plan).least_kept(self));
        let runs = least.limit / self.forecast(self.seed).needed.max(least.needed).max(1);
        usize::try_from(runs).unwrap_or(usize::MAX).max(1)
    }
}
