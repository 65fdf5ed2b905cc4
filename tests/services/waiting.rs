//! Caches and workers against simple models.

use serde_json::json;

use super::{count, of_service, run, share};

/// One reader after another: the hits are those of a list in which the object that was read last stands first.
#[test]
fn a_cache_hits_as_often_as_a_list_of_the_last_objects() {
    for capacity in [1usize, 3, 7] {
        let services = json!({
            "store": { "handler": { "steps": [] } },
            "api": { "cache": { "replicas": 1, "of": "store", "ttl": "1h", "capacity": capacity } },
        });
        let client =
            json!({ "arrivals": { "constant": "50/s" }, "keys": { "zipf": { "count": 10, "exponent": 1.0 } } });
        let run = run(&services, &json!({ "clients": client }));
        let (mut known, mut hits) = (Vec::new(), 0);
        for operation in run.load_operations() {
            let key = operation.request.key().expect("a read of an object");
            hits += u64::from(known.contains(&key));
            known.retain(|&other| other != key);
            known.insert(0, key);
            known.truncate(capacity);
        }
        assert!(hits > 50, "{hits}");
        assert_eq!(count(&run, "cache_hits", "api"), hits, "{capacity}");
        assert_eq!(count(&run, "cache_misses", "api"), run.load_operations().len() as u64 - hits);
    }
}

/// Little's law for the workers: each message takes its time from their cores once.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn workers_are_busy_for_what_is_captured() {
    let services = json!({
        "store": { "handler": { "steps": [] } },
        "api": { "queue": {} },
        "clerks": { "handler": { "replicas": 3, "from": { "queue": "api", "at_once": 2 }, "steps": [{ "work": "10ms" }, { "call": "store" }] } },
    });
    let client = json!({ "arrivals": { "poisson": "100/s" }, "operations": { "append": 1 } });
    let run = run(&services, &json!({ "clients": client, "settle": "5s" }));
    let expected = run.load_operations().len() as f64 * 0.01 / 3.0 / 20.0;
    let busy = share(&run, "busy", &of_service("clerks"));
    assert!((busy - expected).abs() < 1e-3, "{busy}, not {expected}");
}
