//! The sentences on wrong data say what is true of the kind of object, and of what the clients tried.

use partita::scenario::RunOptions;
use partita_report::{Side, page_document};
use serde_json::{Value as Json, json};

use crate::support::{self, Folder, assert_says, on_one_line};

/// Alice makes a change at 2 s, and Bob reads a key at 4 s. From 1 s on, Bob and his replica are cut off.
fn behind_a_wall(store: Json, (operation, change): (&str, Json), read_key: u64) -> Json {
    let client = |replica: &str, entry: Json| json!({ "calls": "db", "prefer": replica, "timeout": "1s", "guards": [], "operations": { "script": [entry] } });
    json!({
        "version": 1, "title": "A wall", "duration": "6s", "network": { "latency": "1ms" },
        "services": { "db": store },
        "clients": {
            "alice": client("db-0", json!({ "number": 0, "at": "2s", operation: change })),
            "bob": client("db-2", json!({ "number": 0, "at": "4s", "read": { "key": read_key } })),
        },
        "faults": [{ "partition": { "groups": [["db-2", "bob"], "rest"], "at": "1s", "for": "5s" } }],
        "hypothesis": { "always": ["stale_reads"] },
    })
}

fn write() -> (&'static str, Json) {
    ("write", json!({ "key": 0, "value": 7 }))
}

#[test]
fn a_stale_list_lacks_an_element_and_a_stale_register_is_overwritten() {
    let append = ("append", json!({ "key": 0, "element": 7 }));
    for (change, true_words, false_words) in [(append, "lacks 7", "overwritten"), (write(), "overwritten", "lacks")] {
        let mut file = behind_a_wall(json!({ "primary_replica": { "replicas": 3 } }), change, 0);
        file["clients"]["bob"]["reads"] = json!("replicas");
        let scenario = support::read(&file);
        let run = scenario.run(RunOptions { seed: 1, keep_trace: true }).expect("a run");

        let page = page_document(&[Side { name: "a", scenario: &scenario, run: &run }]);
        let steps = page["runs"][0]["moments"].as_array().expect("steps");
        let step = steps.iter().filter_map(|it| it["says"].as_str()).find(|it| it.starts_with("bob-0 reads"));
        for text in [step.expect("a step for the read"), &run.checks[0].explanation] {
            assert!(text.contains(true_words) && !text.contains(false_words), "{text}");
        }
        assert_eq!(run.checks[0].queue_behind_stale_read(), None);
    }
}

#[test]
fn clients_are_told_to_read_the_written_keys_only_if_they_did_not_try() {
    for (read_key, has_tried) in [(0, true), (1, false)] {
        let file = behind_a_wall(json!({ "raft": { "replicas": 3 } }), write(), read_key);
        let explanation = &support::run_file(&file, 1).checks[0].explanation;
        assert_eq!(explanation.contains("failed or timed out"), has_tried, "{explanation}");
        assert_eq!(explanation.contains("Let clients read"), !has_tried, "{explanation}");
    }
}

#[test]
fn a_transaction_that_contradicts_itself_is_told_whose_writes_it_saw() {
    let report = |first: &str, second: &str| {
        let history = format!(
            "{{:type :invoke, :f :txn, :process 0, :value [[:r 1 nil] [:r 1 nil]]}}
             {{:type :invoke, :f :txn, :process 1, :value [[:append 1 7]]}}
             {{:type :ok, :f :txn, :process 1, :value [[:append 1 7]]}}
             {{:type :ok, :f :txn, :process 0, :value [[:r 1 {first}] [:r 1 {second}]]}}"
        );
        let folder = Folder::new("non-repeatable-read").with("a.edn", history);
        on_one_line(&folder.run("history a.edn --model list-append", 1).stdout)
    };

    assert_says(&report("[]", "[7]"), &["other transactions became visible (7 of "]);
    assert!(!report("[7]", "[]").contains("became visible"));
}
