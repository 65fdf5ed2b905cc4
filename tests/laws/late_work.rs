//! Work that is still in progress when a run ends, and the law that a longer `settle` reveals no violation of safety.

use partita::check::{Class, Verdict};
use partita_kernel::{Draw, SplitMix64};
use serde_json::{Value as Json, json};

use super::generator::surroundings::{Layer, Surroundings};
use super::{add_fault, duration_millis, each_with, for_all, for_all_from, members, remove, run};
use crate::support::run_file;

/// Holds up requests shortly before the end of some generated scenarios.
pub fn add_to(file: &mut Json, case: u64) {
    let mut draws = SplitMix64::new(case ^ 0x6c61_7465);
    if draws.below(5) == 0 && file.get("faults").is_some() {
        add_late_fault(file, &mut draws);
    }
}

fn add_late_fault(file: &mut Json, draws: &mut SplitMix64) {
    let nodes: Vec<_> = members(&mut file["services"]).map(|(name, _)| format!("{name}-0")).collect();
    let node = draws.pick(&nodes).expect("a service");
    let delay = format!("{}ms", draws.log_uniform(1_000, 20_000));

    let (family, mut settings) = match draws.below(5) {
        0 => ("pause", json!({ "where": [node] })),
        1 => ("slow", json!({ "where": [node], "cpu": 300 })),
        2 => ("latency", json!({ "links": { "from": [node] }, "add": delay, "for": "100ms" })),
        _ => ("latency", json!({ "links": { "to": [node] }, "add": delay, "for": "100ms" })),
    };
    settings["at"] = json!(format!("{}ms", duration_millis(file) - draws.in_range(110..=900)));
    add_fault(file, family, settings);
}

/// Returns a system whose callers repeat writes, some of them after a long backoff, and whose run ends soon after its load.
fn repeating_system(case: u64) -> Json {
    let mut system = Surroundings::new(case);
    system.store("db", &["single", "single", "primary_replica", "raft"]);

    let mut call = json!({ "call": "db", "guards": [] });
    let write = system.pick(&["append", "append", "write"]);
    if system.percent(30) {
        call["as"] = json!(write);
    }
    if system.percent(50) {
        let backoff = json!({ "initial": system.pick(&["10ms", "4s"]), "max": "4s", "jitter": "none" });
        call["guards"] = json!([{ "retry": { "resend_writes": true, "backoff": backoff } }, { "timeout": "100ms" }]);
    }
    let steps = json!([{ "work": system.pick(&["1ms", "10ms"]) }, call]);
    system.service("api", "handler", json!({ "replicas": 2, "deadlines": "ignore", "steps": steps }));

    let front = system.front("api", &[Layer::Handler, Layer::Cache, Layer::Queue]);
    let client = system.open_client(&front, json!({ write: 1 }));
    client["guards"] = json!([{ "retry": { "resend_writes": true } }, { "timeout": "150ms" }]);
    client["arrivals"]["schedule"]["rates"][0]["at"] = json!("3s");

    system.file["settle"] = json!(system.pick(&["1ns", "10ms", "1s"]));
    let redelivery = system.pick(&["500ms", "20s"]);
    each_with(&mut system.file, "visibility_timeout", &mut |queue| queue["visibility_timeout"] = json!(redelivery));
    add_late_fault(&mut system.file, &mut SplitMix64::new(!case));
    system.file
}

/// Returns whether a check held after the file's own `settle`.
fn a_longer_settle_reveals_nothing(file: &Json) -> bool {
    let mut file = file.clone();
    remove(&mut file, &["heal", "final_reads"]);
    file["hypothesis"] = json!({ "always": ["lost_writes", "doubled"] });

    let early = run(&file);
    if early.checks.iter().all(|check| check.verdict != Verdict::Holds) {
        return false;
    }

    // A poison message would be retried for ten times that `settle`. A limit leaves such a run inconclusive, unless it shows a violation.
    file["settle"] = json!("70s");
    file["limits"] = json!({ "events": 100_000 + 30 * early.events });
    for (early, late) in early.checks.iter().zip(&run_file(&file, early.seed).checks) {
        assert!(
            early.verdict != Verdict::Holds || late.verdict != Verdict::Refuted(Class::Safety),
            "{}: {}",
            late.name,
            late.explanation
        );
    }
    true
}

#[test]
fn a_longer_settle_reveals_no_late_repeat() {
    for_all_from(repeating_system, a_longer_settle_reveals_nothing);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_longer_settle_reveals_no_violation_of_safety() {
    for_all(a_longer_settle_reveals_nothing);
}
