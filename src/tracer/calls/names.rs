//! The calls that create, move and remove names, or change modes. Each sets the times of what it touches, and joins the disk's journal.

use std::fs;
use std::path::PathBuf;

use nix::sys::stat::{FileStat, fstat};
use syscalls::Sysno;

use super::Descriptor;
use super::call::{Call, Outcome};
use super::files::unless_disk_is_full;
use super::paths::Place;
use crate::disk::{Entry, NameChange};
use crate::failure::{Errno, Failure, Result, Unsupported, fail, refuse};
use crate::machine::Machine;
use crate::machine::crash_points::name_in;
use crate::protocol::{DATA_FOLDER, DiskCall};

/// The indices of the arguments with a path, and with the descriptor of the folder at which it starts.
#[derive(Clone, Copy)]
struct PathArguments {
    folder: Option<usize>,
    path: usize,
}

const fn plain(path: usize) -> PathArguments {
    PathArguments { folder: None, path }
}

const fn relative(folder: usize) -> PathArguments {
    PathArguments { folder: Some(folder), path: folder + 1 }
}

impl PathArguments {
    fn folder(self, call: &Call) -> i32 {
        self.folder.map_or(libc::AT_FDCWD, |index| call.int(index))
    }
}

const fn arguments_of_new_name(number: Sysno) -> PathArguments {
    match number {
        Sysno::mkdir => plain(0),
        Sysno::mkdirat => relative(0),
        Sysno::link | Sysno::symlink => plain(1),
        Sysno::symlinkat => relative(1),
        _ => relative(2),
    }
}

/// Returns the place of a call that has succeeded.
fn followed(place: Option<Place>) -> Result<Place> {
    place.map_or(refuse(Unsupported::Feature("a link of /proc in the path of a name that it changed")), Ok)
}

fn in_data_folder(place: &Place) -> PathBuf {
    place.path.strip_prefix(DATA_FOLDER).unwrap_or(&place.path).to_owned()
}

/// A new mode is no crash point, because no recovery depends on its moment.
fn disk_call_of(change: &NameChange) -> Option<DiskCall> {
    match change {
        NameChange::Created(path) => Some(DiskCall::Create { name: name_in(path) }),
        NameChange::Removed(path, _) => Some(DiskCall::Remove { name: name_in(path) }),
        NameChange::Renamed { from, to, .. } | NameChange::Exchanged(from, to) => {
            Some(DiskCall::Rename { from: name_in(from), to: name_in(to) })
        }
        NameChange::ModeChanged { .. } => None,
    }
}

const fn is_socket(file: &FileStat) -> bool {
    file.st_mode & libc::S_IFMT == libc::S_IFSOCK
}

impl Machine {
    /// Returns the place that some arguments name. If there is none, the kernel knows the right error.
    fn place_in(&self, call: &Call, arguments: PathArguments) -> Result<Option<Place>> {
        let path = call.tracee.read_path(call.arguments[arguments.path]);
        match path.and_then(|path| self.find_place(call, arguments.folder(call), &path)) {
            Err(Failure::Errno(_)) => Ok(None),
            other => other,
        }
    }

    /// Whether a call is about to create, truncate, move or remove a name in the data folder.
    pub(super) fn changes_name_on_disk(&self, call: &Call) -> bool {
        use Sysno::*;
        let may_change = |flags: i32| flags & (libc::O_CREAT | libc::O_TRUNC) != 0;
        let arguments = match call.number {
            open if may_change(call.int(1)) => plain(0),
            openat if may_change(call.int(2)) => relative(0),
            creat | truncate | unlink | rmdir | rename => plain(0),
            unlinkat | renameat | renameat2 => relative(0),
            mkdir | mkdirat | link | linkat | symlink | symlinkat => arguments_of_new_name(call.number),
            _ => return false,
        };
        self.place_in(call, arguments).is_ok_and(|it| it.is_some_and(|it| it.folder.st_dev == self.sandbox.device))
    }

    pub(super) fn create_name(&mut self, call: &mut Call) -> Result<Outcome> {
        let arguments = arguments_of_new_name(call.number);

        // A new folder needs a block, whereas an empty file does not.
        if matches!(call.number, Sysno::mkdir | Sysno::mkdirat)
            && self.is_disk_full()
            && let Some(place) = self.place_in(call, arguments)?
            && place.folder.st_dev == self.sandbox.device
            && self.entry_at(&place).is_none()
            && self.lacks_blocks(0, 1)
        {
            return fail(Errno::ENOSPC);
        }

        let result = unless_disk_is_full(self.execute(call)?)?;
        if result == 0 {
            let place = followed(self.place_in(call, arguments)?)?;
            self.note_new_name(call, &place);
        }
        Ok(Outcome::Answer(result))
    }

    /// Follows up on an `open` that has created a file.
    pub(super) fn note_new_file(&mut self, call: &Call, file: &Descriptor) -> Result<()> {
        self.note_status_change(&file.metadata);
        if let Some(place) = self.place_of(&file.copy)? {
            self.note_new_name(call, &place);
        }
        Ok(())
    }

    pub fn note_new_name(&mut self, call: &Call, place: &Place) {
        if let Some(file) = self.entry_at(place) {
            let change = (!is_socket(&file)).then(|| NameChange::Created(in_data_folder(place)));
            self.note_name_change(call, change, &[place.folder], &[file]);
        }
    }

    pub(super) fn remove_name(&mut self, call: &mut Call) -> Result<Outcome> {
        let place = self.place_in(call, if call.number == Sysno::unlinkat { relative(0) } else { plain(0) })?;
        let (file, entry) = self.prepare_removal(place.as_ref())?;

        let result = self.execute(call)?;
        if result == 0 {
            let place = followed(place)?;
            let change = entry.map(|entry| NameChange::Removed(in_data_folder(&place), entry));
            self.note_name_change(call, change, &[place.folder], file.as_slice());
        }
        Ok(Outcome::Answer(result))
    }

    pub(super) fn rename(&mut self, call: &mut Call) -> Result<Outcome> {
        let flags = if call.number == Sysno::renameat2 { call.arguments[4] as u32 } else { 0 };
        if flags & libc::RENAME_WHITEOUT != 0 {
            return fail(Errno::EINVAL);
        }

        let [from, to] = if call.number == Sysno::rename { [plain(0), plain(1)] } else { [relative(0), relative(2)] };
        let from = self.place_in(call, from)?;
        let to = self.place_in(call, to)?;
        let moved = from.as_ref().and_then(|place| self.entry_at(place));
        let (other, replaced) = self.prepare_removal(to.as_ref())?;

        let result = unless_disk_is_full(self.execute(call)?)?;
        if result != 0 {
            return Ok(Outcome::Answer(result));
        }
        let [from, to] = [followed(from)?, followed(to)?];

        // A rename between two names of one file does nothing.
        let Some(moved) = moved.filter(|moved| other.is_none_or(|other| other.st_ino != moved.st_ino)) else {
            return Ok(Outcome::Answer(0));
        };
        let change = if flags & libc::RENAME_EXCHANGE != 0 {
            Some(NameChange::Exchanged(in_data_folder(&from), in_data_folder(&to)))
        } else if is_socket(&moved) {
            replaced.map(|entry| NameChange::Removed(in_data_folder(&to), entry))
        } else {
            Some(NameChange::Renamed { from: in_data_folder(&from), to: in_data_folder(&to), replaced })
        };
        self.note_name_change(
            call,
            change,
            &[from.folder, to.folder],
            &Vec::from_iter(other.into_iter().chain([moved])),
        );
        Ok(Outcome::Answer(0))
    }

    /// Returns the file at a name that is about to go, and what the disk needs to bring that name back.
    fn prepare_removal(&mut self, place: Option<&Place>) -> Result<(Option<FileStat>, Option<Entry>)> {
        let Some((place, file)) = place.and_then(|place| Some((place, self.entry_at(place)?))) else {
            return Ok((None, None));
        };

        let path = self.sandbox.path_to(&place.path);
        let entry = match file.st_mode & libc::S_IFMT {
            _ if file.st_dev != self.sandbox.device => None,
            libc::S_IFREG => {
                self.disk.track(file.st_ino, &path)?;
                Some(Entry::File { inode: file.st_ino, mode: file.st_mode, was_last_name: file.st_nlink == 1 })
            }
            libc::S_IFDIR => Some(Entry::Folder { mode: file.st_mode }),
            libc::S_IFLNK => Some(Entry::Link { target: fs::read_link(path)? }),
            _ => None,
        };
        Ok((Some(file), entry))
    }

    /// Handles the kinds of `chmod` and `chown`. A machine has one user, so an owner never changes.
    pub(super) fn change_permissions(&mut self, call: &mut Call) -> Result<Outcome> {
        let file = match call.number {
            Sysno::fchmod | Sysno::fchown => self.find_file_at(call, call.int(0), 0, true),
            Sysno::fchmodat => self.find_file_at(call, call.int(0), call.arguments[1], true),
            Sysno::fchownat => {
                self.find_file_at(call, call.int(0), call.arguments[1], call.int(4) & libc::AT_SYMLINK_NOFOLLOW == 0)
            }
            number => self.find_file_at(call, libc::AT_FDCWD, call.arguments[0], number != Sysno::lchown),
        };
        let Ok(file) = file else { return Ok(Outcome::Pass) };
        let before = fstat(&file)?;

        let result = self.execute(call)?;
        if result == 0 {
            let has_changed = fstat(&file)?.st_mode != before.st_mode && !is_socket(&before);
            let place = if has_changed { self.place_of(&file)? } else { None };
            let change =
                place.map(|it| NameChange::ModeChanged { path: in_data_folder(&it), old_mode: before.st_mode });
            self.note_name_change(call, change, &[], &[before]);
        }
        Ok(Outcome::Answer(result))
    }

    /// Follows up on a change of the entries of some folders, or of the status of some files. The journal has no sockets.
    fn note_name_change(
        &mut self,
        call: &Call,
        change: Option<NameChange>,
        folders: &[FileStat],
        files: &[FileStat],
    ) {
        folders.iter().for_each(|folder| self.note_modified(folder));
        files.iter().for_each(|file| self.note_status_change(file));

        let touched = || folders.iter().chain(files);
        if let Some(change) = change
            && touched().all(|it| it.st_dev == self.sandbox.device)
        {
            if let Some(disk_call) = disk_call_of(&change) {
                self.reach_crash_point(call.tracee, disk_call, 0);
            }
            self.disk.change_name(change, touched().map(|it| it.st_ino).collect(), self.clock.now);
        }
    }
}
