//! Confirms the corrupted snapshot with the crate `omnipaxos` alone: no Partita, no adapter, and its own `MemoryStorage`.

use std::collections::BTreeSet;

use omnipaxos::storage::{Entry, Snapshot};
use omnipaxos::util::LogEntry;
use omnipaxos::{ClusterConfig, OmniPaxos, ServerConfig};
use omnipaxos_storage::memory_storage::MemoryStorage;
use serde::{Deserialize, Serialize};

/// The state is a set, and each entry inserts an element.
#[derive(Clone, Debug)]
struct Insert(char);

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Elements(BTreeSet<char>);

impl Entry for Insert {
    type Snapshot = Elements;
}

impl Snapshot<Insert> for Elements {
    fn create(entries: &[Insert]) -> Self {
        Self(entries.iter().map(|entry| entry.0).collect())
    }

    fn merge(&mut self, delta: Self) {
        self.0.extend(delta.0);
    }

    fn use_snapshots() -> bool {
        true
    }
}

type Server = OmniPaxos<Insert, MemoryStorage<Insert>>;

/// Delivers the messages among the `connected` servers, in order, and drops all others.
fn run(servers: &mut [Server], connected: &[u64]) {
    loop {
        let mut messages = Vec::new();
        servers.iter_mut().for_each(|server| server.take_outgoing_messages(&mut messages));
        if messages.is_empty() {
            return;
        }
        for message in messages {
            if connected.contains(&message.get_sender()) && connected.contains(&message.get_receiver()) {
                servers[message.get_receiver() as usize - 1].handle_incoming(message);
            }
        }
    }
}

fn decided(server: &Server) -> String {
    let elements = |entry| match entry {
        LogEntry::Decided(Insert(element)) => BTreeSet::from([element]),
        LogEntry::Snapshotted(entry) => entry.snapshot.0,
        other => panic!("{other:?} is not decided"),
    };
    server.read_decided_suffix(0).unwrap().into_iter().flat_map(elements).collect()
}

/// `sync_log` raises the decided index before it takes the local snapshot that it merges a delta into. That snapshot then includes
/// entries that the server had only accepted, and that the new leader has replaced.
#[test]
fn a_synchronised_server_keeps_an_entry_that_was_never_decided() {
    let cluster = ClusterConfig { configuration_id: 1, nodes: vec![1, 2, 3], flexible_quorum: None };
    let server = |pid| {
        cluster.clone().build_for_server(ServerConfig { pid, ..ServerConfig::default() }, MemoryStorage::default())
    };
    let mut servers: Vec<Server> = (1..=3).map(|pid| server(pid).unwrap()).collect();
    servers[0].try_become_leader();
    servers[0].append(Insert('a')).unwrap();
    run(&mut servers, &[1, 2, 3]);

    // Server 1 is cut off, so its entry 'x' reaches no other. Server 2 takes over and decides 'b' in its place.
    servers[0].append(Insert('x')).unwrap();
    servers[1].try_become_leader();
    servers[1].append(Insert('b')).unwrap();
    run(&mut servers, &[2, 3]);

    servers[0].reconnected(2);
    run(&mut servers, &[1, 2, 3]);
    assert_eq!(servers.iter().map(Server::get_decided_idx).collect::<Vec<_>>(), [2, 2, 2]);
    assert_eq!(servers.iter().map(decided).collect::<Vec<_>>(), ["abx", "ab", "ab"]);
}
