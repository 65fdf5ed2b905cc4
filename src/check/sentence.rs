//! Operations in plain words, as every explanation uses them.

use std::fmt::Display;

use partita_host::{Request, Value};
use partita_load::{History, Operation, Outcome};

use crate::verdict::Check;

/// What one operation did, with its id, values and times: `shoppers-17 reads 4 (12s to 12.1s)`.
pub(super) fn clause(history: &History, index: usize) -> String {
    let operation = &history.operations[index];
    let id = history.id(operation);
    let deed = match (&operation.request, &operation.outcome) {
        (Request::Read { .. }, Outcome::Ok(found) | Outcome::No(found)) => format!("reads {}", found.in_brief()),
        (Request::Write { value, .. }, _) => format!("writes {value}"),
        (Request::Append { element, .. }, _) => format!("appends {element}"),
        (Request::Insert { element, .. }, _) => format!("inserts {element}"),
        (Request::CompareAndSet { expected, new, .. }, Outcome::Ok(_)) => format!("changes {expected} to {new}"),
        (Request::CompareAndSet { expected, .. }, Outcome::No(found)) => {
            format!("finds {found} where it expects {expected}")
        }
        (Request::Transaction(parts), outcome) => transaction(parts, outcome),
        (request, Outcome::Ok(Value::Nil)) => request.to_string(),
        (request, Outcome::Ok(found) | Outcome::No(found)) => format!("{request} -> {found}"),
        (request, _) => request.to_string(),
    };
    format!("{id} {deed}{}", times(operation))
}

/// The end of a [`clause`]: the times of an operation, and why it failed.
fn times(operation: &Operation) -> String {
    let (began, ended) = (operation.invoked, operation.completed);
    match &operation.outcome {
        Outcome::Ok(_) if !operation.request.is_read() => format!(" ({began}, acknowledged at {ended})"),
        Outcome::Ok(_) | Outcome::No(_) => format!(" ({began} to {ended})"),
        Outcome::Fail(why) => format!(" ({began}, failed at {ended}: {why})"),
        Outcome::Info(why) => format!(" ({began}, outcome unknown: {why})"),
    }
}

impl Check {
    /// Returns a part of the explanation without the times of the operations that this check lists. The reason of a failure stays.
    #[doc(hidden)]
    #[must_use]
    pub fn without_times(&self, text: &str, history: &History) -> String {
        let listed = self.operations.iter().take(MOST_SHORTENED).filter_map(|&it| history.operations.get(it));
        listed.fold(text.to_owned(), |text, operation| match &operation.outcome {
            Outcome::Fail(why) | Outcome::Info(why) => text.replace(&times(operation), &format!(" ({why})")),
            Outcome::Ok(_) | Outcome::No(_) => text.replace(&times(operation), ""),
        })
    }

    /// Returns the number, share or time with which `observed` begins, or else all of it. `Check` is frozen and has no field for it.
    #[doc(hidden)]
    #[must_use]
    pub fn observed_quantity(&self) -> &str {
        let first = self.observed.split(' ').next().unwrap_or_default();
        if first.starts_with(|c: char| c.is_ascii_digit()) { first } else { &self.observed }
    }
}

/// An explanation mentions only the first operations of its check.
const MOST_SHORTENED: usize = 32;

/// What a transaction did, with what its reads found: `reads k0 = 1, k1 = nil, writes k2 = 3`.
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

/// `a`, `a and b`, `a, b and c`, and after `shown` items `a, b and 7 more`.
pub(super) fn list<T: Display>(items: &[T], shown: usize) -> String {
    let mut words: Vec<String> = items.iter().take(shown).map(ToString::to_string).collect();
    if items.len() > shown {
        words.push(format!("{} more", items.len() - shown));
    }
    match words.split_last() {
        None => String::new(),
        Some((last, [])) => last.clone(),
        Some((last, rest)) => format!("{} and {last}", rest.join(", ")),
    }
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

    #[test]
    fn lists_read_as_prose() {
        let check = |items: &[&str], expected: &str| assert_eq!(list(items, 3), expected);
        check(&[], "");
        check(&["a"], "a");
        check(&["a", "b"], "a and b");
        check(&["a", "b", "c"], "a, b and c");
        check(&["a", "b", "c", "d", "e"], "a, b, c and 2 more");
    }
}
