//! Stale files of earlier commands in a results folder. The next command does not overwrite all of them, and the rest would look
//! like its own output.

use std::fs;
use std::io;
use std::path::Path;

use serde_json::Value;

use super::files;
use super::output::CommandError;

/// What runs and sweeps write, the manifest first: without it, the rest cannot pass for a whole result.
const FILES: [&str; 11] = [
    "manifest.json",
    "trace.bin",
    "history.jsonl",
    "history.edn",
    "results.csv",
    "figures.csv",
    "series.csv",
    "requests.csv",
    "latencies.hlog",
    "timing.json",
    files::RESOLVED,
];

/// The folder with the histories of an application's data checks.
pub(super) const OBJECTS: &str = "objects";

/// The folders within a results folder, each with a test for the names of the files that Partita writes there.
const FOLDERS: [(&str, IsOurs); 3] = [(files::GRID, is_of_point), ("shrunk", is_of_point), (OBJECTS, is_history)];

type IsOurs = fn(&str) -> bool;

fn is_of_point(name: &str) -> bool {
    name.starts_with("point-")
}

fn is_history(name: &str) -> bool {
    name.contains('@') && [".jsonl", ".edn"].iter().any(|ending| name.ends_with(ending))
}

/// Takes away what a run, or a sweep whose rows are gone, has written into a folder. Without its manifest the folder stays as it is.
pub(super) fn clear(folder: &Path) -> Result<(), CommandError> {
    if !document(&folder.join(FILES[0]))["result"].is_object() {
        return Ok(());
    }
    for file in FILES {
        remove(&folder.join(file))?;
    }
    for (inner, is_ours) in FOLDERS.map(|(inner, is_ours)| (folder.join(inner), is_ours)) {
        for entry in fs::read_dir(&inner).into_iter().flatten().flatten() {
            if is_ours(&entry.file_name().to_string_lossy()) {
                remove(&entry.path())?;
            }
        }
        // It stays if other files are there.
        let _ = fs::remove_dir(&inner);
    }
    Ok(())
}

/// Takes away the failures that an earlier exploration has written into a folder, and its document.
pub(super) fn clear_exploration(folder: &Path) -> Result<(), CommandError> {
    let path = folder.join("exploration.json");
    let before = document(&path);
    remove(&path)?;
    for failure in before["failures"].as_array().into_iter().flatten() {
        // Earlier versions quoted the path for a shell. Only its end matters, since the folder may have been renamed.
        let file = failure["file"].as_str().map(|file| file.trim_matches('\'')).map(Path::new);
        if let Some(name) = file.and_then(Path::file_name) {
            remove(&folder.join(name))?;
        }
    }
    Ok(())
}

/// A document of ours; null if there is none.
fn document(path: &Path) -> Value {
    fs::read(path).ok().and_then(|bytes| serde_json::from_slice(&bytes).ok()).unwrap_or_default()
}

/// Takes a file away, if there is one.
pub(super) fn remove(path: &Path) -> Result<(), CommandError> {
    match fs::remove_file(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(CommandError::io("remove", path, &error)),
        _ => Ok(()),
    }
}
