//! A key-value store of texts, with appends.

mod texts;

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use crate::anomaly::{ABORTED_READ, GARBAGE_READ};
use crate::finding::text;
use crate::model::{Contradiction, Model, StateEffect, TypedDecision};
use crate::precedence::objects;
use crate::sentence::clause;
use partita_host::{Key, Request, Value};
use partita_kernel::Gather;
use partita_load::{History, Outcome};
use texts::{EMPTY, FoundText, KeyTexts, UNREAD};

/// A store of strings, as in Porcupine's key-value model: a read (`get`) returns the text, a write (`put`) replaces
/// it, and an append extends it. An unwritten key holds the empty text, which equals nil.
#[derive(Clone, Debug, Default)]
pub struct KeyValue {
    objects: BTreeMap<Key, KeyTexts>,
}

/// The text stored under a key.
#[derive(Clone, Debug)]
pub struct StoredText {
    node: u32,
    /// A text that has the stored text as a prefix, and the length of that prefix.
    begins: (Arc<str>, usize),
}

impl KeyValue {
    /// Builds the model for a history. The history's values and elements are numbers, and `text` maps each number to its text.
    ///
    /// ```
    /// use partita_check::{Budget, KeyValue, Linearizability, linearizable};
    /// use partita_load::History;
    ///
    /// let history = History::default();
    /// let model = KeyValue::new(&history, |number| number.to_string());
    /// assert_eq!(linearizable(&model, &history, Budget::default()), Linearizability::Linearizable);
    /// ```
    pub fn new(history: &History, text: impl Fn(i64) -> String) -> Self {
        let of_key = |(key, operations): (Key, Vec<usize>)| {
            let operations: Vec<_> = operations.into_iter().map(|index| &history.operations[index]).collect();
            (key, KeyTexts::new(&operations, &text))
        };
        Self { objects: objects(history).into_iter().map(of_key).gather() }
    }

    fn texts(&self, request: &Request) -> Option<&KeyTexts> {
        self.objects.get(&request.key()?)
    }

    /// Looks up the text that a read returned.
    fn found(&self, request: &Request, found: &Value) -> Option<FoundText> {
        match found {
            Value::Nil => Some(FoundText::Node(EMPTY)),
            Value::Int(number) => self.texts(request)?.read.get(number).copied(),
            _ => None,
        }
    }
}

impl Model for KeyValue {
    type State = StoredText;

    fn initial(&self) -> StoredText {
        StoredText { node: EMPTY, begins: (Arc::default(), 0) }
    }

    fn supports(&self, request: &Request) -> bool {
        match request {
            Request::Read { .. } | Request::Append { .. } => true,
            Request::Write { value, .. } => matches!(value, Value::Nil | Value::Int(_)),
            _ => false,
        }
    }

    fn step(&self, state: &StoredText, request: &Request, answer: Option<&Outcome>) -> Option<StoredText> {
        match self.effect(request, answer) {
            StateEffect::Set(text) => Some(text),
            StateEffect::Move { from, to } => (from == *state).then_some(to),
            StateEffect::Observe(text) => (text == *state).then_some(text),
            StateEffect::Nothing => Some(state.clone()),
            StateEffect::Never => None,
            StateEffect::Other => {
                let (texts, Request::Append { element, .. }) = (self.texts(request)?, request) else { return None };
                let next = texts.appended.get(element)?.edges.get(&state.node);
                Some(texts.text(next.copied().unwrap_or(UNREAD)))
            }
        }
    }

    fn effect(&self, request: &Request, answer: Option<&Outcome>) -> StateEffect<StoredText> {
        let Some(texts) = self.texts(request) else { return StateEffect::Never };
        match (request, answer) {
            (Request::Read { .. }, None) | (_, Some(Outcome::No(_))) => StateEffect::Nothing,
            (Request::Read { .. }, Some(Outcome::Ok(found))) => match self.found(request, found) {
                Some(FoundText::Node(node)) => StateEffect::Observe(texts.text(node)),
                _ => StateEffect::Never,
            },
            (Request::Write { value: Value::Int(number), .. }, _) => {
                StateEffect::Set(texts.text(texts.written.get(number).copied().unwrap_or(UNREAD)))
            }
            (Request::Write { .. }, _) => StateEffect::Set(self.initial()),
            (Request::Append { element, .. }, _) => match texts.appended.get(element) {
                Some(appended) if appended.is_empty => StateEffect::Nothing,
                Some(appended) => match appended.edges.first_key_value() {
                    Some((&from, &to)) if appended.is_placed => {
                        StateEffect::Move { from: texts.text(from), to: texts.text(to) }
                    }
                    Some(_) => StateEffect::Other,
                    None => StateEffect::Set(texts.text(UNREAD)),
                },
                None => StateEffect::Set(texts.text(UNREAD)),
            },
            _ => StateEffect::Never,
        }
    }

    /// Refutes a read of an impossible text at once. Everything else needs a search.
    fn decide_typed(&self, history: &History, operations: &[usize]) -> TypedDecision {
        let strange = operations.iter().find_map(|&index| {
            let operation = &history.operations[index];
            match (&operation.request, &operation.outcome) {
                (Request::Read { .. }, Outcome::Ok(found)) => match self.found(&operation.request, found) {
                    Some(FoundText::Node(_)) => None,
                    Some(FoundText::Aborted) => Some((
                        index,
                        ABORTED_READ,
                        "that requires a write or an append that certainly did not happen",
                    )),
                    Some(FoundText::Garbage) | None => {
                        Some((index, GARBAGE_READ, "no sequence of writes and appends produces this text"))
                    }
                },
                _ => None,
            }
        });
        strange.map_or(TypedDecision::Search, |(read, anomaly, why)| {
            let sentence = text!("{}, but {}.", clause(history, read), why);
            TypedDecision::Refuted(Contradiction::new(anomaly, [read], sentence))
        })
    }
}

impl PartialEq for StoredText {
    fn eq(&self, other: &Self) -> bool {
        self.node == other.node
    }
}

impl Eq for StoredText {}

impl PartialOrd for StoredText {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for StoredText {
    fn cmp(&self, other: &Self) -> Ordering {
        self.node.cmp(&other.node)
    }
}

/// The number of trailing characters shown of a long text.
const SHOWN: usize = 40;

impl fmt::Display for StoredText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.node == UNREAD {
            return f.write_str("a text that is never read");
        }
        let (text, length) = &self.begins;
        let text = text.get(..*length).unwrap_or_default();
        match text.char_indices().rev().map(|(at, _)| at).nth(SHOWN) {
            None => write!(f, "{text:?}"),
            Some(at) => write!(f, "{:?}", format!("...{}", &text[at..])),
        }
    }
}

#[cfg(test)]
mod tests;
