//! The objects that the live replicas of a service hold.

use partita_check::{LiveReplicas, Replica};
use partita_host::{Key, NodeId, NodeSet, Simulation, Value};

use crate::model::scenario::{Scenario, ServiceSpec};

type Entries = Vec<(Key, u64, Value)>;

/// Returns the objects on the live replicas of a service; `None` if the replicas do not show their objects.
pub(crate) fn live_replicas(scenario: &Scenario, service: usize, simulation: &Simulation) -> Option<LiveReplicas> {
    let service = &scenario.services[scenario.holder(service)];
    let (live, entries): (Vec<_>, Vec<_>) = reports(service, simulation)?.into_iter().unzip();
    // A shard without live replicas reports no keys, but its keys are still needed to show that the other shards need not hold
    // them.
    let reported = entries.iter().flatten().map(|(key, ..)| *key);
    let mut keys: Vec<_> = reported.chain(simulation.keys_of_shards(&service.name)).collect();
    keys.sort_unstable();
    keys.dedup();
    let nodes: Vec<_> = simulation.replicas(&service.name).collect();
    let indices = |holders: NodeSet| holders.iter().filter_map(|node| live.binary_search(&node).ok()).collect();
    let assigned = keys.iter().copied().zip(service.what.holders(&keys, &nodes).into_iter().map(indices)).collect();
    let of_shard = |group: &[NodeId]| {
        live.partition_point(|node| Some(node) < group.first())
            ..live.partition_point(|node| Some(node) <= group.last())
    };
    let shards = service.what.shards().map_or_else(Vec::new, |_| service.groups(&nodes).map(of_shard).collect());
    let replica =
        |(&node, entries)| Replica { node: simulation.name(node).to_owned(), entries, ..Replica::default() };
    Some(LiveReplicas::new(live.iter().zip(entries).map(replica).collect(), assigned, shards))
}

/// Returns the entries of all live replicas of a service; `None` if none is alive, or if they do not show their objects.
pub(crate) fn live_entries(scenario: &Scenario, service: usize, simulation: &Simulation) -> Option<Entries> {
    let reports = reports(&scenario.services[scenario.holder(service)], simulation)?;
    (!reports.is_empty()).then(|| reports.into_iter().flat_map(|(_, entries)| entries).collect())
}

/// Returns the entries of each live replica that stores data, in the order of the nodes.
fn reports(service: &ServiceSpec, simulation: &Simulation) -> Option<Vec<(NodeId, Entries)>> {
    let nodes = simulation.replicas(&service.name).enumerate();
    let with_data = nodes.filter(|(number, _)| !service.what.declaration().is_witness(*number));
    let live = with_data.map(|(_, node)| node).filter(|&node| simulation.is_up(node));
    let report = |node| {
        let view = simulation.inspect(node);
        (!view.hides_objects).then_some((node, view.entries))
    };
    live.map(report).collect()
}
