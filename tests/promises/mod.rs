//! What users have stored, typed and written since the first release works with this one. `promises/make.sh` made what is stored.
//!
//! A stored run keeps its *outcome*: its verdict and its class. Its digest holds only within its own revision of the simulation.

mod assumptions;
mod commands;
mod facade;
mod hunts_and_courses;
mod lost_failures;
mod old_defaults;
mod repairs_and_walks;
mod reviews;
mod stored;

use std::fs;
use std::path::{Path, PathBuf};

use serde_json::Value;

use crate::support::{self, Folder, files_below, relative_name};

/// The folder of the files that each release stored, and the lists of the commands that wrote them.
const RELEASES: [(&str, &[&str]); 4] = [
    ("stored", &["commands.txt"]),
    ("stored-2db0a8a", &["commands.txt", "commands-2db0a8a.txt"]),
    ("stored-a3aadc6a", &["commands.txt", "commands-2db0a8a.txt", "commands-a3aadc6a.txt"]),
    ("stored-cc420d80", &["commands.txt", "commands-2db0a8a.txt", "commands-a3aadc6a.txt", "commands-cc420d80.txt"]),
];

/// The same for later releases, which stored only their new kinds of file.
const ADDITIONS: [(&str, &[&str]); 5] = [
    ("stored-9940b998", &["commands-9940b998.txt"]),
    ("stored-2f9b3a3a", &["commands-2f9b3a3a.txt"]),
    ("stored-375d3784", &["commands-375d3784.txt"]),
    ("stored-2135aeab", &["commands-2135aeab.txt"]),
    ("stored-a1b3284a", &["commands-a1b3284a.txt"]),
];

/// Where the promises are.
fn promises(name: &str) -> PathBuf {
    support::root().join("tests/promises").join(name)
}

/// Returns the verdict and the class of a result, as `holds` or `refuted/safety`.
fn outcome_of(result: &Value) -> String {
    let verdict = result["verdict"].as_str().expect("a verdict");
    result["class"].as_str().map_or_else(|| verdict.to_owned(), |class| format!("{verdict}/{class}"))
}

/// Runs a scenario, whatever its verdict, and returns its outcome.
fn outcome(folder: &Folder, scenario: &str) -> String {
    let output = folder.command(&format!("run {scenario} --no-why --format json")).output().expect("the binary runs");
    let document = serde_json::from_slice(&output.stdout)
        .unwrap_or_else(|error| panic!("{scenario}: {error}\n{}", String::from_utf8_lossy(&output.stderr)));
    outcome_of(&document)
}

/// The outcome that a folder of results says its run had.
fn stored_outcome(folder: &Folder, results: &str) -> String {
    outcome_of(&folder.json(&format!("{results}/manifest.json"))["result"])
}

/// Returns the names of the files below a folder, relative to it.
fn files(folder: &Path) -> Vec<String> {
    files_below(folder).iter().map(|file| relative_name(file, folder)).collect()
}

/// A folder for a test, with a copy of one of the promises' folders.
fn copy(test: &str, of: &str) -> Folder {
    let folder = Folder::new(&format!("promises-{test}"));
    for name in files(&promises(of)) {
        folder.write(&name, fs::read(promises(of).join(&name)).expect("a file"));
    }
    folder
}

/// Takes the upgrade step that gives a hand-written scenario the defaults of the releases before 0.7.0.
fn with_old_defaults(scenario: &str) -> String {
    scenario.replacen('{', r#"{ "revision": 11,"#, 1)
}

/// Takes that step in some files of a folder.
fn keep_old_defaults(folder: &Folder, names: &[&str]) {
    for name in names {
        folder.write(name, with_old_defaults(&folder.read(name)));
    }
}

/// Gives a hand-written scenario of a folder the defaults of 0.7.0.
fn keep_assumptions(folder: &Folder, name: &str) {
    folder.write(name, folder.read(name).replacen('{', r#"{ "revision": 22,"#, 1));
}

/// For each release, a folder with a copy of the files that it stored.
fn copies(test: &str) -> impl Iterator<Item = Folder> {
    RELEASES.into_iter().map(move |(stored, _)| copy(&format!("{test}-{stored}"), stored))
}
