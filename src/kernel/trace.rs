//! The trace of a run: always counted and hashed, kept on demand, with a canonical form in bytes.

use super::digest::Digest;
use super::interner::Interner;
use super::time::Time;
use std::io::{self, Write};

mod form;

pub use form::{DecodedTrace, TraceError};

/// The part of a trace record that the digest covers. Two runs are the same if they have the same facts in the same order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Fact {
    /// When it happened.
    pub time: Time,
    /// What kind of thing it is; the kernel knows no kinds.
    pub tag: u8,
    /// A number whose meaning depends on the tag, such as who acted.
    pub a: u32,
    /// A second such number, such as the node acted upon.
    pub b: u32,
    /// A third such number, such as the id of a message.
    pub c: u64,
    /// The stable hash of what was carried, or 0.
    pub payload: u64,
}

impl Fact {
    #[inline]
    fn words(&self) -> [u64; 5] {
        let parties = u64::from(self.a) << 32 | u64::from(self.b);
        [self.time.as_nanos(), u64::from(self.tag), parties, self.c, self.payload]
    }
}

/// The id of a text in a trace's table of labels.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct LabelId(u32);

impl LabelId {
    /// Returns the place of the text in the table.
    pub const fn number(self) -> u32 {
        self.0
    }
}

/// One line of a kept trace. Its sequence number is its place in the trace, from 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Record {
    /// What happened: the part that is hashed.
    pub fact: Fact,
    /// The sequence number of the earlier record that led to it, if one did.
    pub cause: Option<u64>,
    /// Its label, whose text the trace stores.
    pub label: LabelId,
}

impl Record {
    /// Returns the sequence number of the first record whose fact differs between two traces, or that only one of them has.
    /// Causes and labels are not compared.
    pub fn first_difference(one: &[Self], other: &[Self]) -> Option<usize> {
        let differing = one.iter().zip(other).position(|(one, other)| one.fact != other.fact);
        differing.or_else(|| (one.len() != other.len()).then_some(one.len().min(other.len())))
    }
}

/// The trace of a run.
#[derive(Clone, Debug)]
pub struct Trace {
    digest: Digest,
    kept: Option<KeptRecords>,
}

impl Trace {
    /// A trace that counts and hashes, and keeps nothing.
    pub const fn counting() -> Self {
        Self { digest: Digest::new(), kept: None }
    }

    /// A trace that also keeps every record.
    pub fn keeping() -> Self {
        Self { digest: Digest::new(), kept: Some(KeptRecords::default()) }
    }

    /// Whether records are kept. If not, labels are not looked at, and need not be put together.
    #[inline]
    pub const fn is_keeping(&self) -> bool {
        self.kept.is_some()
    }

    /// Records the next fact and returns its sequence number. The digest does not depend on `cause` or `label`. A cause that is not
    /// the number of an earlier record is dropped.
    #[inline]
    pub fn enter(&mut self, fact: Fact, cause: Option<u64>, label: &str) -> u64 {
        let sequence = self.count(fact);
        self.keep(fact, cause, label);
        sequence
    }

    /// The first half of [`Self::enter`], which needs no label.
    #[inline(always)]
    pub fn count(&mut self, fact: Fact) -> u64 {
        let sequence = self.digest.count();
        self.digest.record(fact.words());
        sequence
    }

    /// The second half: keeps the fact that was counted last, if records are kept.
    #[inline]
    pub fn keep(&mut self, fact: Fact, cause: Option<u64>, label: &str) {
        if let Some(kept) = &mut self.kept {
            kept.keep(fact, cause.filter(|cause| *cause < self.digest.count() - 1), label);
        }
    }

    /// The digest of everything that was entered.
    #[inline]
    pub const fn digest(&self) -> &Digest {
        &self.digest
    }

    /// The kept records by sequence number; none if only counted.
    pub fn records(&self) -> &[Record] {
        self.kept.as_ref().map_or(&[], |kept| &kept.records)
    }

    /// The text of a record's label; empty for one of another trace.
    pub fn label(&self, id: LabelId) -> &str {
        self.kept.as_ref().and_then(|kept| kept.labels.texts().get(id.0 as usize)).unwrap_or_default()
    }

    /// The canonical form, with a header for readers; nothing if the records were not kept.
    ///
    /// Version 1, all integers little-endian; a text is its length in bytes, u64, and those bytes:
    ///
    /// ```text
    /// magic     8 bytes: "partita" and 0x1a
    /// version   u32: 1
    /// header    text, opaque to the kernel
    /// labels    u64 n, then n texts in UTF-8: the empty one, then in order of first use
    /// records   u64 n, then n of
    ///             time u64 (nanoseconds), tag u8, a u32, b u32, c u64, payload u64
    ///             cause u64 (2^64 - 1 for none), label u32
    /// digest    u64, of the facts: see Digest
    /// checksum  u64, of all bytes before it: see StableHasher
    /// ```
    pub fn encode(&self, header: &[u8]) -> Option<Vec<u8>> {
        let mut bytes = Vec::new();
        self.encode_into(&mut bytes, header.len() as u64, &|out| out.write_all(header)).ok()?;
        self.is_keeping().then_some(bytes)
    }

    /// Writes the bytes of [`Self::encode`] piece by piece, with a header of `header_length` bytes from `write_header`.
    ///
    /// # Errors
    /// If a write fails.
    pub fn encode_into(
        &self,
        out: &mut dyn Write,
        header_length: u64,
        write_header: &dyn Fn(&mut dyn Write) -> io::Result<()>,
    ) -> io::Result<()> {
        let Some(kept) = &self.kept else { return Ok(()) };
        form::encode(out, (header_length, write_header), kept.labels.texts(), &kept.records, self.digest_of_records())
    }

    /// Returns the digest of the kept records. It is that of the run, unless they are an excerpt.
    pub fn digest_of_records(&self) -> u64 {
        let is_whole = self.records().len() as u64 == self.digest.count();
        if is_whole { self.digest.value() } else { form::digest_of(self.records()) }
    }

    /// Replaces the kept records by those of another trace, such as an excerpt of this one. The digest stays.
    pub fn replace_records(&mut self, other: Self) {
        self.kept = other.kept;
    }

    /// Starts over, keeping or counting as before, and keeps the memory.
    pub fn reset(&mut self) {
        self.digest.reset();
        if let Some(kept) = &mut self.kept {
            kept.records.clear();
            kept.labels = KeptRecords::default().labels;
        }
    }
}

#[derive(Clone, Debug)]
struct KeptRecords {
    records: Vec<Record>,
    /// The label with the number 0 is the empty one.
    labels: Interner,
}

impl KeptRecords {
    #[cold]
    fn keep(&mut self, fact: Fact, cause: Option<u64>, label: &str) {
        // The C library may compare empty texts slowly, because they point to no memory.
        let label = LabelId(if label.is_empty() { 0 } else { self.labels.intern(label) });
        self.records.push(Record { fact, cause, label });
    }
}

impl Default for KeptRecords {
    fn default() -> Self {
        let mut labels = Interner::default();
        labels.intern("");
        Self { records: Vec::new(), labels }
    }
}

#[cfg(test)]
mod tests;
