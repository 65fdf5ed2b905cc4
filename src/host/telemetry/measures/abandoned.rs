//! Counts of abandoned work that no process can keep on its own, because they outlast it.

use std::collections::BTreeMap;

use super::named;
use crate::core::Core;
use crate::internals::Internals;
use crate::telemetry::readings::ReadingKind;
use crate::{IdempotencyKey, NodeId};

#[derive(Clone, Debug, Default)]
pub(super) struct AbandonedWork {
    /// By process and by the number of its request: the count that a crash raises, and by how much.
    owed: BTreeMap<(NodeId, u64), (&'static str, u64)>,
    /// The messages that are given up, each with the node, the name and the period of its count.
    given_up: BTreeMap<IdempotencyKey, (NodeId, &'static str, u32)>,
}

impl Core {
    /// Counts the work that a process still owed when it ended.
    pub(super) fn abandon_owed_work(&mut self, node: NodeId) {
        let owed = self.measures.abandoned.owed.range((node, 0)..=(node, u64::MAX));
        for (request, (name, amount)) in Vec::from_iter(owed.map(|(&request, &work)| (request, work))) {
            self.measures.abandoned.owed.remove(&request);
            self.add(node, name, amount);
        }
    }
}

impl Internals<'_> {
    /// Sets the amount that a crash of this process adds to a count, on behalf of one of its requests.
    pub fn count_on_crash(&mut self, request: u64, name: &'static str, amount: u64) {
        let owed = &mut self.core.measures.abandoned.owed;
        if amount == 0 {
            owed.remove(&(self.me, request));
        } else {
            owed.insert((self.me, request), (name, amount));
        }
    }

    /// Records the fate of a message after a delivery. The count has the messages whose last delivery was given up, each once.
    pub fn record_message_fate(&mut self, message: IdempotencyKey, name: &'static str, is_given_up: bool) {
        if !is_given_up {
            if let Some((node, name, period)) = self.core.measures.abandoned.given_up.remove(&message) {
                *named(&mut self.core.measures.node_mut(node).0.counts, name).at(period) -= 1;
            }
            return;
        }

        if !self.core.measures.abandoned.given_up.contains_key(&message) {
            let period = self.core.period();
            self.core.measures.abandoned.given_up.insert(message, (self.me, name, period));
            self.core.add(self.me, name, 1);

            let now = self.core.now();
            self.core.readings.add(self.me, (ReadingKind::Event, name), now, 1);
        }
    }
}
