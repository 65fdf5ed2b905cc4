//! Parked replicas, which are not needed at the moment, and the callers that know the number of replicas.

use super::{Context, CrashKeeps, CrashSettings, FaultId, Node, NodeId, Simulation};

/// What keeps a replica down that is not needed. No fault has this number: theirs are hashes of names.
const PARKED: FaultId = FaultId(0);

impl Simulation {
    /// Stops a replica, or does not start it: it is not needed. Faults that choose replicas leave it out.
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

    /// Lets callers know only the first replicas of a service, up to this number.
    pub fn list(&mut self, service: &str, count: u32) {
        self.core.listed.insert(service.to_owned(), count);
    }

    /// How many replicas of a service callers know of, if there are others.
    #[must_use]
    pub fn listed(&self, service: &str) -> Option<usize> {
        self.core.listed.get(service).map(|&count| count as usize)
    }
}

impl<N: Node> Context<'_, N> {
    /// How many replicas of another service callers know of, if there are others: the first ones. See [`Simulation::list`].
    #[must_use]
    pub fn listed(&self, service: &str) -> Option<usize> {
        self.core.listed.get(service).map(|&count| count as usize)
    }
}
