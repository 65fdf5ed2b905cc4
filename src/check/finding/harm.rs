//! The items that a refuted check has counted, so that a picture can show them one by one.

use partita_kernel::Time;
use partita_load::History;

/// One request or write that counts against an expectation.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct HarmedItem {
    pub kind: HarmKind,
    /// The index of its operation in the history. A call between services has none in the history of the run.
    pub operation: Option<usize>,
    /// The end of that operation or call.
    pub at: Time,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum HarmKind {
    Failed,
    LateAnswer,
    Degraded,
    Stale,
    /// An answer that is impossible in another way.
    Wrong,
    Lost,
    /// An acknowledged write that has not reached its store in time.
    LateWrite,
    Doubled,
    /// An operation that some of the compared stores lack.
    Incomplete,
}

impl HarmedItem {
    pub fn new(kind: HarmKind, history: &History, operation: usize) -> Self {
        Self { kind, operation: Some(operation), at: history.operations[operation].completed }
    }
}
