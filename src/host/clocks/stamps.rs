//! Wall-clock readings by which a store orders its writes. They are not part of the trace, and change no run.

use crate::{Context, Key, Node, NodeId, Simulation, Value};
use partita_kernel::Time;

/// A written value, with the clock reading that orders it among other writes.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Stamp {
    /// The true time of the reading.
    pub at: Time,
    /// The node whose clock was read.
    pub node: NodeId,
    /// The object.
    pub key: Key,
    /// The value.
    pub value: Value,
    /// The reading, in nanoseconds since 1970.
    pub reading: u64,
}

impl<N: Node> Context<'_, N> {
    /// Records the wall-clock reading that orders a value among other writes. Under last-writer-wins, reports use it to explain
    /// why a write was lost.
    pub fn stamped(&mut self, key: Key, value: Value, reading: u64) {
        let (at, node) = (self.core.agenda.now(), self.me);
        self.core.stamps.push(Stamp { at, node, key, value, reading });
    }
}

impl Simulation {
    /// Returns the clock readings by which stores have ordered their writes, in chronological order.
    pub fn stamps(&self) -> &[Stamp] {
        &self.core.stamps
    }
}
