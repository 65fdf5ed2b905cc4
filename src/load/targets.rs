//! The replicas that a client may call.

use std::sync::Arc;

use partita_call::{Driver, Policy};
use partita_host::{Directory, NodeId, Request};

/// The replicas of a client's service, and those of them that are listed.
#[derive(Clone, Debug)]
pub(super) struct ClientTargets {
    /// Never empty.
    pub(super) all: Arc<[NodeId]>,
    /// The listed replicas of each shard, or of the whole service. No list is empty.
    listed: Vec<Arc<[NodeId]>>,
    pub(super) directory: Directory,
    pub(super) prefer: Option<NodeId>,
}

impl ClientTargets {
    pub(super) fn new(all: Arc<[NodeId]>, prefer: Option<NodeId>) -> Self {
        Self { listed: vec![Arc::clone(&all)], all, directory: Directory::default(), prefer }
    }

    /// Applies a change of the directory.
    pub(super) fn relist(&mut self) {
        if let Some(shards) = self.directory.shards(self.all[0]) {
            // Only the witnesses of a store are not listed.
            let listed =
                |all: Arc<[NodeId]>| all.iter().copied().filter(|&it| self.directory.is_listed(it)).collect();
            self.listed = shards.replicas().map(listed).collect();
            return;
        }
        let listed = self.all.iter().copied().filter(|&replica| self.directory.is_listed(replica));
        let listed: Arc<[_]> = listed.collect();
        if listed != self.listed[0] {
            self.listed[0] = if listed.is_empty() { self.all[..1].into() } else { listed };
        }
    }

    /// Returns the shard that serves a request; 0 without shards.
    pub(super) fn shard_for(&self, request: &Request) -> usize {
        self.directory.shards(self.all[0]).map_or(0, |shards| shards.shard_for(request) as usize)
    }

    pub(super) fn listed(&self, shard: usize) -> &Arc<[NodeId]> {
        &self.listed[shard]
    }

    /// Returns the given replica, unless it is not listed for this shard.
    pub(super) fn if_listed(&self, shard: usize, replica: Option<NodeId>) -> Option<NodeId> {
        let listed = &self.listed[shard];
        replica.filter(|replica| listed.len() == self.all.len() || listed.contains(replica))
    }

    /// The target of a session's first attempt at a shard.
    pub(super) fn first_of(&self, shard: usize, session: u32) -> NodeId {
        let listed = &self.listed[shard];
        self.if_listed(shard, self.prefer).unwrap_or_else(|| listed[session as usize % listed.len()])
    }

    /// Returns a new connection of a session to a shard.
    pub(super) fn connect(&self, shard: usize, session: u32, policy: Policy) -> Driver {
        Driver::new(self.first_of(shard, session), Arc::clone(&self.listed[shard]), policy)
    }
}
