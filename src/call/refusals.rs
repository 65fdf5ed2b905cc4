//! The names under which a caller counts the calls that its own guards refuse.

use super::balance::Balance;
use super::guard::Guard;

/// The count of calls that found every replica ejected.
pub(super) const ALL_EJECTED: &str = "refused_by_outlier_detection";

/// Returns the names of the counts that calls with these guards and this choice of a replica can have.
pub fn refusal_counts<'g>(guards: &'g [Guard], balance: &Balance) -> impl Iterator<Item = &'static str> + use<'g> {
    let can_refuse = |guard: &&Guard| match guard {
        Guard::CircuitBreaker(_)
        | Guard::Bulkhead(_)
        | Guard::AdaptiveLimit(_)
        | Guard::RateLimit(_)
        | Guard::Throttle(_)
        | Guard::Gate(_)
        | Guard::NamedGate(..) => true,
        Guard::Timeout(_)
        | Guard::Retry(_)
        | Guard::Hedge(_)
        | Guard::Fallback(_)
        | Guard::Repeater(_)
        | Guard::NamedRepeater(..)
        | Guard::Pool(_) => false,
    };
    let ejected = balance.outlier_detection.is_some().then_some(ALL_EJECTED);
    guards.iter().filter(can_refuse).map(Guard::refusals).chain(ejected)
}
