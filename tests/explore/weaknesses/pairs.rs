//! The bundled designs that have a repaired twin, without their faults. A finding names the weakness, and its scenario holds or does
//! clearly less harm with the twin's settings.

use partita::check::Verdict;
use partita_advice::weaknesses::{Level, Question};
use partita_check::finding::Measure;
use serde_json::Value as Json;

use crate::support::pairs::{PAIRS, without_faults};
use crate::support::reviews::review;
use crate::support::{bundled_file, bundled_names, by_tier, in_parallel, run_file};

/// Returns the unanswered share or the count by which a scenario is refuted, and zero if it holds.
fn harm(file: &Json) -> f64 {
    let run = run_file(file, 1);
    let Some(check) = run.checks.iter().find(|check| check.verdict != Verdict::Holds) else { return 0.0 };
    match check.finding.measured.map(|measured| measured.value) {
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
    // Each pair takes a whole review, so CI has only the first.
    let pairs = Vec::from_iter(PAIRS.into_iter().step_by(by_tier(PAIRS.len(), PAIRS.len(), 1)));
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
