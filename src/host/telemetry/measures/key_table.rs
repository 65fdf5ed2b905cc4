//! A compact table for what the host must remember of every request until the end of a run.

/// A map from hashes to 32 bits, without removal. An entry takes about 18 bytes, a third of what it takes in a `Table`.
///
/// It uses linear probing in shards that grow separately, so that growth never holds two copies of the whole table.
#[derive(Clone, Debug, Default)]
pub(crate) struct KeyTable {
    shards: Vec<KeyShard>,
    len: u64,
}

/// Slots of the two halves of a hash and a value. A hash of zero marks a vacant slot.
#[derive(Clone, Debug, Default)]
struct KeyShard {
    slots: Vec<[u32; 3]>,
    len: usize,
}

const SHARDS: usize = 16;

impl KeyTable {
    /// The value of a hash; zero if it is new.
    pub(crate) fn entry(&mut self, hash: u64) -> &mut u32 {
        if self.shards.is_empty() {
            self.shards.resize_with(SHARDS, KeyShard::default);
        }
        let (low, high) = (hash.max(1) as u32, (hash >> 32) as u32);
        let shard = &mut self.shards[low as usize % SHARDS];
        if shard.len * 5 >= shard.slots.len() * 4 {
            shard.grow();
        }
        let place = shard.place(low, high);
        let slot = &mut shard.slots[place];
        if slot[..2] == [0, 0] {
            *slot = [low, high, 0];
            shard.len += 1;
            self.len += 1;
        }
        &mut slot[2]
    }

    pub(crate) const fn len(&self) -> u64 {
        self.len
    }

    pub(crate) fn clear(&mut self) {
        *self = Self::default();
    }
}

impl KeyShard {
    /// The slot of a hash, or the vacant one that it would get.
    fn place(&self, low: u32, high: u32) -> usize {
        let mut place = ((u64::from(high) * self.slots.len() as u64) >> 32) as usize;
        while self.slots[place][..2] != [low, high] && self.slots[place][..2] != [0, 0] {
            place = if place + 1 == self.slots.len() { 0 } else { place + 1 };
        }
        place
    }

    fn grow(&mut self) {
        let larger = vec![[0; 3]; (self.slots.len() * 3 / 2).max(32)];
        for slot in std::mem::replace(&mut self.slots, larger).into_iter().filter(|slot| slot[..2] != [0, 0]) {
            let place = self.place(slot[0], slot[1]);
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
        (0..10_000u32).for_each(|key| *table.entry(stable_hash(&key)) += key);
        assert!((0..10_000u32).all(|key| *table.entry(stable_hash(&key)) == key));
        assert_eq!(table.len(), 10_000);
    }
}
