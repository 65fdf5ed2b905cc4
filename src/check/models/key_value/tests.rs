use proptest::prelude::*;

use super::*;
use crate::models::tests::{Draw, draws, perform};
use crate::testing::{brute_force, brute_force_in_sessions, cases, history, performed};
use crate::{Budget, Linearizability, Sequential, linearizable, sequential};

/// Encodes a number as letters, by its binary digits after the first: 1 is the empty text, 2 is a, 3 is b and 5 is
/// ab.
fn letters(number: i64) -> String {
    let digits = format!("{number:b}");
    digits[1..].replace('0', "a").replace('1', "b")
}

/// A naive version of the model, as an oracle.
struct Literal;

impl Model for Literal {
    type State = String;

    fn initial(&self) -> String {
        String::new()
    }

    fn supports(&self, _: &Request) -> bool {
        true
    }

    fn step(&self, state: &String, request: &Request, answer: Option<&Outcome>) -> Option<String> {
        match (request, answer) {
            (Request::Read { .. }, Some(Outcome::Ok(Value::Int(found)))) => {
                (letters(*found) == *state).then(|| state.clone())
            }
            (Request::Read { .. }, _) => Some(state.clone()),
            (Request::Write { value: Value::Int(text), .. }, _) => Some(letters(*text)),
            (Request::Append { element, .. }, _) => Some(state.clone() + &letters(*element)),
            _ => None,
        }
    }
}

#[track_caller]
fn check(text: &str, expected: Result<(), (&str, &str)>) {
    let history = history(text);
    let found = linearizable(&KeyValue::new(&history, letters), &history, Budget::default());
    let found = match &found {
        Linearizability::Linearizable => Ok(()),
        Linearizability::Refuted { refutation, .. } => Err((refutation.anomaly, refutation.explanation.to_string())),
        Linearizability::Unknown { why } => panic!("{why}"),
    };
    assert_eq!(found, expected.map_err(|(anomaly, sentence)| (anomaly, sentence.to_owned())), "{text}");
}

#[test]
fn texts_are_put_and_appended_to() {
    // Appending b to a gives ab.
    check("1 w2 ok 0 1\n1 +3 ok 2 3\n2 r ok5 4 5", Ok(()));
    check("1 +2 ok 0 1\n1 +3 ok 2 3\n2 r ok5 4 5\n1 w3 ok 6 7\n2 r ok3 8 9", Ok(()));
    check("2 r ok0 0 1\n2 r ok1 0 1\n1 +1 ok 0 1", Ok(()));
    // Appends that are overwritten before any read may come in any order.
    check("1 +2 ok 0 5\n2 +3 ok 0 5\n3 w5 ok 6 7\n3 r ok5 8 9", Ok(()));
    // One text that can be made in two ways: ab at once, or a and b.
    check("1 +5 ok 0 1\n1 w1 ok 2 3\n1 +2 ok 4 5\n1 +3 ok 6 7\n2 r ok5 1 2\n2 r ok5 8 9", Ok(()));
    check("1 +3 info 0 1\n1 +2 ok 2 3\n2 r ok2 4 5\n2 r ok5 6 7", Ok(()));
    check(
        "1 w2 ok 0 1\n1 +3 ok 2 3\n2 r ok2 4 5",
        Err((
            "no order",
            "s-2 reads 2 (4s to 5s), but a text that is never read was written and acknowledged before it began: s-1 appends 3 (2s, acknowledged at 3s); \"a\" is \
             older: s-0 writes 2 (0s, acknowledged at 1s).",
        )),
    );
    check(
        "1 +2 ok 0 1\n2 r ok6 2 3",
        Err(("garbage read", "s-1 reads 6 (2s to 3s), but no sequence of writes and appends produces this text.")),
    );
    check(
        "1 +2 ok 0 1\n1 +3 fail 2 3\n2 r ok5 4 5",
        Err((
            "aborted read",
            "s-2 reads 5 (4s to 5s), but that requires a write or an append that certainly did not happen.",
        )),
    );
}

#[test]
fn the_end_of_a_long_text_is_shown() {
    let text = |length: usize| StoredText { node: 1, begins: ("ab".repeat(50).into(), length) }.to_string();
    assert_eq!((text(4), text(60)), ("\"abab\"".to_owned(), format!("\"...{}\"", "ba".repeat(20) + "b")));
}

#[test]
fn long_histories_take_no_search() {
    // Sessions take turns to append unique numbers. Every fifth operation reads, and every hundredth resets the text.
    let text = |number: i64| format!("<{number}>");
    let mut texts: Vec<String> = Vec::new();
    let (mut held, mut operations) = (String::new(), Vec::new());
    let key = Key(0);
    for number in 0..20_000u64 {
        let element = -1 - number as i64;
        let (request, found) = match number % 100 {
            0 => {
                held = text(element);
                (Request::Write { key, value: Value::Int(element) }, Value::Nil)
            }
            place if place % 5 == 4 => {
                texts.push(held.clone());
                (Request::Read { key }, Value::Int(texts.len() as i64 - 1))
            }
            _ => {
                held += &text(element);
                (Request::Append { key, element }, Value::Nil)
            }
        };
        operations.push(performed(number, number % 4, request, [number * 10, number * 10 + 25], Outcome::Ok(found)));
    }
    let mut history = History { clients: vec!["s".into()], operations };
    let told = |number: i64| texts.get(number as usize).cloned().unwrap_or_else(|| text(number));
    let budget = Budget { steps: 2_000_000, entries: 100_000, cancelled: None };
    let judge = |history: &History| linearizable(&KeyValue::new(history, told), history, budget);
    assert_eq!(judge(&history), Linearizability::Linearizable);
    // Swap the results of two distant reads.
    let (one, other) = (history.operations[10_004].outcome.clone(), history.operations[10_044].outcome.clone());
    (history.operations[10_004].outcome, history.operations[10_044].outcome) = (other, one);
    assert!(matches!(judge(&history), Linearizability::Refuted { .. }));
}

fn request(kind: u8, parameter: i64) -> Request {
    let (key, text) = (Key(0), [2, 3, 5][parameter as usize - 1]);
    match kind {
        0 | 1 => Request::Read { key },
        2 => Request::Append { key, element: text },
        _ => Request::Write { key, value: Value::Int(text) },
    }
}

/// Returns every text of up to five letters as a possible result of a read.
fn answers(request: &Request) -> Vec<Outcome> {
    match request {
        Request::Read { .. } => {
            (1..64).map(|text| Outcome::Ok(Value::Int(text))).chain([Outcome::No(Value::Nil)]).collect()
        }
        _ => vec![Outcome::Ok(Value::Nil)],
    }
}

fn judged(draws: &[Draw]) -> Result<(), TestCaseError> {
    let history = perform(&Literal, draws, request, answers);
    let model = KeyValue::new(&history, letters);
    let found = linearizable(&model, &history, Budget::default());
    let expected = brute_force(&Literal, &history);
    prop_assert_eq!(found == Linearizability::Linearizable, expected, "{:?} {:?}", found, history.operations);
    let found = sequential(&model, &history, Budget::default());
    let expected = brute_force_in_sessions(&Literal, &history);
    prop_assert_eq!(matches!(found, Sequential::Consistent(_)), expected, "{:?} {:?}", found, history.operations);
    Ok(())
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, cases: cases(1_000), ..ProptestConfig::default() })]

    #[test]
    fn the_graph_of_texts_decides_as_the_texts_themselves(draws in draws()) {
        judged(&draws)?;
    }
}
