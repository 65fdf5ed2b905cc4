//! The files that an output must not replace.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use serde::de::IgnoredAny;

use partita_explore::CorpusEntry;

use super::inputs::{self, LARGEST_FILE, STDIN};
use super::layout::{self, Layout};
use super::output::CommandError;

/// The content of a file that is too valuable to be replaced by something else.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Valuable {
    Scenario,
    Corpus,
    /// The journal of a sweep, from which all its other files can be made again.
    Rows,
}

impl Valuable {
    /// Recognises a file by its content, in any encoding. A scenario counts even if it is invalid.
    pub(super) fn of(path: &Path) -> Option<Self> {
        // A journal may be larger than any input, so only its header is read.
        if path.extension().is_some_and(|it| it == "jsonl") && Layout::of_sweep(&layout::first_value(path)).is_some()
        {
            return Some(Self::Rows);
        }
        let is_readable = path.metadata().is_ok_and(|it| it.is_file() && it.len() <= LARGEST_FILE);
        let bytes = is_readable.then(|| fs::read(path).ok()).flatten()?;
        let (text, ..) = encoding_rs::UTF_8.decode(&bytes);
        let text = text.trim_start();
        if CorpusEntry::parse(text.lines().next()?).is_ok() {
            return Some(Self::Corpus);
        }
        let has_fields = |has: &dyn Fn(&str) -> bool| {
            ["services", "extends"].into_iter().any(has) && ["title", "duration"].into_iter().any(has)
        };
        let is_scenario = match serde_json::from_str::<BTreeMap<String, IgnoredAny>>(text) {
            Ok(fields) => has_fields(&|name| fields.contains_key(name)),
            // The file may still be a scenario that is not valid JSON, for example because it has comments.
            Err(_) => {
                path.extension().is_some_and(|it| it.eq_ignore_ascii_case("json"))
                    && text.starts_with(['{', '/', '#'])
                    && has_fields(&|name| text.contains(&format!("\"{name}\"")))
            }
        };
        is_scenario.then_some(Self::Scenario)
    }

    pub(super) const fn description(self) -> &'static str {
        match self {
            Self::Scenario => "is a scenario",
            Self::Corpus => "is a corpus",
            Self::Rows => "has the runs of a sweep",
        }
    }
}

pub(super) fn is_scenario(path: &Path) -> bool {
    Valuable::of(path) == Some(Valuable::Scenario)
}

/// The error for an option that would replace a file. `reason` continues "which".
pub(super) fn refusal(flag: &str, path: &Path, reason: &str) -> CommandError {
    CommandError::usage(format!(
        "error: {flag} would replace {}, which {reason}; choose another name",
        path.display()
    ))
}

/// Refuses `-` as the name of an output.
pub(super) fn check_name(flag: &str, path: &Path) -> Result<(), CommandError> {
    if path.as_os_str() == STDIN {
        let says = format!("error: {flag} cannot write to standard output; name a file, or ./- for one called -");
        return Err(CommandError::usage(says));
    }
    Ok(())
}

pub(super) fn check_not_input(flag: &str, path: &Path) -> Result<(), CommandError> {
    if inputs::is_input(path) { Err(refusal(flag, path, "is an input of this command")) } else { Ok(()) }
}

/// Refuses the file to which standard output or standard error is redirected.
pub(super) fn check_not_printed_to(flag: &str, path: &Path) -> Result<(), CommandError> {
    if inputs::is_printed_to(path) { Err(refusal(flag, path, "receives what this command prints")) } else { Ok(()) }
}
