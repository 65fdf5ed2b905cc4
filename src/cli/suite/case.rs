//! The result of one scenario of a suite.

use std::time::Duration;

use partita_check::Verdict;
use partita_scenario::ExpectedVerdict;

/// Whether a scenario has passed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum CaseStatus {
    Passed,
    Failed,
    /// The scenario cannot be read or run.
    Invalid,
    /// The suite was interrupted before the scenario finished.
    Skipped,
}

impl CaseStatus {
    pub(super) const ALL: [Self; 4] = [Self::Passed, Self::Failed, Self::Invalid, Self::Skipped];

    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Passed => "passed",
            Self::Failed => "failed",
            Self::Invalid => "invalid",
            Self::Skipped => "skipped",
        }
    }
}

/// The verdict of a scenario over all its seeds.
#[derive(Clone, Copy)]
pub(super) struct CaseVerdict {
    pub(super) expected: ExpectedVerdict,
    /// The worst verdict of the runs.
    pub(super) actual: Verdict,
    /// The lowest seed with that verdict.
    pub(super) seed: u64,
    /// The number of runs with that verdict.
    pub(super) alike: u64,
    pub(super) runs: u64,
    /// Whether the verdict is that of the run without faults, with which a deep search begins. That run is not among the `runs`.
    pub(super) is_without_faults: bool,
}

/// One scenario of a suite, with its result.
pub(super) struct SuiteCase {
    pub(super) name: String,
    /// Empty if the scenario cannot be read.
    pub(super) title: String,
    pub(super) status: CaseStatus,
    /// `None` if the scenario is invalid or was skipped.
    pub(super) verdict: Option<CaseVerdict>,
    /// The report of the deciding run of a failed scenario, or the errors of an invalid one; otherwise empty.
    pub(super) details: String,
    /// The reasons why a scenario that has passed proves less than it seems to.
    pub(super) warnings: Vec<String>,
    /// The sum of the wall-clock times of its runs.
    pub(super) elapsed: Duration,
}

impl SuiteCase {
    /// Returns the result in one line, such as `refuted (safety) under seed 3; expected holds`.
    pub(super) fn message(&self) -> String {
        let Some(CaseVerdict { expected, actual, seed, alike, runs, is_without_faults }) = self.verdict else {
            let first = self.details.lines().next().unwrap_or("interrupted");
            return first.strip_prefix("error: ").unwrap_or(first).to_owned();
        };
        let verdict = actual.class().map_or_else(|| actual.to_string(), |class| format!("{actual} ({class})"));
        let is_failed = self.status == CaseStatus::Failed;
        let seeds = match runs {
            _ if is_without_faults => " without faults".to_owned(),
            1 if is_failed => format!(" under seed {seed}"),
            1 => String::new(),
            _ if alike == runs => format!(" under all {runs} seeds"),
            _ => format!(" under {alike} of {runs} seeds, first {seed}"),
        };
        match expected {
            _ if is_failed => format!("{verdict}{seeds}; expected {expected}"),
            ExpectedVerdict::Holds => format!("{verdict}{seeds}"),
            _ => format!("{verdict}{seeds}, as expected"),
        }
    }
}

pub(super) fn count(cases: &[SuiteCase], status: CaseStatus) -> usize {
    cases.iter().filter(|case| case.status == status).count()
}
