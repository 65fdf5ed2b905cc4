//! The life cycle of the replicas of a service that scales: parked, starting, ready, draining, and parked again.
//!
//! A crash is separate from it: a replica that has crashed stays ready, and callers go on asking it. Callers know the replicas that were
//! ready `callers_learn_after` ago.

use std::collections::VecDeque;

use partita_host::{NodeId, NodeSet, Simulation, class};
use partita_kernel::{Span, Time};

use crate::fields::scale::ScaleSpec;

/// The token that wakes the services that scale.
pub(crate) const SCALE: u64 = 16;

/// How long a draining replica runs at least after callers have learnt of its removal, and how often it is looked at from then on
/// until it has finished its work.
const LEAST_DRAIN: Span = Span::from_secs(30);
const DRAIN_CHECK: Span = Span::from_secs(1);

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum ReplicaStage {
    Parked,
    /// A replica that was still draining keeps its process.
    Starting {
        ready_at: Time,
    },
    Ready {
        since: Time,
    },
    Draining {
        check_at: Time,
    },
}

/// The replicas of one service.
#[derive(Clone)]
pub(crate) struct ReplicaSet {
    service: String,
    replicas: Vec<(NodeId, ReplicaStage)>,
    ready_after: Span,
    callers_learn_after: Span,
    /// The lists that callers are still to learn, each with its time.
    announcements: VecDeque<(Time, NodeSet)>,
    /// The number of ready replicas after each change.
    ready_counts: Vec<(Time, u32)>,
}

impl ReplicaSet {
    /// The first `min` replicas are ready, and the others are parked.
    pub(crate) fn new(service: &str, settings: &ScaleSpec, simulation: &mut Simulation) -> Self {
        let stage = |index| {
            if index < settings.min { ReplicaStage::Ready { since: Time::ZERO } } else { ReplicaStage::Parked }
        };
        let replicas: Vec<_> = simulation.replicas(service).zip((0..).map(stage)).collect();
        replicas.iter().skip(settings.min as usize).for_each(|&(node, _)| simulation.park(node));
        simulation.list(service, settings.min);
        let ScaleSpec { ready_after, callers_learn_after, .. } = *settings;
        Self {
            service: service.to_owned(),
            replicas,
            ready_after,
            callers_learn_after,
            announcements: VecDeque::new(),
            ready_counts: vec![(Time::ZERO, settings.min)],
        }
    }

    /// All replicas, whatever their stage.
    pub(crate) fn nodes(&self) -> impl ExactSizeIterator<Item = NodeId> + '_ {
        self.replicas.iter().map(|&(node, _)| node)
    }

    /// The ready replicas, each with the time since which it is ready.
    pub(crate) fn ready(&self) -> impl Iterator<Item = (NodeId, Time)> + '_ {
        self.replicas.iter().filter_map(|&(node, stage)| match stage {
            ReplicaStage::Ready { since } => Some((node, since)),
            _ => None,
        })
    }

    pub(crate) fn ready_counts(&self) -> &[(Time, u32)] {
        &self.ready_counts
    }

    /// Makes the transitions and announcements that are due.
    pub(crate) fn advance(&mut self, simulation: &mut Simulation) {
        let (now, mut has_grown) = (simulation.now(), false);
        for (node, stage) in &mut self.replicas {
            match *stage {
                ReplicaStage::Starting { ready_at } if ready_at <= now => {
                    simulation.unpark(*node);
                    simulation.set_draining(*node, false);
                    (*stage, has_grown) = (ReplicaStage::Ready { since: now }, true);
                }
                ReplicaStage::Draining { check_at } if check_at <= now && simulation.has_work_in_progress(*node) => {
                    *stage = ReplicaStage::Draining { check_at: now + DRAIN_CHECK };
                    simulation.schedule_token(now + DRAIN_CHECK, class::CHECK, SCALE);
                }
                ReplicaStage::Draining { check_at } if check_at <= now => {
                    simulation.park(*node);
                    *stage = ReplicaStage::Parked;
                }
                _ => {}
            }
        }
        if has_grown {
            self.announce(now);
        }
        while let Some((_, listed)) = self.announcements.front().filter(|(at, _)| *at <= now) {
            simulation.list_replicas(&self.service, listed);
            self.announcements.pop_front();
        }
    }

    fn announce(&mut self, now: Time) {
        self.ready_counts.push((now, self.ready().count() as u32));
        let ready = self.ready().map(|(node, _)| node).collect();
        self.announcements.push_back((now + self.callers_learn_after, ready));
    }

    /// Starts more replicas, those with the lowest numbers first.
    pub(crate) fn add(&mut self, count: u32, simulation: &mut Simulation) {
        let ready_at = simulation.now() + self.ready_after;
        let stages = self.replicas.iter_mut().map(|(_, stage)| stage);
        let spare = stages.filter(|stage| matches!(stage, ReplicaStage::Parked | ReplicaStage::Draining { .. }));
        spare.take(count as usize).for_each(|stage| *stage = ReplicaStage::Starting { ready_at });
        simulation.schedule_token(ready_at, class::CHECK, SCALE);
        simulation.schedule_token(ready_at + self.callers_learn_after, class::CHECK, SCALE);
    }

    /// Removes replicas in the order of Kubernetes: those that still start, then those that are down, then the newest.
    pub(crate) fn remove(&mut self, count: u32, simulation: &mut Simulation) {
        let now = simulation.now();
        let check_at = now + self.callers_learn_after + LEAST_DRAIN;
        let rank = |(index, &(node, stage)): (usize, &(NodeId, ReplicaStage))| match stage {
            ReplicaStage::Starting { ready_at } => Some((2, ready_at, index)),
            ReplicaStage::Ready { since } => Some((u8::from(!simulation.is_responsive(node)), since, index)),
            ReplicaStage::Parked | ReplicaStage::Draining { .. } => None,
        };
        let mut ranked: Vec<_> = self.replicas.iter().enumerate().filter_map(rank).collect();
        ranked.sort_unstable();
        for (.., index) in ranked.into_iter().rev().take(count as usize) {
            let (node, stage) = &mut self.replicas[index];
            *stage =
                if simulation.is_parked(*node) { ReplicaStage::Parked } else { ReplicaStage::Draining { check_at } };
            simulation.set_draining(*node, true);
        }
        self.announce(now);
        simulation.schedule_token(check_at, class::CHECK, SCALE);
        simulation.schedule_token(now + self.callers_learn_after, class::CHECK, SCALE);
    }
}
