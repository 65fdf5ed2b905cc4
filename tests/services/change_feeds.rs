//! Handlers that follow the changes of a store.

use partita::check::{Class, Quantity, Verdict};
use partita::kernel::Span;
use partita::scenario::Run;
use partita_host::SpanKind;
use serde_json::{Value as Json, json};

use super::{check, errors, figure, of_service, run, traced, warnings};

/// The clients call the store, and a relay copies its changes to `copy`.
fn services(store: Json) -> Json {
    let relay = json!({ "replicas": 2, "from": { "changes": "api", "session_timeout": "1s" }, "steps": [{ "call": "copy" }] });
    json!({ "api": { "primary_replica": store }, "copy": { "single": {} }, "relay": { "handler": relay } })
}

fn parts(faults: Json) -> Json {
    json!({
        "duration": "6s", "warm_up": "0s", "settle": "5s", "faults": faults,
        "clients": { "arrivals": { "constant": "20/s" }, "operations": { "insert": 1 }, "timeout": "300ms" },
        "hypothesis": { "always": [{ "agree": { "stores": ["api", "copy"] } }, { "of": "relay", "lost_writes": {} }] },
    })
}

/// Returns for each delivery of a change whether it is in the tree of a request.
fn deliveries_with_a_request(run: &Run) -> Vec<bool> {
    let spans = run.records.spans.as_ref().expect("spans").all().iter();
    spans.filter(|span| span.kind == SpanKind::Delivery).map(|span| span.parent().is_some()).collect()
}

#[test]
fn the_feed_outlasts_crashes_of_the_relay_and_of_the_store() {
    let relay = json!({ "crash": { "where": ["relay-0"], "at": "1s", "for": "3s" } });
    let store = json!({ "restart": { "where": { "all": { "of": "api" } }, "at": "3s", "after": "200ms" } });
    let run = run(&services(json!({})), &parts(json!([relay, store])));
    assert_eq!(run.verdict, Verdict::Holds, "{:?}", run.checks);
}

#[test]
fn only_an_asynchronous_primary_emits_writes_that_a_failover_discards() {
    // The first primary loses its replicas for a second, and then dies.
    let cut = json!({ "partition": { "from": ["api-0"], "to": ["api-1", "api-2"], "at": "2s", "for": "1s" } });
    let crash = json!({ "crash": { "where": ["api-0"], "at": "3s", "for": "2500ms" } });
    let parts = parts(json!([cut, crash]));
    let mut store = json!({ "replicas": 3, "failover": { "after": "1500ms" } });
    let asynchronous = run(&services(store.clone()), &parts);
    let agree = check(&asynchronous, "agree");
    assert_eq!(agree.verdict, Verdict::Refuted(Class::Safety));
    assert!(["19", "20", "21"].contains(&&agree.observed[..2]), "{agree:?}");
    assert!(agree.explanation.contains("is in \"copy\", but not in \"api\""), "{agree:?}");
    // The new primary's writes take the offsets of the discarded ones, and none of them is skipped.
    assert_eq!(check(&asynchronous, "lost_writes:relay").verdict, Verdict::Holds);
    store["wait_for"] = json!({ "replicas": 1 });
    let synchronous = run(&services(store), &parts);
    assert_eq!(synchronous.verdict, Verdict::Holds, "{:?}", synchronous.checks);
}

#[test]
fn only_writes_with_an_effect_are_changes() {
    let swap = |number: u64, expected: u64| json!({ "number": number, "at": format!("{number}s"), "compare_and_set": { "key": 0, "expected": expected, "new": 10 + number } });
    let script = json!([{ "number": 0, "at": "500ms", "write": { "key": 0, "value": 1 } }, swap(1, 7), swap(2, 1)]);
    let parts = json!({ "duration": "4s", "clients": { "operations": { "script": script } } });
    let run = traced(&services(json!({})), &parts);
    let copied = run.records.exchanges.iter().filter(|call| run.name(call.callee) == "copy-0");
    assert_eq!(copied.map(|call| call.asked.0.to_string()).collect::<Vec<_>>(), ["write k0 = 1", "write k0 = 12"]);
    assert_eq!(deliveries_with_a_request(&run), [true, true]);
}

#[test]
fn a_store_without_a_feed_is_an_error_and_a_loop_gets_a_warning() {
    let mut services = services(json!({}));
    services["relay"]["handler"]["steps"] = json!([{ "call": "api" }]);
    assert_eq!(warnings(&services, &json!({})), ["\"relay\" may write to the store whose changes it follows"]);
    services["api"] = json!({ "raft": {} });
    assert_eq!(errors(&services, &json!({})), ["\"relay\" follows the changes of \"api\", which has no change feed"]);
}

#[test]
fn offsets_cost_the_replicas_no_time() {
    // 20 writes a second take 60% of a replica's time, and never wait. At 60 ms each, 120 writes need 7.2 s, and the last comes after 6 s.
    for (apply, lag) in [("30ms", 30..45), ("60ms", 1_200..1_300)] {
        let run = run(&services(json!({ "apply": apply })), &parts(json!([])));
        let Some(Quantity::Time(found)) = figure(&run, "replication_lag", &of_service("api")) else {
            panic!("no lag")
        };
        assert!((Span::from_millis(lag.start)..Span::from_millis(lag.end)).contains(&found), "{apply}: {found}");
    }
}

#[test]
fn offsets_are_not_among_the_discarded_entries() {
    // The first primary logs 20 writes in the second in which it reaches no replica.
    let cut = json!({ "partition": { "from": ["api-0"], "to": ["api-1", "api-2"], "at": "2025ms", "for": "1s" } });
    let crash = json!({ "crash": { "where": ["api-0"], "at": "3025ms", "for": "2500ms" } });
    let run = run(&services(json!({ "failover": { "after": "1500ms" } })), &parts(json!([cut, crash])));
    assert_eq!(figure(&run, "discarded_entries", &of_service("api")), Some(Quantity::Count(20)));
}

#[test]
fn a_mirror_gets_a_write_as_often_as_the_store_has_applied_it() {
    let script = json!([{ "number": 0, "at": "1s", "append": { "key": 0, "element": 7 } }]);
    let guards = json!([{ "retry": { "resend_writes": true } }, { "timeout": "100ms" }]);
    let parts = json!({
        "duration": "2s", "clients": { "operations": { "script": script }, "guards": guards },
        "faults": [{ "message": { "from": "api-0", "to": "c", "kind": "reply", "nth": 1, "drop": true } }],
        "hypothesis": { "always": [{ "same_values": { "stores": ["api", "copy"] } }, { "of": "copy", "doubled": {} }] },
    });
    for deduplicate in [false, true] {
        let mut services = services(json!({ "replicas": 1, "deduplicate": deduplicate }));
        services["copy"] = json!({ "raft": {} });
        let run = traced(&services, &parts);
        assert_eq!(deliveries_with_a_request(&run), vec![true; if deduplicate { 1 } else { 2 }]);
        let holds: Vec<_> = run.checks.iter().map(|check| check.verdict == Verdict::Holds).collect();
        assert_eq!(holds, [true, deduplicate], "{:?}", run.checks);
    }
}
