//! Requests with fencing tokens. Each is an entry of the log, even a read, so every replica raises the same fences.

use partita_host::{NotDone, Reply, Request, RequestId};

use super::entry::{RaftCommand, RaftOperation};
use super::{Cx, RaftNode, Role};
use crate::fences::REFUSED_BY_FENCE;

impl RaftNode {
    /// Handles a request to which a fence applies. Returns `false` if there is no fence, and the caller should serve the request as
    /// usual.
    pub(super) fn fence(&mut self, id: RequestId, request: &Request, cx: &mut Cx<'_>) -> bool {
        let Some((key, token)) = self.settings.fences.fence_of(request, cx.headers().fencing_token()) else {
            return false;
        };
        let Some(operation) = RaftOperation::of(request).filter(|_| self.machine.is_store()) else { return false };
        match &self.role {
            Role::Leader(leadership) if leadership.transfer.is_some() => {
                cx.reply(id, Reply::NotDone(NotDone::Unavailable));
            }
            Role::Leader(_) if self.settings.fences.is_durable => {
                self.asked.insert((self.log.last_index() + 1, self.term), id);
                self.append(RaftCommand::Fenced(token, operation, cx.terms().idempotency), cx);
            }
            Role::Leader(_) if self.volatile_fences.raise(key, token) => self.operate(id, request, cx),
            Role::Leader(_) => {
                cx.count(REFUSED_BY_FENCE);
                cx.reply(id, Reply::NotDone(NotDone::Fenced));
            }
            _ => cx.reply(id, Reply::NotDone(NotDone::Redirect(self.leader))),
        }
        true
    }
}
