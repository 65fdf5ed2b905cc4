//! The contents of a cache.

use std::collections::VecDeque;

use partita_host::{CausalContext, Key, Request, Value, View};
use partita_kernel::{Span, Table, Time};

/// A cached value.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Remembered {
    pub(super) value: Value,
    /// The causal context of the reply that brought it.
    pub(super) seen: Option<CausalContext>,
    /// When it was requested. Its age counts from then.
    pub(super) asked: Time,
    /// How much jitter has shortened its time to live.
    pub(super) sooner: Span,
    /// How long the answer took.
    pub(super) took: Span,
}

/// A cache of limited capacity that evicts the least recently used object.
#[derive(Clone, Debug)]
pub(super) struct Lru {
    capacity: usize,
    /// The objects by their keys, each with its last use.
    objects: Table<u64, (u64, Remembered)>,
    /// The uses in their order. Only the last use of each object counts, and the others are removed from time to time.
    by_use: VecDeque<(u64, Key)>,
    uses: u64,
    /// The largest number of objects so far.
    most_objects: usize,
}

impl Lru {
    pub(super) const fn new(capacity: usize) -> Self {
        Self { capacity, objects: Table::new(), by_use: VecDeque::new(), uses: 0, most_objects: 0 }
    }

    /// Returns the value of an object, and marks it as recently used.
    pub(super) fn get(&mut self, key: Key) -> Option<&Remembered> {
        let this_use = self.note_use(key);
        let (used, remembered) = self.objects.get_mut(key.0)?;
        *used = this_use;
        Some(remembered)
    }

    /// Stores an object, and returns whether the cache now has more objects than ever.
    pub(super) fn put(&mut self, key: Key, remembered: Remembered) -> bool {
        self.forget(key);
        while self.objects.len() >= self.capacity
            && let Some(oldest) = self.by_use.pop_front()
        {
            if is_last_use(&self.objects, oldest) {
                self.forget(oldest.1);
            }
        }

        let this_use = self.note_use(key);
        self.objects.insert(key.0, (this_use, remembered));

        let has_grown = self.objects.len() > self.most_objects;
        self.most_objects += usize::from(has_grown);
        has_grown
    }

    pub(super) fn forget(&mut self, key: Key) {
        self.objects.remove(key.0);
    }

    /// Returns the number of a new use. A cache without a limit evicts nothing, and so keeps no order.
    fn note_use(&mut self, key: Key) -> u64 {
        self.uses += 1;
        if self.capacity < usize::MAX {
            if self.by_use.len() > 2 * self.objects.len() {
                self.by_use.retain(|&earlier| is_last_use(&self.objects, earlier));
            }
            self.by_use.push_back((self.uses, key));
        }
        self.uses
    }

    /// Shows each value to checks, as a fill whose `lease` is the reading of the monotonic clock at which the value expires.
    pub(super) fn show_copies(&self, lifetime: Span, view: &mut View) {
        if !view.is_for_checks {
            return;
        }
        for (key, (_, known)) in self.objects.sorted() {
            let expiry = (known.asked + (lifetime - known.sooner)).as_nanos();
            let lease = i64::try_from(expiry).unwrap_or(i64::MAX);
            view.captured(Request::Fill { key: Key(key), value: Some(known.value.clone()), lease });
        }
    }

    #[cfg(test)]
    fn len(&self) -> usize {
        self.objects.len()
    }
}

fn is_last_use(objects: &Table<u64, (u64, Remembered)>, (number, key): (u64, Key)) -> bool {
    objects.get(key.0).is_some_and(|&(last, _)| last == number)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        /// It keeps exactly the most recently used objects, as a simple list does.
        #[test]
        fn what_was_used_least_recently_goes_first(
            capacity in 1usize..6,
            steps in prop::collection::vec((0u64..8, 0u8..4), 1..80),
        ) {
            let (mut memory, mut list): (_, Vec<u64>) = (Lru::new(capacity), Vec::new());
            for (key, what) in steps {
                let is_known = list.contains(&key);
                match what {
                    0 => {
                        memory.forget(Key(key));
                        list.retain(|&other| other != key);
                    }
                    1 => {
                        let value = Remembered { value: Value::Nil, seen: None, asked: Time::ZERO, sooner: Span::ZERO, took: Span::ZERO };
                        memory.put(Key(key), value);
                        list.retain(|&other| other != key);
                        if list.len() == capacity {
                            list.remove(0);
                        }
                        list.push(key);
                    }
                    _ => {
                        prop_assert_eq!(memory.get(Key(key)).is_some(), is_known);
                        if is_known {
                            list.retain(|&other| other != key);
                            list.push(key);
                        }
                    }
                }
                prop_assert_eq!(memory.len(), list.len());
            }
        }
    }
}
