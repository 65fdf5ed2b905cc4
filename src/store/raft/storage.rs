//! A replica's persistent state, and the actions that wait until it is durable (section 3.8).
//!
//! One [log](crate::log) of checksummed records holds everything. Records never change: an entry that replaces another is appended,
//! and recovery uses the later record. So a torn tail loses only the newest records.

use std::collections::VecDeque;

use crate::log::{Acceptance, Log, LogEvent, LogRecord, RecordReader, put_number};
use partita_host::{Context, DiskId, DiskResult, NodeId};

use super::entries::Entries;
use super::entry::{Entry, Position, Shared};
use super::message::RaftMessage;
use super::settings::{Raft, RaftSafeguard};
use super::snapshot::Snapshot;
use super::{Cx, RaftNode};

/// A record of the log on disk.
#[derive(Clone, Debug)]
pub(super) enum RaftRecord {
    /// The term, and the vote of this replica in it.
    Ballot { term: u64, vote: Option<NodeId> },
    /// An entry, which replaces all entries from its index on.
    Entry { index: u64, entry: Shared },
    /// A snapshot, after which the log continues.
    Snapshot(Snapshot),
}

const BALLOT: u64 = 1;
const ENTRY: u64 = 2;
const SNAPSHOT: u64 = 3;

impl LogRecord for RaftRecord {
    fn encode(&self, bytes: &mut Vec<u8>) {
        match self {
            Self::Ballot { term, vote } => {
                put_number(BALLOT, bytes);
                put_number(*term, bytes);
                put_number(vote.map_or(0, |node| u64::from(node.0) + 1), bytes);
            }
            Self::Entry { index, entry } => {
                put_number(ENTRY, bytes);
                put_number(*index, bytes);
                entry.encode(bytes);
            }
            Self::Snapshot(snapshot) => {
                put_number(SNAPSHOT, bytes);
                snapshot.encode(bytes);
            }
        }
    }

    fn decode(fields: &mut RecordReader<'_>) -> Option<Self> {
        Some(match fields.number()? {
            BALLOT => {
                let term = fields.number()?;
                let vote = fields.number()?.checked_sub(1).map(u32::try_from).transpose().ok()?.map(NodeId);
                Self::Ballot { term, vote }
            }
            ENTRY => Self::Entry { index: fields.number()?, entry: Shared::new(Entry::decode(fields)?) },
            SNAPSHOT => Self::Snapshot(Snapshot::decode(fields)?),
            _ => return None,
        })
    }
}

/// An action that waits for a record to become durable. It is dropped if the term changes meanwhile.
#[derive(Clone, Debug)]
pub(super) enum Postponed {
    Send(NodeId, RaftMessage),
    /// Asks for votes.
    Campaign,
}

/// The meaning of a completed disk operation.
#[derive(Clone, Debug)]
pub(super) enum StorageEvent {
    Nothing,
    /// These records were found, in this order.
    Recovered(Vec<RaftRecord>),
    Opened,
    /// More records are durable.
    Durable,
    /// The disk failed: its content is unknown.
    Failed,
}

/// The log on disk, and the actions that wait for it.
#[derive(Clone, Debug)]
pub(super) struct Storage {
    wal: Log<RaftRecord>,
    keeps_ballots: bool,
    keeps_entries: bool,
    /// The numbers of the last record, and of the last `Ballot` record.
    pushed: u64,
    ballot: u64,
    /// The index up to which the entries are durable.
    durable: u64,
    /// The postponed actions, each with the number of the record that it waits for, and its term.
    waiting: VecDeque<(u64, u64, Postponed)>,
}

impl Storage {
    pub(super) fn new(settings: &Raft) -> Self {
        Self {
            wal: Log::new("raft", Acceptance::Durable),
            keeps_ballots: settings.has(RaftSafeguard::PersistVote),
            keeps_entries: settings.has(RaftSafeguard::PersistLog),
            pushed: 0,
            ballot: 0,
            durable: 0,
            waiting: VecDeque::new(),
        }
    }

    pub(super) fn open(&mut self, cx: &mut Cx<'_>) {
        self.wal.open(cx);
    }

    /// Returns the index up to which the entries are durable.
    pub(super) const fn durable(&self) -> u64 {
        self.durable
    }

    /// Marks the recovered log as durable up to its end.
    pub(super) const fn recovered(&mut self, last_index: u64) {
        self.durable = last_index;
        self.pushed = self.wal.accepted();
    }

    /// Begins to make a term and the vote in it durable.
    pub(super) fn keep_ballot(&mut self, term: u64, vote: Option<NodeId>, cx: &mut Cx<'_>) {
        if self.keeps_ballots {
            self.push(RaftRecord::Ballot { term, vote }, cx);
            self.ballot = self.pushed;
        }
    }

    /// Begins to make the newest entry of the log durable.
    pub(super) fn keep_entry(&mut self, index: u64, entry: Shared, cx: &mut Cx<'_>) {
        if self.keeps_entries {
            self.push(RaftRecord::Entry { index, entry }, cx);
        } else {
            self.durable = index;
        }
    }

    fn push(&mut self, record: RaftRecord, cx: &mut Cx<'_>) {
        if let Some(number) = self.wal.push(record, cx) {
            self.pushed = number;
        }
    }

    /// Begins to replace all records with a snapshot, the ballot and the entries after the snapshot.
    pub(super) fn compact(
        &mut self,
        (term, vote): (u64, Option<NodeId>),
        snapshot: &Snapshot,
        log: &Entries,
        cx: &mut Cx<'_>,
    ) {
        if !self.keeps_entries {
            self.durable = log.last_index();
            return;
        }
        let behind = log.from(snapshot.last.index + 1);
        let entries = behind.map(|(index, entry)| RaftRecord::Entry { index, entry: Shared::clone(entry) });
        let ballot = self.keeps_ballots.then_some(RaftRecord::Ballot { term, vote });
        let records = [RaftRecord::Snapshot(snapshot.clone())].into_iter().chain(ballot).chain(entries).collect();
        if let Some(number) = self.wal.replace(records, cx) {
            self.pushed = number;
        }
    }

    /// Whether a compaction is in progress.
    pub(super) const fn is_compacting(&self) -> bool {
        self.wal.is_being_replaced()
    }

    /// Notes that the entries from this index on were removed.
    pub(super) fn truncated(&mut self, from: u64) {
        self.durable = self.durable.min(from.saturating_sub(1));
    }

    /// Postpones an action until term and vote are durable, or returns it if they already are.
    pub(super) fn after_ballot(&mut self, term: u64, action: Postponed) -> Option<Postponed> {
        self.after(self.ballot, term, action)
    }

    /// Postpones an action until all records so far are durable, or returns it if they already are.
    pub(super) fn after_all(&mut self, term: u64, action: Postponed) -> Option<Postponed> {
        self.after(self.pushed, term, action)
    }

    fn after(&mut self, number: u64, term: u64, action: Postponed) -> Option<Postponed> {
        if number <= self.wal.accepted() {
            return Some(action);
        }
        self.waiting.push_back((number, term, action));
        None
    }

    /// Returns the next action whose record is durable. Actions of other terms are dropped.
    pub(super) fn next_due(&mut self, term: u64) -> Option<Postponed> {
        let accepted = self.wal.accepted();
        while let Some(place) = self.waiting.iter().position(|&(number, ..)| number <= accepted) {
            if let Some((_, then, action)) = self.waiting.remove(place)
                && then == term
            {
                return Some(action);
            }
        }
        None
    }

    pub(super) fn disk(
        &mut self,
        done: DiskId,
        result: &DiskResult,
        log: &Entries,
        cx: &mut Context<'_, RaftNode>,
    ) -> StorageEvent {
        match self.wal.disk(done, result, cx) {
            LogEvent::Nothing => StorageEvent::Nothing,
            LogEvent::Opened => StorageEvent::Opened,
            LogEvent::Recovered(records) => {
                StorageEvent::Recovered(records.into_iter().map(|(_, record)| record).collect())
            }
            LogEvent::Accepted(records) => {
                for (_, record) in records {
                    let position = match record {
                        RaftRecord::Ballot { .. } => continue,
                        RaftRecord::Entry { index, entry } => Position { term: entry.term, index },
                        RaftRecord::Snapshot(snapshot) => snapshot.last,
                    };
                    // If the entry was overwritten meanwhile, its replacement is not durable yet.
                    if position.index <= log.before().index || log.has(position) {
                        self.durable = self.durable.max(position.index);
                    }
                }
                StorageEvent::Durable
            }
            LogEvent::Failed(_) => StorageEvent::Failed,
        }
    }

    /// Returns the reason if the log currently rejects records.
    pub(super) const fn waits_for(&self) -> Option<&'static str> {
        self.wal.waits_for()
    }
}
