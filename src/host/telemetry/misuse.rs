//! Evidence of mistakes in the use of [`Context`](crate::Context), which reports name.

use std::collections::BTreeMap;

use partita_kernel::Time;

use crate::core::Core;
use crate::internals::Internals;
use crate::{CallId, End, NodeId, NodeSet, RequestId, SeenPanic, Simulation};

/// The list of owed replies grows by this many calls at once.
const OWED_AHEAD: usize = 256;

/// Records which nodes have been ready, which have replied more often than they were asked, and which have caught a panic.
#[derive(Clone, Debug, Default)]
pub struct MisuseLog {
    ever_ready: NodeSet,
    /// The replies that each call is still owed, by its number. A duplicated request is owed two.
    owed: Vec<u8>,
    /// Whether `owed` stays empty.
    trusts_replies: bool,
    extra_replies: BTreeMap<NodeId, ExtraReply>,
    /// The first panic that each node has caught, with its time.
    caught_panics: BTreeMap<NodeId, (Time, SeenPanic)>,
    /// The first time at which each async node has refused a request because its program had dropped its inbox.
    closed_inboxes: BTreeMap<NodeId, Time>,
}

/// The first reply of a node to a request that it had already answered.
#[derive(Clone, Copy, Debug)]
pub struct ExtraReply {
    /// The time of the reply.
    pub at: Time,
    /// The sender of the request.
    pub caller: NodeId,
    /// The number of such replies of this node.
    pub count: u64,
}

impl MisuseLog {
    pub(crate) fn note_ready(&mut self, node: NodeId) {
        self.ever_ready.insert(node);
    }

    /// Stops looking for extra replies, which takes a byte for each call.
    pub(crate) fn trust_replies(&mut self) {
        self.trusts_replies = true;
        self.owed = Vec::new();
    }

    pub(crate) fn note_request(&mut self, call: CallId) {
        if !call.is_probe() && !self.trusts_replies {
            let number = call.0 as usize;
            if number >= self.owed.len() {
                self.owed.resize(number + OWED_AHEAD, 0);
            }
            self.owed[number] = self.owed[number].saturating_add(1);
        }
    }

    pub(crate) fn note_reply(&mut self, id: RequestId, node: NodeId, at: Time) {
        let Some(owed) = self.owed.get_mut(id.call.0 as usize).filter(|_| !id.call.is_probe()) else { return };
        match owed.checked_sub(1) {
            Some(left) => *owed = left,
            None => self.extra_replies.entry(node).or_insert(ExtraReply { at, caller: id.from, count: 0 }).count += 1,
        }
    }

    /// Whether any incarnation of the node has been ready.
    pub fn was_ever_ready(&self, node: NodeId) -> bool {
        self.ever_ready.contains(node)
    }

    /// The first extra reply of a node, if it has sent any.
    pub fn extra_reply(&self, node: NodeId) -> Option<ExtraReply> {
        self.extra_replies.get(&node).copied()
    }

    /// The first time at which a node has refused a request because it had dropped its inbox.
    pub fn closed_inbox(&self, node: NodeId) -> Option<Time> {
        self.closed_inboxes.get(&node).copied()
    }

    /// The first panic that a node has caught, with its time.
    pub fn caught_panic(&self, node: NodeId) -> Option<&(Time, SeenPanic)> {
        self.caught_panics.get(&node)
    }
}

impl Core {
    /// Records that a handler has returned although something in it panicked.
    #[cold]
    pub(crate) fn note_caught_panic(&mut self, node: NodeId) {
        let now = self.now();
        if let (Some(panic), Some(misuse)) = (SeenPanic::take(), &mut self.misuse) {
            misuse.caught_panics.entry(node).or_insert((now, panic));
        }
    }
}

impl Internals<'_> {
    /// Records that the node refuses a request because its program has dropped its inbox.
    pub fn note_closed_inbox(&mut self) {
        let now = self.core.now();
        if let Some(misuse) = &mut self.core.misuse {
            misuse.closed_inboxes.entry(self.me).or_insert(now);
        }
    }

    /// Ends the run with [`End::Unsupported`] when the handler returns.
    pub fn end_as_unsupported(&mut self, explanation: String) {
        self.core.ended.get_or_insert(End::Unsupported { node: self.me, explanation, summary: None });
    }

    /// Ends the run when the handler returns, because a real process has failed.
    pub fn end_run(&mut self, end: End) {
        self.core.ended.get_or_insert(end);
    }
}

impl End {
    /// Returns the end of a run that real processes cannot continue. Both texts follow the node's name.
    pub const fn unsupported(node: NodeId, summary: Option<&'static str>, explanation: String) -> Self {
        Self::Unsupported { node, explanation, summary }
    }

    pub const fn fatal_signal(node: NodeId, signal: String, log: String) -> Self {
        Self::FatalSignal { node, signal, log }
    }
}

impl Simulation {
    /// Ends the run before its next event.
    pub fn end_run(&mut self, end: End) {
        self.core.ended.get_or_insert(end);
    }

    /// Sets whether the host records misuse of its API by nodes. Call this before the first step.
    pub fn keep_misuse(&mut self, is_kept: bool) {
        self.core.misuse = is_kept.then(MisuseLog::default);
    }

    /// Takes the recorded misuse, if recording was on.
    pub const fn take_misuse(&mut self) -> Option<MisuseLog> {
        self.core.misuse.take()
    }
}
