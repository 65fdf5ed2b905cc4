//! The imports for writing a protocol: `use partita::prelude::*`.
//!
//! ```
//! use partita::prelude::*;
//!
//! /// The smallest possible kind of service: it replies "no" to every request.
//! #[derive(Clone)]
//! struct Refuser;
//!
//! impl Node for Refuser {
//!     type Message = std::convert::Infallible;
//!     type Timer = ();
//!
//!     fn request(&mut self, id: RequestId, _: &Request, cx: &mut Context<'_, Self>) {
//!         cx.reply(id, Reply::No(Value::Nil));
//!     }
//! }
//!
//! impl Protocol for Refuser {
//!     type Node = Self;
//!
//!     fn node(&self, _: Birth) -> Self {
//!         self.clone()
//!     }
//! }
//!
//! let registry = Registry::standard().with("refuser", "Says no.", 1..=1, |_| Some(Refuser));
//! assert!(registry.names().any(|(name, _)| name == "refuser"));
//! ```
//!
//! The readers for a kind's settings are in [`scenario::input`](crate::scenario::input), and the types for driving a simulation
//! directly are in [`host`](crate::host).

pub use crate::host::{
    Birth, Breach, CallError, CallId, CausalContext, ComputationId, Context, DebugMessage, DiskError, DiskId,
    DiskOperation, DiskOutput, DiskResult, IdempotencyKey, Invariants, Key, Message, NoClone, Node, NodeId, NodeSet,
    NotDone, Reply, Request, RequestId, Terms, Value, View, WallTime, Watch,
};
pub use crate::kernel::{Draw, Purpose, Span};
pub use crate::scenario::Registry;
pub use crate::store::{Crashes, Declaration, Dependency, Promise, Protocol, RarePoint, Tolerance, WriteAheadLog};
