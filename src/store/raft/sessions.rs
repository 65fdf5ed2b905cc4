//! The last operation of each client session, so that a duplicate is not applied again (section 6.3).
//!
//! Sessions are part of the replicated state, so all replicas evict the same ones. Unlike in the dissertation, the first operation
//! opens a session, and the least recently used one is evicted when the limit is exceeded. A retry after that is applied again,
//! where the dissertation would refuse it. So the limit has to exceed the number of sessions that are active within a client's
//! retry period.

use std::collections::{BTreeMap, VecDeque};

use crate::log::{RecordReader, put_number, put_value};
use partita_host::{IdempotencyKey, NotDone, Reply, Value};

/// The sessions that are known.
#[derive(Clone, Debug)]
pub(crate) struct Sessions {
    /// The largest number of sessions to keep.
    limit: u32,
    by_id: BTreeMap<u64, Last>,
    /// The log index and session of recent operations, oldest first. Those that are no longer the last of their session are removed
    /// lazily.
    uses: VecDeque<(u64, u64)>,
}

impl PartialEq for Sessions {
    fn eq(&self, other: &Self) -> bool {
        (self.limit, &self.by_id) == (other.limit, &other.by_id)
    }
}

impl Eq for Sessions {}

/// The number of uses kept beyond twice the number of sessions.
const SPARE: usize = 16;

/// The last operation of a session.
#[derive(Clone, PartialEq, Eq, Debug)]
struct Last {
    number: u64,
    /// The index of the operation in the log.
    index: u64,
    reply: Reply,
}

/// The result of looking up an operation before it is applied.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum SessionLookup {
    /// The operation is new.
    New,
    /// The operation was already applied, with this reply.
    Applied(Reply),
    /// The session has moved on to later operations, so no client waits for this one.
    Over,
}

impl Sessions {
    pub(crate) const fn new(limit: u32) -> Self {
        Self { limit, by_id: BTreeMap::new(), uses: VecDeque::new() }
    }

    pub(crate) fn recognise(&self, key: IdempotencyKey) -> SessionLookup {
        match self.by_id.get(&key.session) {
            Some(last) if last.number == key.number => SessionLookup::Applied(last.reply.clone()),
            Some(last) if last.number > key.number => SessionLookup::Over,
            _ => SessionLookup::New,
        }
    }

    /// Stores the reply to the operation at an index. Returns whether another session was evicted.
    pub(crate) fn remember(&mut self, key: IdempotencyKey, index: u64, reply: Reply) -> bool {
        let Self { limit, by_id, uses } = self;
        by_id.insert(key.session, Last { number: key.number, index, reply });
        uses.push_back((index, key.session));
        let is_last = |index: u64, session: u64| by_id.get(&session).is_some_and(|last| last.index == index);
        if uses.len() > 2 * by_id.len() + SPARE {
            uses.retain(|&(index, session)| is_last(index, session));
        }
        let is_full = by_id.len() > *limit as usize;
        while is_full && let Some((index, oldest)) = uses.pop_front() {
            if by_id.get(&oldest).is_some_and(|last| last.index == index) {
                by_id.remove(&oldest);
                break;
            }
        }
        is_full
    }

    pub(super) fn encode(&self, bytes: &mut Vec<u8>) {
        put_number(self.by_id.len() as u64, bytes);
        for (session, Last { number, index, reply }) in &self.by_id {
            put_number(*session, bytes);
            put_number(*number, bytes);
            put_number(*index, bytes);
            let (kind, value) = match reply {
                Reply::Ok(value) => (OK, value),
                Reply::No(value) => (NO, value),
                _ => (UNSUPPORTED, &Value::Nil),
            };
            put_number(kind, bytes);
            put_value(value, bytes);
        }
    }

    pub(super) fn decode(limit: u32, fields: &mut RecordReader<'_>) -> Option<Self> {
        let mut sessions = Self::new(limit);
        for _ in 0..fields.number()? {
            let (session, number, index) = (fields.number()?, fields.number()?, fields.number()?);
            let (kind, value) = (fields.number()?, fields.value()?);
            let reply = match kind {
                OK => Reply::Ok(value),
                NO => Reply::No(value),
                _ => Reply::NotDone(NotDone::Unsupported),
            };
            sessions.by_id.insert(session, Last { number, index, reply });
            sessions.uses.push_back((index, session));
        }
        sessions.uses.make_contiguous().sort_unstable();
        Some(sessions)
    }
}

const OK: u64 = 0;
const NO: u64 = 1;
const UNSUPPORTED: u64 = 2;
