//! A list of changes that reach the disk in their order.

use std::collections::VecDeque;

#[derive(Debug)]
pub struct PendingChange<T> {
    /// Its place among all changes of the machine.
    pub order: u64,
    /// The monotonic time from which it survives. It never decreases along a list.
    durable_at: u64,
    pub change: T,
}

#[derive(Debug)]
pub struct Pending<T>(VecDeque<PendingChange<T>>);

impl<T> Default for Pending<T> {
    fn default() -> Self {
        Self(VecDeque::new())
    }
}

impl<T> Pending<T> {
    pub fn push(&mut self, order: u64, durable_at: u64, change: T) {
        assert!(self.0.back().is_none_or(|last| last.order < order && last.durable_at <= durable_at));
        self.0.push_back(PendingChange { order, durable_at, change });
    }

    pub fn iter(&self) -> impl ExactSizeIterator<Item = &PendingChange<T>> {
        self.0.iter()
    }

    /// Makes the changes up to a place in the order survive from a time on.
    pub fn sync(&mut self, last_order: u64, finished_at: u64) {
        let count = self.0.partition_point(|it| it.order <= last_order);
        for pending in self.0.range_mut(..count).rev().take_while(|it| it.durable_at > finished_at) {
            pending.durable_at = finished_at;
        }
    }

    pub fn next_durable_at(&self) -> Option<u64> {
        self.0.front().map(|first| first.durable_at)
    }

    pub fn pop_durable(&mut self, now: u64) -> Option<PendingChange<T>> {
        if self.next_durable_at()? <= now { self.0.pop_front() } else { None }
    }

    pub fn take_all(&mut self) -> Vec<PendingChange<T>> {
        std::mem::take(&mut self.0).into()
    }
}
