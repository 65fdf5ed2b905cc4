//! The objects that the live replicas of a service hold.

use partita_check::Replica;
use partita_host::Simulation;

use crate::model::scenario::Scenario;

/// Returns the objects that each live replica of a service reports; `None` if the replicas do not show their objects.
pub(crate) fn live_replicas(scenario: &Scenario, service: usize, simulation: &Simulation) -> Option<Vec<Replica>> {
    let service = &scenario.services[scenario.holder(service)];
    let nodes: Vec<_> = simulation.replicas(&service.name).collect();
    let with_data = nodes.iter().enumerate().filter(|(number, _)| !service.what.declaration().is_witness(*number));
    let live = with_data.map(|(_, &node)| node).filter(|&node| simulation.is_up(node));
    let views = live.map(|node| {
        let view = simulation.inspect(node);
        (!view.hides_objects).then_some((node, view.entries))
    });
    let views: Vec<_> = views.collect::<Option<_>>()?;
    // A shard without live replicas reports no keys, but its keys are still needed to show that the other shards need not hold
    // them.
    let mut keys = simulation.keys_of_shards(&service.name);
    keys.extend(views.iter().flat_map(|(_, entries)| entries.iter().map(|(key, ..)| *key)));
    let keys: Vec<_> = keys.into_iter().collect();
    let holders = service.what.holders(&keys, &nodes);
    let replica = |(node, entries)| {
        let elsewhere = keys.iter().zip(&holders).filter(|(_, holders)| !holders.contains(node));
        let elsewhere = elsewhere.map(|(key, _)| *key).collect();
        Replica { node: simulation.name(node).to_owned(), entries, elsewhere }
    };
    Some(views.into_iter().map(replica).collect())
}
