//! A log-linear linearizability check for queues with unique elements.
//!
//! Henzinger, Sezgin and Vafeiadis (2013, "Aspect-Oriented Linearizability Proofs", section 4): a complete history of a queue
//! is linearizable unless an element is dequeued without having been enqueued; or is dequeued twice; or two elements are
//! dequeued in the wrong order; or the queue is found empty although at every instant some element must have been in it. An
//! enqueue of unknown outcome took effect if its element was dequeued.
//!
//! A dequeue of unknown outcome removed nothing, or one of the elements with no known dequeue (the *leftovers*), at any time
//! from its invocation on. Such dequeues differ only in their start times, so each constraint on them is a count. Suppose that
//! at time `t` an element is dequeued that was enqueued after the first `n` leftovers, or that the queue is found empty after
//! they were enqueued. Then `n` unknown dequeues must have begun by `t`. Two such constraints never compete, because both
//! demand the same first elements. So it is enough to meet each one alone: few enough leftovers precede each dequeue of a known
//! element ([`Fifo::left_behind`]), and each empty dequeue has an instant at which nothing else is in the queue and few enough
//! leftovers were enqueued before ([`Fifo::never_empty`]).
//!
//! A drain is a series of dequeues whose order is known although their times are not. If no other element is known to have been
//! dequeued meanwhile, that order is respected provided that no two of the drain's elements come out in the wrong order
//! ([`Fifo::out_of_series`]) and that the queue is found empty only after the last of them was enqueued. Otherwise a search
//! decides.
//!
//! All of this treats operations as intervals. If several sessions continue at one instant, one order of them is tried. A
//! search decides unless that order explains the history or every order is refuted ([`Moments`]).

use std::collections::{BTreeMap, BTreeSet};

use crate::anomaly::{DUPLICATE_ELEMENT, FUTURE_READ, GARBAGE_READ, NO_ORDER};
use crate::finding::{Text, text};
use crate::model::{Contradiction, TypedDecision};
use crate::precedence::{precedes, series};
use crate::sentence::clause;
use partita_host::{Request, Value};
use partita_kernel::Arrange;
use partita_load::{History, Outcome};

use super::moments::{Moments, NEVER, Slot};

/// The maximum number of operations that an explanation lists.
const TOLD: usize = 8;

/// An element's enqueue and, if known, its dequeue.
#[derive(Clone, Copy)]
struct Element {
    put: usize,
    taken: Option<usize>,
}

/// The operations of one queue.
struct Fifo<'h> {
    history: &'h History,
    moments: Moments,
    elements: BTreeMap<i64, Element>,
    /// The enqueues of the elements with no known dequeue, sorted by deadline.
    left: Vec<usize>,
    /// The dequeues that found the queue empty, and those of unknown outcome, in invocation order.
    empty: Vec<usize>,
    unknown: Vec<usize>,
    /// Series of consecutive dequeues of known outcome, each dequeue with the enqueue of the element that it returned, if any.
    series: Vec<Vec<(usize, Option<usize>)>>,
}

/// Decides whether the operations of one queue are linearizable.
pub(super) fn decide(history: &History, operations: &[usize]) -> TypedDecision {
    let moments = Moments::new(history, operations);
    let are_guessed = moments.are_guessed;
    match judge(history, operations, moments) {
        // The order of simultaneous sessions was guessed, so a refutation counts only if it also holds without that order.
        TypedDecision::Refuted(_) if are_guessed => match judge(history, operations, Moments::default()) {
            refuted @ TypedDecision::Refuted(_) => refuted,
            _ => TypedDecision::Search,
        },
        decision => decision,
    }
}

fn judge(history: &History, operations: &[usize], moments: Moments) -> TypedDecision {
    match Fifo::new(history, operations, moments) {
        Err(decision) => decision,
        Ok(fifo) => {
            let found = fifo.out_of_order().or_else(|| fifo.out_of_series());
            let found = found.or_else(|| fifo.left_behind()).or_else(|| fifo.never_empty());
            let otherwise = if fifo.has_mixed_series() { TypedDecision::Search } else { TypedDecision::Linearizable };
            found.unwrap_or(otherwise)
        }
    }
}

fn refuted(anomaly: &'static str, core: Vec<usize>, sentence: Text) -> TypedDecision {
    TypedDecision::Refuted(Contradiction::new(anomaly, core, sentence))
}

impl<'h> Fifo<'h> {
    /// Collects the elements. Returns a refutation at once if an element is dequeued twice or without having been enqueued.
    fn new(history: &'h History, operations: &[usize], moments: Moments) -> Result<Self, TypedDecision> {
        let (left, empty, unknown) = (Vec::new(), Vec::new(), Vec::new());
        let mut fifo = Self { history, moments, elements: BTreeMap::new(), left, empty, unknown, series: Vec::new() };
        let mut takings: Vec<(i64, usize)> = Vec::new();
        for &index in operations {
            let operation = &history.operations[index];
            match (&operation.request, &operation.outcome) {
                (_, Outcome::Fail(_)) | (Request::Enqueue { .. }, Outcome::No(_)) => {}
                (Request::Enqueue { element, .. }, _) => {
                    if fifo.elements.insert(*element, Element { put: index, taken: None }).is_some() {
                        return Err(TypedDecision::Search);
                    }
                }
                (_, Outcome::Info(_)) => fifo.unknown.push(index),
                (_, Outcome::Ok(Value::Int(element))) => takings.push((*element, index)),
                (_, Outcome::Ok(Value::Nil) | Outcome::No(_)) => fifo.empty.push(index),
                _ => return Err(TypedDecision::Search),
            }
        }
        for (element, taking) in takings {
            let told = clause(history, taking);
            let Some(Element { put, taken }) = fifo.elements.get_mut(&element) else {
                return Err(refuted(
                    GARBAGE_READ,
                    vec![taking],
                    text!("{}, but {} was never enqueued.", told, element),
                ));
            };
            if precedes(&history.operations[taking], &history.operations[*put]) {
                let later = clause(history, *put);
                let sentence = text!("{}, but {} was enqueued only later: {}.", told, element, later);
                return Err(refuted(FUTURE_READ, vec![*put, taking], sentence));
            }
            if let Some(first) = taken.replace(taking) {
                let first_told = clause(history, first);
                return Err(refuted(
                    DUPLICATE_ELEMENT,
                    vec![first, taking],
                    text!("{} was dequeued twice: {}; {}.", element, first_told, told),
                ));
            }
        }
        let put_of: BTreeMap<usize, usize> =
            fifo.elements.values().filter_map(|element| Some((element.taken?, element.put))).collect();
        let with_put = |taking: usize| (taking, put_of.get(&taking).copied());
        let of_known_outcome = |series: &Vec<usize>| history.operations[series[0]].outcome.is_answered();
        let all = series(history, operations).into_iter().filter(of_known_outcome);
        fifo.series = all.map(|series| series.into_iter().map(with_put).collect()).collect();
        // An enqueue of unknown outcome whose element has no known dequeue can be treated as never having happened.
        let is_left = |element: &&Element| {
            element.taken.is_none() && !matches!(history.operations[element.put].outcome, Outcome::Info(_))
        };
        let mut left: Vec<usize> = fifo.elements.values().filter(is_left).map(|element| element.put).collect();
        left.arrange_by_key(|&put| (fifo.deadline(put), put));
        fifo.left = left;
        let mut unknown = std::mem::take(&mut fifo.unknown);
        unknown.arrange_by_key(|&taking| fifo.invoked(taking));
        fifo.unknown = unknown;
        Ok(fifo)
    }

    fn clause(&self, operation: usize) -> Text {
        clause(self.history, operation)
    }

    fn invoked(&self, operation: usize) -> Slot {
        self.moments.beginning(self.history, operation)
    }

    /// Returns the time by which the operation must have taken effect.
    fn deadline(&self, operation: usize) -> Slot {
        self.moments.end(self.history, operation)
    }

    /// Counts the dequeues of unknown outcome that may have taken effect by `at`.
    fn unknown_by(&self, at: Slot) -> usize {
        self.unknown.partition_point(|&taking| self.invoked(taking) <= at)
    }

    /// Returns the elements with a known dequeue, each with the open interval in which it must have been in the queue.
    fn stays(&self) -> Vec<(Slot, Slot, Element)> {
        let stay = |element: &Element| Some((self.deadline(element.put), self.invoked(element.taken?), *element));
        let mut stays: Vec<_> = self.elements.values().filter_map(stay).collect();
        stays.arrange_by_key(|&(from, ..)| from);
        stays
    }

    /// Finds an element that was dequeued before an element that was enqueued earlier.
    fn out_of_order(&self) -> Option<TypedDecision> {
        let stays = self.stays();
        let mut by_invocation: Vec<(i64, Element)> =
            self.elements.iter().map(|(&name, &element)| (name, element)).collect();
        by_invocation.arrange_by_key(|(_, element)| self.invoked(element.put));
        let mut put_before = stays.iter().peekable();
        let mut last_to_leave: Option<&(Slot, Slot, Element)> = None;
        for (name, late) in by_invocation {
            while let Some(stay) = put_before.next_if(|(from, ..)| *from < self.invoked(late.put)) {
                last_to_leave = last_to_leave.filter(|last| last.1 >= stay.1).or(Some(stay));
            }
            let (Some(taken), Some((_, until, early))) = (late.taken, last_to_leave) else { continue };
            if self.deadline(taken) < *until {
                let after = early.taken.map(|taken| self.clause(taken)).unwrap_or_default();
                let sentence = text!(
                    "{}, but another element was enqueued before {} and dequeued later: {}; {}; {}.",
                    self.clause(taken),
                    name,
                    self.clause(early.put),
                    self.clause(late.put),
                    after
                );
                let core = [taken, late.put, early.put].into_iter().chain(early.taken);
                return Some(refuted(NO_ORDER, core.collect(), sentence));
            }
        }
        None
    }

    /// Finds an element that, within a series, is dequeued after an element that was enqueued later.
    fn out_of_series(&self) -> Option<TypedDecision> {
        for series in &self.series {
            let mut last: Option<(usize, usize)> = None;
            for &(taking, put) in series {
                let Some(put) = put else { continue };
                if let Some((other, other_put)) = last.filter(|&(_, other)| self.deadline(put) < self.invoked(other))
                {
                    let sentence = text!(
                        "{}, followed by an element that was enqueued earlier: {}; {}; {}.",
                        self.clause(other),
                        self.clause(put),
                        self.clause(other_put),
                        self.clause(taking)
                    );
                    return Some(refuted(NO_ORDER, vec![other, put, other_put, taking], sentence));
                }
                last = last.filter(|&(_, other)| self.invoked(other) >= self.invoked(put)).or(Some((taking, put)));
            }
        }
        None
    }

    /// Whether another session is known to have dequeued an element during a series that returned several elements.
    fn has_mixed_series(&self) -> bool {
        if self.series.is_empty() {
            return false;
        }
        let takings = || self.elements.values().filter_map(|element| element.taken);
        let mut begun: Vec<Slot> = takings().map(|taking| self.invoked(taking)).collect();
        let mut ended: Vec<Slot> = takings().map(|taking| self.deadline(taking)).collect();
        begun.sort_unstable();
        ended.sort_unstable();
        self.series.iter().any(|series| {
            let own = series.iter().filter(|(_, put)| put.is_some()).count();
            let (from, to) = (self.invoked(series[0].0), self.deadline(series[0].0));
            let meanwhile = begun.partition_point(|&at| at <= to) - ended.partition_point(|&at| at < from);
            own > 1 && meanwhile > own
        })
    }

    /// Maps each empty dequeue that ends a series to the dequeue and the enqueue of the series' most recently enqueued element.
    fn before_empty(&self) -> BTreeMap<usize, (usize, usize)> {
        let last = |series: &Vec<(usize, Option<usize>)>| {
            let &(empty, _) = series.last().filter(|(_, put)| put.is_none())?;
            let found = series.iter().filter_map(|&(taking, put)| Some((taking, put?)));
            Some((empty, found.max_by_key(|&(_, put)| self.invoked(put))?))
        };
        self.series.iter().filter_map(last).collect()
    }

    /// Finds an element that was dequeued although more elements were ahead of it than could have been dequeued by then.
    fn left_behind(&self) -> Option<TypedDecision> {
        let taken =
            |(&name, element): (&i64, &Element)| Some((self.invoked(element.put), name, *element, element.taken?));
        let mut first: Vec<_> = self.elements.iter().filter_map(taken).collect();
        first.arrange_by_key(|&(put, name, ..)| (put, name));
        // For each suffix, find the element whose dequeue completed first.
        let mut at = first.len();
        while at > 1 {
            at -= 1;
            if self.deadline(first[at].3) < self.deadline(first[at - 1].3) {
                let (_, name, element, taken) = first[at];
                (first[at - 1].1, first[at - 1].2, first[at - 1].3) = (name, element, taken);
            }
        }
        for (before, &put) in self.left.iter().enumerate() {
            let after = first.partition_point(|&(invoked, ..)| invoked <= self.deadline(put));
            let &(_, name, element, taken) = first.get(after)?;
            if self.unknown_by(self.deadline(taken)) > before {
                continue;
            }
            // Exactly `before` unknown dequeues have begun; with fewer, an earlier leftover would already have been reported.
            let (left, takings) = (&self.left[..=before], &self.unknown[..before]);
            let (told, late) = (self.clause(taken), self.clause(element.put));
            let puts: Vec<Text> = left.iter().map(|&put| self.clause(put)).collect();
            let sentence = match before {
                0 => text!(
                    "{}, but another element was enqueued before {} and never dequeued: {}; {}.",
                    told,
                    name,
                    puts[0],
                    late
                ),
                _ => {
                    let unknown: Vec<Text> = takings.iter().map(|&taking| self.clause(taking)).collect();
                    text!(
                        "{}, but {} with no known dequeue were enqueued before {}, and no more than {} \
                         could have dequeued one by then: {}; {}; {}.",
                        told,
                        Text::count(left.len(), "element"),
                        name,
                        Text::count(takings.len(), "operation"),
                        Text::list(&puts, TOLD),
                        late,
                        Text::list(&unknown, TOLD)
                    )
                }
            };
            let core = [taken, element.put].into_iter().chain(left.iter().copied()).chain(takings.iter().copied());
            return Some(refuted(NO_ORDER, core.collect(), sentence));
        }
        None
    }

    /// Returns sorted candidate instants at which the queue may have been empty. If an empty dequeue spans any such instant, it
    /// spans one of the candidates.
    fn empty_at(&self, stays: &[(Slot, Slot, Element)]) -> Vec<Slot> {
        let mut filled: Vec<(Slot, Slot)> = Vec::new();
        for &(from, until, _) in stays.iter().filter(|(from, until, _)| from < until) {
            match filled.last_mut() {
                Some((_, end)) if from < *end => *end = until.max(*end),
                _ => filled.push((from, until)),
            }
        }
        let is_free = |at: Slot| {
            let before = filled.partition_point(|&(from, _)| from < at);
            before == 0 || filled[before - 1].1 <= at
        };
        let are_enough = |at: Slot| self.left.partition_point(|&put| self.deadline(put) < at) <= self.unknown_by(at);
        // A later instant is always at least as good, until another leftover has been enqueued.
        let ends = self.empty.iter().chain(&self.left).map(|&operation| self.deadline(operation));
        let mut instants: Vec<Slot> = ends.chain(filled.iter().map(|&(from, _)| from)).collect();
        instants.retain(|&at| is_free(at) && are_enough(at));
        instants.sort_unstable();
        instants
    }

    /// Finds a dequeue that found the queue empty, although at every instant of that dequeue some element must have been in it.
    fn never_empty(&self) -> Option<TypedDecision> {
        let stays = self.stays();
        let instants = self.empty_at(&stays);
        let before_empty = self.before_empty();
        let from = |empty: usize| {
            let begun = self.invoked(empty);
            before_empty.get(&empty).map_or(begun, |&(_, put)| begun.max(self.invoked(put)))
        };
        let is_never_empty = |&&empty: &&usize| {
            let first = instants.partition_point(|&at| at < from(empty));
            instants.get(first).is_none_or(|&at| self.deadline(empty) < at)
        };
        let &empty = self.empty.iter().find(is_never_empty)?;
        // Cover each instant with the element that stays longest, or with more leftovers than could have been dequeued.
        let (mut at, mut core, mut seen) = (from(empty), vec![empty], BTreeSet::new());
        if let Some(&(taking, put)) =
            before_empty.get(&empty).filter(|&&(_, put)| self.invoked(empty) < self.invoked(put))
        {
            core.extend([put, taking].into_iter().filter(|&operation| seen.insert(operation)));
        }
        while at <= self.deadline(empty) {
            let there = stays.iter().take_while(|(from, ..)| *from < at).max_by_key(|(_, until, _)| *until);
            let (why, until): (Vec<usize>, Slot) = match there {
                Some((_, until, element)) if *until > at => {
                    ([element.put].into_iter().chain(element.taken).collect(), *until)
                }
                _ => {
                    let begun = self.unknown_by(at);
                    let until = self.unknown.get(begun).map_or(NEVER, |&taking| self.invoked(taking));
                    ([&self.left[..=begun], &self.unknown[..begun]].concat(), until)
                }
            };
            core.extend(why.into_iter().filter(|&operation| seen.insert(operation)));
            if until == NEVER {
                break;
            }
            at = until;
        }
        let told: Vec<Text> = core[1..].iter().map(|&operation| self.clause(operation)).collect();
        let sentence =
            text!("{}, but the queue was never empty meanwhile: {}.", self.clause(empty), Text::list(&told, TOLD));
        Some(refuted(NO_ORDER, core, sentence))
    }
}
