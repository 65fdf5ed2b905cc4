//! The kinds `omnipaxos` and `omnipaxos_snapshots`: their settings, and the faults that they should tolerate.

mod replica;
pub mod storage;

use omnipaxos::util::FlexibleQuorum;
use omnipaxos::{ClusterConfig, OmniPaxosConfig, ServerConfig};
use partita::prelude::*;
use partita::scenario::input::{Fields, count, one_of};

use crate::registers::Operation;
use replica::Replica;

#[derive(Clone)]
struct OmniPaxosKind<const SNAPSHOTS: bool> {
    batch_size: u32,
    write_quorum: Option<u32>,
    snapshot_after: Option<u32>,
    transport: Transport,
}

/// The guarantees that the adapter adds to the network. Messages can be lost under all of them.
#[derive(Clone, Copy, PartialEq)]
enum Transport {
    Raw,
    Ordered,
    Reconnecting,
}

pub fn register(registry: Registry) -> Registry {
    registry
        .with(
            "omnipaxos",
            "Registers on the crate `omnipaxos`, without snapshots.",
            3..=9,
            OmniPaxosKind::<false>::read,
        )
        .with("omnipaxos_snapshots", "The same with snapshots.", 3..=9, OmniPaxosKind::<true>::read)
}

impl<const SNAPSHOTS: bool> OmniPaxosKind<SNAPSHOTS> {
    fn read(fields: &mut Fields<'_>) -> Option<Self> {
        let batch_size = fields.optional("batch_size", "See `ServerConfig`.", count(1..=1_000), 1);
        let doc = "The write quorum of a `FlexibleQuorum`, with the smallest read quorum that overlaps it.";
        let write_quorum = fields.maybe("write_quorum", doc, count(2..=9));
        let doc = "`ordered` drops duplicated and overtaken messages, as TCP would; `reconnecting` also calls `reconnected` after a gap.";
        let transports =
            [("raw", Transport::Raw), ("ordered", Transport::Ordered), ("reconnecting", Transport::Reconnecting)];
        let transport = fields.optional("transport", doc, one_of(transports), "ordered");
        let doc = "The entries between snapshots. The crate also takes one when it synchronises a replica.";
        let snapshot_after = match SNAPSHOTS {
            true => Some(fields.optional("snapshot_after", doc, count(1..=1_000_000), 1_000)?),
            false => None,
        };
        Some(Self { batch_size: batch_size?, write_quorum: write_quorum?, snapshot_after, transport: transport? })
    }

    /// With a tick of 10 ms, a round of the election takes 100 ms, and lost messages are resent after 200 ms.
    fn config(&self, pid: u64, replicas: usize) -> OmniPaxosConfig {
        let flexible_quorum = self.write_quorum.map(|size| FlexibleQuorum {
            read_quorum_size: (replicas + 1).saturating_sub(size as usize),
            write_quorum_size: size as usize,
        });
        OmniPaxosConfig {
            cluster_config: ClusterConfig {
                configuration_id: 1,
                nodes: (1..=replicas as u64).collect(),
                flexible_quorum,
            },
            server_config: ServerConfig {
                pid,
                election_tick_timeout: 10,
                resend_message_tick_timeout: 20,
                buffer_size: 16,
                batch_size: self.batch_size as usize,
                ..crate::omni_version::server_defaults()
            },
        }
    }
}

impl<const SNAPSHOTS: bool> Protocol for OmniPaxosKind<SNAPSHOTS> {
    type Node = Replica<SNAPSHOTS>;

    fn node(&self, birth: Birth) -> Self::Node {
        Replica::new(self.clone(), birth)
    }

    fn refuses(&self, replicas: u32) -> Option<String> {
        self.config(1, replicas as usize).validate().err().map(|error| error.to_string())
    }

    fn tolerates(&self) -> Tolerance {
        Tolerance::asynchronous(Crashes::All)
    }

    fn understands(&self, request: &Request) -> bool {
        Operation::of(request).is_some()
    }

    fn can_serve(&self, _: &Request, contact: NodeId, reachable: &NodeSet, replicas: &[NodeId]) -> bool {
        let larger_quorum = match self.config(1, replicas.len()).cluster_config.flexible_quorum {
            Some(quorum) => quorum.read_quorum_size.max(quorum.write_quorum_size),
            None => replicas.len() / 2 + 1,
        };
        reachable.contains(contact)
            && replicas.iter().filter(|&&node| reachable.contains(node)).count() >= larger_quorum
    }

    fn reads_wall_clock(&self) -> bool {
        false
    }

    fn recovers(&self) -> bool {
        true
    }

    fn roles(&self) -> &'static [&'static str] {
        &["follower", "leader"]
    }
}
