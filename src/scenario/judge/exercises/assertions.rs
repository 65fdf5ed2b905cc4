//! The assertions that a run has exercised. In the SDKs of Antithesis, an `always` fails if no run reaches it.

use partita_check::finding::text;
use partita_store::commands::shortened;

use super::declared::{Coverage, Declared};
use crate::observe::finished::FinishedRun;

/// Returns the fate of each `always` that a process has declared, except for those with a message in `may_miss`.
pub(super) fn of_processes(run: &FinishedRun<'_>, may_miss: &[String]) -> Vec<(Declared, Coverage)> {
    // The shrinker has removed the load that reaches the other assertions on purpose.
    if run.scenario.context.is_kept_failure {
        return Vec::new();
    }

    let mut declared = Vec::new();
    for (message, assertion) in &run.aftermath.assertions {
        if !assertion.is_always || may_miss.iter().any(|written| shortened(written) == *message) {
            continue;
        }

        let coverage = if assertion.is_reached {
            Coverage::Exercised
        } else {
            Coverage::Missed(text!("which no process reached"))
        };
        declared.push((Declared::Assertion(message.clone()), coverage));
    }
    declared
}
