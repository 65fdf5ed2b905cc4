//! The graceful shutdown of a replica by a rollout or an autoscaler, modelled on the termination of a pod in Kubernetes.

use partita_host::{Departure, FaultId, NodeId, Simulation};
use partita_kernel::{Span, Time};

/// The interval at which a closed replica is checked for remaining work.
const WORK_CHECK: Span = Span::from_millis(100);

/// How a replica is drained before its process stops. Both times count from the start of its termination.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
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

/// The shutdown of one replica. Once it has begun, it ends only with the process.
#[derive(Clone, Copy, Debug)]
pub struct Termination {
    pub(super) node: NodeId,
    fault: FaultId,
    closes_at: Time,
    killed_at: Time,
    next_check: Time,
}

impl Termination {
    /// Announces that a replica leaves. The first check is due at once.
    pub fn begin(drain: Drain, node: NodeId, fault: FaultId, simulation: &mut Simulation) -> Self {
        let now = simulation.now();
        simulation.set_departure(fault, node, Some(Departure::Announced));
        Self { node, fault, closes_at: now + drain.delay, killed_at: now + drain.grace, next_check: now }
    }

    /// Returns when [`Self::advance`] is due.
    pub const fn next_check(&self) -> Time {
        self.next_check
    }

    /// Closes the replica after the delay. Returns whether the caller has to stop the process now.
    pub fn advance(&mut self, simulation: &mut Simulation) -> bool {
        let now = simulation.now();
        debug_assert_eq!(now, self.next_check);
        self.next_check = if now < self.closes_at { self.closes_at } else { self.killed_at.min(now + WORK_CHECK) };

        if now == self.closes_at {
            simulation.set_departure(self.fault, self.node, Some(Departure::Closed));
        }
        now >= self.killed_at || now > self.closes_at && simulation.has_drained(self.node)
    }
}
