//! Messages, and their form on a disk.

use std::fmt;

use crate::log::{LogRecord, RecordReader, put_number, put_value};
use partita_host::{Headers, IdempotencyKey, Key, NodeId, ReplyTo, Request, Terms};

/// A request in a queue.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct QueueItem {
    pub(crate) request: Request,
    pub(crate) idempotency: Option<IdempotencyKey>,
    /// The format version of the request.
    pub(crate) version: u32,
    /// The client to notify when the message is done.
    pub(crate) notify: Option<ReplyTo>,
    pub(crate) headers: Headers,
}

impl fmt::Debug for QueueItem {
    /// Traces call it a `Message`, and omit its headers, which would fill the line.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { request, idempotency, version, notify, .. } = self;
        f.debug_struct("Message")
            .field("request", request)
            .field("idempotency", idempotency)
            .field("version", version)
            .field("notify", notify)
            .finish()
    }
}

/// A record of the queue's log.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum QueueRecord {
    Captured(u64, QueueItem),
    /// The number of a message, and how many times it was delivered.
    Delivered(u64, u32),
    /// A message with this key was captured, and has left the queue.
    Known(IdempotencyKey),
    /// The last message with this key is a dead letter.
    Dead(IdempotencyKey),
    /// The message of this number is done, or is a dead letter.
    Removed(u64),
}

impl QueueItem {
    /// Returns the item for a request, or `None` if queues do not accept the request. `notify` is the client to notify when it is
    /// done.
    pub(crate) fn of(
        request: &Request,
        (terms, headers): (&Terms, Headers),
        version: u32,
        notify: Option<ReplyTo>,
    ) -> Option<Self> {
        let idempotency = terms.idempotency;
        can_wait(request).then(|| Self { request: request.clone(), idempotency, version, notify, headers })
    }

    pub(crate) fn terms(&self) -> Terms {
        Terms { idempotency: self.idempotency, ..Terms::NONE }
    }
}

/// Whether a queue accepts a request: it must be an unconditional write to one object.
pub(crate) const fn can_wait(request: &Request) -> bool {
    matches!(request, Request::Write { .. } | Request::Append { .. } | Request::Insert { .. } | Request::Add { .. })
}

const REMOVED: u64 = 0;
const WRITE: u64 = 1;
const APPEND: u64 = 2;
const INSERT: u64 = 3;
const ADD: u64 = 4;
const DELIVERED: u64 = 5;
const KNOWN: u64 = 6;
const DEAD: u64 = 7;

/// The flag in a record's kind for a message whose sender is notified.
const NOTIFIED: u64 = 8;

/// The factor by which a message's format version is multiplied in a record's kind.
const VERSIONS: u64 = 16;

/// The flag in a record's kind for a message with headers. It lies above all bits of the version.
const HEADERS: u64 = VERSIONS << u32::BITS;

impl LogRecord for QueueRecord {
    fn encode(&self, bytes: &mut Vec<u8>) {
        let (number, QueueItem { request, idempotency, version, notify, headers }) = match self {
            Self::Captured(number, message) => (number, message),
            Self::Removed(number) => {
                return [REMOVED, *number].into_iter().for_each(|field| put_number(field, bytes));
            }
            Self::Delivered(number, times) => {
                return [DELIVERED, *number, u64::from(*times)]
                    .into_iter()
                    .for_each(|field| put_number(field, bytes));
            }
            Self::Known(key) | Self::Dead(key) => {
                let kind = if matches!(self, Self::Dead(_)) { DEAD } else { KNOWN };
                return [kind, key.session, key.number].into_iter().for_each(|field| put_number(field, bytes));
            }
        };
        let (kind, argument) = match request {
            Request::Append { element, .. } => (APPEND, *element),
            Request::Insert { element, .. } => (INSERT, *element),
            Request::Add { delta, .. } => (ADD, *delta),
            _ => (WRITE, 0),
        };
        let key = request.key().unwrap_or(Key(0));
        let IdempotencyKey { session, number: operation } = idempotency.unwrap_or(NO_KEY);
        // Version 0 adds nothing to the kind.
        let kind = kind + u64::from(*version) * VERSIONS + if notify.is_some() { NOTIFIED } else { 0 };
        let kind = kind + if headers.is_empty() { 0 } else { HEADERS };
        for field in [kind, *number, key.0, argument.cast_unsigned(), session, operation] {
            put_number(field, bytes);
        }
        if let Some(ReplyTo { client, key }) = notify {
            [client.0.into(), key.session, key.number].into_iter().for_each(|field| put_number(field, bytes));
        }
        if !headers.is_empty() {
            headers.to_numbers().for_each(|field| put_number(field, bytes));
        }
        if let Request::Write { value, .. } = request {
            put_value(value, bytes);
        }
    }

    fn decode(fields: &mut RecordReader<'_>) -> Option<Self> {
        let (kind, number) = (fields.number()?, fields.number()?);
        let (has_headers, kind) = (kind & HEADERS != 0, kind & !HEADERS);
        let (version, kind) = (u32::try_from(kind / VERSIONS).ok()?, kind % VERSIONS);
        let (is_notified, kind) = (kind >= NOTIFIED, kind % NOTIFIED);
        match kind {
            REMOVED => return Some(Self::Removed(number)),
            DELIVERED => return Some(Self::Delivered(number, u32::try_from(fields.number()?).ok()?)),
            KNOWN => return Some(Self::Known(IdempotencyKey { session: number, number: fields.number()? })),
            DEAD => return Some(Self::Dead(IdempotencyKey { session: number, number: fields.number()? })),
            _ => {}
        }
        let (key, argument) = (Key(fields.number()?), fields.number()?.cast_signed());
        let idempotency = IdempotencyKey { session: fields.number()?, number: fields.number()? };
        let notify = if is_notified {
            let client = NodeId(u32::try_from(fields.number()?).ok()?);
            Some(ReplyTo { client, key: IdempotencyKey { session: fields.number()?, number: fields.number()? } })
        } else {
            None
        };
        let headers = if has_headers { Headers::from_numbers(|| fields.number())? } else { Headers::default() };
        let request = match kind {
            WRITE => Request::Write { key, value: fields.value()? },
            APPEND => Request::Append { key, element: argument },
            INSERT => Request::Insert { key, element: argument },
            ADD => Request::Add { key, delta: argument },
            _ => return None,
        };
        let idempotency = (idempotency != NO_KEY).then_some(idempotency);
        Some(Self::Captured(number, QueueItem { request, idempotency, version, notify, headers }))
    }
}

/// Encodes a missing idempotency key. No real key equals it, because operations are numbered from 1.
const NO_KEY: IdempotencyKey = IdempotencyKey { session: 0, number: 0 };

#[cfg(test)]
mod tests {
    use super::*;
    use partita_host::Value;

    #[test]
    fn messages_come_back_from_the_disk() {
        let key = Key(7);
        let requests = [
            Request::Write { key, value: Value::List(vec![1, -2]) },
            Request::Append { key, element: -3 },
            Request::Insert { key, element: i64::MIN },
            Request::Add { key, delta: 5 },
        ];
        let named = Some(IdempotencyKey { session: 9, number: 1 });
        let client = named.map(|key| ReplyTo { client: NodeId(4), key });
        let others = [(None, 0, client), (named, 1, None), (None, 7, None), (named, 2, client)];
        let messages = requests.into_iter().zip(others);
        let message = |(request, (idempotency, version, notify))| {
            let headers = if version % 2 == 0 {
                Headers::default()
            } else {
                Headers::default().with_endpoint(Some(partita_host::EndpointId::new("pay")))
            };
            QueueItem { request, idempotency, version, notify, headers }
        };
        let captured = messages.map(|it| QueueRecord::Captured(3, message(it)));
        let others = [
            QueueRecord::Removed(u64::MAX),
            QueueRecord::Delivered(7, 2),
            QueueRecord::Known(IdempotencyKey { session: 9, number: 1 }),
        ];
        for entry in captured.chain(others) {
            let mut bytes = Vec::new();
            entry.encode(&mut bytes);
            assert_eq!(QueueRecord::decode(&mut RecordReader::new(&bytes)), Some(entry));
        }
    }
}
