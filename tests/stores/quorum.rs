//! The kind `quorum`, end to end: what it promises holds under what it tolerates, and each of its parts matters.

use partita::check::{Quantity, Verdict};
use partita::host::{Request, Value};
use partita::load::Outcome;
use partita_kernel::{Draw, SplitMix64};
use serde_json::json;

use crate::support::{check, refuted_checks, run_bundled, run_file};

/// The scenario holds with one setting, and with the other it is refuted by the check of that name.
fn matters(name: &str, pointer: &str, intact: &str, broken: &str, check: &str, changes: &[(&str, &str)]) {
    let outcome = |setting: &str| {
        let changes: Vec<_> = changes.iter().copied().chain([(pointer, setting)]).collect();
        let run = run_bundled(name, &changes);
        (run.verdict.name(), refuted_checks(&run).iter().map(|check| check.name.clone()).collect::<Vec<_>>())
    };
    assert_eq!(outcome(intact), ("holds", vec![]), "{name} with {pointer} = {intact}");
    assert_eq!(outcome(broken), ("refuted", vec![check.to_owned()]), "{name} with {pointer} = {broken}");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn version_vectors_matter() {
    let pointer = "/services/store/quorum/versions";
    let (intact, broken) = ("\"version_vectors\"", "\"last_writer_wins\"");
    matters("clocks/version-vectors", pointer, intact, broken, "lost_writes", &[]);
}

/// The explanation of a lost write names the two clock readings that decided; without wrong clocks there is nothing to explain.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_readings_that_decided_are_named() {
    let explained = |changes: &[(&str, &str)]| {
        let run = run_bundled("clocks/skewed-writers", changes);
        let lost = check(&run, "lost_writes");
        let words = lost.links().first().map(|link| link.words.to_string()).unwrap_or_default();
        let decided = |text: &str| text.find("The clock of").map(|start| text[start..].to_owned());
        assert_eq!(decided(&lost.explanation), decided(&words));
        decided(&words)
    };
    let says = "The clock of store-0 read 17.144s for early-686, and that of store-1 read 16.936s for late-658: so the older write \
                counts as the newer one.";
    assert_eq!(explained(&[]).as_deref(), Some(says));
    assert_eq!(explained(&[("/faults", "[]")]), None);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn overlap_matters() {
    let pointer = "/services/hasty/quorum/r";
    matters("cap/quorum-overlap", pointer, "3", "1", "stale_reads:hasty", &[]);
}

/// The parts that bring replicas together again, each alone against none.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn each_repair_matters() {
    let without = "/services/store/quorum/without";
    let none = "[\"read_repair\", \"hinted_handoff\", \"anti_entropy\"]";
    let check =
        |intact: &str, changes: &[(&str, &str)]| matters("cap/heal", without, intact, none, "convergence", changes);
    check("[\"read_repair\", \"anti_entropy\"]", &[]);
    check("[\"read_repair\", \"hinted_handoff\"]", &[]);
    // Every object is read at R = N after the partition: what no read asks for, no read repairs.
    let reads =
        (0..40).map(|key| json!({ "number": key, "at": format!("{}ms", 24_000 + 20 * key), "read": { "key": key } }));
    let auditor =
        json!({ "calls": "store", "answers": { "read": 3 }, "operations": { "script": reads.collect::<Vec<_>>() } });
    check("[\"hinted_handoff\", \"anti_entropy\"]", &[("/clients/auditor", &auditor.to_string())]);
}

/// Random crashes, pauses and partitions, two for each replica, one after the other; those of different replicas may overlap.
fn faults(seed: u64) -> serde_json::Value {
    let mut draws = SplitMix64::new(seed ^ 0x5eed);
    let mut fault = |number: u64| {
        let (id, node) = (format!("fault-{number}"), format!("store-{}", number % 3));
        let at = format!("{}ms", 2_000 + number / 3 * 6_000 + draws.below(3_000));
        let span = format!("{}ms", 500 + draws.below(2_500));
        match draws.below(3) {
            0 => {
                let keeps = ["nothing", "torn_prefix"][draws.below(2) as usize];
                json!({ "id": id, "crash": { "where": [node], "at": at, "for": span, "disk_keeps": keeps } })
            }
            1 => json!({ "id": id, "pause": { "where": [node], "at": at, "for": span } }),
            _ => json!({ "id": id, "partition": { "groups": [[node], "rest"], "at": at, "for": span } }),
        }
    };
    (0..6).map(&mut fault).collect()
}

/// A strict quorum that overlaps, with version vectors: how many of these seeds hold. None may be refuted.
fn holding(seeds: std::ops::Range<u64>) -> u64 {
    let client = |number: u32| {
        json!({
            "calls": "store", "prefer": format!("store-{number}"), "arrivals": { "poisson": "40/s" },
            "operations": { "read": 0.7, "write": 0.3 }, "keys": { "uniform": { "count": 5 } },
            "timeout": "1s", "attempt_timeout": "200ms"
        })
    };
    let mut holding = 0;
    for seed in seeds {
        let text = json!({
            "version": 1, "title": "Whatever breaks", "duration": "20s", "settle": "3s",
            "network": { "latency": { "lognormal": { "median": "2ms", "p99": "15ms" } }, "loss": "1%", "duplication": "1%" },
            "services": { "store": { "quorum": { "sloppy": false } } },
            "clients": { "one": client(0), "two": client(1), "three": client(2) },
            "faults": faults(seed),
            "hypothesis": { "always": ["lost_writes", "stale_reads", "convergence"] }
        });
        let run = run_file(&text, seed);
        let refuted = refuted_checks(&run);
        assert!(refuted.is_empty(), "seed {seed}: {refuted:#?}");
        holding += u64::from(run.verdict == Verdict::Holds);
    }
    holding
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn what_it_promises_holds_whatever_breaks() {
    assert!(holding(0..12) >= 10);
}

#[test]
#[ignore = "takes minutes: use .ci/run full"]
fn what_it_promises_holds_over_a_thousand_seeds() {
    assert!(holding(0..1_000) >= 900);
}

/// A write takes an exponentially distributed time from the replica that acknowledges it to the one that is read, 1 ms on average:
/// after ln(1000) = 6.9 ms one read in a thousand misses it (`docs/internals/validation.md`).
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn how_soon_a_write_is_seen_does_not_depend_on_the_load() {
    let client = |prefer: &str, arrivals: serde_json::Value, what: &str| json!({ "calls": "store", "prefer": prefer, "arrivals": arrivals, "operations": { what: 1 } });
    for writes in ["40/s", "100/s"] {
        let text = json!({
            "version": 1, "title": "Reads after writes", "duration": "20s",
            "network": { "latency": "0s", "links": [
                { "from": "store-0", "to": "store-1", "latency": { "exponential": { "mean": "1ms" } } },
                { "from": "store-2", "to": "store-1", "latency": "20ms" }
            ] },
            "services": { "store": {
                "quorum": {
                    "n": 3, "r": 1, "w": 1, "sloppy": false, "versions": "last_writer_wins",
                    "without": ["read_repair", "hinted_handoff", "anti_entropy"]
                },
                "host": { "disk": { "read": "0s", "write": "0s", "sync": "0s" } }
            } },
            "clients": {
                "writer": client("store-0", json!({ "constant": writes }), "write"),
                "reader": client("store-1", json!({ "poisson": "2000/s" }), "read")
            }
        });
        let run = run_file(&text, 1);
        let figure = run.figures.iter().find(|figure| figure.name == "t_visibility_p999").expect("a figure");
        let Quantity::Time(after) = figure.quantity else { panic!("{figure:?}") };
        assert!((5_500..8_500).contains(&(after.as_nanos() / 1_000)), "{writes}: {after}");
    }
}

/// Carts that were filled on both sides of a partition: the client that adds to them next unites them.
#[test]
fn inserts_by_the_client_lose_nothing() {
    let insert = |number: u64, at: &str, element: i64| json!({ "number": number, "at": at, "insert": { "key": 7, "element": element } });
    let client = |prefer: &str, script: serde_json::Value| json!({ "calls": "store", "prefer": prefer, "inserts": "by_client", "operations": { "script": script } });
    let text = json!({
        "version": 1, "title": "Carts", "duration": "10s",
        "services": { "store": { "quorum": { "r": 1, "w": 1 } } },
        "clients": {
            "left": client("store-0", json!([insert(0, "1s", 10), insert(1, "3s", 11), insert(2, "4s", 12)])),
            "right": client("store-1", json!([insert(0, "3s", 20), insert(1, "4s", 21), insert(2, "8s", 22)])),
            "reader": client("store-2", json!([
                { "number": 0, "at": "7s", "read": { "key": 7 } }, { "number": 1, "at": "9s", "read": { "key": 7 } }
            ]))
        },
        "faults": [{ "partition": { "groups": [["store-0", "left"], "rest"], "at": "2s", "for": "3s" } }],
        "hypothesis": { "always": ["convergence"] }
    });
    let run = run_file(&text, 1);
    let operations = &run.history().operations;
    let is_insert = |request: &Request| matches!(request, Request::Insert { .. });
    assert!(operations.iter().filter(|o| is_insert(&o.request)).all(|o| o.outcome == Outcome::Ok(Value::Nil)));
    let list = |elements: &[i64]| Value::List(elements.to_vec());
    let read: Vec<_> = operations.iter().filter(|o| o.request.is_read()).map(|o| o.outcome.clone()).collect();
    let apart = Value::Siblings(vec![list(&[10, 11, 12]), list(&[10, 20, 21])]);
    assert_eq!(read, [Outcome::Ok(apart), Outcome::Ok(list(&[10, 11, 12, 20, 21, 22]))]);
}
