//! The termination of a replica, by a rollout or by the autoscaler.

use partita::check::{Class, Quantity, Verdict};
use serde_json::{Value as Json, json};

use super::{answered, check, figure, of_service, script, unanswered};
use crate::support::{assert_says, run_file, try_read};

/// The only replica gets a read at each of these milliseconds, and drains from 2 s on.
fn lone_replica(handler: Json, reads: &[u64]) -> Json {
    json!({
        "version": 1, "title": "The only replica drains", "duration": "15s",
        "services": { "api": { "handler": handler } },
        "clients": { "app": { "calls": "api", "timeout": "30s", "operations": script("read", reads), "guards": [] } },
        "faults": [{ "rolling_restart": { "where": ["api-0"], "at": "2s", "down": "1s", "drain": {} } }],
    })
}

/// Two jobs, from 1 s and 2 s on. Each appends an element and then takes 20 s more.
fn long_jobs() -> Json {
    let jobs =
        [1, 2].map(|it| json!({ "number": it, "at": format!("{it}s"), "append": { "key": 0, "element": it } }));
    json!({
        "version": 1, "title": "Long jobs", "duration": "4s",
        "services": {
            "db": { "single": {} },
            "jobs": { "queue": { "visibility_timeout": "40s" } },
            "api": { "handler": { "replicas": 2, "from": { "queue": "jobs" }, "steps": [{ "call": "db" }, { "wait": "20s" }] } },
        },
        "clients": { "app": { "calls": "jobs", "operations": { "script": jobs } } },
        "hypothesis": { "always": ["doubled"] },
    })
}

/// The second worker starts its job at 15 s and is removed at 25 s, when it needs 10 s more.
fn scaled_jobs(grace: Option<&str>) -> Json {
    let mut scale =
        json!({ "target": { "messages": 1 }, "every": "5s", "ready_after": "10s", "stabilize_down": "0s" });
    if let Some(grace) = grace {
        scale["drain"] = json!({ "grace": grace });
    }

    let mut file = long_jobs();
    file["services"]["api"]["scale"] = scale;
    file["duration"] = json!("80s");
    file
}

#[test]
fn the_liveness_probe_spares_a_replica_only_while_it_drains() {
    let health = json!({ "liveness": { "period": "2s", "through_entry": true } });
    let mut file =
        lone_replica(json!({ "max_concurrent": 1, "health": health, "steps": [{ "wait": "10s" }] }), &[1_900]);

    let run = run_file(&file, 1);
    assert_eq!((unanswered(&run), figure(&run, "restarts", &of_service("api"))), (0, Some(Quantity::Count(0))));

    file["faults"][0]["rolling_restart"] = json!({ "where": ["api-0"], "at": "1ms", "drain": { "delay": "0s" } });
    let run = run_file(&file, 1);
    assert_eq!((unanswered(&run), figure(&run, "restarts", &of_service("api"))), (1, Some(Quantity::Count(1))));
}

#[test]
fn callers_use_the_last_replica_while_it_serves() {
    // The replica closes at 7 s, stops at 7.1 s and starts at 8.1 s. Callers know that a second later.
    let file = lone_replica(json!({ "steps": [] }), &[3_500, 6_900, 7_050, 9_000, 9_200]);
    assert_eq!(answered(&run_file(&file, 1)), [true, true, false, false, true]);
}

#[test]
fn callers_avoid_a_draining_replica_that_fails_its_readiness_probe() {
    let health = json!({ "readiness": { "period": "100ms", "steps": [{ "call": "db" }] } });
    let mut file = lone_replica(json!({ "health": health, "steps": [] }), &[3_500, 6_000]);
    file["services"]["db"] = json!({ "single": {} });
    file["faults"].as_array_mut().unwrap().push(json!({ "crash": { "where": ["db-0"], "at": "4s" } }));
    assert_eq!(answered(&run_file(&file, 1)), [true, false]);
}

#[test]
fn a_delay_that_uses_up_the_grace_leaves_no_time_to_finish() {
    for (grace, is_answered) in [("5s", false), ("7s", true)] {
        let mut file = lone_replica(json!({ "steps": [{ "wait": "500ms" }] }), &[6_900]);
        file["faults"][0]["rolling_restart"]["drain"]["grace"] = json!(grace);
        assert_eq!(answered(&run_file(&file, 1)), [is_answered]);
    }
}

#[test]
fn a_rollout_finishes_the_drain_that_outlasts_the_load() {
    for heal in ["everything", "nothing"] {
        for (grace, verdict) in [("10s", Verdict::Refuted(Class::Safety)), ("30s", Verdict::Holds)] {
            let mut file = long_jobs();
            file["heal"] = json!(heal);
            file["faults"] =
                json!([{ "rolling_restart": { "where": ["api-0"], "at": "3s", "drain": { "grace": grace } } }]);

            let run = run_file(&file, 1);
            assert_eq!(run.verdict, verdict, "{file}");
            assert_eq!(run_file(&run.resolved, 1).digest().value(), run.digest().value());
        }
    }
}

#[test]
fn liveness_is_probed_only_after_the_drain() {
    // The client gives up at once, but its request keeps the closed replica busy until the kill at 32 s.
    let steps = json!([{ "if": { "switch": "fast", "then": [], "else": [{ "wait": "1m" }] } }]);
    let mut file = lone_replica(json!({ "deadlines": "ignore", "steps": steps }), &[1_000]);
    file["clients"]["app"]["timeout"] = json!("100ms");
    file["faults"]
        .as_array_mut()
        .unwrap()
        .push(json!({ "switch": { "name": "fast", "on": false, "where": ["api-0"], "at": "0s", "for": "2s" } }));
    file["hypothesis"] = json!({ "always": [{ "liveness": { "within": "5s" } }] });

    let run = run_file(&file, 1);
    assert_eq!((run.verdict, run.faults[0].end.unwrap().as_nanos()), (Verdict::Holds, 32_000_000_000));
}

#[test]
fn scaling_in_kills_only_the_job_that_outlasts_a_grace() {
    // With the shorter duration, the kill falls into the epilogue.
    for duration in ["80s", "26s"] {
        for (grace, verdict) in
            [(None, Verdict::Holds), (Some("11s"), Verdict::Holds), (Some("9s"), Verdict::Refuted(Class::Safety))]
        {
            let mut file = scaled_jobs(grace);
            file["duration"] = json!(duration);

            let run = run_file(&file, 1);
            assert_eq!(run.verdict, verdict, "{file}");
            assert_eq!(run.resolved["services"]["api"]["scale"].get("drain").is_some(), grace.is_some());
        }
    }
}

#[test]
fn scaling_in_kills_a_long_job_by_default() {
    // Each job takes a minute. The first ends at 61 s, so the second worker is removed at 65 s, and killed 31 s later.
    // Its job starts 5 s after `ready_after`, and ends at 95 s or at 97 s.
    let run_with = |ready_after: &str| {
        let mut file = scaled_jobs(None);
        file["services"]["jobs"]["queue"]["visibility_timeout"] = json!("2m");
        file["services"]["api"]["handler"]["steps"][1] = json!({ "wait": "1m" });
        file["services"]["api"]["scale"]["ready_after"] = json!(ready_after);
        run_file(&file, 1)
    };
    assert_eq!(run_with("30s").verdict, Verdict::Holds);

    let killed = run_with("32s");
    assert_eq!(killed.verdict, Verdict::Refuted(Class::Safety));
    assert_says(
        &check(&killed, "doubled").explanation,
        &["The autoscaler was scaling in, and its `drain.grace` of 30s"],
    );
}

#[test]
fn the_report_names_the_grace_of_the_autoscaler() {
    let run = run_file(&scaled_jobs(Some("9s")), 1);
    let explanation = &check(&run, "doubled").explanation;
    assert_says(explanation, &["The autoscaler was scaling in, and its `drain.grace` of 9s had run out."]);

    assert_says(&try_read(&scaled_jobs(Some("1s"))).err().unwrap(), &["a grace of 1s cannot include a delay of 5s"]);
}

#[test]
fn new_load_does_not_take_a_termination_back() {
    // A third job makes the autoscaler want the second worker again at 30 s. It is killed at 34 s, and starts anew at 40 s.
    let mut file = scaled_jobs(Some("9s"));
    let job = json!({ "number": 3, "at": "26s", "append": { "key": 0, "element": 3 } });
    file["clients"]["app"]["operations"]["script"].as_array_mut().unwrap().push(job);

    let run = crate::support::run_file_traced(&file, 1);
    let ready = run.records.gauges.iter().find(|gauge| gauge.name == "ready_replicas").unwrap();
    let starts = ready.steps.iter().filter(|&&(_, count)| count == 2).map(|(at, _)| at.as_nanos() / 1_000_000_000);
    assert_eq!((run.verdict, starts.collect::<Vec<_>>()), (Verdict::Refuted(Class::Safety), vec![15, 40]));
}

#[test]
fn requests_that_the_autoscaler_kills_name_its_grace() {
    let scale = json!({
        "target": { "requests": 25 }, "every": "1s", "ready_after": "1s", "stabilize_down": "2s", "drain": { "delay": "1s", "grace": "1s" },
    });
    let file = json!({
        "version": 1, "title": "Requests of 2 s and a grace of 1 s", "duration": "14s",
        "services": { "api": { "handler": { "replicas": 4, "steps": [{ "wait": "2s" }] }, "scale": scale } },
        "clients": { "app": { "calls": "api", "arrivals": { "constant": "10/s" }, "operations": { "read": 1 }, "guards": [], "timeout": "5s" } },
        "faults": [{ "surge": { "where": ["app"], "at": "1s", "for": "5s", "factor": 6 } }],
        "hypothesis": { "always": [{ "availability": { "at_least": "99%" } }] },
    });
    assert_says(&run_file(&file, 1).checks[0].explanation, &["The autoscaler was scaling in"]);
}
