//! An observer of the commit order of entries: the order in which the requests of clients took effect.

use std::borrow::Cow;

use partita_host::{Breach, NodeId, Request, Watch};

use super::RaftNode;

/// The committed requests in log order. A retried operation appears once for each of its entries.
#[derive(Clone, Debug, Default)]
pub(super) struct LogOrder {
    /// The index of the last entry that is known to be committed.
    committed: u64,
    applied: Vec<Request>,
}

impl LogOrder {
    /// The first replica to learn that an entry is committed still has it in its log.
    #[cold]
    fn catch_up(&mut self, replica: &RaftNode) {
        while self.committed < replica.commit
            && let Some(entry) = replica.log.get(self.committed + 1)
        {
            self.committed += 1;
            self.applied.extend(entry.command.request());
        }
    }
}

impl Watch<RaftNode> for LogOrder {
    fn look(&mut self, _: NodeId, replica: &RaftNode) -> Vec<Breach> {
        if self.committed < replica.commit {
            self.catch_up(replica);
        }
        Vec::new()
    }

    fn applied(&self) -> Cow<'_, [Request]> {
        Cow::Borrowed(&self.applied)
    }

    fn boxed_clone(&self) -> Box<dyn Watch<RaftNode>> {
        Box::new(self.clone())
    }
}
