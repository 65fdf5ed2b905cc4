//! The repair of a whole design when its evidence is incomplete.

use std::sync::atomic::{AtomicU64, Ordering};

use partita::scenario::Registry;
use partita_advice::remedies::design::{DesignRepair, OpenFinding, RepairProgress, RepairedDesign};
use partita_advice::weaknesses::{DEFAULT_EVENTS, WeaknessSearch};
use partita_explore::Pool;
use partita_report::labelled_repair_document;
use serde_json::{Value, json};

use crate::support;

/// Repairs a design whose round robin keeps calling a bad replica. The search is cancelled after `runs`, and each review has a
/// budget of `events`.
fn repair(runs: u64, events: u64) -> RepairedDesign {
    let file = json!({
        "version": 1, "title": "Two replicas", "duration": "10s",
        "services": { "api": { "handler": { "replicas": 2, "steps": [] } } },
        "clients": { "app": { "calls": "api", "arrivals": { "constant": "60/s" }, "operations": { "read": 1 }, "guards": [] } },
        "hypothesis": { "always": [{ "availability": { "at_least": "95%" } }] },
    });
    repair_file(&file, runs, events)
}

fn repair_file(file: &Value, runs: u64, events: u64) -> RepairedDesign {
    let document = &support::document(file);
    let scenario = &support::read(file);
    let registry = &Registry::standard();

    let spent = AtomicU64::new(0);
    let pool = &Pool::new(1, [scenario], || spent.load(Ordering::Relaxed) >= runs);
    let watch = &|progress: RepairProgress<'_>| spent.store(progress.spent.runs, Ordering::Relaxed);

    let search = WeaknessSearch::new(document, registry, scenario, 1, events);
    DesignRepair { document, registry, scenario, seed: 1, pool, watch, avoided: &[] }.of_all(&search, &[], events)
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_cancelled_test_is_no_reason_against_a_harmless_repair() {
    let whole = repair(u64::MAX, DEFAULT_EVENTS);
    assert_eq!((whole.repairs.len(), whole.decisions.len(), whole.exit_code()), (1, 0, 0));

    for runs in (whole.before.runs..).take(12) {
        assert!(repair(runs, DEFAULT_EVENTS).decisions.is_empty(), "after {runs} runs");
    }
    assert_eq!(repair(whole.spent.runs - 1, DEFAULT_EVENTS).edits, whole.edits);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn an_inconclusive_second_review_confirms_no_pass() {
    let passed = repair(u64::MAX, DEFAULT_EVENTS);
    let without_experiments = repair(u64::MAX, 1).before;
    assert_eq!((passed.exit_code(), without_experiments.exit_code()), (0, 3));
    assert_eq!(RepairedDesign { second: Some(without_experiments), ..passed }.exit_code(), 3);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn stale_reads_behind_a_queue_are_blamed_on_the_queue() {
    let mut result = repair_file(&support::json_of("tests/explore/repairs/queue.json"), u64::MAX, DEFAULT_EVENTS);

    let document = labelled_repair_document(&result, "a");
    assert!(document["decisions"].to_string().contains(r#"The stale reads come from \"inbox\""#), "{document:#}");
    assert!(!document["remarks"].to_string().contains("Choose a store"), "{}", document["remarks"]);

    // If all findings stay open, the playground names those that it lists, and no merged one.
    let findings: Vec<_> = result.after.open_findings().map(|it| (it.id.clone(), it.merged_into.is_none())).collect();
    assert!(findings.iter().any(|(_, is_listed)| !is_listed));
    result.open = findings.iter().map(|it| OpenFinding { id: it.0.clone(), obvious: vec![], tried: 0 }).collect();
    let remarks = labelled_repair_document(&result, "a")["remarks"].to_string();
    for (id, is_listed) in findings {
        assert_eq!(remarks.contains(&format!("`{id}`")), is_listed, "{id} in {remarks}");
    }
}
