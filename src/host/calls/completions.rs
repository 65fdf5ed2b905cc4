//! The record of the messages whose work a worker or a member of a consumer group has completed.
//!
//! Calls alone do not tell a message that a handler filtered out from one that it skipped after a failure. The record is no part of
//! the digest, and is kept only with the calls.

use partita_kernel::stable_hash;

use crate::internals::Internals;
use crate::{NodeId, Request, Simulation};

impl Internals<'_> {
    /// Notes that this node has run all its steps for a message.
    pub fn note_completion(&mut self, message: &Request) {
        if !self.core.calls.exchanges().is_empty() {
            self.core.calls.completions.push((self.me, stable_hash(message)));
        }
    }
}

impl Simulation {
    /// Returns each completed message as its worker and the hash of its request.
    #[doc(hidden)]
    #[must_use]
    pub fn completions(&self) -> &[(NodeId, u64)] {
        &self.core.calls.completions
    }
}
