//! Random numbers that are tied to an operation, not to the order of events.

use partita_kernel::{Draw, FateKey, Purpose, SplitMix64, stable_hash};

use crate::calls::key_table::LANES;
use crate::core::Core;
use crate::{Context, IdempotencyKey, Node, NodeId, Simulation};

/// The key of the draws that belong to no operation.
const NO_KEY: IdempotencyKey = IdempotencyKey { session: 0, number: 0 };

impl Core {
    /// Changes a field of the data that a node's service keeps about an operation, and returns its earlier value.
    #[inline]
    pub(crate) fn remember(
        &mut self,
        (node, key): (NodeId, IdempotencyKey),
        field: u32,
        change: impl FnOnce(u32) -> u32,
    ) -> u32 {
        let (block, lane) = (key.number / LANES as u64, key.number as usize % LANES);
        let hash = stable_hash(&(self.nodes[node.0 as usize].service, key.session, block));
        self.keys.get_mut().update((hash, lane), field, change)
    }

    /// See [`Context::chance`]; `service` is given by its first replica.
    pub(crate) fn chance(
        &mut self,
        service: u32,
        purpose: Purpose,
        key: Option<IdempotencyKey>,
        place: u64,
    ) -> SplitMix64 {
        let (node, key) = (NodeId(service), key.unwrap_or(NO_KEY));
        let fates = FateKey::new(self.seed, purpose).of(self.part(node).name_hash).link(key.session, key.number);
        let earlier_draws = if key == NO_KEY {
            let times = self.keys.get_mut().unkeyed_draws.get_or_default(fates.draw(place));
            std::mem::replace(times, *times + 1)
        } else {
            // The counts of attempts have field 0.
            let field = (stable_hash(&(purpose.id(), service, place)) as u32).max(1);
            self.remember((node, key), field, |times| times + 1)
        };
        fates.draws(place + (u64::from(earlier_draws + 1) << u32::BITS))
    }
}

impl<N: Node> Context<'_, N> {
    /// Returns random numbers tied to one operation, for example for its computing time. `purpose` names the use, and `place`
    /// (below 2^32) separates draws of one purpose. They depend only on the run's seed, this service, the operation's key, and
    /// the number of earlier such draws for the operation. So two scenarios that differ in a guard have the same operations, and
    /// a retried operation gets new numbers.
    pub fn chance(&mut self, purpose: Purpose, key: Option<IdempotencyKey>, place: u64) -> impl Draw + use<N> {
        self.core.chance(self.first, purpose, key, place)
    }

    /// Whether all replicas of this service are known to keep the same settings for the whole run, so that no upgrade mixes
    /// versions. Only then can a node omit a call of [`Self::chance`] whose numbers it does not use, without shifting the draws of
    /// another version.
    #[must_use]
    pub fn has_fixed_settings(&self) -> bool {
        self.core.parts[self.me.0 as usize].has_fixed_settings
    }
}

impl Simulation {
    /// Declares that no fault changes the settings of a service's kind.
    pub fn declare_fixed_settings(&mut self, service: &str) {
        self.replicas(service).for_each(|replica| self.core.part(replica).has_fixed_settings = true);
    }
}
