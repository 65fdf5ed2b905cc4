//! The recording of spans while a run goes on.

mod hooks;
mod polls;
mod stalls;

use std::collections::{BTreeMap, BTreeSet};

use partita_kernel::{Table, Time, stable_hash};

use self::polls::Polls;
use super::trees::CallStalls;
use super::{Activity, CallSummary, NONE, RequestSpan, SpanId, SpanKind, SpanOutcome, SpanOwner, SpanTrees};
use crate::calls::kept::place_of_call;
use crate::{CallError, CallId, ComputationId, EndpointId, NodeId, NotDone, Reply, Request, Terms};

/// The spans so far. A span comes after its parent.
#[derive(Clone, Debug, Default)]
pub(crate) struct SpanRecorder {
    spans: Vec<RequestSpan>,
    names: BTreeMap<String, u32>,
    /// The client's name, the number and the root of each operation.
    operations: Vec<(u32, u64, u32)>,
    /// The recorded calls in their order, without the polls.
    call_ids: Vec<CallId>,
    /// For each of those: its span, and that of its serving.
    calls: Vec<[u32; 2]>,
    /// For each of those: its request and result.
    summaries: Vec<CallSummary>,
    polls: Polls,
    /// The serving of each health probe, which is the root of a tree.
    probes: Table<CallId, u32>,
    /// The current event, and the span that it works for. Other events ignore it, so plain messages need not reset it.
    current: Option<(u64, u32)>,
    /// The last event whose further calls are incidental.
    incidental_event: Option<u64>,
    /// By node: the last span of each computation that has not ended.
    computations: Vec<Table<ComputationId, u32>>,
    /// The open waits at entries and guards: the parent, the name of the guard, the node behind it, and the span.
    waits: BTreeSet<(u32, u32, NodeId, u32)>,
    /// For each change that a service has got, by [`message_key`]: its serving, and when a queue last gave it to a worker.
    messages: Table<u64, (u32, Option<Time>)>,
    /// By [`message_key`]: how often a change has come again.
    repeats: Table<u64, u64>,
    /// The services that have given a message to a worker.
    queues: BTreeSet<u32>,
    /// The time in the queue of the message that answers a poll.
    deliveries: Table<CallId, u32>,
    /// The number of spans at the last crash, and the indices of those that had not ended then.
    at_last_crash: (usize, Vec<usize>),
    stalls: CallStalls,
}

/// Identifies a request at a service, and the message that a queue makes of it.
fn message_key(service: u32, request: &Request, terms: &Terms) -> u64 {
    match request {
        // A change feed publishes it as a write.
        Request::CompareAndSet { key, new, .. } => {
            message_key(service, &Request::Write { key: *key, value: new.clone() }, terms)
        }
        _ => stable_hash(&(service, request, terms.idempotency)),
    }
}

fn summary(request: &Request, terms: &Terms) -> CallSummary {
    CallSummary {
        key: request.key(),
        endpoint: None,
        identity: terms.idempotency.map_or(0, |key| stable_hash(&key) as u32 | 1),
        is_read: request.is_read(),
        is_fill: matches!(request, Request::Fill { value: Some(_), .. }),
        is_change: !request.is_read() && !request.is_of_worker() && !matches!(request, Request::Fill { .. }),
        is_denied: false,
    }
}

const fn outcome_of(result: Result<&Reply, CallError>) -> SpanOutcome {
    match result {
        Ok(Reply::Ok(_) | Reply::No(_) | Reply::Message(_) | Reply::Group(_)) => SpanOutcome::Done,
        Ok(Reply::Degraded(_)) => SpanOutcome::Degraded,
        Ok(Reply::Unknown(_)) => SpanOutcome::Unknown,
        Ok(Reply::NotDone(NotDone::Redirect(_))) => SpanOutcome::Redirected,
        Ok(Reply::NotDone(NotDone::Unavailable)) => SpanOutcome::Unavailable,
        Ok(Reply::NotDone(NotDone::Overloaded)) => SpanOutcome::Overloaded,
        Ok(Reply::NotDone(NotDone::Unsupported)) => SpanOutcome::Unsupported,
        Ok(Reply::NotDone(NotDone::Compensated)) => SpanOutcome::Compensated,
        Ok(Reply::NotDone(NotDone::Fenced)) => SpanOutcome::Fenced,
        Ok(Reply::NotDone(NotDone::Failed | NotDone::ReportedByScript)) => SpanOutcome::Failed,
        Err(CallError::Refused) => SpanOutcome::ConnectionRefused,
        Err(CallError::Reset) => SpanOutcome::ConnectionReset,
        Err(CallError::Timeout) => SpanOutcome::TimedOut,
    }
}

impl SpanRecorder {
    pub(crate) fn len(&self) -> usize {
        self.spans.len() + self.stalls.len()
    }

    pub(crate) fn note_endpoint(&mut self, call: CallId, endpoint: Option<EndpointId>) {
        if let Some(place) = place_of_call(&self.call_ids, call) {
            self.summaries[place].endpoint = endpoint;
        }
    }

    fn open(&mut self, kind: SpanKind, parent: u32, (node, peer): (NodeId, NodeId), start: Time) -> u32 {
        let (outcome, end) = (SpanOutcome::Open, Time::MAX);
        self.spans.push(RequestSpan {
            kind,
            outcome,
            loss: None,
            is_incidental: false,
            node,
            peer,
            start,
            end,
            parent,
            link: NONE,
            name: NONE,
        });
        u32::try_from(self.spans.len() - 1).expect("the memory limit ends a run earlier")
    }

    fn open_call(&mut self, call: CallId, parent: u32, ends: (NodeId, NodeId), start: Time) -> u32 {
        let span = self.open(SpanKind::Call, parent, ends, start);
        self.spans[span as usize].link = u32::try_from(call.0).unwrap_or(NONE);
        span
    }

    /// Adds a span that is complete, unless it has no parent.
    fn add(
        &mut self,
        kind: SpanKind,
        parent: u32,
        node: NodeId,
        (start, end): (Time, Time),
    ) -> Option<&mut RequestSpan> {
        let index = (parent != NONE).then(|| self.open(kind, parent, (node, node), start))?;
        self.close(index, SpanOutcome::Done, end)
    }

    /// Like [`Self::add`], but skips a span of zero length.
    fn add_time(
        &mut self,
        kind: SpanKind,
        parent: u32,
        node: NodeId,
        (start, end): (Time, Time),
    ) -> Option<&mut RequestSpan> {
        self.add(kind, if start < end { parent } else { NONE }, node, (start, end))
    }

    fn close(&mut self, index: u32, outcome: SpanOutcome, end: Time) -> Option<&mut RequestSpan> {
        let span = self.spans.get_mut(index as usize).filter(|span| span.outcome == SpanOutcome::Open)?;
        (span.outcome, span.end) = (outcome, end);
        Some(span)
    }

    fn get(&mut self, index: u32) -> Option<&mut RequestSpan> {
        self.spans.get_mut(index as usize)
    }

    fn name(&mut self, name: &str) -> u32 {
        let unused = self.names.len() as u32;
        self.names.get(name).copied().unwrap_or_else(|| *self.names.entry(name.to_owned()).or_insert(unused))
    }

    #[inline]
    fn computations(&mut self, node: NodeId) -> &mut Table<ComputationId, u32> {
        let index = node.0 as usize;
        if index >= self.computations.len() {
            self.computations.resize_with(index + 1, Table::new);
        }
        &mut self.computations[index]
    }

    #[inline]
    fn of_call(&self, call: CallId) -> [u32; 2] {
        if call.is_probe() {
            return [NONE, self.probes.get(call).copied().unwrap_or(NONE)];
        }
        match place_of_call(&self.call_ids, call) {
            Some(place) => self.calls[place],
            None => self.polls.spans_of(call),
        }
    }

    fn index(&self, id: SpanId) -> u32 {
        match id.owner {
            SpanOwner::Background => NONE,
            SpanOwner::Served(call) => self.of_call(call)[1],
            SpanOwner::Recorded(index) => index,
        }
    }

    pub(super) fn current(&self, event: u64) -> SpanId {
        let current = self.current.filter(|&(of, _)| of == event);
        SpanId::of(current.map_or(SpanOwner::Background, |(_, index)| SpanOwner::Recorded(index)))
    }

    pub(super) fn resume(&mut self, id: SpanId, event: u64) {
        self.current = Some((event, self.index(id)));
        self.incidental_event = id.is_incidental.then_some(event);
    }

    pub(super) fn begin_operation(
        &mut self,
        client: NodeId,
        (name, number): (&str, u64),
        intended: Time,
        now: Time,
    ) -> SpanId {
        let (root, name) = (self.open(SpanKind::Operation, NONE, (client, client), intended), self.name(name));
        self.operations.push((name, number, root));
        self.add_time(SpanKind::SessionWait, root, client, (intended, now));
        SpanId::of(SpanOwner::Recorded(root))
    }

    pub(super) fn end_operation(&mut self, operation: SpanId, outcome: SpanOutcome, now: Time) {
        self.close(self.index(operation), outcome, now);
    }

    pub(super) fn add_activity(&mut self, id: SpanId, node: NodeId, activity: Activity, now: Time) {
        let first = self.spans.len();
        self.add_spans_of(activity, self.index(id), node, now);
        self.spans[first..].iter_mut().for_each(|span| span.is_incidental = id.is_incidental);
    }

    fn add_spans_of(&mut self, activity: Activity, parent: u32, node: NodeId, now: Time) {
        let Some(since) = self.get(parent).map(|owner| owner.start) else { return };
        let instant = (now, now);
        let (kind, times, outcome, guard, peer) = match activity {
            Activity::EntryWaitBegan => return self.begin_wait(SpanKind::EntryWait, (parent, NONE, node), node, now),
            Activity::EntryWaitEnded => return self.end_wait((parent, NONE, node), SpanOutcome::Done, now),
            // `SpanTrees` moves its start behind the earlier activities.
            Activity::WaitedFor(other) => {
                let link = self.index(other);
                return self
                    .add_time(SpanKind::SharedWait, parent, node, (since, now))
                    .map_or((), |wait| wait.link = link);
            }
            Activity::GuardWaitBegan { guard, callee } => {
                let place = (parent, self.name(guard), callee);
                return self.begin_wait(SpanKind::GuardWait, place, node, now);
            }
            Activity::GuardWaitEnded { guard, callee, timed_out } => {
                let place = (parent, self.name(guard), callee);
                return self.end_wait(place, if timed_out { SpanOutcome::TimedOut } else { SpanOutcome::Done }, now);
            }
            Activity::Backoff(length) => (SpanKind::Backoff, (now, now + length), SpanOutcome::Done, None, None),
            Activity::Sleep(length) => (SpanKind::Sleep, (now, now + length), SpanOutcome::Done, None, None),
            Activity::LockWait(length) => (SpanKind::LockWait, (now, now + length), SpanOutcome::Done, None, None),
            Activity::LockWaitExpired => (SpanKind::Failure, instant, SpanOutcome::LockHeld, None, None),
            Activity::LockLost => (SpanKind::Failure, instant, SpanOutcome::LockLost, None, None),
            Activity::Refused { guard, callee } => {
                (SpanKind::Failure, instant, SpanOutcome::Refused, Some(guard), callee)
            }
            Activity::NoReadyReplica { callee } => {
                (SpanKind::Failure, instant, SpanOutcome::Unavailable, None, Some(callee))
            }
            Activity::NotUnderstood => (SpanKind::Failure, instant, SpanOutcome::NotUnderstood, None, None),
            Activity::FailedOnPurpose => (SpanKind::Failure, instant, SpanOutcome::FailedOnPurpose, None, None),
            Activity::UnknownEndpoint => (SpanKind::Failure, instant, SpanOutcome::UnknownEndpoint, None, None),
            Activity::DeliveryEnded { is_done } => {
                let outcome = if is_done { SpanOutcome::Done } else { SpanOutcome::Failed };
                return self.close(parent, outcome, now).map_or((), |_| ());
            }
            Activity::Expired => return self.close(parent, SpanOutcome::TimedOut, now).map_or((), |_| ()),
        };
        if times.0 < times.1 || outcome != SpanOutcome::Done {
            let name = guard.map_or(NONE, |guard| self.name(guard));
            if let Some(span) = self.add(kind, parent, node, times) {
                (span.outcome, span.name, span.peer) = (outcome, name, peer.unwrap_or(node));
            }
        }
    }

    fn begin_wait(&mut self, kind: SpanKind, (parent, name, peer): (u32, u32, NodeId), node: NodeId, now: Time) {
        let wait = self.open(kind, parent, (node, peer), now);
        self.spans[wait as usize].name = name;
        self.waits.insert((parent, name, peer, wait));
    }

    /// Ends the oldest wait of a request at one place.
    fn end_wait(&mut self, (parent, name, peer): (u32, u32, NodeId), outcome: SpanOutcome, now: Time) {
        if let Some(&open) = self.waits.range((parent, name, peer, 0)..(parent, name, peer, NONE)).next() {
            self.waits.remove(&open);
            self.close(open.3, outcome, now);
        }
    }

    /// Opens a delivery if a queue sends one of its own messages on, as it does with a dead letter.
    fn begin_move(
        &mut self,
        queue: u32,
        node: NodeId,
        (request, terms): (&Request, &Terms),
        now: Time,
    ) -> Option<u32> {
        let key = self.queues.contains(&queue).then(|| message_key(queue, request, terms))?;
        let (sent, given) = self.messages.get_mut(key)?;
        // A replicated queue can give a message up that no worker has got, if its leader changed before the reply.
        let (sent, given) = (*sent, given.replace(now));
        let RequestSpan { start, end, .. } = self.spans[sent as usize];
        let since = given.unwrap_or(if end <= now { end } else { start });
        let queued = self.open(SpanKind::Queued, sent, (node, node), since);
        self.close(queued, SpanOutcome::Done, now);
        Some(self.open(SpanKind::Delivery, sent, (node, node), now))
    }

    pub(crate) fn finish(mut self, now: Time) -> SpanTrees {
        self.record_polls(|_| true);
        let spans_of_calls = self.calls.into_iter().map(|[call, _]| call).zip(self.summaries);
        let mut calls: Vec<_> = self.call_ids.into_iter().zip(spans_of_calls).chain(self.polls.recorded()).collect();
        calls.sort_by_key(|&(id, _)| id);

        let mut names = vec![String::new(); self.names.len()];
        self.names.into_iter().for_each(|(name, index)| names[index as usize] = name);
        let mut trees = SpanTrees::new(self.spans, names, self.operations, calls, now);
        trees.stalls = self.stalls;
        trees
    }
}
