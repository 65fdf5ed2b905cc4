//! What commands do about memory: they warn of a large run before it starts, and say which records it has left out.

use std::borrow::Cow;
use std::cell::LazyCell;
use std::sync::atomic::Ordering;
use std::time::Duration;

use partita_check::Verdict;
use partita_explore::quietly;
use partita_host::End;
use partita_scenario::{Folding, Needs, Run, Scenario};

use super::ending::interrupted;
use super::output::{CommandError, Output};
use super::progress::watched;

/// Prints the warning for the largest of some scenarios, if any has one.
pub(super) fn warn<'s>(scenarios: impl IntoIterator<Item = &'s Scenario>, seed: u64, output: &mut Output<'_>) {
    let forecasts = scenarios.into_iter().map(|scenario| quietly(|| scenario.forecast(seed)));
    if let Some((_, warning)) = forecasts.filter_map(|it| Some((it.needed, it.warning()?))).max() {
        output.hint(&format!("warning: {warning}"));
    }
}

/// Makes a watched run with the wanted records, as far as they fit. If the requests are not among them, a long run folds its history
/// if it can, and records the requests only in a repeat, when an expectation does not hold.
pub(super) fn run_within_limit(
    scenario: &Scenario,
    seed: u64,
    needs: Needs<'_>,
    output: &mut Output<'_>,
) -> Result<(Run, Duration), CommandError> {
    let first = if needs.requests { Cow::Borrowed(scenario) } else { scenario.folded(Folding::SHORT_REPORT) };
    let is_folded = matches!(first, Cow::Owned(_));
    let forecast = LazyCell::new(|| quietly(|| scenario.forecast(seed)));
    if !is_folded && let Some(warning) = forecast.warning() {
        output.hint(&format!("warning: {warning}"));
    }

    let requests = !is_folded && !forecast.has_hopeless_requests() && (needs.requests || !forecast.is_long());
    let (mut run, elapsed) = watched(&first, seed, Needs { requests, ..needs })?;

    let is_judged = run.ended_early != Some(End::MemorySpent) && !interrupted().load(Ordering::Relaxed);
    if requests || !is_judged || !needs.requests && run.verdict == Verdict::Holds {
        return Ok((run, elapsed));
    }

    if forecast.has_hopeless_requests() {
        run.note_missing_record(forecast.note_on_missing_requests());
    } else if run.ended_early.is_none() {
        if forecast.is_long() {
            output.hint("repeating the run to find the causes");
        }

        // A folded run is small, and keeps its verdict if the whole history does not fit.
        let verdict = run.verdict.name();
        let folded = is_folded.then_some(run);
        (run, _) = watched(scenario, seed, Needs { requests: true, ..needs })?;
        if interrupted().load(Ordering::Relaxed) {
            output.hint(&format!(
                "only the search for causes was interrupted; the verdict of the run is \"{verdict}\""
            ));
        }
        if let Some(folded) = folded
            && run.ended_early == Some(End::MemorySpent)
        {
            run = folded;
            run.note_missing_record(forecast.note_on_missing_requests());
        }
    }
    Ok((run, elapsed))
}

/// Prints the notes on the records that a run has left out.
pub(super) fn tell_missing_records(run: &Run, output: &mut Output<'_>) {
    run.records.missing_records.iter().for_each(|note| output.hint(&format!("note: {note}")));
}
