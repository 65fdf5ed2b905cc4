//! Writing and removing single files.

use std::fs::{self, File};
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};

use crate::property::{self, write_buffered, write_whole_with};

use super::output::CommandError;

/// The longest chain of symbolic links that is followed, as on Linux.
const MOST_LINKS: usize = 40;

/// Whether a path is a device or a pipe, which is written in place.
pub(super) fn is_stream(path: &Path) -> bool {
    path.metadata().is_ok_and(|metadata| !metadata.is_file() && !metadata.is_dir())
}

/// Returns the file that a write to this path creates or replaces, the same for all spellings of the path. Its folder has to exist.
pub(super) fn target(path: &Path) -> io::Result<PathBuf> {
    let mut path = Path::new(".").join(path);
    for _ in 0..MOST_LINKS {
        let names_folder = path.is_dir() || path.to_string_lossy().ends_with(std::path::is_separator);
        let (Some(folder), Some(name), false) = (path.parent(), path.file_name(), names_folder) else {
            return Err(ErrorKind::IsADirectory.into());
        };
        match path.symlink_metadata() {
            Ok(metadata) if metadata.is_symlink() => path = folder.join(path.read_link()?),
            Err(error) if error.kind() != ErrorKind::NotFound => return Err(error),
            _ => return Ok(folder.canonicalize()?.join(name)),
        }
    }
    Err(io::Error::other("too many symbolic links"))
}

/// Checks that a regular file can be written, and returns its [`target`].
pub(super) fn probe(path: &Path) -> Result<PathBuf, CommandError> {
    let probed = target(path).and_then(|target| property::probe(&target).map(|()| target));
    probed.map_err(|error| CommandError::io("write", path, &error))
}

/// Writes a file, whole or not at all. A symbolic link stays, and its target is replaced.
pub(super) fn write(path: &Path, bytes: &[u8]) -> Result<(), CommandError> {
    write_with(path, |out| out.write_all(bytes))
}

/// As [`write()`], with the content that `write` produces piece by piece.
pub(super) fn write_with(
    path: &Path,
    write: impl FnOnce(&mut dyn Write) -> io::Result<()>,
) -> Result<(), CommandError> {
    let written = if is_stream(path) {
        File::create(path).and_then(|file| write_buffered(&file, write))
    } else {
        target(path).and_then(|target| write_whole_with(&target, write))
    };
    match written {
        // `--trace jsonl=/dev/stdout | head` is a closed pipe like any other.
        Err(error) if error.kind() != ErrorKind::BrokenPipe => Err(CommandError::io("write", path, &error)),
        _ => Ok(()),
    }
}

/// Creates a folder, and the folders above it.
pub(super) fn create_folder(folder: &Path) -> Result<(), CommandError> {
    fs::create_dir_all(folder).map_err(|error| CommandError::io("make the folder", folder, &error))
}

/// Creates the folder of a file.
pub(super) fn create_parent(path: &Path) -> Result<(), CommandError> {
    path.parent().map_or(Ok(()), create_folder)
}

/// Removes a file, if it exists.
pub(super) fn remove(path: &Path) -> Result<(), CommandError> {
    match fs::remove_file(path) {
        Err(error) if error.kind() != ErrorKind::NotFound => Err(CommandError::io("remove", path, &error)),
        _ => Ok(()),
    }
}
