//! The life cycle of the replicas of a service that scales or has health probes: parked, starting, ready or unready, draining, and parked
//! again.
//!
//! Crashes are independent of this life cycle: a crashed replica stays ready until a probe notices, and callers keep sending it
//! requests. Callers know the replicas that were ready `callers_learn_after` ago.
//!
//! A replica that is shut down with `drain`, by a rollout or by the autoscaler, stays ready or unready until its process stops. It is
//! off the list, but its readiness decides whether callers may fall back on it.
//!
//! A rollout with `max_surge` starts and parks the spares itself. They are in service meanwhile, and the autoscaler leaves them alone.

use std::collections::{BTreeMap, VecDeque};

use partita_check::counted;
use partita_fault::{Drain, Termination};
use partita_host::{Departure, NodeId, NodeSet, Simulation, class};
use partita_kernel::{Span, Time};

use crate::model::scenario::ServiceSpec;
use crate::model::service::ScaleSpec;
use crate::run::listings::Listings;

/// The token that wakes the sets of replicas and their autoscalers.
pub(crate) const SCALE: u64 = 16;

/// Without `drain`, a replica runs for this long after callers have learnt of its removal, and is then killed even if it has work. It is
/// the default `terminationGracePeriodSeconds` of Kubernetes.
const DEFAULT_GRACE: Span = Span::from_secs(30);

/// The default of `callers_learn_after` for a service without `scale`.
const CALLERS_LEARN_AFTER: Span = Span::from_secs(1);

impl ScaleSpec {
    /// Returns the time for which a removed replica may go on working.
    pub(crate) fn grace(&self) -> Span {
        self.drain.map_or(DEFAULT_GRACE, |drain| drain.grace)
    }
}

/// Returns the time until the callers of a service learn that a replica has come or gone.
pub(crate) fn callers_learn_after(service: &ServiceSpec) -> Span {
    let of_scale = service.operated.scale.as_ref().map(|scale| scale.value.callers_learn_after);
    of_scale.or_else(|| service.health()?.callers_learn_after).unwrap_or(CALLERS_LEARN_AFTER)
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum ReplicaStage {
    Parked,
    /// A spare that no rollout uses.
    Spare,
    /// A replica that was still draining keeps its process.
    Starting {
        ready_at: Time,
    },
    /// The replica has been in service since `since`, and callers consider it unready until `unready_until`.
    Ready {
        since: Time,
        unready_until: Time,
    },
    /// The replica is in service, but has failed a probe or has not passed its first one.
    Unready {
        since: Time,
    },
    /// An autoscaler without `drain` has removed the replica.
    Draining {
        stop_at: Time,
    },
}

/// The shutdown of a replica by an autoscaler with `drain`.
#[derive(Clone, Copy)]
struct Removal {
    termination: Termination,
    /// The earliest start of the next process, if the autoscaler wants the replica again.
    successor_at: Option<Time>,
}

/// The replicas of one service.
#[derive(Clone)]
pub(crate) struct ReplicaSet {
    service: String,
    replicas: Vec<(NodeId, ReplicaStage)>,
    /// The number of the replicas before the spares.
    pub(super) regular: usize,
    ready_after: Span,
    pub(crate) callers_learn_after: Span,
    /// Whether a new replica is unready until it passes a probe.
    is_probed: bool,
    lists_all_if_none: bool,
    drain: Option<Drain>,
    removals: BTreeMap<NodeId, Removal>,
    /// The processes that removals have stopped, each with the time.
    stops: Vec<(NodeId, Time)>,
    /// The replicas that a drain has taken off the list, whatever their stage.
    departed: NodeSet,
    /// The departed replicas that are listed all the same, because no other is ready.
    fallback: NodeSet,
    /// The replica lists that callers have not yet learnt, each with the time at which they learn it.
    announcements: VecDeque<(Time, NodeSet)>,
    pub(super) listings: Listings,
    /// The number of ready replicas after each change.
    ready_counts: Vec<(Time, u32)>,
    unready_counts: Vec<(Time, u32)>,
}

impl ReplicaSet {
    /// The first `initial` replicas are ready, and the others are parked. Without `scale` all are ready.
    pub(crate) fn new(service: &ServiceSpec, simulation: &mut Simulation) -> Self {
        let (scale, health) = (service.operated.scale.as_ref().map(|scale| &scale.value), service.health());
        let regular = service.regular_replicas();
        let initial = scale.map_or(regular, |scale| scale.initial);
        let ready = ReplicaStage::Ready { since: Time::ZERO, unready_until: Time::ZERO };
        let stage = |index| match index {
            _ if index < initial => ready,
            _ if index < regular => ReplicaStage::Parked,
            _ => ReplicaStage::Spare,
        };
        let replicas: Vec<_> = simulation.replicas(&service.name).zip((0..).map(stage)).collect();
        replicas.iter().skip(initial as usize).for_each(|&(node, _)| simulation.park(node));
        simulation.list(&service.name, initial);

        let mut listings = Listings::default();
        listings.record(Time::ZERO, replicas.iter().take(initial as usize).map(|&(node, _)| node).collect());

        Self {
            service: service.name.clone(),
            replicas,
            regular: regular as usize,
            ready_after: scale.map_or(Span::ZERO, |scale| scale.ready_after),
            callers_learn_after: callers_learn_after(service),
            is_probed: health.is_some(),
            lists_all_if_none: health.is_some_and(|health| health.lists_all_if_none),
            drain: scale.and_then(|scale| scale.drain),
            removals: BTreeMap::new(),
            stops: Vec::new(),
            departed: NodeSet::default(),
            fallback: NodeSet::default(),
            announcements: VecDeque::new(),
            listings,
            ready_counts: vec![(Time::ZERO, initial)],
            unready_counts: vec![(Time::ZERO, 0)],
        }
    }

    /// All replicas, whatever their stage.
    pub(crate) fn nodes(&self) -> impl ExactSizeIterator<Item = NodeId> + '_ {
        self.replicas.iter().map(|&(node, _)| node)
    }

    /// Returns the ready and the unready replicas, each with the time at which it entered service and the time until which
    /// callers consider it unready. The replicas that the autoscaler is removing are left out.
    pub(crate) fn in_service(&self) -> impl Iterator<Item = (NodeId, Time, Time)> + '_ {
        self.replicas.iter().filter_map(|&(node, stage)| match stage {
            _ if self.removals.contains_key(&node) => None,
            ReplicaStage::Ready { since, unready_until } => Some((node, since, unready_until)),
            ReplicaStage::Unready { since } => Some((node, since, Time::MAX)),
            _ => None,
        })
    }

    /// Whether the replica with this index is ready; `None` if it is not in service.
    pub(crate) fn readiness(&self, index: usize) -> Option<bool> {
        match self.replicas[index].1 {
            ReplicaStage::Ready { .. } => Some(true),
            ReplicaStage::Unready { .. } => Some(false),
            _ => None,
        }
    }

    /// Marks a replica that is in service as ready or unready. Returns whether its readiness changed.
    pub(crate) fn set_readiness(&mut self, index: usize, is_ready: bool, simulation: &mut Simulation) -> bool {
        let (now, stage) = (simulation.now(), &mut self.replicas[index].1);
        *stage = match (*stage, is_ready) {
            (ReplicaStage::Ready { since, .. }, false) => ReplicaStage::Unready { since },
            (ReplicaStage::Unready { since }, true) => {
                ReplicaStage::Ready { since, unready_until: now + self.callers_learn_after }
            }
            _ => return false,
        };
        simulation.set_unready(self.replicas[index].0, !is_ready);
        self.announce(simulation);
        simulation.schedule_token(now + self.callers_learn_after, class::CHECK, SCALE);
        true
    }

    pub(crate) fn stops(&self) -> &[(NodeId, Time)] {
        &self.stops
    }

    pub(crate) fn unready_counts(&self) -> &[(Time, u32)] {
        &self.unready_counts
    }

    pub(crate) fn ready_counts(&self) -> &[(Time, u32)] {
        &self.ready_counts
    }

    /// Makes the transitions and announcements that are due. Returns the indices of the replicas that have come into service.
    pub(crate) fn advance(&mut self, simulation: &mut Simulation) -> Vec<usize> {
        self.advance_removals(simulation);

        let (now, mut started) = (simulation.now(), Vec::new());
        for (index, (node, stage)) in self.replicas.iter_mut().enumerate() {
            match *stage {
                ReplicaStage::Starting { ready_at } if ready_at <= now => {
                    simulation.unpark(*node);
                    simulation.set_draining(*node, false);
                    *stage = enter_service(*node, self.is_probed, simulation);
                    started.push(index);
                }
                ReplicaStage::Spare if !simulation.is_parked(*node) => {
                    *stage = enter_service(*node, self.is_probed, simulation);
                    started.push(index);
                }
                _ if index >= self.regular && simulation.is_parked(*node) => *stage = ReplicaStage::Spare,
                ReplicaStage::Draining { stop_at } if stop_at <= now => {
                    self.stops.push((*node, now));
                    simulation.park(*node);
                    *stage = ReplicaStage::Parked;
                }
                _ => {}
            }
        }

        if !started.is_empty() || self.has_new_departures(simulation) {
            self.departed = self.nodes().filter(|&node| simulation.is_departing(node)).collect();
            self.announce(simulation);
        }
        while let Some((_, listed)) = self.announcements.front().filter(|(at, _)| *at <= now) {
            simulation.list_ready_replicas(&self.service, listed);
            self.announcements.pop_front();
        }
        started
    }

    /// Continues the terminations that are due, and parks the replicas whose processes have to stop.
    fn advance_removals(&mut self, simulation: &mut Simulation) {
        let now = simulation.now();
        for (node, stage) in &mut self.replicas {
            let Some(removal) = self.removals.get_mut(node).filter(|it| it.termination.next_check() <= now) else {
                continue;
            };
            if !removal.termination.advance(simulation) {
                simulation.schedule_token(removal.termination.next_check(), class::CHECK, SCALE);
                continue;
            }

            simulation.park(*node);
            simulation.set_departure(Departure::BY_AUTOSCALER, *node, None);
            simulation.schedule_token(now + self.callers_learn_after, class::CHECK, SCALE);

            *stage =
                removal.successor_at.map_or(ReplicaStage::Parked, |ready_at| ReplicaStage::Starting { ready_at });
            self.removals.remove(node);
            self.stops.push((*node, now));
        }
    }

    /// Schedules [`Self::advance`] if a rollout has started a spare, or has begun or ended the departure of a replica. The token comes after that of the
    /// prober, so a new process is never announced before it is marked as unready.
    pub(crate) fn notice_departures(&self, simulation: &mut Simulation) {
        let mut spares = self.replicas[self.regular..].iter();
        let has_new_spare = spares.any(|&(node, stage)| stage == ReplicaStage::Spare && !simulation.is_parked(node));
        if has_new_spare || self.has_new_departures(simulation) {
            simulation.schedule_token(simulation.now(), class::CHECK, SCALE);
            simulation.schedule_token(simulation.now() + self.callers_learn_after, class::CHECK, SCALE);
        }
    }

    fn has_new_departures(&self, simulation: &Simulation) -> bool {
        self.nodes().any(|node| simulation.is_departing(node) != self.departed.contains(node))
            || !self.fallback.iter().eq(self.needed_fallback(simulation).iter())
    }

    /// Returns the draining replicas that still serve, unless callers have another replica.
    fn needed_fallback(&self, simulation: &Simulation) -> NodeSet {
        let mut staying = self.in_service().filter(|&(node, ..)| !self.departed.contains(node));
        if staying.any(|(.., unready_until)| unready_until < Time::MAX || self.lists_all_if_none) {
            return NodeSet::default();
        }

        let ready = self.replicas.iter().filter(|(_, stage)| matches!(stage, ReplicaStage::Ready { .. }));
        ready.map(|&(node, _)| node).filter(|&node| simulation.is_up(node)).collect()
    }

    fn announce(&mut self, simulation: &Simulation) {
        let now = simulation.now();
        let staying: Vec<_> = self.in_service().filter(|&(node, ..)| !self.departed.contains(node)).collect();
        let all: NodeSet = staying.iter().map(|&(node, ..)| node).collect();
        let ready: NodeSet =
            staying.iter().filter(|&&(.., until)| until < Time::MAX).map(|&(node, ..)| node).collect();

        record_count(&mut self.ready_counts, now, ready.len());
        record_count(&mut self.unready_counts, now, all.len() - ready.len());

        self.fallback = self.needed_fallback(simulation);
        let mut listed = if ready.is_empty() && self.lists_all_if_none { all } else { ready };
        listed.extend(self.fallback.iter());
        self.listings.record(now + self.callers_learn_after, listed.clone());
        self.announcements.push_back((now + self.callers_learn_after, listed));
    }

    /// Starts more replicas, those with the lowest numbers first.
    pub(crate) fn add(&mut self, count: u32, simulation: &mut Simulation) {
        let ready_at = simulation.now() + self.ready_after;
        let stages = self.replicas.iter_mut().map(|(_, stage)| stage);
        let spare = stages.filter(|stage| matches!(stage, ReplicaStage::Parked | ReplicaStage::Draining { .. }));
        let mut missing = count as usize;
        for stage in spare.take(missing) {
            *stage = ReplicaStage::Starting { ready_at };
            missing -= 1;
        }

        // A termination cannot be taken back, so the next process of such a replica has to wait for its end.
        for removal in self.removals.values_mut().filter(|it| it.successor_at.is_none()).take(missing) {
            removal.successor_at = Some(ready_at);
        }

        simulation.schedule_token(ready_at, class::CHECK, SCALE);
        simulation.schedule_token(ready_at + self.callers_learn_after, class::CHECK, SCALE);
    }

    /// Removes replicas in the same order as Kubernetes: first starting replicas, then those that are unready, down or
    /// drained by a rollout, then the newest ones.
    pub(crate) fn remove(&mut self, count: u32, simulation: &mut Simulation) {
        let now = simulation.now();
        let stop_at = if self.drain.is_some() { now } else { now + self.callers_learn_after + DEFAULT_GRACE };
        let rank = |(index, &(node, stage)): (usize, &(NodeId, ReplicaStage))| match stage {
            _ if self.removals.contains_key(&node) => Some((3, self.removals[&node].successor_at?, index)),
            ReplicaStage::Starting { ready_at } => Some((2, ready_at, index)),
            ReplicaStage::Unready { since } => Some((1, since, index)),
            ReplicaStage::Ready { since, .. } => {
                let is_out = !simulation.is_responsive(node) || simulation.is_departing(node);
                Some((u8::from(is_out), since, index))
            }
            ReplicaStage::Parked | ReplicaStage::Spare | ReplicaStage::Draining { .. } => None,
        };
        let mut ranked: Vec<_> = self.replicas[..self.regular].iter().enumerate().filter_map(rank).collect();
        ranked.sort_unstable();

        for (.., index) in ranked.into_iter().rev().take(count as usize) {
            let (node, stage) = &mut self.replicas[index];
            if let Some(removal) = self.removals.get_mut(node) {
                removal.successor_at = None;
            } else if simulation.is_parked(*node) {
                *stage = ReplicaStage::Parked;
                simulation.set_draining(*node, true);
            } else if let Some(drain) = self.drain {
                let termination = Termination::begin(drain, *node, Departure::BY_AUTOSCALER, simulation);
                self.removals.insert(*node, Removal { termination, successor_at: None });
                self.departed.insert(*node);
            } else {
                *stage = ReplicaStage::Draining { stop_at };
                simulation.set_draining(*node, true);
            }
        }

        self.announce(simulation);
        simulation.schedule_token(stop_at, class::CHECK, SCALE);
        simulation.schedule_token(now + self.callers_learn_after, class::CHECK, SCALE);
    }
}

/// Returns the stage of a replica whose process has just started.
fn enter_service(node: NodeId, is_probed: bool, simulation: &mut Simulation) -> ReplicaStage {
    let since = simulation.now();
    simulation.set_unready(node, is_probed);
    if is_probed { ReplicaStage::Unready { since } } else { ReplicaStage::Ready { since, unready_until: Time::ZERO } }
}

/// Adds a step to a count. It replaces a change of the same instant, as when a restarted replica is ready until the prober has
/// noticed its new process.
fn record_count(counts: &mut Vec<(Time, u32)>, now: Time, count: usize) {
    counts.pop_if(|&mut (at, _)| at == now && at > Time::ZERO);
    counts.push((now, count as u32));
}

/// Formats the first few changes of a replica count as a list for a note.
pub(crate) fn changes_in_words(changes: &[(Time, u32)]) -> String {
    const LISTED: usize = 8;
    let mut parts: Vec<_> = changes.iter().take(LISTED).map(|(at, count)| format!("{count} from {at}")).collect();
    parts.extend((changes.len() > LISTED).then(|| format!("and {}", counted(changes.len() - LISTED, "more change"))));
    parts.join(", ")
}
