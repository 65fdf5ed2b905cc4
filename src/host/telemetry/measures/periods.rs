//! The periods into which a run is divided, and values that are kept for each of them.

use std::ops::Range;

use partita_kernel::{Span, Time};

/// A part of a run: disjoint intervals in ascending order. It contains the periods that start in it.
pub(crate) type TimeWindow<'a> = &'a [Range<Time>];

/// The whole run.
pub(crate) const WHOLE_RUN: TimeWindow<'static> = &[Range { start: Time::ZERO, end: Time::MAX }];

/// Whether a window contains an instant.
pub(crate) fn contains(window: TimeWindow<'_>, at: Time) -> bool {
    window.get(window.partition_point(|part| part.end <= at)).is_some_and(|part| part.start <= at)
}

/// The parts of an interval that lie in a window.
pub(crate) fn clip(window: TimeWindow<'_>, from: Time, to: Time) -> impl Iterator<Item = Range<Time>> {
    let parts = window[window.partition_point(|part| part.end <= from)..].iter();
    parts.take_while(move |part| part.start < to).map(move |part| part.start.max(from)..part.end.min(to))
}

/// The length of the parts of an interval that lie in a window.
pub(crate) fn overlap(window: TimeWindow<'_>, from: Time, to: Time) -> Span {
    clip(window, from, to).fold(Span::ZERO, |sum, part| sum + part.end.since(part.start))
}

/// The starts of the periods. No period is added before the last measurement, so the number of a period never changes once it is used.
#[derive(Clone, Debug)]
pub(crate) struct Periods {
    starts: Vec<Time>,
    /// The time of the last measurement, and its period.
    latest: (Time, u32),
    /// The instants of that period.
    current: Range<Time>,
}

impl Default for Periods {
    fn default() -> Self {
        Self { starts: vec![Time::ZERO], latest: (Time::ZERO, 0), current: Time::ZERO..Time::MAX }
    }
}

impl Periods {
    /// Starts a period at an instant, or at the last measurement if that is later.
    pub(crate) fn split(&mut self, at: Time) {
        let at = at.max(self.latest.0);
        if let Err(place) = self.starts.binary_search(&at) {
            self.starts.insert(place, at);
            self.current.end = self.current.end.min(at);
        }
    }

    /// Notes a measurement, and returns its period.
    #[inline]
    pub(crate) fn advance(&mut self, now: Time) -> u32 {
        if now >= self.current.end {
            self.enter(now);
        }
        self.latest.0 = now;
        self.latest.1
    }

    #[cold]
    fn enter(&mut self, now: Time) {
        let next = self.starts.partition_point(|&start| start <= now);
        self.latest.1 = next as u32 - 1;
        self.current = self.starts[next - 1]..self.starts.get(next).copied().unwrap_or(Time::MAX);
    }

    /// The period of the last measurement, if an earlier instant lies in it too.
    #[inline]
    pub(crate) fn current_since(&self, at: Time) -> Option<u32> {
        (at >= self.current.start).then_some(self.latest.1)
    }

    /// The period of an instant that is not after the last measurement.
    pub(crate) fn of(&self, at: Time) -> u32 {
        self.current_since(at).unwrap_or_else(|| (self.starts.partition_point(|&start| start <= at) - 1) as u32)
    }

    /// The parts of an interval by period.
    pub(crate) fn divide(&self, from: Time, to: Time) -> impl Iterator<Item = (u32, Range<Time>)> {
        let (mut period, mut start) = (self.of(from), from);
        std::iter::from_fn(move || {
            let end = self.starts.get(period as usize + 1).map_or(to, |&next| next.min(to));
            let part = (start < to).then_some((period, start..end))?;
            (period, start) = (period + 1, end);
            Some(part)
        })
    }
}

/// A value for each period in which something was measured.
#[derive(Clone, Debug, Default)]
pub(crate) struct ByPeriod<T>(Vec<(u32, T)>);

impl<T: Default> ByPeriod<T> {
    #[inline]
    pub(crate) fn at(&mut self, period: u32) -> &mut T {
        match self.0.last() {
            Some((last, _)) if *last == period => {
                let place = self.0.len() - 1;
                &mut self.0[place].1
            }
            _ => self.find_or_add(period),
        }
    }

    #[cold]
    fn find_or_add(&mut self, period: u32) -> &mut T {
        let place = self.0.binary_search_by_key(&period, |(period, _)| *period).unwrap_or_else(|place| {
            self.0.insert(place, (period, T::default()));
            place
        });
        &mut self.0[place].1
    }

    pub(crate) fn latest_first(&mut self) -> impl Iterator<Item = &mut T> {
        self.0.iter_mut().rev().map(|(_, value)| value)
    }

    pub(crate) fn within<'a: 'w, 'w>(
        &'a self,
        periods: &'w Periods,
        window: TimeWindow<'w>,
    ) -> impl Iterator<Item = &'a T> {
        // A long log has thousands of periods, and each of its stretches is a window.
        let first_from = move |at: Time| self.0.partition_point(|(period, _)| periods.starts[*period as usize] < at);
        let parts = window.iter().filter(|part| !part.is_empty());
        parts.flat_map(move |part| &self.0[first_from(part.start)..first_from(part.end)]).map(|(_, value)| value)
    }
}
