//! `chitchat` 0.13.0 without Partita: a member keeps a deleted key for ever. The tests pass for as long as the crate behaves in this way.

use std::net::SocketAddr;
use std::time::Duration;

use chitchat::transport::ChannelTransport;
use chitchat::{ChitchatConfig, ChitchatHandle, ChitchatId, NodeState, ProtocolVersion, spawn_chitchat};
use tokio::time::sleep;

const ROUND: Duration = Duration::from_secs(1);

fn address(member: &ChitchatHandle) -> SocketAddr {
    member.chitchat_id().gossip_advertise_addr
}

async fn start(port: u16, transport: &ChannelTransport) -> ChitchatHandle {
    let address = SocketAddr::from(([127, 0, 0, 1], port));
    let config = ChitchatConfig {
        chitchat_id: ChitchatId::new(port.to_string(), 0, address),
        cluster_id: "cluster".to_owned(),
        gossip_interval: ROUND,
        listen_addr: address,
        seed_nodes: Vec::new(),
        failure_detector_config: Default::default(),
        marked_for_deletion_grace_period: 5 * ROUND,
        catchup_callback: None,
        extra_liveness_predicate: None,
        protocol_version: ProtocolVersion::V0,
    };

    let member = spawn_chitchat(config, Vec::new(), transport).await.unwrap();
    // This lets its first round pass, so that the rounds of the members do not coincide.
    sleep(ROUND / 10).await;
    member
}

async fn exchange(from: &ChitchatHandle, to: &ChitchatHandle) {
    from.gossip(address(to)).unwrap();
    sleep(ROUND / 100).await;
}

/// Returns a newcomer's copy of the keys of a member, 100 rounds after all links work again. If `ends_with_set`, the
/// member sets a further key after the deletion.
async fn final_copy(value_bytes: usize, ends_with_set: bool) -> NodeState {
    let transport = ChannelTransport::default();
    let owner = start(1, &transport).await;
    let laggard = start(2, &transport).await;
    for key in ["kept", "deleted"] {
        owner.with_chitchat(|it| it.self_node_state().set(key, "x".repeat(value_bytes))).await;
    }
    exchange(&laggard, &owner).await;
    sleep(5 * ROUND).await;

    // The laggard misses the deletion. The owner collects the tombstone.
    transport.remove_link(address(&owner), address(&laggard)).await;
    owner.with_chitchat(|it| it.self_node_state().delete("deleted")).await;
    if ends_with_set {
        owner.with_chitchat(|it| it.self_node_state().set("later", "x".repeat(value_bytes))).await;
    }
    sleep(10 * ROUND).await;

    // The owner's first packet has its `last_gc_version`, so the newcomer is never reset again. The laggard supplies the next key.
    let newcomer = start(3, &transport).await;
    exchange(&newcomer, &owner).await;
    exchange(&newcomer, &laggard).await;

    transport.add_link(address(&owner), address(&laggard)).await;
    sleep(100 * ROUND).await;
    let copy = newcomer.with_chitchat(|it| it.node_state(owner.chitchat_id()).cloned()).await.unwrap();
    assert_eq!(copy.max_version(), owner.with_chitchat(|it| it.self_node_state().max_version()).await);
    copy
}

/// The owner's packet ends at the version of its last remaining key, although it has room to spare.
#[tokio::test(start_paused = true)]
async fn a_deleted_key_stays_if_the_deletion_was_the_last_change() {
    assert!(final_copy(1, false).await.contains_key("deleted"));
}

#[tokio::test(start_paused = true)]
async fn a_deleted_key_stays_if_the_state_needs_several_packets() {
    assert!(final_copy(60_000, true).await.contains_key("deleted"));
}

#[tokio::test(start_paused = true)]
async fn the_key_is_gone_if_one_packet_reaches_beyond_the_deletion() {
    assert!(!final_copy(1, true).await.contains_key("deleted"));
}
