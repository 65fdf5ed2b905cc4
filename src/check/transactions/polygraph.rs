//! The polygraph: the order of starts and commits that the reads of a history force, and the choices left open.
//!
//! A polygraph (Papadimitriou 1979, "The Serializability of Concurrent Database Updates", section 4) is a precedence
//! graph together with pairs of alternative edges. Under snapshot isolation its nodes are starts and commits (Zhang
//! et al. 2023, "Viper: A Fast Snapshot Isolation Checker"); in a serial execution the two coincide.
//!
//! - The reader of a version starts after its writer commits, and before the next version's writer commits.
//! - A transaction that reads a version and writes the object replaces exactly that version. Versions thus form
//!   chains, and only the order of the chains is open.
//! - The chain with the object's initial version comes first.
//!
//! The numbers of nodes and edges are linear in the number of operations.

use std::ops::Range;

use super::acyclic::{Acyclic, NONE, number};
use super::choices::{Edge, NO_EDGE};
use super::history::{Fate, TransactionHistory};
use super::level::Order;
use super::objects::ReadResult;
use super::plan::{Access, Left, Plans};
use super::precedence::session_pairs;
use super::search::Execution;
use partita_kernel::{Arrange, Time};

/// A sequence of consecutive versions of an object.
#[derive(Clone, Copy, Debug)]
pub(super) struct Chain {
    /// The index of the object.
    pub(super) object: usize,
    /// The start and the commit of the first version's writer.
    pub(super) begin: u32,
    pub(super) commit: u32,
    /// The commit of the last version's writer.
    pub(super) end: u32,
    /// A node that follows the starts of all readers of the last version, or [`NONE`].
    pub(super) readers: u32,
}

impl Chain {
    /// Returns the edges that order this chain before `other`.
    pub(super) fn before(&self, other: &Self) -> [Edge; 2] {
        let readers = if self.readers == NONE { NO_EDGE } else { (self.readers, other.commit) };
        [(self.end, other.begin), readers]
    }
}

/// A step of the replay of an execution. The steps of one event run in this order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum EventCheck {
    /// Check that this access reads the value that it really returned.
    Find { object: usize, access: usize },
    /// A chain begins: check that the object's previous chain has ended.
    Begin { chain: usize },
    /// A chain's first version commits: check that all readers of the previous version have started.
    Commit { chain: usize },
    /// Apply the write of this access to the object.
    Leave { object: usize, access: usize },
}

/// The replay steps of all events.
pub(super) struct Tasks {
    tasks: Vec<EventCheck>,
    /// The offset of each event's steps in `tasks`, followed by the total length.
    starts: Vec<u32>,
}

impl Tasks {
    fn new(mut tasks: Vec<(u32, EventCheck)>, events: usize) -> Self {
        tasks.sort_unstable();
        let mut starts = vec![0; events + 1];
        tasks.iter().for_each(|&(event, _)| starts[event as usize + 1] += 1);
        for event in 0..events {
            starts[event + 1] += starts[event];
        }
        Self { tasks: tasks.into_iter().map(|(_, task)| task).collect(), starts }
    }

    /// Returns the indices of an event's steps.
    pub(super) fn of(&self, event: u32) -> Range<usize> {
        let [from, to] = [event as usize, event as usize + 1].map(|event| self.starts[event] as usize);
        from..to
    }

    pub(super) fn get(&self, number: usize) -> EventCheck {
        self.tasks[number]
    }
}

pub(super) struct Polygraph {
    pub(super) graph: Acyclic,
    /// The chains whose order is open.
    pub(super) chains: Vec<Chain>,
    pub(super) tasks: Tasks,
}

impl Polygraph {
    /// Builds the polygraph of the executions that respect `order`. Returns `None` if there can be no such execution.
    pub(super) fn new(
        history: &TransactionHistory,
        plans: &Plans<'_>,
        execution: Execution,
        order: Order,
    ) -> Option<Self> {
        let mut building = PolygraphBuilder::new(history, plans, execution);
        building.keep_order(history, plans, order);
        for (object, accesses) in plans.objects.iter().enumerate() {
            let sources = match accesses.iter().any(is_of_list) {
                true => sources_of_list(accesses),
                false => sources_of_register(accesses),
            };
            building.object(object, accesses, &sources?)?;
        }
        let PolygraphBuilder { hints, edges, chains, tasks, .. } = building;
        Some(Self { graph: Acyclic::new(&hints, &edges)?, chains, tasks: Tasks::new(tasks, hints.len()) })
    }
}

/// The origin of the version that a transaction read.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum VersionSource {
    /// The transaction did not read the object.
    Unasked,
    /// 0 for the initial version, and otherwise the index of the writing access plus 1.
    Version(usize),
    /// Several accesses may have written the version.
    Unclear,
}

const fn is_of_list(access: &Access<'_>) -> bool {
    matches!(access.found, Some(ReadResult::List(_))) || matches!(access.left, Some(Left::Elements(_)))
}

/// Returns each written value or element with the index of its access, sorted by value.
fn writers(accesses: &[Access<'_>]) -> Vec<(i64, usize)> {
    let mut writers: Vec<(i64, usize)> = Vec::new();
    for (place, access) in accesses.iter().enumerate() {
        match &access.left {
            None => {}
            Some(Left::Value(value)) => writers.push((*value, place)),
            Some(Left::Elements(elements)) => writers.extend(elements.iter().map(|&element| (element, place))),
        }
    }
    writers.sort_unstable();
    writers
}

/// Returns the accesses that wrote a value.
fn writers_of(writers: &[(i64, usize)], value: i64) -> impl Iterator<Item = usize> {
    let from = writers.partition_point(|&(other, _)| other < value);
    writers[from..].iter().take_while(move |&&(other, _)| other == value).map(|&(_, place)| place)
}

/// Returns the source of each access to a register, or `None` if a value that was read has no writer.
fn sources_of_register(accesses: &[Access<'_>]) -> Option<Vec<VersionSource>> {
    let writers = writers(accesses);
    let source = |(place, access): (usize, &Access<'_>)| match access.found {
        Some(ReadResult::Register(Some(value))) => {
            let mut others = writers_of(&writers, value).filter(|&writer| writer != place);
            let first = others.next()?;
            Some(if others.next().is_none() { VersionSource::Version(first + 1) } else { VersionSource::Unclear })
        }
        Some(_) => Some(VersionSource::Version(0)),
        None => Some(VersionSource::Unasked),
    };
    accesses.iter().enumerate().map(source).collect()
}

/// Returns the version of a list that each access read, or appended to according to the longest read. Returns `None`
/// if no order of versions explains the reads.
fn sources_of_list(accesses: &[Access<'_>]) -> Option<Vec<VersionSource>> {
    let found = |access: &Access<'_>| match access.found {
        Some(ReadResult::List(elements)) => Some(elements.len()),
        _ => None,
    };
    let writers = writers(accesses);
    let longest =
        accesses.iter().filter_map(|access| access.found).fold(&[][..], |longest: &[i64], found| match found {
            ReadResult::List(elements) if elements.len() > longest.len() => elements,
            _ => longest,
        });
    let mut sources = vec![VersionSource::Unasked; accesses.len()];
    if longest.iter().any(|&element| writers_of(&writers, element).nth(1).is_some()) {
        for (source, access) in sources.iter_mut().zip(accesses) {
            *source = found(access).map_or(VersionSource::Unasked, |_| VersionSource::Unclear);
        }
        return Some(sources);
    }
    // The length and the number of each version.
    let mut versions = vec![(0, 0)];
    let (mut length, mut version) = (0, 0);
    while let Some(&element) = longest.get(length) {
        let writer = writers_of(&writers, element).next()?;
        let Some(Left::Elements(elements)) = &accesses[writer].left else { return None };
        let is_first =
            std::mem::replace(&mut sources[writer], VersionSource::Version(version)) == VersionSource::Unasked;
        if !is_first || !longest[length..].starts_with(elements) {
            return None;
        }
        (length, version) = (length + elements.len(), writer + 1);
        versions.push((length, version));
    }
    for (source, access) in sources.iter_mut().zip(accesses) {
        if let Some(ReadResult::List(elements)) = access.found {
            let place = versions.binary_search_by_key(&elements.len(), |&(length, _)| length).ok()?;
            let found = VersionSource::Version(versions[place].1);
            let expected = std::mem::replace(source, found);
            if !longest.starts_with(elements) || expected != VersionSource::Unasked && expected != found {
                return None;
            }
        }
    }
    Some(sources)
}

struct PolygraphBuilder {
    execution: Execution,
    /// Each node's preferred position in the order.
    hints: Vec<u64>,
    edges: Vec<Edge>,
    chains: Vec<Chain>,
    tasks: Vec<(u32, EventCheck)>,
}

impl PolygraphBuilder {
    /// Creates the events of the transactions, ordered at first by the midpoints of their intervals.
    fn new(history: &TransactionHistory, plans: &Plans<'_>, execution: Execution) -> Self {
        let middle = |&place: &usize| {
            let transaction = &history.transactions()[plans.transactions[place]];
            transaction.invoked.as_nanos().midpoint(transaction.completed.as_nanos())
        };
        let mut by_time: Vec<usize> = (0..plans.transactions.len()).collect();
        by_time.arrange_by_key(middle);
        let events = if execution == Execution::Serial { 1 } else { 2 };
        let mut building = Self {
            execution,
            hints: vec![0; by_time.len() * events],
            edges: Vec::new(),
            chains: Vec::new(),
            tasks: Vec::new(),
        };
        for (hint, &place) in (1..).zip(&by_time) {
            building.hints[place * events..][..events].fill(hint);
        }
        if execution == Execution::Snapshots {
            building.edges.extend((0..number(by_time.len())).map(|place| (2 * place, 2 * place + 1)));
        }
        building
    }

    const fn begin(&self, transaction: u32) -> u32 {
        self.execution.begin(transaction)
    }

    const fn commit(&self, transaction: u32) -> u32 {
        self.execution.commit(transaction)
    }

    /// Adds an auxiliary node that stands for no event.
    fn node(&mut self) -> u32 {
        self.hints.push(0);
        number(self.hints.len() - 1)
    }

    /// Adds the session and real-time edges that `order` requires.
    fn keep_order(&mut self, history: &TransactionHistory, plans: &Plans<'_>, order: Order) {
        let place = |index: usize| number(plans.transactions.partition_point(|&other| other < index));
        if order >= Order::Session {
            for (one, next) in session_pairs(history, &plans.transactions) {
                self.edges.push((self.commit(place(one)), self.begin(place(next))));
            }
        }
        if order == Order::Realtime {
            self.keep_time(history, plans);
        }
    }

    /// Adds the real-time edges, through one auxiliary node for each run of completions that an invocation follows.
    /// Transactions that touch at one instant are concurrent.
    fn keep_time(&mut self, history: &TransactionHistory, plans: &Plans<'_>) {
        let mut events: Vec<(Time, bool, u32)> = Vec::new();
        for (place, &index) in (0..).zip(&plans.transactions) {
            let transaction = &history.transactions()[index];
            events.push((transaction.invoked, false, place));
            if transaction.fate == Fate::Committed {
                events.push((transaction.completed, true, place));
            }
        }
        events.sort_unstable();
        let (mut past, mut is_followed) = (NONE, true);
        for (_, is_over, place) in events {
            if is_over {
                if std::mem::take(&mut is_followed) {
                    let now = self.node();
                    if past != NONE {
                        self.edges.push((past, now));
                    }
                    past = now;
                }
                self.edges.push((self.commit(place), past));
            } else if past != NONE {
                self.edges.push((past, self.begin(place)));
                is_followed = true;
            }
        }
    }

    /// Adds the known edges and the open choices of an object. Returns `None` if two transactions replaced the same
    /// version.
    fn object(&mut self, object: usize, accesses: &[Access<'_>], sources: &[VersionSource]) -> Option<()> {
        let execution = self.execution;
        let transaction = |place: usize| accesses[place].transaction;
        // For each version, the access that replaced it and the accesses that only read it.
        let mut next: Vec<Option<usize>> = vec![None; accesses.len() + 1];
        let mut readers: Vec<(usize, usize)> = Vec::new();
        for (place, &source) in sources.iter().enumerate() {
            let VersionSource::Version(version) = source else { continue };
            if let Some(writer) = version.checked_sub(1) {
                self.edges.push((self.commit(transaction(writer)), self.begin(transaction(place))));
            }
            if accesses[place].left.is_none() {
                readers.push((version, place));
            } else if next[version].replace(place).is_some() {
                return None;
            }
        }
        readers.sort_unstable();
        let readers_of = |version: usize| {
            let from = readers.partition_point(|&(other, _)| other < version);
            readers[from..]
                .iter()
                .take_while(move |&&(other, _)| other == version)
                .map(|&(_, place)| transaction(place))
        };
        let is_known = |place: usize| matches!(sources[place], VersionSource::Version(_));
        let blind = (0..accesses.len()).filter(|&place| accesses[place].left.is_some() && !is_known(place));
        let mut chains: Vec<Chain> = Vec::new();
        for start in std::iter::once(0).chain(blind.map(|place| place + 1)) {
            let (mut first, mut last) = (start.checked_sub(1), start);
            while let Some(follower) = next[last] {
                let commit = self.commit(transaction(follower));
                self.edges.extend(readers_of(last).map(|reader| (execution.begin(reader), commit)));
                first.get_or_insert(follower);
                last = follower + 1;
            }
            let readers = self.all_begun(readers_of(last));
            let event = |place: Option<usize>, event: fn(&Self, u32) -> u32| {
                place.map_or(NONE, |place| event(self, transaction(place)))
            };
            let (begin, commit) = (event(first, Self::begin), event(first, Self::commit));
            chains.push(Chain { object, begin, commit, end: event(last.checked_sub(1), Self::commit), readers });
        }
        self.open(chains);
        self.unclear(object, accesses, sources);
        Some(())
    }

    /// Returns a node that follows the starts of all these transactions.
    fn all_begun(&mut self, mut transactions: impl Iterator<Item = u32>) -> u32 {
        let Some(first) = transactions.next() else { return NONE };
        let mut rest = transactions.peekable();
        if rest.peek().is_none() {
            return self.begin(first);
        }
        let all = self.node();
        for transaction in std::iter::once(first).chain(rest) {
            self.edges.push((self.begin(transaction), all));
        }
        all
    }

    /// Puts the first chain of an object before the others, whose order is open.
    fn open(&mut self, chains: Vec<Chain>) {
        let [first, others @ ..] = chains.as_slice() else { return };
        for (end, is_begin) in [(first.end, true), (first.readers, false)] {
            if end == NONE || others.is_empty() {
                continue;
            }
            let after = self.node();
            self.edges.push((end, after));
            let event = |chain: &Chain| if is_begin { chain.begin } else { chain.commit };
            self.edges.extend(others.iter().map(|chain| (after, event(chain))));
        }
        if others.len() > 1 {
            for chain in others {
                let number = self.chains.len();
                self.tasks.extend([
                    (chain.begin, EventCheck::Begin { chain: number }),
                    (chain.commit, EventCheck::Commit { chain: number }),
                ]);
                self.chains.push(*chain);
            }
        }
    }

    /// Adds replay steps for an object whose reads do not all identify their writers.
    fn unclear(&mut self, object: usize, accesses: &[Access<'_>], sources: &[VersionSource]) {
        if !sources.contains(&VersionSource::Unclear) {
            return;
        }
        for (place, (access, &source)) in accesses.iter().zip(sources).enumerate() {
            if source == VersionSource::Unclear {
                self.tasks.push((self.begin(access.transaction), EventCheck::Find { object, access: place }));
            }
            if access.left.is_some() {
                self.tasks.push((self.commit(access.transaction), EventCheck::Leave { object, access: place }));
            }
        }
    }
}
