//! A counter.

use crate::contracts::{OutOfBounds, counter_bounds, first_impossible_sum};
use crate::model::{Contradiction, Model, StateEffect, TypedDecision};
use partita_host::{Request, Value};
use partita_load::{History, Operation, Outcome};

/// A counter that can be added to and read. If an addition returns a number, that is the resulting sum. Nil reads as
/// 0.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Counter {
    /// The counter's initial value.
    pub initial: i64,
}

impl Model for Counter {
    /// The sum, wide enough for 2^64 additions.
    type State = i128;

    fn initial(&self) -> i128 {
        self.initial.into()
    }

    fn supports(&self, request: &Request) -> bool {
        matches!(request, Request::Read { .. } | Request::Add { .. })
    }

    fn step(&self, state: &i128, request: &Request, answer: Option<&Outcome>) -> Option<i128> {
        match self.effect(request, answer) {
            StateEffect::Move { from, to } => (from == *state).then_some(to),
            StateEffect::Observe(sum) => (sum == *state).then_some(sum),
            StateEffect::Nothing => Some(*state),
            StateEffect::Other => match request {
                Request::Add { delta, .. } => Some(state + i128::from(*delta)),
                _ => None,
            },
            StateEffect::Set(_) | StateEffect::Never => None,
        }
    }

    fn effect(&self, request: &Request, answer: Option<&Outcome>) -> StateEffect<i128> {
        match (request, answer) {
            (Request::Read { .. }, Some(Outcome::Ok(Value::Int(sum)))) => StateEffect::Observe((*sum).into()),
            (Request::Read { .. }, Some(Outcome::Ok(Value::Nil))) => StateEffect::Observe(0),
            (Request::Read { .. }, None) | (Request::Add { .. }, Some(Outcome::No(_))) => StateEffect::Nothing,
            (Request::Add { delta, .. }, Some(Outcome::Ok(Value::Int(sum)))) => {
                let to = i128::from(*sum);
                StateEffect::Move { from: to - i128::from(*delta), to }
            }
            (Request::Add { .. }, Some(Outcome::Ok(Value::Nil)) | None) => StateEffect::Other,
            _ => StateEffect::Never,
        }
    }

    /// Tries the bounds first, because a search needs exponential time to refute concurrent additions of different amounts.
    fn decide_typed(&self, history: &History, operations: &[usize]) -> TypedDecision {
        let additions = operations.iter().copied().filter(|&index| may_have_added(&history.operations[index]));

        // If every addition returns its sum, the search is fast and finds a smaller witness.
        if additions.clone().all(|index| matches!(history.operations[index].outcome, Outcome::Ok(Value::Int(_)))) {
            return TypedDecision::Search;
        }
        let Some(sum) = first_impossible_sum(history, operations, self.initial) else { return TypedDecision::Search };

        let answered = history.operations[sum.operation].completed;
        let core = additions.filter(|&index| history.operations[index].invoked <= answered).chain([sum.operation]);
        TypedDecision::Refuted(Contradiction::new(sum.anomaly(), core, sum.sentence(history)))
    }

    /// Names a sum that the earlier and concurrent additions cannot have produced.
    fn anomaly(&self, refuted: &History) -> Option<&'static str> {
        counter_bounds(refuted, self.initial, (None, None)).out_of_bounds.first().map(OutOfBounds::anomaly)
    }
}

pub(crate) const fn may_have_added(operation: &Operation) -> bool {
    matches!((&operation.request, &operation.outcome), (Request::Add { .. }, Outcome::Ok(_) | Outcome::Info(_)))
}
