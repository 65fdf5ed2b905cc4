//! The segments of the byte streams between real programs.

use std::hash::{Hash, Hasher};
use std::sync::Arc;

use partita_kernel::Time;

/// The headers of IP and TCP, with timestamps.
const HEADER_BYTES: u32 = 52;

/// A label quotes at most this many characters of a payload.
const QUOTED: usize = 60;

/// A label quotes words of at least this length, such as a statement in SQL, from among these first bytes of a binary payload.
const SHORTEST_STATEMENT: usize = 20;
const SEARCHED_BYTES: usize = 512;

/// A label shows the bytes of a binary payload up to this length.
const SHOWN_BYTES: usize = 32;

/// One packet of a connection. Positions count the bytes of one direction, and the end of the stream counts as one more.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Segment {
    /// The number of the connection, which is unique in a run. Its low half counts the connections of the client's machine.
    pub connection: u64,
    pub is_from_server: bool,
    pub content: SegmentContent,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum SegmentContent {
    /// A SYN. If the client has a stand-in for the service, the host answers for any process that takes calls.
    Connect {
        from_port: u16,
        to_port: u16,
        has_stand_in: bool,
    },
    Accept(FirstWindow),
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
    /// A packet of UDP, which belongs to no connection.
    Datagram {
        from_port: u16,
        to_port: u16,
        payload: Payload,
    },
    /// The message of ICMP that the datagram between these ports has met no socket.
    ClosedPort {
        from_port: u16,
        to_port: u16,
    },
}

/// The window that a server announces, if it has set the size of its buffer. The usual one is no part of the digest.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FirstWindow(pub Option<u64>);

impl Hash for FirstWindow {
    fn hash<H: Hasher>(&self, state: &mut H) {
        if let Some(window) = self.0 {
            state.write_u64(window);
        }
    }
}

/// The reason why a segment that has reached a machine brings its process nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FutileSegment {
    /// The machine already has its bytes.
    Repeated,
    /// A fault has left its connection half open.
    Ignored,
}

/// What the sender of a segment has received so far.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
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
pub struct Payload(pub Arc<[u8]>);

impl Hash for Payload {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_u64(self.0.len() as u64);
    }
}

impl Payload {
    /// Quotes the start of a text or all bytes of a short payload, and gives its length.
    fn summary(&self) -> String {
        let length = self.0.len();
        let text = leading_text(&self.0);
        if text.len() < length.min(QUOTED / 4) {
            return self.binary_summary();
        }

        // The headers of HTTP say little. In any other text, each line may be a command.
        let Some(first_line) = text.lines().next().filter(|line| line.contains("HTTP/") || line.contains(" /"))
        else {
            return format!("`{}` ({length} B)", single_line(&text));
        };
        let end_of_headers = self.0.windows(4).position(|bytes| bytes == b"\r\n\r\n");
        let body = end_of_headers.map(|end| single_line(&leading_text(&self.0[end + 4..]))).unwrap_or_default();
        let separator = if body.is_empty() { "" } else { " ... " };
        format!("`{}{separator}{body}` ({length} B)", single_line(first_line))
    }

    /// Many protocols put a few binary bytes before a text. Random bytes are printable only three times in eight.
    fn binary_summary(&self) -> String {
        let length = self.0.len();
        let searched = &self.0[..length.min(SEARCHED_BYTES)];
        let mut texts = searched.split(|byte| !byte.is_ascii_graphic() && !byte.is_ascii_whitespace());
        if let Some(words) = texts.find(|text| text.len() >= SHORTEST_STATEMENT && text.contains(&b' ')) {
            let words = String::from_utf8_lossy(&words[..words.len().min(2 * QUOTED)]);
            return format!("`{}` ({length} B)", single_line(&words));
        }

        let start = &self.0[..length.min(QUOTED)];
        let printable = start.iter().filter(|&&byte| byte.is_ascii_graphic() || byte == b' ').count();

        if printable * 2 >= start.len() && (length <= SHOWN_BYTES || printable * 4 >= start.len() * 3) {
            format!("`{}` ({length} B)", start.escape_ascii())
        } else if length <= SHOWN_BYTES {
            format!("hex {}", hexadecimal(start))
        } else {
            format!("{length} B")
        }
    }
}

fn leading_text(bytes: &[u8]) -> String {
    let text = bytes.iter().take(QUOTED).take_while(|byte| byte.is_ascii_graphic() || byte.is_ascii_whitespace());
    text.map(|&byte| char::from(byte)).collect()
}

fn single_line(text: &str) -> String {
    Vec::from_iter(text.split_whitespace()).join(" ")
}

/// Returns the digits of some bytes, in groups of eight bytes.
fn hexadecimal(bytes: &[u8]) -> String {
    let groups = bytes.chunks(8).map(|group| group.iter().map(|byte| format!("{byte:02x}")).collect::<String>());
    Vec::from_iter(groups).join(" ")
}

impl Segment {
    pub const HANDSHAKE_KINDS: [&str; 2] = ["tcp_connect", "tcp_accept"];
    pub const ACKNOWLEDGEMENT_KINDS: [&str; 2] = ["tcp_ack", "tcp_probe"];

    /// Whether this is the kind of a segment. Its label then says all that the kind would.
    pub fn is_kind(kind: &str) -> bool {
        Self::HANDSHAKE_KINDS.contains(&kind)
            || Self::ACKNOWLEDGEMENT_KINDS.contains(&kind)
            || ["tcp_refusal", "tcp_reset", "tcp_silence", "tcp_data", "tcp_close", "udp"].contains(&kind)
    }

    pub(crate) fn kind(&self) -> &'static str {
        match &self.content {
            SegmentContent::Connect { .. } => "tcp_connect",
            SegmentContent::Accept(_) => "tcp_accept",
            SegmentContent::Refuse => "tcp_refusal",
            SegmentContent::Reset | SegmentContent::Abort(_) => "tcp_reset",
            SegmentContent::Silence => "tcp_silence",
            SegmentContent::Bytes { payload, .. } if !payload.0.is_empty() => "tcp_data",
            SegmentContent::Bytes { .. } | SegmentContent::Hangup(_) => "tcp_close",
            SegmentContent::Acknowledge(_) => "tcp_ack",
            SegmentContent::Probe(_) => "tcp_probe",
            SegmentContent::Datagram { .. } => "udp",
            SegmentContent::ClosedPort { .. } => "icmp",
        }
    }

    /// Whether it belongs to no connection.
    pub const fn is_datagram(&self) -> bool {
        matches!(self.content, SegmentContent::Datagram { .. } | SegmentContent::ClosedPort { .. })
    }

    pub(super) fn payload_bytes(&self) -> usize {
        match &self.content {
            SegmentContent::Bytes { payload, .. } | SegmentContent::Datagram { payload, .. } => payload.0.len(),
            _ => 0,
        }
    }

    pub(crate) fn size_bytes(&self) -> u32 {
        HEADER_BYTES + self.payload_bytes() as u32
    }

    pub(crate) fn label(&self) -> String {
        let said = match &self.content {
            SegmentContent::Hangup(_) => return format!("{}\tFIN on all connections", self.kind()),
            SegmentContent::Datagram { to_port, payload, .. } => {
                return format!("{}\t{} to port {to_port}", self.kind(), payload.summary());
            }
            SegmentContent::ClosedPort { to_port, .. } => {
                return format!("{}\tport {to_port} is closed", self.kind());
            }
            SegmentContent::Connect { to_port, .. } => &format!("SYN to port {to_port}"),
            SegmentContent::Accept(_) => "SYN-ACK",
            SegmentContent::Refuse => "a refusal",
            SegmentContent::Reset | SegmentContent::Abort(_) => "RST",
            SegmentContent::Silence => "the answer is lost, and nothing more will arrive",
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_summary_shows_the_readable_part() {
        let check = |bytes: &[u8], expected: &str| assert_eq!(Payload(bytes.into()).summary(), expected);
        check(b"PUT /k HTTP/1.1\r\nhost: a\r\n\r\n42", "`PUT /k HTTP/1.1 ... 42` (30 B)");
        check(b"*1\r\n$4\r\nPING\r\n", "`*1 $4 PING` (14 B)");
        check(b"GET 0\r\nSET 0 59\r\n", "`GET 0 SET 0 59` (17 B)");
        check(b"\0\x05GET 0", "`\\x00\\x05GET 0` (7 B)");
        check(&[0, 0, 0, 0, 0, 0, 0, 28, 255], "hex 000000000000001c ff");
        check(b"P\0\0\0\x25s1\0select count(*) from orders\0\0\0", "`select count(*) from orders` (38 B)");
        check(&[7; 100], "100 B");
    }
}
