//! Gates: guards that let a request through, let it wait, or refuse it.

use std::collections::VecDeque;
use std::fmt::Debug;

use partita_host::{GuardAccount, NodeId, Occupancy};
use partita_kernel::{Draw, Span, Time};

use super::{Feedback, Guard, GuardTally};

/// A guard that decides whether requests go on, by its experience with earlier ones.
///
/// Each process has a gate of its own at each place from which it calls, and loses its state in a crash. Times are those of its
/// monotonic clock.
pub trait Gate: Debug + Send + Sync {
    /// Decides about the next request. For a waiting request it is called again when another has ended, and at the time that the
    /// gate has named.
    fn admit(&mut self, next: Candidate, draws: &mut dyn Draw) -> Admission;

    /// A request that was admitted has ended.
    fn settle(&mut self, permit: Permit, feedback: Feedback, now: Time);

    /// Applies a change of state that has become due without a request, and returns when it was due.
    #[doc(hidden)]
    fn catch_up(&mut self, _now: Time) -> Option<Time> {
        None
    }

    /// The longest time that a request waits; then it is refused. `None`: as long as its caller does.
    fn max_wait(&self) -> Option<Span> {
        None
    }

    /// Whether of several requests that wait the newest is next, and not the oldest.
    fn takes_newest(&self, _now: Time) -> bool {
        false
    }

    /// Returns the gate's state in one word for reports, such as `open`; empty if it has none.
    fn state(&self) -> &'static str {
        ""
    }

    /// When its present state ends by itself, such as that of a rate limit without tokens. `None`: only a request ends it.
    fn state_ends(&self) -> Option<Time> {
        None
    }

    /// Returns a named value to chart over time, such as the number of slots in use.
    fn level(&self) -> Option<(&'static str, u64)> {
        None
    }

    /// Returns the use of its places, if it has a fixed number of them. The backlog is the requests that hold one.
    #[doc(hidden)]
    fn occupancy(&self) -> Occupancy {
        Occupancy::default()
    }

    /// A copy of it: usually `Box::new(self.clone())`.
    fn boxed_clone(&self) -> Box<dyn Gate>;
}

/// A request at a gate.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Candidate {
    /// The present time.
    pub now: Time,
    /// When it came.
    pub since: Time,
    /// Whether the request has waited and is next in line. Otherwise it has just arrived.
    pub has_waited: bool,
    /// How many others wait.
    pub waiting: usize,
}

/// The decision of a gate.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Admission {
    /// It goes through.
    Passes(Permit),
    /// It waits until another request ends, or until this time at the latest, if one is given.
    Waits(Option<Time>),
    /// It fails as [`Rejected`](super::FailureKind::Rejected).
    Refused,
}

/// The permission to pass a gate.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Permit {
    /// When the permit was given.
    pub since: Time,
    /// The number of the gate's state at that time, so that a gate can ignore requests that an earlier state has admitted.
    pub generation: u64,
}

impl Candidate {
    /// Returns a permit for a gate without states.
    #[must_use]
    pub const fn permit(&self) -> Permit {
        Permit { since: self.now, generation: 0 }
    }
}

/// A gate with its queue of waiting requests.
#[derive(Debug)]
pub struct GateLine<T> {
    gate: Box<dyn Gate>,
    waiting: VecDeque<(T, Time)>,
    /// When to ask about the next request again, even if none ends.
    again: Option<Time>,
    name: &'static str,
    tally: GuardTally,
}

/// A gate's decision on an arrival.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Came<T> {
    Passes(T, Permit),
    Waits,
    Refused(T),
}

impl<T: Clone> Clone for GateLine<T> {
    fn clone(&self) -> Self {
        Self {
            gate: self.gate.boxed_clone(),
            waiting: self.waiting.clone(),
            again: self.again,
            name: self.name,
            tally: self.tally.clone(),
        }
    }
}

impl<T> GateLine<T> {
    /// Returns an empty line for a guard, or `None` if the guard is not a gate.
    pub fn of(guard: &Guard) -> Option<Self> {
        let gate = guard.gate()?;
        let tally = GuardTally::new(gate.state());
        Some(Self { gate, waiting: VecDeque::new(), again: None, name: guard.name(), tally })
    }

    pub fn come(&mut self, who: T, now: Time, draws: &mut dyn Draw) -> Came<T> {
        self.catch_up(now);
        let next = Candidate { now, since: now, has_waited: false, waiting: self.waiting.len() };
        let admission = self.gate.admit(next, draws);
        self.tally.requests += 1;
        self.note(now);
        match admission {
            Admission::Passes(permit) => Came::Passes(who, permit),
            Admission::Refused => {
                self.tally.refuse();
                Came::Refused(who)
            }
            Admission::Waits(again) => {
                if self.waiting.is_empty() {
                    self.again = again;
                }
                self.waiting.push_back((who, now));
                Came::Waits
            }
        }
    }

    pub fn settle(&mut self, permit: Permit, feedback: Feedback, now: Time) {
        self.catch_up(now);
        self.gate.settle(permit, feedback, now);
        self.tally.failed += u64::from(feedback.has_failed());
        self.note(now);
    }

    fn catch_up(&mut self, now: Time) {
        if let Some(due) = self.gate.catch_up(now) {
            self.note(due);
        }
    }

    fn note(&mut self, now: Time) {
        self.tally.note((self.gate.state(), self.gate.state_ends()), self.gate.level(), now);
    }

    /// What the gate has done, at this place of a list of guards before a service, or at the entry of a process.
    pub fn account(&self, to: Option<NodeId>, place: usize, now: Time) -> GuardAccount {
        let (gate, tally) = (self.gate.boxed_clone(), self.tally.clone());
        let mut copy = Self { gate, waiting: VecDeque::new(), again: None, name: self.name, tally };
        copy.catch_up(now);

        let line = Occupancy { backlog: self.waiting.len() as i64, ..Occupancy::default() };
        GuardAccount {
            occupancy: self.gate.occupancy() + line,
            ..copy.tally.account((self.name, "refused"), to, place, now)
        }
    }

    /// Removes the next waiting request that the gate has decided about: with a permit, or with `None` if it is refused.
    pub fn next(&mut self, now: Time, draws: &mut dyn Draw) -> Option<(T, Option<Permit>)> {
        self.again = None;
        let last = self.waiting.len().checked_sub(1)?;
        let place = if self.gate.takes_newest(now) { last } else { 0 };
        let next = Candidate { now, since: self.waiting[place].1, has_waited: true, waiting: last };
        let admission = self.gate.admit(next, draws);
        self.note(now);
        let permit = match admission {
            Admission::Passes(permit) => Some(permit),
            Admission::Refused => {
                self.tally.refuse();
                None
            }
            Admission::Waits(again) => {
                self.again = again;
                return None;
            }
        };
        self.waiting.remove(place).map(|(who, _)| (who, permit))
    }

    /// When [`Self::next`] is to be asked even if no request ends.
    pub const fn again(&self) -> Option<Time> {
        self.again
    }

    /// Refuses a request that has waited for too long.
    pub fn turn_away(&mut self, who: &T)
    where
        T: PartialEq,
    {
        let waiting = self.waiting.len();
        self.leave(who);
        if self.waiting.len() < waiting {
            self.tally.refuse();
        }
    }

    /// Removes a request that waits no longer.
    pub fn leave(&mut self, who: &T)
    where
        T: PartialEq,
    {
        if let Some(place) = self.waiting.iter().position(|(waiting, _)| waiting == who) {
            self.waiting.remove(place);
        }
    }

    /// The name of its guard.
    pub const fn guard(&self) -> &'static str {
        self.name
    }

    pub fn waiting(&self) -> usize {
        self.waiting.len()
    }

    pub(crate) fn state(&self) -> &'static str {
        self.gate.state()
    }

    pub(crate) fn level(&self) -> Option<(&'static str, u64)> {
        self.gate.level()
    }

    /// When a request that comes now has waited long enough to be refused.
    pub fn end_of_wait(&self, now: Time) -> Time {
        self.gate.max_wait().map_or(Time::MAX, |span| now + span)
    }
}

/// Whether the share of `part` in `whole` reaches `ratio` parts per billion.
pub(super) const fn reaches(part: u64, whole: u64, ratio: u64) -> bool {
    part as u128 * 1_000_000_000 >= whole as u128 * ratio as u128
}
