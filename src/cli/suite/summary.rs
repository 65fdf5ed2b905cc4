//! The results of a suite as text and as JSON.

use std::fmt::Write as _;

use serde_json::{Value, json};

use partita_check::counted;
use partita_report::{integer, left_aligned};

use super::case::{CaseStatus, SuiteCase, count};

/// Returns the line of one scenario, with its name padded to `widest` columns, and a line for each of its warnings.
pub(super) fn line(case: &SuiteCase, widest: usize) -> String {
    let mark = match case.status {
        CaseStatus::Passed => "ok",
        CaseStatus::Failed => "FAILED",
        CaseStatus::Invalid => "INVALID",
        CaseStatus::Skipped => "skipped",
    };
    let warnings: String = case.warnings.iter().map(|warning| format!("         warning: {warning}\n")).collect();
    format!("{mark:<7}  {}  {}\n{warnings}", left_aligned(&case.name, widest), case.message())
}

/// Returns the details of the scenarios that have not passed, and the totals.
pub(super) fn ending(cases: &[SuiteCase]) -> String {
    let mut text = String::new();
    for case in cases.iter().filter(|case| !case.details.is_empty()) {
        let _ = writeln!(text, "\n--- {}\n{}", case.name, case.details.trim_end());
    }
    let totals = CaseStatus::ALL.into_iter().map(|status| (count(cases, status), status.name()));
    let totals: Vec<_> =
        totals.filter(|&(count, _)| count > 0).map(|(count, name)| format!("{count} {name}")).collect();
    format!("{text}\n{}: {}\n", counted(cases.len(), "scenario"), totals.join(", "))
}

/// Returns the JSON document. It has no wall-clock times, so it is the same on every machine.
pub(super) fn document(cases: &[SuiteCase]) -> Value {
    let of_case = |case: &SuiteCase| {
        json!({
            "scenario": case.name,
            "status": case.status.name(),
            "message": case.message(),
            "expected": case.verdict.map(|it| it.expected.to_string()),
            "verdict": case.verdict.map(|it| it.actual.name()),
            "class": case.verdict.and_then(|it| it.actual.class()).map(|class| class.name()),
            "seed": case.verdict.map(|it| integer(it.seed)),
            "runs": case.verdict.map(|it| integer(it.runs)),
            "runs_with_verdict": case.verdict.map(|it| integer(it.alike)),
            "without_faults": case.verdict.map(|it| it.is_without_faults),
            "warnings": case.warnings,
        })
    };
    let mut document = json!({ "version": 1 });
    for status in CaseStatus::ALL {
        document[status.name()] = json!(count(cases, status));
    }
    document["scenarios"] = cases.iter().map(of_case).collect();
    document
}
