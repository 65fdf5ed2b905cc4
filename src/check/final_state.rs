//! The final state: what the live replicas hold at the end of a run, indexed by object.

use std::collections::{BTreeMap, BTreeSet};

use partita_host::{Key, Value};
use partita_kernel::Gather;

/// The final state that one live replica reports.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Replica {
    /// The name of the replica's node.
    pub node: String,
    /// The replica's objects, each with the version by which its store orders values. A missing object was never
    /// written there, and counts as nil at version 0.
    pub entries: Vec<(Key, u64, Value)>,
    /// The objects that are assigned only to other replicas.
    pub elsewhere: BTreeSet<Key>,
}

/// The objects on the live replicas of one or more stores. Unlike a list of [`Replica`]s, it does not pair each object with each
/// replica, so its size is that of the data however many shards there are.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct LiveReplicas {
    /// The stores that have a live replica.
    stores: Vec<StoreState>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
struct StoreState {
    /// The names of the live replicas.
    nodes: Vec<String>,
    /// For each object, the replicas that report it or are assigned it, in ascending order. An object that is not listed is
    /// assigned to all live replicas.
    objects: BTreeMap<Key, Vec<StoredCopy>>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
struct StoredCopy {
    replica: usize,
    is_assigned: bool,
    /// The version and the value, if the replica reports the object.
    entry: Option<(u64, Value)>,
}

/// The state of one object on one replica.
#[derive(Clone, Copy)]
pub(crate) struct ObjectCopy<'a> {
    pub(crate) node: &'a str,
    pub(crate) is_assigned: bool,
    pub(crate) version: u64,
    /// The value, which is nil if the object was never written there.
    pub(crate) value: &'a Value,
}

impl LiveReplicas {
    /// Indexes the entries of one store's `live` replicas, ignoring [`Replica::elsewhere`]. `assigned` has at least their keys, each
    /// with the ascending indices of the replicas that are assigned it.
    pub fn new(live: Vec<Replica>, assigned: Vec<(Key, Vec<usize>)>) -> Self {
        if live.is_empty() {
            return Self::default();
        }
        let blank = |is_assigned, replica| StoredCopy { replica, is_assigned, entry: None };
        let copies = |replicas: Vec<usize>| replicas.into_iter().map(|replica| blank(true, replica)).collect();
        let mut objects: BTreeMap<Key, Vec<StoredCopy>> =
            assigned.into_iter().map(|(key, replicas)| (key, copies(replicas))).collect();
        let mut nodes = Vec::with_capacity(live.len());
        for (replica, Replica { node, entries, .. }) in live.into_iter().enumerate() {
            nodes.push(node);
            for (key, version, value) in entries {
                let copies = objects.entry(key).or_default();
                let index = copies.binary_search_by_key(&replica, |copy| copy.replica).unwrap_or_else(|index| {
                    copies.insert(index, blank(false, replica));
                    index
                });
                copies[index].entry = Some((version, value));
            }
        }
        Self { stores: vec![StoreState { nodes, objects }] }
    }

    pub(crate) fn from_reports(replicas: &[Replica]) -> Self {
        let mut keys: BTreeSet<Key> = replicas.iter().flat_map(|it| &it.entries).map(|entry| entry.0).gather();
        keys.extend(replicas.iter().flat_map(|it| &it.elsewhere));
        let assigned = |key| (0..replicas.len()).filter(|&it| !replicas[it].elsewhere.contains(&key)).collect();
        Self::new(replicas.to_vec(), keys.into_iter().map(|key| (key, assigned(key))).collect())
    }

    /// Returns the replicas of several stores together.
    pub fn of_stores(stores: Vec<Self>) -> Self {
        Self { stores: stores.into_iter().flat_map(|it| it.stores).collect() }
    }

    /// Whether no replica was alive.
    pub const fn is_empty(&self) -> bool {
        self.stores.is_empty()
    }

    /// Returns the number of live replicas.
    pub(crate) fn len(&self) -> usize {
        self.stores.iter().map(|store| store.nodes.len()).sum()
    }

    /// Returns every value that a replica reports, with its key.
    pub fn entries(&self) -> impl Iterator<Item = (Key, &Value)> {
        let objects = self.stores.iter().flat_map(|store| &store.objects);
        objects.flat_map(|(&key, copies)| copies.iter().filter_map(move |it| Some((key, &it.entry.as_ref()?.1))))
    }

    /// Returns the objects that any replica reports, in ascending order.
    pub(crate) fn keys(&self) -> Vec<Key> {
        let objects = self.stores.iter().flat_map(|store| &store.objects);
        let reported = objects.filter(|(_, copies)| copies.iter().any(|copy| copy.entry.is_some()));
        let mut keys: Vec<Key> = reported.map(|(&key, _)| key).collect();
        keys.sort_unstable();
        keys.dedup();
        keys
    }

    /// Returns the number of reported objects that are assigned to more than one live replica.
    pub fn replicated_objects(&self) -> usize {
        self.keys().into_iter().filter(|&key| self.assigned(key).nth(1).is_some()).count()
    }

    /// Returns the copies of an object on the replicas that are assigned it.
    pub(crate) fn assigned(&self, key: Key) -> impl Iterator<Item = ObjectCopy<'_>> {
        self.copies(key).filter(|copy| copy.is_assigned)
    }

    /// Returns the copies of an object on the replicas that hold it or are assigned it.
    pub(crate) fn holders(&self, key: Key) -> impl Iterator<Item = ObjectCopy<'_>> {
        self.copies(key).filter(|copy| copy.is_assigned || *copy.value != Value::Nil)
    }

    /// Returns the values of the [holders](Self::holders) of an object; none if none of them was alive.
    pub(crate) fn values(&self, key: Key) -> Vec<&Value> {
        self.holders(key).map(|copy| copy.value).collect()
    }

    /// Whether a live replica holds the object or is assigned it.
    pub fn shows(&self, key: Key) -> bool {
        self.holders(key).next().is_some()
    }

    fn copies(&self, key: Key) -> impl Iterator<Item = ObjectCopy<'_>> {
        self.stores.iter().flat_map(move |store| store.copies(key))
    }
}

impl StoreState {
    fn copies(&self, key: Key) -> impl Iterator<Item = ObjectCopy<'_>> {
        let (stored, blank) = match self.objects.get(&key) {
            Some(copies) => (copies.as_slice(), 0..0),
            None => (&[][..], 0..self.nodes.len()),
        };
        let stored = stored.iter().map(|copy| (copy.replica, copy.is_assigned, copy.entry.as_ref()));
        stored.chain(blank.map(|replica| (replica, true, None))).map(|(replica, is_assigned, entry)| {
            let (version, value) = entry.map_or((0, &Value::Nil), |(version, value)| (*version, value));
            ObjectCopy { node: &self.nodes[replica], is_assigned, version, value }
        })
    }
}
