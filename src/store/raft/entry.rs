//! Entries of the replicated log: their content, and their form on a disk.

use std::sync::Arc;

use crate::log::{RecordReader, put_number, put_value};
use crate::tombstones::{put_key, read_key};
use partita_host::{IdempotencyKey, Key, Request, Value};
use partita_kernel::stable_hash;

use super::lock::LockStep;
use super::membership::Members;
use super::queue::QueueStep;
use super::snapshot::{members, put_members};
use crate::topic::step::TopicStep;

/// A place in a log, with the term of the entry there. Position 0 is before every entry.
///
/// A greater last position means a more up-to-date log: positions compare by term, then by index (section 3.6.1).
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct Position {
    pub(super) term: u64,
    pub(super) index: u64,
}

/// An entry of the replicated log.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Entry {
    /// The leader's term.
    pub(super) term: u64,
    pub(super) command: RaftCommand,
}

/// The command that an entry gives the state machine.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum RaftCommand {
    /// Nothing: a new leader's first entry (section 6.4).
    NoOp,
    /// A client's operation, with its idempotency key.
    Apply(RaftOperation, Option<IdempotencyKey>),
    /// A new set of members (section 4.1).
    Configure(Members),
    /// A change of a queue, with the time on the leader's clock.
    Queue(u64, QueueStep),
    /// A change of a lock, with the idempotency key of its request.
    Lock(LockStep, Option<IdempotencyKey>),
    /// Like `Apply`, but refused if the object's fence is above this token.
    Fenced(u64, RaftOperation, Option<IdempotencyKey>),
    /// A change of a topic, and the time by the leader's clock.
    Topic(u64, Box<TopicStep>),
}

/// An operation of a client on the state machine.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum RaftOperation {
    /// See [`Request::Read`].
    Read(Key),
    /// See [`Request::Write`].
    Write(Key, Value),
    /// See [`Request::CompareAndSet`].
    CompareAndSet {
        /// The register.
        key: Key,
        /// The expected value.
        expected: Value,
        /// Its new value.
        new: Value,
    },
    /// See [`Request::Append`].
    Append(Key, i64),
    /// See [`Request::Insert`].
    Insert(Key, i64),
    /// See [`Request::Undo`].
    Undo {
        /// The log or set.
        key: Key,
        /// The element of the write.
        element: i64,
        /// The idempotency key of the write.
        of: IdempotencyKey,
        /// Whether to keep the write if it was already applied.
        unless_applied: bool,
    },
}

impl RaftCommand {
    /// The command in a few words, for the page of a run.
    pub(super) fn in_brief(&self) -> String {
        match self {
            Self::NoOp => "no-op".to_owned(),
            Self::Apply(operation, _) | Self::Fenced(_, operation, _) => operation.request().to_string(),
            Self::Configure(_) => "new members".to_owned(),
            Self::Queue(..) => "queue".to_owned(),
            Self::Topic(..) => "topic".to_owned(),
            Self::Lock(LockStep::Acquire(key, _), _) => format!("acquire {key}"),
            Self::Lock(LockStep::Release(key, _), _) => format!("release {key}"),
            Self::Lock(LockStep::Expire(key, _), _) => format!("expire {key}"),
            Self::Lock(LockStep::Renew(key, _), _) => format!("renew {key}"),
        }
    }

    /// Returns the client's request, if the command is an operation on an object.
    pub(super) fn request(&self) -> Option<Request> {
        match self {
            Self::Apply(operation, _) | Self::Fenced(_, operation, _) => Some(operation.request()),
            _ => None,
        }
    }
}

impl RaftOperation {
    /// Converts a request, or returns `None` if the state machine does not support it.
    pub(super) fn of(request: &Request) -> Option<Self> {
        Some(match request {
            Request::Read { key } => Self::Read(*key),
            Request::Write { key, value } => Self::Write(*key, value.clone()),
            Request::CompareAndSet { key, expected, new } => {
                Self::CompareAndSet { key: *key, expected: expected.clone(), new: new.clone() }
            }
            Request::Append { key, element } => Self::Append(*key, *element),
            Request::Insert { key, element } => Self::Insert(*key, *element),
            Request::Undo { write, of, unless_applied } => match **write {
                Request::Append { key, element } | Request::Insert { key, element } => {
                    Self::Undo { key, element, of: *of, unless_applied: *unless_applied }
                }
                _ => return None,
            },
            _ => return None,
        })
    }

    /// The object that it concerns.
    pub(super) const fn key(&self) -> Key {
        match self {
            Self::Read(key)
            | Self::Write(key, _)
            | Self::CompareAndSet { key, .. }
            | Self::Undo { key, .. }
            | Self::Append(key, _)
            | Self::Insert(key, _) => *key,
        }
    }

    /// Converts the operation back to a request.
    fn request(&self) -> Request {
        match self {
            Self::Read(key) => Request::Read { key: *key },
            Self::Write(key, value) => Request::Write { key: *key, value: value.clone() },
            Self::CompareAndSet { key, expected, new } => {
                Request::CompareAndSet { key: *key, expected: expected.clone(), new: new.clone() }
            }
            Self::Append(key, element) => Request::Append { key: *key, element: *element },
            Self::Insert(key, element) => Request::Insert { key: *key, element: *element },
            &Self::Undo { key, element, of, unless_applied } => {
                Request::Undo { write: Box::new(Request::Append { key, element }), of, unless_applied }
            }
        }
    }

    fn size_bytes(&self) -> u32 {
        match self {
            Self::Read(_) => 9,
            Self::Write(_, value) => value.size_bytes().saturating_add(9),
            Self::CompareAndSet { expected, new, .. } => {
                expected.size_bytes().saturating_add(new.size_bytes()).saturating_add(9)
            }
            Self::Append(..) | Self::Insert(..) => 17,
            Self::Undo { .. } => 34,
        }
    }

    fn encode(&self, bytes: &mut Vec<u8>) {
        let kind = match self {
            Self::Read(_) => READ,
            Self::Write(..) => WRITE,
            Self::CompareAndSet { .. } => COMPARE_AND_SET,
            Self::Append(..) => APPEND,
            Self::Insert(..) => INSERT,
            Self::Undo { .. } => UNDO,
        };
        put_number(kind, bytes);
        put_number(self.key().0, bytes);
        match self {
            Self::Read(_) => {}
            Self::Write(_, value) => put_value(value, bytes),
            Self::CompareAndSet { expected, new, .. } => {
                put_value(expected, bytes);
                put_value(new, bytes);
            }
            Self::Append(_, element) | Self::Insert(_, element) => put_number(element.cast_unsigned(), bytes),
            Self::Undo { element, of, unless_applied, .. } => {
                put_number(element.cast_unsigned(), bytes);
                put_key(*of, bytes);
                put_number((*unless_applied).into(), bytes);
            }
        }
    }

    fn decode(kind: u64, fields: &mut RecordReader<'_>) -> Option<Self> {
        let key = Key(fields.number()?);
        Some(match kind {
            READ => Self::Read(key),
            WRITE => Self::Write(key, fields.value()?),
            COMPARE_AND_SET => Self::CompareAndSet { key, expected: fields.value()?, new: fields.value()? },
            APPEND => Self::Append(key, fields.number()?.cast_signed()),
            INSERT => Self::Insert(key, fields.number()?.cast_signed()),
            UNDO => Self::Undo {
                key,
                element: fields.number()?.cast_signed(),
                of: read_key(fields)?,
                unless_applied: fields.number()? == 1,
            },
            _ => return None,
        })
    }
}

const NO_OP: u64 = 0;
const READ: u64 = 1;
const WRITE: u64 = 2;
const COMPARE_AND_SET: u64 = 3;
const APPEND: u64 = 4;
const INSERT: u64 = 5;
const CONFIGURE: u64 = 6;
const QUEUE: u64 = 7;
const UNDO: u64 = 8;
const LOCK: u64 = 20;
const FENCED: u64 = 21;
const TOPIC: u64 = 22;

impl Entry {
    /// Its size in a message.
    pub(super) fn size_bytes(&self) -> u32 {
        const TERM_AND_KIND: u32 = 9;
        const IDEMPOTENCY_KEY: u32 = 16;
        match &self.command {
            RaftCommand::NoOp => TERM_AND_KIND,
            RaftCommand::Lock(step, _) => step.size_bytes() + TERM_AND_KIND + IDEMPOTENCY_KEY,
            RaftCommand::Fenced(_, operation, _) => {
                operation.size_bytes().saturating_add(TERM_AND_KIND + IDEMPOTENCY_KEY + 8)
            }
            RaftCommand::Configure(members) => TERM_AND_KIND + 8 * (members.len() as u32 + 1),
            RaftCommand::Topic(_, step) => step.size_bytes().saturating_add(TERM_AND_KIND),
            RaftCommand::Queue(_, step) => step.size_bytes().saturating_add(TERM_AND_KIND),
            RaftCommand::Apply(operation, _) => {
                operation.size_bytes().saturating_add(TERM_AND_KIND + IDEMPOTENCY_KEY)
            }
        }
    }

    /// Returns a hash that a restart does not change. The disk has only those headers of a message that its consumers get.
    pub(super) fn durable_hash(&self) -> u64 {
        if !matches!(self.command, RaftCommand::Queue(..) | RaftCommand::Topic(..)) {
            return stable_hash(self);
        }
        let mut bytes = Vec::new();
        self.encode(&mut bytes);
        stable_hash(&Self::decode(&mut RecordReader::new(&bytes)).expect("an entry can be read again"))
    }

    pub(super) fn encode(&self, bytes: &mut Vec<u8>) {
        put_number(self.term, bytes);
        match &self.command {
            RaftCommand::NoOp => put_number(NO_OP, bytes),
            RaftCommand::Configure(members) => {
                put_number(CONFIGURE, bytes);
                put_members(members, bytes);
            }
            RaftCommand::Topic(at, step) => {
                put_number(TOPIC, bytes);
                put_number(*at, bytes);
                step.encode(bytes);
            }
            RaftCommand::Queue(at, step) => {
                put_number(QUEUE, bytes);
                put_number(*at, bytes);
                step.encode(bytes);
            }
            RaftCommand::Apply(operation, key) => {
                operation.encode(bytes);
                put_operation_key(*key, bytes);
            }
            RaftCommand::Lock(step, key) => {
                put_number(LOCK, bytes);
                step.encode(bytes);
                put_operation_key(*key, bytes);
            }
            RaftCommand::Fenced(token, operation, key) => {
                [FENCED, *token].into_iter().for_each(|field| put_number(field, bytes));
                operation.encode(bytes);
                put_operation_key(*key, bytes);
            }
        }
    }

    pub(super) fn decode(fields: &mut RecordReader<'_>) -> Option<Self> {
        let term = fields.number()?;
        let command = match fields.number()? {
            NO_OP => RaftCommand::NoOp,
            CONFIGURE => RaftCommand::Configure(members(fields)?),
            TOPIC => RaftCommand::Topic(fields.number()?, Box::new(TopicStep::decode(fields)?)),
            QUEUE => RaftCommand::Queue(fields.number()?, QueueStep::decode(fields)?),
            LOCK => RaftCommand::Lock(LockStep::decode(fields)?, operation_key(fields)?),
            FENCED => {
                let (token, kind) = (fields.number()?, fields.number()?);
                RaftCommand::Fenced(token, RaftOperation::decode(kind, fields)?, operation_key(fields)?)
            }
            kind => RaftCommand::Apply(RaftOperation::decode(kind, fields)?, operation_key(fields)?),
        };
        Some(Self { term, command })
    }
}

fn put_operation_key(key: Option<IdempotencyKey>, bytes: &mut Vec<u8>) {
    put_key(key.unwrap_or(IdempotencyKey { session: 0, number: 0 }), bytes);
}

/// Reads what [`put_operation_key`] has written. Sessions number their operations from 1.
fn operation_key(fields: &mut RecordReader<'_>) -> Option<Option<IdempotencyKey>> {
    read_key(fields).map(|key| (key.number > 0).then_some(key))
}

/// Entries that logs and messages share.
pub(super) type Shared = Arc<Entry>;
