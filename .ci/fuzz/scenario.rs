//! The scenario reader returns a scenario or errors for any bytes.

#![no_main]

use std::hint::black_box;
use std::sync::LazyLock;

use partita::scenario::{Registry, Scenario};

static REGISTRY: LazyLock<Registry> = LazyLock::new(Registry::standard);

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    if let Err(problems) = Scenario::parse("fuzz.json", bytes, &REGISTRY) {
        black_box(problems.to_string());
    }
});
