//! The life cycles of replicas in services that have autoscaling or health probes.

use partita_host::Simulation;

use crate::model::scenario::{Scenario, ServiceSpec};
use crate::run::health_log::HealthLog;
use crate::run::prober::Prober;
use crate::run::replica_set::ReplicaSet;
use crate::run::scaling::Autoscaler;

/// The life cycles of the replicas of a run.
#[derive(Clone)]
pub(crate) struct LifeCycles(pub(crate) Vec<LifeCycle>);

#[derive(Clone)]
pub(crate) struct LifeCycle {
    pub(crate) service: usize,
    pub(crate) replicas: ReplicaSet,
    pub(crate) scaler: Option<Autoscaler>,
    pub(crate) prober: Option<Prober>,
}

impl LifeCycles {
    /// Parks the replicas that are not needed at first, and plans the first probes.
    pub(crate) fn begin(scenario: &Scenario, seed: u64, simulation: &mut Simulation) -> Self {
        let is_managed = |(_, spec): &(usize, &ServiceSpec)| spec.operated.scale.is_some() || spec.health().is_some();
        let begin = |(service, spec): (usize, &ServiceSpec)| {
            let replicas = ReplicaSet::new(spec, simulation);
            let scaler =
                spec.operated.scale.as_ref().map(|it| Autoscaler::new(service, it.value.clone(), simulation));
            let prober = spec.health().map(|_| Prober::new(spec, &replicas, seed, simulation));
            LifeCycle { service, replicas, scaler, prober }
        };
        Self(scenario.services.iter().enumerate().filter(is_managed).map(begin).collect())
    }

    /// Performs the replica transitions and scaling decisions that are due. The autoscalers make no decisions after the load has
    /// ended.
    pub(crate) fn scale(&mut self, scenario: &Scenario, simulation: &mut Simulation, is_loaded: bool) {
        for LifeCycle { replicas, scaler, prober, .. } in &mut self.0 {
            for started in replicas.advance(simulation) {
                prober.iter_mut().for_each(|prober| prober.admit(started, simulation));
            }
            if let Some(scaler) = scaler.as_mut().filter(|_| is_loaded) {
                scaler.look(scenario, replicas, simulation);
            }
        }
    }

    /// Lets the probers look for processes that a fault or a host has just started again.
    pub(crate) fn notice_starts(&mut self, simulation: &mut Simulation) {
        for LifeCycle { replicas, prober, .. } in &mut self.0 {
            prober.iter_mut().for_each(|prober| prober.notice_starts(replicas, simulation));
        }
    }

    /// Collects the results of probes, and starts the probes that are due. Probing continues until the run ends.
    pub(crate) fn probe(&mut self, simulation: &mut Simulation) {
        for LifeCycle { replicas, prober, .. } in &mut self.0 {
            prober.iter_mut().for_each(|prober| prober.wake(replicas, simulation));
        }
    }

    /// The record of the probes of each service, by the index of the service.
    pub(crate) fn health_logs(&self, scenario: &Scenario) -> Vec<Option<HealthLog<'_>>> {
        let mut logs = vec![None; scenario.services.len()];
        for LifeCycle { service, replicas, prober, .. } in &self.0 {
            logs[*service] = prober.as_ref().map(|prober| HealthLog {
                events: prober.events(),
                ready_counts: replicas.ready_counts(),
                callers_learn_after: replicas.callers_learn_after,
            });
        }
        logs
    }
}
