//! The states of a system at the end of its run and in the epilogue, and the outcome of the work that it had left.

use partita_host::{End, Simulation};
use partita_kernel::{Span, Time};

use crate::model::indices::ServiceIndex;
use crate::run::life_cycles::LifeCycles;
use crate::run::open_work::OpenWork;
use crate::run::patience::{WaitEnd, WaitLimit};
use crate::run::system_state::SystemState;

/// The instants at which checks and figures look at the system. Without an epilogue they are all the same.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Moment {
    /// The end of `settle`, and of the trace.
    Sealed,
    /// The end of the open work.
    Worked,
    /// The instant after which a write is late: the end of `settle` if that is a deadline, and otherwise `Continued`.
    Settled,
    /// The end of the first part of the epilogue, in which a check may have waited for longer than the work took.
    Continued,
    /// The end of the epilogue.
    Last,
}

impl Moment {
    pub(crate) const COUNT: usize = 5;

    /// The moments that decide the fate of a write.
    pub(crate) const JUDGED: [Self; 3] = [Self::Settled, Self::Continued, Self::Last];

    /// The moments of all different states.
    pub(crate) const OF_STATES: [Self; 4] = [Self::Sealed, Self::Worked, Self::Continued, Self::Last];
}

pub(crate) struct Ending {
    pub(crate) sealed: SystemState,
    pub(crate) has_deadline: bool,
    /// The work that was open at the end of `settle`.
    pub(crate) open_work: Vec<OpenWork>,
    pub(crate) epilogue: Option<Epilogue>,
    /// Whether the run or its epilogue was stopped while a check still waited, so that the last state is not final.
    pub(crate) is_cut_short: bool,
}

pub(crate) struct Epilogue {
    /// The simulation at the end of the epilogue. Its calls include those of the run.
    pub(crate) simulation: Simulation,
    /// `None` if no work was open.
    pub(crate) work: Option<FollowedWork>,
    /// The life cycles of the replicas at the end of the work.
    pub(crate) life_cycles: LifeCycles,
    /// The state after a check has waited for longer than the work took, if one did.
    pub(crate) continued: Option<SystemState>,
    /// The state after the second part, if there was one.
    pub(crate) healed: Option<SystemState>,
    /// The time after which no object changed any more in the first part.
    pub(crate) stable_after: Span,
    pub(crate) ended_early: Option<End>,
    /// The limit that has ended the wait of a check in the first part, if one has.
    pub(crate) limit_of_first_part: Option<WaitLimit>,
    /// The limit at which the epilogue has ended while a store might still have shown what a check waited for.
    pub(crate) cut_short_by: Option<WaitLimit>,
}

/// The result of following the open work.
pub(crate) struct FollowedWork {
    pub(crate) state: SystemState,
    /// The simulation in that state, if the epilogue went on afterwards.
    pub(crate) simulation: Option<Simulation>,
    /// The time after which no object changed any more.
    pub(crate) stable_after: Span,
    /// The time for which the work was followed.
    pub(crate) length: Span,
    /// The work that was still open.
    pub(crate) left: Vec<OpenWork>,
    pub(crate) end: WaitEnd,
    /// If the work is stuck, the time before which an open call must have been made to count as its cause.
    pub(crate) overdue_before: Option<Time>,
}

impl Ending {
    /// Returns the earliest moment that has the same state as this one, because a stage of the epilogue did not run.
    pub(crate) fn distinct(&self, moment: Moment) -> Moment {
        let Some(epilogue) = &self.epilogue else { return Moment::Sealed };
        match moment {
            Moment::Settled if self.has_deadline => Moment::Sealed,
            Moment::Settled => self.distinct(Moment::Continued),
            Moment::Last if epilogue.healed.is_none() => self.distinct(Moment::Continued),
            Moment::Continued if epilogue.continued.is_none() => self.distinct(Moment::Worked),
            Moment::Worked if epilogue.work.is_none() => Moment::Sealed,
            Moment::Sealed | Moment::Worked | Moment::Continued | Moment::Last => moment,
        }
    }

    pub(crate) fn state(&self, moment: Moment) -> &SystemState {
        let later = self.epilogue.as_ref().and_then(|epilogue| match self.distinct(moment) {
            Moment::Sealed | Moment::Settled => None,
            Moment::Worked => epilogue.work.as_ref().map(|work| &work.state),
            Moment::Continued => epilogue.continued.as_ref(),
            Moment::Last => epilogue.healed.as_ref(),
        });
        later.unwrap_or(&self.sealed)
    }

    /// Returns the moment of the replicas that figures describe. Unlike `Settled`, it does not depend on the hypothesis.
    pub(crate) const fn moment_of_figures(&self) -> Moment {
        if self.has_deadline { Moment::Sealed } else { Moment::Worked }
    }

    /// Returns the time of the last change of objects, if a store changed between the end of the run and that moment.
    pub(crate) fn last_change(&self, store: ServiceIndex) -> Option<Time> {
        let mut pairs = self.sealed.replicas(store).iter().zip(self.state(self.moment_of_figures()).replicas(store));
        let work = self.followed_work()?;
        pairs.any(|(earlier, later)| earlier.entries != later.entries).then(|| self.sealed.at + work.stable_after)
    }

    /// Whether a write that is still on its way at `Settled` is late. Without a deadline it has to be stuck.
    pub(crate) fn may_be_late(&self) -> bool {
        let is_check_limited = self.epilogue.as_ref().is_some_and(|epilogue| epilogue.limit_of_first_part.is_some());
        self.has_deadline || !self.is_cut_short && !self.is_work_limited() && !is_check_limited
    }

    /// Returns the limit that has ended a wait of the epilogue, if one has.
    pub(crate) fn reached_limit(&self) -> Option<WaitLimit> {
        let epilogue = self.epilogue.as_ref()?;
        let limit_of_work = epilogue.work.as_ref().and_then(|work| work.end.limit());
        epilogue.cut_short_by.or(limit_of_work).or(epilogue.limit_of_first_part)
    }

    pub(crate) fn followed_work(&self) -> Option<&FollowedWork> {
        self.epilogue.as_ref()?.work.as_ref()
    }

    pub(crate) fn length_of_work(&self) -> Span {
        self.followed_work().map_or(Span::ZERO, |work| work.length)
    }

    /// Returns the work that the figures lack.
    pub(crate) fn unfinished_work(&self) -> &[OpenWork] {
        self.followed_work().map_or(&self.open_work, |work| &work.left)
    }

    /// Whether the [unfinished work](Self::unfinished_work) might have ended with more time.
    pub(crate) fn is_work_limited(&self) -> bool {
        self.followed_work().map_or(!self.open_work.is_empty(), |work| work.end.limit().is_some())
    }
}
