//! The calls that open and change files.

use std::ffi::OsStr;
use std::fs;
use std::os::fd::OwnedFd;
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;

use nix::fcntl::{FcntlArg, OFlag, OpenHow, ResolveFlag, fcntl, openat2};
use nix::sys::stat::{FileStat, fstat};
use nix::unistd::{Whence, lseek};
use syscalls::Sysno;

use super::call::{Call, Outcome};
use super::{Descriptor, SYNC_NANOS};
use crate::failure::{Result, fail, forwarded, refuse};
use crate::machine::Machine;
use crate::sandbox::root::DISK_MEBIBYTES;

/// Ends the run at a full disk, because the limit is Partita's, and the program must not be blamed for it.
fn unless_disk_is_full(result: i64) -> Result<i64> {
    if result == -i64::from(libc::ENOSPC) {
        return refuse(format!("filled its machine's disk of {DISK_MEBIBYTES} MiB"));
    }
    Ok(result)
}

impl Machine {
    pub(super) fn open_file(&mut self, call: &mut Call) -> Result<Outcome> {
        let (path, flags) = match call.number {
            Sysno::open => (call.arguments[0], call.int(1)),
            Sysno::openat => (call.arguments[1], call.int(2)),
            _ => (call.arguments[0], libc::O_CREAT | libc::O_TRUNC),
        };

        if let Some(outcome) = self.open_polled_proc_file(call, path, flags)? {
            return Ok(outcome);
        }

        // Only a FIFO of the host can make it wait, and that would be a way out of the machine.
        let Some(result) = self.attempt(call)? else { return fail(libc::EACCES) };
        if unless_disk_is_full(result)? < 0 {
            return Ok(Outcome::Answer(result));
        }

        let opened = self.descriptor(call, result as i32)?;
        if opened.file_type() == libc::S_IFIFO && opened.metadata.st_dev != self.files.pipe_device {
            self.inject(call.tracee, Sysno::close, &[result as u64])?;
            return fail(libc::EACCES);
        }
        if opened.metadata.st_dev == self.files.proc_device {
            return self.replace_proc_file(call, &opened, result, path, flags);
        }
        if flags & (libc::O_CREAT | libc::O_TRUNC) != 0 {
            self.activity += 1;
            self.stamp(&opened.copy, false)?;
        }
        if flags & libc::O_TRUNC != 0 {
            self.sync_at_once(&opened.metadata);
        }
        Ok(Outcome::Answer(result))
    }

    pub(super) fn write_file(&mut self, call: &mut Call, file: &Descriptor) -> Result<Outcome> {
        if !self.sandbox.owns(file.metadata.st_dev) {
            return Ok(Outcome::Pass);
        }

        let flags = fcntl(&file.copy, FcntlArg::F_GETFL)?;
        let offset = match call.number {
            _ if flags & libc::O_APPEND != 0 => file.metadata.st_size as u64,
            Sysno::pwrite64 | Sysno::pwritev => call.arguments[3],
            _ => forwarded(lseek(&file.copy, 0, Whence::SeekCur))? as u64,
        };
        let write = self.page_cache.before_write(file, (offset, call.total_length()?), self.clock.now)?;

        let result = unless_disk_is_full(self.execute(call)?)?;
        if result <= 0 {
            return Ok(Outcome::Answer(result));
        }
        self.activity += 1;
        self.stamp(&file.copy, true)?;
        if let Some(write) = write {
            self.page_cache.after_write(file, write, result as u64);
        }

        // Databases count on the sync of another file to flush the disk's cache, which is all that holds a direct write.
        if flags & libc::O_DIRECT != 0 {
            self.sync_at_once(&file.metadata);
        }
        if flags & libc::O_DSYNC != 0 && file.metadata.st_dev == self.sandbox.device {
            self.page_cache.sync_file(file.metadata.st_ino, self.clock.now + SYNC_NANOS);
            return Ok(Outcome::AnswerAfter { result, nanos: SYNC_NANOS });
        }
        Ok(Outcome::Answer(result))
    }

    pub(super) fn sync(&mut self, call: &mut Call) -> Result<Outcome> {
        let finished_at = self.clock.now + SYNC_NANOS;
        if matches!(call.number, Sysno::sync | Sysno::syncfs) {
            self.page_cache.sync_all(finished_at);
            return Ok(Outcome::AnswerAfter { result: 0, nanos: SYNC_NANOS });
        }

        let file = self.descriptor(call, call.int(0))?;
        if file.metadata.st_dev != self.sandbox.device {
            return Ok(Outcome::Pass);
        }
        let result = self.execute(call)?;
        if result == 0 {
            self.page_cache.sync_file(file.metadata.st_ino, finished_at);
        }
        Ok(Outcome::AnswerAfter { result, nanos: SYNC_NANOS })
    }

    /// Makes the earlier writes of a file survive, because it has had a change that the page cache cannot undo.
    fn sync_at_once(&mut self, file: &FileStat) {
        if file.st_dev == self.sandbox.device {
            self.page_cache.sync_file(file.st_ino, 0);
        }
    }

    /// Performs a call that changes the size or the metadata of a file, or copies into it.
    pub(super) fn change_open_file(&mut self, call: &mut Call, file: &Descriptor) -> Result<Outcome> {
        let result = self.execute(call)?;
        if self.sandbox.owns(file.metadata.st_dev) && unless_disk_is_full(result)? >= 0 {
            self.activity += 1;
            self.stamp(&file.copy, true)?;
            if !matches!(call.number, Sysno::fchmod | Sysno::fchown) {
                self.sync_at_once(&file.metadata);
            }
        }
        Ok(Outcome::Answer(result))
    }

    pub(super) fn remove_name(&mut self, call: &mut Call) -> Result<Outcome> {
        let result = self.execute(call)?;
        self.activity += 1;
        self.page_cache.forget_removed_files();
        Ok(Outcome::Answer(result))
    }

    pub(super) fn change_named_file(&mut self, call: &mut Call) -> Result<Outcome> {
        let result = unless_disk_is_full(self.execute(call)?)?;
        let (folder, path) = match call.number {
            Sysno::fchmodat | Sysno::mkdirat | Sysno::futimesat | Sysno::utimensat => {
                (call.int(0), call.arguments[1])
            }
            _ => (libc::AT_FDCWD, call.arguments[0]),
        };

        if result == 0
            && let Ok(file) = self.find_file_at(call, folder, path, true)
        {
            self.activity += 1;
            self.stamp(&file, true)?;
            if call.number == Sysno::truncate {
                self.sync_at_once(&fstat(&file)?);
            }
        }
        Ok(Outcome::Answer(result))
    }

    /// As [`Self::find_file`], for a path in the memory of the process. A null or empty path means the descriptor itself.
    pub(super) fn find_file_at(&self, call: &Call, folder: i32, path: u64, follows_link: bool) -> Result<OwnedFd> {
        let path = if path == 0 { Vec::new() } else { call.tracee.read_path(path)? };
        if path.is_empty() && folder != libc::AT_FDCWD {
            return Ok(self.descriptor(call, folder)?.copy);
        }
        self.find_file(call, folder, &path, follows_link)
    }

    /// Resolves a path as a process would, and returns a descriptor that only names the file.
    pub fn find_file(&self, call: &Call, folder: i32, path: &[u8], follows_link: bool) -> Result<OwnedFd> {
        let mut whole = PathBuf::new();
        if !path.starts_with(b"/") {
            let link = if folder == libc::AT_FDCWD { "cwd".to_owned() } else { format!("fd/{folder}") };
            whole = forwarded(fs::read_link(format!("/proc/{}/{link}", call.tracee.0)))?;
        }
        whole.push(OsStr::from_bytes(path));

        let flags = OFlag::O_PATH | OFlag::O_CLOEXEC | if follows_link { OFlag::empty() } else { OFlag::O_NOFOLLOW };
        loop {
            // A rename anywhere on the host can make a lookup with `..` ask for another try.
            match openat2(
                &self.sandbox.root,
                &whole,
                OpenHow::new().flags(flags).resolve(ResolveFlag::RESOLVE_IN_ROOT),
            ) {
                Err(nix::Error::EAGAIN) => {}
                result => return forwarded(result),
            }
        }
    }
}
