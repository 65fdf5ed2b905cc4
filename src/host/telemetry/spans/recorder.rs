//! The recording of spans while a run goes on.

mod polls;
mod stalls;

use std::collections::{BTreeMap, BTreeSet};

use partita_kernel::{Span, Table, Time, stable_hash};

use self::polls::Polls;
use super::trees::CallStalls;
use super::{
    Activity, CallLoss, CallSummary, NONE, RequestSpan, SpanId, SpanKind, SpanOutcome, SpanOwner, SpanTrees,
};
use crate::calls::call_packet::CallPacket;
use crate::calls::kept::place_of_call;
use crate::calls::lineage::REPEAT;
use crate::core::Core;
use crate::event::{Body, Outgoing, Packet};
use crate::{
    CallError, CallId, ComputationId, DropCause, EndpointId, FaultId, NodeId, NotDone, QueuedRequest, Reply, Request,
    Terms,
};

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

/// The host's hooks. Each does nothing without a record.
impl Core {
    /// Records the start of a call.
    pub(crate) fn span_call(&mut self, call: CallId, ends: (NodeId, NodeId), (request, terms): &(Request, Terms)) {
        let (now, event, service) = (self.now(), self.moment.record, self.nodes[ends.0.0 as usize].service);
        let Some(spans) = &mut self.spans else { return };
        let parent = match request {
            Request::Take => return spans.polls.begin(call, ends, now),
            // No work waits for a heartbeat, and a fetch is not for the last message.
            Request::Extend { .. } | Request::Return { .. } | Request::Group { .. } => NONE,
            _ => spans
                .begin_move(service, ends.0, (request, terms), now)
                .unwrap_or_else(|| spans.index(spans.current(event))),
        };
        if let (Request::Acknowledge { .. }, Some(delivery)) = (request, spans.get(parent))
            && delivery.kind == SpanKind::Delivery
        {
            spans.close(parent, SpanOutcome::Done, now);
        }
        let span = spans.open_call(call, parent, ends, now);
        spans.spans[span as usize].is_incidental = spans.incidental_event == Some(event);
        spans.call_ids.push(call);
        spans.calls.push([span, NONE]);
        spans.summaries.push(summary(request, terms));
    }

    /// Records the arrival of a request at a host whose process will get it.
    pub(crate) fn span_arrival(&mut self, call: CallId, Packet { from, to, .. }: Packet) {
        let now = self.now();
        let Some(spans) = &mut self.spans else { return };
        if spans.polls.note_arrival(call, now) {
            return;
        }

        let serve = spans.open(SpanKind::Serve, spans.of_call(call)[0], (to, from), now);
        match place_of_call(&spans.call_ids, call) {
            Some(place) => spans.calls[place][1] = serve,
            None => spans.polls.note_serving(call, serve),
        }
    }

    /// Records the start of a health probe.
    pub(crate) fn span_probe(&mut self, id: CallId, node: NodeId) {
        let now = self.now();
        let Some(spans) = &mut self.spans else { return };
        let serve = spans.open(SpanKind::Serve, NONE, (node, node), now);
        spans.probes.insert(id, serve);
    }

    /// Records the end of a health probe, and returns the index of its span.
    pub(crate) fn span_probe_end(&mut self, id: CallId, has_reached_process: bool) -> Option<usize> {
        let (now, spans) = (self.now(), self.spans.as_mut()?);
        let [_, serve] = spans.of_call(id);
        if let Some(&mut RequestSpan { node, start, .. }) = spans.close(serve, SpanOutcome::TimedOut, now)
            && !has_reached_process
        {
            spans.add_time(SpanKind::HostWait, serve, node, (start, now));
        }
        Some(serve as usize)
    }

    /// Records that a process begins to handle a request.
    pub(crate) fn span_request(&mut self, call: CallId, node: NodeId, (request, terms): &(Request, Terms)) {
        let (now, event, service) = (self.now(), self.moment.record, self.nodes[node.0 as usize].service);
        let Some(spans) = &mut self.spans else { return };
        let [_, serve] = spans.of_call(call);
        let Some(arrived) = spans.get(serve).map(|serve| serve.start) else { return };
        spans.add_time(SpanKind::HostWait, serve, node, (arrived, now));
        spans.current = Some((event, serve));
        if !request.is_read() && request.key().is_some() {
            // A request that is sent again stays the message of its first sending, unless that had no effect.
            let key = message_key(service, request, terms);
            let first = spans.messages.get(key).map(|&(first, _)| spans.spans[first as usize].outcome);
            if !matches!(
                first,
                Some(SpanOutcome::Open | SpanOutcome::Done | SpanOutcome::Unknown | SpanOutcome::Crashed)
            ) {
                spans.messages.insert(key, (serve, None));
            }
            if first.is_some() && terms.idempotency.is_some() {
                let earlier = spans.repeats.get(key).map_or(1, |count| count + 1);
                spans.repeats.insert(key, earlier);
                spans
                    .messages
                    .insert(message_key(service, request, &terms.for_call(REPEAT + earlier)), (serve, None));
            }
        }
    }

    /// Records the reply of a process.
    pub(crate) fn span_reply(&mut self, call: CallId, node: NodeId, reply: &Reply) {
        let (now, service) = (self.now(), self.nodes[node.0 as usize].service);
        let Some(spans) = &mut self.spans else { return };
        if matches!(reply, Reply::No(_)) && spans.polls.note_empty_reply(call, now) {
            return;
        }

        spans.record_poll(call);
        let name = if let Reply::Unknown(reason) = reply { spans.name(reason) } else { NONE };
        spans
            .close(spans.of_call(call)[1], outcome_of(Ok(reply)), now)
            .into_iter()
            .for_each(|serve| serve.name = name);
        let Reply::Message(message) = reply else { return };
        spans.queues.insert(service);
        let known = spans.messages.get_mut(message_key(service, &message.request, &message.terms));
        let Some((sent, given_before)) = known.map(|(sent, given)| (*sent, given.replace(now))) else { return };
        let RequestSpan { start, end, .. } = spans.spans[sent as usize];
        let since = given_before.unwrap_or(if end <= now { end } else { start });
        let queued = spans.open(SpanKind::Queued, sent, (node, node), since);
        spans.close(queued, SpanOutcome::Done, now);
        spans.deliveries.insert(call, queued);
    }

    /// A process begins the work for one message of a batch.
    pub(super) fn span_delivery(&mut self, (source, node): (NodeId, NodeId), message: &QueuedRequest) -> SpanId {
        let (now, [service, consumer]) = (self.now(), [source, node].map(|it| self.nodes[it.0 as usize].service));
        let Some(spans) = &mut self.spans else { return SpanId::default() };
        let sent = spans.messages.get(message_key(service, &message.request, &message.terms)).map_or(NONE, |it| it.0);
        if let Some(&mut RequestSpan { start, end, .. }) = spans.get(sent) {
            let queued = spans.add(SpanKind::Queued, sent, source, (if end <= now { end } else { start }, now));
            queued.into_iter().for_each(|queued| queued.link = consumer);
        }
        let delivery = spans.open(SpanKind::Delivery, sent, (node, source), now);
        spans.spans[delivery as usize].link = consumer;
        SpanId::of(SpanOwner::Recorded(delivery))
    }

    /// Records the processor time of the handler whose output is sent now.
    pub(crate) fn span_departures(&mut self, node: NodeId, effects: &[Outgoing]) {
        let now = self.now();
        let Some(spans) = &mut self.spans else { return };
        for effect in effects {
            let Outgoing::Send { body: Body::Call(slot), .. } = *effect else { continue };
            let worked = match *self.posts.get(slot) {
                CallPacket::Request { call, .. } => {
                    let call = spans.get(spans.of_call(call)[0]).filter(|call| call.end >= now);
                    call.map(|call| (call.parent, std::mem::replace(&mut call.start, now)))
                }
                CallPacket::Answer { call, .. } => {
                    let [_, serve] = spans.of_call(call);
                    spans.get(serve).map(|span| (serve, std::mem::replace(&mut span.end, now)))
                }
                CallPacket::Notice { .. } | CallPacket::Segment(_) => None,
            };
            if let Some((parent, since)) = worked {
                spans.add_time(SpanKind::Work, parent, node, (since, now));
            }
        }
    }

    /// A packet was dropped, because of this fault if it is known.
    pub(crate) fn span_drop(&mut self, packet: Packet, cause: DropCause, fault: Option<FaultId>) {
        let (Some(spans), Body::Call(slot)) = (&mut self.spans, packet.body) else { return };
        let Some(call) = self.posts.get(slot).call() else { return };
        spans.record_poll(call);

        let receiver = &self.nodes[packet.to.0 as usize];
        let loss = match cause {
            DropCause::Loss(_) => CallLoss::Lost,
            DropCause::Corrupted(_) => CallLoss::Corrupted,
            DropCause::Cut(_) => CallLoss::Cut,
            DropCause::StaleName(_) => CallLoss::StaleName,
            DropCause::QueueFull(_) => CallLoss::QueueFull,
            DropCause::Refused(Some(fault))
                if self.parts[packet.to.0 as usize].departures.contains(&(fault, crate::Departure::Closed)) =>
            {
                CallLoss::Draining
            }
            DropCause::Refused(Some(_)) => CallLoss::Broken,
            DropCause::Refused(None) if receiver.is_up && receiver.is_ready => CallLoss::Forbidden,
            DropCause::Refused(None) if receiver.is_up => CallLoss::NotReady,
            DropCause::Refused(None) | DropCause::ReceiverDown => CallLoss::Down,
        };
        let name = fault.and_then(|fault| self.fault_names.get(&fault)).map_or(NONE, |name| spans.name(name));
        // A reply to a caller that has given up is no loss.
        if let Some(call) = spans.get(spans.of_call(call)[0]).filter(|call| call.outcome == SpanOutcome::Open) {
            (call.loss, call.name) = (Some(loss), name);
        }
    }

    /// Gives the drop that was just recorded a reason that its [`DropCause`] cannot express.
    pub(crate) fn span_loss(&mut self, call: CallId, loss: CallLoss) {
        let Some(spans) = &mut self.spans else { return };
        spans.record_poll(call);
        if let Some(call) = spans.get(spans.of_call(call)[0]).filter(|call| call.outcome == SpanOutcome::Open) {
            call.loss = Some(loss);
        }
    }

    /// A fault fails a request before the process handles it.
    pub(crate) fn span_injected_error(&mut self, request: SpanId, node: NodeId, fault: FaultId) {
        let now = self.now();
        let Some(spans) = &mut self.spans else { return };
        let name = self.fault_names.get(&fault).map_or(NONE, |name| spans.name(name));
        if let SpanOwner::Served(call) = request.owner {
            spans.record_poll(call);
        }
        if let Some(failure) = spans.add(SpanKind::Failure, spans.index(request), node, (now, now)) {
            (failure.outcome, failure.name) = (SpanOutcome::InjectedError, name);
        }
    }

    /// The host of a caller learns the end of a call.
    pub(crate) fn span_call_end(&mut self, call: CallId, result: &Result<Reply, CallError>) {
        let now = self.now();
        let Some(spans) = &mut self.spans else { return };
        if let Ok(Reply::No(_)) = result {
            spans.polls.forget(call);
            if let Some(place) = place_of_call(&spans.call_ids, call) {
                spans.summaries[place].is_denied = true;
            }
        }

        spans.record_poll(call);
        let outcome = outcome_of(result.as_ref().map_err(|&error| error));
        let Some(parent) = spans.close(spans.of_call(call)[0], outcome, now).map(|call| call.parent) else { return };
        let is_move = |span: &mut RequestSpan| span.kind == SpanKind::Delivery && span.node == span.peer;
        if outcome == SpanOutcome::Done && spans.get(parent).is_some_and(is_move) {
            spans.close(parent, SpanOutcome::Done, now);
        }
    }

    /// A process begins to handle the end of a call.
    pub(crate) fn span_answer(&mut self, call: CallId, result: &Result<Reply, CallError>) {
        let (now, event) = (self.now(), self.moment.record);
        let Some(spans) = &mut self.spans else { return };
        let Some(&mut RequestSpan { mut parent, node, peer, end, .. }) = spans.get(spans.of_call(call)[0]) else {
            return;
        };
        spans.add_time(SpanKind::HostWait, parent, node, (end, now));
        if let Ok(Reply::Message(_)) = result {
            let queued = spans.deliveries.remove(call).and_then(|queued| spans.get(queued).copied());
            parent = spans.open(SpanKind::Delivery, queued.map_or(NONE, |queued| queued.parent), (node, peer), now);
        }
        spans.current = Some((event, parent));
    }

    /// A handler asks for a computation.
    pub(crate) fn span_computation(&mut self, node: NodeId, id: ComputationId) {
        let (now, event) = (self.now(), self.moment.record);
        let Some(spans) = &mut self.spans else { return };
        let parent = spans.index(spans.current(event));
        if parent != NONE {
            let wait = spans.open(SpanKind::CoreWait, parent, (node, node), now);
            spans.computations(node).insert(id, wait);
        }
    }

    /// A core begins a computation that takes `cost`.
    pub(crate) fn span_work(&mut self, node: NodeId, id: ComputationId, cost: Span) {
        let now = self.now();
        let Some(spans) = &mut self.spans else { return };
        let Some(&wait) = spans.computations(node).get(id) else { return };
        let Some(span) = spans.close(wait, SpanOutcome::Done, now) else { return };
        if span.start == now {
            (span.kind, span.end) = (SpanKind::Work, now + cost);
        } else if let parent = span.parent
            && spans.add_time(SpanKind::Work, parent, node, (now, now + cost)).is_some()
        {
            let work = spans.spans.len() as u32 - 1;
            spans.computations(node).insert(id, work);
        }
    }

    /// Records that a running computation takes `cost` in all, because its core has changed speed.
    pub(crate) fn span_new_cost(&mut self, node: NodeId, id: ComputationId, cost: Span) {
        let Some(spans) = &mut self.spans else { return };
        let Some(&index) = spans.computations(node).get(id) else { return };
        let Some(work) = spans.get(index).filter(|span| span.kind == SpanKind::Work) else { return };
        work.end = work.start + cost;

        // If the computation was paused, the last crash may have taken its span for finished.
        spans.at_last_crash.1.push(index as usize);
    }

    /// A process begins to handle the end of a computation.
    pub(crate) fn span_computed(&mut self, node: NodeId, id: ComputationId) {
        let (now, event) = (self.now(), self.moment.record);
        let Some(spans) = &mut self.spans else { return };
        let Some(work) = spans.computations(node).remove(id) else { return };
        let RequestSpan { parent, end, .. } = spans.spans[work as usize];
        spans.add_time(SpanKind::HostWait, parent, node, (end, now));
        spans.current = Some((event, parent));
    }

    /// Ends the open spans of a process that has died.
    pub(crate) fn span_crash(&mut self, node: NodeId, fault: FaultId) {
        let now = self.now();
        let Some(spans) = &mut self.spans else { return };
        let name = self.fault_names.get(&fault).map_or(NONE, |name| spans.name(name));
        spans.record_polls(|ends| ends.contains(&node));

        let (known, unfinished) = &mut spans.at_last_crash;
        unfinished.extend(std::mem::replace(known, spans.spans.len())..spans.spans.len());
        unfinished.retain(|&index| {
            let span = &mut spans.spans[index];
            if span.node == node && span.end > now {
                (span.outcome, span.end, span.name) = (SpanOutcome::Crashed, now, name);
            }
            span.end > now
        });
        spans.computations(node).clear();
    }
}
