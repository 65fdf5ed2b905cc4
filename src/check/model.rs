//! The model of an object: the legal answers in each state.

use std::fmt;

use super::writes::siblings;
use crate::finding::Text;
use partita_host::{Key, Request, Value};
use partita_load::{History, Outcome};

/// The sequential specification of one object.
///
/// A checker asks only about operations that may have taken effect. `answer` is the outcome if the client
/// learned it ([`Outcome::Ok`] or [`Outcome::No`]), and `None` if the operation may or may not have happened.
pub trait Model {
    /// The state of the object.
    type State: Clone + Ord + fmt::Display;

    /// Returns the state before the first operation.
    fn initial(&self) -> Self::State;

    /// Whether this model defines the request. The model cannot judge a history that contains other requests.
    fn supports(&self, request: &Request) -> bool;

    /// Returns the object that a request concerns, if any; by default [`Request::key`]. A model of custom requests
    /// must override this.
    fn object(&self, request: &Request) -> Option<Key> {
        request.key()
    }

    /// Returns the state after `request` got `answer` in `state`; `None` if that answer is not legal there.
    fn step(&self, state: &Self::State, request: &Request, answer: Option<&Outcome>) -> Option<Self::State>;

    /// Returns the effect of [`Model::step`] in closed form, if the operation has one. If all operations of an object
    /// do, the search is orders of magnitude faster and finds better explanations.
    fn effect(&self, _request: &Request, _answer: Option<&Outcome>) -> StateEffect<Self::State> {
        StateEffect::Other
    }

    /// Returns the size of a state in 8-byte words, if that is more than a few. Storing the state or deriving another from it
    /// costs a search that much of its [`Budget`](super::Budget).
    fn size(&self, _state: &Self::State) -> u64 {
        0
    }

    /// Decides linearizability without a search, if the model can. `operations` are all operations of one object, in invocation
    /// order, and all are supported.
    fn decide(&self, _history: &History, _operations: &[usize]) -> Decision {
        Decision::Search
    }

    /// [`Model::decide`] with a typed sentence, which the built-in models provide instead. The checkers call only this.
    #[doc(hidden)]
    fn decide_typed(&self, history: &History, operations: &[usize]) -> TypedDecision {
        match self.decide(history, operations) {
            Decision::Linearizable => TypedDecision::Linearizable,
            Decision::Refuted { anomaly, core, sentence } => {
                TypedDecision::Refuted(Contradiction { anomaly, core, sentence: Text::prose(sentence) })
            }
            Decision::Search => TypedDecision::Search,
        }
    }

    /// For operations that [`Model::decide`] finds linearizable, returns a linearization and the resulting state, if that needs
    /// no search either. It is used to show the longest valid prefix of a refuted history.
    fn linearization(&self, _history: &History, _operations: &[usize]) -> Option<(Vec<usize>, Self::State)> {
        None
    }

    /// Names the kind of violation in operations that a search has refuted. The name contains no numbers. Returns `None` if the
    /// violation has no name.
    fn anomaly(&self, _refuted: &History) -> Option<&'static str> {
        None
    }
}

/// A model's decision about a whole object, made without a search.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Decision {
    /// The operations have a linearization.
    Linearizable,
    /// The operations have no linearization.
    Refuted {
        /// The kind of violation, as a name without numbers.
        anomaly: &'static str,
        /// A small set of operations, in invocation order, that has no linearization by itself.
        core: Vec<usize>,
        /// The core in a sentence.
        sentence: String,
    },
    /// Only a search can decide.
    Search,
}

/// A [`Decision`] whose sentence is still typed.
#[derive(PartialEq, Eq, Debug)]
pub enum TypedDecision {
    Linearizable,
    Refuted(Contradiction),
    Search,
}

/// Operations that contradict each other.
#[derive(PartialEq, Eq, Debug)]
pub struct Contradiction {
    /// The kind of violation.
    pub(crate) anomaly: &'static str,
    /// The operations, as sorted indices into the history.
    pub(crate) core: Vec<usize>,
    pub(crate) sentence: Text,
}

impl Contradiction {
    pub(crate) fn new(anomaly: &'static str, core: impl IntoIterator<Item = usize>, sentence: Text) -> Self {
        let mut core: Vec<usize> = core.into_iter().collect();
        core.sort_unstable();
        core.dedup();
        Self { anomaly, core, sentence }
    }
}

/// An operation's effect on the state of its object, in a closed form that covers every state.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum StateEffect<S> {
    /// The operation is legal in every state and leads to this one.
    Set(S),
    /// The operation is legal only in `from` and leads to `to`.
    Move {
        /// The one state in which it is legal.
        from: S,
        /// The state that it leads to.
        to: S,
    },
    /// The operation is legal only in this state and changes nothing.
    Observe(S),
    /// The operation is legal in every state and changes nothing.
    Nothing,
    /// Legal in no state: the answer contradicts itself.
    Never,
    /// The effect has no closed form, so [`Model::step`] decides.
    Other,
}

/// A register with compare-and-set.
///
/// A compare-and-set that was answered with "no" observed the returned value, which must differ from the expected
/// one. One of unknown outcome either changes the register or is ignored. A register holds one value at a time, so it
/// never returns siblings.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Register {
    /// The register's initial value.
    pub initial: Value,
}

impl Model for Register {
    type State = Value;

    fn initial(&self) -> Value {
        self.initial.clone()
    }

    fn supports(&self, request: &Request) -> bool {
        matches!(request, Request::Read { .. } | Request::Write { .. } | Request::CompareAndSet { .. })
    }

    fn step(&self, state: &Value, request: &Request, answer: Option<&Outcome>) -> Option<Value> {
        match register_effect(request, answer) {
            StateEffect::Set(value) => Some(value.clone()),
            StateEffect::Move { from, to } => (from == state).then(|| to.clone()),
            StateEffect::Observe(value) => (value == state).then(|| state.clone()),
            StateEffect::Nothing => Some(state.clone()),
            StateEffect::Never | StateEffect::Other => None,
        }
    }

    fn effect(&self, request: &Request, answer: Option<&Outcome>) -> StateEffect<Value> {
        match register_effect(request, answer) {
            StateEffect::Set(value) => StateEffect::Set(value.clone()),
            StateEffect::Move { from, to } => StateEffect::Move { from: from.clone(), to: to.clone() },
            StateEffect::Observe(value) => StateEffect::Observe(value.clone()),
            StateEffect::Nothing => StateEffect::Nothing,
            StateEffect::Never => StateEffect::Never,
            StateEffect::Other => StateEffect::Other,
        }
    }
}

/// Returns a request's effect on a register, or [`StateEffect::Other`] if the request or its answer is not one of a
/// register.
pub(super) fn register_effect<'a>(request: &'a Request, answer: Option<&'a Outcome>) -> StateEffect<&'a Value> {
    match (request, answer) {
        (
            Request::Read { .. } | Request::CompareAndSet { .. },
            Some(Outcome::Ok(Value::Siblings(found)) | Outcome::No(Value::Siblings(found))),
        ) if found.len() > 1 => StateEffect::Never,
        (Request::Read { .. }, Some(Outcome::Ok(found) | Outcome::No(found))) => {
            StateEffect::Observe(&siblings(found)[0])
        }
        (Request::Read { .. }, None) | (Request::Write { .. }, Some(Outcome::No(_))) => StateEffect::Nothing,
        (Request::Write { value, .. }, Some(Outcome::Ok(_)) | None) => StateEffect::Set(value),
        (Request::CompareAndSet { expected, new, .. }, Some(Outcome::Ok(_)) | None) => {
            StateEffect::Move { from: expected, to: new }
        }
        (Request::CompareAndSet { expected, .. }, Some(Outcome::No(found))) => match &siblings(found)[0] {
            found if found == expected => StateEffect::Never,
            found => StateEffect::Observe(found),
        },
        _ => StateEffect::Other,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_register_steps_as_its_answers_say() {
        let key = Key(0);
        let int = Value::Int;
        let read = Request::Read { key };
        let write = Request::Write { key, value: int(2) };
        let cas = Request::CompareAndSet { key, expected: int(1), new: int(3) };
        let ok = |value| Some(Outcome::Ok(value));
        let no = |value| Some(Outcome::No(value));
        let check = |state: i64, request: &Request, answer: Option<Outcome>, expected: Option<i64>| {
            let next = Register::default().step(&int(state), request, answer.as_ref());
            assert_eq!(next, expected.map(int), "{request} in {state} answered {answer:?}");
        };
        check(1, &read, ok(int(1)), Some(1));
        check(1, &read, ok(int(2)), None);
        check(1, &write, ok(Value::Nil), Some(2));
        check(1, &write, None, Some(2));
        check(1, &cas, ok(Value::Nil), Some(3));
        check(2, &cas, ok(Value::Nil), None);
        check(1, &cas, None, Some(3));
        check(2, &cas, None, None);
        check(2, &cas, no(int(2)), Some(2));
        check(2, &cas, no(int(4)), None);
        check(1, &cas, no(int(1)), None);
        check(1, &read, ok(Value::Siblings(vec![int(1), int(2)])), None);
        check(1, &read, ok(Value::Siblings(vec![int(1)])), Some(1));
        check(1, &read, ok(Value::Siblings(vec![])), None);
        check(1, &cas, no(Value::Siblings(vec![int(1), int(2)])), None);
    }
}
