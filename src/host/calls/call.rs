//! Calls between services: one request to one node, one answer or none.
//!
//! Choosing a replica, trying another and retrying are the caller's business (`partita::call`).

use std::collections::BTreeMap;
use std::sync::Arc;

use partita_kernel::{EventId, Table, Time};

use super::connections::CallPool;
use super::kept::KeptCalls;
use crate::{Clock, Headers, IdempotencyKey, NodeId, Reply, Request, Terms};

/// The id of an open call of a node or client.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct CallId(pub(crate) u64);

impl CallId {
    /// Returns its number in the run, as used in trace records.
    #[must_use]
    pub const fn number(self) -> u64 {
        self.0
    }
}

#[doc(hidden)]
impl CallId {
    /// The call with this number in the trace.
    pub const fn from_number(number: u64) -> Self {
        Self(number)
    }

    /// Returns the call to which a dropped message belonged, from the message's label in the trace.
    pub fn of_dropped(label: &str) -> Option<Self> {
        let (_, said) = label.split_once('\t')?;
        let (number, _) = said.strip_prefix("call ")?.split_once(':')?;
        number.parse().ok().map(Self)
    }
}

impl From<CallId> for u64 {
    fn from(call: CallId) -> Self {
        call.0
    }
}

/// The id of a request that a node has to answer. Pass it to [`crate::Context::reply`] once.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct RequestId {
    pub(crate) call: CallId,
    pub(crate) from: NodeId,
}

impl RequestId {
    /// Returns the caller.
    #[must_use]
    pub const fn from(self) -> NodeId {
        self.from
    }
}

/// Why a call has no reply.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum CallError {
    /// No process was listening: the request certainly had no effect.
    #[error("the connection was refused")]
    Refused,
    /// The process died after it had received the request: it may have had an effect.
    #[error("the connection was reset")]
    Reset,
    /// No answer came in time: the request may have had an effect, or may still have one.
    #[error("no answer in time")]
    Timeout,
}

impl CallError {
    /// Whether the request certainly had no effect.
    #[must_use]
    pub const fn certainly_not_done(self) -> bool {
        matches!(self, Self::Refused)
    }

    /// Its name in traces and histories.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Refused => "refused",
            Self::Reset => "reset",
            Self::Timeout => "timeout",
        }
    }
}

/// The client to notify when a request is done ([`Context::notify`](crate::Context::notify)), and the key of that request.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct ReplyTo {
    /// The client.
    pub client: NodeId,
    /// The idempotency key of its request.
    pub key: IdempotencyKey,
}

/// The path of a request so far, as headers would carry it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Trail {
    /// The client to notify when the work is done.
    pub reply_to: Option<ReplyTo>,
    /// The number of services that have forwarded it.
    pub hops: u32,
}

/// What the host remembers of an open call.
#[derive(Clone, Debug)]
pub(crate) struct OpenCall {
    pub(crate) caller: NodeId,
    pub(crate) callee: NodeId,
    /// The record of the event at which it was made.
    pub(crate) cause: u64,
    /// The caller's own number for the call, which is returned with the answer.
    pub(crate) tag: u64,
    pub(crate) made: Time,
    /// When the caller gives up, on its monotonic clock.
    pub(crate) gives_up: u64,
    /// The true time of the timeout if the clock does not change, and its event.
    pub(crate) deadline: Option<(Time, EventId)>,
    /// Whether the callee's process has the request: a crash then resets the connection.
    pub(crate) received: bool,
    /// Whether the callee has answered since, or its process has died.
    pub(crate) has_left_callee: bool,
    /// Whether the caller's host has given up its connection.
    pub(crate) is_reset: bool,
    /// The pool of its connection, if it has one.
    pub(crate) pool: Option<CallPool>,
    pub(crate) trail: Option<Trail>,
    /// It is noted only if a fault is confined to an endpoint.
    pub(crate) endpoint: Option<crate::EndpointId>,
}

impl OpenCall {
    /// Whether it has no timeout.
    pub(crate) const fn is_endless(&self) -> bool {
        self.gives_up == u64::MAX
    }
}

/// A call and its result, as [`Simulation::exchanges`](crate::Simulation::exchanges) lists them.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Exchange {
    /// The caller.
    pub caller: NodeId,
    /// The node that was called.
    pub callee: NodeId,
    /// The request and its terms.
    pub asked: Arc<(Request, Terms)>,
    /// The time of the call.
    pub made: Time,
    /// The time at which the caller got the reply or error; `None` if the call was open at the end or the caller crashed.
    pub ended: Option<(Time, Result<Reply, CallError>)>,
    /// The time at which the callee replied; `None` if it has not, or has only refused.
    pub answered: Option<Time>,
}

/// A delivered completion notice ([`Context::notify`](crate::Context::notify)).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Notice {
    /// The notified client and its request.
    pub to: ReplyTo,
    /// The time of arrival.
    pub at: Time,
}

/// The open calls.
#[derive(Clone, Debug, Default)]
pub(crate) struct OpenCalls {
    open: Table<CallId, OpenCall>,
    made: u64,
    /// The format version of each call that has one above 0.
    versions: Table<CallId, u32>,
    /// The trails of the calls of processes that have ended. Their requests may still arrive.
    orphaned_trails: Table<CallId, Trail>,
    pub(crate) kept: KeptCalls,
    /// The log position that each session has seen, by the session and the first node of a group of replicas.
    pub(crate) positions: BTreeMap<(u64, u32), (u64, u64)>,
    /// The headers of the request that is being handled.
    pub(crate) incoming: Headers,
    /// The headers of replies, until their callers take them.
    pub(crate) reply_headers: Table<CallId, Headers>,
    pub(crate) merges: Vec<(CallId, crate::MergedInsert)>,
    pub(crate) withheld: Vec<super::withheld::WithheldCall>,
    pub(crate) completions: Vec<(NodeId, Option<IdempotencyKey>, Request)>,
    /// The idempotency key of each write that a service has passed on, and the key under which the service received it.
    pub(crate) lineage: Vec<(IdempotencyKey, IdempotencyKey)>,
    /// Whether `lineage` stays empty.
    pub(crate) omits_lineage: bool,
    pub(crate) side_links: Vec<super::lineage::SideLink>,
    pub(crate) bad_messages: BTreeMap<crate::FaultId, super::errors::PoisonMessage>,
    notices: Vec<Notice>,
}

impl OpenCalls {
    pub(crate) const fn next_id(&mut self) -> CallId {
        self.made += 1;
        CallId(self.made - 1)
    }

    pub(crate) fn open(&mut self, id: CallId, call: OpenCall) {
        self.open.insert(id, call);
    }

    /// Returns the number of calls so far.
    pub(crate) const fn made(&self) -> u64 {
        self.made
    }

    /// Notes a notice that has arrived.
    pub(crate) fn note_notice(&mut self, notice: Notice) {
        self.notices.push(notice);
    }

    pub(crate) fn notices(&self) -> &[Notice] {
        &self.notices
    }

    /// Sets the format version of a call.
    pub(crate) fn speak(&mut self, id: CallId, version: u32) {
        self.versions.insert(id, version);
    }

    /// Sets the trail of a call.
    #[inline]
    pub(crate) fn leave_trail(&mut self, id: CallId, trail: Trail) {
        match self.open.get_mut(id) {
            Some(call) => call.trail = Some(trail),
            None => drop(self.orphaned_trails.insert(id, trail)),
        }
    }

    #[inline]
    pub(crate) fn trail(&self, id: CallId) -> Option<Trail> {
        self.open.get(id).map_or_else(|| self.orphaned_trails.get(id).copied(), |call| call.trail)
    }

    #[inline]
    pub(crate) fn version(&self, id: CallId) -> u32 {
        self.versions.get(id).copied().unwrap_or_default()
    }

    #[inline]
    pub(crate) fn get_mut(&mut self, id: CallId) -> Option<&mut OpenCall> {
        self.open.get_mut(id)
    }

    /// Notes that the callee will not answer a call again.
    #[inline]
    pub(crate) fn note_left_callee(&mut self, id: CallId) {
        if let Some(call) = self.open.get_mut(id) {
            call.has_left_callee = true;
        }
    }

    pub(crate) fn caller(&self, id: CallId) -> Option<NodeId> {
        self.open.get(id).map(|call| call.caller)
    }

    pub(crate) const fn open_count(&self) -> u64 {
        self.open.len() as u64
    }

    pub(crate) fn is_open(&self, id: CallId) -> bool {
        self.open.get(id).is_some()
    }

    #[inline]
    pub(crate) fn close(&mut self, id: CallId) -> Option<OpenCall> {
        let call = self.open.remove(id);
        if call.is_none() {
            self.orphaned_trails.remove(id);
        }
        call
    }

    /// Every open call, in the order in which they were made.
    pub(super) fn all(&self) -> impl Iterator<Item = (CallId, &OpenCall)> {
        self.open.sorted().into_iter().map(|(id, call)| (CallId(id), call))
    }

    /// Every open call, in no particular order. An overloaded system has too many to sort them at each look.
    pub(super) fn unordered(&self) -> impl Iterator<Item = (CallId, &OpenCall)> {
        self.open.unordered().map(|(id, call)| (CallId(id), call))
    }

    /// Closes every call of a caller.
    pub(crate) fn close_all_of(&mut self, caller: NodeId) -> Vec<OpenCall> {
        let ids: Vec<_> = self.all().filter(|(_, call)| call.caller == caller).map(|(id, _)| id).collect();
        let close = |id| {
            let call = self.open.remove(id)?;
            if let Some(trail) = call.trail {
                self.orphaned_trails.insert(id, trail);
            }
            Some(call)
        };
        ids.into_iter().filter_map(close).collect()
    }

    /// Returns the caller's calls whose timeout moves under this clock: call, old event, new time.
    pub(crate) fn moved(&self, caller: NodeId, clock: &Clock, now: Time) -> Vec<(CallId, EventId, Time)> {
        let moved = |(id, call): (CallId, &OpenCall)| {
            let (before, event) = call.deadline?;
            let at = clock.when_monotonic(now, call.gives_up);
            (at != before).then_some((id, event, at))
        };
        self.all().filter(|(_, call)| call.caller == caller && !call.is_endless()).filter_map(moved).collect()
    }

    /// Every open call, with its caller and its target.
    pub(crate) fn ends(&self) -> impl Iterator<Item = (CallId, NodeId, NodeId)> {
        self.all().map(|(id, call)| (id, call.caller, call.callee))
    }

    /// The open calls whose request this node has received, with their callers.
    pub(crate) fn received_by(&self, callee: NodeId) -> Vec<(CallId, NodeId)> {
        let received = |call: &&OpenCall| call.received && call.callee == callee;
        self.all().filter(|(_, call)| received(call)).map(|(id, call)| (id, call.caller)).collect()
    }

    pub(crate) fn clear(&mut self) {
        self.open.clear();
        self.versions.clear();
        self.orphaned_trails.clear();
        self.kept.take();
        self.positions.clear();
        self.reply_headers.clear();
        self.made = 0;
        self.merges.clear();
        self.withheld.clear();
        self.completions.clear();
        self.bad_messages.clear();
        self.lineage.clear();
        self.omits_lineage = false;
        self.side_links.clear();
        self.notices.clear();
    }
}
