//! Damage to data, which needs no stated check.

use partita::explore::weaknesses::{Level, Question};
use serde_json::{Value as Json, json};

use super::{assert_passes, design, handler};
use crate::support::reviews::{finding, review};

fn writing(operation: &str, services: Json) -> Json {
    let mut file = design(services);
    file["clients"]["users"]["operations"] = json!({ operation: 1 });
    file
}

#[track_caller]
fn assert_weakness(file: &Json, id: &str) {
    assert_eq!(finding(&review(file), id).level, Level::Weakness);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn resent_writes_need_deduplication() {
    for (operation, id) in [("append", "data:api.doubled"), ("add", "data:api.inconsistent")] {
        let mut file = writing(operation, json!({ "api": { "primary_replica": { "replicas": 1 } } }));
        file["clients"]["users"]["guards"] = json!([{ "retry": { "resend_writes": true } }]);
        assert_weakness(&file, id);

        file["services"]["api"]["primary_replica"]["deduplicate"] = json!(true);
        assert_passes(&file, Question::Data);
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_dual_write_is_found_unless_the_second_is_optional() {
    let steps = json!([{ "call": "orders" }, { "call": "index" }]);
    let mut file =
        writing("insert", json!({ "api": handler(1, steps), "orders": { "single": {} }, "index": { "single": {} } }));
    assert_weakness(&file, "data:index.inconsistent");

    file["services"]["api"]["handler"]["steps"][1]["optional"] = json!(true);
    assert_passes(&file, Question::Data);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn dead_letters_are_lost_unless_a_queue_keeps_them() {
    let queue = json!({ "queue": { "visibility_timeout": "8s", "max_receives": 3 } });
    let workers = json!({ "handler": { "from": { "queue": "api", "at_once": 4 }, "steps": [{ "call": "db" }] } });
    let mut file = writing("insert", json!({ "api": queue, "workers": workers, "db": { "single": {} } }));
    assert_weakness(&file, "data:db.lost");

    file["services"]["parked"] = json!({ "queue": {} });
    file["services"]["api"]["queue"]["dead_letters_to"] = json!("parked");
    assert_eq!(finding(&review(&file), "data:db.dead_letters").level, Level::Note);

    file["hypothesis"]["always"] = json!([{ "of": "api", "figure": { "name": "dead_letters", "at_most": 0 } }]);
    assert_weakness(&file, "data:db.dead_letters");
}

#[test]
fn faults_meet_a_script_that_starts_late() {
    let mut file = design(json!({ "api": { "single": {} } }));
    let append = |it| json!({ "number": it, "at": format!("{}ms", 25_000 + 50 * it), "append": { "key": 900, "element": it } });
    let script = Json::from_iter((0..60).map(append));
    file["clients"]["late"] = json!({ "calls": "api", "operations": { "script": script }, "resend_writes": true });
    assert_weakness(&file, "data:api.doubled");
}
