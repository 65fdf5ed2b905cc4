//! JSON whose long arrays are computed while they are written. As a [`Value`], each number in them would take 72 bytes.

use serde::{Serialize, Serializer};
use serde_json::Value;

pub(super) enum LazyJson<'a> {
    Value(Value),
    Array(Vec<Self>),
    Object(Vec<(String, Self)>),
    /// An array of this length, and the function that returns the item at a place.
    Column(usize, Box<dyn Fn(usize) -> Value + 'a>),
}

impl<'a> LazyJson<'a> {
    pub(super) fn column<T: Into<Value>>(length: usize, item: impl Fn(usize) -> T + 'a) -> Self {
        Self::Column(length, Box::new(move |place| item(place).into()))
    }

    pub(super) fn of_items<T: Into<Value> + Copy + 'a>(items: Vec<T>) -> Self {
        Self::column(items.len(), move |place| items[place])
    }

    /// Returns an object with the fields of `object`, followed by further ones.
    pub(super) fn with<const N: usize>(object: Value, further: [(&str, Self); N]) -> Self {
        let Value::Object(fields) = object else { unreachable!("only an object has fields") };
        let fields = fields.into_iter().map(|(name, value)| (name, Self::Value(value)));
        Self::Object(fields.chain(further.map(|(name, value)| (name.to_owned(), value))).collect())
    }
}

impl Serialize for LazyJson<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Value(value) => value.serialize(serializer),
            Self::Array(items) => items.serialize(serializer),
            Self::Object(fields) => serializer.collect_map(fields.iter().map(|(name, value)| (name, value))),
            Self::Column(length, item) => serializer.collect_seq((0..*length).map(item)),
        }
    }
}
