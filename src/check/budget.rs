//! The limits of the searches of all checkers.

use std::sync::atomic::{AtomicBool, Ordering};

/// The resource limits of a check, counted identically on every machine.
#[derive(Clone, Copy, Debug)]
pub struct Budget {
    /// The number of operations that a search may examine; 10^8 take a second or two. A model's step on a state costs as much
    /// as the state's [size](crate::Model::size).
    pub steps: u64,
    /// The number of configurations that a search may store: one entry per 64 operations that are open together, about 40 bytes
    /// each. Each object state that a search reaches costs two entries, plus enough for its [size](crate::Model::size).
    pub entries: u64,
    /// When this flag is set, the check gives up as if the budget were spent. Runs never use it, since their results must not
    /// depend on a clock.
    pub cancelled: Option<&'static AtomicBool>,
}

impl Default for Budget {
    /// The default allows a few seconds and at most 160 MB. A history without an anomaly spends a few dozen steps and about one
    /// entry per operation.
    fn default() -> Self {
        Self { steps: 400_000_000, entries: 4_000_000, cancelled: None }
    }
}

impl Budget {
    /// Whether the budget is exhausted or the check was cancelled.
    pub(super) fn is_spent(&self) -> bool {
        self.steps == 0 || self.entries == 0 || self.is_cancelled()
    }

    /// Whether the caller has cancelled the check.
    pub(super) fn is_cancelled(&self) -> bool {
        self.cancelled.is_some_and(|flag| flag.load(Ordering::Relaxed))
    }
}
