//! Linearizability (Herlihy and Wing 1990): can the operations on each object be put into one order that
//! respects real time and explains every answer?
//!
//! Linearizability is local (Herlihy and Wing, theorem 1), so each object is judged alone. An operation without
//! a known outcome may take effect at any time after its invocation or never; a failed one did not happen.

mod given;
pub(super) mod grown;
mod memo;
mod object;
mod search;
mod sequential;
mod twins;
mod witness;
mod zones;

use std::fmt::Display;

use super::budget::Budget;
use super::finding::Text;
use super::growing::GrowOnly;
use super::model::{Model, Register, TypedDecision};
use super::models::{Counter, FencedLock, QueueModel};
use super::precedence::{objects, objects_by};
use super::writes::{InferredKind, Kinds};
use object::Object;
use partita_host::{Key, Request};
use partita_load::{History, Outcome};
use search::{SearchResult, search};

pub use given::{linearizes, linearizes_as};
pub use sequential::{Sequential, sequential};

/// The answer of [`linearizable`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Linearizability {
    /// Every object's operations have a linearization.
    Linearizable,
    /// Some object's operations have no linearization.
    Refuted {
        /// The refutation of the first such object.
        refutation: Box<Refutation>,
        /// The other objects that are refuted.
        also: Vec<Key>,
    },
    /// No object is refuted, and at least one could not be judged.
    Unknown {
        /// The reason why the object could not be judged.
        why: String,
    },
}

/// Why an object's operations have no linearization. Operations are indices into the history.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Refutation {
    /// The object.
    pub key: Key,
    /// The kind of violation that the core shows.
    pub anomaly: &'static str,
    /// A linearization of the longest prefix of the history (up to the end of some operation) that was found to have one.
    pub linearized: Vec<usize>,
    /// The object's state after `linearized`.
    pub state_after: String,
    /// The operations that cannot follow the prefix, each with the reason, starting with the one at which the prefix ends.
    /// Empty if the budget ran out before that point was found.
    pub stuck: Vec<(usize, String)>,
    /// A small set of operations, in invocation order, that has no linearization by itself and so refutes the history whatever
    /// the other operations did.
    pub core: Vec<usize>,
    /// The core in a sentence.
    pub explanation: Text,
}

/// Judges every object of the history. All objects share the budget. Explaining a refutation may spend the budget once more,
/// but no more than a fixed multiple of what the answer cost.
///
/// ```
/// # mod partita { pub use partita_check as check; pub use partita_load as load; }
/// use partita::check::{Budget, Linearizability, Register, linearizable};
/// use partita::load::History;
///
/// let answer = linearizable(&Register::default(), &History::default(), Budget::default());
/// assert_eq!(answer, Linearizability::Linearizable);
/// ```
#[must_use]
pub fn linearizable<M: Model>(model: &M, history: &History, budget: Budget) -> Linearizability
where
    M::State: Display,
{
    judge(model, history, budget, budget)
}

/// Decides linearizability without spending any budget on an explanation.
pub(super) fn is_linearizable<M: Model>(model: &M, history: &History, budget: Budget) -> Linearizability
where
    M::State: Display,
{
    judge(model, history, budget, Budget { steps: 0, entries: 0, ..budget })
}

fn judge<M: Model>(model: &M, history: &History, budget: Budget, explaining: Budget) -> Linearizability
where
    M::State: Display,
{
    let mut judge = ObjectJudge::new(history, budget, explaining, |request| model.object(request).is_some());
    for (key, operations) in objects_by(history, |request| model.object(request)) {
        judge.object(model, key, &operations);
    }
    judge.answer()
}

/// Judges every object of the history by the model that its requests imply: a [`GrowOnly::Log`] if elements were appended to it, a
/// [`GrowOnly::Set`] if they were inserted into it, a [`Counter`], a [`QueueModel`], a [`FencedLock`], otherwise a [`Register`].
/// In all other respects this works like [`linearizable`].
pub fn linearizable_as_asked(history: &History, budget: Budget) -> Linearizability {
    let mut judge = ObjectJudge::new(history, budget, budget, |request| request.key().is_some());
    let kinds = Kinds::of(history);
    for (key, operations) in objects(history) {
        match kinds.kind(&operations) {
            None => judge.give_up(|| kinds.conflict_in_words(key, &operations)),
            Some(InferredKind::Register) => judge.object(&Register::default(), key, &operations),
            Some(InferredKind::Log) => judge.object(&GrowOnly::Log, key, &operations),
            Some(InferredKind::Set) => judge.object(&GrowOnly::Set, key, &operations),
            Some(InferredKind::Counter) => judge.object(&Counter::default(), key, &operations),
            Some(InferredKind::Queue) => judge.object(&QueueModel, key, &operations),
            Some(InferredKind::Lock) => judge.object(&FencedLock, key, &operations),
        }
    }
    judge.answer()
}

/// The maximum cost of an explanation, as a multiple of the cost of the answer.
const EXPLAINED: u64 = 10;

/// The minimum budget of an explanation, in steps and entries per operation.
const LEAST_STEPS: u64 = 1_000;
const LEAST_ENTRIES: u64 = 10;

/// Judges one object after the other.
struct ObjectJudge<'h> {
    history: &'h History,
    budget: Budget,
    /// The budget for explanations.
    explaining: Budget,
    refutation: Option<Refutation>,
    also: Vec<Key>,
    unknown: Option<String>,
}

impl<'h> ObjectJudge<'h> {
    /// Creates a judge. A request that concerns no object makes the answer unknown.
    fn new(history: &'h History, budget: Budget, explaining: Budget, has_object: impl Fn(&Request) -> bool) -> Self {
        let mut judge = Self { history, budget, explaining, refutation: None, also: Vec::new(), unknown: None };
        let everything: Vec<usize> = (0..history.operations.len()).collect();
        judge.find_foreign(&everything, has_object);
        judge
    }

    fn give_up(&mut self, why: impl FnOnce() -> String) {
        self.unknown.get_or_insert_with(why);
    }

    /// Whether an unsupported operation may have happened. If so, records that the object cannot be judged.
    fn find_foreign(&mut self, operations: &[usize], supports: impl Fn(&Request) -> bool) -> bool {
        let history = self.history;
        let mut happened = operations
            .iter()
            .map(|&index| &history.operations[index])
            .filter(|operation| !matches!(operation.outcome, Outcome::Fail(_)));
        let foreign = happened.find(|operation| !supports(&operation.request));
        if let Some(operation) = foreign {
            let (id, request) = (history.id(operation), &operation.request);
            self.give_up(|| format!("{id} ({request}) is not an operation of the model"));
        }
        foreign.is_some()
    }

    fn object<M: Model>(&mut self, model: &M, key: Key, operations: &[usize])
    where
        M::State: Display,
    {
        if self.find_foreign(operations, |request| model.supports(request)) {
            return;
        }
        let decision = model.decide_typed(self.history, operations);
        if decision == TypedDecision::Linearizable {
            return;
        }
        let mut object = Object::new(model, self.history, operations);
        let is_decided = decision != TypedDecision::Search;
        let before = self.budget;
        let pattern = match decision {
            TypedDecision::Refuted(contradiction) => Some(contradiction),
            _ => match zones::impossible(&object, &object.entries) {
                None => match has_order(&mut object, &mut self.budget) {
                    Some(true) => return,
                    Some(false) => None,
                    None => match zones::pattern(&object, &object.entries) {
                        None => {
                            return self.give_up(|| format!("the budget was spent on {key}"));
                        }
                        pattern => pattern,
                    },
                },
                pattern => pattern,
            },
        };
        if self.refutation.is_none() {
            let worth =
                |spent: u64, least: u64, all: u64| (EXPLAINED * spent).max(least * operations.len() as u64).min(all);
            let mut budget = Budget {
                steps: worth(before.steps - self.budget.steps, LEAST_STEPS, self.explaining.steps),
                entries: worth(before.entries - self.budget.entries, LEAST_ENTRIES, self.explaining.entries),
                ..self.explaining
            };
            self.refutation = Some(witness::explain(&mut object, key, (pattern, is_decided), &mut budget));
        } else {
            self.also.push(key);
        }
    }

    fn answer(self) -> Linearizability {
        match (self.refutation, self.unknown) {
            (Some(refutation), _) => Linearizability::Refuted { refutation: Box::new(refutation), also: self.also },
            (None, Some(why)) => Linearizability::Unknown { why },
            (None, None) => Linearizability::Linearizable,
        }
    }
}

/// Whether an object's operations have a linearization. Uses the register patterns if they are decisive, and a search
/// otherwise. Returns `None` if the budget ran out.
fn has_order<M: Model>(object: &mut Object<'_, M>, budget: &mut Budget) -> Option<bool>
where
    M::State: Display,
{
    let entries = object.entries.clone();
    if !budget.is_spent() && zones::decide(object, &entries) {
        return Some(zones::pattern(object, &entries).is_none());
    }
    match search(object, &entries, budget) {
        SearchResult::Linearization { .. } => Some(true),
        SearchResult::Nothing => Some(false),
        SearchResult::Unknown => None,
    }
}

#[cfg(test)]
mod tests;
