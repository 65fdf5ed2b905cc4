//! `partita hunt` and then `partita why`: the first row is the repair that a textbook gives for each design in `repairs/`.

mod origins;
mod own_kind;

#[path = "../../examples/safeguards/catalogue.rs"]
#[expect(dead_code, reason = "the generator of the page uses the rest")]
mod catalogue;

use serde_json::{Value as Json, json};

use crate::support::{self, Folder, by_tier, in_parallel};

fn design(name: &str) -> Json {
    support::json_of(format!("tests/cli/repairs/{name}.json"))
}

/// Returns a folder with a design as `a.json`, and its first failure as `b.json`.
fn hunted(test: &str, design: &Json) -> Folder {
    let folder = Folder::new(&format!("repairs-{test}"));
    folder.write("a.json", design.to_string()).run("hunt a.json --jobs 1 --out b.json", 1);
    folder
}

fn search(folder: &Folder, options: &str) -> Json {
    folder.document(&format!("why b.json --jobs 1 {options}"), 1)["search"].take()
}

/// Returns edits as `/pointer=JSON`, sorted and separated by spaces.
fn spelled(edits: &Json) -> String {
    let edits = edits.as_array().into_iter().flatten();
    let mut edits: Vec<_> =
        edits.map(|it| format!("{}={}", it["pointer"].as_str().expect("a pointer"), it["value"])).collect();
    edits.sort();
    edits.join(" ")
}

/// Returns the edits of the first row, which has to be a remedy.
#[track_caller]
fn first_remedy(search: &Json) -> String {
    let row = &search["remedies"][0];
    assert_eq!(json!([row["confirmed"], row["harms"]]), json!([true, []]), "{search:#}");
    spelled(&row["design_edits"])
}

/// Returns the arguments of a printed command whose words have no spaces.
fn arguments(command: &Json) -> String {
    command.as_str().and_then(|it| it.split_once(' ')).expect("a command").1.replace('\'', "")
}

const FENCED: &str =
    r#"/services/store/primary_replica/failover/fence=true /services/store/primary_replica/wait_for={"replicas":1}"#;
const WAITING: &str = r#"/services/db/primary_replica/wait_for={"replicas":1}"#;

/// With a wrong clock, a later write loses even if the quorums overlap.
#[test]
#[ignore = "long searches: use .ci/run full"]
fn overlapping_quorums_do_not_repair_last_writer_wins() {
    let folder = hunted("last-writer-wins", &design("last-writer-wins"));
    let found = search(&folder, "");
    assert_eq!(
        spelled(&found["remedies"][0]["design_edits"]),
        r#"/services/store/quorum/r=2 /services/store/quorum/versions="version_vectors""#
    );
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn the_first_row_is_the_textbook_repair() {
    let cases = [
        ("quorum", "/services/store/quorum/r=2 /services/store/quorum/w=2"),
        ("sloppy", "/services/store/quorum/sloppy=false"),
        ("failover-stale", FENCED),
        ("failover-lost", WAITING),
        ("raft-local", r#"/services/db/raft/reads="log""#),
        ("early-ack", "/services/db/single/without=[]"),
        ("replica-reads", r#"/clients/mobile/reads="primary" /clients/web/reads="primary""#),
        ("no-election-restriction", "/services/db/raft/without=[]"),
        ("reads-behind-handler", r#"/services/api/handler/steps/0/reads="primary""#),
    ];
    in_parallel(&cases, |&(name, repair)| {
        let folder = hunted(name, &design(name));
        let found = search(&folder, "");
        assert_eq!(first_remedy(&found), repair, "{name}");

        // A strict quorum refuses writes in a partition, which the design itself does not have.
        let row = &found["remedies"][0];
        assert!(name != "sloppy" || row["price_under_faults"][0]["name"] == "availability", "{row:#}");

        // The edits of the shrunk file name only the clients that it still has.
        let edits = spelled(&row["edits"]);
        assert_ne!(edits, "", "{name}");
        let output =
            folder.command(&format!("run b.json --set {}", edits.replace(' ', " --set "))).output().expect("it runs");
        assert!(matches!(output.status.code(), Some(0 | 3)), "{name}: {output:?}");

        if by_tier(false, false, true) {
            folder.run(&format!("hunt a.json --jobs 1 --seeds 0..1000 --set {}", repair.replace(' ', " --set ")), 0);
        }
    });
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn a_design_that_no_setting_repairs_gets_a_pattern() {
    let cases = [
        ("dual-write", "outages/dual-write-outbox"),
        ("lost-update", "outages/unfenced-lock-tokens"),
        ("weak-quorum", "cap/one-key-raft"),
    ];
    for (name, pattern) in cases {
        let folder = hunted(name, &design(name));
        let found = search(&folder, "");
        assert_eq!(json!([found["remedies"], found["pattern"]]), json!([[], pattern]), "{found:#}");
        folder.run(&format!("hunt {pattern} --jobs 1 --seeds 0..{}", by_tier(3, 3, 100)), 0);
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_hunt_that_the_budget_cuts_short_confirms_nothing() {
    let folder = hunted("budget", &design("early-ack"));

    // One run repeats the failure, and one replays it with the safeguard.
    let found = search(&folder, "--runs 12");
    let row = &found["remedies"][0];
    assert_eq!(json!([row["confirmed"], row["seeds"], found["end"]]), json!([false, 10, "runs"]));
    folder.check("why b.json --runs 12", 1, "not confirmed  db: restore", "");
    assert_eq!(folder.run("why b.json --jobs 1", 1).stdout, folder.run("why b.json --jobs 4", 1).stdout);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_confirming_hunt_has_the_seed_of_the_failure() {
    let folder = Folder::new("repairs-late-seed").with("a.json", design("early-ack").to_string());
    for first in [130, 5_000] {
        let hunt = folder.document(&format!("hunt a.json --seeds {first}..9000 --no-shrink --out b.json"), 1);
        let confirming = &search(&folder, "")["remedies"][0]["hunt"];
        let [seed, start, count] = [&hunt["failure"]["seed"], &confirming["first"], &confirming["count"]]
            .map(|it| it.as_u64().expect("a number"));
        assert!(count >= 100 && (start..start + count).contains(&seed), "{seed} and {confirming}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_repair_that_breaks_a_goal_of_the_design_is_a_trade_off() {
    // A round trip takes 2ms, and a sync another millisecond.
    let mut file = design("early-ack");
    file["hypothesis"]["always"][1] = json!({ "latency": { "quantile": 0.9, "at_most": "2500us" } });
    let row = &search(&hunted("goal", &file), "")["remedies"][0];
    assert_eq!(spelled(&row["design_edits"]), "/services/db/single/without=[]");
    assert_eq!(row["harms"], json!(["breaks_expectation"]));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_failure_without_its_design_gets_the_repair_that_a_guarantee_backs() {
    let cases = [
        ("shrunk-single", "/services/store/single/without=[]"),
        ("shrunk-failover", "/services/store/primary_replica/without=[]"),
        ("after-hunt", FENCED),
    ];
    let folder = Folder::new("repairs-older");
    for (name, repair) in cases {
        let found = search(folder.write("b.json", design(name).to_string()), "");
        assert_eq!(spelled(&found["remedies"][0]["edits"]), repair, "{found:#}");
        assert!(found["closing_words"].as_str().expect("a sentence").contains("The load is a script"));
    }

    let printed = folder.write("b.json", design("after-apply").to_string()).run("hunt b.json --seeds 0..20", 0);
    assert!(printed.stderr.contains("the load of b.json is a script"), "{}", printed.stderr);
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn a_short_hunt_orders_the_remedies_for_written_faults() {
    let folder = Folder::new("repairs-written");
    let found = folder.document("why cap/one-key-quorum", 1)["search"].take();
    assert_eq!(first_remedy(&found), "/services/store/quorum/sloppy=false");

    // Three stand-ins can acknowledge a write that no reader asks.
    let rows = found["remedies"].as_array().expect("rows");
    let larger = rows.iter().find(|row| spelled(&row["edits"]).ends_with("/w=3")).expect("the row stays");
    assert!(larger["harms"].as_array().expect("harms").contains(&"fails_other_faults".into()));
    let hunt = folder.document(&arguments(&larger["hunt"]["command"]), 1);
    assert_eq!(hunt["failure"]["seed"], larger["hunt"]["failure"]["seed"]);

    // A paused primary keeps its role, but `in_role` is no check of data.
    let found = folder.document("why outages/two-primaries", 1)["search"].take();
    assert!(first_remedy(&found).contains("fence=true"));
    assert_eq!(found["remedies"][0]["hunt"].get("failure"), Some(&Json::Null));
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn a_removed_safeguard_is_restored_in_the_first_row() {
    let mut safeguards = catalogue::hunted();

    // These designs fail their hunts with all safeguards.
    safeguards.retain(|it| !["plain/quorum-hints", "plain/topic-ordered"].contains(&it.file));
    let sample = ["anti_entropy", "hide_unacknowledged", "read_validation", "release_by_token"];
    safeguards.retain(|it| by_tier(false, false, true) || sample.contains(&it.name));

    let mistakes = in_parallel(&safeguards, |safeguard| {
        let intact = support::json_of(format!("examples/safeguards/{}.json", safeguard.file));
        let mut file = intact.clone();
        safeguard.remove_from(&mut file);

        let name = format!("{}-{}", safeguard.kind, safeguard.name);
        let found = search(&hunted(&name, &file), "");
        let row = &found["remedies"][0];
        println!("{name}: {} ({}) {}", row["change"], row["evidence_words"], row["harms"]);

        // The row has to edit the one setting in which the files differ.
        let [before, after] = [&file, &intact].map(|it| support::read(it).resolved);
        let is_restored = matches!(row["design_edits"].as_array().map(Vec::as_slice), Some([edit]) if {
            let pointer = edit["pointer"].as_str().expect("a pointer");
            before.pointer(pointer) != after.pointer(pointer)
        });
        (!is_restored || row["confirmed"] != true).then_some(name)
    });
    assert_eq!(mistakes.into_iter().flatten().collect::<Vec<_>>(), [""; 0]);
}
