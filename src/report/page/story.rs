//! The story of a failure for the page, with the same lines as in the text of `partita hunt`.

use serde_json::{Value, json};

use crate::audience::has_processes;
use crate::json::integer;
use crate::shrunk::{StoryLine, last_faults, story_lines};
use crate::value_names::ValueNames;
use partita_scenario::Run;

use super::events::MOST_EVENTS;

/// Returns a list of `{ "at", "says", "event" }`, where `event` is null unless the line is a message. The list is empty unless the
/// run has real processes, or the story has messages and the page has all events.
pub(super) fn story_with_messages(run: &Run) -> Value {
    if run.verdict.class().is_none() {
        return json!([]);
    }

    let names = ValueNames::of(run);
    let line = |it: &StoryLine| json!({ "at": integer(it.at.as_nanos()), "says": names.print(&it.says), "event": it.message });

    let whole = if run.trace.records().len() <= MOST_EVENTS { story_lines(run) } else { None };
    match whole {
        Some((lines, _)) if has_processes(run) || lines.iter().any(|it| it.message.is_some()) => {
            lines.iter().map(line).collect()
        }
        None if has_processes(run) => {
            let (lines, shown) = last_faults(run);
            shown.into_iter().map(|place| line(&lines[place])).collect()
        }
        _ => json!([]),
    }
}
