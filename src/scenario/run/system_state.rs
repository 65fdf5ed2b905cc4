//! The state of all replicas at one instant, as they report it to the checks.

use std::sync::Arc;

use partita_check::LEADER;
use partita_host::{IdempotencyKey, Key, NodeId, NodeSet, Request, Simulation, Value};
use partita_kernel::Time;

use crate::model::indices::ServiceIndex;
use crate::model::scenario::Scenario;

/// The key, version and value of each object on a replica.
pub(crate) type Entries = Vec<(Key, u64, Value)>;

#[derive(Clone)]
pub(crate) struct SystemState {
    pub(crate) at: Time,
    /// The replicas of each service.
    services: Vec<Vec<ReplicaState>>,
    /// The services with a replica that is not [at rest](ReplicaState::is_at_rest). A healthy system has none.
    pub(crate) unsettled: Vec<ServiceIndex>,
}

#[derive(Clone, PartialEq, Eq)]
pub(crate) struct ReplicaState {
    pub(crate) node: NodeId,
    pub(crate) process: ProcessState,
    /// The epoch in which the replica leads, if it does.
    pub(crate) leads_in: Option<u64>,
    /// `None` if the replica hides its objects.
    pub(crate) entries: Option<Entries>,
    pub(crate) waits_for: Vec<String>,
    pub(crate) held: Vec<HeldRequest>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum ProcessState {
    Ready,
    /// The process exists, but it is still recovering or paused.
    NotReady,
    Down,
    /// An autoscaler does not need the replica.
    Parked,
    /// A permanent crash has taken the machine and its disk.
    Lost,
}

/// A request that a replica has acknowledged and not yet passed on: a message, a write behind a cache, or a hint.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct HeldRequest {
    /// The consumer group that still has to process the request.
    pub(crate) group: Option<Arc<str>>,
    pub(crate) key: Option<IdempotencyKey>,
    pub(crate) request: Request,
}

impl SystemState {
    /// Inspects all replicas, which changes nothing in the simulation. `lost` has the machines that crashed permanently.
    pub(crate) fn of(scenario: &Scenario, simulation: &Simulation, lost: &NodeSet) -> Self {
        let running = simulation.running_nodes();
        let mut state = Self { at: simulation.now(), services: Vec::new(), unsettled: Vec::new() };

        for service in scenario.service_indices() {
            let nodes = simulation.replicas(&scenario.service(service).name);
            let replicas: Vec<_> = nodes.map(|node| ReplicaState::of(node, simulation, &running, lost)).collect();
            if !replicas.iter().all(ReplicaState::is_at_rest) {
                state.unsettled.push(service);
            }
            state.services.push(replicas);
        }
        state
    }

    pub(crate) fn replicas(&self, service: impl Into<ServiceIndex>) -> &[ReplicaState] {
        &self.services[service.into().0]
    }

    /// Counts the requests that replicas have acknowledged and not yet passed on.
    pub(crate) fn backlog(&self) -> usize {
        self.services.iter().flatten().map(|replica| replica.held.len()).sum()
    }

    /// Whether the two states differ only in their time.
    pub(crate) fn is_same_as(&self, other: &Self) -> bool {
        self.services == other.services
    }

    pub(crate) fn has_same_objects_as(&self, other: &Self) -> bool {
        let mut pairs = self.services.iter().flatten().zip(other.services.iter().flatten());
        pairs.all(|(one, other)| one.entries == other.entries)
    }
}

impl ReplicaState {
    fn of(node: NodeId, simulation: &Simulation, running: &NodeSet, lost: &NodeSet) -> Self {
        let process = if simulation.is_ready(node) && running.contains(node) {
            ProcessState::Ready
        } else if simulation.is_up(node) {
            ProcessState::NotReady
        } else if lost.contains(node) {
            ProcessState::Lost
        } else if simulation.is_parked(node) {
            ProcessState::Parked
        } else {
            ProcessState::Down
        };

        let mut view = simulation.inspect(node);
        Self {
            node,
            process,
            leads_in: simulation.role(node).filter(|&(role, _)| role == LEADER).map(|(_, epoch)| epoch),
            entries: (!view.hides_objects).then(|| std::mem::take(&mut view.entries)),
            waits_for: std::mem::take(&mut view.waits_for),
            held: view.into_captured().map(|(group, key, request)| HeldRequest { group, key, request }).collect(),
        }
    }

    pub(crate) const fn is_up(&self) -> bool {
        matches!(self.process, ProcessState::Ready | ProcessState::NotReady)
    }

    /// Whether the replica is expected to serve again, and may then show more than it does now.
    pub(crate) const fn is_absent(&self) -> bool {
        matches!(self.process, ProcessState::NotReady | ProcessState::Down)
    }

    /// Whether the replica is intact and has nothing left to do.
    pub(crate) const fn is_at_rest(&self) -> bool {
        matches!(self.process, ProcessState::Ready | ProcessState::Parked)
            && self.waits_for.is_empty()
            && self.held.is_empty()
    }
}
