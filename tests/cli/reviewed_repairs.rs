//! `partita why` after `partita weaknesses`: it repairs the design, and each row has faced all experiments.

use serde_json::{Value, json};

use crate::support::{Folder, assert_says, bundled_file, json_of, text_of};

/// A design in a folder, which the first rows of `why` change step by step.
struct Workbench {
    folder: Folder,
    options: String,
}

impl Workbench {
    fn new(test: &str, design: &str) -> Self {
        let folder = Folder::new(&format!("reviewed-{test}")).with("design.json", design);
        Self { folder, options: String::new() }
    }

    fn of_file(name: &str) -> Self {
        Self::new(name, &text_of(format!("tests/cli/untested_goals/{name}.json")))
    }

    fn review(&self, code: i32) -> Value {
        self.folder.document(&format!("weaknesses design.json --out found {}", self.options), code)
    }

    /// Returns the search of `why` for the first finding, which has to have this id.
    #[track_caller]
    fn search(&self, id: &str, options: &str) -> Value {
        let finding = self.review(1)["findings"][0].take();
        assert_eq!(finding["id"], id);
        self.folder.document(&format!("why found/{} {options}", text(&finding["file"])), 1)["search"].take()
    }

    /// Runs a printed command, none of whose words has a space.
    fn follow(&self, command: &Value, code: i32) -> Value {
        let (_, arguments) = text(command).split_once(' ').expect("a command");
        self.folder.document(&arguments.replace('\'', ""), code)
    }

    /// Applies the first row for a finding, which has to be a remedy, and returns its edits. `code` is that of the review afterwards.
    #[track_caller]
    fn repair(&mut self, id: &str, code: i32) -> String {
        let row = self.search(id, "")["remedies"][0].take();
        assert_eq!(json!([row["confirmed"], row["harms"]]), json!([true, []]), "{row:#}");

        let again = self.follow(&row["design_command"], code);
        let (question_and_part, _) = id.split_once('.').expect("an id");
        assert_eq!(list(&again["experiments"]).len(), row["review"]["experiments"]);
        for finding in list(&again["findings"]).iter().filter(|finding| finding["level"] != "note") {
            assert!(!text(&finding["id"]).starts_with(question_and_part), "{}", finding["id"]);
        }

        for edit in list(&row["design_edits"]) {
            self.options += &format!(" --set {}={}", text(&edit["pointer"]), edit["value"]);
        }
        row["design_edits"].to_string()
    }
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("{value} is no string"))
}

fn list(value: &Value) -> &[Value] {
    value.as_array().expect("a list")
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_lone_store_needs_another_kind() {
    let bench = Workbench::of_file("one-server");
    let search = bench.search("redundancy:store.single", "");

    assert_eq!(
        json!([search["accept"], search["remedies"], search["tried"]]),
        json!(["redundancy:store.single", [], 0])
    );
    assert!(text(&search["closing_words"]).contains("`primary_replica`"));
    bench.folder.run("weaknesses found/redundancy-store-single.json --design --accept redundancy:store.single", 0);

    // A kept file that holds has not cleared its design.
    let replicated = r#"found/redundancy-store-single.json --set /services/store={"raft":{}}"#;
    bench.folder.check(&format!("why {replicated}"), 0, "--design\n", "");
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn the_first_rows_lead_to_a_design_that_passes() {
    let mut bench = Workbench::of_file("optional");
    assert!(bench.repair("isolation:recs.hang", 1).contains("timeout"));

    bench.options += &format!(" --accept {}", text(&bench.search("redundancy:db.single", "")["accept"]));
    bench.repair("redundancy:web.bad_replica", 1);
    assert_eq!(bench.review(0)["questions"][0]["answer"], "yes");
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn a_second_replica_is_not_enough_without_a_defence_against_a_bad_one() {
    let mut bench = Workbench::of_file("healthy-shared-workers");
    assert!(bench.repair("isolation:ledger.hang", 1).contains("bulkhead"));

    let mut lone = json_of("tests/cli/untested_goals/recovery-goal.json");
    lone["services"]["web"]["handler"]["replicas"] = json!(1);
    let edits = Workbench::new("lone", &lone.to_string()).repair("redundancy:web.single", 0);
    assert!(edits.contains("/replicas") && edits.contains("/clients/users"), "{edits}");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_repair_of_a_hang_also_survives_slow_answers() {
    let mut design = bundled_file("patterns/hanging-dependency");
    design["faults"] = json!([]);
    let mut bench = Workbench::new("breaker", &design.to_string());
    bench.repair("isolation:advice.hang", 1);

    // The bundled twin has a plain breaker, under which 20 workers at 0.8s each serve a quarter of 100 requests a second.
    let twin = bench.folder.document("weaknesses patterns/circuit-breaker", 1)["findings"][0].take();
    let [failed, judged] = ["failed", "judged"].map(|field| twin["requests"][field].as_f64().expect("a count"));
    assert_eq!(twin["id"], "isolation:advice.slow");
    assert!((0.7..0.8).contains(&(failed / judged)), "{failed} of {judged}");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_small_budget_goes_to_a_change_and_confirms_none() {
    let search = Workbench::new("budget", &text_of("tests/cli/untested_goals/optional.json"))
        .search("isolation:recs.hang", "--runs 20");
    assert_eq!(json!([search["end"], search["remedies"][0]["confirmed"]]), json!(["runs", false]));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_zone_that_also_holds_a_lone_store_is_repaired_by_placement() {
    let design = json!({
        "version": 1, "title": "Crowded", "duration": "10s",
        "hosts": { "zones": { "a": {}, "b": {} }, "placement": { "web": ["a"], "db": ["a"] } },
        "services": { "web": { "handler": { "replicas": 2, "steps": [{ "call": "db" }] } }, "db": { "single": {} } },
        "clients": { "app": { "calls": "web", "arrivals": { "poisson": "60/s" }, "operations": { "read": 1 }, "guards": [] } },
    });
    let mut bench = Workbench::new("zone", &design.to_string());

    let finding = bench.review(1)["findings"][0].take();
    assert_eq!(
        finding["scenario"]["faults"][0]["crash"]["where"],
        json!({ "zone": { "name": "a", "except": ["db-0"] } })
    );
    assert!(text(&finding["cause"]).contains("zone"), "{}", finding["cause"]);
    assert!(bench.repair("redundancy:a.zone", 0).contains("/hosts/placement"));
}

/// With two replicas, a primary that waits for its standby cannot write while either is down.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_synchronous_standby_comes_with_a_spare_one() {
    assert_says(&Workbench::of_file("pair").repair("data:db.lost", 0), &["wait_for", r#"/replicas","value":3"#]);
}

/// Each replica of a cache keeps its own copy, and a write invalidates only one.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_obvious_change_says_why_it_is_no_remedy() {
    let bench = Workbench::new("cache", &text_of("tests/cli/whole_repairs/one-cache.json"));
    let row = bench.search("redundancy:cache.single", "")["remedies"][0].take();
    assert_says(text(&row["change"]), &["replicas 1 -> 2"]);
    assert_says(text(&row["harm_words"]), &["stale reads"]);
}
