//! The RPCs of 0.10, as JSON over `Host::rpc`. A snapshot is one message.

use openraft10::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft10::network::RPCOption;
use openraft10::network::v2::RaftNetworkV2;
use openraft10::raft::{
    AppendEntriesRequest, AppendError, AppendResult, ConflictHint, SnapshotResponse, VoteRequest, VoteResponse,
};
use openraft10::type_config::alias::{LogIdOf, VoteOf};
use openraft10::{EmptyNode, RaftNetworkFactory};
use partita::prelude::Message;
use partita_tokio::Host;
use serde::de::DeserializeOwned;

use super::{Raft, Snapshot, Types};
use crate::open_raft::storage::Registers;
use crate::open_raft::wire::Wire;

/// An `AppendResult` that can be serialised.
#[derive(serde::Serialize, serde::Deserialize)]
enum Appended {
    Matched(Option<LogIdOf<Types>>),
    Conflict(LogIdOf<Types>, Option<Vec<LogIdOf<Types>>>),
    HigherVote(VoteOf<Types>),
}

impl Appended {
    fn new(result: AppendResult<Types>) -> Self {
        match result {
            Ok(last) => Self::Matched(last),
            Err(AppendError::Conflict { log_id, hint }) => Self::Conflict(log_id, hint.map(|hint| hint.log_ids)),
            Err(AppendError::HigherVote(vote)) => Self::HigherVote(vote),
        }
    }

    fn into_result(self) -> AppendResult<Types> {
        match self {
            Self::Matched(last) => Ok(last),
            Self::Conflict(log_id, hint) => Err(AppendError::Conflict { log_id, hint: hint.map(ConflictHint::new) }),
            Self::HigherVote(vote) => Err(AppendError::HigherVote(vote)),
        }
    }
}

/// Handles a request of another replica. The response is `None` if the crate has stopped.
pub(super) async fn respond(raft: &Raft, request: &Wire) -> Wire {
    match request.kind() {
        "pre_vote" => Wire::new("pre_voted", &raft.pre_vote(request.content()).await.ok()),
        "vote" => Wire::new("voted", &raft.vote(request.content()).await.ok()),
        "append" => Wire::new("appended", &raft.append_entries(request.content()).await.ok().map(Appended::new)),
        _ => {
            let (vote, meta, snapshot) = request.content();
            Wire::new("installed", &raft.install_full_snapshot(vote, Snapshot { meta, snapshot }).await.ok())
        }
    }
}

pub(super) struct Network(pub(super) Host<Wire>);

impl RaftNetworkFactory<Types> for Network {
    type Network = Connection;

    async fn new_client(&mut self, target: u64, _: &EmptyNode) -> Connection {
        Connection { host: self.0.clone(), target }
    }
}

pub(super) struct Connection {
    host: Host<Wire>,
    target: u64,
}

type Response<T> = Result<T, RPCError<Types>>;

impl Connection {
    /// This release leaves the timeout to the transport.
    async fn rpc<T: DeserializeOwned>(&self, request: Wire, option: RPCOption) -> Response<T> {
        let response = self.host.rpc(self.host.replicas()[self.target as usize], request);
        let response =
            tokio::time::timeout(option.soft_ttl(), response).await.map_err(|error| NetworkError::new(&error))?;

        response.content::<Option<T>>().ok_or_else(|| Unreachable::from_string("the replica has stopped").into())
    }
}

impl RaftNetworkV2<Types> for Connection {
    type SnapshotData = Registers;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        option: RPCOption,
    ) -> Response<AppendResult<Types>> {
        self.rpc(Wire::new("append", &request), option).await.map(Appended::into_result)
    }

    async fn pre_vote(&mut self, request: VoteRequest<Types>, option: RPCOption) -> Response<VoteResponse<Types>> {
        self.rpc(Wire::new("pre_vote", &request), option).await
    }

    async fn vote(&mut self, request: VoteRequest<Types>, option: RPCOption) -> Response<VoteResponse<Types>> {
        self.rpc(Wire::new("vote", &request), option).await
    }

    async fn full_snapshot(
        &mut self,
        vote: VoteOf<Types>,
        snapshot: Snapshot,
        cancel: impl Future<Output = ReplicationClosed> + Send + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        let request = Wire::new("install", &(vote, snapshot.meta, snapshot.snapshot));
        tokio::select! {
            response = self.rpc(request, option) => Ok(response?),
            closed = cancel => Err(closed.into()),
        }
    }
}
