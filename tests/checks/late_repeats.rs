//! The epilogue stays open while a write is on its way: in the network, in a handler, or in the backoff of a retry.

use partita::check::Verdict;
use serde_json::{Value as Json, json};

use super::endings::{LATE, UNSAFE, doubts, run};
use crate::support::extended;

/// Returns a client that appends to four keys ten times a second, unless its further settings say otherwise.
fn appender(calls: &str, settings: Json) -> Json {
    let client = json!({
        "calls": calls, "arrivals": { "constant": "10/s" }, "operations": { "append": 1 }, "keys": { "uniform": { "count": 4 } },
    });
    extended(client, &settings)
}

#[test]
fn an_attempt_in_the_network_is_awaited() {
    let mut file = json!({
        "version": 1, "title": "The first attempt arrives five seconds late", "duration": "10s",
        "services": { "db": { "single": {} } },
        "clients": { "app": appender("db", json!({ "attempt_timeout": "300ms", "resend_writes": true })) },
        "faults": [{ "latency": { "links": { "from": ["app"] }, "add": "5s", "at": "8s", "for": "200ms" } }],
        "hypothesis": { "always": ["doubled"] },
    });

    // Two requests fall into the 200 ms of the fault.
    assert_eq!(run(&file).checks[0].observed, "2 doubled");

    file["faults"][0]["latency"]["add"] = json!("2h");
    let beyond = run(&file);
    assert_eq!((beyond.verdict, doubts(&beyond)), (Verdict::Inconclusive, vec![("redelivery_pending", 2)]));

    file["clients"]["app"]["resend_writes"] = json!(false);
    assert_eq!(run(&file).verdict, Verdict::Holds);
}

#[test]
fn an_attempt_in_a_slow_replica_is_awaited() {
    let mut file = json!({
        "version": 1, "title": "A slow replica finishes the attempts that were repeated elsewhere", "duration": "10s",
        "services": {
            "db": { "single": {} },
            "h": { "handler": { "replicas": 2, "deadlines": "ignore", "steps": [{ "work": "20ms" }, { "call": "db" }] } },
        },
        "clients": { "app": appender("h", json!({ "guards": [{ "retry": { "resend_writes": true } }, { "timeout": "300ms" }] })) },
        "faults": [{ "slow": { "where": ["h-0"], "at": "9s", "cpu": 300 } }],
        "hypothesis": { "always": ["doubled"] },
    });

    // The slow replica gets half of the ten requests of the last second.
    for heal in ["everything", "nothing"] {
        file["heal"] = json!(heal);
        assert_eq!(run(&file).checks[0].observed, "5 doubled");
    }
}

#[test]
fn an_attempt_in_a_paused_replica_is_awaited() {
    let file = json!({
        "version": 1, "title": "A paused replica holds an attempt", "duration": "10s", "heal": "nothing",
        "services": {
            "db": { "single": {} },
            "h": { "handler": { "replicas": 2, "deadlines": "ignore", "steps": [{ "call": "db" }] } },
        },
        "clients": { "app": appender("h", json!({ "attempt_timeout": "300ms", "resend_writes": true })) },
        "faults": [{ "pause": { "where": ["h-0"], "at": "5s" } }],
        "hypothesis": { "always": ["doubled"] },
    });
    assert_eq!(run(&file).checks[0].observed, "1 doubled");
}

#[test]
fn a_retry_in_its_backoff_is_awaited() {
    let retry = json!({ "resend_writes": true, "backoff": { "initial": "20s", "max": "20s", "jitter": "none" } });
    let call = json!({ "call": "db", "guards": [{ "retry": retry }, { "timeout": "100ms" }] });
    let append = json!({ "number": 0, "at": "1s", "append": { "key": 0, "element": 1 } });
    let file = json!({
        "version": 1, "title": "The reply to the first attempt is lost", "duration": "2s",
        "services": { "db": { "single": {} }, "api": { "handler": { "replicas": 1, "deadlines": "ignore", "steps": [call] } } },
        "clients": { "app": { "calls": "api", "guards": [], "operations": { "script": [append] } } },
        "faults": [{ "partition": { "from": ["db-0"], "to": ["api-0"], "at": "900ms", "for": "500ms" } }],
        "hypothesis": { "always": ["doubled"] },
    });
    assert_eq!(run(&file).checks[0].observed, "1 doubled");
}

#[test]
fn the_backlog_of_a_handler_is_only_late() {
    let mut file = json!({
        "version": 1, "title": "A handler needs 30 seconds for its backlog", "duration": "10s",
        "services": {
            "a": { "single": {} },
            "b": { "single": {} },
            "p": { "handler": { "deadlines": "ignore", "steps": [{ "work": "300ms" }, { "call": "b" }] } },
            "h": { "handler": { "steps": [{ "call": "a" }, { "call": "p" }] } },
        },
        "clients": { "app": appender("h", json!({})) },
        "hypothesis": { "always": [{ "agree": { "stores": ["a", "b"] } }] },
    });
    assert_eq!(run(&file).verdict, Verdict::Holds);

    file["settle"] = json!("1s");
    assert_eq!(run(&file).verdict, LATE);

    file["settle"] = json!("30s");
    assert_eq!(run(&file).verdict, Verdict::Holds);
}

#[test]
fn a_redelivery_after_the_epilogue_leaves_the_check_undecided() {
    let mut file = json!({
        "version": 1, "title": "Two applied messages return after two hours", "duration": "10s",
        "services": {
            "db": { "single": {} },
            "q": { "queue": { "visibility_timeout": "2h" } },
            "w": { "handler": { "replicas": 2, "from": { "queue": "q", "at_once": 4 }, "steps": [{ "call": "db" }, { "wait": "300ms" }] } },
        },
        "clients": { "app": appender("q", json!({})) },
        "faults": [{ "crash": { "where": ["w-0"], "at": "5s", "permanent": true } }],
        "hypothesis": { "always": ["doubled"] },
    });
    let check = &run(&file).checks[0];
    assert_eq!(check.verdict, Verdict::Inconclusive);
    assert!(check.explanation.contains("`visibility_timeout` of 7200s"), "{}", check.explanation);

    file["settle"] = json!("3h");
    assert_eq!(run(&file).verdict, UNSAFE);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn an_epilogue_that_runs_out_of_events_names_the_awaited_timeout() {
    let file = json!({
        "version": 1, "title": "Forty idle shards wait for two messages", "duration": "10s", "heal": "nothing",
        "services": {
            "db": { "raft": {}, "shards": { "count": 40 } },
            "q": { "queue": { "visibility_timeout": "15m" } },
            "w": { "handler": { "replicas": 2, "from": { "queue": "q", "at_once": 8 }, "steps": [{ "call": "db" }, { "wait": "200ms" }] } },
        },
        "clients": { "app": appender("q", json!({ "keys": { "uniform": { "count": 1000 } } })) },
        "faults": [{ "crash": { "where": ["w-0"], "at": "5s", "permanent": true } }],
        "hypothesis": { "always": ["lost_writes", "doubled"] },
    });
    for check in &run(&file).checks {
        assert_eq!(check.verdict, Verdict::Inconclusive);
        assert!(check.explanation.contains("`visibility_timeout` of 900s"), "{}", check.explanation);
    }
}
