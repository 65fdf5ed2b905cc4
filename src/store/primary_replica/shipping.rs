//! The primary's side of log shipping: the stream to each replica, the replicas' progress, and their lag.
//!
//! The primary ships an entry when it is on its own disk, as PostgreSQL does. So no replica has an entry that a restarted primary
//! lacks, unless its disk has lost it. It sends without waiting for answers, and the next heartbeat detects a lost message.

use std::collections::VecDeque;

use partita_host::NodeId;
use partita_kernel::Span;

use super::entry::WalPosition;
use super::message::{ReplicaProgress, ReplicationMessage, Shipment, Standing};
use super::settings::{PrimaryReplica, ReplicationWait};
use super::wal::Wal;
use super::{Cx, points};

/// The largest number of entries in a message.
const ENTRIES_PER_MESSAGE: u64 = 64;

/// The largest number of entries that are sent to a replica and not confirmed.
pub(super) const WINDOW: u64 = 4_096;

/// The longest time from the sync of an entry at the primary until the primary knows that a replica has applied it.
const LAG: &str = "replication_lag";

/// The gauge of the entries that the slowest replica has yet to apply.
const BACKLOG: &str = "replication_backlog";

/// The primary's knowledge of another node.
#[derive(Clone, Debug)]
struct ReplicaStream {
    node: NodeId,
    has_data: bool,
    is_voter: bool,
    /// The index of the last entry that was sent.
    sent: u64,
    progress: ReplicaProgress,
    /// The time of the last rewind. Answers to earlier probes are outdated.
    rewound_at: u64,
    /// The latest time after which the node is known to have heard the primary.
    heard_at: Option<u64>,
    /// Like `heard_at`, but only for answers that renew the lease.
    renewed_at: Option<u64>,
    /// The primary's connectivity, as shipments report it to this node.
    standing: Standing,
}

/// The streams of a primary. All times are on its monotonic clock.
#[derive(Clone, Debug)]
pub(super) struct Shipper {
    streams: Vec<ReplicaStream>,
    /// The number of other voters that the primary needs for a majority.
    others_needed: usize,
    /// The last index and the time of each sync, for the entries that some replica has not applied.
    syncs: VecDeque<(u64, u64)>,
}

impl Shipper {
    /// Returns streams that begin at the end of the durable log.
    pub(super) fn new(wal: &Wal, settings: &PrimaryReplica, cx: &mut Cx<'_>) -> Self {
        let (me, now, replicas) = (cx.me(), cx.monotonic_now(), settings.replicas);
        let stream = |(number, node)| ReplicaStream {
            node,
            has_data: number < replicas,
            is_voter: number >= settings.first_voter(),
            sent: if number < replicas { wal.synced() } else { 0 },
            progress: ReplicaProgress::default(),
            rewound_at: now,
            heard_at: None,
            renewed_at: None,
            standing: Standing::Connected,
        };
        let streams = (0..).zip(cx.replicas()).filter(|&(_, node)| node != me).map(stream).collect();
        Self { streams, others_needed: settings.others_needed(), syncs: VecDeque::from([(wal.synced(), now)]) }
    }

    /// Ships the entries that have become durable.
    pub(super) fn ship_synced(&mut self, wal: &Wal, cx: &mut Cx<'_>) {
        self.syncs.push_back((wal.synced(), cx.monotonic_now()));
        self.streams.iter_mut().for_each(|stream| stream.ship(wal, false, cx));
        self.show_backlog(wal, cx);
    }

    pub(super) fn heartbeat(&mut self, wal: &Wal, cx: &mut Cx<'_>) {
        for stream in &mut self.streams {
            if stream.has_data && cx.maybe(points::SHIP_AGAIN.name) {
                stream.sent = stream.sent.min(stream.progress.received).saturating_sub(1);
            }
            stream.ship(wal, true, cx);
        }
        // A silent replica lags too.
        if let Some(slowest) = self.applied().min() {
            self.measure_lag(slowest, wal, cx);
        }
    }

    /// Notes that a node has heard the primary after this time, and whether its answer renews the lease.
    pub(super) fn note_contact(&mut self, from: NodeId, at: u64, renews: bool) {
        let Some(stream) = self.stream(from) else { return };
        stream.heard_at = stream.heard_at.max(Some(at));
        stream.renewed_at = stream.renewed_at.max(renews.then_some(at));
    }

    /// Updates the connectivity that shipments report. A node counts as answering if it has heard the primary within `silence`.
    pub(super) fn judge_isolation(&mut self, may_answer: bool, silence: Span, cx: &mut Cx<'_>) {
        let now = cx.monotonic_now();
        let answers =
            |stream: &ReplicaStream| stream.heard_at.is_some_and(|at| now.saturating_sub(at) < silence.as_nanos());
        let is_connected =
            may_answer || self.streams.iter().filter(|it| it.is_voter && answers(it)).count() >= self.others_needed;
        for stream in &mut self.streams {
            stream.standing = match (is_connected, answers(stream)) {
                (true, _) => Standing::Connected,
                (false, true) => Standing::InMinority,
                (false, false) => Standing::Deaf,
            };
        }
    }

    pub(super) fn note_progress(&mut self, from: NodeId, progress: ReplicaProgress, wal: &Wal, cx: &mut Cx<'_>) {
        let Some(stream) = self.stream(from).filter(|stream| stream.has_data) else { return };
        let before = stream.progress.applied;
        stream.progress = stream.progress.combine(progress, u64::max);
        stream.ship(wal, false, cx);
        if progress.applied > before {
            self.measure_lag(before, wal, cx);
            self.show_backlog(wal, cx);
        }
    }

    /// Rewinds a replica's stream to the last entry that it may have, and resends from there.
    pub(super) fn rewind(&mut self, from: NodeId, (probed_at, last): (u64, WalPosition), wal: &Wal, cx: &mut Cx<'_>) {
        let Some(stream) = self.stream(from).filter(|stream| stream.rewound_at <= probed_at) else { return };
        cx.reached("the primary went back in its log for a replica");
        stream.sent = wal.last_possible_match(last).index.min(wal.synced());
        stream.progress = stream.progress.combine(ReplicaProgress::all(stream.sent), u64::min);
        stream.rewound_at = cx.monotonic_now();
        stream.send(wal, (stream.sent + ENTRIES_PER_MESSAGE).min(wal.synced()), true, cx);
    }

    /// Returns the highest index that `wait.replicas` replicas have brought to the stage `wait.until`.
    pub(super) fn confirmed(&self, wait: ReplicationWait) -> u64 {
        let indices = self.streams.iter().filter(|it| it.has_data).map(|it| it.progress.at(wait.until));
        kth_largest(indices, wait.replicas as usize).unwrap_or(0)
    }

    /// Returns the latest time after which a majority has renewed the lease of the primary.
    pub(super) fn majority_contact(&self) -> Option<u64> {
        let voters = self.streams.iter().filter(|stream| stream.is_voter);
        kth_largest(voters.filter_map(|stream| stream.renewed_at), self.others_needed)
    }

    /// Returns when the entry after an index became durable, if it has and some replica may still need it.
    pub(super) fn synced_at_after(&self, index: u64) -> Option<u64> {
        self.syncs.get(self.syncs.partition_point(|&(last, _)| last <= index)).map(|&(_, at)| at)
    }

    /// Returns the index that each replica has applied, as far as the primary knows.
    pub(super) fn applied(&self) -> impl Iterator<Item = u64> + Clone {
        self.streams.iter().filter(|stream| stream.has_data).map(|stream| stream.progress.applied)
    }

    /// Resets the gauge, for a primary that steps down.
    pub(super) fn close(cx: &mut Cx<'_>) {
        cx.gauge(BACKLOG, 0);
    }

    fn stream(&mut self, node: NodeId) -> Option<&mut ReplicaStream> {
        self.streams.iter_mut().find(|stream| stream.node == node)
    }

    fn measure_lag(&self, applied: u64, wal: &Wal, cx: &mut Cx<'_>) {
        let since = self.synced_at_after(applied).filter(|_| applied < wal.synced());
        let lag = since.map_or(0, |since| cx.monotonic_now().saturating_sub(since));
        cx.measure(LAG, Span::from_nanos(lag));
    }

    fn show_backlog(&mut self, wal: &Wal, cx: &mut Cx<'_>) {
        let slowest = self.applied().min().unwrap_or(u64::MAX);
        self.syncs.drain(..self.syncs.partition_point(|&(last, _)| last <= slowest));
        // A new primary does not know yet how far the replicas are.
        let known = self.streams.iter().filter(|it| it.has_data && it.heard_at.is_some());
        let behind = known.map(|it| wal.synced().saturating_sub(it.progress.applied)).max();
        cx.gauge(BACKLOG, behind.unwrap_or(0));
    }
}

impl ReplicaStream {
    /// Sends the durable entries that the window allows. A probe is sent even without entries.
    fn ship(&mut self, wal: &Wal, mut is_probe: bool, cx: &mut Cx<'_>) {
        let end = if self.has_data { wal.synced().min(self.progress.received + WINDOW) } else { 0 };
        while is_probe || self.sent < end {
            let is_short = self.sent + 1 < end && cx.maybe(points::SHORT_SHIPMENT.name);
            let upto = end.min(self.sent + if is_short { 1 } else { ENTRIES_PER_MESSAGE });
            self.send(wal, upto.max(self.sent), std::mem::take(&mut is_probe), cx);
        }
    }

    fn send(&mut self, wal: &Wal, upto: u64, is_probe: bool, cx: &mut Cx<'_>) {
        let shipment = Shipment {
            epoch: wal.epoch(),
            previous: wal.position(self.sent),
            prefix: wal.prefix(self.sent),
            entries: wal.between(self.sent, upto).to_vec(),
            sent_at: cx.monotonic_now(),
            standing: self.standing,
            is_probe,
        };
        cx.send(self.node, ReplicationMessage::Ship(shipment));
        self.sent = upto;
    }
}

/// Returns the `k`-th largest number, counted from 1.
fn kth_largest(numbers: impl Iterator<Item = u64> + Clone, k: usize) -> Option<u64> {
    numbers.clone().filter(|&number| numbers.clone().filter(|&other| other >= number).count() >= k).max()
}
