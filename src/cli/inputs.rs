//! Reading of the input files of a command, and the record of them that protects them from its outputs.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::OnceLock;

use same_file::Handle;

use super::output::CommandError;

thread_local! {
    /// The files that the current command has read, with the content of those that [`read_once`] keeps. They are recorded, because
    /// only a parsed scenario knows its tables.
    static INPUTS: RefCell<BTreeMap<PathBuf, Option<Rc<[u8]>>>> = const { RefCell::new(BTreeMap::new()) };
}

/// The file name that stands for standard input.
pub(super) const STDIN: &str = "-";

/// The size limit of an input, in bytes.
pub(super) const LARGEST_FILE: u64 = 256 << 20;

/// Forgets the inputs of an earlier command on this thread.
pub(super) fn start_command() {
    INPUTS.take();
}

pub(super) fn record(path: &Path) {
    INPUTS.with_borrow_mut(|inputs| {
        inputs.entry(path.to_owned()).or_default();
    });
}

/// Returns the content of a file, or of standard input for `-`.
pub(super) fn read_file_or_stdin(path: &Path) -> Result<Vec<u8>, CommandError> {
    static BYTES: OnceLock<Result<Vec<u8>, String>> = OnceLock::new();
    if path.as_os_str() != STDIN {
        return read(path);
    }
    record(path);
    let bytes = BYTES.get_or_init(|| match read_within_limit(io::stdin().lock(), "standard input") {
        Ok(bytes) if bytes.is_empty() => Err("standard input is empty".to_owned()),
        other => other,
    });
    bytes.clone().map_err(unreadable)
}

/// Returns the content of a file.
pub(super) fn read(path: &Path) -> Result<Vec<u8>, CommandError> {
    read_file(path).map_err(unreadable)
}

/// Returns the content that a file had when this command first read it, or the reason why it cannot be read.
///
/// A command parses its scenario again for each point of a grid or a search. A pipe can be read only once, and a file may be edited
/// in the meantime.
pub(super) fn read_once(path: &Path) -> Result<Rc<[u8]>, String> {
    if let Some(bytes) = already_read(path) {
        return Ok(bytes);
    }
    let bytes: Rc<[u8]> = read_file(path)?.into();
    INPUTS.with_borrow_mut(|inputs| inputs.insert(path.to_owned(), Some(Rc::clone(&bytes))));
    Ok(bytes)
}

/// Returns the content of a file that [`read_once`] has read.
pub(super) fn already_read(path: &Path) -> Option<Rc<[u8]>> {
    INPUTS.with_borrow(|inputs| inputs.get(path).cloned().flatten())
}

/// Returns a scenario that the command has read from a pipe such as `<(…)`, which no later command can read again.
pub(super) fn consumed_pipe() -> Option<PathBuf> {
    INPUTS.with_borrow(|inputs| {
        inputs.iter().find(|(path, bytes)| bytes.is_some() && !path.is_file()).map(|(path, _)| path.clone())
    })
}

pub(super) fn unreadable(reason: String) -> CommandError {
    CommandError::usage(format!("error: {reason}"))
}

fn read_file(path: &Path) -> Result<Vec<u8>, String> {
    let name = path.display().to_string();
    record(path);
    let file = File::open(path).map_err(|error| format!("cannot read {name}: {error}"))?;
    match file.metadata().map_or(0, |metadata| metadata.len()) {
        size if size > LARGEST_FILE => Err(format!("{name} has {size} bytes; the limit is {LARGEST_FILE}")),
        _ => read_within_limit(file, &name),
    }
}

/// Reads up to the size limit. A pipe or a device does not tell its size beforehand, and may never end.
fn read_within_limit(source: impl Read, name: &str) -> Result<Vec<u8>, String> {
    let mut bytes = Vec::new();
    match source.take(LARGEST_FILE + 1).read_to_end(&mut bytes) {
        Err(error) => Err(format!("cannot read {name}: {error}")),
        Ok(size) if size as u64 > LARGEST_FILE => {
            Err(format!("{name} has more than {LARGEST_FILE} bytes, which is the limit"))
        }
        Ok(_) => Ok(bytes),
    }
}

/// Opens a regular file for comparison. Devices and pipes lose nothing by a write, and opening a pipe may block.
fn handle(path: &Path) -> Option<Handle> {
    path.is_file().then(|| Handle::from_path(path).ok()).flatten()
}

/// Whether the command has read this file, under any of its names or as standard input.
pub(super) fn is_input(path: &Path) -> bool {
    let open = |input: &PathBuf| if input.as_os_str() == STDIN { Handle::stdin().ok() } else { handle(input) };
    handle(path).is_some_and(|file| INPUTS.with_borrow(|inputs| inputs.keys().filter_map(open).any(|it| it == file)))
}

/// Whether standard output or standard error is redirected to this file.
pub(super) fn is_printed_to(path: &Path) -> bool {
    handle(path).is_some_and(|file| [Handle::stdout(), Handle::stderr()].into_iter().flatten().any(|it| it == file))
}
