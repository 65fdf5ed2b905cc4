//! The guards and the deadline of the calls to a cache beside a store. A message takes 1 ms.

use partita::check::{Quantity, Verdict};
use partita::host::Request;
use partita::scenario::Run;
use serde_json::{Value as Json, json};

use super::{figure, milliseconds, of_service, script};
use crate::support::{assert_says, run_file, run_file_traced, try_read};

fn system(cache: Json, operations: Json, fault: Json) -> Json {
    let mut file = json!({
        "version": 1, "title": "A cache with guards", "duration": "10s", "network": { "latency": "1ms" },
        "services": {
            "db": { "single": {} },
            "redis": { "cache": { "replicas": 3, "ttl": "1m" } },
            "api": { "handler": { "steps": [{ "call": "db", "cache": cache }] } },
        },
        "clients": { "c": { "calls": "api", "operations": operations, "timeout": "5s", "guards": [] } },
        "faults": [fault],
    });
    file["services"]["api"]["handler"]["steps"][0]["cache"]["service"] = json!("redis");
    file
}

fn outage(family: &str, from: &str, length: &str) -> Json {
    json!({ family: { "where": { "all": { "of": "redis" } }, "at": from, "for": length } })
}

fn retry(attempts: u32) -> Json {
    json!({ "retry": { "attempts": attempts, "backoff": { "initial": "100ms", "max": "100ms", "jitter": "none" } } })
}

fn latencies(run: &Run) -> Vec<f64> {
    run.history().operations.iter().map(milliseconds).collect()
}

/// Returns the callee of each call to the cache that `is_meant` selects.
fn callees(run: &Run, is_meant: fn(&Request) -> bool) -> Vec<u32> {
    let to_cache =
        run.records.exchanges.iter().filter(|it| run.homes[it.callee.0 as usize].service.as_deref() == Some("redis"));
    to_cache.filter(|call| is_meant(&call.asked.0)).map(|call| call.callee.0).collect()
}

#[test]
fn retries_stay_with_the_replica_of_their_key_and_then_the_store_answers() {
    let file = system(json!({ "guards": [retry(4)] }), script("read", &[2_000]), outage("crash", "1s", "5s"));
    let run = run_file_traced(&file, 1);

    // Four refusals, three waits, and the read from the store.
    assert_eq!(latencies(&run), [4.0 * 2.0 + 300.0 + 2.0]);
    let asked = callees(&run, Request::is_read);
    assert_eq!(asked, [asked[0]; 4]);
}

#[test]
fn the_default_timeout_of_the_cache_cuts_no_guard_short() {
    for (guards, waited_millis) in [
        (json!([{ "timeout": "3s" }]), 3_000),
        (json!([{ "timeout": "300ms" }]), 300),
        (json!([retry(3), { "timeout": "1200ms" }]), 3_800),
        (json!(["circuit_breaker"]), 1_000),
    ] {
        let file = system(json!({ "guards": guards }), script("read", &[2_000]), outage("pause", "1s", "8s"));
        let run = run_file(&file, 1);
        let read = &run.history().operations[0];
        assert_eq!(read.completed.since(read.invoked).as_nanos() / 100_000_000, waited_millis / 100, "{guards}");
    }
}

#[test]
fn the_timeout_of_the_cache_covers_all_attempts() {
    let cache = json!({ "timeout": "700ms", "guards": [retry(50), { "timeout": "200ms" }] });
    let run = run_file_traced(&system(cache, script("read", &[2_000]), outage("pause", "1s", "5s")), 1);

    assert_eq!(latencies(&run), [702.0]);
    assert_eq!(callees(&run, Request::is_read).len(), 3);
}

#[test]
fn a_breaker_spares_later_reads_the_wait() {
    let breaker = json!({ "circuit_breaker": { "window": 2, "min_calls": 2, "open_for": "1m" } });
    let cache = json!({ "timeout": "300ms", "guards": [breaker] });
    let run = run_file(&system(cache, script("read", &[2_000, 3_000, 4_000]), outage("pause", "1s", "5s")), 1);

    assert_eq!(latencies(&run), [302.0, 302.0, 2.0]);
    assert_eq!(figure(&run, "refused_by_circuit_breaker", &of_service("api")), Some(Quantity::Count(1)));
}

#[test]
fn a_lookup_follows_the_deadlines_of_its_handler() {
    for (deadlines, ended_millis) in [("propagate", 7_001), ("ignore", 8_001)] {
        for guards in [json!([]), json!([retry(1)])] {
            let cache = json!({ "timeout": "6s", "guards": guards });
            let mut file = system(cache, script("read", &[2_000]), outage("pause", "1s", "8s"));
            file["services"]["api"]["handler"]["deadlines"] = json!(deadlines);

            let run = run_file_traced(&file, 1);
            let (ended, _) = run.records.exchanges[1].ended.as_ref().unwrap();
            assert_eq!(ended.as_nanos() / 1_000_000, ended_millis, "{deadlines} {guards}");
        }
    }
}

#[test]
fn a_retried_invalidation_outlives_its_caller_and_prevents_a_stale_read() {
    let operations = json!({ "script": [
        { "number": 0, "at": "500ms", "read": { "key": 0 } },
        { "number": 1, "at": "2s", "write": { "key": 0, "value": 7 } },
        { "number": 2, "at": "8s", "read": { "key": 0 } },
    ] });
    let cut =
        json!({ "partition": { "groups": [["api-0"], { "all": { "of": "redis" } }], "at": "1s", "for": "3s" } });

    for (attempts, value) in [(1, "Nil"), (30, "Int(7)")] {
        let mut guard = retry(attempts);
        guard["retry"]["resend_writes"] = json!(true);
        let cache = json!({ "timeout": "10s", "guards": [guard, { "timeout": "100ms" }] });
        let mut file = system(cache, operations.clone(), cut.clone());
        file["clients"]["c"]["timeout"] = json!("500ms");
        file["network"]["tcp"] = json!(false);

        let run = run_file(&file, 1);
        assert_eq!(format!("{:?}", run.history().operations[2].outcome), format!("Ok({value})"));
    }
}

#[test]
fn the_lease_of_an_attempt_that_timed_out_is_returned() {
    // The first answer is late, and grants a lease. Without its return, the second attempt would wait for that lease for 10 s.
    let late = json!({ "latency": { "links": { "from": { "all": { "of": "redis" } }, "to": ["api-0"] }, "add": "1s", "at": "2s", "for": "50ms" } });
    let cache = json!({ "timeout": "4s", "guards": [retry(2), { "timeout": "200ms" }] });
    let run = run_file(&system(cache, script("read", &[2_000, 5_000]), late), 1);

    assert_eq!(latencies(&run), [200.0 + 100.0 + 2.0 + 2.0, 2.0]);
    assert_eq!(figure(&run, "cache_hits", &of_service("redis")), Some(Quantity::Count(1)));
}

#[test]
fn threads_that_ignore_deadlines_fill_up_while_a_cache_hangs() {
    let mut file = system(json!({ "timeout": "60s" }), Json::Null, outage("pause", "1s", "8s"));
    let handler = &mut file["services"]["api"]["handler"];
    handler["max_concurrent"] = json!(8);
    handler["deadlines"] = json!("propagate");
    handler["steps"] = json!([{ "by_endpoint": { "home": [], "product": handler["steps"] } }]);
    file["clients"]["c"] = json!({
        "calls": "api", "arrivals": { "constant": "8/s" }, "timeout": "500ms", "guards": [],
        "endpoints": { "home": { "read": 1 }, "product": { "read": 1 } },
    });
    file["hypothesis"] = json!({ "always": [{ "endpoint": "home", "availability": { "at_least": "90%" } }] });
    assert_eq!(run_file(&file, 1).verdict, Verdict::Holds);

    file["services"]["api"]["handler"]["deadlines"] = json!("ignore");
    let run = run_file(&file, 1);
    assert_says(&run.checks[0].explanation, &[r#"The calls to "redis" held most workers of "api""#]);
}

#[test]
fn the_store_is_the_only_fallback_of_a_cache() {
    let file = system(json!({ "guards": ["fallback"] }), script("read", &[2_000]), outage("pause", "1s", "1s"));
    assert!(try_read(&file).err().unwrap().contains("fallback"));
}
