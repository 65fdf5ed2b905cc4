//! The waits of a replica's own calls: for a place in a pool or a bulkhead, for another guard, or for a lock.
//!
//! They count as waits at that replica. They say nothing about its cores, so the choice of the bottleneck leaves them out.

use crate::NodeId;
use crate::core::Core;
use crate::internals::Internals;
use crate::telemetry::readings::{FOR_PLACE, WAITED};

impl Core {
    /// Ends the waits of a process that has ended.
    pub(super) fn end_place_waits(&mut self, node: NodeId) {
        let waits = std::mem::take(&mut self.measures.node_mut(node).0.place_waits);
        waits.into_values().for_each(|since| self.measure(node, WAITED, self.now().since(since)));
    }
}

impl Internals<'_> {
    /// Starts a wait, unless it has started already. `id` is unique among the open waits for places at this node.
    pub fn begin_place_wait(&mut self, id: u64) {
        let now = self.core.now();
        let node = self.core.measures.node_mut(self.me).0;
        node.line_with_places.get_or_insert_with(|| node.line.clone());
        node.place_waits.entry(id).or_insert(now);
        let waiting = node.place_waits.len() as u64;
        self.core.set_gauge(self.me, FOR_PLACE, waiting);
    }

    /// Ends a wait, if it is open.
    pub fn end_place_wait(&mut self, id: u64) {
        let waits = &mut self.core.measures.node_mut(self.me).0.place_waits;
        let Some(since) = waits.remove(&id) else { return };
        let (waiting, waited) = (waits.len() as u64, self.core.now().since(since));
        self.core.measure(self.me, WAITED, waited);
        self.core.set_gauge(self.me, FOR_PLACE, waiting);
    }
}
