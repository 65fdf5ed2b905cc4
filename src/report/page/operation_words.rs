//! The values that operations wrote and found, and their captions in a drawing.

use partita_check::finding::{Text, text};
use partita_host::{Key, Request, Value};
use partita_load::{Operation, Outcome};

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

/// Returns the value that an operation has found in its object.
pub(super) const fn found(operation: &Operation) -> Option<&Value> {
    match (&operation.request, &operation.outcome) {
        (Request::CompareAndSet { expected, .. }, Outcome::Ok(_)) => Some(expected),
        (Request::Read { .. } | Request::Dequeue { .. }, Outcome::Ok(value)) => Some(value),
        _ => None,
    }
}

/// Whether an operation has found the value of a write, alone or as an element or a sibling.
pub(super) fn has_found(reader: &Operation, writer: &Operation) -> bool {
    let is_possible = reader.request.key() == writer.request.key() && !matches!(writer.outcome, Outcome::No(_));
    is_possible && found(reader).zip(written(&writer.request)).is_some_and(|(found, value)| contains(found, &value))
}

fn contains(found: &Value, value: &Value) -> bool {
    match (found, value) {
        (Value::List(elements), Value::Int(element)) => elements.contains(element),
        (Value::Siblings(siblings), _) => siblings.iter().any(|sibling| contains(sibling, value)),
        _ => found == value,
    }
}

/// Describes an operation by its request and its outcome.
pub(super) fn caption(operation @ Operation { request, outcome, .. }: &Operation) -> Text {
    match (request, outcome) {
        (Request::Transaction(parts), Outcome::Ok(found)) => Text::data(committed(parts, found).join("; ")),
        (_, Outcome::Ok(value)) if request.is_read() || *value != Value::Nil && written(request).is_none() => {
            text!("{} → {}", request, value)
        }
        (Request::Dequeue { .. }, Outcome::Ok(_)) => text!("{} → empty", request),
        (_, Outcome::Ok(_)) => request.into(),
        (_, Outcome::No(value)) if operation.is_degraded() => text!("{} → degraded: {}", request, value),
        (_, Outcome::No(Value::Nil)) => text!("{} → no", request),
        (_, Outcome::No(value)) => text!("{} → no, found {}", request, value),
        (_, Outcome::Fail(_)) => text!("{}: failed", request),
        (_, Outcome::Info(_)) => text!("{}: outcome unknown", request),
    }
}

/// Describes only the parts of a committed transaction that use some objects; `None` if that leaves all parts or none.
pub(super) fn excerpt(operation: &Operation, keys: &[Key]) -> Option<Text> {
    let (Request::Transaction(parts), Outcome::Ok(found)) = (&operation.request, &operation.outcome) else {
        return None;
    };

    let described = parts.iter().zip(committed(parts, found));
    let kept: Vec<_> = described
        .filter(|(part, _)| part.key().is_some_and(|key| keys.contains(&key)))
        .map(|(_, words)| words)
        .collect();
    (1..parts.len()).contains(&kept.len()).then(|| Text::data(format!("{}; …", kept.join("; "))))
}

/// Prints the parts of a committed transaction, each read with the value that it found.
fn committed(parts: &[Request], found: &Value) -> Vec<String> {
    let mut found =
        if let Value::Answers(values) = found { values.iter() } else { std::slice::from_ref(found).iter() };
    let parts = parts.iter().map(|part| match part.is_read().then(|| found.next()).flatten() {
        Some(Value::List(elements)) if elements.len() > 2 => {
            format!("{part} → […, {}, {}]", elements[elements.len() - 2], elements[elements.len() - 1])
        }
        Some(value) => format!("{part} → {}", value.in_brief()),
        None => part.to_string(),
    });
    parts.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_element_in_the_middle_of_a_long_list_is_found() {
        let found = Value::Siblings(vec![Value::List((0..100).collect()), Value::Int(-1)]);
        assert_eq!([50, -1, 100].map(|element| contains(&found, &Value::Int(element))), [true, true, false]);
    }

    #[test]
    fn each_read_of_a_transaction_has_its_own_value() {
        let [first, second] = [Key(1), Key(2)];
        let parts =
            [Request::Read { key: first }, Request::Append { key: first, element: 4 }, Request::Read { key: second }];
        let found = Value::Answers(vec![Value::List(vec![1, 2, 3]), Value::Nil]);
        assert_eq!(committed(&parts, &found), ["read k1 → […, 2, 3]", "append 4 to k1", "read k2 → nil"]);
    }
}
