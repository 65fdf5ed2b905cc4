//! Lost writes: acknowledged writes that are no longer visible.
//!
//! A write is lost only if all live replicas show an older state, because a stricter rule would refute every store
//! that repairs lazily. `stale_reads` finds old data, and `convergence` demands that every replica holds the write.

mod shortfalls;

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use self::shortfalls::Shortfall;
use super::final_state::LiveReplicas;
use super::finding::{Link, Text, text};
use super::growing::{elements, holds};
use super::precedence::{objects_by, precedes};
use super::sentence::clause;
use super::writes::{Kinds, Writers, Written, is_acknowledged_write, siblings, written};
use partita_host::{Key, Value};
use partita_kernel::{Arrange, Gather, Time};
use partita_load::{History, Operation, Outcome};

/// A write that is lost or resurrected, with typed evidence.
pub struct WriteAnomaly {
    /// The write, as an index into the history.
    pub write: usize,
    /// The read that shows the anomaly; `None` if the final state alone does.
    pub read: Option<usize>,
    /// The evidence, in a sentence.
    pub evidence: Text,
    /// The values that the replicas hold at the end, if those show the anomaly.
    pub(super) final_state: Text,
    /// Whether the write only stands for one of a [`Shortfall`].
    is_representative: bool,
}

/// The lost or the resurrected writes of a history.
#[derive(Default)]
pub struct WriteAnomalies {
    /// The anomalies, sorted by their writes.
    pub found: Vec<WriteAnomaly>,
    /// The writes that could have shown an anomaly, in no particular order.
    pub examined: Vec<usize>,
    /// The groups of writes in which the lost ones only stand for some of the group.
    pub shortfalls: Vec<Shortfall>,
}

impl WriteAnomaly {
    fn new(write: usize, read: Option<usize>, evidence: Text) -> Self {
        Self { write, read, evidence, final_state: Text::default(), is_representative: false }
    }

    /// Links a lost write to the evidence that it is gone.
    pub fn link(&self, history: &History) -> Link {
        let key = history.operations[self.write].request.key();
        let (words, final_state) = (self.evidence.clone(), self.final_state.clone());
        Link {
            from: self.write,
            to: self.read,
            kind: "lost",
            key,
            words,
            final_state,
            is_representative: self.is_representative,
        }
    }
}

/// The acknowledged writes of a history that are lost.
///
/// A write is lost if the last evidence shows a state older than the write. A value is older than a write if every write of
/// that value completed before this write was invoked. The initial nil is older than every write; a value that nobody wrote, or
/// whose write has an unknown outcome, is older than none. Siblings are older if each of them is. A log or a set is older than
/// an append or an insert whose element it lacks. The last evidence is the final state of all live replicas. If none was alive,
/// it is the read that was invoked last, unless an overlapping read saw something newer. A write that a newer write replaced is
/// not lost. If older states appear for a while and the newer state then returns, the reads were stale and nothing is lost. An
/// object that was used as two kinds of object is not judged. A counter has lost additions if it shows less than was
/// acknowledged, and a log has lost appends if it has fewer copies of an element.
pub fn lost_writes(history: &History, end: &LiveReplicas) -> WriteAnomalies {
    lost_writes_at(history, end, &|_| true, &|_| false, &|_| true)
}

/// As [`lost_writes`], for the objects that are judged. If a counter is too low, its suspect additions are the first to count as lost.
/// Only the selected writes get evidence, because the sentences cost more than the check.
pub fn lost_writes_at(
    history: &History,
    end: &LiveReplicas,
    is_judged: &dyn Fn(Key) -> bool,
    is_suspect: &dyn Fn(usize) -> bool,
    selected: &dyn Fn(usize) -> bool,
) -> WriteAnomalies {
    let mut answer = WriteAnomalies::default();
    for (key, object) in known_objects(history, is_judged) {
        answer.by_sum(&object, (end, key), is_suspect, selected);
        let is_acknowledged = |&&index: &&usize| is_acknowledged_write(&history.operations[index]);
        let acknowledged = object.operations.iter().filter(is_acknowledged).copied();
        if !end.shows(key) {
            answer.by_last_read(&object, acknowledged, selected);
        } else {
            answer.by_final_state(&object, acknowledged, (end, key), selected);
        }
    }
    answer.found.arrange_by_key(|lost| lost.write);
    answer
}

/// Finds resurrections at the end of a history. There are two kinds: some live replica holds a value or an element whose only
/// writes failed; or all live replicas hold an older state although a client had read the write that replaced it, whatever that
/// write's outcome. A replica that is merely behind resurrects nothing. Without a live replica there is no evidence.
pub(super) fn resurrected(history: &History, end: &LiveReplicas) -> WriteAnomalies {
    let mut answer = WriteAnomalies::default();
    for (key, object) in known_objects(history, &|_| true) {
        let values = end.values(key);
        if values.is_empty() {
            continue;
        }
        let elements: BTreeSet<i64> = object.operations.iter().filter_map(|&write| object.element(write)).gather();
        let (seen, held) = (object.first_seen(), HeldValues::new(&object, &values));
        for &write in &object.operations {
            let operation = &history.operations[write];
            let anomaly = |read: Option<usize>, says: Text| {
                let final_state = holdings(end, key);
                let evidence = text!("{}{}{}.", clause(history, write), says, final_state);
                WriteAnomaly { final_state, ..WriteAnomaly::new(write, read, evidence) }
            };
            if let Outcome::Fail(_) = operation.outcome {
                let attempted = Operation { outcome: Outcome::Info(String::new()), ..operation.clone() };
                let is_there = |value: &Value| match written(&attempted) {
                    Some(Written::Value(new)) if *new != Value::Nil && object.writers.of(new).is_empty() => {
                        Some(siblings(value).contains(new))
                    }
                    Some(Written::Element(new)) if !elements.contains(&new) => Some(held.has_element(new)),
                    _ => None,
                };
                let there: Vec<bool> = values.iter().filter_map(|&value| is_there(value)).collect();
                answer.examined.extend((!there.is_empty()).then_some(write));
                if there.contains(&true) {
                    answer.found.push(anomaly(None, text!(", but at the end ")));
                }
            } else if let Some(&read) = seen.get(&write) {
                answer.examined.push(write);
                if held.are_older(write) {
                    let read_told = clause(history, read);
                    let says = text!(", and {}, but at the end ", read_told);
                    answer.found.push(anomaly(Some(read), says));
                }
            }
        }
    }
    answer.found.arrange_by_key(|found| found.write);
    answer
}

/// Returns the judged objects that were used as only one kind of object.
fn known_objects<'h>(
    history: &'h History,
    is_judged: &dyn Fn(Key) -> bool,
) -> impl Iterator<Item = (Key, ObjectWrites<'h>)> {
    let (kinds, judged) =
        (Kinds::of(history), objects_by(history, |request| request.key().filter(|&key| is_judged(key))));
    let known = judged.into_iter().filter(move |(_, operations)| kinds.kind(operations).is_some());
    known.map(|(key, operations)| {
        (key, ObjectWrites { history, writers: Writers::among(history, &operations), operations })
    })
}

struct ObjectWrites<'h> {
    history: &'h History,
    operations: Vec<usize>,
    writers: Writers<'h>,
}

impl ObjectWrites<'_> {
    fn precedes(&self, a: usize, b: usize) -> bool {
        precedes(&self.history.operations[a], &self.history.operations[b])
    }

    /// The element that an operation put into its log or set.
    fn element(&self, write: usize) -> Option<i64> {
        match written(&self.history.operations[write]) {
            Some(Written::Element(element)) => Some(element),
            _ => None,
        }
    }

    fn is_older(&self, value: &Value, write: usize) -> bool {
        if let Some(element) = self.element(write) {
            return !holds(value, element);
        }
        siblings(value).iter().all(|value| self.was_written_before(value, self.writers.of(value), write))
    }

    /// Whether a value of a register, which has these writers, is older than a write.
    fn was_written_before(&self, value: &Value, writers: &[usize], write: usize) -> bool {
        match writers {
            [] => *value == Value::Nil,
            writers => writers.iter().all(|&writer| self.precedes(writer, write)),
        }
    }

    /// The value that an operation shows: an answered read, or a compare-and-set that found another value.
    fn seen(&self, index: usize) -> Option<&Value> {
        let operation = &self.history.operations[index];
        match &operation.outcome {
            Outcome::Ok(found) if operation.request.is_read() => Some(found),
            Outcome::No(found) => Some(found),
            _ => None,
        }
    }

    /// Maps each write to the first read that saw its value or element, provided that no other write could have produced it.
    fn first_seen(&self) -> BTreeMap<usize, usize> {
        let mut of_element: BTreeMap<i64, Vec<usize>> = BTreeMap::new();
        for &write in &self.operations {
            if let Some(element) = self.element(write) {
                of_element.entry(element).or_default().push(write);
            }
        }
        let mut seen = BTreeMap::new();
        let mut note = |writers: &[usize], read: usize| {
            if let [write] = writers {
                seen.entry(*write).or_insert(read);
            }
        };
        for &read in &self.operations {
            for value in self.seen(read).into_iter().flat_map(siblings) {
                note(self.writers.of(value), read);
                for element in elements(value).unwrap_or_default() {
                    note(of_element.get(element).map_or(&[], Vec::as_slice), read);
                }
            }
        }
        seen
    }

    /// Returns the time at which the last write of the value completed.
    fn written_at(&self, value: &Value) -> Option<Time> {
        let writers = self.writers.of(value);
        writers.iter().map(|&writer| self.history.operations[writer].completed).max()
    }

    /// Returns the end of a sentence that explains why `value` is older than `write`.
    fn origin(&self, value: &Value, write: usize) -> Text {
        if self.element(write).is_some() {
            return ".".into();
        }
        let newest = siblings(value).iter().max_by_key(|value| self.written_at(value)).unwrap_or(value);
        match self.writers.of(newest).last() {
            Some(&writer) => text!(", and {} is older: {}.", newest, clause(self.history, writer)),
            None => text!(", and {} is the initial value.", newest),
        }
    }
}

/// The final values of an object on all replicas, prepared for comparison with many writes.
struct HeldValues<'o> {
    object: &'o ObjectWrites<'o>,
    /// Each sibling with its writers.
    siblings: Vec<(&'o Value, &'o [usize])>,
    /// The elements of all logs and sets, ascending.
    elements: Vec<i64>,
}

impl<'o> HeldValues<'o> {
    fn new(object: &'o ObjectWrites<'o>, values: &[&'o Value]) -> Self {
        let mut all: Vec<&Value> = values.iter().flat_map(|value| siblings(value)).collect();
        all.dedup();
        let mut elements: Vec<i64> = all.iter().filter_map(|value| elements(value)).flatten().copied().collect();
        elements.sort_unstable();
        Self { object, siblings: all.into_iter().map(|value| (value, object.writers.of(value))).collect(), elements }
    }

    fn has_element(&self, element: i64) -> bool {
        self.elements.binary_search(&element).is_ok()
    }

    /// Whether every final value [is older](ObjectWrites::is_older) than a write.
    fn are_older(&self, write: usize) -> bool {
        match self.object.element(write) {
            Some(element) => !self.has_element(element),
            None => self.siblings.iter().all(|&(value, by)| self.object.was_written_before(value, by, write)),
        }
    }
}

impl WriteAnomalies {
    fn add(
        &mut self,
        (write, read): (usize, Option<usize>),
        selected: &dyn Fn(usize) -> bool,
        evidence: &dyn Fn() -> Text,
    ) {
        let evidence = if selected(write) { evidence() } else { Text::default() };
        self.found.push(WriteAnomaly::new(write, read, evidence));
    }

    fn by_final_state(
        &mut self,
        object: &ObjectWrites,
        writes: impl Iterator<Item = usize>,
        (end, key): (&LiveReplicas, Key),
        selected: &dyn Fn(usize) -> bool,
    ) {
        let values = end.values(key);
        let newest = LazyCell::new(|| {
            let held = values.iter().flat_map(|value| siblings(value));
            held.max_by_key(|value| object.written_at(value)).unwrap_or(&Value::Nil)
        });
        let held = HeldValues::new(object, &values);
        for write in writes {
            self.examined.push(write);
            if held.are_older(write) {
                let mut lost = WriteAnomaly::new(write, None, Text::default());
                if selected(write) {
                    let (write, origin) = (clause(object.history, write), object.origin(*newest, write));
                    lost.final_state = holdings(end, key);
                    lost.evidence = text!("{}, but at the end {}{}", write, lost.final_state, origin);
                }
                self.found.push(lost);
            }
        }
    }

    fn by_last_read(
        &mut self,
        object: &ObjectWrites,
        writes: impl Iterator<Item = usize>,
        selected: &dyn Fn(usize) -> bool,
    ) {
        let reads = || object.operations.iter().copied().filter(|&index| object.seen(index).is_some());
        let invoked = |index: usize| object.history.operations[index].invoked;
        let Some(latest) = reads().map(invoked).max() else { return };
        let overlapping = |last: usize| reads().filter(move |&read| !object.precedes(read, last)).collect();
        let last: Vec<(usize, Vec<usize>)> =
            reads().filter(|&read| invoked(read) == latest).map(|read| (read, overlapping(read))).collect();
        for write in writes {
            let is_older = |&read: &usize| object.seen(read).is_some_and(|value| object.is_older(value, write));
            let mut later = last.iter().filter(|(read, _)| object.precedes(write, *read)).peekable();
            self.examined.extend(later.peek().map(|_| write));
            let shown = later.find(|(_, overlapping)| overlapping.iter().all(is_older));
            if let Some((read, value)) = shown.and_then(|&(read, _)| Some((read, object.seen(read)?))) {
                self.add((write, Some(read)), selected, &|| {
                    let (history, origin) = (object.history, object.origin(value, write));
                    let gap = object.element(write).map(|element| hidden_gap(value, element));
                    text!(
                        "{}, but in the last read {}{}{}",
                        clause(history, write),
                        clause(history, read),
                        gap,
                        origin
                    )
                });
            }
        }
    }
}

/// Says where a list lacks an element, if the list is too long to be shown in full.
fn hidden_gap(list: &Value, element: i64) -> Text {
    if list.in_brief() == list.to_string() {
        return Text::default();
    }

    let mut pairs = elements(list).unwrap_or_default().windows(2);
    let gap = pairs.find(|pair| pair[0] < element && element < pair[1]);
    let place = gap.map(|pair| text!(" between {} and {}", Text::data(pair[0]), Text::data(pair[1])));
    text!(", which lacks {}{}", Text::data(element), place)
}

/// Describes the value on each holder of an object: `store-0 and store-1 hold 4 for k1`, `store-0 holds 4, store-1 holds nil for k1`.
fn holdings(end: &LiveReplicas, key: Key) -> Text {
    let mut holders: BTreeMap<&Value, Vec<&str>> = BTreeMap::new();
    for copy in end.holders(key) {
        holders.entry(copy.value).or_default().push(copy.node);
    }
    let part = |(value, nodes): (&&Value, &Vec<&str>)| {
        let verb = if nodes.len() == 1 { "holds" } else { "hold" };
        text!(
            "{} {} {}",
            Text::list(nodes.iter().map(|&node| Text::node(node)), 5),
            verb,
            Text::data(value.in_brief())
        )
    };
    text!("{} for {}", Text::join(holders.iter().map(part), ", "), key)
}

#[cfg(test)]
mod tests;
