//! The part of a data folder that has reached the disk.
//!
//! Processes change the real folder. Each file that they could have changed also has an *image*, and a list of pending changes. Only a
//! sync, or 30 seconds, moves a change into the image. Names have one ordered journal, as in ext4: a sync of a file or a folder commits
//! it up to their last change. That is more than fsync(2) promises, but etcd, Redis and LMDB count on it.
//!
//! | file | job |
//! |---|---|
//! | `content` | the image of one file, and its comparison with the real one |
//! | `pending` | an ordered list of changes |
//! | `names` | the entries of the journal, and their undoing |
//! | `loss` | a loss of power |

mod content;
mod loss;
mod names;
mod pending;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet, btree_map};
use std::fs::File;
use std::io;
use std::ops::Range;
use std::path::{Path, PathBuf};

use partita_kernel::{Draw, SplitMix64};

use crate::machine::clock::SECOND;
use content::Content;
pub use content::{Change, SECTOR_BYTES};
pub use names::{Entry, NameChange};
use pending::Pending;

pub type Inode = u64;

/// Linux writes a dirty page to the disk after this time, or earlier if there are too many of them.
const WRITE_BACK_NANOS: u64 = 30 * SECOND;
const MOST_DIRTY_BYTES: usize = 256 << 20;

#[derive(Debug)]
struct TrackedFile {
    image: Content,
    /// The image with the writes that a failed sync has dropped, if there are any. Only the page cache has those.
    cached_image: Option<Content>,
    pending: Pending<Change>,
}

impl TrackedFile {
    /// Moves a change into the image. A write takes its whole pages along, with any dropped bytes in them.
    fn persist(&mut self, change: &Change) {
        self.image.apply(change);
        if let Some(cached) = &mut self.cached_image {
            cached.apply(change);
            self.image.copy_pages_of(change, cached);
        }
    }

    /// Returns the content that the real file should have.
    fn expected_content(&self) -> Content {
        let mut content = self.cached_image.as_ref().unwrap_or(&self.image).clone();
        self.pending.iter().for_each(|pending| content.apply(&pending.change));
        content
    }
}

/// A file with a shared mapping. The tracer cannot see stores into it, so it compares the file instead.
#[derive(Debug)]
struct MappedFile {
    /// It is opened anew, because a copy of the process's descriptor would hold its locks.
    reader: File,
    /// `None` as long as all its mappings have been read-only.
    next_write_back: Option<u64>,
}

#[derive(Debug)]
struct JournalEntry {
    change: NameChange,
    /// The files and folders whose sync commits it.
    touched: Vec<Inode>,
    /// The size of the image that only this entry keeps alive.
    memory: usize,
}

#[derive(Debug)]
pub struct Disk {
    folder: PathBuf,
    /// The files that are not in here equal their image.
    files: BTreeMap<Inode, TrackedFile>,
    mapped: BTreeMap<Inode, MappedFile>,
    /// The times at which files have a change that becomes durable.
    due: BTreeSet<(u64, Inode)>,
    /// For each file with direct writes that wait in the disk's cache, the place of the last in the order.
    cached: BTreeMap<Inode, u64>,
    journal: Pending<JournalEntry>,
    /// The place in the order of the last pending entry for each file or folder.
    last_entries: BTreeMap<Inode, u64>,
    changes: u64,
    dirty_bytes: usize,
    /// Draws the order in which the pages of a mapping reach the disk.
    page_order: SplitMix64,
}

impl Disk {
    /// Takes the present content of a folder as durable.
    pub fn new(folder: PathBuf, seed: u64) -> Self {
        Self {
            folder,
            files: BTreeMap::new(),
            mapped: BTreeMap::new(),
            due: BTreeSet::new(),
            cached: BTreeMap::new(),
            journal: Pending::default(),
            last_entries: BTreeMap::new(),
            changes: 0,
            dirty_bytes: 0,
            page_order: SplitMix64::new(seed),
        }
    }

    /// Takes the present content of the folder as durable, and returns the earlier state. No file may be open.
    pub fn forget_changes(&mut self) -> Self {
        let fresh = Self::new(self.folder.clone(), self.page_order.next_u64());
        std::mem::replace(self, fresh)
    }

    /// Takes the image of a file that may change or go from now on, unless it has one.
    pub fn track(&mut self, inode: Inode, path: &Path) -> io::Result<()> {
        if let btree_map::Entry::Vacant(place) = self.files.entry(inode) {
            let image = Content::read(&File::open(path)?)?;
            place.insert(TrackedFile { image, cached_image: None, pending: Pending::default() });
        }
        Ok(())
    }

    /// Notes a shared mapping that is writable, or may become so.
    pub fn map(&mut self, inode: Inode, path: &Path) -> io::Result<()> {
        if self.files.contains_key(&inode) && !self.mapped.contains_key(&inode) {
            self.mapped.insert(inode, MappedFile { reader: File::open(path)?, next_write_back: None });
        }
        Ok(())
    }

    pub fn allow_stores(&mut self, inode: Inode, now: u64) {
        if let Some(file) = self.mapped.get_mut(&inode) {
            file.next_write_back.get_or_insert(now + WRITE_BACK_NANOS);
        }
    }

    pub fn has_read_only_mappings(&self) -> bool {
        self.mapped.values().any(|file| file.next_write_back.is_none())
    }

    /// Records a change that a file has had. A file without an image has no name, and none can return.
    pub fn change_file(&mut self, inode: Inode, change: Change, now: u64) {
        let Some(file) = self.files.get_mut(&inode) else { return };
        if file.pending.next_durable_at().is_none() {
            self.due.insert((now + WRITE_BACK_NANOS, inode));
        }

        self.changes += 1;
        self.dirty_bytes += size_of::<Change>() + change.written_bytes();
        file.pending.push(self.changes, now + WRITE_BACK_NANOS, change);
    }

    /// Notes that the last change of a file has bypassed the page cache. MariaDB counts on the sync of another file to flush it.
    pub fn note_direct_write(&mut self, inode: Inode) {
        self.cached.insert(inode, self.changes);
    }

    /// Records a change of a name or a mode, which concerns these files and folders.
    pub fn change_name(&mut self, change: NameChange, touched: Vec<Inode>, now: u64) {
        let mut memory = size_of::<JournalEntry>();
        if let Some((inode, true)) = change.removed_file() {
            memory += self.files[&inode].image.memory();

            // An open file would go on filling the real folder.
            self.mapped.remove(&inode);
        }

        self.changes += 1;
        self.dirty_bytes += memory;
        self.last_entries.extend(touched.iter().map(|&inode| (inode, self.changes)));
        self.journal.push(self.changes, now + WRITE_BACK_NANOS, JournalEntry { change, touched, memory });
    }

    /// Turns the stores into a part of a mapped file into pending changes.
    fn find_stores(&mut self, inode: Inode, range: Range<u64>, now: u64) -> io::Result<()> {
        let Some(MappedFile { reader, next_write_back: Some(_) }) = self.mapped.get(&inode) else { return Ok(()) };
        let mut pages = self.files[&inode].expected_content().differences(reader, range)?;
        while !pages.is_empty() {
            let page = pages.swap_remove(self.page_order.below(pages.len() as u64) as usize);
            self.change_file(inode, page, now);
        }
        Ok(())
    }

    /// Begins the sync of a file or a folder. Of the stores into a mapping, it covers only those in `range`.
    pub fn sync(&mut self, inode: Inode, range: Range<u64>, now: u64, finished_at: u64) -> io::Result<()> {
        self.find_stores(inode, range, now)?;
        self.flush(inode, u64::MAX, finished_at);
        for (other, last_order) in std::mem::take(&mut self.cached) {
            self.flush(other, last_order, finished_at);
            self.commit_names(other, finished_at);
        }
        self.commit_names(inode, finished_at);
        Ok(())
    }

    /// Follows a sync that has failed: as on ext4, the pages count as clean, and the file keeps its new size.
    pub fn drop_unsynced_writes(&mut self, inode: Inode, range: Range<u64>, now: u64) -> io::Result<()> {
        self.find_stores(inode, range, now)?;
        let Some(file) = self.files.get_mut(&inode) else { return Ok(()) };
        let Some(due) = file.pending.next_durable_at() else { return Ok(()) };
        self.due.remove(&(due, inode));

        file.cached_image = Some(file.expected_content());
        for pending in file.pending.take_all() {
            self.dirty_bytes -= size_of::<Change>() + pending.change.written_bytes();
            match pending.change {
                Change::Write { offset, bytes } => file.image.size = file.image.size.max(offset + bytes.len() as u64),
                other => file.image.apply(&other),
            }
        }
        Ok(())
    }

    pub fn sync_all(&mut self, now: u64, finished_at: u64) -> io::Result<()> {
        for inode in Vec::from_iter(self.mapped.keys().copied()) {
            self.find_stores(inode, 0..u64::MAX, now)?;
        }
        for inode in BTreeSet::from_iter(self.due.iter().map(|&(_, inode)| inode)) {
            self.flush(inode, u64::MAX, finished_at);
        }
        self.journal.sync(u64::MAX, finished_at);
        Ok(())
    }

    fn flush(&mut self, inode: Inode, last_order: u64, finished_at: u64) {
        let Some(file) = self.files.get_mut(&inode) else { return };
        if let Some(earlier) = file.pending.next_durable_at() {
            self.due.remove(&(earlier, inode));
        }
        file.pending.sync(last_order, finished_at);
        self.due.extend(file.pending.next_durable_at().map(|at| (at, inode)));
    }

    fn commit_names(&mut self, inode: Inode, finished_at: u64) {
        if let Some(&last_order) = self.last_entries.get(&inode) {
            self.journal.sync(last_order, finished_at);
        }
    }

    /// Moves the changes that have become durable into the images. It has to be called before processes run at a later time.
    pub fn write_back(&mut self, now: u64) -> io::Result<()> {
        if self.dirty_bytes > MOST_DIRTY_BYTES {
            self.sync_all(now, now)?;
        }

        let mut overdue = Vec::new();
        for (&inode, file) in &mut self.mapped {
            if file.next_write_back.is_some_and(|at| at <= now) {
                file.next_write_back = Some(now + WRITE_BACK_NANOS);
                overdue.push(inode);
            }
        }
        for inode in overdue {
            self.find_stores(inode, 0..u64::MAX, now)?;
            self.flush(inode, u64::MAX, now);
        }

        while let Some(&(at, inode)) = self.due.first()
            && at <= now
        {
            self.due.pop_first();
            self.write_file_back(inode, now);
        }
        while let Some(pending) = self.journal.pop_durable(now) {
            self.retire(pending.order, pending.change);
        }

        let is_clean = self.due.is_empty() && self.journal.next_durable_at().is_none();
        assert!(!is_clean || self.dirty_bytes == 0 && self.last_entries.is_empty(), "each pending change is due");
        Ok(())
    }

    fn write_file_back(&mut self, inode: Inode, now: u64) {
        let Some(file) = self.files.get_mut(&inode) else { return };
        while let Some(pending) = file.pending.pop_durable(now) {
            self.dirty_bytes -= size_of::<Change>() + pending.change.written_bytes();
            file.persist(&pending.change);
        }
        self.due.extend(file.pending.next_durable_at().map(|at| (at, inode)));
    }

    /// Forgets an entry of the journal that has become durable, and the file that it has removed.
    fn retire(&mut self, order: u64, entry: JournalEntry) {
        self.dirty_bytes -= entry.memory;
        for inode in entry.touched {
            if self.last_entries.get(&inode) == Some(&order) {
                self.last_entries.remove(&inode);
            }
        }

        if let Some((inode, true)) = entry.change.removed_file() {
            self.write_file_back(inode, u64::MAX);
            self.files.remove(&inode);
            self.mapped.remove(&inode);
        }
    }
}
