//! Faults of single messages that a search chooses while a run goes on.
//!
//! Such a run equals one whose scenario has a `message` fault for each choice, so the search can write it down afterwards.

use std::fmt::Debug;
use std::sync::{Arc, Mutex};

use partita_kernel::{Span, Time};

use crate::event::Event;
use crate::{MessageDeed, NodeId, Simulation, class};

/// A message at the moment when it is sent.
#[derive(Clone, Copy, Debug)]
pub struct OutgoingMessage {
    /// Its sender.
    pub from: NodeId,
    /// Its receiver.
    pub to: NodeId,
    /// Its kind, as in [`crate::MessageFault::kind`].
    pub kind: &'static str,
    /// Its place among all messages of its link.
    pub ordinal: u64,
    /// When it is sent.
    pub at: Time,
    /// Whether a partition drops it.
    pub is_cut: bool,
    /// Whether it is a request or a reply, which cannot be copied.
    pub is_call: bool,
}

/// Decides the fate of each message.
pub trait Interceptor: Debug + Send {
    /// Returns the fault that hits a message, if any.
    fn intercept(&mut self, message: &OutgoingMessage) -> Option<MessageDeed>;
}

impl Simulation {
    /// Shows each message to an interceptor, until the next reset.
    pub fn intercept_messages(&mut self, interceptor: Arc<Mutex<dyn Interceptor>>) {
        self.core.network.faults.intercept(interceptor);
    }

    /// Brings the last pending arrival of a message forward to `at`, as if its delay had been shorter. Returns by how much.
    pub fn hasten(&mut self, message: &OutgoingMessage, at: Time) -> Option<Span> {
        let mut due = at;
        let mut last = None;
        self.core.agenda.look_through(|id, when, _, event| {
            if let Event::Arrive(packet) = *event
                && (packet.from, packet.to, packet.number / 2) == (message.from, message.to, message.ordinal)
                && when > due
            {
                due = when;
                last = Some((id, packet));
            }
        });

        let (id, packet) = last?;
        self.core.agenda.cancel(id);
        self.core.schedule(at, class::DELIVERY, packet.to, Event::Arrive(packet));
        Some(due.since(at))
    }
}
