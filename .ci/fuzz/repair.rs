//! The writer of `--repair` turns any file into any other design: its output parses to that design, and keeps the line ends.
//!
//! An input is the old file and the new one, with a form feed between them. The writer is private, so its sources are included.

#![no_main]

#[path = "../../src/course/edits/references.rs"]
mod references;
#[path = "../../src/course/edits/text.rs"]
mod text;

use std::hint::black_box;

use partita::scenario::Document;
use partita_advice::remedies::differences;
use serde_json::Value;

const FORM_FEED: u8 = 0x0c;
const SHOP: &[u8] = include_bytes!("../../examples/shop.json");

fn parsed(bytes: &[u8]) -> Option<Document> {
    Document::parse("fuzz.json", bytes).ok()
}

fn with_base(document: &Document) -> Option<Value> {
    let whole = document.clone().flattened(&|_, base| Ok((base.to_owned(), SHOP.to_vec()))).ok()?;
    Some(whole.tree().to_value())
}

/// Writes a value over an old file, and returns the result as it is read back.
fn written(old: &Document, wanted: &Value) -> Document {
    let output = text::rewritten(old, wanted);
    let new = parsed(output.as_bytes()).expect("the output parses");
    assert_eq!(new.tree().to_value(), *wanted);

    let has_bare_line_feed = |document: &Document| document.source().text.replace("\r\n", "").contains('\n');
    assert!(!old.source().text.contains("\r\n") || has_bare_line_feed(old) || !has_bare_line_feed(&new));
    new
}

/// Whether a value can be the result of a repair, which changes only the fields of services and clients.
fn is_repair(old: &Value, new: &Value) -> bool {
    let is_setting = |pointer: &str| pointer.starts_with("/services/") || pointer.starts_with("/clients/");
    differences(old, new).iter().all(|edit| is_setting(&edit.pointer))
}

fn check(bytes: &[u8], edited: &[u8]) -> Option<()> {
    let old = parsed(bytes)?;
    let own = old.tree().to_value();
    own.get("version").or(own.get("extends"))?;
    assert_eq!(text::rewritten(&old, &own), old.source().text);

    let mut wanted = parsed(edited)?.tree().to_value();
    wanted.get("version")?;
    written(&old, &wanted);

    let assembled = with_base(&old)?;
    if is_repair(&assembled, &wanted) {
        let new = written(&old, &references::own_part(&own, &assembled, &wanted));
        assert_eq!(differences(&with_base(&new)?, &wanted), []);
    }

    references::follow_moved_guards(&mut wanted);
    black_box(references::with_parameters_in_use(&assembled, &wanted));
    Some(())
}

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    if let Some(place) = bytes.iter().position(|&byte| byte == FORM_FEED) {
        check(&bytes[..place], &bytes[place + 1..]);
    }
});
