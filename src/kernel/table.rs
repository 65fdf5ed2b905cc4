//! The one look-up table with a fixed hash.

use std::fmt;
use std::marker::PhantomData;

/// A map from a small key to a value, with a fixed hash function.
///
/// The order of its slots means nothing, so no result may depend on it: use its entries
/// [sorted](Self::sorted), unless their order cannot matter. Two keys are the same if they convert to the same number.
///
/// It uses Fibonacci hashing, under which consecutive keys hardly ever collide, and linear probing. A removal shifts later entries
/// back, so there are no tombstones (Knuth, The Art of Computer Programming 3, section 6.4, theorem S and algorithm R).
#[derive(Clone)]
pub struct Table<K, V> {
    /// Empty, or a power of two of them, at least one vacant.
    slots: Vec<Option<(u64, V)>>,
    len: usize,
    /// 64 minus the number of bits in the index of a slot.
    shift: u32,
    key: PhantomData<fn(K)>,
}

const SPREAD: u64 = 0x9e37_79b9_7f4a_7c15;
const FIRST_SLOTS: usize = 8;

/// A table with up to this many slots is at most three eighths full, to save probes. A larger one fills three quarters, to save memory.
const SPARSE_SLOTS: usize = 256;

impl<K: Copy + Into<u64>, V> Table<K, V> {
    /// An empty table; it allocates at the first insertion.
    pub const fn new() -> Self {
        Self { slots: Vec::new(), len: 0, shift: 0, key: PhantomData }
    }

    /// The number of entries.
    pub const fn len(&self) -> usize {
        self.len
    }

    /// Whether there is no entry.
    pub const fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// The value of `key`.
    #[inline]
    pub fn get(&self, key: K) -> Option<&V> {
        let slot = self.find(key.into())?;
        self.slots[slot].as_ref().map(|(_, value)| value)
    }

    /// The value of `key`, to change it.
    #[inline]
    #[must_use]
    pub fn get_mut(&mut self, key: K) -> Option<&mut V> {
        let slot = self.find(key.into())?;
        self.slots[slot].as_mut().map(|(_, value)| value)
    }

    /// The value of `key`, to change it; if there is none, the default value is inserted first.
    #[inline]
    pub fn get_or_default(&mut self, key: K) -> &mut V
    where
        V: Default,
    {
        let key = key.into();
        let slot = self.slot(key);
        &mut self.slots[slot].get_or_insert_with(|| (key, V::default())).1
    }

    /// Sets the value of `key` and returns the one that it had.
    #[inline]
    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        let key = key.into();
        let slot = self.slot(key);
        self.slots[slot].replace((key, value)).map(|(_, old)| old)
    }

    /// Removes `key` and returns the value that it had.
    #[inline]
    pub fn remove(&mut self, key: K) -> Option<V> {
        let slot = self.find(key.into())?;
        let (_, value) = self.slots[slot].take()?;
        self.len -= 1;
        if self.slots[self.after(slot)].is_some() {
            self.close_hole(slot);
        }
        Some(value)
    }

    /// Moves back the entries whose search would end at a slot that has become vacant.
    #[inline(never)]
    fn close_hole(&mut self, mut hole: usize) {
        let (mask, mut slot) = (self.slots.len() - 1, self.after(hole));
        while let Some((key, _)) = &self.slots[slot] {
            // An entry may move back into the hole unless that lies before the slot where its search starts.
            let distance = slot.wrapping_sub(self.home(*key)) & mask;
            if distance >= (slot.wrapping_sub(hole) & mask) {
                self.slots.swap(hole, slot);
                hole = slot;
            }
            slot = self.after(slot);
        }
    }

    /// Every entry, in no particular order.
    pub fn unordered(&self) -> impl Iterator<Item = (u64, &V)> {
        self.slots.iter().flatten().map(|(key, value)| (*key, value))
    }

    /// Every entry, in the order of the keys.
    pub fn sorted(&self) -> Vec<(u64, &V)> {
        let mut entries: Vec<_> = self.unordered().collect();
        entries.sort_unstable_by_key(|&(key, _)| key);
        entries
    }

    /// Removes every entry and keeps the memory.
    pub fn clear(&mut self) {
        self.slots.fill_with(|| None);
        self.len = 0;
    }

    /// The slot where the search for `key` starts.
    #[inline]
    const fn home(&self, key: u64) -> usize {
        key.wrapping_mul(SPREAD).wrapping_shr(self.shift) as usize
    }

    #[inline]
    const fn after(&self, slot: usize) -> usize {
        (slot + 1) & (self.slots.len() - 1)
    }

    /// The slot that holds `key`.
    #[inline]
    fn find(&self, key: u64) -> Option<usize> {
        let mut slot = self.home(key);
        while self.slots.get(slot)?.as_ref()?.0 != key {
            slot = self.after(slot);
        }
        Some(slot)
    }

    /// The slot that holds `key`, or else the vacant one at which the search ends. There must be slots.
    #[inline]
    fn search(&self, key: u64) -> usize {
        let mut slot = self.home(key);
        while self.slots[slot].as_ref().is_some_and(|(found, _)| *found != key) {
            slot = self.after(slot);
        }
        slot
    }

    /// Returns the slot for `key`, and counts a new entry if that slot is vacant.
    #[inline]
    fn slot(&mut self, key: u64) -> usize {
        if self.len * 8 >= self.slots.len() * if self.slots.len() <= SPARSE_SLOTS { 3 } else { 6 } {
            self.grow();
        }
        let slot = self.search(key);
        self.len += usize::from(self.slots[slot].is_none());
        slot
    }

    #[cold]
    fn grow(&mut self) {
        let larger = (self.slots.len() * 2).max(FIRST_SLOTS);
        let entries = std::mem::take(&mut self.slots);
        self.slots.resize_with(larger, || None);
        self.shift = u64::BITS - larger.ilog2();
        for (key, value) in entries.into_iter().flatten() {
            let slot = self.search(key);
            self.slots[slot] = Some((key, value));
        }
    }
}

impl<K: Copy + Into<u64>, V> Default for Table<K, V> {
    fn default() -> Self {
        Self::new()
    }
}

/// Only the number of entries: their order means nothing.
impl<K, V> fmt::Debug for Table<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Table").field("len", &self.len).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::collections::BTreeMap;

    #[derive(Clone, Debug)]
    enum Step {
        Insert(u64, u32),
        Add(u64),
        Remove(u64),
        Clear,
    }

    fn step() -> impl Strategy<Value = Step> {
        // Few keys, so that they collide; shifted ones, so that only high bits differ.
        let key = || (0..48u64, prop_oneof![Just(0), Just(32), Just(56)]).prop_map(|(key, shift)| key << shift);
        prop_oneof![
            6 => (key(), any::<u32>()).prop_map(|(key, value)| Step::Insert(key, value)),
            3 => key().prop_map(Step::Add),
            6 => key().prop_map(Step::Remove),
            1 => Just(Step::Clear),
        ]
    }

    proptest! {
        #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn agrees_with_a_sorted_map(steps in prop::collection::vec(step(), 0..300)) {
            let mut table = Table::<u64, u32>::new();
            let mut oracle = BTreeMap::new();
            for step in steps {
                match step {
                    Step::Insert(key, value) => prop_assert_eq!(table.insert(key, value), oracle.insert(key, value)),
                    Step::Remove(key) => prop_assert_eq!(table.remove(key), oracle.remove(&key)),
                    Step::Add(key) => {
                        *table.get_or_default(key) ^= 1;
                        *oracle.entry(key).or_default() ^= 1;
                    }
                    Step::Clear => {
                        table.clear();
                        oracle.clear();
                    }
                }
                prop_assert_eq!(table.len(), oracle.len());
            }
            let copy = table.clone();
            prop_assert_eq!(copy.sorted(), oracle.iter().map(|(&key, value)| (key, value)).collect::<Vec<_>>());
            for key in (0..48).flat_map(|key| [key, key << 32, key << 56]) {
                prop_assert_eq!(copy.get(key), oracle.get(&key));
                prop_assert_eq!(table.get_mut(key), oracle.get_mut(&key));
            }
        }
    }

    #[test]
    fn clear_keeps_the_memory() {
        let mut table = Table::<u32, ()>::new();
        (0..1000).for_each(|key| assert_eq!(table.insert(key, ()), None));
        let slots = table.slots.len();
        table.clear();
        assert!(table.is_empty() && table.get(7).is_none());
        assert_eq!(table.slots.len(), slots);
    }
}
