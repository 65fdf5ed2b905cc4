//! The public interface of the log: records are byte strings, and outputs are held back until the records are durable.

use std::collections::VecDeque;

use partita_host::{Context, DiskId, DiskResult, Node};

use super::{Acceptance, Log, LogEvent, LogRecord, LogState, RecordReader, put_bytes};

/// A write-ahead log on the node's disk, with checksums and group commit. The built-in stores use the same implementation.
///
/// A library with a synchronous storage trait expects each write to be durable when the call returns, but the simulated disk is
/// asynchronous. So keep the library's state in memory, [append](Self::append) each change, and [hold](Self::hold) its messages and
/// replies, of type `Output`. [`release`](Self::release) returns them once the earlier records are durable.
///
/// After a crash, recovery returns a prefix of the records that includes all durable ones; a record is never torn. If a disk
/// operation fails, the log [ends the process](Context::exit), so that no later record follows a gap. Like most logs, it
/// treats any damage as a torn tail: after bit rot it silently drops the records from there on, so do not declare
/// [`Tolerance::damage`](crate::Tolerance::damage).
///
/// ```
/// # mod partita { pub mod prelude { pub use partita_host::*; pub use partita_store::*; } }
/// use partita::prelude::*;
///
/// /// Counts its requests, and never reports the same count twice.
/// #[derive(Clone)]
/// struct Counter {
///     count: i64,
///     log: WriteAheadLog<(RequestId, i64)>,
/// }
///
/// impl Node for Counter {
///     type Message = std::convert::Infallible;
///     type Timer = ();
///
///     fn start(&mut self, cx: &mut Context<'_, Self>) {
///         self.log.open(cx);
///     }
///
///     fn request(&mut self, id: RequestId, _: &Request, cx: &mut Context<'_, Self>) {
///         self.count += 1;
///         self.log.append(b"one more".to_vec(), cx);
///         self.log.hold((id, self.count));
///     }
///
///     fn disk(&mut self, operation: DiskId, result: &DiskResult, cx: &mut Context<'_, Self>) {
///         if let Some(records) = self.log.disk(operation, result, cx) {
///             self.count = records.len() as i64;
///             cx.ready();
///         }
///         while let Some((id, count)) = self.log.release() {
///             cx.reply(id, Reply::Ok(Value::Int(count)));
///         }
///     }
/// }
///
/// let counter = Counter { count: 0, log: WriteAheadLog::new("counter") };
/// # let mut builder = Builder::new(1);
/// # builder.service("counter", &[ZoneId(0)], &HostSettings::default(), move |_| counter.clone());
/// # let client = builder.client("client", ZoneId(0));
/// # let mut simulation = builder.finish().unwrap();
/// # let second = partita_kernel::Span::from_secs(1);
/// # for count in 1..=2 {
/// #     simulation.schedule_token(simulation.now() + second, class::FAULT_START, 0);
/// #     assert!(matches!(simulation.run(), Step::Token { .. }));
/// #     simulation.call(client, NodeId(0), Request::Read { key: Key(0) }, second, 0);
/// #     let Step::Answer { result, .. } = simulation.run() else { panic!("the call has not ended") };
/// #     assert_eq!(result, Ok(Reply::Ok(Value::Int(count))));
/// #     simulation.crash(FaultId(1), NodeId(0), CrashSettings { silent: false, keeps: CrashKeeps::Nothing });
/// #     simulation.restart(FaultId(1), NodeId(0));
/// # }
/// ```
#[derive(Clone, Debug)]
pub struct WriteAheadLog<Output> {
    log: Log<RawRecord>,
    recovered: Vec<Vec<u8>>,
    /// The writes that `log` cannot take yet, during recovery or behind a replacement.
    waiting: VecDeque<LogWrite>,
    /// The number of writes of this process, and how many of them are durable.
    written: u64,
    durable: u64,
    /// The number of records in the file at the end of recovery.
    found: u64,
    /// The held outputs, each with the number of writes that must be durable before its release.
    held: VecDeque<(u64, Output)>,
}

#[derive(Clone, Debug)]
struct RawRecord(Vec<u8>);

impl LogRecord for RawRecord {
    fn encode(&self, bytes: &mut Vec<u8>) {
        put_bytes(&self.0, bytes);
    }

    fn decode(fields: &mut RecordReader<'_>) -> Option<Self> {
        fields.bytes().map(|bytes| Self(bytes.to_vec()))
    }
}

#[derive(Clone, Debug)]
enum LogWrite {
    Append(RawRecord),
    Replace(Vec<RawRecord>),
}

impl<Output> WriteAheadLog<Output> {
    /// Returns a log in the file of this name. A node may have several logs, and other files.
    #[must_use]
    pub const fn new(file: &'static str) -> Self {
        Self {
            log: Log::new(file, Acceptance::Durable),
            recovered: Vec::new(),
            waiting: VecDeque::new(),
            written: 0,
            durable: 0,
            found: 0,
            held: VecDeque::new(),
        }
    }

    /// Starts recovery. Call it once, in [`Node::start`]; [`Self::disk`] returns the records.
    pub fn open<N: Node>(&mut self, cx: &mut Context<'_, N>) {
        self.log.open(cx);
    }

    /// Appends a record. Changes that must survive a crash together or not at all belong in one record.
    ///
    /// # Panics
    /// If the log was not [opened](Self::open).
    pub fn append<N: Node>(&mut self, record: Vec<u8>, cx: &mut Context<'_, N>) {
        self.write(LogWrite::Append(RawRecord(record)), cx);
    }

    /// Atomically replaces all records so far with these, as after a snapshot.
    ///
    /// # Panics
    /// If the log was not [opened](Self::open).
    pub fn replace<N: Node>(&mut self, records: Vec<Vec<u8>>, cx: &mut Context<'_, N>) {
        self.write(LogWrite::Replace(records.into_iter().map(RawRecord).collect()), cx);
    }

    /// Holds an output back until all records so far are durable.
    pub fn hold(&mut self, output: Output) {
        self.held.push_back((self.written, output));
    }

    /// Returns the oldest held output if its records are durable. Call it in a loop after [`Self::hold`] and after [`Self::disk`].
    pub fn release(&mut self) -> Option<Output> {
        let (writes, _) = self.held.front()?;
        if *writes <= self.durable { self.held.pop_front().map(|(_, output)| output) } else { None }
    }

    /// Handles a completed disk operation; call it in [`Node::disk`]. It ignores operations on other files.
    ///
    /// Returns the recovered records exactly once, at the end of recovery: none on the first start.
    pub fn disk<N: Node>(
        &mut self,
        operation: DiskId,
        result: &DiskResult,
        cx: &mut Context<'_, N>,
    ) -> Option<Vec<Vec<u8>>> {
        if !self.log.awaits(operation) {
            return None;
        }
        let mut recovered = None;
        match self.log.disk(operation, result, cx) {
            LogEvent::Nothing => {}
            LogEvent::Recovered(records) => self.recovered.extend(records.into_iter().map(|(_, record)| record.0)),
            LogEvent::Opened => {
                self.found = self.log.accepted();
                recovered = Some(std::mem::take(&mut self.recovered));
            }
            LogEvent::Accepted(_) => self.durable = self.log.accepted() - self.found,
            LogEvent::Failed(_) => {
                self.log.state = LogState::Broken;
                cx.exit("a disk operation of its write-ahead log failed");
            }
        }
        self.pass_on(cx);
        recovered
    }

    fn write<N: Node>(&mut self, write: LogWrite, cx: &mut Context<'_, N>) {
        assert!(
            !matches!(self.log.state, LogState::Closed),
            "call `WriteAheadLog::open` in `start`, before the first write"
        );
        self.written += 1;
        self.waiting.push_back(write);
        self.pass_on(cx);
    }

    /// Passes the waiting writes to the log in order, until it accepts no more.
    fn pass_on<N: Node>(&mut self, cx: &mut Context<'_, N>) {
        while self.log.is_open() {
            match self.waiting.pop_front() {
                Some(LogWrite::Append(record)) => _ = self.log.push(record, cx),
                Some(LogWrite::Replace(records)) if !self.log.is_being_replaced() => {
                    _ = self.log.replace(records, cx)
                }
                Some(replacement) => return self.waiting.push_front(replacement),
                None => return,
            }
        }
    }
}

#[cfg(test)]
mod tests;
