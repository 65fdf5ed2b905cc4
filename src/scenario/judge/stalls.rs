//! The demand that failures suppress (coordinated omission). While a service fails or stalls, a closed loop, a worker, an outer
//! breaker or a readiness probe sends it less, so its bad time weighs little among its requests.

use std::ops::Range;

use partita_check::finding::{Omission, Text, text};
use partita_kernel::{Arrange, Span, Time};
use partita_load::Operation;

/// A shortfall of fewer operations, or of fewer standard deviations of a Poisson process, may be chance.
const FEWEST: u64 = 10;
const DEVIATIONS: u64 = 3;

/// The shortest good time from which a rate is computed.
const SHORTEST_GOOD_TIME: Span = Span::from_millis(200);

/// Estimates the operations that were not sent while others were unanswered or later than `limit`. The `operations` are those
/// that were due in a `window`, in any order.
pub(crate) fn suppressed_operations(
    mut operations: Vec<&Operation>,
    window: &[Range<Time>],
    limit: Span,
) -> Option<Omission> {
    operations.arrange_by_key(|operation| operation.intended);
    let in_window = |from: Time, to: Time| {
        window.iter().fold(Span::ZERO, |sum, part| sum + to.min(part.end).since(from.max(part.start)))
    };
    let periods = bad_periods(&operations, limit);
    let (mut bad_time, mut started) = (Span::ZERO, 0);
    let mut with_earlier = Vec::new();
    for period in &periods {
        let before = (period.first - started, in_window(Time::ZERO, period.from) - bad_time);
        let length = in_window(period.from, period.to);
        with_earlier.push((period.operations, length, before));
        (bad_time, started) = (bad_time + length, started + period.operations);
    }
    let overall = (operations.len() - started, in_window(Time::ZERO, Time::MAX) - bad_time);
    let (mut count, mut time) = (0, Span::ZERO);
    for (sent, length, before) in with_earlier {
        // The rate afterwards is the second choice, because it may include the backlog.
        let (good, good_time) = [before, overall].into_iter().find(|(_, time)| *time >= SHORTEST_GOOD_TIME)?;
        if let Some(missing) = shortfall((good as u64, good_time), (sent as u64, length)) {
            (count, time) = (count + missing, time + length);
        }
    }
    Some(suppressed(count, "request", time))
}

/// Returns how many items a bad time lacks at the rate of a good time, unless that may be chance.
pub(crate) fn shortfall((good, good_time): (u64, Span), (sent, bad_time): (u64, Span)) -> Option<u64> {
    let expected = (u128::from(good) * u128::from(bad_time.as_nanos())).checked_div(good_time.as_nanos().into())?;
    let expected = u64::try_from(expected).ok()?;
    expected.checked_sub(sent).filter(|&missing| missing >= FEWEST.max(DEVIATIONS * expected.isqrt()))
}

pub(crate) fn suppressed(count: u64, noun: &str, bad_time: Span) -> Omission {
    let words = text!(
        "about {} that would have come at the usual rate during {} of failures or stalls",
        Text::count(count, noun),
        Span::from_millis(bad_time.as_nanos() / 1_000_000)
    );
    Omission { reason: "suppressed", count, words, could_change_verdict: false }
}

/// A time in which a further operation would probably have failed too.
struct BadPeriod {
    from: Time,
    to: Time,
    /// The index of its first operation, and the number of operations that began in it.
    first: usize,
    operations: usize,
}

/// A period lasts while a bad operation is open, and from one bad operation to the next if no good one began between them.
fn bad_periods(operations: &[&Operation], limit: Span) -> Vec<BadPeriod> {
    let (mut periods, mut follows_bad) = (Vec::<BadPeriod>::new(), false);
    for (index, operation) in operations.iter().enumerate() {
        let lasted = operation.completed.since(operation.intended);
        let excess =
            if operation.outcome.is_answered() { (lasted > limit).then(|| lasted - limit) } else { Some(lasted) };
        let (from, to) = (operation.intended, operation.intended + excess.unwrap_or_default());
        match periods.last_mut().filter(|last| from < last.to || follows_bad && excess.is_some()) {
            Some(last) => (last.to, last.operations) = (last.to.max(to), last.operations + 1),
            None => periods.extend(excess.map(|_| BadPeriod { from, to, first: index, operations: 1 })),
        }
        follows_bad = excess.is_some();
    }
    periods
}
