//! The objects that the live replicas of a service hold.

use std::collections::BTreeSet;

use partita_check::{LiveReplicas, Replica};
use partita_host::{Key, NodeId, NodeSet, Request, Simulation};

use crate::model::indices::StoreIndex;
use crate::model::scenario::{Scenario, ServiceSpec};
use crate::run::system_state::{Entries, ProcessState, ReplicaState, SystemState};

type Reports = Vec<(NodeId, Entries)>;

/// Returns the objects on the live replicas of a service that are not `left_out`; `None` if the replicas do not show their objects. The result also tells
/// which replicas are assigned the keys of `requests`, since an object that no live replica reports may be on one that is down.
pub(crate) fn live_replicas<'r>(
    scenario: &Scenario,
    store: StoreIndex,
    simulation: &Simulation,
    state: &SystemState,
    left_out: &NodeSet,
    requests: impl Iterator<Item = &'r Request>,
) -> Option<LiveReplicas> {
    let holder = StoreIndex(scenario.holder(store.0));
    let service = scenario.service(holder);

    // Only a live replica tells that it hides its objects, but real processes always do.
    if service.what.declaration().external().is_some() {
        return None;
    }

    let live = data_replicas(service, state.replicas(holder))
        .filter(|replica| replica.is_up() && !left_out.contains(replica.node));
    let reports: Reports =
        live.map(|replica| Some((replica.node, replica.entries.clone()?))).collect::<Option<_>>()?;

    let mut keys = reported_keys(&reports);
    let mut unreported = BTreeSet::new();
    for request in requests.filter(|request| request.key().is_none_or(|key| keys.binary_search(&key).is_err())) {
        add_keys(request, &mut unreported);
    }
    keys.extend(unreported);
    Some(index(service, simulation, reports, &keys))
}

/// Returns the replicas of a service or of one shard that are not witnesses.
pub(crate) fn data_replicas<'r>(
    service: &ServiceSpec,
    replicas: &'r [ReplicaState],
) -> impl Iterator<Item = &'r ReplicaState> {
    let numbered = replicas.iter().enumerate();
    numbered.filter(|(number, _)| !service.what.declaration().is_witness(*number)).map(|(_, replica)| replica)
}

/// Returns the live replicas of a store that differ from the undisputed leader of their shard. They will adopt its log, so a write that
/// only they have is of no use to clients.
pub(crate) fn overruled_replicas(scenario: &Scenario, store: StoreIndex, state: &SystemState) -> Vec<NodeId> {
    let holder = StoreIndex(scenario.holder(store.0));
    let service = scenario.service(holder);
    if !service.what.declaration().follows_leader {
        return Vec::new();
    }

    let mut overruled = Vec::new();
    for shard in state.replicas(holder).chunks(service.group_size().max(1) as usize) {
        let Some(leader) = undisputed_leader(shard) else { continue };
        overruled.extend(
            data_replicas(service, shard).filter(|replica| replica.is_up() && replica.entries != leader.entries),
        );
    }
    overruled.into_iter().map(|replica| replica.node).collect()
}

/// Returns the only ready leader of a shard, if it has applied its log and no replica, up or down, knows a higher epoch.
fn undisputed_leader(shard: &[ReplicaState]) -> Option<&ReplicaState> {
    let mut leaders =
        shard.iter().filter(|replica| replica.leads_in.is_some() && replica.process == ProcessState::Ready);
    let leader = leaders.next().filter(|_| leaders.next().is_none())?;

    let is_newest = shard.iter().all(|replica| Some(replica.last_epoch) <= leader.leads_in);
    (is_newest && leader.waits_for.is_empty()).then_some(leader)
}

/// The result of the last comparison of a service's live replicas, and the reports that it was made from.
#[derive(Clone, Default)]
pub(crate) struct LastComparison {
    reports: Reports,
    have_diverged: bool,
}

impl LastComparison {
    /// Returns whether the live replicas of a service agree. It compares them again only if their reports have changed.
    pub(crate) fn agree(&mut self, service: &ServiceSpec, simulation: &Simulation) -> bool {
        let Some(reports) = reports(service, simulation) else { return true };
        if reports != self.reports {
            let replicas = index(service, simulation, reports.clone(), &reported_keys(&reports));
            *self = Self { reports, have_diverged: !replicas.diverged().is_empty() };
        }
        !self.have_diverged
    }
}

/// Returns the keys in the reports, in ascending order.
fn reported_keys(reports: &Reports) -> Vec<Key> {
    let mut keys: Vec<_> = reports.iter().flat_map(|(_, entries)| entries).map(|(key, ..)| *key).collect();
    keys.sort_unstable();
    keys.dedup();
    keys
}

fn index(service: &ServiceSpec, simulation: &Simulation, reports: Reports, keys: &[Key]) -> LiveReplicas {
    let nodes: Vec<_> = simulation.replicas(&service.name).collect();
    let live: Vec<_> = reports.iter().map(|&(node, _)| node).collect();
    let assigned = |(&key, holders): (&Key, NodeSet)| {
        (key, holders.iter().filter_map(|node| live.binary_search(&node).ok()).collect())
    };
    let assigned = keys.iter().zip(service.what.holders(keys, &nodes)).map(assigned).collect();
    let name = |node| simulation.name(node).to_owned();
    let replicas =
        reports.into_iter().map(|(node, entries)| Replica { node: name(node), entries, ..Replica::default() });
    LiveReplicas::new(replicas.collect(), assigned)
}

/// Returns the entries of all live replicas of a service; `None` if none is alive, or if they do not show their objects.
pub(crate) fn live_entries(scenario: &Scenario, service: usize, simulation: &Simulation) -> Option<Entries> {
    let reports = reports(&scenario.services[scenario.holder(service)], simulation)?;
    (!reports.is_empty()).then(|| reports.into_iter().flat_map(|(_, entries)| entries).collect())
}

/// Returns the entries of each live replica that stores data, in the order of the nodes.
fn reports(service: &ServiceSpec, simulation: &Simulation) -> Option<Reports> {
    let live = with_data(service, simulation).filter(|&node| simulation.is_up(node));
    let report = |node| {
        let view = simulation.inspect(node);
        (!view.hides_objects).then_some((node, view.entries))
    };
    live.map(report).collect()
}

/// Returns the replicas that are not witnesses.
fn with_data(service: &ServiceSpec, simulation: &Simulation) -> impl Iterator<Item = NodeId> {
    let nodes = simulation.replicas(&service.name).enumerate();
    nodes.filter(|(number, _)| !service.what.declaration().is_witness(*number)).map(|(_, node)| node)
}

/// Adds the keys that a request addresses to `keys`.
pub(crate) fn add_keys(request: &Request, keys: &mut BTreeSet<Key>) {
    match request {
        Request::Transaction(parts) => parts.iter().for_each(|part| add_keys(part, keys)),
        request => keys.extend(request.key()),
    }
}
