//! The imports for writing a protocol: `use partita::prelude::*`.
//!
//! Begin with ten of them. A replica is a [`Node`] that acts through its [`Context`]. It exchanges [`Message`]s with other
//! replicas, answers each [`Request`] with a [`Reply`], keeps durable state in a [`WriteAheadLog`], and shows its state in a
//! [`View`]. A [`Protocol`] builds the replicas and declares their [`Tolerance`] of faults, and the [`Registry`] gives it a name.
//!
//! This store has no log, so a scenario with a crash refutes it:
//!
//! ```
//! use std::collections::BTreeMap;
//!
//! use partita::check::Verdict;
//! use partita::prelude::*;
//! use partita::scenario::{RunOptions, Scenario};
//!
//! /// The only replica. It keeps its objects in memory.
//! #[derive(Clone, Default)]
//! struct Replica(BTreeMap<Key, Value>);
//!
//! impl Node for Replica {
//!     type Message = std::convert::Infallible;
//!     type Timer = ();
//!
//!     fn request(&mut self, id: RequestId, request: &Request, cx: &mut Context<'_, Self>) {
//!         let reply = match request {
//!             Request::Read { key } => Reply::Ok(self.0.get(key).cloned().unwrap_or_default()),
//!             Request::Write { key, value } => {
//!                 self.0.insert(*key, value.clone());
//!                 Reply::Ok(Value::Nil)
//!             }
//!             _ => Reply::NotDone(NotDone::Unsupported),
//!         };
//!         cx.reply(id, reply);
//!     }
//! }
//!
//! struct Memory;
//!
//! impl Protocol for Memory {
//!     type Node = Replica;
//!
//!     fn node(&self, _: Birth) -> Replica {
//!         Replica::default()
//!     }
//! }
//!
//! let registry = Registry::standard().with("memory", "Keeps objects in memory.", 1..=1, |_| Some(Memory));
//! let file = br#"{
//!     "version": 1, "title": "A crash loses the memory", "duration": "2s",
//!     "services": { "store": { "memory": {} } },
//!     "clients": {
//!         "c": { "calls": "store", "arrivals": { "poisson": "100/s" }, "operations": { "read": 9, "write": 1 } }
//!     },
//!     "faults": [{ "crash": { "where": ["store-0"], "at": "1s", "for": "10ms" } }],
//!     "hypothesis": { "always": ["linearizable"] }
//! }"#;
//! let run = Scenario::parse("memory.json", file, &registry)?.run(RunOptions { seed: 1, keep_trace: false })?;
//! assert!(matches!(run.verdict, Verdict::Refuted(_)));
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! The readers for a kind's settings are in [`scenario::input`](crate::scenario::input).

pub use crate::host::{
    Birth, Breach, CallError, CallId, CausalContext, ComputationId, Context, DebugMessage, DiskError, DiskId,
    DiskOperation, DiskOutput, DiskResult, IdempotencyKey, Invariants, Key, Message, NoClone, Node, NodeId, NodeSet,
    NotDone, Reply, Request, RequestId, Terms, Value, View, WallTime, Watch,
};
pub use crate::kernel::{Draw, Purpose, Span};
pub use crate::scenario::Registry;
pub use crate::store::{Crashes, Declaration, Dependency, Promise, Protocol, RarePoint, Tolerance, WriteAheadLog};
