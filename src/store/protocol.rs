//! The declarations of a kind of service: its promises, the faults that it tolerates, and the conditions under which it
//! can serve.

use partita_host::{Birth, Key, Node, NodeId, NodeSet, Request, Watch};
use partita_kernel::Span;

use crate::declaration::Declaration;
use crate::onward::{CallSelection, OnwardCalls, RoutedRequest};

/// A kind of service with its settings: builds replicas, and declares what may be expected of them.
///
/// Declarations are checked, not trusted: a promise is what a checker tests. `can_serve` explains an unanswered
/// operation, and excuses it from `liveness`. Both are pure functions of their arguments. A kind that declares nothing
/// promises nothing.
pub trait Protocol: Send + Sync + 'static {
    /// Its replicas.
    type Node: Node;

    /// Builds a replica, at every start.
    fn node(&self, birth: Birth) -> Self::Node;

    /// What the service is with these settings: a store, a router, a cache or a queue, and what it counts. By default a store, with
    /// what the other methods declare. Start from [`Declaration::of`].
    fn declaration(&self) -> Declaration {
        Declaration::of(self)
    }

    /// What it promises with these settings; by default nothing.
    fn promises(&self) -> Vec<Promise> {
        Vec::new()
    }

    /// The faults under which its promises hold; by default none.
    fn tolerates(&self) -> Tolerance {
        Tolerance::NOTHING
    }

    /// Whether its replicas read the wall clock ([`Context::wall_now`](partita_host::Context::wall_now)): if not, faults of wall
    /// clocks have nothing to act on, and `chaos` leaves them out. By default they may.
    fn reads_wall_clock(&self) -> bool {
        true
    }

    /// The approximate memory use that a replica declares ([`Context::holds`](partita_host::Context::holds)), in bytes, when
    /// clients use this many objects: `chaos` bases memory limits on it. By default `None`, and `chaos` sets no limit.
    /// A much lower limit would only be a crash loop, which is a family of its own: `chaos` goes down to half.
    fn memory_bytes(&self, objects: u64) -> Option<u64> {
        let _ = objects;
        None
    }

    /// Why a service of this kind cannot have this many replicas with these settings, if it cannot.
    fn refuses(&self, replicas: u32) -> Option<String> {
        let _ = replicas;
        None
    }

    /// The invariants of its replicas, checked after every event if a scenario asks for that; by default none.
    fn invariants(&self) -> Option<Box<dyn Watch<Self::Node>>> {
        None
    }

    /// A watch that records the order in which its replicas apply requests ([`Watch::applied`]), to cross-check a
    /// checker's refutation; by default none. It has no other use, and must be cheap: it is the
    /// only watch of a service without checked invariants.
    fn order(&self) -> Option<Box<dyn Watch<Self::Node>>> {
        None
    }

    /// The rare paths that its replicas may reach ([`Context::reached`](partita_host::Context::reached)), with whatever settings, so that a
    /// sweep can say which were never reached; by default none is known.
    fn rare_paths(&self) -> &'static [&'static str] {
        &[]
    }

    /// The roles that its replicas may take on ([`Context::role`](partita_host::Context::role)), so that a sweep can list those
    /// that no replica had, and those that no fault hit; by default none.
    fn roles(&self) -> &'static [&'static str] {
        &[]
    }

    /// The points in the code of its replicas where a rare thing may happen ([`Context::maybe`](partita_host::Context::maybe)), with
    /// whatever settings: scenario files may name these and no others, and `chaos` and a `swarm` switch them on. By default none
    /// is known, and then scenario files may name what they like.
    /// There is no `self`, because the list of kinds and the schema ask before there is a service.
    #[must_use]
    fn rare_points() -> &'static [RarePoint]
    where
        Self: Sized,
    {
        &[]
    }

    /// Whether a replica that has started is not ready at once ([`Context::ready`](partita_host::Context::ready)), so that a sweep can say
    /// whether a fault ever hit one that still recovers; by default it is ready.
    fn recovers(&self) -> bool {
        false
    }

    /// Whether `replica`, one of all `replicas`, is to hold the object; by default each of them is.
    fn holds(&self, key: Key, replica: NodeId, replicas: &[NodeId]) -> bool {
        let _ = (key, replica, replicas);
        true
    }

    /// For each of `keys`, the replicas that [hold](Self::holds) it. Override it if many keys share work, such as building a ring.
    fn holders(&self, keys: &[Key], replicas: &[NodeId]) -> Vec<NodeSet> {
        let holders = |&key: &Key| replicas.iter().copied().filter(|&node| self.holds(key, node, replicas)).collect();
        keys.iter().map(holders).collect()
    }

    /// Whether a request may read or change objects, so that checks of objects have to understand it; by default each is. One
    /// that changes who the members are, say, is not.
    fn is_about_objects(&self, request: &Request) -> bool {
        let _ = request;
        true
    }

    /// Whether its replicas support this operation, whatever an object holds; by default they support all. A scenario warns
    /// about clients that request unsupported ones.
    fn understands(&self, request: &Request) -> bool {
        let _ = request;
        true
    }

    /// The services that its replicas call with these settings; by default none. Names are checked, and so the graph of a scenario
    /// is known.
    fn calls(&self) -> Vec<Dependency> {
        Vec::new()
    }

    /// The services that must answer before this request can be answered; by default all that it calls.
    fn needs(&self, request: &Request) -> Vec<Dependency> {
        let _ = request;
        self.calls()
    }

    /// The same if its replicas have just started, and remember nothing: then a cache needs its source. By default as [usual](Self::needs).
    fn needs_at_first(&self, request: &Request) -> Vec<Dependency> {
        self.needs(request)
    }

    /// The service that stores the objects of its clients, if it forwards requests unchanged. Checks read the final
    /// state there. By default it holds them itself.
    fn passes_on_to(&self) -> Option<String> {
        None
    }

    /// The services whose answers may be its own, which depends on the request: by default only [that](Self::passes_on_to) to which all
    /// requests pass.
    fn answers_from(&self) -> Vec<String> {
        self.passes_on_to().into_iter().collect()
    }

    /// Returns some of its calls for a request. By default they pass the request on unchanged.
    #[doc(hidden)]
    fn onward(&self, asked: &RoutedRequest, selection: CallSelection) -> OnwardCalls {
        let names = |calls: Vec<Dependency>| calls.into_iter().map(|call| call.service).collect::<Vec<_>>();
        let services = match selection {
            CallSelection::Possible => [names(self.needs_at_first(&asked.request)), self.answers_from()].concat(),
            CallSelection::Needed => names(self.needs(&asked.request)),
            CallSelection::NeededAtFirst => names(self.needs_at_first(&asked.request)),
            CallSelection::Answering => self.answers_from(),
        };
        OnwardCalls::unchanged(asked, services)
    }

    /// The queue whose messages its replicas work on, if they do.
    fn takes_from(&self) -> Option<String> {
        None
    }

    /// Whether replicas may come and go with the load, since they hold nothing; by default not.
    fn scales(&self) -> bool {
        false
    }

    /// Whether it applies an operation once however often it arrives with the same
    /// [`IdempotencyKey`](partita_host::IdempotencyKey); by default each arrival may have an effect.
    fn applies_once(&self) -> bool {
        false
    }

    /// Whether the idempotency key of a read can matter to it. Built-in stores apply only changes once.
    #[doc(hidden)]
    fn recognises_reads(&self) -> bool {
        self.applies_once()
    }

    /// Whether a request has to reach the leader, if replicas redirect to one; by default each does. Callers with guards spread the
    /// others over all replicas.
    fn needs_leader(&self, request: &Request) -> bool {
        let _ = request;
        true
    }

    /// Whether a client that talks to `contact` could be served, if `contact` can talk to `reachable` of all `replicas`:
    /// itself, unless it is down, and others. By default a replica that is up serves alone.
    fn can_serve(&self, request: &Request, contact: NodeId, reachable: &NodeSet, replicas: &[NodeId]) -> bool {
        let _ = (request, replicas);
        reachable.contains(contact)
    }
}

/// A service that another one calls.
#[derive(Clone, PartialEq, Eq, Debug)]
#[expect(clippy::exhaustive_structs, reason = "frozen API")]
pub struct Dependency {
    /// Its name.
    pub service: String,
    /// How many requests it may get for one request to its caller, because of retries.
    pub attempts: u64,
    /// How long its caller waits at most; `None`: as long as its own caller does.
    pub patience: Option<Span>,
    /// The longest time of one attempt.
    pub attempt: Option<Span>,
}

/// A point in the code of a kind's replicas where a rare thing may happen: [`Context::maybe`](partita_host::Context::maybe).
///
/// The behaviour must be legal: a kind keeps its promises with any of its points switched on. Otherwise runs that switch
/// them on prove nothing.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[expect(clippy::exhaustive_structs, reason = "frozen API")]
pub struct RarePoint {
    /// Its name in scenario files: `raft.short_append`. It begins with `a-z` and goes on with `a-z`, `0-9`, `_`, `-` and `.`.
    pub name: &'static str,
    /// One sentence that describes the rare behaviour.
    pub doc: &'static str,
}

/// Something that a checker can test.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[non_exhaustive]
pub enum Promise {
    /// Every object is linearizable.
    Linearizable,
    /// No acknowledged write is lost.
    Durable,
    /// No read returns what had been overwritten before it began.
    Fresh,
    /// Replicas hold the same once faults and load have ended.
    Convergent,
    /// Transactions take effect one after the other, in real time.
    StrictSerializable,
    /// Each transaction reads one state of the store, and none overwrites what it has not seen.
    SnapshotIsolation,
    /// Transactions read what is committed.
    ReadCommitted,
    /// Writes of transactions do not mix.
    ReadUncommitted,
}

/// How many replicas may crash.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[expect(clippy::exhaustive_enums, reason = "frozen API")]
pub enum Crashes {
    /// None: a crash may break a promise.
    None,
    /// Fewer than half at a time.
    Minority,
    /// Any number at a time.
    All,
}

/// Under which faults the promises hold. Availability is another matter.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[expect(clippy::exhaustive_structs, reason = "frozen API")]
pub struct Tolerance {
    /// Crashes with restart.
    pub crashes: Crashes,
    /// Partitions of any shape.
    pub partitions: bool,
    /// Messages lost, repeated and reordered.
    pub messages: bool,
    /// Pauses of any length.
    pub pauses: bool,
    /// Wall clocks that are wrong beyond the error bound that they claim.
    pub clocks: bool,
    /// Clocks that run fast or slow by up to this many parts per billion.
    pub drift_ppb: u64,
    /// Disks that do not keep what was synced: bit rot and misdirected writes.
    pub damage: bool,
    /// Replicas that differ in these settings, each a span of time: their names in scenario files, as
    /// `"election_timeout/min"`.
    pub timings: &'static [&'static str],
}

impl Tolerance {
    /// Clocks that run as fast or slow as they like.
    pub const ANY_DRIFT: u64 = u64::MAX;

    /// No fault of any kind.
    pub const NOTHING: Self = Self {
        crashes: Crashes::None,
        partitions: false,
        messages: false,
        pauses: false,
        clocks: false,
        drift_ppb: 0,
        damage: false,
        timings: &[],
    };

    /// The tolerance of an asynchronous protocol, which trusts neither clocks nor the network, with the given crashes. Disks
    /// keep what was synced, and settings agree.
    #[must_use]
    pub const fn asynchronous(crashes: Crashes) -> Self {
        Self {
            crashes,
            partitions: true,
            messages: true,
            pauses: true,
            clocks: true,
            drift_ppb: Self::ANY_DRIFT,
            damage: false,
            timings: &[],
        }
    }
}
