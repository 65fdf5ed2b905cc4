//! The width of the buckets in the time series of a sweep, and the limits on their number.

use partita_kernel::Span;
use partita_scenario::duration;

use super::output::CommandError;

/// The most buckets of one run, and of all runs. A bucket takes about 100 bytes of memory and as much in the files, even if it is empty.
const MOST_PER_RUN: u64 = 1_000_000;
const MOST_IN_TOTAL: u64 = 100_000_000;

/// The approximate number of buckets that the page of a sweep shows.
const PAGE_BUCKETS: u64 = 50;

/// Parses the value of `--series`.
pub(super) fn width(text: &str) -> Result<Span, String> {
    let width = duration(text)?;
    if width >= Span::from_millis(1) { Ok(width) } else { Err("at least 1ms".to_owned()) }
}

fn buckets(duration: Span, width: Span) -> u64 {
    duration.as_nanos().div_ceil(width.as_nanos())
}

/// Refuses a width that gives too many buckets for this number of runs, of which the longest has this duration.
pub(super) fn check(width: Span, longest: Span, runs: u64) -> Result<(), CommandError> {
    let (each, allowed) = (buckets(longest, width), MOST_PER_RUN.min(MOST_IN_TOTAL / runs.max(1)));
    if each <= allowed {
        return Ok(());
    }
    let (count, limit) = match each > MOST_PER_RUN {
        true => (format!("{each} buckets for a run of {longest}"), MOST_PER_RUN),
        false => (format!("{} buckets for {runs} runs of {longest}", each.saturating_mul(runs)), MOST_IN_TOTAL),
    };
    let advice = match allowed {
        0 => "Use fewer seeds".to_owned(),
        _ => format!("Use a width of at least {}", rounded_up(longest.as_nanos().div_ceil(allowed))),
    };
    Err(CommandError::usage(format!("error: --series {width} gives {count}; the limit is {limit}. {advice}")))
}

/// Returns the width for the page of a sweep without `--series`. It suits the first point, unless another one is too long for that.
pub(super) fn width_for_page(first: Span, longest: Span) -> Span {
    let suited = |duration: Span| rounded_up(duration.as_nanos() / PAGE_BUCKETS);
    if buckets(longest, suited(first)) <= MOST_PER_RUN / 10 { suited(first) } else { suited(longest) }
}

/// Rounds nanoseconds up to whole seconds, or below a second to whole milliseconds.
fn rounded_up(nanos: u64) -> Span {
    let unit = if nanos >= 1_000_000_000 { 1_000_000_000 } else { 1_000_000 };
    Span::from_nanos(nanos.div_ceil(unit).max(1).saturating_mul(unit))
}
