//! The advanced methods of [`Context`] that belong to no mechanism with a file of its own.

use std::sync::Arc;

use partita_kernel::{Draw, Span};

use crate::calls::call_packet::CallPacket;
use crate::clocks::clock_faults::ClockInfluence;
use crate::clocks::timers::Deadline;
use crate::event::{Body, Outgoing};
use crate::telemetry::record::Tag;
use crate::telemetry::sign::SeenSign;
use crate::telemetry::tally::Touch;
use crate::{
    CallError, CallId, CausalContext, ComputationId, Context, Node, NodeId, NotDone, Reply, ReplyTo, Request,
    RequestId, Terms, Trail, WallTime,
};

/// # Advanced methods
///
/// These and all further methods are [listed by purpose](#advanced) above.
impl<'a, N: Node> Context<'a, N> {
    /// Returns the name of a node, such as `api-0`.
    #[must_use]
    pub fn name_of(&self, node: NodeId) -> &str {
        self.core.parts.get(node.0 as usize).map_or("?", |part| &part.name)
    }

    /// Returns the replicas of another service, if one has this name.
    pub fn service(&self, name: &str) -> Option<impl ExactSizeIterator<Item = NodeId> + Clone + use<N>> {
        let &(first, count) = self.core.services.get(name)?;
        Some((0..count as usize).map(move |index| NodeId(first + u32::try_from(index).unwrap_or(u32::MAX))))
    }

    /// Sends a request to a node of another service. [`Node::answer`] receives the reply, or an error after `timeout` on
    /// this node's monotonic clock.
    pub fn call(&mut self, to: NodeId, request: Request, timeout: Span) -> CallId {
        self.call_on_terms(to, request, Terms::NONE, timeout)
    }

    /// As [`Self::call`], with [`Terms`]. A node that forwards a request must forward its terms too ([`Terms::for_call`]),
    /// and return the causal context of the answer with [`Self::reply_seen`]. Otherwise a store that compares causal contexts
    /// treats all clients as one that has seen nothing.
    pub fn call_on_terms(&mut self, to: NodeId, request: Request, terms: Terms, timeout: Span) -> CallId {
        let (call, body) = self.core.open_call(self.me, to, Arc::new((request, terms)), timeout, 0);
        self.core.outbox.push(Outgoing::Send { to, body });
        call
    }

    /// As [`Self::call_on_terms`], with a version of the request format that the callee may not understand. The callee reads it
    /// with [`Self::version`]. All other calls use version 0.
    pub fn call_in_version(
        &mut self,
        to: NodeId,
        (request, version): (Request, u32),
        terms: Terms,
        timeout: Span,
    ) -> CallId {
        let call = self.call_on_terms(to, request, terms, timeout);
        if version > 0 {
            self.core.calls.speak(call, version);
            self.note(&format!("asks in version {version}"));
        }
        call
    }

    /// Returns the format version of a request.
    #[must_use]
    pub fn version(&self, id: RequestId) -> u32 {
        self.core.calls.version(id.call)
    }

    /// The time until the deadline of the current request's caller; zero if it has passed. `None` outside
    /// [`Node::request`]. The remaining time travels with the request, so neither end needs the other's clock; the
    /// time in transit is not subtracted.
    pub fn time_left(&mut self) -> Option<Span> {
        let expires = self.expires?;
        Some(Span::from_nanos(expires.saturating_sub(self.monotonic(ClockInfluence::Rate))))
    }

    /// In [`Node::request`], the terms of the request. In [`Node::answer`], only the causal context of the reply
    /// ([`Terms::seen`]). Empty in other handlers.
    #[must_use]
    pub const fn terms(&self) -> &'a Terms {
        self.terms
    }

    /// Replies to a request, and gives the client a causal context for the object. The client sends it with its next request on that
    /// object ([`Terms::seen`]).
    pub fn reply_seen(&mut self, id: RequestId, reply: Reply, seen: CausalContext) {
        self.answer(id, reply, Some(seen));
    }

    /// Forwards the current request to a node of another service, with the same terms and headers, and within its caller's
    /// deadline. When [`Node::answer`] receives the result, [`Self::pass_back`] gives it to the caller.
    pub fn forward(&mut self, to: NodeId, request: &Request, timeout: Span) -> CallId {
        let timeout = self.time_left().map_or(timeout, |left| left.min(timeout));
        let terms = self.terms().for_call(0);
        let call = self.call_on_terms(to, request.for_call(0), terms, timeout);
        self.attach_headers(call, self.headers());
        call
    }

    /// Replies to a request with the result of [`Self::forward`], including its causal context; call it in [`Node::answer`]. A
    /// refusal or redirect becomes [`NotDone::Failed`], since this caller cannot act on it; [`NotDone::Unsupported`] is kept.
    pub fn pass_back(&mut self, id: RequestId, result: Result<&Reply, CallError>) {
        let reply = match result {
            Ok(Reply::NotDone(NotDone::Unsupported)) => Reply::NotDone(NotDone::Unsupported),
            Ok(Reply::NotDone(_)) | Err(CallError::Refused) => Reply::NotDone(NotDone::Failed),
            Ok(reply) => reply.clone(),
            Err(error) => Reply::Unknown(error.to_string()),
        };
        self.answer(id, reply, self.terms().seen.clone());
    }

    /// Returns the trail of a request. A request straight from a client has no hops, and names that client as the one to notify.
    #[must_use]
    pub fn trail(&self, id: RequestId) -> Trail {
        let reply_to = || self.terms.idempotency.map(|key| ReplyTo { client: id.from, key });
        self.core.calls.trail(id.call).unwrap_or_else(|| Trail { reply_to: reply_to(), hops: 0 })
    }

    /// Sets the trail of a call, as a service does when it forwards a request.
    pub fn leave_trail(&mut self, call: CallId, trail: Trail) {
        self.core.calls.leave_trail(call, trail);
    }

    /// Tells a client that a request is done, after an earlier answer that it is in progress. A lost notice is not resent.
    pub fn notify(&mut self, ReplyTo { client, key }: ReplyTo) {
        let body = Body::Call(self.core.posts.put(CallPacket::Notice { key }));
        self.core.outbox.push(Outgoing::Send { to: client, body });
    }

    /// Whether the caller of a request may still be waiting. A process that exits closes its connections, unless its machine
    /// crashes silently.
    pub fn is_awaited(&mut self, id: RequestId) -> bool {
        self.core.calls.is_open(id.call) || self.core.state(id.from).is_silent
    }

    /// Sets a timer to fire when this node's wall clock shows `at` (nanoseconds as in [`WallTime`]); it follows
    /// steps of that clock.
    pub fn set_wall_timer(&mut self, timer: N::Timer, at: u64) {
        self.core.touch_clocks(self.me, ClockInfluence::Wall, Touch::ClockReadings, 1);
        self.set(timer, Deadline::Wall(at));
    }

    /// Returns this node's wall-clock time, with the error bound that the clock reports.
    pub fn wall_now(&mut self) -> WallTime {
        self.core.touch_clocks(self.me, ClockInfluence::Wall, Touch::ClockReadings, 1);
        self.core.touch_bound(self.me);
        self.core.wall_at(self.me)
    }

    /// Draws a seed from [`Self::random`] for a library's own generator, whichever version of `rand` it uses:
    /// `StdRng::from_seed(cx.random_seed())`.
    pub fn random_seed<const BYTES: usize>(&mut self) -> [u8; BYTES] {
        let mut seed = [0; BYTES];
        for chunk in seed.chunks_mut(8) {
            chunk.copy_from_slice(&self.random().next_u64().to_le_bytes()[..chunk.len()]);
        }
        seed
    }

    /// Occupies a core of this machine for `work`, while the node goes on handling events; [`Node::computed`] is called at the
    /// end. If all cores are busy, it waits behind earlier computations. Slow machines take longer, and a crash
    /// ends it.
    pub fn compute(&mut self, work: Span) -> ComputationId {
        let id = self.core.part(self.me).computations.number();
        self.core.span_computation(self.me, id);
        self.core.outbox.push(Outgoing::Compute { id, work });
        id
    }

    /// As [`Self::compute`], with a deadline on this node's monotonic clock. If the work waits for a core until then, it is
    /// skipped: it takes no time, and [`Node::computed`] is called at once.
    pub fn compute_until(&mut self, work: Span, until: u64) -> ComputationId {
        let id = self.compute(work);
        self.core.part(self.me).computations.limit(id, until);
        id
    }

    /// Returns whether a finished computation was skipped because it missed its deadline ([`compute_until`](Self::compute_until)).
    pub fn was_skipped(&mut self, computation: ComputationId) -> bool {
        self.core.part(self.me).computations.was_skipped(computation)
    }

    /// Cancels a computation that waits for a core. Returns `false` if it has already begun; it then continues.
    pub fn take_back(&mut self, computation: ComputationId) -> bool {
        self.core.take_back(self.me, computation)
    }

    /// Charges processor time to this handler. The node is busy for that time, and the handler's output is sent at its end.
    pub fn work(&mut self, duration: Span) {
        self.core.moment.work = self.core.moment.work + duration;
    }

    /// Declares the memory use of this process in bytes, for memory limits. The value starts at zero and stays until
    /// the next call.
    pub fn holds(&mut self, bytes: u64) {
        self.core.hold(self.me, bytes);
    }

    /// Exits this process when the handler returns, and discards the handler's output. A supervisor restarts the process after
    /// the delay in its host's settings; the disk keeps everything.
    pub fn exit(&mut self, why: &str) {
        self.core.exit(self.me, why);
    }

    /// Records that a rare path was reached, so that coverage shows which runs tested it.
    pub fn reached(&mut self, name: &'static str) {
        *self.core.reached.entry(name).or_default() += 1;
        self.core.annotate(Tag::Reached, self.me, 0, name);
        self.core.show(self.me, SeenSign::Reached(name));
    }

    /// Whether to take the rare path of this name now (like `FoundationDB`'s BUGGIFY). It is always `false` unless the run
    /// enables that name.
    #[inline]
    pub fn maybe(&mut self, name: &str) -> bool {
        self.core.maybe(self.me, name)
    }
}
