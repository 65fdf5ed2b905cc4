//! Discovery of the scenario files in folders.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use crate::kernel::Arrange;

use super::output::{CommandError, Output};

/// Replaces each folder among the arguments by the scenario files in it, sorted by path. Other arguments stay, and so does a folder
/// of results, which stands for its own scenario. Duplicates are removed.
pub(super) fn scenarios(arguments: &[String], output: &mut Output<'_>) -> Result<Vec<String>, CommandError> {
    let mut names = Vec::new();
    for argument in arguments {
        let path = Path::new(argument);
        if !path.is_dir() || holds_results(path) {
            names.push(argument.clone());
            continue;
        }
        let mut files = Vec::new();
        collect(path, &mut files, output)?;
        if files.is_empty() {
            return Err(CommandError::usage(format!("error: the folder {argument} has no scenario files (*.json)")));
        }
        files.arrange();
        names.extend(files.iter().map(|file| file.display().to_string()));
    }
    let mut seen = BTreeSet::new();
    names.retain(|name| seen.insert(name.clone()));
    Ok(names)
}

/// Whether `--out` of a run or a sweep has written this folder.
fn holds_results(folder: &Path) -> bool {
    ["manifest.json", "results.csv"].iter().all(|file| folder.join(file).is_file())
}

/// Adds the JSON files below a folder, except for hidden files, schemas and results. Links to folders are not followed, since they
/// may form a cycle.
fn collect(folder: &Path, files: &mut Vec<PathBuf>, output: &mut Output<'_>) -> Result<(), CommandError> {
    let failed = |error| CommandError::io("read", folder, &error);
    for entry in fs::read_dir(folder).map_err(failed)? {
        let entry = entry.map_err(failed)?;
        let (path, name) = (entry.path(), entry.file_name().to_string_lossy().to_lowercase());
        if name.starts_with('.') {
            continue;
        }
        if !entry.file_type().map_err(failed)?.is_dir() {
            files.extend((name.ends_with(".json") && !name.ends_with(".schema.json")).then_some(path));
        } else if holds_results(&path) {
            output.hint(&format!("note: skipping {}, which holds results", path.display()));
        } else {
            collect(&path, files, output)?;
        }
    }
    Ok(())
}
