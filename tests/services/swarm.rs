//! Services and stores under generated faults: correct ones are never blamed, and no effect is lost or doubled on the way.

use std::ops::Range;

use partita::check::Verdict;
use serde_json::{Value as Json, json};

use crate::support::{self, by_tier, extended, refuted_checks};

/// Each store, and what it promises.
const STORES: [(&str, &str); 6] = [
    ("single", "linearizable"),
    ("primary_replica", "linearizable"),
    ("majority_register", "linearizable"),
    ("raft", "linearizable"),
    ("quorum", "convergence"),
    ("transactional", "linearizable"),
];

/// An api of two replicas that repeats calls to a store; chaos hits both.
fn api(store: &str, promise: &str) -> Json {
    let replicas = if store == "single" { json!({}) } else { json!({ "replicas": 3 }) };
    let of_store = if promise == "convergence" { json!(promise) } else { json!({ "of": "store", promise: {} }) };
    json!({
        "services": {
            "store": { store: replicas },
            "api": { "handler": { "replicas": 2, "steps": [
                { "work": { "exponential": { "mean": "1ms" } } },
                { "call": "store", "guards": [{ "retry": {} }, { "timeout": "200ms" }] }
            ] } }
        },
        "clients": { "c": {
            "calls": "api", "arrivals": { "poisson": "40/s" }, "operations": { "read": 1, "write": 1 }, "keys": { "uniform": { "count": 3 } }, "timeout": "1s"
        } },
        "hypothesis": { "always": [of_store, promise, { "of": "store", "lost_writes": {} }, { "lost_writes": {} }] }
    })
}

/// Workers that book in a store what a queue of `replicas` nodes has captured; chaos hits all three.
fn worker(replicas: u32) -> Json {
    json!({
        "settle": "20s",
        "services": {
            "store": { "raft": { "replicas": 3 } },
            "inbox": { "queue": { "replicas": replicas, "visibility_timeout": "2s" } },
            "clerks": { "handler": { "replicas": 2, "from": { "queue": "inbox", "at_once": 4 }, "steps": [
                { "work": "1ms" }, { "call": "store", "guards": [{ "retry": {} }, { "timeout": "300ms" }] }
            ] } }
        },
        "clients": { "c": { "calls": "inbox", "arrivals": { "poisson": "40/s" }, "operations": { "append": 1 }, "keys": { "uniform": { "count": 3 } } } },
        "hypothesis": { "always": ["lost_writes", "doubled"] }
    })
}

/// No seed of a harsh swarm refutes anything; the runs in which there was a fault, and something held.
fn unblamed(parts: Json, seeds: Range<u64>) -> usize {
    let base = json!({
        "version": 1, "title": "A swarm", "duration": "6s", "settle": "3s", "swarm": "harsh",
        "network": { "latency": { "exponential": { "mean": "2ms" } } }
    });
    let file = extended(base, &parts);
    let scenario = support::read(&file);
    let holds = |&seed: &u64| {
        let run = support::run(&scenario, seed);
        let refuted = refuted_checks(&run);
        assert!(refuted.is_empty(), "seed {seed} of {file}: {refuted:#?}");
        !run.faults.is_empty() && run.checks.iter().any(|check| check.verdict == Verdict::Holds)
    };
    seeds.filter(holds).count()
}

/// Each store behind an api, and behind a queue, with a number of seeds.
fn blame_no_correct_store(seeds: u64) {
    let parts = STORES.into_iter().map(|(store, promise)| api(store, promise)).chain([worker(1), worker(3)]);
    std::thread::scope(|scope| {
        for parts in parts {
            scope.spawn(move || assert!(unblamed(parts, 0..seeds) as u64 > seeds / 4));
        }
    });
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn correct_stores_are_never_blamed() {
    blame_no_correct_store(by_tier(1, 60, 300));
}

#[test]
#[ignore = "takes minutes: use .ci/run full"]
fn thousands_of_seeds_blame_no_correct_store() {
    blame_no_correct_store(2_000);
}
