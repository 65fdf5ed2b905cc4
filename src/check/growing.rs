//! Grow-only objects: append logs and sets.

use super::linearizable::grown;
use super::model::{Model, StateEffect, TypedDecision};
use super::writes::InferredKind;
use partita_host::{Request, Value};
use partita_load::{History, Outcome};

/// An object to which elements are only added. Nil is the empty one.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum GrowOnly {
    /// An append adds an element at the end, and a read returns all elements in order.
    Log,
    /// An insert adds an element unless it is present, and a read returns all elements in ascending order.
    Set,
}

impl GrowOnly {
    const fn kind(self) -> InferredKind {
        match self {
            Self::Log => InferredKind::Log,
            Self::Set => InferredKind::Set,
        }
    }
}

impl Model for GrowOnly {
    type State = Value;

    fn initial(&self) -> Value {
        Value::Nil
    }

    fn supports(&self, request: &Request) -> bool {
        matches!(
            (self, request),
            (_, Request::Read { .. }) | (Self::Log, Request::Append { .. }) | (Self::Set, Request::Insert { .. })
        )
    }

    fn step(&self, state: &Value, request: &Request, answer: Option<&Outcome>) -> Option<Value> {
        match (effect(request, answer), self, request) {
            (StateEffect::Other, Self::Log, Request::Append { element, .. }) => {
                Some(Value::List([elements(state)?, &[*element]].concat()))
            }
            (StateEffect::Other, Self::Set, Request::Insert { element, .. }) => {
                let mut elements = elements(state)?.to_vec();
                if let Err(place) = elements.binary_search(element) {
                    elements.insert(place, *element);
                }
                Some(Value::List(elements))
            }
            (effect, ..) => unchanged(&effect, state),
        }
    }

    fn effect(&self, request: &Request, answer: Option<&Outcome>) -> StateEffect<Value> {
        effect(request, answer)
    }

    fn size(&self, state: &Value) -> u64 {
        elements(state).unwrap_or_default().len() as u64
    }

    fn decide_typed(&self, history: &History, operations: &[usize]) -> TypedDecision {
        grown::decide(history, self.kind(), operations)
    }

    fn linearization(&self, history: &History, operations: &[usize]) -> Option<(Vec<usize>, Value)> {
        grown::linearization(history, self.kind(), operations)
    }
}

/// Returns a request's effect on a log or a set; [`StateEffect::Other`] if the request adds an element.
fn effect(request: &Request, answer: Option<&Outcome>) -> StateEffect<Value> {
    match (request, answer) {
        (Request::Read { .. }, Some(Outcome::Ok(found) | Outcome::No(found))) => match elements(found) {
            None => StateEffect::Never,
            Some([]) => StateEffect::Observe(Value::Nil),
            Some(elements) => StateEffect::Observe(Value::List(elements.to_vec())),
        },
        (Request::Read { .. }, None) | (_, Some(Outcome::No(_))) => StateEffect::Nothing,
        _ => StateEffect::Other,
    }
}

/// The state after an operation that changes nothing; `None` if it is not legal.
fn unchanged(effect: &StateEffect<Value>, state: &Value) -> Option<Value> {
    let is_legal = match effect {
        StateEffect::Nothing => true,
        StateEffect::Observe(found) => found == state,
        _ => false,
    };
    is_legal.then(|| state.clone())
}

/// The elements of a log or a set; `None` if the value is neither.
pub(super) fn elements(value: &Value) -> Option<&[i64]> {
    match value {
        Value::Nil => Some(&[]),
        Value::List(elements) => Some(elements),
        Value::Int(_) | Value::Siblings(_) | Value::Answers(_) => None,
    }
}

/// Returns the elements to remove from `old` and the elements to add to get `new`. An element may appear in both results,
/// unless the lists are sorted or one is a prefix of the other.
///
/// Each read repeats most of the read before it. Checks look up only the difference.
pub(super) fn difference(mut old: &[i64], mut new: &[i64]) -> (Vec<i64>, Vec<i64>) {
    let (mut removed, mut added) = (Vec::new(), Vec::new());
    loop {
        let same = old.iter().zip(new).take_while(|(old, new)| old == new).count();
        (old, new) = (&old[same..], &new[same..]);
        match (old, new) {
            ([one, ..], [other, ..]) if one < other => removed.extend(old.split_off_first()),
            ([_, ..], [_, ..]) => added.extend(new.split_off_first()),
            _ => break,
        }
    }
    removed.extend(old);
    added.extend(new);
    (removed, added)
}

/// Whether the element is in a log or a set, or in one of several siblings.
pub(super) fn holds(value: &Value, element: i64) -> bool {
    match value {
        Value::List(elements) => elements.contains(&element),
        Value::Siblings(values) => values.iter().any(|value| holds(value, element)),
        Value::Nil | Value::Int(_) | Value::Answers(_) => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use partita_host::Key;

    fn list(elements: &[i64]) -> Value {
        Value::List(elements.to_vec())
    }

    fn check(model: GrowOnly, state: &Value, request: &Request, answer: Option<Outcome>, expected: Option<Value>) {
        let next = model.step(state, request, answer.as_ref());
        assert_eq!(next, expected, "{request} in {state} answered {answer:?}");
    }

    #[test]
    fn logs_and_sets_step_as_their_answers_say() {
        let key = Key(0);
        let ok = |value: Value| Some(Outcome::Ok(value));
        let (append, insert) = (Request::Append { key, element: 3 }, Request::Insert { key, element: 3 });
        let read = Request::Read { key };
        check(GrowOnly::Log, &Value::Nil, &append, ok(Value::Nil), Some(list(&[3])));
        check(GrowOnly::Log, &list(&[5, 3]), &append, None, Some(list(&[5, 3, 3])));
        check(GrowOnly::Log, &list(&[5]), &append, Some(Outcome::No(Value::Nil)), Some(list(&[5])));
        check(GrowOnly::Log, &list(&[5, 3]), &read, ok(list(&[5, 3])), Some(list(&[5, 3])));
        check(GrowOnly::Log, &list(&[5, 3]), &read, ok(list(&[3, 5])), None);
        check(GrowOnly::Log, &Value::Nil, &read, ok(list(&[])), Some(Value::Nil));
        check(GrowOnly::Log, &Value::Nil, &read, ok(Value::Int(3)), None);
        check(GrowOnly::Set, &list(&[1, 5]), &insert, ok(Value::Nil), Some(list(&[1, 3, 5])));
        check(GrowOnly::Set, &list(&[3]), &insert, None, Some(list(&[3])));
        check(GrowOnly::Set, &list(&[3, 5]), &read, ok(list(&[5, 3])), None);
        check(GrowOnly::Set, &list(&[3, 5]), &read, ok(list(&[3, 5])), Some(list(&[3, 5])));
        check(GrowOnly::Set, &list(&[3]), &read, ok(Value::Siblings(vec![list(&[3]), Value::Nil])), None);
        assert!(GrowOnly::Log.supports(&append) && !GrowOnly::Log.supports(&insert));
        assert!(GrowOnly::Set.supports(&insert) && !GrowOnly::Set.supports(&append));
    }

    #[test]
    fn an_element_is_looked_for_in_all_siblings() {
        let check = |value: Value, expected: bool| assert_eq!(holds(&value, 3), expected, "{value}");
        check(list(&[1, 3]), true);
        check(list(&[1]), false);
        check(Value::Nil, false);
        check(Value::Int(3), false);
        check(Value::Siblings(vec![list(&[1]), list(&[2, 3])]), true);
    }
}
