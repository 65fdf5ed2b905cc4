//! The files that a1b3284a has generated keep what it assumed. The verdict of each `assumed-NAME.json` depends on one of its defaults,
//! and that of `counts.json` on its reading of a table. It was also the first to store measured data.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;

use partita::property::Property;
use partita::scenario::Registry;

use super::{copy, keep_assumptions, outcome, stored_outcome};
use crate::support::assert_says;

const STORED: &str = "stored-a1b3284a";

/// The designs that hold only because of a default.
const HOLDING: [&str; 9] = ["busy", "drain", "surge", "cache", "pools", "probe", "standby", "redelivery", "zones"];

/// The designs that fail only because of a default.
const FAILING: [&str; 3] = ["stampede", "connections", "timeout"];

/// The failing designs that name tables. The tables are not stored, because generated files hold their numbers.
const WITH_TABLES: [&str; 2] = ["counts", "measured"];

#[test]
fn a_resolved_scenario_keeps_its_outcome() {
    let folder = copy("assumed-results", STORED);

    for name in HOLDING.into_iter().chain(FAILING).chain(WITH_TABLES) {
        assert_eq!(outcome(&folder, &format!("{name}/scenario.json")), stored_outcome(&folder, name), "{name}");
    }
}

#[test]
fn a_hand_written_file_that_names_the_revision_keeps_its_outcome() {
    let folder = copy("assumed-inputs", STORED);

    for name in HOLDING.into_iter().chain(FAILING) {
        let file = format!("assumed-{name}.json");
        keep_assumptions(&folder, &file);
        assert_eq!(outcome(&folder, &file), stored_outcome(&folder, name), "{name}");
    }
}

#[test]
fn a_shrunk_failure_and_its_design_still_fail() {
    let folder = copy("assumed-shrunk", STORED);

    for name in FAILING.into_iter().chain(WITH_TABLES) {
        for file in [format!("{name}-shrunk.json"), format!("{name}-shrunk.json#design")] {
            assert_eq!(outcome(&folder, &file), stored_outcome(&folder, name), "{file}");
        }
    }
}

#[test]
fn each_entry_of_a_corpus_keeps_its_failure() {
    let folder = copy("assumed-corpus", STORED);

    for (file, entries) in [("kept.jsonl", HOLDING.len() + FAILING.len() + WITH_TABLES.len()), ("hunted.jsonl", 2)] {
        let replayed = folder.document(&format!("corpus run {file}"), 0);
        let runs = replayed["runs"].as_array().unwrap();

        assert_eq!(runs.len(), entries);
        for run in runs {
            assert_eq!(run["found"]["failure"], run["kept"]["failure"], "{}", run["place"]);
        }
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_failures_of_a_hunt_and_a_review_still_fail() {
    let folder = copy("assumed-searches", STORED);

    for (file, expected) in [
        ("hunted.json", "refuted/safety"),
        ("review/data-ledger-lost.json", "refuted/safety"),
        ("review/isolation-ledger-hang.json", "refuted/availability"),
        ("review/isolation-ledger-slow.json", "refuted/availability"),
        ("review/redundancy-ledger-hang.json", "refuted/availability"),
        ("review/redundancy-ledger-transition.json", "refuted/availability"),
        ("review/redundancy-shop-bad_replica.json", "refuted/availability"),
    ] {
        assert_eq!(outcome(&folder, file), expected, "{file}");
    }
}

#[test]
fn sweeps_and_traces_open() {
    let folder = copy("assumed-sweeps", STORED);

    folder.run("plot swept", 0);
    assert!(folder.path("swept/plots/latency-tail.svg").exists());
    folder.run("sweep pools-sweep/scenario.json --seeds 0..2 --out again", 0);
    folder.check("trace measured/trace.bin --contains read --as jsonl", 0, "read", "");
}

#[test]
fn a_regression_still_fails() {
    let folder = copy("assumed-regression", STORED);
    let property = Property::new(Registry::standard()).named("stored::lost").regressions(folder.path("regressions"));

    let test = || property.check_file(Path::new("tests/promises/inputs/assumed-connections.json"), 0..1);
    let story = catch_unwind(AssertUnwindSafe(test)).expect_err("the test fails").downcast::<String>().unwrap();
    assert_says(&story, &["as it was kept in "]);
}
