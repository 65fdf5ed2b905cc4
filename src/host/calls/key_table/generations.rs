//! Decides when the key of an operation can no longer return, as epoch-based reclamation does for memory.
//!
//! A key is held by the client that runs its operation, by a packet, by an open call, or by a node. Once nothing holds a client's key,
//! it never returns. The key of an inner call returns only while the key from which it derives is held.
//!
//! A generation ends when all keys that were held at its start have been let go. So if an operation began in generation `g`, its
//! own key is gone by the end of `g + 1`, the keys that derive from it by the end of `g + 2`, and so on.
//!
//! Queues, topics, change feeds and a user's own kinds can bring a key back at any time. Their runs stay in the first generation.

use crate::{IdempotencyKey, Simulation};

/// The least number of new hashes between two searches for the held keys. Debug builds search often, so that short tests reach
/// the assertion that no expired key returns.
const SHORTEST_INTERVAL: usize = if cfg!(debug_assertions) { 8 } else { 256 };

#[derive(Clone, Debug, Default)]
pub(super) struct Generations {
    current: u32,
    /// The generations before this one have expired.
    oldest: u32,
    /// The keys that were held when the current generation began, in ascending order.
    awaited: Vec<IdempotencyKey>,
    /// The number of hashes that were added since the last search.
    new_hashes: usize,
    /// The number of new hashes that pays for the next search.
    interval: usize,
}

impl Generations {
    pub(super) const fn current(&self) -> u32 {
        self.current
    }

    pub(super) const fn has_expired(&self, generation: u32) -> bool {
        generation < self.oldest
    }

    pub(super) const fn count_new_hash(&mut self) {
        self.new_hashes += 1;
    }

    /// Begins the next generation, unless an awaited key is still held. `depth` is the longest chain of derived keys.
    pub(super) fn advance(&mut self, mut held: Vec<IdempotencyKey>, depth: u32) {
        if held.iter().any(|key| self.awaited.binary_search(key).is_ok()) {
            return;
        }

        held.sort_unstable();
        self.awaited = held;
        self.current += 1;
        self.oldest = self.current.saturating_sub(depth + 1);
    }
}

impl Simulation {
    /// Whether enough keys are new for a call of [`Self::expire_keys`].
    #[inline]
    pub fn should_expire_keys(&mut self) -> bool {
        let generations = &self.core.keys.get_mut().generations;
        generations.new_hashes >= generations.interval.max(SHORTEST_INTERVAL)
    }

    /// Lets the host forget the operations whose keys cannot return. `sessions` has the key of the operation that each session of a
    /// client runs, and `depth` is the longest chain of keys that derive from such a key.
    pub fn expire_keys(&mut self, sessions: impl Iterator<Item = Option<IdempotencyKey>>, depth: u32) {
        let mut held: Vec<_> = sessions.collect();
        held.extend(self.unfinished_requests().into_iter().map(|(_, _, terms)| terms.idempotency));
        held.extend(self.core.keys_of_open_calls().chain(self.core.probes.keys()));
        for (node, state) in self.nodes().zip(&self.core.nodes) {
            held.extend(self.core.keys_of_charged_requests(node));
            if let Some(service) = self.services.get(state.service as usize) {
                held.extend(service.keys_of_background_work(node).into_iter().map(Some));
            }
        }

        // A search also passes the slots that an earlier backlog has left vacant.
        let cost = 2 * (held.len() + self.core.nodes.len()) + self.core.posts.capacity() / 8;
        let generations = &mut self.core.keys.get_mut().generations;
        generations.advance(held.into_iter().flatten().collect(), depth);
        generations.new_hashes = 0;
        generations.interval = cost;
    }
}
