//! A replay of a run that stops at chosen instants.

use partita_host::{GuardAccount, NodeId, Simulation};
use partita_kernel::Time;

use crate::model::scenario::Scenario;
use crate::run::deploy::RunOptions;
use crate::run::error::RunError;

#[doc(hidden)]
impl Scenario {
    /// Replays the run one event at a time. For each of the `instants`, which must be ascending, it calls `look` with the
    /// simulation and the guards of the clients after all events of that instant.
    pub fn replay_to(
        &self,
        seed: u64,
        instants: &[Time],
        mut look: impl FnMut(Time, &Simulation, &[(NodeId, GuardAccount)]) + Send,
    ) -> Result<(), RunError> {
        // A replay of real processes would take seconds, and show nothing of their state.
        if self.has_processes() {
            return Ok(());
        }

        self.with_active_run(RunOptions { seed, keep_trace: false }, |mut active| {
            active.become_replay();
            let mut is_over = false;
            for &instant in instants {
                while !is_over && active.simulation.next_event().is_some_and(|next| next <= instant) {
                    let step = if active.is_idle() { active.next_step() } else { active.simulation.run_one() };
                    is_over = active.follow(step).is_some();
                }
                look(instant, &active.simulation, &active.load.guards(instant));
            }
        })
    }
}
