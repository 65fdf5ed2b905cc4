//! A deadline is judged when it passes, so that neither a longer run nor a later fault dilutes a miss.
//!
//! A part of a window need not meet a share exactly: with 0.6% of random errors, one in eight samples of 100 operations misses 99%. So
//! only a miss beyond chance counts.

use partita_check::finding::{Finding, Omission, Reason};
use partita_check::{BILLION, Expectation, Interval, Windows};
use partita_kernel::{Arrange, Span, Time};
use partita_load::{History, Operation, Outcome};

use crate::judge::served::{demand_for, windows_of_calls};
use crate::model::hypothesis::Clause;
use crate::observe::endpoints::CallerFilter;
use crate::observe::finished::FinishedRun;

/// The smallest number of operations after a deadline that are judged by themselves.
const SMALLEST_SAMPLE: u64 = 100;

/// A miss is clear if independent failures at the allowed rate produce it less often than this.
const CHANCE: f64 = 1e-6;

/// The first operations from a deadline on, of which clearly too many are bad.
pub(super) struct Miss {
    pub(super) expectation: Expectation,
    pub(super) start: Time,
    pub(super) sample: u64,
    pub(super) bad: u64,
}

/// Makes the suppressed requests of a finding a doubt, if callers were silent at a deadline. Each of the `windows` begins at one.
pub(super) fn with_silence_at_deadline(
    mut finding: Finding,
    expectation: &Expectation,
    history: &History,
    windows: &[Interval],
) -> Finding {
    let is_suppressed = |it: &&mut Omission| matches!(it.reason, Reason::Suppressed | Reason::FewSuppressed);
    if !finding.is_refuted()
        && let Some(suppressed) = finding.not_judged.iter_mut().find(is_suppressed)
        && is_silent_at_deadline(expectation, history, windows)
    {
        suppressed.reason = Reason::Suppressed;
        suppressed.could_change_verdict = true;
    }
    finding
}

/// Returns the share of bad operations that a check allows, and the smallest sample that it accepts.
fn tolerance(expectation: &Expectation) -> Option<(f64, u64)> {
    let (allowed, fewest_bad) = match *expectation {
        Expectation::Availability { at_least } => (BILLION - at_least, 1),
        Expectation::Degraded { at_most } => (at_most, 1),
        Expectation::Latency { quantile, .. } => (BILLION - quantile, 10),
        _ => return None,
    };
    let smallest = (fewest_bad * BILLION).div_ceil(allowed.max(1)).max(SMALLEST_SAMPLE);
    Some((allowed as f64 / BILLION as f64, smallest))
}

/// Whether callers sent nothing for so long after a deadline that the operations of an equal time would be a clear miss.
fn is_silent_at_deadline(expectation: &Expectation, history: &History, windows: &[Interval]) -> bool {
    let Some((allowed, smallest)) = tolerance(expectation) else { return false };
    let mut due: Vec<_> = history.operations.iter().map(|operation| operation.intended).collect();
    due.arrange();

    windows.iter().any(|window| {
        let later = &due[due.partition_point(|&time| time < window.start)..];
        let Some(&resumed) = later.first() else { return false };
        let silence = resumed.min(window.end).since(window.start);
        let missing = later.partition_point(|&time| time < resumed + silence) as u64;
        is_beyond_chance(missing.min(smallest), smallest, allowed)
    })
}

/// Returns the first clear miss after a deadline, and the windows that have only its operations. It tries the smallest sample that the
/// check accepts at the start of each window, and each window as a whole.
pub(super) fn first_miss(run: &FinishedRun<'_>, clause: &Clause) -> Option<(Windows, Miss)> {
    let phase = clause.phase;
    let expectation = clause.expectation()?;
    let (allowed, smallest) = tolerance(expectation)?;
    if !run.scenario.hypothesis.has_deadline(phase) {
        return None;
    }

    let load = run.load_in(phase);
    let callers = CallerFilter::of(run.scenario, clause);
    let windows = windows_of_calls(load, callers, &run.windows, phase);
    let own = demand_for(load, callers, expectation).history;
    let operations = own.as_ref().map_or(run.history(), |(history, _)| history).operations.iter().enumerate();
    let mut judged: Vec<_> =
        operations.filter_map(|(index, it)| Some((it.intended, index, is_bad(expectation, it)?))).collect();
    judged.arrange();

    for &window in windows.of(phase) {
        let [first, end] = [window.start, window.end].map(|time| judged.partition_point(|&(due, ..)| due < time));
        let all = (end - first) as u64;

        for sample in [smallest.min(all), all] {
            let sampled = &judged[first..][..sample as usize];
            let bad = sampled.iter().filter(|(.., is_bad)| *is_bad).count() as u64;
            if is_beyond_chance(bad, sample, allowed) {
                let part = Interval { start: window.start, end: sampled[sampled.len() - 1].0 + Span::from_nanos(1) };
                let miss = Miss { expectation: expectation.clone(), start: window.start, sample, bad };
                return Some((windows.restricted(phase, &[part]), miss));
            }
        }
    }
    None
}

/// Whether an operation counts against a share; `None` if it is not among those that the share judges.
fn is_bad(expectation: &Expectation, operation: &Operation) -> Option<bool> {
    let is_answered = operation.outcome.is_answered();
    match *expectation {
        Expectation::Degraded { .. } => {
            (is_answered && operation.request.is_read()).then_some(matches!(operation.outcome, Outcome::No(_)))
        }
        Expectation::Latency { at_most, .. } => {
            Some(!is_answered || operation.completed.since(operation.intended) > at_most)
        }
        _ => Some(!is_answered),
    }
}

/// Whether the Chernoff bound on that many bad operations is below [`CHANCE`]. A single one is never clear.
fn is_beyond_chance(bad: u64, all: u64, allowed: f64) -> bool {
    let share = bad as f64 / all as f64;
    if bad < 2 || share <= allowed {
        return false;
    }

    // The bound has a factor for each operation. Taken in an even mix, they cannot overflow.
    let mut bound = 1.0;
    let mut owed = 0;
    for _ in 0..all {
        owed += bad;
        if owed >= all {
            owed -= all;
            bound *= allowed / share;
        } else {
            bound *= (1.0 - allowed) / (1.0 - share);
        }
    }
    bound < CHANCE
}

#[cfg(test)]
mod tests {
    use super::is_beyond_chance;

    #[test]
    fn a_miss_is_clear_below_one_in_a_million() {
        // 0.5^19 is 1.9e-6, and 0.5^20 is 9.5e-7.
        assert!(!is_beyond_chance(19, 19, 0.5) && is_beyond_chance(20, 20, 0.5));
        // 0.1^10 * 1.1^90 is 5.3e-7, and (1/9)^9 * (99/91)^91 is 5.5e-6.
        assert!(!is_beyond_chance(9, 100, 0.01) && is_beyond_chance(10, 100, 0.01));
        // The standard deviation is 500.
        assert!(!is_beyond_chance(502_000, 1_000_000, 0.5) && is_beyond_chance(503_000, 1_000_000, 0.5));
        assert!(!is_beyond_chance(0, 0, 0.01));
    }
}
