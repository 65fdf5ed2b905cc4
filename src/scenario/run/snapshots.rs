//! A replay of a run that stops at chosen instants.

use partita_host::{GuardAccount, NodeId, Simulation};
use partita_kernel::Time;

use crate::model::scenario::Scenario;
use crate::run::deploy::RunOptions;
use crate::run::error::RunError;

impl Scenario {
    /// Makes the run again, one event at a time. At each of the ascending instants, after all events of that instant, it calls `look`
    /// with the simulation and the guards of the clients.
    #[doc(hidden)]
    pub fn replay_to(
        &self,
        seed: u64,
        instants: &[Time],
        mut look: impl FnMut(Time, &Simulation, &[(NodeId, GuardAccount)]),
    ) -> Result<(), RunError> {
        let drawn = self.draw(seed)?;
        let scenario = drawn.as_ref().map_or(self, |(scenario, _)| scenario);
        let mut driver = scenario.driver(RunOptions { seed, keep_trace: false }, None)?;
        let mut is_over = false;
        for &instant in instants {
            while !is_over && driver.simulation.next_event().is_some_and(|next| next <= instant) {
                let step = if driver.is_idle() { driver.next_step() } else { driver.simulation.run_one() };
                is_over = driver.follow(step).is_some();
            }
            look(instant, &driver.simulation, &driver.load.guards(instant));
        }
        Ok(())
    }
}
