//! The review of a design, as text and as JSON. `words` has the sentences that all forms share.

mod json;
mod text;
mod words;

pub(crate) use json::review_document;
pub(crate) use text::{ReviewText, finding_file};
