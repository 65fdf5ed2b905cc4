//! The log and the state machine. Both live in memory; the node's log has a record of each change except for applied entries, which
//! a restart repeats from the last snapshot.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::io::Cursor;
use std::ops::RangeBounds;
use std::sync::{Arc, Mutex, MutexGuard};

use openraft::storage::{LogFlushed, RaftLogStorage, RaftStateMachine};
use openraft::{
    EmptyNode, Entry, EntryPayload, LogId, LogState, RaftLogReader, RaftSnapshotBuilder, Snapshot, SnapshotMeta,
    StorageError, StoredMembership, Vote,
};
use partita::prelude::{Key, Request, Value, View};
use partita_tokio::Host;
use serde::{Deserialize, Serialize};
use tokio::sync::Notify;

use super::network::Wire;
use super::{INSTALLED_SNAPSHOT, OpenRaft, RECOVERED_SNAPSHOT, Types};

type Stored<T> = Result<T, StorageError<u64>>;
type Members = StoredMembership<u64, EmptyNode>;
type Meta = SnapshotMeta<u64, EmptyNode>;

/// A write, which with `expected` is a compare-and-set.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Command {
    key: u64,
    value: i64,
    expected: Option<Expected>,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
struct Expected {
    value: Option<i64>,
}

impl Command {
    pub(super) const fn of(request: &Request) -> Option<Self> {
        let (key, value, expected) = match *request {
            Request::Write { key, value: Value::Int(value) } => (key, value, None),
            Request::CompareAndSet { key, expected: Value::Nil, new: Value::Int(new) } => {
                (key, new, Some(Expected { value: None }))
            }
            Request::CompareAndSet { key, expected: Value::Int(old), new: Value::Int(new) } => {
                (key, new, Some(Expected { value: Some(old) }))
            }
            _ => return None,
        };
        Some(Self { key: key.0, value, expected })
    }
}

/// The result of an entry.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) enum Applied {
    Done,
    /// A compare-and-set found this other value.
    Found(Option<i64>),
}

#[derive(Serialize, Deserialize)]
enum Record {
    Vote(Vote<u64>),
    Committed(Option<LogId<u64>>),
    Entries(Vec<Entry<Types>>),
    Truncate(u64),
    Purge(LogId<u64>),
    Snapshot(Meta, Registers),
}

/// For each key, the index of its last write and its value.
type Registers = BTreeMap<u64, (u64, i64)>;

/// The state that the records describe.
#[derive(Default)]
struct Durable {
    vote: Option<Vote<u64>>,
    committed: Option<LogId<u64>>,
    purged: Option<LogId<u64>>,
    log: BTreeMap<u64, Entry<Types>>,
    snapshot: Option<(Meta, Registers)>,
}

impl Durable {
    fn change(&mut self, record: Record) {
        match record {
            Record::Vote(vote) => self.vote = Some(vote),
            Record::Committed(committed) => self.committed = committed,
            Record::Entries(entries) => self.log.extend(entries.into_iter().map(|entry| (entry.log_id.index, entry))),
            Record::Truncate(index) => drop(self.log.split_off(&index)),
            Record::Purge(last) => (self.purged, self.log) = (Some(last), self.log.split_off(&(last.index + 1))),
            Record::Snapshot(meta, registers) => {
                // A snapshot that was built here can be finished after a later one was installed.
                if self.snapshot.as_ref().is_none_or(|(old, _)| old.last_log_id <= meta.last_log_id) {
                    self.snapshot = Some((meta, registers));
                }
            }
        }
    }

    fn records(&self) -> Vec<Vec<u8>> {
        let snapshot = self.snapshot.clone().map(|(meta, registers)| Record::Snapshot(meta, registers));
        let rest = [Record::Committed(self.committed), Record::Entries(self.log.values().cloned().collect())];
        let records = [self.vote.map(Record::Vote), self.purged.map(Record::Purge), snapshot];
        records.into_iter().flatten().chain(rest).map(|record| json(&record)).collect()
    }
}

#[derive(Default)]
struct Memory {
    durable: Durable,
    applied: Option<LogId<u64>>,
    members: Members,
    registers: Registers,
}

impl Memory {
    fn restore(&mut self, meta: &Meta, registers: Registers) {
        (self.applied, self.members, self.registers) = (meta.last_log_id, meta.last_membership.clone(), registers);
    }

    fn apply(&mut self, entry: Entry<Types>) -> Applied {
        self.applied = Some(entry.log_id);
        match entry.payload {
            EntryPayload::Normal(Command { key, value, expected }) => {
                let found = self.registers.get(&key).map(|&(_, value)| value);
                if expected.is_some_and(|expected| expected.value != found) {
                    return Applied::Found(found);
                }
                self.registers.insert(key, (entry.log_id.index, value));
            }
            EntryPayload::Membership(members) => self.members = Members::new(Some(entry.log_id), members),
            EntryPayload::Blank => {}
        }
        Applied::Done
    }
}

fn json(content: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec(content).expect("the crate's types are JSON")
}

#[derive(Clone)]
pub(super) struct Storage {
    host: Host<Wire>,
    settings: OpenRaft,
    memory: Arc<Mutex<Memory>>,
    installed: Arc<Notify>,
}

impl Storage {
    pub(super) async fn recover(host: Host<Wire>, settings: OpenRaft) -> Self {
        let mut memory = Memory::default();
        for record in host.recover().await {
            memory.durable.change(serde_json::from_slice(&record).expect("the log has checksums"));
        }
        if let Some((meta, registers)) = memory.durable.snapshot.clone() {
            memory.restore(&meta, registers);
            host.with_context(|cx| cx.reached(RECOVERED_SNAPSHOT)).await;
        }
        Self { host, settings, memory: Arc::new(Mutex::new(memory)), installed: Arc::default() }
    }

    pub(super) fn read(&self, key: Key) -> Option<i64> {
        self.memory().registers.get(&key.0).map(|&(_, value)| value)
    }

    pub(super) fn observe(&self, view: &mut View) {
        let memory = self.memory();
        for (&key, &(index, value)) in &memory.registers {
            view.entry(Key(key), index, Value::Int(value));
        }
        view.applied(memory.applied.map_or(0, |applied| applied.index));
    }

    fn memory(&self) -> MutexGuard<'_, Memory> {
        self.memory.lock().expect("no task panics")
    }

    /// Applies a record at once, and returns the future of its durability.
    fn write(&self, record: Record) -> impl Future<Output = ()> + Send + use<> {
        let durable = self.host.append(json(&record));
        self.memory().durable.change(record);
        let syncs = self.settings.syncs;
        async move {
            if syncs {
                durable.await;
            }
        }
    }

    async fn store(&self, record: Record) -> Stored<()> {
        self.write(record).await;
        Ok(())
    }
}

fn snapshot(meta: Meta, registers: &Registers) -> Snapshot<Types> {
    Snapshot { meta, snapshot: Box::new(Cursor::new(json(registers))) }
}

impl RaftLogReader<Types> for Storage {
    async fn try_get_log_entries<R>(&mut self, range: R) -> Stored<Vec<Entry<Types>>>
    where
        R: RangeBounds<u64> + Clone + Debug + Send,
    {
        Ok(self.memory().durable.log.range(range).map(|(_, entry)| entry.clone()).collect())
    }
}

impl RaftLogStorage<Types> for Storage {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Stored<LogState<Types>> {
        let Durable { purged, log, .. } = &self.memory().durable;
        let last_log_id = log.values().next_back().map(|entry| entry.log_id).or(*purged);
        Ok(LogState { last_purged_log_id: *purged, last_log_id })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote<u64>) -> Stored<()> {
        self.store(Record::Vote(*vote)).await
    }

    async fn read_vote(&mut self) -> Stored<Option<Vote<u64>>> {
        Ok(self.memory().durable.vote)
    }

    async fn save_committed(&mut self, committed: Option<LogId<u64>>) -> Stored<()> {
        if self.settings.saves_committed { self.store(Record::Committed(committed)).await } else { Ok(()) }
    }

    async fn read_committed(&mut self) -> Stored<Option<LogId<u64>>> {
        Ok(self.memory().durable.committed)
    }

    async fn append<I>(&mut self, entries: I, flushed: LogFlushed<Types>) -> Stored<()>
    where
        I: IntoIterator<Item = Entry<Types>> + Send,
    {
        let durable = self.write(Record::Entries(entries.into_iter().collect()));
        tokio::spawn(async move {
            durable.await;
            flushed.log_io_completed(Ok(()));
        });
        Ok(())
    }

    async fn truncate(&mut self, from: LogId<u64>) -> Stored<()> {
        self.store(Record::Truncate(from.index)).await
    }

    async fn purge(&mut self, last: LogId<u64>) -> Stored<()> {
        let is_covered =
            || self.memory().durable.snapshot.as_ref().is_some_and(|(meta, _)| meta.last_log_id >= Some(last));
        while self.settings.orders_purge && !is_covered() {
            self.installed.notified().await;
        }
        let records = {
            let durable = &mut self.memory().durable;
            durable.change(Record::Purge(last));
            durable.records()
        };
        let durable = self.host.replace(records);
        if self.settings.syncs {
            durable.await;
        }
        Ok(())
    }
}

impl RaftSnapshotBuilder<Types> for Storage {
    async fn build_snapshot(&mut self) -> Stored<Snapshot<Types>> {
        let (meta, registers) = {
            let Memory { applied, members, registers, .. } = &*self.memory();
            let snapshot_id = applied.map(|applied| applied.to_string()).unwrap_or_default();
            (Meta { last_log_id: *applied, last_membership: members.clone(), snapshot_id }, registers.clone())
        };
        let built = snapshot(meta.clone(), &registers);
        self.store(Record::Snapshot(meta, registers)).await?;
        Ok(built)
    }
}

impl RaftStateMachine<Types> for Storage {
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> Stored<(Option<LogId<u64>>, Members)> {
        let memory = self.memory();
        Ok((memory.applied, memory.members.clone()))
    }

    async fn apply<I>(&mut self, entries: I) -> Stored<Vec<Applied>>
    where
        I: IntoIterator<Item = Entry<Types>> + Send,
    {
        let mut memory = self.memory();
        Ok(entries.into_iter().map(|entry| memory.apply(entry)).collect())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn begin_receiving_snapshot(&mut self) -> Stored<Box<Cursor<Vec<u8>>>> {
        Ok(Box::default())
    }

    async fn install_snapshot(&mut self, meta: &Meta, data: Box<Cursor<Vec<u8>>>) -> Stored<()> {
        let registers: Registers = serde_json::from_slice(data.get_ref()).expect("a complete snapshot");
        self.memory().restore(meta, registers.clone());
        self.host.note(format!("installs a snapshot up to {}", meta.snapshot_id));
        let durable = self.write(Record::Snapshot(meta.clone(), registers));
        self.installed.notify_one();
        self.host.with_context(|cx| cx.reached(INSTALLED_SNAPSHOT)).await;
        durable.await;
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Stored<Option<Snapshot<Types>>> {
        Ok(self.memory().durable.snapshot.as_ref().map(|(meta, registers)| snapshot(meta.clone(), registers)))
    }
}
