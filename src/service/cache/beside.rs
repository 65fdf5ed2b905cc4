//! A cache beside its store, as Memcache: callers ask it, then the store, and fill it themselves.
//!
//! A reader that misses gets a lease (Nishtala et al., Scaling Memcache at Facebook, NSDI 2013, section 3.2.1). Only its holder may
//! fill the cache, and not after the object was invalidated, so an old value never replaces a newer one.

use std::collections::{BTreeMap, VecDeque};

use partita_host::{
    Birth, Context, Headers, Key, Node, NodeId, NodeSet, NotDone, Reply, Request, RequestId, Value, View,
};
use partita_kernel::{Span, Time};
use partita_store::{Crashes, Declaration, Protocol, ServiceProperties, Tolerance};

use super::memory::{Lru, Remembered};
use super::{count_read, reply, sooner};

/// How long readers wait for the holder of a lease, before the next reader gets one.
const LEASE: Span = Span::from_secs(10);

/// The kind `cache` without a service behind it, with its settings.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CacheBeside {
    /// How long an object is fresh after it was put in.
    pub ttl: Span,
    /// As [`Cache::ttl_jitter`](super::Cache::ttl_jitter).
    pub ttl_jitter: u64,
    /// As [`Cache::capacity`](super::Cache::capacity).
    pub capacity: Option<u32>,
    /// Whether readers who miss an object wait while another one asks the store for it.
    pub coalesces: bool,
    /// Whether it refuses a fill whose value was read before the object was invalidated.
    pub leases: bool,
}

impl Protocol for CacheBeside {
    type Node = CacheBesideNode;

    fn node(&self, _: Birth) -> CacheBesideNode {
        CacheBesideNode::new(self.clone())
    }

    fn declaration(&self) -> Declaration {
        let properties = ServiceProperties {
            max_age: Some(self.ttl),
            eviction_age: self.capacity.map(|_| super::shortest_ttl(self.ttl, self.ttl_jitter)),
            ..ServiceProperties::of(self)
        };
        Declaration { properties }.cache().counting(["cache_hits", "cache_misses", "cache_outdated_fills"])
    }

    fn understands(&self, request: &Request) -> bool {
        matches!(request, Request::Read { .. } | Request::Fill { .. } | Request::Forget { .. })
    }

    fn tolerates(&self) -> Tolerance {
        Tolerance::asynchronous(Crashes::All)
    }

    fn reads_wall_clock(&self) -> bool {
        false
    }

    fn is_about_objects(&self, _: &Request) -> bool {
        // It holds only copies, and its callers decide which.
        false
    }

    fn can_serve(&self, _: &Request, contact: NodeId, reachable: &NodeSet, _: &[NodeId]) -> bool {
        reachable.contains(contact)
    }
}

/// A replica of [`CacheBeside`].
#[derive(Clone, Debug)]
pub struct CacheBesideNode {
    settings: CacheBeside,
    memory: Lru,
    /// The number before the first lease of this process, and that of the last one.
    first: i64,
    given: i64,
    /// For each object, the last lease that was given before it was invalidated.
    outdated: BTreeMap<Key, i64>,
    /// The objects that a reader fetches for others.
    fetched: BTreeMap<Key, Fetched>,
}

/// An object that one reader is fetching: its lease, and the waiting readers with their deadlines.
#[derive(Clone, Debug)]
struct Fetched {
    lease: i64,
    /// When the holder would have stopped waiting for the cache.
    holder_until: u64,
    waiting: VecDeque<Reader>,
}

/// A read, and the time at which its caller stops waiting.
type Reader = (RequestId, u64);

/// The timers of a cache beside its store.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum CacheBesideTimer {
    /// The holder of the lease of this object has taken too long.
    Late(u64),
}

impl CacheBesideNode {
    fn new(settings: CacheBeside) -> Self {
        let memory = Lru::new(settings.capacity.map_or(usize::MAX, |capacity| capacity as usize));
        Self { settings, memory, first: 0, given: 0, outdated: BTreeMap::new(), fetched: BTreeMap::new() }
    }

    fn read(&mut self, id: RequestId, key: Key, cx: &mut Context<'_, Self>) {
        let now = Time::from_nanos(cx.monotonic_now());
        let ttl = self.settings.ttl;
        if let Some(known) = self.memory.get(key).filter(|known| now.since(known.asked) + known.sooner < ttl) {
            count_read(key, "cache_hits", cx);
            return reply(id, Reply::Ok(known.value.clone()), known.seen.clone(), cx);
        }
        count_read(key, "cache_misses", cx);
        let reader = (id, now.as_nanos().saturating_add(cx.time_left().unwrap_or(Span::MAX).as_nanos()));
        match self.fetched.get_mut(&key) {
            Some(fetched) => fetched.waiting.push_back(reader),
            None => self.lease(reader, key, VecDeque::new(), cx),
        }
    }

    /// Lets a reader ask the store, for itself and for those who wait. Nobody waits for a reader that has already given up.
    fn lease(&mut self, (id, until): Reader, key: Key, waiting: VecDeque<Reader>, cx: &mut Context<'_, Self>) {
        self.given += 1;
        let mut headers = Headers::default();
        if self.settings.coalesces && cx.is_awaited(id) {
            self.fetched.insert(key, Fetched { lease: self.given, holder_until: until, waiting });
            cx.set_timer(CacheBesideTimer::Late(key.0), LEASE);
            // The header lets a reader return the lease if its call ends without this reply.
            headers = headers.with_fencing_token(self.given.cast_unsigned());
        }
        cx.reply_with_headers(id, Reply::No(Value::Int(self.given)), headers);
    }

    /// Ends a lease whose holder cannot fill the cache, and gives a new one to the oldest reader that still waits.
    ///
    /// If the holder has given up after its time ran out, the oldest reader is about to time out too, and so would each one after
    /// it. Then the reader with the most time left gets the lease.
    fn pass_on(&mut self, key: Key, has_given_up: bool, cx: &mut Context<'_, Self>) {
        let Some(Fetched { mut waiting, holder_until, .. }) = self.fetched.remove(&key) else { return };
        cx.cancel_timer(CacheBesideTimer::Late(key.0));
        let now = cx.monotonic_now();
        waiting.retain(|&(id, until)| until > now && cx.is_awaited(id));
        let has_timed_out = has_given_up && holder_until <= now;
        let place = if has_timed_out { (0..waiting.len()).rev().max_by_key(|&it| waiting[it].1) } else { Some(0) };
        if let Some(next) = place.and_then(|place| waiting.remove(place)) {
            self.lease(next, key, waiting, cx);
        }
    }

    fn fill(&mut self, id: RequestId, (key, value, lease): (Key, Option<&Value>, i64), cx: &mut Context<'_, Self>) {
        let is_current = !self.settings.leases || lease > self.outdated.get(&key).copied().unwrap_or(self.first);
        let is_fetched = self.fetched.get(&key).is_some_and(|fetched| fetched.lease == lease);
        let Some(value) = value.filter(|_| is_current) else {
            if value.is_some() {
                cx.count("cache_outdated_fills");
            }
            if is_fetched {
                self.pass_on(key, value.is_none(), cx);
            }
            return cx.reply(id, Reply::No(Value::Nil));
        };
        let CacheBeside { ttl, ttl_jitter, .. } = self.settings;
        let (asked, seen) = (Time::from_nanos(cx.monotonic_now()), cx.terms().seen.clone());
        let sooner = sooner((ttl, ttl_jitter), cx.terms().idempotency, cx);
        let value = value.clone();
        if is_fetched && let Some(Fetched { waiting, .. }) = self.fetched.remove(&key) {
            cx.cancel_timer(CacheBesideTimer::Late(key.0));
            waiting.into_iter().for_each(|(reader, _)| reply(reader, Reply::Ok(value.clone()), seen.clone(), cx));
        }
        if self.memory.put(key, Remembered { value, seen, asked, sooner, took: Span::ZERO }) {
            cx.internals().note_growth_of_cache(ttl);
        }
        cx.reply(id, Reply::Ok(Value::Nil));
    }
}

impl Node for CacheBesideNode {
    type Message = std::convert::Infallible;
    type Timer = CacheBesideTimer;

    fn start(&mut self, cx: &mut Context<'_, Self>) {
        // The leases of an earlier process have lower numbers. They are void, because a restart forgets which were outdated.
        self.first = i64::try_from(cx.monotonic_now() / 1_000).unwrap_or(i64::MAX / 2);
        self.given = self.first;
        cx.ready();
    }

    fn request(&mut self, id: RequestId, request: &Request, cx: &mut Context<'_, Self>) {
        match request {
            Request::Read { key } => self.read(id, *key, cx),
            Request::Fill { key, value, lease } => self.fill(id, (*key, value.as_ref(), *lease), cx),
            Request::Forget { key } => {
                self.memory.forget(*key);
                if self.settings.leases {
                    self.outdated.insert(*key, self.given);
                    self.pass_on(*key, false, cx);
                }
                cx.reply(id, Reply::Ok(Value::Nil));
            }
            _ => cx.reply(id, Reply::NotDone(NotDone::Unsupported)),
        }
    }

    fn timer(&mut self, CacheBesideTimer::Late(key): CacheBesideTimer, cx: &mut Context<'_, Self>) {
        self.pass_on(Key(key), false, cx);
    }

    fn observe(&self, view: &mut View) {
        view.hides_objects();
        self.memory.show_copies(self.settings.ttl, view);
    }
}
