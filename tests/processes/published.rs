//! The published failures of `docs/findings.md`, and the tutorial on CAP. The tests name no seed, count or message of a server, so that
//! they survive its patch releases.

use std::process::Command;

use serde_json::Value;

use crate::support::{Workspace, assert_has};

/// The written faults and a default hunt both refute this check, and the twin holds for eight seeds of the same hunt.
#[track_caller]
fn assert_reproduces(file: &str, check: &str, twin: &str) {
    let workspace = Workspace::new();
    assert_has(&workspace.run(&format!("run {file}"), 1)[0], &[&format!("refuted  {check}")]);

    let [report, _] = workspace.run(&format!("hunt {file} --set /faults=[] --format json"), 1);
    assert_eq!(serde_json::from_str::<Value>(&report).unwrap()["failure"]["check"], check);

    workspace.run(&format!("hunt {file} --set /faults=[] --set {twin} --seeds 0..8"), 0);
}

#[test]
fn a_wrong_clock_gives_a_lock_in_redis_two_holders() {
    assert_reproduces("lock.json", "mutual_exclusion", "/services/redis/process/wrong_clocks=false");
}

#[test]
#[ignore = "the full tier: it takes six processor minutes"]
fn postgresql_loses_commits_at_a_promotion_unless_it_waits_for_the_standby() {
    assert_reproduces("promotion.json", "lost_writes", r#"/services/db/process/settings/REPLICATION="sync""#);
}

#[test]
#[ignore = "the full tier: it needs NATS"]
fn jetstream_loses_acknowledged_messages_with_the_power() {
    assert_reproduces("jetstream.json", "lost_writes", r#"/services/nats/process/crashes="none""#);
    Workspace::new().run(r#"run jetstream.json --set /faults/0/crash/disk_keeps="everything""#, 0);
}

#[test]
#[ignore = "the full tier: it needs MariaDB"]
fn repeatable_read_of_mariadb_is_snapshot_isolation_only_with_its_setting() {
    // InnoDB shows a commit before its log is on the disk, so with either setting a crash can take back what a reader has seen.
    let twin = r#"/services/db/process/settings/SNAPSHOT_ISOLATION="ON" --set /services/db/process/crashes="none""#;
    assert_reproduces("isolation.json", "isolation", twin);
}

#[test]
#[ignore = "the full tier: it downloads arq"]
fn arq_takes_a_broken_connection_for_an_existing_job() {
    let workspace = Workspace::new();
    let install = ["-m", "pip", "install", "--quiet", "--no-deps", "arq==0.28.0", "--target"];
    assert!(
        Command::new("python3")
            .args(install)
            .arg(workspace.path("programs/arq/packages"))
            .status()
            .unwrap()
            .success()
    );

    assert_has(&workspace.run("run arq.json", 1)[0], &["refuted  lost_writes"]);
    workspace.run(r#"run arq.json --set /services/app/process/settings/TRUSTS_NONE="no""#, 0);
}

#[test]
#[ignore = "the full tier: it takes a processor minute"]
fn etcd_refuses_the_minority_and_redis_loses_its_writes() {
    let workspace = Workspace::new();
    let [report, _] =
        workspace.run(r#"compare cap.json --set-b /services/db/process/program="redis" --report cap.html"#, 1);
    assert_has(&report, &["A  REFUTED (availability)", "B  REFUTED (safety)"]);
    assert_has(&workspace.read("cap.html"), &["minority"]);
}

#[test]
#[ignore = "the full tier: it needs four more systems"]
fn crashes_and_full_disks_harm_the_stores_of_the_findings() {
    let workspace = Workspace::new();
    for (file, check) in [
        ("bdb-commit", "lost_writes"),
        ("bdb-close", "liveness"),
        ("beanstalkd-rotation", "lost_writes"),
        ("beanstalkd-compaction", "lost_writes"),
        ("beanstalkd-clock", "lost_writes"),
        ("mosquitto-full-disk", "lost_writes"),
        ("leveldb-current", "linearizable"),
    ] {
        assert_has(&workspace.run(&format!("run {file}.json"), 1)[0], &[&format!("refuted  {check}")]);
        workspace.run(&format!("run {file}.json --set /faults=[]"), 0);
    }
}
