//! The load on each replica of a finished run, and the bottleneck that these loads reveal.

use std::cmp::Reverse;

use partita_check::{BILLION, Figure, Quantity, Subject};
use partita_host::{ReplicaLoad, parse_shard_name};

use crate::explain::outcome::Run;
use crate::observe::measures::SHARE_OF_REQUESTS;

/// A replica is saturated if its cores were busy for at least this share of the time, in billionths, and more than one request
/// waited.
const SATURATED: u64 = BILLION / 10 * 9;

#[doc(hidden)]
impl Run {
    /// Returns each shard's share of a service's requests. The result is empty if the service has no shards.
    pub fn shares_of_shards(&self, service: &str) -> Vec<Quantity> {
        let is_of_shard = |figure: &&Figure| matches!(&figure.subject, Subject::Service(name) if parse_shard_name(name).is_some_and(|it| it.0 == service));
        let shares = self.figures.iter().filter(|figure| figure.name == SHARE_OF_REQUESTS);
        shares.filter(is_of_shard).map(|figure| figure.quantity).collect()
    }

    /// The saturated replica with the most waiting time, if a replica was saturated. The waits of its own calls do not count.
    pub fn bottleneck(&self) -> Option<&ReplicaLoad> {
        let is_saturated = |load: &&ReplicaLoad| {
            load.busy_share() >= Some(SATURATED) && load.own_backlog.0.is_some_and(|(most, _)| most > 1)
        };
        self.facts
            .replica_loads
            .iter()
            .filter(is_saturated)
            .max_by_key(|load| (load.own_backlog.1, Reverse(load.node)))
    }
}
