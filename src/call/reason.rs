//! The reasons that a history gives for an operation without an answer.
//!
//! A history holds a reason as text, and replies carry that text into the digest. This file has the only code that writes or reads it.

use std::fmt;

use partita_host::CallError;

/// Why a call or an operation has no answer.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Reason {
    Redirected,
    NoReplicaServes,
    NoReadyReplica,
    Unavailable,
    Unreachable,
    Overloaded,
    Unsupported,
    FailedBehind,
    ReportedByScript,
    NoTimeLeft,
    NotUnderstood,
    FailStep,
    Compensated,
    Fenced,
    LockHeld,
    LockLost,
    NoSetRead,
    UnknownEndpoint,
    DegradedWrite,
    ClientCrashed,
    OpenAtEnd,
    Connection(CallError),
    /// After this time, as a [`Span`](partita_kernel::Span) is written.
    NoAnswerIn(String),
    /// By the guard of this name.
    RefusedBy(String),
    /// A retry would have followed this failure.
    BudgetSpent(Box<Self>),
    /// The words of a service.
    Other(String),
}

const FIXED: [(Reason, &str); 21] = [
    (Reason::Redirected, "redirected"),
    (Reason::NoReplicaServes, "no replica serves"),
    (Reason::NoReadyReplica, "no replica is ready"),
    (Reason::Unavailable, "the service is unavailable"),
    (Reason::Unreachable, "the service is unreachable"),
    (Reason::Overloaded, "the service is overloaded"),
    (Reason::Unsupported, "the service has no such operation"),
    (Reason::FailedBehind, "a service behind it has failed"),
    (Reason::ReportedByScript, "the script `client` has answered `fail`"),
    (Reason::NoTimeLeft, "no time was left"),
    (Reason::NotUnderstood, "its version is not understood"),
    (Reason::Compensated, "it was compensated"),
    (Reason::Fenced, "its fencing token is too old"),
    (Reason::LockHeld, "its lock was held"),
    (Reason::LockLost, "it lost its lock"),
    (Reason::NoSetRead, "its set could not be read"),
    (Reason::FailStep, "a step has failed"),
    (Reason::UnknownEndpoint, "its endpoint is unknown"),
    (Reason::DegradedWrite, "a degraded answer does not tell its effect"),
    (Reason::ClientCrashed, "its client crashed"),
    (Reason::OpenAtEnd, "open when the run ended"),
];
/// The guards that refuse calls because earlier ones have failed.
const REACT_TO_FAILURES: [&str; 3] = ["circuit_breaker", "throttle", "outlier_detection"];
const NO_ANSWER_IN: &str = "no answer in ";
const REFUSED_BY: &str = "refused by the guard ";
const BUDGET_SPENT: &str = "; the budget for further attempts was spent";

impl Reason {
    /// The reason that has this text.
    pub fn parse(text: &str) -> Self {
        let errors = [CallError::Refused, CallError::Reset, CallError::Timeout];
        if let Some(failure) = text.strip_suffix(BUDGET_SPENT) {
            Self::BudgetSpent(Box::new(Self::parse(failure)))
        } else if let Some((reason, _)) = FIXED.iter().find(|(_, fixed)| *fixed == text) {
            reason.clone()
        } else if let Some(guard) = text.strip_prefix(REFUSED_BY) {
            Self::RefusedBy(guard.to_owned())
        } else if let Some(time) =
            text.strip_prefix(NO_ANSWER_IN).filter(|time| time.starts_with(|c: char| c.is_ascii_digit()))
        {
            Self::NoAnswerIn(time.to_owned())
        } else {
            errors
                .into_iter()
                .find(|error| error.to_string() == text)
                .map_or_else(|| Self::Other(text.to_owned()), Self::Connection)
        }
    }

    /// The text without the length of a wait, by which operations are counted.
    pub fn kind(&self) -> String {
        match self {
            Self::NoAnswerIn(_) => "no answer".to_owned(),
            Self::BudgetSpent(failure) => failure.kind() + BUDGET_SPENT,
            other => other.to_string(),
        }
    }

    /// Returns the guard that refused the request, if that is a limit of the caller itself, such as a bulkhead. The other guards refuse
    /// because the service has failed.
    pub fn own_limit(&self) -> Option<&str> {
        match self {
            Self::RefusedBy(guard) if !REACT_TO_FAILURES.contains(&guard.as_str()) => Some(guard),
            Self::BudgetSpent(failure) => failure.own_limit(),
            _ => None,
        }
    }

    /// Whether a guard or the service refused the request because of load, and nothing has failed.
    pub fn is_refusal(&self) -> bool {
        match self {
            Self::Overloaded | Self::RefusedBy(_) => true,
            Self::BudgetSpent(failure) => failure.is_refusal(),
            _ => false,
        }
    }
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Connection(error) => error.fmt(f),
            Self::NoAnswerIn(time) => write!(f, "{NO_ANSWER_IN}{time}"),
            Self::RefusedBy(guard) => write!(f, "{REFUSED_BY}{guard}"),
            Self::BudgetSpent(failure) => write!(f, "{failure}{BUDGET_SPENT}"),
            Self::Other(text) => f.write_str(text),
            fixed => f.write_str(FIXED.iter().find(|(reason, _)| reason == fixed).map_or("", |(_, text)| text)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_reason_is_read_as_it_was_written() {
        let others = [
            Reason::Connection(CallError::Refused),
            Reason::Connection(CallError::Reset),
            Reason::Connection(CallError::Timeout),
            Reason::NoAnswerIn("1.5s".to_owned()),
            Reason::RefusedBy("rate_limit".to_owned()),
            Reason::Other("the session went on".to_owned()),
        ];
        for reason in FIXED.map(|(reason, _)| reason).into_iter().chain(others) {
            for reason in [reason.clone(), Reason::BudgetSpent(Box::new(reason))] {
                assert_eq!(Reason::parse(&reason.to_string()), reason);
            }
        }
    }
}
