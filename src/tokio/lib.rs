//! Async Rust code on tokio as the nodes of a [Partita](partita) simulation.
//!
//! Each process of a replica owns a single-threaded tokio runtime whose clock is the node's. `tokio::spawn`, `tokio::time`,
//! `tokio::sync` and `select!` work unchanged. There are no sockets and files: a [`Host`] offers messages, calls and a durable log.
//!
//! ```
//! use std::convert::Infallible;
//! use std::time::Duration;
//!
//! use partita::prelude::*;
//! use partita_tokio::{AsyncNode, Host, Inbox, Input};
//!
//! /// Replies to every request after 5 ms.
//! async fn serve(_: Host<Infallible>, mut inbox: Inbox<Infallible>) {
//!     while let Some(Input::Request(_, caller)) = inbox.recv().await {
//!         tokio::spawn(async move {
//!             tokio::time::sleep(Duration::from_millis(5)).await;
//!             caller.reply(Reply::Ok(Value::Nil));
//!         });
//!     }
//! }
//!
//! struct Sleeper;
//!
//! impl Protocol for Sleeper {
//!     type Node = AsyncNode<Infallible>;
//!
//!     fn node(&self, _: Birth) -> Self::Node {
//!         AsyncNode::new(serve)
//!     }
//! }
//!
//! let registry = Registry::standard().with("sleeper", "Replies after 5 ms.", 1..=9, |_| Some(Sleeper));
//! ```
//!
//! Seeding `select!` needs an unstable part of tokio, so put this into `.cargo/config.toml`. Without it every run ends at its start.
//!
//! ```toml
//! [build]
//! rustflags = ["--cfg", "tokio_unstable"]
//! ```
//!
//! The guide is `docs/async.md` in Partita's repository.

mod calls;
mod envelope;
mod executor;
mod host;
mod input;
mod node;
mod output;
mod process;
#[cfg(test)]
mod tests;

pub use host::Host;
pub use input::{Caller, Inbox, Input, Responder};
pub use node::AsyncNode;
