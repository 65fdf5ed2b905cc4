//! The names that one idea has in different parts of a scenario file.
//!
//! Stored files have these names, so they cannot be unified. Instead, the error for an unknown field suggests the name that the
//! idea has in that object.

use crate::reader::document::Document;
use crate::reader::problem::{Problems, Synonyms};

/// One group for each idea. No name is in two groups.
const SYNONYMS: Synonyms = &[
    &["max_concurrent", "at_once", "sessions"],
    &["every", "period", "interval", "poll"],
    &["at", "start"],
    &["for", "duration", "length"],
    &["window", "over"],
    &["resend_after", "ask_again_after", "retry_every"],
    &["attempts", "max_receives"],
    &["ttl", "keep_for"],
    &["deduplicate_for", "remember_for"],
    &["share", "ratio", "likelihood"],
    &["factor", "multiplier"],
    &["min", "at_least", "low"],
    &["max", "at_most", "high"],
];

/// Returns an empty collection for the problems of a scenario, whose hints use [`SYNONYMS`].
pub(crate) fn problems_with_synonyms(document: &Document) -> Problems {
    document.problems().with_synonyms(SYNONYMS)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use serde_json::{Value, json};

    use super::*;
    use crate::model::registry::Registry;
    use crate::model::scenario::Scenario;
    use crate::reader::input::{object, text};

    fn collect_fields<'a>(schema: &'a Value, fields: &mut BTreeSet<&'a str>) {
        if let Some(properties) = schema["properties"].as_object() {
            fields.extend(properties.keys().map(String::as_str));
        }
        match schema {
            Value::Object(keywords) => keywords.values().for_each(|part| collect_fields(part, fields)),
            Value::Array(schemas) => schemas.iter().for_each(|part| collect_fields(part, fields)),
            _ => {}
        }
    }

    #[test]
    fn every_synonym_is_a_field_and_in_one_group() {
        let schema = Scenario::plain_schema(&Registry::standard());
        let mut fields = BTreeSet::new();
        collect_fields(&schema, &mut fields);
        for name in SYNONYMS.concat() {
            assert!(fields.remove(name), "{name} is not a field, or is listed twice");
        }
    }

    /// Adds the fields of `part` to a small scenario, and checks the hint for its only unknown field.
    #[track_caller]
    fn check(part: Value, expected: Option<&str>) {
        let mut file = json!({
            "version": 1, "title": "Synonyms", "duration": "1s",
            "services": { "store": { "single": {} } },
            "clients": { "c": { "calls": "store", "arrivals": { "constant": "10/s" }, "operations": { "read": 1 } } },
            "hypothesis": { "always": ["linearizable"] }
        });
        part.as_object().expect("an object").iter().for_each(|(name, value)| file[name] = value.clone());
        let problems = Scenario::parse("a.json", file.to_string().as_bytes(), &Registry::standard()).err();
        let problems = problems.expect("a field is unknown");
        let unknown = problems.iter().filter(|problem| problem.says.starts_with("unknown field"));
        let labels: Vec<_> = unknown.map(|problem| problem.label.clone()).collect();
        assert_eq!(labels, [expected.map(|names| format!("did you mean {names}?"))], "{problems}");
    }

    fn service(kind: Value) -> Value {
        json!({ "services": { "store": kind } })
    }

    #[test]
    fn an_unknown_field_gets_the_name_that_its_idea_has_in_that_object() {
        check(service(json!({ "handler": { "sessions": 4 } })), Some(r#""max_concurrent""#));
        check(service(json!({ "quorum": { "resend_after": "1s" } })), Some(r#""ask_again_after""#));
        check(service(json!({ "queue": { "attempts": 3 } })), Some(r#""max_receives""#));
        check(service(json!({ "topic": { "ttl": "1s" } })), Some(r#""keep_for""#));
        check(json!({ "faults": [{ "crash": { "where": ["store-0"], "start": "1ms" } }] }), Some(r#""at""#));
        check(json!({ "hypothesis": { "always": [{ "availability": { "min": 0.9 } }] } }), Some(r#""at_least""#));
        // The synonym is already there, as it is after `--set` with the wrong name.
        check(json!({ "length": "2s" }), Some(r#""duration""#));
    }

    #[test]
    fn of_several_synonyms_those_that_are_absent_are_suggested() {
        let pauses = |settings: Value| json!({ "faults": [{ "pauses": settings }] });
        check(pauses(json!({ "duration": "1s" })), Some(r#""for" or "length""#));
        check(pauses(json!({ "duration": "1s", "for": "1s" })), Some(r#""length""#));
        check(pauses(json!({ "duration": "1s", "length": "1s" })), Some(r#""for""#));
    }

    #[test]
    fn spelling_decides_only_if_the_object_has_no_synonym() {
        check(json!({ "duraton": "1s" }), Some(r#""duration""#));
        check(json!({ "likelihood": 0.5 }), None);

        let shape = object(|fields| {
            let (row, min) = (fields.maybe("row", "", text()), fields.maybe("min", "", text()));
            row.and(min)
        });
        let document = Document::parse("a.json", br#"{ "low": "a" }"#).expect("valid JSON");
        let label = |mut problems: Problems| {
            shape.read(&document, &mut problems);
            problems.iter().find_map(|problem| problem.label.clone())
        };
        assert_eq!(label(document.problems()).as_deref(), Some(r#"did you mean "row"?"#));
        assert_eq!(label(problems_with_synonyms(&document)).as_deref(), Some(r#"did you mean "min"?"#));
    }
}
