//! Harm that a check cannot count makes it inconclusive, or is listed under its verdict. Without the harm nothing is listed.

use partita::check::Verdict;
use partita::scenario::Run;
use partita_check::finding::Finding;
use serde_json::{Value as Json, json};

use crate::support::{extended, run_file};

/// Runs these services and clients for 4 s, with further parts of a scenario.
pub fn run(services: &Json, clients: &Json, parts: Json) -> Run {
    let base = json!({ "version": 1, "title": "A test", "duration": "4s", "services": services, "clients": clients });
    run_file(&extended(base, &parts), 1)
}

/// A client with 50 operations per second, which takes four objects in turn.
pub fn client(calls: &str, operations: Json) -> Json {
    json!({ "calls": calls, "arrivals": { "constant": "50/s" }, "operations": operations, "keys": { "sequential": { "count": 4 } } })
}

/// A client that makes each request at its millisecond, in a session of its own.
fn script(calls: &str, requests: &[(u64, Json)]) -> Json {
    let operation = |(number, (at, request)): (usize, &(u64, Json))| {
        let mut operation = request.clone();
        (operation["number"], operation["session"], operation["at"]) =
            (json!(number), json!(number), json!(format!("{at}ms")));
        operation
    };
    json!({ "calls": calls, "attempts": 1, "operations": { "script": requests.iter().enumerate().map(operation).collect::<Vec<_>>() } })
}

fn single() -> Json {
    json!({ "db": { "single": {} } })
}

fn wipe(at: &str) -> Json {
    json!([{ "restart": { "where": { "all": { "of": "db" } }, "disk_keeps": "wiped", "at": at } }])
}

pub fn findings(run: &Run) -> Vec<Finding> {
    run.checks.iter().map(|check| check.finding.clone()).collect()
}

/// Asserts the verdict of every check, and its omissions: the reason, the count, and whether it could change the verdict.
#[track_caller]
fn assert_all(run: &Run, verdict: Verdict, omissions: &[(&str, u64, bool)]) {
    for finding in findings(run) {
        let listed: Vec<_> =
            finding.not_judged.iter().map(|it| (it.reason.name(), it.count, it.could_change_verdict)).collect();
        assert_eq!(
            (finding.verdict, &listed[..]),
            (verdict, omissions),
            "{}: {}",
            finding.check,
            finding.explanation
        );
    }
}

fn freshness() -> Json {
    json!(["stale_reads", "versions_behind", { "age": { "at_most": "10ms" } }])
}

fn read(key: u64) -> Json {
    json!({ "read": { "key": key } })
}

fn write(key: u64, value: u64) -> Json {
    json!({ "write": { "key": key, "value": value } })
}

#[test]
fn a_phase_in_which_nothing_was_answered_tests_nothing() {
    let check = |services: Json, operations: Json, expectations: Json| {
        let mut users = client("db", operations);
        users["arrivals"] = json!({ "closed": { "sessions": 3, "think": { "exponential": { "mean": "50ms" } } } });
        let (clients, crash) =
            (json!({ "c": users }), json!([{ "crash": { "where": { "all": { "of": "db" } }, "at": "3s" } }]));
        let mut parts = json!({ "faults": crash, "heal": "nothing", "hypothesis": { "before": expectations } });
        assert_all(&run(&services, &clients, parts.clone()), Verdict::Holds, &[]);
        parts["hypothesis"] = json!({ "during": expectations, "after": { "hold": expectations } });
        let run = run(&services, &clients, parts);
        assert!(run.checks.iter().all(|check| check.verdict == Verdict::Inconclusive), "{:#?}", run.checks);
    };
    check(single(), json!({ "read": 1, "write": 1 }), freshness());
    check(single(), json!({ "read": 1, "write": 1 }), json!(["conflicting_reads"]));
    check(single(), json!({ "add": 1, "read": 1 }), json!(["counter_bounds"]));
    check(json!({ "db": { "lock": {} } }), json!({ "acquire": 1, "release": 1 }), json!(["mutual_exclusion"]));
}

#[test]
fn a_phase_lists_the_earlier_writes_that_are_gone() {
    let clients =
        json!({ "c": script("db", &[(100, write(0, 1)), (200, read(0)), (3_000, write(1, 2)), (3_100, read(1))]) });
    let parts =
        |faults| json!({ "faults": faults, "hypothesis": { "after": { "hold": ["lost_writes", "resurrected"] } } });
    assert_all(&run(&single(), &clients, parts(wipe("2s"))), Verdict::Holds, &[("earlier", 1, true)]);
    let restart = json!([{ "restart": { "where": ["db-0"], "at": "2s" } }]);
    assert_all(&run(&single(), &clients, parts(restart)), Verdict::Holds, &[]);
}

#[test]
fn a_phase_lists_the_leaders_that_it_inherits() {
    // The old leader is cut off from the warm-up until 3 s, when the other two lose each other and it steps down.
    let services = json!({ "db": { "raft": { "check_quorum": false } } });
    let leader = json!({ "leader": { "of": "db" } });
    let faults = json!([
        { "partition": { "groups": [leader, "rest"], "at": "500ms", "for": "2s" } },
        { "crash": { "where": leader, "at": "3s" } },
    ]);
    let during = json!([{ "in_role": { "role": "leader", "at_most": 1 } }]);
    let parts = json!({ "warm_up": "2s", "faults": faults, "hypothesis": { "during": during } });
    assert_all(
        &run(&services, &json!({ "c": client("db", json!({ "write": 1 })) }), parts),
        Verdict::Holds,
        &[("earlier", 1, true)],
    );
}

#[test]
fn reads_of_counters_are_not_called_fresh() {
    let add = json!({ "add": { "key": 1, "delta": 1 } });
    let (counter, register) = ([(100, add), (3_000, read(1))], [(2_500, write(0, 1)), (3_100, read(0))]);
    let check = |requests: &[(u64, Json)], faults: Json, verdict, could_be_stale| {
        let parts = json!({ "faults": faults, "hypothesis": { "always": freshness() } });
        let run = run(&single(), &json!({ "c": script("db", requests) }), parts);
        assert_all(&run, verdict, &[("kind_of_object", 1, could_be_stale)]);
    };
    check(&counter, wipe("2s"), Verdict::Inconclusive, true);
    let both = [counter[0].clone(), register[0].clone(), counter[1].clone(), register[1].clone()];
    check(&both, wipe("2s"), Verdict::Inconclusive, true);
    check(&both, json!([]), Verdict::Holds, false);
}

#[test]
fn a_counter_that_refuses_every_addition_tests_nothing() {
    let clients = json!({ "c": client("db", json!({ "read": 1, "add": 1 })) });
    let parts = json!({ "hypothesis": { "always": ["counter_bounds"] } });
    assert_all(&run(&json!({ "db": { "raft": {} } }), &clients, parts.clone()), Verdict::Inconclusive, &[]);
    assert_all(&run(&single(), &clients, parts), Verdict::Holds, &[]);
}

#[test]
fn transactions_are_not_called_fresh() {
    let services = json!({ "db": { "transactional": {} } });
    let transaction = |part: Json| json!({ "transaction": [part] });
    let check = |requests: &[(u64, Json)], (faults, expectations): (Json, &Json), verdict, could_change| {
        let parts = json!({ "faults": faults, "hypothesis": { "always": expectations } });
        let run = run(&services, &json!({ "c": script("db", requests) }), parts);
        assert_all(&run, verdict, &[("transaction", 2, could_change)]);
    };
    let alone = [(100, transaction(write(1, 7))), (3_000, transaction(read(1)))];
    check(&alone, (wipe("2s"), &freshness()), Verdict::Inconclusive, true);
    let mixed = [&alone[..], &[(3_100, write(0, 1)), (3_200, read(0))]].concat();
    check(&mixed, (wipe("2s"), &freshness()), Verdict::Inconclusive, true);
    check(&mixed, (json!([]), &freshness()), Verdict::Holds, false);
}

#[test]
fn objects_of_two_kinds_are_listed() {
    let append = json!({ "append": { "key": 1, "element": 8 } });
    let requests = [(100, write(1, 7)), (150, write(0, 1)), (200, read(0)), (3_000, append)];
    let parts = json!({ "faults": wipe("2s"), "hypothesis": { "always": [{ "resurrected": { "at_most": 1 } }] } });
    assert_all(
        &run(&single(), &json!({ "c": script("db", &requests) }), parts),
        Verdict::Inconclusive,
        &[("kind_of_object", 2, true)],
    );
}

#[test]
fn a_cached_value_whose_write_timed_out_is_listed() {
    let services = json!({ "db": { "single": {} }, "cache": { "cache": { "of": "db", "ttl": "1h" } } });
    let mut writer = script("db", &[(100, write(0, 1)), (2_000, write(0, 2))]);
    writer["timeout"] = json!("200ms");
    let clients = json!({ "writer": writer, "reader": script("cache", &[(1_000, read(0)), (3_000, read(0))]) });
    let faults = json!([{ "partition": { "from": ["db-0"], "to": ["writer"], "at": "50ms", "for": "500ms" } }]);
    let parts =
        json!({ "faults": faults, "hypothesis": { "always": [{ "of": "reader", "age": { "at_most": "500ms" } }] } });
    assert_all(&run(&services, &clients, parts), Verdict::Holds, &[("unknown_write", 1, true)]);
}

#[test]
fn the_objects_of_a_dead_shard_are_listed() {
    let services = json!({ "db": { "single": {}, "shards": { "count": 2 } } });
    let appends = (0..8).map(|key| (100, json!({ "append": { "key": key, "element": 1 } })));
    let requests: Vec<_> = appends.chain((0..8).map(|key| (200, read(key)))).collect();
    let clients = json!({ "c": script("db", &requests) });
    let mut parts = json!({ "heal": "nothing", "hypothesis": { "always": ["doubled", "resurrected"] } });
    assert_all(&run(&services, &clients, parts.clone()), Verdict::Holds, &[]);
    parts["faults"] = json!([{ "crash": { "where": ["db-0"], "at": "2s", "permanent": true } }]);
    let run = run(&services, &clients, parts);
    let at_dead_shard = run.recording.contacts[..8].iter().filter(|contacts| run.name(contacts[0]) == "db-0").count();
    assert_all(&run, Verdict::Inconclusive, &[("no_evidence", at_dead_shard as u64, true)]);
}

#[test]
fn each_read_is_as_old_as_its_own_store_says() {
    let steps = json!([{ "by_endpoint": { "a": [{ "call": "a" }], "b": [{ "call": "b" }] } }]);
    let services = json!({ "a": { "single": {} }, "b": { "single": {} }, "api": { "handler": { "steps": steps } } });
    let mix = json!({ "read": 1, "write": 1 });
    let mut users = json!({ "calls": "api", "arrivals": { "poisson": "50/s" }, "endpoints": { "a": mix, "b": mix } });
    users["keys"] = json!({ "uniform": { "count": 20 } });
    let age = json!({ "at_most": "0s" });
    let always = json!([{ "age": age }, { "of": "c", "age": age }, { "of": "api", "age": age }]);
    let (clients, mut parts) = (json!({ "c": users }), json!({ "hypothesis": { "always": always } }));
    assert_all(&run(&services, &clients, parts.clone()), Verdict::Holds, &[]);
    parts["faults"] = json!([{ "restart": { "where": ["b-0"], "disk_keeps": "wiped", "at": "2s" } }]);
    assert!(findings(&run(&services, &clients, parts)).iter().all(Finding::is_refuted));
}

#[test]
fn liveness_lists_degraded_answers_and_writes_that_never_recover() {
    let check = |steps: Json, operations: Json, omissions: &[(&str, u64, bool)]| {
        let services = json!({
            "db": { "single": {} }, "api": { "handler": { "steps": steps } },
            "web": { "handler": { "steps": [{ "call": "api", "guards": ["fallback"] }] } },
        });
        let parts = json!({ "hypothesis": { "always": [{ "liveness": { "within": "2s" } }] } });
        let has_doubt = omissions.iter().any(|&(reason, ..)| reason == "failing_writes");
        let verdict = if has_doubt { Verdict::Inconclusive } else { Verdict::Holds };
        assert_all(&run(&services, &json!({ "c": client("web", operations) }), parts), verdict, omissions);
    };
    let (call, fail) = (json!([{ "call": "db" }]), json!([{ "fail": {} }]));
    check(call.clone(), json!({ "read": 1, "write": 1 }), &[]);
    check(
        json!([{ "by_request": { "reads": fail, "writes": call } }]),
        json!({ "read": 1 }),
        &[("degraded", 4, true)],
    );
    check(
        json!([{ "by_request": { "reads": call, "writes": fail } }]),
        json!({ "write": 1 }),
        &[("failing_writes", 200, true)],
    );
}

#[test]
fn a_job_lists_its_degraded_items() {
    let job = json!({ "calls": "db", "arrivals": { "batch": { "items": 50, "at": "1s" } }, "operations": { "read": 1 }, "guards": ["fallback"] });
    let (clients, mut parts) =
        (json!({ "job": job }), json!({ "hypothesis": { "always": [{ "completion_time": { "at_most": "2s" } }] } }));
    assert_all(&run(&single(), &clients, parts.clone()), Verdict::Holds, &[]);
    parts["faults"] = json!([{ "crash": { "where": ["db-0"], "at": "500ms" } }]);
    assert_all(&run(&single(), &clients, parts), Verdict::Holds, &[("degraded", 50, true)]);
}

#[test]
fn wasted_lists_the_requests_that_hang() {
    let steps =
        json!([{ "by_request": { "reads": [{ "call": "db" }], "writes": [{ "wait": "2h" }, { "call": "db" }] } }]);
    let services = json!({ "db": { "single": {} }, "api": { "handler": { "steps": steps, "deadlines": "ignore" } } });
    let mut clients = json!({ "c": script("api", &[(100, read(0)), (200, write(0, 1)), (300, write(0, 2))]) });
    clients["c"]["timeout"] = json!("1s");
    let limit = |at_most| json!({ "hypothesis": { "always": [{ "of": "api", "wasted": { "at_most": at_most } }, { "of": "c", "wasted": { "at_most": at_most } }] } });
    assert_all(&run(&services, &clients, limit("60%")), Verdict::Inconclusive, &[("no_answer", 2, true)]);
    assert_all(&run(&services, &clients, limit("70%")), Verdict::Holds, &[("no_answer", 2, false)]);
}

#[test]
fn no_wait_at_a_dead_or_idle_service_is_no_result() {
    let services = json!({ "db": { "single": {} }, "api": { "handler": { "steps": [{ "call": "db" }] } } });
    let clients = json!({ "c": client("api", json!({ "read": 1 })) });
    let of =
        |of| [json!({ "of": of, "waited": { "at_most": "1s" } }), json!({ "of": of, "waiting": { "at_most": 9 } })];
    let mut parts = json!({ "hypothesis": { "always": ([of("api"), of("db")].concat()) } });
    assert_all(&run(&services, &clients, parts.clone()), Verdict::Holds, &[]);
    parts["faults"] = json!([{ "crash": { "where": ["api-0"], "at": "0s" } }]);
    assert_all(&run(&services, &clients, parts), Verdict::Inconclusive, &[]);
}

#[test]
fn health_probes_are_no_hits() {
    let health = json!({ "liveness": { "period": "10ms", "steps": [{ "call": "cache" }] } });
    let services = json!({
        "db": { "single": {} }, "cache": { "cache": { "of": "db", "ttl": "1h" } },
        "api": { "handler": { "steps": [{ "call": "cache" }], "health": health } },
    });
    let clients = json!({ "c": script("api", &[(100, read(0)), (200, read(1))]) });
    let run = run(&services, &clients, json!({ "hypothesis": { "always": [{ "hits": { "at_least": "90%" } }] } }));
    assert_eq!((findings(&run)[0].judged, run.checks[0].observed.as_str()), (Some(2), "0%"));
}

#[test]
fn lag_lists_the_messages_that_expired() {
    let from = json!({ "topic": "events", "group": "g", "commit_every": "0s" });
    let services = json!({
        "db": { "single": {} }, "events": { "topic": { "keep_for": "200ms" } },
        "consumer": { "handler": { "from": from, "steps": [{ "call": "db" }] } },
    });
    let clients = json!({ "c": client("events", json!({ "write": 1 })) });
    let faults = json!([{ "crash": { "where": ["consumer-0"], "at": "1s" } }]);
    let run = run(
        &services,
        &clients,
        json!({ "faults": faults, "heal": "nothing", "hypothesis": { "always": [{ "lag": { "at_most": 50 } }] } }),
    );
    let finding = &findings(&run)[0];
    let omission = &finding.not_judged[0];
    assert_eq!(
        (finding.verdict, omission.reason.name(), omission.could_change_verdict),
        (Verdict::Inconclusive, "expired", true)
    );
    // 150 of the 200 messages are published after the crash, and the last ones may still be kept.
    assert!((130..=200).contains(&omission.count), "{omission:?}");
}

#[test]
fn the_invariants_of_a_service_that_never_ran_are_not_tested() {
    let crash = json!([{ "crash": { "where": { "all": { "of": "db" } }, "at": "0s" } }]);
    let parts = json!({ "faults": crash, "heal": "nothing", "hypothesis": { "always": ["invariants"] } });
    let run = run(&json!({ "db": { "raft": {} } }), &json!({ "c": client("db", json!({ "read": 1 })) }), parts);
    assert_all(&run, Verdict::Inconclusive, &[]);
}
