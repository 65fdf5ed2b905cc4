//! Decides how long a run waits for its [open work](OpenWork): in the overtime of a fault, in the grace of a hunt, and in the epilogue.
//!
//! A wait has three [endings](WaitEnd). Only stuck work can refute a check. Work that meets a limit might have ended with more time, so it
//! is a doubt.
//!
//! This module touches no simulation. Its caller runs the system to each instant that it names, and reports what is open then.

use partita_kernel::{Span, Time};

use crate::run::open_work::{OpenWork, WorkKind};

/// No wait lasts longer.
pub(crate) const LONGEST_WAIT: Span = Span::from_secs(3_600);

/// Work in the epilogue is stuck after this many of its longest timer without progress. A job may consist of several waits in a row.
const TIMERS_PER_STALL: u64 = 10;

/// A protocol that counts ticks sets only short timers, and may still need seconds for an election.
const SHORTEST_STALL: Span = Span::from_secs(10);

/// A time that stands for no known work, such as `settle`, counts as a timer of at most this length. Its stall fits into half of a wait.
pub(super) const LONGEST_IDLE_TIMER: Span = Span::from_nanos(LONGEST_WAIT.as_nanos() / TIMERS_PER_STALL / 2);

/// Workers that retry a poison message would use a whole stall, at a hundred times the cost of the run. So once a backlog has taken this
/// many events without progress, each timer upstream gets only one chance for each delivery.
const EVENTS_PER_STALL: u64 = 200_000;

/// A frugal wait divides its numbers of events by this.
const FRUGALITY: u64 = 4;

/// A queue that allows more deliveries than this is meant never to give a message up.
const MOST_DELIVERIES: u64 = 100;

/// A grace ends after this many of its steps without progress, unless a queue has a longer timer.
const STEPS_PER_STALL: u64 = 20;

/// Returns the largest number of events in the epilogue of a run with this many. Each of its two parts may stall for ten times the run.
pub(crate) const fn event_budget(events_of_run: u64) -> u64 {
    events_of_run.saturating_mul(2 * TIMERS_PER_STALL).saturating_add(2_000_000)
}

/// What the caller has to do next.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Wait {
    LookAt(Time),
    Over(WaitEnd),
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum WaitEnd {
    /// No work is open.
    Done,
    /// The work has made no progress, although every timer has had its chance.
    Stuck,
    AtLimit(WaitLimit),
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum WaitLimit {
    /// See [`LONGEST_WAIT`].
    Hour,
    /// The wait has used its share of the events, or the simulation cannot go on.
    Events,
    /// The last of the [rounds](super::rounds::Rounds) has still shown progress.
    LastRound,
}

impl WaitEnd {
    pub(crate) const fn limit(self) -> Option<WaitLimit> {
        match self {
            Self::AtLimit(limit) => Some(limit),
            Self::Done | Self::Stuck => None,
        }
    }
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Purpose {
    /// A fault goes on while it hinders work. That work is never stuck, because the fault will end.
    Overtime,
    /// A hunt delays the start of `settle`. Every seed pays for that, so the wait is frugal, and counts in steps of the system's own
    /// time scale.
    Grace { step: Span },
    /// The system goes on after the run, and the end of the wait decides verdicts.
    Epilogue {
        /// Whether the wait can change less than usual, as when work is already late.
        is_frugal: bool,
        /// Whether the faults may have to heal afterwards, for which enough events have to be left.
        precedes_healing: bool,
    },
}

/// The longest times for which the services may rightly show no progress.
#[derive(Clone, Copy, Default, Debug)]
pub(super) struct Timers {
    pub(super) at_stores: Span,
    pub(super) upstream: Span,
    /// A coordinator polls the sessions of its consumers, so no timer shows when one expires.
    pub(super) session: Span,
    /// The number of times that a queue delivers a message before it gives up.
    pub(super) deliveries: u64,
}

impl Timers {
    fn longest_of(self, other: Self) -> Self {
        Self {
            at_stores: self.at_stores.max(other.at_stores),
            upstream: self.upstream.max(other.upstream),
            session: self.session.max(other.session),
            deliveries: self.deliveries.max(other.deliveries).min(MOST_DELIVERIES),
        }
    }

    fn longest(self) -> Span {
        self.at_stores.max(self.upstream)
    }
}

/// The system at one instant of a wait.
pub(super) struct Look<'a> {
    pub(super) at: Time,
    /// The number of events since the start of the run.
    pub(super) events: u64,
    pub(super) open: &'a [OpenWork],
    pub(super) timers: Timers,
    /// Whether there was progress that the counts of the work do not show.
    pub(super) has_advanced: bool,
}

/// One wait in progress.
#[derive(Clone, Debug)]
pub(crate) struct Patience {
    purpose: Purpose,
    start: Time,
    /// The time by which the retransmissions have fired that were pending at the start. No stall begins earlier.
    resent_by: Time,
    /// The number of events at which the wait has used its share.
    last_event: u64,
    /// The longest timers of all looks. A periodic timer that was about to fire shows its full length only later.
    timers: Timers,
    last_look: Time,
    open: Vec<OpenWork>,
    least_work: usize,
    last_progress: Time,
    event_of_progress: u64,
    /// The last progress before `last_event`. Later progress does not prolong the wait.
    last_affordable_progress: Time,
}

impl Patience {
    /// Begins a wait, after this many events of the run.
    pub(super) fn new(purpose: Purpose, start: Time, events: u64, resent_by: Time) -> Self {
        Self {
            purpose,
            start,
            resent_by: resent_by.max(start),
            last_event: events + purpose.share_of(event_budget(events) / 2),
            timers: Timers::default(),
            last_look: start,
            open: Vec::new(),
            least_work: usize::MAX,
            last_progress: start,
            event_of_progress: events,
            last_affordable_progress: start,
        }
    }

    /// Takes a look into account, and decides whether the wait goes on.
    pub(super) fn next(&mut self, look: &Look<'_>) -> Wait {
        self.note(look);

        if look.open.is_empty() {
            return Wait::Over(WaitEnd::Done);
        }
        if look.at >= self.stuck_from(look.events) {
            return Wait::Over(WaitEnd::Stuck);
        }
        if look.at >= self.start + LONGEST_WAIT {
            return Wait::Over(WaitEnd::AtLimit(WaitLimit::Hour));
        }

        // A stall that began within the share of events may run its course, or a costly system could never be found stuck.
        let has_time_left =
            self.purpose.finishes_stall() && look.at < self.end_of_stall(self.last_affordable_progress);
        if look.events >= self.last_event && !has_time_left {
            return Wait::Over(WaitEnd::AtLimit(WaitLimit::Events));
        }
        Wait::LookAt(self.next_look())
    }

    /// Takes a look into account, and decides nothing.
    pub(super) fn note(&mut self, look: &Look<'_>) {
        assert!(look.at >= self.last_look && look.events >= self.event_of_progress, "a wait only moves forwards");
        assert!(look.open.iter().all(|work| work.count > 0), "finished work is not listed");

        let total = look.open.iter().map(|work| work.count).sum();
        let has_shrunk = total < self.least_work || self.open.iter().any(|earlier| earlier.has_shrunk_in(look.open));
        if has_shrunk || look.has_advanced {
            self.last_progress = look.at;
            self.event_of_progress = look.events;
        }
        if look.events < self.last_event {
            self.last_affordable_progress = self.last_progress;
        }

        self.least_work = self.least_work.min(total);
        self.timers = self.timers.longest_of(look.timers);
        self.last_look = look.at;
        look.open.clone_into(&mut self.open);
    }

    /// Returns the time of the next look. Looks get rarer, so the end of some work is noticed about an eighth later.
    pub(super) fn next_look(&self) -> Time {
        let elapsed = self.last_look.since(self.start);
        let look = match self.purpose {
            Purpose::Grace { step } if elapsed.is_zero() => self.resent_by + step,
            Purpose::Grace { step } => self.last_look + step.max(Span::from_nanos(elapsed.as_nanos() / 8)),
            // Reports quote these times, so they are round numbers.
            Purpose::Overtime | Purpose::Epilogue { .. } => {
                let millis = elapsed.as_nanos() / 1_000_000;
                let step = if millis < 10_000 { 100 } else { 1_000 };
                let round = Span::from_millis((millis + millis / 8).max(millis + step) / step * step);
                (self.start + round.min(LONGEST_WAIT)).min(self.end_of_stall(self.last_affordable_progress))
            }
        };
        assert!(look > self.last_look, "a wait that goes on has time left");
        look
    }

    pub(super) const fn start(&self) -> Time {
        self.start
    }

    pub(super) const fn last_progress(&self) -> Time {
        self.last_progress
    }

    /// Returns the time before which an open call must have been made to count as the cause of stuck work. Workers that retry a poison
    /// message always have young calls open, which are not to blame.
    pub(super) fn overdue_before(&self) -> Time {
        let half_of_stall = Span::from_nanos(self.last_look.since(self.last_progress).as_nanos() / 2);
        self.last_look - half_of_stall.max(self.timers.upstream).min(self.last_look.since(self.start))
    }

    /// Whether the wait is only for a backlog, because the stores have no work of their own, or have had their full time for it.
    pub(super) fn waits_only_for_backlog(&self) -> bool {
        let are_stores_at_rest =
            self.open.iter().all(|work| work.kind.is_backlog() || work.kind == WorkKind::Awaited);
        self.has_backlog() && (are_stores_at_rest || self.last_look >= self.end_for_stores())
    }

    fn has_backlog(&self) -> bool {
        self.open.iter().any(|work| work.kind.is_backlog())
    }

    fn end_for_stores(&self) -> Time {
        self.resent_by + self.timers.at_stores.times(TIMERS_PER_STALL).max(SHORTEST_STALL)
    }

    /// Returns the time from which the work is stuck, unless it makes progress.
    fn stuck_from(&self, events: u64) -> Time {
        let end_of_stall = self.end_of_stall(self.last_progress);
        let is_costly = events - self.event_of_progress >= self.purpose.share_of(EVENTS_PER_STALL);
        if !matches!(self.purpose, Purpose::Epilogue { .. }) || !is_costly || !self.has_backlog() {
            return end_of_stall;
        }

        let Timers { upstream, session, deliveries, .. } = self.timers;
        let end_for_upstream = self.last_progress.max(self.resent_by) + upstream.times(deliveries.max(1)) + session;
        end_for_upstream.max(self.end_for_stores()).min(end_of_stall)
    }

    /// Returns the time by which every timer has had its chances after some progress. A session counts twice, because a new coordinator
    /// starts it anew.
    fn end_of_stall(&self, progress: Time) -> Time {
        let timers = self.timers;
        let stall = match self.purpose {
            Purpose::Overtime => Span::MAX,
            Purpose::Grace { step } => (timers.longest() + timers.session).times(2).max(step.times(STEPS_PER_STALL)),
            Purpose::Epilogue { .. } => {
                let chances = TIMERS_PER_STALL.max(timers.deliveries + 2);
                timers.longest().times(chances).max(SHORTEST_STALL) + timers.session.times(2)
            }
        };
        progress.max(self.resent_by) + stall
    }
}

impl Purpose {
    const fn share_of(self, events: u64) -> u64 {
        match self {
            Self::Overtime | Self::Epilogue { is_frugal: false, .. } => events,
            Self::Grace { .. } | Self::Epilogue { is_frugal: true, .. } => events / FRUGALITY,
        }
    }

    /// Whether the wait may exceed its share of events, because no later stage needs them.
    const fn finishes_stall(self) -> bool {
        match self {
            Self::Overtime | Self::Grace { .. } => false,
            Self::Epilogue { precedes_healing, .. } => !precedes_healing,
        }
    }
}

#[cfg(test)]
mod tests;
