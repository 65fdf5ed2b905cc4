//! The typed causes of findings.

use std::collections::BTreeSet;

use partita_check::finding::{Finding, Text};
use partita_host::{CallLoss, SpanOutcome};
use partita_kernel::Gather;

use crate::explain::cause::critical_path::TimeUse;
use crate::explain::clock_order::ClockInversion;
use crate::explain::compensations::WriteFate;
use crate::explain::doubled_writes::{Duplication, ResentWrite};
use crate::explain::missing_writes::{Obstacle, WriteLoss};

/// A cause of a finding. Services and nodes are given by their names, so that it outlives the scenario.
#[derive(Clone, Debug)]
pub(crate) enum Cause {
    /// Why requests were unanswered, late or degraded.
    Requests(RequestAccount),
    /// Why the items of a batch job failed, or else where they spent their time.
    BatchJob(RequestAccount),
    /// The faults that halted or slowed a replica while something waited there, each with its family. There may be none.
    Wait {
        service: Option<String>,
        faults: Vec<(String, &'static str)>,
    },
    /// The events that delayed a consumer, each with its count.
    ConsumerEvents {
        service: String,
        counts: Vec<(ConsumerEvent, u64)>,
    },
    /// A figure was too low under a load of this number of operations.
    Shortfall {
        operations: usize,
    },
    /// Why the store of one of the finding's [explanations](Finding::explanations) lost its first write.
    LostWrite {
        explanation: usize,
        loss: WriteLoss,
    },
    /// Why one of this number of writes had not reached its store.
    LateWrites {
        writes: usize,
        obstacle: Obstacle,
    },
    DoubledWrite(Duplication),
    /// The writes of the witness that clocks put before older ones; at least one.
    ClockOrder(Vec<ClockInversion>),
    Origin(Origin),
    /// What became of an operation at each store, and whether work on it was still pending.
    PartialOperation {
        fates: Vec<(String, WriteFate)>,
        is_unfinished: bool,
    },
}

/// An account of a group of requests, from the trees of their spans.
#[derive(Clone, Debug)]
pub(crate) struct RequestAccount {
    /// The largest cause. It is empty if the account blames nothing.
    pub(crate) signature: CauseSignature,
    pub(crate) sentences: Text,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum ConsumerEvent {
    Rebalance,
    SlowBatch,
    RefusedCommit,
    FailedMessage,
}

/// The service in which a violation began.
#[derive(Clone, Debug)]
pub(crate) enum Origin {
    /// In one of the `suspects`, or in a caller that resent a write, because the services behind them kept the promise.
    InFrontOf { suspects: Vec<String>, innocent: Vec<String>, resent: Option<ResentWrite> },
    /// In a store that gave the answers which violate a session guarantee.
    SameAnswers { store: String },
    /// In a store that broke the promise to its own callers, as this finding shows.
    Store { store: String, finding: Box<Finding>, causes: Vec<Cause> },
}

/// A cause without the numbers, nodes and names of faults that shrinking may change. A shrunk scenario has to keep it.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct CauseSignature(Vec<Mechanism>);

/// One link of a [`CauseSignature`]. Each link is followed by the one that caused it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Mechanism {
    TooFewReplicas,
    NoLeader { is_first_election: bool },
    NoReadyReplica,
    Killed,
    Lost(CallLoss),
    Ended(SpanOutcome),
    Refused { is_at_entry: bool, guard: Option<String> },
    Slow { used: TimeUse, service: Option<String>, guard: Option<String>, has_fault: bool },
    Wait { service: Option<String>, families: BTreeSet<&'static str> },
    Shortfall { operations: usize },
}

impl CauseSignature {
    pub(crate) fn of(mechanism: Mechanism) -> Self {
        Self(vec![mechanism])
    }

    /// Adds the largest cause of the requests that led to this one.
    pub(crate) fn caused_by(mut self, behind: Option<&RequestAccount>) -> Self {
        self.0.extend(behind.iter().flat_map(|account| &account.signature.0).cloned());
        self
    }
}

impl Cause {
    /// Returns what a shrunk scenario must have in common with this cause; `None` if the kind of anomaly is enough.
    pub(crate) fn signature(&self) -> Option<CauseSignature> {
        let mechanism = match self {
            Self::Requests(account) | Self::BatchJob(account) => {
                return (!account.signature.0.is_empty()).then(|| account.signature.clone());
            }
            Self::Wait { service, faults } => {
                Mechanism::Wait { service: service.clone(), families: faults.iter().map(|fault| fault.1).gather() }
            }
            Self::Shortfall { operations } => Mechanism::Shortfall { operations: *operations },
            _ => return None,
        };
        Some(CauseSignature::of(mechanism))
    }
}
