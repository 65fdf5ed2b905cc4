//! The effects of a handler: the processor time that delays them, and the packets that they send or that are dropped.

use partita_kernel::{Span, stable_hash};

use super::{Bodies, Core, scale};
use crate::event::{Body, Event, Outgoing, Packet, class};
use crate::network::next_ordinal;
use crate::processes::run_queue::{Job, JobEnd};
use crate::telemetry::record::Tag;
use crate::telemetry::tally::Touch;
use crate::{DropCause, FaultId, NodeId};

impl Core {
    /// Ends a handler. Its output is sent now, or when its work ends.
    #[inline]
    pub(crate) fn finish(&mut self, node: NodeId, bodies: &mut dyn Bodies) {
        if self.moment.work.is_zero() && self.nodes[node.0 as usize].is_plain {
            match self.outbox[..] {
                [] => {}
                [Outgoing::Send { to, body }] => {
                    self.outbox.clear();
                    self.send(node, to, body, bodies);
                }
                _ => self.flush(node, bodies),
            }
        } else {
            self.finish_with_care(node, bodies);
        }
    }

    #[cold]
    fn finish_with_care(&mut self, node: NodeId, bodies: &mut dyn Bodies) {
        if self.falls_ill(node) {
            let effects = std::mem::take(&mut self.outbox);
            self.discard(&effects, bodies);
            return;
        }
        let leaves = |effect: &&Outgoing| matches!(effect, Outgoing::Send { to, .. } if *to != node);
        let sent = self.outbox.iter().filter(leaves).count() as u64;
        let (work, part) = (self.moment.work, self.part(node));
        let work = work + part.send_cpu.times(sent);
        if work.is_zero() && part.cpu.is_zero() {
            return self.flush(node, bodies);
        }
        let slowness = part.ails.slowness_ppb(part.slowness_ppb);
        let cost = scale(part.cpu, slowness) + scale(work, slowness);
        self.touch_slowdowns(node);
        self.begin_work(node, cost);
    }

    fn begin_work(&mut self, node: NodeId, cost: Span) {
        let effects = std::mem::take(&mut self.outbox);
        let ends_at = self.now() + cost;
        let cause = self.moment.record;
        let run = &mut self.part(node).run;
        let job = run.begin(Job { cause, effects, ends: JobEnd::At(ends_at, None) });
        let event = self.schedule(ends_at, class::WORK, node, Event::WorkDone { node, job });
        let run = &mut self.part(node).run;
        if let Some(job) = &mut run.jobs[job as usize] {
            job.ends = JobEnd::At(ends_at, event);
        }
        let is_held = run.is_held();
        self.state(node).is_held = is_held;
        self.measure_cores(node);
    }

    /// Executes everything in the outbox.
    #[inline(never)]
    pub(crate) fn flush(&mut self, node: NodeId, bodies: &mut dyn Bodies) {
        let mut next = 0;
        while let Some(effect) = self.outbox.get(next) {
            match *effect {
                Outgoing::Send { to, body } => self.send(node, to, body, bodies),
                Outgoing::Disk { operation, slot } => self.start_disk(node, operation, slot),
                Outgoing::Compute { id, work } => self.compute(node, id, work),
            }
            next += 1;
        }
        self.outbox.clear();
    }

    /// Frees the payloads of effects that will not be executed.
    pub(crate) fn discard(&mut self, effects: &[Outgoing], bodies: &mut dyn Bodies) {
        for effect in effects {
            match *effect {
                Outgoing::Send { body, .. } => self.free(body, bodies),
                Outgoing::Disk { slot, .. } => drop(self.disk_operations.take(slot)),
                Outgoing::Compute { .. } => {}
            }
        }
    }

    fn free(&mut self, body: Body, bodies: &mut dyn Bodies) {
        match body {
            Body::Message(slot) => bodies.discard(slot),
            Body::Call(slot) | Body::Segment(slot) => drop(self.posts.take(slot)),
        }
    }

    /// Sends a packet into the network.
    #[inline(never)]
    pub(crate) fn send(&mut self, from: NodeId, to: NodeId, body: Body, bodies: &mut dyn Bodies) {
        self.census.sent += 1;
        let ordinal = next_ordinal(&mut self.nodes, from, to);
        match self.network.mere_delay(&self.nodes, (from, to), ordinal) {
            Some(delay) => {
                let packet = Packet { from, to, cause: self.moment.record, number: ordinal * 2, body };
                self.schedule_inline(self.now() + delay, class::DELIVERY, to, Event::Arrive(packet));
            }
            None => self.send_by_fate((from, to), ordinal, body, bodies),
        }
    }

    /// Drops a packet: counts it, records it, and frees its payload. Returns the trace record.
    pub(crate) fn drop_packet(&mut self, packet: Packet, cause: DropCause, bodies: &mut dyn Bodies) -> u64 {
        let fault = self.fault_behind(packet.to, cause);
        if let Some(fault) = fault {
            self.touch(fault, Touch::of(packet.body), 1);
        }
        self.record_drop(packet, cause, fault, bodies)
    }

    /// Returns the fault that is blamed if a packet to this node is dropped now.
    pub(crate) fn fault_behind(&self, receiver: NodeId, cause: DropCause) -> Option<FaultId> {
        match cause {
            // Blame the earliest active crash, as with cuts; none if the node is only not ready yet.
            DropCause::ReceiverDown | DropCause::Refused(None) => {
                self.parts[receiver.0 as usize].crashes.first().map(|holder| holder.fault)
            }
            cause => cause.fault(),
        }
    }

    /// As [`Self::drop_packet`], for a packet that already counts as touched by its fault.
    pub(crate) fn record_drop(
        &mut self,
        packet: Packet,
        cause: DropCause,
        fault: Option<FaultId>,
        bodies: &mut dyn Bodies,
    ) -> u64 {
        *self.census.dropped.entry(cause.name()).or_default() += 1;
        if let Some(fault) = fault {
            *self.killed.entry(fault).or_default() += 1;
        }
        if let DropCause::Cut(fault) = cause {
            self.back_off(packet, fault);
        }
        self.span_drop(packet, cause, fault);
        let (payload, label) = match packet.body {
            Body::Message(slot) => (bodies.hash(slot), self.trace.is_keeping().then(|| bodies.label(slot))),
            Body::Call(slot) | Body::Segment(slot) => {
                let call = self.posts.get(slot);
                let label = self.trace.is_keeping().then(|| call.label());
                (stable_hash(call), label)
            }
        };
        self.keep_payload(packet.body);
        let about = (packet.to, packet.from, packet.number * 16 + cause.number(), payload);
        let name = fault.and_then(|fault| self.fault_names.get(&fault).filter(|_| label.is_some())).cloned();
        let label = || format!("{}\t{}", label.unwrap_or_default(), name.unwrap_or_default());
        let record = self.enter(Tag::Drop, about, packet.cause, label);
        self.free(packet.body, bodies);
        record
    }
}
