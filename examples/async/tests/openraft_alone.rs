//! The findings in `openraft` 0.9.26, reproduced without Partita. Each test passes for as long as the crate behaves in this way.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;
use std::io::Cursor;
use std::ops::RangeBounds;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use openraft::error::{InstallSnapshotError, RPCError, RaftError};
use openraft::network::RPCOption;
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse, VoteRequest,
    VoteResponse,
};
use openraft::storage::{LogFlushed, RaftLogStorage, RaftStateMachine};
use openraft::{
    CommittedLeaderId, Config, EmptyNode, Entry, EntryPayload, LogId, LogState, Membership, Raft, RaftLogReader,
    RaftNetwork, RaftNetworkFactory, RaftSnapshotBuilder, Snapshot, SnapshotMeta, StorageError, StoredMembership,
    Vote,
};
use tokio::sync::RwLock;

openraft::declare_raft_types!(Types: D = u64, R = (), Node = EmptyNode);

type Stored<T> = Result<T, StorageError<u64>>;
type Meta = SnapshotMeta<u64, EmptyNode>;
type Response<T, E = openraft::error::Infallible> = Result<T, RPCError<u64, EmptyNode, RaftError<u64, E>>>;

/// One register. A restart keeps only its last snapshot, which the crate's documentation allows.
#[derive(Clone, Default)]
struct Machine {
    meta: Meta,
    value: u64,
}

#[derive(Default)]
struct State {
    vote: Option<Vote<u64>>,
    purged: Option<LogId<u64>>,
    log: BTreeMap<u64, Entry<Types>>,
    snapshot: Option<Machine>,
    machine: Machine,
    /// The next responses of the peer to `append_entries`; after them it accepts everything.
    responses: Vec<AppendEntriesResponse<u64>>,
}

/// The storage of node 0, and its only peer, node 1. A test delays an operation by holding the write lock of its gate.
#[derive(Clone, Default)]
struct Rig {
    state: Arc<Mutex<State>>,
    log_gate: Arc<RwLock<()>>,
    snapshot_gate: Arc<RwLock<()>>,
    /// It delays all of `append_entries` except for the heartbeats that confirm a read.
    replication_gate: Arc<RwLock<()>>,
}

impl Rig {
    fn state(&self) -> std::sync::MutexGuard<'_, State> {
        self.state.lock().unwrap()
    }

    async fn start(&self) -> Raft<Types> {
        let snapshot = self.state().snapshot.clone();
        self.state().machine = snapshot.unwrap_or_default();
        let config = Config { max_in_snapshot_log_to_keep: 0, ..Config::default() }.validate().unwrap();
        Raft::new(0, Arc::new(config), self.clone(), self.clone(), self.clone()).await.unwrap()
    }

    /// Starts a leader that has written 1, and has then replaced its log by a snapshot.
    async fn leader(&self, voters: &[u64]) -> Raft<Types> {
        let raft = self.start().await;
        raft.initialize(voters.iter().copied().collect::<BTreeSet<_>>()).await.unwrap();
        settle().await;
        raft.client_write(1).await.unwrap();
        raft.trigger().snapshot().await.unwrap();
        settle().await;
        raft
    }
}

/// Lets all tasks run until they wait. The clock is paused.
async fn settle() {
    tokio::time::sleep(Duration::from_millis(2)).await;
}

fn snapshot(machine: Machine) -> Snapshot<Types> {
    Snapshot { meta: machine.meta, snapshot: Box::default() }
}

impl RaftLogReader<Types> for Rig {
    async fn try_get_log_entries<R>(&mut self, range: R) -> Stored<Vec<Entry<Types>>>
    where
        R: RangeBounds<u64> + Clone + Debug + Send,
    {
        Ok(self.state().log.range(range).map(|(_, entry)| entry.clone()).collect())
    }
}

impl RaftLogStorage<Types> for Rig {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Stored<LogState<Types>> {
        let state = self.state();
        let last_log_id = state.log.values().last().map(|entry| entry.log_id).or(state.purged);
        Ok(LogState { last_purged_log_id: state.purged, last_log_id })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote<u64>) -> Stored<()> {
        self.state().vote = Some(*vote);
        Ok(())
    }

    async fn read_vote(&mut self) -> Stored<Option<Vote<u64>>> {
        Ok(self.state().vote)
    }

    async fn append<I: IntoIterator<Item = Entry<Types>> + Send>(
        &mut self,
        new: I,
        done: LogFlushed<Types>,
    ) -> Stored<()> {
        self.state().log.extend(new.into_iter().map(|entry| (entry.log_id.index, entry)));
        drop(self.log_gate.read().await);
        done.log_io_completed(Ok(()));
        Ok(())
    }

    async fn truncate(&mut self, first: LogId<u64>) -> Stored<()> {
        self.state().log.retain(|&index, _| index < first.index);
        Ok(())
    }

    async fn purge(&mut self, last: LogId<u64>) -> Stored<()> {
        self.state().log.retain(|&index, _| index > last.index);
        self.state().purged = Some(last);
        Ok(())
    }
}

impl RaftSnapshotBuilder<Types> for Rig {
    async fn build_snapshot(&mut self) -> Stored<Snapshot<Types>> {
        let machine = self.state().machine.clone();
        self.state().snapshot = Some(machine.clone());
        Ok(snapshot(machine))
    }
}

impl RaftStateMachine<Types> for Rig {
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> Stored<(Option<LogId<u64>>, StoredMembership<u64, EmptyNode>)> {
        let meta = self.state().machine.meta.clone();
        Ok((meta.last_log_id, meta.last_membership))
    }

    async fn apply<I: IntoIterator<Item = Entry<Types>> + Send>(&mut self, entries: I) -> Stored<Vec<()>> {
        let Machine { meta, value } = &mut self.state().machine;
        let apply = |entry: Entry<Types>| {
            meta.last_log_id = Some(entry.log_id);
            match entry.payload {
                EntryPayload::Normal(new) => *value = new,
                EntryPayload::Membership(new) => meta.last_membership = StoredMembership::new(meta.last_log_id, new),
                EntryPayload::Blank => {}
            }
        };
        Ok(entries.into_iter().map(apply).collect())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn begin_receiving_snapshot(&mut self) -> Stored<Box<Cursor<Vec<u8>>>> {
        Ok(Box::default())
    }

    async fn install_snapshot(&mut self, meta: &Meta, _: Box<Cursor<Vec<u8>>>) -> Stored<()> {
        drop(self.snapshot_gate.read().await);
        let machine = Machine { meta: meta.clone(), value: 0 };
        self.state().snapshot = Some(machine.clone());
        self.state().machine = machine;
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Stored<Option<Snapshot<Types>>> {
        Ok(self.state().snapshot.clone().map(snapshot))
    }
}

impl RaftNetworkFactory<Types> for Rig {
    type Network = Self;

    async fn new_client(&mut self, _: u64, _: &EmptyNode) -> Self {
        self.clone()
    }
}

impl RaftNetwork<Types> for Rig {
    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> Response<AppendEntriesResponse<u64>> {
        if request.prev_log_id.is_some() {
            drop(self.replication_gate.read().await);
        }
        let responses = &mut self.state().responses;
        Ok(if responses.is_empty() { AppendEntriesResponse::Success } else { responses.remove(0) })
    }

    async fn vote(&mut self, request: VoteRequest<u64>, _: RPCOption) -> Response<VoteResponse<u64>> {
        Ok(VoteResponse { vote: request.vote, vote_granted: true, last_log_id: None })
    }

    async fn install_snapshot(
        &mut self,
        request: InstallSnapshotRequest<Types>,
        _: RPCOption,
    ) -> Response<InstallSnapshotResponse<u64>, InstallSnapshotError> {
        Ok(InstallSnapshotResponse { vote: request.vote })
    }
}

/// The rig does not implement the optional `save_committed`.
#[tokio::test(start_paused = true)]
async fn a_restarted_leader_confirms_a_stale_read() {
    let rig = Rig::default();
    let raft = rig.leader(&[0, 1]).await;
    raft.client_write(2).await.unwrap();
    raft.shutdown().await.unwrap();

    let _slow = rig.replication_gate.write().await;
    let raft = rig.start().await;
    raft.ensure_linearizable().await.unwrap();
    assert_eq!(rig.state().machine.value, 1, "the write of 2 was acknowledged");
}

#[tokio::test(start_paused = true)]
async fn a_follower_purges_its_log_before_the_snapshot_is_stored() {
    let rig = Rig::default();
    let (raft, last) = (rig.start().await, Some(LogId::new(CommittedLeaderId::new(1, 1), 9)));
    let members = StoredMembership::new(last, Membership::new(vec![BTreeSet::from([0, 1])], ()));
    let sent =
        snapshot(Machine { meta: Meta { last_log_id: last, last_membership: members, ..Meta::default() }, value: 0 });

    let _slow = rig.snapshot_gate.write().await;
    tokio::spawn(async move { raft.install_full_snapshot(Vote::new_committed(1, 1), sent).await });
    settle().await;
    // After a crash now, the node would have neither the entries up to 9 nor their effect.
    assert_eq!(rig.state().purged, last);
    assert!(rig.state().snapshot.is_none());
}

#[tokio::test(start_paused = true)]
async fn a_leader_stops_with_a_storage_error_although_its_storage_works() {
    let rig = Rig::default();
    let raft = rig.leader(&[0]).await;

    // The first request to a new learner is slow, and meanwhile a commit queues a second one.
    let slow_network = rig.replication_gate.write().await;
    raft.add_learner(1, EmptyNode {}, false).await.unwrap();
    raft.client_write(2).await.unwrap();
    // The core waits for the disk, so both responses queue up.
    let slow_disk = rig.log_gate.write().await;
    let _pending = raft.client_write_ff(3).await.unwrap();
    settle().await;
    // The first response calls for a snapshot, and the second ends the task that would send it.
    rig.state().responses = vec![AppendEntriesResponse::Conflict, AppendEntriesResponse::HigherVote(Vote::new(9, 1))];
    drop(slow_network);
    settle().await;
    drop(slow_disk);
    settle().await;

    let error = raft.metrics().borrow().running_state.clone().unwrap_err();
    assert!(error.to_string().contains("replication channel closed"), "{error}");
}
