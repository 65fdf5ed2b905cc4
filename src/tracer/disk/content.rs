//! A copy of the bytes of one file, and the changes to it.

use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::rc::Rc;

use nix::errno::Errno;
use nix::unistd::{Whence, lseek};

use crate::sys::PAGE_BYTES;

pub const SECTOR_BYTES: u64 = 512;

type Page = [u8; PAGE_BYTES as usize];

static EMPTY_PAGE: Page = [0; PAGE_BYTES as usize];

/// A comparison reads this many bytes at once.
const CHUNK_BYTES: u64 = 64 * PAGE_BYTES;

#[derive(Clone, Debug)]
pub enum Change {
    Write {
        offset: u64,
        bytes: Vec<u8>,
    },
    Resize(u64),
    /// A hole is punched into the file. Its size stays.
    Erase(Range<u64>),
}

impl Change {
    /// Returns the number of sectors that a write touches.
    pub const fn sectors(&self) -> u64 {
        let Self::Write { offset, bytes } = self else { return 0 };
        (*offset + bytes.len() as u64).div_ceil(SECTOR_BYTES) - *offset / SECTOR_BYTES
    }

    pub const fn written_bytes(&self) -> usize {
        if let Self::Write { bytes, .. } = self { bytes.len() } else { 0 }
    }
}

/// The bytes of a file. Holes take no memory, and a clone shares its pages.
#[derive(Clone, Debug, Default)]
pub struct Content {
    pub size: u64,
    /// The pages by their offsets. The bytes beyond the size are zero.
    pages: BTreeMap<u64, Rc<Page>>,
}

const fn start_of_page(offset: u64) -> u64 {
    offset / PAGE_BYTES * PAGE_BYTES
}

impl Content {
    pub fn read(file: &File) -> io::Result<Self> {
        let mut content = Self { size: file.metadata()?.len(), pages: BTreeMap::new() };
        for change in content.differences(file, 0..u64::MAX)? {
            content.apply(&change);
        }
        Ok(content)
    }

    /// Replaces the bytes of a file.
    pub fn write(&self, file: &File) -> io::Result<()> {
        file.set_len(0)?;
        for (&offset, page) in &self.pages {
            file.write_all_at(&page[..], offset)?;
        }
        file.set_len(self.size)
    }

    pub fn memory(&self) -> usize {
        self.pages.len() * size_of::<Page>()
    }

    pub fn apply(&mut self, change: &Change) {
        match change {
            Change::Write { offset, bytes } => self.put(*offset, bytes),
            Change::Resize(size) => {
                self.erase(*size..u64::MAX);
                self.size = *size;
            }
            Change::Erase(range) => self.erase(range.clone()),
        }
    }

    /// Counts the bytes of its pages that differ in another copy.
    pub fn bytes_unlike(&self, other: &Self) -> usize {
        let differing = |(offset, page): (&u64, &Rc<Page>)| {
            let other = other.pages.get(offset).map_or(&EMPTY_PAGE, |page| page);
            page.iter().zip(other).filter(|(own, other)| own != other).count()
        };
        self.pages.iter().map(differing).sum()
    }

    /// Takes over the whole pages of another copy that a write has touched there.
    pub fn copy_pages_of(&mut self, write: &Change, other: &Self) {
        let Change::Write { offset, bytes } = write else { return };
        let pages = other.pages.range(start_of_page(*offset)..*offset + bytes.len() as u64);
        self.pages.extend(pages.map(|(&offset, page)| (offset, Rc::clone(page))));
    }

    fn put(&mut self, mut offset: u64, mut bytes: &[u8]) {
        self.size = self.size.max(offset + bytes.len() as u64);
        while !bytes.is_empty() {
            let start = (offset % PAGE_BYTES) as usize;
            let (part, rest) = bytes.split_at(bytes.len().min(size_of::<Page>() - start));

            // Databases fill their new logs with zeros.
            if self.pages.contains_key(&start_of_page(offset)) || *part != EMPTY_PAGE[..part.len()] {
                let page = self.pages.entry(start_of_page(offset)).or_insert_with(|| Rc::new(EMPTY_PAGE));
                Rc::make_mut(page)[start..][..part.len()].copy_from_slice(part);
            }
            offset += part.len() as u64;
            bytes = rest;
        }
    }

    fn erase(&mut self, range: Range<u64>) {
        let touched = Vec::from_iter(self.pages.range(start_of_page(range.start)..range.end).map(|(&it, _)| it));
        for offset in touched {
            let within = range.start.saturating_sub(offset) as usize..(range.end - offset).min(PAGE_BYTES) as usize;
            if within.len() == size_of::<Page>() {
                self.pages.remove(&offset);
            } else if let Some(page) = self.pages.get_mut(&offset) {
                Rc::make_mut(page)[within].fill(0);
            }
        }
    }

    /// Returns a write for each page of a range in which a file of the same size differs.
    pub fn differences(&self, file: &File, range: Range<u64>) -> io::Result<Vec<Change>> {
        let end = range.end.min(self.size).next_multiple_of(PAGE_BYTES).min(self.size);
        let mut offset = start_of_page(range.start);
        let mut changes = Vec::new();
        let mut buffer = Vec::new();

        while let Some(next) = self.next_data(file, offset)?
            && next < end
        {
            buffer.resize((end - next).min(CHUNK_BYTES) as usize, 0);
            file.read_exact_at(&mut buffer, next)?;

            offset = next;
            for bytes in buffer.chunks(size_of::<Page>()) {
                let own = self.pages.get(&offset).map_or(&EMPTY_PAGE, |page| page);
                if *bytes != own[..bytes.len()] {
                    changes.push(Change::Write { offset, bytes: bytes.to_vec() });
                }
                offset += PAGE_BYTES;
            }
        }
        Ok(changes)
    }

    /// Returns the first page from an offset on that is no hole in both this copy and a file.
    fn next_data(&self, file: &File, offset: u64) -> io::Result<Option<u64>> {
        let of_file = match lseek(file, offset as i64, Whence::SeekData) {
            Ok(data) => Some(start_of_page(data as u64)),
            Err(Errno::ENXIO) => None,
            Err(error) => return Err(error.into()),
        };
        let own = self.pages.range(offset..).next().map(|(&offset, _)| offset);
        Ok(of_file.into_iter().chain(own).min())
    }
}
