//! The host's part in the life cycle of a replica: parked replicas, which are not needed at the moment, and draining ones.

use crate::{Context, CrashKeeps, CrashSettings, FaultId, Node, NodeId, REQUESTS, Simulation};

/// The pseudo-fault that keeps a parked replica down. Real faults have hashes of their names as ids.
const PARKED: FaultId = FaultId(0);

impl Simulation {
    /// Stops a replica that is not needed, or keeps it from starting, as an autoscaler does. Faults do not select it.
    pub fn park(&mut self, node: NodeId) {
        self.crash(PARKED, node, CrashSettings { silent: false, keeps: CrashKeeps::Everything });
    }

    /// Starts a replica that was [parked](Self::park).
    pub fn unpark(&mut self, node: NodeId) {
        self.restart(PARKED, node);
    }

    /// Whether a replica is parked.
    #[must_use]
    pub fn is_parked(&self, node: NodeId) -> bool {
        self.core.parts[node.0 as usize].crashes.iter().any(|kept| kept.fault == PARKED)
    }

    /// The replicas of a service that are not parked.
    pub fn present(&self, service: &str) -> impl Iterator<Item = NodeId> + '_ {
        self.replicas(service).filter(|&node| !self.is_parked(node))
    }

    /// Begins or ends the draining of a replica: see [`Context::is_draining`].
    #[doc(hidden)]
    pub fn set_draining(&mut self, node: NodeId, is_draining: bool) {
        self.core.part(node).is_draining = is_draining;
    }

    /// Whether a replica has requests or messages in progress, or a request is on its way to it.
    #[doc(hidden)]
    #[must_use]
    pub fn has_work_in_progress(&self, node: NodeId) -> bool {
        self.is_up(node)
            && (self.gauge_level(node, REQUESTS) > Some(0)
                || self.core.calls.ends().any(|(_, _, callee)| callee == node))
    }
}

impl<N: Node> Context<'_, N> {
    /// Whether the autoscaler is removing a replica. That replica finishes its work, and should take no more from a queue.
    #[must_use]
    pub fn is_draining(&self, replica: NodeId) -> bool {
        self.core.parts[replica.0 as usize].is_draining
    }
}
