//! The kinds of file that 9940b998 was the first to store: a hunt's failure and corpus, a deep sweep, and a course.

use serde_json::Value;

use super::stored::assert_not_continued;
use super::{copy, outcome};
use crate::support::Folder;

const STORED: &str = "stored-9940b998";

fn lines(folder: &Folder, file: &str) -> Vec<Value> {
    folder.read(file).lines().map(|line| serde_json::from_str(line).expect("JSON")).collect()
}

#[test]
fn the_failure_and_the_corpus_of_a_hunt_fail_alike() {
    let folder = copy("hunt", STORED);
    let entries = lines(&folder, "hunted.jsonl");
    assert_eq!(outcome(&folder, "hunted.json"), "refuted/safety");

    let replayed = folder.document("corpus run hunted.jsonl", 0);
    assert_eq!(entries.len(), 2);
    for (index, entry) in entries.iter().enumerate() {
        assert_eq!(replayed["runs"][index]["found"]["failure"], entry["failure"]);
    }
}

/// A seed of a deep swarm draws other faults now, so the new rows must not join the stored ones.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_deep_sweep_opens_but_is_not_extended() {
    let folder = copy("deep", STORED);

    folder.run("plot deep", 0);
    folder.run("run deep/scenario.json", 0);

    assert_not_continued(&folder, "sweep deep/scenario.json --seeds 1..6 --out deep --resume", "deep/rows.jsonl");
}

/// `commands.rs` also validates the course, which runs its experiment and its task.
#[test]
fn a_course_is_taught_and_its_scenario_replays() {
    let folder = copy("course", STORED);
    folder.check("learn course.json 1", 0, "A write waits for 3 replicas.", "");
    assert_eq!(outcome(&folder, "course.json#cart"), "holds");
}
