//! The files that 2135aeab has generated keep its defaults. Each `old-NAME.json` fails only because of one of those defaults.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;

use partita::property::Property;
use partita::scenario::Registry;
use serde_json::Value;

use super::stored::assert_not_continued;
use super::{copy, keep_old_defaults, outcome, stored_outcome};
use crate::support::{Folder, assert_says};

pub(super) const STORED: &str = "stored-2135aeab";

const DEFAULTS: [&str; 8] = ["driver", "datagrams", "limit", "timeout", "deadlines", "coalesce", "leases", "phase"];

const NOTE: &str = "keeps the defaults of that release";

/// The failure about leases was shrunk to the first read of a cold cache, which no longer refutes `hits`.
fn still_failing_when_shrunk() -> impl Iterator<Item = &'static str> {
    DEFAULTS.into_iter().filter(|&name| name != "leases")
}

/// Returns the digest that the resolved scenario in a folder of results has today.
fn digest_of_resolved(folder: &Folder, results: &str) -> String {
    folder.digest(&format!("run {results}/scenario.json --no-why"))
}

#[test]
fn a_resolved_scenario_keeps_its_outcome_and_says_which_defaults_it_has() {
    let folder = copy("old-results", STORED);

    for name in DEFAULTS {
        folder.check(&format!("run {name}/scenario.json --no-why"), 1, NOTE, "");
        assert_eq!(outcome(&folder, &format!("{name}/scenario.json")), stored_outcome(&folder, name), "{name}");
    }
}

#[test]
fn a_shrunk_failure_keeps_its_outcome_and_its_design() {
    let folder = copy("old-shrunk", STORED);

    for name in still_failing_when_shrunk() {
        assert_eq!(outcome(&folder, &format!("{name}-shrunk.json")), stored_outcome(&folder, name), "{name}");
    }
    folder.check("run leases-shrunk.json --no-why", 3, "no longer fails", "");

    for name in DEFAULTS {
        assert_eq!(
            folder.digest(&format!("run {name}-shrunk.json#design")),
            digest_of_resolved(&folder, name),
            "{name}"
        );
    }
}

#[test]
fn a_hand_written_file_gets_the_new_defaults_unless_it_names_an_old_revision() {
    let folder = copy("old-inputs", STORED);

    for name in DEFAULTS {
        let file = format!("old-{name}.json");
        let result = |printed: &Value| [printed["digest"].clone(), printed["verdict"].clone()];
        let output = folder.command(&format!("run {file} --no-why --format json")).output().unwrap();
        // The file about leases is refused, because it judges hits without stating its keys.
        assert_eq!(output.status.code() == Some(2), name == "leases", "{name}");
        let with_new_defaults = result(&serde_json::from_slice(&output.stdout).unwrap_or_default());

        keep_old_defaults(&folder, &[&file]);
        let with_old_defaults = result(&folder.document(&format!("run {file} --no-why"), 1));

        assert_eq!(with_old_defaults[0], digest_of_resolved(&folder, name), "{name}");
        assert_ne!(with_new_defaults, with_old_defaults, "{name}");
    }
}

#[test]
fn a_migrated_file_is_written_back_with_the_old_values_and_needs_no_second_migration() {
    let folder = copy("old-rewritten", STORED);

    for name in still_failing_when_shrunk() {
        let digest =
            folder.document(&format!("run {name}-shrunk.json --no-why --out again-{name}"), 1)["digest"].take();

        let printed = folder.run(&format!("run again-{name}/scenario.json --no-why --format json"), 1);
        assert!(!printed.stdout.contains(NOTE), "{name}: {}", printed.stdout);
        assert_eq!(serde_json::from_str::<Value>(&printed.stdout).unwrap()["digest"], digest, "{name}");
    }
}

#[test]
fn each_entry_of_a_corpus_keeps_its_failure() {
    let folder = copy("old-corpus", STORED);

    for (file, entries) in [("kept.jsonl", DEFAULTS.len()), ("hunted.jsonl", 2)] {
        let replayed = folder.document(&format!("corpus run {file}"), 0);
        let runs = replayed["runs"].as_array().unwrap();

        assert_eq!(runs.len(), entries);
        runs.iter().for_each(|run| assert_eq!(run["found"]["failure"], run["kept"]["failure"], "{}", run["place"]));
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_failures_of_hunts_reviews_and_sweeps_keep_their_outcomes() {
    let folder = copy("old-searches", STORED);

    for (file, expected) in [
        ("hunted.json", "refuted/safety"),
        ("unshrunk.json", "refuted/safety"),
        ("review/data-ledger-lost.json", "refuted/safety"),
        ("review/isolation-ledger-hang.json", "refuted/availability"),
        ("review/isolation-ledger-slow.json", "refuted/availability"),
        ("review/redundancy-ledger-transition.json", "refuted/availability"),
        ("review/redundancy-shop-bad_replica.json", "refuted/availability"),
        ("swept/shrunk/point-0-availability-availability-seed-0.json", "refuted/availability"),
    ] {
        assert_eq!(outcome(&folder, file), expected, "{file}");
    }
}

#[test]
fn a_sweep_opens_but_is_not_extended() {
    let folder = copy("old-sweep", STORED);

    assert_not_continued(&folder, "sweep swept/scenario.json --seeds 0..3 --out swept --resume", "swept/rows.jsonl");
    folder.run("plot swept", 0);
}

/// Runs the property test that has stored `regressions`, and returns the message with which it fails.
pub(super) fn failure_of_property_test(folder: &Folder) -> String {
    let property = Property::new(Registry::standard()).named("stored::lost").regressions(folder.path("regressions"));
    let test = || property.check_file(Path::new("tests/promises/inputs/old-datagrams.json"), 0..1);
    *catch_unwind(AssertUnwindSafe(test)).expect_err("the test fails").downcast::<String>().unwrap()
}

#[test]
fn a_regression_still_fails_although_its_design_loses_no_request_now() {
    let folder = copy("old-regression", STORED);
    folder.check("run old-datagrams.json", 3, "All 30 operations were answered", "");

    assert_says(&failure_of_property_test(&folder), &["as it was kept in "]);
}
