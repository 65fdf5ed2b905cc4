//! The summary of many rows.

use std::collections::BTreeMap;
use std::ops::Deref;

use partita_check::Verdict;
use partita_kernel::Arrange;

use super::figures::{FigureMean, figure_means};
use super::latencies::Latencies;
use super::row::{Failure, Row};
use super::sample::{ShareObserver, mean_shares};
use super::statistics::{Estimate, rate};

/// The results of the runs at one point of a grid.
#[derive(Clone, Debug)]
pub struct Summary {
    /// The number of runs.
    pub runs: u64,
    /// The number of runs with each verdict.
    pub verdicts: BTreeMap<String, u64>,
    /// The number of runs that were made twice, with the same result.
    pub rechecked: u64,
    /// The share of all runs whose hypothesis held. Inconclusive runs count as not holding.
    pub holding: Option<Estimate>,
    /// The same share among the conclusive runs.
    pub holding_of_conclusive: Option<Estimate>,
    /// The mean of the runs' availabilities; its interval is at least the binomial one of all operations.
    pub availability: Option<Estimate>,
    /// The mean of each figure over the runs.
    pub figures: Vec<FigureMean>,
    /// The latencies of all runs together, in nanoseconds; [`u64::MAX`] where the operation of that rank was never
    /// answered.
    pub quantiles: Vec<(f64, u64)>,
    /// The failures, most frequent first.
    pub failures: Vec<FailureGroup>,
    /// In how many runs each rare path was reached.
    pub reached: BTreeMap<String, u64>,
}

/// Runs that failed in the same way.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct FailureGroup {
    /// Their failure.
    pub failure: Failure,
    /// The number of such runs.
    pub runs: u64,
    /// The lowest seed among them.
    pub lowest_seed: u64,
    /// The seed of the run with the fewest events.
    pub shortest_seed: u64,
    /// How many events that run has.
    pub shortest_events: u64,
}

/// The quantiles that summaries show.
const QUANTILES: [f64; 4] = [0.5, 0.9, 0.99, 0.999];

impl Summary {
    /// Summarizes rows, with intervals of the given confidence (between 0 and 1).
    pub fn of(rows: impl Iterator<Item = impl Deref<Target = Row>> + Clone, confidence: f64) -> Self {
        let mut verdicts = BTreeMap::<String, u64>::new();
        let mut reached = BTreeMap::<String, u64>::new();
        for row in rows.clone() {
            *verdicts.entry(row.verdict.clone()).or_default() += 1;
            for name in &row.covered.paths {
                *reached.entry(name.clone()).or_default() += 1;
            }
        }
        let runs: u64 = verdicts.values().sum();
        let inconclusive = verdicts.get(Verdict::Inconclusive.name()).copied().unwrap_or(0);
        let held = rows.clone().filter(|row| row.holds()).count() as u64;
        let served = |observe: ShareObserver<'_>| rows.clone().for_each(|row| observe(0, (row.answered, row.due())));
        Self {
            runs,
            verdicts,
            rechecked: rows.clone().filter(|row| row.is_rechecked).count() as u64,
            holding: rate(held, runs, confidence),
            holding_of_conclusive: rate(held, runs - inconclusive, confidence),
            availability: mean_shares(1, &served, confidence)[0],
            figures: figure_means(rows.clone(), confidence),
            quantiles: quantiles(&pooled(rows.clone())),
            failures: groups(rows),
            reached,
        }
    }
}

/// The latencies of all runs together.
pub fn pooled(rows: impl Iterator<Item = impl Deref<Target = Row>>) -> Latencies {
    let mut pooled = Latencies::default();
    rows.for_each(|row| pooled.add_all(&row.latencies, row.due().saturating_sub(row.answered)));
    pooled
}

fn quantiles(latencies: &Latencies) -> Vec<(f64, u64)> {
    QUANTILES.iter().filter_map(|&share| Some((share, latencies.quantile(share)?))).collect()
}

fn groups(rows: impl Iterator<Item = impl Deref<Target = Row>>) -> Vec<FailureGroup> {
    let mut groups = BTreeMap::<Failure, FailureGroup>::new();
    for row in rows {
        let Some(failure) = &row.failure else { continue };
        let group = groups.entry(failure.clone()).or_insert_with(|| FailureGroup {
            failure: failure.clone(),
            runs: 0,
            lowest_seed: row.seed,
            shortest_seed: row.seed,
            shortest_events: row.events,
        });
        group.runs += 1;
        group.lowest_seed = group.lowest_seed.min(row.seed);
        if (row.events, row.seed) < (group.shortest_events, group.shortest_seed) {
            (group.shortest_events, group.shortest_seed) = (row.events, row.seed);
        }
    }
    let mut groups: Vec<_> = groups.into_values().collect();
    groups.arrange_by_key(|group| std::cmp::Reverse(group.runs));
    groups
}

#[cfg(test)]
mod tests {
    use super::super::row::testing::row;
    use super::*;

    #[test]
    fn a_share_has_an_interval_of_shares() {
        let rows: Vec<_> = [(10, 10), (10, 3)]
            .into_iter()
            .map(|(invoked, answered)| Row { invoked, answered, ..row(0, "holds", Vec::new()) })
            .collect();
        let availability = Summary::of(rows.iter(), 0.95).availability.expect("an availability");
        assert_eq!((availability.low, availability.high), (0.0, 1.0));
    }

    #[test]
    fn inconclusive_runs_do_not_hold_and_are_counted_apart() {
        let verdicts = ["holds", "inconclusive", "refuted", "inconclusive"];
        let rows: Vec<_> = (0..).zip(verdicts).map(|(seed, verdict)| row(seed, verdict, Vec::new())).collect();
        let summary = Summary::of(rows.iter(), 0.95);
        assert_eq!(summary.holding.map(|rate| rate.value), Some(0.25));
        assert_eq!(summary.holding_of_conclusive.map(|rate| rate.value), Some(0.5));
    }
}
