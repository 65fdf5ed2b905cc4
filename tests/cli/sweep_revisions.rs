//! A sweep takes the rows of another revision of the simulation only if this build repeats them.

use serde_json::{Value, json};

use crate::support::Folder;

const OTHER_REVISION: Option<u32> = Some(u32::MAX);

fn folder(test: &str) -> Folder {
    let scenario = json!({
        "version": 1, "title": "Tiny", "duration": "100ms", "settle": "10ms",
        "services": { "db": { "single": {} } },
        "clients": { "app": { "calls": "db", "arrivals": { "constant": "50/s" }, "operations": { "write": 1 } } },
        "hypothesis": { "always": ["lost_writes"] },
    });
    Folder::new(&format!("revisions-{test}")).with("tiny.json", scenario.to_string())
}

/// Edits the JSON documents of a file: a plan, or the header and the rows of a journal.
fn edit(folder: &Folder, file: &str, change: impl FnOnce(&mut [Value])) {
    let text = folder.read(file);
    let mut lines: Vec<Value> =
        serde_json::Deserializer::from_str(&text).into_iter().map(|line| line.expect("JSON")).collect();
    change(&mut lines);
    folder.write(file, lines.iter().map(|line| line.to_string() + "\n").collect::<String>());
}

fn set_revision(header: &mut Value, revision: Option<u32>) {
    let fields = header.as_object_mut().expect("a header");
    assert!(fields.remove("revision").is_some_and(|recorded| recorded.is_u64()));
    fields.extend(revision.map(|revision| ("revision".to_owned(), json!(revision))));
}

#[test]
fn a_sweep_whose_rows_repeat_is_extended() {
    let folder = folder("same");
    folder.run("sweep tiny.json --seeds 0..4 --out whole", 0);

    for (name, revision) in [("absent", None), ("other", OTHER_REVISION)] {
        let journal = format!("{name}/rows.jsonl");
        folder.run(&format!("sweep tiny.json --seeds 0..3 --out {name}"), 0);
        edit(&folder, &journal, |lines| set_revision(&mut lines[0], revision));

        folder.run(&format!("sweep tiny.json --seeds 0..4 --out {name} --resume"), 0);
        assert_eq!(folder.read(&journal), folder.read("whole/rows.jsonl"));
    }
}

#[test]
fn any_difference_refuses_the_extension_and_leaves_the_folder_alone() {
    let folder = folder("different");
    folder.run("sweep tiny.json --seeds 0..3 --out out", 0);
    let original = folder.read("out/rows.jsonl");
    let files = folder.files("out");

    for (revision, pointer, value, difference) in [
        (None, "/digest", json!(7), "digest"),
        (OTHER_REVISION, "/verdict", json!("inconclusive"), "verdict"),
        (None, "/events", json!(0), "counts"),
        (OTHER_REVISION, "/figures/0/1/count", json!(99), "figure `operations`"),
    ] {
        folder.write("out/rows.jsonl", &original);
        edit(&folder, "out/rows.jsonl", |lines| {
            set_revision(&mut lines[0], revision);
            *lines[2].pointer_mut(pointer).expect("a field") = value;
        });

        let says = format!("whose run of seed 1 differs in its {difference}:");
        folder.check("sweep tiny.json --seeds 0..4 --out out --resume", 2, "", &says);
        assert_eq!(folder.files("out"), files);
    }
}

#[test]
fn rows_of_this_revision_are_not_replayed() {
    let folder = folder("current");
    folder.run("sweep tiny.json --seeds 0..2 --out out", 0);
    edit(&folder, "out/rows.jsonl", |lines| lines[1]["digest"] = json!(7));

    folder.run("sweep tiny.json --seeds 0..3 --out out --resume", 0);
}

/// Of 126 rows, the sample has the first, and 63 of the other 125: the odd seeds.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn all_runs_of_another_revision_are_replayed_and_a_sample_of_another_version() {
    let folder = folder("sample");
    folder.run("sweep tiny.json --seeds 0..126 --out out", 0);
    let original = folder.read("out/rows.jsonl");

    let failure = json!({ "check": "lost_writes", "class": "safety" });
    let cases = [
        (true, 125, "digest", json!(7), 2),
        (true, 100, "failure", failure, 2),
        (true, 100, "digest", json!(7), 0),
        (false, 100, "digest", json!(7), 2),
    ];
    for (has_same_revision, seed, field, value, code) in cases {
        folder.write("out/rows.jsonl", &original);
        edit(&folder, "out/rows.jsonl", |lines| {
            match has_same_revision {
                true => lines[0]["partita"] = json!("0.0.1"),
                false => set_revision(&mut lines[0], None),
            }
            lines[1 + seed][field] = value;
        });
        folder.run("sweep tiny.json --seeds 0..127 --out out --resume", code);
    }
}

#[test]
fn a_plan_mixes_no_runs_of_two_builds() {
    let folder = folder("plan");
    folder.run("sweep tiny.json --seeds 0..4 --plan --shards 2 --out out", 0);
    folder.run("shard out 1", 0);
    folder.run("shard out 2", 0);

    let journal = "out/shards/1/rows.jsonl";
    edit(&folder, journal, |lines| set_revision(&mut lines[0], None));
    let repeatable = folder.read(journal);
    edit(&folder, journal, |lines| lines[2]["digest"] = json!(7));

    let says = "whose run of seed 2 differs in its digest";
    for command in ["shard out 1", "collect out", "sweep tiny.json --seeds 0..4 --out out --resume"] {
        folder.check(command, 2, "", says);
    }
    edit(&folder, "out/plan.json", |plan| set_revision(&mut plan[0]["sweep"], None));
    folder.check("shard out 2", 2, "", says);

    folder.write(journal, repeatable);
    folder.run("shard out 2", 0);
    folder.run("collect out", 0);
}

#[test]
fn folders_are_replayed_only_if_their_revisions_differ_from_each_other() {
    let folder = folder("collect");
    folder.run("sweep tiny.json --seeds 0..4 --shard 1/2 --out one", 0);
    folder.run("sweep tiny.json --seeds 0..4 --shard 2/2 --out two", 0);

    edit(&folder, "two/rows.jsonl", |lines| set_revision(&mut lines[0], OTHER_REVISION));
    folder.run("collect one two --out alike", 0);

    edit(&folder, "two/rows.jsonl", |lines| lines[1]["digest"] = json!(7));
    folder.check("collect one two --out mixed", 2, "", "has runs of another build of Partita");

    // One other build has made all rows. They can be merged, but not extended.
    edit(&folder, "one/rows.jsonl", |lines| set_revision(&mut lines[0], OTHER_REVISION));
    folder.run("collect one two --out foreign", 0);
    folder.check("sweep tiny.json --seeds 0..5 --out foreign --resume", 2, "", "differs in its digest");
}
