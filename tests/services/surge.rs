//! Rollouts that start a spare first, and upgrades of services that scale.

use partita::check::{Class, Quantity, Verdict};
use partita::scenario::Run;
use serde_json::{Value as Json, json};

use super::{asked, figure, of_service, unanswered};
use crate::support::{run_file, run_file_traced, try_read};

const UNAVAILABLE: Verdict = Verdict::Refuted(Class::Availability);

/// Each replica can serve 50 requests a second, and gets 40. A new process takes 5 s to start.
/// The guard of the client never acts, but makes a traced run keep its calls.
fn rollout(replicas: u32, max_surge: u32) -> Json {
    json!({
        "version": 1, "title": "A rollout", "duration": "50s",
        "services": { "api": { "handler": { "replicas": replicas, "steps": [{ "work": "20ms" }] } } },
        "clients": { "c": { "calls": "api", "arrivals": { "constant": format!("{}/s", 40 * replicas) }, "operations": { "read": 1 }, "timeout": "100ms", "guards": [{ "timeout": "1m" }] } },
        "faults": [{ "rolling_restart": { "where": { "all": { "of": "api" } }, "at": "2s", "down": "5s", "drain": { "delay": "2s" }, "max_surge": max_surge } }],
        "hypothesis": { "always": [{ "availability": { "at_least": "100%" } }] },
    })
}

fn upgrade(mut file: Json, steps: Json) -> Json {
    let mut settings = file["faults"][0]["rolling_restart"].take();
    settings["to"] = json!({ "handler": file["services"]["api"]["handler"] });
    settings["to"]["handler"]["steps"] = steps;
    file["faults"][0] = json!({ "rolling_upgrade": settings });
    file
}

fn with_probe(mut file: Json) -> Json {
    file["services"]["api"]["handler"]["health"] = json!({ "readiness": { "period": "1s" } });
    file
}

/// Returns the numbers of the replicas that got requests in a second.
fn serving(run: &Run, second: u64) -> Vec<usize> {
    let calls = asked(run, "api", second..second + 1);
    (0..calls.len()).filter(|&replica| calls[replica] > 0).collect()
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_draining_rollout_with_a_surge_loses_no_capacity() {
    for replicas in [1, 2] {
        for probe in [std::convert::identity, with_probe] {
            let run = run_file(&probe(rollout(replicas, 1)), 1);
            assert_eq!((run.verdict, unanswered(&run)), (Verdict::Holds, 0), "{replicas}");
            assert_eq!(
                figure(&run, "fewest_ready_replicas", &of_service("api")),
                Some(Quantity::Count(replicas.into()))
            );
            assert_eq!(run_file(&run.resolved, 1).digest().value(), run.digest().value());

            assert_eq!(run_file(&probe(rollout(replicas, 0)), 1).verdict, UNAVAILABLE);
        }
    }
}

#[test]
fn a_rollout_stops_no_replica_while_a_new_process_is_down() {
    // The spare is ready at 7 s, and api-0 is back at about 14 s.
    let mut file = rollout(2, 1);
    file["clients"]["c"]["arrivals"]["constant"] = json!("20/s");
    file["faults"]
        .as_array_mut()
        .unwrap()
        .push(json!({ "crash": { "where": ["api-2"], "at": "12s", "for": "18s" } }));

    let run = run_file_traced(&file, 1);
    assert!((17..30).all(|second| serving(&run, second).starts_with(&[0, 1])));
    assert_eq!(serving(&run, 49), [0, 1]);

    file["faults"][1]["crash"]["for"] = json!("1m");
    let run = run_file(&file, 1);
    assert_eq!(run.verdict, Verdict::Inconclusive);
    assert!(run.notes.iter().any(|note| note.contains("did not get past api-2")), "{:?}", run.notes);
}

#[test]
fn callers_do_not_wait_to_reconnect_to_a_new_process() {
    let mut file = with_probe(rollout(2, 1));
    file["services"]["api"]["tcp"] = json!({ "multiplexed": true, "reconnect_backoff": { "initial": "100s" } });
    file["services"]["api"]["handler"]["health"]["callers_learn_after"] = json!("1s");
    file["clients"]["c"]["arrivals"]["constant"] = json!("40/s");
    file["clients"]["c"]["balance"] = json!({ "redispatch": true });
    file["faults"][0]["rolling_restart"]["drain"]["delay"] = json!("0s");

    let run = run_file_traced(&file, 1);
    assert_eq!((unanswered(&run), serving(&run, 49)), (0, vec![0, 1]));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_rollback_cancels_a_rollout_and_leaves_no_doubt() {
    let mut file = upgrade(rollout(3, 1), json!([{ "work": "19ms" }]));
    let mut rollback = upgrade(rollout(3, 1), json!([{ "work": "20ms" }]))["faults"][0].take();
    rollback["rolling_upgrade"]["at"] = json!("12s");
    file["faults"].as_array_mut().unwrap().push(rollback);
    file["duration"] = json!("70s");
    file["hypothesis"]["always"][0]["availability"]["at_least"] = json!("95%");

    let run = run_file(&file, 1);
    assert_eq!(run.verdict, Verdict::Holds, "{:?}", run.checks);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_spares_serve_only_while_the_others_take_their_turns() {
    // The spares start at 7 s. The first turn lasts from 8.1 s to 15.2 s, the second only from 16.3 s to 19.4 s.
    let one = run_file_traced(&rollout(2, 1), 1);
    assert_eq!([6, 12, 19, 22].map(|second| serving(&one, second)), [[0, 1], [1, 2], [0, 2], [0, 1]]);

    let two = run_file_traced(&rollout(4, 2), 1);
    assert_eq!(
        [6, 12, 19, 22].map(|second| serving(&two, second)),
        [[0, 1, 2, 3], [2, 3, 4, 5], [0, 1, 4, 5], [0, 1, 2, 3]]
    );
}

#[test]
fn a_surge_does_not_make_up_for_a_missing_drain() {
    let mut file = rollout(2, 1);
    file["faults"][0]["rolling_restart"].as_object_mut().unwrap().remove("drain");
    file["services"]["api"]["handler"]["steps"] = json!([{ "wait": "500ms" }]);
    file["clients"]["c"]["timeout"] = json!("1s");

    // Both kills fail the requests in progress, at most 20 each. The spare finishes its own.
    let run = run_file(&file, 1);
    let failed = run.history().operations.iter().filter(|it| !it.outcome.is_answered());
    let mut seconds: Vec<_> = failed.map(|it| it.completed.as_nanos() / 1_000_000_000).collect();
    seconds.dedup();
    assert_eq!((run.verdict, seconds), (UNAVAILABLE, vec![8, 14]));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_version_that_never_gets_ready_stops_no_replica() {
    let mut file = upgrade(with_probe(rollout(2, 1)), json!(["fail"]));
    assert_eq!(run_file(&file, 1).verdict, UNAVAILABLE);

    file["faults"][0]["rolling_upgrade"]["to"]["handler"]["health"]["readiness"]["steps"] = json!(["fail"]);
    let run = run_file(&file, 1);
    assert_eq!((run.verdict, unanswered(&run)), (Verdict::Holds, 0));
    assert!(run.notes.iter().any(|note| note.contains("did not get past api-2")), "{:?}", run.notes);

    // A later rollout takes the spare over, and starts it with the settings of the others.
    let mut restart = rollout(2, 1)["faults"][0].take();
    restart["rolling_restart"]["at"] = json!("15s");
    file["faults"].as_array_mut().unwrap().push(restart);
    let run = run_file_traced(&file, 1);
    assert_eq!((run.verdict, serving(&run, 26)), (Verdict::Holds, vec![1, 2]));
}

#[test]
fn a_rollout_that_outlasts_the_load_is_inconclusive() {
    let mut file = rollout(2, 1);
    file["duration"] = json!("12s");
    assert_eq!(run_file(&file, 1).verdict, Verdict::Inconclusive);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_fault_of_all_replicas_hits_a_spare_only_while_it_runs() {
    for (at, expected) in [("1s", 2), ("12s", 3), ("30s", 2)] {
        let mut file = rollout(2, 1);
        let pause = json!({ "pause": { "where": { "all": { "of": "api" } }, "at": at, "for": "1ms" } });
        file["faults"].as_array_mut().unwrap().push(pause);
        assert_eq!(run_file(&file, 1).faults[1].targets.len(), expected, "{at}");
    }
}

#[test]
fn only_one_stateless_service_has_spares() {
    let mut file = rollout(2, 1);
    file["services"]["db"] = json!({ "raft": {} });
    for targets in [json!({ "all": { "of": "db" } }), json!(["api-0", "db-0"])] {
        file["faults"][0]["rolling_restart"] = json!({ "where": targets, "at": "1s", "max_surge": 1 });
        assert!(try_read(&file).err().unwrap().contains("needs the replicas of one stateless service"));
    }

    let mut file = upgrade(rollout(2, 1), json!([]));
    file["faults"][0]["rolling_upgrade"]["wait_for_ready"] = json!(false);
    assert!(try_read(&file).err().unwrap().contains("always waits"));
}

/// The new version needs 8 cores, and the autoscaler has at most 6. Old replicas would carry the load.
fn slower_version(targets: Json, down: &str, max_surge: u32) -> Json {
    let handler = |work| json!({ "replicas": 6, "steps": [{ "work": work }] });
    let upgrade = json!({ "where": targets, "at": "2s", "down": down, "max_surge": max_surge, "to": { "handler": handler("100ms") } });
    json!({
        "version": 1, "title": "An upgrade under an autoscaler", "duration": "70s",
        "services": { "api": { "handler": handler("10ms"), "scale": { "min": 2, "every": "2s", "ready_after": "1s", "target": { "busy": "50%" } } } },
        "clients": { "c": { "calls": "api", "arrivals": { "constant": "80/s" }, "operations": { "read": 1 }, "guards": [], "balance": "least_request" } },
        "faults": [{ "rolling_upgrade": upgrade }],
        "hypothesis": { "after": { "within": "10s", "hold": [{ "availability": { "at_least": "80%" } }] } },
    })
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn after_an_upgrade_of_all_replicas_the_autoscaler_has_only_the_new_version() {
    // During the slow rollouts the autoscaler starts old replicas, which then get their turns too.
    for (down, max_surge) in [("0s", 0), ("5s", 0), ("5s", 1)] {
        let run = run_file(&slower_version(json!({ "all": { "of": "api" } }), down, max_surge), 1);
        assert_eq!(run.verdict, UNAVAILABLE, "{down} {max_surge}");
        assert_eq!(run_file(&run.resolved, 1).digest().value(), run.digest().value());
    }

    assert_eq!(run_file(&slower_version(json!(["api-0"]), "0s", 0), 1).verdict, Verdict::Holds);
}
