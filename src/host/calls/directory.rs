//! Service discovery: what callers know about the replicas of other services.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::Range;
use std::sync::Arc;

use partita_kernel::stable_hash;

use crate::{Context, Key, Node, NodeId, NodeSet, ReadPreference, Request, ShardMap, Simulation};

/// What callers know about the replicas of all services, at one instant.
///
/// It is a snapshot that is cheap to clone and to compare. The default lists every replica and knows no names.
#[derive(Clone, Default)]
pub struct Directory(Arc<DirectoryEntries>);

/// Decides whether a request has to reach the leader of a service.
type LeaderRule = Arc<dyn Fn(&Request) -> bool + Send + Sync>;

#[derive(Clone, Default)]
struct DirectoryEntries {
    /// The hash of each node's name.
    names: Arc<[u64]>,
    /// The zone of each node.
    zones: Arc<[u32]>,
    unlisted: NodeSet,
    /// The replicas that are being drained, or are down after that.
    departing: NodeSet,
    /// The replicas of the services whose health probes have left no replica to call.
    none_ready: NodeSet,
    /// The replicas of the services that follow the read preference of a request.
    replica_readers: NodeSet,
    /// The rule of each service, with the numbers of its replicas.
    leader_rules: Vec<(Range<u32>, LeaderRule)>,
    /// The replicas of the services that may write for any request.
    side_writers: NodeSet,
    /// The shards of the services that have any.
    shards: Vec<ShardMap>,
    /// By caller, the replicas to which it waits to connect again. No set is empty.
    disconnected: BTreeMap<NodeId, Arc<NodeSet>>,
}

impl Directory {
    pub(crate) fn new(names: Arc<[u64]>, zones: Arc<[u32]>, shards: Vec<ShardMap>) -> Self {
        Self(Arc::new(DirectoryEntries { names, zones, shards, ..DirectoryEntries::default() }))
    }

    /// Whether callers send requests to a replica. One that is parked, starting, unready or draining is not listed; one that has crashed is.
    #[must_use]
    pub fn is_listed(&self, replica: NodeId) -> bool {
        !self.0.unlisted.contains(replica)
    }

    /// Whether a rollout or an autoscaler drains a replica, or has stopped it after that.
    #[must_use]
    pub fn is_departing(&self, replica: NodeId) -> bool {
        self.0.departing.contains(replica)
    }

    /// Whether health probes have taken all replicas of the service of `replica` off the list, so that calls to it fail at once.
    #[inline]
    #[must_use]
    pub fn has_no_ready_replica(&self, replica: NodeId) -> bool {
        self.0.none_ready.contains(replica)
    }

    /// Whether two nodes are in the same zone.
    #[must_use]
    pub fn are_in_one_zone(&self, one: NodeId, other: NodeId) -> bool {
        self.0.zones.get(one.0 as usize) == self.0.zones.get(other.0 as usize)
    }

    /// Whether a request has to reach the leader of the service of `replica`, if that service has one.
    #[must_use]
    pub fn needs_leader(&self, replica: NodeId, request: &Request) -> bool {
        let rule = self.0.leader_rules.iter().find(|(replicas, _)| replicas.contains(&replica.0));
        rule.is_none_or(|(_, rule)| rule(request))
    }

    /// Whether any replica of the service of `replica` may answer a request with this preference, so that callers spread it.
    #[inline]
    #[must_use]
    pub fn allows_any_replica(&self, replica: NodeId, request: &Request, reads: ReadPreference) -> bool {
        reads != ReadPreference::Primary && request.is_read() && self.0.replica_readers.contains(replica)
    }

    /// Whether the service of `replica` may change something for any request, even for a read.
    #[inline]
    #[must_use]
    pub fn has_side_writes(&self, replica: NodeId) -> bool {
        self.0.side_writers.contains(replica)
    }

    /// Returns the score of a replica for an object in rendezvous hashing: the object belongs to the replica with the highest
    /// score. It depends only on the replica's name, not on the other services of a scenario.
    #[must_use]
    pub fn affinity(&self, key: Option<Key>, replica: NodeId) -> u64 {
        let key = key.map(|key| key.0);
        self.0
            .names
            .get(replica.0 as usize)
            .map_or_else(|| stable_hash(&(key, replica.0)), |name| stable_hash(&(key, name)))
    }

    /// Returns the shards of the service of `replica`, if it has any. A shard redirects the requests that belong to another.
    #[inline]
    #[must_use]
    pub fn shards(&self, replica: NodeId) -> Option<&ShardMap> {
        self.0.shards.iter().find(|shards| shards.contains(replica))
    }

    /// Returns the replicas to which a caller waits to connect again, if there are any. Their services have `tcp.reconnect_backoff`,
    /// and a call to one of them is refused.
    #[inline]
    #[must_use]
    pub fn disconnected_from(&self, caller: NodeId) -> Option<&NodeSet> {
        self.0.disconnected.get(&caller).map(Arc::as_ref)
    }

    pub(crate) fn disconnect(&mut self, caller: NodeId, replica: NodeId) {
        Arc::make_mut(Arc::make_mut(&mut self.0).disconnected.entry(caller).or_default()).insert(replica);
    }

    pub(crate) fn reconnect(&mut self, caller: NodeId, replica: NodeId) {
        let disconnected = &mut Arc::make_mut(&mut self.0).disconnected;
        let replicas = Arc::make_mut(disconnected.entry(caller).or_default());
        replicas.remove(replica);
        if replicas.is_empty() {
            disconnected.remove(&caller);
        }
    }

    pub(crate) fn set_departing(&mut self, replica: NodeId, is_departing: bool) {
        if is_departing == self.is_departing(replica) {
            return;
        }
        let departing = &mut Arc::make_mut(&mut self.0).departing;
        if is_departing {
            departing.insert(replica);
        } else {
            departing.remove(replica);
        }
    }

    /// Lists all replicas again.
    pub(crate) fn reset(&mut self) {
        let entries = Arc::make_mut(&mut self.0);
        (entries.unlisted, entries.departing, entries.none_ready, entries.disconnected) = Default::default();
    }
}

impl PartialEq for Directory {
    /// Two directories are equal if they are the same snapshot.
    #[inline]
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

impl fmt::Debug for Directory {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Directory").field("unlisted", &self.0.unlisted).finish_non_exhaustive()
    }
}

impl Simulation {
    /// What callers know now.
    pub const fn client_directory(&self) -> &Directory {
        &self.core.directory
    }

    /// Declares which requests have to reach the leader of a service; by default all do.
    pub fn declare_leader_rule(&mut self, service: &str, rule: impl Fn(&Request) -> bool + Send + Sync + 'static) {
        if let Some(&(first, count)) = self.core.services.get(service) {
            Arc::make_mut(&mut self.core.directory.0).leader_rules.push((first..first + count, Arc::new(rule)));
        }
    }

    /// Declares that a service may change something for any request, even for a read.
    pub fn declare_side_writes(&mut self, service: &str) {
        for replica in self.replicas(service) {
            Arc::make_mut(&mut self.core.directory.0).side_writers.insert(replica);
        }
    }

    /// Declares that a service follows the read preference of a request.
    pub fn declare_replica_reads(&mut self, service: &str) {
        for replica in self.replicas(service) {
            Arc::make_mut(&mut self.core.directory.0).replica_readers.insert(replica);
        }
    }

    /// Lists only these replicas of a service.
    pub fn list_replicas(&mut self, service: &str, listed: &NodeSet) {
        let replicas = self.replicas(service);
        let unlisted = &mut Arc::make_mut(&mut self.core.directory.0).unlisted;
        for replica in replicas {
            if listed.contains(replica) {
                unlisted.remove(replica);
            } else {
                unlisted.insert(replica);
            }
        }
    }

    /// As [`Self::list_replicas`], except that calls fail if the list is empty.
    pub fn list_ready_replicas(&mut self, service: &str, ready: &NodeSet) {
        self.list_replicas(service, ready);
        let replicas = self.replicas(service);
        let none_ready = &mut Arc::make_mut(&mut self.core.directory.0).none_ready;
        for replica in replicas {
            if ready.is_empty() {
                none_ready.insert(replica);
            } else {
                none_ready.remove(replica);
            }
        }
    }

    /// Lists only the first replicas of a service for callers, up to this number.
    pub fn list(&mut self, service: &str, count: u32) {
        self.list_replicas(service, &self.replicas(service).take(count as usize).collect());
    }
}

impl<N: Node> Context<'_, N> {
    /// Returns this node's view of the replicas of other services.
    #[must_use]
    pub const fn directory(&self) -> &Directory {
        &self.core.directory
    }
}
