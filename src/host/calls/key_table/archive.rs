//! The keys that have not been used for a while, stored compactly.

use partita_kernel::stable_hash;

use super::slots::{KeyField, KeySlot, KeySlots, NO_FIELD, list, push};

/// A map from a hash to a list of fields.
///
/// Most operations at a service end with the same data, so equal lists are stored once (hash consing). A hash then needs only its
/// slot, about 20 bytes.
#[derive(Clone, Debug)]
pub(super) struct KeyArchive {
    /// They grow separately, so that growth never holds two copies of all slots.
    shards: Vec<KeySlots<()>>,
    fields: Vec<KeyField>,
    /// A direct-mapped cache of indices into `fields`, by the hash of the field. A miss only stores a field a second time.
    known_fields: Vec<u32>,
    /// The generations in which it has got its first and its last hash.
    pub(super) first_generation: u32,
    pub(super) last_generation: u32,
}

const SHARDS: usize = 64;
const KNOWN_FIELDS: usize = 1 << 12;

impl KeyArchive {
    pub(super) fn new(generation: u32) -> Self {
        Self {
            shards: vec![KeySlots::default(); SHARDS],
            fields: Vec::new(),
            known_fields: vec![NO_FIELD; KNOWN_FIELDS],
            first_generation: generation,
            last_generation: generation,
        }
    }

    pub(super) fn len(&self) -> u64 {
        self.shards.iter().map(|shard| shard.len as u64).sum()
    }

    /// Returns the fields of a hash, if it is known.
    pub(super) fn get(&self, hash: u64) -> Option<impl Iterator<Item = &KeyField>> {
        let shard = &self.shards[hash as usize % SHARDS];
        Some(list(&self.fields, shard.all[shard.find(hash).ok()?].first_field))
    }

    /// Sets the fields of a hash.
    pub(super) fn insert<'f>(&mut self, hash: u64, fields: impl Iterator<Item = &'f KeyField>) {
        let first_field = fields.fold(NO_FIELD, |next, &field| self.intern(KeyField { next, ..field }));
        let shard = &mut self.shards[hash as usize % SHARDS];
        if shard.len * 4 >= shard.all.len() * 3 {
            shard.resize((shard.all.len() * 3 / 2).max(128));
        }
        shard.insert(KeySlot { hash, first_field, generation: () });
    }

    /// Returns the index of a field that is equal to this one.
    fn intern(&mut self, field: KeyField) -> u32 {
        let hash = stable_hash(&(field.name, field.next, u64::from_le_bytes(field.cells)));
        let known = &mut self.known_fields[hash as usize % KNOWN_FIELDS];
        if self.fields.get(*known as usize) != Some(&field) {
            *known = push(&mut self.fields, field);
        }
        *known
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_lists_are_stored_once() {
        let mut archive = KeyArchive::new(0);
        let field = |name| KeyField { name, next: NO_FIELD, cells: [name as u8; 8] };
        for key in 0..1_000u32 {
            archive.insert(stable_hash(&key), [field(1), field(2 + key % 2)].iter());
        }
        assert_eq!(archive.fields.len(), 3);
        let names = |key: u32| {
            archive.get(stable_hash(&key)).into_iter().flatten().map(|field| field.name).collect::<Vec<_>>()
        };
        assert_eq!([names(998), names(999), names(1_000)], [vec![2, 1], vec![3, 1], vec![]]);
    }
}
