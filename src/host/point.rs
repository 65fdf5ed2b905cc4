//! Points in the code of nodes where rare behaviour can be triggered, like `FoundationDB`'s BUGGIFY.
//!
//! The behaviour is legal: it breaks no promise of the node, but leads to states that runs seldom reach. The draw depends only on
//! the node, the point and how often the node has passed it, so enabling a point shifts no other draw.
//!
//! A point is identified by its name and not by its place in the code, so a resolved scenario keeps its meaning across versions.

use partita_kernel::{Draw, Time, stable_hash_str};

use crate::core::Core;
use crate::telemetry::record::Tag;
use crate::{NodeId, Simulation};

/// An enabled point of [`crate::Context::maybe`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Point {
    /// The probability of the rare path, in parts per billion.
    pub ppb: u64,
    /// The time from which it is enabled.
    pub start: Time,
    /// The time from which it is disabled again.
    pub stop: Time,
    /// How often nodes passed it while it was enabled.
    pub passed: u64,
    /// How often they took the rare path.
    pub taken: u64,
}

impl Point {
    /// Returns a point that is enabled for the whole run, with counts of zero.
    pub const fn always(ppb: u64) -> Self {
        Self { ppb, start: Time::ZERO, stop: Time::MAX, passed: 0, taken: 0 }
    }

    /// Resets the counts to zero.
    pub(super) const fn reset(&mut self) {
        (self.passed, self.taken) = (0, 0);
    }
}

impl Core {
    /// Whether a node takes the rare path of a point now. If no point is enabled, this only checks that a map is empty.
    #[inline]
    pub(crate) fn maybe(&mut self, node: NodeId, name: &str) -> bool {
        !self.maybes.is_empty() && self.pass(node, name)
    }

    fn pass(&mut self, node: NodeId, name: &str) -> bool {
        let now = self.now();
        let Some(point) = self.maybes.get_mut(name) else { return false };
        if now < point.start || now >= point.stop {
            return false;
        }
        let part = &mut self.parts[node.0 as usize];
        let hash = stable_hash_str(name);
        let passed = part.maybes.entry(hash).or_default();
        *passed += 1;
        let is_taken = self.draws.maybe.link(part.name_hash, hash).draws(*passed).chance(point.ppb);
        point.passed += 1;
        point.taken += u64::from(is_taken);
        if is_taken {
            self.annotate(Tag::Maybe, node, 0, name);
        }
        is_taken
    }
}

impl Simulation {
    /// Returns the enabled points of [`crate::Context::maybe`], sorted by name.
    pub fn maybes(&self) -> impl Iterator<Item = (&str, Point)> {
        self.core.maybes.iter().map(|(name, &point)| (name.as_str(), point))
    }
}
