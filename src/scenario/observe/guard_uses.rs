//! The statistics of each guard in a run.

use std::collections::BTreeMap;

use partita_host::{GuardAccount, NodeId, Simulation};

use crate::model::scenario::Home;

/// The statistics of a guard of one process, over all its incarnations.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct GuardUse {
    /// The service or client.
    pub of: String,
    /// The replica or client.
    pub node: String,
    /// The service that is called through the guard, or `None` for a guard at the entry of the process.
    pub calls: Option<String>,
    /// The statistics.
    pub did: GuardAccount,
}

/// Returns the guards of clients and services, in the order in which requests reach them. `homes` is indexed by node number.
pub(crate) fn guard_uses(
    homes: &[Home],
    simulation: &Simulation,
    of_clients: Vec<(NodeId, GuardAccount)>,
) -> Vec<GuardUse> {
    let mut sums: BTreeMap<(bool, NodeId, Option<NodeId>, u32, u32), GuardAccount> = BTreeMap::new();
    let of_services = simulation.guards().into_iter().map(|account| (true, account));
    for (is_replica, (node, account)) in of_clients.into_iter().map(|account| (false, account)).chain(of_services) {
        let place = (is_replica, node, account.to, account.call, account.place);
        match sums.get_mut(&place) {
            Some(known) => known.add(&account),
            None => drop(sums.insert(place, account)),
        }
    }
    let service = |node: NodeId| homes.get(node.0 as usize)?.service.clone();
    let told = sums.into_iter().map(|((_, node, ..), did)| {
        let name = simulation.name(node).to_owned();
        GuardUse {
            of: service(node).unwrap_or_else(|| name.clone()),
            node: name,
            calls: did.to.and_then(service),
            did,
        }
    });
    told.collect()
}
