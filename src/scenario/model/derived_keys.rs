//! For how long the idempotency keys of a system can return. The host forgets an operation after that.

use petgraph::algo::toposort;
use petgraph::graph::{DiGraph, NodeIndex};

use crate::model::scenario::{Scenario, ServiceSpec};

impl Scenario {
    /// Returns the longest chain of keys that derive from the key of a client, or `None` if a key can return at any time.
    pub(crate) fn depth_of_derived_keys(&self) -> Option<u32> {
        if self.has_own_kinds || self.services.iter().any(may_bring_keys_back) {
            return None;
        }

        let mut calls = DiGraph::<(), ()>::new();
        let nodes: Vec<NodeIndex> = self.services.iter().map(|_| calls.add_node(())).collect();
        for (service, &node) in nodes.iter().enumerate() {
            calls.extend_with_edges(self.routes.next(service).iter().map(|&callee| (node, nodes[callee])));
        }

        let mut depths = vec![0; nodes.len()];
        for service in toposort(&calls, None).ok()?.into_iter().rev().map(NodeIndex::index) {
            // A cache holds a key of its own for a refresh, and derives the key of its call from that.
            let own = if self.services[service].what.declaration().is_cache() { 2 } else { 1 };
            depths[service] = own + self.routes.next(service).iter().map(|&callee| depths[callee]).max().unwrap_or(0);
        }
        depths.into_iter().max()
    }
}

fn may_bring_keys_back(service: &ServiceSpec) -> bool {
    let mut versions = service.versions().map(|version| version.declaration());
    versions.any(|kind| kind.is_program || kind.takes_from().is_some() || kind.dead_letters_to().is_some())
}
