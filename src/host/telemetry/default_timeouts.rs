//! The calls that a default limit of the model has ended. A real call without a timeout would have gone on waiting, so reports name them.

use partita_kernel::{Span, Time};

use crate::internals::Internals;
use crate::{NodeId, Simulation};

/// The calls from one service to another that have run into a default limit.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct DefaultTimeouts {
    /// The replica that made the first of these calls.
    pub caller: NodeId,
    /// The name of the called service.
    pub callee: String,
    /// The default limit.
    pub limit: Span,
    /// The number of calls.
    pub count: u64,
    /// The time at which the first of them ended.
    pub first: Time,
}

impl Internals<'_> {
    /// Notes that a call to a service, which has neither a timeout nor a deadline, has ended at this limit.
    pub fn note_default_timeout(&mut self, callee: &str, limit: Span) {
        let now = self.core.now();
        let nodes = &self.core.nodes;
        let service_of = |node: NodeId| nodes[node.0 as usize].service;

        let all = &mut self.core.default_timeouts;
        match all.iter_mut().find(|it| service_of(it.caller) == service_of(self.me) && it.callee == callee) {
            Some(known) => known.count += 1,
            None => {
                all.push(DefaultTimeouts { caller: self.me, callee: callee.to_owned(), limit, count: 1, first: now })
            }
        }
    }
}

impl Simulation {
    /// Returns the calls that a default limit has ended, in the order of the first of each.
    #[doc(hidden)]
    #[must_use]
    pub fn default_timeouts(&self) -> &[DefaultTimeouts] {
        &self.core.default_timeouts
    }
}
