//! The calls that open files, change their content, and sync them.

use std::fs::{self, File};
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::path::Path;

use nix::fcntl::{FcntlArg, fcntl};
use nix::sys::stat::fstat;
use nix::unistd::{Whence, lseek};
use syscalls::Sysno;

use super::Descriptor;
use super::call::{Call, Outcome};
use crate::disk::{Change, Inode};
use crate::failure::{Errno, Result, Unsupported, error_result, fail, forwarded, refuse};
use crate::machine::Machine;
use crate::machine::crash_points::name_of_open_file;
use crate::protocol::{DiskCall, Output, REPORT_FILE};
use crate::sandbox::root::DISK_MEBIBYTES;
use crate::sys::path_of;

/// Ends the run at a full disk, because the limit is Partita's, and the program must not be blamed for it.
pub(super) const fn unless_disk_is_full(result: i64) -> Result<i64> {
    if result == error_result(Errno::ENOSPC) {
        return refuse(Unsupported::FullDisk { mebibytes: DISK_MEBIBYTES });
    }
    Ok(result)
}

/// Returns the bytes that a call has just written into a file.
fn written_bytes(call: &Call, file: &Descriptor, offset: u64, length: usize) -> Result<Vec<u8>> {
    if call.number != Sysno::sendfile {
        return call.tracee.gather(&call.buffers()?, length);
    }
    let mut bytes = vec![0; length];
    File::open(path_of(&file.copy))?.read_exact_at(&mut bytes, offset)?;
    Ok(bytes)
}

impl Machine {
    pub(super) fn is_on_disk(&self, file: &Descriptor) -> bool {
        file.metadata.st_dev == self.sandbox.device && file.file_type() == libc::S_IFREG
    }

    pub(super) fn open_file(&mut self, call: &mut Call) -> Result<Outcome> {
        let [first, second, third, fourth, ..] = call.arguments;
        let (folder, path, flags, mode) = match call.number {
            Sysno::open => (libc::AT_FDCWD, first, call.int(1), third),
            Sysno::openat => (call.int(0), second, call.int(2), fourth),
            _ => (libc::AT_FDCWD, first, libc::O_WRONLY | libc::O_CREAT | libc::O_TRUNC, second),
        };
        if let Some(outcome) = self.open_polled_proc_file(call, path, flags)? {
            return Ok(outcome);
        }

        // The disk needs the old content first, so the tracer truncates the file itself. That needs the permission to write.
        let is_real = flags & libc::O_PATH == 0;
        let is_writable = is_real && flags & libc::O_ACCMODE != libc::O_RDONLY;
        let truncates = is_real && flags & libc::O_TRUNC != 0;
        if truncates && !is_writable {
            return refuse(Unsupported::Feature("`O_TRUNC` with `O_RDONLY`"));
        }
        if truncates {
            call.replace(Sysno::openat, &[folder as u64, path, (flags & !libc::O_TRUNC) as u64, mode])?;
        }

        // Only a FIFO of the host can make it wait, and that would be a way out of the machine.
        let Some(result) = self.attempt(call)? else { return fail(Errno::EACCES) };
        if unless_disk_is_full(result)? < 0 {
            return Ok(Outcome::Answer(result));
        }

        let opened = self.descriptor(call, result as i32)?;
        if opened.file_type() == libc::S_IFIFO && opened.metadata.st_dev != self.files.pipe_device {
            self.inject(call.tracee, Sysno::close, &[result as u64])?;
            return fail(Errno::EACCES);
        }
        if opened.metadata.st_dev == self.files.proc_device {
            return self.replace_proc_file(call, &opened, result, path, flags);
        }

        self.note_use_of_file(call, opened.metadata.st_dev, opened.metadata.st_mode);
        if is_writable && self.is_on_disk(&opened) {
            self.disk.track(opened.metadata.st_ino, Path::new(&path_of(&opened.copy)))?;
        }
        let may_create = flags & libc::O_CREAT != 0 || flags & libc::O_TMPFILE == libc::O_TMPFILE;
        if may_create && self.sandbox.owns(opened.metadata.st_dev) && !self.files.has_times(&opened.metadata) {
            self.note_new_file(call, &opened)?;
        } else if truncates && opened.file_type() == libc::S_IFREG {
            nix::unistd::ftruncate(&opened.copy, 0)?;
            self.note_change(call, &opened, Change::Resize(0));
        }
        Ok(Outcome::Answer(result))
    }

    fn note_change(&mut self, call: &Call, file: &Descriptor, change: Change) {
        self.note_modified(&file.metadata);
        if !self.is_on_disk(file) {
            return;
        }

        // No crash can leave anything of a file without a name.
        if file.metadata.st_nlink > 0 {
            let name = name_of_open_file(&file.copy);
            let disk_call = match &change {
                Change::Write { .. } => DiskCall::Write { file: name, spans_sectors: change.sectors() > 1 },
                Change::Resize(_) | Change::Erase(_) => DiskCall::Resize { file: name },
            };
            self.reach_crash_point(call.tracee, disk_call, 0);
        }
        self.disk.change_file(file.metadata.st_ino, change, self.clock.now);
    }

    /// Shortens a write to the bytes for which a full disk has room, and fails if there are none.
    fn fit_into_full_disk(&mut self, call: &Call, file: &Descriptor, offset: u64) -> Result<()> {
        let [descriptor, source, position, count, ..] = call.arguments;
        let length = if call.number == Sysno::sendfile { count } else { call.total_length()? };
        if length == 0 {
            return Ok(());
        }
        let write = offset..offset.saturating_add(length);
        let Some(room) = self.room_on_full_disk(file.metadata.st_size as u64, write) else { return Ok(()) };

        if room == 0 {
            return fail(Errno::ENOSPC);
        }
        if call.number == Sysno::sendfile {
            return call.replace(Sysno::sendfile, &[descriptor, source, position, room]);
        }

        let first = call.buffers()?.into_iter().find(|buffer| buffer.length > 0).expect("the write is not empty");
        let number = if matches!(call.number, Sysno::write | Sysno::writev) { Sysno::write } else { Sysno::pwrite64 };
        call.replace(number, &[descriptor, first.address, first.length.min(room), offset])
    }

    /// Handles a call that writes bytes into a file: a kind of `write`, or `sendfile`.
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
        if self.is_disk_full() && self.is_on_disk(file) && flags & libc::O_ACCMODE != libc::O_RDONLY {
            self.fit_into_full_disk(call, file, offset)?;
        }
        let result = unless_disk_is_full(self.execute(call)?)?;
        if result <= 0 {
            return Ok(Outcome::Answer(result));
        }
        if !self.is_on_disk(file) {
            self.note_modified(&file.metadata);

            // Each process may truncate that file, so its content at any later time would lack lines.
            if fs::read_link(path_of(&file.copy))? == Path::new(REPORT_FILE) {
                let bytes = written_bytes(call, file, offset, result as usize)?;
                self.outputs.push(Output::Reported { process: call.process, bytes: bytes.into() });
            }
            return Ok(Outcome::Answer(result));
        }

        let bytes = written_bytes(call, file, offset, result as usize)?;
        self.note_change(call, file, Change::Write { offset, bytes });

        if flags & libc::O_DIRECT != 0 {
            self.disk.note_direct_write(file.metadata.st_ino);
        }
        if flags & libc::O_DSYNC != 0 {
            let name = name_of_open_file(&file.copy);
            return self.begin_sync(call, (file.metadata.st_ino, name), offset..offset + result as u64, result);
        }
        Ok(Outcome::Answer(result))
    }

    /// Handles `ftruncate` and `fallocate`.
    pub(super) fn resize_open_file(&mut self, call: &mut Call) -> Result<Outcome> {
        let file = self.descriptor(call, call.int(0))?;
        let [_, _, offset, length, ..] = call.arguments;

        // A truncation only adds a hole, which needs no room.
        let allocates = call.number == Sysno::fallocate && call.int(1) & libc::FALLOC_FL_PUNCH_HOLE == 0;
        if allocates
            && self.is_on_disk(&file)
            && self.lacks_blocks(file.metadata.st_size as u64, offset.saturating_add(length))
        {
            return fail(Errno::ENOSPC);
        }

        let result = self.execute(call)?;
        if !self.sandbox.owns(file.metadata.st_dev) || unless_disk_is_full(result)? < 0 {
            return Ok(Outcome::Answer(result));
        }

        // The data folder refuses the modes that move or zero bytes. Any other change would be noticed at a loss of power.
        let size = fstat(&file.copy)?.st_size;
        if call.number == Sysno::fallocate && call.int(1) & libc::FALLOC_FL_PUNCH_HOLE != 0 {
            self.note_change(call, &file, Change::Erase(offset..offset + length));
        } else if size == file.metadata.st_size {
            self.note_modified(&file.metadata);
        } else {
            self.note_change(call, &file, Change::Resize(size as u64));
        }
        Ok(Outcome::Answer(result))
    }

    pub(super) fn truncate_named_file(&mut self, call: &mut Call) -> Result<Outcome> {
        let file = self.find_file_at(call, libc::AT_FDCWD, call.arguments[0], true)?;
        let file = Descriptor::of_file(file)?;
        if self.is_on_disk(&file) {
            self.disk.track(file.metadata.st_ino, Path::new(&path_of(&file.copy)))?;
        }

        let result = unless_disk_is_full(self.execute(call)?)?;
        if result == 0 {
            self.note_change(call, &file, Change::Resize(fs::metadata(path_of(&file.copy))?.len()));
        }
        Ok(Outcome::Answer(result))
    }

    pub(super) fn sync(&mut self, call: &mut Call) -> Result<Outcome> {
        if call.number != Sysno::sync {
            let file = self.descriptor(call, call.int(0))?;
            let result = self.execute(call)?;
            if result < 0 || file.metadata.st_dev != self.sandbox.device {
                return Ok(Outcome::Answer(result));
            }
            if call.number != Sysno::syncfs {
                return self.begin_sync(call, (file.metadata.st_ino, name_of_open_file(&file.copy)), 0..u64::MAX, 0);
            }
        }

        let nanos = self.time_of_sync();
        self.disk.sync_all(self.clock.now, self.clock.now + nanos)?;
        self.reach_crash_point(call.tracee, DiskCall::SyncAll, nanos);
        Ok(Outcome::AnswerAfter { result: 0, nanos })
    }

    /// Syncs a file, and gives the call its result once that has finished.
    pub(super) fn begin_sync(
        &mut self,
        call: &Call,
        (inode, name): (Inode, String),
        range: Range<u64>,
        result: i64,
    ) -> Result<Outcome> {
        let nanos = self.time_of_sync();
        self.reach_crash_point(call.tracee, DiskCall::Sync { name }, nanos);

        let Some(drops_writes) = self.draw_failure_of_sync() else {
            self.disk.sync(inode, range, self.clock.now, self.clock.now + nanos)?;
            return Ok(Outcome::AnswerAfter { result, nanos });
        };
        if drops_writes {
            self.disk.drop_unsynced_writes(inode, range, self.clock.now)?;
        }
        Ok(Outcome::AnswerAfter { result: error_result(Errno::EIO), nanos })
    }
}
