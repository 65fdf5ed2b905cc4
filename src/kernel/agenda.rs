//! The agenda of a run: every event that is still to happen, and the present instant.

use super::pending::Ladder;
use super::{EventClass, EventKey, Span, Time};

/// The agenda does not compact up to this many tombstones.
const COMPACTION_FLOOR: usize = 64;

/// Names a scheduled event until it happens or is cancelled; afterwards it names nothing, even when its slot is
/// used again. An id from before a [`reset`](Agenda::reset) is void and must not be used.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct EventId {
    slot: u32,
    generation: u32,
}

/// Why an event could not be scheduled.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum Full {
    /// The run has scheduled 2^36 events in order of arrival.
    #[error("the run has scheduled 2^36 events, the most that it can order")]
    SequenceExhausted,
    /// 2^24 events are pending.
    #[error("2^24 events are pending, the most that a run can hold")]
    SlotsExhausted,
    /// The event was to happen before the present instant.
    #[error("an event was scheduled before the present instant")]
    InThePast,
}

/// Events of type `E` in a slab, their keys in a priority queue, and the present instant.
///
/// Cancelling drops the event at once and leaves its key as a tombstone, which is skipped when its time comes; until then its slot
/// is not reused. When tombstones outnumber live events, they are all removed.
#[derive(Clone, Debug)]
pub struct Agenda<E> {
    now: Time,
    sequence: u64,
    entries: Vec<EventSlot<E>>,
    /// The head of the list of slots without a key, the last one freed first. It ends with the number of all slots.
    free: u32,
    tombstones: usize,
    pending: Ladder,
}

/// One slot. It has no event while it is free or a tombstone.
#[derive(Clone, Debug)]
struct EventSlot<E> {
    generation: u32,
    /// The next free slot, while this one is free.
    next_free: u32,
    event: Option<E>,
}

impl<E> Default for Agenda<E> {
    fn default() -> Self {
        Self { now: Time::ZERO, sequence: 0, entries: Vec::new(), free: 0, tombstones: 0, pending: Ladder::default() }
    }
}

impl<E> Agenda<E> {
    /// The next events, as far as they are sorted already. Earlier ones may still be scheduled.
    #[inline]
    pub fn sorted(&self) -> impl ExactSizeIterator<Item = Option<&E>> {
        self.pending.sorted().iter().map(|key| self.entries[key.slot() as usize].event.as_ref())
    }

    /// The present instant: the time of the event popped last.
    #[inline]
    pub fn now(&self) -> Time {
        self.now
    }

    /// How many events are still to happen.
    #[inline]
    pub fn len(&self) -> usize {
        self.pending.len() - self.tombstones
    }

    /// Whether nothing is still to happen.
    #[inline]
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Schedules an event after all that are already scheduled at the same instant in the same class.
    ///
    /// # Errors
    /// If `at` has passed, or the agenda is full; the event is dropped.
    #[inline(always)]
    pub fn schedule(&mut self, at: Time, class: EventClass, event: E) -> Result<EventId, Full> {
        let sequence = self.sequence;
        if sequence > EventKey::MAX_SEQUENCE {
            return Err(Full::SequenceExhausted);
        }
        let id = self.insert(at, class, sequence, event)?;
        self.sequence = sequence + 1;
        Ok(id)
    }

    /// Schedules an event that is ordered by the low 36 bits of `tie`, usually random, among those with the same instant and class.
    /// Equal ties are ordered by slot. Do not mix with [`schedule`](Self::schedule) within one class.
    ///
    /// # Errors
    /// If `at` has passed, or the agenda is full; the event is dropped.
    #[inline(always)]
    pub fn schedule_with_tie(&mut self, at: Time, class: EventClass, tie: u64, event: E) -> Result<EventId, Full> {
        self.insert(at, class, tie & EventKey::MAX_SEQUENCE, event)
    }

    /// Always inlined, so that an event is built in its slot: the copy of one just built would wait for its stores.
    #[inline(always)]
    fn insert(&mut self, at: Time, class: EventClass, sequence: u64, event: E) -> Result<EventId, Full> {
        if at < self.now {
            return Err(Full::InThePast);
        }
        let slot = self.free;
        let key = EventKey::new(at, class, sequence, slot).ok_or(Full::SlotsExhausted)?;
        if slot as usize >= self.entries.len() {
            self.add_slot();
        }
        let entry = &mut self.entries[slot as usize];
        self.free = entry.next_free;
        entry.event = Some(event);
        let id = EventId { slot, generation: entry.generation };
        self.pending.push(key);
        Ok(id)
    }

    #[cold]
    fn add_slot(&mut self) {
        self.entries.push(EventSlot { generation: 0, next_free: self.free + 1, event: None });
    }

    /// Moves the present instant to the next event. The caller has to take it out of its slot, which saves copies that stall the processor.
    #[inline(always)]
    pub fn pop_in_place(&mut self) -> Option<(EventClass, &mut Option<E>)> {
        while !self.is_empty() {
            let key = self.pending.pop()?;
            self.release(key.slot());
            if self.entries[key.slot() as usize].event.is_some() {
                self.now = key.time();
                return Some((key.class(), &mut self.entries[key.slot() as usize].event));
            }
            self.tombstones -= 1;
        }
        None
    }

    /// When the next event happens; the present instant stays.
    #[inline]
    pub fn peek_time(&mut self) -> Option<Time> {
        while !self.is_empty() {
            let key = self.pending.peek()?;
            if self.entries[key.slot() as usize].event.is_some() {
                return Some(key.time());
            }
            self.pending.pop();
            self.release(key.slot());
            self.tombstones -= 1;
        }
        None
    }

    /// Frees the slot of a key that has left the queue.
    #[inline]
    fn release(&mut self, slot: u32) {
        let entry = &mut self.entries[slot as usize];
        // A slot whose generation would overflow stays unused, because an old id must never name a new event.
        if let Some(generation) = entry.generation.checked_add(1) {
            entry.generation = generation;
            entry.next_free = std::mem::replace(&mut self.free, slot);
        }
    }

    /// Takes an event back before it happens; `None` if it has happened or was cancelled already.
    #[inline]
    pub fn cancel(&mut self, id: EventId) -> Option<E> {
        let entry = self.entries.get_mut(id.slot as usize)?;
        if entry.generation != id.generation {
            return None;
        }
        let event = entry.event.take()?;
        self.tombstones += 1;
        if self.tombstones > COMPACTION_FLOOR && self.tombstones > self.len() {
            self.compact();
        }
        Some(event)
    }

    /// Removes the tombstones from the queue and frees their slots.
    #[cold]
    fn compact(&mut self) {
        let mut dead = Vec::with_capacity(self.tombstones);
        let entries = &self.entries;
        self.pending.retain(|key| {
            let living = entries[key.slot() as usize].event.is_some();
            if !living {
                dead.push(key.slot());
            }
            living
        });
        // The order in which slots are reused may break ties, so it must not depend on the implementation of the queue.
        dead.sort_unstable_by(|a, b| b.cmp(a));
        for slot in dead {
            self.release(slot);
        }
        self.tombstones = 0;
    }

    /// The events that are still to happen, in the order of their slots, which is not that of their times.
    pub fn iter(&self) -> impl Iterator<Item = (EventId, &E)> {
        self.entries.iter().zip(0..).filter_map(|(entry, slot)| {
            let id = EventId { slot, generation: entry.generation };
            entry.event.as_ref().map(|event| (id, event))
        })
    }

    /// Calls `see` for every pending event, with its time and class, in no particular order. Takes linear time.
    pub fn look_through(&mut self, mut see: impl FnMut(EventId, Time, EventClass, &E)) {
        let entries = &self.entries;
        self.pending.retain(|key| {
            let EventSlot { generation, event, .. } = &entries[key.slot() as usize];
            if let Some(event) = event {
                see(EventId { slot: key.slot(), generation: *generation }, key.time(), key.class(), event);
            }
            true
        });
    }

    /// Returns the next event with its time and class, without removing it.
    pub fn peek(&mut self) -> Option<(Time, EventClass, &E)> {
        self.peek_time()?;
        let key = self.pending.peek()?;
        let event = self.entries[key.slot() as usize].event.as_ref()?;
        Some((key.time(), key.class(), event))
    }

    /// Postpones the next event, if there is one. It keeps its sequence number, so at its new instant it precedes events that were
    /// scheduled after it.
    pub fn postpone_next(&mut self, by: Span) {
        if self.peek_time().is_none() {
            return;
        }
        if let Some(key) = self.pending.pop() {
            let later = EventKey::new(key.time() + by, key.class(), key.sequence(), key.slot());
            // Sequence and slot have fitted before.
            self.pending.push(later.unwrap_or(key));
        }
    }

    /// Drops every event and returns to time zero. From here on the agenda behaves as a new one, down to the slots
    /// it hands out, but keeps its memory.
    pub fn reset(&mut self) {
        self.now = Time::ZERO;
        self.sequence = 0;
        self.entries.clear();
        self.free = 0;
        self.tombstones = 0;
        self.pending.clear();
    }
}

#[cfg(test)]
mod tests;
