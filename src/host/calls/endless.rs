//! The open calls without a timeout. Such a call holds its caller for ever if no answer can come.

use std::collections::BTreeSet;

use partita_kernel::{Span, Time};

use super::call_packet::CallPacket;
use crate::{NodeId, Simulation};

/// A wait of 292 years or more stands for no limit. Subtracting the time of a clock must not turn it into a limit.
pub(crate) const ENDLESS_FROM: Span = Span::from_nanos(1 << 63);

/// An open call without a timeout.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct EndlessCall {
    /// The node that waits.
    pub caller: NodeId,
    /// The node that was called.
    pub callee: NodeId,
    /// The time at which the call was made.
    pub made: Time,
    /// Whether nothing can end it: no process has its request, no packet of it is left, and no ping would notice that.
    pub is_lost: bool,
}

impl Simulation {
    /// Returns the open calls without a timeout, in no particular order.
    pub fn endless_calls(&self) -> Vec<EndlessCall> {
        let core = &self.core;
        let endless: Vec<_> =
            core.calls.unordered().filter(|(_, call)| call.is_endless() && !call.is_reset).collect();
        if endless.is_empty() {
            return Vec::new();
        }

        let under_way = core.posts.iter().filter_map(|(_, packet)| match packet {
            CallPacket::Request { call, .. } | CallPacket::Answer { call, .. } => Some(*call),
            CallPacket::Notice { .. } | CallPacket::Segment(_) => None,
        });
        let under_way = BTreeSet::from_iter(under_way);

        let calls = endless.into_iter().map(|(id, call)| {
            let is_at_callee = call.received && !call.has_left_callee;
            let has_pings = core.tcp_of(call.callee).is_some_and(|tcp| tcp.keepalive.is_some());
            let is_lost = !is_at_callee && !has_pings && !under_way.contains(&id);
            EndlessCall { caller: call.caller, callee: call.callee, made: call.made, is_lost }
        });
        calls.collect()
    }
}
