//! Real databases keep their commits in a loss of power, and lose some if they are told not to sync.

use serde_json::{Value, json};

use crate::support::{Workspace, is_full_tier};

const DISK_KEEPS: [&str; 5] = ["nothing", "some", "torn_prefix", "prefix", "everything"];

/// The losses come at twelve different delays after a write, so that some fall into its sync.
fn scenario(product: &str, sync: &str, losses: &[&str]) -> Value {
    let crash = |(number, disk_keeps): (u64, &&str)| {
        let at = format!("{}us", 2_500_000 * (number + 1) + 900 + 150 * (number % 12));
        json!({ "crash": { "where": ["db-0"], "at": at, "for": "100ms", "silent": true, "disk_keeps": disk_keeps } })
    };
    json!({
        "version": 1, "title": "A database loses power", "duration": format!("{}ms", 2_500 * losses.len() + 2_000), "settle": "3s",
        "network": { "latency": "1ms" },
        "services": { "db": { "process": { "program": "durable", "settings": { "PRODUCT": product, "SYNC": sync } } } },
        "clients": { "users": { "calls": "db", "arrivals": { "constant": "50/s" }, "operations": { "insert": 1 } } },
        "faults": Vec::from_iter((0..).zip(losses).map(crash)),
        "hypothesis": { "always": ["lost_writes"] }
    })
}

fn assert_needs_its_sync(product: &str) {
    let workspace = Workspace::new();
    let sweep = "sweep test.json --seeds 0..1 --recheck 0";
    let losses = DISK_KEEPS.repeat(if is_full_tier() { 10 } else { 1 });
    workspace.scenario(&scenario(product, "yes", &losses)).run(sweep, 0);
    workspace.scenario(&scenario(product, "no", &["nothing"])).run(sweep, 1);
}

#[test]
fn sqlite_with_a_log() {
    assert_needs_its_sync("sqlite");
}

#[test]
fn lmdb_with_and_without_a_writable_mapping() {
    assert_needs_its_sync("lmdb");
    assert_needs_its_sync("lmdb-mapped");
}

#[test]
fn redis_with_rewrites_of_its_log() {
    assert_needs_its_sync("redis");
}

#[test]
fn postgresql() {
    assert_needs_its_sync("postgres");
}

#[test]
fn etcd_with_snapshots() {
    assert_needs_its_sync("etcd");
}

#[test]
#[ignore = "the full tier: it needs MariaDB"]
fn mariadb() {
    assert_needs_its_sync("mariadb");
}
