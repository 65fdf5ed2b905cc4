//! The host's data about each operation at each service. It is kept until the end of the run, since an operation can be retried at
//! any time.

/// A map from a hash and a field to 32 bits, without removal. A hash takes about 22 bytes, and each of its fields 12.
///
/// In a long run, the first access to a hash misses the cache. Its fields are a linked list in an array that only grows at its end, so
/// that further accesses do not. The hashes are in shards that grow separately, so that growth never holds two copies of all of them.
#[derive(Clone, Debug, Default)]
pub(crate) struct KeyTable {
    shards: Vec<KeyShard>,
    fields: Vec<KeyField>,
}

#[derive(Clone, Copy, Debug)]
struct KeyField {
    name: u32,
    value: u32,
    /// The index of the next field of the same hash.
    next: u32,
}

/// The end of a list of fields.
const NO_FIELD: u32 = u32::MAX;

/// A hash table with linear probing.
#[derive(Clone, Debug, Default)]
struct KeyShard {
    slots: Vec<KeySlot>,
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
    /// The value of a field of a hash; zero if it is new.
    pub(crate) fn entry(&mut self, hash: u64, name: u32) -> &mut u32 {
        if self.shards.is_empty() {
            self.shards.resize_with(SHARDS, KeyShard::default);
        }
        let first = self.shards[hash as usize % SHARDS].first_field(hash.max(1));
        let mut index = *first as usize;
        while let Some(field) = self.fields.get(index).filter(|field| field.name != name) {
            index = field.next as usize;
        }
        if index == NO_FIELD as usize {
            index = self.fields.len();
            let number = u32::try_from(index).expect("the memory limit ends a run earlier");
            self.fields.push(KeyField { name, value: 0, next: std::mem::replace(first, number) });
        }
        &mut self.fields[index].value
    }

    /// The number of all fields.
    pub(crate) const fn len(&self) -> u64 {
        self.fields.len() as u64
    }

    pub(crate) fn clear(&mut self) {
        *self = Self::default();
    }
}

impl KeyShard {
    /// The head of the list of a hash, which is added if it is new.
    #[inline]
    fn first_field(&mut self, hash: u64) -> &mut u32 {
        if self.len * 4 >= self.slots.len() * 3 {
            self.grow();
        }
        let place = self.place(hash);
        let slot = &mut self.slots[place];
        if slot.hash == 0 {
            *slot = KeySlot { hash, first_field: NO_FIELD };
            self.len += 1;
        }
        &mut slot.first_field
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
    use partita_kernel::stable_hash;

    use super::*;

    #[test]
    fn entries_survive_growth() {
        let mut table = KeyTable::default();
        // The fields of a hash are added at different times.
        let all = || (0..3u32).flat_map(|field| (0..10_000u32).map(move |key| (key, field)));
        all().for_each(|(key, field)| *table.entry(stable_hash(&key), field) += 3 * key + field);
        assert!(all().all(|(key, field)| *table.entry(stable_hash(&key), field) == 3 * key + field));
        assert_eq!(table.len(), 30_000);
    }
}
