//! Detection of a file's type by its first bytes or its first value.

use super::edn::{Edn, EdnForm};
use super::event::events;
use super::forms::{Forms, Syntax};
use super::imported::Format;

/// Whether the beginning of a file is JSON whose first object is a Jepsen event.
pub fn begins_as_events(beginning: &[u8]) -> bool {
    let length = std::str::from_utf8(beginning).map_or_else(|error| error.valid_up_to(), str::len);
    let text = std::str::from_utf8(&beginning[..length]).unwrap_or_default();
    is_json(text) && events(text, Syntax::Json).next().is_some_and(|event| event.is_ok())
}

/// Detects the format of a text. Anything that is neither JSON nor EDN is treated as a log.
pub(super) fn format_of(text: &str) -> Format {
    if is_json(text) {
        return if is_ours(text) { Format::Jsonl } else { Format::Json };
    }
    let start = text.lines().map(str::trim_start).find(|line| !line.is_empty() && !line.starts_with(';'));
    let start = start.unwrap_or_default();
    let is_edn = start.is_empty() || start.starts_with(['{', '[', '(']) || is_tagged(start);
    if is_edn { Format::Edn } else { Format::Log }
}

/// Whether a text begins with an EDN tag, set or discard, as in `#jepsen.history.Op{`. A `#` alone is not enough.
pub(super) fn is_tagged(start: &str) -> bool {
    start.strip_prefix('#').is_some_and(|rest| rest.starts_with(|c: char| c.is_alphabetic() || "_{".contains(c)))
}

/// Whether a text begins with a JSON object, alone or in an array. Quoted field names distinguish it from EDN.
fn is_json(text: &str) -> bool {
    let start = text.trim_start();
    let object = start.strip_prefix('[').unwrap_or(start).trim_start();
    object.strip_prefix('{').is_some_and(|fields| fields.trim_start().starts_with('"'))
}

/// Whether the first object of a text in JSON is a line of `history.jsonl`, or looks like a damaged one.
fn is_ours(text: &str) -> bool {
    let Ok(Some(EdnForm { value: Edn::Map(entries), .. })) = Forms::of(text, Syntax::Json).whole() else {
        return text.lines().next().is_some_and(|line| line.contains("\"id\""));
    };
    let has = |name: &str| entries.iter().step_by(2).any(|key| matches!(&key.value, Edn::Text(it) if it == name));
    ["id", "session", "operation", "outcome"].into_iter().any(has)
}
