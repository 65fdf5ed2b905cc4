//! The life cycle of replicas, and the decisions of the autoscaler.

use partita::check::{Class, Quantity, Verdict};
use serde_json::{Value as Json, json};

use super::{asked, check, figure, of_service, run, share, traced, unanswered};

fn api(replicas: u32, step: Json, scale: Json) -> Json {
    json!({ "api": { "handler": { "replicas": replicas, "steps": [step] }, "scale": scale } })
}

fn constant(rate: u32) -> Json {
    json!({ "arrivals": { "constant": format!("{rate}/s") }, "guards": [] })
}

fn desired(run: &partita::scenario::Run) -> &str {
    run.notes.iter().find(|note| note.starts_with("Desired replicas")).expect("a note")
}

#[test]
fn callers_know_the_running_replicas_from_the_start() {
    let services = api(5, json!({ "wait": "200ms" }), json!({ "min": 3 }));
    let guarded = traced(&services, &json!({ "duration": "4s", "clients": constant(150) }));
    assert_eq!((asked(&guarded, "api", 0..4), unanswered(&guarded)), (vec![200, 200, 200, 0, 0], 0));
    // 30 sessions are in use, ten at each replica.
    let plain = traced(&services, &json!({ "duration": "4s", "clients": { "arrivals": { "constant": "150/s" } } }));
    assert_eq!((&asked(&plain, "api", 0..4)[3..], unanswered(&plain)), (&[0, 0][..], 0));
}

#[test]
fn probes_and_final_reads_ask_only_running_replicas() {
    let mut services = api(5, json!({ "call": "db" }), json!({ "min": 2 }));
    services["db"] = json!({ "single": {} });
    let clients = json!({ "arrivals": { "constant": "5/s" }, "operations": { "write": 1 }, "keys": { "sequential": { "count": 9 } } });
    let hypothesis = json!({ "always": [{ "liveness": { "within": "1s" } }] });
    let run = traced(
        &services,
        &json!({ "duration": "2s", "final_reads": true, "clients": clients, "hypothesis": hypothesis }),
    );
    // Nine keys through two replicas.
    assert_eq!((&asked(&run, "api", 0..99)[2..], run.final_reads), (&[0, 0, 0][..], 18));
}

#[test]
fn busy_counts_only_replicas_that_run() {
    let services = api(10, json!({ "work": "9ms" }), json!({ "target": { "requests": 50 } }));
    let busy = share(&run(&services, &json!({ "clients": constant(100) })), "busy", &of_service("api"));
    assert!((busy - 0.9).abs() < 0.001, "{busy}");
    // One of two replicas is down all the time.
    let services = json!({ "api": { "handler": { "replicas": 2, "steps": [{ "work": "9ms" }] } } });
    let faults = json!([{ "crash": { "where": ["api-1"], "at": "0s" } }]);
    let busy =
        share(&run(&services, &json!({ "clients": constant(50), "faults": faults })), "busy", &of_service("api"));
    assert!((busy - 0.45).abs() < 0.001, "{busy}");
}

#[test]
fn callers_learn_of_a_replica_only_when_it_is_ready() {
    // 28 requests are in flight, and 56 during the surge: 6 replicas, then 10 (four more at most), then 6.
    let scale =
        json!({ "min": 4, "target": { "requests": 5 }, "every": "5s", "stabilize_down": "0s", "ready_after": "30s" });
    let faults = json!([{ "surge": { "where": ["c"], "factor": 2, "at": "5s", "for": "5s" } }]);
    let run = traced(
        &api(12, json!({ "wait": "700ms" }), scale),
        &json!({ "duration": "45s", "clients": constant(40), "faults": faults }),
    );
    assert_eq!(asked(&run, "api", 20..35), [[150; 4], [0; 4], [0; 4]].concat());
    assert_eq!(asked(&run, "api", 39..45), [[40; 6], [0; 6]].concat());
}

#[test]
fn an_outage_does_not_shrink_a_service() {
    // 30 requests of 100 ms a second keep three cores busy: six replicas at 50%.
    let scale = json!({ "target": { "busy": "50%" }, "every": "2s", "ready_after": "1s", "stabilize_down": "0s" });
    let services = api(6, json!({ "work": "100ms" }), scale);
    for family in ["crash", "pause"] {
        let faults = json!([{ family: { "where": { "all": { "of": "api" } }, "at": "20s", "for": "9.5s" } }]);
        let run = run(&services, &json!({ "duration": "40s", "clients": constant(30), "faults": faults }));

        // It shrinks only when the load has ended.
        let sizes = desired(&run);
        assert!(sizes.ends_with(", 6 from 10s.") || sizes.contains(", 6 from 10s, 3 from 42s"), "{sizes}");
    }
}

#[test]
fn a_replica_that_is_down_is_removed_before_one_that_serves() {
    let scale = json!({ "target": { "requests": 10 }, "every": "5s", "ready_after": "0s", "stabilize_down": "0s" });
    // 40 requests are in flight during the surge, and 4 after it. Those and the replica that is down need two replicas, then one.
    let faults = json!([
        { "surge": { "where": ["c"], "factor": 10, "at": "0s", "for": "10s" } },
        { "crash": { "where": ["api-0"], "at": "10s" } }
    ]);
    let run = traced(
        &api(4, json!({ "wait": "400ms" }), scale),
        &json!({ "duration": "30s", "clients": constant(10), "faults": faults }),
    );
    assert_eq!(asked(&run, "api", 25..30), [0, 50, 0, 0]);
}

/// A queue `api` with workers that scale, and a client that writes once a second.
fn workers(queue: Json, from: Json, steps: Json, scale: Json) -> (Json, Json) {
    let services = json!({
        "db": { "single": {} }, "api": { "queue": queue },
        "w": { "handler": { "replicas": 8, "from": from, "steps": steps }, "scale": scale }
    });
    (
        services,
        json!({ "arrivals": { "constant": "1/s" }, "operations": { "write": 1 }, "keys": { "sequential": { "count": 9999 } }, "attempts": 5 }),
    )
}

#[test]
fn scaling_down_loses_only_the_jobs_that_outlast_the_grace() {
    // The default grace is 30 s.
    for (job, duration, grace, verdict) in [
        ("2s", "4m", None, Verdict::Holds),
        ("45s", "100s", None, Verdict::Refuted(Class::Safety)),
        ("45s", "100s", Some("1m"), Verdict::Holds),
    ] {
        let from = json!({ "queue": "api", "acknowledge": "before", "at_once": if job == "2s" { 1 } else { 20 } });
        let mut scale = json!({ "target": { "messages": 1 }, "stabilize_down": "0s", "ready_after": "5s" });
        if let Some(grace) = grace {
            scale["drain"] = json!({ "grace": grace });
        }

        let (services, clients) = workers(json!({}), from, json!([{ "wait": job }, { "call": "db" }]), scale);
        let hypothesis = json!({ "always": [{ "of": "api", "lost_writes": {} }] });
        let run = run(
            &services,
            &json!({ "duration": duration, "settle": "5m", "clients": clients, "hypothesis": hypothesis }),
        );
        assert_eq!(check(&run, "lost_writes").verdict, verdict, "{job}: {:?}", run.checks);
    }
}

#[test]
fn a_draining_worker_takes_no_message() {
    // The backlog of the surge asks for eight workers at 5 s, and for one at 10 s.
    let scale =
        json!({ "min": 4, "target": { "messages": 1 }, "every": "5s", "stabilize_down": "0s", "ready_after": "0s" });
    let (services, clients) = workers(json!({}), json!("api"), json!([{ "wait": "500ms" }, { "call": "db" }]), scale);
    let faults = json!([{ "surge": { "where": ["c"], "factor": 12, "at": "0s", "for": "5s" } }]);
    let run = traced(&services, &json!({ "duration": "40s", "clients": clients, "faults": faults }));
    assert_eq!(desired(&run), "Desired replicas of w: 4 at first, 8 from 5s, 4 from 10s.");
    let late = run
        .records
        .exchanges
        .iter()
        .filter(|call| run.name(call.callee) == "db-0" && call.made.as_nanos() > 11_000_000_000);
    assert_eq!(late.map(|call| run.name(call.caller)).max(), Some("w-3"));
}

#[test]
fn the_backlog_is_read_at_the_leader_of_a_queue() {
    let scale = json!({ "target": { "messages": 5 }, "stabilize_down": "0s", "ready_after": "0s" });
    let (services, clients) = workers(json!({ "replicas": 3 }), json!("api"), json!([{ "wait": "500ms" }]), scale);
    let healthy = traced(&services, &json!({ "duration": "2s", "clients": clients }));
    let leader = healthy.records.exchanges.last().map(|call| healthy.name(call.callee));
    let follower = if leader == Some("api-0") { "api-1" } else { "api-0" };
    for family in ["crash", "pause"] {
        // Some 90 messages are left at 15 s. Five workers take 150 in the next 15 s.
        let faults = json!([
            { "surge": { "where": ["c"], "factor": 11, "at": "5s", "for": "10s" } },
            { family: { "where": [follower], "at": "15s" } }
        ]);
        let run = run(&services, &json!({ "duration": "60s", "clients": clients, "faults": faults }));
        assert_eq!(figure(&run, "most_replicas", &of_service("w")), Some(Quantity::Count(5)), "{}", desired(&run));
        assert_eq!(desired(&run), "Desired replicas of w: 1 at first, 5 from 15s, 1 from 30s.");
    }
}

#[test]
fn workers_do_not_shrink_while_their_queue_is_down() {
    // One job of 900 ms a second needs two workers at 50%.
    let scale = json!({ "target": { "busy": "50%" }, "every": "5s", "stabilize_down": "0s", "ready_after": "0s" });
    let (services, clients) = workers(json!({}), json!("api"), json!([{ "work": "900ms" }]), scale);
    let faults = json!([{ "crash": { "where": ["api-0"], "at": "20s", "for": "14s" } }]);
    let run = run(&services, &json!({ "duration": "50s", "clients": clients, "faults": faults }));
    assert_eq!(desired(&run), "Desired replicas of w: 1 at first, 2 from 5s.");
}

#[test]
fn a_large_service_at_most_doubles_in_one_step() {
    // 35 requests are in flight, so each decision asks for more than a step allows.
    let scale = json!({ "min": 6, "target": { "requests": 1 }, "every": "2s", "ready_after": "0s" });
    let run = run(&api(30, json!({ "wait": "700ms" }), scale), &json!({ "duration": "7s", "clients": constant(50) }));
    assert!(desired(&run).ends_with("12 from 2s, 24 from 4s, 30 from 6s."), "{}", desired(&run));
}
