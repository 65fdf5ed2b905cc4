//! The sentences on outdated answers.

use partita_check::finding::{Text, text};

use crate::explain::facts::names::NodeName;
use crate::explain::facts::reads::{ReadCause, SourceRole};

pub(super) fn sentences(cause: &ReadCause) -> Text {
    match cause {
        ReadCause::MissedWrite { read, write } => {
            text!("The read {} missed the write {}.", Text::id(read), Text::id(write))
        }
        ReadCause::Source(node, role) => text!("The value came from {}.", source(node, role)),
        ReadCause::NotInvalidated(Some(other)) => text!("That write went to {}, and left this copy alone.", other),
        ReadCause::NotInvalidated(None) => text!("That write had sent no invalidation there."),
        ReadCause::Bypassed { writer, cache, ttl } => {
            let expiry = ttl.map(|ttl| text!(", which keeps a value for {}", ttl));
            text!("{} writes past {}{}.", writer, cache, expiry)
        }
        ReadCause::Refilled { invalidated, filled, source } => {
            let read = source.as_ref().map(|(node, at)| text!(", from a read of {} at {}", node, at));
            text!("It was put back at {}, after the invalidation at {}{}.", filled, invalidated, read)
        }
        ReadCause::OtherStores(stores) => text!("That write went to {} only.", Text::join(stores, " and ")),
        ReadCause::DisjointQuorums { reads, writes, copies, .. } => text!(
            "A read waits for {} and a write for {} of the {} copies, so a read can miss a write.",
            reads,
            writes,
            copies
        ),
    }
}

fn source(node: &NodeName, role: &SourceRole) -> Text {
    match role {
        SourceRole::Cache => text!("the memory of {}", node),
        SourceRole::Unwritten { .. } => text!("{}, which had not acknowledged that write by then", node.group),
        SourceRole::Reverted { stored, reverted, queue } => text!(
            "{}, which had stored that write at {}, but got an older one from the workers of {} at {}",
            node.group,
            stored,
            queue,
            reverted
        ),
        SourceRole::DeposedLeader { epoch, leader, later_epoch } => text!(
            "{}, which still acted as the leader of epoch {}, while {} led epoch {}",
            node,
            epoch,
            leader,
            later_epoch
        ),
        SourceRole::NewLeader { since, former } => text!(
            "{}, which had become the leader at {}, and lacked that write of the former leader {}",
            node,
            since,
            former
        ),
        SourceRole::Follower(leader) => {
            text!("the replica {}, which had not yet applied that write of the leader {}", node, leader)
        }
        SourceRole::Writer => node.into(),
        SourceRole::PeerOf(writer) => text!("{}, and {} had acknowledged that write", node, writer),
    }
}
