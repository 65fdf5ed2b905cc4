//! The host forgets old operations, but none whose key comes back. Debug builds also assert that in every run.

use partita::check::Verdict;
use serde_json::{Value as Json, json};

use super::objects::handler;
use super::run;
use crate::support::by_tier;

/// Three attempts, between which thousands of other operations pass.
fn slow_retries() -> Json {
    json!([{ "retry": { "attempts": 3, "resend_writes": true, "backoff": { "initial": "1s", "jitter": "none" } } }, { "timeout": "50ms" }])
}

/// A load that fills the table of recent keys several times, except in a debug build.
fn load(mut client: Json) -> Json {
    client["arrivals"] = json!({ "constant": by_tier("100/s", "4000/s", "4000/s") });
    client["timeout"] = json!("10s");
    json!({ "duration": "6s", "settle": "10s", "only_measures": true, "clients": client })
}

#[test]
fn a_retry_after_a_long_backoff_belongs_to_its_operation() {
    let by_client = (json!([{ "call": "last" }]), json!({ "guards": slow_retries() }));
    let by_service = (json!([{ "call": "last", "guards": slow_retries() }]), json!({}));

    for (steps, client) in [by_client, by_service] {
        let mut parts = load(client);
        parts["only_measures"] = json!(false);
        let bounds = [3.0, 2.999_999].map(|bound| json!({ "of": "last", "attempts": { "at_most": bound } }));
        parts["hypothesis"] = json!({ "always": bounds });

        // A forgotten key would count as a further operation, and so lower the mean.
        let run = run(&json!({ "api": handler(steps), "last": handler(json!(["fail"])) }), &parts);
        let of_attempts = run.checks.iter().filter(|check| check.name.starts_with("attempts"));
        let holds: Vec<_> = of_attempts.map(|check| check.verdict == Verdict::Holds).collect();
        assert_eq!(holds, [true, false], "{:?}", run.checks);
    }
}

/// Each of these systems goes on with a call after it has answered, and the crash makes it repeat that call seconds later.
#[test]
fn work_after_the_answer_keeps_its_key() {
    let behind = json!({ "cache": { "of": "db", "replicas": 1, "ttl": "1s", "writes": { "behind": "500ms" }, "guards": slow_retries() } });
    let saga = handler(json!([{ "call": "db", "undo": {}, "guards": slow_retries() }, { "wait": "200ms" }, "fail"]));

    for (api, operation) in [(behind, "write"), (saga, "append")] {
        let mut parts = load(json!({ "operations": { operation: 1 }, "keys": { "uniform": { "count": 10_000 } } }));
        parts["faults"] = json!([{ "crash": { "where": ["db-0"], "at": "1s", "for": "2s" } }]);

        let run = run(&json!({ "api": api, "db": { "single": {} } }), &parts);
        assert_eq!((run.verdict, &run.ended_early), (Verdict::Holds, &None), "{:?}", run.checks);
    }
}
