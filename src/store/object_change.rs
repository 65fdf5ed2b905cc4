//! A change of one object: its record in the log, and its effect on a register, an append log, a set or a counter.

use std::collections::BTreeMap;

use partita_host::{IdempotencyKey, Key, Request, Value};

use crate::log::{LogRecord, RecordReader, put_number, put_value};
use crate::tombstones::{Tombstones, put_key, read_key, remove_element};

/// A record of the log.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct ObjectChange {
    pub(crate) key: Key,
    pub(crate) action: ObjectAction,
}

/// The effect of a record.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) enum ObjectAction {
    /// Replaces the value. The disk does not store the `expected` value of a compare-and-set.
    Set {
        value: Value,
        expected: Option<Value>,
    },
    Append(i64),
    Insert(i64),
    /// An addition that may be compensated keeps its idempotency key.
    Add(i64, Option<IdempotencyKey>),
    /// Compensates the append or insertion with this element and this idempotency key.
    Remove(i64, IdempotencyKey),
    /// Compensates the additions with this idempotency key, which have this sum.
    Subtract(i64, IdempotencyKey),
}

impl ObjectAction {
    /// Whether the action can be applied to this value: the types must match, and a counter must not overflow.
    pub(crate) const fn fits(&self, held: &Value) -> bool {
        match (self, held) {
            (Self::Set { .. } | Self::Remove(..) | Self::Subtract(..), _)
            | (_, Value::Nil)
            | (Self::Append(_) | Self::Insert(_), Value::List(_)) => true,
            (Self::Add(delta, _), Value::Int(sum)) => sum.checked_add(*delta).is_some(),
            _ => false,
        }
    }

    /// Changes a value that the action [fits](Self::fits).
    pub(crate) fn apply(self, held: &mut Value) {
        match (self, held) {
            (Self::Set { value, .. }, held) => *held = value,
            (Self::Append(element), Value::List(elements)) => elements.push(element),
            (Self::Insert(element), Value::List(elements)) => {
                if let Err(place) = elements.binary_search(&element) {
                    elements.insert(place, element);
                }
            }
            (Self::Append(element) | Self::Insert(element), held) => *held = Value::List(vec![element]),
            (Self::Add(delta, _), Value::Int(sum)) => *sum = sum.saturating_add(delta),
            (Self::Add(delta, _), held) => *held = Value::Int(delta),
            (Self::Remove(element, _), held) => remove_element(held, element),
            (Self::Subtract(added, _), Value::Int(sum)) => *sum = sum.saturating_sub(added),
            (Self::Subtract(..), _) => {}
        }
    }

    /// Returns the idempotency key of the write that it compensates.
    pub(crate) const fn compensates(&self) -> Option<IdempotencyKey> {
        if let Self::Remove(_, of) | Self::Subtract(_, of) = self { Some(*of) } else { None }
    }
}

impl ObjectChange {
    /// Returns the change that a request asks for, or `None` if it is no supported write. For a subtraction, the caller has to fill
    /// in the sum.
    pub(crate) fn of(request: &Request, idempotency: Option<IdempotencyKey>) -> Option<Self> {
        let action = match request {
            Request::Write { value, .. } => ObjectAction::Set { value: value.clone(), expected: None },
            Request::CompareAndSet { expected, new, .. } => {
                ObjectAction::Set { value: new.clone(), expected: Some(expected.clone()) }
            }
            Request::Append { element, .. } => ObjectAction::Append(*element),
            Request::Insert { element, .. } => ObjectAction::Insert(*element),
            Request::Add { delta, .. } => ObjectAction::Add(*delta, idempotency),
            Request::Undo { write, of, .. } => match **write {
                Request::Append { element, .. } | Request::Insert { element, .. } => {
                    ObjectAction::Remove(element, *of)
                }
                Request::Add { .. } => ObjectAction::Subtract(0, *of),
                _ => return None,
            },
            _ => return None,
        };
        Some(Self { key: request.key()?, action })
    }

    /// Returns the request that corresponds to this change.
    pub(crate) fn request(&self) -> Request {
        let key = self.key;
        let undo = |write, of| Request::Undo { write: Box::new(write), of, unless_applied: false };
        match self.action.clone() {
            ObjectAction::Set { value, expected: None } => Request::Write { key, value },
            ObjectAction::Set { value, expected: Some(expected) } => {
                Request::CompareAndSet { key, expected, new: value }
            }
            ObjectAction::Append(element) => Request::Append { key, element },
            ObjectAction::Insert(element) => Request::Insert { key, element },
            ObjectAction::Add(delta, _) => Request::Add { key, delta },
            ObjectAction::Remove(element, of) => undo(Request::Append { key, element }, of),
            ObjectAction::Subtract(delta, of) => undo(Request::Add { key, delta }, of),
        }
    }
}

/// The idempotency keys that a store keeps for compensations.
#[derive(Clone, Debug, Default)]
pub(crate) struct KeyLedger {
    pub(crate) tombstones: Tombstones,
    /// The sum of the uncompensated additions under each key.
    added: BTreeMap<IdempotencyKey, i64>,
}

impl KeyLedger {
    /// Returns the sum that was added under a key and not compensated, if there is one.
    pub(crate) fn added(&self, key: IdempotencyKey) -> Option<i64> {
        self.added.get(&key).copied()
    }

    pub(crate) fn apply(&mut self, action: &ObjectAction) {
        if let ObjectAction::Add(delta, Some(key)) = *action {
            let sum = self.added.entry(key).or_default();
            *sum = sum.saturating_add(delta);
        } else if let Some(key) = action.compensates() {
            self.added.remove(&key);
            self.tombstones.add(key);
        }
    }
}

const APPEND: u64 = 1;
const INSERT: u64 = 2;
const ADD: u64 = 3;
const REMOVE: u64 = 4;
const SUBTRACT: u64 = 5;

/// A record is a key, a value, the tag of the action, and perhaps an idempotency key. [`ObjectAction::Set`] has no tag, because the
/// length of a record can change a run.
impl LogRecord for ObjectChange {
    fn encode(&self, bytes: &mut Vec<u8>) {
        put_number(self.key.0, bytes);
        let (operand, tag, idempotency) = match self.action {
            ObjectAction::Set { ref value, .. } => return put_value(value, bytes),
            ObjectAction::Append(element) => (element, APPEND, None),
            ObjectAction::Insert(element) => (element, INSERT, None),
            ObjectAction::Add(delta, key) => (delta, ADD, key),
            ObjectAction::Remove(element, of) => (element, REMOVE, Some(of)),
            ObjectAction::Subtract(sum, of) => (sum, SUBTRACT, Some(of)),
        };
        put_value(&Value::Int(operand), bytes);
        put_number(tag, bytes);
        idempotency.into_iter().for_each(|key| put_key(key, bytes));
    }

    fn decode(fields: &mut RecordReader<'_>) -> Option<Self> {
        let key = Key(fields.number()?);
        let action = match (fields.value()?, fields.number()) {
            (value, None) => ObjectAction::Set { value, expected: None },
            (Value::Int(element), Some(APPEND)) => ObjectAction::Append(element),
            (Value::Int(element), Some(INSERT)) => ObjectAction::Insert(element),
            (Value::Int(delta), Some(ADD)) => ObjectAction::Add(delta, read_key(fields)),
            (Value::Int(element), Some(REMOVE)) => ObjectAction::Remove(element, read_key(fields)?),
            (Value::Int(sum), Some(SUBTRACT)) => ObjectAction::Subtract(sum, read_key(fields)?),
            _ => return None,
        };
        Some(Self { key, action })
    }
}
