//! Layer 6: histories recorded by other programs, or by an earlier run of Partita.
//!
//! This package turns bytes into a history; it neither opens files nor judges. It reads Partita's `history.jsonl`,
//! Jepsen's events in EDN or JSON (one map per event, in a vector or one after the other), and Jepsen's log lines.
//! Any input yields a history or an error with a position. Memory and stack depth are bounded by the length of the
//! input.

mod bank;
mod calls;
mod comments;
mod content;
mod drain;
mod edn;
mod event;
mod flaw;
mod forms;
mod imported;
mod jepsen;
mod jsonl;
mod keys;
mod log;
mod meaning;
mod stores;
mod teller;
mod times;
mod transactions;
mod words;

use event::events;
use flaw::Flaw;
use forms::Syntax;
use partita_kernel::{NotText, decode};

pub use content::begins_as_events;
pub use imported::{Format, Imported, Nil, ObjectKind, ReadError};
pub use words::Words;

/// Reads a history of objects of the given kind. Without `format`, the format is detected from the content.
///
/// ```
/// use partita_import::{Nil, ObjectKind, read};
///
/// let file = b"{:process 0, :type :invoke, :f :read, :value nil}\n{:process 0, :type :ok, :f :read, :value 3}";
/// let imported = read(file, None, ObjectKind::Register, Nil::Value)?;
/// assert_eq!(imported.history.operations.len(), 1);
/// # Ok::<(), partita_import::ReadError>(())
/// ```
///
/// # Errors
///
/// [`ReadError`]: bytes that are no text or not in this format; events that contradict each other (an answer to
/// nothing, two open operations of one process); operations and values that such objects do not have.
pub fn read(bytes: &[u8], format: Option<Format>, kind: ObjectKind, nil: Nil) -> Result<Imported, ReadError> {
    if bytes.starts_with(b"JEPSEN") {
        let says = "this is Jepsen's binary file of a whole test; its history is also in history.edn";
        return Err(place("", Flaw::other(0, says)));
    }
    let text = &*decode(bytes).map_err(|NotText { text, at, says }| place(&text, Flaw::new(at, says)))?;
    let format = format.unwrap_or_else(|| content::format_of(text));
    let words = Words::of(text);
    let read = match format {
        Format::Jsonl => jsonl::read(text, words, kind, nil),
        Format::Edn => jepsen::history(events(text, Syntax::Edn), words, kind, nil),
        Format::Json => jepsen::history(events(text, Syntax::Json), words, kind, nil),
        Format::Log => jepsen::history(log::events(text), words, kind, nil),
    };
    let refuse = |flaw: Flaw| place(text, comments::cause(text, format, flaw.at).unwrap_or(flaw));
    let mut imported = read.map_err(refuse)?;
    if format == Format::Log && imported.history.operations.is_empty() {
        return Err(refuse(Flaw::other(0, "no line of this text contains a Jepsen event")));
    }
    imported.format = format;
    Ok(imported)
}

/// The number of characters shown from each end of a long error message, which may quote a large value.
const SHOWN: usize = 200;

fn place(text: &str, fault: Flaw) -> ReadError {
    // The offset may lie inside a multi-byte character.
    let before = &text[..text.floor_char_boundary(fault.at)];
    let line_start = before.rfind('\n').map_or(0, |newline| newline + 1);
    ReadError {
        line: before.matches('\n').count() + 1,
        column: before[line_start..].chars().count() + 1,
        says: words::in_brief(&fault.says, SHOWN),
        is_other: fault.is_other,
    }
}

#[cfg(test)]
mod tests;
