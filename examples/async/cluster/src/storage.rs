//! The log and the state machine, in memory and without snapshots.

use std::collections::BTreeMap;
use std::io;
use std::ops::RangeBounds;
use std::sync::{Arc, Mutex, MutexGuard};

use futures_util::{Stream, TryStreamExt};
use openraft::storage::{EntryResponder, IOFlushed, RaftLogStorage, RaftStateMachine};
use openraft::type_config::alias::{EntryOf, LogIdOf, SnapshotMetaOf, SnapshotOf, StoredMembershipOf, VoteOf};
use openraft::{EntryPayload, LogState, RaftLogReader, RaftSnapshotBuilder};

use crate::{Types, Write};

#[derive(Clone, Default)]
pub(crate) struct Log(Arc<Mutex<LogContents>>);

#[derive(Default)]
struct LogContents {
    vote: Option<VoteOf<Types>>,
    entries: BTreeMap<u64, EntryOf<Types>>,
}

impl Log {
    fn contents(&self) -> MutexGuard<'_, LogContents> {
        self.0.lock().expect("no holder has panicked")
    }
}

impl RaftLogReader<Types> for Log {
    async fn try_get_log_entries<R: RangeBounds<u64> + Send>(&mut self, range: R) -> io::Result<Vec<EntryOf<Types>>> {
        Ok(self.contents().entries.range(range).map(|(_, entry)| entry.clone()).collect())
    }

    async fn read_vote(&mut self) -> io::Result<Option<VoteOf<Types>>> {
        Ok(self.contents().vote)
    }
}

impl RaftLogStorage<Types> for Log {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> io::Result<LogState<Types>> {
        let last_log_id = self.contents().entries.values().next_back().map(|entry| entry.log_id);
        Ok(LogState { last_purged_log_id: None, last_log_id })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &VoteOf<Types>) -> io::Result<()> {
        self.contents().vote = Some(*vote);
        Ok(())
    }

    async fn append<I>(&mut self, entries: I, flushed: IOFlushed<Types>) -> io::Result<()>
    where
        I: IntoIterator<Item = EntryOf<Types>> + Send,
    {
        self.contents().entries.extend(entries.into_iter().map(|entry| (entry.log_id.index, entry)));
        flushed.io_completed(Ok(()));
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogIdOf<Types>>) -> io::Result<()> {
        self.contents().entries.split_off(&last.map_or(0, |last| last.index + 1));
        Ok(())
    }

    async fn purge(&mut self, _: LogIdOf<Types>) -> io::Result<()> {
        Err(without_snapshots())
    }
}

#[derive(Clone, Default)]
pub(crate) struct Registers(Arc<Mutex<Applied>>);

#[derive(Default)]
struct Applied {
    last: Option<LogIdOf<Types>>,
    members: StoredMembershipOf<Types>,
    values: BTreeMap<u64, i64>,
}

impl Registers {
    fn applied(&self) -> MutexGuard<'_, Applied> {
        self.0.lock().expect("no holder has panicked")
    }

    pub(crate) fn get(&self, key: u64) -> Option<i64> {
        self.applied().values.get(&key).copied()
    }

    fn apply_entry(&self, entry: EntryOf<Types>) {
        let mut applied = self.applied();
        applied.last = Some(entry.log_id);
        match entry.payload {
            EntryPayload::Normal(Write { key, value }) => _ = applied.values.insert(key, value),
            EntryPayload::Membership(members) => {
                applied.members = StoredMembershipOf::<Types>::new(applied.last, members)
            }
            EntryPayload::Blank => {}
        }
    }
}

impl RaftStateMachine<Types> for Registers {
    type SnapshotData = ();
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> io::Result<(Option<LogIdOf<Types>>, StoredMembershipOf<Types>)> {
        let applied = self.applied();
        Ok((applied.last, applied.members.clone()))
    }

    async fn apply<S>(&mut self, mut entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<Types>>> + Unpin + Send,
    {
        while let Some((entry, responder)) = entries.try_next().await? {
            self.apply_entry(entry);
            if let Some(responder) = responder {
                responder.send(());
            }
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn install_snapshot(&mut self, _: &SnapshotMetaOf<Types>, (): ()) -> io::Result<()> {
        Err(without_snapshots())
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<SnapshotOf<Types, ()>>> {
        Ok(None)
    }
}

impl RaftSnapshotBuilder<Types> for Registers {
    type SnapshotData = ();

    async fn build_snapshot(&mut self) -> io::Result<SnapshotOf<Types, ()>> {
        Err(without_snapshots())
    }
}

fn without_snapshots() -> io::Error {
    io::Error::other("this store makes no snapshots")
}
