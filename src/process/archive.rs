//! A data folder as a tar archive.

use std::ffi::OsStr;
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

use partita_tracer::protocol::{Command, PackedContent, PackedFile, Response};
use tar::{Builder, EntryType, Header};

use crate::machine::Machine;

impl Machine {
    /// Returns the data folder under the name of the machine, unless it is empty or the tracer has failed.
    pub(crate) fn archive_data_folder(&self) -> Option<Vec<u8>> {
        let Ok(Response::Packed(files)) = self.tell_tracer(&Command::Pack { machine: self.replica.node.0 }) else {
            return None;
        };

        // The first entry is the folder itself.
        (files.len() > 1).then(|| archive(&self.replica.name, &files).expect("memory takes any entry"))
    }
}

fn archive(name: &str, files: &[PackedFile]) -> io::Result<Vec<u8>> {
    let mut builder = Builder::new(Vec::new());
    for file in files {
        let path = Path::new(name).join(OsStr::from_bytes(&file.path));
        let (kind, bytes): (_, &[u8]) = match &file.content {
            PackedContent::Folder => (EntryType::Directory, &[]),
            PackedContent::File(bytes) => (EntryType::Regular, bytes),
            PackedContent::Link(_) => (EntryType::Symlink, &[]),
        };

        let mut header = Header::new_gnu();
        header.set_entry_type(kind);
        header.set_mode(file.mode & 0o777);
        header.set_uid(0);
        header.set_gid(0);
        header.set_mtime(file.modified[0].try_into().unwrap_or(0));
        header.set_size(bytes.len() as u64);

        match &file.content {
            PackedContent::Link(target) => builder.append_link(&mut header, path, OsStr::from_bytes(target))?,
            PackedContent::Folder | PackedContent::File(_) => builder.append_data(&mut header, path, bytes)?,
        }
    }
    builder.into_inner()
}
