//! Stale files of earlier commands in a results folder. The next command does not overwrite all of them, and the rest would look
//! like its own output.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use serde_json::Value;

use super::files;
use super::output::CommandError;
use super::overwrite;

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

/// The document of an exploration.
pub(super) const EXPLORATION: &str = "exploration.json";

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

/// Returns the files in a folder that a run or a sweep would replace or remove, the manifest first.
pub(super) fn results(folder: &Path) -> Vec<PathBuf> {
    let inner = FOLDERS.into_iter().flat_map(|(inner, is_ours)| named(&folder.join(inner), is_ours));
    FILES
        .into_iter()
        .map(|file| folder.join(file))
        .filter(|path| path.symlink_metadata().is_ok())
        .chain(inner)
        .collect()
}

fn named(folder: &Path, is_ours: IsOurs) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    entries.filter(|entry| is_ours(&entry.file_name().to_string_lossy())).map(|entry| entry.path()).collect()
}

fn has_manifest(folder: &Path) -> bool {
    document(&folder.join(FILES[0]))["result"].is_object()
}

/// Checks that the results of a run or a sweep destroy none of the user's files. The stored scenario of the folder may be an input
/// if the command `keeps_scenario`, that is, runs it unchanged and leaves the file alone.
pub(super) fn check(folder: &Path, has_sweep: bool, keeps_scenario: bool) -> Result<(), CommandError> {
    let (mut replaced, has_results) = (results(folder), has_sweep || has_manifest(folder));
    replaced.retain(|file| !(has_results && keeps_scenario && *file == folder.join(files::RESOLVED)));
    overwrite::check_folder(folder, &replaced, has_results)
}

/// Removes the results of a run, or of a sweep whose rows are gone, except for the inputs of this command. A folder without a
/// manifest stays as it is.
pub(super) fn clear(folder: &Path) -> Result<(), CommandError> {
    if !has_manifest(folder) {
        return Ok(());
    }
    results(folder).iter().filter(|file| !overwrite::is_input(file)).try_for_each(|file| remove(file))?;
    for (inner, _) in FOLDERS {
        // It stays if other files are there.
        let _ = fs::remove_dir(folder.join(inner));
    }
    Ok(())
}

/// Checks that the results of an exploration destroy none of the user's files. Failures are named `CHECK-CLASS.json`.
pub(super) fn check_exploration(folder: &Path) -> Result<(), CommandError> {
    let is_ours = |name: &str| {
        let classes = ["crash", "safety", "liveness", "availability", "latency", "inconclusive"];
        name == EXPLORATION || classes.iter().any(|class| name.ends_with(&format!("-{class}.json")))
    };
    overwrite::check_folder(
        folder,
        &named(folder, is_ours),
        document(&folder.join(EXPLORATION))["failures"].is_array(),
    )
}

/// Takes away the failures that an earlier exploration has written into a folder, and its document.
pub(super) fn clear_exploration(folder: &Path) -> Result<(), CommandError> {
    let path = folder.join(EXPLORATION);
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
