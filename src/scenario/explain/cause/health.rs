//! Failures that health probes have caused, and the causes of the failed probes behind them.

use std::collections::BTreeSet;

use partita_host::{CallLoss, Key, NodeId, Request, SpanOutcome};
use partita_kernel::{Gather, Span, Time};

use super::diagnosis::{Diagnosis, ServiceState};
use super::explainer::Explainer;
use super::failure::{CauseKind, RequestCause};
use super::faults::{active_at_any, fault_names};
use crate::explain::facts::chain::{Account, Chain};
use crate::explain::facts::names::Faults;
use crate::explain::facts::requests::{Failed, FailureCause, FailureMode, Gap, ProbeFailures};
use crate::format::faults::Harm;
use crate::observe::life_cycles::steps_since;
use crate::run::health_log::{FailedProbe, HealthEvent, HealthLog};

static PROBE_READ: Request = Request::Read { key: Key::PROBE };

impl<'a> Explainer<'a> {
    /// Returns the periods without a ready replica that explain the failures of a group of requests.
    pub(crate) fn outages(&self, group: &[RequestCause<'a>]) -> Vec<(Time, Time)> {
        let Some(log) = self.health_of(group[0].node) else { return Vec::new() };
        let times: BTreeSet<_> = group.iter().map(|cause| cause.to).gather();
        let is_met = |&(from, to): &(Time, Time)| {
            times.range(from + log.callers_learn_after..=to + log.callers_learn_after).next().is_some()
        };
        log.outages(self.end).into_iter().filter(is_met).collect()
    }

    /// Returns the events that left a group of requests without a ready replica, or that killed the
    /// processes which the requests needed.
    fn health_events(&self, group: &[RequestCause<'a>]) -> Vec<&'a HealthEvent> {
        let Some(log @ HealthLog { events, .. }) = self.health_of(group[0].node) else { return Vec::new() };
        let behind: BTreeSet<usize> = if group[0].kind == CauseKind::Killed {
            group.iter().filter_map(|cause| log.kill_within(cause.node, (cause.from, cause.to))).gather()
        } else {
            let outages = self.outages(group);
            let is_behind = |it: &HealthEvent| outages.iter().any(|&(from, _)| it.at <= from && from <= it.ready);
            (0..events.len()).filter(|&event| is_behind(&events[event])).gather()
        };
        behind.into_iter().map(|event| &events[event]).collect()
    }

    fn cause_of_probe(&self, node: NodeId, probe: &'a FailedProbe) -> Option<RequestCause<'a>> {
        match probe {
            FailedProbe::Served(span) => Some(self.cause_of((*span)?, &PROBE_READ)),
            FailedProbe::Down(at, fault) => Some(RequestCause {
                kind: CauseKind::Lost(CallLoss::Down),
                node,
                behind: node,
                name: fault.as_deref(),
                from: *at,
                to: *at,
                request: &PROBE_READ,
                parent: None,
                is_of_call_only: false,
                timeout: None,
            }),
        }
    }
}

impl<'a> Diagnosis<'_, 'a> {
    pub(crate) fn no_ready_replica(&self, group: &[RequestCause<'a>], population: Failed) -> (FailureMode, Chain) {
        let outages = self.explainer.outages(group);
        let outside = group.iter().filter(|cause| !outages.iter().any(|&(from, to)| (from..=to).contains(&cause.to)));
        let is_late = !outages.is_empty() && outside.count() * 3 > group.len();

        let rollout = self.rollouts_behind(group[0].node, &outages).map(FailureCause::HastyRollout);
        let behind = Chain::from(rollout.or(is_late.then_some(FailureCause::LateDiscovery)))
            .then(self.liveness_kills(&self.explainer.health_events(group)))
            .then(self.unreported_probes(group, population));
        (FailureMode::NoReadyReplica(Gap::longest(&outages)), behind)
    }

    /// Returns the grace of the autoscaler as the cause, if all requests of a group died with processes that it stopped.
    pub(crate) fn kills_by_autoscaler(&self, group: &[RequestCause<'a>]) -> Option<FailureCause> {
        let explainer = self.explainer;
        let service = &explainer.run.scenario.services[explainer.service(group[0].node)?];
        let grace = service.operated.scale.as_ref()?.value.grace();

        let stops = explainer.health_of(group[0].node)?.stops;
        let is_cause = group
            .iter()
            .all(|cause| stops.iter().any(|&(node, at)| node == cause.node && (cause.from..=cause.to).contains(&at)));
        is_cause.then_some(FailureCause::KilledByAutoscaler(grace))
    }

    /// Finds the rollouts that brought a service down to its fewest ready replicas.
    pub(crate) fn of_rollout(&self, replica: NodeId) -> Option<Chain> {
        let counts = self.explainer.health_of(replica)?.ready_counts;

        // The figure leaves out the counts that ended within the warm-up.
        let warm_up = Time::ZERO + self.explainer.run.scenario.warm_up;
        let measured = steps_since(counts, warm_up);

        let &(at, ready) = measured.iter().min_by_key(|&&(at, ready)| (ready, at))?;
        let faults = self.rollouts_behind(replica, &[(at, at)])?;
        Some(FailureCause::RolloutLeft { faults, at, ready }.into())
    }

    /// Finds the rollouts that began these periods with fewer ready replicas. Such a period begins with a failed probe, a new
    /// process or a drain.
    fn rollouts_behind(&self, replica: NodeId, outages: &[(Time, Time)]) -> Option<Faults> {
        let explainer = self.explainer;
        let events = explainer.health_of(replica)?.events;
        let starts = outages.iter().map(|&(from, _)| from).filter(|&from| events.iter().all(|it| it.at != from));
        // A rollout ends at the instant at which its last process starts.
        let onsets: Vec<_> = starts.map(|from| (Time::from_nanos(from.as_nanos().saturating_sub(1)), from)).collect();

        let replicas = explainer.run.reach.replicas(explainer.service(replica)?);
        let kills = active_at_any(&explainer.suspects, replicas, &onsets, |_, harm| harm == Harm::Kills);
        let is_rollout = kills.iter().all(|fault| matches!(fault.kind, "rolling_restart" | "rolling_upgrade"));
        (is_rollout && !kills.is_empty()).then(|| fault_names(&kills))
    }

    /// Explains the failed probes that led to a group of failed requests, unless the group is itself behind another failure.
    pub(crate) fn failed_probes(&self, group: &[RequestCause<'a>], population: Failed) -> Option<Account> {
        if population.is_secondary() { None } else { self.of_probes(&self.explainer.health_events(group)) }
    }

    /// As [`Self::failed_probes`], but returns nothing if an earlier group has reported the probes of the service.
    pub(crate) fn unreported_probes(&self, group: &[RequestCause<'a>], population: Failed) -> Chain {
        let probes = self.failed_probes(group, population);
        probes.filter(|_| self.report_once(ServiceState::FailedProbes, group[0].node)).into()
    }

    /// Explains the failed probes that led to these events.
    pub(crate) fn of_probes(&self, events: &[&'a HealthEvent]) -> Option<Account> {
        let mut causes = Vec::new();
        for event in events {
            causes.extend(event.probes.iter().filter_map(|probe| self.explainer.cause_of_probe(event.node, probe)));
        }
        self.weaknesses.note(|| self.misleading_probe(events, &causes));
        let Account { causes: mut chain, signature } = self.of_failures(&causes, Failed::Probes)?;

        let at_entry = causes.iter().filter(|it| it.kind.is_at_entry()).count();
        let probes = ProbeFailures {
            is_at_entry: at_entry * 2 > causes.len(),
            service: self.explainer.owner(events[0].node),
            timeout: self.expired_probe_timeout(events),
            is_of_dependency: causes
                .iter()
                .any(|it| self.explainer.service(it.node) != self.explainer.service(events[0].node)),
        };
        chain = chain.then(FailureCause::Probes(probes));
        Some(Account { causes: chain, signature })
    }

    /// Returns the timeout of the probes behind these events, if most of them ran into it.
    fn expired_probe_timeout(&self, events: &[&HealthEvent]) -> Option<Span> {
        let probes = events.iter().flat_map(|event| &event.probes);
        let served =
            probes.clone().filter_map(|probe| if let FailedProbe::Served(span) = probe { *span } else { None });
        let expired =
            served.map(|span| &self.explainer.trees.all()[span]).filter(|it| it.outcome == SpanOutcome::TimedOut);
        let lengths: Vec<_> = expired.map(|span| span.end.since(span.start)).collect();

        let timeout = *lengths.first()?;
        (lengths.iter().filter(|&&length| length == timeout).count() * 2 > probes.count()).then_some(timeout)
    }

    fn liveness_kills(&self, events: &[&HealthEvent]) -> Option<FailureCause> {
        let downtimes = events.iter().filter_map(|event| Some(event.restart?.since(event.at)));
        let downtime = downtimes.clone().max()?;
        let service = &self.explainer.run.scenario.services[self.explainer.service(events[0].node)?];
        Some(FailureCause::LivenessKills {
            kills: downtimes.count(),
            downtime,
            backoff: downtime - service.machine.host.restart_after,
        })
    }
}
