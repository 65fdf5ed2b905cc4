//! Delta-atomicity of a recorded history, whose times may be inexact or missing.

use partita_check::{Budget, Consistency, Consistent};
use partita_host::Value;
use partita_kernel::Span;
use partita_load::History;

/// Judges whether no read is staler than `limit`. The answer is unknown unless it is the same for every error in the times up to
/// `uncertainty`, which is `None` if the file has no usable times.
pub(super) fn within(
    limit: Span,
    uncertainty: Option<Span>,
    (history, initial): (&History, &Value),
    budget: Budget,
) -> Consistent {
    let judge = |limit| Consistency::DeltaAtomic(limit).judge(initial, history, budget);
    let answer = judge(limit);
    // A limit of zero depends only on the order of events.
    if limit.is_zero() || uncertainty == Some(Span::ZERO) {
        return answer;
    }
    let error = uncertainty.map_or(u64::MAX, Span::as_nanos);
    let worst_case = match answer {
        Consistent::Yes(_) => limit.as_nanos().saturating_sub(error),
        Consistent::No { .. } => limit.as_nanos().saturating_add(error),
        Consistent::Unknown { .. } => return answer,
    };
    match (&answer, judge(Span::from_nanos(worst_case)), uncertainty) {
        (Consistent::Yes(_), Consistent::Yes(_), _) | (Consistent::No { .. }, Consistent::No { .. }, _) => answer,
        (_, unknown @ Consistent::Unknown { .. }, _) => unknown,
        (_, _, Some(error)) => Consistent::Unknown {
            why: format!(
                "the delay of the stalest read is too close to {limit} for times that may be wrong by {error}"
            ),
        },
        (_, _, None) => Consistent::Unknown {
            why:
                "a read is stale, but the file has no usable times to tell for how long: each event needs a :time in \
                  nanoseconds, from one clock"
                    .to_owned(),
        },
    }
}
