//! The kinds of file that 375d3784 was the first to store: a failure of edition 3, strict findings, and the result of `--repair`.

use serde_json::Value;

use super::{copy, keep_old_defaults, outcome};

const STORED: &str = "stored-375d3784";

#[test]
fn the_failure_of_a_walk_keeps_its_outcome_and_its_design() {
    let folder = copy("walk", STORED);
    keep_old_defaults(&folder, &["walked.json"]);

    assert_eq!(outcome(&folder, "hunted.json"), "refuted/safety");
    assert_eq!(folder.digest("run hunted.json#design"), folder.digest("run walked.json"));

    let replayed = folder.document("corpus run hunted.jsonl", 0);
    for (index, line) in folder.read("hunted.jsonl").lines().enumerate() {
        let entry: Value = serde_json::from_str(line).expect("JSON");
        assert_eq!(replayed["runs"][index]["found"]["failure"], entry["failure"]);
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn strict_findings_keep_their_outcomes_and_their_ids() {
    let folder = copy("strict", STORED);

    for name in [
        "health-design-own_faults",
        "isolation-mail-hang",
        "isolation-mail-replica",
        "isolation-mail-slow",
        "recovery-mail-outage",
        "redundancy-api-bad_replica",
        "redundancy-mail-bad_replica",
    ] {
        assert_eq!(outcome(&folder, &format!("strict/{name}.json")), "refuted/availability", "{name}");
    }

    // A pipeline that accepts the stored findings stays green, without a warning about an unknown id.
    let stored = folder.json("strict.json");
    let ids = stored["findings"].as_array().expect("a list").iter().filter_map(|finding| finding["id"].as_str());
    let accepted: String = ids.map(|id| format!(" --accept {id}")).collect();
    assert_eq!(folder.run(&format!("weaknesses breaker.json --out strict{accepted}"), 0).stderr, "");
}

/// `commands.rs` compares the fields of `repair.json`.
#[test]
fn a_repaired_design_still_holds() {
    assert_eq!(outcome(&copy("repaired", STORED), "repaired.json"), "holds");
}

#[test]
fn generated_files_keep_their_deadline() {
    let folder = copy("deadline", STORED);

    // Their jobs take five seconds. The shrunk file has no `settle`, because shrinking removes defaults.
    for file in ["late", "smaller.json"] {
        assert_eq!(outcome(&folder, file), "refuted/liveness", "{file}");
    }
}
