#![doc = include_str!("README.md")]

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
