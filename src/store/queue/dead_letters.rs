//! Moves dead letters to another queue.
//!
//! A dead letter stays in its queue until the other one has acknowledged it, and is sent again until then. So a crash may put it there
//! twice, and cannot lose it.

use std::collections::{BTreeMap, BTreeSet};

use partita_host::{CallError, CallId, Context, Node, NodeId, NotDone, Reply, Trail};
use partita_kernel::Span;

use super::messages::Messages;

/// The timeout of one attempt.
const TIMEOUT: Span = Span::from_secs(5);

/// The wait after an attempt that has failed.
pub(crate) const RETRY_AFTER: Span = Span::from_secs(1);

/// The sender of dead letters.
#[derive(Clone, Debug)]
pub(crate) struct DeadLetterSender {
    queue: String,
    /// The replica of the target queue to call next; `None` means its first replica.
    replica: Option<NodeId>,
    /// The open calls, each with its message, its replica, and whether it follows a redirect.
    calls: BTreeMap<CallId, (u64, NodeId, bool)>,
    /// The dead letters that were sent and are still in this queue.
    sent: BTreeSet<u64>,
}

/// The end of an attempt, with the number of its message.
pub(crate) enum MoveResult {
    /// The other queue has the message.
    Arrived(u64),
    /// The message has to be [sent](DeadLetterSender::send) again after [`RETRY_AFTER`].
    Failed(u64),
}

impl DeadLetterSender {
    pub(crate) const fn new(queue: String) -> Self {
        Self { queue, replica: None, calls: BTreeMap::new(), sent: BTreeSet::new() }
    }

    /// Forgets all attempts, because another replica makes them now.
    pub(crate) fn reset(&mut self) {
        self.calls.clear();
        self.sent.clear();
    }

    /// Sends the dead letters that were not sent yet.
    pub(crate) fn send_new<N: Node>(&mut self, messages: &Messages, cx: &mut Context<'_, N>) {
        self.sent.retain(|&number| messages.dead_letter(number).is_some());
        for number in messages.dead_letters() {
            if self.sent.insert(number) {
                self.send(number, messages, cx);
            }
        }
    }

    /// Makes an attempt, if the message is a dead letter.
    pub(crate) fn send<N: Node>(&mut self, number: u64, messages: &Messages, cx: &mut Context<'_, N>) {
        self.call((number, false), messages, cx);
    }

    fn call<N: Node>(&mut self, (number, is_redirected): (u64, bool), messages: &Messages, cx: &mut Context<'_, N>) {
        let Some(message) = messages.dead_letter(number) else { return };
        let Some(to) = self.replica.or_else(|| cx.service(&self.queue)?.next()) else { return };
        // The message keeps its idempotency key, so that a store can deduplicate the work of its earlier deliveries.
        let call = cx.call_in_version(to, (message.request.clone(), message.version), message.terms(), TIMEOUT);
        cx.leave_trail(call, Trail { reply_to: message.notify, hops: 0 });
        cx.attach_headers(call, message.headers);
        self.calls.insert(call, (number, to, is_redirected));
    }

    /// Takes the result of a call, and follows one redirect.
    pub(crate) fn answered<N: Node>(
        &mut self,
        (call, result): (CallId, Result<&Reply, CallError>),
        messages: &Messages,
        cx: &mut Context<'_, N>,
    ) -> Option<MoveResult> {
        let (number, asked, is_redirected) = self.calls.remove(&call)?;
        match result {
            Ok(Reply::Ok(_)) => return Some(MoveResult::Arrived(number)),
            Ok(Reply::NotDone(NotDone::Redirect(Some(leader)))) if !is_redirected => {
                self.replica = Some(*leader);
                self.call((number, true), messages, cx);
                return None;
            }
            Ok(Reply::NotDone(NotDone::Overloaded)) => {}
            _ => self.replica = cx.service(&self.queue)?.find(|&replica| replica > asked),
        }
        Some(MoveResult::Failed(number))
    }
}
