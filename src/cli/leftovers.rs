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

/// The folders in which a sweep has files of its points.
const FOLDERS: [&str; 2] = [files::GRID, "shrunk"];

/// Takes away what a run, or a sweep whose rows are gone, has written into a folder. Without its manifest the folder stays as it is.
pub(super) fn clear(folder: &Path) -> Result<(), CommandError> {
    if !document(&folder.join(FILES[0]))["result"].is_object() {
        return Ok(());
    }
    for file in FILES {
        remove(&folder.join(file))?;
    }
    for inner in FOLDERS.map(|inner| folder.join(inner)) {
        for entry in fs::read_dir(&inner).into_iter().flatten().flatten() {
            if entry.file_name().to_string_lossy().starts_with("point-") {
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
        // The file's name is a shell's word; of the path only the end matters, since the folder may have another name by now.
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
