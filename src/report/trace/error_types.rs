//! The values of `error.type` in the OTLP export. They are fixed words, because tools group spans by them. `docs/trace-format.md`
//! lists them.

use crate::call::Reason;

use super::stored_spans::REFUSED_BY;

/// OpenTelemetry's value for an error of no known class.
const OTHER: &str = "_OTHER";

/// Returns the type for the `outcome` of a stored span.
pub(super) fn of_outcome(outcome: &str) -> &'static str {
    match outcome {
        "timeout" => "timeout",
        "refused" => "refused",
        "reset" => "reset",
        "overloaded" => "overloaded",
        "unavailable" => "unavailable",
        "no ready replica" => "no_ready_replica",
        "unsupported" => "unsupported",
        "not understood" => "not_understood",
        "unknown endpoint" => "unknown_endpoint",
        "compensated" => "compensated",
        "fenced" => "fenced",
        "lock held" => "lock_held",
        "failed" => "failed",
        "crashed" => "crashed",
        "unknown" => "unknown",
        _ if outcome.starts_with(REFUSED_BY) => "rejected",
        _ => OTHER,
    }
}

/// Returns the type for the reason why an operation was not answered.
pub(super) fn of_reason(reason: &Reason) -> &'static str {
    match reason {
        Reason::NoAnswerIn(_) | Reason::NoTimeLeft => "timeout",
        Reason::Connection(error) => error.name(),
        Reason::RefusedBy(_) => "rejected",
        Reason::Overloaded => "overloaded",
        Reason::Redirected | Reason::NoReplicaServes | Reason::Unavailable | Reason::Unreachable => "unavailable",
        Reason::NoReadyReplica => "no_ready_replica",
        Reason::Unsupported => "unsupported",
        Reason::NotUnderstood => "not_understood",
        Reason::UnknownEndpoint => "unknown_endpoint",
        Reason::Compensated => "compensated",
        Reason::Fenced => "fenced",
        Reason::LockHeld => "lock_held",
        Reason::LockLost => "lock_lost",
        Reason::FailedBehind | Reason::FailStep | Reason::NoSetRead => "failed",
        Reason::ClientCrashed => "crashed",
        Reason::DegradedWrite | Reason::OpenAtEnd => "unknown",
        Reason::BudgetSpent(failure) => of_reason(failure),
        Reason::Other(_) => OTHER,
    }
}
