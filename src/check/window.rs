//! The time windows of expectations: before, during and after the faults.

use std::fmt;

use partita_kernel::{Arrange, Span, Time};

use crate::text;
use crate::text::Text;

/// The part of a run to which an expectation applies.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Phase {
    /// From the end of the warm-up to the first fault: the steady state.
    Before,
    /// While at least one fault lasts.
    During,
    /// From some time after the last fault on.
    After,
    /// The whole run; for availability and latency without the warm-up.
    Always,
}

impl Phase {
    /// The name in scenario files: `before`, `during`, `after`, `always`.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Before => "before",
            Self::During => "during",
            Self::After => "after",
            Self::Always => "always",
        }
    }

    /// The window in a sentence: "operations due ...".
    pub const fn words(self) -> &'static str {
        match self {
            Self::Before => "before the first fault",
            Self::During => "during the faults",
            Self::After => "after the faults",
            Self::Always => "after the warm-up",
        }
    }
}

impl fmt::Display for Phase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

/// The instants from `start` on and before `end`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Interval {
    /// The first instant.
    pub start: Time,
    /// The first instant after it; [`Time::MAX`] for a fault that never ends.
    pub end: Time,
}

impl Interval {
    /// Whether the interval is empty.
    pub fn is_empty(self) -> bool {
        self.end <= self.start
    }

    /// Whether the interval contains the instant.
    #[inline]
    pub fn contains(self, time: Time) -> bool {
        self.start <= time && time < self.end
    }

    pub const fn length(self) -> Span {
        self.end.since(self.start)
    }

    /// Returns the parts of this interval that lie in others, which are disjoint and in order.
    pub fn parts_in(self, others: &[Self]) -> impl Iterator<Item = Self> {
        let later = &others[others.partition_point(|other| other.end <= self.start)..];
        later.iter().map(move |&other| self.clip(other)).take_while(|part| !part.is_empty())
    }

    fn clip(self, within: Self) -> Self {
        Self { start: self.start.max(within.start), end: self.end.min(within.end) }
    }
}

/// The windows of one run. An operation belongs to the windows that hold its intended start.
///
/// `before` is `[warm_up, first fault)`, `during` is the union of the faults' intervals, and `after` is `[last
/// fault's end + within, duration]`. All exclude the warm-up. The gaps between faults and the grace period after the
/// last belong to none of the three.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Windows {
    before: Vec<Interval>,
    during: Vec<Interval>,
    after: Vec<Interval>,
    always: Vec<Interval>,
    /// The time at the start of each faulty period that `during` leaves out.
    reaction: Span,
    /// The time after each faulty period that `after` leaves out.
    within: Span,
}

impl Windows {
    /// Computes the windows of a run that includes the instant `duration`, from the intervals of its faults. Without
    /// faults the whole run is `before`.
    pub fn new(warm_up: Time, duration: Time, faults: &[Interval], within: Span) -> Self {
        let mut windows = Self::with_deadlines(warm_up, duration, faults, within, Span::ZERO);
        let last = faults.iter().map(|fault| fault.end).max();
        windows.after.retain(|window| Some(window.start) >= last);
        windows
    }

    /// Computes windows whose `during` starts `reaction` after the start of each faulty period. Faults that overlap or touch form one
    /// period, which may start in the warm-up. If `within` is above zero, `after` has a window after each period.
    pub fn with_deadlines(warm_up: Time, duration: Time, faults: &[Interval], within: Span, reaction: Span) -> Self {
        let run = Interval { start: warm_up, end: duration + Span::from_nanos(1) };
        let first = faults.iter().map(|fault| fault.start).min().unwrap_or(Time::MAX);
        let clip = |interval: Interval| Some(interval.clip(run)).filter(|part| !part.is_empty());

        let periods = union(faults.iter().copied().filter(|fault| !fault.is_empty()).collect());
        let judged = periods.into_iter().map(|period| Interval { start: period.start + reaction, ..period });
        Self {
            before: clip(Interval { start: Time::ZERO, end: first }).into_iter().collect(),
            during: judged.filter_map(clip).collect(),
            after: recoveries(faults, within).into_iter().filter_map(clip).collect(),
            always: clip(run).into_iter().collect(),
            reaction,
            within,
        }
    }

    /// Returns the time at the start of each faulty period that a phase leaves out, if there is any.
    pub fn reaction_in(&self, phase: Phase) -> Option<Span> {
        (phase == Phase::During && !self.reaction.is_zero()).then_some(self.reaction)
    }

    /// Whether the window of a phase leaves the system some time to react or to recover.
    pub fn starts_late(&self, phase: Phase) -> bool {
        self.reaction_in(phase).is_some() || phase == Phase::After && !self.within.is_zero()
    }

    /// The window in a sentence: "operations due ...".
    pub fn words(&self, phase: Phase) -> Text {
        match self.reaction_in(phase) {
            Some(reaction) => text!("from {} into the faults", reaction),
            None if self.starts_late(phase) => text!("from {} after the faults", self.within),
            None => phase.words().into(),
        }
    }

    /// The intervals of a phase, disjoint and in order; none if the phase has no instant.
    #[inline]
    pub fn of(&self, phase: Phase) -> &[Interval] {
        match phase {
            Phase::Before => &self.before,
            Phase::During => &self.during,
            Phase::After => &self.after,
            Phase::Always => &self.always,
        }
    }

    /// Returns these windows with the last interval of a phase prolonged until an instant.
    pub fn prolonged(&self, phase: Phase, until: Time) -> Self {
        let mut windows = self.clone();
        if let Some(last) = windows.of_mut(phase).last_mut() {
            last.end = last.end.max(until);
        }
        windows
    }

    /// Returns these windows with only the instants of a phase that lie in `parts`, which are disjoint and in order.
    pub fn restricted(&self, phase: Phase, parts: &[Interval]) -> Self {
        let mut windows = self.clone();
        *windows.of_mut(phase) = parts.iter().flat_map(|part| part.parts_in(self.of(phase))).collect();
        windows
    }

    const fn of_mut(&mut self, phase: Phase) -> &mut Vec<Interval> {
        match phase {
            Phase::Before => &mut self.before,
            Phase::During => &mut self.during,
            Phase::After => &mut self.after,
            Phase::Always => &mut self.always,
        }
    }

    /// Whether the instant belongs to the phase.
    #[inline]
    pub fn contains(&self, phase: Phase, time: Time) -> bool {
        match self.of(phase) {
            [only] => only.contains(time),
            all => all.get(all.partition_point(|it| it.end <= time)).is_some_and(|next| next.contains(time)),
        }
    }
}

/// Returns the intervals from `within` after each period of faults to the next fault. Without a deadline, only the last one counts.
fn recoveries(faults: &[Interval], within: Span) -> Vec<Interval> {
    let periods = union(faults.to_vec());
    let next_starts = periods.iter().skip(1).map(|next| next.start).chain([Time::MAX]);
    let all = periods.iter().zip(next_starts).map(|(period, end)| Interval { start: period.end + within, end });
    all.filter(|interval| !within.is_zero() || interval.end == Time::MAX).collect()
}

fn union(mut intervals: Vec<Interval>) -> Vec<Interval> {
    intervals.arrange();
    let mut merged: Vec<Interval> = Vec::new();
    for interval in intervals {
        match merged.last_mut() {
            Some(last) if interval.start <= last.end => last.end = last.end.max(interval.end),
            _ => merged.push(interval),
        }
    }
    merged
}

#[cfg(test)]
mod tests {
    use super::*;

    fn seconds(start: u64, end: u64) -> Interval {
        let at = |second: u64| if second == 99 { Time::MAX } else { Time::ZERO + Span::from_secs(second) };
        Interval { start: at(start), end: at(end) }
    }

    #[test]
    fn faults_divide_a_run() {
        let check = |faults: &[Interval], phase: Phase, inside: &[u64]| {
            let second = |second: u64| Time::ZERO + Span::from_secs(second);
            let windows = Windows::new(second(5), second(20), faults, Span::from_secs(2));
            let found: Vec<u64> = (0..25).filter(|&s| windows.contains(phase, second(s))).collect();
            assert_eq!(found, inside, "{phase} {faults:?}");
        };
        let two = [seconds(12, 14), seconds(8, 10)];
        check(&two, Phase::Before, &[5, 6, 7]);
        check(&two, Phase::During, &[8, 9, 12, 13]);
        check(&two, Phase::After, &[16, 17, 18, 19, 20]);
        check(&two, Phase::Always, &(5..=20).collect::<Vec<_>>());
        check(&[seconds(8, 12), seconds(9, 10), seconds(12, 13)], Phase::During, &[8, 9, 10, 11, 12]);
        check(&[], Phase::Before, &(5..=20).collect::<Vec<_>>());
        check(&[], Phase::During, &[]);
        check(&[], Phase::After, &[]);
        check(&[seconds(2, 8)], Phase::Before, &[]);
        check(&[seconds(2, 8)], Phase::During, &[5, 6, 7]);
        check(&[seconds(17, 99)], Phase::During, &[17, 18, 19, 20]);
        check(&[seconds(17, 99)], Phase::After, &[]);
        check(&[seconds(17, 19)], Phase::After, &[]);
        check(&[seconds(8, 8)], Phase::During, &[]);
        check(&[seconds(8, 8)], Phase::After, &(10..=20).collect::<Vec<_>>());
    }
}
