//! The record of each request: a client's operation is the root of a tree of spans.
//!
//! The host opens the spans that it can see: calls, serving, computations, time in a queue and deliveries. A node adds its own waits and
//! refusals with [`Context::record`]. The record is no part of the digest, and is kept only if a driver asks for it. The time of a call
//! that its serving does not cover is time on the network.

mod recorder;
mod trees;

use std::fmt;

use partita_kernel::{Span, Time};

use crate::{CallId, Context, EndpointId, Key, Node, NodeId, RequestId, Simulation};

pub(crate) use recorder::SpanRecorder;
pub use trees::SpanTrees;

/// The request that some work is for. The default is background work, which belongs to no request.
///
/// It cannot be compared or printed, because it may differ between runs with and without a record.
#[derive(Clone, Copy, Default)]
pub struct SpanId {
    owner: SpanOwner,
    is_incidental: bool,
}

impl SpanId {
    const fn of(owner: SpanOwner) -> Self {
        Self { owner, is_incidental: false }
    }

    /// Returns the same request, for work whose failure is not the cause of the request's failure, such as an optional call.
    #[must_use]
    pub const fn incidental(self) -> Self {
        Self { is_incidental: true, ..self }
    }
}

#[derive(Clone, Copy, Default)]
enum SpanOwner {
    #[default]
    Background,
    /// The serving of this call.
    Served(CallId),
    Recorded(u32),
}

impl From<RequestId> for SpanId {
    fn from(id: RequestId) -> Self {
        Self::of(SpanOwner::Served(id.call))
    }
}

impl fmt::Debug for SpanId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SpanId")
    }
}

/// Something that a node did for a request, and that its host cannot see.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub enum Activity {
    /// From now on, the request waits for its turn.
    EntryWaitBegan,
    /// The request no longer waits for its turn.
    EntryWaitEnded,
    /// Since its last activity, the request has waited for work that belongs to another request, such as a shared fetch.
    WaitedFor(SpanId),
    /// From now on, a call waits for a guard.
    GuardWaitBegan {
        /// The name of the guard.
        guard: &'static str,
        /// A replica of the service that is called.
        callee: NodeId,
    },
    /// A call no longer waits for a guard.
    GuardWaitEnded {
        /// The name of the guard.
        guard: &'static str,
        /// The replica that was given when the wait began.
        callee: NodeId,
        /// Whether the call ran out of time.
        timed_out: bool,
    },
    /// From now on, a call waits this long before its next attempt.
    Backoff(Span),
    /// From now on, the request waits this long without using a core.
    Sleep(Span),
    /// A guard has refused the request or one of its calls.
    Refused {
        /// The name of the guard.
        guard: &'static str,
        /// A replica of the service that was to be called; `None` for a guard at the entry.
        callee: Option<NodeId>,
    },
    /// The node does not understand the version of the request.
    NotUnderstood,
    /// The deadline of the request has passed, and the node works for it no longer.
    Expired,
    /// A call was not sent, because its service has no ready replica.
    NoReadyReplica {
        /// A replica of that service.
        callee: NodeId,
    },
    /// The node's own code has decided that the request fails.
    FailedOnPurpose,
    /// The node has no code for the endpoint of the request.
    UnknownEndpoint,
    /// From now on, the request waits this long, because a lock that it needs is held.
    LockWait(Span),
    /// The request has waited too long for a lock that is held.
    LockWaitExpired,
    /// The work for a message that began with [`Context::begin_delivery`] has ended.
    DeliveryEnded {
        /// Whether it has succeeded.
        is_done: bool,
    },
    /// The request has lost a lock under which it ran.
    LockLost,
}

/// The kinds of span.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum SpanKind {
    /// A client's operation, from the time at which it was due.
    Operation,
    /// One attempt, as its caller sees it.
    Call,
    /// From the arrival of a request at a host until the reply leaves.
    Serve,
    /// A message waits in a queue for a worker.
    Queued,
    /// A worker has a message, or its queue sends it to another queue.
    Delivery,
    Work,
    Sleep,
    /// An operation waits for a free session of its client.
    SessionWait,
    EntryWait,
    CoreWait,
    /// The process is busy with other events, or paused.
    HostWait,
    GuardWait,
    Backoff,
    SharedWait,
    /// The time between two attempts to acquire a lock that is held.
    LockWait,
    /// An instant at which the request failed.
    Failure,
}

/// How a span ended.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum SpanOutcome {
    Open,
    Done,
    Degraded,
    /// The guard that the span names has refused it.
    Refused,
    Overloaded,
    Unavailable,
    Redirected,
    Unsupported,
    NotUnderstood,
    FailedOnPurpose,
    UnknownEndpoint,
    Compensated,
    Fenced,
    /// A lock was held for longer than the request may wait.
    LockHeld,
    /// The span failed because a span within it did.
    Failed,
    /// The reply was "unknown", with the reason that the span names.
    Unknown,
    ConnectionRefused,
    ConnectionReset,
    TimedOut,
    /// Its process died, of the fault that the span names.
    Crashed,
    /// The lease of a lock ended while the request ran under it.
    LockLost,
    /// The fault `errors` that the span names failed the request.
    InjectedError,
}

/// Why the request or the reply of a call did not arrive.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum CallLoss {
    Lost,
    Corrupted,
    Cut,
    StaleName,
    /// The callee's process was down.
    Down,
    /// The callee's process had not finished its start.
    NotReady,
    /// The callee does not accept this caller.
    Forbidden,
    /// A fault refused the connection.
    Broken,
    /// The input queue of the callee's host was full.
    QueueFull,
    /// The callee had reached its limit of connections.
    NoConnection,
    /// The callee was finishing its work before a restart.
    Draining,
    /// The callee was listening again, but its caller had not reconnected yet.
    Reconnecting,
    /// The connection was reset because no retransmission had got through for too long.
    SilentConnection,
    /// The connection was reset because the process at its other end had died.
    DeadConnection,
    /// The caller closed the connection, because a keepalive ping had no answer.
    UnansweredPing,
}

/// The time in which the request or the reply of a call waited for a retransmission.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct CallStall {
    pub start: Time,
    /// [`Time::MAX`] if the run ended first.
    pub end: Time,
    /// Whether the link lost the packet on its own. Not every other loss has a fault with a name: `heal` stops machines too.
    pub is_of_link: bool,
    /// The fault behind the loss.
    name: u32,
}

/// A span. Indices refer to its [`SpanTrees`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct RequestSpan {
    pub kind: SpanKind,
    pub outcome: SpanOutcome,
    pub loss: Option<CallLoss>,
    /// Whether its failure does not make its parent fail.
    pub is_incidental: bool,
    pub node: NodeId,
    /// The callee of a call or a guard, the caller of a serving, the queue of a delivery; otherwise the node itself.
    pub peer: NodeId,
    pub start: Time,
    /// [`Time::MAX`] while it is open.
    pub end: Time,
    parent: u32,
    /// The number of a call, the span whose work is shared, or the service that processes a message of a batch.
    link: u32,
    /// A guard, a fault or a reason.
    name: u32,
}

/// The request of a call and its result, as far as explanations need them.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct CallSummary {
    pub key: Option<Key>,
    pub endpoint: Option<EndpointId>,
    /// A hash of the idempotency key, which all attempts at one call share; 0 if the call has none.
    pub identity: u32,
    pub is_read: bool,
    /// Whether the request puts a value into a cache.
    pub is_fill: bool,
    /// Whether the request may change its object, or invalidates a cached copy.
    pub is_change: bool,
    /// Whether the reply was "no", as it is for a miss of a cache beside its store.
    pub is_denied: bool,
}

/// No span, link or name.
const NONE: u32 = u32::MAX;

impl RequestSpan {
    /// `None` for an operation and for background work.
    pub fn parent(&self) -> Option<usize> {
        (self.parent != NONE).then_some(self.parent as usize)
    }

    /// The call of a [`SpanKind::Call`].
    pub fn call(&self) -> Option<CallId> {
        (self.kind == SpanKind::Call).then_some(CallId(self.link.into()))
    }

    /// The owner of the work for which a [`SpanKind::SharedWait`] waits.
    pub fn shared(&self) -> Option<usize> {
        (self.kind == SpanKind::SharedWait && self.link != NONE).then_some(self.link as usize)
    }

    /// Whether it ended without a full answer.
    pub const fn has_failed(&self) -> bool {
        !matches!(self.outcome, SpanOutcome::Open | SpanOutcome::Done)
    }
}

impl<N: Node> Context<'_, N> {
    /// The request for which this callback works: in [`Node::request`] that request, in [`Node::answer`] and [`Node::computed`] the one
    /// for which the call or the computation was made, and after a message from a queue that message. Elsewhere it is background work.
    #[must_use]
    pub fn span(&self) -> SpanId {
        self.core.spans.as_ref().map_or_else(SpanId::default, |spans| spans.current(self.core.moment.record))
    }

    /// Attributes the further calls and computations of this callback to a request, given by its [`RequestId`] or by an earlier
    /// [`Self::span`]. Call it when a timer or another request's event continues a request; it changes only traces and explanations.
    pub fn resume(&mut self, request: impl Into<SpanId>) {
        let event = self.core.moment.record;
        if let Some(spans) = &mut self.core.spans {
            spans.resume(request.into(), event);
        }
    }

    /// Begins the work for one message of a batch that `source` has sent, in the record of the request that produced the message.
    /// Until now the message counts as waiting at its source.
    pub fn begin_delivery(&mut self, source: NodeId, message: &crate::QueuedRequest) -> SpanId {
        self.core.span_delivery((source, self.me), message)
    }

    /// Adds an activity to the record of a request. It changes only traces and explanations.
    pub fn record(&mut self, request: impl Into<SpanId>, activity: Activity) {
        let now = self.core.now();
        if let Some(spans) = &mut self.core.spans {
            spans.add_activity(request.into(), self.me, activity, now);
        }
    }
}

impl Simulation {
    /// Opens the root of the operation with this id, which was due at `intended`.
    pub fn begin_operation(&mut self, client: NodeId, id: (&str, u64), intended: Time) -> SpanId {
        let now = self.now();
        self.core
            .spans
            .as_mut()
            .map_or_else(SpanId::default, |spans| spans.begin_operation(client, id, intended, now))
    }

    /// Ends an operation.
    pub fn end_operation(&mut self, operation: SpanId, outcome: SpanOutcome) {
        let now = self.now();
        self.core.spans.iter_mut().for_each(|spans| spans.end_operation(operation, outcome, now));
    }

    /// As [`Context::resume`], for the next call of a client.
    pub fn resume_operation(&mut self, operation: SpanId) {
        let event = self.core.moment.record;
        self.core.spans.iter_mut().for_each(|spans| spans.resume(operation, event));
    }

    /// As [`Context::record`], for a client.
    pub fn record_activity(&mut self, client: NodeId, operation: SpanId, activity: Activity) {
        let now = self.now();
        self.core.spans.iter_mut().for_each(|spans| spans.add_activity(operation, client, activity, now));
    }

    /// Takes the record, if it was kept.
    pub fn take_spans(&mut self) -> Option<SpanTrees> {
        self.core.spans.take().map(|spans| spans.finish(self.core.now()))
    }
}
