//! Workers that wait for a message lose none, and their polls are not kept.

use partita_check::Verdict;
use serde_json::{Value as Json, json};

use crate::support::{read, run_file};

fn idle_workers(replicas: u32, duration: &str) -> Json {
    let worker = json!({ "replicas": 4, "from": { "queue": "jobs", "at_once": 100 }, "steps": [{ "call": "db" }] });
    json!({
        "version": 1, "title": "Many idle workers", "duration": duration,
        "services": {
            "jobs": { "queue": { "replicas": replicas, "max_receives": 1 } }, "db": { "single": {} },
            "workers": { "handler": worker },
        },
        "clients": { "app": { "calls": "jobs", "arrivals": { "poisson": "20/s" }, "operations": { "append": 1 } } },
        "hypothesis": { "always": ["lost_writes"] },
    })
}

/// At 20 messages per second, each of the 400 polls gets its turn after about 20 s, just when its worker would give up.
#[test]
fn no_message_goes_to_a_poll_that_is_about_to_time_out() {
    for replicas in [1, 3] {
        for seed in 0..crate::support::by_tier(1, 5, 20) {
            assert_eq!(run_file(&idle_workers(replicas, "1m"), seed).verdict, Verdict::Holds, "seed {seed}");
        }
    }
}

#[test]
fn ten_times_the_idle_time_needs_no_more_memory() {
    let [short, long] = ["2m", "20m"].map(|duration| {
        let mut file = idle_workers(1, duration);
        file["clients"]["app"]["arrivals"] = json!({ "batch": { "items": 10 } });
        read(&file).measure(1).expect("a run").needed_memory
    });
    assert!(long <= short + short / 10, "{short} bytes, and then {long}");
}

#[test]
fn the_record_for_explanations_has_no_idle_polls() {
    let [short, long] = ["2m", "20m"].map(|duration| {
        let mut file = idle_workers(1, duration);
        file["clients"]["app"]["arrivals"] = json!({ "batch": { "items": 10 } });
        let run = read(&file).run_with(1, partita_scenario::Needs::REQUESTS).expect("a run");
        run.records.spans.expect("a record").all().len()
    });
    assert_eq!(short, long);
}
