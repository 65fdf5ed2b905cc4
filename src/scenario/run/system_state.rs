//! The state of all replicas at one instant, as they report it to the checks.

use std::cell::LazyCell;
use std::collections::BTreeMap;

use partita_check::LEADER;
use partita_host::{HeldRequest, Key, NodeId, NodeSet, Request, Simulation, Value};
use partita_kernel::Time;
use partita_store::{GROUP_MEMBER, LEASE_HOLDER};

use crate::model::indices::ServiceIndex;
use crate::model::object_scopes::is_write;
use crate::model::scenario::Scenario;

/// The key, version and value of each object on a replica.
pub(crate) type Entries = Vec<(Key, u64, Value)>;

/// For each object that was read again through a service, the values of the latest round with the replicas that gave them. There are
/// none if no read was answered.
pub(crate) type RepeatedAnswers = BTreeMap<(ServiceIndex, Key), Vec<(Option<NodeId>, Value)>>;

#[derive(Clone)]
pub(crate) struct SystemState {
    pub(crate) at: Time,
    /// The replicas of each service.
    services: Vec<Vec<ReplicaState>>,
    /// The services with a replica that is not [at rest](ReplicaState::is_at_rest). A healthy system has none.
    pub(crate) unsettled: Vec<ServiceIndex>,
    pub(crate) repeated_answers: RepeatedAnswers,
}

#[derive(Clone, PartialEq, Eq)]
pub(crate) struct ReplicaState {
    pub(crate) node: NodeId,
    pub(crate) process: ProcessState,
    /// The epoch in which the replica leads, if it does.
    pub(crate) leads_in: Option<u64>,
    /// The epoch of its last role, even if it is down.
    pub(crate) last_epoch: u64,
    /// `None` if the replica hides its objects.
    pub(crate) entries: Option<Entries>,
    pub(crate) waits_for: Vec<String>,
    /// The acknowledged requests: messages, writes behind a cache, and hints.
    pub(crate) held: Vec<HeldRequest>,
    /// The unacknowledged requests that may still cause a write, and that the replica has or is about to get.
    pub(crate) in_progress: Vec<HeldRequest>,
    /// The number of unacknowledged requests of any kind, without polls and probes.
    pub(crate) open_requests: usize,
    /// The leases and group memberships that the replica knows of, as the facts of its view.
    pub(crate) grants: Vec<(&'static str, String)>,
    /// The values in the memory of a cache.
    pub(crate) copies: Vec<CachedCopy>,
}

#[derive(Clone, PartialEq, Eq)]
pub(crate) struct CachedCopy {
    pub(crate) key: Key,
    pub(crate) value: Value,
    /// The reading of the replica's monotonic clock at which the value expires.
    pub(crate) expiry: Time,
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

impl SystemState {
    /// Inspects all replicas, which changes nothing in the simulation. `lost` has the machines that crashed permanently.
    pub(crate) fn of(scenario: &Scenario, simulation: &Simulation, lost: &NodeSet) -> Self {
        let running = simulation.running_nodes();
        let epochs: BTreeMap<_, _> = simulation.roles().iter().map(|taken| (taken.node, taken.epoch)).collect();
        let mut in_progress = requests_in_progress(simulation);
        let mut state = Self {
            at: simulation.now(),
            services: Vec::new(),
            unsettled: Vec::new(),
            repeated_answers: BTreeMap::new(),
        };

        for service in scenario.service_indices() {
            let nodes = simulation.replicas(&scenario.service(service).name);
            let mut replicas: Vec<_> = nodes.map(|node| ReplicaState::of(node, simulation, &running, lost)).collect();
            let writes_for_reads = LazyCell::new(|| scenario.writes_for_reads(service.0));
            for replica in &mut replicas {
                replica.last_epoch = epochs.get(&replica.node).copied().unwrap_or_default();
                replica.in_progress = in_progress.remove(&replica.node).unwrap_or_default();

                // A user's node may poll with requests of its own, and only a built-in kind is known not to.
                let is_custom = |held: &HeldRequest| matches!(held.request, Request::Custom { .. });
                if !scenario.service(service).what.declaration().traces_writes {
                    replica.in_progress.retain(|held| !is_custom(held));
                }
                replica.open_requests = replica.in_progress.len();
                replica.in_progress.retain(|held| !is_custom(held) && (!held.request.is_read() || *writes_for_reads));
            }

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

    /// Whether the two states differ only in their time.
    pub(crate) fn is_same_as(&self, other: &Self) -> bool {
        self.services == other.services
    }

    /// Whether each replica of a service has the same objects in both states.
    pub(crate) fn has_same_objects_at(&self, service: ServiceIndex, other: &Self) -> bool {
        self.replicas(service).iter().zip(other.replicas(service)).all(|(one, other)| one.entries == other.entries)
    }

    pub(crate) fn has_same_objects_as(&self, other: &Self) -> bool {
        (0..self.services.len()).all(|service| self.has_same_objects_at(ServiceIndex(service), other))
    }
}

/// Returns the requests in progress at each node. It leaves out polls, probes and the upkeep of locks and caches, which never end.
fn requests_in_progress(simulation: &Simulation) -> BTreeMap<NodeId, Vec<HeldRequest>> {
    let mut requests = BTreeMap::<_, Vec<_>>::new();
    for (node, request, terms) in simulation.unfinished_requests() {
        let is_operation = request.is_read()
            || is_write(request)
            || matches!(request, Request::Undo { .. } | Request::Enqueue { .. } | Request::Custom { .. });
        if is_operation && request.key() != Some(Key::PROBE) {
            requests.entry(node).or_default().push(HeldRequest {
                group: None,
                key: terms.idempotency,
                request: request.clone(),
            });
        }
    }
    requests
}

impl CachedCopy {
    fn of(fill: Request) -> Option<Self> {
        let Request::Fill { key, value: Some(value), lease } = fill else { return None };
        Some(Self { key, value, expiry: Time::from_nanos(lease.unsigned_abs()) })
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
        let mut grants = std::mem::take(&mut view.facts);
        grants.retain(|(name, _)| [GROUP_MEMBER, LEASE_HOLDER].contains(name));
        let copies = view.captured.extract_if(.., |held| {
            matches!(held, HeldRequest { group: None, key: None, request: Request::Fill { .. } })
        });

        Self {
            node,
            process,
            leads_in: simulation.role(node).filter(|&(role, _)| role == LEADER).map(|(_, epoch)| epoch),
            last_epoch: 0,
            in_progress: Vec::new(),
            open_requests: 0,
            grants,
            copies: copies.filter_map(|held| CachedCopy::of(held.request)).collect(),
            entries: (!view.hides_objects).then(|| std::mem::take(&mut view.entries)),
            waits_for: std::mem::take(&mut view.waits_for),
            held: view.captured,
        }
    }

    pub(crate) const fn is_up(&self) -> bool {
        matches!(self.process, ProcessState::Ready | ProcessState::NotReady)
    }

    /// Whether the replica is expected to serve again, and may then show more than it does now.
    pub(crate) const fn is_absent(&self) -> bool {
        matches!(self.process, ProcessState::NotReady | ProcessState::Down)
    }

    /// A queue with messages always waits for its workers. That excuses only these messages, which it lists.
    pub(crate) const fn is_waiting(&self) -> bool {
        self.is_absent() || !self.waits_for.is_empty() && self.held.is_empty()
    }

    /// Whether the replica is intact and has nothing left to do.
    pub(crate) const fn is_at_rest(&self) -> bool {
        matches!(self.process, ProcessState::Ready | ProcessState::Parked)
            && self.waits_for.is_empty()
            && self.held.is_empty()
            && self.in_progress.is_empty()
    }
}
