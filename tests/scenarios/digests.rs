//! Each bundled scenario keeps the result that `digests.txt` records: its verdict, class, deciding checks and digest.
//!
//! A changed digest means that runs have changed. A release that changes one says so in its changelog.

use partita_check::FigureSpec;
use partita_report::{Audience, opening, outcome};
use partita_scenario::{Aspect, Covered, Run, Scenario};

use super::deciding;
use crate::support::{assert_current, bundled, bundled_names, in_parallel, run, text_of};

const TABLE: &str = "tests/scenarios/digests.txt";

/// Short scenarios that together use every built-in kind.
const SAMPLE: &[&str] = &[
    "clocks/skewed-writers",
    "first/read-write-back",
    "outages/dual-write",
    "outages/unfenced-lock",
    "patterns/old-price",
    "patterns/poison-message",
    "raft/figure-8",
    "transactions/write-skew",
];

/// Asserts that the report fits a small terminal, answers its question, and suggests a change that works.
fn check_report(name: &str, scenario: &Scenario, run: &Run) {
    let audience = Audience { program: "partita", scenario: name, width: 80, colour: false, options: &[] };
    let report = outcome(scenario, run, &[], &audience);

    let screen = format!("{}  [enter: the answer]\n{report}", opening(scenario, scenario.seed, &audience));
    let height: usize = screen.lines().map(|line| line.chars().count().div_ceil(80).max(1)).sum();
    assert!(height <= 24, "the report of {name} has {height} lines:\n{screen}");

    let next = report.lines().find_map(|line| line.strip_prefix("change:")?.split_once(" --set-b "));
    if let Some(change) = next.and_then(|(_, change)| change.trim_matches('\'').split_once('=')) {
        bundled(name, &[change]);
    }

    assert!(!scenario.question.is_empty() && !scenario.answer.is_empty(), "{name} asks something, and answers it");
    let has_placeholder = report.lines().any(|line| line.contains('{') && !line.starts_with("change:"));
    assert!(!has_placeholder, "a figure of the answer of {name} is unknown: {report}");
}

/// Asserts that the run has covered and measured only what is declared.
fn check_declarations(name: &str, scenario: &Scenario, run: &Run) {
    let coverable = scenario.coverable();
    for aspect in Aspect::ALL {
        let undeclared: Vec<_> = run.facts.covered.of(aspect).difference(coverable.of(aspect)).collect();
        assert!(undeclared.is_empty(), "{name}: {undeclared:?}");
    }

    for figure in &run.figures {
        assert!(FigureSpec::all().any(|row| row.describes(figure)), "{name}: no row describes {figure:?}");
    }
}

/// Runs and checks a scenario. Returns its row of the table, and its coverage.
fn row_and_coverage(name: &str) -> (String, Covered) {
    let scenario = bundled(name, &[]);
    let run = run(&scenario, scenario.seed);
    check_report(name, &scenario, &run);
    check_declarations(name, &scenario, &run);

    let verdict = run.verdict.name();
    let class = run.verdict.class().map_or("-", |class| class.name());
    let row = format!("{name:<24} {verdict:<13} {class:<7} {:<24} {:016x}\n", deciding(&run), run.digest().value());
    (row, run.facts.covered)
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn every_scenario_keeps_its_verdict_and_its_digest() {
    let mut table = String::new();
    let mut all = Covered::default();
    for (row, covered) in in_parallel(&bundled_names(), |name| row_and_coverage(name)) {
        table += &row;
        all.extend(&covered);
    }

    // The scenarios are not idle.
    assert!(all.paths.len() >= 10 && all.hits.len() >= 30, "{all:#?}");
    assert_current(TABLE, &table);
}

/// Optimised code writes the table, so in the quick tier this also shows that optimisation changes no run.
#[test]
fn a_sample_of_the_scenarios_keeps_its_digests() {
    let table = text_of(TABLE);
    for &name in SAMPLE {
        let recorded = table.split_inclusive('\n').find(|row| row.split(' ').next() == Some(name));
        let (row, _) = row_and_coverage(name);
        assert_eq!(Some(row.as_str()), recorded, "if the run was meant to change, run .ci/renew");
    }
}
