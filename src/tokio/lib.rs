#![doc = include_str!("README.md")]
// Without the flag no runtime starts, and nothing calls the hooks.
#![cfg_attr(not(tokio_unstable), allow(dead_code))]

mod calls;
mod envelope;
mod executor;
mod hooks;
mod host;
mod input;
mod journal;
mod narration;
mod node;
mod output;
mod process;
#[cfg(feature = "net")]
mod program;
mod schedule;
mod system;
mod tasks;
#[cfg(test)]
mod tests;

pub use host::Host;
pub use input::{Caller, Inbox, Input, Responder};
pub use node::AsyncNode;
#[cfg(feature = "net")]
pub use program::{Program, Question};
