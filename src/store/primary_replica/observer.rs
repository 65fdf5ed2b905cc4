//! An observer of the primaries: the order of the writes, the acknowledged ones that the latest primary lacks, and the invariants.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use partita_host::{Breach, DiscardedWrite, IdempotencyKey, NodeId, Request, Watch};
use partita_kernel::stable_hash;

use super::entry::{SharedEntry, WalContent};
use super::wal::{LogPrefix, Wal};
use super::{NodeRole, PrimaryReplicaNode};

/// The epoch of a primary, and the incarnation of its process. A restart begins a new tenure, because the disk may have lost entries.
type Tenure = (u64, u64);

/// The log of the latest primary, and what all primaries have acknowledged.
#[derive(Clone, Debug, Default)]
pub(super) struct LatestLog {
    /// The latest tenure whose primary has begun to answer.
    latest: Tenure,
    /// The durable log of that primary, each entry with the prefix up to and including it.
    log: Vec<(LogPrefix, SharedEntry)>,
    /// The index up to which that primary has answered writes.
    answered: usize,
    /// The first replica of the service.
    first: u32,
    primaries: BTreeMap<Tenure, TenureAnswers>,
}

/// The entries that the primary of one tenure has answered.
#[derive(Clone, Debug)]
struct TenureAnswers {
    node: NodeId,
    /// The last index of the primary's log at the beginning of the tenure.
    inherited: u64,
    /// The answered entries after the inherited ones, each with the prefix up to and including it.
    entries: Vec<(LogPrefix, SharedEntry)>,
}

/// Returns the entries in the range `after + 1..=upto`, each with the prefix up to and including it.
fn with_prefixes(wal: &Wal, after: u64, upto: u64) -> impl Iterator<Item = (LogPrefix, SharedEntry)> {
    (after + 1..).map(|index| wal.prefix(index)).zip(wal.between(after, upto).iter().cloned())
}

impl LatestLog {
    /// Returns the acknowledged entries that the latest log lacks, each with its tenure and its index.
    fn missing(&self) -> impl Iterator<Item = (Tenure, u64, &SharedEntry)> {
        self.primaries.range(..self.latest).flat_map(move |(&tenure, TenureAnswers { entries, .. })| {
            let is_kept = |(prefix, _): &(LogPrefix, SharedEntry)| {
                self.log.get(prefix.index as usize - 1).is_some_and(|(kept, _)| kept == prefix)
            };
            entries[entries.partition_point(is_kept)..]
                .iter()
                .map(move |(prefix, entry)| (tenure, prefix.index, entry))
        })
    }

    /// Returns the idempotency keys of the writes in the latest log, by the hash of their request.
    fn keys_by_content(&self) -> BTreeMap<u64, Arc<[IdempotencyKey]>> {
        let mut keys = BTreeMap::<u64, Vec<IdempotencyKey>>::new();
        for (_, entry) in &self.log {
            if let WalContent::Write(write) = &entry.content {
                keys.entry(stable_hash(&write.change.request())).or_default().extend(write.idempotency);
            }
        }
        keys.into_iter().map(|(content, keys)| (content, keys.into())).collect()
    }

    /// Returns the primary that continued without a missing entry, and its epoch. That is the entry's own primary if it lost the
    /// entry in a restart.
    fn successor(&self, tenure @ (epoch, _): Tenure, index: u64) -> (NodeId, u64) {
        let mut restarts = self.primaries.range(tenure..(epoch + 1, 0)).skip(1);
        if let Some((_, restarted)) = restarts.find(|(_, later)| later.inherited < index) {
            return (restarted.node, epoch);
        }
        let next = self.log.get(self.log.partition_point(|(_, kept)| kept.epoch <= epoch));
        match next.map(|(_, entry)| (&entry.content, entry.epoch)) {
            Some((WalContent::Promotion(replica), epoch)) => (NodeId(self.first + replica), epoch),
            _ => (self.primaries[&self.latest].node, self.latest.0),
        }
    }
}

impl Watch<PrimaryReplicaNode> for LatestLog {
    fn look(&mut self, node: NodeId, replica: &PrimaryReplicaNode) -> Vec<Breach> {
        let NodeRole::Primary(primacy) = &replica.role else { return Vec::new() };
        let (wal, tenure) = (&replica.wal, (replica.wal.epoch(), replica.birth.incarnation));
        if primacy.confirmed.is_none() || primacy.is_in_doubt {
            return Vec::new();
        }
        let begun = TenureAnswers { node, inherited: primacy.inherited, entries: Vec::new() };
        let TenureAnswers { inherited, entries, .. } = self.primaries.entry(tenure).or_insert(begun);
        entries.extend(with_prefixes(wal, *inherited + entries.len() as u64, primacy.answered));
        if tenure > self.latest {
            (self.latest, self.first) = (tenure, node.0 - replica.birth.replica);
            self.log.clear();
        }
        if tenure == self.latest {
            self.log.extend(with_prefixes(wal, self.log.len() as u64, wal.synced()));
            self.answered = primacy.answered as usize;
        }
        Vec::new()
    }

    fn applied(&self) -> Cow<'_, [Request]> {
        self.log.iter().take(self.answered).filter_map(|(_, entry)| entry.request()).collect()
    }

    fn discarded(&self) -> Vec<DiscardedWrite> {
        if self.missing().next().is_none() {
            return Vec::new();
        }
        let kept = self.keys_by_content();

        let mut discarded = Vec::new();
        for (tenure, index, entry) in self.missing() {
            let WalContent::Write(logged) = &entry.content else { continue };
            let request = logged.change.request();
            let copies = kept.get(&stable_hash(&request));

            let primary = (self.primaries[&tenure].node, entry.epoch);
            let mut write = DiscardedWrite::new(request, primary, self.successor(tenure, index), copies.is_some());
            write.keys = logged.idempotency.map(|key| (key, copies.cloned().unwrap_or_default()));
            discarded.push(write);
        }
        discarded
    }

    fn boxed_clone(&self) -> Box<dyn Watch<PrimaryReplicaNode>> {
        Box::new(self.clone())
    }
}

/// Checks that each epoch has one primary and, with durable settings, that each primary has all entries that earlier epochs
/// acknowledged.
#[derive(Clone, Debug, Default)]
pub(super) struct EpochInvariants {
    /// The numbers of the primaries of each epoch.
    primaries: BTreeMap<u64, BTreeSet<u32>>,
    /// The last index that the primary of each epoch has confirmed with durable settings.
    confirmed: BTreeMap<u64, u64>,
}

impl Watch<PrimaryReplicaNode> for EpochInvariants {
    fn look(&mut self, _: NodeId, replica: &PrimaryReplicaNode) -> Vec<Breach> {
        let NodeRole::Primary(primacy) = &replica.role else { return Vec::new() };
        let (epoch, own, mut breaches) = (replica.wal.epoch(), replica.birth.replica, Vec::new());
        let primaries = self.primaries.entry(epoch).or_default();
        if primaries.insert(own) {
            if let Some(other) = primaries.iter().find(|&&other| other != own) {
                let explanation = format!("it became the primary of epoch {epoch}, as replica {other} already had.");
                breaches.push(Breach { invariant: "one_primary_per_epoch", explanation });
            }
            let is_missing =
                |&(&epoch, &index): &(&u64, &u64)| index > 0 && replica.wal.position(index).epoch != epoch;
            let missing = self.confirmed.range(..epoch).find(is_missing);
            if let Some((earlier, index)) = missing {
                let explanation = format!(
                    "it became the primary of epoch {epoch} without entry {index}, which was confirmed in epoch {earlier}."
                );
                breaches.push(Breach { invariant: "primary_completeness", explanation });
            }
        }
        if let Some(index) = primacy.confirmed.filter(|_| replica.settings.is_durable()) {
            let known = self.confirmed.entry(epoch).or_default();
            *known = index.max(*known);
        }
        breaches
    }

    fn boxed_clone(&self) -> Box<dyn Watch<PrimaryReplicaNode>> {
        Box::new(self.clone())
    }
}
