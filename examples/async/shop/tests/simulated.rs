//! The shop inside Partita.

mod glue;

use partita::property::Property;
use serde_json::Value;

const TIMEOUT: &str = "/services/shop/shop/env/TIMEOUT_MS";
const KEY: &str = "/services/shop/shop/env/SEND_KEY";

#[test]
fn no_payment_is_lost_or_doubled() {
    Property::new(glue::registry()).program("cargo run --example simulate --").hunt_file("shop.json", 0..20);
}

fn scratch(name: &str) -> String {
    let folder = format!("{}/shop-{name}", env!("CARGO_TARGET_TMPDIR"));
    _ = std::fs::remove_dir_all(&folder);
    folder
}

fn output_of(arguments: &[&str]) -> String {
    let mut output = Vec::new();
    let words = ["simulate"].iter().chain(arguments).map(Into::into);
    partita::cli::run_with(&glue::registry(), words, &mut output, &mut std::io::stderr(), false);
    String::from_utf8(output).unwrap()
}

#[test]
fn a_failure_prints_its_seed_and_is_kept() {
    let folder = scratch("kept");
    let test = || Property::new(glue::registry()).regressions(&folder).set(KEY, "null").hunt_file("shop.json", 0..20);
    let [first, second] =
        [(); 2].map(|()| *std::panic::catch_unwind(test).unwrap_err().downcast::<String>().unwrap());
    assert!(first.contains("doubled") && first.contains("seed"), "{first}");
    assert!(second.contains("as it was kept in"), "{second}");
}

#[test]
fn the_review_finds_both_bugs_and_neither_in_the_repaired_shop() {
    let failed_questions = |change: &str| -> Vec<&str> {
        let review: Value =
            output_of(&["weaknesses", "shop.json", "--format", "json", "--set", change]).parse().unwrap();
        let ids: Vec<_> =
            review["findings"].as_array().unwrap().iter().map(|it| it["id"].as_str().unwrap()).collect();
        ["data", "recovery", "isolation"].into_iter().filter(|it| ids.iter().any(|id| id.starts_with(it))).collect()
    };
    assert_eq!(failed_questions("/seed=1"), [""; 0]);
    assert_eq!(failed_questions(&format!("{TIMEOUT}=null")), ["isolation"]);
    assert_eq!(failed_questions(&format!("{KEY}=null")), ["data"]);
}

#[test]
fn digests_agree_across_processes_and_jobs() {
    const FOLDER: &str = "SHOP_SWEEP_FOLDER";
    let sweep = |jobs, folder| {
        let changes =
            ["--set", "/swarm=\"harsh\"", "--set", "/services/shop/shop/replicas=2", "--set", "/duration=\"2s\""];
        output_of(
            &[&["sweep", "shop.json", "--seeds", "0..100", "--jobs", jobs, "--out", folder][..], &changes].concat(),
        );
    };
    let of_parent = std::env::var(FOLDER);
    if let Ok(folder) = &of_parent {
        return sweep("3", folder);
    }

    let folders = ["here", "there"].map(scratch);
    sweep("1", &folders[0]);
    let mut other = std::process::Command::new(std::env::current_exe().unwrap());
    assert!(other.arg("digests_agree").env(FOLDER, &folders[1]).output().unwrap().status.success());

    let [here, there] = folders.map(|folder| std::fs::read_to_string(format!("{folder}/results.csv")).unwrap());
    assert!(here.contains("digest") && here.lines().count() == 101 && !here.contains("nondeterministic"), "{here}");
    assert_eq!(here, there);
}

#[test]
fn the_guide_shows_the_glue_and_the_file() {
    let guide = include_str!("../../../../docs/programs.md");
    assert!(guide.contains(include_str!("glue/mod.rs")) && guide.contains(include_str!("../shop.json")));
}
