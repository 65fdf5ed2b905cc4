//! The work that a system still has to do after its load. A run is over when this list is empty.
//!
//! An empty agenda cannot be the test, because heartbeats and the polls of idle workers never end.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use partita_check::LEADER;
use partita_host::{NodeSet, Simulation, Value};
use partita_store::{GROUP_MEMBER, LEASE_HOLDER, Promise};

use crate::model::faults::Heal;
use crate::model::indices::{ServiceIndex, StoreIndex};
use crate::model::routes::keeps_messages;
use crate::model::scenario::Scenario;
use crate::run::replicas::{data_replicas, live_replicas};
use crate::run::system_state::{ProcessState, ReplicaState, SystemState};

/// The work of one kind at one service.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct OpenWork {
    pub(crate) service: ServiceIndex,
    pub(crate) kind: WorkKind,
    /// The consumer group that has to do it, if it is in a topic or a change feed.
    pub(crate) group: Option<Arc<str>>,
    pub(crate) count: usize,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum WorkKind {
    /// The messages in a queue, topic or change feed that has consumers.
    Messages,
    /// The writes that a cache has acknowledged, and not passed on.
    DelayedWrites,
    /// The requests, jobs and compensations in progress.
    Requests,
    /// The notices on their way to clients.
    Notices,
    /// The writes that replicas keep for others that were down.
    Hints,
    /// The replicas of a store that are starting, or wait for a leader, for their peers or for their disks.
    Recovery,
    /// The leases that no live client holds, and that have to be released or to expire.
    Leases,
    /// The processes that a consumer group has yet to expel or admit.
    Memberships,
    /// The objects on which replicas differ although they promise to converge.
    Divergence,
    /// Whatever a check waits for at a service, such as a write that it does not show yet. [`OpenWork::all`] does not list it.
    Awaited,
}

impl WorkKind {
    /// Whether the work consists of requests, which go on to other services when they get their turn.
    pub(crate) const fn is_backlog(self) -> bool {
        match self {
            Self::Messages | Self::DelayedWrites | Self::Requests | Self::Notices => true,
            Self::Hints | Self::Recovery | Self::Leases | Self::Memberships | Self::Divergence | Self::Awaited => {
                false
            }
        }
    }

    /// Whether a smaller count proves progress. Retries, for example, make the number of requests rise and fall for ever.
    const fn shrinks_only_by_progress(self) -> bool {
        match self {
            Self::Messages | Self::DelayedWrites | Self::Hints => true,
            Self::Requests
            | Self::Notices
            | Self::Recovery
            | Self::Leases
            | Self::Memberships
            | Self::Divergence
            | Self::Awaited => false,
        }
    }
}

impl OpenWork {
    /// Lists the open work of a system in a state.
    pub(crate) fn all(scenario: &Scenario, simulation: &Simulation, state: &SystemState) -> Vec<Self> {
        let mut list = WorkList { scenario, simulation, state, items: Vec::new() };
        for service in scenario.service_indices() {
            list.add_held_requests(service);
            list.add_recovery(service);
            list.add_leases(service);
            list.add_memberships(service);
            list.add_divergence(service);
        }
        list.add_notices();
        list.items
    }

    /// Lists the work for which a hunt delays the start of `settle`: acknowledged backlogs, starts and elections. The hints of a store
    /// are part of its repair, which `settle` limits.
    pub(super) fn before_settle(scenario: &Scenario, simulation: &Simulation, state: &SystemState) -> Vec<Self> {
        let mut list = WorkList { scenario, simulation, state, items: Vec::new() };
        for service in scenario.service_indices() {
            list.add_acknowledged_backlog(service);
            list.add_starts_and_elections(service);
        }
        list.items
    }

    pub(crate) const fn awaited_at(service: ServiceIndex) -> Self {
        Self { service, kind: WorkKind::Awaited, group: None, count: 1 }
    }

    /// Returns the services that get this work next: the consumers of messages, or else the service that has it.
    pub(crate) fn performers(&self, scenario: &Scenario) -> Vec<usize> {
        if !matches!(self.kind, WorkKind::Messages | WorkKind::Memberships) {
            return vec![self.service.0];
        }

        let mut consumers = consumers_of(scenario, self.service);
        if let Some(group) = self.group.as_deref() {
            consumers.retain(|&consumer| scenario.services[consumer].what.declaration().group() == Some(group));
        }
        consumers
    }

    /// Whether some of this work was done before the system had the work `later`.
    pub(crate) fn has_shrunk_in(&self, later: &[Self]) -> bool {
        let same = later.iter().find(|it| (it.service, it.kind, &it.group) == (self.service, self.kind, &self.group));
        self.kind.shrinks_only_by_progress() && same.is_none_or(|same| same.count < self.count)
    }
}

/// Returns the workers of a queue, the consumers of a topic, or the followers of a store.
pub(crate) fn consumers_of(scenario: &Scenario, source: ServiceIndex) -> Vec<usize> {
    [scenario.routes.workers(source.0), scenario.routes.followers(source.0)].concat()
}

struct WorkList<'a> {
    scenario: &'a Scenario,
    simulation: &'a Simulation,
    state: &'a SystemState,
    items: Vec<OpenWork>,
}

impl<'a> WorkList<'a> {
    fn add(&mut self, service: ServiceIndex, kind: WorkKind, count: usize) {
        if count > 0 {
            self.items.push(OpenWork { service, kind, group: None, count });
        }
    }

    /// Returns the replicas of each shard, or of the whole service if it has no shards.
    fn shards(&self, service: ServiceIndex) -> std::slice::Chunks<'a, ReplicaState> {
        self.state.replicas(service).chunks(self.scenario.service(service).group_size().max(1) as usize)
    }

    fn add_held_requests(&mut self, service: ServiceIndex) {
        let spec = self.scenario.service(service);
        let replicas = self.state.replicas(service);
        let mut requests: usize = replicas.iter().map(|replica| replica.open_requests).sum();

        if replicas.iter().any(|replica| !replica.held.is_empty()) {
            let held = replicas.iter().flat_map(|replica| &replica.held).filter(|held| held.group.is_none()).count();
            if keeps_messages(&*spec.what) {
                self.add_messages(service);
            } else if self.scenario.routes.is_store(service.0) {
                self.add(service, WorkKind::Hints, held);
                self.add_messages(service);
            } else if spec.what.declaration().writes_behind {
                self.add(service, WorkKind::DelayedWrites, held);
            } else {
                // A worker also lists its jobs among its requests in progress.
                requests = requests.max(held);
            }
        }
        self.add(service, WorkKind::Requests, requests);
    }

    fn add_acknowledged_backlog(&mut self, service: ServiceIndex) {
        let kind = &self.scenario.service(service).what;
        let held = self.state.replicas(service).iter().map(|replica| replica.held.len()).sum();
        if keeps_messages(&**kind) || self.scenario.routes.is_store(service.0) {
            self.add_messages(service);
        } else if kind.declaration().writes_behind {
            self.add(service, WorkKind::DelayedWrites, held);
        } else {
            self.add(service, WorkKind::Requests, held);
        }
    }

    fn add_messages(&mut self, service: ServiceIndex) {
        let is_store = self.scenario.routes.is_store(service.0);

        // The replicas of a shard hold copies of the same messages, so only their largest count is added.
        let mut by_group = BTreeMap::<Option<&Arc<str>>, usize>::new();
        for shard in self.shards(service) {
            let mut largest = BTreeMap::new();
            for replica in shard {
                let mut own = BTreeMap::<_, usize>::new();
                for held in replica.held.iter().filter(|held| held.group.is_some() || !is_store) {
                    *own.entry(held.group.as_ref()).or_default() += 1;
                }
                for (group, count) in own {
                    let known = largest.entry(group).or_insert(count);
                    *known = count.max(*known);
                }
            }
            for (group, count) in largest {
                *by_group.entry(group).or_default() += count;
            }
        }

        // A queue without workers, such as one for dead letters, is where its messages are meant to stay.
        for (group, count) in by_group {
            let work = OpenWork { service, kind: WorkKind::Messages, group: group.cloned(), count };
            if !work.performers(self.scenario).is_empty() {
                self.items.push(work);
            }
        }
    }

    fn add_recovery(&mut self, service: ServiceIndex) {
        let spec = self.scenario.service(service);
        let has_leaders = spec.what.roles().contains(&LEADER);
        if !has_leaders && !self.scenario.routes.is_store(service.0) && !keeps_messages(&*spec.what) {
            return;
        }

        let mut recovering = 0;
        for shard in self.shards(service) {
            let leader = shard.iter().filter(|it| it.leads_in.is_some()).max_by_key(|it| it.leads_in);
            let is_recovering = |replica: &&ReplicaState| match (replica.process, leader) {
                (ProcessState::NotReady, _) => true,
                (ProcessState::Down, _) => self.scenario.heal == Heal::Everything,
                (ProcessState::Parked | ProcessState::Lost, _) => false,
                // The others adopt the log of the leader, and a spare may wait for ever.
                (ProcessState::Ready, Some(leader)) => replica.node == leader.node && replica.is_waiting(),
                (ProcessState::Ready, None) => has_leaders || replica.is_waiting(),
            };
            recovering += shard.iter().filter(is_recovering).count();
        }
        self.add(service, WorkKind::Recovery, recovering);
    }

    /// Adds the replicas that are starting, and one for each shard without the leader that it needs.
    fn add_starts_and_elections(&mut self, service: ServiceIndex) {
        let kind = &self.scenario.service(service).what;
        if kind.declaration().external().is_some() {
            // A real server that keeps exiting has a wait of its own.
            return;
        }

        let is_starting = |replica: &&ReplicaState| {
            replica.process == ProcessState::NotReady
                || replica.process == ProcessState::Down && self.scenario.heal == Heal::Everything
        };
        let mut count = self.state.replicas(service).iter().filter(is_starting).count();
        if kind.roles().contains(&LEADER) {
            count += self.shards(service).filter(|shard| shard.iter().all(|it| it.leads_in.is_none())).count();
        }
        self.add(service, WorkKind::Recovery, count);
    }

    fn add_leases(&mut self, service: ServiceIndex) {
        if self.scenario.service(service).what.declaration().lease.is_none() {
            return;
        }

        // A client may keep a lease when its load ends. A handler releases each one with the request that took it.
        let live_clients = self.scenario.clients.iter().filter(|client| self.simulation.is_up(client.node));
        let live_clients: BTreeSet<_> = live_clients.map(|client| self.simulation.name(client.node)).collect();
        let count_at = |replica| facts(replica, LEASE_HOLDER).filter(|holder| !live_clients.contains(holder)).count();

        let leases = self.shards(service).filter_map(|shard| authorities(shard).map(count_at).max()).sum();
        self.add(service, WorkKind::Leases, leases);
    }

    fn add_memberships(&mut self, source: ServiceIndex) {
        let consumers = consumers_of(self.scenario, source);
        if consumers.is_empty() {
            return;
        }

        let replicas = consumers.iter().flat_map(|&consumer| self.state.replicas(ServiceIndex(consumer)));
        let living: BTreeSet<_> = replicas.flat_map(|replica| facts(replica, GROUP_MEMBER)).collect();
        let coordinators = self.shards(source).flat_map(authorities);
        let known: BTreeSet<_> = coordinators.flat_map(|replica| facts(replica, GROUP_MEMBER)).collect();
        self.add(source, WorkKind::Memberships, known.symmetric_difference(&living).count());
    }

    fn add_divergence(&mut self, service: ServiceIndex) {
        let Self { scenario, simulation, state, .. } = *self;
        let spec = scenario.service(service);
        if !scenario.routes.is_store(service.0) || !spec.what.promises().contains(&Promise::Convergent) {
            return;
        }

        // Usually all replicas show the same, which saves finding the holders of each key.
        let show_the_same = |shard| {
            let mut live = data_replicas(spec, shard).filter(|replica| replica.is_up());
            live.next().is_none_or(|first| live.all(|replica| replica.entries == first.entries))
        };
        if self.shards(service).all(show_the_same) {
            return;
        }

        // A counter at 0 equals a missing one.
        let replicas = live_replicas(
            scenario,
            StoreIndex(service.0),
            simulation,
            state,
            &NodeSet::default(),
            std::iter::empty(),
        );
        let mut diverged = replicas.map(|replicas| replicas.diverged()).unwrap_or_default();
        diverged.retain(|object| object.held.iter().any(|(.., value)| !matches!(value, Value::Nil | Value::Int(0))));
        self.add(service, WorkKind::Divergence, diverged.len());
    }

    fn add_notices(&mut self) {
        if !self.scenario.service_indices().any(|service| self.scenario.notifies(service.0)) {
            return;
        }

        let senders = self.simulation.senders_of_open_notices();
        for service in self.scenario.service_indices() {
            let replicas = self.state.replicas(service);
            let own = senders.iter().filter(|&&sender| replicas.iter().any(|replica| replica.node == sender));
            self.add(service, WorkKind::Notices, own.count());
        }
    }
}

fn facts<'r>(replica: &'r ReplicaState, name: &'static str) -> impl Iterator<Item = &'r str> {
    replica.grants.iter().filter(move |(fact, _)| *fact == name).map(|(_, value)| value.as_str())
}

/// Returns the leader of a shard, or all its replicas if it has none. A follower that is cut off keeps old grants.
fn authorities(shard: &[ReplicaState]) -> impl Iterator<Item = &ReplicaState> {
    let newest = shard.iter().filter_map(|replica| replica.leads_in).max();
    shard.iter().filter(move |replica| replica.leads_in == newest)
}
