//! The main task of a replica, and the handling of requests.

use std::collections::BTreeSet;

use partita::prelude::*;
use partita_tokio::{Host, Inbox, Input};

use super::storage::{Applied, Command, Schema, Storage};
use super::wire::Wire;
use super::{CHANGED_VOTERS, OpenRaft};

/// The operations that the server needs from the `Raft` of a release.
pub(super) trait Consensus: Clone + Send + Sync + 'static {
    type Schema: Schema;

    fn start(
        id: u64,
        settings: OpenRaft,
        host: Host<Wire>,
        storage: Storage<Self::Schema>,
    ) -> impl Future<Output = Self> + Send;

    /// Sets the first voters. It does nothing after a restart.
    fn bootstrap(&self, voters: BTreeSet<u64>) -> impl Future<Output = ()> + Send;

    /// Reports the roles of the replica until the crate stops, and returns the reason.
    fn report_roles(&self, host: &Host<Wire>) -> impl Future<Output = String> + Send;

    /// Handles a request of another replica.
    fn respond(&self, request: &Wire) -> impl Future<Output = Wire> + Send;

    fn leads(&self) -> bool;

    fn leader(&self) -> impl Future<Output = Option<u64>> + Send;

    /// Returns whether a read of the state machine is now linearizable.
    fn confirm_read(&self) -> impl Future<Output = bool> + Send;

    fn propose(&self, command: Command) -> impl Future<Output = anyhow::Result<Applied>> + Send;

    fn set_voters(&self, voters: BTreeSet<u64>) -> impl Future<Output = anyhow::Result<()>> + Send;
}

pub(super) async fn main<R: Consensus>(settings: OpenRaft, host: Host<Wire>, mut inbox: Inbox<Wire>) {
    let storage = Storage::recover(host.clone(), settings).await;
    let observed = storage.clone();
    host.observe(move |view| observed.observe(view));

    let id = u64::from(host.me().0 - host.replicas()[0].0);
    let raft = R::start(id, settings, host.clone(), storage.clone()).await;
    tokio::spawn(supervise(raft.clone(), host.clone(), settings));
    if id < u64::from(settings.voters) {
        raft.bootstrap((0..u64::from(settings.voters)).collect()).await;
    }

    let server = Server { raft, host, storage };
    while let Some(input) = inbox.recv().await {
        let server = server.clone();
        tokio::spawn(async move {
            match input {
                Input::Rpc(_, request, responder) => responder.respond(server.raft.respond(&request).await),
                Input::Request(request, caller) => caller.reply(server.serve(&request).await),
                _ => {}
            }
        });
    }
}

async fn supervise(raft: impl Consensus, host: Host<Wire>, settings: OpenRaft) {
    let why = format!("openraft has stopped: {}", raft.report_roles(&host).await);
    assert!(settings.exits_after_fatal, "{why}");
    host.with_context(move |cx| cx.exit(&why)).await;
}

#[derive(Clone)]
struct Server<R: Consensus> {
    raft: R,
    host: Host<Wire>,
    storage: Storage<R::Schema>,
}

impl<R: Consensus> Server<R> {
    async fn serve(&self, request: &Request) -> Reply {
        if !self.raft.leads() {
            return self.redirect().await;
        }
        let value = |found: Option<i64>| found.map_or(Value::Nil, Value::Int);
        match (request, Command::of(request)) {
            (Request::Read { key }, _) if self.raft.confirm_read().await => Reply::Ok(value(self.storage.read(*key))),
            (Request::Read { .. }, _) => self.redirect().await,
            (_, Some(command)) => match self.raft.propose(command).await {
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
        let leader = self.raft.leader().await.map(|id| self.host.replicas()[id as usize]);
        Reply::NotDone(NotDone::Redirect(leader.filter(|&leader| leader != self.host.me())))
    }

    /// Makes the replicas in `body`, such as "0 2 3", the voters. Former voters stay as learners.
    async fn change_voters(&self, body: &str) -> Reply {
        let is_replica = |id: &u64| *id < self.host.replicas().len() as u64;
        let voters: Option<BTreeSet<u64>> = body.split(' ').map(|id| id.parse().ok().filter(is_replica)).collect();
        let Some(voters) = voters else { return Reply::NotDone(NotDone::Unsupported) };

        match self.raft.set_voters(voters.clone()).await {
            Ok(()) => {
                self.host.note(format!("has changed the voters to {voters:?}"));
                self.host.with_context(|cx| cx.reached(CHANGED_VOTERS)).await;
                Reply::Ok(Value::Nil)
            }
            // The change has several steps.
            Err(_) => Reply::Unknown("the change was refused or interrupted".to_owned()),
        }
    }
}
