//! Leadership transfer (section 3.10).

use partita_host::{NodeId, NotDone, Reply, RequestId, Value};
use partita_kernel::Draw;

use super::message::RaftMessage as Message;
use super::{Cx, RaftNode, RaftTimer, Role};

/// A transfer of leadership in progress. Meanwhile the leader accepts no requests.
#[derive(Clone, Debug)]
pub(super) struct Transfer {
    target: NodeId,
    /// The operator's request, if there was one.
    id: Option<RequestId>,
    /// Whether the target was told to stand for election.
    is_told: bool,
}

impl Transfer {
    /// Replies that the transfer has failed, or that its outcome is unknown if the target was already told to campaign.
    fn fail(self, cx: &mut Cx<'_>) {
        cx.reached("a transfer of leadership was given up");
        let reply = if self.is_told {
            Reply::Unknown("the other has not taken over in time".to_owned())
        } else {
            Reply::NotDone(NotDone::Unavailable)
        };
        self.id.into_iter().for_each(|id| cx.reply(id, reply.clone()));
    }
}

impl RaftNode {
    /// Starts to transfer leadership to another member, which takes over once it has the whole log.
    pub(super) fn transfer_leadership(&mut self, id: RequestId, target: NodeId, cx: &mut Cx<'_>) {
        let is_member = self.members.contains(target);
        if is_member && target == cx.me() {
            return cx.reply(id, Reply::Ok(Value::Nil));
        }
        let Role::Leader(leadership) = &mut self.role else { return };
        if !is_member || leadership.transfer.is_some() {
            return cx.reply(id, Reply::NotDone(NotDone::Unavailable));
        }
        leadership.transfer = Some(Transfer { target, id: Some(id), is_told: false });
        self.begin_transfer(cx);
    }

    fn begin_transfer(&mut self, cx: &mut Cx<'_>) {
        cx.set_timer(RaftTimer::Transfer, self.settings.election_timeout_max);
        self.advance_transfer(cx);
    }

    /// Starts an unrequested transfer to a random member.
    pub(super) fn hand_over(&mut self, cx: &mut Cx<'_>) {
        let me = cx.me();
        let others: Vec<_> = self.members.current().iter().copied().filter(|&member| member != me).collect();
        let target = cx.random().pick(&others).copied();
        let Role::Leader(leadership) = &mut self.role else { return };
        if let Some(target) = target.filter(|_| leadership.transfer.is_none()) {
            leadership.transfer = Some(Transfer { target, id: None, is_told: false });
            self.begin_transfer(cx);
        }
    }

    /// Tells the target to stand for election, if it has the whole log now.
    pub(super) fn advance_transfer(&mut self, cx: &mut Cx<'_>) {
        let last = self.log.last_index();
        let Role::Leader(leadership) = &mut self.role else { return };
        let Some(transfer) = &mut leadership.transfer else { return };
        let has_all = leadership.peers.iter().any(|peer| peer.id == transfer.target && peer.matched == last);
        if has_all && !transfer.is_told {
            transfer.is_told = true;
            // From now on another may be elected before any election timeout is over, however late the message arrives.
            leadership.has_sent_timeout_now = true;
            cx.send(transfer.target, Message::TimeoutNow { term: self.term });
        }
    }

    /// Gives up a transfer whose target has not won within an election timeout. The target may still win later.
    pub(super) fn give_up_transfer(&mut self, cx: &mut Cx<'_>) {
        let Role::Leader(leadership) = &mut self.role else { return };
        if let Some(transfer) = leadership.transfer.take() {
            transfer.fail(cx);
        }
    }

    /// Ends a pending transfer when the leader steps down. It succeeded if the target was told to campaign and a new term has
    /// begun.
    pub(super) fn end_transfer(transfer: Option<Transfer>, is_new_term: bool, cx: &mut Cx<'_>) {
        cx.cancel_timer(RaftTimer::Transfer);
        match transfer {
            Some(Transfer { is_told: true, id, .. }) if is_new_term => {
                id.into_iter().for_each(|id| cx.reply(id, Reply::Ok(Value::Nil)));
            }
            Some(transfer) => transfer.fail(cx),
            None => {}
        }
    }
}
