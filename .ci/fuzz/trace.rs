//! The trace reader returns a trace or an error for any bytes, and every trace can be converted and explained.

#![no_main]

use std::hash::Hasher;
use std::hint::black_box;

use partita_kernel::{Digest, StableHasher};
use partita_report::{TraceFile, TraceForm, why};

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    match TraceFile::decode(sealed(bytes).as_deref().unwrap_or(bytes)) {
        Ok(trace) => {
            black_box(TraceForm::ALL.map(|form| form.write(&trace)));
            black_box(why(&trace, trace.len() / 2, 0));
        }
        Err(error) => drop(black_box(error.to_string())),
    }
});

/// Corrects the number of records, the digest and the checksum, which would reject nearly every mutation. `Trace::encode` documents
/// the layout.
fn sealed(bytes: &[u8]) -> Option<Vec<u8>> {
    let mut rest = bytes.get(12..)?;
    skip_text(&mut rest)?;
    for _ in 0..take_number(&mut rest)? {
        skip_text(&mut rest)?;
    }
    let head = &bytes[..bytes.len() - rest.len()];
    take_number(&mut rest)?;
    let (records, _) = rest.as_chunks::<45>();
    let mut digest = Digest::new();
    for record in records {
        let [time, tag, a, b, c, payload] = [0..8, 8..9, 9..13, 13..17, 17..25, 25..33].map(|at| number(&record[at]));
        digest.record([time, tag, a << 32 | b, c, payload]);
    }
    let count = (records.len() as u64).to_le_bytes();
    let mut file = [head, &count, records.as_flattened(), &digest.value().to_le_bytes()].concat();
    let mut checksum = StableHasher::new();
    checksum.write(&file);
    file.extend(checksum.finish().to_le_bytes());
    Some(file)
}

fn number(little_endian: &[u8]) -> u64 {
    little_endian.iter().rfold(0, |number, &byte| number << 8 | u64::from(byte))
}

fn take_number(rest: &mut &[u8]) -> Option<u64> {
    rest.split_off(..8).map(number)
}

fn skip_text(rest: &mut &[u8]) -> Option<()> {
    let length = usize::try_from(take_number(rest)?).ok()?;
    rest.split_off(..length).map(drop)
}
