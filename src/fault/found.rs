//! The state of a fault's targets when it hits them: it distinguishes the crash of a leader from that of a follower.

use std::collections::BTreeSet;

use partita_host::{Cut, Links, NodeId, NodeSet, Simulation};

use super::budget::cut_off;
use super::ground::Ground;

/// The state of a replica that has not reported since its start that it is ready.
pub const RECOVERING: &str = "recovering";
/// The state of a replica that is ready and has reported no role.
pub const SERVING: &str = "serving";
/// The state of a client.
pub const CLIENT: &str = "client";

/// The targets of a fault, each with its role when it was hit, or with [`RECOVERING`], [`SERVING`] or [`CLIENT`].
pub(super) type Found = BTreeSet<(NodeId, &'static str)>;

/// Notes the states of these nodes. A node that is down has none.
pub(super) fn note_states(nodes: &NodeSet, simulation: &Simulation, found: &mut Found) {
    let state = |node: NodeId| match simulation.role(node) {
        _ if simulation.service_of(node).is_none() => Some(CLIENT),
        _ if !simulation.is_up(node) => None,
        _ if !simulation.is_ready(node) => Some(RECOVERING),
        Some((role, _)) => Some(role),
        None => Some(SERVING),
    };
    found.extend(nodes.iter().filter_map(|node| Some((node, state(node)?))));
}

/// The targets of a cut: the replicas that it separates from most of their service; if there are none, the ends of its links.
pub(super) fn hit_by_cut(cut: &Cut, simulation: &Simulation) -> NodeSet {
    let separated = cut_off(cut, simulation);
    if separated.iter().next().is_some() { separated } else { cut.ends() }
}

/// The targets of a fault of links: both ends, or only one of them if all nodes are at the other.
pub(super) fn hit_by_links(links: &Links, simulation: &Simulation) -> NodeSet {
    let all = simulation.nodes().count();
    let ends = links.0.iter().flat_map(|(from, to)| match (from.len() == all, to.len() == all) {
        (true, false) => vec![to],
        (false, true) => vec![from],
        _ => vec![from, to],
    });
    ends.flat_map(NodeSet::iter).collect()
}
