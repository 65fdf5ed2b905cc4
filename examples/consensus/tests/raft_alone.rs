//! Confirms the stale reads with the crate `raft` alone: no Partita, no adapter, and the crate's own `MemStorage`.

use raft::prelude::{Message, MessageType};
use raft::storage::MemStorage;
use raft::{Config, RawNode, ReadOnlyOption, ReadState, StateRole};

struct Cluster {
    nodes: Vec<RawNode<MemStorage>>,
    /// The reads that the crate has allowed, each with the id of its node.
    reads: Vec<(u64, ReadState)>,
}

impl Cluster {
    fn new(config: impl Fn(u64) -> Config) -> Self {
        let logger = slog::Logger::root(slog::Discard, slog::o!());
        let node = |id| RawNode::new(&config(id), MemStorage::new_with_conf_state(([1, 2, 3], [])), &logger).unwrap();
        Self { nodes: (1..=3).map(node).collect(), reads: Vec::new() }
    }

    fn node(&mut self, id: u64) -> &mut RawNode<MemStorage> {
        &mut self.nodes[id as usize - 1]
    }

    /// Delivers messages until there are none, and returns all of them, including those that `is_delivered` has refused.
    fn run(&mut self, is_delivered: impl Fn(&Message) -> bool) -> Vec<Message> {
        let mut all = Vec::new();
        while let Some(node) = self.nodes.iter_mut().find(|node| node.has_ready()) {
            let mut ready = node.ready();
            node.store().wl().append(ready.entries()).unwrap();
            if let Some(hard_state) = ready.hs() {
                node.store().wl().set_hardstate(hard_state.clone());
            }
            self.reads.extend(ready.take_read_states().into_iter().map(|read| (node.raft.id, read)));
            let mut messages = [ready.take_messages(), ready.take_persisted_messages()].concat();
            messages.extend(node.advance(ready).take_messages());
            node.advance_apply();
            for message in messages.iter().filter(|message| is_delivered(message)) {
                self.node(message.to).step(message.clone()).unwrap();
            }
            all.extend(messages);
        }
        all
    }

    /// Commits a write without node 1, and returns its index.
    fn write_at_node_2(&mut self) -> u64 {
        self.node(2).propose(Vec::new(), b"write".to_vec()).unwrap();
        self.run(avoids_node_1);
        let log = &self.node(2).raft.raft_log;
        assert_eq!(log.committed, log.last_index());
        log.committed
    }

    fn read_index_at_node_1(&self) -> Option<u64> {
        self.reads.iter().find(|(node, _)| *node == 1).map(|(_, read)| read.index)
    }
}

fn avoids_node_1(message: &Message) -> bool {
    message.from != 1 && message.to != 1
}

/// Returns the read index that the old leader grants to a read, if any, and the index of a write that was committed before that read.
fn read_at_replaced_leader(duplicates_request: bool) -> (Option<u64>, u64) {
    let mut cluster = Cluster::new(Config::new);
    cluster.node(1).campaign().unwrap();
    cluster.run(|_| true);

    // Node 2 reads. Its own heartbeat response completes the quorum, and that of node 3 is delayed.
    let is_delayed = |message: &Message| message.msg_type == MessageType::MsgHeartbeatResponse && message.from == 3;
    cluster.node(2).read_index(b"first".to_vec());
    let sent = cluster.run(|message| !is_delayed(message));
    let request = sent.iter().find(|message| message.msg_type == MessageType::MsgReadIndex).unwrap().clone();
    let delayed_response = sent.into_iter().find(is_delayed).unwrap();

    // Node 1 is cut off. Node 2 becomes leader and commits a write.
    cluster.node(2).campaign().unwrap();
    cluster.run(avoids_node_1);
    let write_index = cluster.write_at_node_2();

    // Only now does a client read at node 1, and then the old messages arrive there.
    assert_eq!(cluster.node(1).raft.state, StateRole::Leader);
    cluster.node(1).read_index(b"second".to_vec());
    if duplicates_request {
        cluster.node(1).step(request).unwrap();
    }
    cluster.node(1).step(delayed_response).unwrap();
    cluster.run(avoids_node_1);
    (cluster.read_index_at_node_1(), write_index)
}

/// With `ReadOnlyOption::Safe`, a leader confirms a read with heartbeats that carry the read's context, and a confirmation also
/// releases all reads that were queued before it. A duplicated `MsgReadIndex` queues an old context again, so a late response to the
/// old heartbeats releases newer reads. etcd found this bug in the Go original: <https://github.com/etcd-io/etcd/issues/20418>.
///
/// The log has the empty entries of both leaders at 1 and 2, and the write at 3.
#[test]
fn a_duplicated_request_lets_a_replaced_leader_grant_a_stale_read() {
    assert_eq!(read_at_replaced_leader(true), (Some(1), 3));
}

#[test]
fn without_the_duplicate_the_read_waits() {
    assert_eq!(read_at_replaced_leader(false), (None, 3));
}

/// With `ReadOnlyOption::LeaseBased`, a leader serves reads until it steps down. It checks its quorum once per election timeout, so
/// it steps down between one and two timeouts after the last response, while a follower can be elected after one. This is a known
/// limit: <https://github.com/etcd-io/raft/issues/166>.
#[test]
fn a_lease_outlasts_the_election_of_the_next_leader() {
    // All nodes tick together. The election timeout is 20 ticks; node 2 has drawn the shortest, and node 3 a longer one.
    let mut cluster = Cluster::new(|id| {
        let timeout = if id == 2 { 20 } else { 30 };
        let config = Config { min_election_tick: timeout, max_election_tick: timeout + 1, ..Config::new(id) };
        Config { read_only_option: ReadOnlyOption::LeaseBased, check_quorum: true, pre_vote: true, ..config }
    });
    cluster.node(1).campaign().unwrap();
    cluster.run(|_| true);
    for _ in 0..20 {
        cluster.nodes.iter_mut().for_each(|node| _ = node.tick());
        cluster.run(avoids_node_1);
    }
    assert_eq!(cluster.node(2).raft.state, StateRole::Leader);
    let write_index = cluster.write_at_node_2();

    cluster.node(1).read_index(b"read".to_vec());
    cluster.run(avoids_node_1);
    assert_eq!((cluster.read_index_at_node_1(), write_index), (Some(1), 3));
}
