//! The gate that every change has to pass, against the original design: without faults and under a [`Strain`] no endpoint gets
//! worse, and under faults no check of data does.

use std::ops::Range;

use partita_check::{Concern, Quantity};
use partita_kernel::Span;
use partita_scenario::Guarantee;

use crate::weaknesses::{Experiment, Scope, Tally, Timeline, WeaknessId};

use super::price::{Cost, Price};
use super::strain::Strain;
use super::trial::Outcome;

/// A harm that the original has may grow by this factor.
const GROWTH: f64 = 1.3;
/// The further shares of the requests that may fail, and that may be degraded or stale.
const FURTHER_FAILURES: f64 = 0.0005;
const FURTHER_BLEMISHES: f64 = 0.002;
/// The further shares of all requests, and of those of one endpoint, that may fail under a strain.
const FURTHER_STRAINED_FAILURES: f64 = 0.01;
const FURTHER_STRAINED_FAILURES_OF_FLOW: f64 = 0.03;
/// A quantile of latency may grow by a fifth, and by this much.
const FURTHER_LATENCY: Span = Span::from_millis(10);

/// The figures that may exceed zero by chance. Any other harm to data or work counts from its first occurrence.
const BLEMISHES: [&str; 4] = ["stale_reads", "optional_calls_failed", "unfinished_writes", "never_notified"];

/// A respect in which a changed design is worse than the original.
#[derive(Clone, PartialEq, Debug)]
pub enum Regression {
    /// More of these requests fail without any fault.
    Failures {
        scope: Scope,
        before: Tally,
        after: Tally,
    },
    Latency {
        scope: Scope,
        percentile: u32,
        before: Span,
        after: Span,
    },
    /// This harm to data, work or answers grows without any fault.
    Figure(Cost),
    /// This check of the design's own hypothesis is refuted only with the change.
    Expectation(String),
    /// The violations of a check under one fault, summed over some seeds.
    Damage {
        check: String,
        fault: Box<Experiment>,
        seeds: u64,
        before: u64,
        after: u64,
    },
    /// More of these requests fail under a strain that the original rides out.
    Strained {
        strain: Strain,
        scope: Scope,
        before: Tally,
        after: Tally,
    },
    /// A hunt refutes this check only with the change.
    Hunt(String),
    /// A run that was made for the price refutes this check, which a hunt judges.
    Refuted(String),
    Weakness(WeaknessId),
    Promise(String, Guarantee),
    /// The reader has this warning only for the changed file.
    Warning(String),
}

/// Compares two runs without faults. Latencies are compared with `paced` instead, because a repair of data may cost time.
pub(super) fn regressions(original: &Outcome, paced: &Outcome, changed: &Outcome) -> Vec<Regression> {
    let mut found = Vec::new();
    for check in changed.failed.iter().filter(|(_, finding)| finding.is_refuted()) {
        if original.counterpart(check).is_none_or(|before| !before.is_refuted()) {
            found.push(Regression::Expectation(check.1.name()));
        }
    }

    let (Some(old), Some(paced), Some(new)) = (&original.requests, &paced.requests, &changed.requests) else {
        return found;
    };
    for scope in &old.flows {
        let [before, after] = [old, new].map(|it| it.timeline.tally(&scope.flows, None, &it.window));
        let expected = before.bad_share() * after.due as f64;
        if exceeds(after.failed as f64, expected, FURTHER_FAILURES * after.due as f64) {
            found.push(Regression::Failures { scope: scope.clone(), before, after });
        } else if before.failed < before.due {
            found.extend(slower_quantile(scope, [&paced.timeline, &new.timeline], &new.window, after.due));
        }
    }

    let costs = Price::of(&[[&original.sheet, &changed.sheet]]).costs.into_iter();
    let grown = costs.filter(|cost| cost.concern <= Concern::Answers && has_grown(cost, changed.operations));
    found.extend(grown.map(Regression::Figure));
    found
}

/// Compares two runs under a strain, and names the flow that loses most.
pub(super) fn under_strain(strain: &Strain, original: &Outcome, changed: &Outcome) -> Option<Regression> {
    let [old, new] = [original.requests.as_ref()?, changed.requests.as_ref()?];
    let all = Vec::from_iter(0..old.flows.len());

    // If the original misses its objectives while its waiting lines grow, then refusing requests is what a guard is for.
    let middle = Span::from_nanos(old.window.start.as_nanos().midpoint(old.window.end.as_nanos()));
    let [early, late] =
        [old.window.start..middle, middle..old.window.end].map(|it| old.timeline.latency(&all, 0.9, &it));
    let is_stable = late.times(2) <= early.times(3) && old.timeline.tally(&all, None, &old.window).bad_share() < 0.01;
    if original.verdict.class().is_some() && !is_stable {
        return None;
    }

    let tallies = |flows: &[usize]| [old, new].map(|it| it.timeline.tally(flows, None, &it.window));
    let is_worse = |[before, after]: [Tally; 2], further: f64| {
        exceeds(after.failed as f64, before.bad_share() * after.due as f64, 1.0 + further * after.due as f64)
    };
    let further =
        if is_worse(tallies(&all), FURTHER_STRAINED_FAILURES) { 0.0 } else { FURTHER_STRAINED_FAILURES_OF_FLOW };

    let flows = old.flows.iter().map(|scope| (scope, tallies(&scope.flows)));
    let (scope, [before, after]) = flows
        .filter(|&(_, tallies)| is_worse(tallies, further))
        .max_by_key(|(_, [before, after])| after.failed.saturating_sub(before.failed))?;
    Some(Regression::Strained { strain: strain.clone(), scope: scope.clone(), before, after })
}

/// Whether a count exceeds an earlier one by more than the allowed growth, chance and some slack.
pub(super) fn exceeds(after: f64, before: f64, slack: f64) -> bool {
    after > GROWTH * before + 2.0 * before.sqrt() + slack
}

fn has_grown(cost: &Cost, operations: u64) -> bool {
    let slack = if BLEMISHES.contains(&cost.before.name) { 2.0 + FURTHER_BLEMISHES * operations as f64 } else { 0.0 };
    match (cost.before.quantity, cost.after) {
        // For the items that a job has done, less is worse.
        (Quantity::Count(before), Quantity::Count(after)) => {
            after < before || exceeds(after as f64, before as f64, slack)
        }
        (Quantity::Share(before), Quantity::Share(after)) => {
            after as f64 > GROWTH * before as f64 + FURTHER_BLEMISHES * 1e9
        }
        _ => true,
    }
}

/// The median of a flow with hits and misses of a cache jumps by chance, so each quantile gets the benefit of its sampling error.
fn slower_quantile(
    scope: &Scope,
    [old, new]: [&Timeline; 2],
    window: &Range<Span>,
    requests: u64,
) -> Option<Regression> {
    [50, 90].into_iter().find_map(|percentile| {
        let quantile = f64::from(percentile) / 100.0;
        let error = 1.5 * (quantile * (1.0 - quantile) / requests.max(1) as f64).sqrt();
        let highest_before = old.latency(&scope.flows, (quantile + error).min(1.0), window);
        let lowest_after = new.latency(&scope.flows, (quantile - error).max(0.0), window);

        let [before, after] = [old, new].map(|timeline| timeline.latency(&scope.flows, quantile, window));
        let allowed = highest_before + Span::from_nanos(highest_before.as_nanos() / 5) + FURTHER_LATENCY;
        (lowest_after > allowed).then(|| Regression::Latency { scope: scope.clone(), percentile, before, after })
    })
}
