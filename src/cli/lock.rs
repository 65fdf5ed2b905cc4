//! Exclusive locks on output folders and corpora.
//!
//! A lock is an advisory lock of the operating system on a hidden file, so a crash releases it, and NFS shares it between machines.
//! The file alone means nothing. Its holder removes it at the end, and a file that a crash has left is used again.

use std::fs::{self, File, TryLockError};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use same_file::Handle;

use super::output::{CommandError, Output};

/// A lock that is released when it is dropped.
pub(super) struct Lock {
    path: PathBuf,
    /// The open file that carries the lock.
    _file: Handle,
}

/// The result of an attempt to take a lock.
pub(super) enum Attempt {
    Taken(Lock),
    /// Another command holds the lock. The text names its process, as far as that is known.
    Busy(String),
}

impl Lock {
    /// Tries to take the lock of this name in a folder. On a file system without locks it succeeds with a warning.
    pub(super) fn attempt(folder: &Path, name: &str, output: &mut Output<'_>) -> Result<Attempt, CommandError> {
        let path = folder.join(file_name(name));
        let failed = |error: io::Error| CommandError::io("write in", folder, &error);
        loop {
            let file = File::options().write(true).create(true).truncate(false).open(&path).map_err(failed)?;
            match file.try_lock() {
                Ok(()) => {}
                Err(TryLockError::WouldBlock) => {
                    let holder = fs::read_to_string(&path).ok().filter(|holder| !holder.is_empty());
                    let holder = holder.map_or_else(String::new, |holder| format!(" ({})", holder.trim()));
                    return Ok(Attempt::Busy(format!("another command{holder}")));
                }
                Err(TryLockError::Error(error)) => output.hint(&format!(
                    "warning: cannot lock {}: {error}; make sure that no other command writes there",
                    folder.display()
                )),
            }
            let mut file = Handle::from_file(file).map_err(failed)?;
            // The previous holder may have removed the file after it was opened here.
            match Handle::from_path(&path) {
                Ok(current) if current == file => {
                    // The name of the holder only helps the message, so a full disk is no reason to fail here.
                    let _ =
                        file.as_file().set_len(0).and_then(|()| file.as_file_mut().write_all(holder().as_bytes()));
                    return Ok(Attempt::Taken(Self { path, _file: file }));
                }
                Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(failed(error)),
                _ => {}
            }
        }
    }

    /// Takes the lock of this name in a folder, and refuses the folder if it is in use.
    pub(super) fn take(folder: &Path, name: &str, output: &mut Output<'_>) -> Result<Self, CommandError> {
        match Self::attempt(folder, name, output)? {
            Attempt::Taken(lock) => Ok(lock),
            Attempt::Busy(holder) => Err(CommandError::usage(format!(
                "error: {} is in use by {holder}: wait for it, end it, or choose another folder",
                folder.display()
            ))),
        }
    }
}

impl Drop for Lock {
    fn drop(&mut self) {
        // Remove the file while it is still locked, so that nobody can lock a file that is about to disappear.
        let _ = fs::remove_file(&self.path);
    }
}

/// Returns the name of the file of a lock.
pub(super) fn file_name(name: &str) -> String {
    format!(".partita-{name}.lock")
}

/// Describes this process, including its host name for users on other machines.
fn holder() -> String {
    let host = fs::read_to_string("/proc/sys/kernel/hostname").map(|name| format!(" on {}", name.trim()));
    format!("process {}{}\n", std::process::id(), host.unwrap_or_default())
}
