//! The state of one stall, and its retransmission timer.

use std::collections::VecDeque;
use std::ops::RangeInclusive;

use partita_kernel::{EventId, Span, Time};

use crate::event::Packet;
use crate::network::backoff::{FIRST_INTERVAL, LONGEST_INTERVAL};
use crate::{DropCause, FaultId, NodeId};

/// The direction of a connection, and the number of the packet whose loss has stalled it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct StallId {
    pub(crate) from: NodeId,
    pub(crate) to: NodeId,
    pub(super) carries_requests: bool,
    pub(super) number: u64,
}

impl StallId {
    pub(super) const fn callee(self) -> NodeId {
        if self.carries_requests { self.to } else { self.from }
    }

    pub(super) const fn caller(self) -> NodeId {
        if self.carries_requests { self.from } else { self.to }
    }

    /// Returns the ids of all stalls between the same caller and callee, in the same direction.
    pub(super) const fn neighbours(self) -> RangeInclusive<Self> {
        Self { number: 0, ..self }..=Self { number: u64::MAX, ..self }
    }
}

/// A loss that TCP repairs. The fault is kept because the cause of a silent host does not name it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct WireLoss {
    pub(crate) cause: DropCause,
    pub(crate) fault: Option<FaultId>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct HeldPacket {
    pub(super) packet: Packet,
    /// The time at which it reaches the receiver's host, unless it was lost itself.
    pub(super) arrival: Option<Time>,
    pub(super) resends: u64,
    /// Whether it is a request that left while an older one was stalled. Such a request is not executed after its caller has given up:
    /// gRPC cancels it, and an HTTP client never gets a connection for it. Real clients do execute the first few, so a write counts
    /// only older writes. Otherwise any read could hide the harm of a late write.
    pub(super) is_cancellable: bool,
}

#[derive(Clone, Debug)]
pub(super) struct Stall {
    /// The packets in the order in which they were sent.
    pub(super) line: VecDeque<HeldPacket>,
    /// The loss that is blamed for the wait.
    pub(super) loss: WireLoss,
    /// Whether the receiving process has ended, so that the line can never be delivered.
    pub(super) is_orphaned: bool,
    /// Whether a write has joined the line.
    pub(super) has_write: bool,
    pub(super) timer: ResendTimer,
    pub(super) event: Option<EventId>,
}

impl Stall {
    /// Blames a later loss if it explains the wait better: a fault rather than the link itself, and an outage rather than chance.
    pub(super) fn note_loss(&mut self, loss: WireLoss) {
        if loss.fault.is_some() && (self.loss.fault.is_none() || !loss.cause.is_chance()) {
            self.loss = loss;
        }
    }
}

/// The retransmission timer of one direction of a connection.
#[derive(Clone, Copy, Debug)]
pub struct ResendTimer {
    round_trip: Span,
    reconnect_after: Span,
    /// The time at which the connection last made progress.
    since: Time,
    interval: Span,
    timeout: Time,
    has_timed_out: bool,
    /// The time at which the sender learns of the loss from a later packet; [`Time::MAX`] if none has got through.
    fast_resend: Time,
}

impl ResendTimer {
    /// Starts the timer.
    pub fn new(round_trip: Span, reconnect_after: Span, now: Time) -> Self {
        let interval = FIRST_INTERVAL + round_trip;
        Self {
            round_trip,
            reconnect_after,
            since: now,
            interval,
            timeout: now + interval,
            has_timed_out: false,
            fast_resend: Time::MAX,
        }
    }

    pub(super) fn restart(&mut self, now: Time) {
        *self = Self::new(self.round_trip, self.reconnect_after, now);
    }

    /// Returns the time of the next retransmission, or of the reset.
    pub fn next_event(&self) -> Time {
        self.timeout.min(self.fast_resend).min(self.reset_time())
    }

    pub(super) fn reset_time(&self) -> Time {
        self.since + self.reconnect_after
    }

    /// Notes that a later packet gets through. After a timeout, a real sender has only the lost packet in flight, so this reveals nothing.
    pub(super) fn note_later_packet(&mut self, now: Time) {
        if !self.has_timed_out {
            self.fast_resend = self.fast_resend.min(now + self.round_trip);
        }
    }

    /// Doubles the wait, if it has run out.
    pub fn note_failed_resend(&mut self, now: Time) {
        self.fast_resend = Time::MAX;
        if now >= self.timeout {
            self.has_timed_out = true;
            self.interval = self.interval.times(2).min(LONGEST_INTERVAL);
            self.timeout = now + self.interval;
        }
    }
}
