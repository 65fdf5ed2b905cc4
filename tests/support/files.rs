//! The files of the repository. A relative path starts at its top level.

use std::fs;
use std::path::{Path, PathBuf};

use super::program::slashed;

pub fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// Returns a path for a test's own files. Each profile has its own folder, because CI tests two of them at once.
pub fn scratch(name: impl AsRef<Path>) -> PathBuf {
    let profile = if cfg!(debug_assertions) { "debug" } else { "optimised" };
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(profile);
    fs::create_dir_all(&folder).expect("a folder for the tests");
    folder.join(name)
}

pub fn text_of(path: impl AsRef<Path>) -> String {
    let path = root().join(path);
    fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// Returns the files below a folder in sorted order, without build products and hidden folders other than those of CI.
pub fn files_below(folder: impl AsRef<Path>) -> Vec<PathBuf> {
    let folder = root().join(folder);
    let mut files = Vec::new();

    for entry in fs::read_dir(&folder).unwrap_or_else(|error| panic!("{}: {error}", folder.display())) {
        let entry = entry.expect("an entry");
        let name = entry.file_name().to_string_lossy().into_owned();
        let is_hidden = name.starts_with('.') && name != ".ci" && name != ".github";

        if !entry.file_type().expect("a file type").is_dir() {
            files.push(entry.path());
        } else if !is_hidden && name != "target" && name != "node_modules" {
            files.extend(files_below(entry.path()));
        }
    }

    files.sort();
    files
}

pub fn files_with_extension(folder: impl AsRef<Path>, extension: &str) -> Vec<PathBuf> {
    let mut files = files_below(folder);
    files.retain(|file| file.extension().is_some_and(|found| found == extension));
    files
}

/// Returns the path from a folder to a file below it, with slashes on every platform.
pub fn relative_name(file: &Path, folder: impl AsRef<Path>) -> String {
    let relative = file.strip_prefix(root().join(folder)).expect("a file below the folder");
    slashed(relative.to_str().expect("UTF-8"))
}
