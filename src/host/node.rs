//! The `Node` trait, which a protocol implements.

use std::convert::Infallible;
use std::fmt::Debug;
use std::hash::Hash;

use partita_kernel::Time;

use crate::{
    CallError, CallId, ComputationId, Context, DiskId, DiskResult, GuardAccount, Key, Reply, Request, RequestId,
    Value,
};

/// A node of the simulated network: a replica of a service, or a client. Its name is in the topology.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[expect(clippy::exhaustive_structs, reason = "frozen API")]
pub struct NodeId(pub u32);

/// One replica of a protocol: a cloneable state machine behind callbacks.
///
/// The [`Context`] is its only access to time, randomness, disk and network. Nodes share nothing
/// (no `Rc`, no statics); what one handler computes must depend only on the node's state, its arguments and the
/// context. A crash drops the value; a factory builds the next incarnation, which has only its disk.
///
/// State that is not `Clone` goes into a [`NoClone`](crate::NoClone).
///
/// Callbacks run one at a time, in the order of section "Order" of [the kernel](partita_kernel). Optional
/// callbacks have defaults.
pub trait Node: Clone + 'static {
    /// The messages between replicas of this service. They never leave the service. Use [`Infallible`] if there are none.
    type Message: Message;
    /// The key of a timer. Setting a key again replaces its pending timer.
    type Timer: Copy + Ord + Debug + Hash + 'static;

    /// Called once after every start and restart, before anything else. By default the node is ready at once.
    fn start(&mut self, cx: &mut Context<'_, Self>) {
        cx.ready();
    }

    /// A message from another replica (or from itself).
    fn receive(&mut self, from: NodeId, message: &Self::Message, cx: &mut Context<'_, Self>) {
        let _ = (from, message, cx);
    }

    /// A request from a client or another service. Answer it once with [`Context::reply`], now or later. The default
    /// replies that the request is unsupported.
    fn request(&mut self, id: RequestId, request: &Request, cx: &mut Context<'_, Self>) {
        let _ = request;
        cx.reply(id, Reply::NotDone(crate::NotDone::Unsupported));
    }

    /// The answer to [`Context::call`], or why there is none.
    fn answer(&mut self, call: CallId, result: Result<&Reply, CallError>, cx: &mut Context<'_, Self>) {
        let _ = (call, result, cx);
    }

    /// The completion of [`Context::disk`].
    fn disk(&mut self, operation: DiskId, result: &DiskResult, cx: &mut Context<'_, Self>) {
        let _ = (operation, result, cx);
    }

    /// The end of [`Context::compute`].
    fn computed(&mut self, computation: ComputationId, cx: &mut Context<'_, Self>) {
        let _ = (computation, cx);
    }

    /// A timer that this incarnation set has fired.
    fn timer(&mut self, timer: Self::Timer, cx: &mut Context<'_, Self>) {
        let _ = (timer, cx);
    }

    /// Shows the node's state, for convergence, lost writes, final state and liveness. Must not depend on
    /// anything but the node's state. By default it shows nothing, and says so: [`View::hides_objects`].
    fn observe(&self, view: &mut View) {
        view.hides_objects();
    }

    /// The work of the guards of this process, for reports: usually that of its call sites. `now` is its monotonic clock.
    fn guards(&self, now: Time) -> Vec<GuardAccount> {
        let _ = now;
        Vec::new()
    }
}

/// A message between replicas of one service. [`DebugMessage`](crate::DebugMessage) implements it for a library's message type.
pub trait Message: Clone + Debug + Hash + 'static {
    /// Its type's name, as reports, triggers and message faults use it: `"vote"`.
    fn kind(&self) -> &'static str;

    /// Its size on the wire in bytes, which matters on links with a bandwidth. The default is the size of the type in memory, which
    /// differs on 32-bit targets: override it to get the same runs there, for example in a browser.
    fn size_bytes(&self) -> u32 {
        u32::try_from(size_of::<Self>()).unwrap_or(u32::MAX)
    }

    /// Damages the message like a bit flip that no checksum catches; `draw` chooses where. Returns whether it did.
    /// If not, the message is dropped as if a checksum had caught it.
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

/// The state that a node shows through [`Node::observe`].
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[expect(clippy::exhaustive_structs, reason = "frozen API")]
pub struct View {
    /// The objects that it holds: key, version (comparable between replicas of one service), value.
    pub entries: Vec<(Key, u64, Value)>,
    /// The version (log index, timestamp) up to which it has applied, if it has such a thing.
    pub applied: Option<u64>,
    /// What it waits for, in words, to explain a liveness failure.
    pub waits_for: Vec<String>,
    /// Whether it leaves its objects out of `entries`: if so, a missing entry does not mean a missing object.
    pub hides_objects: bool,
    /// The requests that it has acknowledged and not passed on yet.
    pub captured: Vec<Request>,
    /// Other state worth showing, by name: a term, the end of a log.
    pub facts: Vec<(&'static str, String)>,
    /// Whether only checks read this view, so that facts can be left out.
    pub is_for_checks: bool,
}

impl View {
    /// Shows one object.
    pub fn entry(&mut self, key: Key, version: u64, value: Value) {
        self.entries.push((key, version, value));
    }

    /// Shows how far it has applied.
    pub const fn applied(&mut self, version: u64) {
        self.applied = Some(version);
    }

    /// Declares that it shows no objects, or holds none, like a node in front of a store. Checks then do not expect any.
    pub const fn hides_objects(&mut self) {
        self.hides_objects = true;
    }

    /// Shows a request that it has acknowledged but not yet passed on, so that its effect counts as late, not as lost.
    pub fn captured(&mut self, request: Request) {
        self.captured.push(request);
    }

    /// Shows something else, for readers of the page of a run.
    pub fn fact(&mut self, name: &'static str, says: impl Into<String>) {
        self.facts.push((name, says.into()));
    }

    /// Says what it waits for, as the end of the sentence "store-0 waits for …": `"a majority of votes"`.
    pub fn waits_for(&mut self, reason: impl Into<String>) {
        self.waits_for.push(reason.into());
    }
}
