//! A replica's persistent state, and the actions that wait until it is durable (section 3.8).
//!
//! One [log](crate::log) of checksummed records holds everything. A record never changes: an entry that takes the
//! place of another is written behind it, and what stands later counts when the disk is read. So a torn tail loses the
//! newest records and nothing else.

use std::collections::VecDeque;

use crate::log::{Acceptance, Log, LogEvent, LogRecord, RecordReader, put_number};
use partita_host::{Context, DiskId, DiskResult, NodeId};

use super::entries::Entries;
use super::entry::{Entry, Position, Shared};
use super::message::RaftMessage;
use super::settings::{Raft, RaftSafeguard};
use super::snapshot::Snapshot;
use super::{Cx, RaftNode};

/// What is written at once.
#[derive(Clone, Debug)]
pub(super) enum RaftRecord {
    /// The term, and the vote of this replica in it.
    Ballot { term: u64, vote: Option<NodeId> },
    /// The log continues with this entry at this index; whatever stood there and behind is gone.
    Entry { index: u64, entry: Shared },
    /// The log begins behind this.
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

/// What a replica does once something is durable, if its term is still the same.
#[derive(Clone, Debug)]
pub(super) enum Postponed {
    Send(NodeId, RaftMessage),
    /// To ask for votes.
    Campaign,
}

/// What has become of the disk.
#[derive(Clone, Debug)]
pub(super) enum StorageEvent {
    Nothing,
    /// These records were found, in this order.
    Recovered(Vec<RaftRecord>),
    Opened,
    /// Something more is durable.
    Durable,
    /// The disk failed: its content is unknown.
    Failed,
}

/// See the module.
#[derive(Clone, Debug)]
pub(super) struct Storage {
    wal: Log<RaftRecord>,
    keeps_ballots: bool,
    keeps_entries: bool,
    /// The last record, and the last one of a ballot.
    pushed: u64,
    ballot: u64,
    /// Up to which index the log is durable.
    durable: u64,
    /// What waits for which record, in which term.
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

    /// Up to which index the log is durable.
    pub(super) const fn durable(&self) -> u64 {
        self.durable
    }

    /// Notes that the log, as it was read, is durable up to its end.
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

    /// Begins to make an entry durable, the last of the log by now.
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

    /// Begins to replace all that was written by a snapshot, the ballot and the entries behind the snapshot.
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

    /// Whether that is still under way.
    pub(super) const fn is_compacting(&self) -> bool {
        self.wal.is_being_replaced()
    }

    /// Notes that the log ends before an index.
    pub(super) fn truncated(&mut self, from: u64) {
        self.durable = self.durable.min(from.saturating_sub(1));
    }

    /// Lets a deed wait until term and vote are durable; answers it if they are.
    pub(super) fn after_ballot(&mut self, term: u64, deed: Postponed) -> Option<Postponed> {
        self.after(self.ballot, term, deed)
    }

    /// Lets a deed wait until all that was written is durable; answers it if it is.
    pub(super) fn after_all(&mut self, term: u64, deed: Postponed) -> Option<Postponed> {
        self.after(self.pushed, term, deed)
    }

    fn after(&mut self, number: u64, term: u64, deed: Postponed) -> Option<Postponed> {
        if number <= self.wal.accepted() {
            return Some(deed);
        }
        self.waiting.push_back((number, term, deed));
        None
    }

    /// The next deed that has waited long enough; those of other terms are dropped.
    pub(super) fn next_due(&mut self, term: u64) -> Option<Postponed> {
        let accepted = self.wal.accepted();
        while let Some(place) = self.waiting.iter().position(|&(number, ..)| number <= accepted) {
            if let Some((_, then, deed)) = self.waiting.remove(place)
                && then == term
            {
                return Some(deed);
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
                    // What was overwritten meanwhile says nothing of what took its place.
                    if position.index <= log.before().index || log.has(position) {
                        self.durable = self.durable.max(position.index);
                    }
                }
                StorageEvent::Durable
            }
            LogEvent::Failed(_) => StorageEvent::Failed,
        }
    }

    /// Why the disk does not serve, if it does not.
    pub(super) const fn waits_for(&self) -> Option<&'static str> {
        self.wal.waits_for()
    }
}
