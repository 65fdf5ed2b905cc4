//! A loss of power: the data folder returns to its images, and to the pending changes that survive.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use partita_kernel::{Draw, SplitMix64};

use super::content::{Change, Content, SECTOR_BYTES};
use super::names::Rollback;
use super::pending::PendingChange;
use super::{Disk, Inode, JournalEntry, TrackedFile};
use crate::protocol::{DiskLoss, FileLoss, PowerLoss, Survivors};

/// Decides which pending changes survive.
struct Lottery {
    survivors: Survivors,
    draws: SplitMix64,
    /// The place in the order of the last change that survives, if a prefix of all changes does.
    end_of_prefix: u64,
}

impl Lottery {
    fn surviving_count<T>(&mut self, changes: &[PendingChange<T>]) -> usize {
        match self.survivors {
            Survivors::None => 0,
            Survivors::PrefixOfEachFile if changes.is_empty() => 0,
            Survivors::PrefixOfEachFile => self.draws.below(changes.len() as u64 + 1) as usize,
            Survivors::Prefix { .. } => changes.partition_point(|it| it.order <= self.end_of_prefix),
        }
    }

    /// Cuts the last surviving write of the machine between two of its sectors. Returns the number of bytes that it loses.
    fn tear(&mut self, pending: &mut PendingChange<Change>) -> usize {
        let is_torn = self.survivors == Survivors::Prefix { is_torn: true } && pending.order == self.end_of_prefix;
        let sectors = pending.change.sectors();
        let (Change::Write { offset, bytes }, true, 2..) = (&mut pending.change, is_torn, sectors) else { return 0 };

        let length = bytes.len();
        let end = (*offset / SECTOR_BYTES + 1 + self.draws.below(sectors - 1)) * SECTOR_BYTES;
        bytes.truncate((end - *offset) as usize);
        length - bytes.len()
    }

    /// Returns the content with which a file survives, and its loss.
    fn surviving_content(&mut self, mut file: TrackedFile) -> (Content, FileLoss) {
        let mut changes = file.pending.take_all();
        let lost = changes.split_off(self.surviving_count(&changes));
        let torn_bytes = changes.last_mut().map_or(0, |last| self.tear(last));
        changes.iter().for_each(|pending| file.persist(&pending.change));

        let dropped_bytes = file.cached_image.map_or(0, |cached| cached.bytes_unlike(&file.image));
        let writes = lost.len() as u64 + u64::from(torn_bytes > 0) + u64::from(dropped_bytes > 0);
        let bytes = lost.iter().map(|it| it.change.written_bytes()).sum::<usize>() + torn_bytes + dropped_bytes;
        (file.image, FileLoss { name: String::new(), writes, bytes: bytes as u64, is_torn: torn_bytes > 0 })
    }
}

impl Disk {
    /// Undoes the changes that do not survive. No process may be left. Also returns the old and the new inodes of the removed files
    /// that have come back.
    pub fn lose_power(
        &mut self,
        PowerLoss { survivors, seed, at }: PowerLoss,
    ) -> io::Result<(DiskLoss, Vec<(Inode, Inode)>)> {
        self.write_back(at)?;
        for inode in Vec::from_iter(self.mapped.keys().copied()) {
            self.find_stores(inode, 0..u64::MAX, at)?;
        }

        let paths = files_in(&self.folder)?;
        let mut loss = DiskLoss { unexplained_file: self.unexplained_file(&paths)?, ..DiskLoss::default() };
        let mut lottery = self.lottery(survivors, seed);

        // Whatever is left is durable, and no file is open any more.
        let Self { folder, files, mut journal, .. } = self.forget_changes();

        let mut removed = BTreeMap::new();
        for (inode, file) in files {
            let (content, file_loss) = lottery.surviving_content(file);
            match paths.get(&inode) {
                None => _ = removed.insert(inode, content),
                Some(_) if file_loss.writes == 0 => {}
                Some(path) => {
                    content.write(&File::options().write(true).open(folder.join(path))?)?;
                    loss.files.push(FileLoss { name: path.to_string_lossy().into_owned(), ..file_loss });
                }
            }
        }

        let mut entries = journal.take_all();
        let undone = entries.split_off(lottery.surviving_count(&entries));
        let linked = files_with_further_names(&folder, &paths, &undone)?;
        let mut rollback = Rollback { folder: &folder, linked, removed, restored: Vec::new() };
        undone.iter().rev().try_for_each(|entry| rollback.undo(&entry.change.change))?;

        loss.names = undone.iter().map(|entry| entry.change.change.description()).collect();
        Ok((loss, rollback.restored))
    }

    fn lottery(&self, survivors: Survivors, seed: u64) -> Lottery {
        let of_files = || self.files.values().flat_map(|file| file.pending.iter());

        // Few writes span two sectors, so a torn prefix ends at one of those if it can.
        let mut ends = Vec::from_iter(of_files().filter(|it| it.change.sectors() > 1).map(|it| it.order));
        if ends.is_empty() || survivors != (Survivors::Prefix { is_torn: true }) {
            ends = of_files().map(|it| it.order).chain(self.journal.iter().map(|it| it.order)).chain([0]).collect();
        }
        ends.sort_unstable();

        let mut draws = SplitMix64::new(seed);
        let end_of_prefix = ends[draws.below(ends.len() as u64) as usize];
        Lottery { survivors, draws, end_of_prefix }
    }

    /// Returns a file that differs from its image with all its changes. The tracer cannot know whether that difference was synced.
    fn unexplained_file(&self, paths: &BTreeMap<Inode, PathBuf>) -> io::Result<Option<String>> {
        for (inode, tracked) in &self.files {
            let Some(path) = paths.get(inode) else { continue };
            let file = File::open(self.folder.join(path))?;
            let expected = tracked.expected_content();
            if file.metadata()?.len() != expected.size || !expected.differences(&file, 0..u64::MAX)?.is_empty() {
                return Ok(Some(path.to_string_lossy().into_owned()));
            }
        }
        Ok(None)
    }
}

/// Returns one path for each regular file below a folder.
fn files_in(root: &Path) -> io::Result<BTreeMap<Inode, PathBuf>> {
    let mut files = BTreeMap::new();
    let mut folders = vec![PathBuf::new()];
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(root.join(&folder))? {
            let entry = entry?;
            let metadata = entry.metadata()?;
            if metadata.is_dir() {
                folders.push(folder.join(entry.file_name()));
            } else if metadata.is_file() {
                files.insert(metadata.ino(), folder.join(entry.file_name()));
            }
        }
    }
    Ok(files)
}

/// Returns the files of which some entries have removed one of several names. Those that still have a name are open.
fn files_with_further_names(
    folder: &Path,
    paths: &BTreeMap<Inode, PathBuf>,
    entries: &[PendingChange<JournalEntry>],
) -> io::Result<BTreeMap<Inode, Option<File>>> {
    let mut files = BTreeMap::new();
    for entry in entries {
        if let Some((inode, false)) = entry.change.change.removed_file() {
            files.insert(inode, paths.get(&inode).map(|path| File::open(folder.join(path))).transpose()?);
        }
    }
    Ok(files)
}
