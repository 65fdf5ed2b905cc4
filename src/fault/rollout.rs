//! The policy of a rollout, and the replicas that its timetable does not name: its spares, and those of an autoscaler.
//!
//! With `max_surge`, Kubernetes starts a new pod before it stops an old one. Here a spare replica starts first, and stands in until all
//! others have had their turn. Until then the service has the same replicas of each version as in Kubernetes, and afterwards each
//! node has its name back. Kubernetes has finished when the last old process stops. So the last replica starts again without its usual
//! delay, and the spare then leaves without any harm.
//!
//! The spare cannot stay, because faults, links and clients name replicas such as `api-0`.

use partita_host::{Departure, FaultId, NodeId, Simulation};
use partita_kernel::{Span, Time};

use super::{Drain, NodeEffect};

/// The interval at which a rollout looks whether a replica is ready, or whether a spare is free or idle.
pub(super) const READINESS_CHECK: Span = Span::from_millis(100);

/// A spare that callers still need, or whose work never ends, is stopped after this time.
const LONGEST_DEPARTURE: Span = Span::from_secs(600);

/// How a rolling fault replaces the replicas of a service.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Rollout {
    /// How each replica is shut down; `None` kills it at once.
    pub drain: Option<Drain>,
    /// Whether the next turn waits until the restarted replica is ready.
    pub waits_for_ready: bool,
    /// The number of spares that start first, and of the turns at a time.
    pub max_surge: usize,
    /// With `max_surge`, all spares of the service. They are parked unless a rollout uses them.
    pub spares: Vec<NodeId>,
    /// With `max_surge`, the time until callers learn that a replica has gone. The last ones stay down only for that long.
    pub callers_learn_after: Span,
}

impl Rollout {
    /// Returns the time by which the policy lengthens a timetable with this many rounds if the service is idle.
    pub(super) fn shortest_delay(&self, rounds: u64, turn: Span) -> Span {
        let draining = self.drain.map_or(Span::ZERO, Drain::shortest).times(rounds);
        if self.max_surge == 0 { draining } else { draining + turn + READINESS_CHECK.times(rounds + 1) }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum SpareStage {
    /// The spares of an earlier rollout are still leaving.
    Occupied {
        check_at: Time,
    },
    Starting {
        started_at: Time,
    },
    /// The processes run, but the timetable waits until they are ready.
    Unready,
    Serving,
    Leaving {
        check_at: Time,
        stopped_by: Time,
    },
    Parked,
}

/// The spares of one rollout.
#[derive(Clone, Debug)]
pub(super) struct Spares {
    pub(super) nodes: Vec<NodeId>,
    pub(super) stage: SpareStage,
}

impl Spares {
    pub(super) const fn new(nodes: Vec<NodeId>, now: Time) -> Self {
        let stage = if nodes.is_empty() { SpareStage::Parked } else { SpareStage::Occupied { check_at: now } };
        Self { nodes, stage }
    }

    /// Returns when [`Self::advance`] is due.
    pub(super) const fn next(&self) -> Option<Time> {
        match self.stage {
            SpareStage::Occupied { check_at } | SpareStage::Leaving { check_at, .. } => Some(check_at),
            SpareStage::Starting { started_at } => Some(started_at),
            SpareStage::Unready | SpareStage::Serving | SpareStage::Parked => None,
        }
    }

    /// Takes the step that is due, if there is one. A process needs `down` to start. Returns whether the processes have just started.
    pub(super) fn advance(
        &mut self,
        fault: FaultId,
        what: NodeEffect,
        down: Span,
        simulation: &mut Simulation,
    ) -> bool {
        let now = simulation.now();
        if self.next().is_none_or(|due| now < due) {
            return false;
        }

        self.stage = match self.stage {
            SpareStage::Occupied { .. } if self.nodes.iter().all(|&node| simulation.is_parked(node)) => {
                SpareStage::Starting { started_at: now + down }
            }
            SpareStage::Occupied { .. } => SpareStage::Occupied { check_at: now + READINESS_CHECK },
            SpareStage::Starting { .. } => {
                self.start(fault, what, simulation);
                SpareStage::Unready
            }
            SpareStage::Leaving { stopped_by, .. } => {
                self.nodes.retain(|&node| !stop_if_idle(fault, node, now >= stopped_by, simulation));
                match self.nodes.is_empty() {
                    true => SpareStage::Parked,
                    false => SpareStage::Leaving { check_at: now + READINESS_CHECK, stopped_by },
                }
            }
            SpareStage::Unready | SpareStage::Serving | SpareStage::Parked => unreachable!("no step is due"),
        };
        self.stage == SpareStage::Unready
    }

    fn start(&self, fault: FaultId, what: NodeEffect, simulation: &mut Simulation) {
        for &node in &self.nodes {
            if let NodeEffect::Upgrade { settings, .. } = what {
                simulation.change_settings(fault, node, settings);
            }
            simulation.set_draining(node, false);
            simulation.unpark(node);
        }
    }

    /// Starts no further process, but leaves the running ones in service.
    pub(super) const fn halt(&mut self) {
        self.stage = match self.stage {
            SpareStage::Occupied { .. } | SpareStage::Starting { .. } => SpareStage::Parked,
            SpareStage::Unready => SpareStage::Serving,
            stage => stage,
        };
    }

    /// Takes the running spares out of service. Their next processes have the settings of the other parked replicas.
    pub(super) fn dismiss(&mut self, fault: FaultId, simulation: &mut Simulation) {
        self.halt();
        if self.stage != SpareStage::Serving {
            return;
        }

        for &node in &self.nodes {
            simulation.restore_settings(fault, node);
            simulation.set_departure(fault, node, Some(Departure::Announced));
            simulation.set_draining(node, true);
        }
        let now = simulation.now();
        self.stage = SpareStage::Leaving { check_at: now + READINESS_CHECK, stopped_by: now + LONGEST_DEPARTURE };
    }
}

/// Parks a leaving spare once its callers have learnt that, and it has finished its work. Returns whether it is parked.
fn stop_if_idle(fault: FaultId, node: NodeId, is_overdue: bool, simulation: &mut Simulation) -> bool {
    let is_needed = simulation.client_directory().is_listed(node)
        || simulation.has_work_in_progress(node)
        || !simulation.has_drained(node);
    if is_needed && !is_overdue {
        return false;
    }

    simulation.park(node);
    simulation.set_departure(fault, node, None);
    true
}
