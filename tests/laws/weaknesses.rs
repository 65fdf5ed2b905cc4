//! The scenario of each weakness is refuted, and holds with its fault muted. Neither an idle service nor the `duration` changes a
//! finding, and each experiment is a valid scenario.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU64, Ordering};

use partita::explore::weaknesses::{Doubt, Level, Obstacle, Remark, Review, WeaknessSearch};
use partita::scenario::Registry;
use serde_json::{Value as Json, json};

use super::cases::for_a_sample;
use super::{duration_millis, generator, healthy};
use crate::support::reviews::{ids, review};
use crate::support::{document, read};

/// The review of a larger system takes minutes.
const MOST_EVENTS: u64 = 1_000_000;

/// Returns the first of some generated systems that is small enough. Many refuse some requests without any fault, so the objective
/// is modest.
fn design(case: u64) -> Json {
    let mut files = (1_000 * case..).map(|case| {
        let mut file = healthy(&generator::scenario(case));
        file["hypothesis"] = json!({ "always": [{ "availability": { "at_least": "50%" } }] });
        file["limits"] = json!({ "events": MOST_EVENTS / 4 });
        file
    });

    let forecast = |file: &Json| {
        WeaknessSearch::new(&document(file), &Registry::standard(), &read(file), 1, MOST_EVENTS).events_needed()
    };
    files.find(|file| (1..MOST_EVENTS).contains(&forecast(file))).expect("endless cases")
}

fn assert_all_runs_valid(review: &Review) {
    let of_control =
        review.remarks.iter().filter_map(|it| if let Remark::NoControl(it) = it { Some(it) } else { None });
    let of_findings = review
        .findings
        .iter()
        .filter_map(|it| if let Some(Doubt::Obstacle(it)) = &it.doubt { Some(it) } else { None });
    for obstacle in review.experiments.iter().flat_map(|it| &it.obstacle).chain(of_control).chain(of_findings) {
        assert!(!matches!(obstacle, Obstacle::Invalid(_)), "{obstacle:?}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn weaknesses_are_refuted_scenarios_that_no_idle_service_or_duration_changes() {
    let (cases, found) = (AtomicU64::new(0), AtomicU64::new(0));
    for_a_sample(16, design, |file| {
        let plain = review(file);
        assert_all_runs_valid(&plain);

        let mut changed = file.clone();
        changed["services"]["idle"] = json!({ "handler": { "replicas": 2, "steps": [{ "work": "1ms" }] } });
        changed["duration"] = json!(format!("{}ms", 4 * duration_millis(file)));
        let changed = review(&changed);
        for level in [Level::Weakness, Level::Unclear, Level::Note] {
            assert_eq!(
                BTreeSet::from_iter(ids(&plain, level)),
                BTreeSet::from_iter(ids(&changed, level)),
                "{level:?}"
            );
        }

        let with_faults = plain.findings.iter().filter(|it| it.is_open() && !it.triggers.is_empty()).count();
        cases.fetch_add(1, Ordering::Relaxed);
        found.fetch_add(with_faults as u64, Ordering::Relaxed);
        with_faults > 0
    });
    assert!(found.into_inner() >= cases.into_inner() / 2, "the generated systems have too few weaknesses");
}
