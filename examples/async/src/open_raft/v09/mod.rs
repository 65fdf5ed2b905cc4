//! The parts of the adapter that are specific to `openraft` 0.9.

mod network;
mod storage;

use std::collections::BTreeSet;
use std::io::Cursor;
use std::sync::Arc;

use openraft::{Config, EmptyNode, ServerState, SnapshotPolicy};
use partita_tokio::Host;

use super::OpenRaft;
use super::server::Consensus;
use super::storage::{Applied, Command, Storage};
use super::wire::Wire;

openraft::declare_raft_types!(pub(super) Types: D = Command, R = Applied, Node = EmptyNode);

pub(super) type Raft = openraft::Raft<Types>;

impl Consensus for Raft {
    type Schema = Types;

    async fn start(id: u64, settings: OpenRaft, host: Host<Wire>, storage: Storage<Types>) -> Self {
        // The crate draws its election timeout from `thread_rng`, once for each process. So the seed narrows the range to one value.
        let election_timeout_min = 150 + host.seed() % 150;
        let config = Config {
            election_timeout_min,
            election_timeout_max: election_timeout_min + 1,
            snapshot_policy: SnapshotPolicy::LogsSinceLast(settings.snapshot_after),
            // Small values, so that followers often need a snapshot, and get it in several chunks.
            max_in_snapshot_log_to_keep: 2,
            snapshot_max_chunk_size: 32,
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
            let metrics = metrics.borrow();
            let role = match metrics.state {
                ServerState::Leader => "leader",
                ServerState::Candidate => "candidate",
                ServerState::Follower => "follower",
                ServerState::Learner | ServerState::Shutdown => "learner",
            };
            host.role(role, metrics.vote.leader_id.term);
        }

        format!("{:?}", self.metrics().borrow().running_state)
    }

    async fn respond(&self, request: &Wire) -> Wire {
        network::respond(self, request).await
    }

    fn leads(&self) -> bool {
        self.server_metrics().borrow().state.is_leader()
    }

    async fn leader(&self) -> Option<u64> {
        self.current_leader().await
    }

    async fn confirm_read(&self) -> bool {
        self.ensure_linearizable().await.is_ok()
    }

    async fn propose(&self, command: Command) -> anyhow::Result<Applied> {
        Ok(self.client_write(command).await?.data)
    }

    async fn set_voters(&self, voters: BTreeSet<u64>) -> anyhow::Result<()> {
        for &id in &voters {
            if self.server_metrics().borrow().membership_config.membership().get_node(&id).is_none() {
                self.add_learner(id, EmptyNode {}, false).await?;
            }
        }

        self.change_membership(voters, true).await?;
        Ok(())
    }
}
