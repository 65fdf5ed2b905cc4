//! Layer 4: clients and the history that they record.
//!
//! A client's operations are drawn, or listed in a script; sessions run them, one at a time each, through the drivers of
//! [`partita_call`]. What a generated run did can be written out as scripts, which replay to the same history.
//!
//! Absent here: JSON, checkers, stores. A client knows of a service only what it answers.

mod arrivals;
mod by_client;
mod client;
mod custom;
mod engine;
mod folded;
mod guarded;
mod history;
mod keys;
mod latencies;
mod log;
mod operations;
mod plan;
mod recording;
mod schedule;
mod session;
mod settings;
mod targets;
mod transactions;

pub use arrivals::{Arrivals, Rate, Spacing};
pub use custom::{CustomOperation, RequestBody};
pub use engine::{Load, Wanted};
pub use folded::{Counted, FoldedGroup, FoldedHistory, OperationSeries};
pub use history::{History, Operation, Outcome};
pub use keys::Keys;
pub use latencies::{Latencies, LatencyCounter};
pub use log::RequestLog;
pub use operations::{Mix, MixEntry, OperationKind};
pub use plan::SURGE;
pub use recording::{Recording, UnstartedOperation};
pub use schedule::{ArrivalSchedule, RateSchedule};
pub use settings::{Answers, ClientSettings, Generated, Inserts, LoadError, ScriptedOperation, Workload};
pub use transactions::{Objects, Transactions};
