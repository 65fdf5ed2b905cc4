//! References to parameters in the JSON Schema. Shapes never see them, because parameters are replaced before fields are read.

use serde_json::{Map, Value, json};

/// The definitions of `"$name"`, and of the same or a string with `${name}` in it.
const WHOLE_VALUE: &str = "parameter";
const WITHIN_STRING: &str = "parameter_in_string";

/// The keywords that describe a place without restricting its value.
const ANNOTATIONS: [&str; 2] = ["description", "default"];

/// Returns a schema that also accepts a reference to a parameter for any value, except in the top-level fields `verbatim`.
///
/// The schema `S` of a value becomes `{ "if": REFERENCE, "else": S }`. Unlike `anyOf`, that leaves a validator's messages about
/// other values as they are.
pub(crate) fn with_references(mut schema: Value, verbatim: &[&str]) -> Value {
    let plain = schema.clone();
    for (name, field) in entries(&mut schema, "properties") {
        if !verbatim.contains(&name.as_str()) {
            allow_at(field, &plain);
        }
    }
    entries(&mut schema, "$defs").for_each(|(_, definition)| allow_within(definition, &plain));
    let definition =
        |pattern| json!({ "description": "A reference to a parameter.", "type": "string", "pattern": pattern });
    schema["$defs"][WHOLE_VALUE] = definition(r"^\$[A-Za-z0-9_]+$");
    schema["$defs"][WITHIN_STRING] = definition(r"^\$[A-Za-z0-9_]+$|\$\{[A-Za-z0-9_]+\}");
    schema
}

fn entries<'a>(schema: &'a mut Value, keyword: &str) -> impl Iterator<Item = (&'a String, &'a mut Value)> + use<'a> {
    schema.get_mut(keyword).and_then(Value::as_object_mut).into_iter().flatten()
}

/// Allows a reference for a value and for its parts.
fn allow_at(schema: &mut Value, root: &Value) {
    let definition = if accepts_strings(schema, root) { WITHIN_STRING } else { WHOLE_VALUE };
    allow_within(schema, root);
    let Value::Object(keywords) = schema else { return };
    let (mut outer, inner): (Map<_, _>, Map<_, _>) =
        std::mem::take(keywords).into_iter().partition(|(keyword, _)| ANNOTATIONS.contains(&keyword.as_str()));
    if inner.iter().all(|(keyword, argument)| keyword == "type" && argument == "string") {
        // The schema already accepts every string.
        outer.extend(inner);
    } else {
        outer.insert("if".into(), json!({ "$ref": format!("#/$defs/{definition}") }));
        outer.insert("else".into(), Value::Object(inner));
    }
    *keywords = outer;
}

/// Allows a reference for the fields, entries and elements of a value.
fn allow_within(schema: &mut Value, root: &Value) {
    entries(schema, "properties").for_each(|(_, field)| allow_at(field, root));
    for keyword in ["items", "additionalProperties"] {
        schema.get_mut(keyword).into_iter().for_each(|part| allow_at(part, root));
    }
    let choices = schema.get_mut("anyOf").and_then(Value::as_array_mut);
    choices.into_iter().flatten().for_each(|choice| allow_within(choice, root));
}

fn accepts_strings(schema: &Value, root: &Value) -> bool {
    let definition = schema["$ref"].as_str().and_then(|path| root.pointer(path.strip_prefix('#')?));
    let mut alternatives = schema["anyOf"].as_array().into_iter().flatten().chain(definition);
    schema["type"] == "string"
        || schema["enum"].as_array().is_some_and(|values| values.iter().any(Value::is_string))
        || alternatives.any(|alternative| accepts_strings(alternative, root))
}
