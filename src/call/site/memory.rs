//! The state that the guards of a call site keep between calls, and its summary for reports.

use partita_host::GuardAccount;
use partita_kernel::Time;

use super::super::Guard;
use super::super::guard::{GateLine, GuardTally, Repeater};
use super::{CallSite, Ticket};

/// What a guard remembers from call to call, and what it has done.
#[derive(Debug)]
pub(super) enum GuardState {
    Nothing(GuardTally),
    Gate(GateLine<Ticket>),
    Repeater(Box<dyn Repeater>, GuardTally),
}

/// The state of a guard whose budget has no further attempt.
const SPENT: &str = "spent";

impl Clone for GuardState {
    fn clone(&self) -> Self {
        match self {
            Self::Nothing(tally) => Self::Nothing(tally.clone()),
            Self::Gate(line) => Self::Gate(line.clone()),
            Self::Repeater(repeater, tally) => Self::Repeater(repeater.boxed_clone(), tally.clone()),
        }
    }
}

impl GuardState {
    pub(super) fn of(guard: &Guard) -> Self {
        match (GateLine::of(guard), guard.repeater()) {
            (Some(line), _) => Self::Gate(line),
            (_, Some(repeater)) => Self::Repeater(repeater, GuardTally::default()),
            _ => Self::Nothing(GuardTally::default()),
        }
    }
}

impl CallSite {
    /// The guards with a state: the name of each, the state in a word, and how many requests wait there.
    pub fn states(&self) -> impl Iterator<Item = (&'static str, &'static str, usize)> + '_ {
        self.guards.iter().zip(&self.memories).filter_map(|(guard, kept)| match kept {
            GuardState::Gate(line) => Some((guard.name(), line.state(), line.waiting())),
            _ => None,
        })
    }

    /// Returns the name and the current value of each level of the guards, for charts.
    pub fn levels(&self, now: Time) -> impl Iterator<Item = (&'static str, u64)> + '_ {
        let of_guards = self.memories.iter().filter_map(move |kept| match kept {
            GuardState::Nothing(_) => None,
            GuardState::Gate(line) => line.level(),
            GuardState::Repeater(repeater, _) => repeater.level(now),
        });
        let ejected: Option<u64> = self.balancer.iter().map(|balancer| balancer.ejected(now)).sum();
        of_guards.chain(ejected.map(|ejected| ("ejected_replicas", ejected)))
    }

    /// The work of its guards so far.
    pub fn accounts(&self, now: Time) -> impl Iterator<Item = GuardAccount> + '_ {
        let to = Some(self.balancer.service());
        self.guards.iter().zip(&self.memories).enumerate().map(move |(place, (guard, kept))| match kept {
            GuardState::Gate(line) => line.account(to, place, now),
            GuardState::Nothing(tally) | GuardState::Repeater(_, tally) => {
                tally.account((guard.name(), guard.deeds()), to, place, now)
            }
        })
    }
}

#[doc(hidden)]
impl CallSite {
    /// Returns the name of the figure of ejections, and their number since the last call; `None` without outlier detection.
    #[inline]
    pub fn take_ejections(&mut self) -> Option<(&'static str, u64)> {
        Some(("ejections", self.balancer.iter_mut().map(crate::Balancer::take_ejections).sum::<Option<u64>>()?))
    }

    /// The size of its connection pool, if it has one.
    pub fn pool(&self) -> Option<u32> {
        if let Some(&Guard::Pool(size)) = self.guards.last() { Some(size) } else { None }
    }
}

/// Notes how many further attempts the budget of a repeater has left, if it has one.
pub(super) fn note_budget(repeater: &dyn Repeater, tally: &mut GuardTally, now: Time) {
    if let Some((name, left)) = repeater.level(now) {
        tally.note((if left == 0 { SPENT } else { "" }, None), Some((name, left)), now);
    }
}
