//! A separate time to connect, as proxies have.
//!
//! Calls have no handshake of their own. So an attempt counts as connecting if its replica would not answer a handshake when the attempt
//! is sent, and then has the time to connect for all of its length.

use partita_kernel::{Span, Time};

use super::parts::ActiveCall;
use super::{CallSite, GuardState, Ticket};
use crate::Guard;

#[doc(hidden)]
impl CallSite {
    /// Returns the time for the attempt of a [`Directive::Send`](super::Directive::Send), given the `timeout` of that directive.
    /// `is_connecting` tells whether the replica leaves a handshake unanswered.
    #[inline]
    pub fn time_for_attempt(&mut self, ticket: Ticket, timeout: Span, is_connecting: impl FnOnce() -> bool) -> Span {
        let Some(limit) = self.connect_timeout else { return timeout };
        self.set_end_of_attempt(ticket, is_connecting().then_some(limit)).unwrap_or(timeout)
    }

    /// Limits an attempt by the time to connect if that is given, and otherwise by its own timeout. The latter matters for a failover
    /// from an attempt that was connecting.
    fn set_end_of_attempt(&mut self, ticket: Ticket, to_connect: Option<Span>) -> Option<Span> {
        let call = self.calls.get(ticket.call)?;
        let place = call.place(ticket.part)?;
        let attempt = &call.layers[place];
        let own_timeout = self.timeout_of_attempt(call, place);

        let until = match (to_connect, own_timeout) {
            (Some(limit), Some((_, outer_end))) => outer_end.min(attempt.since + limit),
            (Some(limit), None) | (None, Some((limit, _))) => attempt.until.min(attempt.since + limit),
            (None, None) => return None,
        };
        let timeout = until.since(attempt.since);
        self.calls.get_mut(ticket.call)?.layers[place].until = until;
        Some(timeout)
    }

    /// Returns the innermost timeout around an attempt, and the end of the time that the guards outside it allow. A timeout outside a
    /// retry or a hedge is that of the whole call, and does not count.
    fn timeout_of_attempt(&self, call: &ActiveCall, attempt: usize) -> Option<(Span, Time)> {
        let mut layer = &call.layers[attempt];
        loop {
            layer = &call.layers[call.place(layer.parent?)?];
            if let GuardState::Repeater(..) = self.memories[layer.level] {
                return None;
            }
            if let Guard::Timeout(limit) = self.guards[layer.level] {
                let outer = layer.parent.and_then(|parent| call.place(parent));
                return Some((limit, outer.map_or(call.until, |outer| call.layers[outer].until)));
            }
        }
    }
}
