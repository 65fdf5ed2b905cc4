//! Rollouts with `drain`, and probes with `through_entry`.

use partita::check::{Class, Quantity, Verdict};
use partita::scenario::Run;
use partita_host::Touch;
use serde_json::{Value as Json, json};

use super::{check, figure, of_service};
use crate::support::{assert_says, run_file, try_read};

/// Each of two replicas gets 50 requests a second, which take a second. `api-0` is restarted at 3.005s.
fn rollout(drain: &Json) -> Json {
    let mut restart = json!({ "where": ["api-0"], "at": "3005ms", "down": "1s" });
    if !drain.is_null() {
        restart["drain"] = drain.clone();
    }
    json!({
        "version": 1, "title": "A rollout", "duration": "12s", "network": { "latency": "1us" },
        "services": { "api": { "handler": { "replicas": 2, "steps": [{ "wait": "1s" }] } } },
        "clients": { "app": { "calls": "api", "arrivals": { "constant": "100/s" }, "operations": { "read": 1 }, "timeout": "5s", "guards": [] } },
        "faults": [{ "id": "deploy", "rolling_restart": restart }],
        "hypothesis": { "always": [{ "availability": { "at_least": "100%" } }] },
    })
}

#[track_caller]
fn assert_cause(run: &Run, cause: &str) {
    assert_says(&check(run, "availability").explanation, &[cause]);
}

#[test]
fn only_the_work_beyond_the_grace_is_lost() {
    assert_cause(&run_file(&rollout(&Json::Null), 1), "All 50 unanswered requests were being served by api-0");
    // Callers stop after one second, so the last 0.4s of their requests are still in progress.
    assert_cause(&run_file(&rollout(&json!({ "delay": "1500ms", "grace": "1600ms" })), 1), "All 20 unanswered");

    // The last request ends just before 5.005s, and the process is down for a second.
    let run = run_file(&rollout(&json!({ "delay": "1500ms" })), 1);
    assert_eq!((run.verdict, run.faults[0].end.unwrap().as_nanos()), (Verdict::Holds, 6_005_000_000));
}

#[test]
fn a_replica_that_closes_before_its_callers_know_refuses_them() {
    let mut file = rollout(&json!({ "delay": "400ms" }));
    // The callers send it 50 requests a second for another 0.6s.
    let run = run_file(&file, 1);
    assert_cause(&run, "All 30 unanswered requests were refused by api-0, which was draining: the fault \"deploy\"");
    assert_cause(&run, "Its `drain.delay` is 400ms, but callers learn only after 1s");

    file["clients"]["app"]["balance"] = json!({ "redispatch": true });
    assert_eq!(run_file(&file, 1).verdict, Verdict::Holds);

    file["clients"]["app"]["balance"] = json!({});
    file["clients"]["app"]["guards"] = json!([{ "retry": { "attempts": 20 } }]);
    assert_eq!(run_file(&file, 1).verdict, Verdict::Holds);
}

/// The successor has another address, however soon it starts.
#[test]
fn a_replaced_replica_refuses_its_callers_until_they_know() {
    let mut file = rollout(&json!({ "delay": "0s" }));
    file["services"]["api"]["handler"]["steps"] = json!([{ "wait": "1ms" }]);
    file["faults"][0]["rolling_restart"]["down"] = json!("0s");
    file["faults"][0]["rolling_restart"]["max_surge"] = json!(1);

    // With the spare, a third of 100 requests a second go to the old replica for a second. Callers learn of the spare meanwhile.
    let run = run_file(&file, 1);
    let unanswered = run.recording.history.operations.iter().filter(|it| !it.outcome.is_answered()).count();
    assert!((33..=50).contains(&unanswered), "{unanswered}");
}

#[test]
fn the_only_replica_leaves_none() {
    let mut file = rollout(&json!({}));
    file["services"]["api"]["handler"]["replicas"] = json!(1);
    // The replica serves for 5s, finishes its requests in another second, and is down for one more.
    assert_cause(&run_file(&file, 1), "had none for 7s from 3.005s. A rollout took a replica out of service");
}

/// Both replicas of [`rollout`] get these settings. A turn takes 6.1s, so with the gap they restart at 9.105s and 16.205s.
/// Callers learn of each a second later.
fn upgrade_to(handler: &Json, duration: &str) -> Json {
    let mut file = rollout(&Json::Null);
    file["duration"] = json!(duration);
    file["clients"]["app"]["arrivals"] = json!({ "constant": "10/s" });
    file["faults"] = json!([{ "id": "deploy", "rolling_upgrade": {
        "where": { "all": { "of": "api" } }, "at": "3005ms", "down": "1s", "drain": {}, "to": { "handler": handler },
    } }]);
    file
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn an_upgrade_holds_only_if_all_its_replicas_return_to_service_under_load() {
    let refuted = Verdict::Refuted(Class::Availability);
    let cases = [
        ("10s", "9s", Verdict::Inconclusive, Some("2 replicas had no new process in service")),
        ("10s", "16s", refuted, Some("1 replica had no new process in service")),
        ("10s", "20s", refuted, None),
        ("1s", "16s", Verdict::Inconclusive, Some("1 replica had no new process in service")),
        ("1s", "17s", Verdict::Inconclusive, Some("1 replica had no new process in service")),
        ("1s", "20s", Verdict::Holds, None),
    ];
    for heal in ["everything", "nothing"] {
        for (wait, duration, verdict, observed) in cases {
            let mut file = upgrade_to(&json!({ "replicas": 2, "steps": [{ "wait": wait }] }), duration);
            file["heal"] = json!(heal);

            let run = run_file(&file, 1);
            let gap = run.checks.iter().find(|check| check.name == "rollout:deploy");
            assert_eq!((run.verdict, gap.map(|check| check.observed.as_str())), (verdict, observed), "{file}");
            assert_eq!(run_file(&run.resolved, 1).verdict, verdict);
        }
    }
}

#[test]
fn a_partial_upgrade_that_the_file_asks_for_is_only_noted() {
    let file = upgrade_to(&json!({ "replicas": 2, "steps": [] }), "16s");
    let mut accepted = file.clone();
    accepted["faults"][0]["may_miss"] = json!(true);

    let mut canary = file;
    canary["services"]["api"]["handler"]["steps"] = json!([]);
    canary["faults"][0]["rolling_upgrade"]["every"] = json!("1m");
    canary["faults"][0]["rolling_upgrade"].as_object_mut().unwrap().remove("drain");
    assert_eq!(run_file(&canary, 1).verdict, Verdict::Inconclusive);
    canary["faults"][0]["may_miss"] = json!(true);

    for file in [accepted, canary] {
        let run = run_file(&file, 1);
        assert_eq!(run.verdict, Verdict::Holds, "{file}");
        assert!(run.notes.iter().any(|note| note.contains("had not finished when the load ended")), "{file}");
    }
}

#[test]
fn an_upgrade_that_stops_at_an_unready_replica_is_tested_once_that_replica_has_failed_a_probe() {
    let cases = [
        (json!({ "steps": ["fail"] }), "7s", Verdict::Inconclusive),
        (json!({ "steps": ["fail"] }), "16s", Verdict::Holds),
        (json!({ "initial_delay": "1h" }), "16s", Verdict::Inconclusive),
    ];
    for (probe, duration, verdict) in cases {
        let mut file = upgrade_to(&json!({ "replicas": 2, "steps": [], "health": { "readiness": probe } }), duration);
        file["faults"][0]["rolling_upgrade"]["wait_for_ready"] = json!(true);
        assert_eq!(run_file(&file, 1).verdict, verdict, "{file}");
    }
}

#[test]
fn the_load_that_tests_an_upgrade_ends_with_the_last_request() {
    // The second replica is back in service at 17.205s.
    for (last, verdict) in [("17s", Verdict::Inconclusive), ("18s", Verdict::Holds)] {
        let mut file = upgrade_to(&json!({ "replicas": 2, "steps": [] }), "30s");
        let script = json!([{ "number": 0, "at": last, "read": { "key": 0 } }]);
        file["clients"]["app"] = json!({ "calls": "api", "operations": { "script": script } });
        assert_eq!(run_file(&file, 1).verdict, verdict, "{file}");

        // The requests to another service do not count.
        file["services"]["web"] = json!({ "handler": { "steps": [] } });
        file["clients"]["other"] =
            json!({ "calls": "web", "arrivals": { "constant": "1/s" }, "operations": { "read": 1 } });
        assert_eq!(run_file(&file, 1).verdict, verdict, "{file}");
    }
}

#[test]
fn only_a_failure_of_its_own_version_stops_an_upgrade() {
    // api-0 restarts at 9.105s. It passes its readiness probe, and is killed at 13.105s, when api-1 already drains.
    let liveness = json!({ "initial_delay": "2s", "period": "1s", "steps": ["fail"] });
    let health = json!({ "readiness": { "period": "1s" }, "liveness": liveness });
    let mut killed = upgrade_to(&json!({ "replicas": 2, "steps": [], "health": health }), "13.5s");
    killed["hypothesis"] = json!({ "always": [{ "availability": { "at_least": "50%" } }] });

    // Here its probe fails only because the database is down.
    let health = json!({ "readiness": { "period": "1s", "steps": [{ "call": "db" }] } });
    let mut cut_off = upgrade_to(&json!({ "replicas": 2, "steps": [], "health": health }), "14s");
    cut_off["services"]["db"] = json!({ "single": {} });
    cut_off["faults"]
        .as_array_mut()
        .unwrap()
        .push(json!({ "crash": { "where": ["db-0"], "at": "8s", "permanent": true } }));

    for (mut file, is_stalled) in [(killed, false), (cut_off, true)] {
        file["faults"][0]["rolling_upgrade"]["wait_for_ready"] = json!(true);
        let run = run_file(&file, 1);
        assert_eq!(check(&run, "rollout:deploy").verdict, Verdict::Inconclusive, "{file}");
        assert_eq!(run.notes.iter().any(|note| note.contains("did not get past api-0")), is_stalled, "{file}");
    }
}

#[test]
fn a_replica_that_another_fault_keeps_down_neither_tests_an_upgrade_nor_needs_a_test() {
    let cases = [
        (json!(["api-0"]), false, Verdict::Inconclusive),
        (json!(["api-0", "api-1"]), false, Verdict::Holds),
        (json!(["api-0", "api-1"]), true, Verdict::Inconclusive),
    ];
    for (targets, waits, verdict) in cases {
        for is_permanent in [false, true] {
            let handler = json!({ "replicas": 3, "steps": [] });
            let mut file = upgrade_to(&handler, "30s");
            file["services"]["api"]["handler"] = handler;
            file["faults"][0]["rolling_upgrade"]["where"] = targets.clone();
            file["faults"][0]["rolling_upgrade"]["wait_for_ready"] = json!(waits);

            let crash = json!({ "crash": { "where": ["api-0"], "at": "4.05s", "permanent": is_permanent } });
            file["faults"].as_array_mut().unwrap().push(crash);
            assert_eq!(run_file(&file, 1).verdict, verdict, "{file}");
        }
    }
}

#[test]
fn the_later_turns_of_a_restart_matter_too() {
    // A turn takes 2.1s, so api-0 restarts at 5.105s and is ready at 25.105s. api-1 leaves at 7.105s.
    let mut file = rollout(&Json::Null);
    file["services"]["api"]["handler"] =
        json!({ "replicas": 2, "steps": [], "health": { "readiness": { "period": "1s", "initial_delay": "20s" } } });
    file["clients"]["app"]["arrivals"] = json!({ "constant": "10/s" });
    file["faults"][0]["rolling_restart"] = json!({ "where": ["api-0", "api-1"], "at": "3005ms", "down": "1s", "every": "2s", "drain": { "delay": "1s" } });

    file["duration"] = json!("7s");
    assert_eq!(run_file(&file, 1).verdict, Verdict::Inconclusive);

    // Checks of data need only the drains to begin under load.
    let mut of_data = file.clone();
    of_data["hypothesis"] = json!({ "always": [{ "liveness": { "within": "1m" } }] });
    for (duration, verdict) in [("7s", Verdict::Inconclusive), ("8s", Verdict::Holds)] {
        of_data["duration"] = json!(duration);
        assert_eq!(run_file(&of_data, 1).verdict, verdict, "{of_data}");
    }

    // The restart of api-1 does not interrupt the time without a ready replica.
    file["duration"] = json!("30s");
    assert_cause(&run_file(&file, 1), "had none for 18s from 7.105s.");
}

#[test]
fn a_story_tells_the_turns_that_happened() {
    for (duration, expected) in [("10s", &["3.005s"][..]), ("20s", &["3.005s", "10.105s"])] {
        let mut file = upgrade_to(&json!({ "replicas": 2, "steps": [] }), duration);
        file["clients"]["app"] = json!({ "calls": "api", "operations": { "script": [{ "number": 0, "at": "1s", "read": { "key": 0 } }] } });

        let story = partita_report::failed_story(&run_file(&file, 1));
        let turns = story.lines().filter(|line| line.contains(" hits api-") && line.contains(" for "));
        let starts: Vec<_> = turns.filter_map(|line| line.split_whitespace().nth(1)).collect();
        assert_eq!(starts, expected, "{story}");
        assert!(story.contains("hits api-0 for 6.1s"), "{story}");
    }
}

#[test]
fn the_harm_of_a_bad_version_has_not_outlived_its_trigger() {
    let run = run_file(&upgrade_to(&json!({ "replicas": 2, "steps": ["fail"] }), "60s"), 1);
    let availability = check(&run, "availability");
    assert_eq!(availability.verdict, Verdict::Refuted(Class::Availability));
    assert!(!availability.explanation.contains("outlived"), "{}", availability.explanation);
}

#[test]
fn a_replica_that_has_only_left_the_list_is_an_effect_and_is_counted_once() {
    for (delay, verdict) in [("1500ms", Verdict::Holds), ("20s", Verdict::Inconclusive)] {
        let run = run_file(&rollout(&json!({ "delay": delay })), 1);
        assert_eq!((run.verdict, run.faults[0].tally.of(Touch::Processes)), (verdict, 1));
        assert_eq!(figure(&run, "fewest_ready_replicas", &of_service("api")), Some(Quantity::Count(1)));
    }
}

#[test]
fn the_autoscaler_removes_the_replica_that_drains() {
    // The surge needs two replicas, and one is enough again while `api-0` drains.
    let mut file = rollout(&json!({ "delay": "10s" }));
    file["duration"] = json!("16s");
    file["services"]["api"] = json!({
        "handler": { "replicas": 3, "steps": [{ "work": "10ms" }] },
        "scale": { "min": 1, "every": "1s", "ready_after": "1s", "stabilize_down": "3s" },
    });
    file["clients"]["app"]["arrivals"] = json!({ "constant": "20/s" });
    file["faults"][0]["rolling_restart"]["at"] = json!("9s");
    file["faults"][0]["may_miss"] = json!(true);
    file["faults"]
        .as_array_mut()
        .unwrap()
        .push(json!({ "surge": { "where": ["app"], "factor": 4.5, "at": "1s", "for": "8s" } }));

    let run = run_file(&file, 1);
    assert!(run.notes.iter().any(|note| note.ends_with("1 from 13s.")), "{:?}", run.notes);
    assert_eq!(run.verdict, Verdict::Holds);
}

#[test]
fn a_kill_is_named_for_the_holder_of_a_lock_and_for_requests_at_a_paused_process() {
    let mut file = rollout(&Json::Null);
    file["faults"]
        .as_array_mut()
        .unwrap()
        .push(json!({ "pause": { "where": ["api-0"], "at": "500ms", "for": "5s" } }));
    assert_cause(&run_file(&file, 1), "lost the connection to api-0 due to the fault \"deploy\"");

    let mut file = rollout(&Json::Null);
    file["services"]["locks"] = json!({ "lock": { "lease": "3s" } });
    file["services"]["api"]["handler"]["steps"] =
        json!([{ "locked": { "by": "locks", "steps": [{ "wait": "1s" }] } }]);
    file["clients"]["app"]["arrivals"] = json!({ "constant": "4/s" });
    file["clients"]["app"]["keys"] = json!({ "sequential": { "count": 20 } });
    file["hypothesis"] = json!({ "always": [{ "of": "locks", "mutual_exclusion": {} }] });
    assert_says(&run_file(&file, 1).checks[0].explanation, &["was killed by the fault \"deploy\""]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn workers_and_consumers_that_drain_double_nothing() {
    let sources = [
        (json!({ "queue": { "visibility_timeout": "2s" } }), json!({ "queue": "inbox", "at_once": 4 })),
        (json!({ "topic": { "partitions": 2 } }), json!({ "topic": "inbox", "group": "g", "session_timeout": "2s" })),
    ];
    for (source, from) in sources {
        for drain in [Json::Null, json!({ "delay": "0s" })] {
            let mut file = rollout(&drain);
            let worker = json!({ "replicas": 2, "from": from, "steps": [{ "call": "db" }, { "wait": "100ms" }] });
            file["services"] = json!({ "db": { "single": {} }, "inbox": source, "api": { "handler": worker } });
            file["clients"]["app"] = json!({
                "calls": "inbox", "arrivals": { "constant": "100/s" }, "operations": { "append": 1 }, "keys": { "uniform": { "count": 50 } },
            });
            file["duration"] = json!("4s");
            file["heal"] = json!("nothing");
            file["settle"] = json!("60s");
            file["hypothesis"] = json!({ "always": ["doubled"] });
            assert_eq!(run_file(&file, 1).verdict == Verdict::Holds, drain.is_object(), "{file}");
        }
    }
}

#[test]
fn a_store_cannot_drain_and_the_grace_includes_the_delay() {
    let problem = try_read(&rollout(&json!({ "grace": "1s" }))).err().unwrap();
    assert!(problem.contains("a grace of 1s cannot include a delay of 5s"), "{problem}");

    let mut file = rollout(&json!({}));
    file["services"]["api"] = json!({ "raft": {} });
    assert!(try_read(&file).err().unwrap().contains("only the replicas of a stateless service"));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_probe_waits_for_a_worker_or_the_report_says_that_it_did_not() {
    // With 25 workers a request that arrives after n seconds waits about n seconds, and with 60 none waits.
    for (workers, through_entry, is_killed, is_noted) in
        [(25, true, true, false), (25, false, false, true), (60, true, false, false), (60, false, false, false)]
    {
        let mut file = rollout(&Json::Null);
        file["faults"] = json!([]);
        let handler = &mut file["services"]["api"]["handler"];
        handler["max_concurrent"] = json!(workers);
        handler["health"] = json!({ "liveness": { "period": "1s", "through_entry": through_entry } });

        let run = run_file(&file, 1);
        assert_eq!(figure(&run, "restarts", &of_service("api")) != Some(Quantity::Count(0)), is_killed);
        assert_eq!(run.notes.iter().any(|note| note.contains("through_entry")), is_noted);
    }
}

#[test]
fn an_upgrade_waits_for_a_probe_even_if_the_replica_stays_listed() {
    for (steps, upgraded) in [(json!(["fail"]), 1), (json!([]), 2)] {
        let mut file = rollout(&Json::Null);
        file["services"]["api"]["handler"]["health"] =
            json!({ "readiness": { "period": "1s", "after_restart": "unchanged" } });
        let mut to = file["services"]["api"].clone();
        to["handler"]["health"]["readiness"]["steps"] = steps;
        file["faults"] = json!([{ "rolling_upgrade": { "where": { "all": { "of": "api" } }, "to": to, "wait_for_ready": true, "at": "2s" } }]);
        assert_eq!(run_file(&file, 1).faults[0].found.len(), upgraded);
    }
}
