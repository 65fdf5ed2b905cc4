//! The packets of a call: their sizes, and their tampered forms.

use std::hash::{Hash, Hasher};
use std::sync::Arc;

use partita_kernel::Span;

use crate::{
    CallError, CallId, CausalContext, Headers, IdempotencyKey, NodeId, Reply, Request, Segment, Terms, Value,
};

/// A part of a call or of a stream between services.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum CallPacket {
    Request {
        call: CallId,
        callee: Callee,
        request: Arc<(Request, Terms)>,
        expires: Expiry,
        headers: Headers,
    },
    Answer {
        call: CallId,
        result: Result<Reply, CallError>,
        seen: Option<CausalContext>,
    },
    /// A notice that the request with this key is done, after an earlier reply.
    Notice {
        key: IdempotencyKey,
    },
    Segment(Box<Segment>),
}

/// The time at which the caller of a request stops waiting. It travels as the time left at sending, since clocks differ. It is not
/// part of the digest, because its consequences are events of their own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Expiry {
    /// The time left, while the request is in flight.
    In(Span),
    /// A time on the callee's monotonic clock, once the request has arrived.
    At(u64),
}

impl Hash for Expiry {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

/// The node that a request is meant for. The host forgets a call when its caller gives up, but the request may still be on its way.
/// It is not part of the digest, which has the receiver of each packet already.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Callee(pub(crate) NodeId);

impl Hash for Callee {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

/// The approximate size of the smallest packet: its headers and one number.
const LEAST_BYTES: u32 = 64;

/// The part of [`LEAST_BYTES`] that headers take.
const HEADER_BYTES: u32 = 55;

/// The overhead of each message in a batch.
const BATCHED_BYTES: u32 = 32;

impl CallPacket {
    pub(crate) fn kind(&self) -> &'static str {
        match self {
            Self::Request { .. } => "request",
            Self::Answer { result: Ok(_), .. } => "reply",
            Self::Answer { result: Err(error), .. } => error.name(),
            Self::Notice { .. } => "notice",
            Self::Segment(segment) => segment.kind(),
        }
    }

    /// Whether it uses an existing connection, and so needs no name lookup.
    pub(crate) fn is_answer(&self) -> bool {
        match self {
            Self::Request { .. } => false,
            Self::Answer { .. } | Self::Notice { .. } => true,
            Self::Segment(segment) => !matches!(segment.content, crate::SegmentContent::Connect { .. }),
        }
    }

    /// Returns its call. A notice belongs to none.
    pub(crate) const fn call(&self) -> Option<CallId> {
        match self {
            Self::Request { call, .. } | Self::Answer { call, .. } => Some(*call),
            Self::Notice { .. } | Self::Segment(_) => None,
        }
    }

    /// Returns the label of a dropped packet in the trace. Only this label identifies its call.
    pub(crate) fn label(&self) -> String {
        let (call, said) = match self {
            Self::Request { call, request, .. } => (call, request.0.to_string()),
            Self::Answer { call, result, .. } => (call, said(result)),
            Self::Notice { .. } => return "notice\tan earlier request is done".to_owned(),
            Self::Segment(segment) => return segment.label(),
        };
        format!("{}\tcall {}: {said}", self.kind(), call.0)
    }

    /// Its size on the wire.
    pub(crate) fn size_bytes(&self) -> u32 {
        let content = match self {
            Self::Request { request, .. } => weight(&request.0),
            Self::Answer { result: Ok(Reply::Ok(value) | Reply::No(value)), .. } => value.size_bytes(),
            Self::Answer { result: Ok(batch @ Reply::Group(_)), .. } => {
                let sizes = batch.delivered_messages().map(|message| weight(&message.request));
                sizes.fold(0, |sum: u32, size| sum.saturating_add(size).saturating_add(BATCHED_BYTES))
            }
            Self::Answer { .. } | Self::Notice { .. } => 0,
            Self::Segment(segment) => return segment.size_bytes(),
        };
        HEADER_BYTES.saturating_add(content).max(LEAST_BYTES)
    }

    /// Replaces a value or an element in the packet, as an attacker who knows the protocol would. Returns whether it had one.
    pub(crate) fn forge(&mut self, draw: u64) -> bool {
        // A negative number, which no client generates.
        let number = -1 - i64::try_from(draw >> 1).unwrap_or(i64::MAX - 1);
        match self {
            Self::Request { request, .. } => match &mut Arc::make_mut(request).0 {
                Request::Write { value, .. } | Request::CompareAndSet { new: value, .. } => {
                    *value = Value::Int(number)
                }
                Request::Insert { element, .. }
                | Request::Append { element, .. }
                | Request::Enqueue { element, .. } => {
                    *element = number;
                }
                _ => return false,
            },
            Self::Answer { result: Ok(Reply::Ok(value)), .. } => return forge_value(value, number),
            Self::Answer { .. } | Self::Notice { .. } | Self::Segment(_) => return false,
        }
        true
    }
}

/// Puts `number` into a value, and returns whether that was possible.
fn forge_value(value: &mut Value, number: i64) -> bool {
    match value {
        Value::Nil => return false,
        Value::Int(_) | Value::Siblings(_) => *value = Value::Int(number),
        Value::List(elements) => elements.push(number),
        Value::Answers(answers) => return answers.iter_mut().any(|answer| forge_value(answer, number)),
    }
    true
}

/// Returns the label of the end of a call in the trace.
pub(crate) fn answer_label(result: &Result<Reply, CallError>) -> String {
    let kind = result.as_ref().err().map_or("reply", |error| error.name());
    format!("{kind}\t{}", said(result))
}

/// Formats an answer for the trace.
fn said(result: &Result<Reply, CallError>) -> String {
    match result {
        Ok(reply) => format!("{reply:?}"),
        Err(error) => error.to_string(),
    }
}

/// Returns the size of a request's content in bytes.
fn weight(request: &Request) -> u32 {
    let bytes = |text: &str| u32::try_from(text.len()).unwrap_or(u32::MAX);
    match request {
        Request::Write { value, .. } | Request::Fill { value: Some(value), .. } => value.size_bytes(),
        Request::CompareAndSet { expected, new, .. } => expected.size_bytes().saturating_add(new.size_bytes()),
        Request::Transaction(parts) => parts.iter().fold(0, |sum: u32, part| sum.saturating_add(weight(part))),
        Request::Custom { name, body } => bytes(name).saturating_add(bytes(body)),
        _ => 0,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Key;

    fn request(request: Request) -> CallPacket {
        CallPacket::Request {
            call: CallId(1),
            callee: Callee(NodeId(0)),
            request: Arc::new((request, Terms::NONE)),
            expires: Expiry::At(0),
            headers: Headers::default(),
        }
    }

    fn reply(value: Value) -> CallPacket {
        CallPacket::Answer { call: CallId(1), result: Ok(Reply::Ok(value)), seen: None }
    }

    #[test]
    fn what_says_more_weighs_more() {
        let check = |packet: CallPacket, bytes: u32| assert_eq!(packet.size_bytes(), bytes, "{packet:?}");
        let write = |value| Request::Write { key: Key(1), value };
        check(request(Request::Read { key: Key(1) }), 64);
        check(request(write(Value::Int(7))), 64);
        check(request(write(Value::List(vec![0; 100]))), 864);
        check(request(Request::Transaction(vec![write(Value::Int(1)), write(Value::Int(2))])), 73);
        check(request(Request::Custom { name: "ask".to_owned(), body: "x".repeat(97) }), 155);
        check(reply(Value::Nil), 64);
        check(reply(Value::List(vec![0; 1_000])), 8_064);
        check(CallPacket::Answer { call: CallId(1), result: Err(CallError::Reset), seen: None }, 64);
    }

    #[test]
    fn a_forger_changes_values_and_nothing_else() {
        let check = |mut packet: CallPacket, expected: Option<CallPacket>| {
            let original = packet.clone();
            assert_eq!(packet.forge(12), expected.is_some(), "{original:?}");
            assert_eq!(packet, expected.unwrap_or(original));
        };
        let write = |value| request(Request::Write { key: Key(1), value });
        check(write(Value::Int(7)), Some(write(Value::Int(-7))));
        check(request(Request::Read { key: Key(1) }), None);
        check(reply(Value::Int(3)), Some(reply(Value::Int(-7))));
        check(reply(Value::Nil), None);
        check(reply(Value::List(vec![1])), Some(reply(Value::List(vec![1, -7]))));
        check(CallPacket::Answer { call: CallId(1), result: Err(CallError::Reset), seen: None }, None);
    }
}
