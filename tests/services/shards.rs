//! Stores with shards: their capacity, and that each shard is a group of its own for callers, faults and checks.

use std::collections::BTreeSet;

use partita::check::{Class, Quantity, Verdict};
use partita::scenario::{Registry, Run};
use partita_report::{Audience, outcome};
use serde_json::{Value as Json, json};

use super::{check, errors, of_service, run, scenario, share, traced, unanswered};
use crate::support::{assert_says, on_one_line, run_file};

fn sharded(kind: &str, count: u32) -> Json {
    json!({ "api": { kind: {}, "shards": { "count": count } } })
}

/// Four seconds of 50 writes a second to 100 keys, after a second for elections.
fn writes(faults: &Json, hypothesis: &Json) -> Json {
    let client = json!({
        "arrivals": { "constant": "50/s" }, "operations": { "write": 1 }, "keys": { "sequential": { "count": 100 } },
        "attempts": 5, "timeout": "100ms"
    });
    json!({ "warm_up": "1s", "duration": "5s", "clients": client, "faults": faults, "hypothesis": { "always": hypothesis } })
}

/// The shards of three replicas each that the first fault has hit, once for each replica.
fn shards_hit(run: &Run) -> Vec<u32> {
    run.faults[0].targets.iter().map(|node| node.0 / 3).collect()
}

/// A replica does 100 writes a second. With 64 callers and 4 shards, mean value analysis gives 64 / 67 of four times that.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn four_shards_serve_nearly_four_times_the_writes_unless_there_is_one_key() {
    let served = |count: u32, keys: u64| {
        let mut services = sharded("raft", count);
        services["api"]["host"] = json!({ "work": { "write": "10ms" } });
        let arrivals = json!({ "closed": { "sessions": 64 } });
        let client = json!({ "arrivals": arrivals, "operations": { "write": 1 }, "keys": { "uniform": { "count": keys } }, "timeout": "5s", "guards": [{ "retry": { "attempts": 20 } }] });
        let run = run(&services, &json!({ "duration": "7s", "clients": client }));
        let answered = run.history().operations.iter().filter(|it| it.outcome.is_answered());
        answered.filter(|it| (2..7).contains(&(it.completed.as_nanos() / 1_000_000_000))).count() as f64 / 5.0
    };
    let (one, four, hot) = (served(1, 100_000), served(4, 100_000), served(4, 1));
    assert!((99.0..=101.0).contains(&one) && (99.0..=101.0).contains(&hot), "{one} {hot}");
    assert!((3.6 * one..=401.0).contains(&four), "{four}");
}

#[test]
fn a_shard_without_a_majority_takes_only_its_own_keys_away() {
    let faults =
        json!([{ "id": "down", "crash": { "where": { "majority": { "of": "api", "shard": 1 } }, "at": "1s" } }]);
    let of_shard = |shard: u32| json!({ "of": "api", "shard": shard, "availability": { "at_least": "100%" } });
    let hypothesis =
        json!([of_shard(0), of_shard(1), of_shard(2), "lost_writes", "invariants", "one_leader_per_epoch"]);
    let run = run(&sharded("raft", 3), &writes(&faults, &hypothesis));
    assert_eq!(shards_hit(&run), [1, 1]);
    let refuted: Vec<_> = run.checks.iter().filter(|it| it.verdict != Verdict::Holds).map(|it| &it.name).collect();
    assert_eq!(refuted, ["availability:api/1"]);
    assert_says(&check(&run, "availability:api/1").explanation, &["only 1 of the 3 replicas of shard 1 of \"api\""]);
    assert_eq!(share(&run, "availability", &of_service("api/1")), 0.0);
    for (operation, &is_excused) in run.history().operations.iter().zip(&run.unavailable_by_design) {
        assert!(operation.invoked.as_nanos() < 1_000_000_000 || is_excused != operation.outcome.is_answered());
    }
}

#[test]
fn selectors_and_budgets_count_each_shard() {
    let hit = |fault: Json| shards_hit(&run(&sharded("raft", 3), &writes(&json!([fault]), &json!([]))));
    let crash = |target: Json| json!({ "crash": { "where": target, "at": "2s" } });
    assert_eq!(hit(crash(json!({ "leader": { "of": "api" } }))), [0, 1, 2]);
    assert_eq!(hit(crash(json!({ "followers": { "of": "api", "shard": 2 } }))), [2, 2]);
    assert_eq!(hit(crash(json!({ "minority": { "of": "api" } }))), [0, 1, 2]);
    assert_eq!(hit(crash(json!({ "one": { "of": "api" } }))).len(), 1);
    assert_eq!(
        hit(json!({ "crash": { "where": { "all": { "of": "api" } }, "at": "2s" }, "keep": "majority" })),
        [0, 1, 2]
    );
}

/// Each shard keeps a majority, so all go on once they have a leader.
#[test]
fn a_pattern_splits_every_shard() {
    let faults = json!([{ "partition": { "pattern": { "split_one": { "of": "api" } }, "at": "0s" } }]);
    let run = run(&sharded("raft", 3), &writes(&faults, &json!([])));
    let first_side = run.resolved["faults"][0]["partition"]["groups"][0].as_array().expect("a side");
    let shard = |name: &Json| name.as_str().and_then(|name| name[4..].parse::<u32>().ok()).expect("a replica") / 3;
    assert_eq!(first_side.iter().map(shard).collect::<Vec<_>>(), [0, 1, 2]);
}

#[test]
fn callers_remember_the_leader_of_each_shard() {
    for is_guarded in [false, true] {
        let mut parts = writes(&json!([]), &json!([]));
        if is_guarded {
            parts["clients"]["guards"] = json!([]);
            parts["clients"].as_object_mut().expect("a client").remove("attempts");
        }
        let contacts = run(&sharded("raft", 3), &parts).recording.contacts.split_off(150);
        assert!(contacts.iter().all(|attempts| attempts.len() == 1));
        assert_eq!(contacts.iter().flat_map(|attempts| attempts.iter()).collect::<BTreeSet<_>>().len(), 3);
    }
}

#[test]
fn the_writes_of_a_shard_that_is_down_at_the_end_are_not_lost() {
    let lost = |fault: Json| {
        let mut parts = writes(&json!([fault]), &json!(["lost_writes"]));
        parts["heal"] = json!("nothing");
        check(&run(&sharded("single", 2), &parts), "lost_writes").verdict
    };
    assert_eq!(lost(json!({ "crash": { "where": ["api-1"], "at": "4s" } })), Verdict::Holds);
    let wiped = json!({ "restart": { "where": ["api-1"], "at": "4s", "after": "10ms", "disk_keeps": "wiped" } });
    assert_eq!(lost(wiped), Verdict::Refuted(Class::Safety));
}

#[test]
fn the_report_names_the_hot_shard() {
    let mut services = sharded("single", 4);
    services["api"]["host"] = json!({ "work": { "read": "10ms" } });
    let parts = json!({ "duration": "2s", "clients": { "arrivals": { "constant": "120/s" } } });
    let (scenario, run) = (scenario(&Registry::standard(), &services, &parts), run(&services, &parts));
    let hot = (0..4).find(|shard| share(&run, "share_of_requests", &of_service(&format!("api/{shard}"))) == 1.0);
    let audience = Audience { program: "partita", scenario: "test", width: 200, colour: false, options: &[] };
    let text = on_one_line(&outcome(&scenario, &run, &[], &audience));
    assert_says(&text, &[&format!("Its shard {} is hot: it got 100% of the requests", hot.expect("one key"))]);
    assert_eq!(unanswered(&run), 0);
}

#[test]
fn every_shard_of_one_replica_is_a_single_point_of_failure() {
    let points = |kind| scenario(&Registry::standard(), &sharded(kind, 3), &json!({})).topology().single_points.len();
    assert_eq!((points("single"), points("raft")), (3, 0));
}

/// With one copy of each object, the other replicas of a `quorum` say nothing about the objects of one that is down.
#[test]
fn the_objects_of_a_quorum_replica_that_is_down_at_the_end_are_not_lost() {
    let verdicts = |fault: Json| {
        let mut parts = writes(&json!([fault]), &json!(["lost_writes"]));
        parts["heal"] = json!("nothing");
        let run = run(&json!({ "api": { "quorum": { "replicas": 4, "n": 1, "r": 1, "w": 1 } } }), &parts);
        (check(&run, "lost_writes").verdict, check(&run, "lost_writes").explanation.clone())
    };
    assert_eq!(verdicts(json!({ "crash": { "where": ["api-1"], "at": "4s" } })).0, Verdict::Holds);
    let (verdict, explanation) =
        verdicts(json!({ "restart": { "where": ["api-1"], "at": "4s", "after": "10ms", "disk_keeps": "wiped" } }));
    assert_eq!(verdict, Verdict::Refuted(Class::Safety));
    assert!(explanation.contains("at the end api-1 holds nil"), "{explanation}");
}

/// The cache keeps the nil that it read before the write. Only a wiped disk loses the write.
#[test]
fn a_stale_read_from_a_cache_shows_no_loss_in_a_store_that_is_down() {
    let verdict = |ttl: &str, faults: Json| {
        let services = json!({ "api": { "cache": { "of": "db", "ttl": ttl } }, "db": { "single": {} } });
        let read = |number: u64, at: &str| json!({ "number": number, "at": at, "read": { "key": 0 } });
        let write = json!([{ "number": 0, "at": "2s", "write": { "key": 0, "value": 1 } }]);
        let file = json!({
            "version": 1, "title": "A test", "duration": "5s", "services": services, "heal": "nothing", "faults": faults,
            "clients": {
                "reader": { "calls": "api", "operations": { "script": [read(0, "1s"), read(1, "3s")] } },
                "writer": { "calls": "db", "operations": { "script": write } }
            },
            "hypothesis": { "always": [{ "of": "api", "lost_writes": {} }] }
        });
        run_file(&file, 1).checks[0].verdict
    };
    let down = json!({ "crash": { "where": ["db-0"], "at": "4s" } });
    let wiped = json!({ "restart": { "where": ["db-0"], "at": "2500ms", "after": "10ms", "disk_keeps": "wiped" } });
    assert_eq!(verdict("1min", json!([down])), Verdict::Holds);
    assert_eq!(verdict("1min", json!([wiped])), Verdict::Refuted(Class::Safety));
    // After the entry has expired, the store itself answers the second read.
    assert_eq!(verdict("1s", json!([wiped, down])), Verdict::Refuted(Class::Safety));
    assert_eq!(verdict("1s", json!([down])), Verdict::Holds);
}

/// The worker needs 500 ms for each write, so the store has the write of 1 s only from about 1.5 s on.
#[test]
fn a_read_that_overtakes_a_queued_write_shows_no_loss_in_a_store_that_is_down() {
    let verdict = |write: Json, read_at: &str, faults: Json| {
        let by_request = json!({ "by_request": { "reads": [{ "call": "db" }], "writes": [{ "call": "q" }] } });
        let services = json!({
            "api": { "handler": { "steps": [by_request] } }, "q": { "queue": {} }, "db": { "single": {} },
            "worker": { "handler": { "from": { "queue": "q" }, "steps": [{ "wait": "500ms" }, { "call": "db" }] } }
        });
        let script = json!([write, { "number": 1, "at": read_at, "read": { "key": 0 } }]);
        let parts = json!({ "clients": { "operations": { "script": script } }, "heal": "nothing", "faults": faults, "hypothesis": { "always": ["lost_writes"] } });
        check(&run(&services, &parts), "lost_writes").verdict
    };
    let down = json!({ "crash": { "where": ["db-0"], "at": "4s" } });
    let wiped = json!({ "restart": { "where": ["db-0"], "at": "2s", "after": "10ms", "disk_keeps": "wiped" } });
    let write = json!({ "number": 0, "at": "1s", "write": { "key": 0, "value": 1 } });
    for write in [write, json!({ "number": 0, "at": "1s", "add": { "key": 0, "delta": 1 } })] {
        assert_eq!(verdict(write.clone(), "1200ms", json!([down])), Verdict::Holds);
        assert_eq!(verdict(write.clone(), "3s", json!([down])), Verdict::Holds);
        assert_eq!(verdict(write, "3s", json!([wiped, down])), Verdict::Refuted(Class::Safety));
    }
}

/// The cache sends only the second write, at about 1.5 s. The reader bypasses the cache.
#[test]
fn a_write_that_a_cache_replaced_is_in_transit_until_its_successor_is_stored() {
    let finding = |read_at: &str, faults: Json| {
        let by_request = json!({ "by_request": { "reads": [{ "call": "db" }], "writes": [{ "call": "cache" }] } });
        let cache = json!({ "cache": { "of": "db", "ttl": "1min", "writes": { "behind": "500ms" } } });
        let services =
            json!({ "api": { "handler": { "steps": [by_request] } }, "cache": cache, "db": { "single": {} } });
        let write =
            |number: u64, at: &str| json!({ "number": number, "at": at, "write": { "key": 0, "value": number } });
        let script =
            json!([write(1, "1s"), write(2, "1200ms"), { "number": 3, "at": read_at, "read": { "key": 0 } }]);
        let parts = json!({ "clients": { "operations": { "script": script } }, "heal": "nothing", "faults": faults, "hypothesis": { "always": ["lost_writes"] } });
        check(&run(&services, &parts), "lost_writes").clone()
    };
    let down = json!({ "crash": { "where": ["db-0"], "at": "4s" } });
    let wiped = json!({ "restart": { "where": ["db-0"], "at": "2s", "after": "10ms", "disk_keeps": "wiped" } });
    assert_eq!(finding("1100ms", json!([down])).verdict, Verdict::Holds);
    assert_eq!(finding("3s", json!([down])).verdict, Verdict::Holds);
    assert_eq!(finding("3s", json!([wiped, down])).verdict, Verdict::Refuted(Class::Safety));
}

#[test]
fn a_crash_after_the_read_that_shows_a_loss_is_not_blamed() {
    for write in [json!({ "write": { "key": 0, "value": 1 } }), json!({ "add": { "key": 0, "delta": 1 } })] {
        let mut script = json!([write, { "number": 1, "at": "3s", "read": { "key": 0 } }]);
        (script[0]["number"], script[0]["at"]) = (json!(0), json!("1s"));
        let faults = json!([
            { "restart": { "where": ["api-0"], "at": "2s", "after": "10ms", "disk_keeps": "wiped" } },
            { "crash": { "where": ["api-0"], "at": "4s" } }
        ]);
        let parts = json!({ "clients": { "operations": { "script": script } }, "heal": "nothing", "faults": faults, "hypothesis": { "always": ["lost_writes"] } });
        let run = run(&json!({ "api": { "single": {} } }), &parts);
        let explanation = &check(&run, "lost_writes").explanation;
        assert!(explanation.contains("(restart)") && !explanation.contains("(crash)"), "{explanation}");
    }
}

/// The store has two nodes and does not promise fresh reads, but only the second node holds this object.
#[test]
fn the_last_read_of_an_object_with_one_copy_shows_its_loss() {
    let verdict = |faults: Json| {
        let script = json!([{ "number": 0, "at": "1s", "write": { "key": 1, "value": 1 } }, { "number": 1, "at": "3s", "read": { "key": 1 } }]);
        let clients = json!({ "operations": { "script": script }, "attempts": 3 });
        let parts = json!({ "clients": clients, "heal": "nothing", "faults": faults, "hypothesis": { "always": ["lost_writes"] } });
        check(&run(&json!({ "api": { "transactional": {} } }), &parts), "lost_writes").verdict
    };
    let down = json!({ "crash": { "where": ["api-1"], "at": "4s" } });
    let wiped = json!({ "restart": { "where": ["api-1"], "at": "2s", "after": "10ms", "disk_keeps": "wiped" } });
    assert_eq!(verdict(json!([down])), Verdict::Holds);
    assert_eq!(verdict(json!([wiped, down])), Verdict::Refuted(Class::Safety));
}

/// No check asks for the calls, and yet the figure needs them to know that the store answered the read.
#[test]
fn the_lost_writes_of_a_store_that_is_down_do_not_depend_on_the_trace() {
    let services = json!({ "api": { "cache": { "of": "db", "ttl": "100ms" } }, "db": { "single": {} } });
    let write = json!({ "number": 0, "at": "1s", "write": { "key": 0, "value": 1 } });
    let script = json!([write, { "number": 1, "at": "3s", "read": { "key": 0 } }]);
    let faults = json!([
        { "restart": { "where": ["db-0"], "at": "2s", "after": "10ms", "disk_keeps": "wiped" } },
        { "crash": { "where": ["db-0"], "at": "4s" } }
    ]);
    let parts = json!({ "clients": { "operations": { "script": script } }, "heal": "nothing", "faults": faults });
    for run in [run(&services, &parts), traced(&services, &parts)] {
        let lost = run.figures.iter().find(|figure| figure.name == "lost_writes").expect("a figure");
        assert_eq!(lost.quantity, Quantity::Count(1));
    }
}

/// The partition keeps the write from the replica. Only wiped disks lose it.
#[test]
fn a_read_from_a_lagging_replica_shows_no_loss_in_a_store_that_is_down() {
    let verdict = |(reads, replica): (&str, &str), mut faults: Vec<Json>| {
        let write = json!({ "number": 0, "at": "1100ms", "write": { "key": 0, "value": 1 }, "asks": "api-0" });
        let script = json!([write, { "number": 1, "at": "1300ms", "read": { "key": 0 }, "asks": replica }]);
        faults.push(json!({ "partition": { "groups": [["api-0"], ["api-1"]], "at": "1s", "for": "500ms" } }));
        faults.push(json!({ "crash": { "where": ["api-0", "api-1"], "at": "4s" } }));
        let clients = json!({ "operations": { "script": script }, "reads": reads });
        let parts = json!({ "clients": clients, "heal": "nothing", "faults": faults, "hypothesis": { "always": ["lost_writes"] } });
        check(&run(&json!({ "api": { "primary_replica": { "replicas": 2 } } }), &parts), "lost_writes").verdict
    };
    assert_eq!(verdict(("replicas", "api-1"), vec![]), Verdict::Holds);
    assert_eq!(verdict(("primary", "api-0"), vec![]), Verdict::Holds);
    let wiped = json!({ "restart": { "where": ["api-0"], "at": "1200ms", "after": "10ms", "disk_keeps": "wiped" } });
    assert_eq!(verdict(("replicas", "api-1"), vec![wiped]), Verdict::Refuted(Class::Safety));
}

/// A write and a read of one copy each can miss each other, whatever the store's own quorums are.
#[test]
fn a_read_with_a_small_quorum_shows_no_loss_in_a_store_that_is_down() {
    let verdict = |answers: Json| {
        let write = json!({ "number": 0, "at": "1100ms", "write": { "key": 0, "value": 1 }, "asks": "api-0" });
        let mut read = json!({ "number": 1, "at": "1300ms", "read": { "key": 0 } });
        read.as_object_mut().expect("an object").extend(answers.as_object().cloned().expect("an object"));
        let faults = json!([
            { "partition": { "groups": [["api-0", "api-1"], ["api-2"]], "at": "1s", "for": "500ms" } },
            { "crash": { "where": { "all": { "of": "api" } }, "at": "4s" } }
        ]);
        let parts = json!({ "clients": { "operations": { "script": [write, read] } }, "heal": "nothing", "faults": faults, "hypothesis": { "always": ["lost_writes"] } });
        let store = json!({ "api": { "quorum": { "replicas": 3, "n": 3, "r": 2, "w": 2, "sloppy": false } } });
        check(&run(&store, &parts), "lost_writes").verdict
    };
    assert_eq!(verdict(json!({ "asks": "api-1" })), Verdict::Holds);
    assert_eq!(verdict(json!({ "asks": "api-2", "answers": 1 })), Verdict::Holds);
}

#[test]
fn lost_additions_are_explained_by_a_crash_in_their_own_shard() {
    let explanation = |wiped: Json| {
        let script = json!([{ "number": 0, "at": "1s", "add": { "key": 0, "delta": 1 } }]);
        let faults = json!([{ "restart": { "where": wiped, "at": "2s", "after": "10ms", "disk_keeps": "wiped" } }]);
        let parts = json!({ "clients": { "operations": { "script": script } }, "faults": faults, "hypothesis": { "always": ["lost_writes"] } });
        check(&run(&sharded("single", 2), &parts), "lost_writes").explanation.clone()
    };
    // Wiping shard 0 alone loses nothing, so the counter is in shard 1.
    assert!(!explanation(json!(["api-0"])).contains("to be lost"));
    let both = explanation(json!(["api-0", "api-1"]));
    assert!(both.contains("api-1 (shard 1) had been killed") && !both.contains("api-0"), "{both}");
}

#[test]
fn a_read_before_its_replicas_went_down_does_not_hide_that_a_write_is_lost() {
    let result = |faults: Json| {
        let script = json!([{ "number": 0, "at": "1s", "write": { "key": 0, "value": 1 } }, { "number": 1, "at": "2s", "read": { "key": 0 } }]);
        let parts = json!({ "clients": { "operations": { "script": script } }, "heal": "nothing", "faults": faults, "hypothesis": { "always": ["lost_writes"] } });
        let run = run(&sharded("single", 2), &parts);
        let omissions = run.checks[0].finding.not_judged.clone();
        (
            run.verdict,
            omissions.iter().map(|it| (it.reason.name(), it.count, it.could_change_verdict)).collect::<Vec<_>>(),
        )
    };
    let crash =
        |keeps| json!([{ "crash": { "where": { "all": { "of": "api" } }, "at": "3s", "disk_keeps": keeps } }]);
    assert_eq!(result(json!([])), (Verdict::Holds, vec![]));
    assert_eq!(result(crash("everything")), (Verdict::Holds, vec![("stranded", 1, true)]));
    assert_eq!(result(crash("wiped")), (Verdict::Refuted(Class::Safety), vec![]));
}

/// A write-behind cache dies before it sends the write, so no shard knows the key.
#[test]
fn a_write_that_reached_no_shard_is_missed_only_on_the_replicas_of_its_own() {
    let explanation = |faults: Json| {
        let cache = json!({ "cache": { "of": "db", "ttl": "1s", "writes": { "behind": "1s" } } });
        let services = json!({ "api": cache, "db": { "single": {}, "shards": { "count": 4 } } });
        let script = json!([{ "number": 0, "at": "1s", "write": { "key": 1, "value": 2 } }]);
        let parts = json!({ "clients": { "operations": { "script": script } }, "faults": faults, "hypothesis": { "always": ["lost_writes"] } });
        let run = run(&services, &parts);
        assert_eq!(check(&run, "lost_writes").verdict, Verdict::Refuted(Class::Safety));
        check(&run, "lost_writes").explanation.clone()
    };
    let named =
        |explanation: &str| -> Vec<_> { (0..4).filter(|it| explanation.contains(&format!("db-{it}"))).collect() };
    let unsent = explanation(json!([{ "crash": { "where": ["api-0"], "at": "1500ms", "for": "1s" } }]));
    // If the write does arrive and all disks are wiped, the shard that received it is the one that is named.
    let wiped = json!([{ "restart": { "where": { "all": { "of": "db" } }, "at": "4s", "disk_keeps": "wiped" } }]);
    assert!(named(&unsent).len() == 1 && unsent.contains("holds nil for k1"), "{unsent}");
    let holder = format!("db-{} holds nil for k1", named(&unsent)[0]);
    assert!(explanation(wiped).contains(&holder), "{unsent}");
}

#[test]
fn what_shards_cannot_do_is_refused() {
    let refused = |services: Json, parts: Json, expected: &str| {
        let errors = errors(&services, &parts);
        assert!(errors.len() == 1 && errors[0].contains(expected), "{errors:?}");
    };
    refused(sharded("queue", 2), json!({}), "only a store can have shards");
    refused(sharded("raft", 334), json!({}), "1002 replicas together");
    let crash = json!({ "faults": [{ "crash": { "where": { "all": { "of": "api", "shard": 2 } }, "at": "1s" } }] });
    refused(sharded("raft", 2), crash.clone(), "\"api\" has no shard 2");
    refused(json!({ "api": { "raft": {} } }), crash, "\"api\" has no shards");
    let expects = |expectation: Json| json!({ "hypothesis": { "always": [expectation] } });
    refused(
        sharded("raft", 2),
        expects(json!({ "of": "api", "shard": 0, "linearizable": {} })),
        "cannot be judged for one shard",
    );
    refused(
        sharded("raft", 2),
        expects(json!({ "shard": 0, "busy": { "at_most": 1 } })),
        "a shard belongs to a service",
    );
    let generated = json!({ "operations": { "transaction": 1 }, "keys": { "uniform": { "count": 9 } } });
    refused(sharded("transactional", 2), json!({ "clients": generated }), "may span several shards");
    let transaction = |keys: &[u64]| {
        let parts: Vec<_> = keys.iter().map(|key| json!({ "read": { "key": key } })).collect();
        json!({ "clients": { "operations": { "script": [{ "number": 0, "at": "1s", "transaction": parts }] } } })
    };
    refused(sharded("transactional", 2), transaction(&[0, 1, 2, 3, 4, 5, 6, 7]), "in different shards");
    assert_eq!(errors(&sharded("transactional", 2), &transaction(&[7, 7])), [""; 0]);
}
