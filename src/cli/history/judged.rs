//! The result of judging one file.

use serde_json::Value as Json;

use crate::check::{Consistent, Prefix};
use crate::host::Value;
use crate::import::Imported;
use crate::load::{History, Outcome};

use super::isolation::Judgement;

/// The answer on one file.
pub(super) struct Judged {
    pub(super) imported: Imported,
    pub(super) said: Said,
    /// Why nothing was put to the test, if that is so.
    pub(super) vacuous: Option<String>,
    /// With which options the answer may be another one.
    pub(super) hints: Vec<&'static str>,
    /// What a document has besides, under its name.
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

/// What was found of single operations, or of transactions.
pub(super) enum Said {
    Operations {
        answer: Consistent,
        /// The longest linearizable prefix and what cannot follow it, where that was looked for.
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

    /// Whether the single operations of a history are refuted.
    pub(super) const fn is_refuted(&self) -> bool {
        matches!(self, Self::Operations { answer: Consistent::No { .. }, .. })
    }

    /// Whether something was read that was never written.
    pub(super) fn has_garbage(&self) -> bool {
        match self {
            Self::Operations { answer: Consistent::No { anomaly, .. }, .. } => {
                anomaly.as_deref() == Some("garbage read")
            }
            Self::Operations { .. } => false,
            Self::Transactions(judgement) => judgement.has_garbage(),
        }
    }

    /// Whether a read that found nil is among what refutes the history.
    pub(super) fn is_refuted_by_nil(&self, history: &History) -> bool {
        let Self::Operations { answer: Consistent::No { operations, .. }, .. } = self else { return false };
        operations.iter().map(|&index| &history.operations[index]).any(|operation| match &operation.outcome {
            Outcome::Ok(Value::Answers(found)) => found.contains(&Value::Nil),
            Outcome::Ok(found) => operation.request.is_read() && *found == Value::Nil,
            _ => false,
        })
    }
}
