//! A broken system is noticed, and a check accounts for its whole population: two laws over the table of planted harms.

use std::panic::catch_unwind;
use std::sync::LazyLock;

use partita::check::Verdict;
use partita_check::finding::{Finding, Measure, Omission};
use serde_json::Value as Json;

use super::cases_of_rows;
use super::harms::{self, Cause, Harm, Planted, Tally};

/// The reasons for which a check may leave out a part of its population, and the checks that may give each. None of them excuses the
/// harm that a tally is certain of.
const EXCLUSIONS: [(&str, &[&str]); 7] = [
    ("still_queued", &["lost_writes"]),
    ("unknown_effect", &["lost_writes"]),
    ("own_limit", &["availability", "latency", "hits"]),
    ("no_session", &["availability", "latency"]),
    ("client_down", &["availability", "latency"]),
    ("no_answer", &["wasted"]),
    ("unknown_dequeue", &["queue"]),
];

/// The reasons that leave nothing out, and name a fact that the measured value hides.
const HIDDEN_FACTS: [&str; 12] = [
    "busy_replica",
    "degraded",
    "failing_writes",
    "outdated_by_clock",
    "overwritten_after_crash",
    "redelivery_pending",
    "repeated_addition",
    "side_store",
    "suppressed",
    "unknown_write",
    "upstream",
    "waited_elsewhere",
];

/// The check of one run, beside the independent tally.
struct Judgement {
    file: Json,
    finding: Finding,
    tally: Tally,
}

struct Trial {
    case: u64,
    harm: &'static Harm,
    cause: Cause,
    healthy: Judgement,
    harmed: Judgement,
}

static TABLE: LazyLock<Vec<Harm>> = LazyLock::new(harms::table);

/// The laws share their runs.
static TRIALS: LazyLock<Vec<Trial>> = LazyLock::new(|| {
    cases_of_rows(TABLE.len()).map(|case| trial(case, &TABLE[case as usize % TABLE.len()])).collect()
});

fn trial(case: u64, harm: &'static Harm) -> Trial {
    let judge = |file: Json| {
        let judged = catch_unwind(|| {
            let run = harms::run(&file);
            (run.checks[0].finding.clone(), (harm.tally)(&run))
        });
        let (finding, tally) = judged.unwrap_or_else(|_| panic!("case {case}: {file}"));
        Judgement { file, finding, tally }
    };
    let Planted { healthy, harmed, cause } = harm.plant(case);
    Trial { case, harm, cause, healthy: judge(healthy), harmed: judge(harmed) }
}

/// Asserts that a law has no complaint about the selected runs of any case.
fn for_all_trials(runs: fn(&Trial) -> Vec<&Judgement>, complaint: impl Fn(&Harm, &Judgement) -> Option<String>) {
    let mut failed = Vec::new();
    for trial @ Trial { case, harm, cause, .. } in TRIALS.iter() {
        for run in runs(trial) {
            let Some(complaint) = complaint(harm, run) else { continue };
            let Finding { verdict, observed, explanation, .. } = &run.finding;
            println!("case {case}, {}, {}: {complaint}", harm.expectation(), harm.name);
            println!("  {verdict:?}: {observed}. {explanation}\n  {cause:?}\n  {}", run.file);
            failed.push((case, harm.expectation()));
        }
    }
    assert!(failed.is_empty(), "{} of {} cases break the law: {failed:?}", failed.len(), TRIALS.len());
}

/// Returns the harm that a check has measured, if that is in the unit of its limit.
fn measured_harm(finding: &Finding) -> Option<f64> {
    let limit = finding.limit?;
    Some(match (finding.measured?.value, limit.bound) {
        (Measure::Count(count), Measure::Count(_)) => count as f64,
        (Measure::Share(share), Measure::Share(_)) if limit.is_upper => share as f64 / 1e9,
        (Measure::Share(share), Measure::Share(_)) => 1.0 - share as f64 / 1e9,
        (Measure::Ratio(ratio), Measure::Ratio(_)) => ratio as f64 / 1e9,
        (Measure::Duration(span), Measure::Duration(_)) => span.as_nanos() as f64 / 1e9,
        _ => return None,
    })
}

fn left_out(finding: &Finding) -> impl Iterator<Item = &Omission> {
    finding.not_judged.iter().filter(|omission| !HIDDEN_FACTS.contains(&omission.reason.name()))
}

/// The margin for shares that are rounded to parts per billion.
const ROUNDING: f64 = 1e-8;

#[test]
fn harm_is_noticed() {
    for_all_trials(
        |trial| vec![&trial.harmed],
        |harm, Judgement { finding, tally, .. }| {
            if tally.harm > harm.limit + ROUNDING && !finding.is_refuted() {
                return Some(format!("the harm is {}, and the limit {}", tally.harm, harm.limit));
            }
            // A check that measures too little would miss the harm under a higher limit.
            if let Some(measured) = measured_harm(finding).filter(|measured| measured + ROUNDING < tally.harm) {
                return Some(format!("the harm is {}, but the check measures {measured}", tally.harm));
            }
            let is_allowed = |it: &&Omission| {
                EXCLUSIONS
                    .iter()
                    .any(|(reason, checks)| *reason == it.reason.name() && checks.contains(&harm.expectation()))
            };
            let omission = left_out(finding).find(|omission| !is_allowed(omission))?;
            Some(format!("the check leaves out {}", omission.words))
        },
    );
}

#[test]
fn the_same_system_holds_without_the_harm() {
    for_all_trials(
        |trial| vec![&trial.healthy],
        |harm, Judgement { finding, tally, .. }| {
            if finding.verdict != Verdict::Holds || tally.harm > harm.limit {
                return Some(format!("the harm is {}, and the limit {}", tally.harm, harm.limit));
            }
            // Only the calls that a limit or a crash of their own caller has stopped can cast doubt on a healthy system.
            let mut doubts = finding.not_judged.iter().filter(|omission| omission.could_change_verdict);
            let doubt = doubts
                .find(|omission| !["own_limit", "client_down", "no_session"].contains(&omission.reason.name()))?;
            Some(format!("the short report mentions {}", doubt.words))
        },
    );
}

/// The surroundings may absorb a harm, but a row that they mostly absorb tests nothing.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn each_harm_refutes_at_least_half_of_its_cases() {
    let is_weak = |harm: &&Harm| {
        let own = || TRIALS.iter().filter(|trial| std::ptr::eq(trial.harm, *harm));
        let refuted = own().filter(|it| it.harmed.tally.harm > harm.limit && it.harmed.finding.is_refuted()).count();
        println!("{}, {}: {refuted} of {}", harm.expectation(), harm.name, own().count());
        own().count() > 1 && refuted * 2 < own().count()
    };
    let weak: Vec<_> = TABLE.iter().filter(is_weak).map(|harm| (harm.expectation(), harm.name)).collect();
    assert_eq!(weak, []);
}

#[test]
fn what_a_check_judged_and_left_out_adds_up_to_its_population() {
    for_all_trials(
        |trial| vec![&trial.healthy, &trial.harmed],
        |_, Judgement { finding, tally, .. }| {
            let left_out: u64 = left_out(finding).map(|omission| omission.count).sum();
            (finding.judged.map(|judged| (judged + left_out) as usize) != tally.population)
                .then(|| format!("{:?} judged and {left_out} left out, of {:?}", finding.judged, tally.population))
        },
    );
}
