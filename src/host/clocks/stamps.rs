//! Wall-clock readings by which a store orders its writes. They are not part of the trace, and change no run.

use crate::{Context, Key, Node, NodeId, Simulation, Value};
use partita_kernel::Time;

/// A written value, with the clock reading that puts it before or behind others.
#[derive(Clone, PartialEq, Eq, Debug)]
#[expect(clippy::exhaustive_structs, reason = "frozen API")]
pub struct Stamp {
    /// When.
    pub at: Time,
    /// The node whose clock it was.
    pub node: NodeId,
    /// The object.
    pub key: Key,
    /// The value.
    pub value: Value,
    /// What the clock showed, in nanoseconds since 1970.
    pub reading: u64,
}

impl<N: Node> Context<'_, N> {
    /// Notes the reading of a wall clock by which a value counts as newer or older than others. Where the last writer wins, reports say
    /// with it why a write has lost.
    pub fn stamped(&mut self, key: Key, value: Value, reading: u64) {
        let (at, node) = (self.core.agenda.now(), self.me);
        self.core.stamps.push(Stamp { at, node, key, value, reading });
    }
}

impl Simulation {
    /// The clock readings by which stores have ordered their writes, in the order of time.
    #[must_use]
    pub fn stamps(&self) -> &[Stamp] {
        &self.core.stamps
    }
}
