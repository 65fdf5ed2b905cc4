//! The write-ahead log of a node: its entries, its epoch and its vote, in memory and on its disk.
//!
//! Records never change. An entry that replaces another is appended, and recovery uses the later record. The log is not compacted,
//! as if every segment were archived, so a replica can catch up from any position.

use std::collections::VecDeque;

use partita_host::{DiskId, DiskResult};
use partita_kernel::stable_hash;

use super::Cx;
use super::entry::{SharedEntry, WalContent, WalEntry, WalPosition};
use crate::log::{Acceptance, Log, LogEvent, LogRecord, RecordReader, put_number};

/// The epoch in which replica 0 is the primary, without an election.
pub(super) const FIRST_EPOCH: u64 = 1;

#[derive(Clone, Debug)]
enum WalRecord {
    /// The epoch, and the replica for which this node has voted in it.
    Epoch { epoch: u64, vote: Option<u32> },
    /// An entry, which replaces those from its index on. `applied` is a checkpoint of the state machine.
    Entry { index: u64, applied: u64, entry: SharedEntry },
}

const EPOCH: u64 = 0;

impl LogRecord for WalRecord {
    fn encode(&self, bytes: &mut Vec<u8>) {
        match self {
            Self::Epoch { epoch, vote } => {
                let vote = vote.map_or(0, |replica| u64::from(replica) + 1);
                [EPOCH, *epoch, vote].into_iter().for_each(|number| put_number(number, bytes));
            }
            Self::Entry { index, applied, entry } => {
                put_number(*index, bytes);
                put_number(*applied, bytes);
                entry.encode(bytes);
            }
        }
    }

    fn decode(fields: &mut RecordReader<'_>) -> Option<Self> {
        Some(match (fields.number()?, fields.number()?) {
            (EPOCH, epoch) => {
                Self::Epoch { epoch, vote: fields.number()?.checked_sub(1).map(u32::try_from).transpose().ok()? }
            }
            (index, applied) => Self::Entry { index, applied, entry: SharedEntry::new(WalEntry::decode(fields)?) },
        })
    }
}

/// Identifies the beginning of a log, up to an index. A position does not suffice, because a primary whose disk has lost entries
/// writes others at the same positions.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub struct LogPrefix {
    pub(super) index: u64,
    checksum: u64,
}

impl LogPrefix {
    /// Returns the prefix that continues this one with an entry. The checksum covers its form on disk, so it survives a restart.
    pub(super) fn with(self, entry: &WalEntry) -> Self {
        let mut bytes = Vec::with_capacity(64);
        entry.encode(&mut bytes);
        Self { index: self.index + 1, checksum: stable_hash(&(self.checksum, bytes)) }
    }
}

/// The meaning of a completed disk operation.
pub(super) enum WalEvent {
    Nothing,
    /// The log is recovered. The entries up to this index had been applied.
    Opened(u64),
    /// More records are durable.
    Synced,
    Failed,
}

#[derive(Clone, Debug)]
pub(super) struct Wal {
    file: Log<WalRecord>,
    /// The first entry has the index 1.
    entries: Vec<SharedEntry>,
    /// The checksum of the log up to each entry.
    checksums: Vec<u64>,
    epoch: u64,
    vote: Option<u32>,
    persists_epoch: bool,
    /// The record number of the most recent `WalRecord::Epoch`.
    epoch_record: u64,
    /// The index up to which the entries are durable.
    synced: u64,
    /// The record number and the index of each entry that is not durable yet.
    unsynced: VecDeque<(u64, u64)>,
    /// The last checkpoint that the recovery has found.
    checkpoint: u64,
}

impl Wal {
    pub(super) const fn new(persists_epoch: bool) -> Self {
        Self {
            file: Log::new("wal", Acceptance::Durable),
            entries: Vec::new(),
            checksums: Vec::new(),
            epoch: FIRST_EPOCH,
            vote: Some(0),
            persists_epoch,
            epoch_record: 0,
            synced: 0,
            unsynced: VecDeque::new(),
            checkpoint: 0,
        }
    }

    pub(super) fn open(&mut self, cx: &mut Cx<'_>) {
        self.file.open(cx);
    }

    pub(super) const fn epoch(&self) -> u64 {
        self.epoch
    }

    pub(super) const fn vote(&self) -> Option<u32> {
        self.vote
    }

    pub(super) const fn synced(&self) -> u64 {
        self.synced
    }

    /// Returns the entries after one index, up to and including another.
    pub(super) fn between(&self, after: u64, upto: u64) -> &[SharedEntry] {
        let upto = upto.min(self.last().index);
        &self.entries[after.min(upto) as usize..upto as usize]
    }

    pub(super) fn get(&self, index: u64) -> Option<&SharedEntry> {
        self.entries.get(usize::try_from(index.checked_sub(1)?).ok()?)
    }

    /// Returns the position of an entry. The epoch is 0 if there is no such entry.
    pub(super) fn position(&self, index: u64) -> WalPosition {
        WalPosition { epoch: self.get(index).map_or(0, |entry| entry.epoch), index }
    }

    pub(super) fn last(&self) -> WalPosition {
        self.position(self.entries.len() as u64)
    }

    /// Returns the prefix up to an index, or the whole log if that is shorter.
    pub(super) fn prefix(&self, index: u64) -> LogPrefix {
        let index = index.min(self.checksums.len() as u64);
        LogPrefix { index, checksum: index.checked_sub(1).map_or(0, |place| self.checksums[place as usize]) }
    }

    pub(super) fn begins_with(&self, prefix: LogPrefix) -> bool {
        self.prefix(prefix.index) == prefix
    }

    /// Returns the last position up to which this log may equal another one that contains `other`.
    pub(super) fn last_possible_match(&self, other: WalPosition) -> WalPosition {
        self.position(self.between(0, other.index).partition_point(|entry| entry.epoch <= other.epoch) as u64)
    }

    /// Returns the replica that is the primary of the current epoch, if the log shows it.
    pub(super) fn primary(&self) -> Option<u32> {
        let first = self.entries.get(self.entries.partition_point(|entry| entry.epoch < self.epoch));
        match first.map(|entry| &entry.content) {
            Some(WalContent::Promotion(replica)) => Some(*replica),
            _ => (self.epoch == FIRST_EPOCH).then_some(0),
        }
    }

    /// Sets the epoch and the vote, and begins to make them durable.
    pub(super) fn set_epoch(&mut self, epoch: u64, vote: Option<u32>, cx: &mut Cx<'_>) {
        (self.epoch, self.vote) = (epoch, vote);
        if self.persists_epoch {
            self.epoch_record = self.file.push(WalRecord::Epoch { epoch, vote }, cx).unwrap_or(u64::MAX);
        }
    }

    pub(super) const fn is_epoch_synced(&self) -> bool {
        self.epoch_record <= self.file.accepted()
    }

    /// Appends an entry, begins to make it durable, and returns its index.
    pub(super) fn append(&mut self, entry: SharedEntry, applied: u64, cx: &mut Cx<'_>) -> u64 {
        self.push(SharedEntry::clone(&entry));
        let index = self.entries.len() as u64;
        self.unsynced.extend(self.file.push(WalRecord::Entry { index, applied, entry }, cx).map(|it| (it, index)));
        index
    }

    fn push(&mut self, entry: SharedEntry) {
        self.checksums.push(self.prefix(u64::MAX).with(&entry).checksum);
        self.entries.push(entry);
    }

    /// Removes the entries after an index. On disk they are superseded only when the next entry is appended.
    pub(super) fn truncate(&mut self, last: u64) {
        self.entries.truncate(usize::try_from(last).unwrap_or(usize::MAX));
        self.checksums.truncate(self.entries.len());
        self.synced = self.synced.min(last);
        self.unsynced.retain(|&(_, index)| index <= last);
    }

    pub(super) fn disk(&mut self, done: DiskId, result: &DiskResult, cx: &mut Cx<'_>) -> WalEvent {
        match self.file.disk(done, result, cx) {
            LogEvent::Nothing => WalEvent::Nothing,
            LogEvent::Recovered(records) => {
                records.into_iter().for_each(|(_, record)| self.recover(record));
                WalEvent::Nothing
            }
            LogEvent::Opened => {
                self.synced = self.last().index;
                WalEvent::Opened(self.checkpoint)
            }
            LogEvent::Accepted(_) => {
                while let Some(&(_, index)) = self.unsynced.front().filter(|it| it.0 <= self.file.accepted()) {
                    self.synced = index;
                    self.unsynced.pop_front();
                }
                WalEvent::Synced
            }
            LogEvent::Failed(_) => WalEvent::Failed,
        }
    }

    fn recover(&mut self, record: WalRecord) {
        match record {
            WalRecord::Epoch { epoch, vote } => (self.epoch, self.vote) = (epoch, vote),
            WalRecord::Entry { index, applied, entry } => {
                if entry.epoch > self.epoch {
                    (self.epoch, self.vote) = (entry.epoch, None);
                }
                self.truncate(index - 1);
                self.push(entry);
                self.checkpoint = applied;
            }
        }
    }

    /// Returns the reason why the log takes no records, if there is one.
    pub(super) const fn waits_for(&self) -> Option<&'static str> {
        self.file.waits_for()
    }
}
