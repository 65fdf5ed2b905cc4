//! The record of writes that stand for insertions: a caller has read a set, added an element, and writes the set back.
//!
//! Checks follow a write by its request, and would lose the trail of such an insertion. The record is no part of the digest, and is
//! kept only with the calls.

use crate::{CallId, Context, Exchange, Node, Request, Simulation};

/// An insertion that is implemented as a read and a write of the whole set: see [`Context::note_merge`].
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct MergedInsert {
    /// The insertion.
    pub insert: Request,
    /// The call that has read the set.
    pub read: CallId,
    /// The call that has acquired the lock under which both were made.
    pub acquire: Option<CallId>,
}

impl MergedInsert {
    /// Returns a record with these fields.
    #[must_use]
    pub const fn new(insert: Request, read: CallId, acquire: Option<CallId>) -> Self {
        Self { insert, read, acquire }
    }
}

impl<N: Node> Context<'_, N> {
    /// Notes that a call writes a set back for an insertion, so that checks can follow the insertion. It does not change the run.
    pub fn note_merge(&mut self, write: CallId, merge: MergedInsert) {
        if self.core.calls.kept.are_needed() {
            self.core.calls.merges.push((write, merge));
        }
    }
}

impl Simulation {
    /// Returns the calls that have written a set back for an insertion, in their order.
    pub fn merges(&self) -> impl Iterator<Item = (&Exchange, &MergedInsert)> + Clone {
        self.core.calls.merges.iter().filter_map(|(write, merge)| Some((self.exchange(*write)?, merge)))
    }
}
