//! Caches beside their store: who fills them, with what, and what that spares the store.

use partita::host::Request;
use partita::scenario::Run;
use serde_json::{Value as Json, json};

use super::{asked, milliseconds, of_service, run, script, share, traced, unanswered};
use crate::support::extended;

/// Readers and writers of a few objects, whose handler asks a cache beside the store. `store` answers late, and not always as late.
fn aside(cache: &Json, store: &Json, parts: &Json) -> Run {
    let mut cache = cache.clone();
    cache["ttl"] = json!("1h");
    let services = json!({
        "store": store,
        "cache": { "cache": cache },
        "api": { "handler": { "replicas": 2, "steps": [{ "call": "store", "cache": "cache" }] } },
    });
    let client = json!({
        "arrivals": { "poisson": "400/s" }, "operations": { "read": 0.95, "write": 0.05 }, "keys": { "uniform": { "count": 5 } }
    });
    let all =
        extended(json!({ "clients": client, "network": { "latency": { "exponential": { "mean": "3ms" } } } }), parts);
    run(&services, &all)
}

/// A reader finds nothing and asks the store; then a writer changes the object and lets the cache forget it; then the reader fills the
/// cache with the old value.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn without_leases_an_old_value_comes_back() {
    let hypothesis =
        json!({ "always": [{ "age": { "at_most": "500ms" } }, { "of": "cache", "hits": { "at_least": 0.1 } }] });
    let verdicts = |leases: bool| -> Vec<&str> {
        let run = aside(
            &json!({ "leases": leases, "coalesce": true }),
            &json!({ "single": {} }),
            &json!({ "hypothesis": hypothesis }),
        );
        run.checks.iter().map(|check| check.verdict.name()).collect()
    };
    assert_eq!(verdicts(false), ["refuted", "holds"]);
    assert_eq!(verdicts(true), ["holds", "holds"]);
}

/// A caller that finds the cache down asks the store, and no caller finds an old value in it afterwards.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn without_its_cache_a_store_answers_alone() {
    let crash = json!([{ "id": "crash", "crash": { "where": ["cache-0"], "at": "5s", "for": "5s" } }]);
    let hypothesis =
        json!({ "always": [{ "availability": { "at_least": "99.9%" } }, { "age": { "at_most": "500ms" } }] });
    let run = aside(&json!({}), &json!({ "single": {} }), &json!({ "faults": crash, "hypothesis": hypothesis }));
    assert!(run.checks.iter().all(|check| check.verdict.name() == "holds"), "{:?}", run.checks);
}

/// Leases spared the databases of Facebook a factor of 13 (Nishtala et al., NSDI 2013, section 3.2.1). Here it is the number of readers
/// who miss an object before the first of them has filled the cache: 20 per change, of 5 objects with 400 reads a second and 250 ms each.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn leases_end_the_herd_on_a_changed_object() {
    let busy = |together: bool| {
        let store = json!({ "handler": { "replicas": 1, "steps": [{ "work": "1ms" }, { "wait": "250ms" }] }, "host": { "cores": 8 } });
        let operations = json!({ "read": 0.99, "write": 0.01 });
        let client = json!({ "arrivals": { "poisson": "400/s" }, "operations": operations, "keys": { "uniform": { "count": 5 } } });
        let run = aside(&json!({ "coalesce": together, "leases": together }), &store, &json!({ "clients": client }));
        share(&run, "busy", &of_service("store"))
    };
    let factor = busy(false) / busy(true);
    assert!((5.0..20.0).contains(&factor), "{factor}");
}

#[test]
fn ttl_jitter_applies_to_written_objects() {
    for writes in [json!("through"), json!({ "behind": "10ms" })] {
        let cache = json!({ "of": "db", "ttl": "10s", "ttl_jitter": "50%", "writes": writes });
        let operation = |number: u64| match number.checked_sub(400) {
            None => json!({ "number": number, "at": "100ms", "write": { "key": number, "value": number } }),
            Some(key) => json!({ "number": number, "at": "7600ms", "read": { "key": key } }),
        };
        let clients = json!({ "operations": { "script": (0..800).map(operation).collect::<Vec<_>>() } });
        let run = run(&json!({ "db": { "single": {} }, "api": { "cache": cache } }), &json!({ "clients": clients }));
        // Objects live for 5 to 10 s, so half of them are there after 7.5 s, with a standard deviation of 10.
        let hits = super::figure(&run, "cache_hits", &super::of_service("api"));
        assert!(matches!(hits, Some(partita::check::Quantity::Count(160..=240))), "{writes}: {hits:?}");
    }
}

/// A store that takes `work` for a read, and a cache beside it.
fn beside(work: &str, cache: Json) -> Json {
    json!({
        "db": { "single": {}, "host": { "work": { "read": work } } },
        "cache": { "cache": { "ttl": "1h", "coalesce": true, "leases": true } },
        "api": { "handler": { "deadlines": "propagate", "steps": [{ "call": "db", "cache": cache }] } },
    })
}

#[test]
fn a_lease_that_arrives_too_late_is_returned() {
    // The first reader waits 50 ms for the cache, and the grant takes 101 ms. The second one then needs two round trips of 2 ms.
    let delay =
        json!({ "message": { "from": "cache-0", "to": "api-0", "kind": "reply", "nth": 1, "delay": "100ms" } });
    let parts =
        json!({ "duration": "2s", "clients": { "operations": script("read", &[100, 1_000]) }, "faults": [delay] });
    let run = run(&beside("0s", json!({ "service": "cache", "timeout": "50ms" })), &parts);
    assert_eq!(run.history().operations.iter().map(milliseconds).collect::<Vec<_>>(), [52.0, 4.0]);
}

#[test]
fn the_lease_of_an_abandoned_branch_is_returned() {
    // The first branch fails each request before the cache answers, so each of the two reads gets a lease and returns it.
    let mut services = beside("0s", json!("cache"));
    services["api"]["handler"]["steps"] =
        json!([{ "all": [[{ "wait": "1ms" }, "fail"], [{ "call": "db", "cache": "cache" }]] }]);
    let run =
        traced(&services, &json!({ "duration": "2s", "clients": { "operations": script("read", &[100, 500]) } }));
    let returned =
        run.records.exchanges.iter().filter(|call| matches!(call.asked.0, Request::Fill { value: None, .. }));
    assert_eq!(returned.count(), 2);
}

#[test]
fn a_holder_that_times_out_passes_its_lease_to_the_reader_with_the_most_time() {
    // The store stands still from the start, so each holder times out after a second, and the newest reader has nearly a second
    // left. In 3.5 s the store gets 4 of the 350 reads. The last holder's answer reaches the readers that have come since 2.5 s.
    let parts = json!({
        "duration": "5s", "clients": { "arrivals": { "constant": "100/s" }, "keys": { "uniform": { "count": 1 } }, "timeout": "1s" },
        "faults": [{ "pause": { "where": ["db-0"], "at": "1ms", "for": "3.5s" } }],
    });
    let run = traced(&beside("0s", json!("cache")), &parts);
    assert_eq!(asked(&run, "db", 0..5), [4]);
    assert!(unanswered(&run).abs_diff(250) <= 1, "{}", unanswered(&run));
}
