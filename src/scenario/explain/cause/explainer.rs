//! The explainer of a run, and its lookups of services, shards and operations.

use std::cell::OnceCell;

use partita_host::{NodeId, SpanTrees};
use partita_kernel::Time;
use partita_load::Operation;

use crate::observe::finished::FinishedRun;
use crate::run::health_log::HealthLog;

/// Finds causes in the span trees of a finished run's requests.
pub(crate) struct Explainer<'a> {
    pub(crate) run: &'a FinishedRun<'a>,
    pub(crate) trees: &'a SpanTrees,
    /// The health probe log of each service that has probes.
    health: Vec<Option<HealthLog<'a>>>,
    /// The service of each node.
    services: Vec<Option<usize>>,
    /// For each service or shard, by its first replica: the periods without a leader.
    pub(crate) leaderless: Vec<OnceCell<Vec<(Time, Time)>>>,
}

impl<'a> Explainer<'a> {
    /// Returns `None` if the run kept no record of its requests.
    pub(crate) fn new(run: &'a FinishedRun<'a>) -> Option<Self> {
        let FinishedRun { scenario, simulation, .. } = run;
        let (trees, health) = (run.spans.as_ref()?, run.life_cycles.health_logs(scenario));
        let mut services = vec![None; simulation.nodes().count()];
        for (place, service) in scenario.services.iter().enumerate() {
            simulation.replicas(&service.name).for_each(|node| services[node.0 as usize] = Some(place));
        }
        let leaderless = vec![OnceCell::new(); services.len()];
        Some(Self { run, trees, health, services, leaderless })
    }

    /// Returns the health probe log of a node's service.
    pub(crate) fn health_of(&self, node: NodeId) -> Option<HealthLog<'a>> {
        *self.health.get(self.service(node)?)?
    }

    pub(crate) fn service(&self, node: NodeId) -> Option<usize> {
        self.services[node.0 as usize]
    }

    /// Returns the shard of a replica, if its service has shards.
    pub(crate) fn shard(&self, node: NodeId) -> Option<u32> {
        let service = self.service(node)?;
        let spec = &self.run.scenario.services[service];
        spec.what.shards().map(|_| (node.0 - self.run.reach.replicas(service)[0].0) / spec.group_size())
    }

    /// Returns the replicas of a node's shard, or else of its service; none for a client.
    pub(crate) fn peers(&self, node: NodeId) -> &'a [NodeId] {
        let groups = |service: usize| self.run.scenario.services[service].groups(self.run.reach.replicas(service));
        self.service(node).and_then(|it| groups(it).nth(self.shard(node).unwrap_or(0) as usize)).unwrap_or_default()
    }

    /// Returns the first of a node's peers, which represents the whole group. A client represents itself.
    pub(crate) fn first_peer(&self, node: NodeId) -> NodeId {
        self.peers(node).first().copied().unwrap_or(node)
    }

    /// Returns the name of a node's service.
    pub(crate) fn service_name(&self, node: NodeId) -> Option<String> {
        self.service(node).map(|service| self.run.scenario.services[service].name.clone())
    }

    /// Returns the operations that match `is_wanted`, each with the root of its span tree.
    pub(crate) fn operations(&self, is_wanted: impl Fn(&Operation) -> bool) -> Vec<(&'a Operation, usize)> {
        let roots: Vec<_> = self.run.history().clients.iter().map(|client| self.trees.roots_of(client)).collect();
        let wanted = self.run.history().operations.iter().filter(|operation| is_wanted(operation));
        wanted
            .filter_map(|operation| Some((operation, roots[operation.client as usize](operation.number)?)))
            .collect()
    }
}
