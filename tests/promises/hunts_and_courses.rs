//! The kinds of file that 9940b998 was the first to store: a hunt's failure and corpus, a deep sweep, and a course.

use serde_json::{Value, json};

use super::copy;
use super::corrected::{expected_digest, is_corrected};
use crate::support::program::Folder;
use crate::support::{self, text_of};

const STORED: &str = "stored-9940b998";

fn lines(folder: &Folder, file: &str) -> Vec<Value> {
    folder.read(file).lines().map(|line| serde_json::from_str(line).expect("JSON")).collect()
}

#[test]
fn the_failure_and_the_corpus_of_a_hunt_fail_alike() {
    let folder = copy("hunt", STORED);
    let entries = lines(&folder, "hunted.jsonl");
    let [found, shrunk] = [0, 1].map(|index| entries[index]["digest"].as_str().expect("a digest"));

    let run = folder.document("run hunted.json", 1);
    assert_eq!(run["digest"], expected_digest(shrunk));
    assert_eq!(run["class"], "safety");

    let replayed = folder.document("corpus run hunted.jsonl", 0);
    for (index, digest) in [found, shrunk].into_iter().enumerate() {
        assert_eq!(replayed["runs"][index]["found"]["digest"], expected_digest(digest));
        assert_eq!(replayed["runs"][index]["found"]["failure"], entries[index]["failure"]);
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_seeds_of_a_deep_sweep_keep_their_runs() {
    let folder = copy("deep", STORED);
    let rows = lines(&folder, "deep/rows.jsonl").split_off(1);
    assert_eq!(rows.len(), 4);

    let mut has_corrected_run = false;
    for row in &rows {
        let stored = format!("{:016x}", row["digest"].as_u64().expect("a digest"));
        let command = format!("run deep/scenario.json --seed {}", row["seed"]);
        assert_eq!(folder.digest(&command), expected_digest(&stored), "{command}");
        has_corrected_run |= is_corrected(&stored);
    }

    folder.run("plot deep", 0);
    let extend = r#"sweep log.json --set /swarm="deep" --seeds 1..6 --out deep --resume"#;
    if has_corrected_run {
        folder.check(extend, 2, "", "differs in its");
    } else {
        folder.run(extend, 0);
        assert_eq!(folder.read("deep/results.csv").lines().count(), 1 + 5);
    }
}

/// The digests of edition 1 are from a7f79658, which had no other edition.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn each_edition_keeps_its_runs() {
    for line in text_of("tests/promises/editions.txt").lines().skip(1) {
        let [name, edition, ref digests @ ..] = line.split(' ').collect::<Vec<_>>()[..] else { panic!("{line}") };
        let mut file: Value =
            serde_json::from_str(&text_of(format!("examples/safeguards/plain/{name}.json"))).unwrap();
        file["swarm"] = match edition.parse::<u32>().unwrap() {
            1 => json!("deep"),
            later => json!({ "level": "deep", "edition": later }),
        };

        let scenario = support::read(&file);
        for (seed, stored) in (0..).zip(digests) {
            let digest = format!("{:016x}", scenario.measure(seed).unwrap().digest().value());
            assert_eq!(digest, expected_digest(stored), "{name}, edition {edition}, seed {seed}");
        }
    }
}

/// `commands.rs` also validates the course, which runs its experiment and its task.
#[test]
fn a_course_is_taught_and_its_scenario_replays() {
    let folder = copy("course", STORED);
    folder.check("learn course.json 1", 0, "A write waits for 3 replicas.", "");

    // 9940b998 printed this digest.
    assert_eq!(folder.digest("run course.json#cart"), expected_digest("4fd6656b7c211492"));
}

/// Only a walk that fails becomes the run of its seed, so these designs lack a safeguard. The digests are never regenerated.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn edition_3_keeps_its_walks() {
    let cases = [
        ("raft", "raft", "election_restriction", ["25bd96a9eec1c616", "bef7bf0d0b2130f1", "cbd5aeb4b6ebfefb"]),
        (
            "majority-register",
            "majority_register",
            "quorum_query",
            ["b9c1f109742a265f", "17db3964f8813091", "78a60eca92e91440"],
        ),
    ];
    for (name, kind, safeguard, digests) in cases {
        let mut file: Value =
            serde_json::from_str(&text_of(format!("examples/safeguards/plain/{name}.json"))).unwrap();
        file["services"]["store"][kind]["without"] = json!([safeguard]);

        // Edition 4 differs only for users' kinds.
        for edition in [3, 4] {
            file["swarm"] = json!({ "level": "deep", "edition": edition });
            let scenario = support::read(&file);
            for (seed, stored) in (0..).zip(digests) {
                let digest = format!("{:016x}", scenario.measure(seed).unwrap().digest().value());
                assert_eq!(digest, expected_digest(stored), "{name}, edition {edition}, seed {seed}");
            }
        }
    }
}
