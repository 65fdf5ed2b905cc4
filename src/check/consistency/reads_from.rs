//! The reads-from relation of a history of registers, if each value identifies its write.

use std::collections::BTreeMap;

use super::Consistent;
use crate::anomaly::{ABORTED_READ, CONTRADICTORY_ANSWER, GARBAGE_READ};
use crate::finding::text;
use crate::model::{StateEffect, register_effect};
use crate::sentence::clause;
use partita_host::{Key, Value};
use partita_load::{History, Outcome};

/// The origin of the value that an operation read.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum ReadSource {
    /// The object's initial value.
    Initial,
    /// The write of the node with this index.
    Node(usize),
}

/// An operation that took effect.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Vertex {
    /// Its index in the history.
    pub(super) operation: usize,
    pub(super) key: Key,
    pub(super) session: u64,
    /// The operation before it in its session.
    pub(super) prior: Option<usize>,
    pub(super) source: Option<ReadSource>,
    pub(super) writes: bool,
}

/// The values that one operation read and wrote.
struct OperationEffect<'h> {
    operation: usize,
    key: Key,
    read: Option<&'h Value>,
    written: Option<&'h Value>,
    is_open: bool,
}

/// Returns the operations that took effect, in invocation order, so each follows its predecessors in its session. An operation
/// of unknown outcome is included only if its write was read.
pub(super) fn nodes(history: &History, initial: &Value) -> Result<Vec<Vertex>, Consistent> {
    let deeds = deeds(history)?;
    let mut writers: BTreeMap<(Key, &Value), Vec<usize>> = BTreeMap::new();
    for (index, deed) in deeds.iter().enumerate() {
        if let Some(written) = deed.written {
            writers.entry((deed.key, written)).or_default().push(index);
        }
    }
    // An operation whose write was read took effect, so its own read, if it has one, took place too.
    let mut happened: Vec<bool> = deeds.iter().map(|deed| !deed.is_open).collect();
    let mut sources: Vec<Option<Option<usize>>> = vec![None; deeds.len()];
    let mut queue: Vec<usize> = (0..deeds.len()).filter(|&index| happened[index]).collect();
    while let Some(index) = queue.pop() {
        let deed = &deeds[index];
        let Some(read) = deed.read else { continue };
        let source = source(history, deed, read, initial, writers.get(&(deed.key, read)).map_or(&[], Vec::as_slice))?;
        sources[index] = Some(source);
        if let Some(writer) = source.filter(|&writer| !happened[writer]) {
            happened[writer] = true;
            queue.push(writer);
        }
    }
    let mut numbers: Vec<usize> = vec![usize::MAX; deeds.len()];
    for (number, index) in (0..deeds.len()).filter(|&index| happened[index]).enumerate() {
        numbers[index] = number;
    }
    let mut latest: BTreeMap<u64, usize> = BTreeMap::new();
    let mut nodes = Vec::new();
    for (index, deed) in deeds.iter().enumerate().filter(|&(index, _)| happened[index]) {
        let session = history.operations[deed.operation].session;
        let prior = latest.get(&session).copied();
        if !deed.is_open {
            latest.insert(session, nodes.len());
        }
        let source = sources[index]
            .map(|writer| writer.map_or(ReadSource::Initial, |writer| ReadSource::Node(numbers[writer])));
        let writes = deed.written.is_some();
        nodes.push(Vertex { operation: deed.operation, key: deed.key, session, prior, source, writes });
    }
    Ok(nodes)
}

/// Returns the effect of each operation that may have happened.
fn deeds(history: &History) -> Result<Vec<OperationEffect<'_>>, Consistent> {
    let mut deeds = Vec::new();
    for (operation, what) in history.operations.iter().enumerate() {
        let answer = match &what.outcome {
            Outcome::Fail(_) => continue,
            Outcome::Info(_) => None,
            answer => Some(answer),
        };
        let (read, written) = match register_effect(&what.request, answer) {
            StateEffect::Set(to) => (None, Some(to)),
            StateEffect::Move { from, to } => (Some(from), Some(to)),
            StateEffect::Observe(found) => (Some(found), None),
            StateEffect::Nothing => continue,
            StateEffect::Never => {
                let explanation = text!("{}: the answer contradicts itself.", clause(history, operation));
                let anomaly = Some(CONTRADICTORY_ANSWER.to_owned());
                return Err(Consistent::No { anomaly, explanation, operations: vec![operation] });
            }
            StateEffect::Other => {
                let why = format!("{} ({}) is not an operation of a register", history.id(what), what.request);
                return Err(Consistent::Unknown { why });
            }
        };
        let Some(key) = what.request.key() else { continue };
        deeds.push(OperationEffect { operation, key, read, written, is_open: answer.is_none() });
    }
    Ok(deeds)
}

/// Returns the index of the effect that wrote the value `read`, or `None` if that is the initial value.
fn source(
    history: &History,
    deed: &OperationEffect<'_>,
    read: &Value,
    initial: &Value,
    writers: &[usize],
) -> Result<Option<usize>, Consistent> {
    let key = deed.key;
    match (writers, read == initial) {
        ([], true) => Ok(None),
        ([writer], false) => Ok(Some(*writer)),
        ([], false) => {
            let failed = |index: &usize| {
                let other = &history.operations[*index];
                let written = register_effect(&other.request, None);
                other.request.key() == Some(key)
                    && matches!(other.outcome, Outcome::Fail(_))
                    && matches!(written, StateEffect::Set(to) | StateEffect::Move { to, .. } if to == read)
            };
            let failed = (0..history.operations.len()).find(failed);
            let (anomaly, why) = match failed {
                Some(failed) => (
                    ABORTED_READ,
                    text!("the write of {} certainly did not happen: {}", read, clause(history, failed)),
                ),
                None => (GARBAGE_READ, text!("{} was never written", read)),
            };
            let explanation = text!("{}, but {}.", clause(history, deed.operation), why);
            let operations = failed.into_iter().chain([deed.operation]).collect();
            Err(Consistent::No { anomaly: Some(anomaly.to_owned()), explanation, operations })
        }
        _ => {
            let why = format!("{read} was written more than once to {key}, so the read does not identify its write");
            Err(Consistent::Unknown { why })
        }
    }
}
