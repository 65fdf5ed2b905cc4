//! Registers on `openraft` with its stock tokio runtime, with snapshots and changes of membership.
//!
//! The crate's node ids are the numbers of the replicas: `store-2` is 2.

mod network;
mod server;
mod storage;

use std::io::Cursor;

use openraft::EmptyNode;
use partita::prelude::*;
use partita::scenario::input::{boolean, count};
use partita_tokio::AsyncNode;

openraft::declare_raft_types!(Types: D = storage::Command, R = storage::Applied, Node = EmptyNode);

const INSTALLED_SNAPSHOT: &str = "a follower installed a snapshot";
const RECOVERED_SNAPSHOT: &str = "a replica restarted from a snapshot";
const CHANGED_VOTERS: &str = "a leader changed the voters";

#[derive(Clone, Copy)]
struct OpenRaft {
    voters: u32,
    snapshot_after: u64,
    syncs: bool,
    saves_committed: bool,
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
        let syncs = fields.optional("syncs", "Whether the storage waits for the disk.", boolean(), true);
        let doc = "Whether the storage implements the optional `save_committed`.";
        let saves_committed = fields.optional("saves_committed", doc, boolean(), true);
        Some(OpenRaft {
            voters: voters?,
            snapshot_after: snapshot_after?,
            syncs: syncs?,
            saves_committed: saves_committed?,
        })
    })
}
