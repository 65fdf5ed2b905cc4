//! Texts of the editor: edits, and problems with their positions.

use std::ops::Range;

use serde_json::{Value, json};

use crate::course::CourseFile;
use crate::course::bases::with_bundled_base;
use crate::course::bundled::find;
use partita_scenario::{
    Document, Place, Problem, Problems, Registry, RunError, Scenario, Source, TreeValue, escaped,
};

use super::request::{EditorText, TextChange};

impl EditorText {
    /// Returns another text with the same name and seed.
    pub(super) fn with_text(&self, text: String) -> Self {
        Self { name: self.name.clone(), text: Some(text), seed: self.seed, changes: Vec::new() }
    }

    /// The text with its changes made, and the scenario that it holds.
    pub(super) fn scenario(&self, registry: &Registry) -> Result<(Document, Scenario), Problems> {
        let text = self.text.as_deref().or_else(|| find(&self.name).map(|bundled| bundled.text)).unwrap_or_default();
        let mut document = with_bundled_base(Document::parse(&self.name, text.as_bytes())?)?;
        for change in &self.changes {
            document = change.made(&document).map_err(|says| one_problem(&document, says))?;
        }
        let scenario = Scenario::read(&document, registry)?;
        match without_lost_controls(&document, &scenario) {
            Some(document) => Scenario::read(&document, registry).map(|scenario| (document, scenario)),
            None => Ok((document, scenario)),
        }
    }
}

/// The text with its seed in it, which is the same run on the command line.
pub(super) fn file(registry: &Registry, mut written: EditorText) -> Result<Value, Problems> {
    written.changes.extend(written.seed.map(|seed| TextChange { at: "/seed".into(), value: Some(seed.into()) }));
    written.scenario(registry).map(|(document, _)| json!({ "text": document.source().text }))
}

/// Checks a course file without running it, and returns its content.
pub(super) fn course(registry: &Registry, name: &str, text: &str) -> Result<Value, Problems> {
    let document = Document::parse(name, text.as_bytes())?;
    CourseFile::read(&document, registry)?;
    Ok(json!({ "course": CourseFile::content(&document) }))
}

impl TextChange {
    /// The document with this change.
    fn made(&self, document: &Document) -> Result<Document, String> {
        match &self.value {
            None if document.tree().pointer(&self.at).is_none() => Ok(document.clone()),
            None => document.set(&self.at, "null"),
            Some(value) => document.set(&self.at, &by_hand(value)),
        }
    }
}

/// The document without the controls that have lost their places by its changes, so that it is right as a file, too. `None` if it has
/// none of them.
fn without_lost_controls(document: &Document, scenario: &Scenario) -> Option<Document> {
    let TreeValue::Object(written) = &document.tree().get("controls")?.node else { return None };
    let is_lost = |title: &str| scenario.controls.iter().all(|control| control.title != title);
    let lost: Vec<_> = written.iter().filter(|member| is_lost(&member.key)).collect();
    let places: Vec<_> = match lost.len() {
        0 => return None,
        all if all == written.len() => vec!["/controls".to_owned()],
        _ => lost.iter().map(|member| format!("/controls/{}", escaped(&member.key))).collect(),
    };
    document.set_all(places.iter().map(|place| (place.as_str(), "null"))).ok()
}

/// A value on one line, spaced as by hand.
fn by_hand(value: &Value) -> String {
    match value {
        Value::Object(fields) if !fields.is_empty() => {
            let field = |(name, value): (&String, &Value)| format!("{}: {}", json!(name), by_hand(value));
            format!("{{ {} }}", fields.iter().map(field).collect::<Vec<_>>().join(", "))
        }
        Value::Array(items) => format!("[{}]", items.iter().map(by_hand).collect::<Vec<_>>().join(", ")),
        other => other.to_string(),
    }
}

/// A problem of the whole text.
pub(super) fn one_problem(document: &Document, says: String) -> Problems {
    let mut problems = document.problems();
    problems.add(Problem::new(&Place { pointer: String::new(), span: 0..0 }, says));
    problems
}

/// Why a scenario that is right cannot be run.
pub(super) fn unrunnable(document: &Document, error: &RunError) -> Problems {
    one_problem(document, error.to_string())
}

/// A reply that consists of problems. The editor keeps its text, so a problem in a base has no position there.
pub(super) fn problems(problems: Problems) -> Value {
    let in_editor = |problem: &Problem| match problems.origin(problem) {
        (file, span) if file.name == problems.source().name => positioned(problem, &file, &span),
        (base, _) => {
            let says = format!("in {}: {}", base.name, problem.says);
            positioned(&Problem { says, ..problem.clone() }, &base, &(0..0))
        }
    };
    json!({ "problems": Value::from_iter(problems.shown().map(in_editor)), "more": problems.not_shown() })
}

/// Problems with their places in the text that the reply has.
pub(super) fn listed(problems: &Problems) -> Vec<Value> {
    problems.shown().map(|problem| positioned(problem, problems.source(), &problem.place.span)).collect()
}

/// A problem with its range in a file, counted as JavaScript does: in units of UTF-16.
fn positioned(Problem { place, says, label, help }: &Problem, file: &Source, span: &Range<usize>) -> Value {
    let units = |position: usize| file.text.get(..position).unwrap_or(&file.text).encode_utf16().count();
    let (line, _) = file.line_and_column(span.start);
    json!({
        "from": units(span.start), "to": units(span.end),
        "line": line, "at": place.pointer, "says": says, "label": label, "help": help,
    })
}
