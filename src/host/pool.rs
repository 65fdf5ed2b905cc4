//! A pool of values in flight: each has exactly one owner, the packet that carries its slot.

use std::mem::replace;

/// Stores values in reusable slots. The slot that was freed last is reused first, so a reply gets the memory of its request.
#[derive(Clone, Debug)]
pub(crate) struct Pool<T> {
    slots: Vec<PoolSlot<T>>,
    /// The head of the list of free slots, which ends with the number of all slots.
    free: usize,
    len: usize,
}

#[derive(Clone, Debug)]
enum PoolSlot<T> {
    Used(T),
    /// A free slot. `next` is a whole word, because next to a half word, values are copied in pieces that stall the processor.
    Free {
        next: usize,
    },
}

impl<T> Default for Pool<T> {
    fn default() -> Self {
        Self { slots: Vec::new(), free: 0, len: 0 }
    }
}

impl<T> Pool<T> {
    /// Stores a value, and returns its slot.
    #[inline(always)]
    pub(crate) fn put(&mut self, value: T) -> u32 {
        let slot = self.free;
        if slot >= self.slots.len() {
            self.add_slot();
        }
        let place = &mut self.slots[slot];
        let PoolSlot::Free { next } = *place else { misused() };
        *place = PoolSlot::Used(value);
        self.free = next;
        self.len += 1;
        slot as u32
    }

    /// The number of values.
    pub(crate) const fn len(&self) -> usize {
        self.len
    }

    /// The largest number of values that it has had at once.
    pub(crate) const fn capacity(&self) -> usize {
        self.slots.len()
    }

    #[cold]
    fn add_slot(&mut self) {
        assert!(self.free < u32::MAX as usize, "fewer values on their way than event slots");
        self.slots.push(PoolSlot::Free { next: self.free + 1 });
    }

    /// Takes the value out of a slot, which may then be used again.
    #[inline(always)]
    pub(crate) fn take(&mut self, slot: u32) -> T {
        let next = replace(&mut self.free, slot as usize);
        let PoolSlot::Used(value) = replace(&mut self.slots[slot as usize], PoolSlot::Free { next }) else {
            misused()
        };
        self.len -= 1;
        value
    }

    /// Whether there is a value in a slot.
    #[inline]
    pub(crate) fn holds(&self, slot: u32) -> bool {
        matches!(self.slots[slot as usize], PoolSlot::Used(_))
    }

    /// The value in a slot.
    #[inline]
    pub(crate) fn get(&self, slot: u32) -> &T {
        let PoolSlot::Used(value) = &self.slots[slot as usize] else { misused() };
        value
    }

    /// The value in a slot, to change it.
    pub(crate) fn get_mut(&mut self, slot: u32) -> &mut T {
        let PoolSlot::Used(value) = &mut self.slots[slot as usize] else { misused() };
        value
    }

    /// Returns all stored values, each with its slot.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (u32, &T)> {
        let slots = (0..).zip(&self.slots);
        slots.filter_map(
            |(slot, content)| if let PoolSlot::Used(value) = content { Some((slot, value)) } else { None },
        )
    }

    /// Drops everything and keeps the memory.
    pub(crate) fn clear(&mut self) {
        self.slots.clear();
        self.free = 0;
        self.len = 0;
    }
}

#[cold]
fn misused() -> ! {
    panic!("a slot has one owner")
}
