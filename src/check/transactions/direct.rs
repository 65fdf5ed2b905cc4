//! Anomalies that show without a cycle: in one transaction, or in the versions of one object.

use std::collections::{BTreeMap, BTreeSet};

use super::anomaly::{Anomaly, AnomalyKind};
use super::history::{Fate, MicroOperation, TransactionHistory};
use super::level::Order;
use super::objects::{CommittedRead, ObjectVersions, ReadResult, Version, Writer};
use crate::finding::{Link, Text};
use crate::sentence::list;
use partita_host::{Key, Value};
use partita_kernel::Gather;

/// The maximum number of transactions that an explanation lists.
const NAMED: usize = 5;

/// Collects the first anomaly of each kind.
pub(super) struct Direct<'h> {
    history: &'h TransactionHistory,
    found: BTreeMap<AnomalyKind, Anomaly>,
}

/// The first anomaly of each kind that shows without a cycle.
pub(super) fn direct(history: &TransactionHistory, objects: &[ObjectVersions<'_>]) -> Vec<Anomaly> {
    let mut direct = Direct { history, found: BTreeMap::new() };
    let by_key: BTreeMap<Key, &ObjectVersions<'_>> = objects.iter().map(|object| (object.key, object)).gather();
    for index in 0..history.transactions().len() {
        direct.within(index, &by_key);
    }
    for object in objects {
        let clean = direct.clean(object);
        for read in &object.reads {
            // Most reads of a list are prefixes of the longest read, which was already checked.
            if !matches!(read.found, ReadResult::List(elements) if clean.starts_with(elements)) {
                direct.sources(object, read);
            }
            direct.intermediate(object, read);
        }
        if object.is_list {
            direct.orders(object);
            direct.own_orders(object);
            direct.dirty_updates(object);
        }
        direct.lost_updates(object);
    }
    direct.found.into_values().collect()
}

/// A transaction's view of an object, from its own operations.
#[derive(Default)]
struct OwnView<'h> {
    /// The value that the transaction last read, or last wrote to a register.
    held: Option<ReadResult<'h>>,
    /// The elements that the transaction has appended since then.
    appended: Vec<i64>,
}

impl OwnView<'_> {
    fn allows(&self, found: ReadResult<'_>) -> bool {
        match (self.held, found) {
            (Some(ReadResult::List(held)), ReadResult::List(found)) => {
                found.len() == held.len() + self.appended.len()
                    && found.starts_with(held)
                    && found.ends_with(&self.appended)
            }
            (None, ReadResult::List(found)) => found.ends_with(&self.appended),
            (Some(held), found) => held == found,
            (None, _) => true,
        }
    }
}

impl Direct<'_> {
    fn add(&mut self, kind: AnomalyKind, mut transactions: Vec<usize>, story: impl FnOnce() -> String) {
        self.found.entry(kind).or_insert_with(|| {
            let mut seen = BTreeSet::new();
            transactions.retain(|&transaction| seen.insert(transaction));
            Anomaly { kind, order: Order::Any, transactions, story: vec![story()], edges: Vec::new() }
        });
    }

    /// Checks that each read of a transaction agrees with the transaction's own operations.
    fn within(&mut self, index: usize, objects: &BTreeMap<Key, &ObjectVersions<'_>>) {
        let mut known: BTreeMap<Key, OwnView<'_>> = BTreeMap::new();
        let name = self.history.name(index);
        for (place, operation) in self.history.transactions()[index].operations.iter().enumerate() {
            let key = operation.key();
            let (object, known) = (objects[&key], known.entry(key).or_default());
            let found = match operation {
                MicroOperation::Append { element, .. } => {
                    known.appended.push(*element);
                    continue;
                }
                MicroOperation::Write { value, .. } => {
                    known.held = Some(ReadResult::Register(Some(*value)));
                    continue;
                }
                MicroOperation::ReadList { found, .. } => ReadResult::List(found),
                MicroOperation::ReadRegister { found, .. } => ReadResult::Register(*found),
            };
            let is_later = |value: &i64| {
                matches!(object.writers.get(value), Some(&Writer::One { transaction, place: written, .. })
                    if transaction == index && written > place)
            };
            let early = match found {
                ReadResult::List(_) if !object.last_writes.contains_key(&index) => None,
                ReadResult::List(elements) => elements.iter().find(|value| is_later(value)).copied(),
                ReadResult::Register(value) => value.filter(is_later),
            };
            if let Some(value) = early {
                let story = || format!("{name} reads {value} from {key} before its own write of that value.");
                // Elle's future read, a cycle of one transaction.
                self.add(AnomalyKind::G1c, vec![index], story);
            } else if !known.allows(found) {
                let history = self.history;
                let story = || {
                    let (expected, foreign) =
                        (expectation(known, found), newly_seen(history, object, (index, known), found));
                    format!("{name} reads {} from {key}, {expected}{foreign}.", shown(found))
                };
                self.add(AnomalyKind::Internal, vec![index], story);
            }
            *known = OwnView { held: Some(found), appended: Vec::new() };
        }
    }

    /// Returns the longest read of a list if its elements are distinct and each has a single writer that did not
    /// abort. Otherwise returns an empty list.
    fn clean<'o>(&self, object: &ObjectVersions<'o>) -> &'o [i64] {
        let longest = object.longest();
        let mut seen = BTreeSet::new();
        let is_clean = |&value: &i64| {
            let writer = object.writer(Some(value)).map(|writer| self.history.transactions()[writer].fate);
            seen.insert(value) && writer.is_some_and(|fate| fate != Fate::Aborted)
        };
        if longest.iter().all(is_clean) { longest } else { &[] }
    }

    /// Checks a read for duplicate elements, values that were never written, and values of aborted transactions.
    fn sources(&mut self, object: &ObjectVersions<'_>, read: &CommittedRead<'_>) {
        let (history, key, reader) = (self.history, object.key, read.transaction);
        let name = history.name(reader);
        let of_register;
        let values = match read.found {
            ReadResult::List(elements) => elements,
            ReadResult::Register(value) => {
                of_register = value;
                of_register.as_slice()
            }
        };
        let mut seen = BTreeSet::new();
        for value in values {
            if !seen.insert(value) {
                let story = || format!("{name} reads {} from {key}, with {value} twice.", shown(read.found));
                if object.writers.get(value) != Some(&Writer::Several) {
                    self.add(AnomalyKind::DuplicateElement, vec![reader], story);
                }
            }
            match object.writers.get(value) {
                None => self.add(AnomalyKind::GarbageRead, vec![reader], || {
                    format!("{name} reads {value} from {key}, which was never written.")
                }),
                Some(&Writer::One { transaction, .. }) => {
                    if history.transactions()[transaction].fate == Fate::Aborted {
                        let writer = history.name(transaction);
                        self.add(AnomalyKind::G1a, vec![transaction, reader], || {
                            format!("{name} reads {value} from {key}, which {writer} wrote, and {writer} aborted.")
                        });
                    }
                }
                Some(Writer::Several) => (),
            }
        }
    }

    /// Checks that a read returned its writer's final value, and not an intermediate one (G1b).
    fn intermediate(&mut self, object: &ObjectVersions<'_>, read: &CommittedRead<'_>) {
        let (history, key, reader) = (self.history, object.key, read.transaction);
        let version = read.found.version();
        if let (Some(value), Some(writer)) = (version, object.writer(version))
            && writer != reader
            && object.last_writes[&writer] != value
        {
            let (last, name, writer_name) = (object.last_writes[&writer], history.name(reader), history.name(writer));
            self.add(AnomalyKind::G1b, vec![writer, reader], || {
                format!(
                    "{name} reads {value} from {key}, but {writer_name}, which wrote it, goes on to write {last}."
                )
            });
        }
    }

    /// Checks that all reads of a list are prefixes of the longest.
    fn orders(&mut self, object: &ObjectVersions<'_>) {
        let longest = object.longest();
        let first_longest = object.reads.iter().find(|read| read.found == ReadResult::List(longest));
        for read in &object.reads {
            let ReadResult::List(elements) = read.found else { continue };
            if let Some(other) = first_longest
                && !longest.starts_with(elements)
            {
                let (name, other_name) = (self.history.name(read.transaction), self.history.name(other.transaction));
                self.add(AnomalyKind::IncompatibleOrder, vec![read.transaction, other.transaction], || {
                    let place = elements.iter().zip(longest).take_while(|(one, two)| one == two).count();
                    let (one, two) = (around(elements, place), around(longest, place));
                    format!(
                        "{name} reads {one} from {}, and {other_name} reads {two}; neither is a prefix of the other.",
                        object.key
                    )
                });
            }
        }
    }

    /// Checks that the longest read of a list has each transaction's appends in order and without gaps.
    fn own_orders(&mut self, object: &ObjectVersions<'_>) {
        let longest = object.longest();
        let first_place = || longest.iter().enumerate().rev().map(|(place, &value)| (value, place)).gather();
        let mut places: Option<BTreeMap<i64, usize>> = None;
        for (place, value) in longest.iter().enumerate() {
            let Some(&Writer::One { transaction, previous: Some(previous), .. }) = object.writers.get(value) else {
                continue;
            };
            let mut is_before = || {
                let places = places.get_or_insert_with(first_place);
                places.get(&previous).is_some_and(|&before| before < place)
            };
            let has_aborted = self.history.transactions()[transaction].fate == Fate::Aborted;
            if has_aborted || longest[..place].last() == Some(&previous) || is_before() {
                continue;
            }
            let reader = object.reads.iter().find(|read| read.found == ReadResult::List(longest));
            let reader = reader.map_or(transaction, |read| read.transaction);
            let (name, writer) = (self.history.name(reader), self.history.name(transaction));
            return self.add(AnomalyKind::IncompatibleOrder, vec![transaction, reader], || {
                let (key, shown) = (object.key, around(longest, place));
                format!("{name} reads {shown} from {key}, but {writer} appends {previous} before {value}.")
            });
        }
    }

    /// Checks that no committed element follows an aborted one in a list.
    fn dirty_updates(&mut self, object: &ObjectVersions<'_>) {
        let writers = object.longest().iter().filter_map(|&value| Some((value, object.writer(Some(value))?)));
        let mut aborted: Option<(i64, usize)> = None;
        for (value, writer) in writers {
            match (self.history.transactions()[writer].fate, aborted) {
                (Fate::Aborted, _) => aborted = Some((value, writer)),
                (_, Some((dirty, from))) => {
                    let (name, source) = (self.history.name(writer), self.history.name(from));
                    return self.add(AnomalyKind::DirtyUpdate, vec![from, writer], || {
                        format!("{name} appends {value} to {} after {dirty} from the aborted {source}.", object.key)
                    });
                }
                _ => (),
            }
        }
    }

    /// Checks that no two transactions read and then replaced the same version.
    fn lost_updates(&mut self, object: &ObjectVersions<'_>) {
        if self.found.contains_key(&AnomalyKind::LostUpdate) {
            return;
        }
        let mut updates: BTreeMap<Version, Vec<usize>> = BTreeMap::new();
        for update in &object.updates {
            let value = update.read.and_then(|value| object.writers.get(&value));
            if value != Some(&Writer::Several) {
                updates.entry(update.read).or_default().push(update.transaction);
            }
        }
        let Some((version, transactions)) = updates.into_iter().find(|(_, transactions)| transactions.len() > 1)
        else {
            return;
        };
        let names: Vec<_> = transactions.iter().map(|&transaction| self.history.name(transaction)).collect();
        let state = match version {
            Some(value) if object.is_list => format!("as of {value}"),
            Some(value) => format!("as {value}"),
            None => "before its first write".into(),
        };
        let story = format!("{} all read {} {state}, and all write it.", list(&names, NAMED), object.key);
        let next = transactions.iter().cycle().skip(1);
        let edge = |(&from, &to): (&usize, &usize)| {
            let (one, other) = (self.history.name(from), self.history.name(to));
            let words = format!("{one} reads {} {state}, which {other} replaces.", object.key);
            Link::between(from, to, "rw", Some(object.key), Text::data(words))
        };
        let edges = transactions.iter().zip(next).filter(|(from, to)| from != to).take(NAMED).map(edge).collect();
        self.add(AnomalyKind::LostUpdate, transactions, || story);
        self.found.entry(AnomalyKind::LostUpdate).and_modify(|anomaly| anomaly.edges = edges);
    }
}

/// How many elements of a list are shown before the one that matters, and from there on.
const NEARBY: (usize, usize) = (2, 4);

/// Formats the part of a list around the index `place`, or the whole list if it is short.
fn around(elements: &[i64], place: usize) -> String {
    let (from, to) = (place.saturating_sub(NEARBY.0), (place + NEARBY.1).min(elements.len()));
    if elements.len() <= NEARBY.0 + NEARBY.1 || from >= to {
        return Value::List(elements.to_vec()).in_brief();
    }
    let near: Vec<_> = elements[from..to].iter().map(ToString::to_string).collect();
    let before = if from > 0 { "..., " } else { "" };
    let after = if to < elements.len() { ", ..." } else { "" };
    format!("[{before}{}{after}]", near.join(", "))
}

fn shown(found: ReadResult<'_>) -> String {
    match found {
        ReadResult::List(elements) => Value::List(elements.to_vec()).in_brief(),
        ReadResult::Register(Some(value)) => value.to_string(),
        ReadResult::Register(None) => "nil".into(),
    }
}

/// Returns a clause with the elements of other transactions that a read has, and that an earlier read of its transaction lacks.
fn newly_seen(
    history: &TransactionHistory,
    object: &ObjectVersions<'_>,
    (reader, known): (usize, &OwnView<'_>),
    found: ReadResult<'_>,
) -> String {
    let (Some(ReadResult::List(held)), ReadResult::List(found)) = (known.held, found) else { return String::new() };

    let held: BTreeSet<_> = held.iter().gather();
    let mut foreign = Vec::new();
    for element in found.iter().filter(|element| !held.contains(element)) {
        let writer = object.writer(Some(*element)).filter(|&writer| writer != reader);
        foreign.extend(writer.map(|writer| format!("{element} of {}", history.name(writer))));
    }
    if foreign.is_empty() {
        return String::new();
    }
    format!(": between two of its reads, the writes of other transactions became visible ({})", list(&foreign, NAMED))
}

/// Returns a clause that says what a read should have returned.
fn expectation(known: &OwnView<'_>, found: ReadResult<'_>) -> String {
    match (known.held, found) {
        (None, _) => format!("although it has just appended {:?}", known.appended),
        (Some(ReadResult::List(held)), _) => {
            let expected = Value::List([held, &known.appended].concat()).in_brief();
            format!("although its own operations imply {expected}")
        }
        (Some(held), _) => format!("although its own operations imply {}", shown(held)),
    }
}
