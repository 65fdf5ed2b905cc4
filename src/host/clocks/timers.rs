//! The timers of one node: a pending deadline per key, on one of the node's two clocks.

use std::collections::BTreeMap;

use partita_kernel::{EventId, Time};

use crate::core::Core;
use crate::event::TimerHandle;
use crate::{Clock, NodeId};

/// When a timer is due, on the clock that it runs on.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Deadline {
    /// Nanoseconds of the monotonic clock.
    Monotonic(u64),
    /// Nanoseconds of the wall clock.
    Wall(u64),
}

impl Deadline {
    /// The true time at which the clock will show the deadline, if nothing changes it.
    pub(crate) fn when(self, clock: &Clock, now: Time) -> Time {
        match self {
            Self::Monotonic(target) => clock.when_monotonic(now, target),
            Self::Wall(target) => clock.when_wall(now, target),
        }
    }
}

#[derive(Clone, Debug)]
struct TimerEntry<T> {
    key: T,
    number: u32,
    /// The record of the handler that set it.
    cause: u64,
    deadline: Deadline,
    /// When it fires, if the clock does not change.
    at: Time,
    /// The pending event; `None` once it has fired and waits for the node.
    event: Option<EventId>,
}

/// The timers of one node.
#[derive(Clone, Debug)]
pub(crate) struct Timers<T> {
    entries: Vec<Option<TimerEntry<T>>>,
    /// Slots by key. An overloaded node has a timer for each waiting request.
    by_key: BTreeMap<T, u32>,
    free: Vec<u32>,
    settings: u32,
}

impl<T> Default for Timers<T> {
    fn default() -> Self {
        Self { entries: Vec::new(), by_key: BTreeMap::new(), free: Vec::new(), settings: 0 }
    }
}

impl<T: Copy + Ord> Timers<T> {
    /// Sets a timer whose key is not pending. `cause` is the record that its event will name as its cause.
    #[inline]
    pub(crate) fn set(&mut self, core: &mut Core, node: NodeId, key: T, deadline: Deadline, cause: u64) {
        let now = core.now();
        let at = deadline.when(&core.part(node).clock, now);
        let handle = self.add(key, deadline, cause);
        let event = core.schedule_timer(node, at, handle);
        self.attach(handle, at, event);
    }

    /// Adds a timer whose key is not pending; [`Self::attach`] gives it its event.
    fn add(&mut self, key: T, deadline: Deadline, cause: u64) -> TimerHandle {
        self.settings = self.settings.wrapping_add(1);
        let entry = TimerEntry { key, number: self.settings, cause, deadline, at: Time::MAX, event: None };
        let slot = if let Some(slot) = self.free.pop() {
            self.entries[slot as usize] = Some(entry);
            slot
        } else {
            self.entries.push(Some(entry));
            u32::try_from(self.entries.len() - 1).expect("fewer timers than event slots")
        };
        self.by_key.insert(key, slot);
        TimerHandle { slot, number: self.settings }
    }

    /// Records the pending event of a timer, and its time.
    pub(crate) fn attach(&mut self, handle: TimerHandle, at: Time, event: Option<EventId>) {
        if let Some(entry) = self.entries.get_mut(handle.slot as usize).and_then(Option::as_mut) {
            entry.at = at;
            entry.event = event;
        }
    }

    /// Removes the timer with this key, and returns its pending event for the caller to cancel.
    pub(crate) fn remove(&mut self, key: T) -> Option<EventId> {
        let slot = self.by_key.remove(&key)?;
        self.free.push(slot);
        self.entries[slot as usize].take()?.event
    }

    /// Returns the key of a timer and the record of the handler that set it; `None` if it was set again or cancelled meanwhile.
    #[inline]
    pub(crate) fn get(&self, handle: TimerHandle) -> Option<(T, u64)> {
        let entry = self.entries.get(handle.slot as usize)?.as_ref()?;
        (entry.number == handle.number).then_some((entry.key, entry.cause))
    }

    /// Removes a fired timer, and returns the same as [`Self::get`].
    pub(crate) fn fire(&mut self, handle: TimerHandle) -> Option<(T, u64)> {
        let fired = self.get(handle)?;
        self.remove(fired.0);
        Some(fired)
    }

    /// Notes that a timer has fired, and waits in the node's run queue.
    pub(crate) fn waits(&mut self, handle: TimerHandle) {
        self.attach(handle, Time::MAX, None);
    }

    /// Returns the events of all pending timers, in the order of their keys.
    pub(crate) fn pending(&self) -> impl Iterator<Item = EventId> + '_ {
        self.by_key.values().filter_map(|&slot| self.entries[slot as usize].as_ref()?.event)
    }

    /// Returns the pending timers that move under this clock: handle, old event, new time.
    pub(crate) fn moved(&self, clock: &Clock, now: Time) -> Vec<(TimerHandle, EventId, Time)> {
        let moved = |&slot: &u32| {
            let entry = self.entries[slot as usize].as_ref()?;
            let at = entry.deadline.when(clock, now);
            (at != entry.at).then_some((TimerHandle { slot, number: entry.number }, entry.event?, at))
        };
        self.by_key.values().filter_map(moved).collect()
    }

    /// Removes all timers, and keeps the allocations. The numbering continues, so that old handles stay invalid.
    pub(crate) fn clear(&mut self) {
        self.entries.clear();
        self.by_key.clear();
        self.free.clear();
    }
}
