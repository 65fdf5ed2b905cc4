//! The context in which a plan is validated: the nodes, zones and services that its selectors name.

use partita_host::{NodeId, Simulation};

/// The nodes and services that a fault is checked against: those of a simulation, or of one that is still to be built.
pub trait Ground {
    /// How many nodes there are, clients included.
    fn count(&self) -> usize;
    /// The replicas of a service; `None` if there is no such service.
    fn replicas_of(&self, service: &str) -> Option<Vec<NodeId>>;
    /// The number of shards of a service; 1 if it has none.
    fn shards_of(&self, _service: &str) -> u32 {
        1
    }

    /// The service that a node is a replica of; none for a client.
    fn service_of(&self, node: NodeId) -> Option<String>;
    /// The name of a node.
    fn name_of(&self, node: NodeId) -> String;
}

impl Ground for Simulation {
    fn count(&self) -> usize {
        self.nodes().count()
    }

    fn replicas_of(&self, service: &str) -> Option<Vec<NodeId>> {
        let replicas: Vec<_> = self.replicas(service).collect();
        (!replicas.is_empty() || self.service_names().any(|name| name == service)).then_some(replicas)
    }

    fn shards_of(&self, service: &str) -> u32 {
        u32::try_from(self.groups_of(service).len()).unwrap_or(u32::MAX)
    }

    fn service_of(&self, node: NodeId) -> Option<String> {
        let names = &mut self.service_names();
        names.find(|name| self.replicas(name).any(|replica| replica == node)).map(str::to_owned)
    }

    fn name_of(&self, node: NodeId) -> String {
        self.name(node).to_owned()
    }
}
