//! The remarks on the requests, the calls and the log of a process.

use std::collections::{BTreeMap, BTreeSet};

use partita::check::counted;
use partita::host::{IdempotencyKey, Message, NotDone, Reply, Request, RequestId, Terms};

use crate::journal;
use crate::output::Output;

/// The longest record whose text a remark shows, in bytes.
const LONGEST_RECORD: usize = 100;

/// It exists only in runs that keep their trace.
#[derive(Default)]
pub(crate) struct Narrator {
    /// The writes that wait for their replies.
    open: BTreeMap<RequestId, (Request, Option<IdempotencyKey>)>,
    /// The keys of the writes that the program has handled, and not just passed on to another replica.
    seen: BTreeSet<IdempotencyKey>,
    log_writes: u64,
    durable_log_writes: u64,
}

impl Narrator {
    /// Reads are left out, because repeating one does no harm.
    pub(crate) fn request(&mut self, id: RequestId, request: &Request, terms: &Terms) {
        if request.is_read() {
            return;
        }

        self.open.insert(id, (request.clone(), terms.idempotency));
        if terms.idempotency.is_some_and(|key| !self.seen.insert(key)) {
            journal::add(format!("is asked again: {request}"));
        }
    }

    pub(crate) fn output<M: Message + Send>(&mut self, output: &Output<M>) -> Option<String> {
        let change = match output {
            Output::Reply(id, reply) => return self.reply(*id, reply),
            Output::Append(record, _) => format!("appends {}", record_in_words(record)),
            Output::Replace(records, _) => {
                format!("replaces the whole log with {}", counted(records.len(), "record"))
            }
            _ => return None,
        };

        self.log_writes += 1;
        Some(format!("begins log write {}: it {change}", self.log_writes))
    }

    /// The writes of a log become durable in their order.
    pub(crate) fn durable(&mut self) {
        self.durable_log_writes += 1;
        journal::add(format!("has log write {} on disk", self.durable_log_writes));
    }

    fn reply(&mut self, id: RequestId, reply: &Reply) -> Option<String> {
        let (request, key) = self.open.remove(&id)?;
        match reply {
            Reply::NotDone(NotDone::Redirect(_) | NotDone::Unavailable) => {
                self.seen.remove(&key?);
                None
            }
            Reply::NotDone(why) => Some(format!("replies NotDone({why:?}), which promises no effect, to: {request}")),
            _ => None,
        }
    }
}

fn record_in_words(record: &[u8]) -> String {
    match std::str::from_utf8(record) {
        Ok(text) if (1..=LONGEST_RECORD).contains(&text.len()) && !text.contains(char::is_control) => text.to_owned(),
        _ => format!("a record of {} B", record.len()),
    }
}

/// Makes a remark if it is dropped before it is [completed](Self::complete).
pub(crate) struct Unfinished(Option<String>);

impl Unfinished {
    pub(crate) fn call(keeps_remarks: bool, service: &str, request: &Request) -> Self {
        Self(keeps_remarks.then(|| format!("drops its call of \"{service}\" without reading a reply: {request}")))
    }

    pub(crate) fn request(keeps_remarks: bool, request: &Request) -> Self {
        Self(keeps_remarks.then(|| format!("drops a request without a reply: {request}")))
    }

    pub(crate) fn complete(mut self) {
        self.0 = None;
    }
}

impl Drop for Unfinished {
    fn drop(&mut self) {
        self.0.take().into_iter().for_each(journal::add);
    }
}
