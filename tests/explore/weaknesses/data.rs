//! Damage to data, which needs no stated check.

use partita::scenario::Registry;
use partita_advice::weaknesses::{Answer, Grade, Level, Mode, Question, WeaknessSearch};
use partita_explore::Pool;
use serde_json::{Value as Json, json};

use super::bad_requests::assert_fails;
use super::{assert_passes, design, handler, kept_design};
use crate::support::reviews::{finding, review};
use crate::support::{by_tier, document, in_parallel, read};

fn writing(operation: &str, services: Json) -> Json {
    let mut file = design(services);
    file["clients"]["users"]["operations"] = json!({ operation: 1 });
    file
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn resent_writes_need_deduplication() {
    for (operation, id) in [("append", "data:api.doubled"), ("add", "data:api.inconsistent")] {
        let mut file = writing(operation, json!({ "api": { "primary_replica": { "replicas": 1 } } }));
        file["clients"]["users"]["guards"] = json!([{ "retry": { "resend_writes": true } }]);
        assert_fails(&file, id);

        file["services"]["api"]["primary_replica"]["deduplicate"] = json!(true);
        assert_passes(&file, Question::Data);
    }
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn a_dual_write_is_found_unless_the_second_is_optional() {
    let steps = json!([{ "call": "orders" }, { "call": "index" }]);
    let mut file =
        writing("insert", json!({ "api": handler(1, steps), "orders": { "single": {} }, "index": { "single": {} } }));
    assert_fails(&file, "data:index.inconsistent");

    file["services"]["api"]["handler"]["steps"][1]["optional"] = json!(true);
    assert_passes(&file, Question::Data);
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn dead_letters_are_lost_unless_a_queue_keeps_them() {
    let queue = json!({ "queue": { "visibility_timeout": "8s", "max_receives": 3 } });
    let workers = json!({ "handler": { "from": { "queue": "api", "at_once": 4 }, "steps": [{ "call": "db" }] } });
    let mut file = writing("insert", json!({ "api": queue, "workers": workers, "db": { "single": {} } }));
    assert_fails(&file, "data:db.lost");

    file["services"]["parked"] = json!({ "queue": {} });
    file["services"]["api"]["queue"]["dead_letters_to"] = json!("parked");
    assert_eq!(finding(&review(&file), "data:db.dead_letters").level, Level::Note);

    file["hypothesis"]["always"] = json!([{ "of": "api", "figure": { "name": "dead_letters", "at_most": 0 } }]);
    assert_fails(&file, "data:db.dead_letters");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn faults_meet_a_script_that_starts_late() {
    let mut file = design(json!({ "api": { "single": {} } }));
    let append = |it| json!({ "number": it, "at": format!("{}ms", 25_000 + 50 * it), "append": { "key": 900, "element": it } });
    let script = Json::from_iter((0..60).map(append));
    file["clients"]["late"] = json!({ "calls": "api", "operations": { "script": script }, "resend_writes": true });
    assert_fails(&file, "data:api.doubled");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_crash_keeps_nothing_that_was_not_synced() {
    let mut file = kept_design("unsynced");
    for (seed, sync) in [
        (1, json!("never")),
        (1, json!({ "interval": "1s" })),
        (2, json!({ "interval": "1s" })),
        (3, json!({ "interval": "1s" })),
    ] {
        file["seed"] = json!(seed);
        file["services"]["db"]["single"]["sync"] = sync;
        assert_fails(&file, "data:db.lost");
    }

    file["services"]["db"]["single"] = json!({});
    assert_passes(&file, Question::Data);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_replica_that_is_cut_off_still_gets_reads() {
    let review = review(&kept_design("read-one-write-two"));
    let cut = review.experiments.iter().find(|report| report.experiment.mode == Mode::ReplicaCut);
    assert_eq!(cut.map(|report| report.grade), Some(Grade::Finding(Level::Weakness)));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn strict_quorums_have_stale_reads_unless_they_overlap() {
    let quorums = (2..=5).flat_map(|n| (1..=n).flat_map(move |r| (1..=n).map(move |w| (n, r, w))));
    let cases = quorums.flat_map(|quorum| [1, 2, 3].map(|seed| (quorum, seed)));

    let wrong = in_parallel(&Vec::from_iter(cases.step_by(by_tier(23, 23, 1))), |&((n, r, w), seed)| {
        let mut file = kept_design("read-one-write-two");
        file["seed"] = json!(seed);
        file["services"]["store"]["quorum"] =
            json!({ "replicas": u32::max(n, 3), "n": n, "r": r, "w": w, "sloppy": false });

        let answer = review(&file).answer(Question::Data);
        (answer != if r + w > n { Answer::Yes } else { Answer::No }).then_some((n, r, w, seed, answer))
    });
    assert_eq!(Vec::from_iter(wrong.into_iter().flatten()), []);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_check_that_the_settings_rule_out_is_unclear_until_it_is_refuted() {
    let mut file = kept_design("read-one-write-two");
    for (r, expected) in [(1, Answer::Unclear), (2, Answer::NotTested)] {
        file["services"]["store"]["quorum"]["r"] = json!(r);
        let search = WeaknessSearch::new(&document(&file), &Registry::standard(), &read(&file), 1, 1);
        assert_eq!(search.run(&Pool::new(1, [], || false), &[], |_| ()).answer(Question::Data), expected);
    }
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn the_failure_of_the_hunt_is_a_weakness_only_under_a_stated_check() {
    // A write is on two of five replicas, so the other three can fail over without it. No single fault cuts off two replicas.
    let store = json!({ "replicas": 5, "wait_for": { "replicas": 1 }, "failover": { "after": "1s" } });
    let mut file = writing("append", json!({ "api": { "primary_replica": store } }));
    assert_eq!(finding(&review(&file), "data:design.lost").level, Level::Note);

    file["hypothesis"]["always"] = json!(["lost_writes"]);
    let stated = review(&file);
    assert_eq!(finding(&stated, "data:design.lost").level, Level::Weakness);
    assert_eq!(finding(&stated, "data:design.lost").scenario["found_in"]["search"], "hunt");

    file["services"]["api"]["primary_replica"]["wait_for"]["replicas"] = json!(2);
    assert_passes(&file, Question::Data);
}
