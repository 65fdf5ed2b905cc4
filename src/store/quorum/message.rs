//! The messages between the replicas of a quorum store.

use partita_host::{Key, Message, NodeId};

use super::merkle::{Leaf, TreeNode};
use super::version::{VersionClock, Versions};

/// A message of the protocol.
#[derive(Clone, Hash, Debug)]
pub enum QuorumMessage {
    /// Asks a replica for its versions of an object.
    Query {
        /// The coordinator's number for the operation.
        operation: u64,
        /// The object.
        key: Key,
    },
    /// The answer to a query.
    Found {
        /// The operation that asked.
        operation: u64,
        /// The replica's durable versions, including its hints.
        versions: Versions,
    },
    /// Tells a replica to merge these versions into its own.
    Store {
        /// The reason for the message, which the acknowledgement repeats.
        errand: Errand,
        /// The object.
        key: Key,
        /// The replica that should store the versions. Any other receiver keeps them as a hint.
        owner: NodeId,
        /// The versions to store.
        versions: Versions,
    },
    /// Acknowledges that the replica durably holds the versions of a `Store`, or newer ones.
    Stored {
        /// The reason that the `Store` gave.
        errand: Errand,
        /// The owner that the `Store` named.
        owner: NodeId,
    },
    /// Some nodes of the sender's Merkle tree over the objects that sender and receiver share.
    Compare {
        /// The level of the nodes; the root is on level 0.
        level: u32,
        /// The root, or the children of the nodes that differed one level higher.
        nodes: Vec<TreeNode>,
    },
    /// Objects that the sender holds, for the receiver to merge.
    Offer {
        /// The leaves of the tree for which `objects` is complete.
        leaves: Vec<Leaf>,
        /// The objects, in ascending order of keys.
        objects: Vec<(Key, Versions)>,
    },
}

/// The reason for a `Store`. It matches the acknowledgement to the request.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Errand {
    /// A client's write, with the coordinator's number for it.
    Operation(u64),
    /// Read repair of a stale replica.
    Repair,
    /// A hinted handoff, with its number.
    HandOff(u64),
}

impl Message for QuorumMessage {
    fn kind(&self) -> &'static str {
        match self {
            Self::Query { .. } => "query",
            Self::Found { .. } => "found",
            Self::Store { .. } => "store",
            Self::Stored { .. } => "stored",
            Self::Compare { .. } => "compare",
            Self::Offer { .. } => "offer",
        }
    }

    fn size_bytes(&self) -> u32 {
        const KIND: u32 = 1;
        const NUMBER: u32 = 8;
        const ERRAND: u32 = 9;
        const NODE: u32 = 4;
        let many = |count: usize, each: u32| u32::try_from(count).unwrap_or(u32::MAX).saturating_mul(each);
        let body = match self {
            Self::Query { .. } => 2 * NUMBER,
            Self::Found { versions, .. } => size_of_versions(versions).saturating_add(NUMBER),
            Self::Store { versions, .. } => size_of_versions(versions).saturating_add(ERRAND + NUMBER + NODE),
            Self::Stored { .. } => ERRAND + NODE,
            Self::Compare { nodes, .. } => many(nodes.len(), 12).saturating_add(4),
            Self::Offer { leaves, objects } => {
                let sizes = objects.iter().map(|(_, versions)| size_of_versions(versions).saturating_add(NUMBER));
                sizes.fold(many(leaves.len(), 4), u32::saturating_add)
            }
        };
        body.saturating_add(KIND)
    }
}

/// Returns the size of versions in a message: a count, and each version's dot, value, expiry, and timestamp or version vector.
fn size_of_versions(versions: &Versions) -> u32 {
    versions.iter().fold(4, |sum: u32, version| {
        let clock = match &version.clock {
            VersionClock::Wall(_) => 8,
            VersionClock::Past(past) => u32::try_from(past.pairs().len()).unwrap_or(u32::MAX).saturating_mul(16),
        };
        sum.saturating_add(25).saturating_add(clock).saturating_add(version.value.size_bytes())
    })
}
