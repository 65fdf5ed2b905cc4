//! Replicated registers on top of two published crates: `raft` (tikv/raft-rs) and `omnipaxos`.
//!
//! Both adapters have the same design. The library's storage is in memory, and each change to it is appended to a
//! [`WriteAheadLog`](partita::store::WriteAheadLog). All messages and replies are held until the earlier changes are durable. To the
//! other nodes, that is the same as a synchronous disk.

mod omni;
mod omni_version;
mod output;
mod raft_rs;
mod registers;

use partita::scenario::Registry;

/// Returns the built-in kinds and those of the adapters.
pub fn registry() -> Registry {
    omni::register(raft_rs::register(Registry::standard()))
}
