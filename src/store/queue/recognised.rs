//! Deduplication of a queue's messages by their idempotency keys.

use std::collections::{BTreeMap, VecDeque};

use partita_host::IdempotencyKey;
use partita_kernel::{Span, Time};

/// The idempotency keys of the messages that were captured within `window`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct RecentKeys {
    window: Span,
    keys: BTreeMap<IdempotencyKey, Known>,
    by_time: VecDeque<(Time, IdempotencyKey)>,
}

/// A message that was captured.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Known {
    /// The number of the message's log record.
    pub(crate) record: u64,
    /// The number of the message; 0 if it is known to have left the queue.
    pub(crate) number: u64,
    pub(crate) at: Time,
    /// Whether it has left the queue as a dead letter.
    pub(crate) is_dead: bool,
}

impl Known {
    pub(crate) const fn new(record: u64, number: u64, at: Time) -> Self {
        Self { record, number, at, is_dead: false }
    }
}

impl RecentKeys {
    pub(crate) const fn new(window: Span) -> Self {
        Self { window, keys: BTreeMap::new(), by_time: VecDeque::new() }
    }

    pub(crate) fn add(&mut self, key: Option<IdempotencyKey>, known: Known) {
        if let Some(key) = key.filter(|_| !self.window.is_zero()) {
            self.keys.insert(key, known);
            self.by_time.push_back((known.at, key));
        }
    }

    /// Forgets expired keys, and returns the message with this key.
    pub(crate) fn find(&mut self, key: Option<IdempotencyKey>, now: Time) -> Option<Known> {
        while let Some(&(at, old)) = self.by_time.front()
            && now.since(at) >= self.window
        {
            self.by_time.pop_front();
            if self.keys.get(&old).is_some_and(|known| known.at == at) {
                self.keys.remove(&old);
            }
        }
        self.keys.get(&key?).copied()
    }

    /// Like [`Self::find`], but does not expire any key.
    pub(crate) fn known(&self, key: Option<IdempotencyKey>) -> Option<Known> {
        self.keys.get(&key?).copied()
    }

    /// Forgets messages that did not reach the disk.
    pub(super) fn forget_after(&mut self, record: u64) {
        self.keys.retain(|_, known| known.record <= record);
    }

    /// Notes that the message with this key and number is a dead letter. Returns whether it is still recognised.
    pub(crate) fn mark_dead(&mut self, key: IdempotencyKey, number: Option<u64>) -> bool {
        let known = self.keys.get_mut(&key).filter(|known| number.is_none_or(|number| known.number == number));
        known.map(|known| known.is_dead = true).is_some()
    }

    /// The keys, each with whether its message is a dead letter.
    pub(super) fn keys(&self) -> impl Iterator<Item = (IdempotencyKey, bool)> + '_ {
        self.keys.iter().map(|(&key, known)| (key, known.is_dead))
    }

    /// The messages with their keys, in the order of time.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (IdempotencyKey, Known)> + '_ {
        let current = |&(at, key)| self.keys.get(&key).filter(|known| known.at == at).map(|&known| (key, known));
        self.by_time.iter().filter_map(current)
    }

    pub(super) fn len(&self) -> usize {
        self.keys.len()
    }
}
