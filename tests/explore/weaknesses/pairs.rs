//! The bundled designs that have a repaired twin, without their faults. A finding names the weakness, and its scenario holds or does
//! clearly less harm with the twin's settings.

use partita::check::Verdict;
use partita::check::finding::Measure;
use partita::explore::weaknesses::{Level, Question};
use serde_json::{Value as Json, json};

use crate::support::reviews::review;
use crate::support::{bundled_file, bundled_names, by_tier, in_parallel, run_file};

const PAIRS: [(&str, &str, &str); 29] = [
    ("patterns/late-work", "late-work-mended", "recovery:reports.overload"),
    ("patterns/sent-twice", "sent-twice-applied-once", "data:prices.inconsistent"),
    ("patterns/retries-at-each-layer", "retries-at-one-layer", "recovery:stock.overload"),
    ("patterns/metastable", "metastable-budget", "recovery:api.overload"),
    ("patterns/hanging-dependency", "circuit-breaker", "isolation:advice.hang"),
    ("patterns/breaker-over-shards", "shards-without-breaker", "isolation:shards.replica"),
    ("patterns/no-bulkhead", "bulkhead", "isolation:ledger.hang"),
    ("patterns/sick-replica", "sick-replica-left-out", "redundancy:stock.bad_replica"),
    ("patterns/slow-replica", "better-of-two", "redundancy:stock.bad_replica"),
    ("patterns/quick-to-fail", "quick-to-fail-left-out", "isolation:stock.replica"),
    ("patterns/slower-than-usual", "adaptive-limit", "isolation:load.surge"),
    ("patterns/herd", "herd-let-in-slowly", "recovery:api.overload"),
    ("patterns/cold-cache", "cold-cache-with-limit", "recovery:store.overload"),
    ("patterns/write-behind", "write-through", "data:cache.lost"),
    ("patterns/mail-sent-twice", "mail-sent-once", "data:sender.doubled"),
    ("patterns/key-forgotten", "key-remembered", "data:inbox.doubled"),
    ("patterns/timeout-too-short", "timeout-that-fits", "isolation:stock.lag"),
    ("patterns/all-or-nothing", "page-without-advice", "redundancy:advice.single"),
    ("systems/deep-health-checks", "shallow-health-checks", "isolation:db.down"),
    ("outages/busy-workers", "busy-workers-socket-probe", "isolation:db.slow"),
    ("outages/connection-limit", "connection-limit-pooler", "redundancy:api.growth"),
    ("outages/dual-write", "dual-write-outbox", "data:events.inconsistent"),
    ("outages/health-checks", "health-checks-longer-timeout", "isolation:load.surge"),
    ("outages/lost-cache", "lost-cache-read-only-misses", "recovery:db.overload"),
    ("outages/metadata-retries", "metadata-retries-longer-timeout", "isolation:metadata.slow"),
    ("outages/rebalances", "rebalances-small-batches", "recovery:billing.backlog"),
    ("outages/two-primaries", "two-primaries-fenced", "data:mysql.lost"),
    ("outages/unfenced-lock", "unfenced-lock-tokens", "data:api.lost"),
    ("outages/unshipped-order", "unshipped-order-refund", "data:shipping.inconsistent"),
];

/// Returns a bundled design without its faults, and with the objectives of its healthy state for the whole run.
fn without_faults(name: &str) -> Json {
    let mut file = bundled_file(name);
    let list = |pointer| file["hypothesis"].pointer(pointer).and_then(Json::as_array).cloned().unwrap_or_default();
    let healthy = Some(list("/before")).filter(|before| !before.is_empty());
    let objectives =
        [list("/always"), healthy.unwrap_or_else(|| [list("/during"), list("/after/hold")].concat())].concat();
    file["hypothesis"] = json!({ "always": objectives });
    file.as_object_mut()
        .expect("an object")
        .retain(|field, _| !["faults", "controls", "answer"].contains(&field.as_str()));

    // These files raise their load by a fault, once their caches are warm.
    for (stem, client, low, high, at) in
        [("cold-cache", "readers", "150/s", "900/s", "20s"), ("lost-cache", "boots", "6/s", "60/s", "25s")]
    {
        if name.contains(stem) {
            let rates = json!([{ "at": "0s", "rate": low }, { "at": at, "rate": high }]);
            file["clients"][client]["arrivals"] = json!({ "schedule": { "rates": rates } });
        }
    }
    file
}

/// Returns the unanswered share or the count by which a scenario is refuted, and zero if it holds.
fn harm(file: &Json) -> f64 {
    let run = run_file(file, 1);
    let Some(check) = run.checks.iter().find(|check| check.verdict != Verdict::Holds) else { return 0.0 };
    match run.details().finding(check).finding.measured.map(|measured| measured.value) {
        Some(Measure::Share(answered)) => 1.0 - answered as f64 / 1e9,
        Some(Measure::Count(count)) => count as f64,
        _ => 1.0,
    }
}

fn miss(&(weak, repaired, id): &(&str, &str, &str)) -> Option<String> {
    let review = review(&without_faults(weak));
    let Some(found) = review.findings.iter().find(|it| it.id.to_string() == id && it.level == Level::Weakness) else {
        return Some(format!("{weak} lacks {id}"));
    };

    let (folder, _) = weak.split_once('/').expect("a folder");
    let twin = without_faults(&format!("{folder}/{repaired}"));
    let mut changed = found.scenario.clone();
    for part in ["services", "clients"] {
        changed[part] = twin[part].clone();
    }

    let [before, after] = [&found.scenario, &changed].map(harm);
    (after > 0.6 * before).then(|| format!("{weak}: {id} does harm of {before}, and of {after} in the twin"))
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn each_twin_does_better_under_the_finding() {
    let pairs = Vec::from_iter(PAIRS.into_iter().step_by(by_tier(29, 3, 1)));
    assert_eq!(in_parallel(&pairs, miss).into_iter().flatten().collect::<Vec<_>>(), [""; 0]);
}

#[test]
#[ignore = "reviews every template"]
fn each_template_is_tested_in_full() {
    let templates: Vec<_> = bundled_names().into_iter().filter(|name| name.starts_with("products/")).collect();
    in_parallel(&templates, |name| {
        let review = review(&bundled_file(name));
        assert!(!review.experiments.iter().any(|experiment| experiment.is_missing()), "{name}");
        assert!(!review.experiments.is_empty() || review.findings[0].id.question == Question::Health, "{name}");
    });
}
