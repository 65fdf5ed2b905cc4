//! Operations in plain words, as every explanation uses them.

use std::fmt::Display;

use partita_host::{Request, Value};
use partita_load::{History, Operation, Outcome};

use crate::text;
use crate::text::{OperationMention, Piece, Text};

/// Describes one operation, with its id, values and times: `shoppers-17 reads 4 (12s to 12.1s)`.
pub(super) fn clause(history: &History, index: usize) -> Text {
    Piece::Operation(Box::new(OperationMention::new(history, &history.operations[index]))).into()
}

impl OperationMention {
    /// Describes an operation of a history.
    pub fn new(history: &History, operation: &Operation) -> Self {
        let (invoked, completed) = (operation.invoked, operation.completed);
        let (times, failure) = match &operation.outcome {
            Outcome::Ok(_) if !operation.request.is_read() => {
                (text!("{}, acknowledged at {}", invoked, completed), None)
            }
            Outcome::Ok(_) | Outcome::No(_) => (text!("{} to {}", invoked, completed), None),
            // A recorded failure without an error has the reason "failed", which adds nothing here.
            Outcome::Fail(why) if why == "failed" => (text!("{}, failed at {}", invoked, completed), Some(why)),
            Outcome::Fail(why) => (text!("{}, failed at {}: {}", invoked, completed, Text::prose(why)), Some(why)),
            Outcome::Info(why) => (text!("{}, outcome unknown: {}", invoked, Text::prose(why)), Some(why)),
        };
        let (id, deed) = (history.id(operation).to_string(), deed(operation));
        Self { id, deed, times, failure: failure.cloned() }
    }
}

fn deed(operation: &Operation) -> Text {
    match (&operation.request, &operation.outcome) {
        (Request::Read { .. }, Outcome::Ok(found) | Outcome::No(found)) => {
            text!("reads {}", Text::data(found.in_brief()))
        }
        (Request::Write { value, .. }, _) => text!("writes {}", value),
        (Request::Append { element, .. }, _) => text!("appends {}", element),
        (Request::Insert { element, .. }, _) => text!("inserts {}", element),
        (Request::CompareAndSet { expected, new, .. }, Outcome::Ok(_)) => text!("changes {} to {}", expected, new),
        (Request::CompareAndSet { expected, .. }, Outcome::No(found)) => {
            text!("finds {} where it expects {}", found, expected)
        }
        (Request::Transaction(parts), outcome) => Text::data(transaction(parts, outcome)),
        (request, Outcome::Ok(Value::Nil)) => request.into(),
        (request, Outcome::Ok(found) | Outcome::No(found)) => text!("{} -> {}", request, found),
        (request, _) => request.into(),
    }
}

/// Describes a transaction, with the results of its reads: `reads k0 = 1, k1 = nil, writes k2 = 3`.
fn transaction(parts: &[Request], outcome: &Outcome) -> String {
    let found: &[Value] = if let Outcome::Ok(Value::Answers(found)) = outcome { found } else { &[] };
    let mut found = found.iter();
    let (mut told, mut last) = (Vec::with_capacity(parts.len()), "");
    for part in parts {
        let (verb, deed) = match part {
            Request::Read { key } => {
                let found = found.next().map_or_else(String::new, |found| format!(" = {}", found.in_brief()));
                ("reads ", format!("{key}{found}"))
            }
            Request::Write { key, value } => ("writes ", format!("{key} = {value}")),
            Request::Append { key, element } => ("appends ", format!("{element} to {key}")),
            Request::Add { key, delta } => ("adds ", format!("{delta} to {key}")),
            other => ("", other.to_string()),
        };
        told.push(if verb == last { deed } else { format!("{verb}{deed}") });
        last = verb;
    }
    if told.is_empty() { "does nothing".to_owned() } else { told.join(", ") }
}

/// [`Text::list`] for a sentence that is a plain string.
pub(super) fn list<T: Display>(items: &[T], shown: usize) -> String {
    Text::list(items.iter().map(ToString::to_string), shown).to_string()
}

/// `1 operation`, `2 operations`.
pub fn count<N: Copy + Display + PartialEq + From<u8>>(number: N, noun: &str) -> String {
    format!("{number} {noun}{}", by_number(number, "", "s"))
}

/// Returns the form of a word that agrees with a number: `by_number(n, "was", "were")`.
pub fn by_number<'a, N: Copy + PartialEq + From<u8>>(number: N, singular: &'a str, plural: &'a str) -> &'a str {
    if number == N::from(1) { singular } else { plural }
}

#[cfg(test)]
mod tests {
    use super::*;
    use partita_host::Key;

    #[test]
    fn transactions_are_told_with_what_they_found() {
        let (one, two) = (Key(1), Key(2));
        let read = |key| Request::Read { key };
        let write = |key, value| Request::Write { key, value: Value::Int(value) };
        let check = |parts: &[Request], found: Option<Vec<Value>>, expected: &str| {
            let unknown = || Outcome::Info("timeout".into());
            let outcome = found.map_or_else(unknown, |found| Outcome::Ok(Value::Answers(found)));
            assert_eq!(transaction(parts, &outcome), expected);
        };
        let parts = [read(one), read(two), write(one, 3), write(two, 4), read(one)];
        let found = vec![Value::Nil, Value::List(vec![7]), Value::Int(3)];
        check(&parts, Some(found), "reads k1 = nil, k2 = [7], writes k1 = 3, k2 = 4, reads k1 = 3");
        check(&parts[1..3], None, "reads k2, writes k1 = 3");
        check(&[Request::Add { key: one, delta: -2 }], Some(Vec::new()), "adds -2 to k1");
        check(&[], Some(Vec::new()), "does nothing");
    }
}
