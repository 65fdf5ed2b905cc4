//! The state of a simulation except the nodes' own values; handlers act on it through their context.

mod open_calls;
mod outbox;

use std::cell::RefCell;
use std::collections::BTreeMap;

use partita_kernel::{
    Agenda, EventClass, EventId, Fact, FateKey, Full, Purpose, Span, Stream, Streams, Time, Trace, stable_hash_str,
};

use crate::calls::call::OpenCalls;
use crate::calls::call_packet::CallPacket;
use crate::calls::connections::OpenConnections;
use crate::calls::key_table::KeyTable;
use crate::event::{Body, Event, Outgoing, Task, TimerHandle, class};
use crate::network::Network;
use crate::network::tcp::TcpState;
use crate::point::Point;
use crate::pool::Pool;
use crate::processes::parts::{NodeParts, NodeState};
use crate::processes::probes::OpenProbes;
use crate::telemetry::excerpt::RecordSink;
use crate::telemetry::measures::Accumulators;
use crate::telemetry::readings::Readings;
use crate::telemetry::record::{Census, Tag};
use crate::telemetry::sign::TriggerWatches;
use crate::telemetry::spans::SpanRecorder;
use crate::telemetry::tally::{Tally, Touch};
use crate::{
    Breach, Directory, DiskOperation, DropCause, FaultId, GuardAccount, NodeId, RoleTaken, Stamp, Violation,
};

/// The cause of an event that has none inside the run.
pub(crate) const NO_RECORD: u64 = u64::MAX;

/// The service of a node that is a client.
pub(crate) const CLIENT: u32 = u32::MAX;

/// The event that is being handled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct CurrentEvent {
    pub(crate) node: NodeId,
    /// The event's trace record, which is the cause of its effects.
    pub(crate) record: u64,
    /// The processor time that the handler has charged.
    pub(crate) work: Span,
    /// The kind of event.
    pub(crate) tag: Tag,
}

/// The reason why a simulation has ended.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum End {
    /// No events are pending.
    Quiet,
    /// More events happened at one instant than allowed.
    EndlessLoop {
        /// The instant.
        at: Time,
    },
    /// More events happened than allowed.
    BudgetSpent,
    /// The event ids ran out: 2^36 events, or 2^24 pending at once.
    NumbersExhausted,
    /// The run was cancelled ([`Simulation::cancelled_by`](crate::Simulation::cancelled_by)).
    Cancelled,
    /// A node's code panicked.
    Panic {
        /// The node.
        node: NodeId,
        /// The record of the event that it was handling.
        record: u64,
        /// The panic message.
        message: String,
    },
    /// The run would need more memory than its limit allows.
    MemorySpent,
    /// A node's code did something that cannot be simulated, such as starting a thread.
    #[non_exhaustive]
    Unsupported {
        /// The node.
        node: NodeId,
        /// What it did and what to do instead, as sentences that follow the node's name.
        explanation: String,
        /// A few words that follow the node's name, if the trouble is not that its code cannot be simulated.
        summary: Option<&'static str>,
    },
    /// A real process has died of its own fatal signal, such as SIGSEGV.
    #[non_exhaustive]
    FatalSignal {
        /// The node.
        node: NodeId,
        /// The name of the signal.
        signal: String,
        /// The last lines of the node's log.
        log: String,
    },
}

/// Access to the messages of one service, whatever their type.
pub(crate) trait Bodies {
    fn kind(&self, slot: u32) -> &'static str;
    fn discard(&mut self, slot: u32);
    fn duplicate(&mut self, slot: u32) -> u32;
    fn corrupt(&mut self, slot: u32, draw: u64) -> bool;
    fn size_bytes(&self, slot: u32) -> u32;
    fn hash(&self, slot: u32) -> u64;
    fn label(&self, slot: u32) -> String;
}

/// The simulation's state, except that of the nodes themselves.
#[derive(Clone, Debug)]
pub(crate) struct Core {
    pub(crate) seed: u64,
    pub(crate) agenda: Agenda<Event>,
    pub(crate) trace: Trace,
    pub(crate) sink: RecordSink,
    pub(crate) network: Network,
    pub(crate) nodes: Vec<NodeState>,
    pub(crate) parts: Vec<NodeParts>,
    pub(crate) calls: OpenCalls,
    pub(crate) probes: OpenProbes,
    pub(crate) connections: OpenConnections,
    pub(crate) tcp: TcpState,
    pub(crate) moment: CurrentEvent,
    pub(crate) ended: Option<End>,
    pub(crate) branches: crate::telemetry::footprint::OpenBranches,
    pub(crate) census: Census,
    pub(crate) touched: BTreeMap<FaultId, Tally>,
    /// How many messages each fault has killed.
    pub(crate) killed: BTreeMap<FaultId, u64>,
    /// The names of faults in reports.
    pub(crate) fault_names: BTreeMap<FaultId, String>,
    pub(crate) reached: BTreeMap<&'static str, u64>,
    pub(crate) violations: Vec<Violation>,
    /// Every role that was taken on, in the order of time.
    pub(crate) roles: Vec<RoleTaken>,
    pub(crate) stamps: Vec<Stamp>,
    pub(crate) outbox: Vec<Outgoing>,
    /// The packets of calls in flight.
    pub(crate) posts: Pool<CallPacket>,
    /// Disk operations that wait in an outbox.
    pub(crate) disk_operations: Pool<DiskOperation>,
    /// First replica and number of replicas by service, in the order of their names.
    pub(crate) services: BTreeMap<String, (u32, u32)>,
    pub(crate) groups: Vec<crate::calls::groups::DeclaredGroup>,
    /// The record of requests, if it is kept.
    pub(crate) spans: Option<Box<SpanRecorder>>,
    pub(crate) misuse: Option<crate::MisuseLog>,
    /// The panic that has ended the run.
    pub(crate) panic: Option<crate::SeenPanic>,
    pub(crate) remarks: Vec<crate::Remark>,
    /// Whether the standard library reads the clocks of nodes.
    pub(crate) is_isolated: bool,
    /// The notes of nodes, if they are kept.
    pub(crate) notes: Option<Vec<(Time, NodeId, String)>>,
    pub(crate) outages: crate::telemetry::world::LinkOutages,
    pub(crate) directory: Directory,
    pub(crate) streams: Streams,
    pub(crate) shuffle_ties: bool,
    /// The points of [`crate::Context::maybe`] that are switched on.
    pub(crate) maybes: BTreeMap<String, Point>,
    pub(crate) draws: CoreDraws,
    /// For each operation, the number of its attempts and of its draws from [`crate::Context::chance`].
    /// The cell lets checks free the table while they borrow the simulation.
    pub(crate) keys: RefCell<KeyTable>,
    /// The statistics of the guards of processes that have crashed.
    pub(crate) accounts: Vec<(NodeId, GuardAccount)>,
    pub(crate) measures: Accumulators,
    pub(crate) readings: Readings,
    /// Whether some nodes accept requests of certain nodes only.
    pub(crate) limits_callers: bool,
    /// Whether some queue takes back the messages of a worker that has ended.
    pub(crate) has_returns: bool,
    /// Whether the connections to some service have pings.
    pub(crate) has_keepalive: bool,
    pub(crate) lookouts: TriggerWatches,
    /// The crashes and restarts of clients that the driver has not fetched yet.
    pub(crate) client_turns: Vec<(NodeId, bool)>,
}

/// The host's own counter-based draws.
#[derive(Clone, Debug)]
pub(crate) struct CoreDraws {
    pub(crate) disk: FateKey,
    pub(crate) disk_faults: FateKey,
    pub(crate) clocks: FateKey,
    ties: FateKey,
    pub(super) maybe: FateKey,
}

impl CoreDraws {
    pub(crate) fn new(seed: u64) -> Self {
        let fates = |purpose| FateKey::new(seed, Purpose::new(purpose));
        Self {
            disk: fates("disk latency"),
            disk_faults: fates("disk fault"),
            clocks: fates("clock"),
            ties: fates("ties"),
            maybe: fates("maybe"),
        }
    }
}

impl Core {
    #[inline]
    pub(crate) fn now(&self) -> Time {
        self.agenda.now()
    }

    #[inline]
    pub(crate) fn state(&mut self, node: NodeId) -> &mut NodeState {
        &mut self.nodes[node.0 as usize]
    }

    #[inline]
    pub(crate) fn part(&mut self, node: NodeId) -> &mut NodeParts {
        &mut self.parts[node.0 as usize]
    }

    /// Ends a node's current role, if it has one.
    pub(crate) fn end_role(&mut self, node: NodeId) {
        let now = self.now();
        let part = self.part(node);
        if part.role.take().is_some() {
            let place = part.role_place;
            self.roles[place].until = Some(now);
        }
    }

    /// Counts that a fault touched `times` things.
    pub(crate) fn touch(&mut self, fault: FaultId, what: Touch, times: u64) {
        if times > 0 {
            self.touched.entry(fault).or_default().add(what, times);
        }
    }

    /// Schedules an event for a node. When numbers run out, the run ends.
    #[inline(never)]
    pub(crate) fn schedule(&mut self, at: Time, class: EventClass, node: NodeId, event: Event) -> Option<EventId> {
        self.schedule_inline(at, class, node, event)
    }

    /// Like [`Self::schedule`], but inlined for frequent kinds of event, so that they are built in their slots.
    #[inline(always)]
    pub(crate) fn schedule_inline(
        &mut self,
        at: Time,
        class: EventClass,
        node: NodeId,
        event: Event,
    ) -> Option<EventId> {
        let scheduled = if self.shuffle_ties {
            let tie = self.draw_tie(node, class);
            self.agenda.schedule_with_tie(at, class, tie, event)
        } else {
            self.agenda.schedule(at, class, event)
        };
        self.scheduled(scheduled)
    }

    #[cold]
    fn draw_tie(&mut self, node: NodeId, class: EventClass) -> u64 {
        let part = &mut self.parts[node.0 as usize];
        part.scheduled += 1;
        self.draws.ties.link(part.name_hash, u64::from(class.number())).draw(part.scheduled)
    }

    /// Schedules a token. With shuffled ties, its draw depends on its value and not on the number of earlier tokens, so adding or
    /// removing one shifts no other event.
    pub(crate) fn schedule_token(&mut self, at: Time, class: EventClass, token: u64) {
        let event = Event::Token(token);
        let scheduled = if self.shuffle_ties {
            let tie = self.draws.ties.link(token, u64::from(class.number())).draw(at.as_nanos());
            self.agenda.schedule_with_tie(at, class, tie, event)
        } else {
            self.agenda.schedule(at, class, event)
        };
        self.scheduled(scheduled);
    }

    #[inline]
    fn scheduled(&mut self, scheduled: Result<EventId, Full>) -> Option<EventId> {
        if scheduled.is_err() {
            self.ended.get_or_insert(End::NumbersExhausted);
        }
        scheduled.ok()
    }

    /// Enters a record, which becomes the cause of what follows. `about` is (a, b, c, payload); `cause` is a
    /// record or [`NO_RECORD`].
    #[inline]
    pub(crate) fn record(
        &mut self,
        tag: Tag,
        about: (NodeId, NodeId, u64, u64),
        cause: u64,
        label: impl FnOnce() -> String,
    ) {
        let record = self.enter(tag, about, cause, label);
        self.moment = CurrentEvent { node: about.0, record, work: Span::ZERO, tag };
    }

    /// Enters a record about the event that is being handled, without becoming a cause itself.
    pub(crate) fn annotate(&mut self, tag: Tag, node: NodeId, c: u64, label: &str) {
        self.enter(tag, (node, node, c, stable_hash_str(label)), self.moment.record, || label.to_owned());
    }

    #[inline]
    pub(crate) fn enter(
        &mut self,
        tag: Tag,
        about: (NodeId, NodeId, u64, u64),
        cause: u64,
        label: impl FnOnce() -> String,
    ) -> u64 {
        let (a, b, c, payload) = about;
        let fact = Fact { time: self.agenda.now(), tag: tag as u8, a: a.0, b: b.0, c, payload };
        let record = self.trace.count(fact);
        if self.trace.is_keeping() && self.admit(tag, a != b, c) {
            self.keep(tag, (a, b, c, payload), cause, label());
        }
        record
    }

    #[cold]
    fn keep(&mut self, tag: Tag, (a, b, c, payload): (NodeId, NodeId, u64, u64), cause: u64, label: String) {
        let fact = Fact { time: self.agenda.now(), tag: tag as u8, a: a.0, b: b.0, c, payload };
        match &mut self.sink {
            RecordSink::Trace => self.trace.keep(fact, Some(cause), &label),
            RecordSink::Nowhere => {}
            RecordSink::Excerpt(excerpt) => excerpt.keep(self.trace.digest().count() - 1, fact, cause, &label),
        }
    }

    /// Records the invariants that a node breaks after the current event.
    pub(crate) fn note_breaches(&mut self, node: NodeId, breaches: Vec<Breach>) {
        let at = self.now();
        self.violations.extend(breaches.into_iter().map(|breach| Violation { at, node, breach }));
    }

    /// Cancels the pending operations of a node's drive in a crash.
    pub(crate) fn stop_drive(&mut self, node: NodeId) {
        for event in self.parts[node.0 as usize].drive.stop() {
            self.agenda.cancel(event);
        }
    }

    /// Adds a task to a node's run queue, or drops a message if the queue is full.
    pub(crate) fn wait(&mut self, node: NodeId, task: Task, bodies: &mut dyn Bodies) {
        // If the node is paused, blame the pause for a full queue.
        let paused_by = self.part(node).run.pauses.first().copied();
        match task {
            Task::Packet(packet) if self.part(node).run.is_full() => {
                self.drop_packet(packet, DropCause::QueueFull(paused_by), bodies);
            }
            task => {
                if let Some(fault) = paused_by {
                    self.touch(fault, Touch::of_task(&task), 1);
                }
                let (what, cause) = match &task {
                    Task::Packet(packet) => (Tag::Deliver, packet.cause),
                    Task::Answer { cause, .. } => (Tag::Answer, *cause),
                    Task::Sockets { cause } => (Tag::Deliver, *cause),
                    Task::Computed { cause, .. } => (Tag::WorkDone, *cause),
                    Task::Disk { cause, .. } => (Tag::Disk, *cause),
                    Task::Timer { .. } | Task::Probe { .. } => (Tag::Timer, NO_RECORD),
                    Task::Start => (Tag::Start, NO_RECORD),
                    Task::GiveUp { .. } => (Tag::CallTimeout, NO_RECORD),
                    Task::Leave { .. } => (Tag::Request, NO_RECORD),
                };
                self.record(Tag::Waits, (node, node, what as u64, 0), cause, || what.name().to_owned());
                self.enqueue(node, task);
            }
        }
    }

    /// The random stream of a node's present incarnation.
    pub(crate) fn stream(&mut self, node: NodeId) -> &mut Stream {
        let Self { parts, streams, .. } = self;
        let part = &mut parts[node.0 as usize];
        part.stream.get_or_insert_with(|| open_stream(streams, NODE_STREAM, &part.name, part.incarnation))
    }

    /// Schedules a timer of a node.
    pub(crate) fn schedule_timer(&mut self, node: NodeId, at: Time, handle: TimerHandle) -> Option<EventId> {
        self.schedule_inline(at, class::TIMER, node, Event::Timer { node, handle })
    }
}

/// The purpose of the random stream that a node's own code uses.
const NODE_STREAM: Purpose = Purpose::new("node");

/// Opens the stream of a node's incarnation.
///
/// # Panics
/// If two names share a stream id, a chance of one in 10^19 for a pair of names; the panic names both, and
/// renaming one of them fixes it.
pub(crate) fn open_stream(streams: &mut Streams, purpose: Purpose, name: &str, incarnation: u64) -> Stream {
    match streams.open_numbered(purpose, name, incarnation) {
        Ok(stream) => stream,
        Err(clash) => panic!("{clash}"),
    }
}

/// Returns `span` times `ppb` billionths, rounded up so that work never takes zero time.
pub(crate) fn scale(span: Span, ppb: u64) -> Span {
    if ppb == 1_000_000_000 {
        return span;
    }
    let nanoseconds = (u128::from(span.as_nanos()) * u128::from(ppb)).div_ceil(1_000_000_000);
    Span::from_nanos(u64::try_from(nanoseconds).unwrap_or(u64::MAX))
}

/// Returns the kind of a packet, as the trace names it.
pub(crate) fn kind(body: Body, bodies: &dyn Bodies, posts: &Pool<CallPacket>) -> &'static str {
    match body {
        Body::Message(slot) => bodies.kind(slot),
        Body::Call(slot) | Body::Segment(slot) => posts.get(slot).kind(),
    }
}

pub(crate) fn size(body: Body, bodies: &dyn Bodies, posts: &Pool<CallPacket>) -> u32 {
    match body {
        Body::Message(slot) => bodies.size_bytes(slot),
        Body::Call(slot) | Body::Segment(slot) => posts.get(slot).size_bytes(),
    }
}
