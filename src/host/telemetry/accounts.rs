//! The work of guards, per process. It is not part of the trace.

use partita_kernel::{Span, Time};

use crate::{NodeId, Simulation};

/// The work of one guard of a process.
#[derive(Clone, PartialEq, Eq, Debug)]
#[expect(clippy::exhaustive_structs, reason = "frozen API")]
pub struct GuardAccount {
    /// Its name in scenario files, such as `retry`.
    pub guard: &'static str,
    /// A replica of the service that is called through it; `None`: it stands at the entry of the process.
    pub to: Option<NodeId>,
    /// The number of the call among those of the process.
    pub call: u32,
    /// Its place in the list of guards, from the outermost.
    pub place: u32,
    /// The requests that came to it.
    pub requests: u64,
    /// The requests that it let through and that failed: what a guard within has refused is no failure.
    pub failed: u64,
    /// Its own work, such as `refused`, and how often it did it.
    pub deeds: (&'static str, u64),
    /// The states in which it was beside its usual one, such as `open`.
    pub states: Vec<StateTime>,
    /// What it counts, such as places taken, with the lowest and the highest number.
    pub level: Option<(&'static str, u64, u64)>,
}

/// The time in which a guard was in a state.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[expect(clippy::exhaustive_structs, reason = "frozen API")]
pub struct StateTime {
    /// The state.
    pub state: &'static str,
    /// How often it was in it.
    pub times: u64,
    /// How long, all in all.
    pub time: Span,
    /// How many requests it refused meanwhile.
    pub refused: u64,
}

impl GuardAccount {
    /// Adds the work of the same guard in another incarnation of the process.
    pub fn add(&mut self, other: &Self) {
        self.requests += other.requests;
        self.failed += other.failed;
        self.deeds.1 += other.deeds.1;
        for more in &other.states {
            match self.states.iter_mut().find(|known| known.state == more.state) {
                Some(known) => {
                    known.times += more.times;
                    known.time = known.time + more.time;
                    known.refused += more.refused;
                }
                None => self.states.push(*more),
            }
        }
        self.level = match (self.level, other.level) {
            (Some((name, low, high)), Some((_, lower, higher))) => Some((name, low.min(lower), high.max(higher))),
            (one, other) => one.or(other),
        };
    }
}

impl Simulation {
    /// The work of all guards so far, by process: those of a process that has crashed stand before those of the next.
    #[must_use]
    pub fn guards(&self) -> Vec<(NodeId, GuardAccount)> {
        let mut accounts = self.core.accounts.clone();
        for node in self.nodes() {
            if let Some(service) = self.services.get(self.core.nodes[node.0 as usize].service as usize) {
                let own = service.guards(node, self.core.monotonic(node));
                accounts.extend(own.into_iter().map(|account| (node, account)));
            }
        }
        accounts
    }
}

impl crate::core::Core {
    /// The monotonic clock of a node.
    pub(crate) fn monotonic(&self, node: NodeId) -> Time {
        Time::from_nanos(self.parts[node.0 as usize].clock.monotonic_at(self.agenda.now()))
    }
}
