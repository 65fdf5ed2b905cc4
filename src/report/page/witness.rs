//! The values that operations wrote and found, for the drawings of anomalies.

use std::collections::BTreeSet;

use serde_json::{Map, Value as Json, json};

use crate::check::{Class, Verdict};
use crate::host::{Key, Request, Value};
use crate::kernel::Gather;
use crate::load::{Operation, Outcome};
use crate::scenario::Run;

use super::checks::evidence;

/// Returns the value or the element that a request writes.
pub(super) fn written(request: &Request) -> Option<Value> {
    match request {
        Request::Write { value, .. } | Request::CompareAndSet { new: value, .. } => Some(value.clone()),
        Request::Append { element, .. } | Request::Insert { element, .. } | Request::Enqueue { element, .. } => {
            Some(Value::Int(*element))
        }
        _ => None,
    }
}

/// Returns the `Details` (see `web/model.js`) of the operations that a drawing may show, by their index in `shown`.
/// These are the witnesses of safety violations, and the other operations on their keys.
pub(super) fn details(run: &Run, shown: &[usize]) -> Json {
    let operations = &run.history().operations;
    let violated = run.checks.iter().filter(|check| check.verdict == Verdict::Refuted(Class::Safety));
    let witnesses: BTreeSet<usize> = violated.flat_map(evidence).gather();
    let requests = || witnesses.iter().filter_map(|&index| Some(&operations.get(index)?.request));
    let keys: BTreeSet<Key> = requests().filter_map(Request::key).gather();
    let values: BTreeSet<Value> = requests().filter_map(written).gather();
    let entry = |(place, index): (usize, &usize)| {
        let operation = &operations[*index];
        let is_drawn = witnesses.contains(index) || operation.request.key().is_some_and(|key| keys.contains(&key));
        Some((place.to_string(), is_drawn.then(|| details_of(operation, &values))??))
    };
    shown.iter().enumerate().filter_map(entry).collect::<Map<_, _>>().into()
}

/// Returns the details of one operation, if it has any. `values` are those that the witnesses wrote.
fn details_of(Operation { request, outcome, .. }: &Operation, values: &BTreeSet<Value>) -> Option<Json> {
    match (request, outcome) {
        (Request::Transaction(parts), _) => Some(json!({ "transaction": transaction(parts, outcome) })),
        (Request::CompareAndSet { expected, .. }, Outcome::Ok(_)) => {
            Some(json!({ "replaced": expected.to_string() }))
        }
        (_, Outcome::Ok(found) | Outcome::No(found)) => {
            let mut held = Vec::new();
            add_members(found, values, &mut held);
            (!held.is_empty()).then(|| json!({ "holds": held }))
        }
        _ => None,
    }
}

/// Adds those of `values` that are elements or siblings within `found`.
fn add_members(found: &Value, values: &BTreeSet<Value>, held: &mut Vec<String>) {
    match found {
        Value::Nil | Value::Int(_) => {}
        Value::List(elements) => {
            let known = elements.iter().filter(|&&element| values.contains(&Value::Int(element)));
            held.extend(known.map(ToString::to_string));
        }
        Value::Siblings(parts) | Value::Answers(parts) => {
            held.extend(parts.iter().filter(|part| values.contains(part)).map(ToString::to_string));
            parts.iter().for_each(|part| add_members(part, values, held));
        }
    }
}

/// Prints each part of a transaction. If that has committed, each read is followed by the value that it found.
fn transaction(parts: &[Request], outcome: &Outcome) -> Vec<String> {
    let found = match outcome {
        Outcome::Ok(Value::Answers(values)) => values.as_slice(),
        Outcome::Ok(value) => std::slice::from_ref(value),
        _ => &[],
    };
    let mut found = found.iter();
    let part = |part: &Request| match part.is_read().then(|| found.next()).flatten() {
        Some(Value::List(elements)) if elements.len() > 2 => {
            format!("{part} → […, {}, {}]", elements[elements.len() - 2], elements[elements.len() - 1])
        }
        Some(value) => format!("{part} → {}", value.in_brief()),
        None => part.to_string(),
    };
    parts.iter().map(part).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_element_in_the_middle_of_a_long_list_is_found() {
        let values = BTreeSet::from([Value::Int(50), Value::Int(100), Value::Int(-1)]);
        let mut held = Vec::new();
        add_members(&Value::Siblings(vec![Value::List((0..100).collect()), Value::Int(-1)]), &values, &mut held);
        assert_eq!(held, ["-1", "50"]);
    }

    #[test]
    fn each_read_of_a_transaction_has_its_own_value() {
        let [first, second] = [Key(1), Key(2)];
        let parts =
            [Request::Read { key: first }, Request::Append { key: first, element: 4 }, Request::Read { key: second }];
        let found = Value::Answers(vec![Value::List(vec![1, 2, 3]), Value::Nil]);
        assert_eq!(
            transaction(&parts, &Outcome::Ok(found)),
            ["read k1 → […, 2, 3]", "append 4 to k1", "read k2 → nil"]
        );
    }
}
