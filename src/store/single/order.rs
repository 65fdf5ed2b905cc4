//! An observer of the order in which requests took effect: the order of their records in the log.

use std::borrow::Cow;

use partita_host::{Breach, NodeId, Request, Watch};

use super::SingleNode;

/// The requests in the log. Records that a crash or a disk failure removed are dropped. If they had been acknowledged, the order
/// cannot explain the clients' history.
#[derive(Clone, Debug, Default)]
pub(super) struct WriteOrder {
    /// The request of each record, starting with record 1.
    requests: Vec<Request>,
    /// How many of them are accepted.
    accepted: usize,
}

impl Watch<SingleNode> for WriteOrder {
    fn look(&mut self, _: NodeId, replica: &SingleNode) -> Vec<Breach> {
        let log = &replica.log;
        // Until recovery ends, it is unknown which records have survived.
        if log.waits_for().is_none() {
            let length = |number: u64| usize::try_from(number).unwrap_or(usize::MAX);
            self.accepted = length(log.accepted());
            self.requests.truncate(length(log.last()));
            let known = self.requests.len().saturating_sub(self.accepted);
            self.requests.extend(log.pending().skip(known).map(|(_, change)| change.request()));
        }
        Vec::new()
    }

    fn applied(&self) -> Cow<'_, [Request]> {
        Cow::Borrowed(&self.requests[..self.accepted.min(self.requests.len())])
    }

    fn boxed_clone(&self) -> Box<dyn Watch<SingleNode>> {
        Box::new(self.clone())
    }
}
