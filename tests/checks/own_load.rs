//! The reads of `liveness` and `final_reads` do not cause the failures that the checks report.

use std::collections::BTreeSet;

use partita::check::{Class, Verdict};
use partita::prelude::*;
use partita::scenario::Run;
use serde_json::{Value as Json, json};

use crate::support::{CopiesOf, check, read_with, run, run_file};

const KEYS: u64 = 100;

/// A client reads each key once, at 4 reads a second. The schedule of the probes is 125 times as dense.
fn scenario(services: &Json) -> Json {
    let read = |key: u64| json!({ "number": key, "at": format!("{}ms", 100 + 250 * key), "read": { "key": key } });
    json!({
        "version": 1, "title": "Many keys", "duration": "26s",
        "services": services,
        "clients": { "app": { "calls": "front", "operations": { "script": Vec::from_iter((0..KEYS).map(read)) } } },
        "hypothesis": { "always": [{ "liveness": { "within": "2s" } }] }
    })
}

fn store(work: &str) -> Json {
    json!({ "single": {}, "host": { "work": { "read": work } } })
}

#[test]
fn a_healthy_system_is_live_although_all_probes_together_exceed_the_limit() {
    let limited =
        json!({ "replicas": 1, "guards": [{ "bulkhead": { "max_concurrent": 1 } }], "steps": [{ "work": "30ms" }] });
    let impatient = json!({ "replicas": 1, "steps": [{ "call": "db", "guards": [{ "timeout": "200ms" }] }] });

    for services in [
        json!({ "front": store("30ms") }),
        json!({ "front": store("200ms") }),
        json!({ "front": { "handler": limited } }),
        json!({ "front": { "handler": impatient }, "db": store("30ms") }),
    ] {
        let run = run_file(&scenario(&services), 1);
        let liveness = check(&run, "liveness");
        assert_eq!(liveness.verdict, Verdict::Holds, "{services}: {liveness:?}");
        assert!(liveness.explanation.contains("100 operations"), "{liveness:?}");
    }
}

#[test]
fn probes_keep_their_schedule_on_a_slow_network() {
    let mut file = scenario(&json!({ "front": { "single": {} } }));
    file["network"] = json!({ "latency": "100ms" });

    // The last probe starts after 99 gaps of 2 ms and a nanosecond, and needs one round trip.
    assert_eq!(check(&run_file(&file, 1), "liveness").observed, "all within 398.000001ms");
}

/// A server that never answers the keys in a range.
#[derive(Clone)]
struct Stuck(std::ops::Range<u64>);

impl Node for Stuck {
    type Message = std::convert::Infallible;
    type Timer = ();

    fn request(&mut self, id: RequestId, request: &Request, cx: &mut Context<'_, Self>) {
        if request.key().is_some_and(|key| !self.0.contains(&key.0)) {
            cx.reply(id, Reply::Ok(Value::Nil));
        }
    }
}

fn with_stuck_keys(keys: std::ops::Range<u64>, work: &str) -> Run {
    let registry =
        Registry::standard().with("stuck", "Ignores some keys.", 1..=1, move |_| Some(CopiesOf(Stuck(keys.clone()))));
    let file = scenario(&json!({ "front": { "stuck": {}, "host": { "work": { "read": work } } } }));
    run(&read_with(&file, &registry), 1)
}

#[test]
fn exactly_the_stuck_objects_are_reported() {
    for work in ["0ms", "30ms"] {
        for keys in [0..1, 50..51, KEYS - 1..KEYS, 0..KEYS] {
            let expected = format!("{} of 100 operations not completed", keys.end - keys.start);
            let run = with_stuck_keys(keys, work);
            assert_eq!(run.verdict, Verdict::Refuted(Class::Liveness));
            assert_eq!(check(&run, "liveness").observed, expected, "{work}");
        }
    }
}

#[test]
fn steady_answers_do_not_excuse_late_ones() {
    // Each read alone takes longer than the limit.
    let mut file = scenario(&json!({ "front": store("200ms") }));
    file["hypothesis"]["always"] = json!([{ "liveness": { "within": "2s" } }, { "liveness": { "within": "150ms" } }]);

    let verdicts: Vec<_> = run_file(&file, 1).checks.iter().map(|check| check.verdict).collect();
    assert_eq!(verdicts, [Verdict::Holds, Verdict::Refuted(Class::Liveness)]);
}

#[test]
fn final_reads_that_overload_a_store_are_repeated() {
    // Sixteen reads at once take 1.6 s, and the client waits for 1 s.
    let mut file = scenario(&json!({ "front": store("100ms") }));
    file["final_reads"] = json!(true);
    let run = run_file(&file, 1);

    let final_reads = &run.history().operations[run.load_operations().len()..];
    let answered = final_reads.iter().filter(|read| read.outcome.is_answered());
    assert_eq!(answered.map(|read| read.request.key()).collect::<BTreeSet<_>>().len() as u64, KEYS);
}

#[test]
fn probes_take_turns_if_two_in_a_row_exceed_the_timeout() {
    let mut file = scenario(&json!({ "front": store("700ms") }));
    file["clients"]["app"] = json!({
        "calls": "front", "arrivals": { "constant": "1/s" }, "operations": { "read": 1 }, "keys": { "sequential": { "count": 26 } },
    });
    assert_eq!(run_file(&file, 1).verdict, Verdict::Holds);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn new_probes_do_not_starve_one_that_was_refused() {
    let shedding = json!({ "replicas": 1, "max_concurrent": 1, "max_waiting": 0, "steps": [{ "work": "40ms" }] });
    let mut file = scenario(&json!({ "front": { "handler": shedding } }));
    file["hypothesis"] = json!({ "always": [{ "liveness": { "within": "1s" } }] });
    for seed in 0..8 {
        assert_eq!(run_file(&file, seed).verdict, Verdict::Holds, "seed {seed}");
    }
}
