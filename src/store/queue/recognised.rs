//! The messages that a queue recognises when they are sent twice.

use std::collections::{BTreeMap, VecDeque};

use crate::host::IdempotencyKey;
use crate::kernel::{Span, Time};

/// The keys of the messages that were captured within a time.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(in crate::store) struct RecentKeys {
    window: Span,
    keys: BTreeMap<IdempotencyKey, Known>,
    by_time: VecDeque<(Time, IdempotencyKey)>,
}

/// A message that was captured.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(in crate::store) struct Known {
    /// Where the log has it.
    pub(in crate::store) record: u64,
    /// Its number; 0 if it is done for certain.
    pub(in crate::store) number: u64,
    pub(in crate::store) at: Time,
}

impl RecentKeys {
    pub(in crate::store) const fn new(window: Span) -> Self {
        Self { window, keys: BTreeMap::new(), by_time: VecDeque::new() }
    }

    pub(in crate::store) fn add(&mut self, key: Option<IdempotencyKey>, known: Known) {
        if let Some(key) = key.filter(|_| !self.window.is_zero()) {
            self.keys.insert(key, known);
            self.by_time.push_back((known.at, key));
        }
    }

    /// The message with this key.
    pub(in crate::store) fn find(&mut self, key: Option<IdempotencyKey>, now: Time) -> Option<Known> {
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

    /// The same, however old it is.
    pub(in crate::store) fn known(&self, key: Option<IdempotencyKey>) -> Option<Known> {
        self.keys.get(&key?).copied()
    }

    /// Forgets messages that did not reach the disk.
    pub(super) fn forget_after(&mut self, record: u64) {
        self.keys.retain(|_, known| known.record <= record);
    }

    pub(super) fn keys(&self) -> impl Iterator<Item = IdempotencyKey> + '_ {
        self.keys.keys().copied()
    }

    /// The messages with their keys, in the order of time.
    pub(in crate::store) fn iter(&self) -> impl Iterator<Item = (IdempotencyKey, Known)> + '_ {
        let current = |&(at, key)| self.keys.get(&key).filter(|known| known.at == at).map(|&known| (key, known));
        self.by_time.iter().filter_map(current)
    }

    pub(super) fn len(&self) -> usize {
        self.keys.len()
    }
}
