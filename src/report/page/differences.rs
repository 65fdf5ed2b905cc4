//! The settings in which the two scenarios of a comparison differ. The page labels its sides with them.

use serde_json::{Value, json};

/// Top-level fields that describe a scenario and do not affect its run.
const DESCRIPTIONS: [&str; 6] = ["title", "story", "question", "answer", "note", "controls"];

/// The differing settings of two resolved scenarios, each as `{ "path": [keys], "values": [first, second] }`.
pub(super) fn differences(first: &Value, second: &Value) -> Vec<Value> {
    let mut found = Vec::new();
    collect(&mut Vec::new(), first, second, &mut found);
    found
}

/// Descends while both sides have the same shape, so that a replaced part is reported once and not field by field.
fn collect(path: &mut Vec<String>, first: &Value, second: &Value, found: &mut Vec<Value>) {
    let parts: Vec<(String, &Value, &Value)> = match (first, second) {
        _ if first == second => return,
        (Value::Object(one), Value::Object(other)) if one.keys().any(|key| other.contains_key(key)) => {
            let keys = one.keys().chain(other.keys().filter(|key| !one.contains_key(*key)));
            let keys = keys.filter(|key| !(path.is_empty() && DESCRIPTIONS.contains(&key.as_str())));
            keys.map(|key| (key.clone(), &first[key], &second[key])).collect()
        }
        (Value::Array(one), Value::Array(other)) if one.len() == other.len() && one.iter().all(Value::is_object) => {
            one.iter().zip(other).enumerate().map(|(index, (a, b))| (index.to_string(), a, b)).collect()
        }
        _ => return found.push(json!({ "path": path, "values": [first, second] })),
    };
    for (key, one, other) in parts {
        path.push(key);
        collect(path, one, other, found);
        path.pop();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_changed_an_added_and_a_replaced_setting_are_each_reported_once() {
        let first = json!({ "title": "A", "db": { "one": { "n": 1 } }, "steps": [{ "wait": "1s" }], "same": [1] });
        let second = json!({
            "title": "B", "db": { "two": { "n": 1 } }, "steps": [{ "wait": "2s", "retry": 3 }], "same": [1],
        });
        let expected = json!([
            { "path": ["db"], "values": [{ "one": { "n": 1 } }, { "two": { "n": 1 } }] },
            { "path": ["steps", "0", "wait"], "values": ["1s", "2s"] },
            { "path": ["steps", "0", "retry"], "values": [null, 3] },
        ]);
        assert_eq!(Value::from(differences(&first, &second)), expected);
    }
}
