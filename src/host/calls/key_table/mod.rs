//! The host's data about each operation at each service. It is kept for as long as the key of the operation can return.

mod archive;
mod generations;
mod slots;

use partita_kernel::Table;

use archive::KeyArchive;
use generations::Generations;
pub(crate) use slots::LANES;
use slots::{KeyField, KeySlot, KeySlots, NO_FIELD, list, push};

/// A map from a key and a field to a number below `u32::MAX`.
///
/// A key is a hash and a lane. The operations of a session have consecutive numbers, so [`LANES`] of them share a hash. Calls between
/// services have a session each, and gain nothing from that.
///
/// The recent hashes are in a table that fits into the processor's cache. When it is full, it drops the hashes of
/// [expired generations](Generations). If too many remain, they move to an archive, and each comes back when it is next used.
#[derive(Clone, Debug, Default)]
pub(crate) struct KeyTable {
    recent: KeySlots,
    /// The fields of the recent hashes. A cell is zero if its lane is unused, and otherwise its value plus one. If the first cell of a
    /// field is [`WIDE`], the last four are an index of `wide_cells` instead.
    fields: Vec<KeyField>,
    /// The archives, the oldest first. Each expires as a whole.
    archives: Vec<KeyArchive>,
    /// The cells of the fields whose values have outgrown a byte.
    wide_cells: Vec<[u32; LANES]>,
    generations: Generations,
    /// The counts of the draws that belong to no operation. They never expire.
    pub(crate) unkeyed_draws: Table<u64, u32>,
}

const WIDE: u8 = u8::MAX;

/// The largest number of recent hashes.
const MOST_RECENT: usize = 1 << 13;

impl KeyTable {
    /// Changes the value of a key's field, and returns its earlier value. A new field has the value zero.
    #[inline]
    pub(crate) fn update(&mut self, (hash, lane): (u64, usize), name: u32, change: impl FnOnce(u32) -> u32) -> u32 {
        let (field, last_use) = self.field(hash.max(1), name);
        let cells = &mut self.fields[field].cells;
        let wide_index = |cells: &[u8; LANES]| u32::from_le_bytes([cells[4], cells[5], cells[6], cells[7]]) as usize;
        let cell = if cells[0] == WIDE { self.wide_cells[wide_index(cells)][lane] } else { cells[lane].into() };
        debug_assert!(cell == 0 || !self.generations.has_expired(last_use), "an expired key has returned");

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

    /// The number of archived hashes. The memory follows that number, because an archive shares their fields.
    pub(crate) fn archived(&self) -> u64 {
        self.archives.iter().map(KeyArchive::len).sum()
    }

    pub(crate) fn clear(&mut self) {
        *self = Self::default();
    }

    /// Returns the index of a field of a hash, and the generation in which the hash was last used. The hash and the field are added if
    /// they are new.
    #[inline]
    fn field(&mut self, hash: u64, name: u32) -> (usize, u32) {
        let place = self.recent.find(hash).unwrap_or_else(|_| self.add_recent(hash));
        let slot = &mut self.recent.all[place];
        let last_use = std::mem::replace(&mut slot.generation, self.generations.current());

        let mut index = slot.first_field as usize;
        while let Some(field) = self.fields.get(index) {
            if field.name == name {
                return (index, last_use);
            }
            index = field.next as usize;
        }
        slot.first_field = push(&mut self.fields, KeyField { name, next: slot.first_field, cells: [0; LANES] });
        (slot.first_field as usize, last_use)
    }

    /// Adds a hash to the recent ones, with the fields that the newest archive has for it. Returns its place.
    #[inline(never)]
    fn add_recent(&mut self, hash: u64) -> usize {
        if self.recent.len == MOST_RECENT {
            self.drop_expired();
            if self.recent.len > MOST_RECENT / 2 {
                self.archive_recent();
            }
        } else if self.recent.len * 2 >= self.recent.all.len() {
            self.recent.resize((self.recent.all.len() * 4).max(64));
        }
        self.generations.count_new_hash();

        let archived = self.archives.iter().rev().find_map(|archive| archive.get(hash));
        let first_field = archived.map_or(NO_FIELD, |fields| copy_list(fields, &mut self.fields));
        self.recent.insert(KeySlot { hash, first_field, generation: self.generations.current() })
    }

    #[cold]
    fn drop_expired(&mut self) {
        let generations = &self.generations;
        if !generations.has_expired(0) {
            return;
        }
        self.archives.retain(|archive| !generations.has_expired(archive.last_generation));

        let old_fields = std::mem::replace(&mut self.fields, Vec::with_capacity(2 * MOST_RECENT));
        let mut kept = Vec::new();
        for slot in self.recent.all.iter().filter(|slot| slot.hash != 0 && !generations.has_expired(slot.generation))
        {
            let first_field = copy_list(list(&old_fields, slot.first_field), &mut self.fields);
            kept.push(KeySlot { first_field, ..*slot });
        }

        self.recent.clear();
        for slot in kept {
            self.recent.insert(slot);
        }
    }

    #[cold]
    fn archive_recent(&mut self) {
        // An archive that went on growing would never expire.
        let generation = self.generations.current();
        if self.archives.last().is_none_or(|newest| self.generations.has_expired(newest.first_generation)) {
            self.archives.push(KeyArchive::new(generation));
        }

        let archive = self.archives.last_mut().expect("there is one by now");
        archive.last_generation = generation;
        for slot in self.recent.all.iter().filter(|slot| slot.hash != 0) {
            archive.insert(slot.hash, list(&self.fields, slot.first_field));
        }
        self.recent.clear();
        self.fields.clear();
    }
}

/// Appends a list of fields to an array, and returns the index of its first field.
fn copy_list<'f>(list: impl Iterator<Item = &'f KeyField>, fields: &mut Vec<KeyField>) -> u32 {
    list.fold(NO_FIELD, |next, field| push(fields, KeyField { next, ..*field }))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use partita_kernel::stable_hash;
    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn entries_survive_growth_and_the_archive() {
        let mut table = KeyTable::default();
        // The fields of a hash are added at different times.
        let all = || (0..3u32).flat_map(|field| (0..10_000u32).map(move |key| (key, field)));
        let mut replace = |key: u32, field, value| table.update((stable_hash(&key), 0), field, |_| value);
        assert!(all().all(|(key, field)| replace(key, field, 3 * key + field) == 0));
        assert!(all().all(|(key, field)| replace(key, field, 0) == 3 * key + field));
        assert_eq!(table.archived(), 10_000);
    }

    /// Each key is used a second time `delay` keys later, and is held until then.
    #[test]
    fn held_keys_survive_and_the_others_take_no_memory() {
        for delay in [10, 20_000] {
            let mut table = KeyTable::default();
            for number in 0..400_000_u64 {
                assert_eq!(table.update((stable_hash(&number), 0), 0, |_| 7), 0);
                if let Some(earlier) = number.checked_sub(delay) {
                    assert_eq!(table.update((stable_hash(&earlier), 0), 0, |_| 8), 7);
                }

                if number % 5_000 == 0 {
                    let held = (number + 1).saturating_sub(delay)..=number;
                    let keys = held.map(|number| crate::IdempotencyKey { session: 1, number }).collect();
                    table.generations.advance(keys, 0);
                }
            }

            // A generation lasts as long as a key is held. An archive is filled for two of them, and kept for two more.
            assert!(table.archived() <= 8 * (delay + 5_000), "{delay}: {}", table.archived());
        }
    }

    proptest! {
        #[test]
        fn it_is_a_map_for_small_and_large_values(
            writes in vec((1..4u64, 0..LANES, 0..2u32, prop_oneof![8 => 0..4u32, 2 => 252..257u32, 1 => 0..u32::MAX]), 0..200),
            archive_every in 1..100usize,
        ) {
            let (mut table, mut model) = (KeyTable::default(), BTreeMap::new());
            for (step, (hash, lane, name, value)) in writes.into_iter().enumerate() {
                if step % archive_every == 0 {
                    table.archive_recent();
                }
                let before = model.insert((hash, lane, name), value).unwrap_or(0);
                prop_assert_eq!(table.update((hash, lane), name, |_| value), before);
            }
        }
    }
}
