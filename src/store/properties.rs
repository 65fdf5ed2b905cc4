//! The properties of a configured service, from which warnings, the call graph and explanations are derived.

use std::sync::Arc;

use partita_host::ReadPreference;
use partita_kernel::Span;

use crate::external::ExternalService;
use crate::health::HealthChecks;
use crate::onward::{CallPlan, OnwardCall, Provenance};
use crate::protocol::{Dependency, Protocol};
use crate::queue::{QueueOrder, QueueReplies};

/// The contents of a [`Declaration`](crate::Declaration). Built-in kinds set these fields, and higher layers read them.
#[derive(Clone, Debug, Default)]
pub struct ServiceProperties {
    pub function: ServiceFunction,
    /// It is a real program with sockets. Its calls belong to no request, and its code may have statics.
    pub is_program: bool,
    /// The unmodified processes that are its replicas. They run outside Partita's own process, and count as a program.
    pub external: Option<Arc<dyn ExternalService>>,
    pub scales: bool,
    pub never_computes: bool,
    /// The longest time that a request spends in the service by its settings, apart from its calls.
    pub own_time: Span,
    /// The further time for each unit of the size of a request, and of its reply.
    pub time_per_unit: [Span; 2],
    /// The health probes that the replicas get. They must answer [`Request::Probe`](partita_host::Request::Probe).
    pub health: Option<HealthChecks>,
    /// The counters that its replicas may increment.
    pub counts: Vec<String>,
    /// Checks can follow a write through this service by its idempotency key: the service keeps that key or notes the one that it
    /// derives, reports it for captured requests, and notes the messages that it completes.
    pub traces_writes: bool,
    pub applies_once: bool,

    // Services that call others.
    pub calls: Vec<Dependency>,
    pub call_plan: Option<CallPlan>,
    pub answers_from: Vec<String>,
    /// The endpoints that the service's steps name.
    pub endpoints: Vec<String>,
    pub side_calls: SideCalls,
    /// The services that it uses as look-aside caches.
    pub caches: Vec<String>,
    /// The services at which it takes locks.
    pub locks: Vec<String>,
    /// The services that get fencing tokens from this one, each with the position of the call in the scenario file.
    pub fenced_calls: Vec<(String, Provenance)>,
    /// The read preferences of its calls, each with the callee.
    pub read_preferences: Vec<(String, ReadPreference)>,
    /// Its calls go on after its own caller has given up.
    pub ignores_deadlines: bool,
    /// One of its calls may prefer the caller's zone.
    pub prefers_zone: bool,
    /// The shortest time after which one of its circuit breakers counts an answer as a failure.
    pub slow_after: Option<Span>,

    // Stores and locks.
    pub discards_writes: bool,
    /// The watch of [`Protocol::order`] reports the values and transactions that crashes have destroyed.
    pub reports_destroyed_writes: bool,
    pub has_fences: bool,
    /// A primary stops when it loses a majority of the voters.
    pub fences_primary: bool,
    /// Replicas give up whatever the log of the newest leader lacks.
    pub follows_leader: bool,
    /// It has no leader, and a request waits for exactly as many replicas as [`Protocol::can_serve`] requires.
    pub has_quorums: bool,
    /// How many replicas have received a write, and how many have synced it, before it is acknowledged.
    pub write_copies: (u32, u32),
    /// How many replicas should have each object. Replicas that share a log need not declare that.
    pub copies_per_object: u32,
    /// For a service that follows read preferences: the number of nodes with data in each group, and the size of a group. The nodes
    /// with data come first, and callers skip the others.
    pub replica_reads: Option<(u32, u32)>,
    /// The longest time that a replica waits for an election to succeed.
    pub election_timeout: Option<Span>,
    /// The time without a renewal after which a lock service frees a lock.
    pub lease: Option<Span>,

    // Caches.
    /// For how long it may answer with a value that it has fetched.
    pub max_age: Option<Span>,
    /// For a cache with a capacity, the age below which a value is dropped only to make room.
    pub eviction_age: Option<Span>,
    /// It acknowledges writes before its store has them.
    pub writes_behind: bool,

    // Queues, topics and change feeds.
    /// Whether it delivers the messages of a key one after the other.
    pub order: Option<QueueOrder>,
    /// The time after which it redelivers a message.
    pub visibility_timeout: Option<Span>,
    /// It takes back the messages of a worker whose process has ended.
    pub redelivers_on_disconnect: bool,
    /// The queue to which dead letters are moved.
    pub dead_letters_to: Option<String>,
    /// For how long a topic keeps a message.
    pub retention: Option<Span>,
    pub group_source: Option<GroupSource>,

    // Workers and the members of consumer groups.
    pub takes_from: Option<String>,
    pub acknowledges_before_work: bool,
    /// On how many messages each replica works at a time.
    pub messages_at_once: Option<u32>,
    /// The interval at which a worker extends the visibility timeout of its messages.
    pub heartbeat: Option<Span>,
    /// The consumer group as whose member it takes its messages.
    pub group: Option<String>,
    /// Its group reads the change feed of a store, and not a topic.
    pub follows_changes: bool,
    /// This member of a group gives up a message whose steps fail.
    pub skips_failures: bool,
    /// How long its source waits for a silent replica before it gives its messages to another one.
    pub session_timeout: Span,
    /// How long a member of a group may work on one batch.
    pub max_poll: Option<Span>,
    /// The largest number of messages in such a batch.
    pub batch: u32,
}

/// What a service offers to consumer groups.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum GroupSource {
    Topic {
        partitions: u32,
    },
    /// The writes that it has applied.
    Changes,
}

/// What a service's side calls can do, ordered from the least to the greatest effect.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub enum SideCalls {
    #[default]
    None,
    /// Side calls pass the request on unchanged, or compensate it.
    Unchanged,
    /// Side calls generate their own requests, but write only if the original request is a write.
    Generated,
    /// Side calls may generate writes for any request.
    Writes,
}

/// The part that a service plays in a system.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum ServiceFunction {
    /// A service that may hold objects.
    #[default]
    Store,
    Router,
    Cache,
    Queue {
        replies: QueueReplies,
        max_deliveries: Option<u32>,
    },
}

impl ServiceProperties {
    /// Returns the properties that follow from the other methods of a protocol.
    pub fn of<P: Protocol + ?Sized>(protocol: &P) -> Self {
        Self {
            calls: protocol.calls(),
            answers_from: protocol.answers_from(),
            takes_from: protocol.takes_from(),
            scales: protocol.scales(),
            applies_once: protocol.applies_once(),
            ..Self::default()
        }
    }

    /// Returns the calls that the service makes for one request. Without a declared plan, it may make all of its calls.
    pub fn call_plan(&self) -> CallPlan {
        let call = |it: &Dependency| CallPlan::Call {
            service: it.service.clone(),
            attempts: it.attempts,
            is_read: None,
            endpoint: None,
        };
        let onward = self.calls.iter().filter(|it| Some(&it.service) != self.takes_from.as_ref());
        self.call_plan.clone().unwrap_or_else(|| CallPlan::Each(onward.map(call).collect()))
    }

    pub fn takes_from(&self) -> Option<&str> {
        self.takes_from.as_deref()
    }

    pub fn group(&self) -> Option<&str> {
        self.group.as_deref()
    }

    pub fn dead_letters_to(&self) -> Option<&str> {
        self.dead_letters_to.as_deref()
    }

    pub fn external(&self) -> Option<&dyn ExternalService> {
        self.external.as_deref()
    }

    pub const fn health(&self) -> Option<&HealthChecks> {
        self.health.as_ref()
    }

    pub fn may_hold_objects(&self) -> bool {
        self.function == ServiceFunction::Store
    }

    pub fn is_router(&self) -> bool {
        self.function == ServiceFunction::Router
    }

    pub fn is_cache(&self) -> bool {
        self.function == ServiceFunction::Cache
    }

    /// Whether it is a look-aside cache.
    pub fn is_cache_beside(&self) -> bool {
        self.is_cache() && self.answers_from.is_empty()
    }

    pub const fn is_queue(&self) -> bool {
        matches!(self.function, ServiceFunction::Queue { .. })
    }

    /// Whether it is a queue that sends a notice when a message is done.
    pub const fn notifies(&self) -> bool {
        matches!(self.function, ServiceFunction::Queue { replies: QueueReplies::Notified, .. })
    }

    /// Whether it is a queue that tells senders in some way that their message is done.
    pub fn reports_completion(&self) -> bool {
        matches!(self.function, ServiceFunction::Queue { replies, .. } if replies != QueueReplies::Captured)
    }

    pub const fn max_deliveries(&self) -> Option<u32> {
        if let ServiceFunction::Queue { max_deliveries, .. } = self.function { max_deliveries } else { None }
    }

    /// The calls of its health probes, which are not among its other [calls](Self::calls).
    pub fn probe_calls(&self) -> &[Dependency] {
        self.health.as_ref().map_or(&[], |health| &health.calls)
    }

    /// The calls that health probes depend on: if one keeps failing, no replica is ready.
    pub fn probe_needs(&self) -> &[OnwardCall] {
        self.health.as_ref().map_or(&[], |health| &health.needs)
    }

    pub const fn serves_replica_reads(&self) -> bool {
        self.replica_reads.is_some()
    }

    /// Whether the node with this number in the service only votes.
    pub fn is_witness(&self, number: usize) -> bool {
        self.replica_reads.is_some_and(|(replicas, nodes)| number % nodes as usize >= replicas as usize)
    }

    pub const fn may_compute(&self) -> bool {
        !self.never_computes
    }
}
