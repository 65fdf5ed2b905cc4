//! The review of a design, as text, as JSON and as a page. `words` has the sentences that all forms share.

mod cells;
mod json;
pub(super) mod page;
mod playground;
mod text;
pub(super) mod words;

pub use playground::{labelled_repair_document, labelled_review_document};
pub use {json::review_document, page::RepairHistory, page::review_page, text::ReviewText, text::finding_file};
