//! Reliable byte streams between replicas that do not crash. A sender repeats each segment until it is acknowledged.

use std::collections::BTreeMap;
use std::time::Duration;

use hyper::body::Bytes;
use partita::prelude::{Message, NodeId};
use partita_tokio::Host;
use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream, ReadHalf, WriteHalf};

/// It is small, so that a response arrives in parts.
const SEGMENT_BYTES: usize = 64;
const BUFFER_BYTES: usize = 4_096;
const RESEND_AFTER: Duration = Duration::from_millis(50);

/// The node that opened a stream, and a number that is unique at that node.
type StreamId = (NodeId, usize);

#[derive(Clone, Debug, Hash)]
pub(super) struct Segment {
    stream: StreamId,
    sequence: u64,
    /// It is empty at the end of the stream.
    bytes: Bytes,
}

#[derive(Clone, Debug, Hash)]
pub(super) enum Packet {
    Segment(Segment),
    Ack,
}

impl Message for Packet {
    fn kind(&self) -> &'static str {
        match self {
            Self::Segment(_) => "segment",
            Self::Ack => "ack",
        }
    }
}

struct Receiver {
    next_sequence: u64,
    pipe: WriteHalf<DuplexStream>,
}

pub(super) struct Streams {
    host: Host<Packet>,
    /// Closed streams stay, so that a late duplicate does not open them again.
    receivers: BTreeMap<StreamId, Receiver>,
}

impl Streams {
    pub(super) fn new(host: Host<Packet>) -> Self {
        Self { host, receivers: BTreeMap::new() }
    }

    pub(super) fn connect(&mut self, peer: NodeId) -> DuplexStream {
        self.open(peer, (self.host.me(), self.receivers.len()))
    }

    /// Delivers a segment, and returns its stream if that is new.
    pub(super) async fn receive(&mut self, peer: NodeId, segment: Segment) -> Option<DuplexStream> {
        let Segment { stream, sequence, bytes } = segment;
        let accepted = (!self.receivers.contains_key(&stream)).then(|| self.open(peer, stream));

        let Receiver { next_sequence, pipe } = self.receivers.get_mut(&stream).expect("the stream is open");
        if sequence == *next_sequence {
            *next_sequence += 1;
            // An error means that the application has dropped its end.
            let _ = if bytes.is_empty() { pipe.shutdown().await } else { pipe.write_all(&bytes).await };
        }
        accepted
    }

    fn open(&mut self, peer: NodeId, stream: StreamId) -> DuplexStream {
        let (application, transport) = tokio::io::duplex(BUFFER_BYTES);
        let (outgoing, incoming) = tokio::io::split(transport);

        self.receivers.insert(stream, Receiver { next_sequence: 0, pipe: incoming });
        tokio::spawn(send(self.host.clone(), peer, stream, outgoing));
        application
    }
}

async fn send(host: Host<Packet>, peer: NodeId, stream: StreamId, mut pipe: ReadHalf<DuplexStream>) {
    let mut buffer = [0; SEGMENT_BYTES];
    for sequence in 0.. {
        let length = pipe.read(&mut buffer).await.unwrap_or(0);
        let packet = Packet::Segment(Segment { stream, sequence, bytes: Bytes::copy_from_slice(&buffer[..length]) });

        while tokio::time::timeout(RESEND_AFTER, host.rpc(peer, packet.clone())).await.is_err() {}
        if length == 0 {
            return;
        }
    }
}
