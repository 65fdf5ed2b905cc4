//! A run that folds its history has the verdicts and the figures of the run that keeps it.

use std::borrow::Cow;

use partita_check::{Figure, served_by_phase};
use partita_explore::{Detail, Row};
use partita_scenario::{Check, Folding, Needs, Run, Scenario};
use serde_json::{Value as Json, json};

use super::for_all;
use crate::support::read;

/// Generated runs are short, so they are folded in small steps.
const STEP: u64 = 6;

const NOTES: Needs<'_> = Needs { requests: false, ..Needs::CAUSES };

/// Replaces the hypothesis by goals of load: in each phase, for all clients and for each.
fn with_goals_of_load(file: &Json) -> Json {
    let mut goals = vec![
        json!({ "availability": { "at_least": "80%" } }),
        json!({ "latency": { "quantile": 0.5, "at_most": "12ms" } }),
    ];
    for client in file["clients"].as_object().expect("clients").keys() {
        goals.push(json!({ "of": client, "latency": { "quantile": 0.7, "at_most": "150ms" } }));
    }

    let mut file = file.clone();
    file["hypothesis"] = json!({ "always": goals, "before": goals, "during": goals, "after": { "hold": goals } });
    file
}

/// Returns the run with a folded history, unless the scenario or the seed folds nothing.
fn folded_run(scenario: &Scenario, reads_data: bool) -> Option<Run> {
    let Cow::Owned(folded) = scenario.folded(Folding { reads_data, least_operations: STEP }) else { return None };
    let run = folded.run_with(scenario.seed, NOTES).expect("a run");
    (run.recording.folded().count() > 0).then_some(run)
}

fn assert_same_report(folded: &Run, whole: &Run) {
    let result = |check: &Check| {
        let finding = &check.finding;
        (
            check.name.clone(),
            check.verdict,
            check.observed.clone(),
            finding.explanation.clone(),
            finding.not_judged.clone(),
        )
    };
    let results = |run: &Run| run.checks.iter().map(result).collect::<Vec<_>>();
    let served = |run: &Run| {
        served_by_phase((run.history(), &run.recording.folded().groups), &run.windows, run.clients(), &run.overdue)
    };

    assert_eq!(folded.digest().value(), whole.digest().value());
    assert_eq!(results(folded), results(whole));
    assert_eq!(served(folded), served(whole));
    assert_eq!(folded.notes, whole.notes);
    assert_eq!(folded.metrics, whole.metrics);

    let differing: Vec<&Figure> = folded.figures.iter().filter(|figure| !whole.figures.contains(figure)).collect();
    assert!(differing.is_empty(), "{differing:?} are not among {:?}", whole.figures);
}

#[test]
fn folding_changes_no_verdict_and_no_figure() {
    for_all(|file| {
        let scenario = read(&with_goals_of_load(file));
        let Some(folded) = folded_run(&scenario, false) else { return false };

        let whole = scenario.run_with(scenario.seed, NOTES).expect("a run");
        assert_same_report(&folded, &whole);
        assert_eq!(
            folded.history().operations.len() as u64 + folded.recording.folded().count(),
            whole.history().operations.len() as u64
        );

        if let Some(for_sweep) = folded_run(&scenario, true) {
            let row = |run: &Run| Row::new(0, 0, run, Detail::default());
            assert_eq!(row(&for_sweep), row(&whole));
        }
        true
    });
}
