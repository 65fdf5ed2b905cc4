//! The storage traits of 0.9.

use std::io::Cursor;
use std::ops::RangeBounds;

use openraft::storage::{LogFlushed, RaftLogStorage, RaftStateMachine};
use openraft::{
    EmptyNode, Entry, EntryPayload, LogId, LogState, RaftLogReader, RaftSnapshotBuilder, Snapshot, SnapshotMeta,
    StorageError, StoredMembership, Vote,
};

use super::Types;
use crate::open_raft::storage::{Applied, Payload, Record, Registers, Schema, Storage, json};

type Stored<T> = Result<T, StorageError<u64>>;
type Members = StoredMembership<u64, EmptyNode>;
type Meta = SnapshotMeta<u64, EmptyNode>;

impl Schema for Types {
    type Vote = Vote<u64>;
    type LogId = LogId<u64>;
    type Entry = Entry<Types>;
    type Members = Members;
    type Meta = Meta;

    fn index(log_id: Self::LogId) -> u64 {
        log_id.index
    }

    fn log_id(entry: &Self::Entry) -> Self::LogId {
        entry.log_id
    }

    fn payload(entry: Self::Entry) -> Payload<Members> {
        match entry.payload {
            EntryPayload::Normal(command) => Payload::Command(command),
            EntryPayload::Membership(members) => Payload::Members(Members::new(Some(entry.log_id), members)),
            EntryPayload::Blank => Payload::Blank,
        }
    }

    fn meta(last_log_id: Option<Self::LogId>, last_membership: Members) -> Meta {
        let snapshot_id = last_log_id.map(|last| last.to_string()).unwrap_or_default();
        Meta { last_log_id, last_membership, snapshot_id }
    }

    fn last_log_id(meta: &Meta) -> Option<Self::LogId> {
        meta.last_log_id
    }

    fn members(meta: &Meta) -> Members {
        meta.last_membership.clone()
    }
}

fn snapshot((meta, registers): (Meta, Registers)) -> Snapshot<Types> {
    Snapshot { meta, snapshot: Box::new(Cursor::new(json(&registers))) }
}

impl RaftLogReader<Types> for Storage<Types> {
    async fn try_get_log_entries<R: RangeBounds<u64> + Send>(&mut self, range: R) -> Stored<Vec<Entry<Types>>> {
        Ok(self.entries(range))
    }
}

impl RaftLogStorage<Types> for Storage<Types> {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Stored<LogState<Types>> {
        Ok(LogState { last_purged_log_id: self.last_purged(), last_log_id: self.last_log_id() })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote<u64>) -> Stored<()> {
        self.write(Record::Vote(*vote)).await;
        Ok(())
    }

    async fn read_vote(&mut self) -> Stored<Option<Vote<u64>>> {
        Ok(self.vote())
    }

    async fn save_committed(&mut self, committed: Option<LogId<u64>>) -> Stored<()> {
        self.commit(committed).await;
        Ok(())
    }

    async fn read_committed(&mut self) -> Stored<Option<LogId<u64>>> {
        Ok(self.committed())
    }

    async fn append<I>(&mut self, entries: I, flushed: LogFlushed<Types>) -> Stored<()>
    where
        I: IntoIterator<Item = Entry<Types>> + Send,
    {
        self.extend(entries.into_iter().collect(), || flushed.log_io_completed(Ok(())));
        Ok(())
    }

    async fn truncate(&mut self, from: LogId<u64>) -> Stored<()> {
        self.write(Record::Truncate(from.index)).await;
        Ok(())
    }

    async fn purge(&mut self, last: LogId<u64>) -> Stored<()> {
        self.purge_up_to(last).await;
        Ok(())
    }
}

impl RaftSnapshotBuilder<Types> for Storage<Types> {
    async fn build_snapshot(&mut self) -> Stored<Snapshot<Types>> {
        Ok(snapshot(self.take_snapshot().await))
    }
}

impl RaftStateMachine<Types> for Storage<Types> {
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> Stored<(Option<LogId<u64>>, Members)> {
        Ok(self.applied())
    }

    async fn apply<I: IntoIterator<Item = Entry<Types>> + Send>(&mut self, entries: I) -> Stored<Vec<Applied>> {
        Ok(entries.into_iter().map(|entry| self.apply_entry(entry)).collect())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn begin_receiving_snapshot(&mut self) -> Stored<Box<Cursor<Vec<u8>>>> {
        Ok(Box::default())
    }

    async fn install_snapshot(&mut self, meta: &Meta, data: Box<Cursor<Vec<u8>>>) -> Stored<()> {
        self.install(meta, serde_json::from_slice(data.get_ref()).expect("a complete snapshot")).await;
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Stored<Option<Snapshot<Types>>> {
        Ok(self.snapshot().map(snapshot))
    }
}
