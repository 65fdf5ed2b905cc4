//! The messages between the nodes of `primary_replica`.

use partita_host::Message;

use super::entry::{SharedEntry, WalPosition};
use super::settings::ReplicationStage;
use super::wal::LogPrefix;

/// A replica's receipt for a shipment.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub struct Echo {
    /// The send time of the shipment, on the primary's monotonic clock.
    pub(super) sent_at: u64,
    /// Whether the shipment has reset the replica's failover timeout. Only then does the answer renew the primary's lease.
    pub(super) renews: bool,
}

/// The primary's connectivity, as it reports it to one voter. A primary is isolated if it may not answer requests and no majority
/// has answered its recent shipments.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Standing {
    Connected,
    /// The primary is isolated, but gets the answers of this voter.
    InMinority,
    /// The primary is isolated, and does not get the answers of this voter in time.
    Deaf,
}

/// A part of the primary's log. Without entries it is a heartbeat.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Shipment {
    pub(super) epoch: u64,
    /// The position just before the entries.
    pub(super) previous: WalPosition,
    /// The checksum of the primary's log up to `previous`.
    pub(super) prefix: LogPrefix,
    pub(super) entries: Vec<SharedEntry>,
    /// The primary's monotonic clock. Replicas only echo it.
    pub(super) sent_at: u64,
    pub(super) standing: Standing,
    /// Whether the replica has to answer at once, even if it lacks `previous`.
    pub(super) is_probe: bool,
}

/// The indices up to which a replica has received, synced and applied its primary's log.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub struct ReplicaProgress {
    pub(super) received: u64,
    pub(super) synced: u64,
    pub(super) applied: u64,
}

impl ReplicaProgress {
    pub(super) const fn at(self, stage: ReplicationStage) -> u64 {
        match stage {
            ReplicationStage::Received => self.received,
            ReplicationStage::Synced => self.synced,
            ReplicationStage::Applied => self.applied,
        }
    }

    /// Combines the indices of two reports, stage by stage.
    pub(super) fn combine(self, other: Self, choose: fn(u64, u64) -> u64) -> Self {
        Self {
            received: choose(self.received, other.received),
            synced: choose(self.synced, other.synced),
            applied: choose(self.applied, other.applied),
        }
    }

    pub(super) const fn all(index: u64) -> Self {
        Self { received: index, synced: index, applied: index }
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum ReplicationMessage {
    Ship(Shipment),
    /// A replica's report of its progress. `echo` is of the newest shipment that it has received.
    Progress {
        epoch: u64,
        echo: Echo,
        progress: ReplicaProgress,
        /// A prefix of the replica's log, which the primary compares with its own.
        prefix: LogPrefix,
    },
    /// The answer to a probe whose previous entry the replica lacks. The logs agree at most up to `last`.
    Missing {
        epoch: u64,
        echo: Echo,
        last: WalPosition,
    },
    /// The answer to a shipment of an older epoch.
    NewerEpoch {
        epoch: u64,
    },
    /// Asks whether the voter has lost the primary too.
    Poll,
    Opinion {
        epoch: u64,
        has_lost_primary: bool,
        last: WalPosition,
    },
    RequestVote {
        epoch: u64,
        last: WalPosition,
    },
    Vote {
        epoch: u64,
    },
    /// The primary's log does not begin with the prefix `lost`. A replica with that prefix truncates its log to `kept`, or empties
    /// it if that differs too.
    Resynchronise {
        epoch: u64,
        lost: LogPrefix,
        kept: LogPrefix,
    },
}

impl Message for ReplicationMessage {
    fn kind(&self) -> &'static str {
        match self {
            Self::Ship(shipment) if shipment.entries.is_empty() => "heartbeat",
            Self::Ship(_) => "entries",
            Self::Progress { .. } => "progress",
            Self::Missing { .. } => "missing",
            Self::NewerEpoch { .. } => "newer_epoch",
            Self::Poll => "poll",
            Self::Opinion { .. } => "opinion",
            Self::RequestVote { .. } => "request_vote",
            Self::Vote { .. } => "vote",
            Self::Resynchronise { .. } => "resynchronise",
        }
    }

    fn size_bytes(&self) -> u32 {
        const WITHOUT_ENTRIES: u32 = 41;
        let Self::Ship(Shipment { entries, .. }) = self else { return WITHOUT_ENTRIES };
        entries.iter().fold(WITHOUT_ENTRIES, |sum, entry| sum.saturating_add(entry.size_bytes()))
    }
}
