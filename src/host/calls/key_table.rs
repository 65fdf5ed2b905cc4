//! The host's data about each operation at each service. It is kept until the end of the run, since an operation can be retried at
//! any time.

/// A map from a key and a field to a number below `u32::MAX`, without removal.
///
/// A key is a hash and a lane. The operations of a session have consecutive numbers, so [`LANES`] of them share a hash, and only the
/// first one misses the cache. Calls between services have a session each, and gain nothing. A hash takes about 22 bytes,
/// and each of its fields 16 as long as its values are small.
///
/// The fields of a hash are a linked list in an array that only grows at its end. The hashes and their fields are in shards that grow
/// separately, so that growth never holds two copies of all of them.
#[derive(Clone, Debug, Default)]
pub(crate) struct KeyTable {
    shards: Vec<KeyShard>,
    /// The cells of the fields whose values have outgrown a byte.
    wide_cells: Vec<[u32; LANES]>,
    len: u64,
}

/// The number of keys that can share a hash.
pub(crate) const LANES: usize = 8;

#[derive(Clone, Copy, Debug)]
struct KeyField {
    name: u32,
    /// The index of the next field of the same hash.
    next: u32,
    /// For each lane, zero if it is unused, and otherwise its value plus one. If the first cell is [`WIDE`], the last four are an
    /// index of `wide_cells` instead.
    cells: [u8; LANES],
}

const WIDE: u8 = u8::MAX;

/// The end of a list of fields.
const NO_FIELD: u32 = u32::MAX;

/// A hash table with linear probing.
#[derive(Clone, Debug, Default)]
struct KeyShard {
    slots: Vec<KeySlot>,
    fields: Vec<KeyField>,
    len: usize,
}

/// A hash of zero marks a vacant slot.
#[derive(Clone, Copy, Debug, Default)]
#[repr(C, packed(4))]
struct KeySlot {
    hash: u64,
    first_field: u32,
}

const SHARDS: usize = 16;

impl KeyTable {
    /// Changes the value of a key's field, and returns its earlier value. A new field has the value zero.
    #[inline]
    pub(crate) fn update(&mut self, (hash, lane): (u64, usize), name: u32, change: impl FnOnce(u32) -> u32) -> u32 {
        if self.shards.is_empty() {
            self.shards.resize_with(SHARDS, KeyShard::default);
        }
        let cells = self.shards[hash as usize % SHARDS].cells(hash.max(1), name);
        let wide_index = |cells: &[u8; LANES]| u32::from_le_bytes([cells[4], cells[5], cells[6], cells[7]]) as usize;
        let cell = if cells[0] == WIDE { self.wide_cells[wide_index(cells)][lane] } else { cells[lane].into() };
        self.len += u64::from(cell == 0);
        let before = cell.saturating_sub(1);
        let cell = change(before) + 1;
        if cells[0] != WIDE {
            if cell < WIDE.into() {
                cells[lane] = cell as u8;
                return before;
            }
            let index = u32::try_from(self.wide_cells.len()).expect("the memory limit ends a run earlier");
            let [a, b, c, d] = index.to_le_bytes();
            self.wide_cells.push(std::mem::replace(cells, [WIDE, 0, 0, 0, a, b, c, d]).map(u32::from));
        }
        self.wide_cells[wide_index(cells)][lane] = cell;
        before
    }

    /// The number of fields of all keys.
    pub(crate) const fn len(&self) -> u64 {
        self.len
    }

    pub(crate) fn clear(&mut self) {
        *self = Self::default();
    }
}

impl KeyShard {
    /// Returns the cells of a field of a hash. The hash and the field are added if they are new.
    fn cells(&mut self, hash: u64, name: u32) -> &mut [u8; LANES] {
        if self.len * 4 >= self.slots.len() * 3 {
            self.grow();
        }
        let place = self.place(hash);
        let slot = &mut self.slots[place];
        if slot.hash == 0 {
            *slot = KeySlot { hash, first_field: NO_FIELD };
            self.len += 1;
        }
        let mut index = slot.first_field as usize;
        while let Some(field) = self.fields.get(index).filter(|field| field.name != name) {
            index = field.next as usize;
        }
        if index == NO_FIELD as usize {
            index = self.fields.len();
            let number = u32::try_from(index).expect("the memory limit ends a run earlier");
            self.fields.push(KeyField { name, next: slot.first_field, cells: [0; LANES] });
            slot.first_field = number;
        }
        &mut self.fields[index].cells
    }

    /// The slot of a hash, or the vacant one that it would get.
    #[inline]
    fn place(&self, hash: u64) -> usize {
        let mut place = (((hash >> 32) * self.slots.len() as u64) >> 32) as usize;
        loop {
            match self.slots.get(place).map(|slot| slot.hash) {
                Some(found) if found == hash || found == 0 => return place,
                Some(_) => place += 1,
                None => place = 0,
            }
        }
    }

    #[cold]
    fn grow(&mut self) {
        let larger = vec![KeySlot::default(); (self.slots.len() * 2).max(32)];
        for slot in std::mem::replace(&mut self.slots, larger).into_iter().filter(|slot| slot.hash != 0) {
            let place = self.place(slot.hash);
            self.slots[place] = slot;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use partita_kernel::stable_hash;
    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn entries_survive_growth() {
        let mut table = KeyTable::default();
        // The fields of a hash are added at different times.
        let all = || (0..3u32).flat_map(|field| (0..10_000u32).map(move |key| (key, field)));
        let mut replace = |key: u32, field, value| table.update((stable_hash(&key), 0), field, |_| value);
        assert!(all().all(|(key, field)| replace(key, field, 3 * key + field) == 0));
        assert!(all().all(|(key, field)| replace(key, field, 0) == 3 * key + field));
        assert_eq!(table.len(), 30_000);
    }

    proptest! {
        #[test]
        fn it_is_a_map_for_small_and_large_values(
            writes in vec((1..4u64, 0..LANES, 0..2u32, prop_oneof![8 => 0..4u32, 2 => 252..257u32, 1 => 0..u32::MAX]), 0..200),
        ) {
            let (mut table, mut model) = (KeyTable::default(), BTreeMap::new());
            for (hash, lane, name, value) in writes {
                let before = model.insert((hash, lane, name), value).unwrap_or(0);
                prop_assert_eq!(table.update((hash, lane), name, |_| value), before);
                prop_assert_eq!(table.len(), model.len() as u64);
            }
        }
    }
}
