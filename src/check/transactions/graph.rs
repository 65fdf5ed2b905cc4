//! The dependency graph of a history (Adya 1999, section 3.1; for lists and registers as Kingsbury and Alvaro 2020,
//! section 4).
//!
//! The inference is sound and near-linear in the history, but not complete. The longest read of a list gives the
//! order of its versions, and appends that were never read come after it.
//!
//! The versions of a register always have some order, so its writes alone never form a cycle. That a
//! read-modify-write follows the version that it read (Elle's `wfr-keys?`) holds only from read committed on. So it
//! yields no ww edge, which could report a false G0; from read committed on, the wr edge between the same
//! transactions has the same effect. It does yield rw edges, as do the initial nil and, for the strong levels,
//! session order and real time. These count from snapshot isolation on.
//!
//! Many transactions may precede many others, because they read a version that the others replace or end before the
//! others begin. Such edges run through extra nodes, the *hubs*, so that their number is not quadratic.

use std::collections::{BTreeMap, BTreeSet};

use petgraph::graph::{DiGraph, NodeIndex};

use super::history::{Fate, TransactionHistory};
use super::level::Order;
use super::objects::{ObjectVersions, ReadResult, Version};
use super::precedence::{Realtime, session_pairs};
use partita_host::Key;

/// How one transaction depends on another.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum DependencyKind {
    /// ww: the second wrote the next version.
    Write,
    /// wr: the second read what the first wrote.
    Read,
    /// rw: the second replaced what the first read.
    AntiRead,
    /// The continuation of an rw edge beyond a hub.
    Through,
}

/// The reason why the target of an edge comes after its source.
#[derive(Clone, Copy, Debug)]
pub(super) enum EdgeKind {
    /// Session order or real-time order.
    Precedes(Order),
    Depends {
        dependency: DependencyKind,
        /// The order that was needed to infer the dependency, besides the data.
        by: Order,
        /// The index of the dependency's [`EdgeEvidence`].
        fact: u32,
    },
}

impl EdgeKind {
    /// The order that a level must respect for the edge to count.
    pub(super) const fn order(self) -> Order {
        match self {
            Self::Precedes(order) | Self::Depends { by: order, .. } => order,
        }
    }

    pub(super) fn is(self, dependency: DependencyKind) -> bool {
        matches!(self, Self::Depends { dependency: own, .. } if own == dependency)
    }
}

/// The evidence for an edge: an object and two of its versions.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct EdgeEvidence {
    pub(super) key: Key,
    pub(super) is_list: bool,
    pub(super) from: Version,
    pub(super) to: Version,
}

/// The dependency graph. Its first nodes are the transactions, by history index, and the others are hubs.
pub(super) struct DependencyGraph {
    pub(super) transactions: usize,
    pub(super) edges: DiGraph<(), EdgeKind>,
    pub(super) facts: Vec<EdgeEvidence>,
}

impl DependencyGraph {
    pub(super) const fn is_hub(&self, node: usize) -> bool {
        node >= self.transactions
    }
}

pub(super) fn graph(
    history: &TransactionHistory,
    objects: &[ObjectVersions<'_>],
    took_effect: &[bool],
) -> DependencyGraph {
    let mut edges = DiGraph::default();
    for _ in history.transactions() {
        edges.add_node(());
    }
    let graph = DependencyGraph { transactions: edges.node_count(), edges, facts: Vec::new() };
    let mut building = GraphBuilder { history, took_effect, graph };
    for object in objects {
        if object.is_list {
            building.list(object);
        } else {
            building.register(object);
        }
    }
    let fate = |index: usize| history.transactions()[index].fate;
    let participants: Vec<usize> = (0..took_effect.len()).filter(|&index| fate(index) != Fate::Aborted).collect();
    let mut graph = building.graph;
    let precede = |order: Order| move |(a, b)| (NodeIndex::new(a), NodeIndex::new(b), EdgeKind::Precedes(order));
    graph.edges.extend_with_edges(session_pairs(history, &participants).into_iter().map(precede(Order::Session)));
    let realtime = Realtime::new(history, &participants).edges(graph.edges.node_count());
    graph.edges.extend_with_edges(realtime.into_iter().map(precede(Order::Realtime)));
    graph
}

/// One end of an edge: a transaction, and the version that it read or wrote.
type EdgeEnd = (usize, Version);

/// A version of a register, and the transaction that replaced it.
type Replacement = (Version, usize);

/// A transaction's first version of a register, the writer of that version, and its last version.
struct VersionAccess {
    transaction: usize,
    first: Version,
    writer: Option<usize>,
    left: Version,
}

struct GraphBuilder<'h> {
    history: &'h TransactionHistory,
    took_effect: &'h [bool],
    graph: DependencyGraph,
}

impl GraphBuilder<'_> {
    fn link(&mut self, from: NodeIndex, to: NodeIndex, dependency: DependencyKind, by: Order, fact: EdgeEvidence) {
        let place = u32::try_from(self.graph.facts.len()).expect("less than 2^32 edges");
        self.graph.facts.push(fact);
        self.graph.edges.add_edge(from, to, EdgeKind::Depends { dependency, by, fact: place });
    }

    fn depend(
        &mut self,
        object: &ObjectVersions<'_>,
        dependency: DependencyKind,
        by: Order,
        from: EdgeEnd,
        to: EdgeEnd,
    ) {
        if from.0 != to.0 {
            let fact = EdgeEvidence { key: object.key, is_list: object.is_list, from: from.1, to: to.1 };
            self.link(NodeIndex::new(from.0), NodeIndex::new(to.0), dependency, by, fact);
        }
    }

    /// Returns the writer of a version, unless it aborted or is ambiguous.
    fn writer(&self, object: &ObjectVersions<'_>, version: Version) -> Option<usize> {
        object.writer(version).filter(|&writer| self.history.transactions()[writer].fate != Fate::Aborted)
    }

    /// Adds the wr edges of an object, and returns the reads of the initial version and of other transactions'
    /// versions. Versions without a unique writer are skipped.
    fn reads<'h>(&mut self, object: &ObjectVersions<'h>) -> Vec<(usize, ReadResult<'h>)> {
        let mut reads: Vec<(usize, ReadResult<'h>)> = Vec::new();
        for read in &object.reads {
            let version = read.found.version();
            let writer = object.writer(version);
            let is_new = reads.last() != Some(&(read.transaction, read.found));
            if is_new && writer != Some(read.transaction) && (version.is_none() || writer.is_some()) {
                reads.push((read.transaction, read.found));
                if let Some(writer) = self.writer(object, version) {
                    let (from, to) = ((writer, version), (read.transaction, version));
                    self.depend(object, DependencyKind::Read, Order::Any, from, to);
                }
            }
        }
        reads
    }

    fn list(&mut self, object: &ObjectVersions<'_>) {
        let longest = object.longest();
        let mut place_of = BTreeMap::new();
        let mut written: Vec<(usize, EdgeEnd)> = Vec::new();
        for (place, &element) in longest.iter().enumerate() {
            place_of.entry(element).or_insert(place);
            if let Some(writer) = self.writer(object, Some(element)) {
                written.push((place, (writer, Some(element))));
            }
        }
        for pair in written.windows(2) {
            self.depend(object, DependencyKind::Write, Order::Any, pair[0].1, pair[1].1);
        }
        let is_unread =
            |&(&transaction, value): &(&usize, &i64)| self.took_effect[transaction] && !place_of.contains_key(value);
        let unread: Vec<EdgeEnd> = object
            .last_writes
            .iter()
            .filter(is_unread)
            .map(|(&transaction, &value)| (transaction, Some(value)))
            .collect();
        if let Some(&(_, last)) = written.last() {
            for &end in &unread {
                self.depend(object, DependencyKind::Write, Order::Any, last, end);
            }
        }
        let mut last_readers = Vec::new();
        for (reader, found) in self.reads(object) {
            let ReadResult::List(elements) = found else { continue };
            if !longest.starts_with(elements) {
                continue;
            }
            let version = found.version();
            match written.get(written.partition_point(|&(place, _)| place < elements.len())) {
                Some(&(_, next)) => {
                    self.depend(object, DependencyKind::AntiRead, Order::Any, (reader, version), next);
                }
                None => last_readers.push((reader, version)),
            }
        }
        self.replace(object, Order::Any, &last_readers, &unread);
    }

    fn register(&mut self, object: &ObjectVersions<'_>) {
        let mut readers: BTreeMap<Version, Vec<EdgeEnd>> = BTreeMap::new();
        for (reader, found) in self.reads(object) {
            readers.entry(found.version()).or_default().push((reader, found.version()));
        }
        let mut known: Vec<Replacement> = object.updates.iter().map(|it| (it.read, it.transaction)).collect();
        let follows_another: BTreeSet<usize> =
            object.updates.iter().filter(|update| update.read.is_some()).map(|update| update.transaction).collect();
        let blind = object.last_writes.keys().filter(|writer| !follows_another.contains(writer));
        known.extend(blind.filter(|&&writer| self.took_effect[writer]).map(|&writer| (None, writer)));
        known.sort_unstable();
        known.dedup();
        self.replacements(object, Order::Any, &readers, &known);
        let accesses = self.accesses(object);
        let participants: Vec<usize> = accesses.iter().map(|access| access.transaction).collect();
        for order in [Order::Session, Order::Realtime] {
            let mut seen = match order {
                Order::Realtime => self.seen_in(&accesses, Realtime::new(self.history, &participants).pairs()),
                _ => self.seen_in(&accesses, session_pairs(self.history, &participants).into_iter()),
            };
            seen.retain(|replacement| known.binary_search(replacement).is_err());
            self.replacements(object, order, &readers, &seen);
            known.extend(seen);
            known.sort_unstable();
        }
    }

    /// Returns the first and the last version of a register in each transaction that accessed it, sorted by
    /// transaction.
    fn accesses(&self, object: &ObjectVersions<'_>) -> Vec<VersionAccess> {
        let mut accesses: Vec<VersionAccess> = Vec::new();
        for read in &object.reads {
            let (transaction, version) = (read.transaction, read.found.version());
            match accesses.last_mut().filter(|last| last.transaction == transaction) {
                Some(last) => last.left = version,
                None => accesses.push(VersionAccess { transaction, first: version, writer: None, left: version }),
            }
        }
        let readers = accesses.len();
        let updaters: BTreeSet<usize> = object.updates.iter().map(|update| update.transaction).collect();
        for (&transaction, &value) in &object.last_writes {
            if !self.took_effect[transaction] {
                continue;
            }
            let version = Some(value);
            match accesses[..readers].binary_search_by_key(&transaction, |access| access.transaction) {
                Ok(place) => {
                    accesses[place].left = version;
                    if !updaters.contains(&transaction) {
                        accesses[place].first = version;
                    }
                }
                Err(_) => accesses.push(VersionAccess { transaction, first: version, writer: None, left: version }),
            }
        }
        accesses.sort_unstable_by_key(|access| access.transaction);
        for access in &mut accesses {
            access.writer = self.writer(object, access.first);
        }
        accesses
    }

    /// Infers replacements from ordered pairs of transactions: the first ended with one version of a register, and
    /// the second began with another. The result is sorted.
    fn seen_in(&self, accesses: &[VersionAccess], pairs: impl Iterator<Item = (usize, usize)>) -> Vec<Replacement> {
        let access = |transaction: usize| {
            let place = accesses.binary_search_by_key(&transaction, |access| access.transaction);
            &accesses[place.expect("pairs are of participants")]
        };
        let replacement = |(a, b): (usize, usize)| {
            let (left, next) = (access(a).left, access(b));
            next.writer.filter(|_| left != next.first).map(|writer| (left, writer))
        };
        let mut seen: Vec<Replacement> = pairs.filter_map(replacement).collect();
        seen.sort_unstable();
        seen.dedup();
        seen
    }

    /// Adds the rw edges that follow from replacements, which are in ascending order.
    fn replacements(
        &mut self,
        object: &ObjectVersions<'_>,
        by: Order,
        readers: &BTreeMap<Version, Vec<EdgeEnd>>,
        replacements: &[Replacement],
    ) {
        for of_one in replacements.chunk_by(|one, other| one.0 == other.0) {
            if let Some(readers) = readers.get(&of_one[0].0) {
                let end = |&(_, writer): &Replacement| (writer, Some(object.last_writes[&writer]));
                let writers: Vec<EdgeEnd> = of_one.iter().map(end).collect();
                self.replace(object, by, readers, &writers);
            }
        }
    }

    /// Adds an rw edge from each reader to each writer, through a hub if there are many.
    fn replace(&mut self, object: &ObjectVersions<'_>, by: Order, readers: &[EdgeEnd], writers: &[EdgeEnd]) {
        if readers.len() * writers.len() <= 2 * (readers.len() + writers.len()) {
            for &reader in readers {
                for &writer in writers {
                    self.depend(object, DependencyKind::AntiRead, by, reader, writer);
                }
            }
            return;
        }
        let fact = |from, to| EdgeEvidence { key: object.key, is_list: object.is_list, from, to };
        let hub = self.graph.edges.add_node(());
        for &(writer, value) in writers {
            self.link(hub, NodeIndex::new(writer), DependencyKind::Through, by, fact(None, value));
        }
        let place_of: BTreeMap<usize, usize> =
            (0..).zip(writers).map(|(place, &(writer, _))| (writer, place)).collect();
        let mut tree = None;
        for &(reader, version) in readers {
            let node = NodeIndex::new(reader);
            let Some(place) = place_of.get(&reader) else {
                self.link(node, hub, DependencyKind::AntiRead, by, fact(version, None));
                continue;
            };
            // All writers but the reader itself are below the siblings of its ancestors.
            let first = *tree.get_or_insert_with(|| self.tree(writers, by, &fact));
            let mut below = writers.len() + place;
            while below > 1 {
                let sibling = below ^ 1;
                match sibling.checked_sub(writers.len()) {
                    Some(leaf) => self.depend(object, DependencyKind::AntiRead, by, (reader, version), writers[leaf]),
                    None => self.link(
                        node,
                        NodeIndex::new(first + sibling),
                        DependencyKind::AntiRead,
                        by,
                        fact(version, None),
                    ),
                }
                below /= 2;
            }
        }
    }

    /// Builds a binary tree of hubs whose leaves are the writers. Node `i` has the children `2i` and `2i + 1`, and
    /// the leaves start at `writers.len()`. Returns the graph index of node 0.
    fn tree(&mut self, writers: &[EdgeEnd], by: Order, fact: &impl Fn(Version, Version) -> EdgeEvidence) -> usize {
        let first = self.graph.edges.node_count();
        (0..writers.len()).for_each(|_| _ = self.graph.edges.add_node(()));
        for below in 2..2 * writers.len() {
            let (to, value) = match below.checked_sub(writers.len()) {
                Some(leaf) => (NodeIndex::new(writers[leaf].0), writers[leaf].1),
                None => (NodeIndex::new(first + below), None),
            };
            self.link(NodeIndex::new(first + below / 2), to, DependencyKind::Through, by, fact(None, value));
        }
        first
    }
}
