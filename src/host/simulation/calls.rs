//! The arrival of requests and answers at their hosts, and the end of a call.

use partita_kernel::stable_hash;

use super::{Simulation, Step};
use crate::calls::call::OpenCall;
use crate::calls::call_packet::{CallPacket, answer_label};
use crate::core::CLIENT;
use crate::event::{Packet, Task};
use crate::processes::parts::NodeState;
use crate::telemetry::record::Tag;
use crate::telemetry::sign::SeenSign;
use crate::{CallError, CallId, CallLoss, CausalContext, DropCause, FaultId, NodeId, Notice, Reply, ReplyTo};

impl Simulation {
    /// Handles the arrival of a call's packet at a host.
    pub(crate) fn arrive_call(&mut self, packet: Packet, slot: u32) {
        let is_held_client = self.is_held_client(packet.to);
        match *self.core.posts.get(slot) {
            CallPacket::Segment(_) => unreachable!("a segment has a body of its own"),
            CallPacket::Request { call, ref request, .. } => {
                let is_overflow = self.core.lacks_room_for(packet.to, &request.0);
                self.arrive_request(packet, call, is_overflow);
            }
            CallPacket::Answer { .. } | CallPacket::Notice { .. } if !self.is_up(packet.to) => {
                self.drop_packet(packet, DropCause::ReceiverDown);
            }
            CallPacket::Answer { .. } | CallPacket::Notice { .. } if is_held_client => {
                self.wait(packet.to, Task::Packet(packet));
            }
            CallPacket::Notice { key } => {
                let label = self.core.posts.take(slot).label();
                self.core.census.delivered += 1;
                let about = (packet.to, packet.from, packet.number, stable_hash(&key));
                self.core.record(Tag::Deliver, about, packet.cause, || label);
                self.core.calls.note_notice(Notice { to: ReplyTo { client: packet.to, key }, at: self.core.now() });
            }
            CallPacket::Answer { .. } => {
                if self.core.network.faults.affect_arrivals() && self.is_reply_lost(&packet, slot) {
                    return;
                }
                let CallPacket::Answer { call, result, seen } = self.core.posts.take(slot) else { return };
                if self.core.has_keepalive {
                    self.core.note_sign_of_life(packet.to, packet.from);
                }
                self.core.census.delivered += 1;
                let about = (packet.to, packet.from, call.0, stable_hash(&(&result, &seen)));
                self.core.record(Tag::Answer, about, packet.cause, || answer_label(&result));
                self.close_call(call, packet.from, result, seen);
            }
        }
    }

    /// Handles the arrival of a request: passes it to the process, refuses it, or drops it.
    fn arrive_request(&mut self, packet: Packet, call: CallId, is_overflow: bool) {
        let Packet { from, to, .. } = packet;
        let NodeState { is_up, is_ready, is_silent, service, .. } = *self.core.state(to);
        let is_welcome = !self.core.limits_callers
            || self.core.part(to).callers.as_ref().is_none_or(|callers| callers.contains(from));
        let is_served = is_up && is_ready && is_welcome;
        let refusal = if is_served {
            self.core.closed_by(to).or_else(|| self.core.refusing(&packet)).map(Some)
        } else {
            Some(None)
        };
        if service == CLIENT || (!is_up && is_silent) {
            self.core.touch_silence(to);
            self.lose_packet(packet, DropCause::ReceiverDown);
        } else if let Some(fault) = refusal {
            self.refuse(packet, call, fault);
            self.core.begin_reconnection(from, to);
        } else if let Some(fault) = self.core.awaited_reconnection(from, to) {
            self.refuse(packet, call, fault);
            self.core.span_loss(call, CallLoss::Reconnecting);
        } else if is_overflow {
            let paused_by = self.core.part(to).run.pauses.first().copied();
            self.drop_packet(packet, DropCause::QueueFull(paused_by));
        } else if !self.core.connect(call, packet) {
            self.refuse(packet, call, None);
            self.core.span_loss(call, CallLoss::NoConnection);
        } else {
            if let Some(open) = self.core.calls.get_mut(call) {
                open.received = true;
                open.callee = to;
            }
            self.core.stamp(to, packet.body);
            self.core.span_arrival(call, packet);
            if self.core.state(to).is_held {
                self.wait(to, Task::Packet(packet));
            } else {
                self.dispatch_packet(to, &packet);
            }
        }
    }

    /// Refuses the connection of a request, because of this fault if there is one.
    fn refuse(&mut self, packet: Packet, call: CallId, fault: Option<FaultId>) {
        self.with_bodies(packet.to, |core, bodies| {
            core.moment.record = core.drop_packet(packet, DropCause::Refused(fault), bodies);
            core.answer_call(packet.to, packet.from, call, Err(CallError::Refused), bodies);
        });
    }

    /// Hands the end of a call to its caller, if it still waits for it.
    fn close_call(
        &mut self,
        id: CallId,
        from: NodeId,
        result: Result<Reply, CallError>,
        seen: Option<CausalContext>,
    ) {
        self.core.measure_result(id, &result);
        let Some(call) = self.core.calls.close(id) else { return };
        self.core.hang_up(id);
        let now = self.core.now();
        self.core.calls.kept.note_ended(id, now, &result);
        self.core.span_call_end(id, &result);
        result.iter().for_each(|reply| self.usage.add_reply(reply));
        if let Some((_, deadline)) = call.deadline {
            self.core.agenda.cancel(deadline);
        }
        if self.core.state(call.caller).service == CLIENT {
            if matches!(result, Ok(Reply::Ok(_) | Reply::No(_))) {
                self.core.show(call.caller, SeenSign::Acknowledgement);
            }
            self.told = Some(Step::Answer { client: call.caller, from, tag: call.tag, result, seen });
            return;
        }
        let cause = self.core.moment.record;
        if self.core.state(call.caller).is_held {
            self.wait(call.caller, Task::Answer { call: id, from, result, seen, cause });
        } else {
            self.dispatch_answer((call.caller, from), (id, cause), &result, seen);
        }
    }

    pub(crate) fn give_up(&mut self, id: CallId) {
        let Some(call) = self.core.calls.get_mut(id) else { return };
        call.deadline = None;
        let OpenCall { caller, callee, cause, is_reset, .. } = *call;
        if self.is_held_client(caller) {
            return self.wait(caller, Task::GiveUp { call: id });
        }

        self.core.record(Tag::CallTimeout, (caller, callee, id.0, is_reset.into()), cause, String::new);
        if is_reset {
            self.close_call(id, callee, Err(CallError::Reset), None);
        } else {
            self.core.span_timeout(id);
            self.close_call(id, callee, Err(CallError::Timeout), None);
        }
    }
}
