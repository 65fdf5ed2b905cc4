//! Random numbers that are tied to an operation, not to the order of events.

use partita_kernel::{Draw, FateKey, Purpose, SplitMix64, stable_hash};

use crate::core::Core;
use crate::{Context, IdempotencyKey, Node, NodeId, Simulation};

/// The result of [`Context::chance_if`].
struct OptionalDraws(Option<SplitMix64>);

impl Draw for OptionalDraws {
    fn next_u64(&mut self) -> u64 {
        self.0.as_mut().expect("the caller has said that it draws nothing").next_u64()
    }
}

/// The key of the draws that belong to no operation.
const NO_KEY: IdempotencyKey = IdempotencyKey { session: 0, number: 0 };

impl Core {
    /// A field of what the service of a node remembers of an operation.
    pub(crate) fn remembered(&mut self, node: NodeId, key: IdempotencyKey, field: u32) -> &mut u32 {
        self.keys.entry(stable_hash(&(self.nodes[node.0 as usize].service, key)), field)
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
        let times = if key == NO_KEY {
            // All places of a service would share one list of fields.
            self.keys.entry(fates.draw(place), 0)
        } else {
            // The counts of attempts have field 0.
            self.remembered(node, key, (stable_hash(&(purpose.id(), service, place)) as u32).max(1))
        };
        *times += 1;
        fates.draws(place + (u64::from(*times) << u32::BITS))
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

    /// As [`Self::chance`], for a place whose settings tell whether it ever draws. If it does not, the host need not count the
    /// call, unless replicas with other settings may draw at the same place.
    #[doc(hidden)]
    #[inline]
    pub fn chance_if(
        &mut self,
        is_random: bool,
        purpose: Purpose,
        key: Option<IdempotencyKey>,
        place: u64,
    ) -> impl Draw + use<N> {
        let is_counted = is_random || !self.core.part(self.me).has_fixed_settings;
        OptionalDraws(is_counted.then(|| self.core.chance(self.first, purpose, key, place)))
    }
}

impl Simulation {
    /// Declares that no fault changes the settings of a service's kind.
    #[doc(hidden)]
    pub fn declare_fixed_settings(&mut self, service: &str) {
        self.replicas(service).for_each(|replica| self.core.part(replica).has_fixed_settings = true);
    }
}
