//! A hunt aims its faults at system calls, overlaps them, and judges the recovery. It finds planted mistakes, and blames no twin.

use serde_json::{Value, json};

use crate::support::{Workspace, assert_has, is_full_tier, merged};

fn ledger(mistake: &str) -> Value {
    json!({
        "version": 1, "title": "A ledger", "duration": "2s", "network": { "latency": "1ms" },
        "services": { "db": { "process": { "program": "ledger", "settings": { "MISTAKE": mistake } } } },
        "clients": { "users": { "calls": "db", "arrivals": { "poisson": "10/s" }, "operations": { "insert": 1 } } },
        "hypothesis": { "always": ["lost_writes"] }
    })
}

fn behind_front(mistake: &str) -> Value {
    let front = json!({ "program": "front", "passes_on_to": "db", "settings": { "MISTAKE": mistake } });
    merged(
        ledger("none"),
        json!({ "services": { "app": { "process": front } }, "clients": { "users": { "calls": "app" } } }),
    )
}

fn with_failing_sync(scenario: Value) -> Value {
    merged(
        scenario,
        json!({ "faults": [{ "failed_sync": { "where": ["db-0"], "share": "50%", "at": "0s", "for": "1ns" } }] }),
    )
}

#[track_caller]
fn hunt(workspace: &Workspace, scenario: &Value, options: &str, code: i32) -> Value {
    let [report, _] = workspace.scenario(scenario).run(&format!("hunt test.json --format json {options}"), code);
    serde_json::from_str(&report).unwrap()
}

/// A default hunt refutes a mistake, with a story that has these parts. The kept file repeats that, but not without the mistake.
#[track_caller]
fn assert_finds(scenario: &Value, service: &str, parts: &[&str]) -> Value {
    let workspace = Workspace::new();
    let failure = hunt(&workspace, scenario, "--out bug.json", 1)["failure"].take();
    assert_has(failure["story"].as_str().unwrap(), parts);

    workspace.run("run bug.json", 1);
    let twin = workspace
        .command(&format!(r#"run bug.json --set /services/{service}/process/settings/MISTAKE="none""#))
        .output();

    // A twin that refuses the only write leaves nothing to check.
    assert!(matches!(twin.unwrap().status.code(), Some(0 | 3)));
    failure
}

#[test]
fn a_torn_tail_is_found_although_few_records_span_two_sectors() {
    let report = hunt(&Workspace::new(), &ledger("torn-tail"), "--no-shrink", 1);
    assert_eq!(report["failure"]["check"], "lost_writes");
}

#[test]
fn a_crash_during_the_recovery_is_found_shrunk_and_told_by_its_site() {
    let failure = assert_finds(
        &ledger("remove-first"),
        "db",
        &["the crash comes after the removal of log, before any sync of its folder"],
    );
    assert_eq!((&failure["shrunk"]["faults"], &failure["shrunk"]["operations"]), (&json!(2), &json!(1)));

    let faults = failure["scenario"]["faults"].as_array().unwrap();
    assert!(faults.iter().all(|fault| fault["crash"]["at"].is_string()), "{faults:#?}");
}

#[test]
fn a_snapshot_without_a_sync_is_found_behind_sixty_writes() {
    let failure = hunt(&Workspace::new(), &ledger("unsynced-snapshot"), "--no-shrink", 1)["failure"].take();
    assert_eq!(failure["check"], "lost_writes");
}

#[test]
fn a_full_disk_shows_an_ignored_short_write() {
    let report = hunt(&Workspace::new(), &ledger("short-write"), "--no-shrink", 1);
    assert_has(&report["failure"]["scenario"]["faults"].to_string(), &["disk_full"]);
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn syncs_fail_only_if_the_file_has_that_fault() {
    let workspace = Workspace::new();
    hunt(&workspace, &ledger("retried-sync"), "--seeds 5..6", 0);

    let report = hunt(&workspace, &with_failing_sync(ledger("retried-sync")), "--no-shrink", 1);
    assert_has(&report["failure"]["scenario"]["faults"].to_string(), &["failed_sync"]);
}

#[test]
fn a_front_that_buffers_in_memory_crashes_during_the_outage_of_its_store() {
    let failure = assert_finds(&behind_front("buffer"), "app", &["hits app-0"]);
    assert_eq!(failure["shrunk"]["faults"], 2);
}

#[test]
fn the_recovery_is_judged_without_requests_that_would_clear_a_stale_pool() {
    let client = r#"
import json, os, socket, sys
pool = []
def ping(connection):
    try:
        connection.sendall(b"PING\r\n")
        return connection.recv(99) == b"+PONG\r\n"
    except OSError:
        return False
for line in sys.stdin:
    if pool and os.environ["SETTING_TESTS_FIRST"] == "yes" and not ping(pool[0]):
        pool.clear()
    try:
        pool = pool or [socket.create_connection(("store", 6379), 0.2)]
    except OSError:
        pass
    pool = [connection for connection in pool if ping(connection)]
    answer = {"outcome": "ok", "found": None} if pool else {"outcome": "fail"}
    print(json.dumps({"id": json.loads(line)["id"], **answer}))"#;
    let workspace = Workspace::new();
    workspace.python_script("pool/client", client).shell_script("pool/run", "exec sleep infinity");

    let scenario = |tests_first: &str| {
        let app = json!({ "program": "pool", "needs": ["store"], "settings": { "TESTS_FIRST": tests_first } });
        json!({
            "version": 1, "title": "A pool", "duration": "2s", "network": { "latency": "1ms" },
            "services": { "store": { "process": { "program": "store" } }, "app": { "process": app } },
            "clients": { "users": { "calls": "app", "arrivals": { "poisson": "10/s" }, "operations": { "read": 1 } } },
            "hypothesis": { "after": { "within": "1s", "hold": [{ "availability": { "at_least": "99%" } }] } }
        })
    };
    let report = hunt(&workspace, &scenario("no"), "--no-shrink", 1);
    assert_eq!((&report["failure"]["check"], &report["set_aside"]), (&json!("availability"), &json!([])));

    let report = hunt(&workspace, &scenario("yes"), if is_full_tier() { "" } else { "--seeds 0..3" }, 0);
    assert_eq!((&report["inconclusive"], &report["judged"]), (&json!(0), &json!(["availability"])));
}

#[test]
fn the_sound_ledger_holds_although_most_of_its_sites_are_hit() {
    let seeds = if is_full_tier() { "0..32" } else { "2..6" };
    let report = hunt(&Workspace::new(), &with_failing_sync(ledger("none")), &format!("--seeds {seeds}"), 0);
    assert_eq!(report["inconclusive"], 0);

    let sites = report["crash_sites"].as_array().unwrap();
    let hit = Vec::from_iter(sites.iter().filter(|it| it["faults"] != 0).map(|it| it["site"].as_str().unwrap()));
    assert!(hit.len() * 10 >= sites.len() * 8, "{sites:#?}");
    for site in
        ["rename log.tmp after sync log.tmp", "answer after sync log", "sync log after write log across sectors"]
    {
        assert!(hit.contains(&site), "{site} in {sites:#?}");
    }
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn the_file_of_a_tour_repeats_its_run_event_by_event() {
    let workspace = Workspace::new();
    workspace.scenario(&merged(behind_front("none"), json!({ "swarm": "deep", "seed": 5 })));
    let digest = |arguments: &str| {
        let report: Value =
            serde_json::from_str(&workspace.run(&format!("run {arguments} --format json"), 0)[0]).unwrap();
        report["digest"].clone()
    };
    assert_eq!(digest("test.json --out out"), digest("out/scenario.json"));
    assert_has(&workspace.read("out/scenario.json"), &["disk_full", "partition", "at system calls"]);
}
