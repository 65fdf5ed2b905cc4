//! Each generated file names the revision of the simulation, and a hand-written one gets it from nowhere.

use partita_scenario::SIMULATION_REVISION;
use serde_json::{Value, json};

use super::kept_work::folder_with_scenarios;
use crate::support::Folder;

/// Checks a JSON file, or each line of a corpus.
#[track_caller]
fn assert_names_revision(folder: &Folder, name: &str) {
    let text = folder.read(name);
    let documents: Vec<Value> = serde_json::Deserializer::from_str(&text).into_iter().map(Result::unwrap).collect();
    assert!(!documents.is_empty(), "{name} is empty");
    for document in documents {
        // The manifest of a sweep has the header of its journal.
        let header = if name.ends_with("manifest.json") { document.get("sweep") } else { None };
        assert_eq!(header.unwrap_or(&document)["revision"], SIMULATION_REVISION, "{name}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn each_generated_scenario_manifest_and_entry_of_a_corpus_names_the_revision() {
    let folder = folder_with_scenarios("revision-files");
    let cases: [(&str, i32, &[&str]); 7] = [
        ("run lost.json --out run", 1, &["run/scenario.json", "run/manifest.json"]),
        (
            "sweep lost.json --seeds 0..2 --out sweep --corpus swept.jsonl",
            1,
            &["sweep/scenario.json", "sweep/manifest.json", "swept.jsonl"],
        ),
        (
            r#"sweep lost.json --seeds 0..1 --vary /duration=["3s","4s"] --out grid"#,
            1,
            &["grid/scenarios/point-0.json", "grid/scenarios/point-1.json", "grid/manifest.json"],
        ),
        ("shrink lost.json --budget 5 --out shrunk.json", 0, &["shrunk.json"]),
        ("hunt lost.json --no-shrink --out hunted.json --corpus hunted.jsonl", 1, &["hunted.json", "hunted.jsonl"]),
        ("explore lost.json --bound 0 --out explored", 1, &["explored/linearizable-safety.json"]),
        ("corpus add added.jsonl lost.json", 0, &["added.jsonl"]),
    ];

    for (command, code, files) in cases {
        folder.run(command, code);
        for name in files {
            assert_names_revision(&folder, name);
        }
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn each_finding_of_a_review_names_the_revision() {
    let folder = folder_with_scenarios("revision-findings");
    folder.run("weaknesses lost.json --out found", 1);

    let index = folder.json("found/findings.index");
    let files: Vec<_> = index["findings"].as_array().unwrap().iter().filter_map(|it| it["file"].as_str()).collect();
    assert!(!files.is_empty());
    for name in files {
        assert_names_revision(&folder, &format!("found/{name}"));
    }
}

#[test]
fn the_header_of_a_trace_names_the_revision() {
    let folder = folder_with_scenarios("revision-traces");
    folder.run("run lost.json --no-why --trace binary=t.bin --trace jsonl=t.jsonl", 1);

    for lines in [folder.read("t.jsonl"), folder.run("trace t.bin --as jsonl", 0).stdout] {
        let header: Value = serde_json::from_str(lines.lines().next().unwrap()).unwrap();
        assert_eq!(header["revision"], SIMULATION_REVISION);
    }
}

#[test]
fn a_new_file_names_no_revision() {
    let folder = Folder::new("revision-new");
    for (name, options) in [("template.json", ""), ("copy.json", "--from first/one-node")] {
        folder.run(&format!("new {name} {options}"), 0);
        assert!(!folder.read(name).contains("\"revision\""), "{name}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_child_does_not_inherit_the_revision_of_a_generated_base() {
    let folder = folder_with_scenarios("revision-extends");
    folder.run("run lost.json --no-why --out run", 1);
    let child = json!({ "version": 1, "title": "A child", "extends": "run/scenario.json" });
    folder.write("child.json", child.to_string()).run("shrink child.json --budget 5 --out shrunk.json", 0);

    // A kept failure embeds its design as it is written, with the fields of the base.
    let shrunk = folder.json("shrunk.json");
    let design = &shrunk["found_in"]["design"];
    assert!(design.get("services").is_some() && design.get("revision").is_none(), "{design}");

    // The child has all fields of a resolved scenario and no revision, but no earlier release has generated it.
    folder.check("validate child.json", 0, "child.json: ok", "");
}
