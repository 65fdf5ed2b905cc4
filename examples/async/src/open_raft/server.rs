//! The main task of a replica, and the handling of requests.

use std::collections::BTreeSet;
use std::sync::Arc;

use openraft::{Config, EmptyNode, Raft, ServerState, SnapshotPolicy};
use partita::prelude::*;
use partita_tokio::{Host, Inbox, Input};

use super::network::{self, Network, Wire};
use super::storage::{Applied, Command, Storage};
use super::{CHANGED_VOTERS, OpenRaft, Types};

pub(super) async fn main(settings: OpenRaft, host: Host<Wire>, mut inbox: Inbox<Wire>) {
    let storage = Storage::recover(host.clone(), settings).await;
    let observed = storage.clone();
    host.observe(move |view| observed.observe(view));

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
    let id = u64::from(host.me().0 - host.replicas()[0].0);
    let raft =
        Raft::new(id, config, Network(host.clone()), storage.clone(), storage.clone()).await.expect("it starts");
    tokio::spawn(supervise(raft.clone(), host.clone(), settings));
    if id < u64::from(settings.voters) {
        // It is refused after a restart.
        let _ = raft.initialize((0..u64::from(settings.voters)).collect::<BTreeSet<_>>()).await;
    }

    let server = Server { raft, host, storage };
    while let Some(input) = inbox.recv().await {
        let server = server.clone();
        tokio::spawn(async move {
            match input {
                Input::Rpc(_, request, responder) => {
                    responder.respond(network::respond(&server.raft, &request).await)
                }
                Input::Request(request, caller) => caller.reply(server.serve(&request).await),
                _ => {}
            }
        });
    }
}

/// Reports the roles of the replica until the crate stops.
async fn supervise(raft: Raft<Types>, host: Host<Wire>, settings: OpenRaft) {
    let mut metrics = raft.server_metrics();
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
    let why = format!("openraft has stopped: {:?}", raft.metrics().borrow().running_state);
    assert!(settings.exits_after_fatal, "{why}");
    host.with_context(move |cx| cx.exit(&why)).await;
}

#[derive(Clone)]
struct Server {
    raft: Raft<Types>,
    host: Host<Wire>,
    storage: Storage,
}

impl Server {
    async fn serve(&self, request: &Request) -> Reply {
        if !self.raft.server_metrics().borrow().state.is_leader() {
            return self.redirect().await;
        }
        let value = |found: Option<i64>| found.map_or(Value::Nil, Value::Int);
        match (request, Command::of(request)) {
            (Request::Read { key }, _) => match self.raft.ensure_linearizable().await {
                Ok(_) => Reply::Ok(value(self.storage.read(*key))),
                Err(_) => self.redirect().await,
            },
            (_, Some(command)) => match self.raft.client_write(command).await.map(|response| response.data) {
                Ok(Applied::Done) => Reply::Ok(Value::Nil),
                Ok(Applied::Found(found)) => Reply::No(value(found)),
                // `ForwardToLeader` also answers an entry that was truncated here, and that another replica may still commit.
                Err(error) => Reply::Unknown(error.to_string()),
            },
            (Request::Custom { name, body }, _) if name == "voters" => self.change_voters(body).await,
            _ => Reply::NotDone(NotDone::Unsupported),
        }
    }

    async fn redirect(&self) -> Reply {
        let leader = self.raft.current_leader().await.map(|id| self.host.replicas()[id as usize]);
        Reply::NotDone(NotDone::Redirect(leader.filter(|&leader| leader != self.host.me())))
    }

    /// Makes the replicas in `body`, such as "0 2 3", the voters. Former voters stay as learners.
    async fn change_voters(&self, body: &str) -> Reply {
        let is_replica = |id: &u64| *id < self.host.replicas().len() as u64;
        let voters: Option<BTreeSet<u64>> = body.split(' ').map(|id| id.parse().ok().filter(is_replica)).collect();
        let Some(voters) = voters else { return Reply::NotDone(NotDone::Unsupported) };
        let change = async {
            for &id in &voters {
                if self.raft.server_metrics().borrow().membership_config.membership().get_node(&id).is_none() {
                    self.raft.add_learner(id, EmptyNode {}, false).await?;
                }
            }
            self.raft.change_membership(voters.clone(), true).await
        };
        match change.await {
            Ok(_) => {
                self.host.note(format!("has changed the voters to {voters:?}"));
                self.host.with_context(|cx| cx.reached(CHANGED_VOTERS)).await;
                Reply::Ok(Value::Nil)
            }
            // The change has several steps.
            Err(_) => Reply::Unknown("the change was refused or interrupted".to_owned()),
        }
    }
}
