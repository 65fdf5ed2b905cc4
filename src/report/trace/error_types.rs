//! The classes of errors in traces. One table has their words in stored spans and in the OTLP export, so that the export knows each
//! error that a span can store. `docs/reference/trace-format.md` lists them.

use partita_call::Reason;

macro_rules! error_types {
    ($($variant:ident: $name:literal, $outcome:literal;)*) => {
        #[derive(Clone, Copy, PartialEq, Eq, Debug)]
        pub(super) enum ErrorType {
            $($variant),*
        }

        /// Each type with its `error.type` and its stored `outcome`, in the order of the variants.
        const TABLE: &[(ErrorType, &str, &str)] = &[$((ErrorType::$variant, $name, $outcome)),*];
    };
}

error_types! {
    Timeout: "timeout", "timeout";
    Refused: "refused", "refused";
    Reset: "reset", "reset";
    Rejected: "rejected", "refused by ";
    Overloaded: "overloaded", "overloaded";
    Unavailable: "unavailable", "unavailable";
    NoReadyReplica: "no_ready_replica", "no ready replica";
    Unsupported: "unsupported", "unsupported";
    NotUnderstood: "not_understood", "not understood";
    UnknownEndpoint: "unknown_endpoint", "unknown endpoint";
    Compensated: "compensated", "compensated";
    Fenced: "fenced", "fenced";
    LockHeld: "lock_held", "lock held";
    LockLost: "lock_lost", "lock lost";
    InjectedError: "injected_error", "injected error";
    Failed: "failed", "failed";
    Crashed: "crashed", "crashed";
    Unknown: "unknown", "unknown";
    Other: "_OTHER", "other";
}

impl ErrorType {
    /// Returns the value of `error.type`. It is a fixed word, because tools group spans by it.
    pub(super) const fn name(self) -> &'static str {
        TABLE[self as usize].1
    }

    /// Returns the `outcome` of a stored span. The name of the guard follows that of [`Self::Rejected`].
    pub(super) const fn outcome(self) -> &'static str {
        TABLE[self as usize].2
    }

    /// Returns the type for the `outcome` of a stored span.
    pub(super) fn of_outcome(outcome: &str) -> Self {
        if outcome.starts_with(Self::Rejected.outcome()) {
            return Self::Rejected;
        }
        TABLE.iter().find(|(.., stored)| *stored == outcome).map_or(Self::Other, |&(error, ..)| error)
    }

    /// Returns the type for the reason why an operation was not answered.
    pub(super) fn of_reason(reason: &Reason) -> Self {
        match reason {
            Reason::NoAnswerIn(_) | Reason::NoTimeLeft => Self::Timeout,
            Reason::Connection(error) => Self::of_outcome(error.name()),
            Reason::RefusedBy(_) => Self::Rejected,
            Reason::Overloaded => Self::Overloaded,
            Reason::Redirected | Reason::NoReplicaServes | Reason::Unavailable | Reason::Unreachable => {
                Self::Unavailable
            }
            Reason::NoReadyReplica => Self::NoReadyReplica,
            Reason::Unsupported => Self::Unsupported,
            Reason::NotUnderstood => Self::NotUnderstood,
            Reason::UnknownEndpoint => Self::UnknownEndpoint,
            Reason::Compensated => Self::Compensated,
            Reason::Fenced => Self::Fenced,
            Reason::LockHeld => Self::LockHeld,
            Reason::LockLost => Self::LockLost,
            Reason::FailedBehind | Reason::ReportedByScript | Reason::FailStep | Reason::NoSetRead => Self::Failed,
            Reason::ClientCrashed => Self::Crashed,
            Reason::DegradedWrite | Reason::OpenAtEnd => Self::Unknown,
            Reason::BudgetSpent(failure) => Self::of_reason(failure),
            Reason::Other(_) => Self::Other,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use partita_host::CallError;

    #[test]
    fn each_type_is_read_as_it_was_stored_and_is_in_the_manual() {
        let manual = include_str!("../../../docs/reference/trace-format.md");
        for &(error, name, outcome) in TABLE {
            assert_eq!(ErrorType::of_outcome(outcome), error);
            assert!(manual.contains(&format!("`{name}`")), "docs/reference/trace-format.md lacks {name}");
        }
    }

    #[test]
    fn only_unknown_words_have_no_class() {
        for error in [CallError::Refused, CallError::Reset, CallError::Timeout] {
            assert_eq!(ErrorType::of_reason(&Reason::Connection(error)).name(), error.name());
        }
        assert_eq!(ErrorType::of_reason(&Reason::parse("out of stock")).name(), "_OTHER");
        assert_eq!(ErrorType::of_outcome("out of stock").name(), "_OTHER");
    }
}
