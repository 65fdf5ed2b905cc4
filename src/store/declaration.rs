//! The description of a configured service, from which warnings, the call graph and explanations are derived.

use std::sync::Arc;

use partita_host::ReadPreference;
use partita_kernel::Span;

use crate::QueueOrder;
use crate::external::ExternalService;
use crate::health::HealthChecks;
use crate::onward::CallPlan;
use crate::protocol::{Dependency, Protocol};
use crate::queue::QueueReplies;

/// The properties of a service, as [`Protocol::declaration`] returns them.
///
/// Partita knows no kind by its name: a kind that declares itself a queue, a cache or a router is treated like the built-in one.
///
/// ```
/// # mod partita { pub use partita_store as store; }
/// # use partita::store::{Declaration, Protocol, QueueReplies};
/// fn declaration(protocol: &impl Protocol) -> Declaration {
///     Declaration::of(protocol).queue(QueueReplies::Captured, Some(3)).counting(["dead_letters"])
/// }
/// ```
#[derive(Clone, Debug, Default)]
pub struct Declaration {
    function: Function,
    calls: Vec<Dependency>,
    call_plan: Option<CallPlan>,
    answers_from: Vec<String>,
    takes_from: Option<String>,
    scales: bool,
    applies_once: bool,
    acknowledges_before_work: bool,
    traces_writes: bool,
    session_timeout: Span,
    own_time: Span,
    max_poll: Option<Span>,
    max_age: Option<Span>,
    retention: Option<Span>,
    messages_at_once: Option<u32>,
    write_copies: (u32, u32),
    order: Option<QueueOrder>,
    never_computes: bool,
    discards_writes: bool,
    reports_destroyed_writes: bool,
    fences_primary: bool,
    follows_leader: bool,
    /// For a service that follows read preferences: the number of nodes with data in each group, and the size of a group.
    replica_reads: Option<(u32, u32)>,
    /// The read preferences of its calls, each with the callee.
    read_preferences: Vec<(String, ReadPreference)>,
    caches: Vec<String>,
    counts: Vec<String>,
    dead_letters_to: Option<String>,
    health: Option<HealthChecks>,
    visibility_timeout: Option<Span>,
    redelivers_on_disconnect: bool,
    lease: Option<Span>,
    writes_behind: bool,
    skips_failures: bool,
    ignores_deadlines: bool,
    eviction_age: Option<Span>,
    heartbeat: Option<Span>,
    prefers_zone: bool,
    slow_after: Option<Span>,
    has_quorums: bool,
    copies_per_object: u32,
    election_timeout: Option<Span>,
    first_leader: Option<u32>,
    is_program: bool,
    external: Option<Arc<dyn ExternalService>>,
    endpoints: Vec<String>,
    side_calls: SideCalls,
    has_fences: bool,
    locks: Vec<String>,
    fenced_calls: Vec<(String, crate::Provenance)>,
    group_source: Option<GroupSource>,
    group: Option<String>,
    follows_changes: bool,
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
enum Function {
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

impl Declaration {
    /// Builds a declaration from the other methods of a protocol. The service counts as a store unless a method below says
    /// otherwise.
    #[must_use]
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

    /// Declares a router: it holds no objects, and forwards every request to all services that [`Protocol::needs_at_first`]
    /// returns for it. So a cycle of routers is an error.
    #[must_use]
    pub fn router(self) -> Self {
        Self { function: Function::Router, ..self }
    }

    /// Declares a cache, which holds only copies of objects. It reads through to the service that [`Protocol::passes_on_to`]
    /// returns; without one it is a look-aside cache that its callers fill.
    #[must_use]
    pub fn cache(self) -> Self {
        Self { function: Function::Cache, ..self }
    }

    /// Declares a queue, which keeps requests for its [consumers](Protocol::takes_from). `replies` is what it tells the senders,
    /// and `max_deliveries` the limit on deliveries of one message, if there is one.
    #[must_use]
    pub fn queue(self, replies: QueueReplies, max_deliveries: Option<u32>) -> Self {
        Self { function: Function::Queue { replies, max_deliveries }, ..self }
    }

    /// Declares that it acknowledges the messages of its queue before it processes them.
    #[must_use]
    pub fn acknowledging_before_work(self) -> Self {
        Self { acknowledges_before_work: true, ..self }
    }

    /// Declares that it uses no processor time, so it cannot be scaled by `busy`.
    #[must_use]
    pub fn without_computation(self) -> Self {
        Self { never_computes: true, ..self }
    }

    /// Declares that it uses these services as look-aside caches.
    #[must_use]
    pub fn using_caches(mut self, services: impl IntoIterator<Item = impl Into<String>>) -> Self {
        self.caches.extend(services.into_iter().map(Into::into));
        self
    }

    /// Declares that a failover may discard acknowledged writes. The watch of [`Protocol::order`] then observes every run, and
    /// [reports these writes](partita_host::Watch::discarded).
    #[must_use]
    pub fn discarding_writes(self) -> Self {
        Self { discards_writes: true, ..self }
    }

    /// Declares whether a primary stops when it loses a majority of the voters.
    pub(crate) fn fencing_primary(self, fences_primary: bool) -> Self {
        Self { fences_primary, ..self }
    }

    /// Declares that it stores the highest [fencing token](partita_host::Headers::fencing_token) of each object, and refuses
    /// requests with a lower one. Only calls that lead to such stores may have `fencing`.
    #[must_use]
    pub fn with_fences(self) -> Self {
        Self { has_fences: true, ..self }
    }

    /// Declares the counters that its replicas may increment ([`Context::count`](partita_host::Context::count)). The expectation
    /// `figure` reads a declared counter as 0 in a run without the event; any other missing figure is inconclusive.
    #[must_use]
    pub fn counting(mut self, names: impl IntoIterator<Item = impl Into<String>>) -> Self {
        self.counts.extend(names.into_iter().map(Into::into));
        self
    }
}

/// The declarations of built-in kinds, and the accessors for higher layers.
#[doc(hidden)]
impl Declaration {
    #[must_use]
    pub fn with_call_plan(self, plan: CallPlan) -> Self {
        Self { call_plan: Some(plan), ..self }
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

    /// Declares the endpoints that the service's steps name.
    #[must_use]
    pub fn with_endpoints(mut self, names: impl IntoIterator<Item = String>) -> Self {
        self.endpoints.extend(names);
        self
    }

    #[must_use]
    pub fn with_side_calls(self, side_calls: SideCalls) -> Self {
        Self { side_calls: self.side_calls.max(side_calls), ..self }
    }

    pub const fn has_fences(&self) -> bool {
        self.has_fences
    }

    /// Declares the services at which this one takes locks.
    #[must_use]
    pub fn with_locks(mut self, services: impl IntoIterator<Item = String>) -> Self {
        self.locks.extend(services);
        self
    }

    pub fn locks(&self) -> &[String] {
        &self.locks
    }

    /// Declares the services that get fencing tokens from this one, each with the position of the call in the scenario file.
    #[must_use]
    pub fn with_fenced_calls(mut self, calls: impl IntoIterator<Item = (String, crate::Provenance)>) -> Self {
        self.fenced_calls.extend(calls);
        self
    }

    pub fn fenced_calls(&self) -> &[(String, crate::Provenance)] {
        &self.fenced_calls
    }

    /// Declares that consumer groups can read this service.
    #[must_use]
    pub fn serving_groups(self, source: GroupSource) -> Self {
        Self { group_source: Some(source), ..self }
    }

    pub const fn group_source(&self) -> Option<GroupSource> {
        self.group_source
    }

    /// Declares that the service [takes its messages](Self::takes_from) as a member of this consumer group, from a topic or from
    /// the change feed of a store.
    #[must_use]
    pub fn in_group(self, group: &str, follows_changes: bool) -> Self {
        Self { group: Some(group.to_owned()), follows_changes, ..self }
    }

    /// Declares whether this member of a group gives up a message whose steps fail.
    #[must_use]
    pub fn skipping_failures(self, skips_failures: bool) -> Self {
        Self { skips_failures, ..self }
    }

    pub const fn skips_failures(&self) -> bool {
        self.skips_failures
    }

    pub const fn follows_changes(&self) -> bool {
        self.follows_changes
    }

    pub fn group(&self) -> Option<&str> {
        self.group.as_deref()
    }

    pub fn endpoints(&self) -> &[String] {
        &self.endpoints
    }

    pub const fn side_calls(&self) -> SideCalls {
        self.side_calls
    }

    pub fn calls(&self) -> &[Dependency] {
        &self.calls
    }

    pub fn answers_from(&self) -> &[String] {
        &self.answers_from
    }

    pub fn takes_from(&self) -> Option<&str> {
        self.takes_from.as_deref()
    }

    pub const fn scales(&self) -> bool {
        self.scales
    }

    pub const fn applies_once(&self) -> bool {
        self.applies_once
    }

    pub fn may_hold_objects(&self) -> bool {
        self.function == Function::Store
    }

    pub fn is_router(&self) -> bool {
        self.function == Function::Router
    }

    pub fn is_cache(&self) -> bool {
        self.function == Function::Cache
    }

    /// Whether it is a look-aside cache.
    pub fn is_cache_beside(&self) -> bool {
        self.is_cache() && self.answers_from.is_empty()
    }

    pub const fn is_queue(&self) -> bool {
        matches!(self.function, Function::Queue { .. })
    }

    /// Whether it is a queue that sends a notice when a message is done.
    pub const fn notifies(&self) -> bool {
        matches!(self.function, Function::Queue { replies: QueueReplies::Notified, .. })
    }

    /// Whether it is a queue that tells senders in some way that their message is done.
    pub fn reports_completion(&self) -> bool {
        matches!(self.function, Function::Queue { replies, .. } if replies != QueueReplies::Captured)
    }

    pub const fn max_deliveries(&self) -> Option<u32> {
        if let Function::Queue { max_deliveries, .. } = self.function { max_deliveries } else { None }
    }

    /// Declares the queue to which dead letters are moved.
    #[must_use]
    pub fn moving_dead_letters_to(mut self, queue: String) -> Self {
        self.calls.push(Dependency { service: queue.clone(), attempts: 1, patience: None, attempt: None });
        Self { dead_letters_to: Some(queue), ..self }
    }

    /// Declares the health probes that the replicas get. They must answer [`Request::Probe`](partita_host::Request::Probe).
    #[must_use]
    pub fn with_health(self, health: Option<HealthChecks>) -> Self {
        Self { health, ..self }
    }

    /// Declares the time after which a queue redelivers a message.
    #[must_use]
    pub fn with_visibility_timeout(self, timeout: Span) -> Self {
        Self { visibility_timeout: Some(timeout), ..self }
    }

    pub const fn visibility_timeout(&self) -> Option<Span> {
        self.visibility_timeout
    }

    /// Declares whether a queue takes back the messages of a worker whose process has ended.
    #[must_use]
    pub fn redelivering_on_disconnect(self, redelivers_on_disconnect: bool) -> Self {
        Self { redelivers_on_disconnect, ..self }
    }

    pub const fn redelivers_on_disconnect(&self) -> bool {
        self.redelivers_on_disconnect
    }

    /// Declares whether a cache acknowledges writes before its store has them.
    #[must_use]
    pub fn writing_behind(self, writes_behind: bool) -> Self {
        Self { writes_behind, ..self }
    }

    pub const fn writes_behind(&self) -> bool {
        self.writes_behind
    }

    /// Declares whether its calls go on after its own caller has given up.
    #[must_use]
    pub fn ignoring_deadlines(self, ignores_deadlines: bool) -> Self {
        Self { ignores_deadlines, ..self }
    }

    pub const fn ignores_deadlines(&self) -> bool {
        self.ignores_deadlines
    }

    /// Declares, for a cache with a capacity, the age below which a value is dropped only to make room.
    #[must_use]
    pub fn with_eviction_age(self, eviction_age: Option<Span>) -> Self {
        Self { eviction_age, ..self }
    }

    pub const fn eviction_age(&self) -> Option<Span> {
        self.eviction_age
    }

    /// Declares the time without a renewal after which a lock service frees a lock.
    #[must_use]
    pub(crate) fn with_lease(self, lease: Option<Span>) -> Self {
        Self { lease, ..self }
    }

    pub const fn lease(&self) -> Option<Span> {
        self.lease
    }

    /// Declares the interval at which a worker extends the visibility timeout of its messages.
    #[must_use]
    pub fn with_heartbeat(self, heartbeat: Option<Span>) -> Self {
        Self { heartbeat, ..self }
    }

    pub const fn heartbeat(&self) -> Option<Span> {
        self.heartbeat
    }

    /// Declares that the service has no leader, and that a request waits for exactly as many replicas as [`Protocol::can_serve`]
    /// requires.
    #[must_use]
    pub fn with_quorums(self) -> Self {
        Self { has_quorums: true, ..self }
    }

    pub const fn has_quorums(&self) -> bool {
        self.has_quorums
    }

    /// Declares how many replicas should have each object. Replicas that share a log need not declare that.
    pub(crate) fn with_copies_per_object(self, copies_per_object: u32) -> Self {
        Self { copies_per_object, ..self }
    }

    pub const fn copies_per_object(&self) -> u32 {
        self.copies_per_object
    }

    /// Declares that one of the service's circuit breakers counts an answer that takes this long as a failure.
    #[must_use]
    pub fn with_slow_after(self, limit: Option<Span>) -> Self {
        Self { slow_after: self.slow_after.into_iter().chain(limit).min(), ..self }
    }

    /// Declares the longest time that a replica waits for an election to succeed.
    #[must_use]
    pub fn with_election_timeout(self, timeout: Span) -> Self {
        Self { election_timeout: Some(timeout), ..self }
    }

    /// Declares that it is a real program with sockets. Its calls belong to no request, and its code may have statics.
    #[must_use]
    pub fn program(self) -> Self {
        Self { is_program: true, ..self }
    }

    /// Declares that its replicas are unmodified processes, which run outside Partita's own.
    #[must_use]
    pub fn with_external(self, service: Arc<dyn ExternalService>) -> Self {
        Self { external: Some(service), ..self.program() }
    }

    pub fn external(&self) -> Option<&dyn ExternalService> {
        self.external.as_deref()
    }

    pub const fn is_program(&self) -> bool {
        self.is_program
    }

    /// Declares the replica of each shard that is meant to win the first election.
    #[must_use]
    pub fn with_first_leader(self, first_leader: Option<u32>) -> Self {
        Self { first_leader, ..self }
    }

    pub const fn first_leader(&self) -> Option<u32> {
        self.first_leader
    }

    pub const fn election_timeout(&self) -> Option<Span> {
        self.election_timeout
    }

    /// The shortest time after which one of its circuit breakers counts an answer as a failure.
    pub const fn slow_after(&self) -> Option<Span> {
        self.slow_after
    }

    /// Adds a call that may prefer the caller's zone.
    #[must_use]
    pub fn preferring_zone(self, prefers_zone: bool) -> Self {
        Self { prefers_zone: self.prefers_zone || prefers_zone, ..self }
    }

    pub const fn prefers_zone(&self) -> bool {
        self.prefers_zone
    }

    pub const fn health(&self) -> Option<&HealthChecks> {
        self.health.as_ref()
    }

    /// The calls of its health probes, which are not among its other [calls](Self::calls).
    pub fn probe_calls(&self) -> &[Dependency] {
        self.health.as_ref().map_or(&[], |health| &health.calls)
    }

    /// The calls that health probes depend on: if one keeps failing, no replica is ready.
    pub fn probe_needs(&self) -> &[crate::OnwardCall] {
        self.health.as_ref().map_or(&[], |health| &health.needs)
    }

    pub fn dead_letters_to(&self) -> Option<&str> {
        self.dead_letters_to.as_deref()
    }

    /// Declares that checks can follow a write through this service by its idempotency key: the service keeps that key or notes
    /// the one that it derives, reports it for captured requests, and notes the messages that it completes.
    #[must_use]
    pub fn tracing_writes(self) -> Self {
        Self { traces_writes: true, ..self }
    }

    /// Declares how long the source of the service waits for a silent replica before it gives its messages to another one.
    #[must_use]
    pub fn with_session_timeout(self, session_timeout: Span) -> Self {
        Self { session_timeout, ..self }
    }

    pub const fn session_timeout(&self) -> Span {
        self.session_timeout
    }

    /// Declares the longest time that a request spends in the service by its settings, apart from its calls.
    #[must_use]
    pub fn with_own_time(self, own_time: Span) -> Self {
        Self { own_time, ..self }
    }

    pub const fn own_time(&self) -> Span {
        self.own_time
    }

    /// Declares how long a member of a group may work on one batch.
    #[must_use]
    pub fn with_max_poll(self, max_poll: Span) -> Self {
        Self { max_poll: Some(max_poll), ..self }
    }

    pub const fn max_poll(&self) -> Option<Span> {
        self.max_poll
    }

    /// Declares how many replicas have received a write, and how many have synced it, before it is acknowledged.
    pub(crate) fn with_write_copies(self, received: u32, synced: u32) -> Self {
        Self { write_copies: (received, synced), ..self }
    }

    pub const fn write_copies(&self) -> (u32, u32) {
        self.write_copies
    }

    /// Declares that a queue delivers the messages of a key one after the other.
    pub(crate) fn keeping_order(self, order: QueueOrder) -> Self {
        Self { order: Some(order), ..self }
    }

    pub const fn order(&self) -> Option<QueueOrder> {
        self.order
    }

    /// Declares for how long a cache may answer with a value that it has fetched.
    #[must_use]
    pub fn with_max_age(self, max_age: Span) -> Self {
        Self { max_age: Some(max_age), ..self }
    }

    pub const fn max_age(&self) -> Option<Span> {
        self.max_age
    }

    /// Declares for how long a topic keeps a message.
    #[must_use]
    pub(crate) fn with_retention(self, retention: Span) -> Self {
        Self { retention: Some(retention), ..self }
    }

    pub const fn retention(&self) -> Option<Span> {
        self.retention
    }

    /// Declares on how many messages each replica works at a time.
    #[must_use]
    pub fn with_messages_at_once(self, messages: u32) -> Self {
        Self { messages_at_once: Some(messages), ..self }
    }

    pub const fn messages_at_once(&self) -> Option<u32> {
        self.messages_at_once
    }

    pub const fn traces_writes(&self) -> bool {
        self.traces_writes
    }

    pub const fn acknowledges_before_work(&self) -> bool {
        self.acknowledges_before_work
    }

    /// Declares that the service follows the read preference of a request. Only the first `replicas` of the `nodes` in a group have
    /// data, and callers skip the others.
    #[must_use]
    pub fn serving_replica_reads(self, replicas: u32, nodes: u32) -> Self {
        Self { replica_reads: Some((replicas, nodes)), ..self }
    }

    pub const fn serves_replica_reads(&self) -> bool {
        self.replica_reads.is_some()
    }

    /// Whether the node with this number in the service only votes.
    pub fn is_witness(&self, number: usize) -> bool {
        self.replica_reads.is_some_and(|(replicas, nodes)| number % nodes as usize >= replicas as usize)
    }

    /// Adds the read preference of a call, if it has one.
    #[must_use]
    pub fn with_read_preference(mut self, callee: &str, reads: Option<ReadPreference>) -> Self {
        self.read_preferences.extend(reads.map(|reads| (callee.to_owned(), reads)));
        self
    }

    pub fn read_preferences(&self) -> &[(String, ReadPreference)] {
        &self.read_preferences
    }

    pub const fn discards_writes(&self) -> bool {
        self.discards_writes
    }

    pub(crate) fn reporting_destroyed_writes(self) -> Self {
        Self { reports_destroyed_writes: true, ..self }
    }

    /// Whether the watch of [`Protocol::order`] reports the values and transactions that crashes have destroyed.
    pub const fn reports_destroyed_writes(&self) -> bool {
        self.reports_destroyed_writes
    }

    /// Declares that replicas give up whatever the log of the newest leader lacks.
    #[must_use]
    pub(crate) fn following_leader(self) -> Self {
        Self { follows_leader: true, ..self }
    }

    pub const fn follows_leader(&self) -> bool {
        self.follows_leader
    }

    pub const fn fences_primary(&self) -> bool {
        self.fences_primary
    }

    pub const fn may_compute(&self) -> bool {
        !self.never_computes
    }

    pub fn caches(&self) -> &[String] {
        &self.caches
    }

    pub fn counts(&self) -> &[String] {
        &self.counts
    }
}
