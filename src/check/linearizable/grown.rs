//! Linearizability without a search, for logs and grow-only sets in which one operation adds each element.
//!
//! A read shows every element added before it, so the reads order the elements and thereby all operations ("recoverability" and
//! "traceability" of Kingsbury and Alvaro, "Elle", VLDB 2020). An acknowledged operation that no read shows comes after all
//! reads. Each operation thus has one position, and the history is linearizable if and only if no operation precedes one with
//! an earlier position. A pair of operations is always enough to refute it.

use std::collections::{BTreeMap, BTreeSet};

use crate::anomaly::{ABORTED_READ, CONTRADICTORY_ANSWER, DUPLICATE_ELEMENT, FUTURE_READ, GARBAGE_READ, NO_ORDER};
use crate::finding::{Text, text};
use crate::growing::{difference, elements};
use crate::model::{Contradiction, TypedDecision};
use crate::precedence::precedes;
use crate::sentence::clause;
use crate::writes::{InferredKind, Written, written};
use partita_host::{Request, Value};
use partita_kernel::{Arrange, Time};
use partita_load::{History, Outcome};

/// Decides whether the operations of one log or set are linearizable.
pub(crate) fn decide(history: &History, kind: InferredKind, operations: &[usize]) -> TypedDecision {
    let Some(grown) = Grown::new(history, kind, operations) else { return TypedDecision::Search };
    match grown.contradiction() {
        None => TypedDecision::Linearizable,
        Some(contradiction) => TypedDecision::Refuted(contradiction),
    }
}

/// Returns a linearization of the operations on one log or set, which must be linearizable, and the resulting state.
pub(crate) fn linearization(
    history: &History,
    kind: InferredKind,
    operations: &[usize],
) -> Option<(Vec<usize>, Value)> {
    Some(Grown::new(history, kind, operations)?.linearization())
}

/// Says that neither of two sorted sets contains the other. It names an element of each, which a shortened list may hide.
fn incomparable_sets(first: &[i64], second: &[i64]) -> Text {
    let only_in = |set: &[i64], other: &[i64]| set.iter().copied().find(|it| other.binary_search(it).is_err());
    let proof = only_in(first, second).zip(only_in(second, first));
    let proof = proof.map(|(one, other)| text!(", as only the first has {} and only the second has {}", one, other));
    text!("neither is a subset of the other{}", proof)
}

/// The writes and reads of one log or set.
struct Grown<'h> {
    history: &'h History,
    kind: InferredKind,
    /// The indices of the operations, in invocation order.
    operations: &'h [usize],
    /// The operation that added each element, or may have.
    writers: BTreeMap<i64, usize>,
    /// The answered reads with what they found, the shortest first.
    reads: Vec<(usize, &'h Value)>,
}

impl<'h> Grown<'h> {
    /// Collects the writers and reads among `operations` (indices, in invocation order). Returns `None` if two operations may
    /// have added the same element.
    fn new(history: &'h History, kind: InferredKind, operations: &'h [usize]) -> Option<Self> {
        let (mut writers, mut reads) = (BTreeMap::new(), Vec::new());
        for &index in operations {
            let operation = &history.operations[index];
            if let Some(Written::Element(element)) = written(operation)
                && writers.insert(element, index).is_some()
            {
                return None;
            }
            if let (Request::Read { .. }, Outcome::Ok(found) | Outcome::No(found)) =
                (&operation.request, &operation.outcome)
            {
                reads.push((index, found));
            }
        }
        reads.arrange_by_key(|(_, found)| elements(found).map(<[i64]>::len));
        Some(Self { history, kind, operations, writers, reads })
    }

    /// Returns a contradiction if the object has no linearization.
    fn contradiction(&self) -> Option<Contradiction> {
        let in_itself = self.suspects().find_map(|&(read, found)| self.in_itself(read, found));
        in_itself.or_else(|| self.fork()).or_else(|| self.out_of_order())
    }

    /// Returns the reads that [`Self::in_itself`] must examine, up to the first that it refutes. The other reads
    /// contain only written elements, each once, and end after their writers were invoked.
    fn suspects(&self) -> impl Iterator<Item = &(usize, &'h Value)> {
        let (mut last, mut shown, mut written_by) = (&[][..], BTreeSet::new(), Time::ZERO);
        self.reads.iter().filter(move |&&(read, found)| {
            let Some(found) = elements(found) else { return true };
            let (removed, added) = difference(std::mem::replace(&mut last, found), found);
            for element in removed {
                shown.remove(&element);
            }
            for element in added {
                let Some(&writer) = self.writers.get(&element).filter(|_| shown.insert(element)) else { return true };
                written_by = written_by.max(self.history.operations[writer].invoked);
            }
            self.history.operations[read].completed <= written_by
                || self.kind == InferredKind::Set && !found.is_sorted()
        })
    }

    fn clause(&self, operation: usize) -> Text {
        clause(self.history, operation)
    }

    fn precedes(&self, a: usize, b: usize) -> bool {
        precedes(&self.history.operations[a], &self.history.operations[b])
    }

    /// Returns the past participle for adding an element: "inserted" or "appended".
    const fn put_in(&self) -> &'static str {
        if matches!(self.kind, InferredKind::Set) { "inserted" } else { "appended" }
    }

    /// Returns a contradiction if the read's result is impossible regardless of the other reads.
    fn in_itself(&self, read: usize, found: &Value) -> Option<Contradiction> {
        let (says, put_in) = (self.clause(read), self.put_in());
        let Some(found) = elements(found) else {
            let why = match found {
                Value::Siblings(_) => "these are siblings, but a linearizable object has one value",
                _ => "that is not a list of elements",
            };
            return Some(Contradiction::new(CONTRADICTORY_ANSWER, [read], text!("{}: {}.", says, why)));
        };
        let mut sorted = found.to_vec();
        sorted.sort_unstable();
        for (place, &element) in sorted.iter().enumerate() {
            let Some(&writer) = self.writers.get(&element) else {
                let failed = self.failed_writer(element);
                let (anomaly, why) = match failed {
                    Some(failed) => {
                        (ABORTED_READ, text!("{} was certainly not {}: {}", element, put_in, self.clause(failed)))
                    }
                    None => (GARBAGE_READ, text!("{} was never {}", element, put_in)),
                };
                let core = failed.into_iter().chain([read]);
                return Some(Contradiction::new(anomaly, core, text!("{}, but {}.", says, why)));
            };
            if place > 0 && sorted[place - 1] == element {
                // A shortened list may hide the copies, so the sentence counts them.
                let copies = match sorted.iter().filter(|&&other| other == element).count() {
                    2 => text!("twice"),
                    copies => text!("{} times", copies),
                };
                let once = self.clause(writer);
                return Some(Contradiction::new(
                    DUPLICATE_ELEMENT,
                    [writer, read],
                    text!(
                        "{}, which has {} {}, but {} was {} only once: {}.",
                        says,
                        element,
                        copies,
                        element,
                        put_in,
                        once
                    ),
                ));
            }
            if self.precedes(read, writer) {
                let later = self.clause(writer);
                let sentence = text!("{}, but {} was {} later: {}.", says, element, put_in, later);
                return Some(Contradiction::new(FUTURE_READ, [read, writer], sentence));
            }
        }
        let is_disordered = self.kind == InferredKind::Set && sorted != found;
        is_disordered.then(|| {
            Contradiction::new(
                CONTRADICTORY_ANSWER,
                [read],
                text!("{}: the elements of a set must be in ascending order.", says),
            )
        })
    }

    /// Finds a failed operation that would have added the element.
    fn failed_writer(&self, element: i64) -> Option<usize> {
        let puts_in = |&&index: &&usize| match self.history.operations[index].request {
            Request::Append { element: other, .. } | Request::Insert { element: other, .. } => other == element,
            _ => false,
        };
        self.operations.iter().find(puts_in).copied()
    }

    /// Finds two reads of which the longer does not extend the shorter.
    fn fork(&self) -> Option<Contradiction> {
        let is_fork = |shorter: &[i64], longer: &[i64]| match self.kind {
            InferredKind::Set => !difference(shorter, longer).0.is_empty(),
            _ => !longer.starts_with(shorter),
        };
        let pairs = self.reads.windows(2).map(|pair| (pair[0], pair[1]));
        for ((one, shorter), (other, longer)) in pairs {
            if is_fork(elements(shorter)?, elements(longer)?) {
                let mut reads = [(one, shorter), (other, longer)];
                reads.arrange_by_key(|&(read, _)| read);
                let [(one, first), (other, second)] = reads;

                let why = match self.kind {
                    InferredKind::Set => incomparable_sets(elements(first)?, elements(second)?),
                    _ => text!("neither is a prefix of the other"),
                };
                let sentence = text!("{} and {}: {}.", self.clause(one), self.clause(other), why);
                return Some(Contradiction::new(NO_ORDER, [one, other], sentence));
            }
        }
        None
    }

    /// Maps the index of each operation that took effect to its position. An element's writer comes before the first read that
    /// shows the element.
    fn places(&self) -> BTreeMap<usize, usize> {
        let mut places = BTreeMap::new();
        let mut shown = &[][..];
        for &(read, found) in &self.reads {
            let found = elements(found).unwrap_or_default();
            if found.len() > shown.len() {
                for (offset, element) in (shown.len()..).zip(&difference(shown, found).1) {
                    let place = if self.kind == InferredKind::Set { found.len() } else { offset + 1 };
                    if let Some(&writer) = self.writers.get(element) {
                        places.entry(writer).or_insert(2 * place - 1);
                    }
                }
                shown = found;
            }
            places.insert(read, 2 * found.len());
        }
        for &writer in self.writers.values() {
            if self.history.operations[writer].outcome.is_answered() {
                places.entry(writer).or_insert(usize::MAX);
            }
        }
        places
    }

    /// Orders the operations by position, and by invocation within one position. Assumes that there is no contradiction.
    fn linearization(&self) -> (Vec<usize>, Value) {
        let places = self.places();
        let mut order: Vec<usize> = places.keys().copied().collect();
        let operation = |index: usize| &self.history.operations[index];
        order.arrange_by_key(|&index| (places[&index], operation(index).invoked, operation(index).number));
        let mut held: Vec<i64> = order
            .iter()
            .filter_map(|&index| match written(operation(index)) {
                Some(Written::Element(element)) => Some(element),
                _ => None,
            })
            .collect();
        if self.kind == InferredKind::Set {
            held.sort_unstable();
        }
        let state = if held.is_empty() { Value::Nil } else { Value::List(held) };
        (order, state)
    }

    /// Finds an operation that precedes another in real time but has a later position.
    fn out_of_order(&self) -> Option<Contradiction> {
        let places = self.places();
        let time = |&index: &usize| self.history.operations[index].completed;
        let mut by_completion: Vec<usize> = places.keys().copied().collect();
        by_completion.retain(|&index| self.history.operations[index].outcome.is_answered());
        by_completion.arrange_by_key(time);
        let until = |at: Time| by_completion.partition_point(|index| time(index) < at);
        // For each prefix of `by_completion`, the operation with the latest position.
        let mut last_of: Vec<usize> = Vec::with_capacity(by_completion.len());
        for &index in &by_completion {
            let last = last_of.last().copied().filter(|last| places[last] >= places[&index]);
            last_of.push(last.unwrap_or(index));
        }
        for &later in self.operations.iter().filter(|index| places.contains_key(index)) {
            let invoked = self.history.operations[later].invoked;
            let over = until(invoked);
            let touching = by_completion[over..].iter().take_while(|index| time(index) == invoked);
            let touching = touching.copied().filter(|&earlier| self.precedes(earlier, later));
            let earlier = over.checked_sub(1).map(|last| last_of[last]).into_iter().chain(touching);
            let earlier = earlier.max_by_key(|index| places[index]);
            if let Some(earlier) = earlier.filter(|earlier| places[earlier] > places[&later]) {
                return Some(self.inversion(earlier, later));
            }
        }
        None
    }

    /// Explains the contradiction that `earlier` precedes `later` in real time but must be ordered after it.
    fn inversion(&self, earlier: usize, later: usize) -> Contradiction {
        let element = |index: usize| match written(&self.history.operations[index]) {
            Some(Written::Element(element)) => Some(element),
            _ => None,
        };
        let (one, other, put_in) = (self.clause(earlier), self.clause(later), self.put_in());
        match (element(earlier), element(later)) {
            (Some(missing), None) => Contradiction::new(
                NO_ORDER,
                [earlier, later],
                text!("{}, but {} was {} and acknowledged before it began: {}.", other, missing, put_in, one),
            ),
            (Some(first), Some(second)) => {
                let shows = |&&(_, found): &&(usize, &Value)| elements(found).is_some_and(|e| e.contains(&second));
                let read = self.reads.iter().find(shows).map(|&(read, _)| read);
                let says = read.map(|read| text!("{}, but ", self.clause(read)));
                let why = text!("{} was acknowledged before {} was {}: {}; {}", first, second, put_in, one, other);
                Contradiction::new(NO_ORDER, read.into_iter().chain([earlier, later]), text!("{}{}.", says, why))
            }
            _ => {
                let sentence = text!("{}, but more elements had been seen before it began: {}.", other, one);
                Contradiction::new(NO_ORDER, [earlier, later], sentence)
            }
        }
    }
}

#[cfg(test)]
mod tests;
