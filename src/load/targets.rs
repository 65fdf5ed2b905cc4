//! The replicas that a client may call.

use std::sync::Arc;

use partita_host::{Directory, NodeId};

/// The replicas of a client's service, and those of them that are listed.
#[derive(Clone, Debug)]
pub(super) struct ClientTargets {
    /// Never empty, like `listed`.
    pub(super) all: Arc<[NodeId]>,
    pub(super) listed: Arc<[NodeId]>,
    pub(super) directory: Directory,
    /// Replicas from this position on are not listed, whatever the directory says.
    pub(super) limit: usize,
    pub(super) prefer: Option<NodeId>,
}

impl ClientTargets {
    pub(super) fn new(all: Arc<[NodeId]>, prefer: Option<NodeId>) -> Self {
        Self { listed: Arc::clone(&all), limit: all.len(), all, directory: Directory::default(), prefer }
    }

    /// Applies a change of the directory or of the limit.
    pub(super) fn relist(&mut self) {
        let listed = self.all.iter().copied().take(self.limit).filter(|&replica| self.directory.is_listed(replica));
        let listed: Arc<[_]> = listed.collect();
        if listed != self.listed {
            self.listed = if listed.is_empty() { self.all[..1].into() } else { listed };
        }
    }

    /// The given replica, unless it is one of the service that is not listed.
    pub(super) fn if_listed(&self, replica: Option<NodeId>) -> Option<NodeId> {
        replica.filter(|replica| self.listed.len() == self.all.len() || self.listed.contains(replica))
    }

    /// The target of a session's first attempt.
    pub(super) fn first_of(&self, session: u32) -> NodeId {
        self.if_listed(self.prefer).unwrap_or_else(|| self.listed[session as usize % self.listed.len()])
    }
}
