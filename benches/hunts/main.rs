//! Twelve bugs from the literature in four protocols, which were written without sight of the hunt. `bugs.json` describes them, and
//! `witnesses/` has a scripted failure of each.
//!
//! `cargo bench -p partita-benches --bench hunts` compares a hunt without and with walks on them. A further word selects the bugs by name.
#![expect(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "a benchmark reads its arguments and a clock"
)]

mod atlas;
#[path = "../clock.rs"]
mod clock;
mod comparison;
mod fast_paxos;
mod gryff;
mod nopaxos;
mod shared;

use std::error::Error;

use partita::prelude::Registry;
use serde_json::{Value, json};

use shared::register;

/// Returns the built-in kinds, and the four of this benchmark.
fn registry() -> Registry {
    let registry = Registry::standard();
    let registry = register::<fast_paxos::FastPaxos>(registry, "fast_paxos", "A store on Fast Paxos.", 5..=7);
    let registry = register::<gryff::Gryff>(registry, "gryff", "Registers with carstamps, as in Gryff.", 3..=7);
    let registry = register::<atlas::Atlas>(registry, "atlas", "A leaderless store on Atlas.", 5..=7);
    register::<nopaxos::NoPaxos>(registry, "nopaxos", "A store on Network-Ordered Paxos.", 3..=7)
}

fn read(path: &str) -> Result<Value, Box<dyn Error>> {
    Ok(serde_json::from_str(&std::fs::read_to_string(format!("{}/hunts/{path}", env!("CARGO_MANIFEST_DIR")))?)?)
}

fn main() -> Result<(), Box<dyn Error>> {
    let filter = std::env::args().skip(1).find(|word| !word.starts_with('-')).unwrap_or_default();
    let registry = registry();

    let mut designs = Vec::new();
    for bug in read("bugs.json")?.as_array().into_iter().flatten() {
        let [kind, rule] = ["kind", "bug"].map(|field| bug[field].as_str().unwrap_or_default());
        let name = format!("{kind}-{rule}");
        let witness = comparison::scenario(&read(&format!("witnesses/{name}.json"))?, &registry)?;
        assert!(comparison::fails(&witness, witness.seed)?, "the witness of {name} shows no bug");

        let mut design = read(&format!("designs/{kind}.json"))?;
        design["services"]["store"][kind]["replicas"] = bug["replicas"].clone();
        design["services"]["store"][kind]["without"] = json!([rule]);
        designs.push((name, design));
    }

    designs.retain(|(name, _)| name.contains(&filter));
    comparison::print(&designs, &registry, comparison::SECONDS)
}
