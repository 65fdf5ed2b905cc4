//! The hash by which a kept failure shows whether it was edited. Stored files have this hash, so it must never change.

use serde_json::{Value, json};

use partita_kernel::{Arrange, stable_hash_str};

/// The fields that do not decide the run of a file.
const INESSENTIAL: [&str; 10] = [
    "found_in",
    "$schema",
    "sweep",
    "controls",
    "revision",
    "title",
    "story",
    "question",
    "answer",
    "expected_verdict",
];

/// Hashes the part of a file that decides its run.
pub fn fingerprint(file: &Value) -> String {
    let mut essential = file.clone();
    if let Some(fields) = essential.as_object_mut() {
        fields.retain(|name, _| !INESSENTIAL.contains(&name.as_str()));
    }
    format!("{:016x}", stable_hash_str(&canonical(&essential)))
}

/// Whether a file has the fingerprint that its `found_in` states.
pub fn is_unedited(file: &Value) -> bool {
    file["found_in"]["fingerprint"] == fingerprint(file)
}

/// Prints a value without its notes, and so that a formatter that sorts keys or writes `1.0` as `1` changes nothing.
pub fn canonical(value: &Value) -> String {
    match value {
        Value::Object(fields) => {
            let kept = fields.iter().filter(|(name, value)| *name != "note" || !value.is_string());
            let mut members: Vec<_> =
                kept.map(|(name, value)| format!("{}:{}", json!(name), canonical(value))).collect();
            members.arrange();
            format!("{{{}}}", members.join(","))
        }
        Value::Array(elements) => format!("[{}]", elements.iter().map(canonical).collect::<Vec<_>>().join(",")),
        Value::Number(number) if number.is_f64() => number.as_f64().unwrap_or_default().to_string(),
        _ => value.to_string(),
    }
}
