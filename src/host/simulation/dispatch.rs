//! The delivery of tasks to the code of a node that is not held. Frequent tasks have methods of their own, so that they need not be
//! moved into a [`Task`] first.

use partita_kernel::stable_hash;

use super::Simulation;
use crate::calls::call_packet::{CallPacket, Expiry, answer_label};
use crate::event::{Body, Packet, Task};
use crate::processes::request_work::AcceptedRequest;
use crate::telemetry::record::Tag;
use crate::{CallError, CallId, CausalContext, ComputationId, NodeId, Reply, RequestId};

impl Simulation {
    /// Runs a task.
    pub(crate) fn dispatch(&mut self, node: NodeId, task: Task) {
        let (core, Some(service)) = self.parts(node) else { return };
        match task {
            Task::Packet(packet) => self.dispatch_packet(node, &packet),
            Task::Answer { call, from, result, seen, cause } => {
                self.dispatch_answer((node, from), (call, cause), &result, seen);
            }
            Task::Computed { id, cause } => self.dispatch_computed(node, id, cause),
            Task::Timer { handle } => service.timer(core, node, handle),
            Task::Disk { operation, result, cause } => {
                core.record(Tag::Disk, (node, node, operation.0, stable_hash(&result)), cause, String::new);
                service.disk(core, node, operation, &result);
            }
            Task::Sockets { cause } => {
                core.record(Tag::Timer, (node, node, 0, 1), cause, || "ReadySockets".to_owned());
                service.sockets(core, node);
            }
            Task::Start => service.start(core, node),
            Task::Probe { id } => self.dispatch_probe(node, id),
            Task::GiveUp { .. } | Task::Leave { .. } => unreachable!("clients are no services"),
        }
    }

    /// Delivers a message or a request.
    pub(super) fn dispatch_packet(&mut self, node: NodeId, packet: &Packet) {
        let (core, Some(service)) = self.parts(node) else { return };
        core.census.delivered += 1;
        let slot = match packet.body {
            Body::Message(slot) => return service.receive(core, packet, slot),
            Body::Call(slot) => slot,
            Body::Segment(_) => unreachable!("a segment ends in the stack"),
        };
        let CallPacket::Request { call, request: asked, expires, headers, .. } = core.posts.take(slot) else {
            return;
        };
        let about = (node, packet.from, call.0, stable_hash(&(&*asked, headers)));
        core.record(Tag::Request, about, packet.cause, || format!("{}\t{}", asked.0.kind(), asked.0));
        core.span_request(call, node, &asked);
        let expires = if let Expiry::At(at) = expires { Some(at) } else { None };
        let accepted = AcceptedRequest { id: RequestId { call, from: packet.from }, asked, headers, expires };
        if !core.charge(node, &accepted) {
            service.request(core, node, &accepted);
        }
    }

    /// Delivers the result of a call. `cause` is the record of its arrival or timeout.
    pub(super) fn dispatch_answer(
        &mut self,
        (node, from): (NodeId, NodeId),
        (call, cause): (CallId, u64),
        result: &Result<Reply, CallError>,
        seen: Option<CausalContext>,
    ) {
        let (core, Some(service)) = self.parts(node) else { return };
        core.record(Tag::Answer, (node, from, call.0, stable_hash(result)), cause, || answer_label(result));
        core.span_answer(call, result);
        service.answer(core, node, call, result, seen);
    }

    /// Delivers the end of a computation, or the request whose work it was.
    pub(crate) fn dispatch_computed(&mut self, node: NodeId, id: ComputationId, cause: u64) {
        let (core, Some(service)) = self.parts(node) else { return };
        core.record(Tag::WorkDone, (node, node, id.0, 0), cause, String::new);
        core.span_computed(node, id);
        match core.charged(node, id) {
            Some(accepted) => {
                // For a planted panic, this callback handles a request.
                core.moment.tag = Tag::Request;
                service.request(core, node, &accepted);
            }
            None => service.computed(core, node, id),
        }
    }
}
