//! A replica of a cache.

use std::collections::BTreeMap;

use partita_call::{CallSite, Directive, Done, Ticket};
use partita_host::{
    Activity, Birth, CallError, CallId, CausalContext, Context, GuardAccount, IdempotencyKey, Key, Node, NotDone,
    Reply, Request, RequestId, Terms, Trail, Value, View,
};
use partita_kernel::{Draw, Purpose, Span, Time};

use super::super::circuits::{Circuits, has_breaker};
use super::super::{call_site, measure_waits, refreshed};
use super::memory::{Lru, Remembered};
use super::{Cache, CacheWrites, count_read, reply, sooner};

/// The random draws of guards, and those that decide on early refreshes.
const GUARDS: Purpose = Purpose::new("cache guards");
const EARLY: Purpose = Purpose::new("cache refresh");

/// A replica of [`Cache`].
#[derive(Clone, Debug)]
pub struct CacheNode {
    settings: Cache,
    replica: u32,
    memory: Lru,
    /// The call site for the service behind, which is created at the first call.
    site: Option<CallSite>,
    circuits: Circuits,
    /// By the number of the call.
    calls: BTreeMap<u64, Fetch>,
    asked: BTreeMap<CallId, Ticket>,
    /// The call for an object whose answer further readers may wait for.
    fetching: BTreeMap<Key, u64>,
    /// The objects with open reads: how many, and the step of the last write since they began.
    reads: BTreeMap<Key, (u32, u64)>,
    /// The values that were acknowledged and are not passed on yet.
    behind: BTreeMap<Key, Behind>,
    /// Other changes of such objects, which wait until the value is written: their caller, request and deadline.
    held: BTreeMap<Key, Vec<(RequestId, Forwarded, u64)>>,
    /// A counter that orders calls and writes.
    steps: u64,
}

/// A request for the service behind, with everything that travels with it.
#[derive(Clone, Debug)]
struct Forwarded {
    request: Request,
    terms: Terms,
    version: u32,
    trail: Trail,
    headers: partita_host::Headers,
    /// The request that a call is recorded for. Others that wait for the call link to it.
    owner: RequestId,
}

impl Forwarded {
    /// The request that is being handled.
    fn of(id: RequestId, request: Request, cx: &Context<'_, CacheNode>) -> Self {
        let trail = cx.trail(id);
        Self {
            request,
            terms: cx.terms().clone(),
            version: cx.version(id),
            owner: id,
            headers: cx.headers(),
            trail: Trail { hops: trail.hops + 1, ..trail },
        }
    }
}

/// A call to the service behind.
#[derive(Clone, Debug)]
struct Fetch {
    forwarded: Forwarded,
    /// The requests that wait for the answer, and until when.
    waiting: Vec<(RequestId, u64)>,
    asked: Time,
    until: u64,
    step: u64,
    /// The step of the value that it passes on, if it was acknowledged before.
    behind: Option<u64>,
}

/// The newest value of an object that is to be passed on.
#[derive(Clone, Debug)]
struct Behind {
    value: Value,
    write: Forwarded,
    step: u64,
}

/// The timers of a cache.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum CacheTimer {
    /// The guards of a call want to be woken.
    Call(Ticket),
    /// The value of the object with this key is to be passed on.
    Behind(u64),
}

impl CacheNode {
    pub(super) fn new(settings: Cache, birth: Birth) -> Self {
        let capacity = settings.capacity.map_or(usize::MAX, |capacity| capacity as usize);
        Self {
            circuits: Circuits::new(has_breaker(&settings.guards)),
            settings,
            replica: birth.replica,
            memory: Lru::new(capacity),
            site: None,
            calls: BTreeMap::new(),
            asked: BTreeMap::new(),
            fetching: BTreeMap::new(),
            reads: BTreeMap::new(),
            behind: BTreeMap::new(),
            held: BTreeMap::new(),
            steps: 0,
        }
    }

    fn read(&mut self, id: RequestId, key: Key, cx: &mut Context<'_, Self>) {
        if let Some(Behind { value, .. }) = self.behind.get(&key) {
            count_read(key, "cache_hits", cx);
            return cx.reply(id, Reply::Ok(value.clone()));
        }
        let now = Time::from_nanos(cx.monotonic_now());
        let Cache { ttl, stale_while_revalidate, refreshes_early, .. } = self.settings;
        let known = self.memory.get(key).map(|known| (known.clone(), now.since(known.asked) + known.sooner));
        let Some((known, age)) = known.filter(|(_, age)| *age < ttl + stale_while_revalidate) else {
            count_read(key, "cache_misses", cx);
            return self.ask(id, &Request::Read { key }, cx);
        };
        count_read(key, "cache_hits", cx);
        let is_early = refreshes_early && {
            // An early refresh becomes likely when the remaining time to live is about as long as a fetch takes.
            let draw = cx.chance(EARLY, cx.terms().idempotency, 0).unit().max(f64::MIN_POSITIVE);
            let ahead = -libm::log(draw) * known.took.as_nanos() as f64;
            (age.as_nanos() as f64) + ahead >= ttl.as_nanos() as f64
        };
        reply(id, Reply::Ok(known.value), known.seen, cx);
        if (age >= ttl || is_early) && !self.fetching.contains_key(&key) {
            let refresh = Forwarded { terms: cx.terms().for_call(1), ..Forwarded::of(id, Request::Read { key }, cx) };
            self.fetch(Vec::new(), refresh, None, cx);
        }
    }

    /// Asks the service behind for a caller.
    fn ask(&mut self, id: RequestId, request: &Request, cx: &mut Context<'_, Self>) {
        self.fetch(vec![(id, deadline(cx))], Forwarded::of(id, request.clone(), cx), None, cx);
    }

    /// Asks the service behind, or waits for an answer that is on its way.
    fn fetch(
        &mut self,
        waiting: Vec<(RequestId, u64)>,
        forwarded: Forwarded,
        behind: Option<u64>,
        cx: &mut Context<'_, Self>,
    ) {
        let Forwarded { request, terms, .. } = &forwarded;
        let key = request.key().filter(|_| request.is_read());
        let under_way = key.filter(|_| self.settings.coalesces).and_then(|key| self.fetching.get(&key));
        if let Some(fetch) = under_way.and_then(|call| self.calls.get_mut(call)) {
            return fetch.waiting.extend(waiting);
        }
        let monotonic = cx.monotonic_now();
        let now = Time::from_nanos(monotonic);
        let until = waiting.iter().map(|&(_, until)| until).max().unwrap_or(u64::MAX);
        if self.site.is_none() {
            let Cache { of, guards, .. } = &self.settings;
            self.site = call_site((of, guards, &self.settings.balance), self.replica, cx);
        }
        let Some(site) = refreshed(&mut self.site, cx) else {
            return waiting.into_iter().for_each(|(id, _)| cx.reply(id, Reply::NotDone(NotDone::Failed)));
        };
        let mut draws = cx.chance(GUARDS, terms.idempotency, 0);
        let patience = Span::from_nanos(until.saturating_sub(monotonic));
        let call = site.begin_at(0, (request, forwarded.headers.reads()), patience, None, now, &mut draws);
        if let Some(key) = key {
            self.fetching.insert(key, call);
            self.reads.entry(key).or_default().0 += 1;
        }
        self.steps += 1;
        self.calls.insert(call, Fetch { forwarded, waiting, asked: now, until, step: self.steps, behind });
        self.follow(None, cx);
    }

    /// Carries out the directives of the guards. `seen` is the causal context of the reply that has just arrived.
    fn follow(&mut self, seen: Option<&CausalContext>, cx: &mut Context<'_, Self>) {
        if let Some(site) = &mut self.site {
            site.record(cx, |call| Some(self.calls.get(&call)?.forwarded.owner.into()));
            measure_waits(site, 0, cx);
            for (call, callee, reason) in site.take_withheld() {
                let Some(Fetch { forwarded, .. }) = self.calls.get(&call) else { continue };
                let unsent = (forwarded.request.for_call(0), &forwarded.terms.for_call(0), forwarded.headers);
                crate::note_withheld((callee, (0, call)), unsent, &reason, cx);
            }
        }
        while let Some(directive) = self.site.as_mut().and_then(CallSite::next_directive) {
            match directive {
                Directive::Send { call, ticket, to, timeout } => {
                    let (Some(fetch), Some(site)) = (self.calls.get(&call), &mut self.site) else { continue };
                    let timeout =
                        site.time_for_attempt(ticket, timeout, || cx.internals().is_handshake_unanswered(to));
                    let Forwarded { request, terms, version, trail, headers, owner } = &fetch.forwarded;
                    cx.resume(*owner);
                    let sent = terms.for_call(0);
                    if !request.is_read() {
                        cx.internals().note_passed_on(terms.idempotency, sent.idempotency);
                    }

                    let id = cx.call_in_version(to, (request.for_call(0), *version), sent, timeout);
                    cx.leave_trail(id, *trail);
                    cx.attach_headers(id, *headers);
                    cx.internals().name_read(id, Some((0, call)));
                    self.asked.insert(id, ticket);
                }
                Directive::Wake { ticket, after } => cx.set_timer(CacheTimer::Call(ticket), after),
                Directive::Forget { ticket } => cx.cancel_timer(CacheTimer::Call(ticket)),
                Directive::Refused { figure } => cx.count(figure),
                Directive::Waited { figure, time } => cx.spend(figure, time),
                Directive::Finish { call, done, is_degraded } => self.finish(call, done, is_degraded, seen, cx),
                #[cfg(not(clippy))]
                _ => unreachable!("clippy checks that each variant has an arm"),
            }
        }
        if let Some((figure, ejections)) = self.site.as_mut().and_then(CallSite::take_ejections) {
            cx.count_many(figure, ejections);
        }
        self.circuits.show(self.site.iter(), cx);
    }

    fn finish(
        &mut self,
        call: u64,
        done: Done,
        is_degraded: bool,
        seen: Option<&CausalContext>,
        cx: &mut Context<'_, Self>,
    ) {
        let Some(fetch) = self.calls.remove(&call) else { return };
        let Fetch { forwarded, mut waiting, asked, until, step, behind } = fetch;
        let Forwarded { request, terms, .. } = &forwarded;
        let now = Time::from_nanos(cx.monotonic_now());
        for &(id, _) in waiting.iter().filter(|&&(id, _)| id != forwarded.owner) {
            cx.record(id, Activity::WaitedFor(forwarded.owner.into()));
        }
        let key = request.key();
        if request.is_read()
            && let Some(key) = key
        {
            let is_current = self.end_read(key, call, step) || !self.settings.leases;
            match &done {
                Done::Ok(value) if !is_degraded && is_current => {
                    self.remember((key, value), seen, (asked, now.since(asked)), terms, cx);
                }
                Done::NotDone(_) | Done::Unknown(_) => {
                    if let Some(old) = self.stale(key, now) {
                        cx.count("cache_stale_answers");
                        return waiting.into_iter().for_each(|(id, _)| {
                            reply(id, Reply::Ok(old.value.clone()), old.seen.clone(), cx);
                        });
                    }
                    // The read had the deadline of the first reader. Later readers may have time left.
                    let later: Vec<_> = waiting.extract_if(.., |(_, until)| *until > now.as_nanos()).collect();
                    if until > now.as_nanos() {
                        waiting.extend(later);
                    } else if let Some(&(owner, _)) = later.first() {
                        self.fetch(later, Forwarded { owner, ..forwarded }, None, cx);
                    }
                }
                _ => {}
            }
        } else if let Some(key) = key {
            self.note_write(key, (&forwarded, asked), (&done, is_degraded, behind), seen, cx);
            if let (Some(step), CacheWrites::Behind(after)) = (behind, self.settings.writes) {
                let is_done = matches!(done, Done::Ok(_)) && !is_degraded;
                match self.behind.get(&key) {
                    Some(newest) if is_done && newest.step == step => {
                        self.behind.remove(&key);
                        for (id, held, until) in self.held.remove(&key).unwrap_or_default() {
                            self.fetch(vec![(id, until)], held, None, cx);
                        }
                    }
                    _ => cx.set_timer(CacheTimer::Behind(key.0), after),
                }
                return;
            }
        }
        let answer = match done {
            Done::Ok(value) if is_degraded => Reply::Degraded(value),
            Done::Ok(value) => Reply::Ok(value),
            Done::No(value) => Reply::No(value),
            Done::NotDone(_) => Reply::NotDone(NotDone::Failed),
            Done::Unknown(reason) => Reply::Unknown(reason),
        };
        waiting.into_iter().for_each(|(id, _)| reply(id, answer.clone(), seen.cloned(), cx));
    }

    /// Caches the value of an object. `asked` is when it was requested, and `took` is how long the read took.
    fn remember(
        &mut self,
        (key, value): (Key, &Value),
        seen: Option<&CausalContext>,
        (asked, took): (Time, Span),
        terms: &Terms,
        cx: &mut Context<'_, Self>,
    ) {
        let sooner = sooner((self.settings.ttl, self.settings.ttl_jitter), terms.idempotency, cx);
        if self.memory.put(key, Remembered { value: value.clone(), seen: seen.cloned(), asked, sooner, took }) {
            cx.internals().note_growth_of_cache(self.settings.ttl);
        }
    }

    /// The old value of an object, if it may stand in for an error.
    fn stale(&mut self, key: Key, now: Time) -> Option<Remembered> {
        let Cache { ttl, stale_if_error, .. } = self.settings;
        self.memory.get(key).filter(|known| now.since(known.asked) < ttl + stale_if_error).cloned()
    }

    /// Ends a read, and returns whether the object has not been written since the read began.
    fn end_read(&mut self, key: Key, call: u64, step: u64) -> bool {
        if self.fetching.get(&key) == Some(&call) {
            self.fetching.remove(&key);
        }
        let Some((reads, written)) = self.reads.get_mut(&key) else { return true };
        let is_current = *written < step;
        *reads -= 1;
        if *reads == 0 {
            self.reads.remove(&key);
        }
        is_current
    }

    /// Marks the open reads of an object as outdated, so that new readers do not wait for them.
    fn outdate_reads(&mut self, key: Key) {
        self.steps += 1;
        if let Some((_, written)) = self.reads.get_mut(&key) {
            *written = self.steps;
        }
        if self.settings.leases {
            self.fetching.remove(&key);
        }
    }

    /// Updates the cache after an object has been written, or may have been.
    fn note_write(
        &mut self,
        key: Key,
        (write, asked): (&Forwarded, Time),
        (done, is_degraded, behind): (&Done, bool, Option<u64>),
        seen: Option<&CausalContext>,
        cx: &mut Context<'_, Self>,
    ) {
        self.outdate_reads(key);
        match (self.settings.writes, &write.request, done) {
            // The value was cached when the write was acknowledged.
            _ if behind.is_some() => {}
            (CacheWrites::Through, Request::Write { value, .. }, Done::Ok(_)) if !is_degraded => {
                self.remember((key, value), seen, (asked, Span::ZERO), &write.terms, cx);
            }
            (_, _, Done::NotDone(_)) => {}
            _ => self.memory.forget(key),
        }
    }

    /// Acknowledges a write, and passes it on later. Of several values of an object only the newest is passed on.
    fn write_behind(&mut self, id: RequestId, (key, value): (Key, &Value), after: Span, cx: &mut Context<'_, Self>) {
        let now = Time::from_nanos(cx.monotonic_now());
        self.outdate_reads(key);
        self.remember((key, value), None, (now, Span::ZERO), cx.terms(), cx);
        let write = Forwarded::of(id, Request::Write { key, value: value.clone() }, cx);
        let newest = Behind { value: value.clone(), write, step: self.steps };
        if self.behind.insert(key, newest).is_none() {
            cx.set_timer(CacheTimer::Behind(key.0), after);
        }
        cx.reply(id, Reply::Ok(Value::Nil));
    }

    /// Holds a change of an object until its buffered value is written, and starts that write at once.
    fn ask_after(&mut self, id: RequestId, (key, request): (Key, &Request), cx: &mut Context<'_, Self>) {
        self.held.entry(key).or_default().push((id, Forwarded::of(id, request.clone(), cx), deadline(cx)));
        let is_under_way = |fetch: &Fetch| fetch.behind.is_some() && fetch.forwarded.request.key() == Some(key);
        if !self.calls.values().any(is_under_way) {
            cx.set_timer(CacheTimer::Behind(key.0), Span::ZERO);
        }
    }
}

/// When the caller of the request that is being handled stops waiting.
fn deadline(cx: &mut Context<'_, CacheNode>) -> u64 {
    cx.monotonic_now().saturating_add(cx.time_left().unwrap_or(Span::MAX).as_nanos())
}

impl Node for CacheNode {
    type Message = std::convert::Infallible;
    type Timer = CacheTimer;

    fn start(&mut self, cx: &mut Context<'_, Self>) {
        cx.ready();
        self.circuits.show(self.site.iter(), cx);
    }

    fn request(&mut self, id: RequestId, request: &Request, cx: &mut Context<'_, Self>) {
        match (request, self.settings.writes) {
            (Request::Read { key }, _) => self.read(id, *key, cx),
            (Request::Write { key, value }, CacheWrites::Behind(after)) => {
                self.write_behind(id, (*key, value), after, cx)
            }
            _ => match request.key().filter(|key| self.behind.contains_key(key)) {
                Some(key) => self.ask_after(id, (key, request), cx),
                None => self.ask(id, request, cx),
            },
        }
    }

    fn answer(&mut self, call: CallId, result: Result<&Reply, CallError>, cx: &mut Context<'_, Self>) {
        let Some(ticket) = self.asked.remove(&call) else { return };
        let (now, seen) = (Time::from_nanos(cx.monotonic_now()), cx.terms().seen.as_ref());
        let mut draws = cx.chance(GUARDS, None, 0);
        refreshed(&mut self.site, cx).into_iter().for_each(|site| site.answered(ticket, result, now, &mut draws));
        self.follow(seen, cx);
    }

    fn timer(&mut self, timer: CacheTimer, cx: &mut Context<'_, Self>) {
        match timer {
            CacheTimer::Call(ticket) => {
                let (now, mut draws) = (Time::from_nanos(cx.monotonic_now()), cx.chance(GUARDS, None, 0));
                refreshed(&mut self.site, cx).into_iter().for_each(|site| site.woken(ticket, now, &mut draws));
                self.follow(None, cx);
            }
            CacheTimer::Behind(key) => {
                let key = Key(key);
                if let Some(Behind { write, step, .. }) = self.behind.get(&key).cloned() {
                    self.fetch(Vec::new(), write, Some(step), cx);
                }
            }
        }
    }

    fn guards(&self, now: Time) -> Vec<GuardAccount> {
        self.site.iter().flat_map(|site| site.accounts(now)).collect()
    }

    fn requests_in_progress(&self) -> Vec<(&Request, &Terms)> {
        let sent = self.calls.values().map(|fetch| &fetch.forwarded);
        let held = self.held.values().flatten().map(|(_, forwarded, _)| forwarded);
        sent.chain(held).map(|forwarded| (&forwarded.request, &forwarded.terms)).collect()
    }

    fn keys_of_background_work(&self) -> Vec<IdempotencyKey> {
        self.behind.values().filter_map(|behind| behind.write.terms.idempotency).collect()
    }

    fn observe(&self, view: &mut View) {
        view.hides_objects();
        self.memory.show_copies(self.settings.ttl + self.settings.stale_while_revalidate, view);
        for Behind { write, .. } in self.behind.values() {
            view.captured_with_key(None, write.request.clone(), write.terms.idempotency);
        }
        if !self.behind.is_empty() {
            view.waits_for(format!("its store to take {} acknowledged values", self.behind.len()));
        }
    }
}
