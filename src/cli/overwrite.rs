//! Protection of the user's files: no output replaces an input of its command, and no report replaces a scenario.
//!
//! A command reads its scenarios, checks its outputs here, and only then runs anything.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use same_file::Handle;
use serde::de::IgnoredAny;

use super::output::CommandError;

thread_local! {
    /// The files that the current command has read. They are recorded, because only a parsed scenario knows its schedules.
    static INPUTS: RefCell<BTreeSet<PathBuf>> = const { RefCell::new(BTreeSet::new()) };
}

/// The file name that stands for standard input.
pub(super) const STDIN: &str = "-";

/// A scenario file larger than this is a mistake.
pub(super) const LARGEST_FILE: u64 = 256 << 20;

/// Forgets the inputs of an earlier command on this thread.
pub(super) fn start_command() {
    INPUTS.take();
}

/// Records that the command has read a file, or [`STDIN`].
pub(super) fn record_input(path: &Path) {
    INPUTS.with_borrow_mut(|inputs| inputs.insert(path.to_owned()));
}

/// Opens a regular file for comparison. Devices and pipes lose nothing by a write, and opening a pipe may block.
fn handle(path: &Path) -> Option<Handle> {
    path.is_file().then(|| Handle::from_path(path).ok()).flatten()
}

/// Whether the command has read this file, under any of its names or as standard input.
pub(super) fn is_input(path: &Path) -> bool {
    let open = |input: &PathBuf| if input.as_os_str() == STDIN { Handle::stdin().ok() } else { handle(input) };
    handle(path).is_some_and(|file| INPUTS.with_borrow(|inputs| inputs.iter().filter_map(open).any(|it| it == file)))
}

/// Whether standard output is redirected to this file.
pub(super) fn is_stdout(path: &Path) -> bool {
    handle(path).is_some_and(|file| Handle::stdout().is_ok_and(|stdout| stdout == file))
}

/// Whether a file looks like a scenario, valid or not.
pub(super) fn is_scenario(path: &Path) -> bool {
    let is_readable = path.metadata().is_ok_and(|it| it.is_file() && it.len() <= LARGEST_FILE);
    let Some(bytes) = is_readable.then(|| fs::read(path).ok()).flatten() else { return false };
    let has_fields = |has: &dyn Fn(&str) -> bool| has("services") && ["title", "duration"].into_iter().any(has);
    match serde_json::from_slice::<BTreeMap<String, IgnoredAny>>(&bytes) {
        Ok(fields) => has_fields(&|name| fields.contains_key(name)),
        // It may have a syntax error or a byte order mark.
        Err(_) if path.extension().is_some_and(|it| it.eq_ignore_ascii_case("json")) => {
            let text = String::from_utf8_lossy(&bytes);
            let is_object = text.trim_start_matches('\u{feff}').trim_start().starts_with('{');
            is_object && has_fields(&|name| text.contains(&format!("\"{name}\"")))
        }
        Err(_) => false,
    }
}

fn refusal(flag: &str, path: &Path, what: &str) -> CommandError {
    CommandError::usage(format!(
        "error: {flag} would replace {}, which is {what}; choose another name",
        path.display()
    ))
}

fn check_name(flag: &str, path: &Path) -> Result<(), CommandError> {
    if path.as_os_str() == STDIN {
        let says = format!("error: {flag} cannot write to standard output; name a file, or ./- for one called -");
        return Err(CommandError::usage(says));
    }
    Ok(())
}

fn check_not_input(flag: &str, path: &Path) -> Result<(), CommandError> {
    if is_input(path) { Err(refusal(flag, path, "an input of this command")) } else { Ok(()) }
}

fn check_not_scenario(flag: &str, path: &Path) -> Result<(), CommandError> {
    if is_scenario(path) { Err(refusal(flag, path, "a scenario")) } else { Ok(()) }
}

/// Checks the destination of a scenario, which may replace any file but an input.
pub(super) fn check_scenario(flag: &str, path: &Path) -> Result<(), CommandError> {
    check_name(flag, path)?;
    check_not_input(flag, path)
}

/// Checks the destination of a report or a trace, which replaces neither an input nor a scenario.
pub(super) fn check_report(flag: &str, path: &Path) -> Result<(), CommandError> {
    check_scenario(flag, path)?;
    check_not_scenario(flag, path)
}

/// Checks the destination of a corpus, which may be an input, since its entries are kept.
pub(super) fn check_corpus(flag: &str, path: &Path) -> Result<(), CommandError> {
    check_name(flag, path)?;
    check_not_scenario(flag, path)
}

/// Checks the folder of `--out`, in which the command replaces or removes these files. Scenarios among them are replaced only if the
/// folder `has_results`, because an earlier command wrote them then.
pub(super) fn check_folder(folder: &Path, files: &[PathBuf], has_results: bool) -> Result<(), CommandError> {
    check_name("--out", folder)?;
    files.iter().try_for_each(|file| {
        check_not_input("--out", file)?;
        if has_results { Ok(()) } else { check_not_scenario("--out", file) }
    })
}
