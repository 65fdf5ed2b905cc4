//! Consistency models for registers, from the strongest to the weakest, each with a witness.
//!
//! Linearizability and sequential consistency need a search. The weaker models (causal consistency, read atomicity,
//! read committed, the session guarantees) are decided in polynomial time if each read identifies its write (Biswas
//! and Enea 2019, "On the Complexity of Checking Transactional Consistency"), with every operation as its own
//! transaction. The models of bounded staleness lie in between.

mod bounded;
mod graph;
mod reads_from;
mod visibility;

use std::fmt;

use super::anomaly::NO_ORDER;
use super::finding::{Text, text};
use super::linearizable::{Linearizability, Sequential, linearizable, sequential};
use super::model::Register;
use crate::budget::Budget;
use partita_host::Value;
use partita_kernel::Span;
use partita_load::History;

pub use bounded::{KAtomic, Recent, least_delay};
pub use visibility::Guarantees;

/// The maximum number of further objects that a refutation lists.
const NAMED: usize = 10;

/// A consistency model against which a history of registers can be checked.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Consistency {
    /// One order that respects real time explains each object (Herlihy and Wing 1990).
    Linearizable,
    /// One order that respects each session explains all objects together (Lamport 1979).
    Sequential,
    /// A session that sees a write also sees the writes that happened before it: all session guarantees together (Ahamad et al.
    /// 1995, "Causal Memory"; with the writes of each object in one order, as in Biswas and Enea 2019).
    Causal,
    /// Sessions see their own writes, in one order in which each read follows its write.
    ReadAtomic,
    /// Reads see only values that were written and not aborted, and never a value from their own future.
    ReadCommitted,
    /// Some of the session guarantees.
    Session(Guarantees),
    /// A read sees one of the last k values of its object (Aiyer, Alvisi and Bazzi 2005, "On the Availability
    /// of Non-strict Quorum Systems"). 1 is linearizability.
    KAtomic(u32),
    /// The object is linearizable if each read had begun this much earlier (Golab, Li and Shah 2011, "Analyzing
    /// Consistency Properties for Fun and Profit").
    DeltaAtomic(Span),
}

/// Whether a history is consistent.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Consistent {
    /// The history is consistent, with an optional remark.
    Yes(Option<Text>),
    /// The history is not consistent.
    No {
        /// The name of the anomaly, if it has one.
        anomaly: Option<String>,
        /// The explanation of the violation, in sentences.
        explanation: Text,
        /// The operations that show it, as indices into the history.
        operations: Vec<usize>,
    },
    /// The checker could not decide.
    Unknown {
        /// The reason why the checker could not decide.
        why: String,
    },
}

impl Consistency {
    /// The name in scenario files.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Linearizable => "linearizable",
            Self::Sequential => "sequential",
            Self::Causal => "causal",
            Self::ReadAtomic => "read_atomic",
            Self::ReadCommitted => "read_committed",
            Self::Session(_) => "session_guarantees",
            Self::KAtomic(_) => "k_atomic",
            Self::DeltaAtomic(_) => "delta_atomic",
        }
    }

    /// Judges a history whose objects are registers that hold `initial` at first.
    pub fn judge(self, initial: &Value, history: &History, budget: Budget) -> Consistent {
        let register = Register { initial: initial.clone() };
        let weak = |visible, ordered| {
            visibility::judge(initial, history, visible, ordered, budget).unwrap_or_else(|why| why)
        };
        match self {
            Self::Linearizable => linearizable(&register, history, budget).into(),
            Self::Sequential => match self.without_causality(initial, history, budget) {
                Some(refuted) => refuted,
                None => sequential(&register, history, budget).into(),
            },
            Self::Causal => match weak(Guarantees::ALL, Guarantees::ALL) {
                refuted @ Consistent::No { .. } => {
                    // The smallest violated set of guarantees is more informative than all four.
                    let mut sets = Guarantees::sets().take_while(|_| !budget.is_cancelled());
                    let broken = sets.find_map(|set| match weak(set, set) {
                        broken @ Consistent::No { .. } => Some((set, broken)),
                        _ => None,
                    });
                    let (set, broken) = broken.unwrap_or((Guarantees::ALL, refuted));
                    broken.of_guarantees(set)
                }
                answer => answer,
            },
            Self::ReadAtomic => weak(
                Guarantees { read_your_writes: true, ..Guarantees::NONE },
                Guarantees { monotonic_writes: true, writes_follow_reads: true, ..Guarantees::NONE },
            ),
            Self::ReadCommitted => weak(Guarantees::NONE, Guarantees::NONE),
            Self::Session(guarantees) => weak(guarantees, guarantees),
            Self::KAtomic(versions) => {
                linearizable(&KAtomic { initial: initial.clone(), versions }, history, budget).into()
            }
            Self::DeltaAtomic(at_most) => bounded::within(&register, history, at_most, budget),
        }
    }

    /// Returns a violation of causal consistency, if there is one. It also refutes sequential consistency and is easier to
    /// explain.
    fn without_causality(self, initial: &Value, history: &History, budget: Budget) -> Option<Consistent> {
        let answer = Self::Causal.judge(initial, history, budget);
        matches!(answer, Consistent::No { .. }).then_some(answer)
    }
}

impl fmt::Display for Consistency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Linearizable => f.write_str("linearizable"),
            Self::Sequential => f.write_str("sequential"),
            Self::Causal => f.write_str("causal"),
            Self::ReadAtomic => f.write_str("read atomic"),
            Self::ReadCommitted => f.write_str("read committed"),
            Self::Session(guarantees) => guarantees.fmt(f),
            Self::KAtomic(versions) => write!(f, "{versions}-atomic"),
            Self::DeltaAtomic(at_most) => write!(f, "atomic within {at_most}"),
        }
    }
}

impl Consistent {
    /// Names the guarantees that a refutation breaks.
    fn of_guarantees(self, broken: Guarantees) -> Self {
        match self {
            Self::No { anomaly, explanation, operations } => Self::No {
                anomaly: anomaly.or_else(|| Some(broken.to_string())),
                explanation: text!("This breaks {}. {}", broken.to_string(), explanation),
                operations,
            },
            other => other,
        }
    }
}

impl From<Linearizability> for Consistent {
    fn from(answer: Linearizability) -> Self {
        match answer {
            Linearizability::Linearizable => Self::Yes(None),
            Linearizability::Refuted { refutation, also } => {
                // The other objects may have other anomalies, so the sentence says only that they fail.
                let others =
                    (!also.is_empty()).then(|| text!("The check also fails on {}.", Text::list(&also, NAMED)));
                let explanation = text!("On {}: {}", refutation.key, refutation.explanation).then(others);
                Self::No { anomaly: Some(refutation.anomaly.to_owned()), explanation, operations: refutation.core }
            }
            Linearizability::Unknown { why } => Self::Unknown { why },
        }
    }
}

impl From<Sequential> for Consistent {
    fn from(answer: Sequential) -> Self {
        match answer {
            Sequential::Consistent(_) => Self::Yes(None),
            Sequential::Refuted { core, explanation } => {
                Self::No { anomaly: Some(NO_ORDER.to_owned()), explanation, operations: core }
            }
            Sequential::Unknown { why } => Self::Unknown { why },
        }
    }
}

#[cfg(test)]
mod tests;
