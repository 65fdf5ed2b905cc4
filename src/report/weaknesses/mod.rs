//! The review of a design, as text, as JSON and as a page. `words` has the sentences that all forms share.

mod json;
mod page;
mod repairs;
mod text;
mod words;

pub(crate) use json::review_document;
pub(crate) use page::review_page;
pub(crate) use repairs::WeaknessRepairs;
pub(crate) use text::{ReviewText, finding_file};
