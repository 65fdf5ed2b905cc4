//! The checks of the output files of a command. A command reads its inputs, checks all its outputs, and only then runs anything.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use super::layout::{self, TRACE};
use super::output::CommandError;
use super::protection::{self, Valuable};
use super::results_folder::ResultsFolder;
use super::writing;

/// An output file, with the option that names it.
#[derive(Clone, Copy)]
pub(super) struct Destination<'a> {
    flag: &'static str,
    path: &'a Path,
    /// The kind of content that is written, if it is valuable. Such content may replace a file of the same kind.
    content: Option<Valuable>,
    may_be_input: bool,
}

impl<'a> Destination<'a> {
    /// A report or a trace.
    pub(super) const fn report(flag: &'static str, path: &'a Path) -> Self {
        Self { flag, path, content: None, may_be_input: false }
    }

    pub(super) const fn scenario(flag: &'static str, path: &'a Path) -> Self {
        Self { flag, path, content: Some(Valuable::Scenario), may_be_input: false }
    }

    /// The scenario that the command has read, and writes back with edits.
    pub(super) const fn edited_scenario(flag: &'static str, path: &'a Path) -> Self {
        Self { may_be_input: true, ..Self::scenario(flag, path) }
    }

    /// A corpus. It may also be an input, since its entries are kept.
    pub(super) const fn corpus(flag: &'static str, path: &'a Path) -> Self {
        Self { flag, path, content: Some(Valuable::Corpus), may_be_input: true }
    }

    /// Checks that the file can be written and replaces nothing of value.
    pub(super) fn check(self) -> Result<(), CommandError> {
        check_all([self], None, &|_| false)
    }

    fn check_replaced_file(self, target: &Path) -> Result<(), CommandError> {
        let Self { flag, path, content, may_be_input } = self;
        if !may_be_input {
            protection::check_not_input(flag, path)?;
        }
        protection::check_not_printed_to(flag, path)?;
        match Valuable::of(path) {
            found @ Some(_) if found == content => Ok(()),
            Some(found) => Err(protection::refusal(flag, path, found.description())),
            None if is_result(target) => Err(protection::refusal(flag, path, "belongs to the results in its folder")),
            None => Ok(()),
        }
    }
}

/// Whether a file is one of the results in its folder. A trace may be added to them later, and then be written again.
fn is_result(target: &Path) -> bool {
    let name = target.file_name().and_then(|name| name.to_str()).filter(|name| target.exists() && *name != TRACE);
    target.parent().zip(name).is_some_and(|(folder, name)| layout::all_results(folder).contains(name))
}

/// Checks all output files of a command, also against each other and against the files of its `--out` folder. These are the files
/// of the folder's layout, the earlier results, and the names that the command `reserves`.
pub(super) fn check_all<'a>(
    destinations: impl IntoIterator<Item = Destination<'a>>,
    folder: Option<&ResultsFolder>,
    reserves: &dyn Fn(&str) -> bool,
) -> Result<(), CommandError> {
    let is_in_results = |target: &Path| {
        let name = folder.and_then(|folder| relative_name(&folder.path, target));
        folder.zip(name).is_some_and(|(ResultsFolder { layout, earlier, .. }, name)| {
            layout.has(&name)
                || layout.subfolders().contains(&name.as_str())
                || earlier.files.contains(&name)
                || reserves(&name)
        })
    };
    let mut flags = BTreeMap::<PathBuf, &str>::new();
    for destination in destinations {
        let Destination { flag, path, .. } = destination;
        protection::check_name(flag, path)?;
        if writing::is_stream(path) {
            continue;
        }
        let target = writing::probe(path)?;
        let other = if is_in_results(&target) { Some("--out") } else { flags.insert(comparable(&target), flag) };
        if let Some(other) = other {
            let both = if other == flag { format!("two {flag} options") } else { format!("{other} and {flag}") };
            let says = format!("error: {both} would both write {}; give each output its own name", path.display());
            return Err(CommandError::usage(says));
        }
        destination.check_replaced_file(&target)?;
    }
    Ok(())
}

/// Returns the name of a file relative to a folder, with `/` as the separator, if it is below that folder.
fn relative_name(folder: &Path, target: &Path) -> Option<String> {
    let (folder, target) = (comparable(&folder.canonicalize().ok()?), comparable(target));
    let parts: Vec<_> = target.strip_prefix(folder).ok()?.iter().map(|part| part.to_string_lossy()).collect();
    Some(parts.join("/"))
}

/// Returns a path in lower case on the platforms whose file systems usually ignore case.
fn comparable(path: &Path) -> PathBuf {
    if cfg!(any(windows, target_os = "macos")) {
        path.as_os_str().to_ascii_lowercase().into()
    } else {
        path.to_owned()
    }
}
