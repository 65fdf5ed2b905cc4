//! Loads at and beyond the memory limit. An operation counts 360 bytes, and a kept call 450.

use serde_json::{Value, json};

use partita_check::Verdict;
use partita_host::End;

use crate::{Document, Registry, Run, RunOptions, Scenario};

/// A client with 1,000 reads a second for 10 s, and a store; each change is a pointer and its value.
fn scenario(changes: &[(&str, Value)]) -> Scenario {
    let file = json!({
        "version": 1, "title": "Load", "duration": "10s", "services": { "api": { "single": {} } },
        "clients": { "users": { "calls": "api", "arrivals": { "constant": "1000/s" }, "operations": { "read": 1 } } },
        "hypothesis": { "always": [{ "availability": { "at_least": "99%" } }] }
    });
    let mut document = Document::from_value("test", &file).expect("not too deep");
    for (pointer, value) in changes {
        document = document.set(pointer, &value.to_string()).expect("a place in the file");
    }
    Scenario::read(&document, &Registry::standard()).unwrap_or_else(|problems| panic!("{problems}"))
}

fn limit(memory: &str) -> (&'static str, Value) {
    ("/limits", json!({ "memory": memory }))
}

fn handler(steps: Value) -> Value {
    json!({ "handler": { "replicas": 1, "deadlines": "ignore", "steps": steps } })
}

fn run(changes: &[(&str, Value)], keep_trace: bool) -> Run {
    scenario(changes).run(RunOptions { seed: 1, keep_trace }).expect("a run")
}

/// Checks that a run has ended at its limit with this explanation, and returns the number of its operations.
fn stopped(run: &Run, says: &str) -> usize {
    assert_eq!((run.verdict, &run.ended_early), (Verdict::Inconclusive, &Some(End::MemorySpent)));
    let [check] = &run.checks[..] else { panic!("a part of a run is not judged: {:?}", run.checks) };
    for part in [says, "\"limits\": { \"memory\""] {
        assert!(check.explanation.contains(part), "no {part:?} in {}", check.explanation);
    }
    run.history().operations.len()
}

#[test]
fn a_limit_that_is_not_reached_changes_nothing() {
    let (free, limited) = (run(&[], false), run(&[limit("7MB")], false));
    assert_eq!((limited.verdict, limited.digest().value()), (Verdict::Holds, free.digest().value()));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --ignored")]
fn a_load_that_is_plainly_too_large_does_not_start() {
    let says = "about 10000 operations needs about 3.6 MB of memory, and the limit is 3 MB";
    assert_eq!(stopped(&run(&[limit("3MB")], false), says), 0);
    let says = "about 86 million operations needs about 31.";
    assert_eq!(stopped(&run(&[("/duration", json!("1d"))], false), says), 0);
    // 8 s of the usual load, 1 s of a thousand times as much, and 1 s of a million times as much.
    let surge =
        |at: &str, lasts: &str| json!({ "surge": { "where": ["users"], "factor": 1000, "at": at, "for": lasts } });
    let surges = ("/faults", json!([surge("1s", "2s"), surge("2s", "1s")]));
    assert_eq!(stopped(&run(&[surges], false), "about 1001 million operations"), 0);
}

#[test]
fn a_closed_loop_ends_at_the_limit() {
    let closed = ("/clients/users/arrivals", json!({ "closed": { "sessions": 10, "think": "1ms" } }));
    let operations =
        stopped(&run(&[limit("3600kB"), ("/duration", json!("1h")), closed], false), "the history of operations");
    // The limit is checked every 4,096 events, and an operation has at least three.
    assert!((9_800..=10_000 + 4_096 / 3).contains(&operations), "{operations}");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --ignored")]
fn the_explanation_names_what_takes_the_memory() {
    let check = |changes: &[(&str, Value)], keep_trace, says| {
        stopped(&run(&[&[limit("7MB")], changes].concat(), keep_trace), says);
    };
    let fan = handler(json!(vec![json!({ "call": "store" }); 20]));
    let services = ("/services", json!({ "api": fan, "store": { "single": {} } }));
    let of_store = ("/hypothesis/always", json!([{ "of": "store", "availability": { "at_least": "99%" } }]));
    check(&[services, of_store], true, "for the calls to services");
    let slow = ("/services/api", handler(json!([{ "work": "1s" }])));
    check(&[slow, ("/clients/users/guards", json!([]))], false, "for requests that pile up");
    let log = ("/clients/users/operations", json!({ "read": 1, "append": 1 }));
    check(&[("/services/api", json!({ "raft": {} })), log], false, "for the lists that reads return");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --ignored")]
fn a_forecast_counts_the_calls_that_are_made_and_kept() {
    let sometimes = json!([{ "chance": { "share": 0.5, "then": [{ "call": "store" }] } }]);
    let services = json!({ "api": handler(sometimes), "store": { "single": {} } });
    let changes = [("/services", services), ("/duration", json!("2000s"))];
    let assert_megabytes = |scenario: &Scenario, expected: u64| {
        let forecast = scenario.forecast(1).needed / 1_000_000;
        assert!(forecast.abs_diff(expected) < expected / 50, "{forecast} MB");
        assert_eq!(scenario.runs_at_once() as u64, 8_000 / expected);
    };

    // Two million operations, half of which make a further call.
    assert_megabytes(&scenario(&changes), 2 * 360);

    // Those calls are kept for the store's history.
    let of_store = ("/hypothesis/always", json!([{ "of": "store", "availability": { "at_least": "99%" } }]));
    assert_megabytes(&scenario(&[&changes[..], &[of_store]].concat()), 2 * 360 + 450);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --ignored")]
fn a_large_run_gets_a_warning_unless_its_own_limit_covers_it() {
    let warning = |changes: &[(&str, Value)]| scenario(changes).forecast(1).warning();
    let long = ("/duration", json!("5000s"));

    assert_eq!(warning(&[("/duration", json!("1000s"))]), None);
    assert_eq!(warning(&[long.clone(), limit("3GB")]), None);
    assert!(warning(&[long.clone(), limit("1GB")]).expect("a warning").contains(r#""memory": "2.2GB""#));
    assert!(warning(&[long]).expect("a warning").ends_with("1.8 GB of memory, and the limit is 8 GB."));
}

/// One request to `api`, with a limit that 5,000 open calls fill.
fn one_request(services: Value) -> Run {
    let arrivals = ("/clients/users/arrivals", json!({ "constant": "1/s" }));
    run(&[limit("7MB"), ("/duration", json!("1s")), arrivals, ("/services", services)], false)
}

fn fan_out(service: &str, times: u32) -> Value {
    json!({ "call": service, "as": "read", "times": times, "at_once": times })
}

#[test]
fn a_fan_out_ends_near_the_limit() {
    let (store, page) = (json!({ "single": {} }), handler(json!([fan_out("rows", 200)])));
    let nested = json!({ "api": page, "rows": handler(json!([fan_out("db", 200)])), "db": store });
    let in_one_event = json!({ "api": handler(json!([{ "all": vec![[fan_out("db", 1_000)]; 40] }])), "db": store });
    for services in [nested, in_one_event] {
        let run = one_request(services);
        stopped(&run, "for requests that pile up");
        // Of the 40,000 possible calls, only the 5,000 that fill the limit are made, plus the client's own.
        assert!(run.census.sent <= 5_001, "{:?}", run.census);
    }
}

#[test]
fn a_fan_out_of_messages_ends_near_the_limit() {
    let store = json!({ "majority_register": { "replicas": 301 } });
    let run = one_request(json!({ "api": handler(json!([fan_out("db", 500)])), "db": store }));
    stopped(&run, "for requests that pile up");
    // Each of 500 reads begins with 300 messages. 70,000 pending events fill the limit, and it is checked after 1,024 more.
    assert!(run.census.sent <= 70_000 + 1_024 + 300, "{:?}", run.census);
}

#[test]
fn branches_count_while_they_wait_for_a_guard_or_a_core() {
    let mut pooled = fan_out("db", 100);
    pooled["pool"] = json!(1);
    for step in [pooled, json!({ "all": vec![json!([{ "work": "1ms" }]); 100] })] {
        let (page, rows) = (handler(json!([fan_out("rows", 100)])), handler(json!([step])));
        stopped(&one_request(json!({ "api": page, "rows": rows, "db": { "single": {} } })), "requests that pile up");
    }
}

#[test]
fn branches_that_have_ended_do_not_count() {
    // 100 requests of 100 branches each would fill the limit twice. They end by an answer, by a failure, or by a crash.
    let branches = vec![json!([{ "wait": "50ms" }]); 99];
    let crash =
        |n: u32| json!({ "crash": { "where": ["api-0"], "at": format!("{}ms", n * 100 + 20), "for": "1ms" } });
    for (first, crashes) in [(json!([]), 0), (json!([{ "wait": "1ms" }, "fail"]), 0), (json!([]), 100)] {
        let api = handler(json!([{ "all": ([vec![first], branches.clone()].concat()) }]));
        let changes = [
            limit("7MB"),
            ("/clients/users/arrivals", json!({ "constant": "10/s" })),
            ("/services/api", api),
            ("/faults", (0..crashes).map(crash).collect()),
        ];
        assert_eq!(run(&changes, false).ended_early, None);
    }
}
