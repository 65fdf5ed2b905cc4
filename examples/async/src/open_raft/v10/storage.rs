//! The storage traits of 0.10.

use std::io;
use std::ops::RangeBounds;

use futures_util::{Stream, TryStreamExt};
use openraft10::storage::{EntryResponder, IOFlushed, RaftLogStorage, RaftStateMachine};
use openraft10::type_config::alias::{EntryOf, LogIdOf, SnapshotMetaOf, StoredMembershipOf, VoteOf};
use openraft10::{EntryPayload, LogState, RaftLogReader, RaftSnapshotBuilder};

use super::{Snapshot, Types};
use crate::open_raft::storage::{Payload, Record, Registers, Schema, Storage};

type Members = StoredMembershipOf<Types>;
type Meta = SnapshotMetaOf<Types>;

impl Schema for Types {
    type Vote = VoteOf<Types>;
    type LogId = LogIdOf<Types>;
    type Entry = EntryOf<Types>;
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
        Meta { last_log_id, last_membership }
    }

    fn last_log_id(meta: &Meta) -> Option<Self::LogId> {
        meta.last_log_id
    }

    fn members(meta: &Meta) -> Members {
        meta.last_membership.clone()
    }
}

fn snapshot((meta, registers): (Meta, Registers)) -> Snapshot {
    Snapshot { meta, snapshot: registers }
}

impl RaftLogReader<Types> for Storage<Types> {
    async fn try_get_log_entries<R: RangeBounds<u64> + Send>(&mut self, range: R) -> io::Result<Vec<EntryOf<Types>>> {
        Ok(self.entries(range))
    }

    async fn read_vote(&mut self) -> io::Result<Option<VoteOf<Types>>> {
        Ok(self.vote())
    }
}

impl RaftLogStorage<Types> for Storage<Types> {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> io::Result<LogState<Types>> {
        Ok(LogState { last_purged_log_id: self.last_purged(), last_log_id: self.last_log_id() })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &VoteOf<Types>) -> io::Result<()> {
        self.write(Record::Vote(*vote)).await;
        Ok(())
    }

    async fn save_committed(&mut self, committed: Option<LogIdOf<Types>>) -> io::Result<()> {
        self.commit(committed).await;
        Ok(())
    }

    async fn read_committed(&mut self) -> io::Result<Option<LogIdOf<Types>>> {
        Ok(self.committed())
    }

    async fn append<I>(&mut self, entries: I, flushed: IOFlushed<Types>) -> io::Result<()>
    where
        I: IntoIterator<Item = EntryOf<Types>> + Send,
    {
        self.extend(entries.into_iter().collect(), || flushed.io_completed(Ok(())));
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogIdOf<Types>>) -> io::Result<()> {
        self.write(Record::Truncate(last.map_or(0, |last| last.index + 1))).await;
        Ok(())
    }

    async fn purge(&mut self, last: LogIdOf<Types>) -> io::Result<()> {
        self.purge_up_to(last).await;
        Ok(())
    }
}

impl RaftSnapshotBuilder<Types> for Storage<Types> {
    type SnapshotData = Registers;

    async fn build_snapshot(&mut self) -> io::Result<Snapshot> {
        Ok(snapshot(self.take_snapshot().await))
    }
}

impl RaftStateMachine<Types> for Storage<Types> {
    type SnapshotData = Registers;
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> io::Result<(Option<LogIdOf<Types>>, Members)> {
        Ok(self.applied())
    }

    async fn apply<S>(&mut self, mut entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<Types>>> + Unpin + Send,
    {
        while let Some((entry, responder)) = entries.try_next().await? {
            let applied = self.apply_entry(entry);
            if let Some(responder) = responder {
                responder.send(applied);
            }
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn install_snapshot(&mut self, meta: &Meta, registers: Registers) -> io::Result<()> {
        self.install(meta, registers).await;
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<Snapshot>> {
        Ok(self.snapshot().map(snapshot))
    }
}
