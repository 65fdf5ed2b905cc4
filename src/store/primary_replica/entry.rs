//! The entries of the replicated log, and their form on a disk.

use std::sync::Arc;

use partita_host::{Headers, IdempotencyKey, Key, Request};

use super::fencing::LoggedToken;
use crate::log::{LogRecord, RecordReader, put_number, put_value};
use crate::object_change::{ObjectAction, ObjectChange};
use crate::tombstones::{put_key, read_key};
use crate::topic::step::TopicStep;

/// The place of an entry in a log. A log is more recent if its last position is greater: by epoch, and then by index.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct WalPosition {
    pub(super) epoch: u64,
    pub(super) index: u64,
}

impl From<WalPosition> for (u64, u64) {
    fn from(position: WalPosition) -> Self {
        (position.epoch, position.index)
    }
}

/// An entry, with the epoch of the primary that wrote it.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct WalEntry {
    pub(super) epoch: u64,
    pub(super) content: WalContent,
}

/// An entry that logs and messages share.
pub(super) type SharedEntry = Arc<WalEntry>;

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) enum WalContent {
    /// The first entry of every epoch but the first: the number of the replica that was promoted.
    Promotion(u32),
    Write(LoggedWrite),
    /// A read that raises the fence of its object to this token.
    FencedRead(Key, u64),
    /// A change of a group that follows the change feed.
    Feed(Box<TopicStep>),
}

/// The request of a caller. Its outcome is decided when it is applied, and is the same on every replica.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct LoggedWrite {
    pub(super) change: ObjectChange,
    /// For a compensation: whether to keep the write if it was already applied.
    pub(super) unless_applied: bool,
    pub(super) idempotency: Option<IdempotencyKey>,
    pub(super) token: LoggedToken,
    /// The version and the headers of the request, if the store has a change feed.
    pub(super) origin: Option<Box<(u32, Headers)>>,
}

impl LoggedWrite {
    /// Returns `None` for a request that is no supported write.
    pub(super) fn of(request: &Request, idempotency: Option<IdempotencyKey>, headers: Headers) -> Option<Self> {
        let change = ObjectChange::of(request, idempotency.filter(|_| headers.is_undoable()))?;
        let unless_applied = matches!(request, Request::Undo { unless_applied: true, .. });
        Some(Self { change, unless_applied, idempotency, token: LoggedToken::default(), origin: None })
    }

    fn expected(&self) -> Option<&partita_host::Value> {
        if let ObjectAction::Set { expected, .. } = &self.change.action { expected.as_ref() } else { None }
    }
}

const PROMOTION: u64 = 0;
const WRITE: u64 = 1;
const FENCED_READ: u64 = 2;
const FEED: u64 = 3;

/// The flags of a write.
const UNLESS_APPLIED: u64 = 1;
const HAS_KEY: u64 = 2;
const HAS_EXPECTED: u64 = 4;
const HAS_TOKEN: u64 = 64;
const HAS_ORIGIN: u64 = 8;

impl WalEntry {
    /// Returns the request of a write.
    pub(super) fn request(&self) -> Option<Request> {
        if let WalContent::Write(write) = &self.content { Some(write.change.request()) } else { None }
    }

    /// Whether it is the bookkeeping of a group that follows the change feed, which changes no table.
    pub(super) const fn is_of_feed(&self) -> bool {
        matches!(self.content, WalContent::Feed(_))
    }

    /// Returns its size in a message.
    pub(super) fn size_bytes(&self) -> u32 {
        const WITHOUT_VALUES: u32 = 42;
        let WalContent::Write(write) = &self.content else { return WITHOUT_VALUES };
        let value = if let ObjectAction::Set { value, .. } = &write.change.action { Some(value) } else { None };
        value.into_iter().chain(write.expected()).fold(WITHOUT_VALUES, |sum, it| sum.saturating_add(it.size_bytes()))
    }
}

/// The change is encoded last, because its decoder consumes the rest of the record.
impl LogRecord for WalEntry {
    fn encode(&self, bytes: &mut Vec<u8>) {
        put_number(self.epoch, bytes);
        match &self.content {
            WalContent::Promotion(replica) => {
                [PROMOTION, (*replica).into()].iter().for_each(|it| put_number(*it, bytes))
            }
            WalContent::FencedRead(key, token) => {
                [FENCED_READ, key.0, *token].iter().for_each(|it| put_number(*it, bytes))
            }
            WalContent::Feed(step) => {
                [FEED, 0].iter().for_each(|it| put_number(*it, bytes));
                step.encode(bytes);
            }
            WalContent::Write(write) => {
                let flags = (u64::from(write.unless_applied) * UNLESS_APPLIED)
                    | (u64::from(write.idempotency.is_some()) * HAS_KEY)
                    | (u64::from(write.expected().is_some()) * HAS_EXPECTED)
                    | (u64::from(write.token.0.is_some()) * HAS_TOKEN)
                    | (u64::from(write.origin.is_some()) * HAS_ORIGIN);
                put_number(WRITE, bytes);
                put_number(flags, bytes);
                write.token.0.into_iter().for_each(|token| put_number(token, bytes));
                write.idempotency.into_iter().for_each(|key| put_key(key, bytes));
                write.expected().into_iter().for_each(|value| put_value(value, bytes));
                if let Some(&(version, headers)) = write.origin.as_deref() {
                    std::iter::once(version.into()).chain(headers.to_numbers()).for_each(|it| put_number(it, bytes));
                }
                write.change.encode(bytes);
            }
        }
    }

    fn decode(fields: &mut RecordReader<'_>) -> Option<Self> {
        let epoch = fields.number()?;
        let content = match (fields.number()?, fields.number()?) {
            (PROMOTION, replica) => WalContent::Promotion(u32::try_from(replica).ok()?),
            (FENCED_READ, key) => WalContent::FencedRead(Key(key), fields.number()?),
            (FEED, _) => WalContent::Feed(Box::new(TopicStep::decode(fields)?)),
            (WRITE, flags) => {
                let token = LoggedToken(if flags & HAS_TOKEN == 0 { None } else { Some(fields.number()?) });
                let idempotency = if flags & HAS_KEY == 0 { None } else { Some(read_key(fields)?) };
                let compared = if flags & HAS_EXPECTED == 0 { None } else { Some(fields.value()?) };
                let origin = match flags & HAS_ORIGIN {
                    0 => None,
                    _ => Some(Box::new((
                        u32::try_from(fields.number()?).ok()?,
                        Headers::from_numbers(|| fields.number())?,
                    ))),
                };
                let mut change = ObjectChange::decode(fields)?;
                if let ObjectAction::Set { expected, .. } = &mut change.action {
                    *expected = compared;
                }
                WalContent::Write(LoggedWrite {
                    change,
                    unless_applied: flags & UNLESS_APPLIED != 0,
                    idempotency,
                    token,
                    origin,
                })
            }
            _ => return None,
        };
        Some(Self { epoch, content })
    }
}
