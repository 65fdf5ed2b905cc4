//! The balancers of a service with shards. Each shard has its own leader, turns and ejections.

use partita_host::{Directory, NodeId, Request};

use super::Balancer;

/// One balancer for each shard of a service, or a single one.
#[derive(Clone, Debug)]
pub(crate) struct ShardBalancers {
    /// Never empty.
    each: Vec<Balancer>,
    directory: Directory,
    is_split: bool,
}

impl ShardBalancers {
    pub(crate) fn new(whole: Balancer) -> Self {
        Self { each: vec![whole], directory: Directory::default(), is_split: false }
    }

    /// Updates the balancers from the current directory, which also tells whether the service has shards.
    pub(crate) fn refresh(&mut self, directory: &Directory) {
        if self.directory == *directory {
            return;
        }
        self.directory = directory.clone();
        if let Some(shards) = directory.shards(self.service()).filter(|_| !self.is_split) {
            self.each = shards.replicas().map(|replicas| self.each[0].for_replicas(replicas)).collect();
            self.is_split = true;
        }
        self.each.iter_mut().for_each(|balancer| balancer.refresh(directory));
    }

    /// Returns the first replica, which stands for the service.
    pub(crate) fn service(&self) -> NodeId {
        self.each[0].service()
    }

    /// Returns the balancer that is asked about the service as a whole.
    pub(crate) fn first(&self) -> &Balancer {
        &self.each[0]
    }

    pub(crate) fn is_departing(&self, replica: NodeId) -> bool {
        self.directory.is_departing(replica)
    }

    pub(crate) fn shard_for(&self, request: &Request) -> usize {
        self.directory.shards(self.service()).map_or(0, |shards| shards.shard_for(request) as usize)
    }

    pub(crate) fn of(&mut self, shard: usize) -> &mut Balancer {
        &mut self.each[shard]
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &Balancer> {
        self.each.iter()
    }

    pub(crate) fn iter_mut(&mut self) -> impl Iterator<Item = &mut Balancer> {
        self.each.iter_mut()
    }
}
