//! The polls of workers. An idle worker polls for as long as the run lasts, so a poll gets its spans only once something happens to
//! it: it brings a message, fails, or loses a packet.

use partita_kernel::{Table, Time};

use super::super::{CallSummary, NONE, SpanKind, SpanOutcome};
use super::SpanRecorder;
use crate::{CallId, NodeId};

/// An open poll that has no spans yet.
#[derive(Clone, Copy, Debug)]
struct IdlePoll {
    worker: NodeId,
    queue: NodeId,
    start: Time,
    arrived: Option<Time>,
    /// The time at which the queue replied that it has no message.
    answered: Option<Time>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Polls {
    idle: Table<CallId, IdlePoll>,
    /// The span of each other poll, and that of its serving.
    recorded: Table<CallId, [u32; 2]>,
}

impl Polls {
    pub(super) fn begin(&mut self, call: CallId, (worker, queue): (NodeId, NodeId), start: Time) {
        self.idle.insert(call, IdlePoll { worker, queue, start, arrived: None, answered: None });
    }

    /// Returns whether the call is an idle poll.
    pub(super) fn note_arrival(&mut self, call: CallId, now: Time) -> bool {
        self.idle.get_mut(call).map(|poll| poll.arrived = Some(now)).is_some()
    }

    /// Returns whether the call is an idle poll.
    pub(super) fn note_empty_reply(&mut self, call: CallId, now: Time) -> bool {
        self.idle.get_mut(call).map(|poll| poll.answered = Some(now)).is_some()
    }

    pub(super) fn note_serving(&mut self, call: CallId, serving: u32) {
        if let Some(spans) = self.recorded.get_mut(call) {
            spans[1] = serving;
        }
    }

    /// Drops a poll that has ended without a message, unless it has spans.
    pub(super) fn forget(&mut self, call: CallId) {
        self.idle.remove(call);
    }

    pub(super) fn spans_of(&self, call: CallId) -> [u32; 2] {
        self.recorded.get(call).copied().unwrap_or([NONE; 2])
    }

    /// Returns each recorded poll with its span. A poll has no key, and changes nothing.
    pub(super) fn recorded(&self) -> impl Iterator<Item = (CallId, (u32, CallSummary))> {
        self.recorded.sorted().into_iter().map(|(id, &[span, _])| (CallId(id), (span, CallSummary::default())))
    }
}

impl SpanRecorder {
    /// Gives an idle poll its spans so far. Does nothing for any other call.
    pub(super) fn record_poll(&mut self, call: CallId) {
        let Some(poll) = self.polls.idle.remove(call) else { return };

        let span = self.open_call(call, NONE, (poll.worker, poll.queue), poll.start);
        let serving = poll.arrived.map_or(NONE, |at| self.open(SpanKind::Serve, span, (poll.queue, poll.worker), at));
        if let Some(at) = poll.answered {
            self.close(serving, SpanOutcome::Done, at);
        }
        self.polls.recorded.insert(call, [span, serving]);
    }

    /// Records the idle polls whose worker and queue are accepted.
    pub(super) fn record_polls(&mut self, is_wanted: impl Fn([NodeId; 2]) -> bool) {
        let idle = self.polls.idle.sorted();
        let wanted = idle.into_iter().filter(|(_, poll)| is_wanted([poll.worker, poll.queue]));
        for call in Vec::from_iter(wanted.map(|(id, _)| CallId(id))) {
            self.record_poll(call);
        }
    }
}
