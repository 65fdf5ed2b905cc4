//! Follows the paths of a process from the tracer.

use std::ffi::OsStr;
use std::fs;
use std::os::fd::OwnedFd;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use nix::fcntl::{OFlag, OpenHow, ResolveFlag, openat2};
use nix::sys::stat::{FileStat, fstat, lstat};

use super::call::Call;
use crate::failure::{Errno, Result, forwarded};
use crate::machine::Machine;
use crate::sys::path_of;

/// A name in a folder, which need not exist.
pub struct Place {
    pub folder: FileStat,
    /// The absolute path in the machine, without symbolic links before its last part.
    pub path: PathBuf,
}

/// Splits a path such as `/proc/self/fd/3/log` into the descriptor and the rest.
fn split_descriptor(path: &[u8]) -> Option<(i32, &[u8])> {
    let rest = path.strip_prefix(b"/proc/self/fd/").or_else(|| path.strip_prefix(b"/dev/fd/"))?;
    let mut parts = rest.splitn(2, |&byte| byte == b'/');
    Some((str::from_utf8(parts.next()?).ok()?.parse().ok()?, parts.next().unwrap_or_default()))
}

impl Machine {
    /// As [`Self::find_file`], for a path in the memory of the process. A null path is an empty one.
    pub(super) fn find_file_at(&self, call: &Call, folder: i32, path: u64, follows_link: bool) -> Result<OwnedFd> {
        let path = if path == 0 { Vec::new() } else { call.tracee.read_path(path)? };
        self.find_file(call, folder, &path, follows_link)
    }

    /// Resolves a path as a process would, and returns a descriptor that only names the file. An empty path means `folder` itself.
    pub fn find_file(&self, call: &Call, folder: i32, path: &[u8], follows_link: bool) -> Result<OwnedFd> {
        let (folder, path) = split_descriptor(path).unwrap_or((folder, path));
        if path.is_empty() && folder != libc::AT_FDCWD {
            return Ok(self.descriptor(call, folder)?.copy);
        }

        let mut whole = PathBuf::new();
        if !path.starts_with(b"/") {
            let link = if folder == libc::AT_FDCWD { "cwd".to_owned() } else { format!("fd/{folder}") };
            whole = forwarded(fs::read_link(format!("/proc/{}/{link}", call.tracee.0)))?;
        }
        whole.push(OsStr::from_bytes(path));

        let flags = OFlag::O_PATH | OFlag::O_CLOEXEC | if follows_link { OFlag::empty() } else { OFlag::O_NOFOLLOW };
        let how = OpenHow::new().flags(flags).resolve(ResolveFlag::RESOLVE_IN_ROOT);
        loop {
            // A rename anywhere on the host can make a lookup with `..` ask for another try.
            match openat2(&self.sandbox.root, &whole, how) {
                Err(Errno::EAGAIN) => {}
                result => return forwarded(result),
            }
        }
    }

    /// Resolves all of a path but its last part. Returns `None` if that is no name, as in `/` or `a/..`.
    pub fn find_place(&self, call: &Call, folder: i32, path: &[u8]) -> Result<Option<Place>> {
        let path = Path::new(OsStr::from_bytes(path));
        let (Some(parent), Some(name)) = (path.parent(), path.file_name()) else { return Ok(None) };
        let parent = self.find_file(call, folder, parent.as_os_str().as_bytes(), true)?;
        Ok(Some(Place { folder: fstat(&parent)?, path: fs::read_link(path_of(&parent))?.join(name) }))
    }

    /// Returns the place of an open file that has a name.
    pub(super) fn place_of(&self, file: &OwnedFd) -> Result<Option<Place>> {
        let path = fs::read_link(path_of(file))?;
        let Ok(folder) = lstat(&self.sandbox.path_to(path.parent().unwrap_or(&path))) else { return Ok(None) };
        let place = Place { folder, path };

        // The link of a file whose name has gone leads nowhere, or to another file.
        let inode = fstat(file)?.st_ino;
        Ok(self.entry_at(&place).is_some_and(|entry| entry.st_ino == inode).then_some(place))
    }

    pub(super) fn entry_at(&self, place: &Place) -> Option<FileStat> {
        lstat(&self.sandbox.path_to(&place.path)).ok()
    }
}
