//! The sentences on wrong data say what is true of the kind of object, and of what the clients tried.

use partita_report::{Side, page_document};
use serde_json::json;

use crate::support::{self, Folder, assert_says, json_of, on_one_line};

const WALL: &str = "tests/reports/wrong_data/wall.json";

#[test]
fn a_stale_list_lacks_an_element_and_a_stale_register_is_overwritten() {
    let append = json!({ "number": 0, "at": "2s", "append": { "key": 0, "element": 7 } });
    let write = json!({ "number": 0, "at": "2s", "write": { "key": 0, "value": 7 } });
    for (change, true_words, false_words) in [(append, "lacks 7", "overwritten"), (write, "overwritten", "lacks")] {
        let mut file = json_of(WALL);
        file["services"]["db"] = json!({ "primary_replica": { "replicas": 3 } });
        file["clients"]["alice"]["operations"]["script"][0] = change;
        file["clients"]["bob"]["reads"] = json!("replicas");
        let scenario = support::read(&file);
        let run = support::run_traced(&scenario, 1);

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
        let mut file = json_of(WALL);
        file["clients"]["bob"]["operations"]["script"][0]["read"]["key"] = json!(read_key);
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
