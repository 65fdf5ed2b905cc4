//! Layer 8: a finished run as text, JSON, CSV and traces.
//!
//! This layer makes no decisions and computes no figures. It only presents the results of the layers below.

mod audience;
mod brief;
mod caveats;
mod corpus;
mod coverage;
mod deciding_messages;
mod dimensions;
mod edn;
mod explored;
mod fallback;
mod fault_words;
mod figures;
mod findings;
mod guards;
mod history;
mod hunt;
mod json;
mod load;
mod many;
mod means;
mod needed;
mod nondeterminism;
mod page;
mod paired;
mod plot;
pub(crate) mod prefix;
#[cfg(any(feature = "cli", feature = "playground"))]
mod price;
mod prose;
mod protocol_steps;
#[cfg(any(feature = "cli", feature = "playground"))]
mod remedies;
#[cfg(feature = "cli")]
mod repaired;
mod screen;
mod served;
mod server_logs;
mod shards;
mod shrunk;
mod side_by_side;
mod sweep;
#[cfg(feature = "cli")]
mod sweep_page;
mod table;
mod text;
mod tolerance;
mod trace;
mod value_names;
mod values;
mod visible;
#[cfg(any(feature = "cli", feature = "playground"))]
#[cfg_attr(not(feature = "cli"), expect(dead_code, reason = "the playground prints no text report"))]
mod weaknesses;
#[cfg(feature = "cli")]
mod why;

pub use audience::Audience;
pub(crate) use audience::shell_word;
#[cfg(feature = "cli")]
pub(crate) use audience::wrap;
#[cfg(feature = "cli")]
pub(crate) use brief::labelled_outcome;
pub use brief::{opening, outcome};
pub(crate) use caveats::Caveats;
#[cfg(feature = "cli")]
pub(crate) use caveats::{omissions_sentence, starvation_sentence};
pub use corpus::{Replayed, corpus_document, corpus_story};
pub use coverage::coverage_story;
pub use edn::{history_edn, imported_edn};
pub use explored::{exploration_document, exploration_story};
pub use history::history_lines;
pub(crate) use hunt::HuntReport;
pub use json::document;
pub use many::{PointSummary, SummarySubject};
pub use means::figures_table;
pub(crate) use nondeterminism::causes_of_nondeterminism;
#[cfg(feature = "cli")]
pub(crate) use page::RecordedPage;
pub use page::page;
#[cfg(feature = "playground")]
pub(crate) use page::page_document;
pub use paired::{Pair, paired_document, paired_story};
#[cfg(feature = "cli")]
pub(crate) use plot::{Plot, Study};
pub use plot::{Plotted, plots};
#[cfg(feature = "cli")]
pub(crate) use price::{add_price, price_words};
#[cfg(feature = "playground")]
pub(crate) use remedies::json::remedies_document;
#[cfg(feature = "cli")]
pub(crate) use repaired::RepairReport;
#[cfg(feature = "cli")]
pub(crate) use screen::{columns, left_aligned};
pub use shrunk::{failed_story, shrunk_story};
pub(crate) use shrunk::{other_run_note, shrunk_steps};
#[cfg(feature = "cli")]
pub(crate) use side_by_side::changed_beside;
pub use side_by_side::{Onlooker, Side, side_by_side, side_by_side_document};
pub use sweep::{sweep_document, sweep_story};
#[cfg(feature = "cli")]
pub(crate) use sweep_page::{SweepPage, sweep_page};
pub use table::{Runs, requests, results, series};
#[cfg(feature = "cli")]
pub(crate) use text::details_with_needed;
pub use text::{details, story};
pub use tolerance::{tolerance_document, tolerance_story, tolerance_table};
pub use trace::{Selection, TraceFile, TraceForm, difference, trace_file, why};
#[cfg(feature = "playground")]
pub(crate) use values::digest;
#[cfg(any(feature = "cli", feature = "playground"))]
pub(crate) use values::integer;
pub(crate) use visible::visible;
#[cfg(feature = "cli")]
pub(crate) use weaknesses::{RepairHistory, ReviewText, finding_file, review_document, review_page};
#[cfg(feature = "playground")]
pub(crate) use weaknesses::{labelled_repair_document, labelled_review_document};
#[cfg(feature = "cli")]
pub(crate) use why::{GivenFile, SearchReport, SearchText, why_document, why_head, why_without_search};
pub use {brief::outcome_with_needed, edn::history_edn_of, history::history_lines_of, needed::needed_sentences};
#[cfg(feature = "cli")]
pub(crate) use {dimensions::point_name, paired::paired_changed, paired::paired_table, sweep::sweep_text};
#[cfg(any(feature = "cli", feature = "playground"))]
pub(crate) use {figures::label as figure_label, page::wrong::stale as stale_reads_of};
#[cfg(feature = "cli")]
pub(crate) use {
    findings::explanation_of_check,
    value_names::{named_request, request_id},
};
