//! A change of one object: its record in the log, and its effect on a register, an append log, a set or a counter.

use partita_host::{Key, Request, Value};

use crate::log::{LogRecord, RecordReader, put_number, put_value};

/// A record of the log.
#[derive(Clone, Debug)]
pub(super) struct ObjectChange {
    pub(super) key: Key,
    pub(super) action: ObjectAction,
}

/// The effect of a record.
#[derive(Clone, Debug)]
pub(super) enum ObjectAction {
    /// Replaces the value. The disk does not store the `expected` value of a compare-and-set.
    Set {
        value: Value,
        expected: Option<Value>,
    },
    Append(i64),
    Insert(i64),
    Add(i64),
}

impl ObjectAction {
    /// Whether the action fits an object with this value: a number is no list, and a counter does not overflow.
    pub(super) const fn fits(&self, held: &Value) -> bool {
        match (self, held) {
            (Self::Set { .. }, _) | (_, Value::Nil) | (Self::Append(_) | Self::Insert(_), Value::List(_)) => true,
            (Self::Add(delta), Value::Int(sum)) => sum.checked_add(*delta).is_some(),
            _ => false,
        }
    }

    /// Changes a value that the action [fits](Self::fits).
    pub(super) fn apply(self, held: &mut Value) {
        match (self, held) {
            (Self::Set { value, .. }, held) => *held = value,
            (Self::Append(element), Value::List(elements)) => elements.push(element),
            (Self::Insert(element), Value::List(elements)) => {
                if let Err(place) = elements.binary_search(&element) {
                    elements.insert(place, element);
                }
            }
            (Self::Append(element) | Self::Insert(element), held) => *held = Value::List(vec![element]),
            (Self::Add(delta), Value::Int(sum)) => *sum = sum.saturating_add(delta),
            (Self::Add(delta), held) => *held = Value::Int(delta),
        }
    }
}

impl ObjectChange {
    /// The change that a request asks for, if it is one that the store supports.
    pub(super) fn of(request: &Request) -> Option<Self> {
        let action = match request {
            Request::Write { value, .. } => ObjectAction::Set { value: value.clone(), expected: None },
            Request::CompareAndSet { expected, new, .. } => {
                ObjectAction::Set { value: new.clone(), expected: Some(expected.clone()) }
            }
            Request::Append { element, .. } => ObjectAction::Append(*element),
            Request::Insert { element, .. } => ObjectAction::Insert(*element),
            Request::Add { delta, .. } => ObjectAction::Add(*delta),
            _ => return None,
        };
        Some(Self { key: request.key()?, action })
    }

    /// The request that asked for it.
    pub(super) fn request(&self) -> Request {
        let key = self.key;
        match self.action.clone() {
            ObjectAction::Set { value, expected: None } => Request::Write { key, value },
            ObjectAction::Set { value, expected: Some(expected) } => {
                Request::CompareAndSet { key, expected, new: value }
            }
            ObjectAction::Append(element) => Request::Append { key, element },
            ObjectAction::Insert(element) => Request::Insert { key, element },
            ObjectAction::Add(delta) => Request::Add { key, delta },
        }
    }
}

const APPEND: u64 = 1;
const INSERT: u64 = 2;
const ADD: u64 = 3;

/// A record is a key, a value, and the tag of the action. [`ObjectAction::Set`] has no tag, because the bytes of its records are part
/// of promised digests.
impl LogRecord for ObjectChange {
    fn encode(&self, bytes: &mut Vec<u8>) {
        put_number(self.key.0, bytes);
        let (operand, tag) = match self.action {
            ObjectAction::Set { ref value, .. } => return put_value(value, bytes),
            ObjectAction::Append(element) => (element, APPEND),
            ObjectAction::Insert(element) => (element, INSERT),
            ObjectAction::Add(delta) => (delta, ADD),
        };
        put_value(&Value::Int(operand), bytes);
        put_number(tag, bytes);
    }

    fn decode(fields: &mut RecordReader<'_>) -> Option<Self> {
        let key = Key(fields.number()?);
        let action = match (fields.value()?, fields.number()) {
            (value, None) => ObjectAction::Set { value, expected: None },
            (Value::Int(element), Some(APPEND)) => ObjectAction::Append(element),
            (Value::Int(element), Some(INSERT)) => ObjectAction::Insert(element),
            (Value::Int(delta), Some(ADD)) => ObjectAction::Add(delta),
            _ => return None,
        };
        Some(Self { key, action })
    }
}
