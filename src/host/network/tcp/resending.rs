//! How packets leave a stall: by a retransmission that gets through, by a reset, or with their sender.
//!
//! Each lost packet is resent on its own. If one successful retransmission released the whole line, the packets that
//! a full link had dropped would cross it for free, and an overloaded link would hold.

use std::collections::BTreeSet;

use partita_kernel::{Span, Time, stable_hash};

use super::RETRANSMISSIONS;
use super::stall::{HeldPacket, Stall, StallId, WireLoss};
use crate::calls::call_packet::CallPacket;
use crate::core::Core;
use crate::event::{Body, Event, Packet, class};
use crate::network::link_faults::Letter;
use crate::network::{Journey, MessageFate, names};
use crate::service::NoBodies;
use crate::telemetry::tally::Touch;
use crate::{CallLoss, DropCause, NodeId};

impl Core {
    /// Stores a stall, and schedules its next event.
    pub(super) fn keep_stall(&mut self, id: StallId, mut stall: Stall) {
        stall.event = self.schedule(stall.timer.next_event(), class::TIMER, id.from, Event::Resend(id));
        self.tcp.stalls.insert(id, stall);
        self.network.faults.note_stalled_calls(true);
    }

    /// Removes a stall, and cancels its event.
    pub(super) fn take_stall(&mut self, id: StallId) -> Stall {
        let mut stall = self.tcp.stalls.remove(&id).expect("the event of a stall ends with it");
        if let Some(event) = stall.event.take() {
            self.agenda.cancel(event);
        }
        self.network.faults.note_stalled_calls(!self.tcp.stalls.is_empty());
        stall
    }

    /// Handles the event of a stall.
    pub(crate) fn resend(&mut self, id: StallId) {
        let stall = self.take_stall(id);
        if self.now() >= stall.timer.reset_time() {
            self.reset_line(stall, CallLoss::SilentConnection);
            self.replace_connection(id.caller(), id.callee(), CallLoss::SilentConnection);
        } else {
            self.resend_line(id, stall);
        }
    }

    /// Delivers a line in order, up to the first packet that is lost again.
    fn resend_line(&mut self, id: StallId, mut stall: Stall) {
        let now = self.now();
        let mut earliest = now;

        while let Some(mut held) = stall.line.pop_front() {
            if self.is_cancelled(&held) {
                self.give_up_packet(held.packet, stall.loss);
                continue;
            }

            if held.arrival.is_none() || stall.is_orphaned {
                held.resends += 1;
                match self.retransmit(id, held, stall.loss) {
                    Ok(_) if stall.is_orphaned => {
                        stall.line.push_front(held);
                        return self.reset_line(stall, CallLoss::DeadConnection);
                    }
                    Ok(arrival) => earliest = earliest.max(arrival),
                    Err(loss) => {
                        stall.line.push_front(held);
                        stall.note_loss(loss);
                        stall.timer.note_failed_resend(now);
                        return self.keep_stall(id, stall);
                    }
                }
            }

            // The packets arrive a nanosecond apart, so that their order does not depend on how ties are broken.
            self.release_packet(held.packet, stall.loss, earliest.max(held.arrival.unwrap_or(now)));
            earliest += Span::from_nanos(1);
            stall.timer.restart(now);
        }
    }

    /// Sends a packet over its link once more, and returns the time of its arrival. The draws depend on the number of the resend, and
    /// it takes no ordinal, so it changes the fate of no other packet.
    fn retransmit(&mut self, id: StallId, held: HeldPacket, blamed: WireLoss) -> Result<Time, WireLoss> {
        let Packet { from, to, number, body, .. } = held.packet;
        let (sender, receiver) = names(&self.nodes, from, to);
        let names = (stable_hash(&(sender, held.resends)), receiver);
        let journey = Journey { now: self.now(), from, to, names, ordinal: number / 2 };
        self.add(id.callee(), RETRANSMISSIONS, 1);

        // Like an answer, a retransmission uses an existing connection, and needs no name lookup.
        let size_bytes = self.call_packet(held.packet).size_bytes();
        let letter =
            Letter { journey, kind: "retransmission", size_bytes, is_call: true, is_answer: true, endpoint: None };
        let toll = self.network.faults.toll_of_resend(&letter);
        let damaged = toll.damages.first().map(|&(fault, _)| DropCause::Corrupted(Some(fault)));
        let fate = match toll.dropped.or(damaged) {
            Some(cause) => MessageFate::Dropped(cause),
            None => self.network.fate(&self.nodes, journey, toll.stretch, || size_bytes),
        };

        let cause = match fate {
            MessageFate::Dropped(cause) => cause,
            MessageFate::Arrives { damage: Some(_), .. } => DropCause::Corrupted(None),
            MessageFate::Arrives { .. } if self.is_silent(to) => {
                self.touch_silence(to);
                DropCause::ReceiverDown
            }
            MessageFate::Arrives { at, .. } => {
                toll.touched.into_iter().for_each(|fault| self.touch(fault, Touch::of(body), 1));
                return Ok(at);
            }
        };

        let fault = self.fault_behind(to, cause);
        if let Some(other) = fault.filter(|&fault| Some(fault) != blamed.fault) {
            self.touch(other, Touch::of(body), 1);
        }
        Err(WireLoss { cause, fault })
    }

    fn release_packet(&mut self, packet: Packet, blamed: WireLoss, arrival: Time) {
        let arrival = self.network.ordered_arrival(&self.nodes, packet.from, packet.to, arrival);
        self.tcp.held -= 1;
        self.span_stall(packet, blamed, Some(self.now()));
        self.log_stall(packet, blamed, Some(arrival));
        self.schedule(arrival, class::DELIVERY, packet.to, Event::Arrive(packet));
    }

    fn give_up_packet(&mut self, packet: Packet, blamed: WireLoss) {
        self.tcp.held -= 1;
        self.span_stall(packet, blamed, Some(self.now()));
        self.record_drop(packet, blamed.cause, blamed.fault, &mut NoBodies);
    }

    /// Drops a line, and ends its calls with a reset. A refusal would promise that they had no effect, which a real caller cannot know.
    fn reset_line(&mut self, stall: Stall, reason: CallLoss) {
        for HeldPacket { packet, .. } in stall.line {
            let call = self.call_packet(packet).call();
            self.give_up_packet(packet, stall.loss);
            if let Some(call) = call.filter(|&call| self.reset_call(call)) {
                self.span_loss(call, reason);
            }
        }
    }

    /// Drops the lines of a connection in both directions.
    pub(super) fn reset_stalls_between(&mut self, caller: NodeId, callee: NodeId, reason: CallLoss) {
        let requests = StallId { from: caller, to: callee, carries_requests: true, number: 0 };
        let answers = StallId { from: callee, to: caller, carries_requests: false, number: 0 };

        for direction in [requests, answers] {
            while let Some((&id, _)) = self.tcp.stalls.range(direction.neighbours()).next() {
                let stall = self.take_stall(id);
                self.reset_line(stall, reason);
            }
        }
    }

    fn is_cancelled(&self, held: &HeldPacket) -> bool {
        held.is_cancellable && self.call_packet(held.packet).call().is_some_and(|call| !self.calls.is_open(call))
    }

    /// Ends the connections of a process that has died. Its callers learn of that only from their next retransmission.
    pub(crate) fn close_tcp(&mut self, node: NodeId) {
        self.end_reconnections(|caller, _| caller == node);
        self.end_pings_of(node);
        self.close_streams(node);

        let mut closed = Vec::new();
        for (&id, stall) in &mut self.tcp.stalls {
            if id.to == node && id.carries_requests {
                stall.is_orphaned = true;
            } else if id.from == node || id.to == node {
                closed.push(id);
            }
        }

        for id in closed {
            let mut stall = self.take_stall(id);
            for held in std::mem::take(&mut stall.line) {
                if id.from == node && self.outlives_process(held.packet) {
                    stall.line.push_back(held);
                } else {
                    self.give_up_packet(held.packet, stall.loss);
                }
            }
            if !stall.line.is_empty() {
                self.keep_stall(id, stall);
            }
        }
    }

    /// Whether a packet still reaches the caller after its sender has crashed. A reset belongs to the kernel, which only a silent crash
    /// stops. A refusal survives that too, because the caller goes on sending a request that nobody has acknowledged.
    fn outlives_process(&self, packet: Packet) -> bool {
        match self.call_packet(packet) {
            CallPacket::Answer { result: Err(error), .. } => {
                error.certainly_not_done() || !self.is_silent(packet.from)
            }
            _ => false,
        }
    }

    /// Returns the time by which each stalled call, stream and connection has had its next attempt.
    pub(crate) fn last_retransmission(&self) -> Time {
        let of_calls = self.tcp.stalls.values().map(|stall| stall.timer.next_event());
        let of_connections = self.tcp.reconnections.values().map(|reconnection| reconnection.next_attempt);
        of_calls.chain(of_connections).fold(self.now() + self.longest_backoff_of_streams(), Time::max)
    }

    /// Returns the slots of the held packets that will never be delivered.
    pub(crate) fn undeliverable_slots(&self) -> BTreeSet<u32> {
        let mut slots = BTreeSet::new();
        for stall in self.tcp.stalls.values() {
            for held in stall.line.iter().filter(|held| stall.is_orphaned || self.is_cancelled(held)) {
                if let Body::Call(slot) = held.packet.body {
                    slots.insert(slot);
                }
            }
        }
        slots
    }
}
