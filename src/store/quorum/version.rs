//! Versions of an object, and their order.
//!
//! `DeCandia` et al., Dynamo, SOSP 2007, section 4.4: a vector clock tells whether one version descends from another; if
//! neither does they are siblings, both are kept, and the client that reads them reconciles them. A client that writes
//! says which versions it has seen (the context).
//!
//! Dynamo's clocks count per coordinator. If one coordinator takes two writes with the same context, they appear ordered, and the
//! first is silently lost. So here each write has a unique [`Dot`] beside the set of writes that it descends from: dotted version
//! vectors (Preguiça et al., Dotted Version Vectors: Logical Clocks for Optimistic Replication, 2010).

use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use partita_host::Value;

use super::past::{Dot, Past};

/// The information that orders a version among others.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum VersionClock {
    /// The coordinator's wall clock: of two versions the one with the higher reading is the newer one, and the other is
    /// lost ("last write wins": section 6; Thomas, A Majority Consensus Approach, 1979).
    Wall(u64),
    /// The writes that this version descends from. Two versions are concurrent if neither descends from the other.
    Past(Past),
}

/// A value that was written.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Version {
    pub(super) dot: Dot,
    pub(super) clock: VersionClock,
    /// [`Value::Nil`] is a tombstone: without it a replica that missed the deletion would bring the old value back.
    pub(super) value: Value,
    /// The wall-clock time in nanoseconds at which a tombstone may be dropped; `None` for never. The coordinator sets it, so that
    /// all replicas drop it together. If each counted from its own receipt, they would keep passing the tombstone back to each
    /// other.
    pub(super) forgotten_at: Option<u64>,
}

impl Version {
    /// Whether this version makes `other` obsolete.
    fn supersedes(&self, other: &Self) -> bool {
        match (&self.clock, &other.clock) {
            (VersionClock::Wall(mine), VersionClock::Wall(theirs)) => (mine, self.dot) > (theirs, other.dot),
            (VersionClock::Past(past), _) => past.contains(other.dot),
            (VersionClock::Wall(_), VersionClock::Past(_)) => false,
        }
    }
}

/// The newest known versions of an object; none of them supersedes another. Merging is commutative and idempotent, so replicas can
/// exchange versions in any order and any number of times.
#[derive(Clone, Default)]
pub struct Versions {
    /// Every answer to a query copies the set, which can have thousands of siblings.
    shared: Option<Arc<Siblings>>,
}

#[derive(Clone, Default)]
struct Siblings {
    /// The versions, sorted by dot.
    newest: Vec<Version>,
    /// A superset of the pasts of all versions, kept from [`MANY_SIBLINGS`] on. Nothing supersedes a write outside it.
    horizon: Option<Past>,
}

/// The number of versions from which the horizon is cheaper than a pass over them.
const MANY_SIBLINGS: usize = 4;

impl Siblings {
    fn add_uncovered(&mut self, version: Version) {
        match &version.clock {
            VersionClock::Past(past) if past.pairs().is_empty() => {}
            VersionClock::Past(past) => {
                let mut is_superseded = past.contains_in_order();
                self.newest.retain(|known| !is_superseded(known.dot));
            }
            VersionClock::Wall(_) => self.newest.retain(|known| !version.supersedes(known)),
        }
        let place = self.newest.partition_point(|known| known.dot < version.dot);
        self.newest.insert(place, version);

        let unaccounted = match self.horizon {
            Some(_) => &self.newest[place..=place],
            None if self.newest.len() >= MANY_SIBLINGS => &self.newest,
            None => return,
        };
        let horizon = self.horizon.get_or_insert_default();
        for version in unaccounted {
            if let VersionClock::Past(past) = &version.clock {
                past.latest().for_each(|dot| horizon.insert_up_to(dot));
            }
        }
    }
}

impl Versions {
    /// The versions of an object that was never written.
    pub(super) const NONE: Self = Self { shared: None };

    fn newest(&self) -> &[Version] {
        self.shared.as_ref().map_or(&[], |siblings| &siblings.newest)
    }

    fn siblings_mut(&mut self) -> &mut Siblings {
        Arc::make_mut(self.shared.get_or_insert_default())
    }

    pub(super) fn iter(&self) -> std::slice::Iter<'_, Version> {
        self.newest().iter()
    }

    fn contains(&self, dot: Dot) -> bool {
        self.newest().binary_search_by_key(&dot, |known| known.dot).is_ok()
    }

    /// Whether the set contains `version`, or a version that supersedes it.
    fn covers(&self, version: &Version) -> bool {
        let horizon = self.shared.as_ref().and_then(|siblings| siblings.horizon.as_ref());
        let may_be_superseded =
            matches!(version.clock, VersionClock::Wall(_)) || horizon.is_none_or(|it| it.contains(version.dot));
        self.contains(version.dot) || may_be_superseded && self.iter().rev().any(|known| known.supersedes(version))
    }

    /// Whether merging `others` would change nothing.
    pub(super) fn covers_all(&self, others: &Self) -> bool {
        let mut own = self.newest();
        others.iter().all(|version| skip_past(&mut own, version.dot) || self.covers(version))
    }

    pub(super) fn add(&mut self, version: Version) {
        if !self.covers(&version) {
            self.siblings_mut().add_uncovered(version);
        }
    }

    pub(super) fn merge(&mut self, others: &Self) {
        // Every read starts with an empty set. Siblings do not supersede each other, and comparing all pairs of them is quadratic.
        if self.is_empty() {
            return self.clone_from(others);
        }

        let mut own = self.newest();
        let unknown: Vec<_> = others.iter().filter(|version| !skip_past(&mut own, version.dot)).collect();
        for version in unknown {
            self.add(version.clone());
        }
    }

    /// Returns the result of a read: one value, or siblings if the versions have different values.
    pub(super) fn value(&self) -> Value {
        let mut values: Vec<_> = self.iter().map(|version| version.value.clone()).collect();
        values.sort_unstable();
        values.dedup();
        match values.len() {
            0 | 1 => values.pop().unwrap_or_default(),
            _ => Value::Siblings(values),
        }
    }

    /// Returns the causal context for a reader of these versions; `None` under last-writer-wins, which needs none.
    pub(super) fn seen(&self) -> Option<Past> {
        let mut seen = Past::default();
        for version in self.iter() {
            let VersionClock::Past(past) = &version.clock else { return None };
            seen.extend(past);
            seen.insert(version.dot);
        }
        Some(seen)
    }

    /// Returns a version number for reports, which grows with every newer version.
    pub(super) fn age(&self) -> u64 {
        let wall = |version: &Version| if let VersionClock::Wall(wall) = version.clock { Some(wall) } else { None };
        match self.iter().find_map(wall) {
            Some(wall) => wall,
            None => self.seen().map_or(0, |seen| seen.len()),
        }
    }

    /// Removes the versions that `others` contains.
    pub(super) fn remove_all(&mut self, others: &Self) {
        self.siblings_mut().newest.retain(|version| !others.contains(version.dot));
    }

    pub(super) fn is_empty(&self) -> bool {
        self.newest().is_empty()
    }

    /// Returns when the object may be dropped, if all its versions are tombstones that expire.
    pub(super) fn forgotten_at(&self) -> Option<u64> {
        // Every write asks for this, so it stops at the first of the siblings that stays.
        let mut expiries = self.iter().map(|version| version.forgotten_at);
        let first = expiries.next()??;
        expiries.try_fold(first, |latest, expiry| Some(latest.max(expiry?)))
    }

    /// Whether all versions are tombstones, and there is at least one.
    pub(super) fn is_deleted(&self) -> bool {
        !self.newest().is_empty() && self.iter().all(|version| version.value == Value::Nil)
    }
}

/// Drops the versions up to a dot from a sorted list, and returns whether the list had that dot. Two replicas have mostly the same
/// siblings, so the first one is tried before a search.
fn skip_past(versions: &mut &[Version], dot: Dot) -> bool {
    let found = match versions.first() {
        Some(first) if first.dot == dot => Ok(0),
        _ => versions.binary_search_by_key(&dot, |known| known.dot),
    };
    *versions = &versions[found.map_or_else(|place| place, |place| place + 1)..];
    found.is_ok()
}

impl PartialEq for Versions {
    fn eq(&self, other: &Self) -> bool {
        self.newest() == other.newest()
    }
}

impl Eq for Versions {}

/// Digests depend on this form.
impl Hash for Versions {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.newest().hash(state);
    }
}

/// The labels of traces depend on this form.
impl fmt::Debug for Versions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Versions").field("newest", &self.newest()).finish()
    }
}

impl FromIterator<Version> for Versions {
    fn from_iter<I: IntoIterator<Item = Version>>(versions: I) -> Self {
        let mut merged = Self::NONE;
        versions.into_iter().for_each(|version| merged.add(version));
        merged
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::collections::BTreeSet;

    fn dot(actor: u64, counter: u64) -> Dot {
        Dot { actor, counter }
    }

    /// Simulates writes without replicas. Each client has read a random subset of the earlier versions.
    ///
    /// Each step is (actor, which earlier versions were read). Returns each version with the dots of its true past.
    fn writes(steps: &[(u64, Vec<prop::sample::Index>)], wall: bool) -> Vec<(Version, BTreeSet<Dot>)> {
        let mut made: Vec<(Version, BTreeSet<Dot>)> = Vec::new();
        for (number, (actor, read)) in steps.iter().enumerate() {
            let counter = made.iter().filter(|(version, _)| version.dot.actor == *actor).count() as u64 + 1;
            let (mut past, mut truth) = (Past::default(), BTreeSet::new());
            for index in read.iter().filter(|_| !made.is_empty()) {
                let (version, theirs) = index.get(&made);
                if let Some(seen) = [version.clone()].into_iter().collect::<Versions>().seen() {
                    past.extend(&Past::from_context(&seen.to_context()));
                }
                truth.extend(theirs.iter().copied().chain([version.dot]));
            }
            let clock = if wall { VersionClock::Wall(number as u64 / 3) } else { VersionClock::Past(past) };
            made.push((
                Version { dot: dot(*actor, counter), clock, value: Value::Int(number as i64), forgotten_at: None },
                truth,
            ));
        }
        made
    }

    fn steps() -> impl Strategy<Value = Vec<(u64, Vec<prop::sample::Index>)>> {
        prop::collection::vec((0..3u64, prop::collection::vec(any::<prop::sample::Index>(), 0..3)), 1..20)
    }

    proptest! {
        #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn a_past_is_a_set(dots in prop::collection::vec((0..3u64, 1..12u64), 0..40), cut in 0..40usize) {
            let dots: Vec<_> = dots.into_iter().map(|(actor, counter)| dot(actor, counter)).collect();
            let past_of = |dots: &[Dot]| {
                let mut past = Past::default();
                dots.iter().for_each(|&dot| past.insert(dot));
                past
            };
            let (some, rest) = dots.split_at(cut.min(dots.len()));
            let mut past = past_of(some);
            past.extend(&past_of(rest));
            let model: BTreeSet<_> = dots.iter().copied().collect();
            for dot in (0..3).flat_map(|actor| (1..14).map(move |counter| dot(actor, counter))) {
                prop_assert_eq!(past.contains(dot), model.contains(&dot));
            }
            prop_assert_eq!(past.len(), model.len() as u64);
            prop_assert_eq!(&past_of(&dots), &past, "one set has one form");
            prop_assert_eq!(Past::from_context(&past.to_context()), past);
        }

        /// A merge keeps exactly the versions that no other descends from, in any order of arrival.
        #[test]
        fn what_descends_from_nothing_newer_is_kept(steps in steps(), order in any::<u64>()) {
            let made = writes(&steps, false);
            let descended: BTreeSet<_> = made.iter().flat_map(|(_, past)| past.iter().copied()).collect();
            let expected: BTreeSet<_> =
                made.iter().map(|(version, _)| version.dot).filter(|dot| !descended.contains(dot)).collect();
            let mut arriving = made;
            arriving.sort_by_key(|(version, _)| partita_kernel::stable_hash(&(order, version.dot)));
            let merged: Versions = arriving.into_iter().map(|(version, _)| version).collect();
            prop_assert_eq!(merged.iter().map(|version| version.dot).collect::<BTreeSet<_>>(), expected);
        }

        #[test]
        fn merging_is_a_join(steps in steps(), wall: bool, a in any::<u32>(), b in any::<u32>(), c in any::<u32>()) {
            let made = writes(&steps, wall);
            let chosen = |mask: u32| -> Versions {
                let chosen = made.iter().enumerate().filter(|(bit, _)| mask >> bit & 1 == 1);
                chosen.map(|(_, (version, _))| version.clone()).collect()
            };
            let (a, b, c) = (chosen(a), chosen(b), chosen(c));
            let join = |x: &Versions, y: &Versions| {
                let mut joined = x.clone();
                joined.merge(y);
                joined
            };
            prop_assert_eq!(join(&a, &b), join(&b, &a));
            prop_assert_eq!(join(&join(&a, &b), &c), join(&a, &join(&b, &c)));
            prop_assert_eq!(join(&a, &a), a.clone());
            prop_assert!(join(&a, &b).covers_all(&a));
            prop_assert_eq!(a.covers_all(&b), join(&a, &b) == a);
            prop_assert!(!wall || a.iter().count() <= 1, "the last writer wins");
        }
    }

    /// Two clients with the same context write through one coordinator. A version vector without dots would lose the first write.
    #[test]
    fn two_writes_through_one_coordinator_are_siblings() {
        let write = |counter, value, past: &Past| Version {
            dot: dot(1, counter),
            clock: VersionClock::Past(past.clone()),
            value: Value::Int(value),
            forgotten_at: None,
        };
        let mut versions: Versions = [write(1, 10, &Past::default())].into_iter().collect();
        let seen = versions.seen().unwrap();
        versions.add(write(2, 20, &seen));
        versions.add(write(3, 30, &seen));
        assert_eq!(versions.value(), Value::Siblings(vec![Value::Int(20), Value::Int(30)]));
        // A reader that has seen only the last write does not supersede the one before it.
        let late: Versions = [write(3, 30, &seen)].into_iter().collect();
        versions.add(write(4, 40, &late.seen().unwrap()));
        assert_eq!(versions.value(), Value::Siblings(vec![Value::Int(20), Value::Int(40)]));
    }

    #[test]
    fn an_object_is_forgotten_with_its_last_tombstone() {
        let check = |tombstones: &[Option<u64>], expected| {
            let write = |(counter, &forgotten_at): (u64, &Option<u64>)| {
                let clock = VersionClock::Past(Past::default());
                Version { dot: dot(1, counter), clock, value: Value::Nil, forgotten_at }
            };
            let versions: Versions = (1..).zip(tombstones).map(write).collect();
            assert_eq!(versions.forgotten_at(), expected, "{tombstones:?}");
        };
        check(&[], None);
        check(&[None], None);
        check(&[Some(7)], Some(7));
        check(&[Some(7), Some(9), Some(8)], Some(9));
        check(&[Some(7), None], None);
    }

    #[test]
    fn a_tombstone_is_a_version() {
        let write = |counter, value| Version {
            dot: dot(1, counter),
            clock: VersionClock::Wall(counter),
            value,
            forgotten_at: None,
        };
        let mut versions = Versions::NONE;
        assert!(!versions.is_deleted());
        versions.add(write(1, Value::Int(5)));
        assert!(!versions.is_deleted());
        versions.add(write(2, Value::Nil));
        assert!(versions.is_deleted());
        assert_eq!((versions.value(), versions.age()), (Value::Nil, 2));
    }
}
