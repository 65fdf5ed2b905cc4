//! Calls over TCP: a packet that the wire loses is resent, and a caller may wait before it connects again.
//!
//! The mechanism is the stall, a line of packets behind a lost one. There are no handshakes, acknowledgements or congestion windows.
//! So a healthy link has no state except for its pings, and a run in which nothing is lost or refused is the same with and without TCP.
//!
//! The byte streams of real programs share the timers, and are in `stacks`.

mod holding;
mod keepalive;
mod payloads;
mod reconnection;
mod resending;
mod segment;
mod stacks;
mod stall;

use std::collections::BTreeMap;

use partita_kernel::Span;

use crate::NodeId;
use crate::core::Core;
pub use keepalive::Keepalive;
use keepalive::PingedConnection;
pub use payloads::TracedPayload;
use reconnection::Reconnection;
pub use segment::{FirstWindow, FutileSegment, Payload, Receipt, Segment, SegmentContent};
pub use stacks::TcpStack;
pub use stall::ResendTimer;
use stall::Stall;
pub(crate) use stall::{StallId, WireLoss};

/// The name of a count: the attempts to resend a packet to or from a replica.
pub const RETRANSMISSIONS: &str = "retransmissions";

/// The behaviour of the connections to a service.
#[derive(Clone, Copy, Debug)]
pub struct TcpSettings {
    /// Whether all calls from one process to one replica share a connection.
    pub is_multiplexed: bool,
    /// The length of a stall after which its connection is reset.
    pub reconnect_after: Span,
    /// The first and the longest wait between attempts to connect to a replica that is not listening.
    pub reconnect_backoff: Option<(Span, Span)>,
    /// The pings that a caller sends on a silent connection.
    pub keepalive: Option<Keepalive>,
}

impl TcpSettings {
    /// The seconds into an attempt at which Linux resends its SYN, since version 6.5.
    pub const SYN_RETRANSMISSIONS: [u64; 10] = [1, 2, 3, 4, 5, 7, 11, 19, 35, 67];

    /// The longest wait for a retransmission.
    pub const LONGEST_BACKOFF: Span = super::backoff::LONGEST_INTERVAL;

    /// Returns the time after which callers avoid a replica that is paused, or else silent or cut off; `None` if they never do.
    pub fn time_to_avoid(&self, is_paused: bool) -> Option<Span> {
        self.reconnect_backoff?;
        let by_ping = self.keepalive.map(|keepalive| keepalive.time + keepalive.timeout);
        if is_paused { by_ping } else { Some(by_ping.unwrap_or(Span::MAX).min(self.reconnect_after)) }
    }

    /// Returns the time from a loss to the first retransmission that is not earlier than `elapsed`.
    pub fn retransmission_from(elapsed: Span) -> Span {
        super::backoff::first_from(elapsed, super::backoff::FIRST_INTERVAL)
    }
}

/// The connections that are not healthy, and those with pings.
#[derive(Clone, Debug, Default)]
pub(crate) struct TcpState {
    stalls: BTreeMap<StallId, Stall>,
    /// The number of packets in all stalls.
    held: usize,
    /// By caller and callee.
    reconnections: BTreeMap<(NodeId, NodeId), Reconnection>,
    /// By caller and callee.
    pinged: BTreeMap<(NodeId, NodeId), PingedConnection>,
    stacks: stacks::Stacks,
}

impl TcpState {
    pub(crate) const fn held(&self) -> usize {
        self.held
    }
}

impl Core {
    pub(crate) fn tcp_of(&self, callee: NodeId) -> Option<TcpSettings> {
        self.rules_of(callee)?.tcp
    }
}
