//! The report of `partita history` on one file, as text and as JSON.

use std::path::Path;

use serde_json::{Value as Json, json};

use partita_check::finding::Text;
use partita_check::{Consistent, Prefix};
use partita_import::{Format, Imported, Words};
use partita_load::History;
use partita_report::prefix::story_of_prefix;

use super::judged::{Judged, Said};

pub(super) fn line(path: &Path, judged: &Judged) -> String {
    let Imported { history, words, .. } = &judged.imported;
    let (said, noun, more) = match &judged.said {
        Said::Operations { answer, prefix } => {
            let story = prefix.as_ref().map(|it| story_of_prefix(it, history, |state| words.tell_in_brief(state)));
            let story = story.unwrap_or_default();
            let indent = |place: usize| if place == 0 { "  " } else { "    " };
            let more = story.iter().enumerate().map(|(place, line)| format!("{}{line}\n", indent(place))).collect();
            let said = match answer {
                Consistent::Yes(said) => said.as_ref().map(Text::to_string).unwrap_or_default(),
                Consistent::No { explanation, .. } => explanation.to_string(),
                Consistent::Unknown { why } => why.clone(),
            };
            let said = judged.vacuous.clone().unwrap_or(said);
            (said, "operations", more)
        }
        Said::Transactions(judgement) => {
            let said = judged.vacuous.clone().unwrap_or_else(|| judgement.summary());
            (said, "transactions", judgement.anomalies())
        }
    };
    let (said, more) = (words.tell_in_brief(&said), words.tell_in_brief(&more));
    let names = judged.imported.names.iter().map(|(key, name)| format!("{key} is {name}"));
    let names = if said.is_empty() { String::new() } else { names.collect::<Vec<_>>().join(", ") };
    let said = if names.is_empty() || said.ends_with('.') { said } else { said + "." };
    let notes: Vec<String> = [said, names].into_iter().filter(|note| !note.is_empty()).collect();
    let operations = judged.imported.history.operations.len();
    let colon = if notes.is_empty() { "" } else { ": " };
    let noun = if operations == 1 { noun.trim_end_matches('s') } else { noun };
    let (path, word) = (path.display(), judged.word());
    let hints: String = hints(judged).map(|hint| format!("  {hint}\n")).collect();
    format!("{path}: {word} ({operations} {noun}){colon}{}\n{more}{hints}", notes.join(" Here "))
}

pub(super) fn document(path: &Path, judged: &Judged) -> Json {
    let history = &judged.imported.history;
    let mut document = json!({
        "file": path.display().to_string(),
        "verdict": judged.word(),
        "input_format": match judged.imported.format {
            Format::Jsonl => "jsonl",
            Format::Json => "json",
            Format::Edn => "edn",
            Format::Log => "log",
        },
        "timed": judged.imported.is_timed,
        "operations": history.operations.len(),
        "objects": judged.imported.names.iter().map(|(key, name)| (key.to_string(), json!(name))).collect::<serde_json::Map<_, _>>(),
    });
    match &judged.said {
        Said::Operations { answer, prefix } => add_answer(&mut document, history, answer, prefix.as_ref()),
        Said::Transactions(judgement) => judgement.add_to(&mut document),
    }
    if let Some(why) = &judged.vacuous {
        document["explanation"] = json!(why);
    }
    document["notes"] = hints(judged).collect();
    if let Some((name, details)) = &judged.details {
        document[name] = details.clone();
    }
    restore_words(&judged.imported.words, &mut document);
    document
}

/// Returns the importer's notes and the hints that accompany the verdict.
pub(super) fn hints(judged: &Judged) -> impl Iterator<Item = &str> {
    judged.imported.notes.iter().map(String::as_str).chain(judged.hints.iter().copied())
}

/// Replaces interned numbers by the history's original words.
fn restore_words(words: &Words, json: &mut Json) {
    match json {
        Json::String(text) => *text = words.tell(text),
        Json::Number(number) => {
            if let Some(word) = number.as_i64().and_then(|number| words.spelled(number)) {
                *json = Json::String(word.to_owned());
            }
        }
        Json::Array(elements) => elements.iter_mut().for_each(|element| restore_words(words, element)),
        Json::Object(fields) => fields.values_mut().for_each(|value| restore_words(words, value)),
        _ => {}
    }
}

fn add_answer(document: &mut Json, history: &History, answer: &Consistent, prefix: Option<&Prefix>) {
    let ids = |operations: &[usize]| -> Vec<String> {
        operations.iter().map(|&operation| history.id(&history.operations[operation])).collect()
    };
    let (anomaly, explanation, operations) = match answer {
        Consistent::Yes(said) => (None, said.as_ref().map(Text::to_string), Vec::new()),
        Consistent::No { anomaly, explanation, operations } => {
            (anomaly.clone(), Some(explanation.to_string()), ids(operations))
        }
        Consistent::Unknown { why } => (None, Some(why.clone()), Vec::new()),
    };
    document["anomaly"] = json!(anomaly);
    document["explanation"] = json!(explanation);
    document["shown_by"] = json!(operations);
    if let Some(Prefix { linearized, stuck, .. }) = prefix {
        document["linearized"] = json!(ids(linearized));
        let stuck = stuck
            .iter()
            .map(|(operation, why)| json!({ "operation": history.id(&history.operations[*operation]), "why": why }));
        document["stuck"] = stuck.collect();
    }
}
