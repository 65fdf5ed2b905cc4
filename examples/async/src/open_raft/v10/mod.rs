//! The parts of the adapter that are specific to `openraft` 0.10.

mod network;
mod storage;

use std::collections::BTreeSet;
use std::sync::Arc;

use openraft10::async_runtime::WatchReceiver;
use openraft10::type_config::alias::SnapshotOf;
use openraft10::{Config, EmptyNode, ReadPolicy, ServerState, SnapshotPolicy};
use partita_tokio::Host;

use super::OpenRaft;
use super::server::Consensus;
use super::storage::{Applied, Command, Registers, Storage};
use super::wire::Wire;

openraft10::declare_raft_types!(pub(super) Types: D = Command, R = Applied, Node = EmptyNode);

pub(super) type Raft = openraft10::Raft<Types, Storage<Types>>;
type Snapshot = SnapshotOf<Types, Registers>;

impl Consensus for Raft {
    type Schema = Types;

    async fn start(id: u64, settings: OpenRaft, host: Host<Wire>, storage: Storage<Types>) -> Self {
        let config = Config {
            enable_pre_vote: Some(settings.pre_vote),
            snapshot_policy: SnapshotPolicy::LogsSinceLast(settings.snapshot_after),
            // A small value, so that followers often need a snapshot.
            max_in_snapshot_log_to_keep: 2,
            ..Config::default()
        };
        let config = Arc::new(config.validate().expect("a valid configuration"));

        Self::new(id, config, network::Network(host), storage.clone(), storage).await.expect("it starts")
    }

    async fn bootstrap(&self, voters: BTreeSet<u64>) {
        let _ = self.initialize(voters).await;
    }

    async fn report_roles(&self, host: &Host<Wire>) -> String {
        let mut metrics = self.server_metrics();
        while metrics.changed().await.is_ok() {
            let metrics = metrics.borrow_watched();
            let role = match metrics.state {
                ServerState::Leader => "leader",
                ServerState::Candidate => "candidate",
                ServerState::Follower => "follower",
                ServerState::Learner | ServerState::Shutdown => "learner",
            };
            host.role(role, metrics.vote.leader_id.term);
        }

        format!("{:?}", self.metrics().borrow_watched().running_state)
    }

    async fn respond(&self, request: &Wire) -> Wire {
        network::respond(self, request).await
    }

    fn leads(&self) -> bool {
        self.server_metrics().borrow_watched().state.is_leader()
    }

    async fn leader(&self) -> Option<u64> {
        self.current_leader().await
    }

    async fn confirm_read(&self) -> bool {
        self.ensure_linearizable(ReadPolicy::ReadIndex).await.is_ok()
    }

    async fn propose(&self, command: Command) -> anyhow::Result<Applied> {
        Ok(self.client_write(command).await?.data)
    }

    async fn set_voters(&self, voters: BTreeSet<u64>) -> anyhow::Result<()> {
        for &id in &voters {
            if self.server_metrics().borrow_watched().membership_config.membership().get_node(&id).is_none() {
                self.add_learner(id, EmptyNode {}, false).await?;
            }
        }

        self.change_membership(voters, true).await?;
        Ok(())
    }
}
