//! Type erasure for services. Each keeps its replicas and their messages with their concrete types, behind a trait object that the
//! simulation uses.
//!
//! Because messages stay inside one service, all of them can live in one typed pool: a packet carries a slot
//! number, sending allocates nothing, and handlers get a reference without a downcast.

use std::borrow::Cow;
use std::hint::black_box;
use std::sync::Arc;

use partita_kernel::{Time, stable_hash, stable_hash_str};

use crate::calls::shards::HostedShard;
use crate::clocks::timers::{Deadline, Timers};
use crate::core::{Bodies, Core};
use crate::event::{Packet, TimerHandle};
use crate::pool::Pool;
use crate::processes::request_work::AcceptedRequest;
use crate::telemetry::record::Tag;
use crate::telemetry::sign::SeenSign;
use crate::telemetry::watch::{Watch, Watcher};
use crate::{
    CallError, CallId, CausalContext, ComputationId, Context, DiskId, DiskResult, GuardAccount, Message, Node,
    NodeId, NotDone, Reply, Request, SeenPanic, Terms, View, World,
};

/// The terms that handlers other than `Node::request` see by default.
static NO_TERMS: Terms = Terms::NONE;

/// The parameters with which a factory builds a replica, at each start.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Birth {
    /// The replica.
    pub id: NodeId,
    /// Its number in its service or shard, from 0.
    pub replica: u32,
    /// The number of replicas in that service or shard.
    pub replicas: u32,
    /// The number of its earlier starts.
    pub incarnation: u64,
    /// The index of its settings: 0 for those of its service, higher where a fault has changed them.
    pub settings: u32,
}

/// Builds a replica at every start. Only its disk survives from earlier incarnations.
pub(crate) type Factory<N> = Arc<dyn Fn(Birth) -> N + Send + Sync>;

/// One service, its types erased.
pub(crate) trait ErasedService {
    fn start(&mut self, core: &mut Core, node: NodeId);
    fn receive(&mut self, core: &mut Core, packet: &Packet, slot: u32);
    /// Loads a replica and a message for it into the processor's cache.
    fn read_ahead(&self, node: NodeId, slot: u32);
    fn request(&mut self, core: &mut Core, node: NodeId, accepted: &AcceptedRequest);
    /// Delivers the result of a call. `seen` is the causal context of the reply.
    fn answer(
        &mut self,
        core: &mut Core,
        node: NodeId,
        call: CallId,
        result: &Result<Reply, CallError>,
        seen: Option<CausalContext>,
    );
    fn disk(&mut self, core: &mut Core, node: NodeId, operation: DiskId, result: &DiskResult);
    fn computed(&mut self, core: &mut Core, node: NodeId, id: ComputationId);
    fn sockets(&mut self, core: &mut Core, node: NodeId);
    /// Runs a timer that has fired, unless it was set again or cancelled while it waited.
    fn timer(&mut self, core: &mut Core, node: NodeId, handle: TimerHandle);
    /// Notes that a fired timer waits for its node, and returns `true`, unless the node postpones it.
    fn timer_waits(&mut self, core: &mut Core, node: NodeId, handle: TimerHandle) -> bool;
    /// Drops a replica's value and timers.
    fn crash(&mut self, core: &mut Core, node: NodeId);
    /// Executes the outbox after the handler's work has ended.
    fn flush(&mut self, core: &mut Core, node: NodeId);
    /// Reschedules a node's timers after its clock has changed, and returns how many moved.
    fn reschedule(&mut self, core: &mut Core, node: NodeId) -> u64;
    fn observe(&self, node: NodeId, view: &mut View);
    fn waiting_tasks(&self, node: NodeId) -> Option<String>;
    fn requests_in_progress(&self, node: NodeId) -> Vec<(&Request, &crate::Terms)>;
    fn keys_of_background_work(&self, node: NodeId) -> Vec<crate::IdempotencyKey>;
    fn guards(&self, node: NodeId, now: Time) -> Vec<GuardAccount>;
    /// Returns the applied requests in order, as far as a watch knows them.
    fn applied(&self) -> Cow<'_, [Request]>;
    fn discarded(&self) -> Vec<crate::DiscardedWrite>;
    fn bodies(&mut self) -> &mut dyn Bodies;
    fn reset(&mut self);
    fn boxed_clone(&self) -> Box<dyn ErasedService>;
}

/// The replicas of one service, or of one of its shards.
#[derive(Clone)]
pub(crate) struct ReplicaGroup<N: Node> {
    first: u32,
    /// `None` while a replica is down.
    nodes: Vec<Option<N>>,
    timers: Vec<Timers<N::Timer>>,
    messages: Pool<N::Message>,
    factory: Factory<N>,
    watcher: Option<Watcher<N>>,
    shard: Option<Box<HostedShard>>,
}

impl<N: Node> ReplicaGroup<N> {
    pub(crate) fn new(first: u32, count: u32, factory: Factory<N>, watch: Option<Box<dyn Watch<N>>>) -> Self {
        Self {
            first,
            nodes: (0..count).map(|_| None).collect(),
            timers: (0..count).map(|_| Timers::default()).collect(),
            messages: Pool::default(),
            factory,
            watcher: watch.map(Watcher::new),
            shard: None,
        }
    }

    pub(crate) fn into_shard(self, shard: HostedShard) -> Self {
        Self { shard: Some(Box::new(shard)), ..self }
    }

    fn local(&self, node: NodeId) -> usize {
        (node.0 - self.first) as usize
    }

    fn count(&self) -> u32 {
        u32::try_from(self.nodes.len()).expect("counted in 32 bits when built")
    }

    /// Sets a fired timer again, with the same cause, if its node [postpones](Node::postpones) it. Returns whether it has.
    #[inline(always)]
    fn postpone(&mut self, core: &mut Core, node: NodeId, handle: TimerHandle, is_busy: bool) -> bool {
        let local = self.local(node);
        let (Some(Some(state)), Some(timers)) = (self.nodes.get_mut(local), self.timers.get_mut(local)) else {
            return false;
        };
        let Some((timer, cause)) = timers.get(handle) else { return false };

        if N::TASKS.is_some() {
            core.lend_clocks(node);
        }
        let Some(next) = state.postpones(timer, is_busy, || core.monotonic(node).as_nanos()) else {
            if N::TASKS.is_some() {
                core.count_lent_readings(node);
            }
            return false;
        };

        timers.remove(timer);
        timers.set(core, node, timer, Deadline::Monotonic(next), cause);
        true
    }

    /// Runs a handler of a replica that is up, and then processes its output.
    #[inline]
    fn run(&mut self, core: &mut Core, node: NodeId, handler: impl FnOnce(&mut N, &mut Context<'_, N>)) {
        self.run_on_terms(core, node, (&NO_TERMS, None), handler);
    }

    #[inline]
    fn run_on_terms(
        &mut self,
        core: &mut Core,
        node: NodeId,
        (terms, expires): (&Terms, Option<u64>),
        handler: impl FnOnce(&mut N, &mut Context<'_, N>),
    ) {
        if core.lookouts.watches_handlers() {
            core.show(node, SeenSign::Handler(core.moment.tag));
        }

        let (local, first, count) = (self.local(node), self.first, self.count());
        let Some(state) = &mut self.nodes[local] else { return };
        let timers = &mut self.timers[local];

        core.lend_clocks(node);
        let mut cx = Context { core, messages: &mut self.messages, timers, terms, expires, me: node, first, count };
        handler(state, &mut cx);
        core.count_lent_readings(node);

        if SeenPanic::is_pending() {
            core.note_caught_panic(node);
        }
        if let Some(watcher) = &mut self.watcher {
            let breaches = state.inside_runtime(|| watcher.look(node, state, &World::of(core)));
            if !breaches.is_empty() {
                core.note_breaches(node, breaches);
            }
        }
        core.finish(node, &mut self.messages);
    }
}

impl<N: Node> ErasedService for ReplicaGroup<N> {
    fn start(&mut self, core: &mut Core, node: NodeId) {
        let local = self.local(node);
        let incarnation = core.part(node).incarnation;
        let settings = core.configure_start(node);
        let replica = node.0 - self.first;
        let birth = Birth { id: node, replica, replicas: self.count(), incarnation, settings };
        core.record(Tag::Start, (node, node, incarnation, 0), core.moment.record, String::new);

        core.lend_clocks(node);
        self.nodes[local] = Some((self.factory)(birth));
        core.count_lent_readings(node);
        self.run(core, node, Node::start);
    }

    #[inline]
    fn receive(&mut self, core: &mut Core, packet: &Packet, slot: u32) {
        let message = self.messages.get(slot);
        let about = (packet.to, packet.from, packet.number, stable_hash(message));
        core.record(Tag::Deliver, about, packet.cause, || label(message));
        if core.lookouts.are_for_messages() && core.lookouts.are_for_kind(message.kind()) {
            core.show(packet.to, SeenSign::Message(message.kind()));
        }
        let message = self.messages.take(slot);
        self.run(core, packet.to, |state, cx| state.receive(packet.from, &message, cx));
    }

    fn read_ahead(&self, node: NodeId, slot: u32) {
        black_box((self.nodes[self.local(node)].is_some(), self.messages.holds(slot)));
    }

    fn request(&mut self, core: &mut Core, node: NodeId, accepted: &AcceptedRequest) {
        let AcceptedRequest { id, asked, headers, expires } = accepted;
        core.calls.incoming = *headers;
        core.misuse.iter_mut().for_each(|misuse| misuse.note_request(id.call));
        let (request, terms) = &**asked;
        if let Some(Err(owner)) = self.shard.as_ref().map(|shard| shard.admit(request)) {
            return self.run(core, node, |_, cx| cx.reply(*id, Reply::NotDone(NotDone::Redirect(Some(owner)))));
        }
        if core.injects_error((node, self.first), accepted) {
            return self.run(core, node, |_, cx| cx.reply(*id, Reply::NotDone(NotDone::Failed)));
        }
        core.begin_lookup(id.call);
        self.run_on_terms(core, node, (terms, *expires), |state, cx| state.request(*id, request, cx));
        core.end_lookup();
    }

    fn answer(
        &mut self,
        core: &mut Core,
        node: NodeId,
        call: CallId,
        result: &Result<Reply, CallError>,
        seen: Option<CausalContext>,
    ) {
        let terms = seen.map(|seen| Terms { seen: Some(seen), ..Terms::NONE });
        let terms = (terms.as_ref().unwrap_or(&NO_TERMS), None);
        self.run_on_terms(core, node, terms, |state, cx| {
            state.answer(call, result.as_ref().map_err(|&error| error), cx);
        });
    }

    fn disk(&mut self, core: &mut Core, node: NodeId, operation: DiskId, result: &DiskResult) {
        self.run(core, node, |state, cx| state.disk(operation, result, cx));
    }

    fn computed(&mut self, core: &mut Core, node: NodeId, id: ComputationId) {
        self.run(core, node, |state, cx| state.computed(id, cx));
    }

    fn sockets(&mut self, core: &mut Core, node: NodeId) {
        if N::HAS_SOCKETS {
            self.run(core, node, Node::handle_ready_sockets);
        }
    }

    fn timer(&mut self, core: &mut Core, node: NodeId, handle: TimerHandle) {
        if self.postpone(core, node, handle, false) {
            return;
        }
        let local = self.local(node);
        let Some((timer, cause)) = self.timers[local].fire(handle) else { return };
        core.record(Tag::Timer, (node, node, 0, stable_hash(&timer)), cause, || format!("{timer:?}"));
        self.run(core, node, |state, cx| state.timer(timer, cx));
    }

    fn timer_waits(&mut self, core: &mut Core, node: NodeId, handle: TimerHandle) -> bool {
        // A pause has to delay the timer, or it would count as without effect.
        if core.part(node).run.pauses.is_empty() && self.postpone(core, node, handle, true) {
            return false;
        }
        let local = self.local(node);
        self.timers[local].waits(handle);
        true
    }

    fn crash(&mut self, core: &mut Core, node: NodeId) {
        let local = self.local(node);
        for event in self.timers[local].pending() {
            core.agenda.cancel(event);
        }
        self.timers[local].clear();
        let accounts = self.guards(node, core.monotonic(node));
        core.accounts.extend(accounts.into_iter().map(|account| (node, account)));

        core.lend_clocks(node);
        self.nodes[local] = None;
        // A runtime catches the panics of the destructors of its tasks.
        if SeenPanic::is_pending() {
            core.note_caught_panic(node);
        }
    }

    fn flush(&mut self, core: &mut Core, node: NodeId) {
        core.flush(node, &mut self.messages);
    }

    fn reschedule(&mut self, core: &mut Core, node: NodeId) -> u64 {
        let local = self.local(node);
        let timers = &mut self.timers[local];
        let now = core.now();
        let moved = timers.moved(&core.part(node).clock, now);
        for &(handle, event, at) in &moved {
            core.agenda.cancel(event);
            let event = core.schedule_timer(node, at, handle);
            timers.attach(handle, at, event);
        }
        moved.len() as u64
    }

    fn observe(&self, node: NodeId, view: &mut View) {
        if let Some(state) = &self.nodes[self.local(node)] {
            state.observe(view);
        }
    }

    fn waiting_tasks(&self, node: NodeId) -> Option<String> {
        self.nodes[self.local(node)].as_ref()?.waiting_tasks()
    }

    fn requests_in_progress(&self, node: NodeId) -> Vec<(&Request, &crate::Terms)> {
        self.nodes[self.local(node)].as_ref().map_or_else(Vec::new, Node::requests_in_progress)
    }

    fn keys_of_background_work(&self, node: NodeId) -> Vec<crate::IdempotencyKey> {
        self.nodes[self.local(node)].as_ref().map_or_else(Vec::new, Node::keys_of_background_work)
    }

    fn guards(&self, node: NodeId, now: Time) -> Vec<GuardAccount> {
        self.nodes[self.local(node)].as_ref().map_or_else(Vec::new, |state| state.guards(now))
    }

    fn applied(&self) -> Cow<'_, [Request]> {
        self.watcher.as_ref().map_or(Cow::Borrowed(&[]), Watcher::applied)
    }

    fn discarded(&self) -> Vec<crate::DiscardedWrite> {
        self.watcher.as_ref().map(Watcher::discarded).unwrap_or_default()
    }

    fn bodies(&mut self) -> &mut dyn Bodies {
        &mut self.messages
    }

    fn reset(&mut self) {
        self.nodes.fill_with(|| None);
        self.timers.iter_mut().for_each(Timers::clear);
        self.messages.clear();
        if let Some(watcher) = &mut self.watcher {
            watcher.reset();
        }
    }

    fn boxed_clone(&self) -> Box<dyn ErasedService> {
        Box::new(self.clone())
    }
}

impl Clone for Box<dyn ErasedService> {
    fn clone(&self) -> Self {
        (**self).boxed_clone()
    }
}

impl<M: Message> Bodies for Pool<M> {
    fn kind(&self, slot: u32) -> &'static str {
        self.get(slot).kind()
    }

    fn discard(&mut self, slot: u32) {
        self.take(slot);
    }

    fn duplicate(&mut self, slot: u32) -> u32 {
        let copy = self.get(slot).clone();
        self.put(copy)
    }

    fn corrupt(&mut self, slot: u32, draw: u64) -> bool {
        self.get_mut(slot).corrupt(draw)
    }

    fn size_bytes(&self, slot: u32) -> u32 {
        self.get(slot).size_bytes()
    }

    fn hash(&self, slot: u32) -> u64 {
        stable_hash(self.get(slot))
    }

    fn label(&self, slot: u32) -> String {
        label(self.get(slot))
    }
}

/// What a trace shows of a message: its kind, a tab, its content.
#[cold]
fn label(message: &impl Message) -> String {
    format!("{}\t{message:?}", message.kind())
}

/// The pool of clients, who have no messages.
pub(crate) struct NoBodies;

impl Bodies for NoBodies {
    fn kind(&self, _: u32) -> &'static str {
        ""
    }
    fn discard(&mut self, _: u32) {}
    fn duplicate(&mut self, slot: u32) -> u32 {
        slot
    }
    fn corrupt(&mut self, _: u32, _: u64) -> bool {
        false
    }
    fn size_bytes(&self, _: u32) -> u32 {
        0
    }
    fn hash(&self, _: u32) -> u64 {
        stable_hash_str("")
    }
    fn label(&self, _: u32) -> String {
        String::new()
    }
}
