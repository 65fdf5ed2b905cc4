//! The scenario reader returns a scenario or errors for any bytes, also if they extend a base or contain a design.

#![no_main]

use std::hint::black_box;
use std::sync::LazyLock;

use partita::scenario::{Document, Problems, Registry, Scenario};
use partita_explore::origin::Origin;

static REGISTRY: LazyLock<Registry> = LazyLock::new(Registry::standard);

const SHOP: &[u8] = include_bytes!("../../examples/shop.json");

fn read(bytes: &[u8]) -> Result<(), Problems> {
    // Any base but the shop is the input itself, which makes a cycle.
    let load = |_: &str, base: &str| Ok((base.to_owned(), if base == "shop.json" { SHOP } else { bytes }.to_vec()));
    let document = Document::parse("fuzz.json", bytes)?.flattened(&load)?;

    if let Some(stated) = Origin::stated_in(&document) {
        stated.origin.read("fuzz.json", &REGISTRY)?;
    }
    Scenario::read(&document, &REGISTRY).map(drop)
}

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    if let Err(problems) = read(bytes) {
        black_box(problems.to_string());
    }
});
