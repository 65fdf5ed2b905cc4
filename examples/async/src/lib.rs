//! Published async crates as kinds of service, without changes to their source.

mod gossip;
mod http;
mod open_raft;
mod swim;
mod tower_proxy;

use partita::scenario::Registry;

/// Returns the built-in kinds, and `chitchat`, `foca`, `hyper`, `openraft`, `openraft_10` and `tower_proxy`.
#[must_use]
pub fn registry() -> Registry {
    let adapters = [gossip::register, http::register, open_raft::register, swim::register, tower_proxy::register];
    adapters.into_iter().fold(Registry::standard(), |registry, register| register(registry))
}
