//! An estimate of the memory that a run needs, and its limit.
//!
//! The estimate is computed from counts, not from the allocator, so a run ends at the same event on every machine. The sizes were
//! fitted to the peak resident memory of `partita run`, so they include what checks and reports need after the last event.

use partita_kernel::Table;

use crate::internals::Internals;
use crate::{End, NodeId, Reply, Request, Simulation, Value};

/// An operation of a client: its place in the history and in the checks.
const OPERATION: u64 = 360;
/// An attempt of a client to write: its place on the disks and in the checks of the final state.
const WRITE: u64 = 200;
/// An object at one replica, with its copies in the states that the checks compare.
const OBJECT: u64 = 300;
/// A byte on the disk of a replica, with the entry of the log that it stands for in memory.
const DISK_BYTE: u64 = 2;
/// A call that is kept, or that waits for a retransmission.
const CALL: u64 = 450;
/// A span of a request, with its places in the indices.
const SPAN: u64 = 90;
/// A reading that is kept.
const READING: u64 = 24;
/// An idempotency key in the archive, for the counts of attempts or for a random draw.
const KEY: u64 = 20;
/// A call that may still get a reply.
const PENDING_CALL: u64 = 130;
/// An element of a list in a reply.
const ELEMENT: u64 = 16;
/// A request or queued message that a replica has not finished, a call without an answer, or a parallel branch.
const OPEN_REQUEST: u64 = 1_400;
/// A packet that is still on its way although its call has ended, with the caller's record of that attempt.
const ORPHANED_PACKET: u64 = 700;
/// An event that is scheduled.
const PENDING_EVENT: u64 = 100;
/// A record of a trace that is kept, and its text in an export or a page.
const RECORD: u64 = 700;

/// The estimated memory of a run in bytes, by what it is needed for.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Footprint {
    /// The operations of clients, including those that wait for a session.
    pub operations: u64,
    /// The calls that checks need, and the idempotency keys that may return.
    pub calls: u64,
    /// The objects and the logs of all replicas.
    pub replicas: u64,
    /// The lists and sets that reads have returned.
    pub lists: u64,
    /// Unfinished requests and pending events.
    pub backlog: u64,
    /// The optional record of requests: the spans, and the calls that no check needs.
    pub requests: u64,
    /// The optional trace, and the readings.
    pub trace: u64,
}

impl Footprint {
    /// Returns the least memory for a number of operations.
    pub const fn of_operations(operations: u64) -> u64 {
        operations.saturating_mul(OPERATION)
    }

    /// Returns the number of records of a trace that fit into some bytes, with their spans and calls. A call has at least two records.
    pub const fn records_in(bytes: u64) -> u64 {
        bytes / (RECORD + SPAN + CALL / 2)
    }

    /// The memory without the optional records. It is the same whichever of them a run keeps.
    pub fn needed(self) -> u64 {
        [self.operations, self.calls, self.replicas, self.lists, self.backlog]
            .into_iter()
            .fold(0, u64::saturating_add)
    }

    /// The sum of its parts.
    pub fn total(self) -> u64 {
        self.needed().saturating_add(self.requests + self.trace)
    }
}

/// The counts that only the estimate needs.
#[derive(Clone, Debug, Default)]
pub(crate) struct Usage {
    operations: u64,
    /// The same operations by client.
    by_client: Table<u64, u64>,
    writes: u64,
    /// The number of operations that have left the history, if the run folds it.
    folded: Option<u64>,
    /// The keys that clients have written.
    written_keys: Table<u64, ()>,
    stores: CountedStores,
    elements: u64,
    /// The size that the record of requests had for each event, if it was dropped.
    pub(super) dropped_bytes_per_event: Option<u64>,
}

/// The stores whose data the estimate includes.
#[derive(Clone, Debug, Default)]
struct CountedStores {
    replicas: Vec<NodeId>,
    /// The number of replicas that hold one object, over all stores.
    copies: u64,
}

impl Usage {
    /// Counts an attempt of a client.
    pub(crate) fn add_request(&mut self, request: &Request) {
        if !request.is_read() {
            self.writes += 1;
            if let Some(key) = request.key() {
                self.written_keys.get_or_default(key.0);
            }
        }
    }

    /// Counts the elements of a reply: the history keeps them, and so does a kept call.
    pub(crate) fn add_reply(&mut self, reply: &Reply) {
        if let Reply::Ok(value) | Reply::No(value) | Reply::Degraded(value) = reply {
            self.elements += elements(value);
        } else if let Reply::Group(_) = reply {
            self.elements += reply.delivered_messages().count() as u64 * ELEMENTS_PER_MESSAGE;
        }
    }
}

/// The parallel branches of requests that have begun and not ended. A branch that waits for a guard or a core has no open call and
/// may have no pending event, so no other count includes it.
#[derive(Clone, Debug, Default)]
pub(crate) struct OpenBranches {
    by_node: Table<u64, u64>,
    total: u64,
    /// The number of branches that alone fill the memory limit.
    most: Option<u64>,
}

impl OpenBranches {
    /// Ends up to `count` branches of a node.
    pub(crate) fn end(&mut self, node: NodeId, count: u64) {
        if let Some(open) = self.by_node.get_mut(node.0.into()) {
            let count = count.min(*open);
            *open -= count;
            self.total -= count;
        }
    }

    pub(crate) fn clear(&mut self) {
        self.by_node.clear();
        self.total = 0;
    }
}

impl Internals<'_> {
    /// Counts parallel branches of a request towards the memory limit of the run, before the node begins them. Returns `false` if
    /// they exceed it: the run then ends with this event, and the node should not begin them.
    ///
    /// Only a node that can fan out to thousands of branches needs this. Otherwise the limit is checked between events.
    #[must_use]
    pub fn begin_branches(&mut self, count: usize) -> bool {
        let branches = &mut self.core.branches;
        *branches.by_node.get_or_default(self.me.0.into()) += count as u64;
        branches.total += count as u64;
        let fits = branches.most.is_none_or(|most| branches.total <= most);
        if !fits {
            self.core.ended.get_or_insert(End::MemorySpent);
        }
        fits
    }

    /// Counts the end of branches of [`Self::begin_branches`]. A crash ends all branches of its node.
    pub fn end_branches(&mut self, count: usize) {
        self.core.branches.end(self.me, count as u64);
    }
}

/// The memory of one message in a batch, counted in elements.
const ELEMENTS_PER_MESSAGE: u64 = 26;

fn elements(value: &Value) -> u64 {
    match value {
        Value::Nil | Value::Int(_) => 0,
        Value::List(list) => list.len() as u64,
        Value::Siblings(values) | Value::Answers(values) => values.iter().map(|value| 1 + elements(value)).sum(),
    }
}

impl Simulation {
    /// Ends the run with [`End::MemorySpent`] soon after the [needed](Footprint::needed) memory exceeds `bytes`.
    pub const fn limit_memory(&mut self, bytes: u64) {
        self.memory_limit = bytes;
        self.core.branches.most = Some(bytes / OPEN_REQUEST);
    }

    /// Counts the data of stores towards the memory limit: their disks, and `copies` of each object that clients write.
    pub fn count_stores(&mut self, replicas: Vec<NodeId>, copies: u64) {
        self.usage.stores = CountedStores { replicas, copies };
    }

    /// Counts an operation that has arrived at a client.
    pub fn count_operation(&mut self, client: NodeId) {
        self.usage.operations += 1;
        *self.usage.by_client.get_or_default(client.0.into()) += 1;
    }

    /// Declares that the run folds its history, and has removed this number of operations so far. No check of such a run follows
    /// writes, and its nodes are built in.
    pub fn set_folded_operations(&mut self, count: u64) {
        self.usage.folded = Some(count);
        self.core.calls.omits_lineage = true;
        self.core.misuse.iter_mut().for_each(crate::MisuseLog::trust_replies);
    }

    /// The number of operations that have arrived at a client.
    pub fn operations_of(&self, client: NodeId) -> u64 {
        self.usage.by_client.get(client.0.into()).copied().unwrap_or(0)
    }

    /// The estimated memory of the run so far. Its time depends only on the number of replicas of stores.
    pub fn footprint(&self) -> Footprint {
        let core = &self.core;
        let kept = core.calls.kept.needed_count() + (core.calls.withheld.len() + core.tcp.held()) as u64;
        let spans = core.spans.as_ref().map_or(0, |spans| spans.len() as u64);

        // Most branches wait for a call, and then count once.
        let open = core.measures.unfinished() + core.calls.open_count().max(core.branches.total);
        let orphaned = (core.posts.len() as u64).saturating_sub(core.calls.open_count() + core.tcp.held() as u64);
        let pending = core.agenda.len() as u64 * PENDING_EVENT + orphaned * ORPHANED_PACKET;
        let disks = self.usage.stores.replicas.iter().map(|node| core.parts[node.0 as usize].drive.disk.bytes_used());
        let objects = self.usage.written_keys.len() as u64 * self.usage.stores.copies;
        let operations = match self.usage.folded {
            Some(folded) => Footprint::of_operations(self.usage.operations - folded),
            None => Footprint::of_operations(self.usage.operations) + self.usage.writes * WRITE,
        };
        Footprint {
            replicas: objects * OBJECT + disks.sum::<u64>() * DISK_BYTE,
            operations,
            calls: kept * CALL + core.keys.borrow().archived() * KEY + core.measures.pending_calls() * PENDING_CALL,
            lists: self.usage.elements * ELEMENT,
            backlog: open.saturating_mul(OPEN_REQUEST).saturating_add(pending),
            requests: spans * SPAN + core.calls.kept.optional_count() * CALL,
            trace: core.trace.records().len() as u64 * RECORD + core.readings.count() * READING,
        }
    }
}
