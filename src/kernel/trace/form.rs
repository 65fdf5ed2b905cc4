//! The canonical form of a trace, written and read; [`Trace::encode`](super::Trace::encode) gives its layout.

use super::{Fact, LabelId, Record};
use crate::digest::Digest;
use crate::hash::StableHasher;
use crate::interner::TextList;
use crate::time::Time;
use std::hash::Hasher;
use std::io::{self, Write};

const MAGIC: [u8; 8] = *b"partita\x1a";
const VERSION: u32 = 1;
const NO_CAUSE: u64 = u64::MAX;
const RECORD_BYTES: usize = 45;

/// The number of bytes from which an encoder passes them on.
const CHUNK_BYTES: usize = 1 << 16;

/// A trace read back from its canonical form.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DecodedTrace {
    /// The header, as it was given to [`Trace::encode`](super::Trace::encode).
    pub header: Vec<u8>,
    /// The records by sequence number.
    pub records: Vec<Record>,
    /// The digest of the records.
    pub digest: u64,
    labels: TextList,
}

/// Why some bytes are not a trace.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TraceError {
    /// They do not start as a trace does.
    #[error("this is not a trace: it does not start with `partita`")]
    NotATrace,
    /// They are a trace of a version that this program cannot read.
    #[error("this trace has format version {0}; this program reads version {VERSION}")]
    Version(u32),
    /// They end too early.
    #[error("the trace is truncated")]
    Truncated,
    /// They were changed after they were written. The text says which check failed.
    #[error("the trace is corrupted: {0}")]
    Corrupted(&'static str),
}

impl DecodedTrace {
    /// Reads the canonical form.
    ///
    /// # Errors
    /// If the bytes are anything else, down to one changed bit.
    pub fn decode(bytes: &[u8]) -> Result<Self, TraceError> {
        let mut reader = Reader(bytes);
        if !MAGIC.starts_with(&bytes[..bytes.len().min(MAGIC.len())]) {
            return Err(TraceError::NotATrace);
        }
        reader.take(MAGIC.len())?;
        match reader.u32()? {
            VERSION => (),
            other => return Err(TraceError::Version(other)),
        }
        let header = reader.text()?.to_vec();
        let labels = reader.labels()?;
        let records = reader.records(labels.iter().len())?;
        let digest = reader.u64()?;
        let hashed = bytes.len() - reader.0.len();
        let checksum = reader.u64()?;
        if !reader.0.is_empty() {
            return Err(TraceError::Corrupted("data follows its end"));
        }
        if checksum != checksum_of(&bytes[..hashed]) {
            return Err(TraceError::Corrupted("its checksum does not match its content"));
        }
        if digest != digest_of(&records) {
            return Err(TraceError::Corrupted("its digest does not match its records"));
        }
        Ok(Self { header, records, digest, labels })
    }

    /// The text of a record's label; empty for one of another trace.
    pub fn label(&self, id: LabelId) -> &str {
        self.labels.get(id.0 as usize).unwrap_or_default()
    }
}

/// The length of a header, and the function that writes it.
type Header<'a> = (u64, &'a dyn Fn(&mut dyn Write) -> io::Result<()>);

pub(super) fn encode(
    out: &mut dyn Write,
    (header_length, write_header): Header<'_>,
    labels: &TextList,
    records: &[Record],
    digest: u64,
) -> io::Result<()> {
    let mut encoder = Encoder { out, bytes: Vec::new(), checksum: StableHasher::new() };
    encoder.bytes.extend(MAGIC);
    encoder.bytes.extend(VERSION.to_le_bytes());
    encoder.bytes.extend(header_length.to_le_bytes());
    write_header(&mut encoder)?;

    encoder.bytes.extend((labels.iter().len() as u64).to_le_bytes());
    for label in labels.iter() {
        encoder.bytes.extend((label.len() as u64).to_le_bytes());
        encoder.write_all(label.as_bytes())?;
    }

    encoder.bytes.extend((records.len() as u64).to_le_bytes());
    for Record { fact, cause, label } in records {
        let bytes = &mut encoder.bytes;
        bytes.extend(fact.time.as_nanos().to_le_bytes());
        bytes.push(fact.tag);
        bytes.extend(fact.a.to_le_bytes());
        bytes.extend(fact.b.to_le_bytes());
        bytes.extend(fact.c.to_le_bytes());
        bytes.extend(fact.payload.to_le_bytes());
        bytes.extend(cause.unwrap_or(NO_CAUSE).to_le_bytes());
        encoder.write_all(&label.0.to_le_bytes())?;
    }

    encoder.bytes.extend(digest.to_le_bytes());
    let Encoder { out, mut bytes, mut checksum } = encoder;
    checksum.write(&bytes);
    bytes.extend(checksum.finish().to_le_bytes());
    out.write_all(&bytes)
}

/// A buffer that computes the checksum of the bytes that it passes on.
struct Encoder<'a> {
    out: &'a mut dyn Write,
    bytes: Vec<u8>,
    checksum: StableHasher,
}

impl Write for Encoder<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.bytes.extend_from_slice(bytes);
        if self.bytes.len() >= CHUNK_BYTES {
            self.flush()?;
        }
        Ok(bytes.len())
    }

    /// Passes on whole words only, which the hasher reads just as it would within one long slice.
    fn flush(&mut self) -> io::Result<()> {
        let (words, _) = self.bytes.as_chunks::<8>();
        words.iter().for_each(|word| self.checksum.write_u64(u64::from_le_bytes(*word)));

        let passed = words.as_flattened().len();
        self.out.write_all(&self.bytes[..passed])?;
        self.bytes.drain(..passed);
        Ok(())
    }
}

fn checksum_of(bytes: &[u8]) -> u64 {
    let mut hasher = StableHasher::new();
    hasher.write(bytes);
    hasher.finish()
}

pub(super) fn digest_of(records: &[Record]) -> u64 {
    let mut digest = Digest::new();
    records.iter().for_each(|record| digest.record(record.fact.words()));
    digest.value()
}

/// What is left to read.
struct Reader<'a>(&'a [u8]);

impl<'a> Reader<'a> {
    fn take(&mut self, length: usize) -> Result<&'a [u8], TraceError> {
        let (taken, rest) = self.0.split_at_checked(length).ok_or(TraceError::Truncated)?;
        self.0 = rest;
        Ok(taken)
    }

    fn array<const N: usize>(&mut self) -> Result<[u8; N], TraceError> {
        let (taken, rest) = self.0.split_first_chunk().ok_or(TraceError::Truncated)?;
        self.0 = rest;
        Ok(*taken)
    }

    fn u32(&mut self) -> Result<u32, TraceError> {
        self.array().map(u32::from_le_bytes)
    }

    fn u64(&mut self) -> Result<u64, TraceError> {
        self.array().map(u64::from_le_bytes)
    }

    fn text(&mut self) -> Result<&'a [u8], TraceError> {
        let length = self.u64()?;
        self.take(usize::try_from(length).map_err(|_| TraceError::Truncated)?)
    }

    fn labels(&mut self) -> Result<TextList, TraceError> {
        let count = self.u64()?;
        let mut labels = TextList::default();
        for _ in 0..count {
            let text = str::from_utf8(self.text()?).map_err(|_| TraceError::Corrupted("a label is not UTF-8"))?;
            labels.push(text);
        }
        Ok(labels)
    }

    fn records(&mut self, labels: usize) -> Result<Vec<Record>, TraceError> {
        let count = self.u64()?;

        // The remaining bytes limit the allocation, so a wrong count costs no memory.
        let mut records = Vec::with_capacity(count.min((self.0.len() / RECORD_BYTES) as u64) as usize);
        for sequence in 0..count {
            records.push(self.record(sequence, labels)?);
        }
        Ok(records)
    }

    fn record(&mut self, sequence: u64, labels: usize) -> Result<Record, TraceError> {
        let fact = Fact {
            time: Time::from_nanos(self.u64()?),
            tag: self.array::<1>()?[0],
            a: self.u32()?,
            b: self.u32()?,
            c: self.u64()?,
            payload: self.u64()?,
        };
        let cause = match self.u64()? {
            NO_CAUSE => None,
            cause if cause < sequence => Some(cause),
            _ => return Err(TraceError::Corrupted("a record is not caused by an earlier one")),
        };
        let label = LabelId(self.u32()?);
        if label.0 as usize >= labels {
            return Err(TraceError::Corrupted("a record has no label"));
        }
        Ok(Record { fact, cause, label })
    }
}
