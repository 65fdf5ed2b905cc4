//! The transport of `chitchat`, over `Host::send`.

use std::fmt;
use std::hash::{Hash, Hasher};
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::{Arc, Mutex};

use anyhow::Context;
use async_trait::async_trait;
use chitchat::transport::{RecvOutcome, SendOutcome, Socket, Transport};
use chitchat::{ChitchatEnvelope, ChitchatMessage, Deserializable, ProtocolVersion, Serializable};
use partita::prelude::{Message, NodeId};
use partita_tokio::Host;
use tokio::sync::mpsc;

pub(super) const VERSION: ProtocolVersion = ProtocolVersion::V0;

/// Returns the address of a node. It is only a label: no socket is opened.
pub(super) fn address(node: NodeId) -> SocketAddr {
    (Ipv4Addr::LOCALHOST, u16::try_from(node.0).expect("a scenario has few nodes")).into()
}

/// A message of the crate.
///
/// The crate's public API can serialise a delta, but has no way to copy a digest. So a duplicate of a `SynAck` arrives as an `Ack`
/// with the same delta, and a duplicate of a `Syn` is lost.
#[derive(Clone)]
pub(super) struct Packet {
    kind: &'static str,
    digest: String,
    delta: Vec<u8>,
    original: Arc<Mutex<Option<ChitchatMessage>>>,
}

impl Packet {
    fn new(message: ChitchatMessage) -> Self {
        let (kind, digest, delta) = match &message {
            ChitchatMessage::Syn { digest, .. } => ("syn", Some(digest), None),
            ChitchatMessage::SynAck { digest, delta } => ("syn_ack", Some(digest), Some(delta)),
            ChitchatMessage::Ack { delta } => ("ack", None, Some(delta)),
            ChitchatMessage::BadCluster => ("bad_cluster", None, None),
        };

        Self {
            kind,
            digest: digest.map(|digest| format!("{digest:?}")).unwrap_or_default(),
            delta: delta.map(Serializable::serialize_to_vec).unwrap_or_default(),
            original: Arc::new(Mutex::new(Some(message))),
        }
    }

    fn take_message(&self) -> Option<ChitchatMessage> {
        let original = self.original.lock().expect("no task panics").take();
        if original.is_some() || self.delta.is_empty() {
            return original;
        }

        let delta = Deserializable::deserialize(&mut &self.delta[..]).expect("the crate has serialised it");
        Some(ChitchatMessage::Ack { delta })
    }
}

impl Hash for Packet {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        (self.kind, &self.digest, &self.delta).hash(hasher);
    }
}

impl fmt::Debug for Packet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} with a delta of {} bytes {}", self.kind, self.delta.len(), self.digest)
    }
}

impl Message for Packet {
    fn kind(&self) -> &'static str {
        self.kind
    }
}

type Arrivals = mpsc::UnboundedReceiver<(NodeId, Packet)>;

/// A transport with a single socket.
pub(super) struct Network(Mutex<Option<Port>>);

impl Network {
    pub(super) fn new(host: Host<Packet>, arrivals: Arrivals) -> Self {
        Self(Mutex::new(Some(Port { host, arrivals })))
    }
}

#[async_trait]
impl Transport for Network {
    async fn open(&self, _: SocketAddr) -> anyhow::Result<Box<dyn Socket>> {
        let port = self.0.lock().expect("no task panics").take().context("the socket is already open")?;
        Ok(Box::new(port))
    }
}

struct Port {
    host: Host<Packet>,
    arrivals: Arrivals,
}

#[async_trait]
impl Socket for Port {
    fn local_addr(&self) -> anyhow::Result<SocketAddr> {
        Ok(address(self.host.me()))
    }

    async fn send(&mut self, to: SocketAddr, envelope: ChitchatEnvelope) -> anyhow::Result<SendOutcome> {
        self.host.send(NodeId(to.port().into()), Packet::new(envelope.message));
        // The crate's server ignores the numbers of bytes.
        Ok(SendOutcome { num_bytes_sent: 0 })
    }

    async fn recv(&mut self) -> anyhow::Result<RecvOutcome> {
        loop {
            let (from, packet) = self.arrivals.recv().await.context("the main task has ended")?;
            if let Some(message) = packet.take_message() {
                let envelope = ChitchatEnvelope { version: VERSION, message };
                return Ok(RecvOutcome { from_addr: address(from), envelope, num_bytes_received: 0 });
            }
        }
    }
}
