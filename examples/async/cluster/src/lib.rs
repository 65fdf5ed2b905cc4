//! One node of a replicated store of registers. It keeps its log in memory.
//!
//! `PEERS` has the host names of all nodes, and `HOSTNAME` its own. Clients and peers use port 8080.

mod network;
mod storage;

use std::collections::BTreeMap;
use std::error::Error;
use std::fmt;
use std::sync::Arc;

use axum::extract::{Path, State};
use axum::http::StatusCode;
use axum::routing::get;
use axum::{Json, Router};
use openraft::async_runtime::WatchReceiver;
use openraft::{BasicNode, Config, ReadPolicy, SnapshotPolicy};
use serde::{Deserialize, Serialize};

use storage::{Log, Registers};

openraft::declare_raft_types!(Types: D = Write, R = (), Node = BasicNode);

type Raft = openraft::Raft<Types, Registers>;

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Write {
    key: u64,
    value: i64,
}

impl fmt::Display for Write {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "k{} = {}", self.key, self.value)
    }
}

#[derive(Clone)]
struct Node {
    raft: Raft,
    registers: Registers,
    confirms_reads: bool,
}

/// Serves until the listener fails.
pub async fn run() -> Result<(), Box<dyn Error + Send + Sync>> {
    let hostname = std::env::var("HOSTNAME")?;
    let peers = std::env::var("PEERS")?;
    let members: BTreeMap<u64, _> = (0..).zip(peers.split(',').map(BasicNode::new)).collect();
    let (&id, _) = members.iter().find(|(_, node)| node.addr == hostname).ok_or("this host is not among PEERS")?;

    let config = Config {
        heartbeat_interval: 500,
        election_timeout_min: 1_500,
        election_timeout_max: 3_000,
        snapshot_policy: SnapshotPolicy::Never,
        ..Config::default()
    };
    let registers = Registers::default();
    let network = network::Network::default();
    let raft = Raft::new(id, Arc::new(config.validate()?), network, Log::default(), registers.clone()).await?;

    // Every node proposes the same first members. The call fails harmlessly if this one has already heard of a leader.
    let listener = tokio::net::TcpListener::bind("0.0.0.0:8080").await?;
    _ = raft.initialize(members).await;

    let confirms_reads = std::env::var("READS").as_deref() != Ok("local");
    let node = Node { raft: raft.clone(), registers, confirms_reads };
    let api = Router::new().route("/registers/{key}", get(read).put(write)).with_state(node);
    Ok(axum::serve(listener, api.merge(network::routes(raft))).await?)
}

impl Node {
    fn check_leadership(&self) -> Result<(), StatusCode> {
        let leads = self.raft.server_metrics().borrow_watched().state.is_leader();
        if leads { Ok(()) } else { Err(StatusCode::MISDIRECTED_REQUEST) }
    }
}

async fn read(State(node): State<Node>, Path(key): Path<u64>) -> Result<Json<Option<i64>>, StatusCode> {
    node.check_leadership()?;
    if node.confirms_reads {
        let confirmation = node.raft.ensure_linearizable(ReadPolicy::ReadIndex).await;
        confirmation.map_err(|_| StatusCode::MISDIRECTED_REQUEST)?;
    }
    Ok(Json(node.registers.get(key)))
}

async fn write(State(node): State<Node>, Path(key): Path<u64>, Json(value): Json<i64>) -> Result<(), StatusCode> {
    node.check_leadership()?;

    // An entry may still be committed after its leader has stepped down, so this error is no redirect.
    node.raft.client_write(Write { key, value }).await.map_err(|_| StatusCode::INTERNAL_SERVER_ERROR)?;
    Ok(())
}
