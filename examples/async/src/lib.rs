//! Published async crates as kinds of service, without changes to their source.

mod open_raft;
mod swim;
mod tower_proxy;

use partita::scenario::Registry;

/// Returns the built-in kinds, and `openraft`, `tower_proxy` and `foca`.
#[must_use]
pub fn registry() -> Registry {
    swim::register(tower_proxy::register(open_raft::register(Registry::standard())))
}
