//! Counters of a guard's work.

use partita_host::{GuardAccount, NodeId, Occupancy, StateTime};
use partita_kernel::{Span, Time};

/// What a guard has done since its process started.
#[derive(Clone, Debug, Default)]
pub(crate) struct GuardTally {
    pub(crate) requests: u64,
    pub(crate) failed: u64,
    pub(crate) deeds: u64,
    standing: Standing,
}

/// The states of a guard, and the range of what it counts.
#[derive(Clone, Debug, Default)]
struct Standing {
    /// The initial state, whose time is not reported.
    usual: &'static str,
    state: &'static str,
    since: Time,
    /// When the state ends, if it ends by itself.
    ends: Option<Time>,
    before: &'static str,
    times: Vec<StateTime>,
    level: Option<(&'static str, u64, u64)>,
}

impl GuardTally {
    /// Returns empty counters for a guard with this usual state.
    pub(crate) fn new(usual: &'static str) -> Self {
        let standing = Standing { usual, state: usual, before: usual, ..Standing::default() };
        Self { standing, ..Self::default() }
    }

    /// Notes the present state of the guard, when that ends by itself, and what it counts.
    pub(crate) fn note(
        &mut self,
        (state, ends): (&'static str, Option<Time>),
        level: Option<(&'static str, u64)>,
        now: Time,
    ) {
        if let Some((name, level)) = level {
            let (_, low, high) = self.standing.level.get_or_insert((name, level, level));
            (*low, *high) = (level.min(*low), level.max(*high));
        }
        if !is_same(state, self.standing.state) || self.standing.ends.is_some() {
            self.standing.turn((state, ends), now);
        }
    }

    /// Counts a refusal, in the state in which the guard is.
    pub(crate) fn refuse(&mut self) {
        self.deeds += 1;
        if self.is_unusual() {
            self.standing.entry(self.standing.state).refused += 1;
        }
    }

    /// Whether the guard is in another state than the usual one.
    pub(crate) fn is_unusual(&self) -> bool {
        !is_same(self.standing.state, self.standing.usual)
    }

    /// The whole account, up to now. `deeds` names what the guard does.
    pub(crate) fn account(
        &self,
        (guard, deeds): (&'static str, &'static str),
        to: Option<NodeId>,
        place: usize,
        now: Time,
    ) -> GuardAccount {
        let mut standing = self.standing.clone();
        standing.turn((standing.usual, None), now);
        GuardAccount {
            guard,
            to,
            call: 0,
            place: u32::try_from(place).unwrap_or(u32::MAX),
            requests: self.requests,
            failed: self.failed,
            deeds: (deeds, self.deeds),
            states: standing.times,
            level: standing.level,
            occupancy: Occupancy::default(),
        }
    }
}

/// Compares the names of two states. Equal ones nearly always have one address, and glibc is slow to compare empty strings.
#[inline]
fn is_same(one: &str, other: &str) -> bool {
    std::ptr::eq(one, other) || one == other
}

impl Standing {
    fn turn(&mut self, (state, ends): (&'static str, Option<Time>), now: Time) {
        if let Some(end) = self.ends.take().filter(|&end| end < now) {
            self.change(self.usual, end);
        }
        self.change(state, now);
        self.ends = ends;
    }

    fn change(&mut self, state: &'static str, now: Time) {
        if state == self.state {
            return;
        }
        let spent = now.since(self.since);
        if self.state != self.usual {
            let entry = self.entry(self.state);
            entry.time = entry.time + spent;
        }
        // A slot that is handed on at once was never free, so the state is not entered anew.
        if state != self.usual && !(spent.is_zero() && self.before == state) {
            self.entry(state).times += 1;
        }
        (self.before, self.state, self.since) = (self.state, state, now);
    }

    fn entry(&mut self, state: &'static str) -> &mut StateTime {
        let place = self.times.iter().position(|known| known.state == state).unwrap_or_else(|| {
            self.times.push(StateTime { state, times: 0, time: Span::ZERO, refused: 0 });
            self.times.len() - 1
        });
        &mut self.times[place]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn at(milliseconds: u64) -> Time {
        Time::from_nanos(milliseconds * 1_000_000)
    }

    /// The states that these notes (at, state, end) come to by 100 ms.
    fn told(notes: &[(u64, &'static str, Option<u64>)]) -> Vec<(&'static str, u64, u64)> {
        let mut tally = GuardTally::new("");
        for &(now, state, ends) in notes {
            tally.note((state, ends.map(at)), None, at(now));
        }
        let account = tally.account(("bulkhead", "refused"), None, 0, at(100));
        account.states.iter().map(|state| (state.state, state.times, state.time.as_nanos() / 1_000_000)).collect()
    }

    #[test]
    fn the_time_in_each_state_is_told() {
        assert_eq!(told(&[(0, "", None)]), []);
        assert_eq!(
            told(&[(10, "full", None), (30, "", None), (40, "full", None), (90, "", None)]),
            [("full", 2, 70)]
        );
        // The last state lasts until now.
        assert_eq!(told(&[(10, "open", None), (30, "half_open", None)]), [("open", 1, 20), ("half_open", 1, 70)]);
        // Given on at once.
        assert_eq!(
            told(&[(10, "full", None), (20, "", None), (20, "full", None), (30, "", None)]),
            [("full", 1, 20)]
        );
        // It ended by itself before the next request came.
        assert_eq!(told(&[(10, "empty", Some(20)), (50, "empty", Some(60))]), [("empty", 2, 20)]);
        assert_eq!(told(&[(10, "empty", Some(20)), (15, "empty", Some(20)), (50, "", None)]), [("empty", 1, 10)]);
    }
}
