//! `hits` counts the reads that a cache did not serve, however it is used.

use partita::check::Verdict;
use partita::scenario::{Registry, Run};
use serde_json::{Value as Json, json};

use super::{check, count, run, scenario, traced};

/// 50 reads a second of one key for 4 s after the warm-up, with this fault in half of that time.
fn parts(mut client: Json, family: &str, mut fault: Json) -> Json {
    (client["arrivals"], client["keys"]) = (json!({ "constant": "50/s" }), json!({ "uniform": { "count": 1 } }));
    (fault["at"], fault["for"], client["timeout"]) = (json!("2010ms"), json!("2s"), json!("300ms"));
    json!({
        "duration": "5s", "warm_up": "1s", "clients": client, "faults": [{ family: fault }],
        "hypothesis": { "always": [{ "of": "redis", "hits": { "at_least": "90%" } }] },
    })
}

fn through(step: &Json, cache: &Json) -> Json {
    json!({ "db": { "single": {} }, "redis": { "cache": cache }, "api": { "handler": { "replicas": 1, "steps": [step] } } })
}

fn hits_and_misses(run: &Run) -> [u64; 2] {
    ["cache_hits", "cache_misses"].map(|name| count(run, name, "redis"))
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn reads_that_find_the_cache_down_or_cut_off_are_misses() {
    let (front, beside) = (json!({ "of": "db", "ttl": "1h", "replicas": 1 }), json!({ "ttl": "1h", "replicas": 1 }));
    let timeout = json!({ "timeout": "10ms" });
    let breaker =
        json!({ "circuit_breaker": { "window": 4, "min_calls": 4, "open_for": "100ms", "half_open_calls": 1 } });
    let guarded = |guards: Json| through(&json!({ "call": "redis", "guards": guards }), &front);
    let mut stacked = guarded(json!([]));
    stacked["api"] = json!({ "cache": { "of": "redis", "ttl": "1ms", "replicas": 1, "guards": [breaker, timeout] } });
    let unguarded = json!({ "guards": [] });
    let uses = [
        (through(&json!({ "call": "db", "cache": { "service": "redis", "timeout": "10ms" } }), &beside), &unguarded),
        (guarded(json!([timeout])), &unguarded),
        (guarded(json!([{ "fallback": {} }, breaker, timeout])), &unguarded),
        (stacked, &unguarded),
        (guarded(json!([])), &json!({ "calls": "redis", "guards": [breaker, timeout] })),
    ];
    let faults = [
        ("crash", json!({ "where": ["redis-0"] })),
        ("pause", json!({ "where": ["redis-0"] })),
        ("partition", json!({ "from": ["redis-0"], "to": ["api-0", "c"] })),
    ];
    for (services, client) in uses {
        for (family, fault) in &faults {
            let run = run(&services, &parts(client.clone(), family, fault.clone()));
            let [hits, misses] = hits_and_misses(&run);
            // A breaker stays open for up to 100 ms after the fault, and a restarted cache misses once. A paused one may
            // still answer the last read in time.
            assert!(hits + misses == 200 && (99..=107).contains(&misses), "{family} {services}: {hits}, {misses}");
            let check = check(&run, "hits:redis");
            assert_eq!(check.observed, format!("{}%", hits as f64 / 2.0));
            assert!(matches!(check.verdict, Verdict::Refuted(_)));
            assert_eq!(check.finding.judged, Some(200));
        }
    }
}

#[test]
fn the_attempts_of_a_call_are_one_read() {
    let retry = json!([{ "retry": { "attempts": 3, "backoff": { "initial": "1ms" } } }, { "timeout": "10ms" }]);
    let hedge = json!([{ "hedge": { "after": "5ms" } }]);
    let system = |guards: &Json, replicas: u32| {
        through(
            &json!({ "call": "redis", "guards": guards }),
            &json!({ "of": "db", "ttl": "1h", "replicas": replicas }),
        )
    };
    for (guards, is_silent) in [(json!([]), false), (hedge, true)] {
        let parts = parts(json!({ "guards": [] }), "crash", json!({ "where": ["redis-0"], "silent": is_silent }));
        // The other replica answers, and the restarted one misses once.
        assert_eq!(hits_and_misses(&run(&system(&guards, 2), &parts)), [199, 1], "{guards}");
    }
    let parts = parts(json!({ "guards": [] }), "crash", json!({ "where": ["redis-0"] }));
    let [hits, misses] = hits_and_misses(&run(&system(&retry, 1), &parts));
    assert!(hits + misses == 200 && (100..=102).contains(&misses), "{hits}, {misses}");
    let measured = scenario(&Registry::standard(), &system(&retry, 1), &parts).measure(1).expect("a run");
    assert_eq!(hits_and_misses(&measured), [hits, misses]);
}

/// Each replica has some of the 20 keys, and only those of the crashed one are missed.
#[test]
fn a_cache_that_is_split_by_key_loses_the_share_of_one_replica() {
    let services = through(&json!({ "call": "db", "cache": "redis" }), &json!({ "ttl": "1h", "replicas": 2 }));
    let mut parts = parts(json!({ "guards": [] }), "crash", json!({ "where": ["redis-0"] }));
    parts["clients"]["keys"] = json!({ "sequential": { "count": 20 } });
    parts["faults"][0]["crash"]["for"] = json!("1m");
    let run = traced(&services, &parts);
    let refused =
        run.records.exchanges.iter().filter(|call| call.asked.0.is_read() && matches!(call.ended, Some((_, Err(_)))));
    let refused = refused.filter(|call| call.made.as_nanos() < 5_000_000_000).count() as u64;
    assert!((20..130).contains(&refused), "{refused}");
    assert_eq!(hits_and_misses(&run), [200 - refused, refused]);
}

/// The limit lets a fifth of the reads through.
#[test]
fn reads_that_the_caller_holds_back_are_listed() {
    let step = json!({ "call": "redis", "guards": [{ "rate_limit": { "rate": "10/s", "burst": 2 } }] });
    let mut parts = parts(json!({ "guards": [] }), "crash", json!({}));
    parts["faults"] = json!([]);
    let run = run(&through(&step, &json!({ "of": "db", "ttl": "1h", "replicas": 1 })), &parts);
    let finding = &check(&run, "hits:redis").finding;
    let [omission] = &finding.not_judged[..] else { panic!("{finding:?}") };
    assert_eq!((finding.verdict, finding.judged), (Verdict::Holds, Some(40)));
    assert_eq!((omission.reason.name(), omission.count, omission.could_change_verdict), ("own_limit", 160, true));
}
