//! Registers on `openraft` with its stock tokio runtime, with snapshots and changes of membership.
//!
//! The crate's node ids are the numbers of the replicas: `store-2` is 2.

mod network;
mod server;
mod storage;

use std::io::Cursor;

use openraft::EmptyNode;
use partita::prelude::*;
use partita::scenario::input::{count, list, one_of};
use partita_tokio::AsyncNode;

openraft::declare_raft_types!(Types: D = storage::Command, R = storage::Applied, Node = EmptyNode);

const INSTALLED_SNAPSHOT: &str = "a follower installed a snapshot";
const RECOVERED_SNAPSHOT: &str = "a replica restarted from a snapshot";
const CHANGED_VOTERS: &str = "a leader changed the voters";

#[derive(Clone, Copy)]
struct OpenRaft {
    voters: u32,
    snapshot_after: u64,
    /// Whether the storage waits for the disk.
    syncs: bool,
    /// Whether the storage implements the optional `save_committed`.
    saves_committed: bool,
    /// Whether `purge` waits for the snapshot that covers its entries, which the crate installs concurrently.
    orders_purge: bool,
    /// Whether the process exits, and so is restarted, when the crate has stopped with a fatal error.
    exits_after_fatal: bool,
}

impl Protocol for OpenRaft {
    type Node = AsyncNode<network::Wire>;

    fn node(&self, _: Birth) -> Self::Node {
        let settings = *self;
        AsyncNode::new(move |host, inbox| server::main(settings, host, inbox))
    }

    fn refuses(&self, replicas: u32) -> Option<String> {
        (self.voters > replicas).then(|| format!("{} voters need as many replicas, not {replicas}", self.voters))
    }

    fn tolerates(&self) -> Tolerance {
        Tolerance::asynchronous(Crashes::All)
    }

    fn understands(&self, request: &Request) -> bool {
        storage::Command::of(request).is_some() || request.is_read() || !self.is_about_objects(request)
    }

    fn is_about_objects(&self, request: &Request) -> bool {
        !matches!(request, Request::Custom { .. })
    }

    fn can_serve(&self, _: &Request, contact: NodeId, reachable: &NodeSet, replicas: &[NodeId]) -> bool {
        reachable.contains(contact) && reachable.majority_of(replicas)
    }

    fn reads_wall_clock(&self) -> bool {
        false
    }

    fn roles(&self) -> &'static [&'static str] {
        &["candidate", "follower", "leader", "learner"]
    }

    fn rare_paths(&self) -> &'static [&'static str] {
        &[INSTALLED_SNAPSHOT, RECOVERED_SNAPSHOT, CHANGED_VOTERS]
    }
}

pub(crate) fn register(registry: Registry) -> Registry {
    registry.with("openraft", "Registers on the crate `openraft`.", 3..=9, |fields| {
        let voters = fields.optional("voters", "The number of replicas that vote at first.", count(1..=9_u32), 3);
        let doc = "The number of entries between two snapshots.";
        let snapshot_after = fields.optional("snapshot_after", doc, count(1..=1_000_000_u64), 20);
        let safeguards = ["sync", "save_committed", "ordered_purge", "exit_after_fatal"].map(|name| (name, name));
        let doc = "The safeguards of the adapter that are left out.";
        let without = fields.optional("without", doc, list(one_of(safeguards)), Vec::<&str>::new())?;
        Some(OpenRaft {
            voters: voters?,
            snapshot_after: snapshot_after?,
            syncs: !without.contains(&"sync"),
            saves_committed: !without.contains(&"save_committed"),
            orders_purge: !without.contains(&"ordered_purge"),
            exits_after_fatal: !without.contains(&"exit_after_fatal"),
        })
    })
}
