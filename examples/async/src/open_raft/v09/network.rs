//! The RPCs of `openraft`, as JSON over `Host::rpc`.

use openraft::error::{InstallSnapshotError, RPCError, RaftError, RemoteError};
use openraft::network::RPCOption;
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse, VoteRequest,
    VoteResponse,
};
use openraft::{EmptyNode, Raft, RaftNetwork, RaftNetworkFactory};
use partita::prelude::Message;
use partita_tokio::Host;
use serde::de::DeserializeOwned;

use super::Types;
use crate::open_raft::wire::Wire;

/// Handles a request of another replica.
pub(super) async fn respond(raft: &Raft<Types>, request: &Wire) -> Wire {
    match request.kind() {
        "vote" => Wire::new("voted", &raft.vote(request.content()).await),
        "append" => Wire::new("appended", &raft.append_entries(request.content()).await),
        _ => Wire::new("installed", &raft.install_snapshot(request.content()).await),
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

type Response<T, E = openraft::error::Infallible> = Result<T, RPCError<u64, EmptyNode, RaftError<u64, E>>>;

impl Connection {
    /// The crate puts a timeout around each RPC.
    #[expect(clippy::result_large_err, reason = "openraft's traits demand this error")]
    async fn rpc<T: DeserializeOwned, E: std::error::Error + DeserializeOwned>(
        &self,
        request: Wire,
    ) -> Response<T, E> {
        let response = self.host.rpc(self.host.replicas()[self.target as usize], request).await;
        let result: Result<T, RaftError<u64, E>> = response.content();
        result.map_err(|error| RemoteError::new(self.target, error).into())
    }
}

impl RaftNetwork<Types> for Connection {
    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> Response<AppendEntriesResponse<u64>> {
        self.rpc(Wire::new("append", &request)).await
    }

    async fn vote(&mut self, request: VoteRequest<u64>, _: RPCOption) -> Response<VoteResponse<u64>> {
        self.rpc(Wire::new("vote", &request)).await
    }

    async fn install_snapshot(
        &mut self,
        request: InstallSnapshotRequest<Types>,
        _: RPCOption,
    ) -> Response<InstallSnapshotResponse<u64>, InstallSnapshotError> {
        self.rpc(Wire::new("install", &request)).await
    }
}
