//! The operations of clients whose answers were wrong, in agreement with the figures of the run.

use std::collections::{BTreeMap, BTreeSet};

use crate::check::{FinalState, Quantity, lost_writes, stale_reads};
use crate::kernel::Gather;
use crate::load::History;
use crate::scenario::Run;

/// Returns the sum of a figure over the services.
pub(super) fn total(run: &Run, figure: &str) -> u64 {
    let named = run.figures.iter().filter(|known| known.name == figure);
    named.map(|known| if let Quantity::Count(count) = known.quantity { count } else { 0 }).sum()
}

/// Returns the stale reads, as indices into the history.
pub(super) fn stale(run: &Run) -> BTreeSet<usize> {
    if total(run, "stale_reads") == 0 {
        return BTreeSet::new();
    }
    found(run, |history| stale_reads(history).iter().map(|stale| stale.read).collect())
}

/// Returns the lost writes, as indices into the history. They are found from the last reads, whereas the figure comes from the final
/// state of the replicas; so there are none if the two disagree.
pub(super) fn lost(run: &Run) -> BTreeSet<usize> {
    let counted = total(run, "lost_writes");
    if counted == 0 {
        return BTreeSet::new();
    }
    let by_reads = |history: &History| lost_writes(history, &FinalState::default()).lost;
    let lost = found(run, |history| by_reads(history).iter().map(|lost| lost.write).collect());
    if lost.len() as u64 == counted { lost } else { BTreeSet::new() }
}

/// Searches the histories that the data checks judge. Those of an application leave out the requests that reach no store.
fn found(run: &Run, search: impl Fn(&History) -> Vec<usize>) -> BTreeSet<usize> {
    let (whole, judged) = (run.history(), run.recording.judged_histories());
    if judged.is_empty() {
        return search(whole).into_iter().gather();
    }
    let indices: BTreeMap<_, _> = whole.operations.iter().map(|operation| whole.id(operation)).zip(0..).gather();
    let ids = judged.iter().flat_map(|(.., part)| search(part).into_iter().map(|it| part.id(&part.operations[it])));
    ids.filter_map(|id| indices.get(&id).copied()).gather()
}
