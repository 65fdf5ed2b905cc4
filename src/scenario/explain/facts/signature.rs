//! The part of a cause that a shrunk scenario must preserve.

use std::collections::BTreeSet;

use partita_host::{CallLoss, SpanOutcome};

use super::time::TimeUse;

/// A cause without the numbers, nodes and fault names that shrinking may change.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct CauseSignature(Vec<Mechanism>);

/// One link of a [`CauseSignature`]. Each link is followed by the one that caused it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Mechanism {
    TooFewReplicas,
    NoLeader {
        is_first_election: bool,
    },
    NoReadyReplica,
    Killed,
    Lost(CallLoss),
    Ended(SpanOutcome),
    Refused {
        is_at_entry: bool,
        guard: Option<String>,
    },
    Slow {
        used: TimeUse,
        service: Option<String>,
        guard: Option<String>,
        has_fault: bool,
    },
    /// Requests waited at a replica, while faults of these families halted or slowed it.
    Wait {
        service: Option<String>,
        families: BTreeSet<&'static str>,
    },
    /// A figure was too low under a load of this many operations.
    Shortfall {
        operations: usize,
    },
}

impl CauseSignature {
    pub(crate) fn of(mechanism: Mechanism) -> Self {
        Self(vec![mechanism])
    }

    pub(crate) fn caused_by(mut self, behind: Option<&Self>) -> Self {
        self.0.extend(behind.iter().flat_map(|behind| &behind.0).cloned());
        self
    }

    pub(crate) const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}
