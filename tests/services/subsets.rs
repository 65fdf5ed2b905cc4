//! Shuffle sharding: each object stays with its few replicas.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value as Json, json};

use crate::support::run_file_traced;

/// Returns the replicas that were asked for each object, in a run in which two of six replicas hang.
fn replicas_of_objects(balance: &Json, guards: &Json) -> BTreeMap<u64, BTreeSet<u32>> {
    let file = json!({
        "version": 1, "title": "Subsets", "duration": "3s", "only_measures": true,
        "services": { "api": { "handler": { "replicas": 6, "steps": [{ "wait": "30ms" }] } } },
        "clients": { "c": {
            "calls": "api", "arrivals": { "constant": "200/s" }, "operations": { "read": 1 }, "keys": { "sequential": { "count": 20 } },
            "balance": balance, "guards": guards,
        } },
        "faults": [{ "pause": { "where": ["api-0", "api-1"], "at": "1s", "for": "1s" } }],
    });

    let run = run_file_traced(&file, 1);
    let mut asked = BTreeMap::<_, BTreeSet<_>>::new();
    for (operation, contacts) in run.history().operations.iter().zip(&run.recording.contacts) {
        asked.entry(operation.request.key().unwrap().0).or_default().extend(contacts.iter().map(|node| node.0));
    }
    asked
}

#[test]
fn every_rule_retry_and_hedge_stays_within_the_subset() {
    let hedge = json!([{ "hedge": { "after": "10ms" } }]);
    let subsets = replicas_of_objects(&json!({ "by": "by_key", "subset": 2 }), &hedge);
    assert!(subsets.values().all(|replicas| replicas.len() == 2), "{subsets:?}");

    let retries = json!([{ "retry": { "attempts": 4 } }, { "timeout": "50ms" }]);
    assert_eq!(replicas_of_objects(&json!({ "by": "random", "subset": 2 }), &retries), subsets);
    for rule in ["round_robin", "least_request", "two_choices", "by_key", "peak_ewma"] {
        let asked = replicas_of_objects(&json!({ "by": rule, "subset": 2 }), &retries);
        assert!(asked.iter().all(|(key, replicas)| replicas.is_subset(&subsets[key])), "{rule}: {asked:?}");
    }

    let unconfined = replicas_of_objects(&json!("random"), &retries);
    assert!(unconfined.values().all(|replicas| replicas.len() > 2));
}
