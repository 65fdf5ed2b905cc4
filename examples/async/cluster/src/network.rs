//! The RPCs of Raft, as JSON over HTTP.

use axum::extract::State;
use axum::routing::post;
use axum::{Json, Router};
use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::RPCOption;
use openraft::network::v2::RaftNetworkV2;
use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, ConflictHint, SnapshotResponse, VoteRequest, VoteResponse,
};
use openraft::type_config::alias::{LogIdOf, SnapshotOf, VoteOf};
use openraft::{BasicNode, RaftNetworkFactory};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::{Raft, Types};

/// The answer to an append.
#[derive(Serialize, Deserialize)]
enum Appended {
    Matched(Option<LogIdOf<Types>>),
    Conflict(LogIdOf<Types>, Option<Vec<LogIdOf<Types>>>),
    HigherVote(VoteOf<Types>),
}

pub(crate) fn routes(raft: Raft) -> Router {
    Router::new().route("/vote", post(vote)).route("/append", post(append)).with_state(raft)
}

async fn vote(
    State(raft): State<Raft>,
    Json(request): Json<VoteRequest<Types>>,
) -> Json<Option<VoteResponse<Types>>> {
    Json(raft.vote(request).await.ok())
}

async fn append(
    State(raft): State<Raft>,
    Json(request): Json<AppendEntriesRequest<Types>>,
) -> Json<Option<Appended>> {
    Json(raft.append_entries(request).await.ok().map(|result| match result {
        Ok(last) => Appended::Matched(last),
        Err(AppendError::Conflict { log_id, hint }) => Appended::Conflict(log_id, hint.map(|hint| hint.log_ids)),
        Err(AppendError::HigherVote(vote)) => Appended::HigherVote(vote),
    }))
}

#[derive(Default)]
pub(crate) struct Network(reqwest::Client);

impl RaftNetworkFactory<Types> for Network {
    type Network = Peer;

    async fn new_client(&mut self, _: u64, node: &BasicNode) -> Peer {
        Peer { client: self.0.clone(), host: node.addr.clone() }
    }
}

pub(crate) struct Peer {
    client: reqwest::Client,
    host: String,
}

type Response<T> = Result<T, RPCError<Types>>;

impl Peer {
    async fn post<T: DeserializeOwned>(&self, path: &str, body: &impl Serialize, option: RPCOption) -> Response<T> {
        let request = self.client.post(format!("http://{}:8080/{path}", self.host)).json(body);
        let answer = async { request.timeout(option.soft_ttl()).send().await?.json::<Option<T>>().await };
        let answer = answer.await.map_err(|error| NetworkError::new(&error))?;
        answer.ok_or_else(|| Unreachable::from_string("the peer has stopped").into())
    }
}

impl RaftNetworkV2<Types> for Peer {
    type SnapshotData = ();

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        option: RPCOption,
    ) -> Response<AppendResult<Types>> {
        Ok(match self.post("append", &request, option).await? {
            Appended::Matched(last) => Ok(last),
            Appended::Conflict(log_id, hint) => {
                Err(AppendError::Conflict { log_id, hint: hint.map(ConflictHint::new) })
            }
            Appended::HigherVote(vote) => Err(AppendError::HigherVote(vote)),
        })
    }

    async fn vote(&mut self, request: VoteRequest<Types>, option: RPCOption) -> Response<VoteResponse<Types>> {
        self.post("vote", &request, option).await
    }

    async fn full_snapshot(
        &mut self,
        _: VoteOf<Types>,
        _: SnapshotOf<Types, ()>,
        _: impl Future<Output = ReplicationClosed> + Send + 'static,
        _: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        unreachable!("the log is never purged, so no follower needs a snapshot")
    }
}
