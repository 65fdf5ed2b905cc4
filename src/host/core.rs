//! The state of a simulation except the nodes' own values; handlers act on it through their context.

use std::collections::BTreeMap;
use std::sync::Arc;

use partita_kernel::{
    Agenda, EventClass, EventId, Fact, FateKey, Full, Purpose, Span, Stream, Streams, Time, Trace, stable_hash,
    stable_hash_str,
};

use crate::calls::call::{OpenCall, OpenCalls};
use crate::calls::call_packet::{CallPacket, Expiry};
use crate::calls::connections::OpenConnections;
use crate::calls::key_table::KeyTable;
use crate::clocks::clock_faults::ClockInfluence;
use crate::event::{Body, Event, Outgoing, Packet, Task, TimerHandle, class};
use crate::network::{Network, next_ordinal};
use crate::point::Point;
use crate::pool::Pool;
use crate::processes::parts::{NodeParts, NodeState};
use crate::processes::probes::OpenProbes;
use crate::processes::run_queue::{Job, JobEnd};
use crate::telemetry::measures::Accumulators;
use crate::telemetry::readings::Readings;
use crate::telemetry::record::{Census, Tag};
use crate::telemetry::sign::TriggerWatches;
use crate::telemetry::spans::SpanRecorder;
use crate::telemetry::tally::{Tally, Touch};
use crate::{
    Breach, CallError, CallId, Directory, DiskOperation, DropCause, FaultId, GuardAccount, NodeId, Reply, Request,
    RoleTaken, Stamp, Terms, Violation,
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
#[non_exhaustive]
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
    pub(crate) network: Network,
    pub(crate) nodes: Vec<NodeState>,
    pub(crate) parts: Vec<NodeParts>,
    pub(crate) calls: OpenCalls,
    pub(crate) probes: OpenProbes,
    pub(crate) connections: OpenConnections,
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
    /// The notes of nodes, if they are kept.
    pub(crate) notes: Option<Vec<(Time, NodeId, String)>>,
    pub(crate) outages: crate::telemetry::world::LinkOutages,
    pub(crate) directory: Directory,
    /// The result of [`crate::Simulation::listed`] for each service that has a list.
    pub(crate) listed: BTreeMap<String, u32>,
    pub(crate) streams: Streams,
    pub(crate) shuffle_ties: bool,
    /// The points of [`crate::Context::maybe`] that are switched on.
    pub(crate) maybes: BTreeMap<String, Point>,
    pub(crate) draws: CoreDraws,
    /// For each operation, the number of its attempts and of its draws from [`crate::Context::chance`].
    pub(crate) keys: KeyTable,
    /// The statistics of the guards of processes that have crashed.
    pub(crate) accounts: Vec<(NodeId, GuardAccount)>,
    pub(crate) measures: Accumulators,
    pub(crate) readings: Readings,
    /// Whether some nodes accept requests of certain nodes only.
    pub(crate) limits_callers: bool,
    /// Whether some queue takes back the messages of a worker that has ended.
    pub(crate) has_returns: bool,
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
        if self.trace.is_keeping() {
            self.keep(tag, (a, b, c, payload), cause, label());
        }
        record
    }

    #[cold]
    fn keep(&mut self, tag: Tag, (a, b, c, payload): (NodeId, NodeId, u64, u64), cause: u64, label: String) {
        let fact = Fact { time: self.agenda.now(), tag: tag as u8, a: a.0, b: b.0, c, payload };
        self.trace.keep(fact, Some(cause), &label);
    }

    /// Ends a handler. Its output is sent now, or when its work ends.
    #[inline]
    pub(crate) fn finish(&mut self, node: NodeId, bodies: &mut dyn Bodies) {
        if self.moment.work.is_zero() && self.nodes[node.0 as usize].is_plain {
            match self.outbox[..] {
                [] => {}
                [Outgoing::Send { to, body }] => {
                    self.outbox.clear();
                    self.send(node, to, body, bodies);
                }
                _ => self.flush(node, bodies),
            }
        } else {
            self.finish_with_care(node, bodies);
        }
    }

    #[cold]
    fn finish_with_care(&mut self, node: NodeId, bodies: &mut dyn Bodies) {
        if self.falls_ill(node) {
            let effects = std::mem::take(&mut self.outbox);
            self.discard(&effects, bodies);
            return;
        }
        let leaves = |effect: &&Outgoing| matches!(effect, Outgoing::Send { to, .. } if *to != node);
        let sent = self.outbox.iter().filter(leaves).count() as u64;
        let (work, part) = (self.moment.work, self.part(node));
        let work = work + part.send_cpu.times(sent);
        if work.is_zero() && part.cpu.is_zero() {
            return self.flush(node, bodies);
        }
        let slowness = part.ails.slowness_ppb(part.slowness_ppb);
        let cost = scale(part.cpu, slowness) + scale(work, slowness);
        self.touch_slowdowns(node);
        self.begin_work(node, cost);
    }

    fn begin_work(&mut self, node: NodeId, cost: Span) {
        let effects = std::mem::take(&mut self.outbox);
        let ends_at = self.now() + cost;
        let cause = self.moment.record;
        let run = &mut self.part(node).run;
        let job = run.begin(Job { cause, effects, ends: JobEnd::At(ends_at, None) });
        let event = self.schedule(ends_at, class::WORK, node, Event::WorkDone { node, job });
        let run = &mut self.part(node).run;
        if let Some(job) = &mut run.jobs[job as usize] {
            job.ends = JobEnd::At(ends_at, event);
        }
        let is_held = run.is_held();
        self.state(node).is_held = is_held;
        self.measure_cores(node);
    }

    /// Executes everything in the outbox.
    #[inline(never)]
    pub(crate) fn flush(&mut self, node: NodeId, bodies: &mut dyn Bodies) {
        let mut next = 0;
        while let Some(effect) = self.outbox.get(next) {
            match *effect {
                Outgoing::Send { to, body } => self.send(node, to, body, bodies),
                Outgoing::Disk { operation, slot } => self.start_disk(node, operation, slot),
                Outgoing::Compute { id, work } => self.compute(node, id, work),
            }
            next += 1;
        }
        self.outbox.clear();
    }

    /// Frees the payloads of effects that will not be executed.
    pub(crate) fn discard(&mut self, effects: &[Outgoing], bodies: &mut dyn Bodies) {
        for effect in effects {
            match *effect {
                Outgoing::Send { body, .. } => self.free(body, bodies),
                Outgoing::Disk { slot, .. } => drop(self.disk_operations.take(slot)),
                Outgoing::Compute { .. } => {}
            }
        }
    }

    fn free(&mut self, body: Body, bodies: &mut dyn Bodies) {
        match body {
            Body::Message(slot) => bodies.discard(slot),
            Body::Call(slot) => drop(self.posts.take(slot)),
        }
    }

    /// Sends a packet into the network.
    #[inline(never)]
    pub(crate) fn send(&mut self, from: NodeId, to: NodeId, body: Body, bodies: &mut dyn Bodies) {
        self.census.sent += 1;
        let ordinal = next_ordinal(&mut self.nodes, from, to);
        match self.network.mere_delay(&self.nodes, (from, to), ordinal) {
            Some(delay) => {
                let packet = Packet { from, to, cause: self.moment.record, number: ordinal * 2, body };
                self.schedule_inline(self.now() + delay, class::DELIVERY, to, Event::Arrive(packet));
            }
            None => self.send_by_fate((from, to), ordinal, body, bodies),
        }
    }

    /// Drops a packet: counts it, records it, and frees its payload. Returns the trace record.
    pub(crate) fn drop_packet(&mut self, packet: Packet, cause: DropCause, bodies: &mut dyn Bodies) -> u64 {
        *self.census.dropped.entry(cause.name()).or_default() += 1;
        let fault = match cause {
            // Blame the earliest active crash, as with cuts; none if the node is only not ready yet.
            DropCause::ReceiverDown | DropCause::Refused(None) => {
                self.part(packet.to).crashes.first().map(|holder| holder.fault)
            }
            cause => cause.fault(),
        };
        if let Some(fault) = fault {
            self.touch(fault, Touch::of(packet.body), 1);
            *self.killed.entry(fault).or_default() += 1;
        }
        if let DropCause::Cut(fault) = cause {
            self.back_off(packet, fault);
        }
        self.span_drop(packet, cause, fault);
        let (payload, label) = match packet.body {
            Body::Message(slot) => (bodies.hash(slot), self.trace.is_keeping().then(|| bodies.label(slot))),
            Body::Call(slot) => {
                let call = self.posts.get(slot);
                let label = self.trace.is_keeping().then(|| call.label());
                (stable_hash(call), label)
            }
        };
        let about = (packet.to, packet.from, packet.number * 16 + cause.number(), payload);
        let name = fault.and_then(|fault| self.fault_names.get(&fault).filter(|_| label.is_some())).cloned();
        let label = || format!("{}\t{}", label.unwrap_or_default(), name.unwrap_or_default());
        let record = self.enter(Tag::Drop, about, packet.cause, label);
        self.free(packet.body, bodies);
        record
    }

    /// Records the invariants that a node breaks after the current event.
    pub(crate) fn note_breaches(&mut self, node: NodeId, breaches: Vec<Breach>) {
        let (at, record) = (self.now(), self.moment.record);
        self.violations.extend(breaches.into_iter().map(|breach| Violation { at, record, node, breach }));
    }

    /// Opens a call from a node or a client, and returns its id and its request packet.
    pub(crate) fn open_call(
        &mut self,
        caller: NodeId,
        callee: NodeId,
        request: Arc<(Request, Terms)>,
        timeout: Span,
        tag: u64,
    ) -> (CallId, Body) {
        self.touch_clocks(caller, ClockInfluence::Rate, Touch::ClockReadings, 1);
        let now = self.now();
        let clock = &self.part(caller).clock;
        let gives_up = clock.monotonic_at(now).saturating_add(timeout.as_nanos());
        let at = clock.when_monotonic(now, gives_up);
        let cause = self.moment.record;
        let call = self.calls.next_id();
        let deadline = self.schedule_give_up(caller, call, at);
        let (received, pool, trail) = (false, None, None);
        self.calls.open(call, OpenCall { caller, callee, cause, tag, gives_up, deadline, received, pool, trail });
        self.span_call(call, (caller, callee), &request);
        self.measure_call(call, (caller, callee), &request);
        self.calls.note_asked((caller, callee), &request, now);
        let packet =
            CallPacket::Request { call, request, expires: Expiry::In(timeout), headers: crate::Headers::default() };
        (call, Body::Call(self.posts.put(packet)))
    }

    /// Converts the time left of an arriving request to a deadline on the callee's clock, so that waiting there counts.
    pub(crate) fn stamp(&mut self, callee: NodeId, body: Body) {
        let now = self.now();
        if let Body::Call(slot) = body
            && let CallPacket::Request { expires, .. } = self.posts.get_mut(slot)
            && let Expiry::In(left) = *expires
        {
            let clock = &self.parts[callee.0 as usize].clock;
            *expires = Expiry::At(clock.monotonic_at(now).saturating_add(left.as_nanos()));
        }
    }

    /// Schedules the timeout of a call, and returns its time and its event.
    fn schedule_give_up(&mut self, caller: NodeId, call: CallId, at: Time) -> Option<(Time, EventId)> {
        Some((at, self.schedule(at, class::TIMER, caller, Event::CallTimeout { call })?))
    }

    /// Reschedules the timeouts of a caller's calls after its clock has changed, and returns how many moved.
    pub(crate) fn reschedule_calls(&mut self, caller: NodeId) -> u64 {
        let moved = self.calls.moved(caller, &self.parts[caller.0 as usize].clock, self.agenda.now());
        for &(call, event, at) in &moved {
            self.agenda.cancel(event);
            let deadline = self.schedule_give_up(caller, call, at);
            self.calls.get_mut(call).into_iter().for_each(|open| open.deadline = deadline);
        }
        moved.len() as u64
    }

    /// Sends the answer to a call: a reply, or an error from the host.
    pub(crate) fn answer_call(
        &mut self,
        from: NodeId,
        to: NodeId,
        call: CallId,
        result: Result<Reply, CallError>,
        bodies: &mut dyn Bodies,
    ) {
        let body = Body::Call(self.posts.put(CallPacket::Answer { call, result, seen: None }));
        self.send(from, to, body, bodies);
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
        Body::Call(slot) => posts.get(slot).kind(),
    }
}

pub(crate) fn size(body: Body, bodies: &dyn Bodies, posts: &Pool<CallPacket>) -> u32 {
    match body {
        Body::Message(slot) => bodies.size_bytes(slot),
        Body::Call(slot) => posts.get(slot).size_bytes(),
    }
}
