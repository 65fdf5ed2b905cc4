//! The story of a failure for the page, with the same lines as in the text of `partita hunt`.

use serde_json::{Value, json};

use crate::audience::has_processes;
use crate::json::integer;
use crate::shrunk::{last_faults, story_lines};
use crate::value_names::ValueNames;
use partita_scenario::Run;

use super::events::MOST_EVENTS;

/// Returns a list of `{ "at", "says", "event" }`, where `event` is null unless the line is a message. The list is empty unless the
/// run has real processes, or the story has messages and the page has all events.
pub(super) fn story_with_messages(run: &Run) -> Value {
    let is_refuted = run.verdict.class().is_some();
    let whole = if is_refuted && run.trace.records().len() <= MOST_EVENTS { story_lines(run) } else { None };
    let lines = match whole {
        Some((lines, _)) if has_processes(run) || lines.iter().any(|line| line.message.is_some()) => lines,
        None if is_refuted && has_processes(run) => {
            let (lines, shown) = last_faults(run);
            lines.into_iter().enumerate().filter(|(place, _)| shown.contains(place)).map(|(_, line)| line).collect()
        }
        _ => Vec::new(),
    };

    let names = ValueNames::of(run);
    lines
        .iter()
        .map(|it| json!({ "at": integer(it.at.as_nanos()), "says": names.print(&it.says), "event": it.message }))
        .collect()
}
