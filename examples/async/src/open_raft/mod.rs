//! Registers on `openraft` 0.9 and 0.10 with its stock tokio runtime, with snapshots and changes of membership.
//!
//! The crate's node ids are the numbers of the replicas: `store-2` is 2.

mod server;
mod storage;
mod v09;
mod v10;
mod wire;

use partita::prelude::*;
use partita::scenario::input::{Fields, boolean, count, list, one_of};
use partita_tokio::AsyncNode;

const INSTALLED_SNAPSHOT: &str = "a follower installed a snapshot";
const RECOVERED_SNAPSHOT: &str = "a replica restarted from a snapshot";
const CHANGED_VOTERS: &str = "a leader changed the voters";

#[derive(Clone, Copy)]
enum Release {
    V09,
    V10,
}

#[derive(Clone, Copy)]
struct OpenRaft {
    release: Release,
    pre_vote: bool,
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
    type Node = AsyncNode<wire::Wire>;

    fn node(&self, _: Birth) -> Self::Node {
        let settings = *self;
        match self.release {
            Release::V09 => AsyncNode::new(move |host, inbox| server::main::<v09::Raft>(settings, host, inbox)),
            Release::V10 => AsyncNode::new(move |host, inbox| server::main::<v10::Raft>(settings, host, inbox)),
        }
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

fn read(release: Release, fields: &mut Fields<'_>) -> Option<OpenRaft> {
    let voters = fields.optional("voters", "The number of replicas that vote at first.", count(1..=9_u32), 3);
    let doc = "The number of entries between two snapshots.";
    let snapshot_after = fields.optional("snapshot_after", doc, count(1..=1_000_000_u64), 20);
    let pre_vote = match release {
        Release::V09 => Some(false),
        Release::V10 => fields.optional("pre_vote", "See `Config::enable_pre_vote`.", boolean(), false),
    };

    // Only 0.9 has the workarounds for its findings.
    let safeguards: &[&str] = match release {
        Release::V09 => &["sync", "save_committed", "ordered_purge", "exit_after_fatal"],
        Release::V10 => &["sync", "save_committed"],
    };
    let names = one_of(safeguards.iter().map(|&name| (name, name)));
    let doc = "The safeguards of the adapter that are left out.";
    let without = fields.optional("without", doc, list(names), Vec::<&str>::new())?;
    let has = |name| safeguards.contains(&name) && !without.contains(&name);

    Some(OpenRaft {
        release,
        pre_vote: pre_vote?,
        voters: voters?,
        snapshot_after: snapshot_after?,
        syncs: has("sync"),
        saves_committed: has("save_committed"),
        orders_purge: has("ordered_purge"),
        exits_after_fatal: has("exit_after_fatal"),
    })
}

pub(crate) fn register(registry: Registry) -> Registry {
    registry
        .with("openraft", "Registers on the crate `openraft` 0.9.", 3..=9, |fields| read(Release::V09, fields))
        .with("openraft_10", "Registers on the crate `openraft` 0.10.", 3..=9, |fields| read(Release::V10, fields))
}
