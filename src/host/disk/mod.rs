//! A node's disk: named files whose changes are durable once synced; a crash may lose unsynced changes.
//!
//! The process reads and writes through a page cache: it sees every change at once. A change becomes durable when
//! its file is synced; until then a crash may take it. As on a journaling file system:
//!
//! 1. `sync` of a file makes its content durable, and all changes of names (files made, renamed, removed) so far, of
//!    whatever file. It does not touch the content of other files: a file renamed before it was synced may come back
//!    empty under its new name.
//! 2. A rename is atomic: after a crash either the old names stand or the new ones.
//! 3. A sector of [`SECTOR_BYTES`] is written whole or not at all; a longer write may be torn.
//!
//! The disk also records which files it has [damaged](Disk::damaged), so that a check can distinguish a node that never synced from a
//! disk that lost synced data. A failed operation does not count as damage.
//!
//! `Disk` models no latency, queue or injected error. The host calls [`Disk::apply`] when an operation is done.

mod content;
mod crash;
mod damage;
pub(crate) mod disk_faults;
pub(crate) mod drive;
mod image;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

pub use crash::{CrashKeeps, CrashLoss};
use image::{DiskChange, FileId, Image};

use partita_kernel::{Time, stable_hash};

/// The unit in which a disk writes, tears and rots, in bytes.
pub const SECTOR_BYTES: u64 = 512;

/// The largest length of a file, in bytes. Files are held in memory, holes included.
pub const LARGEST_FILE: u64 = 1 << 30;

/// The capacity of a disk unless a scenario says otherwise, in bytes.
pub const DEFAULT_CAPACITY: u64 = 1 << 30;

/// A disk operation. Offsets and lengths are in bytes.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum DiskOperation {
    /// Appends to a file, and creates it if necessary.
    Append {
        /// The file.
        file: String,
        /// The bytes to write.
        data: Vec<u8>,
    },
    /// Writes at an offset, and creates the file if necessary. A gap after the end of the file is filled with zeros.
    WriteAt {
        /// The file.
        file: String,
        /// Where to write.
        offset: u64,
        /// The bytes to write.
        data: Vec<u8>,
    },
    /// Sets a file's length, by truncating it or padding it with zeros.
    Truncate {
        /// The file.
        file: String,
        /// Its new length.
        length: u64,
    },
    /// Reads up to `length` bytes; fewer if the file ends first.
    Read {
        /// The file.
        file: String,
        /// Where to begin.
        offset: u64,
        /// The maximum number of bytes; `u64::MAX` reads to the end.
        length: u64,
    },
    /// Makes a file's content durable, along with all earlier changes of file names.
    Sync {
        /// The file.
        file: String,
    },
    /// Renames a file, and atomically replaces any file with the new name.
    Rename {
        /// Its name now.
        from: String,
        /// Its new name.
        to: String,
    },
    /// Removes a file.
    Remove {
        /// The file.
        file: String,
    },
    /// Lists the names of all files.
    List,
}

/// The output of a successful disk operation.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum DiskOutput {
    /// A write, truncation, sync, rename or removal has completed.
    Done,
    /// An append has completed.
    Appended {
        /// The offset of the appended data.
        offset: u64,
    },
    /// The bytes that were read.
    Data(Vec<u8>),
    /// The names of all files, in byte order.
    Files(Vec<String>),
}

/// Why an operation failed. A failed operation changes nothing, except for a sync.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum DiskError {
    /// There is no file of that name.
    NotFound,
    /// The disk has no room for it.
    Full,
    /// The file would be longer than [`LARGEST_FILE`].
    TooLarge,
    /// The device failed. After a failed sync it is unknown which parts of the file are durable.
    Io,
}

/// The result of a disk operation.
pub type DiskResult = Result<DiskOutput, DiskError>;

/// A disk. A clone is another disk with the same content.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Disk {
    capacity: u64,
    /// What the process sees: `durable` with all unsynced changes.
    cached: Image,
    /// What the disk holds.
    durable: Image,
    /// The files that were ever silently damaged, lost or reverted.
    damaged: BTreeSet<String>,
    /// The backups, by their times.
    backups: BTreeMap<Time, Image>,
    /// Unsynced changes of names, each with its number in the order of all changes.
    unsynced_names: Vec<(u64, DiskChange)>,
    /// The unsynced changes of each file's content, numbered in the same order.
    unsynced_contents: BTreeMap<FileId, Vec<(u64, DiskChange)>>,
    /// The number of the next change, and the id of the file that it makes.
    next: u64,
}

impl Disk {
    /// An empty disk with room for `capacity` bytes of content.
    pub fn new(capacity: u64) -> Self {
        Self {
            capacity,
            cached: Image::default(),
            durable: Image::default(),
            damaged: BTreeSet::new(),
            backups: BTreeMap::new(),
            unsynced_names: Vec::new(),
            unsynced_contents: BTreeMap::new(),
            next: 0,
        }
    }

    /// Empties the disk, as new.
    pub fn clear(&mut self) {
        *self = Self::new(self.capacity);
    }

    /// A hash of the files as the process sees them: their names and contents.
    pub fn content_hash(&self) -> u64 {
        stable_hash(&self.cached)
    }

    /// Executes an operation.
    ///
    /// # Errors
    /// [`DiskError::NotFound`] if there is no such file; [`DiskError::Full`] and [`DiskError::TooLarge`] where a
    /// write or truncation would pass the capacity or the largest length of a file.
    pub fn apply(&mut self, operation: &DiskOperation) -> DiskResult {
        self.execute(operation.clone())
    }

    /// [`Self::apply`] without a copy of what is written.
    pub(crate) fn execute(&mut self, operation: DiskOperation) -> DiskResult {
        match operation {
            DiskOperation::Append { file, data } => {
                let offset = self.write(&file, |length| length, data)?;
                return Ok(DiskOutput::Appended { offset });
            }
            DiskOperation::WriteAt { file, offset, data } => {
                self.write(&file, |_| offset, data)?;
            }
            DiskOperation::Truncate { file, length } => {
                let file = self.find(&file)?;
                let length = self.room(self.cached.content(file).len(), length)?;
                self.change(DiskChange::Truncate { file, length });
            }
            DiskOperation::Read { file, offset, length } => {
                let content = self.cached.content(self.find(&file)?);
                let within = |position: u64| position.min(content.len() as u64) as usize;
                let range = within(offset)..within(offset.saturating_add(length));
                return Ok(DiskOutput::Data(content.read(range)));
            }
            DiskOperation::Sync { file } => {
                let file = self.find(&file)?;
                self.sync(file);
            }
            DiskOperation::Rename { from, to } => {
                self.find(&from)?;
                if from != to {
                    self.change(DiskChange::Rename { from, to });
                }
            }
            DiskOperation::Remove { file } => {
                self.find(&file)?;
                self.change(DiskChange::Remove { name: file });
            }
            DiskOperation::List => return Ok(DiskOutput::Files(self.cached.names.keys().cloned().collect())),
        }
        Ok(DiskOutput::Done)
    }

    /// Returns the total size of all files as the process sees them, including holes. It can exceed the capacity after a crash
    /// has undone a removal; no file can grow then until space is freed.
    pub const fn bytes_used(&self) -> u64 {
        self.cached.bytes()
    }

    /// Returns the size of all writes that a crash could lose.
    pub fn unsynced_bytes(&self) -> u64 {
        let written = |(_, change): &(u64, DiskChange)| match change {
            DiskChange::Write { data, .. } => data.len() as u64,
            _ => 0,
        };
        self.unsynced_contents.values().flatten().map(written).sum()
    }

    fn find(&self, name: &str) -> Result<FileId, DiskError> {
        self.cached.names.get(name).copied().ok_or(DiskError::NotFound)
    }

    /// Checks that a file may grow from `old` to `new` bytes.
    fn room(&self, old: usize, new: u64) -> Result<usize, DiskError> {
        if new > LARGEST_FILE {
            return Err(DiskError::TooLarge);
        }
        let growth = new.saturating_sub(old as u64);
        if growth > 0 && growth > self.capacity.saturating_sub(self.bytes_used()) {
            return Err(DiskError::Full);
        }
        Ok(new as usize)
    }

    /// Writes to a file, and creates it if necessary. `offset` maps the file's length to the position of the write, which is
    /// returned.
    fn write(&mut self, name: &str, offset: impl FnOnce(u64) -> u64, data: Vec<u8>) -> Result<u64, DiskError> {
        let found = self.find(name).ok();
        let length = found.map_or(0, |file| self.cached.content(file).len());
        let offset = offset(length as u64);
        if !data.is_empty() {
            let end = offset.saturating_add(data.len() as u64);
            self.room(length, end.max(length as u64))?;
        }
        let file = found.unwrap_or_else(|| self.create(name));
        if !data.is_empty() {
            self.change(DiskChange::Write { file, offset: offset as usize, data });
        }
        Ok(offset)
    }

    fn create(&mut self, name: &str) -> FileId {
        let file = FileId(self.next);
        self.change(DiskChange::Create { name: name.to_owned(), file });
        file
    }

    /// Makes a change that is not durable yet.
    fn change(&mut self, change: DiskChange) {
        self.cached.apply(&change);
        let unsynced = match change.file() {
            // Allocating at once takes fewer instructions than the first growth of an empty vector.
            Some(file) => self.unsynced_contents.entry(file).or_insert_with(|| Vec::with_capacity(4)),
            None => &mut self.unsynced_names,
        };
        unsynced.push((self.next, change));
        self.next += 1;
    }

    fn sync(&mut self, file: FileId) {
        let of_names = std::mem::take(&mut self.unsynced_names);
        let mut none = Vec::new();
        // Keep the allocation for the file's next writes.
        let of_content = self.unsynced_contents.get_mut(&file).unwrap_or(&mut none);
        // In this order a file's creation comes before its content. The file has a name now, so none of the changes
        // of names removes it.
        for (_, change) in of_names.iter().chain(of_content.iter()) {
            self.durable.apply(change);
            self.durable.share(&self.cached, change);
        }
        of_content.clear();
        if of_names.iter().any(|(_, change)| matches!(change, DiskChange::Remove { .. } | DiskChange::Rename { .. }))
        {
            self.unsynced_contents.retain(|&file, _| self.cached.holds(file));
        }
    }

    /// Takes all unsynced changes, in the order in which they were made.
    fn take_unsynced(&mut self) -> Vec<DiskChange> {
        let mut changes = std::mem::take(&mut self.unsynced_names);
        changes.extend(std::mem::take(&mut self.unsynced_contents).into_values().flatten());
        changes.sort_unstable_by_key(|&(number, _)| number);
        changes.into_iter().map(|(_, change)| change).collect()
    }
}

impl Default for Disk {
    fn default() -> Self {
        Self::new(DEFAULT_CAPACITY)
    }
}
