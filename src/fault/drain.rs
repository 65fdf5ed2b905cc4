//! The graceful shutdown of replicas in a rolling fault, modelled on the termination of a pod in Kubernetes.

use partita_host::{Departure, FaultId, NodeId, Simulation};
use partita_kernel::{Span, Time};

/// The interval at which a rollout looks whether a replica has finished its work.
const WORK_CHECK: Span = Span::from_millis(100);

/// How a rolling fault drains each replica before it stops the process. Both times count from the start of the turn.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[expect(clippy::exhaustive_structs, reason = "hidden from users")]
pub struct Drain {
    /// How long the replica goes on accepting work.
    pub delay: Span,
    /// When the process is killed even if it still has work; at least `delay`.
    pub grace: Span,
}

impl Drain {
    /// Returns how long the draining of an idle replica takes.
    pub(super) fn shortest(self) -> Span {
        (self.delay + WORK_CHECK).min(self.grace)
    }
}

/// The replicas that a fault is draining. Their turns began together, because no turn begins while a replica drains.
#[derive(Clone, Debug)]
pub(super) struct DrainingReplicas {
    drain: Drain,
    nodes: Vec<NodeId>,
    since: Time,
    next_check: Time,
}

impl DrainingReplicas {
    pub(super) const fn new(drain: Drain) -> Self {
        Self { drain, nodes: Vec::new(), since: Time::ZERO, next_check: Time::ZERO }
    }

    /// Announces that a replica leaves.
    pub(super) fn add(&mut self, node: NodeId, fault: FaultId, simulation: &mut Simulation) {
        debug_assert!(self.nodes.is_empty() || self.since == simulation.now());
        self.nodes.push(node);
        self.since = simulation.now();
        self.next_check = self.since;
        simulation.set_departure(fault, node, Some(Departure::Announced));
    }

    /// Returns when [`Self::advance`] is due, unless no replica drains.
    pub(super) fn next_check(&self) -> Option<Time> {
        (!self.nodes.is_empty()).then_some(self.next_check)
    }

    /// Closes the replicas after the delay. Removes and returns the replicas whose processes have to stop now.
    pub(super) fn advance(&mut self, fault: FaultId, simulation: &mut Simulation) -> Vec<NodeId> {
        let now = simulation.now();
        let closes_at = self.since + self.drain.delay;
        let killed_at = self.since + self.drain.grace;
        self.next_check = if now < closes_at { closes_at } else { killed_at.min(now + WORK_CHECK) };

        if now == closes_at {
            self.nodes.iter().for_each(|&node| simulation.set_departure(fault, node, Some(Departure::Closed)));
        }
        let stops = |node: &mut NodeId| now >= killed_at || now > closes_at && simulation.has_drained(*node);
        self.nodes.extract_if(.., stops).collect()
    }

    /// Returns the replicas to service without a restart.
    pub(super) fn cancel(&mut self, fault: FaultId, simulation: &mut Simulation) {
        self.nodes.drain(..).for_each(|node| simulation.set_departure(fault, node, None));
    }
}
