//! The state that the replicas of a run report at chosen instants.

use partita_host::{Key, NodeId, Simulation, View};
use partita_kernel::Time;

use crate::fields::model::Scenario;
use crate::running::deploy::RunOptions;
use crate::running::outcome::RunError;

/// The state that a replica reports at an instant.
#[derive(Clone, Debug)]
#[doc(hidden)]
#[expect(clippy::exhaustive_structs, reason = "hidden from users")]
pub struct ReplicaState {
    pub node: NodeId,
    pub is_up: bool,
    pub role: Option<(&'static str, u64)>,
    pub view: View,
}

impl Scenario {
    /// The replicas at instants in ascending order, each after all events of that instant. Makes the run again, one event at a time.
    #[doc(hidden)]
    pub fn replica_states(&self, seed: u64, instants: &[Time]) -> Result<Vec<Vec<ReplicaState>>, RunError> {
        match self.draw(seed)? {
            None => self.states_as_it_stands(seed, instants),
            Some((scenario, _)) => scenario.states_as_it_stands(seed, instants),
        }
    }

    fn states_as_it_stands(&self, seed: u64, instants: &[Time]) -> Result<Vec<Vec<ReplicaState>>, RunError> {
        let mut driver = self.driver(RunOptions { seed, keep_trace: false }, None)?;
        let mut states = Vec::new();
        let mut is_over = false;
        for &instant in instants {
            while !is_over && driver.simulation.next_event().is_some_and(|next| next <= instant) {
                let step = if driver.is_idle() { driver.next_step() } else { driver.simulation.run_one() };
                is_over = driver.follow(step).is_some();
            }
            states.push(self.states_now(&driver.simulation));
        }
        Ok(states)
    }

    fn states_now(&self, simulation: &Simulation) -> Vec<ReplicaState> {
        let nodes = self.services.iter().flat_map(|service| simulation.replicas(&service.name));
        let look = |node| ReplicaState {
            node,
            is_up: simulation.is_up(node),
            role: simulation.role(node),
            view: simulation.observe(node),
        };
        nodes.map(look).collect()
    }
}

/// The replicas that have the newest version of an object; none if all have it.
pub fn newest(states: &[ReplicaState], key: Key) -> Vec<NodeId> {
    let version = |state: &ReplicaState| {
        state.view.entries.iter().find(|(held, ..)| *held == key).map(|(_, version, _)| *version)
    };
    let greatest = states.iter().filter_map(version).max();
    let have: Vec<_> =
        states.iter().filter(|it| greatest.is_some() && version(it) == greatest).map(|it| it.node).collect();
    if have.len() == states.len() { Vec::new() } else { have }
}
