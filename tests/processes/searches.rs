//! The commands that make many runs find planted bugs, and blame no correct twin.

use serde_json::{Value, json};

use crate::support::{Workspace, assert_has, is_full_tier};

const EVERYSEC: &str = r#"--set /services/store/process/settings/APPENDFSYNC="everysec""#;

/// Hunts in a file without its faults, and returns the report.
#[track_caller]
fn hunt(workspace: &Workspace, arguments: &str, code: i32) -> Value {
    serde_json::from_str(&workspace.run(&format!("hunt {arguments} --set /faults=[] --format json"), code)[0])
        .unwrap()
}

#[test]
fn a_lost_write_is_found_shrunk_told_and_kept() {
    let workspace = Workspace::new();
    let report = hunt(&workspace, &format!("fsync.json {EVERYSEC} --out bug.json --corpus corpus.jsonl"), 1);
    let failure = &report["failure"];
    assert_eq!((&failure["check"], &failure["shrunk"]["faults"]), (&json!("lost_writes"), &json!(1)));
    assert_has(
        failure["story"].as_str().unwrap(),
        &["hits store-0", "the unsynced writes were in appendonly", "store-0 logs: "],
    );

    assert_has(&workspace.run("why bug.json", 1)[0], &["muted", "No remedy was searched for"]);
    workspace.run("run bug.json --report bug.html", 1);
    assert_has(&workspace.read("bug.html"), &["store-0 logs: "]);
    workspace.run("corpus run corpus.jsonl", 0);
    workspace.run(r#"run bug.json --set /services/store/process/settings/APPENDFSYNC="always""#, 0);
}

#[test]
fn a_hunt_spares_what_the_file_does_not_allow_and_says_so() {
    let workspace = Workspace::new();
    let arguments = format!(
        r#"hunt fsync.json {EVERYSEC} --set /faults=[] --set /services/store/process/crashes="none" --seeds 0..2"#
    );
    assert_has(
        &workspace.run(&arguments, 0)[0],
        &["without crashes of store", "small sample", "--programs programs"],
    );
}

#[test]
fn a_redis_that_syncs_each_write_survives_every_attack() {
    let seeds = if is_full_tier() { 100 } else { 6 };
    let arguments = format!("fsync.json --seeds 0..{seeds} --set /services/store/process/wrong_clocks=true");
    let report = hunt(&Workspace::new(), &arguments, 0);
    assert_eq!((&report["inconclusive"], &report["exposure"]["faults"]), (&json!(0), &json!(3 * seeds)));
}

#[test]
#[ignore = "the full tier: it takes ten processor minutes"]
fn default_hunts_find_the_bugs_of_the_examples() {
    for (arguments, check) in [
        ("sentinel.json", "lost_writes"),
        (r#"etcd.json --set /services/etcd/process/settings/READS="serializable""#, "linearizable"),
        (r#"shop.json --set /services/app/process/settings/LOCK="no""#, "script:db"),
    ] {
        let failure = &hunt(&Workspace::new(), arguments, 1)["failure"];
        assert!(failure["check"] == check && failure["shrunk"]["faults"].as_u64().unwrap() <= 3, "{failure:#}");
    }
}

#[test]
#[ignore = "the full tier: it takes a processor hour"]
fn the_sound_examples_hold_for_a_hundred_seeds() {
    for file in ["etcd.json", "shop.json"] {
        let report = hunt(&Workspace::new(), &format!("{file} --seeds 0..100"), 0);
        assert!(report["inconclusive"].as_u64().unwrap() <= 5, "{report:#}");
    }
}
