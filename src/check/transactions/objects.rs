//! The objects of a history, with the writer and the readers of each version.
//!
//! A version is identified by the value that created it: a register's value, a list's last element, or `None` before
//! the first write. So it identifies its writer, provided that no value is written twice (Elle's traceability).

use std::collections::{BTreeMap, BTreeSet};

use super::history::{Fate, MicroOperation, TransactionHistory};
use partita_host::Key;

/// A version of an object, identified by the value that created it.
pub(super) type Version = Option<i64>;

/// The writer of a value.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Writer {
    One {
        transaction: usize,
        /// The index of the write among the transaction's operations.
        place: usize,
        /// The transaction's previous write to the object.
        previous: Version,
    },
    /// Several operations wrote the value, so a read of it has no known source.
    Several,
}

/// The result of a read.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum ReadResult<'h> {
    List(&'h [i64]),
    Register(Option<i64>),
}

impl ReadResult<'_> {
    pub(super) fn version(&self) -> Version {
        match self {
            Self::List(elements) => elements.last().copied(),
            Self::Register(value) => *value,
        }
    }
}

/// A read by a committed transaction.
#[derive(Clone, Copy, Debug)]
pub(super) struct CommittedRead<'h> {
    pub(super) transaction: usize,
    pub(super) found: ReadResult<'h>,
}

/// A committed transaction that read a version before it wrote the object.
#[derive(Clone, Copy, Debug)]
pub(super) struct ReadModifyWrite {
    pub(super) transaction: usize,
    pub(super) read: Version,
}

/// One list or register.
#[derive(Debug)]
pub(super) struct ObjectVersions<'h> {
    pub(super) key: Key,
    pub(super) is_list: bool,
    pub(super) writers: BTreeMap<i64, Writer>,
    /// The last write of each transaction that writes the object, by transaction.
    pub(super) last_writes: BTreeMap<usize, i64>,
    /// All reads, in the order of the history.
    pub(super) reads: Vec<CommittedRead<'h>>,
    pub(super) updates: Vec<ReadModifyWrite>,
}

impl<'h> ObjectVersions<'h> {
    fn new(key: Key, is_list: bool) -> Self {
        let (writers, last_writes) = (BTreeMap::new(), BTreeMap::new());
        Self { key, is_list, writers, last_writes, reads: Vec::new(), updates: Vec::new() }
    }

    /// The one transaction that wrote a version.
    pub(super) fn writer(&self, version: Version) -> Option<usize> {
        match self.writers.get(&version?) {
            Some(&Writer::One { transaction, .. }) => Some(transaction),
            _ => None,
        }
    }

    /// Whether every value that was read has a unique writer.
    pub(super) fn identifies_writers(&self) -> bool {
        let is_told = |value: &i64| self.writers.get(value) != Some(&Writer::Several);
        match self.is_list {
            true => self.longest().iter().all(is_told),
            false => self.reads.iter().filter_map(|read| read.found.version()).all(|value| is_told(&value)),
        }
    }

    /// Whether the order of a list's versions is known, because at most one writer that took effect was never read.
    pub(super) fn is_ordered(&self, took_effect: &[bool]) -> bool {
        let read: BTreeSet<i64> = self.longest().iter().copied().collect();
        let last_writes = self.last_writes.iter().filter(|&(&transaction, _)| took_effect[transaction]);
        last_writes.filter(|&(_, value)| !read.contains(value)).count() <= 1
    }

    /// Returns the longest list that was read; the first, if several are equally long.
    pub(super) fn longest(&self) -> &'h [i64] {
        let mut longest: &[i64] = &[];
        for read in &self.reads {
            if let ReadResult::List(elements) = read.found
                && elements.len() > longest.len()
            {
                longest = elements;
            }
        }
        longest
    }
}

/// All objects, by key.
pub(super) fn objects(history: &TransactionHistory) -> Vec<ObjectVersions<'_>> {
    let mut objects: BTreeMap<Key, ObjectVersions<'_>> = BTreeMap::new();
    for (index, transaction) in history.transactions().iter().enumerate() {
        for (place, operation) in transaction.operations.iter().enumerate() {
            let key = operation.key();
            let object = objects.entry(key).or_insert_with(|| ObjectVersions::new(key, operation.is_on_list()));
            let found = match operation {
                MicroOperation::ReadList { found, .. } => ReadResult::List(found),
                MicroOperation::ReadRegister { found, .. } => ReadResult::Register(*found),
                MicroOperation::Append { element: value, .. } | MicroOperation::Write { value, .. } => {
                    note_write(object, index, place, *value);
                    continue;
                }
            };
            object.reads.push(CommittedRead { transaction: index, found });
        }
    }
    let mut objects: Vec<_> = objects.into_values().collect();
    for object in &mut objects {
        note_updates(history, object);
    }
    objects
}

fn note_write(object: &mut ObjectVersions<'_>, transaction: usize, place: usize, value: i64) {
    let previous = object.last_writes.insert(transaction, value);
    let new = Writer::One { transaction, place, previous };
    let writer = object.writers.entry(value).or_insert(new);
    if *writer != new {
        *writer = Writer::Several;
    }
}

/// Finds the transactions whose first access to the object is a read and that write it afterwards.
fn note_updates(history: &TransactionHistory, object: &mut ObjectVersions<'_>) {
    let mut last = None;
    for read in &object.reads {
        let transaction = &history.transactions()[read.transaction];
        let is_first_read = last.replace(read.transaction) != Some(read.transaction);
        if is_first_read && transaction.fate == Fate::Committed && object.last_writes.contains_key(&read.transaction)
        {
            let first = transaction.operations.iter().find(|operation| operation.key() == object.key);
            if first.is_some_and(|operation| operation.written().is_none()) {
                object.updates.push(ReadModifyWrite { transaction: read.transaction, read: read.found.version() });
            }
        }
    }
}

/// Returns for each transaction whether it certainly took effect: it committed, or its fate is unknown but one of its
/// writes was read.
pub(super) fn took_effect(history: &TransactionHistory, objects: &[ObjectVersions<'_>]) -> Vec<bool> {
    let mut took_effect: Vec<bool> =
        history.transactions().iter().map(|transaction| transaction.fate == Fate::Committed).collect();
    for object in objects {
        let last_elements = object.reads.iter().filter_map(|read| read.found.version());
        for value in last_elements.chain(object.longest().iter().copied()) {
            if let Some(writer) = object.writer(Some(value)) {
                took_effect[writer] |= history.transactions()[writer].fate == Fate::Unknown;
            }
        }
    }
    took_effect
}
