//! The `Node` trait, which a protocol implements.

use std::convert::Infallible;
use std::fmt::Debug;
use std::hash::Hash;
use std::sync::Arc;

use partita_kernel::Time;

use crate::{
    CallError, CallId, ComputationId, Context, DiskId, DiskResult, GuardAccount, IdempotencyKey, Key, Reply, Request,
    RequestId, Terms, Value,
};

/// A node of the simulated network: a replica of a service, or a client. Its name is in the topology.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct NodeId(pub u32);

/// One replica of a protocol: a cloneable state machine behind callbacks.
///
/// The [`Context`] is its only access to time, randomness, disk and network. Nodes must share no state (no `Rc`, no statics), and a
/// callback must depend only on the node's state, its arguments and the context. A crash drops the value. A restart builds a new
/// one, the next incarnation, and only the disk survives.
///
/// State that is not `Clone` goes into a [`NoClone`](crate::NoClone).
///
/// Callbacks run one at a time, in the order that [the `host` module](crate) describes. All of them have default implementations.
///
/// To run a node in a scenario, with clients, faults and checks, implement `partita::store::Protocol` as well.
///
/// ```
/// # mod partita { pub use partita_host as prelude; }
/// use partita::prelude::*;
///
/// /// Counts its requests.
/// #[derive(Clone)]
/// struct Counter(i64);
///
/// impl Node for Counter {
///     type Message = std::convert::Infallible;
///     type Timer = ();
///
///     fn request(&mut self, id: RequestId, _: &Request, cx: &mut Context<'_, Self>) {
///         self.0 += 1;
///         cx.reply(id, Reply::Ok(Value::Int(self.0)));
///     }
/// }
/// ```
pub trait Node: Clone + 'static {
    /// The messages between replicas of this service. They never leave the service. Use [`Infallible`] if there are none.
    type Message: Message;
    /// The key of a timer. Setting a key again replaces its pending timer.
    type Timer: Copy + Ord + Debug + Hash + 'static;

    /// Is set if the node runs tasks, whose order the [points for tasks](crate::TaskPoint) choose. Async code uses the standard
    /// library freely, so each run with such a node gets the isolation that this function finds.
    #[doc(hidden)]
    const TASKS: Option<crate::FindIsolation> = None;

    /// Whether the node has sockets, whose events [`Self::handle_ready_sockets`] handles.
    #[doc(hidden)]
    const HAS_SOCKETS: bool = Self::TASKS.is_some();

    /// Called once after every start and restart, before anything else. By default the node is ready at once.
    fn start(&mut self, cx: &mut Context<'_, Self>) {
        cx.ready();
    }

    /// Handles a message from a replica of the same service, which may be this one.
    fn receive(&mut self, from: NodeId, message: &Self::Message, cx: &mut Context<'_, Self>) {
        let _ = (from, message, cx);
    }

    /// Handles a request from a client or another service. Reply once with [`Context::reply`], now or later. The default
    /// replies that the request is unsupported.
    fn request(&mut self, id: RequestId, request: &Request, cx: &mut Context<'_, Self>) {
        let _ = request;
        cx.reply(id, Reply::NotDone(crate::NotDone::Unsupported));
    }

    /// Handles the result of a [`Context::call`]: the reply, or an error.
    fn answer(&mut self, call: CallId, result: Result<&Reply, CallError>, cx: &mut Context<'_, Self>) {
        let _ = (call, result, cx);
    }

    /// Handles the completion of an operation started with [`Context::disk`].
    fn disk(&mut self, operation: DiskId, result: &DiskResult, cx: &mut Context<'_, Self>) {
        let _ = (operation, result, cx);
    }

    /// Handles the completion of a computation started with [`Context::compute`].
    fn computed(&mut self, computation: ComputationId, cx: &mut Context<'_, Self>) {
        let _ = (computation, cx);
    }

    /// Handles a timer set with [`Context::set_timer`]. Timers do not survive a crash.
    fn timer(&mut self, timer: Self::Timer, cx: &mut Context<'_, Self>) {
        let _ = (timer, cx);
    }

    /// Called when the machine's TCP stack has made a socket ready.
    #[doc(hidden)]
    fn handle_ready_sockets(&mut self, _cx: &mut Context<'_, Self>) {}

    /// Lets a node that has to poll skip a timer, by returning the next deadline on its monotonic clock: because it has no work for
    /// it, or because it `is_busy` and the timer would otherwise wait in its queue. The skipped timer counts towards the limit on events,
    /// but has no record, takes no processor time and triggers no fault.
    #[doc(hidden)]
    #[inline(always)]
    fn postpones(&mut self, timer: Self::Timer, is_busy: bool, monotonic_now: impl FnOnce() -> u64) -> Option<u64> {
        let _ = (timer, is_busy, monotonic_now);
        None
    }

    /// Calls `inspect`, which checks invariants, in the environment of the node's own code.
    #[doc(hidden)]
    #[inline(always)]
    fn inside_runtime<T>(&self, inspect: impl FnOnce() -> T) -> T {
        inspect()
    }

    /// Lists the unfinished tasks of the node in words.
    #[doc(hidden)]
    fn waiting_tasks(&self) -> Option<String> {
        None
    }

    /// Lists the idempotency keys that the node may still use, apart from those of [`Self::requests_in_progress`].
    #[doc(hidden)]
    fn keys_of_background_work(&self) -> Vec<crate::IdempotencyKey> {
        Vec::new()
    }

    /// Lists the unanswered requests that the node may still pass on, even if their callers have given up. The checks of the final
    /// state wait for them, because a late retry can double a write. The default lists none.
    fn requests_in_progress(&self) -> Vec<(&Request, &Terms)> {
        Vec::new()
    }

    /// Reports the node's state to the checks of convergence, lost writes and liveness, and to reports. The result must depend only
    /// on the node's state. The default reports nothing, and calls [`View::hides_objects`].
    fn observe(&self, view: &mut View) {
        view.hides_objects();
    }

    /// Returns the statistics of this process's guards for reports, usually those of its `CallSite`s. `now` is its monotonic time.
    fn guards(&self, now: Time) -> Vec<GuardAccount> {
        let _ = now;
        Vec::new()
    }
}

/// A message between replicas of one service. [`DebugMessage`](crate::DebugMessage) implements it for a library's message type.
///
/// ```
/// # mod partita { pub use partita_host as prelude; }
/// use partita::prelude::*;
///
/// #[derive(Clone, Debug, Hash)]
/// enum Election {
///     AskForVote { term: u64 },
///     Vote { term: u64, is_granted: bool },
/// }
///
/// impl Message for Election {
///     fn kind(&self) -> &'static str {
///         match self {
///             Self::AskForVote { .. } => "ask_for_vote",
///             Self::Vote { .. } => "vote",
///         }
///     }
/// }
///
/// assert_eq!(Election::Vote { term: 3, is_granted: true }.kind(), "vote");
/// ```
pub trait Message: Clone + Debug + Hash + 'static {
    /// Returns the name of the message's type, such as `"vote"`. Reports show it, and triggers and message faults select by it.
    fn kind(&self) -> &'static str;

    /// Returns the size on the wire in bytes, which matters on links with limited bandwidth. The default is the size of the type in
    /// memory, which differs on 32-bit targets: override it to get the same runs there, for example in a browser.
    fn size_bytes(&self) -> u32 {
        u32::try_from(size_of::<Self>()).unwrap_or(u32::MAX)
    }

    /// Corrupts the message, like a bit flip that no checksum catches; the random number `draw` selects where. Returns whether the
    /// message was changed. If not, as by default, it is dropped as if a checksum had caught the error.
    fn corrupt(&mut self, draw: u64) -> bool {
        let _ = draw;
        false
    }
}

/// For services whose replicas exchange no messages.
impl Message for Infallible {
    fn kind(&self) -> &'static str {
        match *self {}
    }

    fn size_bytes(&self) -> u32 {
        match *self {}
    }
}

/// The state that a node reports in [`Node::observe`].
///
/// ```
/// # mod partita { pub use partita_host as prelude; }
/// use partita::prelude::*;
///
/// /// Stores one object with its version.
/// #[derive(Clone)]
/// struct Replica {
///     version: u64,
///     value: Value,
/// }
///
/// impl Node for Replica {
///     type Message = std::convert::Infallible;
///     type Timer = ();
///
///     fn observe(&self, view: &mut View) {
///         view.entry(Key(0), self.version, self.value.clone());
///     }
/// }
///
/// let mut view = View::default();
/// Replica { version: 3, value: Value::Int(7) }.observe(&mut view);
/// assert_eq!(view.entries, [(Key(0), 3, Value::Int(7))]);
/// ```
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct View {
    /// The stored objects: key, version (comparable between replicas of one service), value.
    pub entries: Vec<(Key, u64, Value)>,
    /// The last applied version, such as a log index or a timestamp, if the protocol has one.
    pub applied: Option<u64>,
    /// Descriptions of the conditions that block the node, which explain a liveness failure.
    pub waits_for: Vec<String>,
    /// Whether the node omits its objects from `entries`. If so, a missing entry does not mean a missing object.
    pub hides_objects: bool,
    /// The requests that the node has acknowledged but not yet forwarded.
    pub captured: Vec<HeldRequest>,
    /// Other named values to display, such as a term or the length of a log.
    pub facts: Vec<(&'static str, String)>,
    /// Whether only checks read this view, in which case `facts` may be omitted.
    pub is_for_checks: bool,
}

/// A request that a replica has not passed on yet.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct HeldRequest {
    /// The consumer group that still has to process the request.
    pub group: Option<Arc<str>>,
    /// The idempotency key that the request came with.
    pub key: Option<IdempotencyKey>,
    /// The request.
    pub request: Request,
}

impl View {
    /// Reports a stored object.
    pub fn entry(&mut self, key: Key, version: u64, value: Value) {
        self.entries.push((key, version, value));
    }

    /// Reports the last applied version.
    pub const fn applied(&mut self, version: u64) {
        self.applied = Some(version);
    }

    /// Declares that the node reports no objects, for example because it is a proxy for a store. Checks then do not expect any.
    pub const fn hides_objects(&mut self) {
        self.hides_objects = true;
    }

    /// Reports a request that the node has acknowledged but not yet forwarded, so that its effect counts as late, not as lost.
    pub fn captured(&mut self, request: Request) {
        self.captured_with_key(None, request, None);
    }

    /// As [`Self::captured`], for a request that came with this idempotency key. With a group, only that consumer group still has to
    /// process it.
    pub fn captured_with_key(&mut self, group: Option<&Arc<str>>, request: Request, key: Option<IdempotencyKey>) {
        // The operations of a session are numbered from 1.
        let key = key.filter(|key| key.number > 0);
        self.captured.push(HeldRequest { group: group.cloned(), key, request });
    }

    /// Adds a named value for the HTML report to display.
    pub fn fact(&mut self, name: &'static str, says: impl Into<String>) {
        self.facts.push((name, says.into()));
    }

    /// Reports a condition that blocks the node. `reason` completes the sentence "store-0 waits for …": `"a majority of votes"`.
    pub fn waits_for(&mut self, reason: impl Into<String>) {
        self.waits_for.push(reason.into());
    }
}
