//! Replicas that return with an empty disk, and the law that a write which no client can read is not kept.

use partita::check::Verdict;
use partita::host::{Request, Value};
use partita::load::{Operation, Outcome};
use partita_kernel::{Draw, SplitMix64};
use serde_json::{Value as Json, json};

use super::generator::STORES;
use super::generator::surroundings::Surroundings;
use super::{add_fault, duration_millis, expecting, for_all_from, members, run};

/// In some generated scenarios, wipes the disk of one replica of a store or queue, or lets every crash wipe the disks of one.
pub fn add_to(file: &mut Json, case: u64) {
    let mut draws = SplitMix64::new(case ^ 0x7769_7065);

    // The law of locks expects the store `sets` to lose nothing.
    let has_disk = |service: &Json| STORES.iter().chain(&["queue", "topic"]).any(|kind| service.get(kind).is_some());
    let services: Vec<_> = members(&mut file["services"])
        .filter(|(name, it)| has_disk(it) && *name != "sets")
        .map(|(name, _)| name.clone())
        .collect();

    if draws.below(5) == 0 && file.get("faults").is_some() {
        let node = format!("{}-0", draws.pick(&services).expect("a store"));
        let at = format!("{}ms", draws.in_range(1_000..=duration_millis(file) - 200));
        add_fault(file, "crash", json!({ "where": [node], "at": at, "for": "100ms", "disk_keeps": "wiped" }));
    }

    if draws.below(5) == 0 {
        let service = draws.pick(&services).expect("a store");
        file["services"][service]["host"]["disk"]["persistent"] = json!(draws.below(4) == 0);
    }
}

/// Whether every crash wipes the disks of some service. Such a design is not sound.
pub fn has_volatile_disks(file: &Json) -> bool {
    let mut services = file["services"].as_object().expect("services").values();
    services.any(|service| service["host"]["disk"]["persistent"] == false)
}

/// Returns a store whose clients make final reads after one or two of its three replicas have lost their disks.
fn wiped_replicas(case: u64) -> Json {
    let mut system = Surroundings::new(case);
    let kind = system.pick(&["raft", "raft", "primary_replica", "quorum"]);
    let has_failover = kind == "primary_replica" && system.percent(60);
    let store = system.store("db", &[kind]);
    if has_failover {
        store["failover"] = json!({ "after": "300ms" });
    }
    system.open_client("db", json!({ "insert": 1 }));

    let mut nodes = ["db-0", "db-1", "db-2"];
    nodes.rotate_left(system.between(0, 2) as usize);
    let wiped = &nodes[system.pick(&[1, 1, 2])..];
    let at = format!("{}ms", system.between(1_500, 3_500));
    add_fault(&mut system.file, "crash", json!({ "where": wiped, "at": at, "for": "100ms", "disk_keeps": "wiped" }));
    if system.percent(75) {
        let groups = json!([[nodes[0]], [nodes[1], nodes[2], "users"]]);
        add_fault(&mut system.file, "partition", json!({ "groups": groups, "at": at }));
    }

    system.file["heal"] = json!(system.pick(&["everything", "everything", "nothing"]));
    system.file["final_reads"] = json!(true);
    system.file
}

fn contains(value: &Value, element: i64) -> bool {
    match value {
        Value::List(elements) => elements.contains(&element),
        Value::Siblings(siblings) => siblings.iter().any(|sibling| contains(sibling, element)),
        _ => false,
    }
}

/// Whether a write was acknowledged, and its set was read at the end and never had its element.
fn is_unreadable(write: &Operation, final_reads: &[Operation]) -> bool {
    let (&Request::Insert { key, element }, Outcome::Ok(_)) = (&write.request, &write.outcome) else { return false };
    let of_set = final_reads.iter().filter(|read| read.request.key() == Some(key));
    let answers: Vec<_> =
        of_set.filter_map(|read| if let Outcome::Ok(value) = &read.outcome { Some(value) } else { None }).collect();
    !answers.is_empty() && !answers.iter().any(|value| contains(value, element))
}

#[test]
fn a_write_that_no_final_read_returns_is_not_kept() {
    for_all_from(wiped_replicas, |file| {
        let plain = run(file);
        let operations = &plain.history().operations;
        let (load, final_reads) = operations.split_at(operations.len() - plain.final_reads);
        let unreadable = load.iter().filter(|write| is_unreadable(write, final_reads)).count();
        if unreadable == 0 {
            return false;
        }

        let file = expecting(file, json!([{ "lost_writes": { "at_most": unreadable - 1 } }]));
        assert_ne!(run(&file).checks[0].verdict, Verdict::Holds, "{unreadable} writes are unreadable");
        true
    });
}
