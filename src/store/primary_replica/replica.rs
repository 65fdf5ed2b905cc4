//! A replica: it follows the log of its primary, reports its progress, and applies the entries one at a time.
//!
//! It applies what is on its disk, whether or not the primary has acknowledged it. If a new primary lacks some of its entries, it
//! discards them and rebuilds its state from the rest of its log.
//!
//! A primary whose disk has lost entries returns in the same epoch, and cannot know of the loss. So each report names a prefix of the
//! replica's log, and a primary that lacks it tells the replica to resynchronise.

use std::collections::BTreeMap;

use partita_host::{ComputationId, NodeId, NodeSet};

use super::entry::SharedEntry;
use super::machine::Tables;
use super::message::{Echo, ReplicaProgress, ReplicationMessage as Message, Shipment, Standing};
use super::settings::PrimaryReplicaSafeguard as Safeguard;
use super::shipping::WINDOW;
use super::wal::LogPrefix;
use super::{Cx, DISCARDED, NodeRole, PrimaryReplicaNode, points};

/// A replica's end of the stream from its primary.
#[derive(Clone, Debug, Default)]
pub(super) struct Upstream {
    epoch: u64,
    /// The index up to which this log is known to equal the primary's.
    matched: u64,
    /// The receipt for the newest shipment.
    echo: Echo,
    isolation: Option<Isolation>,
    reported: ReplicaProgress,
    /// Shipments that have overtaken earlier ones, by the index before their entries.
    early: BTreeMap<u64, Shipment>,
}

/// A series of consecutive shipments which say that the primary is isolated. Times are on the monotonic clock.
#[derive(Clone, Debug)]
struct Isolation {
    /// When the first and the last one arrived.
    first: u64,
    last: u64,
    /// The replicas that have lost the primary meanwhile, and have polled this node.
    pollers: NodeSet,
}

impl Upstream {
    pub(super) fn note_poll(&mut self, from: NodeId) {
        if let Some(isolation) = &mut self.isolation {
            isolation.pollers.insert(from);
        }
    }
}

impl PrimaryReplicaNode {
    pub(super) fn take_shipment(&mut self, from: NodeId, shipment: &Shipment, cx: &mut Cx<'_>) {
        let is_replica = matches!(self.role, NodeRole::Replica);
        let epoch = self.wal.epoch();
        if shipment.epoch < epoch && (self.settings.has(Safeguard::RejectOldEpochs) || !is_replica) {
            return cx.send(from, Message::NewerEpoch { epoch });
        }
        self.primary = Some(from);
        if shipment.epoch > epoch || !is_replica {
            self.follow(shipment.epoch, Some(from), cx);
        }
        if self.upstream.epoch != shipment.epoch {
            self.upstream = Upstream { epoch: shipment.epoch, ..Upstream::default() };
        }
        let renews = self.trusts_primary(shipment.standing, cx);
        if renews {
            self.hear_primary(cx);
        }
        self.upstream.echo = Echo { sent_at: self.upstream.echo.sent_at.max(shipment.sent_at), renews };
        if let Some(own) = self.rival_prefix(shipment) {
            self.send_progress(from, own, cx);
        } else if self.append_shipment(shipment, cx) {
            while let Some(early) = self.upstream.early.first_entry().filter(|it| *it.key() <= self.upstream.matched)
            {
                let early = early.remove();
                if self.rival_prefix(&early).is_none() {
                    self.append_shipment(&early, cx);
                }
            }
            self.report(shipment.is_probe, cx);
        } else if shipment.is_probe {
            let last = self.wal.last_possible_match(shipment.previous);
            let echo = Echo { sent_at: shipment.sent_at, renews };
            cx.send(from, Message::Missing { epoch: shipment.epoch, echo, last });
        } else if (self.upstream.early.len() as u64) < WINDOW {
            self.upstream.early.insert(shipment.previous.index, shipment.clone());
        }
    }

    /// Returns whether a shipment postpones a failover. An isolated primary gets all of `failover.after` to regain its lease, as it
    /// needs to when a partition has just healed. A node in the primary's minority abandons it only if its own vote could complete
    /// a majority.
    fn trusts_primary(&mut self, standing: Standing, cx: &mut Cx<'_>) -> bool {
        let earlier = self.upstream.isolation.take();
        let Some(failover) = self.settings.failover.filter(|_| standing != Standing::Connected) else { return true };
        let (now, after) = (cx.monotonic_now(), failover.after.as_nanos());
        let (first, pollers) = earlier
            .filter(|it| now - it.last < after)
            .map_or_else(|| (now, NodeSet::default()), |it| (it.first, it.pollers));
        // Witnesses never poll, so each of them may have lost the primary too.
        let voters = pollers.len() + failover.witnesses as usize + usize::from(!self.is_witness());
        let is_vote_wanted = !pollers.is_empty() && (failover.only_witnesses_vote || voters >= cx.majority());
        self.upstream.isolation = Some(Isolation { first, last: now, pollers });
        now - first <= after || standing == Standing::InMinority && !is_vote_wanted
    }

    /// Detects from a shipment that this log has other entries than the primary's at the same positions, and returns the prefix
    /// that differs.
    fn rival_prefix(&self, Shipment { previous, prefix, entries, .. }: &Shipment) -> Option<LogPrefix> {
        if self.wal.position(previous.index) != *previous {
            return None;
        }
        let own = self.wal.between(previous.index, u64::MAX);
        let shared = entries.iter().zip(own).take_while(|(entry, own)| entry.epoch == own.epoch);
        let theirs = shared.fold(*prefix, |prefix, (entry, _)| prefix.with(entry));
        Some(self.wal.prefix(theirs.index)).filter(|&own| own != theirs)
    }

    /// Discards the entries that the primary has lost, and asks for its log from there. A duplicate of the message has no effect.
    pub(super) fn resynchronise(&mut self, primary: NodeId, (lost, kept): (LogPrefix, LogPrefix), cx: &mut Cx<'_>) {
        if !matches!(self.role, NodeRole::Replica) || !self.wal.begins_with(lost) {
            return;
        }
        self.discard_after(if self.wal.begins_with(kept) { kept.index } else { 0 }, cx);
        let Upstream { epoch, echo, .. } = self.upstream;
        self.upstream = Upstream { epoch, echo, ..Upstream::default() };
        cx.send(primary, Message::Missing { epoch, echo, last: self.wal.last() });
    }

    /// Appends the entries of a shipment, and returns whether this log has the entry before them.
    fn append_shipment(&mut self, Shipment { previous, entries, .. }: &Shipment, cx: &mut Cx<'_>) -> bool {
        if self.wal.position(previous.index) != *previous {
            return false;
        }
        for (index, entry) in (previous.index + 1..).zip(entries) {
            match self.wal.get(index) {
                Some(own) if own.epoch == entry.epoch => continue,
                Some(_) => self.discard_after(index - 1, cx),
                None => {}
            }
            self.wal.append(SharedEntry::clone(entry), self.tables.applied, cx);
        }
        self.upstream.matched = self.upstream.matched.max(previous.index + entries.len() as u64);
        true
    }

    fn discard_after(&mut self, last: u64, cx: &mut Cx<'_>) {
        cx.reached("a node discarded entries that the new primary lacks");
        let discarded = self.wal.between(last, u64::MAX).iter().filter(|entry| !entry.is_of_feed());
        cx.count_many(DISCARDED, discarded.count() as u64);
        self.wal.truncate(last);
        if self.tables.applied > last && self.settings.has(Safeguard::RollBack) {
            self.rebuild(last);
        }
        self.tables.applied = self.tables.applied.min(last);
    }

    /// Rebuilds the tables by replaying the log up to an index.
    pub(super) fn rebuild(&mut self, upto: u64) {
        let feed = self.tables.feed.as_ref().map(|feed| Box::new(feed.emptied()));
        self.tables = Tables::new(&self.settings);
        self.tables.feed = feed;
        for entry in self.wal.between(0, upto) {
            self.tables.apply(entry);
        }
    }

    /// Reports progress to the primary if it has asked, if more is applied, or if the stage that `wait_for` names has advanced.
    pub(super) fn report(&mut self, is_asked: bool, cx: &mut Cx<'_>) {
        let (NodeRole::Replica, Some(primary)) = (&self.role, self.primary) else { return };
        let (Upstream { epoch, matched, reported, .. }, progress) = (&self.upstream, self.progress());
        let is_awaited = self.settings.wait_for.is_some_and(|wait| progress.at(wait.until) > reported.at(wait.until));
        let is_news = is_awaited || progress.applied > reported.applied;
        if is_asked || is_news && !cx.maybe(points::SKIP_REPORT.name) {
            // Every entry of this epoch has come from the primary, even if no shipment has shown it since this node started.
            let last = self.wal.last();
            let prefix = self.wal.prefix(if last.epoch == *epoch { last.index } else { *matched });
            self.send_progress(primary, prefix, cx);
        }
    }

    fn progress(&self) -> ReplicaProgress {
        let matched = self.upstream.matched;
        let own = ReplicaProgress { received: matched, synced: self.wal.synced(), applied: self.tables.applied };
        own.combine(ReplicaProgress::all(matched), u64::min)
    }

    /// Sends the progress, capped at the end of `prefix`, which the primary compares with its own log.
    fn send_progress(&mut self, primary: NodeId, prefix: LogPrefix, cx: &mut Cx<'_>) {
        let Upstream { epoch, echo, .. } = self.upstream;
        let progress = self.progress().combine(ReplicaProgress::all(prefix.index), u64::min);
        self.upstream.reported = progress;
        cx.send(primary, Message::Progress { epoch, echo, progress, prefix });
    }

    /// Returns the index up to which entries may be applied. A primary hides the writes that it has not acknowledged.
    fn applicable(&self) -> u64 {
        match &self.role {
            NodeRole::Primary(primacy) if self.settings.has(Safeguard::HideUnacknowledged) => {
                primacy.confirmed.unwrap_or(primacy.inherited).min(self.wal.synced())
            }
            _ => self.wal.synced(),
        }
    }

    /// Applies entries until one needs processor time, and starts the computation for that one. Offsets of the change feed need
    /// none, and nor do the primary's own writes, whose cost belongs to the request.
    pub(super) fn apply(&mut self, cx: &mut Cx<'_>) {
        while self.applying.is_none() && self.tables.applied < self.applicable() {
            let is_own = matches!(&self.role, NodeRole::Primary(primacy) if self.tables.applied >= primacy.inherited);
            let is_of_feed = self.wal.get(self.tables.applied + 1).is_some_and(|entry| entry.is_of_feed());
            match self.settings.apply.as_ref().filter(|_| !is_own && !is_of_feed) {
                Some(work) => {
                    let work = work.sample(cx.random());
                    self.applying = Some(cx.compute(work));
                }
                None => self.apply_next(),
            }
        }

        if self.settings.apply.is_some() {
            cx.internals().show_unapplied(self.applicable().saturating_sub(self.tables.applied));
        }
    }

    /// Applies the next entry when its computation has ended.
    pub(super) fn finish_applying(&mut self, computation: ComputationId) {
        if self.applying.take_if(|own| *own == computation).is_some() && self.tables.applied < self.applicable() {
            self.apply_next();
        }
    }

    fn apply_next(&mut self) {
        let Some(entry) = self.wal.get(self.tables.applied + 1) else { return };
        let reply = self.tables.apply(entry);
        if let NodeRole::Primary(primacy) = &mut self.role {
            primacy.keep_reply(self.tables.applied, reply);
        }
    }
}
