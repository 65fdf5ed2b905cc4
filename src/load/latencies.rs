//! The latencies of many operations in bounded memory.
//!
//! Up to [`MOST_EXACT`] latencies are exact. More are rounded up to four digits, whether or not the run has kept its history. So a
//! quantile is the same in both cases, and a count of the latencies within a limit of four digits stays exact.

use partita_kernel::Span;

const MOST_EXACT: u64 = 100_000;
const DIGITS: u32 = 4;

/// The least number of latencies that are rounded at once.
const SMALLEST_BATCH: usize = 1_024;

/// Collects latencies in any order.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct LatencyCounter {
    exact: Vec<Span>,
    /// The distinct rounded latencies in ascending order, each with its count.
    rounded: Vec<(Span, u64)>,
    len: u64,
    /// The exact sum in nanoseconds.
    sum: u128,
}

impl LatencyCounter {
    pub fn push(&mut self, latency: Span) {
        self.exact.push(latency);
        self.len += 1;
        self.sum += u128::from(latency.as_nanos());

        if self.len > MOST_EXACT && self.exact.len() > self.rounded.len().max(SMALLEST_BATCH) {
            self.round();
        }
    }

    pub fn add(&mut self, other: &Self) {
        self.exact.extend(&other.exact);
        self.rounded.extend(&other.rounded);
        self.len += other.len;
        self.sum += other.sum;

        if self.len > MOST_EXACT {
            self.round();
        }
    }

    pub const fn count(&self) -> u64 {
        self.len
    }

    /// The exact sum in nanoseconds.
    pub const fn sum(&self) -> u128 {
        self.sum
    }

    /// Counts the latencies above a limit. That is exact if the limit [is round](Latencies::is_round).
    pub fn above(&self, limit: Span) -> u64 {
        self.counts().filter(|&(latency, _)| latency > limit).map(|(_, count)| count).sum()
    }

    pub fn finish(mut self) -> Latencies {
        if self.len > MOST_EXACT {
            self.round();
        }
        self.exact.sort_unstable();
        Latencies(self)
    }

    fn counts(&self) -> impl Iterator<Item = (Span, u64)> {
        self.exact.iter().map(|&latency| (latency, 1)).chain(self.rounded.iter().copied())
    }

    fn round(&mut self) {
        let mut batch = std::mem::take(&mut self.exact);
        batch.sort_unstable();
        for latency in batch.into_iter().map(rounded_up) {
            match self.rounded.last_mut() {
                Some((last, count)) if *last == latency => *count += 1,
                _ => self.rounded.push((latency, 1)),
            }
        }

        // A stable sort merges runs that are in order already.
        self.rounded.sort_by_key(|&(latency, _)| latency);
        self.rounded.dedup_by(|(latency, count), (kept, total)| {
            let is_same = latency == kept;
            if is_same {
                *total += *count;
            }
            is_same
        });
    }
}

fn rounded_up(latency: Span) -> Span {
    let nanos = latency.as_nanos();
    let step = 10_u64.pow((nanos.max(1).ilog10() + 1).saturating_sub(DIGITS));
    Span::from_nanos(nanos.div_ceil(step).saturating_mul(step))
}

/// Latencies in ascending order. Either all of them are exact, or all are rounded.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Latencies(LatencyCounter);

impl Latencies {
    /// Whether rounding moves no latency across this limit.
    pub fn is_round(limit: Span) -> bool {
        rounded_up(limit) == limit
    }

    pub const fn count(&self) -> u64 {
        self.0.len
    }

    /// Returns the latencies in ascending order, each with a count. An exact latency may occur several times.
    pub fn counts(&self) -> impl Iterator<Item = (Span, u64)> {
        self.0.counts()
    }

    /// Returns the latency that has `index` others before it.
    pub fn get(&self, index: u64) -> Option<Span> {
        let LatencyCounter { exact, rounded, .. } = &self.0;
        if rounded.is_empty() {
            return exact.get(usize::try_from(index).ok()?).copied();
        }

        let mut passed = 0;
        for &(latency, count) in rounded {
            passed += count;
            if passed > index {
                return Some(latency);
            }
        }
        None
    }

    /// Returns the mean, which is never affected by rounding.
    pub fn mean(&self) -> Option<Span> {
        self.0.sum.checked_div(self.0.len.into()).map(|mean| Span::from_nanos(mean as u64))
    }
}

impl FromIterator<Span> for Latencies {
    fn from_iter<I: IntoIterator<Item = Span>>(latencies: I) -> Self {
        let mut counter = LatencyCounter::default();
        latencies.into_iter().for_each(|latency| counter.push(latency));
        counter.finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The multiples of 7 ns up to `count` times that, in a scattered order.
    fn scattered(count: u64) -> impl Iterator<Item = Span> {
        (0..count).map(move |index| Span::from_nanos(7 * (1 + index * 7_919 % count)))
    }

    #[test]
    fn many_latencies_are_rounded_up_to_four_digits() {
        let few: Latencies = scattered(100_000).collect();
        assert_eq!(few.get(12_344), Some(Span::from_nanos(86_415)));

        let many: Latencies = scattered(300_000).collect();
        let nanos = |index| many.get(index).map(Span::as_nanos);
        assert_eq!([0, 1_233, 12_344, 299_999].map(nanos), [7, 8_638, 86_420, 2_100_000].map(Some));
        assert_eq!(nanos(300_000), None);
        assert_eq!(many.mean(), Some(Span::from_nanos(7 * 300_001 / 2)));
    }

    #[test]
    fn parts_add_up_to_the_same_latencies() {
        for (count, of_first) in [(1_000, 10), (150_000, 75_000), (250_000, 120_000), (250_000, 10)] {
            let mut parts = [LatencyCounter::default(), LatencyCounter::default()];
            for (index, latency) in scattered(count).enumerate() {
                parts[usize::from(index >= of_first)].push(latency);
            }

            let [mut sum, other] = parts;
            sum.add(&other);
            assert_eq!(sum.above(Span::from_nanos(3_500)), count - 500);
            assert_eq!(sum.finish(), scattered(count).collect());
        }
    }
}
