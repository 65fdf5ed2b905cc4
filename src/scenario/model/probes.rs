//! Static analysis of the calls that health probes make: a service depends on every service that its probes need.

use std::collections::BTreeMap;

use partita_host::{NodeId, NodeSet};
use partita_store::RoutedRequest;

use crate::model::connections::Connections;
use crate::model::scenario::Scenario;

impl Scenario {
    /// Returns the services that the probes of a service need, each with the request that it receives. If one of them is
    /// unavailable, the probes take all replicas of the probed service out of service.
    pub(super) fn needed_by_probes(&self, service: usize) -> impl Iterator<Item = (usize, &RoutedRequest)> {
        let needs = self.services[service].what.declaration().probe_needs().iter();
        needs.filter_map(|needed| Some((self.routes.place(&needed.service)?, &needed.asked)))
    }

    /// Returns the `live` nodes that remain after probes have removed the replicas with an unavailable dependency.
    pub(super) fn left_by_probes(&self, mut live: NodeSet, replicas: &[Vec<NodeId>]) -> NodeSet {
        loop {
            let reachable = |node: NodeId| if live.contains(node) { live.clone() } else { NodeSet::default() };
            let seen = Connections { scenario: self, replicas, reachable: &reachable, at_first: true };
            let fails = |service: &usize| {
                let Some(&replica) = replicas[*service].iter().find(|&&node| live.contains(node)) else {
                    return false;
                };
                self.needed_by_probes(*service)
                    .any(|(needed, asked)| !seen.serves((replica, needed), asked, &mut BTreeMap::new()))
            };
            let Some(service) = (0..replicas.len()).find(fails) else { return live };
            replicas[service].iter().for_each(|&node| _ = live.remove(node));
        }
    }
}
