//! Acknowledged messages that no consumer completed: a queue gave them up or lost them, a group skipped them, or they expired.

use std::collections::BTreeMap;

/// The writes to registers whose message was not completed, as indices into the service's history.
#[derive(Default)]
pub(crate) struct DroppedWrites {
    /// The writes that no store applied, each with a store that should have.
    pub(crate) lost: BTreeMap<usize, usize>,
    pub(crate) undecided: BTreeMap<usize, Doubt>,
}

/// Why a write whose message was not completed is neither lost nor known to be stored.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Doubt {
    /// A queue, a topic or a worker still holds it.
    Pending,
    /// A store may have applied it without acknowledging it.
    UnknownEffect,
    /// A store applied it, but not every store to which its consumers lead.
    PartlyApplied,
}
