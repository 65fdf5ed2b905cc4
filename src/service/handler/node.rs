//! A replica of a handler: its state, its events, and the end of a request. `entry.rs` admits a request, `strand.rs` runs its steps,
//! `calls.rs` makes its calls.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use partita_call::{Balancer, CallSite, Feedback, GateLine, Guard, Permit, Ticket};
use partita_host::{
    Birth, CallError, CallId, CausalContext, ComputationId, EXPIRED_AT_WORK, GuardAccount, Headers, IdempotencyKey,
    Node, NodeId, NotDone, Reply, Request, RequestId, SpanId, Terms, Trail, View,
};
use partita_kernel::{Span, Table, Time};

use super::super::circuits::Circuits;
use super::super::refreshed;
use super::aside::CacheCall;
use super::consumer::{Consumer, ConsumerSpec};
use super::draws::site_draws;
use super::group_link::GroupLink;
use super::guarded_cache::GuardedCacheCalls;
use super::heartbeat::Heartbeats;
use super::pool::PooledAttempt;
use super::program::HandlerProgram;
use super::renewal::Renewals;
use super::saga::Saga;
use super::side_call::OutgoingRequest;
use super::spares::SpareBoxes;
use super::strand::{Awaited, Parent, Strand, StrandNumbers};
use super::worker::QueueCall;
use super::{Cx, Deadlines, Handler, Work};

/// A request was dropped because its caller no longer waited when its turn came.
pub(super) const EXPIRED: &str = "handler.expired_while_waiting";
/// A request was refused by a guard at the entry.
pub(super) const REFUSED: &str = "handler.refused";
/// A request was answered when its caller no longer waited.
pub(super) const TOO_LATE: &str = "handler.answered_too_late";

/// The name of the count of requests whose deadline passed while they waited for their turn.
pub(super) const EXPIRED_IN_LINE: &str = "expired_while_waiting";

/// The most services that may pass a request on. This stops a request that would circle for ever.
const MOST_HOPS: u32 = 100;

/// A replica of [`Handler`](super::Handler).
#[derive(Clone, Debug)]
pub struct HandlerNode {
    pub(super) program: Arc<HandlerProgram>,
    pub(super) deadlines: Deadlines,
    /// The guards at the entry, outermost first.
    pub(super) entry: Vec<GateLine<u64>>,
    /// Whether one of them may draw random numbers.
    pub(super) is_entry_random: bool,
    /// Whether a strand may hold a lock, or a lease of a cache.
    has_claims: bool,
    /// The last values of its gauges of all requests and of those that wait.
    pub(super) shown: [Option<u64>; 2],
    /// The call sites, by their numbers. Each is created at its first call.
    pub(super) sites: Vec<Option<CallSite>>,
    pub(super) circuits: Circuits,
    pub(super) replica: u32,
    pub(super) incarnation: u64,
    /// The counter from which requests and strands get their numbers.
    begun: u64,
    pub(super) jobs: Table<u64, Box<ActiveRequest>>,
    /// The jobs that are health probes of this replica.
    pub(super) probes: BTreeSet<u64>,
    /// The probes that wait at the entry, each with its first instruction.
    pub(super) probes_at_entry: BTreeMap<u64, usize>,
    pub(super) strands: Table<u64, Box<Strand>>,
    spare_jobs: SpareBoxes<ActiveRequest>,
    pub(super) spare_strands: SpareBoxes<Strand>,
    pub(super) computing: Table<ComputationId, u64>,
    /// The strands that call, each with the place of its step, by site and by the number of the call there.
    pub(super) calling: Vec<Table<u64, (u64, usize)>>,
    pub(super) asked: Table<CallId, (usize, Ticket)>,
    /// The attempts that have passed the guard of a pool and are in flight, by site and ticket.
    pub(super) pooled: BTreeMap<(usize, Ticket), PooledAttempt>,
    /// The attempts that wait for a connection of their pool instead, each with the start of its wait.
    pub(super) waiting_for_connection: BTreeMap<(usize, Ticket), (PooledAttempt, u64)>,
    /// The last call of a step that has ended.
    pub(super) last_answered: Option<CallId>,
    pub(super) renewals: Renewals,
    /// The releases and renewals of locks, by place and by the number of the call there. No strand waits for them.
    pub(super) releases: BTreeMap<(usize, u64), (OutgoingRequest, SpanId)>,
    /// The awaited calls to caches without guards. Their strands may have ended.
    pub(super) looks: Table<CallId, CacheCall>,
    pub(super) guarded_cache_calls: GuardedCacheCalls,
    pub(super) work: Option<Work>,
    /// The open calls to the queue.
    pub(super) takes: Table<CallId, QueueCall>,
    /// The balancer for the queue's replicas, which is created at the first poll.
    pub(super) queue: Option<Balancer>,
    /// How many polls in a row have timed out.
    pub(super) poll_timeouts: u32,
    /// The number of the last timer of a postponed poll or of heartbeats.
    pub(super) missed: u64,
    pub(super) heartbeats: Option<Box<Heartbeats>>,
    /// Its membership in a consumer group, and the settings for it until the process starts.
    pub(super) consumer: Option<Box<Consumer>>,
    consumer_settings: Option<Box<ConsumerSpec>>,
    /// The finished messages, each with the time until which it is remembered, and their keys from the oldest on.
    pub(super) done: BTreeMap<IdempotencyKey, u64>,
    pub(super) oldest: VecDeque<IdempotencyKey>,
}

/// Where a request comes from.
#[derive(Clone, Copy, Debug)]
pub(super) enum Origin {
    /// A caller, who waits for the answer.
    Caller(RequestId),
    /// A queue: this node of it gets the receipt when the message is done, unless it was acknowledged before. Its heartbeats have
    /// this timer.
    Queue { node: NodeId, receipt: Option<u64>, heartbeats: Option<u64> },
    /// A consumer group's message.
    Group { partition: u32, offset: u64 },
    /// A failed request whose calls are compensated, and whether it is a message that will come back.
    Compensation { will_return: bool },
}

/// A request that the handler has received and not yet finished.
#[derive(Clone, Debug)]
pub(super) struct ActiveRequest {
    pub(super) origin: Origin,
    pub(super) span: SpanId,
    pub(super) request: Request,
    pub(super) terms: Terms,
    pub(super) headers: Headers,
    /// The services that it has passed, including this one.
    pub(super) trail: Trail,
    /// The version in which it was asked.
    pub(super) version: u32,
    /// When its caller stops waiting, on this node's monotonic clock.
    pub(super) expires: u64,
    /// When the guard at which it waits refuses it.
    pub(super) wait_ends: Time,
    /// The permits of the entry guards that it has passed. It is served once it has passed all.
    pub(super) permits: Vec<Permit>,
    /// Whether it may have had an effect.
    pub(super) has_effect: bool,
    /// Whether it has waited at the entry or for a core.
    pub(super) has_waited: bool,
    pub(super) saga: Saga,
    /// Its strands, some of which may have ended.
    pub(super) strands: StrandNumbers,
}

/// The timers of a handler.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum HandlerTimer {
    /// The wait of a strand is over.
    Strand(u64),
    /// A request has waited at the entry as long as it may, or until its deadline. Or a lease is to be renewed.
    Job(u64),
    /// A guard at the entry wants to be asked again.
    Entry(u32),
    /// The guards of a call want to be woken.
    Call(u32, Ticket),
    /// The queue is to be asked again: for a message, or for more time.
    Take(u64),
}

impl HandlerTimer {
    pub(super) fn of_call(site: usize, ticket: Ticket) -> Self {
        Self::Call(u32::try_from(site).unwrap_or(u32::MAX), ticket)
    }
}

impl HandlerNode {
    pub(super) fn new(settings: &Handler, program: Arc<HandlerProgram>, birth: Birth) -> Self {
        Self {
            sites: program.calls.iter().map(|_| None).collect(),
            calling: program.calls.iter().map(|_| Table::new()).collect(),
            has_claims: program.calls.iter().any(|call| call.cache.is_some() || call.lock.is_some()),
            circuits: Circuits::new(program.has_breaker()),
            program,
            deadlines: settings.deadlines,
            entry: settings.guards.iter().filter_map(GateLine::of).collect(),
            is_entry_random: settings.guards.iter().any(Guard::is_random),
            shown: [None; 2],
            replica: birth.replica,
            incarnation: birth.incarnation,
            begun: 0,
            jobs: Table::new(),
            probes: BTreeSet::new(),
            probes_at_entry: BTreeMap::new(),
            strands: Table::new(),
            spare_jobs: SpareBoxes::new(),
            spare_strands: SpareBoxes::new(),
            computing: Table::new(),
            asked: Table::new(),
            pooled: BTreeMap::new(),
            waiting_for_connection: BTreeMap::new(),
            last_answered: None,
            renewals: Renewals::default(),
            releases: BTreeMap::new(),
            looks: Table::new(),
            guarded_cache_calls: GuardedCacheCalls::default(),
            work: settings.work.clone(),
            takes: Table::new(),
            queue: None,
            poll_timeouts: 0,
            missed: 0,
            heartbeats: settings.heartbeat.map(Heartbeats::new),
            consumer: None,
            consumer_settings: settings.consumer.clone().map(Box::new),
            done: BTreeMap::new(),
            oldest: VecDeque::new(),
        }
    }

    pub(super) const fn number(&mut self) -> u64 {
        self.begun += 1;
        self.begun
    }

    /// Answers a request, gives the entry guards their feedback, and cancels its remaining work.
    pub(super) fn end(
        &mut self,
        number: u64,
        (reply, feedback): (Reply, Feedback),
        seen: Option<CausalContext>,
        cx: &mut Cx<'_>,
    ) {
        let Some(job) = self.jobs.get(number) else { return };
        if job.expires <= cx.monotonic_now() && !job.is_for_probe() {
            cx.reached(TOO_LATE);
            cx.count("answered_too_late");
        }
        cx.resume(job.span);
        // A message is an unconditional write, so "no" means that a store has aborted it.
        let (key, is_done) = (job.terms.idempotency, matches!(reply, Reply::Ok(_)));
        if is_done && matches!(job.origin, Origin::Queue { .. } | Origin::Group { .. }) {
            cx.internals().note_completion(&job.request, key);
        }
        match (job.origin, seen) {
            (Origin::Caller(id), Some(seen)) => cx.reply_seen(id, reply, seen),
            (Origin::Caller(id), None) => cx.reply(id, reply),
            (Origin::Queue { node, receipt, heartbeats }, _) if is_done => {
                let node = self.end_heartbeats(heartbeats, cx).unwrap_or(node);
                self.remember(key, cx);
                receipt.into_iter().for_each(|receipt| self.acknowledge(node, receipt, cx));
            }
            (Origin::Group { .. }, _) if is_done => {
                self.remember(key, cx);
                return self.jobs.remove(number).map_or((), |job| self.release((number, job), (feedback, true), cx));
            }
            (Origin::Queue { node, receipt: Some(receipt), .. }, _) => cx.internals().abandon_message(node, receipt),
            (Origin::Queue { .. } | Origin::Group { .. } | Origin::Compensation { .. }, _) => {}
        }
        self.forget(number, feedback, cx);
    }

    /// Cancels the remaining work of a request, and compensates its calls if it has failed.
    pub(super) fn forget(&mut self, number: u64, feedback: Feedback, cx: &mut Cx<'_>) {
        let Some(job) = self.jobs.remove(number) else { return };
        let compensation = if let Feedback::Failure(_) = feedback { self.compensation_of(&job, cx) } else { None };
        self.release((number, job), (feedback, false), cx);
        if let Some(compensation) = compensation {
            self.begin_compensation(compensation, cx);
        }
    }

    /// Gives back what a request holds, and gives up its open calls. `is_done` matters for the message of a group.
    fn release(
        &mut self,
        (number, job): (u64, Box<ActiveRequest>),
        (feedback, is_done): (Feedback, bool),
        cx: &mut Cx<'_>,
    ) {
        cx.resume(job.span);
        self.report_owed_compensations(number, cx);
        self.end_entry_wait(number, cx);
        if self.probes.remove(&number) {
            self.probes_at_entry.remove(&number);
        }
        self.measure(cx);
        if let Origin::Queue { heartbeats, .. } = job.origin {
            self.end_heartbeats(heartbeats, cx);
            self.take(cx);
        } else if let (Origin::Group { partition, offset }, Some(consumer)) = (job.origin, &mut self.consumer) {
            consumer.end_message((partition, offset), (job.span, job.terms.idempotency), is_done, cx);
        }
        let now = Time::from_nanos(cx.monotonic_now());
        for (line, &permit) in self.entry.iter_mut().zip(&job.permits) {
            line.settle(permit, feedback, now);
        }
        if self.has_claims {
            job.strands.iter().for_each(|strand| self.give_lease_back(strand, cx));
            job.strands.iter().rev().for_each(|strand| self.unlock((strand, job.span), usize::MAX, cx));
        }
        if let Some(strand) = job.strands.only() {
            self.strands.remove(strand).into_iter().for_each(|strand| self.spare_strands.keep(strand));
            return self.spare_jobs.keep(job);
        }
        let left = job.strands.iter().filter_map(|strand| Some((strand, self.strands.remove(strand)?)));
        let left: Vec<_> = left.collect();
        cx.internals()
            .end_branches(left.iter().filter(|(_, strand)| strand.parent.is_some_and(Parent::is_strand)).count());
        if left.len() < 2 {
            return;
        }
        self.give_up(left, (job.terms.idempotency, now), cx);
    }

    /// Gives up the timers, computations and calls of strands that were removed. `key` is the idempotency key of their request.
    pub(super) fn give_up(
        &mut self,
        left: Vec<(u64, Box<Strand>)>,
        (key, now): (Option<IdempotencyKey>, Time),
        cx: &mut Cx<'_>,
    ) {
        left.iter().for_each(|(strand, _)| cx.cancel_timer(HandlerTimer::Strand(*strand)));
        let mut awaited: Vec<_> = left.into_iter().filter_map(|(_, strand)| strand.awaits).collect();
        awaited.sort_unstable();
        for awaited in awaited {
            match awaited {
                Awaited::Computation(computation) => {
                    if self.computing.remove(computation).is_some() {
                        cx.take_back(computation);
                    }
                }
                // Its answer may still bring a lease, which has to be returned.
                Awaited::Cache => {}
                Awaited::Call(place, call) => {
                    let site = self.program.sites.route(place).site;
                    if self.calling[site].remove(call).is_some() {
                        self.give_up_call((site, call), (key, now), cx);
                    }
                }
                Awaited::Lookup(site, call) => {
                    if self.guarded_cache_calls.forget(site, call) {
                        self.give_up_call((site, call), (key, now), cx);
                    }
                }
            }
        }
    }

    fn give_up_call(
        &mut self,
        (site, call): (usize, u64),
        (key, now): (Option<IdempotencyKey>, Time),
        cx: &mut Cx<'_>,
    ) {
        let mut draws = site_draws(&self.program.sites, site, key, cx);
        if let Some(state) = refreshed(&mut self.sites[site], cx) {
            state.give_up(call, now, &mut draws);
        }
        self.follow(site, None, cx);
    }
}

impl Node for HandlerNode {
    type Message = std::convert::Infallible;
    type Timer = HandlerTimer;

    fn start(&mut self, cx: &mut Cx<'_>) {
        cx.ready();
        self.measure(cx);
        self.circuits.show(self.sites.iter().flatten(), cx);
        if let (Some(settings), Some(work)) = (self.consumer_settings.take(), &self.work) {
            let link = GroupLink::new(&work.from, &settings, cx);
            self.consumer = link.map(|link| Box::new(Consumer::new(*settings, work.acknowledges_before, link)));
            return self.consume(cx);
        }
        let at_once = self.work.as_ref().map_or(0, |work| work.at_once);
        (0..at_once).for_each(|_| self.take(cx));
    }

    fn request(&mut self, id: RequestId, request: &Request, cx: &mut Cx<'_>) {
        let probe = if let Request::Probe { is_liveness } = request { Some(*is_liveness) } else { None };
        let left = cx.time_left().unwrap_or(Span::MAX);
        let expires = cx.monotonic_now().saturating_add(left.as_nanos());
        let (request, terms) = (request.clone(), cx.terms().clone());
        let (origin, version, passed) = (Origin::Caller(id), cx.version(id), cx.trail(id));
        if passed.hops >= MOST_HOPS {
            cx.count("refused_after_too_many_hops");
            return cx.reply(id, Reply::NotDone(NotDone::Failed));
        }
        let trail = Trail { hops: passed.hops + 1, ..passed };
        let job = self.spare_jobs.boxed(ActiveRequest {
            origin,
            span: id.into(),
            request,
            terms,
            headers: cx.headers(),
            trail,
            version,
            expires,
            wait_ends: Time::MAX,
            permits: Vec::new(),
            has_effect: false,
            has_waited: false,
            saga: Saga::default(),
            strands: StrandNumbers::default(),
        });
        match probe {
            Some(is_liveness) => self.accept_probe(job, is_liveness, cx),
            None => self.accept(job, cx),
        }
    }

    fn answer(&mut self, call: CallId, result: Result<&Reply, CallError>, cx: &mut Cx<'_>) {
        if let Some(asked) = self.takes.remove(call) {
            let headers = cx.take_reply_headers(call);
            return self.take_message(asked, (result, headers), cx);
        }
        if self.consumer.as_mut().is_some_and(|consumer| consumer.take_result(call, result, cx)) {
            return self.admit_waiting(cx);
        }
        if self.take_heartbeat_result(call, result, cx) {
            return;
        }
        if let Some(asked) = self.looks.remove(call) {
            self.take_cached((call, asked), result, cx);
            return self.admit_waiting(cx);
        }
        let Some((site, ticket)) = self.asked.remove(call).or_else(|| self.end_cache_attempt(call, result, cx))
        else {
            return;
        };
        let has_pool = self.sites[site].as_ref().is_some_and(|state| state.pool().is_some());
        if has_pool && self.waits_for_connection((call, result.err()), (site, ticket), cx) {
            return;
        }
        self.last_answered = Some(call);
        let now = Time::from_nanos(cx.monotonic_now());
        let seen = cx.terms().seen.as_ref();
        let mut draws = site_draws(&self.program.sites, site, None, cx);
        refreshed(&mut self.sites[site], cx)
            .into_iter()
            .for_each(|state| state.answered(ticket, result, now, &mut draws));
        self.follow(site, seen, cx);
        self.admit_waiting(cx);
    }

    fn computed(&mut self, computation: ComputationId, cx: &mut Cx<'_>) {
        let was_skipped = cx.was_skipped(computation);
        let Some(number) = self.computing.remove(computation) else { return };
        let strand = self.strands.get_mut(number);
        let job = strand.map(|strand| {
            strand.awaits = None;
            strand.job
        });
        let expires = job.and_then(|job| self.jobs.get(job)).map_or(u64::MAX, |job| job.expires);
        match job {
            Some(job) if self.deadlines == Deadlines::Propagate && expires <= cx.monotonic_now() => {
                self.drop_expired(job, if was_skipped { EXPIRED_IN_LINE } else { EXPIRED_AT_WORK }, cx);
            }
            _ => self.go_on(number, cx),
        }
        self.admit_waiting(cx);
    }

    fn timer(&mut self, timer: HandlerTimer, cx: &mut Cx<'_>) {
        match timer {
            HandlerTimer::Strand(strand) => self.go_on(strand, cx),
            HandlerTimer::Entry(_) => {}
            HandlerTimer::Take(timer) => {
                if let Some(consumer) = &mut self.consumer {
                    consumer.take_timer(timer, cx);
                } else if !self.beat(timer, cx) {
                    self.take(cx);
                }
            }
            HandlerTimer::Job(number) => {
                if !self.renew(number, cx) {
                    self.end_wait(number, cx);
                }
            }
            HandlerTimer::Call(site, ticket) => {
                let site = site as usize;
                let has_waited_in_vain = self.leave_pool((site, ticket), cx);
                let now = Time::from_nanos(cx.monotonic_now());
                let mut draws = site_draws(&self.program.sites, site, None, cx);
                refreshed(&mut self.sites[site], cx).into_iter().for_each(|state| match has_waited_in_vain {
                    true => state.answered(ticket, Err(CallError::Refused), now, &mut draws),
                    false => state.woken(ticket, now, &mut draws),
                });
                self.follow(site, None, cx);
            }
        }
        self.admit_waiting(cx);
    }

    fn guards(&self, now: Time) -> Vec<GuardAccount> {
        let entry = self.entry.iter().enumerate().map(|(place, line)| line.account(None, place, now));
        let sites = (0..).zip(&self.sites).filter_map(|(site, state)| Some((site, state.as_ref()?)));
        let calls =
            sites.flat_map(|(site, state)| self.program.sites.accounts(&self.program.calls, site, state, now));
        entry.chain(calls).collect()
    }

    fn requests_in_progress(&self) -> Vec<(&Request, &Terms)> {
        let jobs = self.jobs.sorted().into_iter().filter(|(_, job)| matches!(job.origin, Origin::Caller(_)));
        jobs.map(|(_, job)| (&job.request, &job.terms)).collect()
    }

    fn keys_of_background_work(&self) -> Vec<IdempotencyKey> {
        let jobs = self.jobs.sorted().into_iter().filter(|(_, job)| !matches!(job.origin, Origin::Caller(_)));
        let calls = self.releases.values().map(|(release, _)| release).chain(self.guarded_cache_calls.requests());
        let terms = jobs.map(|(_, job)| &job.terms).chain(calls.map(|call| &call.terms));
        terms.filter_map(|terms| terms.idempotency).collect()
    }

    fn observe(&self, view: &mut View) {
        view.hides_objects();
        let jobs = if self.work.is_some() || !self.program.compensations.is_empty() {
            self.jobs.sorted()
        } else {
            Vec::new()
        };
        let unfinished = jobs.iter().filter(|(_, job)| !matches!(job.origin, Origin::Caller(_)));
        unfinished.for_each(|(_, job)| view.captured_with_key(None, job.request.clone(), job.terms.idempotency));
        let committed = self.consumer.iter().flat_map(|consumer| consumer.committed_early());
        committed
            .for_each(|message| view.captured_with_key(None, message.request.clone(), message.terms.idempotency));
        self.consumer.iter().for_each(|consumer| consumer.show_membership(view));
        if self.requests() > 0 {
            // Probes may wait at the entry too, and they are no requests.
            let waiting = self.entry.iter().map(GateLine::waiting).sum::<usize>().min(self.requests());
            // Admitted requests may be waiting too, for a processor or a callee, so an empty line at the entry is not mentioned.
            let at_entry = if waiting == 0 { String::new() } else { format!(" and {waiting} not yet admitted") };
            let admitted = self.requests() - waiting;
            let plural = if admitted == 1 { "" } else { "s" };
            view.waits_for(format!("{admitted} request{plural} in progress{at_entry}"));
        }
    }
}
