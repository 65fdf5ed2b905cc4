//! The services whose replicas come and go, because they scale or have health probes, and what a run reports of them.

use partita_check::{Figure, Quantity, Subject};
use partita_host::Simulation;
use partita_kernel::{Span, Time};

use crate::model::scenario::{Scenario, ServiceSpec};
use crate::observe::gauges::{Gauge, RESTARTS, UNREADY_REPLICAS};
use crate::run::health_log::HealthLog;
use crate::run::prober::Prober;
use crate::run::replica_set::{ReplicaSet, changes_in_words};
use crate::run::scaling::Autoscaler;

/// The life cycles of the replicas of a run.
#[derive(Clone)]
pub(crate) struct LifeCycles(Vec<LifeCycle>);

#[derive(Clone)]
struct LifeCycle {
    service: usize,
    replicas: ReplicaSet,
    scaler: Option<Autoscaler>,
    prober: Option<Prober>,
}

impl LifeCycles {
    /// Parks the replicas that are not needed at first, and plans the first probes.
    pub(crate) fn begin(scenario: &Scenario, simulation: &mut Simulation) -> Self {
        let is_managed = |(_, spec): &(usize, &ServiceSpec)| spec.operated.scale.is_some() || spec.health().is_some();
        let begin = |(service, spec): (usize, &ServiceSpec)| {
            let replicas = ReplicaSet::new(spec, simulation);
            let scaler =
                spec.operated.scale.as_ref().map(|it| Autoscaler::new(service, it.value.clone(), simulation));
            let prober = spec.health().map(|_| Prober::new(spec, &replicas, simulation));
            LifeCycle { service, replicas, scaler, prober }
        };
        Self(scenario.services.iter().enumerate().filter(is_managed).map(begin).collect())
    }

    /// Makes the transitions and decisions that are due. After the load the autoscalers decide nothing more.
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

    /// Takes the results of probes, and makes those that are due. They go on until the run ends.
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

    /// The figures from the end of the warm-up to the end of the run.
    pub(crate) fn figures(&self, scenario: &Scenario, now: Time) -> Vec<Figure> {
        let warm_up = Time::ZERO + scenario.warm_up;
        let counts = |steps| lasting(steps, warm_up, now).map(|(count, _)| u64::from(count));
        let integral = |steps| {
            let times = lasting(steps, warm_up, now).map(|(count, length)| length.times(count.into()));
            Quantity::Time(times.fold(Span::ZERO, |sum, time| sum + time))
        };
        let mut figures = Vec::new();
        for LifeCycle { service, replicas, scaler, prober } in &self.0 {
            let mut own = Vec::new();
            if let Some(scaler) = scaler {
                own.push(("most_replicas", Quantity::Count(counts(scaler.decided()).max().unwrap_or_default())));
                own.push(("replica_time", integral(scaler.decided())));
            }
            if let Some(prober) = prober {
                let fewest = counts(replicas.ready_counts()).min().unwrap_or_default();
                own.push(("fewest_ready_replicas", Quantity::Count(fewest)));
                own.push(("unready_time", integral(replicas.unready_counts())));
                own.push((RESTARTS, Quantity::Count(prober.restarts().filter(|&at| at >= warm_up).count() as u64)));
            }
            let subject = Subject::Service(scenario.services[*service].name.clone());
            figures.extend(own.into_iter().map(|(name, quantity)| Figure {
                name,
                subject: subject.clone(),
                quantity,
            }));
        }
        figures
    }

    /// The numbers of desired, ready and unready replicas, and of restarts, over time.
    pub(crate) fn gauges(&self, scenario: &Scenario) -> Vec<Gauge> {
        let mut gauges = Vec::new();
        for LifeCycle { service, replicas, scaler, prober } in &self.0 {
            let mut add = |name, steps: &[(Time, u32)]| {
                let steps = steps.iter().map(|&(at, count)| (at, count.into())).collect();
                gauges.push(Gauge { name, of: scenario.services[*service].name.clone(), steps });
            };
            scaler.iter().for_each(|scaler| add("desired_replicas", scaler.decided()));
            add("ready_replicas", replicas.ready_counts());
            if let Some(prober) = prober {
                add(UNREADY_REPLICAS, replicas.unready_counts());
                add(RESTARTS, &[Time::ZERO].into_iter().chain(prober.restarts()).zip(0..).collect::<Vec<_>>());
            }
        }
        gauges
    }

    /// Sentences on the decisions of autoscalers, and on what probes have changed.
    pub(crate) fn notes(&self, scenario: &Scenario) -> Vec<String> {
        let mut notes = Vec::new();
        for LifeCycle { service, replicas, scaler, prober } in &self.0 {
            let name = &scenario.services[*service].name;
            notes.extend(scaler.as_ref().and_then(|scaler| scaler.note(name)));
            let Some(prober) = prober.as_ref().filter(|prober| !prober.events().is_empty()) else { continue };
            let mut counts = replicas.ready_counts().to_vec();
            counts.dedup_by_key(|&mut (_, count)| count);
            if let [(_, first), later @ ..] = &counts[..]
                && !later.is_empty()
            {
                notes.push(format!("Ready replicas of {name}: {first} at first, {}.", changes_in_words(later)));
            }
            notes.extend(prober.restarts().next().map(|at| match prober.restarts().count() {
                1 => format!("The liveness probe of {name} killed a process at {at}."),
                kills => format!("The liveness probe of {name} killed a process {kills} times, first at {at}."),
            }));
        }
        notes
    }
}

/// The values of a count from one instant to another, each with the time for which it lasted.
fn lasting(steps: &[(Time, u32)], from: Time, to: Time) -> impl Iterator<Item = (u32, Span)> {
    let steps = &steps[steps.partition_point(|&(at, _)| at <= from) - 1..];
    let ends = steps.iter().skip(1).map(|&(at, _)| at).chain([to]);
    steps.iter().zip(ends).map(move |(&(at, count), end)| (count, end.since(at.max(from))))
}
