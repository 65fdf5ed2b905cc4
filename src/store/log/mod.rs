//! A log of checksummed records in one file of a node's disk, with group commit: the durable part of a store.
//!
//! Records that are pushed while the disk is busy are written together, in one append and one sync (group commit: DeWitt and others,
//! Implementation Techniques for Main Memory Database Systems, SIGMOD 1984). At most one group is in progress, so a failed group
//! discards the records pushed after it, but never an accepted one.
//!
//! The log grows until the disk is full, unless it is [replaced](Log::replace) by a shorter one. The replacement is written to a
//! separate file and renamed once it is durable, so recovery finds either the old log or the new one.

mod format;
mod write_ahead;

use std::collections::VecDeque;

use partita_host::{Context, DiskError, DiskId, DiskOperation, DiskOutput, DiskResult, Node};

use super::RarePoint;
use format::{Checksum, LogReader, write_record};
pub use format::{LogRecord, RecordReader, put_bytes, put_number, put_value};
pub use write_ahead::WriteAheadLog;

/// The rare path that every kind with a log declares: recovery has truncated a torn tail.
pub const TORN_TAIL: &str = "cut the torn tail of a log";

/// The rare point that every kind with a log declares.
pub const SHORT_GROUP: RarePoint = RarePoint {
    name: "log.short_group",
    doc: "Only one of several pending records is written; the others wait for the next group commit.",
};

/// The usual upper bound on the size of a record.
const RECORD_BYTES: usize = 128;

/// The size of each read during recovery.
const CHUNK_BYTES: u64 = 64 << 10;

/// When a record is accepted, and whether the log syncs on its own.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Acceptance {
    /// A group is accepted after it is synced.
    Durable,
    /// A group is accepted once it is written, and synced afterwards.
    WrittenThenSynced,
    /// A group is accepted once it is written. Only [`Log::sync`] makes it durable.
    Written,
}

/// The result of a completed disk operation for the user of the log.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum LogEvent<R> {
    /// There is nothing for the user to handle.
    Nothing,
    /// These records were found on the disk, in this order, each with its number in the log, from 1.
    Recovered(Vec<(u64, R)>),
    /// Recovery is complete and its records are durable. The log now takes new records.
    Opened,
    /// These records are accepted, in this order.
    Accepted(Vec<(u64, R)>),
    /// All pending records are discarded.
    Failed(LogFailure),
}

/// The state of the pending records after a failure.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LogFailure {
    /// The records are not in the file. The log still takes new ones.
    NotWritten,
    /// The records may or may not be durable. The log rejects new records, because the file's content is unknown after a failed
    /// sync (Rebello and others, Can Applications Recover from fsync Failures?, USENIX ATC 2020). A restart reads it again.
    Unknown,
}

/// A log of checksummed records with group commit; see the module's documentation.
#[derive(Clone, Debug)]
pub struct Log<R> {
    file: &'static str,
    acceptance: Acceptance,
    state: LogState,
    /// The checksum of the last record in the file.
    last: Checksum,
    /// How many records were accepted.
    accepted: u64,
    /// The records of the group in progress, followed by those of the next group.
    pending: VecDeque<R>,
    /// The number of records in the group in progress.
    under_way: usize,
    /// A pending replacement: the number of pending records that precede it, and its records.
    replacement: Option<(usize, Vec<R>)>,
}

/// The disk operation that the log waits for.
#[derive(Clone, Debug)]
enum LogState {
    Closed,
    Reading(DiskId, LogReader),
    Cutting(DiskId),
    /// The sync of the recovered records.
    Opening(DiskId),
    Idle,
    /// An append, with the checksum of its last record.
    Appending(DiskId, Checksum),
    Syncing(DiskId),
    /// The current step of a replacement, with the checksum of the replacement's last record.
    Replacing(DiskId, LogStep, Checksum),
    Broken,
}

/// The current step of a replacement.
#[derive(Clone, Copy, Debug)]
enum LogStep {
    /// Any file left by an earlier replacement is being removed.
    Clearing,
    Writing,
    /// The new file is being synced.
    Syncing,
    Renaming,
    /// The rename is being synced.
    Ending,
}

impl<R: LogRecord> Log<R> {
    /// Returns a log in this file, which the first record creates.
    pub const fn new(file: &'static str, acceptance: Acceptance) -> Self {
        let pending = VecDeque::new();
        let (state, replacement) = (LogState::Closed, None);
        Self { file, acceptance, state, last: 0, accepted: 0, pending, under_way: 0, replacement }
    }

    /// Starts recovery. Call it once, when the node starts.
    pub fn open<N: Node>(&mut self, cx: &mut Context<'_, N>) {
        self.read_on(LogReader::default(), cx);
    }

    fn read_on<N: Node>(&mut self, replay: LogReader, cx: &mut Context<'_, N>) {
        let (offset, file) = (replay.position(), self.file.to_owned());
        let read = cx.disk(DiskOperation::Read { file, offset, length: CHUNK_BYTES });
        self.state = LogState::Reading(read, replay);
    }

    /// Adds a record and returns its number, which [`LogEvent::Accepted`] reports later. Returns `None` if the log is not open yet
    /// or is broken.
    pub fn push<N: Node>(&mut self, record: R, cx: &mut Context<'_, N>) -> Option<u64> {
        if !self.is_open() {
            return None;
        }
        self.pending.push_back(record);
        let number = self.last();
        self.append_next(cx);
        Some(number)
    }

    /// Replaces all records so far with these, which count as one record: they are accepted together, after the pending records and
    /// before any later ones. Returns their number, or `None` if the log is not open yet, is broken, or is already being replaced.
    pub fn replace<N: Node>(&mut self, records: Vec<R>, cx: &mut Context<'_, N>) -> Option<u64> {
        if !self.is_open() || self.is_being_replaced() {
            return None;
        }
        self.replacement = Some((self.pending.len(), records));
        let number = self.accepted + self.pending.len() as u64 + 1;
        self.append_next(cx);
        Some(number)
    }

    /// Returns whether a replacement is pending or in progress.
    pub const fn is_being_replaced(&self) -> bool {
        self.replacement.is_some()
    }

    const fn is_open(&self) -> bool {
        matches!(
            self.state,
            LogState::Idle | LogState::Appending(..) | LogState::Syncing(_) | LogState::Replacing(..)
        )
    }

    /// The number of the last accepted record.
    pub const fn accepted(&self) -> u64 {
        self.accepted
    }

    /// The number of the last record that was pushed, or was found on the disk.
    pub fn last(&self) -> u64 {
        self.accepted + self.pending.len() as u64 + u64::from(self.is_being_replaced())
    }

    /// Returns the pending records with their numbers, in order.
    pub fn pending(&self) -> impl DoubleEndedIterator<Item = (u64, &R)> {
        let first = self.accepted + 1;
        // A pending replacement takes up one record number.
        let before = self.replacement.as_ref().map_or(usize::MAX, |(before, _)| *before);
        let number = move |place: usize| first + place as u64 + u64::from(place >= before);
        self.pending.iter().enumerate().map(move |(place, record)| (number(place), record))
    }

    /// Returns the reason if the log currently rejects records.
    pub const fn waits_for(&self) -> Option<&'static str> {
        match self.state {
            LogState::Closed | LogState::Reading(..) => Some("its log to be read"),
            LogState::Cutting(_) | LogState::Opening(_) => Some("its log to be repaired"),
            LogState::Broken => Some("a restart, because its disk has failed"),
            LogState::Idle | LogState::Appending(..) | LogState::Syncing(_) | LogState::Replacing(..) => None,
        }
    }

    /// Whether this is the disk operation that the log waits for.
    fn awaits(&self, operation: DiskId) -> bool {
        match self.state {
            LogState::Reading(awaited, _)
            | LogState::Cutting(awaited)
            | LogState::Opening(awaited)
            | LogState::Appending(awaited, _)
            | LogState::Syncing(awaited)
            | LogState::Replacing(awaited, ..) => awaited == operation,
            LogState::Closed | LogState::Idle | LogState::Broken => false,
        }
    }

    /// Syncs the records written so far.
    pub fn sync<N: Node>(&self, cx: &mut Context<'_, N>) {
        self.start_sync(cx);
    }

    fn start_sync<N: Node>(&self, cx: &mut Context<'_, N>) -> DiskId {
        cx.disk(DiskOperation::Sync { file: self.file.to_owned() })
    }

    /// Handles a completed disk operation. All disk operations of the node must belong to this log.
    pub fn disk<N: Node>(&mut self, done: DiskId, result: &DiskResult, cx: &mut Context<'_, N>) -> LogEvent<R> {
        match (std::mem::replace(&mut self.state, LogState::Idle), result) {
            (LogState::Reading(read, replay), _) if read == done => self.after_read(replay, result, cx),
            // A failed append leaves the file unchanged, so `last` stays valid.
            (LogState::Appending(append, _), Err(_)) if append == done => self.fail(LogFailure::NotWritten),
            (LogState::Replacing(step, LogStep::Clearing, last), Err(DiskError::NotFound)) if step == done => {
                self.replace_on(LogStep::Clearing, last, cx)
            }
            (_, Err(_)) => self.fail(LogFailure::Unknown),
            (LogState::Cutting(cut), Ok(_)) if cut == done => {
                self.state = LogState::Opening(self.start_sync(cx));
                LogEvent::Nothing
            }
            (LogState::Opening(sync), Ok(_)) if sync == done => LogEvent::Opened,
            (LogState::Appending(append, last), Ok(_)) if append == done => {
                self.last = last;
                self.after_append(cx)
            }
            (LogState::Syncing(sync), Ok(_)) if sync == done => {
                let accepted = self.accept_group();
                self.append_next(cx);
                accepted
            }
            (LogState::Replacing(operation, step, last), Ok(_)) if operation == done => {
                self.replace_on(step, last, cx)
            }
            // A sync that the node asked for.
            (state, Ok(_)) => {
                self.state = state;
                LogEvent::Nothing
            }
        }
    }

    fn after_read<N: Node>(
        &mut self,
        mut replay: LogReader,
        result: &DiskResult,
        cx: &mut Context<'_, N>,
    ) -> LogEvent<R> {
        let piece = match result {
            Ok(DiskOutput::Data(piece)) => piece,
            Err(DiskError::NotFound) => return LogEvent::Opened,
            _ => return self.fail(LogFailure::Unknown),
        };
        let found: Vec<R> = replay.feed(piece);
        if piece.len() as u64 == CHUNK_BYTES && !replay.damaged {
            self.read_on(replay, cx);
        } else {
            self.end_reading(&replay, cx);
        }
        if found.is_empty() { LogEvent::Nothing } else { LogEvent::Recovered(number(&mut self.accepted, found)) }
    }

    /// Truncates a torn tail, and syncs the recovered records before they are used: the process that wrote them may have crashed
    /// before its sync.
    fn end_reading<N: Node>(&mut self, replay: &LogReader, cx: &mut Context<'_, N>) {
        self.last = replay.last;
        self.state = if replay.has_tail() {
            cx.reached(TORN_TAIL);
            LogState::Cutting(cx.disk(DiskOperation::Truncate { file: self.file.to_owned(), length: replay.valid }))
        } else {
            LogState::Opening(self.start_sync(cx))
        };
    }

    /// Starts the next group, if there is one and the disk is free.
    fn append_next<N: Node>(&mut self, cx: &mut Context<'_, N>) {
        if !matches!(self.state, LogState::Idle) {
            return;
        }
        let mut group = self.replacement.as_ref().map_or(self.pending.len(), |(before, _)| *before);
        if group > 1 && cx.maybe(SHORT_GROUP.name) {
            group = 1;
        }
        if group == 0 {
            if self.is_being_replaced() {
                let clear = cx.disk(DiskOperation::Remove { file: self.new_file() });
                self.state = LogState::Replacing(clear, LogStep::Clearing, 0);
            }
            return;
        }
        let (mut data, mut last) = (Vec::with_capacity(group * RECORD_BYTES), self.last);
        for record in self.pending.iter().take(group) {
            last = write_record(record, last, &mut data);
        }
        self.under_way = group;
        self.state = LogState::Appending(cx.disk(DiskOperation::Append { file: self.file.to_owned(), data }), last);
    }

    /// Returns the name of the temporary file for a replacement.
    fn new_file(&self) -> String {
        format!("{}.new", self.file)
    }

    /// Starts the step of a replacement that follows `done`.
    fn replace_on<N: Node>(&mut self, done: LogStep, mut last: Checksum, cx: &mut Context<'_, N>) -> LogEvent<R> {
        let (operation, step) = match done {
            LogStep::Clearing => {
                let mut data = Vec::new();
                for record in self.replacement.iter().flat_map(|(_, records)| records) {
                    last = write_record(record, last, &mut data);
                }
                (DiskOperation::Append { file: self.new_file(), data }, LogStep::Writing)
            }
            LogStep::Writing => (DiskOperation::Sync { file: self.new_file() }, LogStep::Syncing),
            LogStep::Syncing => {
                (DiskOperation::Rename { from: self.new_file(), to: self.file.to_owned() }, LogStep::Renaming)
            }
            LogStep::Renaming => (DiskOperation::Sync { file: self.file.to_owned() }, LogStep::Ending),
            LogStep::Ending => {
                self.last = last;
                self.accepted += 1;
                let (_, records) = self.replacement.take().unwrap_or_default();
                let number = self.accepted;
                self.append_next(cx);
                return LogEvent::Accepted(records.into_iter().map(|record| (number, record)).collect());
            }
        };
        self.state = LogState::Replacing(cx.disk(operation), step, last);
        LogEvent::Nothing
    }

    fn after_append<N: Node>(&mut self, cx: &mut Context<'_, N>) -> LogEvent<R> {
        match self.acceptance {
            Acceptance::Durable => {
                self.state = LogState::Syncing(self.start_sync(cx));
                LogEvent::Nothing
            }
            Acceptance::WrittenThenSynced => {
                self.state = LogState::Syncing(self.start_sync(cx));
                self.accept_group()
            }
            Acceptance::Written => {
                let accepted = self.accept_group();
                self.append_next(cx);
                accepted
            }
        }
    }

    fn accept_group(&mut self) -> LogEvent<R> {
        let group = std::mem::take(&mut self.under_way);
        if let Some((before, _)) = &mut self.replacement {
            *before -= group;
        }
        let accepted =
            number(&mut self.accepted, (0..group).map(|_| self.pending.pop_front().expect("the group is pending")));
        if accepted.is_empty() { LogEvent::Nothing } else { LogEvent::Accepted(accepted) }
    }

    fn fail(&mut self, failure: LogFailure) -> LogEvent<R> {
        if failure == LogFailure::Unknown {
            self.state = LogState::Broken;
        }
        self.pending.clear();
        self.replacement = None;
        self.under_way = 0;
        LogEvent::Failed(failure)
    }
}

/// Numbers records after the `accepted` ones, and adds them to that count.
fn number<R>(accepted: &mut u64, records: impl IntoIterator<Item = R>) -> Vec<(u64, R)> {
    let numbered = |record| {
        *accepted += 1;
        (*accepted, record)
    };
    records.into_iter().map(numbered).collect()
}

/// A cursor for an observer that inspects a log after every handler of its node. No record is accepted in the handler that pushes
/// it, so the observer sees each one while it is pending.
#[derive(Clone, Copy, Debug, Default)]
pub struct SeenRecords(u64);

impl SeenRecords {
    /// Returns whether no record was pushed or discarded since the last call of `look`.
    pub fn is_all_of<R: LogRecord>(&self, log: &Log<R>) -> bool {
        self.0 == log.last()
    }

    /// Returns the records pushed since the last call, with their numbers.
    pub fn look<'l, R: LogRecord>(&mut self, log: &'l Log<R>) -> impl Iterator<Item = (u64, &'l R)> + use<'l, R> {
        let last = log.last();
        // After a crash or a disk failure, new records reuse the numbers of lost ones.
        let before = std::mem::replace(&mut self.0, last).min(last);
        log.pending().skip(usize::try_from(before.saturating_sub(log.accepted())).unwrap_or(usize::MAX))
    }
}
