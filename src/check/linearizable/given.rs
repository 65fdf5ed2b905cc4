//! Validation of a given order as a linearization: a proof that needs no search, and cross-checks the search.
//!
//! The input is the requests that took effect, in order. An operation that changes nothing is placed as soon as it is
//! legal and all its predecessors are placed. That is never too early: moving it there from its position in any
//! linearization keeps all operations legal.
//!
//! The input does not say which operation each request came from. A candidate has an equal request, no unplaced
//! predecessor, and an answer that is legal in the current state. Among candidates with equal answers the first to
//! complete is chosen, which is safe because they could swap positions in any linearization. Remaining choices
//! (dequeues from an unordered queue, operations that end at one instant) are resolved by bounded backtracking.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use super::super::growing::GrowOnly;
use super::super::model::{Model, Register, StateEffect};
use super::super::models::{Counter, FencedLock, QueueModel};
use super::super::precedence::{objects, objects_by, precedes};
use super::super::writes::{InferredKind, Kinds};
use partita_host::{Key, Request};
use partita_kernel::{Arrange, stable_hash};
use partita_load::{History, Operation, Outcome};

/// The maximum number of backtracking steps before an order is rejected.
const SECOND_THOUGHTS: u32 = 1_000;

/// The maximum number of choice points kept for backtracking.
const REMEMBERED: usize = 1_000;

/// Whether the requests `applied`, in that order, linearize the operations on `key`, or on every object if there is
/// no key. Each object's model is inferred, as by [`linearizable_as_asked`](super::linearizable_as_asked).
///
/// `true` proves linearizability, wherever the order comes from. `false` means that this order is invalid or needs
/// too much backtracking; another order may still be valid.
pub fn linearizes(history: &History, key: Option<Key>, applied: &[Request]) -> bool {
    let applied = by_object(applied, Request::key);
    let objects = objects(history).into_iter().filter(|(other, _)| key.is_none_or(|key| key == *other));
    let kinds = Kinds::of(history);
    objects.map(|(key, operations)| (kinds.kind(&operations), key, operations)).all(|(kind, key, operations)| {
        let given = (history, operations.as_slice(), applied.get(&key).map_or(&[][..], Vec::as_slice));
        match kind {
            Some(InferredKind::Register) => explains(&Register::default(), given),
            Some(InferredKind::Log) => explains(&GrowOnly::Log, given),
            Some(InferredKind::Set) => explains(&GrowOnly::Set, given),
            Some(InferredKind::Counter) => explains(&Counter::default(), given),
            Some(InferredKind::Queue) => explains(&QueueModel, given),
            Some(InferredKind::Lock) => explains(&FencedLock, given),
            None => false,
        }
    })
}

/// As [`linearizes`], with a given model as in [`linearizable`](super::linearizable).
///
/// ```
/// use partita_check::{QueueModel, linearizes_as};
/// use partita_load::History;
///
/// assert!(linearizes_as(&QueueModel, &History::default(), None, &[]));
/// ```
pub fn linearizes_as<M: Model>(model: &M, history: &History, key: Option<Key>, applied: &[Request]) -> bool {
    let object = |request: &Request| model.object(request);
    let happened = |operation: &&Operation| !matches!(operation.outcome, Outcome::Fail(_));
    let is_known = |request: &Request| model.supports(request) && object(request).is_some();
    let applied = by_object(applied, object);
    let mut objects =
        objects_by(history, object).into_iter().filter(|(other, _)| key.is_none_or(|key| key == *other));
    history.operations.iter().filter(happened).all(|operation| is_known(&operation.request))
        && objects.all(|(key, operations)| {
            explains(model, (history, &operations, applied.get(&key).map_or(&[][..], Vec::as_slice)))
        })
}

/// Groups the requests by object, keeping their order.
fn by_object(applied: &[Request], object: impl Fn(&Request) -> Option<Key>) -> BTreeMap<Key, Vec<&Request>> {
    let mut by_object: BTreeMap<Key, Vec<&Request>> = BTreeMap::new();
    for request in applied {
        if let Some(key) = object(request) {
            by_object.entry(key).or_default().push(request);
        }
    }
    by_object
}

/// Whether the applied requests linearize the operations of one object.
fn explains<M: Model>(model: &M, (history, operations, applied): (&History, &[usize], &[&Request])) -> bool {
    Placing::new(model, history, operations).explains(applied)
}

/// A partial linearization of one object. Operations are indices into `operations`, which is in invocation order.
struct Placing<'h, M: Model> {
    model: &'h M,
    operations: Vec<&'h Operation>,
    is_placed: Vec<bool>,
    /// The answered operations, sorted by completion. The first `ended` of them are placed.
    by_end: Vec<usize>,
    ended: usize,
    /// The operations that change nothing. The first `looked` of them are placed.
    looks: Vec<usize>,
    looked: usize,
    /// The operations that may change the state, grouped by the hash of their request.
    alike: BTreeMap<u64, Alike>,
    /// The placed operations, in linearization order.
    order: Vec<usize>,
}

/// Operations with equal requests.
#[derive(Default)]
struct Alike {
    answered: Vec<usize>,
    /// The index of the first unplaced operation in `answered`.
    next_answered: usize,
    /// The operations of unknown outcome.
    open: Vec<usize>,
    next_open: usize,
    /// The number of answered operations that are not placed yet.
    missing: usize,
}

impl Alike {
    /// Advances both cursors past the placed operations.
    fn pass_by(&mut self, is_placed: &[bool]) {
        while self.answered.get(self.next_answered).is_some_and(|&index| is_placed[index]) {
            self.next_answered += 1;
        }
        while self.open.get(self.next_open).is_some_and(|&index| is_placed[index]) {
            self.next_open += 1;
        }
    }
}

/// A point at which another operation could have been placed.
struct GivenChoice<S> {
    /// The index of the applied request that was being matched.
    request: usize,
    state: S,
    /// The untried candidates, the best last.
    others: Vec<usize>,
    /// The number of placed operations and the two cursors at the time of the choice.
    placed: usize,
    ended: usize,
    looked: usize,
}

impl<'h, M: Model> Placing<'h, M> {
    fn new(model: &'h M, history: &'h History, operations: &[usize]) -> Self {
        let operations = operations.iter().map(|&index| &history.operations[index]);
        let operations: Vec<&Operation> = operations.filter(|operation| may_matter(operation)).collect();
        let is_answered = |&index: &usize| operations[index].outcome.is_answered();
        let mut by_end: Vec<usize> = (0..operations.len()).filter(is_answered).collect();
        by_end.arrange_by_key(|&index| (operations[index].completed, index));
        let (mut looks, mut alike): (Vec<usize>, BTreeMap<u64, Alike>) = (Vec::new(), BTreeMap::new());
        for (index, operation) in operations.iter().enumerate() {
            if changes_nothing(model, operation) {
                looks.push(index);
                continue;
            }
            let alike = alike.entry(stable_hash(&operation.request)).or_default();
            if operation.outcome.is_answered() {
                alike.answered.push(index);
                alike.missing += 1;
            } else {
                alike.open.push(index);
            }
        }
        let is_placed = vec![false; operations.len()];
        Self { model, operations, is_placed, by_end, ended: 0, looks, looked: 0, alike, order: Vec::new() }
    }

    fn explains(mut self, applied: &[&Request]) -> bool {
        let later = later(applied);
        let mut choices: Vec<GivenChoice<M::State>> = Vec::new();
        let (mut request, mut state) = (0, self.model.initial());
        self.take_looks(&state);
        for _ in 0..=SECOND_THOUGHTS {
            if self.go_on(applied, &later, (request, state), &mut choices) && self.ended == self.by_end.len() {
                return true;
            }
            let Some(mut choice) = choices.pop() else { return false };
            self.take_back(&choice);
            let Some(other) = choice.others.pop() else { return false };
            let Some(next) = self.step(&choice.state, other) else { return false };
            request = choice.request + 1;
            self.place(other);
            if !choice.others.is_empty() {
                choices.push(choice);
            }
            self.take_looks(&next);
            state = next;
        }
        false
    }

    /// Matches the applied requests from `first` on with operations. Returns `false` if a request needs a match and
    /// has none.
    fn go_on(
        &mut self,
        applied: &[&Request],
        later: &[usize],
        (first, mut state): (usize, M::State),
        choices: &mut Vec<GivenChoice<M::State>>,
    ) -> bool {
        for (request, what) in applied.iter().enumerate().skip(first) {
            let mut candidates = self.candidates(&state, what);
            let Some((chosen, next)) = candidates.pop() else {
                if self.must_be_explained(&state, what, later[request]) {
                    return false;
                }
                continue;
            };
            if !candidates.is_empty() && choices.len() < REMEMBERED {
                let others = candidates.into_iter().map(|(other, _)| other).collect();
                let (placed, ended, looked) = (self.order.len(), self.ended, self.looked);
                choices.push(GivenChoice { request, state, others, placed, ended, looked });
            }
            self.place(chosen);
            self.take_looks(&next);
            state = next;
        }
        true
    }

    /// Returns the operations that may match a request, each with the resulting state, the best last.
    fn candidates(&mut self, state: &M::State, request: &Request) -> Vec<(usize, M::State)> {
        let asked = stable_hash(request);
        if let Some(alike) = self.alike.get_mut(&asked) {
            alike.pass_by(&self.is_placed);
        }
        let Some(alike) = self.alike.get(&asked) else { return Vec::new() };
        let (answered, open) = (&alike.answered[alike.next_answered..], &alike.open[alike.next_open..]);
        let may_be = |&&index: &&usize| {
            !self.is_placed[index] && self.operations[index].request == *request && self.allows(index)
        };
        let begun = |index: &&usize| self.may_allow(**index);
        let legal = |&index: &usize| Some((index, self.step(state, index)?));
        let mut answered: Vec<_> =
            answered.iter().take_while(begun).filter(may_be).filter_map(legal).collect::<Vec<_>>();
        answered.arrange_by_key(|&(index, _)| (self.operations[index].completed, index));
        // Among operations with equal answers, keep only those that complete first.
        let mut first: Vec<usize> = Vec::new();
        answered.retain(|&(index, _)| {
            let operation = self.operations[index];
            match first.iter().find(|&&other| self.operations[other].outcome == operation.outcome) {
                Some(&other) => self.operations[other].completed == operation.completed,
                None => {
                    first.push(index);
                    true
                }
            }
        });
        // Unanswered operations are interchangeable, so try only one, and only if it changes the state.
        let mut open = open.iter().take_while(begun).filter(may_be).filter_map(legal);
        let open = open.next().filter(|(_, next)| next != state);
        open.into_iter().chain(answered.into_iter().rev()).collect()
    }

    /// Whether an applied request without a candidate invalidates the order. It does if too few equal requests come
    /// `later`, or if it changes the state while equal operations are unplaced. Otherwise the request was refused,
    /// applied twice, or is not in the history.
    fn must_be_explained(&self, state: &M::State, request: &Request, later: usize) -> bool {
        let Some(alike) = self.alike.get(&stable_hash(request)) else { return false };
        let takes_effect = || self.model.step(state, request, None).is_some_and(|next| next != *state);
        let is_awaited = alike.missing > 0 || alike.next_open < alike.open.len();
        alike.missing > later || is_awaited && takes_effect()
    }

    fn step(&self, state: &M::State, index: usize) -> Option<M::State> {
        let operation = self.operations[index];
        self.model.step(state, &operation.request, answer(operation))
    }

    /// Places the operations that change nothing and are legal in `state`.
    fn take_looks(&mut self, state: &M::State) {
        let mut place = self.looked;
        while let Some(&look) = self.looks.get(place).filter(|&&look| self.may_allow(look)) {
            if !self.is_placed[look] && self.allows(look) && self.is_seen_in(state, look) {
                self.place(look);
            }
            place += 1;
        }
        while self.looks.get(self.looked).is_some_and(|&look| self.is_placed[look]) {
            self.looked += 1;
        }
    }

    /// Whether the answer of a read-only operation is legal in a state.
    fn is_seen_in(&self, state: &M::State, look: usize) -> bool {
        let operation = self.operations[look];
        match self.model.effect(&operation.request, answer(operation)) {
            StateEffect::Observe(seen) => seen == *state,
            StateEffect::Nothing => true,
            StateEffect::Never => false,
            StateEffect::Set(_) | StateEffect::Move { .. } | StateEffect::Other => self.step(state, look).is_some(),
        }
    }

    /// A quick necessary test for [`Self::allows`], against the unplaced operation that completes first. If it fails,
    /// it fails for all operations that began later too.
    fn may_allow(&self, index: usize) -> bool {
        let began = self.operations[index].invoked;
        self.by_end.get(self.ended).is_none_or(|&first| began <= self.operations[first].completed)
    }

    /// Whether all operations that precede this one are placed.
    fn allows(&self, index: usize) -> bool {
        let next = self.operations[index];
        let ended_before = |&&other: &&usize| self.operations[other].completed <= next.invoked;
        let mut earlier = self.by_end[self.ended..].iter().take_while(ended_before);
        earlier.all(|&other| self.is_placed[other] || other == index || !precedes(self.operations[other], next))
    }

    fn place(&mut self, index: usize) {
        self.set_placed(index, true);
        self.order.push(index);
        while self.by_end.get(self.ended).is_some_and(|&first| self.is_placed[first]) {
            self.ended += 1;
        }
    }

    fn set_placed(&mut self, index: usize, is_placed: bool) {
        self.is_placed[index] = is_placed;
        let operation = self.operations[index];
        if let Some(alike) = self.alike.get_mut(&stable_hash(&operation.request)) {
            let change = usize::from(operation.outcome.is_answered() && alike.answered.binary_search(&index).is_ok());
            if is_placed {
                alike.missing -= change;
            } else {
                alike.missing += change;
                (alike.next_answered, alike.next_open) = (0, 0);
            }
        }
    }

    fn take_back(&mut self, choice: &GivenChoice<M::State>) {
        for index in self.order.split_off(choice.placed) {
            self.set_placed(index, false);
        }
        (self.ended, self.looked) = (choice.ended, choice.looked);
    }
}

/// Returns the outcome of an operation if it was answered.
fn answer(operation: &Operation) -> Option<&Outcome> {
    operation.outcome.is_answered().then_some(&operation.outcome)
}

/// Whether an operation may have changed its object or observed its state.
fn may_matter(operation: &Operation) -> bool {
    match &operation.outcome {
        Outcome::Fail(_) => false,
        Outcome::Info(_) => !operation.request.is_read(),
        Outcome::Ok(_) | Outcome::No(_) => true,
    }
}

/// Whether an operation that was answered changed nothing.
fn changes_nothing<M: Model>(model: &M, operation: &Operation) -> bool {
    let says_so = || {
        matches!(model.effect(&operation.request, answer(operation)), StateEffect::Observe(_) | StateEffect::Nothing)
    };
    operation.request.is_read() || matches!(operation.outcome, Outcome::No(_)) || says_so()
}

/// Counts for each request the equal requests that follow it.
fn later(applied: &[&Request]) -> Vec<usize> {
    let mut seen: BTreeMap<u64, usize> = BTreeMap::new();
    let mut later: Vec<usize> = applied
        .iter()
        .rev()
        .map(|request| {
            let seen = seen.entry(stable_hash(request)).or_default();
            std::mem::replace(seen, *seen + 1)
        })
        .collect();
    later.reverse();
    later
}
