//! The support for compensations that the stores of logs, sets and counters share.

use std::collections::BTreeSet;

use partita_host::{IdempotencyKey, Value};

use crate::log::{RecordReader, put_number};

/// The idempotency keys of compensated writes, which a store refuses for good.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Tombstones {
    keys: BTreeSet<IdempotencyKey>,
    /// Whether the safeguard is left out.
    is_off: bool,
}

impl Tombstones {
    pub(crate) fn switched_off() -> Self {
        Self { is_off: true, ..Self::default() }
    }

    pub(crate) const fn are_kept(&self) -> bool {
        !self.is_off
    }

    pub(crate) fn add(&mut self, key: IdempotencyKey) {
        self.keys.extend(self.are_kept().then_some(key));
    }

    pub(crate) fn contains(&self, key: IdempotencyKey) -> bool {
        self.keys.contains(&key)
    }

    /// Writes the keys at the end of a record. Without any it writes nothing, because the length of a record can change a run.
    pub(crate) fn encode(&self, bytes: &mut Vec<u8>) {
        self.keys.iter().for_each(|key| put_key(*key, bytes));
    }

    /// Decodes keys up to the end of the record or a pair of zeros. The result inherits whether tombstones are switched off.
    pub(crate) fn decode(&self, fields: &mut RecordReader<'_>) -> Self {
        let mut tombstones = Self { is_off: self.is_off, ..Self::default() };
        std::iter::from_fn(|| read_key(fields).filter(|key| key.number > 0)).for_each(|key| tombstones.add(key));
        tombstones
    }
}

pub(crate) fn put_key(key: IdempotencyKey, bytes: &mut Vec<u8>) {
    put_number(key.session, bytes);
    put_number(key.number, bytes);
}

pub(crate) fn read_key(fields: &mut RecordReader<'_>) -> Option<IdempotencyKey> {
    Some(IdempotencyKey { session: fields.number()?, number: fields.number()? })
}

/// Whether a log or a set has an element.
pub(crate) fn has_element(held: &Value, element: i64) -> bool {
    matches!(held, Value::List(elements) if elements.contains(&element))
}

/// Removes every copy of an element from a log or a set. An empty one becomes nil.
pub(crate) fn remove_element(held: &mut Value, element: i64) {
    if let Value::List(elements) = held {
        elements.retain(|&other| other != element);
        if elements.is_empty() {
            *held = Value::Nil;
        }
    }
}
