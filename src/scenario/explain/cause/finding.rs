//! The typed causes of findings.

use std::collections::BTreeSet;

use partita_check::finding::Text;
use partita_host::{CallLoss, SpanOutcome};
use partita_kernel::Time;

use crate::explain::cause::critical_path::TimeUse;
use crate::explain::clock_order::ClockInversion;
use crate::explain::compensations::WriteFate;
use crate::explain::doubled_writes::{Duplication, ResentWrite};
use crate::explain::missing_writes::{Obstacle, WriteLoss};

/// A cause of a finding. Services and nodes are identified by name, so that the cause can outlive the scenario.
#[derive(Clone, Debug)]
pub(crate) enum Cause {
    /// Why requests were unanswered, late or degraded.
    Requests(RequestAccount),
    /// Why the items of a batch job failed, or else where they spent their time.
    BatchJob(RequestAccount),
    /// Why requests waited at a replica, and the families of the faults that halted or slowed it meanwhile.
    Wait {
        service: Option<String>,
        families: BTreeSet<&'static str>,
        sentences: Text,
    },
    /// What the span trees and the faults show about the witness.
    Record(Text),
    /// The events that delayed a consumer, each with its count.
    ConsumerEvents {
        service: String,
        counts: Vec<(ConsumerEvent, u64)>,
    },
    /// All failures were due before this service had elected its first leader, at this time.
    FirstElection {
        service: String,
        at: Time,
    },
    /// A figure was too low under a load of this many operations.
    Shortfall {
        operations: usize,
    },
    /// Why the store of one of the finding's [explanations](partita_check::finding::Finding::explanations) lost its first write.
    LostWrite {
        explanation: usize,
        loss: Option<WriteLoss>,
        /// What the span trees and the faults show about the write.
        record: Option<Text>,
    },
    /// The reason why one of the late writes had not reached its store. `writes` is the number of late writes.
    LateWrites {
        writes: usize,
        obstacle: Obstacle,
    },
    DoubledWrite(Duplication),
    /// The witness's writes that clocks ordered before older writes. The list is never empty.
    ClockOrder(Vec<ClockInversion>),
    Origin(Origin),
    /// The fate of an operation at each store with what the record shows about it, and whether work on the operation was still
    /// pending.
    PartialOperation {
        fates: Vec<(String, WriteFate, Option<Text>)>,
        is_unfinished: bool,
    },
}

/// An explanation of a group of requests, derived from their span trees.
#[derive(Clone, Debug)]
pub(crate) struct RequestAccount {
    /// The signature of the dominant cause. It is empty if the account identifies no cause.
    pub(crate) signature: CauseSignature,
    pub(crate) sentences: Text,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum ConsumerEvent {
    Rebalance,
    SlowBatch,
    RefusedCommit,
}

/// The service in which a violation began.
#[derive(Clone, Debug)]
pub(crate) enum Origin {
    /// The violation began in one of the `suspects`, or in a caller that resent a write, because the histories of the
    /// services behind the suspects show no violation.
    InFrontOf { suspects: Vec<String>, innocent: Vec<String>, is_of_lost_writes: bool, resent: Option<ResentWrite> },
    /// The violation began in a store that itself returned the answers that violate a session guarantee.
    SameAnswers { store: String },
    /// The violation began in a store that broke the guarantee for its own callers too, for these causes.
    Store { store: String, causes: Vec<Cause> },
}

/// A cause without the numbers, nodes and fault names that shrinking may change. A shrunk scenario must preserve the signature.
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

    /// Appends the signature of the underlying account: the dominant cause of the requests that led to this cause.
    pub(crate) fn caused_by(mut self, behind: Option<&RequestAccount>) -> Self {
        self.0.extend(behind.iter().flat_map(|account| &account.signature.0).cloned());
        self
    }
}

impl Cause {
    /// Returns the signature that a shrunk scenario must preserve, or `None` if matching the kind of anomaly is enough.
    pub(crate) fn signature(&self) -> Option<CauseSignature> {
        let mechanism = match self {
            Self::Requests(account) | Self::BatchJob(account) => {
                return (!account.signature.0.is_empty()).then(|| account.signature.clone());
            }
            Self::Wait { service, families, .. } => {
                Mechanism::Wait { service: service.clone(), families: families.clone() }
            }
            Self::Shortfall { operations } => Mechanism::Shortfall { operations: *operations },
            _ => return None,
        };
        Some(CauseSignature::of(mechanism))
    }
}
