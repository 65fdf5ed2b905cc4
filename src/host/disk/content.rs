//! The bytes of one file, in blocks that its copies share.
//!
//! A disk has each file in its cache and on its medium, and again in backups and in clones of the simulation. A block is copied only
//! when one of them changes it.

use std::hash::{Hash, Hasher};
use std::ops::Range;
use std::sync::Arc;

/// A multiple of the size of a sector, and a power of two.
const BLOCK: usize = 4_096;

/// The content of a file.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct FileContent {
    /// The full blocks, of [`BLOCK`] bytes each.
    blocks: Vec<Arc<Vec<u8>>>,
    /// The rest, shorter than a block. It is not shared, because most writes are appends.
    tail: Vec<u8>,
}

impl FileContent {
    pub(super) const EMPTY: Self = Self { blocks: Vec::new(), tail: Vec::new() };

    pub(super) const fn len(&self) -> usize {
        self.blocks.len() * BLOCK + self.tail.len()
    }

    /// Up to `most` bytes from `start` on: fewer at the end of a block or of the file.
    pub(super) fn piece(&self, start: usize, most: usize) -> &[u8] {
        let start = start.min(self.len());
        let rest = &self.blocks.get(start / BLOCK).map_or(&self.tail, Arc::as_ref)[start % BLOCK..];
        &rest[..most.min(rest.len())]
    }

    /// The bytes in a range, as far as the file has them.
    pub(super) fn read(&self, range: Range<usize>) -> Vec<u8> {
        let length = range.end.min(self.len()).saturating_sub(range.start);
        let mut bytes = Vec::with_capacity(length);
        while bytes.len() < length {
            bytes.extend_from_slice(self.piece(range.start + bytes.len(), length - bytes.len()));
        }
        bytes
    }

    /// Writes at any offset. A gap after the end is filled with zeros.
    pub(super) fn write(&mut self, mut offset: usize, mut data: &[u8]) {
        if offset > self.len() {
            self.resize(offset);
        }
        while offset < self.len() && !data.is_empty() {
            let block = self.blocks.get_mut(offset / BLOCK).map_or(&mut self.tail, Arc::make_mut);
            let old = &mut block[offset % BLOCK..];
            let (new, rest) = data.split_at(data.len().min(old.len()));
            old[..new.len()].copy_from_slice(new);
            (offset, data) = (offset + new.len(), rest);
        }
        self.append(data);
    }

    fn append(&mut self, mut data: &[u8]) {
        while !data.is_empty() {
            let (new, rest) = data.split_at(data.len().min(BLOCK - self.tail.len()));
            if self.tail.len() + new.len() > self.tail.capacity() {
                let capacity = (self.len() + new.len()).next_power_of_two().min(BLOCK);
                self.tail.reserve_exact(capacity - self.tail.len());
            }
            self.tail.extend_from_slice(new);
            if self.tail.len() == BLOCK {
                self.blocks.push(Arc::new(std::mem::take(&mut self.tail)));
            }
            data = rest;
        }
    }

    /// Cuts the file, or fills it up with zeros.
    pub(super) fn resize(&mut self, length: usize) {
        let blocks = length / BLOCK;
        if blocks > self.blocks.len() {
            self.append(&[0; BLOCK][self.tail.len()..]);
            self.blocks.resize(blocks, Arc::new(vec![0; BLOCK]));
        } else if let Some(last) = self.blocks.drain(blocks..).next() {
            self.tail = Arc::unwrap_or_clone(last);
        }
        self.tail.resize(length % BLOCK, 0);
    }

    /// Within a range of bytes, shares the blocks of `other` that equal this file's own.
    pub(super) fn share(&mut self, other: &Self, range: Range<usize>) {
        let pairs = self.blocks.iter_mut().zip(&other.blocks);
        for (own, theirs) in pairs.take(range.end.div_ceil(BLOCK)).skip(range.start / BLOCK) {
            if own == theirs {
                *own = Arc::clone(theirs);
            }
        }
    }
}

/// Hashes like one `Vec` of the bytes, so that the hash of a final state does not depend on [`BLOCK`].
impl Hash for FileContent {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.read(0..self.len()).hash(state);
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::super::{Disk, DiskOperation};
    use super::*;
    use partita_kernel::stable_hash;

    /// Positions and lengths, half of them at the edge of a block.
    fn sizes() -> impl Strategy<Value = usize> {
        prop_oneof![0..3 * BLOCK, (0..4usize, 0..3usize).prop_map(|(block, off)| (block * BLOCK + off).max(1) - 1)]
    }

    proptest! {
        #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]
        #[test]
        fn behaves_as_a_vector_and_leaves_copies_alone(steps in prop::collection::vec((0..3, sizes(), sizes()), 0..8)) {
            let (mut content, mut model) = (FileContent::EMPTY, Vec::new());
            for (step, (kind, at, length)) in steps.into_iter().enumerate() {
                let (copy, before) = (content.clone(), model.clone());
                if kind == 0 {
                    content.resize(at);
                    model.resize(at, 0);
                } else {
                    let data: Vec<_> = (step..step + length).map(|byte| (byte % 251) as u8).collect();
                    content.write(at, &data);
                    model.resize(model.len().max(at + length), 0);
                    model[at..at + length].copy_from_slice(&data);
                }
                content.share(&copy, 0..usize::MAX);
                prop_assert_eq!(copy.read(0..usize::MAX), before);
                prop_assert_eq!(stable_hash(&content), stable_hash(&model));
                let within = |position: usize| position.min(model.len());
                prop_assert_eq!(content.read(length..length + at), &model[within(length)..within(length + at)]);
            }
        }
    }

    #[test]
    fn a_disk_holds_a_synced_file_once() {
        let mut disk = Disk::default();
        for _ in 0..100 {
            disk.execute(DiskOperation::Append { file: "log".into(), data: vec![7; BLOCK / 10] }).unwrap();
            disk.execute(DiskOperation::Sync { file: "log".into() }).unwrap();
        }
        let owners: Vec<_> = disk.durable.named("log").unwrap().blocks.iter().map(Arc::strong_count).collect();
        assert_eq!(owners, [2; 9]);
    }
}
