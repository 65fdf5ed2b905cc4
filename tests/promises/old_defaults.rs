//! The files that 2135aeab has generated keep its defaults. Each `old-NAME.json` fails only because of one of those defaults.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;

use partita::property::Property;
use partita::scenario::Registry;
use serde_json::Value;

use super::{copy, keep_old_defaults, stored_digest};
use crate::support::{Folder, assert_says};

pub(super) const STORED: &str = "stored-2135aeab";

/// Each default, and the digest that 2135aeab printed for its shrunk failure.
const DEFAULTS: [(&str, &str); 8] = [
    ("driver", "e9e2b614a553740a"),
    ("datagrams", "ce597c8b7ae3eb5a"),
    ("limit", "ad5705a00a1f850f"),
    ("timeout", "878a344cd7f9107b"),
    ("deadlines", "25f865f37e53d279"),
    ("coalesce", "8c6d5bc1b5f933a8"),
    ("leases", "74475b60916c8098"),
    ("phase", "7471ad798988bb4c"),
];

/// The pause of this shrunk failure outlasts its load, and now keeps its length while requests wait for it. The file still fails.
const CORRECTED: &str = "phase";

const NOTE: &str = "keeps the defaults of that release";

#[test]
fn a_resolved_scenario_repeats_its_trace_and_says_which_defaults_it_has() {
    let folder = copy("old-results", STORED);

    for (name, _) in DEFAULTS {
        folder.check(&format!("run {name}/scenario.json --no-why --trace binary=now.trace"), 1, NOTE, "");
        folder.check(&format!("diff {name}/trace.bin now.trace"), 0, "The traces agree in all ", "");
    }
}

#[test]
fn a_shrunk_failure_keeps_its_run_and_its_design() {
    let folder = copy("old-shrunk", STORED);

    for (name, digest) in DEFAULTS {
        let report = folder.document(&format!("run {name}-shrunk.json --no-why"), 1);
        assert_eq!(report["digest"] == digest, name != CORRECTED, "{name}");
        assert_eq!(folder.digest(&format!("run {name}-shrunk.json#design")), stored_digest(&folder, name), "{name}");
    }
}

#[test]
fn a_hand_written_file_gets_the_new_defaults_unless_it_names_an_old_revision() {
    let folder = copy("old-inputs", STORED);

    for (name, _) in DEFAULTS {
        let file = format!("old-{name}.json");
        let outcome = |printed: &Value| [printed["digest"].clone(), printed["verdict"].clone()];
        let output = folder.command(&format!("run {file} --no-why --format json")).output().unwrap();
        // The file about leases is refused, because it judges hits without stating its keys.
        assert_eq!(output.status.code() == Some(2), name == "leases", "{name}");
        let with_new_defaults = outcome(&serde_json::from_slice(&output.stdout).unwrap_or_default());

        keep_old_defaults(&folder, &[&file]);
        let with_old_defaults = outcome(&folder.document(&format!("run {file} --no-why"), 1));

        assert_eq!(with_old_defaults[0], stored_digest(&folder, name), "{name}");
        assert_ne!(with_new_defaults, with_old_defaults, "{name}");
    }
}

#[test]
fn a_migrated_file_is_written_back_with_the_old_values_and_needs_no_second_migration() {
    let folder = copy("old-rewritten", STORED);

    for (name, _) in DEFAULTS {
        let digest =
            folder.document(&format!("run {name}-shrunk.json --no-why --out again-{name}"), 1)["digest"].take();

        let printed = folder.run(&format!("run again-{name}/scenario.json --no-why --format json"), 1);
        assert!(!printed.stdout.contains(NOTE), "{name}: {}", printed.stdout);
        assert_eq!(serde_json::from_str::<Value>(&printed.stdout).unwrap()["digest"], digest, "{name}");
    }
}

#[test]
fn each_entry_of_a_corpus_keeps_its_run() {
    let folder = copy("old-corpus", STORED);

    for (file, entries) in [("kept.jsonl", DEFAULTS.len()), ("hunted.jsonl", 2)] {
        let replayed = folder.document(&format!("corpus run {file}"), 0);
        let runs = replayed["runs"].as_array().unwrap();

        assert_eq!(runs.len(), entries);
        runs.iter().for_each(|run| assert_eq!(run["found"], run["kept"], "{}", run["place"]));
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_failures_of_hunts_reviews_and_sweeps_keep_their_runs() {
    let folder = copy("old-searches", STORED);

    // 2135aeab printed these digests.
    for (file, digest) in [
        ("hunted.json", "3247d0b4eaf238fd"),
        ("unshrunk.json", "7313cd919cbfabd6"),
        ("review/data-ledger-lost.json", "77ecce5bb91daab0"),
        ("review/isolation-ledger-hang.json", "066b3566fbc6df0d"),
        ("review/isolation-ledger-slow.json", "d8d5712f63a53a6e"),
        ("review/redundancy-ledger-transition.json", "ad019973ccf0836a"),
        ("review/redundancy-shop-bad_replica.json", "fd6f06de9093e87a"),
        ("swept/shrunk/point-0-availability-availability-seed-0.json", "ce597c8b7ae3eb5a"),
    ] {
        assert_eq!(folder.document(&format!("run {file} --no-why"), 1)["digest"], digest, "{file}");
    }
}

#[test]
fn a_sweep_replays_from_its_own_scenario_except_for_a_corrected_figure() {
    let folder = copy("old-sweep", STORED);
    let stored = folder.read("swept/results.csv");

    // Figures are compared last, so the verdict and the digest are the stored ones.
    let extend = "sweep swept/scenario.json --seeds 0..3 --out swept --resume";
    folder.check(extend, 2, "", "differs in its figure `recovered_after_ns`");
    assert_eq!(folder.read("swept/results.csv"), stored);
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
