//! Counts of calls, by caller and by callee. They replace a list of all calls wherever no inner history is judged.
//!
//! A call counts in the period in which it was made, and an operation in that of its first attempt. The polls and acknowledgements of
//! workers do not count: a worker waits at a queue for as long as that is empty, which is no fault of the queue. Nor do the
//! calls of health probes.

use partita_kernel::{Span, Table, Time};

use super::{Accumulators, TimeWindow};
use crate::core::{CLIENT, Core};
use crate::{
    CallError, CallId, IdempotencyKey, Key, NodeId, NodeSet, NotDone, Reply, ReplyTo, Request, Simulation, Terms,
};

/// The outcomes of the calls that a node has made or received.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct CallCounts {
    pub calls: u64,
    /// The time from their start until their callers learned the result.
    pub time: Span,
    /// The calls to which the callee replied with anything but a refusal.
    pub replies: u64,
    /// The replies for callers that had given up.
    pub too_late: u64,
    /// The answers to operations that had been answered before.
    pub twice: u64,
    /// The calls that timed out, and that the callee has either refused or not answered.
    pub timed_out: u64,
    /// Of a callee only: the operations, where calls with one idempotency key are one, and the calls for these operations.
    pub operations: u64,
    pub attempts: u64,
    /// Of a callee only: the calls of other services, and how many of them were answered. These include the attempts that callers
    /// withheld because the callee was unavailable.
    pub inner_calls: u64,
    pub inner_calls_answered: u64,
    /// Like the two counts above, but by operation instead of by call.
    pub inner_operations: u64,
    pub inner_operations_answered: u64,
}

impl std::iter::Sum for CallCounts {
    fn sum<I: Iterator<Item = Self>>(all: I) -> Self {
        all.fold(Self::default(), |one, other| Self {
            calls: one.calls + other.calls,
            time: one.time + other.time,
            replies: one.replies + other.replies,
            too_late: one.too_late + other.too_late,
            twice: one.twice + other.twice,
            timed_out: one.timed_out + other.timed_out,
            operations: one.operations + other.operations,
            attempts: one.attempts + other.attempts,
            inner_calls: one.inner_calls + other.inner_calls,
            inner_calls_answered: one.inner_calls_answered + other.inner_calls_answered,
            inner_operations: one.inner_operations + other.inner_operations,
            inner_operations_answered: one.inner_operations_answered + other.inner_operations_answered,
        })
    }
}

/// An answer that promises a notice when the request is done.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct EarlyAnswer {
    pub callee: NodeId,
    pub to: ReplyTo,
    /// When the call was made, and when the answer arrived.
    pub made: Time,
    pub at: Time,
}

#[derive(Clone, Debug, Default)]
pub(super) struct CallMeasures {
    /// The calls that are open, and those that have failed and may still get a late reply.
    pending: Table<CallId, MeasuredCall>,
    /// The nodes whose answers promise a notice.
    notifying: NodeSet,
    early_answers: Vec<EarlyAnswer>,
}

/// The field of an operation at a service that holds the flags below, and above them 1 + the period of its first attempt.
const ATTEMPTS: u32 = 0;

/// An attempt of the operation has got an answer; an attempt of another service has got one that counts for availability.
const HAS_ANSWER: u32 = 1;
const IS_SERVED: u32 = 1 << 1;
/// The caller withheld the first attempt. For availability, the operation then counts in the period in the field [`WITHHELD_IN`].
const WAS_WITHHELD: u32 = 1 << 2;
const FLAG_BITS: u32 = 3;

/// The state of an operation whose first attempt is in this period.
const fn attempted_in(period: u32) -> u32 {
    (period + 1) << FLAG_BITS
}

/// The period of an operation's first attempt, if it has had one.
const fn first_period(state: u32) -> Option<u32> {
    (state >> FLAG_BITS).checked_sub(1)
}

const WITHHELD_IN: u32 = u32::MAX;

#[derive(Clone, Copy, Debug)]
struct MeasuredCall {
    caller: NodeId,
    callee: NodeId,
    key: Option<IdempotencyKey>,
    made: Time,
    period: u32,
    is_read: bool,
    has_reply: bool,
    has_failed: bool,
}

impl Accumulators {
    /// Changes the counts of a call's caller and callee, and returns those of the callee.
    #[inline]
    fn count_call(&mut self, call: &MeasuredCall, change: impl Fn(&mut CallCounts)) -> &mut CallCounts {
        change(self.node_mut(call.caller).0.sent.at(call.period));
        let received = self.received(call.callee, call.period);
        change(received);
        received
    }

    #[inline]
    fn received(&mut self, callee: NodeId, period: u32) -> &mut CallCounts {
        self.node_mut(callee).0.received.at(period)
    }

    /// The number of calls that wait for their end or for a late reply.
    pub(crate) fn pending_calls(&self) -> u64 {
        self.calls.as_ref().map_or(0, |calls| calls.pending.len() as u64)
    }
}

impl Core {
    fn is_inner(&self, call: &MeasuredCall) -> bool {
        self.nodes[call.caller.0 as usize].service != CLIENT
    }

    /// Returns the keys under which the results of the open calls will be counted.
    pub(crate) fn keys_of_open_calls(&self) -> impl Iterator<Item = Option<IdempotencyKey>> {
        self.calls.ends().filter_map(|(id, ..)| Some(self.measures.calls.as_ref()?.pending.get(id)?.key))
    }

    pub(crate) fn measure_call(
        &mut self,
        id: CallId,
        (caller, callee): (NodeId, NodeId),
        (request, terms): &(Request, Terms),
    ) {
        if self.measures.calls.is_none() || request.is_of_worker() || request.key() == Some(Key::PROBE) {
            return;
        }
        self.follow_read(id, (caller, callee), request, terms.idempotency);
        let (period, made, key, is_read) = (self.period(), self.now(), terms.idempotency, request.is_read());
        let call = MeasuredCall { caller, callee, key, made, period, is_read, has_reply: false, has_failed: false };
        let attempted = |state| if first_period(state).is_none() { state | attempted_in(period) } else { state };
        let before = key.map_or(0, |key| self.remember((callee, key), ATTEMPTS, attempted));
        let (is_first, first_period) = (first_period(before).is_none(), first_period(before).unwrap_or(period));
        let is_inner = self.is_inner(&call);
        self.measures.count_call(&call, |counts| counts.calls += 1).inner_calls += u64::from(is_inner);
        let counts = self.measures.received(callee, first_period);
        counts.attempts += 1;
        counts.operations += u64::from(is_first);
        counts.inner_operations += u64::from(before == 0 && is_inner);
        if let Some(calls) = &mut self.measures.calls {
            calls.pending.insert(id, call);
        }
    }

    /// Counts an attempt that a service did not send because the callee was unavailable.
    pub(crate) fn measure_withheld(&mut self, callee: NodeId, key: Option<IdempotencyKey>) {
        if self.measures.calls.is_none() {
            return;
        }
        let period = self.period();
        let withheld = |state| if state == 0 { WAS_WITHHELD } else { state };
        let is_first = key.is_none_or(|key| self.remember((callee, key), ATTEMPTS, withheld) == 0);
        if let Some(key) = key.filter(|_| is_first) {
            self.remember((callee, key), WITHHELD_IN, |_| period);
        }
        let counts = self.measures.received(callee, period);
        counts.inner_calls += 1;
        counts.inner_operations += u64::from(is_first);
    }

    /// Counts a callee's reply, whether or not the caller still waits.
    pub(crate) fn measure_reply(&mut self, id: CallId, reply: &Reply) {
        let Some(calls) = &mut self.measures.calls else { return };
        let Some(pending) = calls.pending.get_mut(id) else { return };
        let counts = !pending.has_reply && !matches!(reply, Reply::NotDone(_));
        pending.has_reply |= counts;
        let call = *pending;
        if call.has_failed {
            calls.pending.remove(id);
        }
        self.note_work(call.callee);
        if counts {
            self.measures.count_call(&call, |counts| {
                counts.replies += 1;
                counts.too_late += u64::from(call.has_failed);
                counts.timed_out -= u64::from(call.has_failed);
            });
        }
    }

    /// Counts the result of a call that is still open, just before the caller learns it.
    pub(crate) fn measure_result(&mut self, id: CallId, result: &Result<Reply, CallError>) {
        self.end_read_attempt(id, result);
        self.end_delivery(id, result);
        let Some(calls) = &mut self.measures.calls else { return };
        let Some(pending) = calls.pending.get_mut(id).filter(|_| self.calls.is_open(id)) else { return };
        pending.has_failed = result.is_err();
        let (call, now) = (*pending, self.agenda.now());
        let awaits_reply = !call.has_reply && *result == Err(CallError::Timeout);
        if !awaits_reply {
            calls.pending.remove(id);
        }
        if matches!(result, Ok(Reply::Ok(_))) && calls.notifying.contains(call.callee) {
            let caller = call.key.map(|key| ReplyTo { client: call.caller, key });
            let to = self.calls.trail(id).and_then(|trail| trail.reply_to).or(caller);
            calls.early_answers.extend(to.map(|to| EarlyAnswer {
                callee: call.callee,
                to,
                made: call.made,
                at: now,
            }));
        }
        self.note_work(call.caller);
        let is_answer = matches!(result, Ok(Reply::Ok(_) | Reply::No(_) | Reply::Degraded(_)));
        // A degraded answer to a write does not tell its effect.
        let is_served =
            is_answer && self.is_inner(&call) && (call.is_read || !matches!(result, Ok(Reply::Degraded(_))));
        let flags = if is_served { HAS_ANSWER | IS_SERVED } else { HAS_ANSWER };
        let answered = |key| self.remember((call.callee, key), ATTEMPTS, |state| state | flags);
        let before = call.key.filter(|_| is_answer).map_or(attempted_in(call.period), answered);
        // The call that follows a redirect takes its place.
        let is_replaced = self.is_inner(&call) && matches!(result, Ok(Reply::NotDone(NotDone::Redirect(Some(_)))));
        let received = self.measures.count_call(&call, |counts| {
            counts.time = counts.time + now.since(call.made);
            counts.too_late += u64::from(call.has_reply && call.has_failed);
            counts.timed_out += u64::from(awaits_reply);
            counts.twice += u64::from(before & HAS_ANSWER != 0);
        });
        received.inner_calls -= u64::from(is_replaced);
        if is_served {
            received.inner_calls_answered += 1;
            let withheld = call.key.filter(|_| before & WAS_WITHHELD != 0);
            let period = match withheld {
                Some(key) => self.remember((call.callee, key), WITHHELD_IN, |period| period),
                None => first_period(before).unwrap_or(call.period),
            };
            let first = self.measures.received(call.callee, period);
            first.inner_operations_answered += u64::from(before & IS_SERVED == 0);
        }
    }
}

impl Simulation {
    /// Counts calls from now on, until a reset. The answers of the `notifying` nodes promise a notice.
    pub fn measure_calls(&mut self, notifying: NodeSet) {
        self.core.measures.calls = Some(CallMeasures { notifying, ..CallMeasures::default() });
    }

    /// Frees what is remembered by idempotency key, to make room for the checks. The run must not go on afterwards.
    pub fn forget_keys(&self) {
        self.core.keys.borrow_mut().clear();
    }

    /// The calls that a node or client has made in a window.
    pub fn calls_sent(&self, node: NodeId, window: TimeWindow<'_>) -> CallCounts {
        let measures = &self.core.measures;
        measures.node(node).into_iter().flat_map(|node| node.sent.within(&measures.periods, window)).copied().sum()
    }

    /// The calls that were made to a node in a window.
    pub fn calls_received(&self, node: NodeId, window: TimeWindow<'_>) -> CallCounts {
        let measures = &self.core.measures;
        measures
            .node(node)
            .into_iter()
            .flat_map(|node| node.received.within(&measures.periods, window))
            .copied()
            .sum()
    }

    /// The answers that have promised a notice, in the order of their arrival.
    pub fn early_answers(&self) -> &[EarlyAnswer] {
        self.core.measures.calls.as_ref().map_or(&[], |calls| &calls.early_answers)
    }
}
