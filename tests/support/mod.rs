//! What the tests of all subjects share.

mod files;
mod generated;
mod json;
mod kinds;
pub mod pairs;
mod parallel;
mod program;
mod results;
pub mod reviews;
mod scenarios;
mod text;
mod tier;
pub mod time_limit;

pub use files::{files_below, files_with_extension, relative_name, root, scratch, text_of};
pub use generated::assert_current;
pub use json::{extended, json_of, scratch_json};
pub use kinds::{CopiesOf, Fragile, Silent};
pub use parallel::in_parallel;
pub use program::{
    APOSTROPHE, ENDLESS, Folder, Printed, REFUTED, SMALL, end_of, listed_commands, run_in_process, slashed,
};
pub use results::{check, count, figure, refutation, refuted_checks};
pub use scenarios::{
    after_weakness, bundled, bundled_document, bundled_file, bundled_names, document, missing_families, read,
    read_document, read_path, read_with, run, run_bundled, run_file, run_file_traced, run_traced, try_read,
    try_read_with,
};
pub use text::{assert_says, on_one_line};
pub use tier::by_tier;
