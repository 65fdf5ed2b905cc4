//! The result of judging one file.

use serde_json::Value as Json;

use partita_check::{Consistent, Prefix};
use partita_host::Value;
use partita_import::Imported;
use partita_load::{History, Outcome};

use super::isolation::Judgement;

/// The result for one file.
pub(super) struct Judged {
    pub(super) imported: Imported,
    pub(super) said: Said,
    /// The reason why the history tested nothing, if so.
    pub(super) vacuous: Option<String>,
    /// Hints at options that might change the result.
    pub(super) hints: Vec<&'static str>,
    /// An extra field for the JSON output: its name and value.
    pub(super) details: Option<(&'static str, Json)>,
}

impl Judged {
    pub(super) fn word(&self) -> &'static str {
        match (self.said.word(), &self.vacuous) {
            ("holds", Some(_)) => "unknown",
            (word, _) => word,
        }
    }
}

/// The checker's result, for single operations or for transactions.
pub(super) enum Said {
    Operations {
        answer: Consistent,
        /// The longest linearizable prefix and the operations that cannot follow it, if they were computed.
        prefix: Option<Prefix>,
    },
    Transactions(Judgement),
}

impl Said {
    pub(super) fn word(&self) -> &'static str {
        match self {
            Self::Operations { answer: Consistent::Yes(_), .. } => "holds",
            Self::Operations { answer: Consistent::No { .. }, .. } => "refuted",
            Self::Operations { answer: Consistent::Unknown { .. }, .. } => "unknown",
            Self::Transactions(judgement) => judgement.word(),
        }
    }

    pub(super) fn holds(&self) -> bool {
        self.word() == "holds"
    }

    /// Whether the single operations of a history are refuted.
    pub(super) const fn is_refuted(&self) -> bool {
        matches!(self, Self::Operations { answer: Consistent::No { .. }, .. })
    }

    /// Whether a read returned a value that was never written.
    pub(super) fn has_garbage(&self) -> bool {
        match self {
            Self::Operations { answer: Consistent::No { anomaly, .. }, .. } => {
                anomaly.as_deref() == Some("garbage read")
            }
            Self::Operations { .. } => false,
            Self::Transactions(judgement) => judgement.has_garbage(),
        }
    }

    /// Whether the counterexample contains a read that returned nil.
    pub(super) fn is_refuted_by_nil(&self, history: &History) -> bool {
        let Self::Operations { answer: Consistent::No { operations, .. }, .. } = self else { return false };
        operations.iter().map(|&index| &history.operations[index]).any(|operation| match &operation.outcome {
            Outcome::Ok(Value::Answers(found)) => found.contains(&Value::Nil),
            Outcome::Ok(found) => operation.request.is_read() && *found == Value::Nil,
            _ => false,
        })
    }
}
