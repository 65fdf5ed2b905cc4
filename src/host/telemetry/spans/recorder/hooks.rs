//! The host's hooks, which record spans. Each does nothing in a run without a record.

use partita_kernel::Span;

use super::super::{CallLoss, NONE, RequestSpan, SpanId, SpanKind, SpanOutcome, SpanOwner};
use super::{message_key, outcome_of, summary};
use crate::calls::call_packet::CallPacket;
use crate::calls::kept::place_of_call;
use crate::calls::lineage::REPEAT;
use crate::core::Core;
use crate::event::{Body, Outgoing, Packet};
use crate::{CallError, CallId, ComputationId, DropCause, FaultId, NodeId, QueuedRequest, Reply, Request, Terms};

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
    pub(in crate::telemetry::spans) fn span_delivery(
        &mut self,
        (source, node): (NodeId, NodeId),
        message: &QueuedRequest,
    ) -> SpanId {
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
