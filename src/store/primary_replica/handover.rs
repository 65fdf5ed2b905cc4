//! The delays of a failover, during which an orchestrator reconfigures the servers: `promote_after` and `demote_after`.
//!
//! A new primary ships its log at once, so that no further election begins, but answers nothing until it is promoted. An old primary
//! ignores the newer epoch until it is demoted. That is as safe as if the news had been delayed in the network.

use partita_host::NodeId;

use super::message::ReplicationMessage as Message;
use super::{Cx, NodeRole, PrimaryReplicaNode, ReplicationTimer};

impl PrimaryReplicaNode {
    pub(super) fn end_promotion(&mut self, cx: &mut Cx<'_>) {
        if let NodeRole::Primary(primacy) = &mut self.role {
            primacy.is_being_promoted = false;
            self.advance(cx);
        }
    }

    /// Returns whether the message announces a newer epoch that the primary ignores until `demote_after` has passed. The first such
    /// message starts that timer.
    pub(super) fn postpones_demotion(&mut self, from: NodeId, message: &Message, cx: &mut Cx<'_>) -> bool {
        let (NodeRole::Primary(primacy), Some(delay)) = (&mut self.role, &self.settings.demote_after) else {
            return false;
        };
        let news = match *message {
            Message::Ship(ref shipment) => (shipment.epoch, Some(from)),
            Message::NewerEpoch { epoch } | Message::Opinion { epoch, .. } => (epoch, None),
            _ => return false,
        };
        if news.0 <= self.wal.epoch() {
            return false;
        }
        if primacy.successor.is_none() {
            let delay = delay.sample(cx.random());
            cx.set_timer(ReplicationTimer::Demotion, delay);
        }
        primacy.successor = primacy.successor.max(Some(news));
        true
    }

    pub(super) fn end_demotion(&mut self, cx: &mut Cx<'_>) {
        if let NodeRole::Primary(primacy) = &self.role
            && let Some((epoch, primary)) = primacy.successor
        {
            self.follow(epoch, primary, cx);
        }
    }
}
