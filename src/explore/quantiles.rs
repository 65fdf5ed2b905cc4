//! Quantiles of the latencies of many runs together, with intervals. The operations of one run depend on each other, so the interval
//! comes from resampling whole runs (a cluster bootstrap).

use std::ops::Deref;

use partita_kernel::{Draw, SplitMix64};

use super::latencies::Latencies;
use super::row::Row;
use super::statistics::{Estimate, deviation, student_quantile};

/// More runs are merged into this many groups, which bounds the cost.
const MOST_GROUPS: usize = 40;
const RESAMPLES: usize = 400;

/// An interval needs as much evidence beyond the quantile as this many independent operations would give. A busy queue has its slow
/// operations in a few bursts, and a sample without a large burst looks precise but is too low.
const LEAST_EVIDENCE: f64 = 20.0;

/// With this much evidence the error is doubled, for the same reason. `tests/explore/intervals.rs` measures the coverage.
const DOUBLING_EVIDENCE: f64 = 12.0;

/// The histograms keep three digits.
const RESOLUTION: f64 = 1e-3;

/// The latencies of runs, in independent groups.
pub(super) struct GroupedLatencies {
    /// All latencies that occur, ascending.
    values: Vec<u64>,
    /// For each group, its answered operations up to each value.
    cumulative: Vec<Vec<u64>>,
    /// For each group, its operations without an answer.
    unanswered: Vec<u64>,
}

impl GroupedLatencies {
    /// Groups the latencies of a part of the operations, or else of all.
    pub(super) fn of(rows: impl Iterator<Item = impl Deref<Target = Row>> + Clone, part: Option<&str>) -> Self {
        let mut pooled = Latencies::default();
        rows.clone().for_each(|row| pooled.add_all(row.latencies_of(part).unwrap_or_default().0, 0));
        let values: Vec<u64> = pooled.counts().into_iter().map(|(value, _)| value).collect();

        let groups = rows.clone().count().min(MOST_GROUPS);
        let (mut cumulative, mut unanswered) = (vec![vec![0; values.len()]; groups], vec![0; groups]);
        for (group, row) in (0..groups).cycle().zip(rows) {
            let (answered, others) = row.latencies_of(part).unwrap_or_default();
            unanswered[group] += others;
            for &(latency, count) in answered {
                let place = values.partition_point(|&value| value < latency);
                cumulative[group].get_mut(place).into_iter().for_each(|sum| *sum += count);
            }
        }
        for counts in &mut cumulative {
            (1..counts.len()).for_each(|place| counts[place] += counts[place - 1]);
        }
        Self { values, cumulative, unanswered }
    }

    /// Returns a quantile of the latency of all operations, or of the answered ones, or `None` if there are none. An unanswered
    /// operation has an infinite latency.
    pub(super) fn quantile(&self, share: f64, counts_unanswered: bool, confidence: f64) -> Option<Estimate> {
        let of_group = |(counts, unanswered): (&Vec<u64>, &u64)| {
            counts.last().unwrap_or(&0) + if counts_unanswered { *unanswered } else { 0 }
        };
        let sizes: Vec<u64> = self.cumulative.iter().zip(&self.unanswered).map(of_group).collect();
        let all: Vec<usize> = (0..sizes.len()).collect();
        let place = sizes.iter().any(|&size| size > 0).then(|| self.place(share, &all, &sizes))?;
        let value = self.values.get(place).map_or(f64::INFINITY, |&value| value as f64);
        // Equal latencies all count as beyond the quantile, although they say nothing of a rare slow one.
        let evidence = self.evidence(place, &sizes).min((1.0 - share) * sizes.iter().sum::<u64>() as f64);
        if value.is_infinite() || evidence < LEAST_EVIDENCE {
            return Some(Estimate::without_interval(value));
        }
        let mut draws = SplitMix64::new(0);
        let resample = |_| {
            let chosen: Vec<usize> = all.iter().map(|_| draws.below(all.len() as u64) as usize).collect();
            self.values.get(self.place(share, &chosen, &sizes)).map(|&value| libm::log1p(value as f64))
        };
        let Some(logarithms) = (0..RESAMPLES).map(resample).collect::<Option<Vec<f64>>>() else {
            return Some(Estimate::without_interval(value));
        };
        let groups = all.len() as f64;
        let error =
            deviation(&logarithms) * libm::sqrt(groups / (groups - 1.0)) * (1.0 + DOUBLING_EVIDENCE / evidence);
        let factor = libm::exp(student_quantile(1.0 - confidence, groups - 1.0) * error);
        // Where many latencies are equal, resampled quantiles jump. The interval must not then reach below the fastest operation.
        let low = (value / factor).max(self.values[0] as f64) * (1.0 - RESOLUTION);
        Some(Estimate { value, low, high: value * factor })
    }

    /// Returns the index in `values` of the quantile of some groups. It is past the end if that operation had no
    /// answer.
    fn place(&self, share: f64, groups: &[usize], sizes: &[u64]) -> usize {
        let rank = (share * groups.iter().map(|&group| sizes[group]).sum::<u64>() as f64).max(1.0);
        let (mut low, mut high) = (0, self.values.len());
        while low < high {
            let middle = low.midpoint(high);
            let below: u64 = groups.iter().map(|&group| self.cumulative[group][middle]).sum();
            (low, high) = if (below as f64) < rank { (middle + 1, high) } else { (low, middle) };
        }
        low
    }

    /// Returns the number of independent operations from the value at this place on that would measure their share as precisely.
    fn evidence(&self, place: usize, sizes: &[u64]) -> f64 {
        if sizes.len() < 2 {
            return 0.0;
        }
        let below = |counts: &Vec<u64>| place.checked_sub(1).map_or(0, |before| counts[before]);
        let beyond: Vec<f64> =
            self.cumulative.iter().zip(sizes).map(|(it, size)| (size - below(it)) as f64).collect();
        let (sum, all) = (beyond.iter().sum::<f64>(), sizes.iter().sum::<u64>() as f64);
        let residuals: Vec<f64> = beyond.iter().zip(sizes).map(|(it, &size)| it - sum / all * size as f64).collect();
        let variance = deviation(&residuals) * deviation(&residuals) * sizes.len() as f64;
        sum.min(sum * sum / variance)
    }
}
