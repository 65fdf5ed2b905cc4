//! The cluster inside Partita.

mod glue;

use serde_json::Value;

fn hunt(options: &[&str]) -> Value {
    let mut output = Vec::new();
    let words = ["simulate", "hunt", "cluster.json", "--format", "json"].iter().chain(options).map(Into::into);
    partita::cli::run_with(&glue::registry(), words, &mut output, &mut std::io::stderr(), false);
    serde_json::from_slice(&output).unwrap()
}

#[test]
fn a_hunt_finds_the_stale_read_of_a_leader_that_asks_nobody() {
    let hunt = hunt(&["--set", "/services/kv/cluster/env/READS=\"local\"", "--seeds", "0..20", "--no-shrink"]);
    assert_eq!(hunt["failure"]["check"], "linearizable", "{hunt}");
}

#[test]
fn confirmed_reads_hold() {
    let hunt = hunt(&["--seeds", "0..20"]);
    assert_eq!((&hunt["verdict"], &hunt["inconclusive"]), (&"holds".into(), &0.into()), "{hunt}");
}

#[test]
fn the_guide_shows_the_glue_and_the_file() {
    let guide = include_str!("../../../../docs/programs.md");
    let (_, glue) = include_str!("glue/mod.rs").split_once("StatusCode;\n\n").unwrap();
    assert!(guide.contains(glue) && guide.contains(include_str!("../cluster.json")));
}
