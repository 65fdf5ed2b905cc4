//! `scale`: services whose number of replicas follows their load.
//!
//! Like the horizontal autoscaler of Kubernetes, the autoscaler chooses the number of replicas at which each replica meets its
//! target. Three delays determine whether scaling helps: the time until the next measurement, the time until a new replica
//! serves, and the time until callers learn of that replica.

use std::cmp::Ordering;
use std::collections::{BTreeMap, VecDeque};

use partita_host::{GROUP_LAG, NodeId, REQUESTS, Simulation, class};
use partita_kernel::Time;

use crate::model::scenario::Scenario;
use crate::model::service::{ScaleSpec, Target};
use crate::run::replica_set::{ReplicaSet, SCALE, changes_in_words};

const BILLION: u128 = 1_000_000_000;

/// The autoscaler of one service.
#[derive(Clone)]
pub(crate) struct Autoscaler {
    service: usize,
    settings: ScaleSpec,
    /// The desired number of replicas.
    wanted: u32,
    next_look: Time,
    /// The time of the last measurement, and the integral of each replica's metric up to that time.
    looked: (Time, Vec<u128>),
    /// The recommendations within `stabilize_down` that are higher than all later ones, with their times.
    recommendations: VecDeque<(Time, u32)>,
    /// The time of each scaling decision, with the resulting number of replicas.
    decided: Vec<(Time, u32)>,
}

impl Autoscaler {
    pub(crate) fn new(service: usize, settings: ScaleSpec, simulation: &mut Simulation) -> Self {
        let (wanted, next_look) = (settings.initial, Time::ZERO + settings.every);
        simulation.schedule_token(next_look, class::CHECK, SCALE);
        Self {
            service,
            settings,
            wanted,
            next_look,
            looked: (Time::ZERO, Vec::new()),
            recommendations: VecDeque::from([(Time::ZERO, wanted)]),
            decided: vec![(Time::ZERO, wanted)],
        }
    }

    /// The desired number of replicas after each decision.
    pub(crate) fn decided(&self) -> &[(Time, u32)] {
        &self.decided
    }

    /// Describes the scaling decisions in one sentence.
    pub(crate) fn note(&self, name: &str) -> Option<String> {
        let (first, later) = self.decided.split_first()?;
        let changes = if later.is_empty() { "no change".to_owned() } else { changes_in_words(later) };
        Some(format!("Desired replicas of {name}: {} at first, {changes}.", first.1))
    }

    /// Measures the load and makes a scaling decision, if a measurement is due.
    pub(crate) fn look(&mut self, scenario: &Scenario, replicas: &mut ReplicaSet, simulation: &mut Simulation) {
        let now = simulation.now();
        if now < self.next_look {
            return;
        }
        self.next_look = now + self.settings.every;
        simulation.schedule_token(self.next_look, class::CHECK, SCALE);
        let recommended = self.recommend(scenario, replicas, simulation);
        let highest = self.stabilise(recommended.unwrap_or(self.wanted), now);
        let Some(recommended) = recommended else { return };
        let before = self.wanted;
        // Scale up at once, to at most twice as many replicas or four more. Scale down only if fewer replicas were enough
        // throughout `stabilize_down`.
        let limit = (before * 2).max(before + 4);
        self.wanted = if recommended > before { recommended.min(limit) } else { highest.min(before) };
        match self.wanted.cmp(&before) {
            Ordering::Equal => return,
            Ordering::Greater => replicas.add(self.wanted - before, simulation),
            Ordering::Less => replicas.remove(before - self.wanted, simulation),
        }
        self.decided.push((now, self.wanted));
    }

    /// Adds a recommendation, and returns the highest one within `stabilize_down`.
    fn stabilise(&mut self, recommended: u32, now: Time) -> u32 {
        let is_kept =
            |&(at, count): &(Time, u32)| count > recommended && now.since(at) <= self.settings.stabilize_down;
        self.recommendations.retain(is_kept);
        self.recommendations.push_back((now, recommended));
        self.recommendations[0].1
    }

    /// Returns the number of replicas at which each would meet the target; `None` if the load cannot be measured.
    fn recommend(&mut self, scenario: &Scenario, replicas: &ReplicaSet, simulation: &Simulation) -> Option<u32> {
        let now = simulation.now();
        let of_node = |node| match self.settings.target {
            Target::Requests(_) => simulation.gauge_integral(node, REQUESTS),
            Target::Busy(_) | Target::Messages(_) => simulation.busy_time(node),
        };
        let integrals = replicas.nodes().map(of_node).collect();
        let (since, before) = std::mem::replace(&mut self.looked, (now, integrals));
        let time = u128::from(now.since(since).as_nanos().max(1));
        // During an upgrade, replicas differ in their numbers of cores.
        let mut by_cores = BTreeMap::<u32, u128>::new();
        for (place, (node, integral)) in replicas.nodes().zip(&self.looked.1).enumerate() {
            *by_cores.entry(simulation.cores(node)).or_default() += integral - before.get(place).unwrap_or(&0);
        }
        // These values are in billionths: the total load of all replicas, the target per replica, and the load of a fully loaded
        // replica.
        let (load, target, full) = match self.settings.target {
            Target::Busy(share) => {
                let loads = by_cores.iter().map(|(&cores, busy)| busy * BILLION / time / u128::from(cores));
                (loads.sum(), u128::from(share).max(1), BILLION)
            }
            Target::Requests(each) => {
                let each = u128::from(each) * BILLION;
                (by_cores.values().sum::<u128>() * BILLION / time, each, each)
            }
            Target::Messages(each) => {
                let (queue, each) =
                    (scenario.services[self.service].what.declaration().takes_from()?, u128::from(each) * BILLION);
                let source = serving_replica(queue, simulation)?;
                let lag = replicas.nodes().find_map(|node| simulation.gauge_level(node, GROUP_LAG));
                let is_in_group = scenario.services[self.service].what.declaration().group().is_some();
                let backlog = if is_in_group { lag? } else { simulation.backlog(source) };
                (u128::from(backlog) * BILLION, each, each)
            }
        };
        let wanted = u128::from(self.wanted);
        let needed = |load: u128| {
            let is_near = (load * BILLION).abs_diff(wanted * target * BILLION)
                <= wanted * target * u128::from(self.settings.tolerance);
            if is_near { wanted } else { load.div_ceil(target) }
        };
        // A replica that is down, paused or unready reports no load. It counts as idle for scaling up, and as fully loaded for
        // scaling down.
        let missing = replicas.in_service().map(|(node, ready, unready_until)| {
            let from = since.max(ready);
            let missed = now.since(from) - simulation.time_responsive(node, from, now);
            if simulation.is_responsive(node) && unready_until <= since {
                u128::from(missed.as_nanos())
            } else {
                time
            }
        });
        // Workers whose queue was down had nothing to do, which says nothing about their load.
        let queue = scenario.services[self.service].what.declaration().takes_from();
        let was_starved = queue.is_some_and(|queue| !has_served(queue, since, simulation));
        let at_most =
            if was_starved { wanted } else { needed(load + missing.sum::<u128>() * full / time).min(wanted) };
        let recommended = u32::try_from(needed(load).max(at_most)).unwrap_or(u32::MAX);
        Some(recommended.clamp(self.settings.min, replicas.regular as u32))
    }
}

/// The leader or the only replica of a queue, if it answers.
fn serving_replica(queue: &str, simulation: &Simulation) -> Option<NodeId> {
    let only = simulation.replicas(queue).next().filter(|_| simulation.replicas(queue).count() == 1);
    only.or_else(|| simulation.leader(queue))
        .filter(|&node| simulation.is_responsive(node) && simulation.is_ready(node))
}

/// Whether the replica that serves a queue now has been running all the time since an instant.
fn has_served(queue: &str, since: Time, simulation: &Simulation) -> bool {
    let now = simulation.now();
    serving_replica(queue, simulation)
        .is_some_and(|node| simulation.time_responsive(node, since, now) == now.since(since))
}
