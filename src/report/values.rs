//! Numbers and texts as JSON.

use serde_json::{Value, json};

/// The largest integer that every JSON reader reads exactly.
const LARGEST_EXACT: u64 = 1 << 53;

/// A digest, as everywhere in Partita.
pub fn digest(value: u64) -> String {
    format!("{value:016x}")
}

/// Converts an integer to JSON, as a string if it is too large for every reader to parse exactly.
pub fn integer(value: u64) -> Value {
    if value > LARGEST_EXACT { json!(value.to_string()) } else { json!(value) }
}

/// As [`integer`], for signed integers.
pub fn signed(value: i64) -> Value {
    if value.unsigned_abs() > LARGEST_EXACT { json!(value.to_string()) } else { json!(value) }
}

/// Returns a JSON text for display: a string loses its quotes.
pub(super) fn plain(value: &str) -> String {
    serde_json::from_str(value).unwrap_or_else(|_| value.to_owned())
}

/// A ratio in parts per billion as a number from 0 to 1.
pub fn ratio(parts_per_billion: u64) -> Value {
    json!(parts_per_billion as f64 / 1e9)
}

pub(super) fn nanos_or_never(nanos: u64) -> Value {
    if nanos == u64::MAX { json!("never") } else { integer(nanos) }
}

/// Adds fields to a JSON object. `json!` would copy their values, which takes as long as building them.
pub fn with<const N: usize>(mut object: Value, fields: [(&str, Value); N]) -> Value {
    fields.into_iter().for_each(|(name, value)| object[name] = value);
    object
}
