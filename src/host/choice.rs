//! Choice points of a run: the next event, and deliveries that another event could overtake.
//!
//! An ordinary run uses nothing here. An exploration stops a simulation before an event, clones it, and delays that delivery in the
//! clone ([`Simulation::hold_back`]). The clone then runs as if the scenario had had a fault for that one message from the start.

use partita_kernel::{EventClass, Span, Time};

use crate::event::{Event, Packet};
use crate::telemetry::tally::Touch;
use crate::{FaultId, NodeId, Passage, SentMessage, Simulation};

/// The next message to arrive, which could be delayed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Delivery {
    /// Its sender.
    pub from: NodeId,
    /// Its receiver.
    pub to: NodeId,
    /// Its kind, as in [`crate::MessageFault::kind`].
    pub kind: &'static str,
    /// Its ordinal among the messages of its kind on this link, as in [`crate::MessageFault::nth`].
    pub nth: u64,
    /// When it was sent.
    pub sent: Time,
    /// When it arrives.
    pub at: Time,
}

impl Simulation {
    /// Logs all messages sent from now on, for [`Self::next_delivery`]. It does not change the run.
    pub fn keep_messages(&mut self) {
        self.core.network.faults.keep_log();
    }

    /// Returns the time of the next event; `None` if none is pending or the run is over.
    pub fn next_event(&mut self) -> Option<Time> {
        if self.core.ended.is_some() { None } else { self.core.agenda.peek_time() }
    }

    /// Whether the next step ends the run, because of something that has already happened.
    pub const fn has_ended(&self) -> bool {
        self.core.ended.is_some()
    }

    /// Returns the nodes with a known event at an instant, in ascending order.
    pub fn active_at(&mut self, instant: Time) -> Vec<NodeId> {
        let mut events = Vec::new();
        self.core.agenda.look_through(|_, at, _, event| {
            if at == instant {
                events.push(*event);
            }
        });
        let mut nodes: Vec<_> = events.iter().filter_map(|event| self.node_of(event)).collect();
        nodes.sort_unstable();
        nodes.dedup();
        nodes
    }

    /// Returns the next event if it is a delivery that can be delayed. That excludes duplicates and their originals, misrouted
    /// messages, messages held by a clog or by TCP, and messages on first-in first-out links, where later ones would have to wait.
    /// Requires [`Self::keep_messages`] from the start of the run.
    pub fn next_delivery(&mut self) -> Option<Delivery> {
        let (at, _, event) = self.core.agenda.peek()?;
        let &Event::Arrive(Packet { from, to, number, .. }) = event else { return None };
        let is_original = from != to && number.is_multiple_of(2) && !Packet::is_astray(number);
        if !is_original || self.core.network.keeps_order(&self.core.nodes, from, to) {
            return None;
        }
        let log = self.core.network.faults.log().filter(|log| !log.has_stalled(from, to, number / 2))?;
        let message = log.on_link(from, to, number / 2)?;
        let SentMessage { kind, nth, at: sent, ref passage, .. } = *message;
        let is_as_sent =
            matches!(passage, Passage::Takes { time, copies } if copies.is_empty() && sent + *time == at);
        is_as_sent.then_some(Delivery { from, to, kind, nth, sent, at })
    }

    /// Whether anything else is pending at the receiver of the next delivery at the same instant.
    pub fn is_tied(&mut self, next: &Delivery) -> bool {
        let mut events = Vec::new();
        self.core.agenda.look_through(|_, at, _, event| {
            if at == next.at {
                events.push(*event);
            }
        });
        // The delivery itself is one of these events.
        events.iter().filter(|event| self.node_of(event) == Some(next.to)).count() > 1
    }

    /// Delays the next message to arrive, as a `message` fault would. It can be delayed again at its new arrival time.
    pub fn hold_back(&mut self, fault: FaultId, name: &str, delivery: &Delivery, by: Span) {
        let Some((_, _, &Event::Arrive(Packet { from, to, number, body, .. }))) = self.core.agenda.peek() else {
            return;
        };
        self.name_fault(fault, name);
        if self.core.network.faults.count_late_hit(fault, delivery.sent) {
            self.core.touch(fault, Touch::of(body), 1);
        }
        let message = self.core.network.faults.log().and_then(|log| log.on_link(from, to, number / 2));
        if let Some(Passage::Takes { time, .. }) = message.map(|message| &mut message.passage) {
            *time = *time + by;
        }
        self.core.agenda.postpone_next(by);
    }

    /// Cancels a token ([`Self::schedule_token`]). Of several with the same class, token and instant, one is cancelled.
    pub fn do_not_tell(&mut self, at: Time, class: EventClass, token: u64) {
        let mut wish = None;
        self.core.agenda.look_through(|id, when, of, event| {
            if (when, of) == (at, class) && matches!(event, Event::Token(is) if *is == token) {
                wish = Some(id);
            }
        });
        wish.and_then(|id| self.core.agenda.cancel(id));
    }

    /// The node at which an event happens, if it happens at one.
    fn node_of(&mut self, event: &Event) -> Option<NodeId> {
        match *event {
            Event::Arrive(packet) => Some(packet.to),
            Event::Timer { node, .. }
            | Event::Disk { node }
            | Event::WorkDone { node, .. }
            | Event::Computed { node, .. }
            | Event::Start { node, .. }
            | Event::GoOn { node }
            | Event::StackTimer { node }
            | Event::ClockPoll { node }
            | Event::SlewEnd { node }
            | Event::Die { node }
            | Event::Revive { node, .. } => Some(node),
            Event::CallTimeout { call } => self.core.calls.get_mut(call).map(|call| call.caller),
            Event::Resend(stall) => Some(stall.from),
            Event::Reconnect { callee, .. } | Event::Ping { callee, .. } => Some(callee),
            Event::Token(_) => None,
        }
    }
}
