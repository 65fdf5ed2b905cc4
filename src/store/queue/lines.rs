//! The delivery order of messages.

use std::collections::{BTreeMap, BTreeSet};

use partita_host::Key;

use super::QueueOrder;

/// The messages that no worker has, and which of them can go. Messages in one line go one after the other: the next one when the one
/// before is done.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Lines {
    order: QueueOrder,
    /// All messages in lines; none if there is no order.
    lines: BTreeMap<Option<Key>, BTreeSet<u64>>,
    /// Those that can be given out.
    ready: BTreeSet<u64>,
}

impl Lines {
    pub(super) const fn new(order: QueueOrder) -> Self {
        Self { order, lines: BTreeMap::new(), ready: BTreeSet::new() }
    }

    /// The line of a message about this object.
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

    /// The oldest message that can go, which is away then.
    pub(super) fn take(&mut self) -> Option<u64> {
        self.ready.pop_first()
    }

    /// How many messages can go.
    pub(super) fn ready(&self) -> usize {
        self.ready.len()
    }

    /// This message is away.
    pub(super) fn take_this(&mut self, number: u64) {
        self.ready.remove(&number);
    }

    /// A message that was away is there again.
    pub(super) fn put_back(&mut self, number: u64) {
        self.ready.insert(number);
    }

    /// A message is done: the next one in its line can go.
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
        /// The next message is the oldest that is there and has none before it in its line.
        #[test]
        fn the_next_message_is_that_of_the_definition(
            order in prop_oneof![Just(QueueOrder::None), Just(QueueOrder::ByKey), Just(QueueOrder::Fifo)],
            steps in prop::collection::vec((0u8..4, 0u64..3), 1..60),
        ) {
            let mut lines = Lines::new(order);
            // Number, object, and whether it is away.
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
