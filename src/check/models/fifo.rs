//! A log-linear linearizability check for queues with unique elements.
//!
//! Henzinger, Sezgin and Vafeiadis (2013, "Aspect-Oriented Linearizability Proofs", section 4): a complete history of a
//! queue is linearizable unless an element is taken that was not put in before; or taken twice; or two elements come out
//! in the wrong order; or the queue is found empty although at every instant some element must have been in it. What
//! was put in with unknown outcome was put in if it was taken.
//!
//! A taking of unknown outcome took nothing, or one of the elements that no other taking is known to have taken (those
//! that are *left*), at any time from its invocation on. So such takings are alike but for when they may begin, and
//! what is asked of them is a number: by the time `t` at which some element is taken that was put in after the first `n`
//! elements that are left, or at which the queue is found empty although these were put in before, `n` of them must have
//! begun. Two such demands do not compete, because the first elements that one asks for are the first that the other
//! asks for. So it is enough that each demand can be met alone: that each taking of a known element is preceded by few
//! enough of what is left ([`Fifo::left_behind`]), and that each taking that found nothing has an instant at which nothing
//! else is in the queue and few enough of what is left was put in before ([`Fifo::never_empty`]).
//!
//! A drain is a series of takings whose order is known although their times are not. Where no other element is known to have
//! been taken meanwhile, that order is respected as soon as no two of its elements come out in the wrong order
//! ([`Fifo::out_of_series`]), and it is found empty only after the last of them was put in. Else a search decides.
//!
//! All this takes operations for intervals. Where several sessions go on at one instant, a search decides if neither every order of
//! these is refuted nor the one that is tried explains the history ([`Moments`]).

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

/// How many operations a sentence tells.
const TOLD: usize = 8;

/// An element: which operation put it in, and which took it out.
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
    /// What put in the elements that no taking is known to have taken, by when they were in.
    left: Vec<usize>,
    /// The takings that found it empty, and those of unknown outcome, in the order of invocation.
    empty: Vec<usize>,
    unknown: Vec<usize>,
    /// Takings of known outcome that followed each other, each with what put the element in, if it found one.
    series: Vec<Vec<(usize, Option<usize>)>>,
}

/// Decides about the operations of one queue.
pub(super) fn decide(history: &History, operations: &[usize]) -> TypedDecision {
    let moments = Moments::new(history, operations);
    let are_guessed = moments.are_guessed;
    match judge(history, operations, moments) {
        // What is refuted whichever goes on first takes no order of theirs.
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
    /// Gathers the elements. An element that is taken without having been put in, or twice, decides already.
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
        // An element without a known taking might as well never have been put in, if that is unknown.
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

    /// By when it must have taken effect.
    fn deadline(&self, operation: usize) -> Slot {
        self.moments.end(self.history, operation)
    }

    /// How many takings of unknown outcome may have taken effect by then.
    fn unknown_by(&self, at: Slot) -> usize {
        self.unknown.partition_point(|&taking| self.invoked(taking) <= at)
    }

    /// The elements with a known taking, and the times between which they must have been in the
    /// queue, both exclusive.
    fn stays(&self) -> Vec<(Slot, Slot, Element)> {
        let stay = |element: &Element| Some((self.deadline(element.put), self.invoked(element.taken?), *element));
        let mut stays: Vec<_> = self.elements.values().filter_map(stay).collect();
        stays.arrange_by_key(|&(from, ..)| from);
        stays
    }

    /// An element that was taken before another one that was put in before it.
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

    /// An element that comes after another one in a series that was put in after it.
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

    /// Whether an element is known to have been taken by another session during a series of several.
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

    /// Of the takings that found nothing at the end of a series: the one before that took what was put in last, and that put.
    fn before_empty(&self) -> BTreeMap<usize, (usize, usize)> {
        let last = |series: &Vec<(usize, Option<usize>)>| {
            let &(empty, _) = series.last().filter(|(_, put)| put.is_none())?;
            let found = series.iter().filter_map(|&(taking, put)| Some((taking, put?)));
            Some((empty, found.max_by_key(|&(_, put)| self.invoked(put))?))
        };
        self.series.iter().filter_map(last).collect()
    }

    /// An element that was taken although more was put in before it than can have been taken by then.
    fn left_behind(&self) -> Option<TypedDecision> {
        let taken =
            |(&name, element): (&i64, &Element)| Some((self.invoked(element.put), name, *element, element.taken?));
        let mut first: Vec<_> = self.elements.iter().filter_map(taken).collect();
        first.arrange_by_key(|&(put, name, ..)| (put, name));
        // Of the elements that were put in then or later, the one whose taking was over first.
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
            // As many takings have begun as there are elements before this one, or one of those would have been too many.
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

    /// Instants at which the queue can have been empty, in order: if there is any during a taking that found nothing, one
    /// of these is.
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
        // The later the better, until another element is in that is left.
        let ends = self.empty.iter().chain(&self.left).map(|&operation| self.deadline(operation));
        let mut instants: Vec<Slot> = ends.chain(filled.iter().map(|&(from, _)| from)).collect();
        instants.retain(|&at| is_free(at) && are_enough(at));
        instants.sort_unstable();
        instants
    }

    /// A taking that found nothing, although at every instant of it some element must have been in the queue.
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
        // At each instant the element that stays longest, or more elements that are left than can have been taken.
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
