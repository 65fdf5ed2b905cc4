//! Discovery of history files among the output of tests and runs.

use std::fs::{self, File};
use std::io::Read;
use std::path::{Path, PathBuf};

use crate::import::begins_as_events;
use crate::kernel::Arrange;

use super::CommandError;

/// What a folder is known by that a run or a test of Jepsen left, and what its history is called. Jepsen writes it
/// twice, and once more for each object and in its log.
const LEFT_BEHIND: [(&str, &[&str]); 3] = [
    ("history.jsonl", &["manifest.json"]),
    ("history.edn", &["results.edn", "jepsen.log", "test.jepsen", "test.fressian", "history.txt"]),
    ("history.txt", &["results.edn", "jepsen.log", "test.jepsen", "test.fressian"]),
];

/// Enough of a file to hold its first event.
const BEGINNING: u64 = 64 << 10;

/// The histories of a folder and the folders in it, or the file itself.
pub(super) fn histories(path: &Path) -> Result<Vec<PathBuf>, CommandError> {
    if !path.is_dir() {
        return Ok(vec![path.to_owned()]);
    }
    let (mut files, mut folders) = (Vec::new(), vec![path.to_owned()]);
    while let Some(folder) = folders.pop() {
        if let Some(history) = left_in(&folder) {
            files.push(history);
            continue;
        }
        let failed = |error| CommandError::io("read", &folder, &error);
        for entry in fs::read_dir(&folder).map_err(failed)? {
            let entry = entry.map_err(failed)?;
            let (path, kind) = (entry.path(), entry.file_type().map_err(failed)?);
            // A link to a folder may lead round in a circle, as `latest` does in a store of Jepsen.
            if kind.is_dir() {
                folders.push(path);
            } else if is_history(&path) && path.is_file() {
                files.push(path);
            }
        }
    }
    files.arrange();
    match files.is_empty() {
        true => {
            let endings = "no file that ends in .edn, .jsonl, .log or .txt, and no .json file with Jepsen events";
            Err(CommandError::usage(format!("error: the folder {} has {endings}", path.display())))
        }
        false => Ok(files),
    }
}

fn is_history(path: &Path) -> bool {
    match path.extension().and_then(|ending| ending.to_str()) {
        Some("edn" | "jsonl" | "log" | "txt") => true,
        // Most files in JSON are something else.
        Some("json") => {
            let mut beginning = Vec::new();
            let read = File::open(path).and_then(|file| file.take(BEGINNING).read_to_end(&mut beginning));
            read.is_ok() && begins_as_events(&beginning)
        }
        _ => false,
    }
}

/// The history in a folder that a run or a test left.
fn left_in(folder: &Path) -> Option<PathBuf> {
    let is_left = |(history, signs): &&(&str, &[&str])| {
        folder.join(history).is_file() && signs.iter().any(|sign| folder.join(sign).exists())
    };
    LEFT_BEHIND.iter().find(is_left).map(|(history, _)| folder.join(history))
}

/// The history of the test or run that left this file, which is something else: it is in the same folder, or in one
/// of those above.
pub(super) fn beside(path: &Path) -> Option<PathBuf> {
    const LEVELS: usize = 3;
    path.ancestors().skip(1).take(LEVELS).find_map(left_in).filter(|history| history != path)
}
