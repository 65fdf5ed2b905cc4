//! Availability and latency, in integers only. Quantiles are order statistics of [`Latencies`].

use std::borrow::Cow;

use super::measure::BILLION;
use super::window::{Phase, Windows};
use partita_kernel::Span;
use partita_load::{Counted, History, Latencies, LatencyCounter, Outcome};

/// The outcomes of the operations that were meant to start in one window.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Metrics {
    /// The number of operations.
    pub invoked: u64,
    /// How many took effect.
    pub ok: u64,
    /// How many were answered with a definite "no".
    pub no: u64,
    /// How many certainly did not happen and were not answered.
    pub fail: u64,
    /// How many had no known outcome.
    pub info: u64,
    /// The latencies of the answered operations, from intended start to answer.
    latencies: Latencies,
}

/// The latencies that reports show; [`Span::MAX`] where the operation of that rank was never answered, `None`
/// where there was no operation.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Quantiles {
    /// The median.
    pub p50: Option<Span>,
    /// The 90th percentile.
    pub p90: Option<Span>,
    /// The 99th percentile.
    pub p99: Option<Span>,
    /// The 99.9th percentile.
    pub p999: Option<Span>,
    /// The largest.
    pub max: Option<Span>,
}

impl Metrics {
    /// The metrics of a window.
    pub fn of(history: &History, windows: &Windows, phase: Phase) -> Self {
        Self::in_phase(Counted::all(history, &[]), windows, phase)
    }

    /// Returns the metrics of the operations that were due in a phase.
    pub fn in_phase<'a>(operations: impl Iterator<Item = Counted<'a>>, windows: &Windows, phase: Phase) -> Self {
        Self::of_operations(operations.filter(|operation| windows.contains(phase, operation.intended)))
    }

    /// The metrics of some operations.
    pub(super) fn of_operations<'a>(operations: impl Iterator<Item = Counted<'a>>) -> Self {
        let mut metrics = Self::default();
        let mut latencies = LatencyCounter::default();

        for operation in operations {
            let of_outcome = match operation.outcome {
                Outcome::Ok(_) => &mut metrics.ok,
                Outcome::No(_) => &mut metrics.no,
                Outcome::Fail(_) => &mut metrics.fail,
                Outcome::Info(_) => &mut metrics.info,
            };
            *of_outcome += operation.count();
            metrics.invoked += operation.count();
            if operation.outcome.is_answered() {
                operation.add_latencies_to(&mut latencies);
            }
        }
        Self { latencies: latencies.finish(), ..metrics }
    }

    /// Also counts a number of operations that never started, as failed.
    pub fn with_never_started(&self, count: usize) -> Cow<'_, Self> {
        let count = count as u64;
        match count {
            0 => Cow::Borrowed(self),
            _ => Cow::Owned(Self { invoked: self.invoked + count, fail: self.fail + count, ..self.clone() }),
        }
    }

    /// Returns the number of answered operations, including those answered with "no".
    pub const fn answered(&self) -> u64 {
        self.ok + self.no
    }

    /// Answered over invoked in parts per billion, rounded down; `None` without an operation.
    pub fn availability(&self) -> Option<u64> {
        (self.invoked > 0).then(|| share_of(self.answered(), self.invoked))
    }

    /// Returns a quantile of latency (in parts per billion, at most [`BILLION`]) as an order statistic. An
    /// unanswered operation counts as infinitely slow.
    pub fn latency(&self, quantile: u64) -> Option<Span> {
        let rank = share(self.invoked, quantile.min(BILLION)).max(1);
        (self.invoked > 0).then(|| self.latencies.get(rank - 1).unwrap_or(Span::MAX))
    }

    /// Returns the latencies of the answered operations, from intended start to answer.
    pub const fn latencies(&self) -> &Latencies {
        &self.latencies
    }

    pub(super) fn into_latencies(self) -> Latencies {
        self.latencies
    }

    /// The latencies that reports show.
    pub fn quantiles(&self) -> Quantiles {
        Quantiles {
            p50: self.latency(BILLION / 2),
            p90: self.latency(BILLION / 10 * 9),
            p99: self.latency(BILLION / 100 * 99),
            p999: self.latency(BILLION / 1000 * 999),
            max: self.latency(BILLION),
        }
    }
}

/// Returns `part / whole` in parts per billion, rounded down; 100% if `whole` is zero.
pub(super) fn share_of(part: u64, whole: u64) -> u64 {
    let scaled = u128::from(part) * u128::from(BILLION);
    scaled.checked_div(u128::from(whole)).and_then(|ratio| u64::try_from(ratio).ok()).unwrap_or(BILLION)
}

/// `number` times `ratio` parts per billion, rounded up.
fn share(number: u64, ratio: u64) -> u64 {
    let scaled = (u128::from(number) * u128::from(ratio)).div_ceil(u128::from(BILLION));
    u64::try_from(scaled).unwrap_or(u64::MAX)
}

/// Whether a target for a share of the operations was reached.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Reached {
    Yes,
    No,
    /// The result is undecided because there were fewer operations than this minimum.
    TooFew(u64),
}

/// Whether at least `target` parts per billion of `number` operations were good, given that `bad` of them were not.
///
/// The test needs enough operations to tolerate `allowed` bad ones: `allowed / (1 - target)`, or one for a target of 100%.
/// Fewer operations prove nothing, unless they already include more bad ones than that minimum tolerates: then no continuation
/// could have reached the target.
pub(super) fn reaches(target: u64, allowed: u64, number: u64, bad: u64) -> Reached {
    let tolerated = BILLION.saturating_sub(target);
    let least = match tolerated {
        0 => 1,
        _ => (u128::from(allowed) * u128::from(BILLION)).div_ceil(u128::from(tolerated)),
    };
    let judged = u128::from(number).max(least);
    if u128::from(bad) * u128::from(BILLION) > judged * u128::from(tolerated) {
        Reached::No
    } else if u128::from(number) < least {
        Reached::TooFew(u64::try_from(least).unwrap_or(u64::MAX))
    } else {
        Reached::Yes
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn a_share_is_judged_exactly() {
        use Reached::{No, TooFew, Yes};
        let check = |target, allowed, number, bad, expected| {
            assert_eq!(reaches(target, allowed, number, bad), expected, "{bad} bad of {number} at {target}");
        };
        let three_nines = 999_000_000;
        check(three_nines, 1, 1_000, 0, Yes);
        check(three_nines, 1, 1_000, 1, Yes);
        check(three_nines, 1, 1_000, 2, No);
        check(three_nines, 1, 1_999, 2, No);
        check(three_nines, 1, 2_000, 2, Yes);
        check(three_nines, 1, 999, 0, TooFew(1_000));
        check(three_nines, 1, 3, 1, TooFew(1_000));
        check(three_nines, 1, 3, 2, No);
        check(three_nines, 1, 0, 0, TooFew(1_000));
        check(BILLION, 1, 0, 0, TooFew(1));
        check(BILLION, 1, 1, 0, Yes);
        check(BILLION, 1, 1_000_000, 1, No);
        check(990_000_000, 10, 1_000, 10, Yes);
        check(990_000_000, 10, 1_000, 11, No);
        check(990_000_000, 10, 999, 0, TooFew(1_000));
        check(0, 1, 1, 1, Yes);
        check(333_333_333, 1, 3, 2, Yes);
        check(333_333_334, 1, 3, 2, No);
    }

    fn with(latencies: &[u64], unanswered: u64) -> Metrics {
        let latencies: Latencies = latencies.iter().map(|&ms| Span::from_millis(ms)).collect();
        let ok = latencies.count();
        Metrics { invoked: ok + unanswered, ok, info: unanswered, latencies, ..Metrics::default() }
    }

    #[test]
    fn quantiles_are_order_statistics_and_unanswered_operations_infinite() {
        let metrics = with(&[5, 1, 4, 2, 3], 5);
        let check = |quantile, expected| assert_eq!(metrics.latency(quantile), Some(expected), "{quantile}");
        check(0, Span::from_millis(1));
        check(BILLION / 10, Span::from_millis(1));
        check(BILLION / 10 + 1, Span::from_millis(2));
        check(BILLION / 2, Span::from_millis(5));
        check(BILLION / 2 + 1, Span::MAX);
        check(BILLION, Span::MAX);
        assert_eq!(Metrics::default().quantiles(), Quantiles::default());
        assert_eq!(metrics.availability(), Some(BILLION / 2));
        assert_eq!(Metrics::default().availability(), None);
    }

    proptest! {
        #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn a_latency_target_agrees_with_the_quantile(
            latencies in proptest::collection::vec(0u64..20, 0..40), unanswered in 0u64..10,
            quantile in 1..=BILLION, limit in 0u64..20,
        ) {
            let metrics = with(&latencies, unanswered);
            let slower = unanswered + latencies.iter().filter(|&&latency| latency > limit).count() as u64;
            let limit = Span::from_millis(limit);
            if let Some(latency) = metrics.latency(quantile) {
                let slow = u128::from(slower) * u128::from(BILLION);
                let enough = slow <= u128::from(metrics.invoked) * u128::from(BILLION - quantile);
                prop_assert_eq!(latency <= limit, enough);
            }
        }
    }
}
