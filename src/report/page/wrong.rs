//! The operations of clients whose answers were wrong, in agreement with the figures of the run.

use std::collections::{BTreeMap, BTreeSet};

use partita_check::{LiveReplicas, Quantity, lost_writes, stale_reads};
use partita_host::DiscardedWrite;
use partita_kernel::{Gather, stable_hash};
use partita_load::{History, Operation, Outcome};
use partita_scenario::Run;

/// Returns the sum of a figure over the services.
pub(super) fn total(run: &Run, figure: &str) -> u64 {
    let named = run.figures.iter().filter(|known| known.name == figure);
    named.map(|known| if let Quantity::Count(count) = known.quantity { count } else { 0 }).sum()
}

/// Returns the stale reads, as indices into the history.
pub fn stale(run: &Run) -> BTreeSet<usize> {
    if total(run, "stale_reads") == 0 {
        return BTreeSet::new();
    }
    found(run, |history| stale_reads(history).iter().map(|stale| stale.read).collect())
}

/// Returns the history indices of the lost writes: those that failovers have `discarded`, and those that the last
/// reads miss. The figure `lost_writes` also uses the final state, so this returns none if their counts differ.
pub(super) fn lost(run: &Run, discarded: &[DiscardedWrite]) -> BTreeSet<usize> {
    let counted = total(run, "lost_writes");
    if counted == 0 {
        return BTreeSet::new();
    }
    let by_reads = |history: &History| lost_writes(history, &LiveReplicas::default()).found;
    let mut lost = found(run, |history| by_reads(history).iter().map(|lost| lost.write).collect());
    let gone = discarded.iter().filter(|write| !write.has_copy).map(|write| stable_hash(&write.request));
    let gone: BTreeSet<u64> = gone.gather();
    let is_gone = |it: &Operation| matches!(it.outcome, Outcome::Ok(_)) && gone.contains(&stable_hash(&it.request));
    lost.extend(run.history().operations.iter().enumerate().filter(|(_, it)| is_gone(it)).map(|(index, _)| index));
    if lost.len() as u64 == counted { lost } else { BTreeSet::new() }
}

/// Searches the histories that the data checks judge: one for each service, since the same key is another object in another service.
/// Those of an application leave out the requests that reach no store.
fn found(run: &Run, search: impl Fn(&History) -> Vec<usize>) -> BTreeSet<usize> {
    let (whole, judged) = (run.history(), &run.judged_histories);
    let mut by_service: BTreeMap<&str, History> = BTreeMap::new();
    for (operation, contacts) in whole.operations.iter().zip(&run.recording.contacts).filter(|_| judged.is_empty()) {
        let Some(service) = contacts.first().and_then(|node| run.homes.get(node.0 as usize)?.service.as_deref())
        else {
            continue;
        };
        let empty = || History { clients: whole.clients.clone(), operations: Vec::new() };
        by_service.entry(service).or_insert_with(empty).operations.push(operation.clone());
    }
    let indices: BTreeMap<_, _> = whole.operations.iter().map(|operation| whole.id(operation)).zip(0..).gather();
    let parts = judged.iter().map(|(.., part)| part).chain(by_service.values());
    let ids = parts.flat_map(|part| search(part).into_iter().map(|index| part.id(&part.operations[index])));
    ids.filter_map(|id| indices.get(&id).copied()).gather()
}
