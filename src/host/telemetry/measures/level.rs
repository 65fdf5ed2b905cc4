//! A value that holds until it is set again, such as the length of a line. Within an instant, only the last value counts.

use std::cmp::Reverse;
use std::ops::Range;

use partita_kernel::Time;

use super::periods::{ByPeriod, Periods, TimeWindow, clip, overlap};

#[derive(Clone, Debug, Default)]
pub(crate) struct TimeWeighted {
    value: u64,
    since: Time,
    /// The integral up to `since`, in nanoseconds.
    integral: u128,
    periods: ByPeriod<PeriodLevel>,
}

#[derive(Clone, Copy, Debug, Default)]
struct PeriodLevel {
    integral: u128,
    peak: HighestLevel,
}

/// The highest value, when it was first reached, and when the value was next zero.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct HighestLevel {
    pub(crate) value: u64,
    pub(crate) at: Time,
    pub(crate) cleared: Option<Time>,
}

impl TimeWeighted {
    pub(crate) const fn value(&self) -> u64 {
        self.value
    }

    /// Sets the value. `now` is the time of the last measurement of `periods`.
    #[inline]
    pub(crate) fn set(&mut self, value: u64, now: Time, periods: &Periods) {
        if now > self.since {
            self.close(now, periods);
        }
        (self.value, self.since) = (value, now);
    }

    /// Accounts for the present value up to `now`.
    #[inline]
    fn close(&mut self, now: Time, periods: &Periods) {
        let Self { value, since, .. } = *self;
        if value == 0 {
            let open = self.periods.latest_first().take_while(|period| period.peak.cleared.is_none());
            open.for_each(|period| period.peak.cleared = Some(since));
        } else if let Some(period) = periods.current_since(since) {
            self.add(period, since..now);
        } else {
            self.add_across(periods, now);
        }
    }

    #[cold]
    fn add_across(&mut self, periods: &Periods, now: Time) {
        periods.divide(self.since, now).for_each(|(period, part)| self.add(period, part));
    }

    /// Accounts for the present value in a part of one period.
    #[inline]
    fn add(&mut self, period: u32, part: Range<Time>) {
        let (period, area) = (self.periods.at(period), area(self.value, part.end.since(part.start).as_nanos()));
        period.integral += area;
        self.integral += area;
        if self.value > period.peak.value {
            period.peak = HighestLevel { value: self.value, at: part.start, cleared: None };
        }
    }

    /// The integral from the start of the run, in nanoseconds.
    pub(crate) fn integral(&self, now: Time) -> u128 {
        self.integral + area(self.value, now.since(self.since).as_nanos())
    }

    /// The integral over a window, in nanoseconds.
    pub(crate) fn integral_in(&self, window: TimeWindow<'_>, now: Time, periods: &Periods) -> u128 {
        let closed: u128 = self.periods.within(periods, window).map(|period| period.integral).sum();
        closed + area(self.value, overlap(window, self.since, now).as_nanos())
    }

    /// The highest value in a window, if it was ever above zero.
    pub(crate) fn highest_in(&self, window: TimeWindow<'_>, now: Time, periods: &Periods) -> Option<HighestLevel> {
        let present = clip(window, self.since, Time::from_nanos(now.as_nanos().saturating_add(1))).next();
        let present = present.map(|part| HighestLevel { value: self.value, at: part.start, cleared: None });
        let peaks = self.periods.within(periods, window).map(|period| period.peak).chain(present);
        let peak = peaks.filter(|peak| peak.value > 0).max_by_key(|peak| (peak.value, Reverse(peak.at)))?;
        Some(HighestLevel { cleared: peak.cleared.or((self.value == 0).then_some(self.since)), ..peak })
    }
}

fn area(value: u64, nanoseconds: u64) -> u128 {
    u128::from(value) * u128::from(nanoseconds)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        /// The value is known for each nanosecond, so the definitions are loops.
        #[test]
        fn a_window_has_the_integral_and_the_peak_of_the_definition(
            changes in prop::collection::vec((0u64..4, 0u64..4), 0..20), start in 0u64..30, length in 1u64..30,
        ) {
            let (at, end) = (Time::from_nanos, start + length);
            let (mut periods, mut level) = (Periods::default(), TimeWeighted::default());
            [start, end, 7, 19].into_iter().for_each(|boundary| periods.split(at(boundary)));
            let (mut now, mut values) = (0, [0; 100]);
            for (after, value) in changes {
                now += after;
                periods.advance(at(now));
                level.set(value, at(now), &periods);
                values[now as usize..].fill(value);
            }
            let (window, inside) = ([Range { start: at(start), end: at(end) }], &values[start as usize..end as usize]);
            prop_assert_eq!(level.integral_in(&window, at(99), &periods), u128::from(inside.iter().sum::<u64>()));
            let expected = inside.iter().copied().max().filter(|&most| most > 0).map(|most| {
                let first = (start..end).find(|&time| values[time as usize] == most).expect("the largest");
                (most, at(first), (first..100).find(|&time| values[time as usize] == 0).map(at))
            });
            let found = level.highest_in(&window, at(99), &periods);
            prop_assert_eq!(found.map(|peak| (peak.value, peak.at, peak.cleared)), expected);
        }
    }
}
