//! Layer 3: replicated data systems, and the [`Protocol`] trait that makes a kind of service of your own.
//!
//! The built-in stores use only the public `Node` trait, as yours would. They reach time, randomness, disk and network only
//! through the `Context`, and know nothing of JSON or checkers.

mod declaration;
mod destroyed;
#[cfg(test)]
mod disk_trials;
mod external;
mod fences;
mod grants;
#[cfg(test)]
mod harness;
mod health;
mod log;
mod majority_register;
mod object_change;
mod onward;
mod primary_replica;
mod properties;
mod protocol;
mod queue;
mod quorum;
mod raft;
mod single;
mod tombstones;
mod topic;
mod transactional;

pub use declaration::Declaration;
pub use external::{
    BootRequest, CrashPoint, ExternalRecords, ExternalRun, ExternalService, LoggedLine, ProcessExit, ScriptResult,
    commands,
};
pub use fences::FenceRules;
pub use grants::{GROUP_MEMBER, LEASE_HOLDER, show_group_member};
pub use health::{HealthChecks, ProbeTiming};
pub use log::WriteAheadLog;
pub use majority_register::{MajorityRegister, MajorityRegisterNode, MajorityRegisterSafeguard};
pub use onward::{CallPlan, CallSelection, OnwardCall, OnwardCalls, Provenance, RoutedRequest};
pub use primary_replica::{FailoverRule, PrimaryReplica, PrimaryReplicaSafeguard, ReplicationStage, ReplicationWait};
pub use properties::{GroupSource, ServiceFunction, ServiceProperties, SideCalls};
pub use protocol::{Crashes, Dependency, Promise, Protocol, RarePoint, Tolerance};
pub use queue::{Queue, QueueNode, QueueOrder, QueueReplies, QueueTimer};
pub use quorum::{Quorum, QuorumNode, QuorumSafeguard, TooFew, Versioning};
pub use raft::{LockSafeguard, LockService, Raft, RaftNode, RaftReads, RaftSafeguard, ReplicatedQueue};
pub use single::{Single, SingleNode, SingleSafeguard, SyncPolicy};
pub use topic::{TopicSafeguard, TopicSpec};
pub use transactional::{Isolation, Transactional, TransactionalNode, TransactionalSafeguard};
