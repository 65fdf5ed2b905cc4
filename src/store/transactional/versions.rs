//! The versions of objects: the value of each at each time.

use crate::log::{RecordReader, put_number, put_value};
use partita_host::Value;

/// A timestamp from the oracle. Timestamps are unique and increase from 1; 0 precedes all of them.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct Timestamp(pub(super) u64);

/// One change of an object.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Put {
    /// Sets a new value.
    Value(Value),
    /// Appends an element. A number is first turned into a list of one element.
    Element(i64),
}

impl Put {
    pub(super) fn apply(&self, held: Value) -> Value {
        match (self, held) {
            (Self::Value(value), _) => value.clone(),
            (Self::Element(element), Value::List(mut elements)) => {
                elements.push(*element);
                Value::List(elements)
            }
            (Self::Element(element), Value::Int(number)) => Value::List(vec![number, *element]),
            (Self::Element(element), _) => Value::List(vec![*element]),
        }
    }

    pub(super) fn size_bytes(&self) -> u32 {
        match self {
            Self::Value(value) => value.size_bytes(),
            Self::Element(_) => 9,
        }
    }

    pub(super) fn encode(&self, bytes: &mut Vec<u8>) {
        match self {
            Self::Value(value) => {
                put_number(0, bytes);
                put_value(value, bytes);
            }
            Self::Element(element) => {
                put_number(1, bytes);
                put_number(element.cast_unsigned(), bytes);
            }
        }
    }

    pub(super) fn decode(fields: &mut RecordReader<'_>) -> Option<Self> {
        match fields.number()? {
            0 => Some(Self::Value(fields.value()?)),
            1 => Some(Self::Element(fields.number()?.cast_signed())),
            _ => None,
        }
    }
}

/// One object, as the list of its changes in order of time. An append stores only its element, so the memory of a list is linear in
/// its length.
#[derive(Clone, Debug, Default)]
pub(super) struct VersionedObject {
    puts: Vec<(Timestamp, Put)>,
}

impl VersionedObject {
    /// Returns the value as of a timestamp, and the timestamp of that version.
    pub(super) fn at(&self, at: Timestamp) -> (Value, Timestamp) {
        let known = self.puts.partition_point(|&(since, _)| since <= at);
        let known = &self.puts[..known];
        let first = known.iter().rposition(|(_, put)| matches!(put, Put::Value(_))).unwrap_or(0);
        // After the first two puts the value is a list, and only appends follow.
        let (start, rest) = known[first..].split_at(2.min(known.len() - first));
        let mut value = start.iter().fold(Value::Nil, |held, (_, put)| put.apply(held));
        if let Value::List(elements) = &mut value {
            elements.reserve_exact(rest.len());
            elements.extend(
                rest.iter().filter_map(|(_, put)| if let Put::Element(one) = put { Some(one) } else { None }),
            );
        }
        (value, known.last().map_or_else(Timestamp::default, |&(since, _)| since))
    }

    /// Returns the timestamp of the latest version.
    pub(super) fn since(&self) -> Timestamp {
        self.puts.last().map_or_else(Timestamp::default, |&(since, _)| since)
    }

    /// Adds changes at a timestamp, which must not precede any earlier one.
    pub(super) fn put(&mut self, at: Timestamp, puts: Vec<Put>) {
        self.puts.extend(puts.into_iter().map(|put| (at, put)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_object_is_what_was_done_to_it_by_then() {
        let mut object = VersionedObject::default();
        let list = |elements: &[i64]| Value::List(elements.to_vec());
        object.put(Timestamp(3), vec![Put::Element(1), Put::Element(2)]);
        object.put(Timestamp(5), vec![Put::Value(Value::Int(7))]);
        object.put(Timestamp(8), vec![Put::Element(9)]);
        let check = |at, value: Value, since| assert_eq!(object.at(Timestamp(at)), (value, Timestamp(since)));
        check(2, Value::Nil, 0);
        check(3, list(&[1, 2]), 3);
        check(4, list(&[1, 2]), 3);
        check(7, Value::Int(7), 5);
        check(u64::MAX, list(&[7, 9]), 8);
        assert_eq!(object.since(), Timestamp(8));
    }
}
