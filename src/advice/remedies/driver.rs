//! The loop that makes the runs of a search. The search sees the results in its own order, so it does not depend on the number of
//! threads. Runs that it no longer wants are dropped, and do not count against its budget.

use std::ops::ControlFlow;

use partita_explore::Pool;

use super::budget::SearchBudget;
use super::result::Remedies;

/// A state machine without threads or a clock. It names its next runs, and advances with the result of each.
pub trait Search {
    type Run: Sync;
    type Result: Send;

    /// Returns the next runs in their order, or none if the search has ended.
    fn next_runs(&self) -> Vec<Self::Run>;

    /// Returns `None` if the scenario is invalid, or the run was cancelled.
    fn make(run: &Self::Run) -> Option<Self::Result>;

    /// Records the result of the next run. Returns whether the others are still the next ones.
    fn record(&mut self, result: Option<Self::Result>) -> bool;

    fn spent(&self) -> SearchBudget;

    /// Returns what the search has found so far.
    fn result(&self) -> Remedies;

    /// Advances the search until it ends or the pool is cancelled. Calls `watch` after each run.
    fn run(&mut self, pool: &Pool<'_>, watch: &dyn Fn(SearchBudget)) {
        while !pool.is_cancelled() {
            let runs = self.next_runs();
            if runs.is_empty() {
                break;
            }

            pool.try_in_order(runs.iter(), Self::make, |result| {
                // A cancelled run has no result, and must not count against its candidate.
                let goes_on = !pool.is_cancelled() && self.record(result);
                watch(self.spent());
                if goes_on { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
            });
        }
    }
}
