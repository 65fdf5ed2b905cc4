//! The reader of course files returns a course or errors for any text. The playground's request reaches it without a file.

#![no_main]

use std::hint::black_box;

use serde_json::json;

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    let request = json!({ "course": { "name": "fuzz.json", "text": String::from_utf8_lossy(bytes) } });
    black_box(partita::playground::answer(&request.to_string(), &mut |_| {}));
});
