//! The contents of a disk at one moment, and the changes that lead to the next.

use std::collections::BTreeMap;
use std::ops::Range;

use super::SECTOR_BYTES;
use super::content::FileContent;

const SECTOR: usize = SECTOR_BYTES as usize;

/// The identity of a file. A rename keeps it; a new file under an old name gets another.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(super) struct FileId(pub(super) u64);

/// A change of a disk. Changes of names are atomic; a write reaches the disk sector by sector.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum DiskChange {
    Create { name: String, file: FileId },
    Rename { from: String, to: String },
    Remove { name: String },
    Truncate { file: FileId, length: usize },
    Write { file: FileId, offset: usize, data: Vec<u8> },
}

/// Names and contents of all files.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Image {
    pub(super) names: BTreeMap<String, FileId>,
    contents: BTreeMap<FileId, FileContent>,
    bytes: u64,
}

impl DiskChange {
    /// The file whose content changes; none for a change of names.
    pub(super) const fn file(&self) -> Option<FileId> {
        match self {
            Self::Truncate { file, .. } | Self::Write { file, .. } => Some(*file),
            Self::Create { .. } | Self::Rename { .. } | Self::Remove { .. } => None,
        }
    }

    /// The sectors that a write covers, wholly or in part; none for other changes.
    pub(super) fn sectors(&self) -> Range<usize> {
        match self {
            Self::Write { offset, data, .. } => offset / SECTOR..(offset + data.len()).div_ceil(SECTOR),
            _ => 0..0,
        }
    }

    /// Returns the number of parts of the change that can survive a crash independently.
    pub(super) fn parts(&self) -> usize {
        self.sectors().len().max(1)
    }

    /// How many bytes of a write lie in `sector`.
    pub(super) fn bytes_in(&self, sector: usize) -> usize {
        match self {
            Self::Write { offset, data, .. } => {
                let end = (offset + data.len()).min((sector + 1) * SECTOR);
                end.saturating_sub(*(offset.max(&(sector * SECTOR))))
            }
            _ => 0,
        }
    }

    /// Whether it decides the byte at `position` of its file.
    pub(super) fn covers(&self, position: usize) -> bool {
        match self {
            Self::Write { offset, data, .. } => (*offset..offset + data.len()).contains(&position),
            Self::Truncate { length, .. } => *length <= position,
            Self::Create { .. } | Self::Rename { .. } | Self::Remove { .. } => false,
        }
    }
}

impl Image {
    /// The bytes of all files, holes included.
    pub(super) const fn bytes(&self) -> u64 {
        self.bytes
    }

    pub(super) fn holds(&self, file: FileId) -> bool {
        self.contents.contains_key(&file)
    }

    pub(super) fn content(&self, file: FileId) -> &FileContent {
        self.contents.get(&file).unwrap_or(const { &FileContent::EMPTY })
    }

    /// Flips some bits of one byte.
    pub(super) fn flip(&mut self, file: FileId, position: usize, mask: u8) {
        if let &[byte] = self.content(file).piece(position, 1) {
            self.write(file, position, &[byte ^ mask]);
        }
    }

    /// Shares the memory of a write with another image that has it too.
    pub(super) fn share(&mut self, other: &Self, change: &DiskChange) {
        if let DiskChange::Write { file, offset, data } = change
            && let Some(content) = self.contents.get_mut(file)
        {
            content.share(other.content(*file), *offset..offset + data.len());
        }
    }

    /// The content of the file of that name.
    pub(super) fn named(&self, name: &str) -> Option<&FileContent> {
        self.names.get(name).map(|&file| self.content(file))
    }

    /// The part of a file that lies in `sector`; shorter at the file's end.
    pub(super) fn sector(&self, file: FileId, sector: usize) -> &[u8] {
        self.content(file).piece(sector.saturating_mul(SECTOR), SECTOR)
    }

    /// Every sector of every file.
    pub(super) fn sectors(&self) -> impl Iterator<Item = (FileId, usize)> + '_ {
        let of = |(&file, content): (&FileId, &FileContent)| {
            (0..content.len().div_ceil(SECTOR)).map(move |sector| (file, sector))
        };
        self.contents.iter().flat_map(of)
    }

    /// Puts as much of `data` into a sector as the file has room for there; what is left of the sector becomes 0.
    pub(super) fn overwrite_sector(&mut self, file: FileId, sector: usize, data: &[u8]) {
        let length = self.sector(file, sector).len();
        let mut filled = vec![0; length];
        let room = length.min(data.len());
        filled[..room].copy_from_slice(&data[..room]);
        self.write(file, sector * SECTOR, &filled);
    }

    /// Applies a change. A change of a file that the image lacks is ignored, since the file's creation was lost.
    pub(super) fn apply(&mut self, change: &DiskChange) {
        match change {
            DiskChange::Create { name, file } => {
                // The name can exist already only if the disk was damaged.
                let replaced = self.names.insert(name.clone(), *file);
                self.forget(replaced);
                self.contents.insert(*file, FileContent::EMPTY);
            }
            DiskChange::Rename { from, to } => {
                if let Some(file) = self.names.remove(from) {
                    let replaced = self.names.insert(to.clone(), file);
                    self.forget(replaced);
                }
            }
            DiskChange::Remove { name } => {
                let removed = self.names.remove(name);
                self.forget(removed);
            }
            DiskChange::Truncate { file, length } => self.resize(*file, *length),
            DiskChange::Write { file, offset, data } => self.write(*file, *offset, data),
        }
    }

    /// Applies the parts of `changes` that `survives` marks, in order. A sector is written back as it was in the page cache after
    /// the write, so it includes older writes that would otherwise be lost.
    pub(super) fn apply_surviving(&mut self, changes: &[DiskChange], survives: &[Vec<bool>]) {
        let mut cache = self.clone();
        for (change, parts) in changes.iter().zip(survives) {
            cache.apply(change);
            match change {
                DiskChange::Write { file, .. } => {
                    for (sector, _) in change.sectors().zip(parts).filter(|(_, survives)| **survives) {
                        self.write_sector(*file, sector, cache.sector(*file, sector));
                    }
                }
                _ if parts[0] => self.apply(change),
                _ => {}
            }
        }
    }

    /// Writes the last sector of a file, and zeroes the rest of the sector after `data`.
    fn write_sector(&mut self, file: FileId, sector: usize, data: &[u8]) {
        self.write(file, sector * SECTOR, data);
        let behind = self.sector(file, sector).len().saturating_sub(data.len());
        self.write(file, sector * SECTOR + data.len(), &[0; SECTOR][..behind]);
    }

    fn write(&mut self, file: FileId, offset: usize, data: &[u8]) {
        let Some(content) = self.contents.get_mut(&file) else { return };
        self.bytes += (offset + data.len()).saturating_sub(content.len()) as u64;
        content.write(offset, data);
    }

    fn resize(&mut self, file: FileId, length: usize) {
        if let Some(content) = self.contents.get_mut(&file) {
            self.bytes = self.bytes - content.len() as u64 + length as u64;
            content.resize(length);
        }
    }

    fn forget(&mut self, file: Option<FileId>) {
        if let Some(content) = file.and_then(|file| self.contents.remove(&file)) {
            self.bytes -= content.len() as u64;
        }
    }
}
