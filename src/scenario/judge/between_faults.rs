//! The time between two faults belongs to no phase. An expectation under `after` mentions a system that did not recover there.

use partita_check::finding::{Finding, Omission, Text, text};
use partita_check::{Expectation, Interval, Phase, Windows};
use partita_kernel::{Span, Time};
use partita_load::History;

use crate::model::hypothesis::Clause;
use crate::observe::evidence::history_evidence;
use crate::observe::finished::{FinishedRun, start_of_recovery};

/// Lists the failures between faults, if they would refute an expectation of availability or latency under `after`.
pub(super) fn failures_between_faults(
    run: &FinishedRun<'_>,
    expectation: &Expectation,
    clause: &Clause,
    history: &History,
) -> Option<Omission> {
    let (limit, failed) = match *expectation {
        _ if clause.phase != Phase::After => return None,
        Expectation::Availability { .. } => (Span::MAX, "unanswered"),
        Expectation::Latency { at_most, .. } => (at_most, "late or unanswered"),
        _ => return None,
    };

    // The checker judges the gaps if they take the place of the faults.
    let scenario = run.scenario;
    let windows = Windows::new(Time::ZERO + scenario.warm_up, Time::ZERO + scenario.duration, &gaps(run), Span::ZERO);
    let evidence = history_evidence(scenario, history, &windows, None);
    if windows.of(Phase::During).is_empty() || !Finding::of(expectation, Phase::During, &evidence).is_refuted() {
        return None;
    }

    let due = history.operations.iter().filter(|operation| windows.contains(Phase::During, operation.intended));
    let count = due.filter(|it| !it.outcome.is_answered() || it.completed.since(it.intended) > limit).count() as u64;
    let words = text!(
        "{} between two faults, after `within` had passed (`always` judges that time)",
        Text::count(count, &format!("{failed} operation"))
    );
    Some(Omission { reason: "between_faults", count, words, could_change_verdict: true })
}

/// Returns the intervals from `within` after the end of a fault to the start of the next one.
fn gaps(run: &FinishedRun<'_>) -> Vec<Interval> {
    let mut faults: Vec<_> =
        run.faults.iter().filter_map(|fault| Some((fault.start?, start_of_recovery(run.scenario, fault)))).collect();
    faults.sort_unstable();

    let mut gaps = Vec::new();
    let mut recovered = None;
    for (start, end) in faults {
        gaps.extend(recovered.map(|recovered| Interval { start: recovered, end: start }));
        recovered = recovered.max(Some(end + run.scenario.hypothesis.within));
    }
    gaps
}
