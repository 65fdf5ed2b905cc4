//! Discovery of the scenario files in folders.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use partita_kernel::Arrange;

use super::inputs::is_printed_to;
use super::layout::{self, RESOLVED};
use super::output::{CommandError, Output};
use super::protection::is_scenario;

/// Replaces each folder among the arguments by the scenario files in it, sorted by path. A folder of results also stands for its
/// own scenario. Other arguments stay. Duplicates are removed.
pub(super) fn scenarios(arguments: &[String], output: &mut Output<'_>) -> Result<Vec<String>, CommandError> {
    let mut names = Vec::new();
    for argument in arguments {
        let path = Path::new(argument);
        if !path.is_dir() {
            names.push(argument.clone());
            continue;
        }
        let mut files = Vec::new();
        let results = results_in(path);
        collect(path, &results, &mut files, output)?;
        if results.contains(&path.join(RESOLVED)) {
            names.push(argument.clone());
        } else if files.is_empty() && !results.is_empty() {
            let says =
                format!("error: the folder {argument} holds results, and no scenario to run; name its files instead");
            return Err(CommandError::usage(says));
        } else if files.is_empty() {
            return Err(CommandError::usage(format!("error: the folder {argument} has no scenario files (*.json)")));
        }
        files.arrange();
        names.extend(files.iter().map(|file| file.display().to_string()));
    }
    let mut seen = BTreeSet::new();
    names.retain(|name| seen.insert(identity(Path::new(name))));
    Ok(names)
}

/// Returns the same path for all spellings of a name. A link to a file stays distinct, since its schedules may be other files.
fn identity(path: &Path) -> PathBuf {
    let folder = path.parent().filter(|_| path.exists()).and_then(|it| Path::new(".").join(it).canonicalize().ok());
    folder.zip(path.file_name()).map_or_else(|| path.to_owned(), |(folder, name)| folder.join(name))
}

/// Returns the files that `--out` of any command has written into a folder.
fn results_in(folder: &Path) -> BTreeSet<PathBuf> {
    layout::all_results(folder).iter().map(|name| folder.join(name)).collect()
}

/// Adds the JSON files below a folder, except for hidden files, schemas and results, and prints a note for whatever else it skips.
/// `results` are those of this folder and the enclosing ones. Links to folders are not followed, since they may form a cycle.
fn collect(
    folder: &Path,
    results: &BTreeSet<PathBuf>,
    files: &mut Vec<PathBuf>,
    output: &mut Output<'_>,
) -> Result<(), CommandError> {
    let failed = |error| CommandError::io("read", folder, &error);
    for entry in fs::read_dir(folder).map_err(failed)? {
        let entry = entry.map_err(failed)?;
        let (path, name) = (entry.path(), entry.file_name().to_string_lossy().to_lowercase());
        let mut skip = |what: &str| output.hint(&format!("note: skipping {}, which is {what}", path.display()));
        let is_hidden = name.starts_with('.');
        if path.is_dir() {
            if is_hidden {
                continue;
            }
            if entry.file_type().map_err(failed)?.is_symlink() {
                skip("a link to a folder");
                continue;
            }
            let own = results_in(&path);
            if !own.is_empty() {
                output.hint(&format!("note: skipping the results in {}", path.display()));
            }
            collect(&path, &(results | &own), files, output)?;
        } else if !name.ends_with(".json") || results.contains(&path) {
        } else if is_hidden || name.ends_with(".schema.json") {
            if is_scenario(&path) {
                skip(if is_hidden { "hidden" } else { "named like a schema" });
            }
        } else if is_printed_to(&path) {
            skip("the output of this command");
        } else if !results.is_empty() && !is_scenario(&path) {
            // Traces and reports are often kept with the results.
            skip("not a scenario");
        } else {
            files.push(path);
        }
    }
    Ok(())
}
