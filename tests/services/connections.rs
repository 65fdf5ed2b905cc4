//! Limits of connections, and the pools of calls.

use partita::kernel::Time;
use partita::load::Outcome;
use partita::scenario::Run;
use serde_json::{Value as Json, json};

use super::{check, count, milliseconds, of_service, run, script, share, traced, unanswered};
use crate::support::{assert_says, run_file};

/// Replicas of an api with a pool each, and a database with this limit whose reads take 10 ms.
fn pooled(replicas: u32, pool: u32, limit: u32) -> Json {
    json!({
        "db": { "single": {}, "host": { "cores": 100, "work": { "read": "10ms" }, "max_connections": limit } },
        "api": { "handler": { "replicas": replicas, "steps": [{ "call": "db", "pool": pool }] } },
    })
}

/// The parts of a scenario with reads at these milliseconds, which go to the replicas in turn.
fn reads(at: &[u64], faults: Json) -> Json {
    json!({
        "duration": "1s", "clients": { "operations": script("read", at), "guards": [] }, "faults": faults,
        "hypothesis": { "always": [{ "availability": { "at_least": "100%" } }] },
    })
}

/// Runs two writes at 100 ms that take a second each, and whose calls time out after 50 ms.
fn two_slow_writes(mut services: Json) -> Run {
    services["db"]["host"]["work"] = json!({ "write": "1s" });
    services["api"]["handler"]["steps"][0]["guards"] = json!([{ "timeout": "50ms" }]);
    let mut parts = reads(&[], json!([]));
    parts["clients"]["operations"] = script("write", &[100, 100]);
    run(&services, &parts)
}

/// The values of the gauge of connections in a [`traced`] run.
fn connections(run: &Run) -> Vec<u64> {
    let gauge = run.records.gauges.iter().find(|gauge| gauge.name == "connections").expect("a gauge");
    let mut values: Vec<_> = gauge.steps.iter().map(|&(_, value): &(Time, u64)| value).collect();
    values.dedup();
    values
}

/// Erlang's loss formula: with 3 places and 2 Erlangs, (8/6) / (1 + 2 + 2 + 8/6) of the requests are refused.
#[test]
fn a_limit_of_connections_refuses_as_erlang_b_says() {
    let host = json!({ "cores": 3, "work": { "read": "4ms" }, "max_connections": 3 });
    let run =
        run(&json!({ "api": { "single": {}, "host": host } }), &json!({ "duration": "10s", "warm_up": "100ms" }));
    let refused = unanswered(&run) as f64 / run.history().operations.len() as f64;
    assert!((refused - 4.0 / 19.0).abs() < 0.025, "{refused}");
    assert!(run.history().operations.iter().all(|it| matches!(it.outcome, Outcome::Ok(_) | Outcome::Fail(_))));
}

#[test]
fn a_call_waits_for_a_connection_of_its_pool() {
    let mut parts = reads(&[100; 5], json!([]));
    parts["hypothesis"] = json!({ "always": [{ "latency": { "quantile": 1, "at_most": "30ms" } }] });
    let run = run(&pooled(1, 2, 100), &parts);
    assert_eq!(run.history().operations.iter().map(milliseconds).collect::<Vec<_>>(), [12.0, 12.0, 24.0, 24.0, 36.0]);
    assert_eq!((count(&run, "most_connections", "db"), count(&run, "refused_connections", "db")), (2, 0));
    // 48 ms of the 118 ms that the requests took.
    assert!((share(&run, "share_in_connection_pool", &of_service("api")) - 48.0 / 118.0).abs() < 1e-6);
    assert_says(&check(&run, "latency").explanation, &["38ms: 63% waiting for the connection pool of api-0"]);
}

#[test]
fn a_write_that_times_out_in_the_pool_was_not_done() {
    let run = two_slow_writes(pooled(1, 1, 100));
    assert_says(&check(&run, "availability").explanation, &["spent waiting for the connection pool of api-0"]);
    let outcomes: Vec<_> = run.history().operations.iter().map(|it| &it.outcome).collect();
    assert!(matches!(outcomes[..], [Outcome::Info(_), Outcome::Fail(_)]), "{outcomes:?}");
}

#[test]
fn idle_connections_count_against_the_limit() {
    let run = run(&pooled(3, 5, 10), &reads(&[100, 200, 300, 400, 500, 600], json!([])));
    assert_eq!(
        (unanswered(&run), count(&run, "refused_connections", "db"), count(&run, "most_connections", "db")),
        (2, 2, 10)
    );
    let expected = "Both unanswered requests were refused by db-0, which was out of connections (`max_connections`). At the last of \
                    these refusals, the pools of 2 replicas held 10 of the 10 connections of db-0, 10 of them idle.";
    let found = &check(&run, "availability").explanation;
    assert!(found.starts_with(expected), "{found}");
}

#[test]
fn a_crash_at_either_end_closes_the_connections() {
    let crash = |node: &str| json!([{ "crash": { "where": [node], "at": "250ms", "for": "10ms" } }]);
    // The second pool opens what is left, and fills up once there is room.
    let of_caller = traced(&pooled(2, 5, 8), &reads(&[100, 200, 300, 400], crash("api-0")));
    assert_eq!(connections(&of_caller), [5, 8, 3, 8]);
    let of_callee = traced(&pooled(2, 5, 8), &reads(&[100, 200, 300, 400], crash("db-0")));
    assert_eq!(connections(&of_callee), [5, 8, 0, 5, 8]);
    assert_eq!(unanswered(&of_caller) + unanswered(&of_callee), 0);
}

#[test]
fn a_replica_that_is_scaled_in_releases_its_pool() {
    let mut services = pooled(2, 5, 100);
    services["api"]["handler"]["steps"] = json!([{ "work": "50ms" }, { "call": "db", "pool": 5 }]);
    services["api"]["scale"] =
        json!({ "target": { "busy": "30%" }, "every": "1s", "ready_after": "0s", "stabilize_down": "0s" });
    let parts = json!({
        "duration": "40s", "clients": { "arrivals": { "constant": "3/s" }, "guards": [] },
        "faults": [{ "surge": { "where": ["c"], "factor": 5, "at": "1s", "for": "4s" } }],
    });
    assert_eq!(connections(&traced(&services, &parts)), [5, 10, 5]);
}

#[test]
fn a_pool_moves_its_connections_to_the_replica_that_it_calls() {
    let mut services = pooled(1, 4, 100);
    services["db"] = json!({ "handler": { "replicas": 3, "steps": [] }, "host": { "max_connections": 100 } });
    let run = traced(&services, &reads(&[100, 200, 300, 400], json!([])));
    assert_eq!((connections(&run), unanswered(&run)), (vec![4], 0));
}

#[test]
fn a_full_leader_is_the_cause_although_its_followers_redirect() {
    let mut services = pooled(1, 5, 1);
    services["api"]["handler"]["steps"] = json!([{ "call": "db" }]);
    services["db"] =
        json!({ "raft": { "replicas": 3 }, "host": { "max_connections": 1, "work": { "read": "20ms" } } });
    let run = run(&services, &reads(&[700, 800, 801], json!([])));
    let found = &check(&run, "availability").explanation;
    assert!(found.starts_with("The one unanswered request was refused by db-"), "{found}");
}

#[test]
fn a_timeout_that_was_mostly_spent_in_the_pool_is_explained_by_the_pool() {
    // The second read waits 12 ms for the connection, and then has 3 ms left.
    let mut services = pooled(1, 1, 9);
    services["api"]["handler"]["steps"][0]["guards"] = json!([{ "timeout": "15ms" }]);
    let explanation = &run(&services, &reads(&[100, 100], json!([]))).checks[0].explanation;
    assert_says(explanation, &["longest part of its time was spent waiting", "pool"]);
}

#[test]
fn final_reads_are_not_among_the_refused_connections() {
    let file = json!({
        "version": 1, "title": "A full pool", "duration": "1s", "services": pooled(1, 2, 2), "final_reads": true,
        "clients": { "c": { "calls": "api", "arrivals": { "constant": "20/s" }, "endpoints": { "put": { "write": 1 } } } },
    });
    let run = run_file(&file, 1);
    assert!(run.final_reads > 0);
    assert_eq!(count(&run, "refused_connections", "db"), 0);
}

#[test]
fn a_pool_that_could_not_open_all_connections_waits_for_those_that_it_has() {
    // Five reads take 12 ms each on two connections, whether the pool wants two or ten.
    let run = run(&pooled(1, 10, 2), &reads(&[100; 5], json!([])));
    assert_eq!(run.history().operations.iter().map(milliseconds).collect::<Vec<_>>(), [12.0, 12.0, 24.0, 24.0, 36.0]);
    assert_eq!(
        (unanswered(&run), count(&run, "most_connections", "db"), count(&run, "refused_connections", "db")),
        (0, 2, 3)
    );
    // Three waits of 12, 12 and 24 ms, less 2 ms for each refusal, of the 118 ms that the requests took.
    assert!((share(&run, "share_in_connection_pool", &of_service("api")) - 42.0 / 118.0).abs() < 1e-6);
}

#[test]
fn a_write_that_waits_in_vain_in_a_short_pool_was_not_done() {
    // The first write holds the only connection until its timeout, which is that of the second one too.
    let run = two_slow_writes(pooled(1, 10, 1));
    let outcomes: Vec<_> = run.history().operations.iter().map(|it| (&it.outcome, milliseconds(it))).collect();
    assert!(matches!(outcomes[..], [(Outcome::Info(_), 50.0), (Outcome::Fail(_), 50.0)]), "{outcomes:?}");
}
