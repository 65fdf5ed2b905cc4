//! Expectations: the conditions that a hypothesis can set for a run, and their checks.

mod account;
mod availability;
mod consistency;
mod contracts;
mod isolation;
mod limits;
mod load;
mod state;
mod traits;
mod versions;

use super::any_model::AnyModel;
use super::consistency::Consistency;
use super::contracts::QueueLimits;
use super::final_state::{LiveReplicas, Replica};
use super::finding::{Finding, Text, UnservedDemand, text};
use super::linearizable::linearizable_as_asked;
use super::liveness::Recovery;
use super::metrics::Reached;
use super::roles::{Declared, LEADER, RoleLimit};
use super::transactions::{IsolationReport, Level, TransactionError};
use super::vacuity::{could_see_a_write, tried_to_see_a_write};
use super::verdict::{Class, Verdict};
use super::window::{Phase, Windows};
use crate::budget::Budget;
use partita_host::{Request, Value};
use partita_kernel::Span;
use partita_load::History;

pub use load::Strain;

/// The maximum number of operations that a check lists.
const NAMED: usize = 10;

/// The number of bad operations that the smallest conclusive window tolerates: availability needs `1/(1-target)` operations.
const AVAILABILITY_ALLOWANCE: u64 = 1;

/// A condition that must hold. Scenario files have further expectations, which only the run of a scenario can judge.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Expectation {
    /// Enough operations are answered.
    Availability {
        /// Answered over invoked, in parts per billion up to [`BILLION`](super::BILLION).
        at_least: u64,
    },
    /// Answers come in time.
    Latency {
        /// This part of the operations, in parts per billion up to [`BILLION`](super::BILLION) ...
        quantile: u64,
        /// ... takes no longer than this from the intended start.
        at_most: Span,
    },
    /// Each object is a linearizable register, log, set, counter, queue or lock. Always judged on the whole history.
    Linearizable,
    /// Acknowledged writes are not lost.
    LostWrites {
        /// How many may be lost.
        at_most: u64,
    },
    /// Reads return what was acknowledged before they began, or something newer.
    StaleReads {
        /// The number of stale reads allowed.
        at_most: u64,
    },
    /// Reads return one of the last versions that were acknowledged before they began (k-staleness; Bailis et al., VLDB 2012,
    /// section 2.1).
    VersionsBehind {
        /// The number of versions by which a read may be behind.
        at_most: u64,
    },
    /// Answers are not too far behind the state of a service. Only a scenario's run judges this, since two services are
    /// compared.
    Age {
        /// The longest time since the value that a read returns was overwritten in that service.
        at_most: Span,
        /// The service whose writes are the truth; by default the one that holds the objects.
        against: Option<String>,
    },
    /// The final state contains no failed write, and no value that was replaced by a write that a client has read.
    Resurrected {
        /// The number of resurrections allowed.
        at_most: u64,
    },
    /// Reads return one value, not several siblings that the store could not order.
    ConflictingReads {
        /// The number of conflicting reads allowed.
        at_most: u64,
    },
    /// Writes can be read some time after they were acknowledged (t-visibility; Bailis et al., "Probabilistically Bounded
    /// Staleness for Practical Partial Quorums", VLDB 2012, section 3).
    TVisibility {
        /// A read that begins this long after a write was acknowledged ...
        after: Span,
        /// ... returns it or something newer: the share of such reads, in parts per billion up to
        /// [`BILLION`](super::BILLION).
        at_least: u64,
    },
    /// All live replicas have the same state at the end.
    Convergence,
    /// The invariants that the kind of service declares for its internal state hold after every event.
    Invariants,
    /// After everything has healed, every client completes an operation on every object that it uses.
    Liveness {
        /// The time limit.
        within: Span,
    },
    /// The objects are registers that together satisfy this consistency model. Always judged on the whole history.
    Consistent(Consistency),
    /// Every enqueued element is dequeued exactly once and in order, with anomalies up to these limits.
    Queue(QueueLimits),
    /// Every sum that a counter returns agrees with its additions and stays within these limits.
    CounterBounds {
        /// The smallest sum allowed.
        at_least: Option<i64>,
        /// The largest sum allowed.
        at_most: Option<i64>,
    },
    /// A lock has one holder at a time, and its fencing tokens grow.
    MutualExclusion,
    /// No id is given out twice ([`GENERATE`](super::GENERATE)).
    UniqueIds,
    /// No two replicas declare themselves leader in the same epoch ([`Context::role`](partita_host::Context::role)).
    OneLeaderPerEpoch,
    /// Limits the number of replicas in a role at once, as they declare ([`Context::role`](partita_host::Context::role)).
    InRole(RoleLimit),
    /// Transactions are isolated from each other at this level or above. Always judged on the whole history.
    Isolation {
        /// The level.
        at_least: Level,
    },
    /// Each element appears only once in its log.
    Doubled {
        /// The number of duplicated elements allowed.
        at_most: u64,
    },
    /// Few reads get a degraded answer: a "no".
    Degraded {
        /// The largest share of the answers to reads, in parts per billion.
        at_most: u64,
    },
    /// Few requests are sent per operation. A history does not record them, so only a scenario's run judges this.
    Attempts {
        /// The largest number on average, in parts per billion: 1,100,000,000 is 1.1.
        at_most: u64,
    },
    /// The cores of a service have spare capacity. Only a scenario's run judges this.
    Busy {
        /// The largest share of the time in which they compute, in parts per billion.
        at_most: u64,
    },
    /// Few answers come too late to be of use. Only a scenario's run judges it.
    Wasted {
        /// The largest share of the answers, in parts per billion.
        at_most: u64,
    },
    /// A cache answers enough reads from memory. Only a scenario's run judges it.
    Hits {
        /// The smallest share of the reads, in parts per billion.
        at_least: u64,
    },
    /// Few requests or messages wait at one time. Only a scenario's run judges it.
    Waiting {
        /// The largest number at one replica.
        at_most: u64,
    },
    /// Requests and messages do not wait for long. Only a scenario's run judges it.
    Waited {
        /// The longest time.
        at_most: Span,
    },
    /// A caller that got an early answer is notified when the work is done. Only a scenario's run judges this.
    Notified {
        /// The longest time from the answer to the notice; `None`: any.
        within: Option<Span>,
        /// The smallest share, in parts per billion.
        at_least: u64,
    },
}

/// The data from a run against which expectations are judged.
#[derive(Clone, Copy, Debug)]
pub struct Evidence<'a> {
    /// The operations as the clients saw them.
    pub history: &'a History,
    /// The time windows before, during and after the faults.
    pub windows: &'a Windows,
    /// What the live replicas of the service hold at the end.
    pub replicas: &'a [Replica],
    /// The violations of the service's invariants, as sentences in time order; `None` if the service has no invariants.
    pub violations: Option<&'a [(&'static str, String)]>,
    /// The roles that the service's replicas declared, in time order.
    pub roles: &'a [Declared],
    /// The requests in the order in which the service applied them; empty if the service does not report that order.
    pub applied: &'a [Request],
    /// The model of the objects; `None` to infer each object's model from its requests.
    pub model: Option<&'a AnyModel>,
    /// The probes that clients ran after everything had healed; `None` if there were none.
    pub recovery: Option<&'a Recovery>,
    /// A cache for the isolation report of `history`, so that several expectations share one check; `None` disables caching.
    pub isolation: Option<&'a JudgedIsolation>,
    /// The resource limits of a check.
    pub budget: Budget,
}

/// A cache for the isolation report of a history.
pub type JudgedIsolation = std::cell::OnceCell<Result<IsolationReport, TransactionError>>;

impl Expectation {
    /// The name in scenario files.
    #[must_use]
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Availability { .. } => "availability",
            Self::Latency { .. } => "latency",
            Self::Linearizable => "linearizable",
            Self::LostWrites { .. } => "lost_writes",
            Self::StaleReads { .. } => "stale_reads",
            Self::VersionsBehind { .. } => "versions_behind",
            Self::Age { .. } => "age",
            Self::Resurrected { .. } => "resurrected",
            Self::ConflictingReads { .. } => "conflicting_reads",
            Self::TVisibility { .. } => "t_visibility",
            Self::Convergence => "convergence",
            Self::Invariants => "invariants",
            Self::Liveness { .. } => "liveness",
            Self::Consistent(consistency) => consistency.name(),
            Self::Queue(_) => "queue",
            Self::CounterBounds { .. } => "counter_bounds",
            Self::MutualExclusion => "mutual_exclusion",
            Self::UniqueIds => "unique_ids",
            Self::OneLeaderPerEpoch => "one_leader_per_epoch",
            Self::InRole(_) => "in_role",
            Self::Isolation { .. } => "isolation",
            Self::Doubled { .. } => "doubled",
            Self::Degraded { .. } => "degraded",
            Self::Attempts { .. } => "attempts",
            Self::Busy { .. } => "busy",
            Self::Wasted { .. } => "wasted",
            Self::Hits { .. } => "hits",
            Self::Waiting { .. } => "waiting",
            Self::Waited { .. } => "waited",
            Self::Notified { .. } => "notified",
        }
    }

    /// Returns the role that the expectation concerns, if any. The expectation does not apply to services that never take on
    /// the role.
    #[must_use]
    pub fn role(&self) -> Option<&str> {
        match self {
            Self::InRole(limit) => Some(&limit.role),
            Self::OneLeaderPerEpoch => Some(LEADER),
            _ => None,
        }
    }

    /// Whether the expectation concerns how callers were served and at what cost, rather than the content of the answers.
    #[must_use]
    pub const fn is_of_load(&self) -> bool {
        self.is_of_strain()
            || matches!(self, Self::Availability { .. } | Self::Latency { .. } | Self::Degraded { .. })
    }

    /// Whether the order in which the service applied the operations can disprove a refutation.
    #[must_use]
    pub const fn may_be_belied(&self) -> bool {
        matches!(self, Self::Linearizable | Self::Consistent(_) | Self::Isolation { .. })
    }

    /// Whether the expectation concerns the replicas themselves, regardless of the clients' requests.
    pub const fn is_of_replicas(&self) -> bool {
        matches!(self, Self::Convergence | Self::Invariants | Self::OneLeaderPerEpoch | Self::InRole(_))
    }

    /// Whether the expectation concerns the time after faults have healed.
    #[must_use]
    pub const fn needs_healing(&self) -> bool {
        matches!(self, Self::Convergence | Self::Liveness { .. })
    }

    fn run_checker(&self, phase: Phase, evidence: &Evidence<'_>, end: &LiveReplicas) -> Finding {
        match *self {
            Self::Availability { at_least } => evidence.availability(phase, at_least, &[], UnservedDemand::default()),
            Self::Latency { quantile, at_most } => {
                evidence.latency(phase, (quantile, at_most), &[], UnservedDemand::default())
            }
            Self::Linearizable => {
                let answer = match evidence.model {
                    Some(model) => model.linearizable(evidence.history, evidence.budget),
                    None => linearizable_as_asked(evidence.history, evidence.budget),
                };
                evidence.linearizable(answer).judging(evidence.answered() as u64)
            }
            Self::LostWrites { at_most } => evidence.lost_writes(end, phase, at_most),
            Self::StaleReads { at_most } => evidence.stale_reads(phase, at_most),
            Self::VersionsBehind { at_most } => evidence.versions_behind(phase, at_most),
            Self::Age { at_most, .. } => evidence.age(phase, at_most),
            Self::Resurrected { at_most } => evidence.resurrected(end, phase, at_most),
            Self::ConflictingReads { at_most } => evidence.conflicting_reads(phase, at_most),
            Self::TVisibility { after, at_least } => evidence.t_visibility(phase, after, at_least),
            Self::Convergence => evidence.convergence(end),
            Self::Invariants => evidence.invariants(),
            Self::Liveness { within } => evidence.liveness(within),
            Self::Consistent(consistency) => match evidence.criterion(consistency) {
                Some(criterion) => evidence.isolation(criterion),
                None => {
                    let answer = consistency.judge(&Value::Nil, evidence.history, evidence.budget);
                    evidence.consistent(consistency, answer).judging(evidence.answered() as u64)
                }
            },
            Self::Queue(limits) => evidence.queue(end, phase, limits),
            Self::CounterBounds { at_least, at_most } => evidence.counter_bounds(phase, (at_least, at_most)),
            Self::MutualExclusion => evidence.mutual_exclusion(phase),
            Self::UniqueIds => evidence.unique_ids(phase),
            Self::OneLeaderPerEpoch => evidence.one_leader_per_epoch(phase),
            Self::InRole(ref limit) => evidence.in_role(phase, limit),
            Self::Isolation { at_least } => evidence.isolation(at_least.into()),
            Self::Doubled { at_most } => evidence.doubled(end, at_most),
            Self::Degraded { at_most } => evidence.degraded(phase, at_most),
            Self::Attempts { .. }
            | Self::Busy { .. }
            | Self::Wasted { .. }
            | Self::Waiting { .. }
            | Self::Waited { .. }
            | Self::Hits { .. }
            | Self::Notified { .. } => {
                Finding::inconclusive("nothing", "Only the run of a scenario shows the load of its services.")
            }
        }
    }
}

impl Finding {
    /// Judges an expectation in a phase of the run. Lost writes and bad reads count in the phase of their intended start;
    /// [`Phase::Always`] covers the whole history, including warm-up. The finding is not [decided](Self::decide) yet.
    pub fn of(expectation: &Expectation, phase: Phase, evidence: &Evidence<'_>) -> Self {
        Self::of_final_state(expectation, phase, evidence, &LiveReplicas::from_reports(evidence.replicas))
    }

    /// As [`Self::of`], with `end` in place of the replicas of `evidence`.
    pub fn of_final_state(
        expectation: &Expectation,
        phase: Phase,
        evidence: &Evidence<'_>,
        end: &LiveReplicas,
    ) -> Self {
        expectation.run_checker(phase, evidence, end).of_expectation(expectation, phase)
    }

    /// Gives the result of a checker the name and the limit of its expectation.
    #[must_use]
    pub fn of_expectation(self, expectation: &Expectation, phase: Phase) -> Self {
        Self { limit: expectation.limit(), ..self }.of_check(expectation.name(), phase, expectation.expected())
    }
}

/// Returns the finding on a share of operations, which is inconclusive if there were too few of them.
fn share_finding(reached: Reached, class: Class, observed: Text, explanation: Text) -> Finding {
    match reached {
        Reached::Yes => Finding::holds(observed, explanation),
        Reached::No => Finding::refuted(class, observed, explanation),
        Reached::TooFew(least) => {
            let explanation = text!("Too few operations: at least {} are needed. {}", least, explanation);
            Finding { lacks_operations: true, ..Finding::inconclusive(observed, explanation) }
        }
    }
}

/// Returns the verdict on a number of safety violations.
const fn count_verdict(violations: usize, at_most: u64) -> Verdict {
    if violations as u64 > at_most { Verdict::Refuted(Class::Safety) } else { Verdict::Holds }
}

impl Evidence<'_> {
    fn operations_in(&self, phase: Phase) -> impl Iterator<Item = usize> {
        let operations = self.history.operations.iter().enumerate();
        operations.filter(move |(_, o)| self.windows.contains(phase, o.intended)).map(|(index, _)| index)
    }

    /// Whether an anomaly of the operation counts in the phase.
    fn counts(&self, phase: Phase, index: usize) -> bool {
        phase == Phase::Always || self.windows.contains(phase, self.history.operations[index].intended)
    }

    /// Makes a finding on consistency inconclusive if it holds only because no read could have refuted it.
    fn unless_vacuous(&self, finding: Finding) -> Finding {
        if finding.verdict != Verdict::Holds || could_see_a_write(self.history) {
            return finding;
        }

        let reason = if tried_to_see_a_write(self.history) {
            "No read could have seen an acknowledged write. Clients tried to read the keys that were written, but those \
             reads or writes failed or timed out."
        } else {
            "No read could have seen an acknowledged write. Let clients read the keys that they write."
        };
        untested(finding, reason)
    }
}

/// Returns the inconclusive form of a finding on consistency that no answer could have refuted.
fn untested(finding: Finding, reason: &'static str) -> Finding {
    Finding { observed: "not tested".into(), ..finding.untested(reason) }
}

#[cfg(test)]
mod tests;
