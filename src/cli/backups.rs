//! Backups of the scenarios that a user has written or edited.
//!
//! Scripts reuse their paths, so a command replaces such a file instead of refusing it. It first copies the file to `NAME.bak`. The
//! extension keeps the copy out of `DIR/*.json` and out of the names of results.

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use serde_json::Value;

use partita_explore::origin::Origin;
use partita_scenario::Document;

use super::inputs::LARGEST_FILE;
use super::output::{CommandError, Output};
use super::writing;

/// Parses a scenario file without its bases; `None` if it is no valid JSON.
pub(super) fn parsed(path: &Path) -> Option<Document> {
    if !path.metadata().is_ok_and(|it| it.is_file() && it.len() <= LARGEST_FILE) {
        return None;
    }
    Document::parse(path.display().to_string(), &fs::read(path).ok()?).ok()
}

/// Whether a file is a failure that a search has written, with or without later edits.
pub(super) fn is_failure(path: &Path) -> bool {
    parsed(path).is_some_and(|file| Origin::stated_in(&file).is_some())
}

/// Whether a file is a failure that a search has written, and nobody has edited.
pub(super) fn is_untouched_failure(path: &Path) -> bool {
    parsed(path).is_some_and(|file| Origin::is_untouched(&file))
}

/// Writes the scenario of a failure, and keeps any work of the user that it replaces.
pub(super) fn write_failure(path: &Path, failure: &Value, output: &mut Output<'_>) -> Result<(), CommandError> {
    write_scenario(path, format!("{failure:#}\n").as_bytes(), output)
}

/// Writes a scenario file, and keeps any work of the user that it replaces.
pub(super) fn write_scenario(path: &Path, bytes: &[u8], output: &mut Output<'_>) -> Result<(), CommandError> {
    if !has_content(path, bytes) && !is_untouched_failure(path) {
        back_up(path, output)?;
    }
    writing::write(path, bytes)
}

pub(super) fn has_content(path: &Path, bytes: &[u8]) -> bool {
    let has_length = path.metadata().is_ok_and(|it| it.is_file() && it.len() == bytes.len() as u64);
    has_length && fs::read(path).is_ok_and(|found| found == bytes)
}

/// Tells the user that an edited failure stays, although the new results lack it.
pub(super) fn note_left_in_place(path: &Path, output: &mut Output<'_>) {
    output.hint(&format!("note: {} may be your work, so it stays; it is not among the new results", path.display()));
}

/// Copies a file to a free name beside it, and says so. Missing and empty files need no copy, and neither do devices.
pub(super) fn back_up(path: &Path, output: &mut Output<'_>) -> Result<(), CommandError> {
    if !path.metadata().is_ok_and(|it| it.is_file() && it.len() > 0) {
        return Ok(());
    }

    let backup = copy_to_free_name(path).map_err(|error| CommandError::io("keep a copy of", path, &error))?;
    output.hint(&format!(
        "note: the earlier {} may be your work, so it is kept as {}",
        path.display(),
        backup.display()
    ));
    Ok(())
}

fn copy_to_free_name(path: &Path) -> io::Result<PathBuf> {
    let mut original = File::open(path)?;
    let (name, mut backup) = create_beside(path)?;

    // Not every file system has permissions.
    let _ = original.metadata().and_then(|it| backup.set_permissions(it.permissions()));
    if let Err(error) = io::copy(&mut original, &mut backup).and_then(|_| backup.sync_data()) {
        let _ = fs::remove_file(&name);
        return Err(error);
    }
    Ok(name)
}

/// Creates the first of `NAME.bak`, `NAME.2.bak` and so on that does not exist.
fn create_beside(path: &Path) -> io::Result<(PathBuf, File)> {
    let mut number = 1_u64;
    loop {
        let mut name = path.as_os_str().to_owned();
        name.push(if number == 1 { ".bak".to_owned() } else { format!(".{number}.bak") });

        match File::create_new(&name) {
            Err(error) if error.kind() == ErrorKind::AlreadyExists => number += 1,
            created => return Ok((name.into(), created?)),
        }
    }
}
