//! Tests of the program as a process: its hunts find planted bugs, and its runs do not depend on the process.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

/// Runs the program, checks its exit code, and returns its output.
fn output(arguments: &[&str], codes: &[i32]) -> String {
    let output = Command::new(env!("CARGO_BIN_EXE_async-examples")).args(arguments).output().unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert!(codes.contains(&output.status.code().unwrap()), "{text}");
    text
}

#[test]
fn a_hunt_finds_each_planted_bug() {
    for (file, bug, check) in [
        ("scenarios/chitchat.json", "/services/ring/chitchat/reuses_generation=true", "true_copies"),
        ("scenarios/hyper.json", "/services/api/hyper/retries_posts=true", "counter_bounds"),
        ("scenarios/openraft-10.json", r#"/services/store/openraft_10/without=["sync"]"#, "REFUTED"),
    ] {
        let report = output(&["hunt", file, "--set", bug, "--seeds", "0..50", "--no-shrink"], &[1]);
        assert!(report.contains(check), "{report}");
    }
}

/// Returns the digests of 100 short deep runs. A run of `chitchat` may be refuted by its known bug.
fn digests(name: &str, jobs: &str) -> Vec<String> {
    let file = format!("scenarios/{name}.json");
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("{name}-{jobs}-{}", std::process::id()));
    let swarm = r#"/swarm={ "level": "deep", "time_factor": 0.1 }"#;
    let sweep = ["sweep", &file, "--set", swarm, "--seeds", "0..100", "--recheck", "0"];
    output(&[&sweep[..], &["--jobs", jobs, "--out", folder.to_str().unwrap()]].concat(), &[0, 1]);

    let rows = std::fs::read_to_string(folder.join("results.csv")).unwrap();
    std::fs::remove_dir_all(folder).unwrap();

    let column = rows.split(',').position(|header| header == "digest").unwrap();
    rows.lines().skip(1).map(|row| row.split(',').nth(column).unwrap().to_owned()).collect()
}

#[test]
fn chitchat_and_hyper_have_equal_digests_in_two_processes() {
    for name in ["chitchat", "hyper"] {
        let serial = digests(name, "1");
        assert_eq!(serial.iter().collect::<BTreeSet<_>>().len(), 100, "{name}");
        assert_eq!(serial, digests(name, "3"), "{name}");
    }
}
