//! The record of the waits for retransmissions. Few calls have one, so they are kept beside the spans.

use partita_kernel::Time;

use super::super::{CallLoss, CallStall, NONE, SpanOutcome};
use crate::core::Core;
use crate::event::{Body, Packet};
use crate::network::tcp::WireLoss;
use crate::{CallId, DropCause, FaultId};

impl Core {
    /// Records that a packet waits for a retransmission from now on, or that its wait has this `end`.
    pub(crate) fn span_stall(&mut self, packet: Packet, blamed: WireLoss, end: Option<Time>) {
        let now = self.now();
        let (Some(spans), Body::Call(slot)) = (&mut self.spans, packet.body) else { return };
        let Some(id) = self.posts.get(slot).call() else { return };
        spans.record_poll(id);
        let [index, _] = spans.of_call(id);
        let Some(call) = spans.get(index).copied() else { return };

        let name = blamed.fault.and_then(|fault| self.fault_names.get(&fault)).map_or(NONE, |name| spans.name(name));
        let latest =
            CallStall { start: now, end: end.unwrap_or(Time::MAX), is_of_link: blamed.fault.is_none(), name };
        let stall = spans.stalls.entry((index, packet.to == call.node)).or_insert(latest);
        stall.end = latest.end;

        // A fault that prolongs the stall after the caller has given up is not to blame for the call.
        if call.outcome == SpanOutcome::Open {
            *stall = CallStall { start: stall.start, ..latest };
        }
    }

    /// Records that a caller has closed the connection of an open call, because of this fault if it is known.
    pub(crate) fn span_reset(&mut self, call: CallId, loss: CallLoss, fault: Option<FaultId>) {
        let Some(spans) = &mut self.spans else { return };
        let name = fault.and_then(|fault| self.fault_names.get(&fault)).map_or(NONE, |name| spans.name(name));
        spans.record_poll(call);
        if let Some(span) = spans.get(spans.of_call(call)[0]) {
            span.loss = Some(loss);
            span.name = name;
        }
    }

    /// Records that a call times out. If it is stalled and its link is still down, it counts as lost, as it would without TCP.
    pub(crate) fn span_timeout(&mut self, call: CallId) {
        let Some(spans) = &self.spans else { return };
        let [index, _] = spans.of_call(call);
        let mut stalls = spans.stalls.range((index, false)..=(index, true));
        let Some((&(_, is_reply), _)) = stalls.find(|(_, stall)| stall.end == Time::MAX) else { return };

        let span = &spans.spans[index as usize];
        let (from, to) = if is_reply { (span.peer, span.node) } else { (span.node, span.peer) };
        let (loss, fault) = match self.network.faults.severed(from, to) {
            Some(cut) => (CallLoss::Cut, Some(cut)),
            None if self.is_silent(to) => (CallLoss::Down, self.fault_behind(to, DropCause::ReceiverDown)),
            None => return,
        };

        let Some(spans) = &mut self.spans else { return };
        let name = fault.and_then(|fault| self.fault_names.get(&fault)).map_or(NONE, |name| spans.name(name));
        let span = &mut spans.spans[index as usize];
        span.loss = Some(loss);
        span.name = name;
    }
}
