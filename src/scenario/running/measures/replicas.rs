//! The load of the single replicas of a finished run, and the bottleneck that it shows.

use std::cmp::Reverse;

use partita_check::BILLION;
use partita_host::ReplicaLoad;

use crate::running::outcome::Run;

/// A replica is saturated if its cores were busy for this share of the time, in billionths, and more than one waited for them.
const SATURATED: u64 = BILLION / 10 * 9;

impl Run {
    /// The load of each replica, from the end of the warm-up to the end of the load.
    #[must_use]
    pub fn replica_loads(&self) -> &[ReplicaLoad] {
        self.recording.replica_loads()
    }

    /// The saturated replica with the most waiting time, if a replica was saturated.
    #[doc(hidden)]
    #[must_use]
    pub fn bottleneck(&self) -> Option<&ReplicaLoad> {
        let is_saturated = |load: &&ReplicaLoad| {
            load.busy_share() >= Some(SATURATED) && load.most_waiting.is_some_and(|(most, _)| most > 1)
        };
        self.replica_loads().iter().filter(is_saturated).max_by_key(|load| (load.time_in_line, Reverse(load.node)))
    }
}
