//! Answered operations that a long run has added up, in place of keeping them in its history.

use std::ops::{Deref, Range};

use partita_kernel::{Span, Time};

use super::{History, LatencyCounter, Operation};

/// The most values that [`BlockMeans`] keeps. It is even, so that blocks merge in pairs.
const MOST_BLOCKS: usize = 100_000;

/// The part of a history that is folded. It is empty in most runs.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct FoldedHistory {
    pub groups: Vec<FoldedGroup>,
    /// For each step of folding: the time before which operations were due, and the number of all that are folded by then.
    pub steps: Vec<(Time, u64)>,
    /// The operations after the warm-up that were due before [`Self::until`], including those that are still in the history.
    pub series: OperationSeries,
}

impl FoldedHistory {
    /// The time before which all folded operations were due.
    pub fn until(&self) -> Time {
        self.steps.last().map_or(Time::ZERO, |&(until, _)| until)
    }

    /// The number of folded operations.
    pub fn count(&self) -> u64 {
        self.steps.last().map_or(0, |&(_, count)| count)
    }

    /// Estimates the number of those that were due in an interval, as if the operations of each step were evenly spaced.
    pub fn due_in(&self, interval: &Range<Time>) -> u64 {
        self.due_before(interval.end) - self.due_before(interval.start)
    }

    fn due_before(&self, time: Time) -> u64 {
        let step = self.steps.partition_point(|&(until, _)| until <= time);
        let (start, before) = self.steps[..step].last().copied().unwrap_or_default();
        let Some(&(end, after)) = self.steps.get(step) else { return before };

        let [part, whole] = [time, end].map(|time| u128::from(time.since(start).as_nanos()));
        before + (u128::from(after - before) * part / whole) as u64
    }
}

/// Answered operations that differ only in ways that no figure and no check of load tells apart.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct FoldedGroup {
    /// One of them. The others have its client, endpoint, shard, kind of request, kind of outcome and windows.
    pub example: Operation,
    pub latencies: LatencyCounter,
    pub attempts: u64,
    /// The sum of the times for which they were open after the warm-up.
    pub open_time: Span,
}

/// An operation of a history, or a folded group in the shape of its example.
#[derive(Clone, Copy)]
pub enum Counted<'a> {
    One(&'a Operation),
    Group(&'a FoldedGroup),
}

impl<'a> Counted<'a> {
    /// Returns the operations of a history, followed by the folded groups.
    pub fn all(history: &'a History, folded: &'a [FoldedGroup]) -> impl Iterator<Item = Self> + Clone {
        history.operations.iter().map(Self::One).chain(folded.iter().map(Self::Group))
    }

    /// Returns the operation, or the example.
    #[inline]
    pub const fn operation(self) -> &'a Operation {
        match self {
            Self::One(operation) => operation,
            Self::Group(group) => &group.example,
        }
    }

    /// The number of operations.
    #[inline]
    pub const fn count(self) -> u64 {
        match self {
            Self::One(_) => 1,
            Self::Group(group) => group.latencies.count(),
        }
    }

    /// The sum of the latencies in nanoseconds.
    #[inline]
    pub fn latency_sum(self) -> u128 {
        match self {
            Self::One(operation) => operation.latency().as_nanos().into(),
            Self::Group(group) => group.latencies.sum(),
        }
    }

    #[inline]
    pub fn add_latencies_to(self, latencies: &mut LatencyCounter) {
        match self {
            Self::One(operation) => latencies.push(operation.latency()),
            Self::Group(group) => latencies.add(&group.latencies),
        }
    }
}

impl Deref for Counted<'_> {
    type Target = Operation;

    #[inline]
    fn deref(&self) -> &Operation {
        self.operation()
    }
}

/// The results of operations in the order of their due times, for the error of a mean within one run.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct OperationSeries {
    /// The latencies of the answered operations, in nanoseconds.
    pub latencies: BlockMeans,
    /// A billion for an answered operation, and zero for another.
    pub served: BlockMeans,
}

impl OperationSeries {
    /// Adds an operation, with its latency if it was answered.
    pub fn push(&mut self, latency: Option<Span>) {
        if let Some(latency) = latency {
            self.latencies.push(latency.as_nanos());
        }
        self.served.push(if latency.is_some() { 1_000_000_000 } else { 0 });
    }
}

/// A series in bounded memory. Whenever it is full, neighbouring values merge into blocks of twice the size.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct BlockMeans {
    sums: Vec<u64>,
    /// A block has 2 to this power values.
    merges: u32,
    /// The sum and the number of the values of the incomplete block.
    open: (u64, u64),
}

impl BlockMeans {
    fn push(&mut self, value: u64) {
        if self.sums.len() == MOST_BLOCKS {
            self.sums = self.sums.chunks(2).map(|pair| pair[0].saturating_add(pair[1])).collect();
            self.merges += 1;
        }

        let (sum, count) = (self.open.0.saturating_add(value), self.open.1 + 1);
        self.open = (sum, count);
        if count == 1 << self.merges {
            self.sums.push(sum);
            self.open = (0, 0);
        }
    }

    /// Returns the mean of each complete block.
    pub fn means(&self) -> Vec<f64> {
        self.sums.iter().map(|&sum| sum as f64 / (1_u64 << self.merges) as f64).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_series_becomes_the_means_of_its_blocks() {
        let mut series = BlockMeans::default();
        (0..100_000).for_each(|value| series.push(value));
        assert_eq!(series.means()[..3], [0.0, 1.0, 2.0]);

        (100_000..300_003).for_each(|value| series.push(value));
        let expected: Vec<_> = (0..75_000).map(|block| f64::from(4 * block) + 1.5).collect();
        assert_eq!(series.means(), expected);
    }

    #[test]
    fn operations_are_spread_evenly_over_their_step() {
        let at = Time::from_nanos;
        let folded = FoldedHistory { steps: vec![(at(10), 100), (at(30), 140)], ..FoldedHistory::default() };
        assert_eq!(
            [0..5, 5..20, 10..30, 25..99].map(|it| folded.due_in(&(at(it.start)..at(it.end)))),
            [50, 70, 40, 10]
        );
    }
}
