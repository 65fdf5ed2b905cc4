//! The error for a comment that the format of a history does not allow.

use super::content::{format_of, is_tagged};
use super::flaw::Flaw;
use super::imported::Format;

/// The beginnings of comments in common formats.
const MARKERS: [&str; 4] = ["#", "//", "/*", ";"];

/// Returns the error for a comment, if one is the reason why reading `text` as `format` failed at the byte `at`.
pub(super) fn cause(text: &str, format: Format, at: usize) -> Option<Flaw> {
    leading(text).or_else(|| forbidden(text, format, at))
}

/// Finds a forbidden comment before the first event. Such a comment also hides the format, which the rest of the text shows.
fn leading(text: &str) -> Option<Flaw> {
    let (mut comments, mut rest) = (Vec::new(), text.trim_start());
    while begins_comment(rest) {
        comments.push(text.len() - rest.len());
        rest = rest.split_once(['\n', '\r']).map_or("", |(_, rest)| rest.trim_start());
    }
    // Tagged events of EDN look like comments, so the rest may be empty.
    let is_edn = comments.iter().any(|&at| is_tagged(&text[at..]));
    let format = if rest.is_empty() { is_edn.then_some(Format::Edn)? } else { format_of(rest) };
    comments.into_iter().find_map(|at| forbidden(text, format, at))
}

/// Returns the error for a comment that begins at the byte `at`, unless the format allows it.
fn forbidden(text: &str, format: Format, at: usize) -> Option<Flaw> {
    let comment = text.get(at..).filter(|rest| begins_comment(rest))?;
    let says = match format {
        Format::Jsonl | Format::Json => "this is a comment, and JSON has none; delete it",
        Format::Edn if !comment.starts_with(';') && !is_tagged(comment) => {
            "this is a comment, and in EDN a comment begins with a semicolon"
        }
        Format::Edn | Format::Log => return None,
    };
    Some(Flaw::new(at, says))
}

fn begins_comment(text: &str) -> bool {
    MARKERS.iter().any(|marker| text.starts_with(marker))
}
