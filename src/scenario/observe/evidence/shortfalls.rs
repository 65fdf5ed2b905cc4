//! Bounds the losses among writes that cannot be told apart.
//!
//! A counter shows only how much is missing, and the ledger marks the fewest additions that explain that. The true losses may be
//! more and smaller ones, and they may belong to another phase.

use std::collections::{BTreeMap, BTreeSet};

use partita_check::{LiveReplicas, lost_writes_at};
use partita_host::Request;

use crate::observe::evidence::ServiceEvidence;
use crate::observe::ledger::{Fate, LedgerEntry, Loss, Uncertainty};
use crate::observe::survey::StoreEvidence;
use crate::run::ending::Moment;

/// A write that may be among the lost ones of its group.
struct Candidate {
    write: usize,
    size: i128,
    is_marked_lost: bool,
}

impl ServiceEvidence<'_> {
    /// Returns the entries of the ledger for the selected writes. Only as many of them are lost as the state proves for this
    /// selection, and as many are unknown as could be lost besides.
    pub(crate) fn entries_among(&self, is_selected: &dyn Fn(usize) -> bool) -> Vec<LedgerEntry> {
        let mut uncertain = BTreeSet::new();
        for store in self.stores() {
            uncertain.extend(self.uncertain_writes(store, is_selected).into_iter().map(|write| (store.store, write)));
        }

        let selected = self.ledger().entries().iter().filter(|entry| is_selected(entry.write));
        let entries = selected.map(|&entry| match uncertain.contains(&(entry.store, entry.write)) {
            true => LedgerEntry { fate: Fate::Unknown(Uncertainty::Interchangeable), ..entry },
            false => entry,
        });
        entries.collect()
    }

    fn uncertain_writes(&self, store: &StoreEvidence, is_selected: &dyn Fn(usize) -> bool) -> Vec<usize> {
        let history = self.history_at(store);
        let entries = self.ledger().entries().iter().filter(|entry| entry.store == store.store);

        let missing = entries.clone().filter(|entry| entry.fate == Fate::Lost(Loss::Missing));
        let keys: BTreeSet<_> = missing
            .filter_map(|entry| match history.operations[entry.write].request {
                Request::Add { key, .. } | Request::Append { key, .. } => Some(key),
                _ => None,
            })
            .collect();
        if keys.is_empty() {
            return Vec::new();
        }

        let fates: BTreeMap<_, _> = entries.map(|entry| (entry.write, entry.fate)).collect();
        let proven = self.proven_losses(store);
        let no_replicas = LiveReplicas::default();
        let replicas = self.survey(store, Moment::Last).contents().unwrap_or(&no_replicas);

        let mut uncertain = Vec::new();
        for shortfall in
            lost_writes_at(history, replicas, &|key| keys.contains(&key), &|_| false, &|_| false).shortfalls
        {
            let unproven = shortfall.writes.iter().filter(|(write, _)| !proven.contains(write));
            let candidates = unproven.filter_map(|&(write, size)| {
                let fate = *fates.get(&write)?;
                let is_marked_lost = fate == Fate::Lost(Loss::Missing);
                (is_marked_lost || fate < Fate::Late).then_some(Candidate {
                    write,
                    size: size.into(),
                    is_marked_lost,
                })
            });
            uncertain.extend(uncertain_candidates(candidates.collect(), shortfall.missing.into(), is_selected));
        }
        uncertain
    }
}

/// Returns as many selected writes as lie between the fewest and the most of them that can be lost.
fn uncertain_candidates(
    candidates: Vec<Candidate>,
    missing: i128,
    is_selected: &dyn Fn(usize) -> bool,
) -> Vec<usize> {
    // The rest of the shortfall is explained by writes with other fates.
    let missing = missing.min(candidates.iter().filter(|it| it.is_marked_lost).map(|it| it.size).sum());
    let (mut selected, others): (Vec<_>, Vec<_>) = candidates.into_iter().partition(|it| is_selected(it.write));

    selected.sort_by_key(|candidate| candidate.size);
    let most = count_to_cover(selected.iter(), missing);
    let fewest = count_to_cover(selected.iter().rev(), missing - others.iter().map(|it| it.size).sum::<i128>());

    selected.sort_by_key(|candidate| !candidate.is_marked_lost);
    let marked = selected.partition_point(|candidate| candidate.is_marked_lost);
    selected[fewest..most.max(marked)].iter().map(|candidate| candidate.write).collect()
}

/// Counts the first candidates whose sizes reach an amount.
fn count_to_cover<'c>(candidates: impl Iterator<Item = &'c Candidate>, mut amount: i128) -> usize {
    let mut count = 0;
    for candidate in candidates {
        if amount <= 0 {
            break;
        }
        amount -= candidate.size;
        count += 1;
    }
    count
}
