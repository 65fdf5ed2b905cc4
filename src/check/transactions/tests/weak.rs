//! Brute-force oracles for the two weakest levels, which try every order of every object's versions.

use std::collections::BTreeSet;

use super::oracle::precedes;
use super::*;
use crate::testing::permutations;

/// An order of an object's writers, and the reads-from pairs that go with it.
struct Choice {
    writers: Vec<usize>,
    /// Pairs of writer and reader.
    read: Vec<(usize, usize)>,
}

/// Whether some order of each object's versions explains the reads at read committed (Adya 1999, section 3.2.2):
/// every read returns a final version of a transaction that takes effect, and there is no G0 or G1c cycle. A
/// transaction's view of its own writes is not constrained.
pub(super) fn is_read_committed(history: &TransactionHistory, order: Order) -> bool {
    for_some_fates(history, |took_effect| {
        let choices = |key: Key| {
            let orders = permutations(&writers(history, key, took_effect));
            orders.into_iter().flat_map(|order| readings(history, key, order)).collect::<Vec<_>>()
        };
        let per_object: Vec<Vec<Choice>> = keys(history).into_iter().map(choices).collect();
        is_some_acyclic(history, order, took_effect, &per_object, &mut Vec::new())
    })
}

/// Whether the transactions that take effect have one order of writes that agrees with the longest read of each list,
/// as far as that identifies its writers. Every value that was read must have been written once.
pub(super) fn is_read_uncommitted(history: &TransactionHistory, order: Order) -> bool {
    let transactions = history.transactions();
    let written = |key: Key, wanted: i64| {
        let all = transactions.iter().flat_map(|transaction| &transaction.operations);
        all.filter(|operation| operation.key() == key && operation.written() == Some(wanted)).count()
    };
    let is_sound = |Reading { key, found, .. }: &Reading| {
        let distinct: BTreeSet<i64> = found.iter().copied().collect();
        let once = |element: i64| found.iter().filter(|&&other| other == element).count() <= written(*key, element);
        distinct.into_iter().all(|element| written(*key, element) > 0 && once(element))
    };
    reads(history).iter().all(is_sound)
        && for_some_fates(history, |took_effect| {
            let taking: Vec<usize> = (0..transactions.len()).filter(|&index| took_effect[index]).collect();
            permutations(&taking).iter().any(|serial| {
                let place = |index: usize| serial.iter().position(|&other| other == index);
                let in_time = serial.iter().enumerate().all(|(at, &later)| {
                    serial[at + 1..].iter().all(|&earlier| !precedes(history.transactions(), order, earlier, later))
                });
                let in_order = |key: Key| {
                    let longest = longest(history, key);
                    let seen = longest.iter().filter_map(|&element| writer(history, key, element));
                    let mut shown: Vec<usize> =
                        seen.filter(|&index| transactions[index].fate != Fate::Aborted).collect();
                    shown.dedup();
                    // A writer that was read took effect, and its writes are adjacent. Unread writes come later.
                    let places: Option<Vec<usize>> = shown.iter().map(|&index| place(index)).collect();
                    let last = places.as_ref().and_then(|places| places.last().copied());
                    let is_unread = |&index: &usize| !longest.contains(&last_write(history, key, index));
                    let mut unread = writers(history, key, took_effect).into_iter().filter(is_unread);
                    places.is_some_and(|places| places.is_sorted_by(|a, b| a < b))
                        && (!is_list(history, key) || unread.all(|index| place(index) >= last))
                };
                in_time && keys(history).into_iter().all(in_order)
            })
        })
}

/// Whether the predicate holds for some choice of the transactions of unknown fate that take effect.
pub(super) fn for_some_fates(history: &TransactionHistory, will_do: impl Fn(&[bool]) -> bool) -> bool {
    let fates: Vec<Fate> = history.transactions().iter().map(|transaction| transaction.fate).collect();
    let unknown: Vec<usize> = (0..fates.len()).filter(|&index| fates[index] == Fate::Unknown).collect();
    (0..1u32 << unknown.len()).any(|chosen| {
        let mut took_effect: Vec<bool> = fates.iter().map(|&fate| fate == Fate::Committed).collect();
        for (bit, &index) in unknown.iter().enumerate() {
            took_effect[index] = chosen >> bit & 1 == 1;
        }
        will_do(&took_effect)
    })
}

/// The ways in which all reads of an object can be explained by this order of its writers; none, if one cannot.
fn readings(history: &TransactionHistory, key: Key, writers: Vec<usize>) -> Vec<Choice> {
    let mut ways = vec![Vec::new()];
    for reading in reads(history).into_iter().filter(|reading| reading.key == key) {
        let reader = reading.reader;
        let sources = if is_list(history, key) {
            list_sources(history, &writers, &reading)
        } else {
            register_sources(history, &writers, &reading)
        };
        ways = ways
            .into_iter()
            .flat_map(|way: Vec<(usize, usize)>| {
                sources
                    .iter()
                    .map(move |source| way.iter().copied().chain(source.map(|writer| (writer, reader))).collect())
            })
            .collect();
    }
    ways.into_iter().map(|read| Choice { writers: writers.clone(), read }).collect()
}

/// The possible writers of the value that a reader found in a register; `None`: no other transaction.
fn register_sources(history: &TransactionHistory, writers: &[usize], reading: &Reading) -> Vec<Option<usize>> {
    let &Reading { reader, key, own, ref found } = reading;
    let Some(&found) = found.first() else { return vec![None] };
    let own = written(history, key, reader)[..own].contains(&found).then_some(None);
    let final_writers =
        writers.iter().filter(|&&writer| writer != reader && last_write(history, key, writer) == found);
    own.into_iter().chain(final_writers.copied().map(Some)).collect()
}

/// The possible sources of a read of a list: all appends of a prefix of the writers, and any part of the reader's
/// own.
fn list_sources(history: &TransactionHistory, writers: &[usize], reading: &Reading) -> Vec<Option<usize>> {
    let &Reading { reader, key, own, ref found } = reading;
    let (mut content, mut sources) = (Vec::new(), Vec::new());
    if found.is_empty() {
        sources.push(None);
    }
    for &writer in writers {
        let appended = written(history, key, writer);
        let lengths = if writer == reader { 1..=own } else { appended.len()..=appended.len() };
        for length in lengths {
            if *found == [&content[..], &appended[..length]].concat() {
                sources.push((writer != reader).then_some(writer));
            }
        }
        content.extend(appended);
    }
    sources
}

fn is_some_acyclic(
    history: &TransactionHistory,
    order: Order,
    took_effect: &[bool],
    left: &[Vec<Choice>],
    edges: &mut Vec<(usize, usize)>,
) -> bool {
    let Some((choices, left)) = left.split_first() else { return is_acyclic(history, order, took_effect, edges) };
    choices.iter().any(|Choice { writers, read }| {
        let before = edges.len();
        edges.extend(writers.windows(2).map(|pair| (pair[0], pair[1])));
        edges.extend(read);
        let is_found = is_some_acyclic(history, order, took_effect, left, edges);
        edges.truncate(before);
        is_found
    })
}

/// Whether the edges are acyclic, by repeatedly removing a transaction without predecessors.
fn is_acyclic(history: &TransactionHistory, order: Order, took_effect: &[bool], edges: &[(usize, usize)]) -> bool {
    let mut left: Vec<usize> = (0..took_effect.len()).filter(|&index| took_effect[index]).collect();
    while !left.is_empty() {
        let is_first = |&&index: &&usize| {
            !left.iter().any(|&other| {
                edges.contains(&(other, index)) || precedes(history.transactions(), order, other, index)
            })
        };
        let Some(&first) = left.iter().find(is_first) else { return false };
        left.retain(|&index| index != first);
    }
    true
}

pub(super) fn keys(history: &TransactionHistory) -> BTreeSet<Key> {
    history.transactions().iter().flat_map(|transaction| &transaction.operations).map(MicroOperation::key).collect()
}

pub(super) fn is_list(history: &TransactionHistory, key: Key) -> bool {
    let mut all = history.transactions().iter().flat_map(|transaction| &transaction.operations);
    all.any(|operation| operation.key() == key && operation.is_on_list())
}

pub(super) fn written(history: &TransactionHistory, key: Key, index: usize) -> Vec<i64> {
    let operations = history.transactions()[index].operations.iter();
    operations.filter(|operation| operation.key() == key).filter_map(MicroOperation::written).collect()
}

fn last_write(history: &TransactionHistory, key: Key, index: usize) -> i64 {
    *written(history, key, index).last().expect("a writer")
}

fn writers(history: &TransactionHistory, key: Key, took_effect: &[bool]) -> Vec<usize> {
    (0..took_effect.len()).filter(|&index| took_effect[index] && !written(history, key, index).is_empty()).collect()
}

/// The only transaction that wrote this, if there is only one.
fn writer(history: &TransactionHistory, key: Key, value: i64) -> Option<usize> {
    let times = |index: usize| written(history, key, index).iter().filter(|&&other| other == value).count();
    let all: Vec<usize> = (0..history.transactions().len()).flat_map(|index| vec![index; times(index)]).collect();
    if let [one] = all[..] { Some(one) } else { None }
}

/// What a committed transaction has read.
pub(super) struct Reading {
    pub(super) reader: usize,
    pub(super) key: Key,
    /// How often the reader had written the object before.
    own: usize,
    pub(super) found: Vec<i64>,
}

pub(super) fn reads(history: &TransactionHistory) -> Vec<Reading> {
    let mut readings = Vec::new();
    for (reader, transaction) in history.transactions().iter().enumerate() {
        for (place, operation) in transaction.operations.iter().enumerate() {
            let found = match operation {
                MicroOperation::ReadList { found, .. } => found.clone(),
                MicroOperation::ReadRegister { found, .. } => found.iter().copied().collect(),
                _ => continue,
            };
            let key = operation.key();
            let before = transaction.operations[..place].iter().filter(|operation| operation.key() == key);
            readings.push(Reading { reader, key, own: before.filter_map(MicroOperation::written).count(), found });
        }
    }
    readings
}

/// The first of the longest readings of an object.
pub(super) fn longest(history: &TransactionHistory, key: Key) -> Vec<i64> {
    let of_key = reads(history).into_iter().filter(|reading| reading.key == key && is_list(history, key));
    of_key
        .fold(Vec::new(), |longest, Reading { found, .. }| if found.len() > longest.len() { found } else { longest })
}
