//! The pending-event set of the kernel: a monotone radix wheel that feeds a short sorted run.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use super::wheel::{KEPT_CAPACITY, Wheel};
use crate::{EventKey, Span, Time};

/// The length to which a run is filled, or cut back.
const RUN_TARGET: usize = 24;
/// A run is filled with up to one in this many of all keys: a longer one would have to take too many pushes.
const RUN_SHARE: usize = 8;
/// A run with this many keys gives its later part back to the wheel before it takes another one.
const RUN_LIMIT: usize = 96;
/// A key that belongs among this many first keys of the run is inserted without a binary search.
const NEAR: usize = 12;

/// A priority queue of keys, which keeps the earliest in a sorted run and the others in a wheel.
///
/// Invariant: what the run and the stragglers hold is not later than `reach`, what wheel and inbox hold is later, and
/// the base of the wheel is not later than `reach`.
#[derive(Clone, Debug, Default)]
pub(crate) struct Ladder {
    len: usize,
    /// Ascending from `head` on; what is before it has been popped.
    run: Vec<EventKey>,
    head: usize,
    /// Every key up to this instant is in the run or among the stragglers.
    reach: Time,
    /// Keys within reach that a full run does not take; empty unless an instant is crowded.
    stragglers: BinaryHeap<Reverse<EventKey>>,
    wheel: Wheel,
    /// Keys on their way into the wheel. A key's slot there depends on a time that was only just drawn, so storing it at once would
    /// stall the processor; an append here does not.
    inbox: Vec<EventKey>,
}

impl Ladder {
    /// Adds a key. A time before that of the last key popped may cost speed; a lower class does not.
    #[inline(always)]
    pub(crate) fn push(&mut self, key: EventKey) {
        self.len += 1;
        if key.time() > self.reach {
            self.inbox.push(key);
        } else {
            self.push_within_reach(key);
        }
    }

    /// Takes the least key.
    #[inline]
    pub(crate) fn pop(&mut self) -> Option<EventKey> {
        let key = match self.run.get(self.head) {
            Some(&key) if self.stragglers.is_empty() => {
                self.head += 1;
                key
            }
            _ => self.pop_elsewhere()?,
        };
        self.len -= 1;
        Some(key)
    }

    /// Returns the least key without removing it. A smaller one may still be pushed.
    #[inline]
    pub(crate) fn peek(&mut self) -> Option<EventKey> {
        let straggler = self.stragglers.peek().map(|&Reverse(key)| key);
        let front = self.run.get(self.head).copied().into_iter().chain(straggler).min();
        front.or_else(|| {
            self.empty_inbox();
            self.wheel.peek()
        })
    }

    #[inline]
    pub(crate) const fn len(&self) -> usize {
        self.len
    }

    /// Forgets every key and every time, but keeps its memory.
    pub(crate) fn clear(&mut self) {
        self.len = 0;
        self.run.clear();
        self.head = 0;
        self.reach = Time::ZERO;
        self.stragglers.clear();
        self.inbox.clear();
        self.wheel.clear();
    }

    /// Forgets the keys for which `keep` is false. Each key is visited once, in no particular order.
    pub(crate) fn retain(&mut self, mut keep: impl FnMut(EventKey) -> bool) {
        self.run.drain(..self.head);
        self.head = 0;
        let mut kept = 0;
        let mut count = |key| {
            let keep = keep(key);
            kept += usize::from(keep);
            keep
        };
        self.run.retain(|&key| count(key));
        self.stragglers.retain(|&Reverse(key)| count(key));
        self.inbox.retain(|&key| count(key));
        self.wheel.retain(&mut count);
        self.len = kept;
    }

    /// The keys of the run.
    #[inline]
    pub(crate) fn sorted(&self) -> &[EventKey] {
        &self.run[self.head..]
    }

    #[inline(never)]
    fn push_within_reach(&mut self, key: EventKey) {
        if self.sorted().len() < RUN_LIMIT { self.insert(key) } else { self.insert_into_crowd(key) }
    }

    #[inline]
    fn insert(&mut self, key: EventKey) {
        if self.head > 0 && self.sorted().get(NEAR).is_none_or(|&other| key < other) {
            // This is typically a message before many timers. The few earlier keys move into the room that pops have left.
            self.head -= 1;
            let keys = &mut self.run[self.head..];
            let mut place = 0;
            while let Some(&next) = keys.get(place + 1)
                && next < key
            {
                keys[place] = next;
                place += 1;
            }
            keys[place] = key;
            return;
        }
        let earlier = self.sorted().partition_point(|&other| other < key);
        self.run.insert(self.head + earlier, key);
        if self.run.len() == self.run.capacity() && self.head > NEAR.max(self.run.len() / 2) {
            self.run.drain(NEAR..self.head);
            self.head = NEAR;
        }
    }

    /// Inserts a key within reach while the run is full.
    #[cold]
    #[inline(never)]
    fn insert_into_crowd(&mut self, key: EventKey) {
        self.spill();
        if key.time() > self.reach {
            self.wheel.push(key);
        } else if self.run.len() - self.head < RUN_LIMIT {
            self.insert(key);
        } else if self.run.last().is_some_and(|&last| last < key) {
            self.run.push(key);
        } else {
            // One instant with many keys cannot be split, and inserting into the middle of them would be quadratic.
            self.stragglers.push(Reverse(key));
        }
    }

    /// Gives the later instants of the run back to the wheel, as far as the wheel can take them.
    fn spill(&mut self) {
        if !self.stragglers.is_empty() {
            return;
        }
        let (first, pivot) = (self.run[self.head].time(), self.run[self.head + RUN_TARGET].time());
        let before_pivot = if first < pivot { pivot - Span::from_nanos(1) } else { pivot };
        let reach = before_pivot.max(self.wheel.base());
        if reach >= self.reach {
            return;
        }
        self.reach = reach;
        let cut = self.head + self.sorted().partition_point(|key| key.time() <= reach);
        for key in self.run.drain(cut..) {
            self.wheel.push(key);
        }
    }

    /// Pops when the head of the run may not be the earliest key.
    #[inline(never)]
    fn pop_elsewhere(&mut self) -> Option<EventKey> {
        if let Some(&Reverse(straggler)) = self.stragglers.peek() {
            return match self.run.get(self.head) {
                Some(&key) if key < straggler => {
                    self.head += 1;
                    Some(key)
                }
                _ => self.stragglers.pop().map(|Reverse(key)| key),
            };
        }
        self.refill();
        let key = *self.run.first()?;
        self.head = 1;
        Some(key)
    }

    fn empty_inbox(&mut self) {
        self.inbox.iter().for_each(|&key| self.wheel.push(key));
        self.inbox.clear();
        self.inbox.shrink_to(KEPT_CAPACITY);
    }

    /// Fills the run, which is used up, with the earliest slots of the wheel.
    fn refill(&mut self) {
        self.run.clear();
        self.run.shrink_to(KEPT_CAPACITY);
        self.stragglers.shrink_to(KEPT_CAPACITY);
        self.head = 0;
        self.empty_inbox();
        let Some(reach) = self.wheel.drain_first(&mut self.run) else { return };
        self.reach = reach;
        let wanted = (self.len / RUN_SHARE).min(RUN_TARGET);
        while self.run.len() < wanted
            && let Some(reach) = self.wheel.drain_next(&mut self.run)
        {
            self.reach = reach;
        }
    }
}
