//! Sets of writes: the past of a version, and the context of a client.

use std::collections::BTreeSet;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::{Arc, OnceLock};

use partita_host::CausalContext;
use partita_kernel::StableHasher;

/// The unique id of a write.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Dot {
    /// The incarnation of the write's coordinator. A restarted coordinator does not know which counters it has used, so it takes a
    /// new id. As a result each restart adds an entry to the version vectors, which are never truncated.
    pub(super) actor: u64,
    /// The number of the write among this actor's writes of the object, from 1.
    pub(super) counter: u64,
}

/// An exact set of writes: a version vector, plus the individual writes that lie beyond a gap (as in Malkhi and Terry, Concise
/// Version Vectors in `WinFS`, 2005). A plain vector would also cover the unseen writes in the gap, and so lose them.
///
/// Nearly every message copies one, so it is a shared, flat list of actors and counters in ascending order. The first pair of an actor
/// stands for all its writes up to that counter, each further pair for one write beyond a gap.
#[derive(Clone, PartialEq, Eq, Default)]
pub struct Past(Arc<SharedPairs>);

#[derive(Clone, Default)]
struct SharedPairs {
    pairs: Vec<(u64, u64)>,
    /// The hash of a [long](LONG) list, from its first use on.
    hash: OnceLock<u64>,
}

impl PartialEq for SharedPairs {
    fn eq(&self, other: &Self) -> bool {
        self.pairs == other.pairs
    }
}

impl Eq for SharedPairs {}

/// A past with more pairs than this is hashed only once. Blind writes leave thousands of siblings with thousands of gaps each, and
/// every round of anti-entropy hashes them all.
const LONG: usize = 32;

/// Groups the pairs by actor.
fn by_actor(mut pairs: &[(u64, u64)]) -> impl Iterator<Item = &[(u64, u64)]> {
    std::iter::from_fn(move || {
        let &(actor, _) = pairs.first()?;
        pairs.split_off(..pairs.partition_point(|pair| pair.0 == actor))
    })
}

/// Whether the further pairs of an actor, if any, do not continue its first.
fn starts_with_gap(pairs: &[(u64, u64)]) -> bool {
    pairs.get(1).is_none_or(|second| pairs[0].1.saturating_add(1) < second.1)
}

impl Past {
    pub(super) fn contains(&self, Dot { actor, counter }: Dot) -> bool {
        let pairs = &self.0.pairs[self.0.pairs.partition_point(|pair| pair.0 < actor)..];
        pairs.first().is_some_and(|&(first, up_to)| first == actor && counter <= up_to)
            || pairs.binary_search(&(actor, counter)).is_ok()
    }

    /// Returns a test that is like [`Self::contains`] for ascending dots, and reads the set only once for all of them.
    pub(super) fn contains_in_order(&self) -> impl FnMut(Dot) -> bool {
        let (pairs, mut place) = (self.pairs(), 0);
        move |Dot { actor, counter }| {
            while pairs.get(place).is_some_and(|&pair| pair < (actor, counter)) {
                place += 1;
            }
            let Some(&next) = pairs.get(place) else { return false };
            let is_first_of_actor = place == 0 || pairs[place - 1].0 != actor;
            next.0 == actor && (next.1 == counter || is_first_of_actor)
        }
    }

    pub(super) fn insert(&mut self, Dot { actor, counter }: Dot) {
        self.add(&[(actor, 0), (actor, counter)]);
    }

    pub(super) fn extend(&mut self, other: &Self) {
        if self.0.pairs.is_empty() {
            self.clone_from(other);
        } else {
            by_actor(other.pairs()).for_each(|pairs| self.add(pairs));
        }
    }

    /// Returns the greatest write of each actor.
    pub(super) fn latest(&self) -> impl Iterator<Item = Dot> {
        by_actor(self.pairs()).filter_map(<[_]>::last).map(|&(actor, counter)| Dot { actor, counter })
    }

    /// Adds a write and all earlier ones of its actor.
    pub(super) fn insert_up_to(&mut self, Dot { actor, counter }: Dot) {
        self.add(&[(actor, counter)]);
    }

    /// Adds the pairs of one actor.
    fn add(&mut self, pairs: &[(u64, u64)]) {
        let &[(actor, up_to), ref beyond @ ..] = pairs else { return };
        let SharedPairs { pairs: own, hash } = Arc::make_mut(&mut self.0);
        hash.take();
        let first = own.partition_point(|pair| pair.0 < actor);
        if own.get(first).is_none_or(|pair| pair.0 != actor) {
            own.insert(first, (actor, 0));
        }

        // Both lists are sorted and mostly equal, so each pair is first looked for behind the previous one.
        let mut place = first + 1;
        for pair in &beyond[beyond.partition_point(|pair| *pair <= own[first])..] {
            if own.get(place) != Some(pair) {
                place += own[place..].partition_point(|known| known < pair);
            }
            if own.get(place) != Some(pair) {
                own.insert(place, *pair);
            }
            place += 1;
        }

        own[first].1 = own[first].1.max(up_to);
        let mut gap = first + 1;
        while let Some(&(next, counter)) = own.get(gap)
            && next == actor
            && counter <= own[first].1.saturating_add(1)
        {
            own[first].1 = own[first].1.max(counter);
            gap += 1;
        }
        own.drain(first + 1..gap);
    }

    /// Returns the number of writes in the set.
    pub(super) fn len(&self) -> u64 {
        by_actor(self.pairs()).map(|pairs| pairs[0].1 + (pairs.len() - 1) as u64).sum()
    }

    pub(super) fn pairs(&self) -> &[(u64, u64)] {
        &self.0.pairs
    }

    /// Converts the set to a client's causal context.
    pub(super) fn to_context(&self) -> CausalContext {
        CausalContext(self.0.pairs.to_vec())
    }

    /// Converts a client's causal context to a set of writes.
    pub(super) fn from_context(context: &CausalContext) -> Self {
        // A context that this store has handed out is in the right form already.
        if context.0.is_sorted_by(|one, next| one < next) && by_actor(&context.0).all(starts_with_gap) {
            return Self(Arc::new(SharedPairs { pairs: context.0.clone(), hash: OnceLock::new() }));
        }

        let mut past = Self::default();
        for &(actor, counter) in &context.0 {
            if past.0.pairs.binary_search_by_key(&actor, |pair| pair.0).is_ok() {
                past.insert(Dot { actor, counter });
            } else {
                past.insert_up_to(Dot { actor, counter });
            }
        }
        past
    }

    /// Hashes the set like a map from each actor to its first counter and the set of its other counters.
    fn hash_pairs(&self, state: &mut impl Hasher) {
        by_actor(self.pairs()).count().hash(state);
        for pairs in by_actor(self.pairs()) {
            (pairs[0], pairs.len() - 1).hash(state);
            pairs[1..].iter().for_each(|(_, counter)| counter.hash(state));
        }
    }
}

/// Digests depend on this form.
impl Hash for Past {
    fn hash<H: Hasher>(&self, state: &mut H) {
        if self.pairs().len() <= LONG {
            return self.hash_pairs(state);
        }
        let hash = self.0.hash.get_or_init(|| {
            let mut hasher = StableHasher::new();
            self.hash_pairs(&mut hasher);
            hasher.finish()
        });
        hash.hash(state);
    }
}

/// Formats the set as a map from each actor to its counters, for the labels of a trace.
impl fmt::Debug for Past {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Past(")?;
        let mut map = f.debug_map();
        for pairs in by_actor(self.pairs()) {
            let (actor, up_to) = pairs[0];
            let beyond: BTreeSet<_> = pairs[1..].iter().map(|pair| pair.1).collect();
            map.entry(&actor, &format_args!("Counted {{ up_to: {up_to}, beyond: {beyond:?} }}"));
        }
        map.finish()?;
        f.write_str(")")
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn past(dots: impl IntoIterator<Item = (u64, u64)>) -> Past {
        let mut past = Past::default();
        dots.into_iter().for_each(|(actor, counter)| past.insert(Dot { actor, counter }));
        past
    }

    proptest! {
        #![proptest_config(ProptestConfig { failure_persistence: None, cases: 1_000, ..ProptestConfig::default() })]
        #[test]
        fn a_union_is_that_of_sets_and_has_one_form(
            parts in prop::collection::vec(prop::collection::vec((0..3u64, 1..9u64), 0..30), 0..4),
        ) {
            let mut union = Past::default();
            parts.iter().for_each(|part| union.extend(&past(part.clone())));
            let model: BTreeSet<_> = parts.concat().into_iter().collect();
            let mut contains_in_order = union.contains_in_order();
            for (actor, counter) in (0..4).flat_map(|actor| (1..10).map(move |counter| (actor, counter))) {
                if (actor + counter) % 3 > 0 {
                    prop_assert_eq!(contains_in_order(Dot { actor, counter }), model.contains(&(actor, counter)));
                }
                prop_assert_eq!(union.contains(Dot { actor, counter }), model.contains(&(actor, counter)));
            }
            prop_assert_eq!(union.len(), model.len() as u64);
            prop_assert_eq!(&Past::from_context(&union.to_context()), &union);
            prop_assert_eq!(&past(model), &union);
        }
    }

    #[test]
    fn the_hash_of_a_long_past_follows_its_changes() {
        let gaps = |count: u64| past((1..=count).map(|counter| (1, 2 * counter)));
        let mut grown = gaps(100);
        let before = partita_kernel::stable_hash(&grown);
        grown.insert(Dot { actor: 1, counter: 202 });

        assert_ne!(partita_kernel::stable_hash(&grown), before);
        assert_eq!(partita_kernel::stable_hash(&grown), partita_kernel::stable_hash(&gaps(101)));
    }

    #[test]
    fn a_context_may_come_in_any_order() {
        let past = Past::from_context(&CausalContext(vec![(7, 2), (3, 1), (7, 5), (7, 3), (3, 1)]));
        assert_eq!(past.pairs(), [(3, 1), (7, 3), (7, 5)]);
    }
}
