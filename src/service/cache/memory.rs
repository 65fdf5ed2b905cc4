//! The contents of a cache.

use std::collections::BTreeMap;

use partita_host::{CausalContext, Key, Request, Value, View};
use partita_kernel::{Span, Time};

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
    objects: BTreeMap<Key, (u64, Remembered)>,
    /// The objects by their last use.
    by_use: BTreeMap<u64, Key>,
    uses: u64,
}

impl Lru {
    pub(super) const fn new(capacity: usize) -> Self {
        Self { capacity, objects: BTreeMap::new(), by_use: BTreeMap::new(), uses: 0 }
    }

    /// Returns the value of an object, and marks it as recently used.
    pub(super) fn get(&mut self, key: Key) -> Option<&Remembered> {
        let (used, remembered) = self.objects.get_mut(&key)?;
        self.uses += 1;
        self.by_use.remove(&std::mem::replace(used, self.uses));
        self.by_use.insert(self.uses, key);
        Some(remembered)
    }

    pub(super) fn put(&mut self, key: Key, remembered: Remembered) {
        self.forget(key);
        if self.objects.len() >= self.capacity
            && let Some((_, oldest)) = self.by_use.pop_first()
        {
            self.objects.remove(&oldest);
        }
        self.uses += 1;
        self.by_use.insert(self.uses, key);
        self.objects.insert(key, (self.uses, remembered));
    }

    pub(super) fn forget(&mut self, key: Key) {
        if let Some((used, _)) = self.objects.remove(&key) {
            self.by_use.remove(&used);
        }
    }

    /// Shows each value to checks, as a fill whose `lease` is the reading of the monotonic clock at which the value expires.
    pub(super) fn show_copies(&self, lifetime: Span, view: &mut View) {
        if !view.is_for_checks {
            return;
        }
        for (&key, (_, known)) in &self.objects {
            let expiry = (known.asked + (lifetime - known.sooner)).as_nanos();
            let lease = i64::try_from(expiry).unwrap_or(i64::MAX);
            view.captured(Request::Fill { key, value: Some(known.value.clone()), lease });
        }
    }

    #[cfg(test)]
    fn len(&self) -> usize {
        self.objects.len()
    }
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
