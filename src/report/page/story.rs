//! The story of a small failure for the page, with the same lines as in the text of `partita hunt`.

use serde_json::{Value, json};

use crate::audience::has_processes;
use crate::json::integer;
use crate::shrunk::story_lines;
use crate::value_names::ValueNames;
use partita_scenario::Run;

use super::events::MOST_EVENTS;

/// Returns a list of `{ "at", "says", "event" }`, where `event` is null unless the line is a message. The list is empty unless the
/// story has messages or real processes, and the page has all events.
pub(super) fn story_with_messages(run: &Run) -> Value {
    let is_wanted = run.verdict.class().is_some() && run.trace.records().len() <= MOST_EVENTS;
    let lines = is_wanted.then(|| story_lines(run)).flatten().map(|(lines, _)| lines);
    let lines = lines.filter(|lines| has_processes(run) || lines.iter().any(|line| line.message.is_some()));
    let lines = lines.unwrap_or_default();

    let names = ValueNames::of(run);
    lines
        .iter()
        .map(|it| json!({ "at": integer(it.at.as_nanos()), "says": names.print(&it.says), "event": it.message }))
        .collect()
}
