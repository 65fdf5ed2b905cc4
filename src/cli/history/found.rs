//! Discovery of history files among the output of tests and runs.

use std::fs::{self, File};
use std::io::Read;
use std::path::{Path, PathBuf};

use partita_import::begins_as_events;
use partita_kernel::Arrange;

use super::CommandError;

/// The history's file name in the output folder of a run or a Jepsen test, and the files that identify such a folder.
/// Only one file is taken, because Jepsen writes the history twice, and again per object and in its log.
const LEFT_BEHIND: [(&str, &[&str]); 3] = [
    ("history.jsonl", &["manifest.json"]),
    ("history.edn", &["results.edn", "jepsen.log", "test.jepsen", "test.fressian", "history.txt"]),
    ("history.txt", &["results.edn", "jepsen.log", "test.jepsen", "test.fressian"]),
];

/// The number of bytes to read to find a file's first event.
const BEGINNING: u64 = 64 << 10;

/// Returns the history files below a folder, or the path itself if it is a file.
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
            // Links to folders are not followed. They may form a cycle, as `latest` does in Jepsen's store.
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
        // Most JSON files are not histories, so check the content.
        Some("json") => {
            let mut beginning = Vec::new();
            let read = File::open(path).and_then(|file| file.take(BEGINNING).read_to_end(&mut beginning));
            read.is_ok() && begins_as_events(&beginning)
        }
        _ => false,
    }
}

/// Returns the history file if this is the output folder of a run or a Jepsen test.
fn left_in(folder: &Path) -> Option<PathBuf> {
    let is_left = |(history, signs): &&(&str, &[&str])| {
        folder.join(history).is_file() && signs.iter().any(|sign| folder.join(sign).exists())
    };
    LEFT_BEHIND.iter().find(is_left).map(|(history, _)| folder.join(history))
}

/// Given another output file of a test or run, returns its history file from the same folder or a parent folder.
pub(super) fn beside(path: &Path) -> Option<PathBuf> {
    const LEVELS: usize = 3;
    path.ancestors().skip(1).take(LEVELS).find_map(left_in).filter(|history| history != path)
}
