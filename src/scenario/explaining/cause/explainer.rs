//! The parts of a finished run that explanations read.

use std::cell::{OnceCell, RefCell};
use std::collections::BTreeMap;

use partita_fault::FaultReport;
use partita_host::{NodeId, Simulation, SpanTrees};
use partita_kernel::Time;
use partita_load::{History, Operation};

use crate::fields::model::Scenario;
use crate::judging::reach::Reach;
use crate::running::health_log::HealthLog;

/// The record of a finished run.
pub(crate) struct Explainer<'a> {
    pub(super) scenario: &'a Scenario,
    pub(super) simulation: &'a Simulation,
    pub(super) trees: &'a SpanTrees,
    pub(super) history: &'a History,
    pub(super) faults: &'a [FaultReport],
    pub(super) reach: &'a Reach,
    /// The record of the health probes of each service that has any.
    health: Vec<Option<HealthLog<'a>>>,
    /// The service of each node.
    services: Vec<Option<usize>>,
    /// For each service, the periods without a leader.
    pub(super) leaderless: Vec<OnceCell<Vec<(Time, Time)>>>,
    /// The kind of the largest cause of each check that was explained, by the name of the check.
    pub(super) largest: RefCell<BTreeMap<String, String>>,
}

impl<'a> Explainer<'a> {
    pub(crate) fn new(
        scenario: &'a Scenario,
        simulation: &'a Simulation,
        (trees, history): (&'a SpanTrees, &'a History),
        faults: &'a [FaultReport],
        reach: &'a Reach,
    ) -> Self {
        let mut services = vec![None; simulation.nodes().count()];
        for (place, service) in scenario.services.iter().enumerate() {
            simulation.replicas(&service.name).for_each(|node| services[node.0 as usize] = Some(place));
        }
        let leaderless = vec![OnceCell::new(); scenario.services.len()];
        Self {
            scenario,
            simulation,
            trees,
            history,
            faults,
            reach,
            health: Vec::new(),
            services,
            leaderless,
            largest: RefCell::default(),
        }
    }

    pub(crate) fn with_health(self, health: Vec<Option<HealthLog<'a>>>) -> Self {
        Self { health, ..self }
    }

    /// The record of the probes of a node's service.
    pub(super) fn health_of(&self, node: NodeId) -> Option<HealthLog<'a>> {
        *self.health.get(self.service(node)?)?
    }

    pub(super) fn service(&self, node: NodeId) -> Option<usize> {
        self.services[node.0 as usize]
    }

    /// The wanted operations, each with the root of its tree.
    pub(super) fn operations(&self, is_wanted: impl Fn(&Operation) -> bool) -> Vec<(&'a Operation, usize)> {
        let roots: Vec<_> = self.history.clients.iter().map(|client| self.trees.roots_of(client)).collect();
        let wanted = self.history.operations.iter().filter(|operation| is_wanted(operation));
        wanted
            .filter_map(|operation| Some((operation, roots[operation.client as usize](operation.number)?)))
            .collect()
    }
}
