//! The readers of histories (EDN, JSON, JSON lines and Jepsen's log) return a history or an error for any bytes.

#![no_main]

use std::hint::black_box;

use partita_import::{Format, Nil, ObjectKind, read};
use partita_report::{history_lines, imported_edn};

const FORMATS: [Format; 4] = [Format::Edn, Format::Json, Format::Jsonl, Format::Log];

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    // The length chooses the options, so that real files are valid inputs.
    let kind = ObjectKind::ALL[bytes.len() % ObjectKind::ALL.len()];
    let choice = bytes.len() / ObjectKind::ALL.len();
    let nil = if choice.is_multiple_of(2) { Nil::Value } else { Nil::Unknown };
    for format in [None, Some(FORMATS[choice / 2 % FORMATS.len()])] {
        black_box(match read(bytes, format, kind, nil) {
            Ok(imported) => imported_edn(&imported) + &history_lines(&imported.history),
            Err(error) => error.to_string(),
        });
    }
});
