//! `raft::Storage` in memory, and its records in the write-ahead log.

use protobuf::Message as _;
use raft::prelude::{ConfState, Entry, HardState, Snapshot};
use raft::{GetEntriesContext, RaftState, StorageError};

use crate::registers::{decode, encode};

pub struct MemoryStorage {
    pub hard_state: HardState,
    pub snapshot: Snapshot,
    /// The entries after the snapshot.
    pub entries: Vec<Entry>,
}

/// Encodes the parts of a `Ready` that must be durable, as one atomic record.
pub fn record(snapshot: &Snapshot, entries: &[Entry], hard_state: &HardState) -> Vec<u8> {
    let bytes = |message: &dyn protobuf::Message| message.write_to_bytes().expect("a complete message");
    encode(&(bytes(snapshot), entries.iter().map(|entry| bytes(entry)).collect::<Vec<_>>(), bytes(hard_state)))
}

impl MemoryStorage {
    /// Replays the records. Every server starts from the same initial voters, including those that join later.
    pub fn recover(voters: ConfState, records: &[Vec<u8>]) -> protobuf::ProtobufResult<Self> {
        let mut storage = Self { hard_state: HardState::new(), snapshot: Snapshot::new(), entries: Vec::new() };
        storage.snapshot.mut_metadata().set_conf_state(voters);
        for record in records {
            let (snapshot, entries, hard_state): (&[u8], Vec<&[u8]>, &[u8]) = decode(record);
            let entries = entries.into_iter().map(Entry::parse_from_bytes).collect::<Result<Vec<_>, _>>()?;
            storage.write(&Snapshot::parse_from_bytes(snapshot)?, &entries);
            storage.hard_state = HardState::parse_from_bytes(hard_state)?;
        }
        Ok(storage)
    }

    /// A snapshot replaces the whole log, and entries replace the suffix from their index on.
    pub fn write(&mut self, snapshot: &Snapshot, entries: &[Entry]) {
        if !snapshot.is_empty() {
            (self.snapshot, self.entries) = (snapshot.clone(), Vec::new());
        }
        if let Some(first) = entries.first() {
            self.entries.truncate(self.position(first.index));
            self.entries.extend_from_slice(entries);
        }
    }

    /// Replaces the entries up to `index` with a snapshot.
    pub fn compact(&mut self, index: u64, members: ConfState, data: Vec<u8>) {
        let last = self.entries.drain(..=self.position(index)).next_back().expect("an entry to compact");
        self.snapshot.data = data.into();
        let metadata = self.snapshot.mut_metadata();
        (metadata.index, metadata.term) = (index, last.term);
        metadata.set_conf_state(members);
    }

    pub fn snapshot_index(&self) -> u64 {
        self.snapshot.get_metadata().index
    }

    fn position(&self, index: u64) -> usize {
        (index - self.snapshot_index() - 1) as usize
    }
}

impl raft::Storage for MemoryStorage {
    fn initial_state(&self) -> raft::Result<RaftState> {
        Ok(RaftState::new(self.hard_state.clone(), self.snapshot.get_metadata().get_conf_state().clone()))
    }

    fn entries(
        &self,
        low: u64,
        high: u64,
        max: impl Into<Option<u64>>,
        _: GetEntriesContext,
    ) -> raft::Result<Vec<Entry>> {
        if low <= self.snapshot_index() {
            return Err(StorageError::Compacted.into());
        }
        let mut entries = self.entries[self.position(low)..self.position(high)].to_vec();
        raft::util::limit_size(&mut entries, max.into());
        Ok(entries)
    }

    fn term(&self, index: u64) -> raft::Result<u64> {
        match index.cmp(&self.snapshot_index()) {
            std::cmp::Ordering::Less => Err(StorageError::Compacted.into()),
            std::cmp::Ordering::Equal => Ok(self.snapshot.get_metadata().term),
            std::cmp::Ordering::Greater => {
                Ok(self.entries.get(self.position(index)).ok_or(StorageError::Unavailable)?.term)
            }
        }
    }

    fn first_index(&self) -> raft::Result<u64> {
        Ok(self.snapshot_index() + 1)
    }

    fn last_index(&self) -> raft::Result<u64> {
        Ok(self.snapshot_index() + self.entries.len() as u64)
    }

    fn snapshot(&self, _request_index: u64, _to: u64) -> raft::Result<Snapshot> {
        Ok(self.snapshot.clone())
    }
}
