//! The integration tests of `cargo test`, as one program: each further one would be linked with the whole library. `laws`, `scenarios` and
//! `services` are also in `heavy.rs`, with more cases; so the golden digests hold with and without optimisation.

mod architecture;
mod cli;
mod contracts;
mod documents;
mod families;
mod faults;
mod findings;
mod kinds;
mod laws;
mod liveness;
mod needed_faults;
mod own_expectation;
mod own_kind;
mod own_library;
mod own_model;
mod own_properties;
mod pending;
mod primary_replica;
mod priorities;
mod promises;
mod raft;
mod replicas;
mod roles;
mod scenarios;
mod schema;
mod services;

#[test]
fn every_file_of_tests_is_compiled() {
    let roots = [include_str!("light.rs"), include_str!("heavy.rs"), include_str!("../Cargo.toml")].concat();
    for entry in std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/tests")).expect("a folder") {
        let file = entry.expect("an entry").file_name();
        if let Some(name) = file.to_string_lossy().strip_suffix(".rs") {
            let is_named = roots.contains(&format!("mod {name};")) || roots.contains(&format!("name = \"{name}\""));
            assert!(is_named, "add `mod {name};` to tests/light.rs or tests/heavy.rs");
        }
    }
}
