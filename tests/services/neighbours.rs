//! Harm beside the subject of a check, or in requests that never came, is listed under HOLDS. Without the harm nothing is listed.

use partita::check::Verdict;
use partita::scenario::Run;
use partita_check::finding::Finding;
use serde_json::{Value as Json, json};

use super::omissions::{client, findings, run};

/// A worker that passes the messages of a queue or a topic on to `db`.
fn worker_behind(source: &str) -> Json {
    let from = if source == "queue" {
        json!({ "queue": "q" })
    } else {
        json!({ "topic": "q", "group": "g", "commit_every": "100ms" })
    };
    json!({ "db": { "single": {} }, "q": { source: {} }, "w": { "handler": { "steps": [{ "call": "db" }], "from": from } } })
}

fn reasons(run: &Run) -> Vec<Vec<&'static str>> {
    let doubts = |finding: Finding| {
        let has_doubt = finding.not_judged.iter().any(|it| it.is_doubt());
        let expected = if has_doubt { Verdict::Inconclusive } else { Verdict::Holds };
        assert_eq!(finding.verdict, expected, "{}", finding.explanation);
        finding.not_judged.iter().filter(|it| it.could_change_verdict).map(|it| it.reason.name()).collect()
    };
    findings(run).into_iter().map(doubts).collect()
}

fn dead_worker() -> Json {
    json!([{ "crash": { "where": { "all": { "of": "w" } }, "at": "1s", "for": "2s" } }])
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_age_of_a_view_lists_the_delay_of_its_queue() {
    for source in ["queue", "topic"] {
        let clients =
            json!({ "writer": client("q", json!({ "write": 1 })), "reader": client("db", json!({ "read": 1 })) });
        let mut parts = json!({ "warm_up": "900ms", "hypothesis": { "always": [{ "of": "reader", "age": { "at_most": "1s" } }] } });
        assert_eq!(reasons(&run(&worker_behind(source), &clients, parts.clone())), [[""; 0]]);
        parts["faults"] = dead_worker();
        assert_eq!(reasons(&run(&worker_behind(source), &clients, parts.clone())), [["upstream"]]);
        parts["hypothesis"]["always"][0]["age"]["against"] = json!("q");
        assert!(findings(&run(&worker_behind(source), &clients, parts))[0].is_refuted());
    }
}

#[test]
fn the_waits_of_a_worker_list_those_at_its_source() {
    for source in ["queue", "topic"] {
        let clients = json!({ "writer": client("q", json!({ "write": 1 })) });
        // In the 2 s without a worker, 100 messages arrive.
        let always =
            json!([{ "of": "w", "waited": { "at_most": "1s" } }, { "of": "w", "waiting": { "at_most": 60 } }]);
        let mut parts = json!({ "warm_up": "900ms", "hypothesis": { "always": always } });
        assert_eq!(reasons(&run(&worker_behind(source), &clients, parts.clone())), [[""; 0]; 2]);
        parts["faults"] = dead_worker();
        assert_eq!(reasons(&run(&worker_behind(source), &clients, parts)), [["waited_elsewhere"]; 2]);
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_waits_of_a_queue_list_those_at_its_worker() {
    for (work, expected) in [("5ms", &[][..]), ("50ms", &["waited_elsewhere", "overload"])] {
        let mut services = worker_behind("queue");
        services["w"]["handler"] = json!({
            "replicas": 1, "steps": [{ "wait": work }, { "call": "db" }], "max_concurrent": 1,
            "from": { "queue": "q", "at_once": 1000, "acknowledge": "before" },
        });
        let parts = json!({ "hypothesis": { "always": [{ "of": "q", "waited": { "at_most": "1s" } }] } });
        assert_eq!(reasons(&run(&services, &json!({ "c": client("q", json!({ "write": 1 })) }), parts)), [expected]);
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn lost_and_doubled_writes_of_optional_calls_are_listed() {
    let steps = json!([{ "call": "mail", "as": "append", "optional": true }, { "call": "db" }]);
    let services =
        json!({ "db": { "single": {} }, "mail": { "single": {} }, "api": { "handler": { "steps": steps } } });
    let mut users = client("api", json!({ "append": 1 }));
    users["guards"] = json!([{ "retry": { "resend_writes": true } }]);
    let wipe = json!({ "restart": { "where": ["mail-0"], "disk_keeps": "wiped", "at": "2s" } });
    // Each retry after the refusal of "db" appends to "mail" again.
    let outage = json!({ "crash": { "where": ["db-0"], "at": "2s", "for": "50ms" } });
    for (expectation, fault) in [("lost_writes", wipe), ("doubled", outage)] {
        let mut parts = json!({ "hypothesis": { "always": [expectation] } });
        assert_eq!(reasons(&run(&services, &json!({ "c": users }), parts.clone())), [[""; 0]]);
        parts["faults"] = json!([fault]);
        assert_eq!(reasons(&run(&services, &json!({ "c": users }), parts)), [["side_store"]], "{expectation}");
    }
}

/// Asserts that each check lists about this number of suppressed requests under a fault, and nothing without it.
#[track_caller]
fn assert_suppressed((services, clients): (&Json, &Json), always: Json, fault: &Json, expected: f64) {
    let mut parts =
        json!({ "network": { "latency": "1ms" }, "warm_up": "500ms", "hypothesis": { "always": always } });
    assert!(findings(&run(services, clients, parts.clone())).iter().all(|it| it.not_judged.is_empty()));
    parts["faults"] = json!([fault]);
    let run = run(services, clients, parts);
    assert!(reasons(&run).iter().all(|reasons| reasons == &["suppressed"]), "{:?}", findings(&run));
    for omission in findings(&run).iter().flat_map(|it| &it.not_judged).filter(|it| it.reason.name() == "suppressed")
    {
        assert!((omission.count as f64 / expected - 1.0).abs() < 0.2, "{omission:?}");
    }
}

fn pause(node: &str) -> Json {
    json!({ "pause": { "where": [node], "at": "1500ms", "for": "2s" } })
}

fn api_before_db(step: Json) -> Json {
    json!({ "db": { "single": {} }, "api": { "handler": { "replicas": 1, "steps": [step] } } })
}

/// Two sessions with a cycle of 20 ms.
fn closed_loop() -> Json {
    let closed = json!({ "closed": { "sessions": 2, "think": "16ms" } });
    let keys = json!({ "sequential": { "count": 2 } });
    json!({ "c": { "calls": "api", "arrivals": closed, "operations": { "read": 1 }, "keys": keys, "timeout": "5s" } })
}

#[test]
fn the_requests_that_a_stall_suppresses_are_listed() {
    let (services, latency) =
        (api_before_db(json!({ "call": "db" })), json!({ "quantile": 0.8, "at_most": "100ms" }));
    let always =
        json!([{ "latency": latency }, { "of": "api", "latency": latency }, { "of": "db", "latency": latency }]);
    // 100 requests per second would have been late for 2 s - 100 ms.
    assert_suppressed((&services, &closed_loop()), always, &pause("db-0"), 190.0);
    let mut few_sessions = client("api", json!({ "read": 1 }));
    (few_sessions["sessions"], few_sessions["timeout"]) = (json!(2), json!("5s"));
    let always = json!([{ "of": "db", "latency": latency }]);
    assert_suppressed((&services, &json!({ "c": few_sessions })), always, &pause("db-0"), 95.0);
}

#[test]
fn the_requests_that_an_outage_suppresses_are_listed() {
    let always = json!([{ "of": "db", "availability": { "at_least": "75%" } }]);
    let outage = json!({ "crash": { "where": { "all": { "of": "db" } }, "at": "1500ms", "for": "2s" } });
    let mut guarded = client("api", json!({ "read": 1 }));
    guarded["guards"] =
        json!([{ "circuit_breaker": { "window": 4, "min_calls": 4, "open_for": "300ms", "half_open_calls": 1 } }]);
    // Of 50 requests per second for 2 s, the breaker lets four through, and then one per 300 ms.
    let services = api_before_db(json!({ "call": "db" }));
    assert_suppressed((&services, &json!({ "c": guarded })), always.clone(), &outage, 90.0);
    // A breaker that stays open suppresses the rest of the load, 2.5 s.
    guarded["guards"][0]["circuit_breaker"]["open_for"] = json!("60s");
    assert_suppressed((&services, &json!({ "c": guarded })), always.clone(), &outage, 121.0);
    // A consumer repeats one message until the store answers, and its attempts count as one request.
    let mut services = worker_behind("topic");
    services["db"] = json!({ "raft": {} });
    assert_suppressed((&services, &json!({ "c": client("q", json!({ "write": 1 })) })), always, &outage, 110.0);
}

#[test]
fn a_load_that_falls_by_itself_is_not_suppressed() {
    let rates = json!([{ "at": "0s", "rate": "200/s" }, { "at": "2s", "rate": "5/s" }]);
    let clients = json!({ "c": { "calls": "api", "arrivals": { "schedule": { "rates": rates } }, "operations": { "read": 1 } } });
    let parts = json!({
        "faults": [{ "pause": { "where": ["db-0"], "at": "1950ms", "for": "600ms" } }],
        "hypothesis": { "always": [{ "of": "db", "latency": { "quantile": 0.9, "at_most": "50ms" } }] },
    });
    assert_eq!(reasons(&run(&api_before_db(json!({ "call": "db" })), &clients, parts)), [[""; 0]]);
}

#[test]
fn a_phase_lists_the_earlier_operations_that_are_incomplete() {
    let steps = json!([{ "call": "payments" }, { "call": "orders" }]);
    let services =
        json!({ "payments": { "single": {} }, "orders": { "single": {} }, "api": { "handler": { "steps": steps } } });
    for (victim, expected) in [("payments-0", &[][..]), ("orders-0", &["earlier"])] {
        let parts = json!({
            "faults": [{ "crash": { "where": [victim], "at": "1010ms", "for": "1s" } }],
            "hypothesis": { "after": { "within": "500ms", "hold": [{ "agree": { "stores": ["payments", "orders"] } }] } },
        });
        assert_eq!(
            reasons(&run(&services, &json!({ "c": client("api", json!({ "insert": 1 })) }), parts)),
            [expected]
        );
    }
}

#[test]
fn the_reads_that_a_stalled_cache_suppresses_are_listed() {
    let mut services = api_before_db(json!({ "call": "db", "cache": "cache" }));
    services["cache"] = json!({ "cache": { "ttl": "60s" } });
    let always = json!([{ "of": "cache", "hits": { "at_least": "80%" } }]);
    let cut = json!({ "partition": { "groups": [["cache-0"], ["api-0"]], "at": "1500ms", "for": "2s" } });
    for fault in [pause("cache-0"), cut] {
        assert_suppressed((&services, &closed_loop()), always.clone(), &fault, 200.0);
    }
}

#[test]
fn writes_that_lost_to_a_fast_clock_are_listed() {
    let services = json!({ "db": { "quorum": { "versions": "last_writer_wins" } } });
    let mut users = client("db", json!({ "write": 1 }));
    users["guards"] = json!([]);
    let mut parts = json!({ "hypothesis": { "always": ["lost_writes"] } });
    assert_eq!(reasons(&run(&services, &json!({ "c": users }), parts.clone())), [[""; 0]]);
    parts["faults"] = json!([{ "clock_offset": { "where": ["db-0"], "at": "1s", "by": "1s", "for": "1s" } }]);
    assert_eq!(reasons(&run(&services, &json!({ "c": users }), parts)), [["outdated_by_clock"]]);
}

#[test]
fn lost_writes_counts_what_a_crash_has_lost_before_it_was_overwritten() {
    let behind = json!({ "db": { "single": {} }, "front": { "cache": { "of": "db", "ttl": "1s", "writes": { "behind": "500ms" } } } });
    let lazy = json!({ "front": { "single": { "sync": "never" } } });
    let durable = json!({ "front": { "single": {} } });
    for (services, expected) in [(behind, "refuted"), (lazy, "refuted"), (durable, "holds")] {
        let clients = json!({ "writer": client("front", json!({ "write": 1 })) });
        let mut parts = json!({ "settle": "2s", "hypothesis": { "always": ["lost_writes"] } });
        assert_eq!(reasons(&run(&services, &clients, parts.clone())), [[""; 0]]);
        parts["faults"] = json!([{ "restart": { "where": ["front-0"], "at": "2s", "disk_keeps": "nothing" } }]);
        assert_eq!(findings(&run(&services, &clients, parts))[0].verdict.name(), expected);
    }
}

#[test]
fn doubled_lists_the_additions_that_a_store_applied_again() {
    let steps = json!([{ "call": "counter", "as": "add" }, { "call": "db" }, { "wait": "10ms" }]);
    let services = json!({
        "q": { "queue": { "visibility_timeout": "200ms" } }, "counter": { "single": {} },
        "db": { "primary_replica": { "replicas": 1, "deduplicate": true } },
        "w": { "handler": { "steps": steps, "from": { "queue": "q" } } },
    });
    let clients = json!({ "writer": client("q", json!({ "append": 1 })) });
    let mut parts = json!({ "settle": "3s", "hypothesis": { "always": [{ "of": "q", "doubled": {} }] } });
    assert_eq!(reasons(&run(&services, &clients, parts.clone())), [[""; 0]]);
    parts["faults"] = json!([{ "pause": { "where": ["db-0"], "at": "1s", "for": "500ms" } }]);
    assert_eq!(reasons(&run(&services, &clients, parts)), [["repeated_addition"]]);
}
