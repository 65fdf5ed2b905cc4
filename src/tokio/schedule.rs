//! The order of tasks, as a choice of the seed.
//!
//! tokio polls its tasks first in, first out, and offers no way to pick another one. But it gives each poll a budget of operations on
//! locks, channels and timers, and makes the task yield when that is spent. So a task is preempted by spending most of its budget just
//! before the poll, and held back by spending all of it.

use std::collections::BTreeMap;
use std::task::{Context, Poll, Waker};

use partita::kernel::{Draw, Span, SplitMix64, stable_hash};
use tokio::task::Id;
use tokio::task::coop::{has_budget_remaining, poll_proceed};

/// The operations that tokio allows in one poll.
const BUDGET: u64 = 128;

/// The numbers of operations after which a task is preempted.
const ALLOWANCES: [u64; 10] = [0, 0, 0, 1, 1, 1, 2, 2, 3, 5];

/// The lengths of a stall in milliseconds.
const STALLS: [u64; 6] = [1, 1, 2, 4, 8, 16];

/// Stalled tasks stay in tokio's queue, where many of them would hide those that have work.
const MOST_HELD: usize = 8;

/// The points that the latest event of the node has taken.
#[derive(Clone, Copy, Default)]
pub(crate) struct Preemptions {
    pub(crate) yields: bool,
    pub(crate) stalls: bool,
}

/// How long a preempted task is held back.
#[derive(Clone, Copy)]
pub(crate) enum Hold {
    /// For a number of further turns in the queue.
    Turns(u64),
    /// Until a time on the node's monotonic clock.
    Until(u64),
}

pub(crate) struct Schedule {
    seed: u64,
    draws: SplitMix64,
    pub(crate) allowed: Preemptions,
    pub(crate) now: u64,
    held: BTreeMap<Id, Hold>,
    /// The hold that follows if the current poll spends its allowance.
    planned: Option<Hold>,
}

impl Schedule {
    pub(crate) fn new(seed: u64) -> Self {
        Self {
            seed,
            draws: SplitMix64::new(seed),
            allowed: Preemptions::default(),
            now: 0,
            held: BTreeMap::new(),
            planned: None,
        }
    }

    /// Ties the next draws to an operation, so that they stay the same when shrinking removes earlier ones.
    pub(crate) fn tie_to(&mut self, operation: u64) {
        self.draws = SplitMix64::new(stable_hash(&(self.seed, operation)));
    }

    pub(crate) fn is_active(&self) -> bool {
        self.allowed.yields || self.allowed.stalls || !self.held.is_empty()
    }

    /// Sets the budget of a poll that is about to begin. Returns whether its task is stalled.
    pub(crate) fn begin_poll(&mut self, task: Id) -> bool {
        let now = self.now;
        self.held.retain(|_, hold| !matches!(*hold, Hold::Until(end) if end <= now));

        match self.held.get_mut(&task) {
            Some(Hold::Until(_)) => {
                leave_budget(0);
                return true;
            }
            Some(Hold::Turns(turns @ 1..)) => {
                *turns -= 1;
                leave_budget(0);
            }
            _ => {
                self.held.remove(&task);
                self.planned = self.draw_hold();
                let allowance = self.pick(&ALLOWANCES);
                if self.planned.is_some() {
                    leave_budget(allowance);
                }
            }
        }
        false
    }

    /// Returns the hold of an unfinished task, if its poll has ended with a preemption.
    pub(crate) fn end_poll(&mut self, task: Id) -> Option<Hold> {
        let hold = self.planned.take().filter(|_| !has_budget_remaining())?;
        self.held.insert(task, hold);
        Some(hold)
    }

    pub(crate) fn forget(&mut self, task: Id) {
        self.held.remove(&task);
        self.planned = None;
    }

    /// Ends the holds that last for turns. When the runtime is idle, their tasks wait for something else.
    pub(crate) fn end_turns(&mut self) {
        self.held.retain(|_, hold| matches!(hold, Hold::Until(_)));
    }

    fn draw_hold(&mut self) -> Option<Hold> {
        // The draws do not depend on the points, so that the removal of one point leaves the effects of the other.
        let choice = self.draws.below(8);
        let stall = Span::from_millis(self.pick(&STALLS));
        let turns = self.pick(&[0, 0, 1, 3]);

        match choice {
            _ if self.held.len() >= MOST_HELD => None,
            0..2 if self.allowed.stalls => Some(Hold::Until(self.now.saturating_add(stall.as_nanos()))),
            0..4 if self.allowed.yields => Some(Hold::Turns(turns)),
            _ => None,
        }
    }

    fn pick(&mut self, choices: &[u64]) -> u64 {
        choices[self.draws.below(choices.len() as u64) as usize]
    }
}

fn leave_budget(operations: u64) {
    let mut cx = Context::from_waker(Waker::noop());
    for _ in operations..BUDGET {
        if let Poll::Ready(unit) = poll_proceed(&mut cx) {
            unit.made_progress();
        }
    }
}
