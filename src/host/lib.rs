//! Layer 1: the environment of a node: run queue, network, clock, disk, crash and restart; the [`Node`] trait.
//!
//! A protocol needs six items of this module. It implements [`Node`], whose handlers act through a [`Context`]. Replicas exchange
//! [`Message`]s, answer each [`Request`] with a [`Reply`], and show their state in a [`View`]. To drive a simulation without a
//! scenario file, start with [`Builder`]. Most other items serve faults, reports and the built-in services.
//!
//! A node can rely on these guarantees:
//!
//! 1. Handlers run one at a time, to completion. Events of one instant happen in the order of [`class`]: faults end, faults start,
//!    clocks change, nodes start, disk operations complete, work ends, messages arrive, timers fire, clients act. Within a class
//!    the order is first-in first-out, or shuffled on request.
//! 2. A handler's output is sent when its work ends. A crash before that discards it; messages in flight survive a crash.
//! 3. Every message has one outcome: delivered, dropped for one cause, or in flight at the end of the run.
//! 4. A crash loses everything except the disk, and may lose unsynced writes. Timers and calls end with the incarnation. A pause
//!    loses nothing.
//! 5. A node gets the time only from its own clocks, and random numbers only from its own stream.
//!
//! # The path of a message
//!
//! 1. `context.rs`: `Context::send` stores the message in its service's pool (`pool.rs`) and an effect in the outbox.
//! 2. `core/outbox.rs`: when the handler returns, `Core::finish` sends the outbox. If the handler has cost processor time,
//!    the outbox becomes a job (`run_queue.rs`) and leaves when the job ends.
//! 3. `core/outbox.rs`: `Core::send` asks `Network::mere_delay` for the latency. A message that is only delayed becomes an
//!    `Event::Arrive` at the time of its arrival.
//! 4. `disturb.rs`: loss, duplication, corruption, and the active faults of the link (`link_faults.rs`).
//! 5. `simulation.rs`: `Simulation::advance` takes the next event; `arrive` drops the message if its link is cut or
//!    its receiver is down, and holds it while the link is clogged.
//! 6. `run_queue.rs`: the message waits while its receiver is busy or paused.
//! 7. `service.rs`: `ReplicaGroup::receive` takes the message out of the pool, records the delivery and calls
//!    `Node::receive`.
//!
//! This layer knows nothing of JSON, scenarios, checkers or stores. Clients are ends of links without a process;
//! layer 4 decides what they do.

// First, so that the documentation of `Context` begins with its essential methods, and then the advanced ones.
mod context;
mod context_advanced;

mod ambient;
mod builder;
mod calls;
mod chance;
mod choice;
mod clocks;
mod core;
mod disk;
mod event;
mod foreign;
mod interceptor;
mod internals;
mod network;
mod node;
mod node_set;
mod panics;
mod point;
mod pool;
mod processes;
mod rules;
mod service;
mod simulation;
mod speed;
mod switches;
mod tasks;
mod telemetry;

#[cfg(test)]
mod tests;

// For tests/actors.rs.
#[cfg(test)]
extern crate self as partita_host;

pub use ambient::{Ambient, FindIsolation, Isolation};
pub use builder::{BuildError, Builder, HostSettings, MOST_ZONES, ZoneId};
pub use calls::call::{CallError, CallId, Exchange, Notice, ReplyTo, RequestId, Trail};
pub use calls::connections::{CONNECTIONS, REFUSED_CONNECTIONS};
pub use calls::directory::Directory;
pub use calls::errors::InjectedErrors;
pub use calls::groups::{GROUP_LAG, GroupAction, GroupReply};
pub use calls::headers::{EndpointId, Headers};
pub use calls::merges::MergedInsert;
pub use calls::read_preference::ReadPreference;
pub use calls::request::{Key, NotDone, QueuedRequest, Reply, Request, Value, parts_of};
pub use calls::shards::{ShardMap, parse_shard_name, shard_name, shard_of_key};
pub use calls::sizes::{RequestSizes, SizeKind};
pub use calls::terms::{CausalContext, IdempotencyKey, Terms};
pub use choice::Delivery;
pub use clocks::clock::{Clock, Drift, WALL_EPOCH_NANOS, WallTime};
pub use clocks::clock_sync::ClockSync;
pub use clocks::stamps::Stamp;
pub use context::Context;
pub use core::End;
pub use disk::disk_faults::{DiskAccess, DiskFault};
pub use disk::drive::DiskTiming;
pub use disk::{
    CrashKeeps, CrashLoss, DEFAULT_CAPACITY, Disk, DiskError, DiskOperation, DiskOutput, DiskResult, LARGEST_FILE,
    SECTOR_BYTES,
};
pub use event::class;
pub use foreign::{DebugMessage, NoClone};
pub use interceptor::{Interceptor, OutgoingMessage};
pub use network::links::{
    BurstLoss, ConnectionFault, Cut, CutAt, LinkFault, Links, MessageDeed, MessageFault, OldPlace,
};
pub use network::message_log::{Passage, SentMessage};
pub use network::priorities::PrioritySettings;
pub use network::tcp::{
    FirstWindow, FutileSegment, Keepalive, Payload, RETRANSMISSIONS, Receipt, ResendTimer, Segment, SegmentContent,
    TcpSettings, TcpStack, TracedPayload,
};
pub use network::{DropCause, Link};
pub use node::{HeldRequest, Message, Node, NodeId, View};
pub use node_set::NodeSet;
pub use panics::{SeenPanic, panic_message};
pub use point::Point;
pub use processes::ailments::{MemoryLimit, PanicOn, PlantedPanic};
pub use processes::computations::ComputationId;
pub use processes::life::{CrashSettings, FaultId};
pub use processes::request_work::RequestCosts;
pub use processes::{
    machines::{MachineSize, MachineUpgrade},
    parking::Departure,
};
pub use rules::ServiceRules;
pub use service::Birth;
pub use simulation::{Limits, Simulation, Step};
pub use switches::SwitchId;
pub use tasks::{Remark, RemarkKind, TaskPoint};
pub use telemetry::accounts::{GuardAccount, StateTime};
pub use telemetry::measures::{
    CACHE_HITS, CACHE_MISSES, CacheCorrections, CallCounts, MessageEvent, Occupancy, ReplicaLoad,
};
pub use telemetry::misuse::MisuseLog;
pub use telemetry::readings::{
    COMPUTED, EXPIRED_AT_WORK, FOR_CORE, MESSAGES, REQUESTS, RUN_QUEUE, WAITED, WAITING, WAITING_SHARE,
};
pub use telemetry::record::{Census, Tag};
pub use telemetry::sign::{Lookout, Sign};
pub use telemetry::spans::{
    Activity, CallLoss, CallStall, CallSummary, RequestSpan, SpanId, SpanKind, SpanOutcome, SpanTrees,
};
pub use telemetry::tally::{Tally, Touch};
pub use telemetry::watch::{Breach, DiscardedWrite, Invariants, RoleTaken, Violation, Watch};
pub use telemetry::world::World;
pub use telemetry::{allowance::OptionalRecords, excerpt::Excerpt, footprint::Footprint};

/// A disk operation that a node has started.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct DiskId(pub(crate) u64);

pub use calls::endless::EndlessCall;
