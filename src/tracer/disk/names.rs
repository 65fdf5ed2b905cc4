//! The changes of names and modes, and the way back from each. All paths are relative to the data folder.

use std::collections::BTreeMap;
use std::fs::{self, File, Permissions};
use std::io;
use std::os::unix::fs::{MetadataExt, PermissionsExt, symlink};
use std::path::{Path, PathBuf};

use nix::fcntl::{AT_FDCWD, AtFlags, RenameFlags, renameat2};
use nix::unistd::linkat;

use super::Inode;
use super::content::Content;
use crate::sys::path_of;

/// The file, folder or symbolic link behind a name that has gone.
#[derive(Debug)]
pub enum Entry {
    File { inode: Inode, mode: u32, was_last_name: bool },
    Folder { mode: u32 },
    Link { target: PathBuf },
}

#[derive(Debug)]
pub enum NameChange {
    Created(PathBuf),
    Removed(PathBuf, Entry),
    Renamed { from: PathBuf, to: PathBuf, replaced: Option<Entry> },
    Exchanged(PathBuf, PathBuf),
    ModeChanged { path: PathBuf, old_mode: u32 },
}

impl NameChange {
    const fn removed_entry(&self) -> Option<&Entry> {
        match self {
            Self::Removed(_, entry) => Some(entry),
            Self::Renamed { replaced, .. } => replaced.as_ref(),
            Self::Created(_) | Self::Exchanged(..) | Self::ModeChanged { .. } => None,
        }
    }

    /// Returns the file that has lost a name, and whether that was its last.
    pub const fn removed_file(&self) -> Option<(Inode, bool)> {
        match self.removed_entry() {
            Some(&Entry::File { inode, was_last_name, .. }) => Some((inode, was_last_name)),
            _ => None,
        }
    }

    /// Returns a phrase such as `the rename of log.tmp to log`.
    pub fn description(&self) -> String {
        match self {
            Self::Created(path) => format!("the creation of {}", path.display()),
            Self::Removed(path, _) => format!("the removal of {}", path.display()),
            Self::Renamed { from, to, .. } => format!("the rename of {} to {}", from.display(), to.display()),
            Self::Exchanged(first, second) => format!("the exchange of {} and {}", first.display(), second.display()),
            Self::ModeChanged { path, .. } => format!("the new mode of {}", path.display()),
        }
    }
}

/// Undoes changes of names, from the last to the first. So each finds the folder as it has left it.
pub struct Rollback<'a> {
    pub folder: &'a Path,
    /// The files that get a further name back. One that has no name yet is `None`.
    pub linked: BTreeMap<Inode, Option<File>>,
    /// The files that have lost all their names.
    pub removed: BTreeMap<Inode, Content>,
    /// The old and the new inode of each file that has been created again.
    pub restored: Vec<(Inode, Inode)>,
}

impl Rollback<'_> {
    pub fn undo(&mut self, change: &NameChange) -> io::Result<()> {
        let folder = self.folder;
        match change {
            // Only sockets can be left in a folder.
            NameChange::Created(path) if folder.join(path).symlink_metadata()?.is_dir() => {
                fs::remove_dir_all(folder.join(path))
            }
            NameChange::Created(path) => fs::remove_file(folder.join(path)),
            NameChange::Removed(path, entry) => self.restore(&folder.join(path), entry),
            NameChange::Renamed { from, to, replaced } => {
                remove_socket(&folder.join(from));
                fs::rename(folder.join(to), folder.join(from))?;
                replaced.iter().try_for_each(|entry| self.restore(&folder.join(to), entry))
            }
            NameChange::Exchanged(first, second) => {
                let [first, second] = [folder.join(first), folder.join(second)];
                Ok(renameat2(AT_FDCWD, &first, AT_FDCWD, &second, RenameFlags::RENAME_EXCHANGE)?)
            }
            NameChange::ModeChanged { path, old_mode } => {
                fs::set_permissions(folder.join(path), Permissions::from_mode(*old_mode))
            }
        }
    }

    fn restore(&mut self, place: &Path, entry: &Entry) -> io::Result<()> {
        remove_socket(place);
        match *entry {
            Entry::Link { ref target } => symlink(target, place),
            Entry::Folder { mode } => {
                fs::create_dir(place)?;
                fs::set_permissions(place, Permissions::from_mode(mode))
            }
            Entry::File { inode, was_last_name: false, .. } => {
                let file = path_of(self.linked[&inode].as_ref().expect("its last name was restored before"));
                Ok(linkat(AT_FDCWD, file.as_str(), AT_FDCWD, place, AtFlags::AT_SYMLINK_FOLLOW)?)
            }
            Entry::File { inode, mode, was_last_name: true } => {
                let file = File::create_new(place)?;
                self.removed.remove(&inode).expect("a file is copied before it loses its last name").write(&file)?;
                file.set_permissions(Permissions::from_mode(mode))?;
                self.restored.push((inode, file.metadata()?.ino()));
                if let Some(linked) = self.linked.get_mut(&inode) {
                    *linked = Some(file);
                }
                Ok(())
            }
        }
    }
}

/// Frees a name that was free before. The journal has no sockets, so one may have taken it since.
fn remove_socket(place: &Path) {
    _ = fs::remove_file(place);
}
