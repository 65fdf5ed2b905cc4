//! The work of guards, per process. It is not part of the trace.

use partita_kernel::{Span, Time};

use crate::{NodeId, Occupancy, Simulation};

/// The statistics of one guard of a process.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct GuardAccount {
    /// Its name in scenario files, such as `retry`.
    pub guard: &'static str,
    /// A replica of the service that is called through it; `None` for a guard at the entry of the process.
    pub to: Option<NodeId>,
    /// The number of the call among those of the process.
    pub call: u32,
    /// Its place in the list of guards, from the outermost.
    pub place: u32,
    /// The number of requests that reached it.
    pub requests: u64,
    /// The number of requests that it let through and that failed. Refusals by inner guards do not count.
    pub failed: u64,
    /// Its actions, such as `refused`, with their counts.
    pub deeds: (&'static str, u64),
    /// The time in each state other than its usual one, such as `open`.
    pub states: Vec<StateTime>,
    /// The name of its level, such as the slots in use, with the minimum and maximum.
    pub level: Option<(&'static str, u64, u64)>,
    /// The use of its places and the length of its line, if requests can wait at it.
    #[doc(hidden)]
    pub occupancy: Occupancy,
}

/// The time that a guard spent in a state.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct StateTime {
    /// The state.
    pub state: &'static str,
    /// How often it entered the state.
    pub times: u64,
    /// The total time in the state.
    pub time: Span,
    /// The number of requests that it refused in the state.
    pub refused: u64,
}

impl GuardAccount {
    /// Adds the statistics of the same guard in another incarnation of the process.
    pub fn add(&mut self, other: &Self) {
        self.requests += other.requests;
        self.failed += other.failed;
        self.deeds.1 += other.deeds.1;

        // The places and the line of an earlier process are gone.
        self.occupancy = Occupancy { places: 0, backlog: 0, ..self.occupancy } + other.occupancy;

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
    /// Returns the statistics of all guards, by process. Those of a crashed process come before those of its successor.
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
