//! The kinds of file that 2f9b3a3a was the first to store: a review, failures with their design, `extends`, and sandboxes.

use serde_json::Value;

use super::{copy, keep_old_defaults, outcome};

const STORED: &str = "stored-2f9b3a3a";

/// The ids of the weaknesses of `shop.json`, as a user's CI lists them.
const ACCEPTED: [&str; 4] =
    ["data:ledger.lost", "isolation:ledger.hang", "isolation:ledger.slow", "redundancy:shop.bad_replica"];

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn findings_and_extending_files_keep_their_outcomes() {
    let folder = copy("findings", STORED);
    keep_old_defaults(&folder, &["shop.json", "failover.json", "extending.json"]);

    for (file, expected) in [
        ("review/data-ledger-lost.json", "refuted/safety"),
        ("review/isolation-ledger-hang.json", "refuted/availability"),
        ("review/isolation-ledger-slow.json", "refuted/availability"),
        ("review/redundancy-ledger-transition.json", "refuted/availability"),
        ("review/redundancy-shop-bad_replica.json", "refuted/availability"),
        ("hunted.json", "refuted/safety"),
        ("smaller.json", "refuted/safety"),
        ("extending.json", "refuted/safety"),
    ] {
        assert_eq!(outcome(&folder, file), expected, "{file}");
    }

    for (file, design) in [
        ("review/data-ledger-lost.json", "shop.json"),
        ("hunted.json", "failover.json"),
        ("smaller.json", "extending.json"),
    ] {
        assert_eq!(folder.digest(&format!("run {file}#design")), folder.digest(&format!("run {design}")));
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_pipeline_that_accepts_its_weaknesses_stays_green() {
    let folder = copy("accept", STORED);
    keep_old_defaults(&folder, &["shop.json"]);
    let review = |ids: &[&str]| format!("weaknesses shop.json --out review --accept {}", ids.join(" --accept "));

    // An unknown id would get a warning, and a stored finding that counts as edited would get a note.
    let printed = folder.run(&format!("{} --format json", review(&ACCEPTED)), 0);
    assert_eq!(printed.stderr, "");

    let [stored, now] = [folder.read("review.json"), printed.stdout].map(|text| {
        let document: Value = serde_json::from_str(&text).unwrap();
        Vec::from_iter(
            document["findings"].as_array().unwrap().iter().map(|it| [it["id"].clone(), it["file"].clone()]),
        )
    });
    assert!(stored.iter().all(|finding| now.contains(finding)), "{now:?}");

    folder.run(&review(&ACCEPTED[1..]), 1);
}

/// `commands.rs` also validates the course, which solves its sandboxes.
#[test]
fn a_course_with_sandboxes_is_taught() {
    copy("sandboxes", STORED).check("learn sandboxes.json 1", 0, "A write waits for 3 replicas.", "");
}
