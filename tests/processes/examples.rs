//! The files of `examples/processes` and their variants give the results that the manual states.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::support::{Workspace, assert_has};

fn unwrapped(report: &str) -> String {
    Vec::from_iter(report.split_whitespace()).join(" ")
}

#[test]
fn sentinel_loses_exactly_the_acknowledged_writes_that_no_final_read_returns() {
    let workspace = Workspace::new();
    let [report, _] = workspace.run("run sentinel.json --out out --report run.html", 1);

    let history = workspace.read("out/history.jsonl");
    let operations: Vec<Value> = history.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    let answered =
        |name: &'static str| operations.iter().filter(move |it| it["operation"] == name && it["outcome"] == "ok");
    let last_read = answered("read").next_back().unwrap()["found"].as_array().unwrap();
    let kept: BTreeSet<_> = last_read.iter().map(Value::as_i64).collect();
    let lost: Vec<_> = answered("append").filter(|append| !kept.contains(&append["element"].as_i64())).collect();

    // The partition begins at 2 s, and the sentinels demote the old primary at most ten seconds after its end.
    assert!(lost.iter().all(|append| append["completed_ns"].as_u64() > Some(1_990_000_000)), "{lost:?}");
    assert!(lost.len() > 10, "{lost:?}");
    assert_has(&report, &[&format!("{} lost writes", lost.len()), "--programs programs"]);
    assert_has(&workspace.read("out/logs/redis-1.log"), &["+switch-master main 10.101.0.1 6379"]);

    // Only the old primary is cut off from a majority.
    let cause = "while it was cut off from redis-1 and redis-2 by the fault \"partition-1\"";
    let gap = format!("which lacks {} between", lost[0]["element"]);
    assert_has(&unwrapped(&report), &["redis-0 acknowledged the write at", cause, &gap, " logs: "]);
    assert_has(&workspace.read("run.html"), &["+promoted-slave", r"+switch-master main \u003c", "+convert-to-slave"]);
}

#[test]
fn sentinel_loses_nothing_without_the_partition() {
    let arguments = r#"run sentinel.json --set /faults=[] --set /duration="3s" --set /settle="1s""#;
    assert!(!Workspace::new().run(arguments, 0)[0].contains(" logs: "));
}

#[test]
fn a_second_holder_of_a_lock_is_explained_by_the_fault_between_the_grants() {
    let workspace = Workspace::new();
    let report = |options: &str| unwrapped(&workspace.run(&format!("run lock.json {options}"), 1)[0]);
    assert_has(&report(""), &["granted by redis-0", "at 2s, the wall clock of redis-0 jumped 40s ahead"]);

    // This jump comes before the first grant. The lock is lost with the disk.
    let step = r#"{"clock_step":{"where":["redis-0"],"by":"40s","at":"0s"}}"#;
    let wipe = r#"{"restart":{"where":["redis-0"],"at":"2s","after":"10ms","disk_keeps":"wiped"}}"#;
    let wiped = report(&format!("--set /faults=[{step},{wipe}]"));
    assert!(wiped.contains("redis-0 had been killed by") && !wiped.contains("the wall clock"), "{wiped}");
}

#[test]
fn etcd_is_linearizable() {
    Workspace::new().run("run etcd.json", 0);
}

#[test]
fn the_serializable_reads_of_etcd_are_stale() {
    let [report, _] =
        Workspace::new().run(r#"run etcd.json --set /services/etcd/process/settings/READS="serializable""#, 1);
    assert_has(&report, &["refuted  linearizable"]);
}

#[test]
fn the_shop_oversells_only_without_its_lock() {
    let workspace = Workspace::new();
    workspace.run("run shop.json", 0);

    let [report, _] = workspace.run(r#"run shop.json --set /services/app/process/settings/LOCK="no""#, 1);
    assert_has(&report, &["the check \"not-oversold\" printed"]);
}
