//! A write is kept if clients can read it. A copy on a replica that nobody reads does not count.

use partita::check::Verdict;
use partita::kernel::{Span, Time};
use serde_json::json;

use super::endings::{UNSAFE, run};

#[test]
fn a_stale_follower_acquits_no_loss() {
    let file = json!({
        "version": 1, "title": "Two Raft replicas lose their disks and start a new log", "duration": "10s",
        "services": { "db": { "raft": {} } },
        "clients": { "app": {
            "calls": "db", "arrivals": { "constant": "10/s" }, "operations": { "append": 1, "read": 1 },
            "keys": { "uniform": { "count": 4 } },
        } },
        "faults": [
            { "partition": { "groups": [["db-0"], ["db-1", "db-2", "app"]], "at": "5s", "for": "3s" } },
            { "restart": { "where": ["db-1", "db-2"], "at": "5s", "after": "100ms", "disk_keeps": "wiped" } },
        ],
        "hypothesis": { "always": ["lost_writes"] },
    });
    let run = run(&file);
    let appends = run.history().operations.iter().filter(|it| !it.request.is_read() && it.outcome.is_answered());
    let before_wipe = appends.filter(|append| append.completed < Time::ZERO + Span::from_secs(5)).count();
    assert_eq!((run.verdict, &run.checks[0].observed), (UNSAFE, &format!("{before_wipe} lost writes")));
}

#[test]
fn a_deposed_leader_proves_no_loss() {
    let file = json!({
        "version": 1, "title": "The only live leader is an old one", "duration": "10s", "heal": "nothing",
        "services": {
            "db": { "primary_replica": { "replicas": 3, "wait_for": { "replicas": 1 }, "failover": { "after": "1s" } } },
        },
        "clients": { "app": {
            "calls": "db", "arrivals": { "constant": "10/s" }, "operations": { "write": 1 },
            "keys": { "uniform": { "count": 1 } }, "attempt_timeout": "200ms",
        } },
        "faults": [
            { "partition": { "groups": [["db-0"], ["db-1", "db-2", "app"]], "at": "3s" } },
            { "crash": { "where": { "leader": { "of": "db" } }, "at": "9s" } },
        ],
        "hypothesis": { "always": ["lost_writes"] },
    });
    assert_eq!(run(&file).verdict.class(), None);
}

#[test]
fn the_final_reads_of_another_store_cast_no_doubt() {
    let file = json!({
        "version": 1, "title": "A switch to another store", "duration": "10s", "final_reads": true, "heal": "nothing",
        "services": {
            "a": { "single": {} },
            "b": { "single": {} },
            "h": { "handler": { "steps": [{ "if": { "switch": "old", "then": [{ "call": "a" }], "else": [{ "call": "b" }] } }] } },
        },
        "clients": { "app": {
            "calls": "h", "arrivals": { "constant": "2/s" }, "operations": { "append": 1 },
            "keys": { "uniform": { "count": 1 } },
        } },
        "faults": [{ "switch": { "name": "old", "where": ["h-0"], "at": "5s" } }],
        "hypothesis": { "always": ["lost_writes"] },
    });
    assert_eq!(run(&file).verdict, Verdict::Holds);
}

#[test]
fn final_reads_that_a_handler_sends_to_lagging_replicas_cast_no_doubt() {
    let file = json!({
        "version": 1, "title": "The replicas lag", "duration": "2s", "final_reads": true,
        "services": {
            "db": { "primary_replica": { "replicas": 3, "apply": "300ms" } },
            "api": { "handler": { "steps": [{ "call": "db", "reads": "replicas" }] } },
        },
        "clients": { "app": { "calls": "api", "arrivals": { "constant": "10/s" }, "operations": { "append": 1 } } },
        "hypothesis": { "always": ["lost_writes"] },
    });
    assert_eq!(run(&file).verdict, Verdict::Holds);
}
