//! A replica that returns with an empty or outdated disk catches up, without a storm of messages.

use partita::check::{Class, Verdict};
use partita::scenario::Run;
use serde_json::{Value as Json, json};

use crate::support::{check, run_file};

fn scenario(store: &Json) -> Json {
    json!({
        "version": 1, "title": "A lost disk", "duration": "3s", "limits": { "events": 100_000 },
        "services": { "db": store },
        "clients": { "app": { "calls": "db", "arrivals": { "constant": "10/s" }, "operations": { "write": 1 } } },
        "hypothesis": { "always": ["lost_writes", "convergence", "invariants"] }
    })
}

/// Restarts db-0, which follows in Raft under this seed, with the given disk, and asserts that this at most doubles the events.
fn with_lost_disk(file: &Json, keeps: &Json) -> Run {
    let healthy = run_file(file, 1);

    let mut file = file.clone();
    file["faults"] = json!([{ "restart": { "where": ["db-0"], "at": "2s", "after": "10ms", "disk_keeps": keeps } }]);
    let run = run_file(&file, 1);
    assert!(run.events <= 2 * healthy.events, "{} events instead of {}: {file}", run.events, healthy.events);
    run
}

#[test]
fn a_wiped_follower_catches_up_from_the_log_or_a_snapshot() {
    for (snapshot_after, needs_snapshot) in [(1000, false), (4, true)] {
        let run =
            with_lost_disk(&scenario(&json!({ "raft": { "snapshot_after": snapshot_after } })), &json!("wiped"));
        assert_eq!(run.verdict, Verdict::Holds, "{:?}", run.checks);

        let has_installed = run.reached.contains(&("a follower went on from the leader's snapshot", 1));
        assert_eq!(has_installed, needs_snapshot);
    }
}

#[test]
fn a_wiped_replica_of_another_kind_causes_no_storm() {
    for kind in ["queue", "topic", "lock", "primary_replica", "quorum", "majority_register"] {
        let mut file = scenario(&json!({ kind: { "replicas": 3 } }));
        file["hypothesis"] = json!({});
        if kind == "lock" {
            file["clients"]["app"]["operations"] = json!({ "acquire": 1, "release": 1 });
        } else if kind == "queue" || kind == "topic" {
            let from = if kind == "topic" { json!({ "topic": "db", "group": "all" }) } else { json!("db") };
            file["services"]["worker"] =
                json!({ "handler": { "replicas": 1, "from": from, "steps": [{ "call": "sink" }] } });
            file["services"]["sink"] = json!({ "single": {} });
        }
        with_lost_disk(&file, &json!("wiped"));
    }
}

#[test]
fn heartbeats_alone_reveal_the_loss_of_one_entry() {
    let mut file = scenario(&json!({ "raft": {} }));
    let write = json!({ "number": 0, "at": "1500ms", "write": { "key": 0, "value": 7 } });
    file["clients"]["app"] = json!({ "calls": "db", "operations": { "script": [write] } });

    let run = with_lost_disk(&file, &json!({ "backup": "1s" }));
    assert_eq!(run.verdict, Verdict::Holds, "{:?}", run.checks);
}

#[test]
fn a_wiped_follower_catches_up_although_messages_overtake_each_other() {
    let mut file = scenario(&json!({ "raft": {} }));
    file["network"] = json!({ "latency": { "exponential": { "mean": "10ms" } } });

    let run = with_lost_disk(&file, &json!("wiped"));
    assert_eq!(run.verdict, Verdict::Holds, "{:?}", run.checks);
}

#[test]
fn the_loss_of_all_disks_is_noticed() {
    let mut file = scenario(&json!({ "raft": {} }));
    file["clients"]["app"]["operations"] = json!({ "append": 1 });
    let all = json!({ "all": { "of": "db" } });
    file["faults"] = json!([{ "restart": { "where": all, "at": "2s", "after": "10ms", "disk_keeps": "wiped" } }]);

    assert_eq!(check(&run_file(&file, 1), "lost_writes").verdict, Verdict::Refuted(Class::Safety));
}
