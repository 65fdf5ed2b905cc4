//! The parts of which the key table and its archive are both made: a table of hashes, and a list of fields for each hash.

/// The number of keys that can share a hash.
pub(crate) const LANES: usize = 8;

/// A node in a linked list of fields.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct KeyField {
    pub(super) name: u32,
    /// The index of the next field in the same array.
    pub(super) next: u32,
    /// A cell for each lane.
    pub(super) cells: [u8; LANES],
}

/// The end of a list of fields.
pub(super) const NO_FIELD: u32 = u32::MAX;

/// Returns the fields of the list that begins at an index.
pub(super) fn list(fields: &[KeyField], first: u32) -> impl Iterator<Item = &KeyField> {
    std::iter::successors(fields.get(first as usize), |field| fields.get(field.next as usize))
}

/// Appends a field to an array, and returns its index.
pub(super) fn push(fields: &mut Vec<KeyField>, field: KeyField) -> u32 {
    fields.push(field);
    u32::try_from(fields.len() - 1).expect("the memory limit ends a run earlier")
}

/// A hash of zero marks a vacant slot.
#[derive(Clone, Copy, Debug, Default)]
#[repr(C, packed(4))]
pub(super) struct KeySlot<G: Copy = u32> {
    pub(super) hash: u64,
    pub(super) first_field: u32,
    /// The generation in which the hash was last used. An archive saves these bytes.
    pub(super) generation: G,
}

/// A hash table with linear probing. Its owner has to [`resize`](Self::resize) it so that a slot is always vacant.
#[derive(Clone, Debug, Default)]
pub(super) struct KeySlots<G: Copy = u32> {
    pub(super) all: Vec<KeySlot<G>>,
    /// The number of slots that are used.
    pub(super) len: usize,
}

impl<G: Copy + Default> KeySlots<G> {
    /// Returns the place of a hash as `Ok`, or else the vacant place that it would get.
    #[inline]
    pub(super) fn find(&self, hash: u64) -> Result<usize, usize> {
        let mut place = (((hash >> 32) * self.all.len() as u64) >> 32) as usize;
        loop {
            match self.all.get(place).map(|slot| slot.hash) {
                Some(found) if found == hash => return Ok(place),
                Some(0) => return Err(place),
                Some(_) => place += 1,
                None if place == 0 => return Err(0),
                None => place = 0,
            }
        }
    }

    /// Sets the list of a hash, and returns its place.
    #[inline]
    pub(super) fn insert(&mut self, slot: KeySlot<G>) -> usize {
        let found = self.find(slot.hash);
        self.len += usize::from(found.is_err());
        let (Ok(place) | Err(place)) = found;
        self.all[place] = slot;
        place
    }

    /// Removes all entries, and keeps the slots.
    pub(super) fn clear(&mut self) {
        self.all.fill(KeySlot::default());
        self.len = 0;
    }

    /// Changes the number of slots, and keeps the entries.
    #[cold]
    pub(super) fn resize(&mut self, slots: usize) {
        let old = std::mem::replace(self, Self { all: vec![KeySlot::default(); slots], len: 0 });
        for slot in old.all.into_iter().filter(|slot| slot.hash != 0) {
            self.insert(slot);
        }
    }
}
