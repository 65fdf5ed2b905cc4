//! The delivery order of messages.

use std::collections::{BTreeMap, BTreeSet};

use partita_host::Key;

use super::QueueOrder;

/// Tracks which messages can be delivered. Messages that must stay in order form a line, and only the first of a line can be
/// delivered.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Lines {
    order: QueueOrder,
    /// The messages of each line; empty if the queue is unordered.
    lines: BTreeMap<Option<Key>, BTreeSet<u64>>,
    /// The messages that can be delivered now.
    ready: BTreeSet<u64>,
}

impl Lines {
    pub(super) const fn new(order: QueueOrder) -> Self {
        Self { order, lines: BTreeMap::new(), ready: BTreeSet::new() }
    }

    /// Returns the line for a message with this key. In a FIFO queue all messages share the line `None`.
    fn line(&self, key: Option<Key>) -> Option<Key> {
        key.filter(|_| self.order == QueueOrder::ByKey)
    }

    /// Adds a message, which is newer than all others.
    pub(super) fn add(&mut self, number: u64, key: Option<Key>) {
        if self.order == QueueOrder::None {
            self.ready.insert(number);
            return;
        }
        let line = self.line(key);
        let line = self.lines.entry(line).or_default();
        line.insert(number);
        if line.first() == Some(&number) {
            self.ready.insert(number);
        }
    }

    /// Takes the oldest deliverable message.
    pub(super) fn take(&mut self) -> Option<u64> {
        self.ready.pop_first()
    }

    /// Returns the number of deliverable messages.
    pub(super) fn ready(&self) -> usize {
        self.ready.len()
    }

    /// Takes this message, so that it is no longer deliverable.
    pub(super) fn take_this(&mut self, number: u64) {
        self.ready.remove(&number);
    }

    /// Makes a message that was taken deliverable again.
    pub(super) fn put_back(&mut self, number: u64) {
        self.ready.insert(number);
    }

    /// Removes a finished message, and makes the next one in its line deliverable.
    pub(super) fn remove(&mut self, number: u64, key: Option<Key>) {
        self.ready.remove(&number);
        let line = self.line(key);
        let Some(messages) = self.lines.get_mut(&line) else { return };
        let was_first = messages.first() == Some(&number);
        messages.remove(&number);
        match messages.first() {
            Some(&next) if was_first => drop(self.ready.insert(next)),
            Some(_) => {}
            None => drop(self.lines.remove(&line)),
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        /// The next message is the oldest one that is not in flight and is the first of its line.
        #[test]
        fn the_next_message_is_that_of_the_definition(
            order in prop_oneof![Just(QueueOrder::None), Just(QueueOrder::ByKey), Just(QueueOrder::Fifo)],
            steps in prop::collection::vec((0u8..4, 0u64..3), 1..60),
        ) {
            let mut lines = Lines::new(order);
            // Each message's number and key, and whether it is in flight.
            let mut all: Vec<(u64, Key, bool)> = Vec::new();
            for (step, (what, key)) in (1u64..).zip(steps) {
                match (what, all.iter().position(|(.., is_away)| *is_away)) {
                    (0 | 1, _) => {
                        lines.add(step, Some(Key(key)));
                        all.push((step, Key(key), false));
                    }
                    (2, _) => {
                        let is_behind = |place: usize| {
                            let (_, key, _) = all[place];
                            all[..place].iter().any(|(_, other, _)| match order {
                                QueueOrder::None => false,
                                QueueOrder::ByKey => *other == key,
                                QueueOrder::Fifo => true,
                            })
                        };
                        let next = (0..all.len()).find(|&place| !all[place].2 && !is_behind(place));
                        prop_assert_eq!(lines.take(), next.map(|place| all[place].0));
                        next.into_iter().for_each(|place| all[place].2 = true);
                    }
                    (_, Some(away)) if key == 0 => {
                        lines.put_back(all[away].0);
                        all[away].2 = false;
                    }
                    (_, Some(away)) => {
                        let (number, key, _) = all.remove(away);
                        lines.remove(number, Some(key));
                    }
                    _ => {}
                }
            }
        }
    }
}
