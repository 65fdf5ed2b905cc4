//! Where an outdated answer came from, and why that node lacked a write.

use partita_kernel::{Span, Time};

use super::names::{NodeName, Owner};

#[derive(Clone, Debug)]
pub(crate) enum ReadCause {
    /// The ids of the two operations.
    MissedWrite {
        read: String,
        write: String,
    },
    Source(NodeName, SourceRole),
    /// The write sent this replica of a cache nothing. It may have told another replica.
    NotInvalidated(Option<NodeName>),
    /// The client that made the write calls the store directly.
    Bypassed {
        writer: Owner,
        cache: Owner,
        ttl: Option<Span>,
    },
    /// The cache stored an old value after the invalidation. `source` is the read that supplied the value.
    Refilled {
        invalidated: Time,
        filled: Time,
        source: Option<(NodeName, Time)>,
    },
    /// The only stores that got the write.
    OtherStores(Vec<Owner>),
    DisjointQuorums {
        service: Owner,
        reads: usize,
        writes: usize,
        copies: usize,
    },
}

/// The relation between the source of an outdated answer and the node that had acknowledged the write.
#[derive(Clone, Debug)]
pub(crate) enum SourceRole {
    Cache,
    /// No replica of the source's store had acknowledged the write. A queue in front of the store may have done so.
    Unwritten {
        queue: Option<Owner>,
    },
    /// The store had applied the write, and then an older one that this queue had acknowledged before it.
    Reverted {
        stored: Time,
        reverted: Time,
        queue: Owner,
    },
    DeposedLeader {
        epoch: u64,
        leader: NodeName,
        later_epoch: u64,
    },
    NewLeader {
        since: Time,
        former: NodeName,
    },
    Follower(NodeName),
    Writer,
    PeerOf(NodeName),
}
