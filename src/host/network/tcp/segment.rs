//! The segments of the byte streams between real programs.

#![allow(missing_docs, reason = "hidden from users")]

use std::hash::{Hash, Hasher};
use std::sync::Arc;

use partita_kernel::Time;

/// The headers of IP and TCP, with timestamps.
const HEADER_BYTES: u32 = 52;

/// A label quotes at most this many characters of a payload.
const QUOTED: usize = 60;

/// One packet of a connection. Positions count the bytes of one direction, and the end of the stream counts as one more.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[expect(clippy::exhaustive_structs, reason = "hidden from users")]
pub struct Segment {
    /// The number of the connection, which is unique in a run. Its low half counts the connections of the client's machine.
    pub connection: u64,
    pub is_from_server: bool,
    pub content: SegmentContent,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[expect(clippy::exhaustive_enums, reason = "hidden from users")]
pub enum SegmentContent {
    /// A SYN. If the client has a stand-in for the service, the host answers for any process that takes calls.
    Connect {
        from_port: u16,
        to_port: u16,
        has_stand_in: bool,
    },
    Accept,
    Refuse,
    Reset,
    /// The reset from a socket that was closed after it had sent the bytes up to this position.
    Abort(u64),
    /// The process that has accepted connections for stand-ins has died at this time. It concerns all of them.
    Hangup(Time),
    /// A fault leaves the connection half open: nothing more from the server arrives.
    Silence,
    Bytes {
        position: u64,
        payload: Payload,
        is_last: bool,
        receipt: Receipt,
    },
    Acknowledge(Receipt),
    /// A keepalive or a probe of a closed window, which the peer's machine acknowledges.
    Probe(Receipt),
}

/// What the sender of a segment has received so far.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[expect(clippy::exhaustive_structs, reason = "hidden from users")]
pub struct Receipt {
    pub received: u64,
    /// The end of its window.
    pub limit: u64,
    /// Whether it holds later bytes behind missing ones.
    pub has_gap: bool,
    pub sent_at: Time,
    /// The `sent_at` of the segment that this one answers at once.
    pub echo: Option<Time>,
}

/// Only its length is part of the digest, because cryptographic libraries may take randomness from the processor.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(clippy::exhaustive_structs, reason = "hidden from users")]
pub struct Payload(pub Arc<[u8]>);

impl Hash for Payload {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_u64(self.0.len() as u64);
    }
}

impl Payload {
    /// Quotes the start of a text, and gives the length of anything else.
    fn summary(&self) -> String {
        let length = self.0.len();
        let is_text = |byte: &&u8| byte.is_ascii_graphic() || byte.is_ascii_whitespace();
        let text: String = self.0.iter().take(QUOTED).take_while(is_text).map(|&byte| char::from(byte)).collect();
        if text.len() < length.min(QUOTED / 4) {
            return format!("{length} B");
        }

        // The first line of HTTP says enough, but Redis has a line for each word.
        let shown = text.lines().next().filter(|line| line.contains(' ')).unwrap_or(&text);
        format!("`{}` ({length} B)", Vec::from_iter(shown.split_whitespace()).join(" "))
    }
}

impl Segment {
    /// The kinds that a story leaves out if they arrive.
    pub const ROUTINE_KINDS: [&str; 4] = ["tcp_connect", "tcp_accept", "tcp_ack", "tcp_probe"];

    pub(crate) fn kind(&self) -> &'static str {
        match &self.content {
            SegmentContent::Connect { .. } => "tcp_connect",
            SegmentContent::Accept => "tcp_accept",
            SegmentContent::Refuse => "tcp_refusal",
            SegmentContent::Reset | SegmentContent::Abort(_) => "tcp_reset",
            SegmentContent::Silence => "tcp_silence",
            SegmentContent::Bytes { payload, .. } if !payload.0.is_empty() => "tcp_data",
            SegmentContent::Bytes { .. } | SegmentContent::Hangup(_) => "tcp_close",
            SegmentContent::Acknowledge(_) => "tcp_ack",
            SegmentContent::Probe(_) => "tcp_probe",
        }
    }

    pub(super) fn payload_bytes(&self) -> usize {
        if let SegmentContent::Bytes { payload, .. } = &self.content { payload.0.len() } else { 0 }
    }

    pub(crate) fn size_bytes(&self) -> u32 {
        HEADER_BYTES + self.payload_bytes() as u32
    }

    pub(crate) fn label(&self) -> String {
        let said = match &self.content {
            SegmentContent::Hangup(_) => return format!("{}\tFIN on all connections", self.kind()),
            SegmentContent::Connect { to_port, .. } => &format!("SYN to port {to_port}"),
            SegmentContent::Accept => "SYN-ACK",
            SegmentContent::Refuse => "a refusal",
            SegmentContent::Reset | SegmentContent::Abort(_) => "RST",
            SegmentContent::Silence => "silence",
            SegmentContent::Bytes { payload, .. } if payload.0.is_empty() => "FIN",
            SegmentContent::Bytes { payload, is_last: true, .. } => &format!("{} and FIN", payload.summary()),
            SegmentContent::Bytes { payload, .. } => &payload.summary(),
            SegmentContent::Acknowledge(_) => "ACK",
            SegmentContent::Probe(_) => "a probe",
        };
        format!("{}\t{said} on connection {}", self.kind(), self.connection as u32)
    }

    /// Returns a segment of the same connection in the other direction.
    #[must_use]
    pub const fn reply(&self, content: SegmentContent) -> Self {
        Self { connection: self.connection, is_from_server: !self.is_from_server, content }
    }
}
