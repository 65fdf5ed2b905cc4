//! `scale`: services whose number of replicas follows their load.
//!
//! It decides as the horizontal autoscaler of Kubernetes does: the number of replicas at which each meets its target. There are three
//! delays, which decide whether it helps: until it looks, until a replica serves, and until callers know.

use std::cmp::Ordering;
use std::collections::VecDeque;

use partita_check::{Figure, Quantity, Subject};
use partita_host::{NodeId, REQUESTS, Simulation, class};
use partita_kernel::{Span, Time};

use crate::fields::model::Scenario;
use crate::fields::scale::{ScaleSpec, Target};
use crate::running::gauges::Gauge;
use crate::running::replica_set::{ReplicaSet, SCALE};

const BILLION: u128 = 1_000_000_000;

/// The number of changes that a note lists.
const LISTED: usize = 8;

/// The services of a run that scale.
#[derive(Clone, Default)]
pub(crate) struct Scaling(Vec<Autoscaler>);

/// The autoscaler of one service.
#[derive(Clone)]
struct Autoscaler {
    service: usize,
    settings: ScaleSpec,
    replicas: ReplicaSet,
    /// The desired number of replicas.
    wanted: u32,
    next_look: Time,
    /// When it last measured, and the integral of its measure by then.
    looked: (Time, u128),
    /// The recommendations within `stabilize_down` that are higher than all later ones, with their times.
    recommendations: VecDeque<(Time, u32)>,
    /// The numbers of replicas that were decided on, and when.
    decided: Vec<(Time, u32)>,
}

impl Scaling {
    /// Parks the replicas that are not needed at first.
    pub(crate) fn begin(scenario: &Scenario, simulation: &mut Simulation) -> Self {
        let mut all = Vec::new();
        for (service, known) in scenario.services.iter().enumerate() {
            let Some(settings) = known.operated.scale.as_ref().map(|scale| scale.value.clone()) else { continue };
            let (replicas, wanted) = (ReplicaSet::new(&known.name, &settings, simulation), settings.min);
            let next_look = Time::ZERO + settings.every;
            simulation.schedule_token(next_look, class::CHECK, SCALE);
            all.push(Autoscaler {
                service,
                settings,
                replicas,
                wanted,
                next_look,
                looked: (Time::ZERO, 0),
                recommendations: VecDeque::new(),
                decided: vec![(Time::ZERO, wanted)],
            });
        }
        Self(all)
    }

    /// Does what is due. After the load nothing more is decided.
    pub(crate) fn wake(&mut self, scenario: &Scenario, simulation: &mut Simulation, is_loaded: bool) {
        for scaler in &mut self.0 {
            scaler.replicas.advance(simulation);
            if is_loaded && scaler.next_look <= simulation.now() {
                scaler.look(scenario, simulation);
            }
        }
    }

    /// How many replicas there were at most, and for how long replicas were wanted, all together; both without the warm-up.
    pub(crate) fn figures(&self, scenario: &Scenario, now: Time) -> Vec<Figure> {
        let figures = self.0.iter().flat_map(|scaled| {
            let subject = Subject::Service(scenario.services[scaled.service].name.clone());
            let warm_up = Time::ZERO + scenario.warm_up;
            let decided = &scaled.decided[scaled.decided.partition_point(|&(at, _)| at <= warm_up) - 1..];
            let most = decided.iter().map(|(_, count)| *count).max().unwrap_or_default();
            let ends = decided.iter().skip(1).map(|(at, _)| *at).chain([now]);
            let time =
                decided.iter().zip(ends).map(|(&(at, count), end)| end.since(at.max(warm_up)).times(count.into()));
            let time = time.fold(Span::ZERO, |sum, span| sum + span);
            [
                Figure { name: "most_replicas", subject: subject.clone(), quantity: Quantity::Count(most.into()) },
                Figure { name: "replica_time", subject, quantity: Quantity::Time(time) },
            ]
        });
        figures.collect()
    }

    /// The numbers of desired and of ready replicas over time.
    pub(crate) fn gauges(&self, scenario: &Scenario) -> Vec<Gauge> {
        let of_service = |scaled: &Autoscaler| {
            [("desired_replicas", &scaled.decided[..]), ("ready_replicas", scaled.replicas.ready_counts())].map(
                |(name, steps)| {
                    let steps = steps.iter().map(|&(at, count)| (at, count.into())).collect();
                    Gauge { name, of: scenario.services[scaled.service].name.clone(), steps }
                },
            )
        };
        self.0.iter().flat_map(of_service).collect()
    }

    /// What was decided, a sentence for each service.
    pub(crate) fn notes(&self, scenario: &Scenario) -> Vec<String> {
        let note = |scaled: &Autoscaler| {
            let name = &scenario.services[scaled.service].name;
            let (first, later) = scaled.decided.split_first()?;
            let changes: Vec<_> = later.iter().take(LISTED).map(|(at, count)| format!("{count} from {at}")).collect();
            let more = match later.len().saturating_sub(LISTED) {
                0 => String::new(),
                more => format!(", and {more} more changes"),
            };
            let changes = if changes.is_empty() { "no change".to_owned() } else { changes.join(", ") };
            Some(format!("Desired replicas of {name}: {} at first, {changes}{more}.", first.1))
        };
        self.0.iter().filter_map(note).collect()
    }
}

impl Autoscaler {
    fn look(&mut self, scenario: &Scenario, simulation: &mut Simulation) {
        let now = simulation.now();
        self.next_look = now + self.settings.every;
        simulation.schedule_token(self.next_look, class::CHECK, SCALE);
        let recommended = self.recommend(scenario, simulation);
        let highest = self.stabilise(recommended.unwrap_or(self.wanted), now);
        let Some(recommended) = recommended else { return };
        let before = self.wanted;
        // Up at once, to twice as many or four more; down only if that was enough for a while.
        let limit = (before * 2).max(before + 4);
        self.wanted = if recommended > before { recommended.min(limit) } else { highest.min(before) };
        match self.wanted.cmp(&before) {
            Ordering::Equal => return,
            Ordering::Greater => self.replicas.add(self.wanted - before, simulation),
            Ordering::Less => self.replicas.remove(before - self.wanted, simulation),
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

    /// The number of replicas at which each would have its target; `None` if nothing can be measured.
    fn recommend(&mut self, scenario: &Scenario, simulation: &Simulation) -> Option<u32> {
        let now = simulation.now();
        let of_node = |node| match self.settings.target {
            Target::Requests(_) => simulation.gauge_integral(node, REQUESTS),
            Target::Busy(_) | Target::Messages(_) => simulation.busy_time(node),
        };
        let integral: u128 = self.replicas.nodes().map(of_node).sum();
        let (since, before) = std::mem::replace(&mut self.looked, (now, integral));
        let time = u128::from(now.since(since).as_nanos().max(1));
        let mean = (integral - before) * BILLION / time;
        // In billionths: the load of all replicas together, the target of each, and the load of one that is fully loaded.
        let (load, target, full) = match self.settings.target {
            Target::Busy(share) => {
                let cores = self.replicas.nodes().next().map_or(1, |node| simulation.cores(node));
                (mean / u128::from(cores), u128::from(share).max(1), BILLION)
            }
            Target::Requests(each) => {
                let each = u128::from(each) * BILLION;
                (mean, each, each)
            }
            Target::Messages(each) => {
                let (queue, each) = (scenario.services[self.service].what.takes_from()?, u128::from(each) * BILLION);
                let backlog = simulation.backlog(serving_replica(&queue, simulation)?);
                (u128::from(backlog) * BILLION, each, each)
            }
        };
        let wanted = u128::from(self.wanted);
        let needed = |load: u128| {
            let is_near = (load * BILLION).abs_diff(wanted * target * BILLION)
                <= wanted * target * u128::from(self.settings.tolerance);
            if is_near { wanted } else { load.div_ceil(target) }
        };
        // A replica that is down or paused reports nothing. It is no reason to grow, and counts as fully loaded against shrinking.
        let missing = self.replicas.ready().map(|(node, ready)| {
            let from = since.max(ready);
            let missed = now.since(from) - simulation.time_responsive(node, from, now);
            if simulation.is_responsive(node) { u128::from(missed.as_nanos()) } else { time }
        });
        // Workers whose queue was down had nothing to do, which says nothing about their load.
        let queue = scenario.services[self.service].what.takes_from();
        let was_starved = queue.is_some_and(|queue| !has_served(&queue, since, simulation));
        let at_most =
            if was_starved { wanted } else { needed(load + missing.sum::<u128>() * full / time).min(wanted) };
        let recommended = u32::try_from(needed(load).max(at_most)).unwrap_or(u32::MAX);
        Some(recommended.clamp(self.settings.min, self.replicas.nodes().len() as u32))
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
