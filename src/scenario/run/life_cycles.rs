//! The life cycles of replicas in services that have autoscaling or health probes, or that a rollout drains or gives spares.

use partita_host::{NodeId, NodeSet, Simulation};
use partita_kernel::{Span, Time};

use crate::model::scenario::Scenario;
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
    /// Whether a fault with `drain` may hit the service.
    pub(crate) is_drained: bool,
    /// The longest `grace` of those faults and of the autoscaler.
    longest_grace: Option<Span>,
}

impl LifeCycles {
    /// Parks the replicas that are not needed at first, and plans the first probes. `drained` has the possible targets of each
    /// fault with `drain`, and its grace.
    pub(crate) fn begin(
        scenario: &Scenario,
        drained: &[(NodeSet, Span)],
        seed: u64,
        simulation: &mut Simulation,
    ) -> Self {
        let mut life_cycles = Vec::new();
        for (service, spec) in scenario.services.iter().enumerate() {
            let rollouts =
                drained.iter().filter(|(nodes, _)| simulation.replicas(&spec.name).any(|node| nodes.contains(node)));
            let grace_of_rollouts = rollouts.map(|&(_, grace)| grace).max();
            let is_drained = grace_of_rollouts.is_some();
            if spec.operated.scale.is_none() && spec.health().is_none() && !is_drained && spec.what.spares() == 0 {
                continue;
            }

            let replicas = ReplicaSet::new(spec, simulation);
            let scaler =
                spec.operated.scale.as_ref().map(|it| Autoscaler::new(service, it.value.clone(), simulation));
            let prober = spec.health().map(|_| Prober::new(spec, &replicas, seed, simulation));

            let longest_grace = grace_of_rollouts.max(spec.operated.scale.as_ref().map(|scale| scale.value.grace()));
            life_cycles.push(LifeCycle { service, replicas, scaler, prober, is_drained, longest_grace });
        }
        Self(life_cycles)
    }

    /// Prepares a service for a fault with `drain` that is added during the run.
    pub(crate) fn expect_drain(
        &mut self,
        scenario: &Scenario,
        service: usize,
        grace: Span,
        simulation: &mut Simulation,
    ) {
        if self.0.iter().all(|life_cycle| life_cycle.service != service) {
            let replicas = ReplicaSet::new(&scenario.services[service], simulation);
            let longest_grace = Some(grace);
            self.0.push(LifeCycle { service, replicas, scaler: None, prober: None, is_drained: true, longest_grace });
        }
    }

    /// Performs the replica transitions and scaling decisions that are due.
    pub(crate) fn scale(&mut self, scenario: &Scenario, simulation: &mut Simulation) {
        for LifeCycle { replicas, scaler, prober, .. } in &mut self.0 {
            for started in replicas.advance(simulation) {
                prober.iter_mut().for_each(|prober| prober.admit(started, simulation));
            }
            if let Some(scaler) = scaler {
                scaler.look(scenario, replicas, simulation);
            }
        }
    }

    /// Looks for processes that a fault or a host has just started again, and for replicas that a rollout begins to drain.
    pub(crate) fn notice_starts(&mut self, simulation: &mut Simulation) {
        for LifeCycle { replicas, prober, .. } in &mut self.0 {
            prober.iter_mut().for_each(|prober| prober.notice_starts(replicas, simulation));
            replicas.notice_departures(simulation);
        }
    }

    /// Collects the results of probes, and starts the probes that are due. Probing continues until the run ends.
    pub(crate) fn probe(&mut self, simulation: &mut Simulation) {
        for LifeCycle { replicas, prober, .. } in &mut self.0 {
            prober.iter_mut().for_each(|prober| prober.wake(replicas, simulation));
        }
    }

    /// Returns the longest grace among the services in which a draining replica still has work that a kill may interrupt.
    pub(crate) fn open_grace(&self, simulation: &Simulation) -> Option<Span> {
        self.open_graces(simulation).map(|(_, grace)| grace).max()
    }

    /// Returns each of those services, with its longest grace.
    pub(super) fn open_graces(&self, simulation: &Simulation) -> impl Iterator<Item = (usize, Span)> {
        let is_at_risk = move |node| {
            (simulation.is_departing(node) || simulation.is_scaled_in(node)) && simulation.has_work_in_progress(node)
        };
        let draining = self.0.iter().filter(move |it| it.replicas.nodes().any(is_at_risk));
        draining.filter_map(|it| Some((it.service, it.longest_grace?)))
    }

    /// Returns the first time from `from` on at which callers had a replica on their list. Without a life cycle it is always listed.
    pub(crate) fn first_listed(&self, node: NodeId, from: Time) -> Option<Time> {
        self.of_replica(node).map_or(Some(from), |life_cycle| life_cycle.replicas.listings.first(node, from))
    }

    /// Returns when a process of a replica first failed a probe, among the processes that started from `from` on.
    pub(crate) fn first_failed_probe(&self, node: NodeId, from: Time) -> Option<Time> {
        self.of_replica(node)?.prober.as_ref()?.first_failure(node, from)
    }

    /// Whether an autoscaler has taken a replica out of service.
    pub(crate) fn is_scaled_in(&self, node: NodeId) -> bool {
        self.of_replica(node).is_some_and(|it| it.replicas.in_service().all(|(replica, ..)| replica != node))
    }

    fn of_replica(&self, node: NodeId) -> Option<&LifeCycle> {
        self.0.iter().find(|life_cycle| life_cycle.replicas.nodes().any(|replica| replica == node))
    }

    /// The record of the probes of each service, by the index of the service.
    pub(crate) fn health_logs(&self, scenario: &Scenario) -> Vec<Option<HealthLog<'_>>> {
        let mut logs = vec![None; scenario.services.len()];
        for LifeCycle { service, replicas, prober, .. } in &self.0 {
            logs[*service] = Some(HealthLog {
                events: prober.as_ref().map_or(&[], Prober::events),
                ready_counts: replicas.ready_counts(),
                stops: replicas.stops(),
                callers_learn_after: replicas.callers_learn_after,
            });
        }
        logs
    }
}
