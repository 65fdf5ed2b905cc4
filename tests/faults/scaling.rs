//! Faults of a service that has parked replicas.

use partita::check::Verdict;
use partita::scenario::Run;
use serde_json::{Value as Json, json};

use crate::support::run_file;

/// Two of eight replicas run at first. Five requests are in progress at a time, so the service grows at 1 s.
fn growing(faults: Json) -> Json {
    json!({
        "version": 1, "title": "A service that grows", "duration": "4s", "hosts": { "zones": { "east": {}, "west": {} },
            "placement": { "api": ["east"], "db": ["west"] } },
        "services": {
            "db": { "single": {} },
            "api": {
                "handler": { "replicas": 8, "steps": [{ "wait": "250ms" }, { "work": "1ms" }, { "call": "db" }] },
                "scale": { "min": 2, "target": { "requests": 1 }, "every": "1s", "ready_after": "0s", "callers_learn_after": "0s" },
            },
        },
        "clients": { "app": { "calls": "api", "arrivals": { "constant": "20/s" }, "operations": { "read": 1 }, "guards": [] } },
        "faults": faults,
        "hypothesis": { "always": [{ "availability": { "at_least": "100%" } }] },
    })
}

fn all() -> Json {
    json!({ "all": { "of": "api" } })
}

/// Counts the answers to the operations that were due within these milliseconds.
fn answered(run: &Run, milliseconds: std::ops::Range<u64>) -> usize {
    let answered = run.history().operations.iter().filter(|it| it.outcome.is_answered());
    answered.filter(|it| milliseconds.contains(&(it.intended.as_nanos() / 1_000_000))).count()
}

#[test]
fn new_replicas_meet_a_lasting_condition() {
    assert_eq!(run_file(&growing(json!([])), 1).verdict, Verdict::Holds);

    let failing = json!({ "handler": { "replicas": 8, "steps": ["fail"] } });
    for fault in [
        json!({ "partition": { "groups": [all(), ["db-0"]], "at": "900ms" } }),
        json!({ "partition": { "groups": [all(), ["db-0"]], "at": "900ms" }, "keep": 1 }),
        json!({ "errors": { "where": all(), "share": "100%", "at": "900ms" } }),
        json!({ "slow": { "where": all(), "cpu": 1000, "at": "900ms" } }),
        json!({ "wrong_settings": { "where": all(), "to": failing, "at": "900ms" } }),
    ] {
        let run = run_file(&growing(json!([fault])), 1);
        assert_eq!(answered(&run, 1_000..4_000), 0, "{fault}");
        assert!(run.resolved["faults"].to_string().contains("api-7"), "{fault}");
        assert_eq!(run_file(&run.resolved, 1).digest().value(), run.digest().value(), "{fault}");
    }
}

#[test]
fn new_replicas_meet_the_fault_of_a_nemesis() {
    let mut file = growing(json!([]));
    file["nemesis"] = json!({ "cut": { "every": "500ms", "stop": "900ms", "for": "3s", "partition": { "groups": [all(), ["db-0"]] } } });

    let run = run_file(&file, 1);
    assert_eq!(answered(&run, 1_000..2_500), 0);
    assert_eq!(run_file(&run.resolved, 1).digest().value(), run.digest().value());
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_resolved_scenario_repeats_chaos() {
    let mut file = growing(json!([]));
    file["swarm"] = json!("harsh");
    for seed in 0..4 {
        let run = run_file(&file, seed);
        assert_eq!(run_file(&run.resolved, seed).digest().value(), run.digest().value());
    }
}

#[test]
fn new_replicas_replace_crashed_ones_unless_their_zone_is_down() {
    for (targets, expected) in [(all(), 20), (json!({ "zone": "east" }), 0)] {
        let run = run_file(&growing(json!([{ "crash": { "where": targets, "at": "900ms" } }])), 1);
        assert_eq!(answered(&run, 2_000..3_000), expected, "{targets}");
    }
}

#[test]
fn a_rollout_takes_no_turns_for_parked_replicas() {
    for targets in [all(), json!({ "zone": "east" })] {
        let rollout = json!({ "where": targets, "at": "100ms", "down": "100ms", "every": "100ms" });
        let run = run_file(&growing(json!([{ "rolling_restart": rollout }])), 1);
        assert_eq!((run.faults[0].targets.len(), run.faults[0].end.unwrap().as_nanos()), (2, 400_000_000));
    }
}

#[test]
fn a_budget_counts_and_hits_only_running_replicas() {
    for (keep, hit) in [(json!(1), 3), (json!(3), 1), (json!("majority"), 1), (json!(4), 0)] {
        for (family, targets) in [("crash", all()), ("crash", json!({ "zone": "east" })), ("disk_stall", all())] {
            let mut file = growing(json!([{ "keep": keep, family: { "where": targets, "at": "100ms" } }]));
            file["services"]["api"]["scale"]["min"] = json!(4);
            file["duration"] = json!("500ms");

            let run = run_file(&file, 1);
            assert_eq!(run.faults[0].targets.len(), hit, "{file}");
            assert!(run.faults[0].targets.iter().all(|&node| run.name(node) < "api-4"), "{file}");
        }
    }
}
