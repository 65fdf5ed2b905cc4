//! Copies a data folder into memory and back, so that the result of a `setup` can serve many runs.

use std::ffi::OsStr;
use std::fs::{self, Permissions};
use std::io;
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::os::unix::fs::{MetadataExt, PermissionsExt, symlink};
use std::path::{Path, PathBuf};

use crate::calls::metadata::FileIdentities;
use crate::protocol::{Bytes, PackedContent, PackedFile};
use crate::sys::abi::TimeValue;

/// Packs all folders, files and links. It leaves out sockets and FIFOs.
pub fn pack(root: &Path, identities: &FileIdentities) -> io::Result<Vec<PackedFile>> {
    let mut files = Vec::new();
    let mut unvisited = vec![PathBuf::new()];
    while let Some(path) = unvisited.pop() {
        let place = root.join(&path);
        let metadata = place.symlink_metadata()?;
        let content = if metadata.is_dir() {
            for entry in fs::read_dir(&place)? {
                unvisited.push(path.join(entry?.file_name()));
            }
            PackedContent::Folder
        } else if metadata.is_symlink() {
            PackedContent::Link(bytes_of(fs::read_link(&place)?))
        } else if metadata.is_file() {
            PackedContent::File(fs::read(&place)?.into())
        } else {
            continue;
        };

        let TimeValue { seconds, fraction } = identities.modified([metadata.dev(), metadata.ino()]);
        files.push(PackedFile {
            path: bytes_of(path),
            mode: metadata.mode(),
            modified: [seconds, fraction],
            content,
        });
    }
    Ok(files)
}

fn bytes_of(path: PathBuf) -> Bytes {
    path.into_os_string().into_vec().into()
}

pub fn unpack(root: &Path, files: &[PackedFile], identities: &mut FileIdentities) -> io::Result<()> {
    for file in files {
        let place = root.join(OsStr::from_bytes(&file.path));
        match &file.content {
            PackedContent::Folder => fs::create_dir_all(&place)?,
            PackedContent::File(bytes) => fs::write(&place, bytes)?,
            PackedContent::Link(target) => symlink(OsStr::from_bytes(target), &place)?,
        }

        let metadata = place.symlink_metadata()?;
        if !metadata.is_symlink() {
            fs::set_permissions(&place, Permissions::from_mode(file.mode))?;
        }
        let [seconds, fraction] = file.modified;
        identities.set_times([metadata.dev(), metadata.ino()], TimeValue { seconds, fraction });
    }
    Ok(())
}
