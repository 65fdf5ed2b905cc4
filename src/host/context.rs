//! The context of a handler: a node's only access to time, randomness, disk and network.

use partita_kernel::{Span, Stream};

use crate::calls::call_packet::CallPacket;
use crate::clocks::clock_faults::ClockInfluence;
use crate::clocks::timers::{Deadline, Timers};
use crate::core::Core;
use crate::event::{Body, Outgoing};
use crate::pool::Pool;
use crate::telemetry::record::Tag;
use crate::telemetry::sign::SeenSign;
use crate::telemetry::tally::Touch;
use crate::{CausalContext, DiskId, DiskOperation, Node, NodeId, Reply, RequestId, RoleTaken, Terms};

/// The API that a node's handlers use. Messages, calls, replies and writes are sent when the handler's work ends; timers are set
/// at once.
///
/// # Essential
///
/// These methods are enough for a replicated protocol. Each has an example.
///
/// - Know the replicas: [`me`](Self::me), [`replicas`](Self::replicas), [`others`](Self::others), [`majority`](Self::majority)
/// - Talk to replicas and clients: [`send`](Self::send), [`reply`](Self::reply)
/// - Wait and measure time: [`set_timer`](Self::set_timer), [`cancel_timer`](Self::cancel_timer),
///   [`monotonic_now`](Self::monotonic_now)
/// - Draw random numbers: [`random`](Self::random)
/// - Keep state across a crash: [`disk`](Self::disk), [`ready`](Self::ready)
/// - Appear in reports and traces: [`role`](Self::role), [`note`](Self::note)
///
/// ```
#[doc = include_str!("example_setup.txt")]
/// /// Answers its requests together, once none has arrived for 50 ms.
/// #[derive(Clone)]
/// struct Slow(Vec<RequestId>);
///
/// impl Node for Slow {
///     type Message = std::convert::Infallible;
///     type Timer = ();
///
///     fn request(&mut self, id: RequestId, _: &Request, cx: &mut Context<'_, Self>) {
///         self.0.push(id);
///         cx.set_timer((), Span::from_millis(50));
///     }
///
///     fn timer(&mut self, _: (), cx: &mut Context<'_, Self>) {
///         for id in self.0.drain(..) {
///             cx.reply(id, Reply::Ok(Value::Nil));
///         }
///     }
/// }
///
/// assert_eq!(ask(1, Slow(Vec::new()), READ), Reply::Ok(Value::Nil));
/// ```
///
/// `ask(replicas, node, request)` is a helper of these examples, not a part of the API. It starts that many copies of the node,
/// sends the request to the first, and returns the reply; the example of [`Node`] shows how. `READ` is a
/// [`Request::Read`](crate::Request::Read).
///
/// # Advanced
///
/// - Call other services: [`service`](Self::service), [`name_of`](Self::name_of), [`directory`](Self::directory),
///   [`call`](Self::call), [`call_on_terms`](Self::call_on_terms),
///   [`call_in_version`](Self::call_in_version), [`use_pool`](Self::use_pool)
/// - Pass requests on: [`forward`](Self::forward), [`pass_back`](Self::pass_back), [`trail`](Self::trail),
///   [`leave_trail`](Self::leave_trail), [`notify`](Self::notify)
/// - Read the details of a request: [`terms`](Self::terms), [`version`](Self::version), [`time_left`](Self::time_left),
///   [`is_awaited`](Self::is_awaited), [`headers`](Self::headers)
/// - Add details to a call or reply: [`reply_seen`](Self::reply_seen), [`attach_headers`](Self::attach_headers),
///   [`reply_with_headers`](Self::reply_with_headers), [`take_reply_headers`](Self::take_reply_headers),
///   [`session_position`](Self::session_position), [`raise_session_position`](Self::raise_session_position)
/// - Use the wall clock: [`wall_now`](Self::wall_now), [`set_wall_timer`](Self::set_wall_timer), [`stamped`](Self::stamped)
/// - Model processor and memory: [`work`](Self::work), [`compute`](Self::compute), [`compute_until`](Self::compute_until),
///   [`was_skipped`](Self::was_skipped), [`take_back`](Self::take_back), [`holds`](Self::holds)
/// - End the process, or follow an operator: [`exit`](Self::exit), [`is_draining`](Self::is_draining), [`is_on`](Self::is_on)
/// - Test rare paths: [`reached`](Self::reached), [`maybe`](Self::maybe)
/// - Draw other random numbers: [`random_seed`](Self::random_seed), [`chance`](Self::chance),
///   [`repeatable_draws`](Self::repeatable_draws), [`service_id`](Self::service_id),
///   [`has_fixed_settings`](Self::has_fixed_settings)
/// - Report figures: [`count`](Self::count), [`count_many`](Self::count_many), [`gauge`](Self::gauge),
///   [`measure`](Self::measure), [`spend`](Self::spend), [`begin_wait`](Self::begin_wait), [`end_wait`](Self::end_wait)
/// - Report on queues and topics: [`track_message`](Self::track_message), [`recover_messages`](Self::recover_messages),
///   [`consumer_groups`](Self::consumer_groups), [`report_group`](Self::report_group)
/// - Inform traces and checks: [`span`](Self::span), [`resume`](Self::resume), [`begin_delivery`](Self::begin_delivery),
///   [`record`](Self::record), [`note_merge`](Self::note_merge), [`drawn_at`](Self::drawn_at)
pub struct Context<'a, N: Node> {
    pub(crate) core: &'a mut Core,
    pub(crate) messages: &'a mut Pool<N::Message>,
    pub(crate) timers: &'a mut Timers<N::Timer>,
    /// The terms of the current request.
    pub(crate) terms: &'a Terms,
    /// When its caller stops waiting, on this node's monotonic clock.
    pub(crate) expires: Option<u64>,
    pub(crate) me: NodeId,
    /// The first replica of this service, and how many there are.
    pub(crate) first: u32,
    pub(crate) count: u32,
}

/// # Essential methods
impl<N: Node> Context<'_, N> {
    /// Returns this node's id.
    ///
    /// ```
    #[doc = include_str!("example_setup.txt")]
    /// # in_handler(|cx| {
    /// // The replica with the lowest id is the primary.
    /// let is_primary = cx.replicas().next() == Some(cx.me());
    /// # assert!(is_primary);
    /// # });
    /// ```
    #[must_use]
    pub const fn me(&self) -> NodeId {
        self.me
    }

    /// Returns all replicas of this service, including this one, in ascending order. In a service with shards, these are the
    /// replicas of one shard.
    ///
    /// ```
    #[doc = include_str!("example_setup.txt")]
    /// # in_handler(|cx| {
    /// // In a service with three replicas:
    /// assert_eq!(cx.replicas().len(), 3);
    /// assert!(cx.replicas().any(|replica| replica == cx.me()));
    /// # });
    /// ```
    pub fn replicas(&self) -> impl DoubleEndedIterator<Item = NodeId> + ExactSizeIterator + Clone + use<N> {
        (0..self.count as usize).map({
            let first = self.first;
            move |index| NodeId(first + u32::try_from(index).unwrap_or(u32::MAX))
        })
    }

    /// Returns the other replicas of this service.
    ///
    /// ```
    #[doc = include_str!("example_setup.txt")]
    /// # in_handler(|cx| {
    /// // In a service with three replicas:
    /// assert_eq!(cx.others().count(), 2);
    /// assert!(cx.others().all(|replica| replica != cx.me()));
    /// # });
    /// ```
    pub fn others(&self) -> impl DoubleEndedIterator<Item = NodeId> + Clone + use<N> {
        let me = self.me;
        self.replicas().filter(move |&node| node != me)
    }

    /// Returns the size of the smallest majority of the replicas.
    ///
    /// ```
    #[doc = include_str!("example_setup.txt")]
    /// # in_handler(|cx| {
    /// // In a service with three replicas:
    /// assert_eq!(cx.majority(), 2);
    /// # });
    /// ```
    #[must_use]
    pub const fn majority(&self) -> usize {
        self.count as usize / 2 + 1
    }

    /// Sends a message to a replica of this service. A message to the node itself arrives right after this handler.
    ///
    /// ```
    #[doc = include_str!("example_setup.txt")]
    /// #[derive(Clone, Debug, Hash)]
    /// enum Probe {
    ///     Ping,
    ///     Pong,
    /// }
    /// # impl Message for Probe {
    /// #     fn kind(&self) -> &'static str {
    /// #         "probe"
    /// #     }
    /// # }
    ///
    /// /// Replies once another replica has answered a ping.
    /// #[derive(Clone)]
    /// struct Pinger(Option<RequestId>);
    ///
    /// impl Node for Pinger {
    ///     type Message = Probe;
    ///     type Timer = ();
    ///
    ///     fn request(&mut self, id: RequestId, _: &Request, cx: &mut Context<'_, Self>) {
    ///         self.0 = Some(id);
    ///         for replica in cx.others() {
    ///             cx.send(replica, Probe::Ping);
    ///         }
    ///     }
    ///
    ///     fn receive(&mut self, from: NodeId, message: &Probe, cx: &mut Context<'_, Self>) {
    ///         match message {
    ///             Probe::Ping => cx.send(from, Probe::Pong),
    ///             Probe::Pong => {
    ///                 if let Some(id) = self.0.take() {
    ///                     cx.reply(id, Reply::Ok(Value::Nil));
    ///                 }
    ///             }
    ///         }
    ///     }
    /// }
    ///
    /// assert_eq!(ask(3, Pinger(None), READ), Reply::Ok(Value::Nil));
    /// ```
    ///
    /// # Panics
    /// If `to` is not a replica of this service: messages stay inside one service.
    #[inline(always)]
    pub fn send(&mut self, to: NodeId, message: N::Message) {
        if to.0.wrapping_sub(self.first) >= self.count {
            no_replica(to);
        }
        let slot = self.messages.put(message);
        self.core.outbox.push(Outgoing::Send { to, body: Body::Message(slot) });
    }

    /// Replies to a request. Call it once for each request, in [`Node::request`] or in a later handler.
    ///
    /// ```
    #[doc = include_str!("example_setup.txt")]
    /// /// Answers 7 to everything.
    /// #[derive(Clone)]
    /// struct Constant;
    ///
    /// impl Node for Constant {
    ///     type Message = std::convert::Infallible;
    ///     type Timer = ();
    ///
    ///     fn request(&mut self, id: RequestId, _: &Request, cx: &mut Context<'_, Self>) {
    ///         cx.reply(id, Reply::Ok(Value::Int(7)));
    ///     }
    /// }
    ///
    /// assert_eq!(ask(1, Constant, READ), Reply::Ok(Value::Int(7)));
    /// ```
    pub fn reply(&mut self, id: RequestId, reply: Reply) {
        self.answer(id, reply, None);
    }

    /// Sets a timer to fire after `after` on this node's monotonic clock. It replaces a pending timer with that key.
    ///
    /// ```
    #[doc = include_str!("example_setup.txt")]
    /// /// Gives up on each request after a second.
    /// #[derive(Clone)]
    /// struct Stuck;
    ///
    /// impl Node for Stuck {
    ///     type Message = std::convert::Infallible;
    ///     type Timer = RequestId;
    ///
    ///     fn request(&mut self, id: RequestId, _: &Request, cx: &mut Context<'_, Self>) {
    ///         cx.set_timer(id, Span::from_secs(1));
    ///     }
    ///
    ///     fn timer(&mut self, id: RequestId, cx: &mut Context<'_, Self>) {
    ///         cx.reply(id, Reply::NotDone(NotDone::Unavailable));
    ///     }
    /// }
    ///
    /// assert_eq!(ask(1, Stuck, READ), Reply::NotDone(NotDone::Unavailable));
    /// ```
    pub fn set_timer(&mut self, timer: N::Timer, after: Span) {
        let deadline = self.monotonic(ClockInfluence::Rate).saturating_add(after.as_nanos());
        self.set(timer, Deadline::Monotonic(deadline));
    }

    /// Cancels a timer, if it is pending.
    ///
    /// ```
    #[doc = include_str!("example_setup.txt")]
    /// /// Answers with the number of the first timer that fires.
    /// #[derive(Clone)]
    /// struct Timers;
    ///
    /// impl Node for Timers {
    ///     type Message = std::convert::Infallible;
    ///     type Timer = (RequestId, i64);
    ///
    ///     fn request(&mut self, id: RequestId, _: &Request, cx: &mut Context<'_, Self>) {
    ///         cx.set_timer((id, 1), Span::from_secs(1));
    ///         cx.set_timer((id, 2), Span::from_secs(2));
    ///         cx.cancel_timer((id, 1));
    ///     }
    ///
    ///     fn timer(&mut self, (id, number): Self::Timer, cx: &mut Context<'_, Self>) {
    ///         cx.reply(id, Reply::Ok(Value::Int(number)));
    ///     }
    /// }
    ///
    /// assert_eq!(ask(1, Timers, READ), Reply::Ok(Value::Int(2)));
    /// ```
    pub fn cancel_timer(&mut self, timer: N::Timer) {
        if let Some(event) = self.timers.remove(timer) {
            self.core.agenda.cancel(event);
        }
    }

    /// Returns this node's monotonic clock in nanoseconds. It never goes back, but may run fast or slow.
    ///
    /// ```
    #[doc = include_str!("example_setup.txt")]
    /// # in_handler(|cx| {
    /// let lease_ends = cx.monotonic_now() + Span::from_millis(500).as_nanos();
    /// // In this or a later handler:
    /// let has_lease = cx.monotonic_now() < lease_ends;
    /// # assert!(has_lease);
    /// # });
    /// ```
    pub fn monotonic_now(&mut self) -> u64 {
        self.monotonic(ClockInfluence::Both)
    }

    /// Returns the random number generator of this incarnation. Its methods are those of [`Draw`](partita_kernel::Draw).
    ///
    /// ```
    #[doc = include_str!("example_setup.txt")]
    /// # in_handler(|cx| {
    /// let election_timeout = Span::from_millis(cx.random().in_range(150..=300));
    /// cx.set_timer((), election_timeout);
    /// # });
    /// ```
    pub fn random(&mut self) -> &mut Stream {
        self.core.stream(self.me)
    }

    /// Starts a disk operation; [`Node::disk`] receives its result. A disk runs its operations in order.
    ///
    /// A write is durable only after a sync. `partita::store::WriteAheadLog` adds checksums, group commit and recovery.
    ///
    /// ```
    #[doc = include_str!("example_setup.txt")]
    /// use std::collections::BTreeMap;
    ///
    /// /// Replies once it has recorded the request durably.
    /// #[derive(Clone)]
    /// struct Journal(BTreeMap<DiskId, RequestId>);
    ///
    /// impl Node for Journal {
    ///     type Message = std::convert::Infallible;
    ///     type Timer = ();
    ///
    ///     fn request(&mut self, id: RequestId, _: &Request, cx: &mut Context<'_, Self>) {
    ///         cx.disk(DiskOperation::Append { file: "journal".into(), data: b"a request".to_vec() });
    ///         let sync = cx.disk(DiskOperation::Sync { file: "journal".into() });
    ///         self.0.insert(sync, id);
    ///     }
    ///
    ///     fn disk(&mut self, operation: DiskId, result: &DiskResult, cx: &mut Context<'_, Self>) {
    ///         if result.is_err() {
    ///             cx.exit("the disk has failed");
    ///         } else if let Some(id) = self.0.remove(&operation) {
    ///             cx.reply(id, Reply::Ok(Value::Nil));
    ///         }
    ///     }
    /// }
    ///
    /// assert_eq!(ask(1, Journal(BTreeMap::new()), READ), Reply::Ok(Value::Nil));
    /// ```
    pub fn disk(&mut self, what: DiskOperation) -> DiskId {
        let operation = self.core.part(self.me).drive.number();
        let slot = self.core.disk_operations.put(what);
        self.core.outbox.push(Outgoing::Disk { operation, slot });
        operation
    }

    /// Marks this node as ready. Until then its host refuses requests, but delivers messages from replicas. A refused request
    /// has no effect, so a store that never calls this is unavailable, but not incorrect.
    ///
    /// The default of [`Node::start`] calls it. A node that overrides `start` must call it, there or after its recovery.
    ///
    /// ```
    #[doc = include_str!("example_setup.txt")]
    /// /// Starts a timer before it accepts requests.
    /// #[derive(Clone)]
    /// struct Ticker;
    ///
    /// impl Node for Ticker {
    ///     type Message = std::convert::Infallible;
    ///     type Timer = ();
    ///
    ///     fn start(&mut self, cx: &mut Context<'_, Self>) {
    ///         cx.set_timer((), Span::from_millis(100));
    ///         cx.ready();
    ///     }
    ///
    ///     fn request(&mut self, id: RequestId, _: &Request, cx: &mut Context<'_, Self>) {
    ///         cx.reply(id, Reply::Ok(Value::Nil));
    ///     }
    /// }
    ///
    /// assert_eq!(ask(1, Ticker, READ), Reply::Ok(Value::Nil));
    /// ```
    pub fn ready(&mut self) {
        if !self.core.state(self.me).is_ready {
            self.core.state(self.me).is_ready = true;
            self.core.annotate(Tag::Ready, self.me, 0, "");
            self.core.misuse.iter_mut().for_each(|misuse| misuse.note_ready(self.me));
        }
    }

    /// Declares this node's role in an epoch (term, view, ballot). The leader of a service is its live replica with the role
    /// `"leader"` and the highest epoch.
    ///
    /// ```
    #[doc = include_str!("example_setup.txt")]
    /// # in_handler(|cx| {
    /// // After winning the election of a term. A fault that selects the leader now hits this replica.
    /// let term = 4;
    /// cx.role("leader", term);
    /// # });
    /// ```
    pub fn role(&mut self, role: &'static str, epoch: u64) {
        if self.core.part(self.me).role != Some((role, epoch)) {
            self.core.end_role(self.me);
            let (at, node) = (self.core.now(), self.me);
            let place = self.core.roles.len();
            let part = self.core.part(node);
            (part.role, part.role_place) = (Some((role, epoch)), place);
            self.core.roles.push(RoleTaken { at, node, role, epoch, until: None });
            self.core.annotate(Tag::Role, self.me, epoch, role);
            self.core.show(self.me, SeenSign::Role(role));
        }
    }

    /// Adds a note to the trace, and so to the story of a failure. It must depend only on this node's state.
    ///
    /// ```
    #[doc = include_str!("example_setup.txt")]
    /// # in_handler(|cx| {
    /// let votes = 1;
    /// cx.note(&format!("has {votes} of {} votes", cx.majority()));
    /// # });
    /// ```
    pub fn note(&mut self, text: &str) {
        self.core.keep_note(self.me, text);
        self.core.annotate(Tag::Note, self.me, 0, text);
        self.core.show(self.me, SeenSign::Note(text));
    }

    pub(crate) fn answer(&mut self, id: RequestId, reply: Reply, seen: Option<CausalContext>) {
        let now = self.core.now();
        self.core.misuse.iter_mut().for_each(|misuse| misuse.note_reply(id, self.me, now));
        self.core.disconnect_after(id.call, &reply);
        self.core.span_reply(id.call, self.me, &reply);
        if id.call.is_probe() {
            return self.core.answer_probe(id.call, &reply);
        }
        self.core.measure_reply(id.call, &reply);
        if let Reply::Message(delivery) = &reply {
            self.core.note_worker(self.me, id, delivery);
        }
        self.core.calls.kept.note_answered(id.call, now, &reply);
        let body = Body::Call(self.core.posts.put(CallPacket::Answer { call: id.call, result: Ok(reply), seen }));
        self.core.calls.note_left_callee(id.call);
        self.core.outbox.push(Outgoing::Send { to: id.from, body });
    }

    pub(crate) fn set(&mut self, timer: N::Timer, deadline: Deadline) {
        self.cancel_timer(timer);
        let cause = self.core.moment.record;
        self.timers.set(self.core, self.me, timer, deadline, cause);
    }

    /// Reads the monotonic clock. `reach` selects the kinds of clock fault that can affect the caller.
    pub(crate) fn monotonic(&mut self, reach: ClockInfluence) -> u64 {
        let now = self.core.now();
        let clock = &self.core.part(self.me).clock;
        if clock.is_true() {
            return now.as_nanos();
        }
        let shown = clock.monotonic_at(now);
        self.core.touch_clocks(self.me, reach, Touch::ClockReadings, 1);
        shown
    }
}

#[cold]
fn no_replica(to: NodeId) -> ! {
    panic!("{to:?} is not a replica of the sender's service")
}
