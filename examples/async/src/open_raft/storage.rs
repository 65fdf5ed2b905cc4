//! The log and the state machine. Both live in memory; the node's log has a record of each change except for applied entries, which
//! a restart repeats from the last snapshot.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::RangeBounds;
use std::sync::{Arc, Mutex, MutexGuard};

use partita::prelude::{Key, Request, Value, View};
use partita_tokio::Host;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::sync::Notify;

use super::wire::Wire;
use super::{INSTALLED_SNAPSHOT, OpenRaft, RECOVERED_SNAPSHOT};

/// A value that a record can contain.
pub(super) trait Data: Clone + Serialize + DeserializeOwned + Send + Sync {}

impl<T: Clone + Serialize + DeserializeOwned + Send + Sync> Data for T {}

/// The types that a release of the crate stores.
pub(super) trait Schema: Clone + 'static {
    type Vote: Data + Copy;
    type LogId: Data + Copy + Ord + fmt::Display;
    type Entry: Data;
    type Members: Data + Default;
    /// The metadata of a snapshot.
    type Meta: Data;

    fn index(log_id: Self::LogId) -> u64;
    fn log_id(entry: &Self::Entry) -> Self::LogId;
    fn payload(entry: Self::Entry) -> Payload<Self::Members>;
    fn meta(last_log_id: Option<Self::LogId>, members: Self::Members) -> Self::Meta;
    fn last_log_id(meta: &Self::Meta) -> Option<Self::LogId>;
    fn members(meta: &Self::Meta) -> Self::Members;
}

pub(super) enum Payload<Members> {
    Command(Command),
    Members(Members),
    Blank,
}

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

impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "k{} = {}", self.key, self.value)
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
#[serde(bound = "")]
pub(super) enum Record<S: Schema> {
    Vote(S::Vote),
    Committed(Option<S::LogId>),
    Entries(Vec<S::Entry>),
    Truncate(u64),
    Purge(S::LogId),
    Snapshot(S::Meta, Registers),
}

/// For each key, the index of its last write and its value.
pub(super) type Registers = BTreeMap<u64, (u64, i64)>;

/// The state that the records describe.
struct Durable<S: Schema> {
    vote: Option<S::Vote>,
    committed: Option<S::LogId>,
    purged: Option<S::LogId>,
    log: BTreeMap<u64, S::Entry>,
    snapshot: Option<(S::Meta, Registers)>,
}

impl<S: Schema> Durable<S> {
    fn change(&mut self, record: Record<S>) {
        match record {
            Record::Vote(vote) => self.vote = Some(vote),
            Record::Committed(committed) => self.committed = committed,
            Record::Entries(entries) => {
                self.log.extend(entries.into_iter().map(|entry| (S::index(S::log_id(&entry)), entry)))
            }
            Record::Truncate(index) => drop(self.log.split_off(&index)),
            Record::Purge(last) => (self.purged, self.log) = (Some(last), self.log.split_off(&(S::index(last) + 1))),
            Record::Snapshot(meta, registers) => {
                // A snapshot that was built here can be finished after a later one was installed.
                if self.snapshot.as_ref().is_none_or(|(old, _)| S::last_log_id(old) <= S::last_log_id(&meta)) {
                    self.snapshot = Some((meta, registers));
                }
            }
        }
    }

    fn records(&self) -> Vec<Vec<u8>> {
        let snapshot = self.snapshot.clone().map(|(meta, registers)| Record::<S>::Snapshot(meta, registers));
        let rest = [Record::Committed(self.committed), Record::Entries(self.log.values().cloned().collect())];
        let records = [self.vote.map(Record::Vote), self.purged.map(Record::Purge), snapshot];
        records.into_iter().flatten().chain(rest).map(|record| json(&record)).collect()
    }
}

struct Memory<S: Schema> {
    durable: Durable<S>,
    applied: Option<S::LogId>,
    members: S::Members,
    registers: Registers,
}

impl<S: Schema> Memory<S> {
    fn new() -> Self {
        let durable = Durable { vote: None, committed: None, purged: None, log: BTreeMap::new(), snapshot: None };
        Self { durable, applied: None, members: S::Members::default(), registers: Registers::new() }
    }

    fn restore(&mut self, meta: &S::Meta, registers: Registers) {
        self.applied = S::last_log_id(meta);
        self.members = S::members(meta);
        self.registers = registers;
    }

    fn apply(&mut self, entry: S::Entry) -> Applied {
        let log_id = S::log_id(&entry);
        self.applied = Some(log_id);

        match S::payload(entry) {
            Payload::Command(Command { key, value, expected }) => {
                let found = self.registers.get(&key).map(|&(_, value)| value);
                if expected.is_some_and(|expected| expected.value != found) {
                    return Applied::Found(found);
                }
                self.registers.insert(key, (S::index(log_id), value));
            }
            Payload::Members(members) => self.members = members,
            Payload::Blank => {}
        }
        Applied::Done
    }
}

pub(super) fn json(content: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec(content).expect("the crate's types are JSON")
}

#[derive(Clone)]
pub(super) struct Storage<S: Schema> {
    host: Host<Wire>,
    settings: OpenRaft,
    memory: Arc<Mutex<Memory<S>>>,
    installed: Arc<Notify>,
}

impl<S: Schema> Storage<S> {
    pub(super) async fn recover(host: Host<Wire>, settings: OpenRaft) -> Self {
        let mut memory = Memory::<S>::new();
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
        view.applied(memory.applied.map_or(0, S::index));
    }

    fn memory(&self) -> MutexGuard<'_, Memory<S>> {
        self.memory.lock().expect("no task panics")
    }

    /// Applies a record at once, and returns the future of its durability.
    pub(super) fn write(&self, record: Record<S>) -> impl Future<Output = ()> + Send + use<S> {
        let durable = self.host.append(json(&record));
        self.memory().durable.change(record);
        let syncs = self.settings.syncs;
        async move {
            if syncs {
                durable.await;
            }
        }
    }

    pub(super) fn vote(&self) -> Option<S::Vote> {
        self.memory().durable.vote
    }

    pub(super) fn committed(&self) -> Option<S::LogId> {
        self.memory().durable.committed
    }

    pub(super) async fn commit(&self, committed: Option<S::LogId>) {
        if self.settings.saves_committed {
            self.write(Record::Committed(committed)).await;
        }
    }

    pub(super) fn entries(&self, range: impl RangeBounds<u64>) -> Vec<S::Entry> {
        self.memory().durable.log.range(range).map(|(_, entry)| entry.clone()).collect()
    }

    pub(super) fn last_purged(&self) -> Option<S::LogId> {
        self.memory().durable.purged
    }

    pub(super) fn last_log_id(&self) -> Option<S::LogId> {
        let Durable { purged, log, .. } = &self.memory().durable;
        log.values().next_back().map(S::log_id).or(*purged)
    }

    /// Appends entries at once, and calls `flushed` when they are durable.
    pub(super) fn extend(&self, entries: Vec<S::Entry>, flushed: impl FnOnce() + Send + 'static) {
        let durable = self.write(Record::Entries(entries));
        tokio::spawn(async move {
            durable.await;
            flushed();
        });
    }

    pub(super) async fn purge_up_to(&self, last: S::LogId) {
        while self.settings.orders_purge && self.snapshot().and_then(|(meta, _)| S::last_log_id(&meta)) < Some(last) {
            self.installed.notified().await;
        }

        self.memory().durable.change(Record::Purge(last));
        let durable = self.host.replace(self.memory().durable.records());
        if self.settings.syncs {
            durable.await;
        }
    }

    pub(super) fn applied(&self) -> (Option<S::LogId>, S::Members) {
        let memory = self.memory();
        (memory.applied, memory.members.clone())
    }

    pub(super) fn apply_entry(&self, entry: S::Entry) -> Applied {
        self.memory().apply(entry)
    }

    pub(super) fn snapshot(&self) -> Option<(S::Meta, Registers)> {
        self.memory().durable.snapshot.clone()
    }

    pub(super) async fn take_snapshot(&self) -> (S::Meta, Registers) {
        let (applied, members) = self.applied();
        let meta = S::meta(applied, members);
        let registers = self.memory().registers.clone();

        self.write(Record::Snapshot(meta.clone(), registers.clone())).await;
        (meta, registers)
    }

    pub(super) async fn install(&self, meta: &S::Meta, registers: Registers) {
        self.memory().restore(meta, registers.clone());
        if let Some(last) = S::last_log_id(meta) {
            self.host.note(format!("installs a snapshot up to {last}"));
        }

        let durable = self.write(Record::Snapshot(meta.clone(), registers));
        self.installed.notify_one();
        self.host.with_context(|cx| cx.reached(INSTALLED_SNAPSHOT)).await;
        durable.await;
    }
}
