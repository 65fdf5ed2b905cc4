//! A replica of a handler.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use partita_call::{CallSite, Came, Directive, Done, FailureKind, Feedback, GateLine, Permit, Ticket};
use partita_host::{
    Birth, CallError, CallId, CausalContext, ComputationId, Context, EXPIRED_AT_WORK, GuardAccount, IdempotencyKey,
    Node, NodeId, NotDone, REQUESTS, Reply, Request, RequestId, Terms, Trail, Value, View, WAITED, WAITING,
};
use partita_kernel::{Purpose, Span, Table, Time};

use super::super::call_site;
use super::super::circuits::Circuits;
use super::aside::Lease;
use super::program::{HandlerProgram, Instruction};
use super::{Deadlines, Handler, Work};

/// A request was dropped because its caller no longer waited when its turn came.
pub(super) const EXPIRED: &str = "handler.expired_while_waiting";
/// A request was refused by a guard at the entry.
pub(super) const REFUSED: &str = "handler.refused";
/// A request was answered when its caller no longer waited.
pub(super) const TOO_LATE: &str = "handler.answered_too_late";

/// How many services may pass a request on: it goes round in a circle, and would do so for ever.
const MOST_HOPS: u32 = 100;

/// The time of a call that nothing else limits: an answer may never come.
const LONGEST: Span = Span::from_secs(60);

/// How long computations take, how long steps wait, and what guards leave to chance.
const WORK: Purpose = Purpose::new("handler work");
const WAIT: Purpose = Purpose::new("handler wait");
const GUARDS: Purpose = Purpose::new("handler guards");

/// A replica of [`Handler`].
#[derive(Clone, Debug)]
pub struct HandlerNode {
    pub(super) program: Arc<HandlerProgram>,
    deadlines: Deadlines,
    /// The guards at the entry, outermost first.
    entry: Vec<GateLine<u64>>,
    /// By the numbers of the program's calls; known from the first call on.
    sites: Vec<Option<CallSite>>,
    circuits: Circuits,
    replica: u32,
    /// How many requests and strands there were: both are numbered.
    begun: u64,
    pub(super) jobs: Table<u64, ActiveRequest>,
    pub(super) strands: Table<u64, Strand>,
    computing: Table<ComputationId, u64>,
    /// The strands that call, by place and by the number of the call there.
    calling: Vec<Table<u64, u64>>,
    asked: Table<CallId, (usize, Ticket)>,
    /// The strands that ask caches.
    pub(super) looks: Table<CallId, u64>,
    pub(super) work: Option<Work>,
    /// The calls that wait for a message, and those that acknowledge one, with the receipt and the target.
    pub(super) takes: Table<CallId, (NodeId, Option<u64>)>,
    /// The replica of the queue that leads, as another has said.
    pub(super) leader: Option<NodeId>,
    /// How often the queue could not be reached: the number of a timer.
    pub(super) missed: u64,
    /// Until when it remembers messages that it has done, and their order.
    pub(super) done: BTreeMap<IdempotencyKey, u64>,
    pub(super) oldest: VecDeque<IdempotencyKey>,
}

/// Where a request comes from.
#[derive(Clone, Copy, Debug)]
pub(super) enum Origin {
    /// A caller, who waits for the answer.
    Caller(RequestId),
    /// A queue: this node of it gets the receipt when the message is done, unless it was acknowledged before.
    Queue { node: NodeId, receipt: Option<u64> },
}

/// A request.
#[derive(Clone, Debug)]
pub(super) struct ActiveRequest {
    pub(super) origin: Origin,
    pub(super) request: Request,
    pub(super) terms: Terms,
    /// What it has passed, this service included.
    pub(super) trail: Trail,
    /// The version in which it was asked.
    pub(super) version: u32,
    /// When it came, and when its caller stops waiting, on this node's monotonic clock.
    pub(super) came: u64,
    pub(super) expires: u64,
    /// The leave of the guards at the entry that it has passed. It is served once it has passed all.
    pub(super) permits: Vec<Permit>,
    /// Whether something may have been changed for it.
    pub(super) has_effect: bool,
    /// What was begun for it; some may have ended.
    pub(super) strands: Vec<u64>,
}

/// What is done for a request at one time: a request has as many strands as it does things in parallel.
#[derive(Clone, Debug)]
pub(super) struct Strand {
    pub(super) job: u64,
    /// The strand that goes on when this and its siblings have ended, and whether it takes this one's answer.
    parent: Option<(u64, bool)>,
    /// The next instruction.
    pub(super) next: usize,
    /// How many strands it waits for.
    forked: usize,
    pub(super) awaits: Option<Awaited>,
    pub(super) answer: PartialAnswer,
    /// The leave to fill a cache.
    pub(super) lease: Option<Lease>,
}

/// What a strand waits for, besides timers and other strands.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Awaited {
    Computation(ComputationId),
    /// A call, by the number of the place and of the call there.
    Call(usize, u64),
    /// The answer of a cache.
    Cache(CallId),
}

/// What a request was answered with so far.
#[derive(Clone, Debug, Default)]
pub(super) struct PartialAnswer {
    /// `No` instead of `Ok`: answered with a definite "no".
    pub(super) is_no: bool,
    /// Whether a part is missing, or took the place of one that failed.
    pub(super) is_degraded: bool,
    pub(super) value: Value,
    pub(super) seen: Option<CausalContext>,
}

/// The timers of a handler.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum HandlerTimer {
    /// A strand has waited.
    Strand(u64),
    /// A request has waited at the entry as long as it may.
    Job(u64),
    /// A guard at the entry wants to be asked again.
    Entry(u32),
    /// The guards of a call want to be woken.
    Call(u32, Ticket),
    /// The queue is to be asked again.
    Take(u64),
}

impl HandlerNode {
    pub(super) fn new(settings: &Handler, program: Arc<HandlerProgram>, birth: Birth) -> Self {
        Self {
            sites: program.calls.iter().map(|_| None).collect(),
            calling: program.calls.iter().map(|_| Table::new()).collect(),
            circuits: Circuits::new(program.has_breaker()),
            program,
            deadlines: settings.deadlines,
            entry: settings.guards.iter().filter_map(GateLine::of).collect(),
            replica: birth.replica,
            begun: 0,
            jobs: Table::new(),
            strands: Table::new(),
            computing: Table::new(),
            asked: Table::new(),
            looks: Table::new(),
            work: settings.work.clone(),
            takes: Table::new(),
            leader: None,
            missed: 0,
            done: BTreeMap::new(),
            oldest: VecDeque::new(),
        }
    }

    pub(super) fn accept(&mut self, job: ActiveRequest, cx: &mut Context<'_, Self>) {
        let number = self.number();
        self.jobs.insert(number, job);
        self.admit(number, cx);
        self.measure(cx);
    }

    const fn number(&mut self) -> u64 {
        self.begun += 1;
        self.begun
    }

    /// Lets a request go through the guards at the entry that it has not passed, and serves it behind the last one.
    fn admit(&mut self, number: u64, cx: &mut Context<'_, Self>) {
        let now = Time::from_nanos(cx.monotonic_now());
        while let Some(job) = self.jobs.get_mut(number) {
            let place = job.permits.len();
            let Some(line) = self.entry.get_mut(place) else { return self.serve(number, cx) };
            let mut draws = cx.chance(GUARDS, job.terms.idempotency, place as u64);
            match line.come(number, now, &mut draws) {
                Came::Passes(_, permit) => job.permits.push(permit),
                Came::Refused(_) => return self.refuse(number, cx),
                Came::Waits => {
                    let end = line.end_of_wait(now);
                    if end < Time::MAX {
                        cx.set_timer(HandlerTimer::Job(number), end.since(now));
                    }
                    return self.ask_again(place, now, cx);
                }
            }
        }
    }

    /// Sets the timer that a guard at the entry wants.
    fn ask_again(&self, place: usize, now: Time, cx: &mut Context<'_, Self>) {
        if let Some(again) = self.entry[place].again() {
            cx.set_timer(HandlerTimer::Entry(u32::try_from(place).unwrap_or(u32::MAX)), again.since(now));
        }
    }

    fn refuse(&mut self, number: u64, cx: &mut Context<'_, Self>) {
        cx.reached(REFUSED);
        cx.count("refused_at_entry");
        self.end(number, Reply::NotDone(NotDone::Overloaded), None, cx);
    }

    /// Lets requests go on that wait at the entry, as long as there is room.
    fn admit_waiting(&mut self, cx: &mut Context<'_, Self>) {
        let now = Time::from_nanos(cx.monotonic_now());
        for place in (0..self.entry.len()).rev() {
            let mut draws = cx.chance(GUARDS, None, place as u64);
            while let Some((number, permit)) = self.entry[place].next(now, &mut draws) {
                let Some(job) = self.jobs.get_mut(number) else { continue };
                cx.cancel_timer(HandlerTimer::Job(number));
                job.permits.extend(permit);
                let is_late = self.deadlines == Deadlines::Propagate && job.expires <= now.as_nanos();
                match permit {
                    None => self.refuse(number, cx),
                    Some(_) if is_late => {
                        cx.reached(EXPIRED);
                        cx.count("expired_while_waiting");
                        self.forget(number, Feedback::GivenUp, cx);
                    }
                    Some(_) => self.admit(number, cx),
                }
            }
            self.ask_again(place, now, cx);
        }
        self.measure(cx);
    }

    /// Says how many requests are here, and how many of them wait at the entry.
    fn measure(&self, cx: &mut Context<'_, Self>) {
        cx.gauge(REQUESTS, self.jobs.len() as u64);
        cx.gauge(WAITING, self.entry.iter().map(|line| line.waiting() as u64).sum());
    }

    fn serve(&mut self, job: u64, cx: &mut Context<'_, Self>) {
        let (now, came) = (cx.monotonic_now(), self.jobs.get(job).map_or(u64::MAX, |job| job.came));
        if now > came {
            cx.measure(WAITED, Span::from_nanos(now - came));
        }
        let strand = self.begin(job, None, 0);
        self.go_on(strand, cx);
    }

    fn begin(&mut self, job: u64, parent: Option<(u64, bool)>, next: usize) -> u64 {
        let strand =
            Strand { job, parent, next, forked: 0, awaits: None, answer: PartialAnswer::default(), lease: None };
        let number = self.number();
        self.jobs.get_mut(job).into_iter().for_each(|job| job.strands.push(number));
        self.strands.insert(number, strand);
        number
    }

    /// Runs a strand until it has to wait or ends.
    pub(super) fn go_on(&mut self, number: u64, cx: &mut Context<'_, Self>) {
        let program = Arc::clone(&self.program);
        while let Some(strand) = self.strands.get_mut(number) {
            let Some(job) = self.jobs.get(strand.job) else { return };
            let place = strand.next;
            strand.next += 1;
            match &program.instructions[place] {
                Instruction::Work(span) => {
                    let span = span.sample(&mut cx.chance(WORK, job.terms.idempotency, place as u64));
                    let computation = match self.deadlines {
                        Deadlines::Propagate => cx.compute_until(span, job.expires),
                        Deadlines::Ignore => cx.compute(span),
                    };
                    strand.awaits = Some(Awaited::Computation(computation));
                    self.computing.insert(computation, number);
                    return;
                }
                Instruction::Wait(span, each) => {
                    let alone = span.sample(&mut cx.chance(WAIT, job.terms.idempotency, place as u64));
                    let span = alone + each.times(self.jobs.len() as u64);
                    cx.set_timer(HandlerTimer::Strand(number), span);
                    return;
                }
                Instruction::Call(site) => return self.call(number, *site, cx),
                Instruction::Look(site) => {
                    if self.look(number, *site, cx) {
                        return;
                    }
                }
                Instruction::Tell(site) => {
                    if self.update_cache(number, *site, cx) {
                        return;
                    }
                }
                Instruction::Understands(version) => {
                    if job.version > *version {
                        cx.count("not_understood");
                        return self.fail(number, "its version is not understood", cx);
                    }
                }
                Instruction::Fork(starts, after) => {
                    (strand.next, strand.forked) = (*after, starts.len());
                    let job = strand.job;
                    let forked = starts.iter().enumerate();
                    let forked: Vec<_> =
                        forked.map(|(place, &start)| self.begin(job, Some((number, place == 0)), start)).collect();
                    forked.into_iter().for_each(|strand| self.go_on(strand, cx));
                    // The last of them has gone on with this one.
                    return;
                }
                Instruction::Join => return self.join(number, None, cx),
                Instruction::IfWrite(there) => {
                    if !job.request.is_read() {
                        strand.next = *there;
                    }
                }
                Instruction::IfOff(switch, usual, there) => {
                    if !cx.is_on(*switch, *usual) {
                        strand.next = *there;
                    }
                }
                Instruction::Jump(there) => strand.next = *there,
                Instruction::Answer => {
                    let (job, PartialAnswer { is_no, is_degraded, value, seen }) =
                        (strand.job, std::mem::take(&mut strand.answer));
                    let reply = match (is_degraded, is_no) {
                        (true, _) => Reply::Degraded(value),
                        (false, true) => Reply::No(value),
                        (false, false) => Reply::Ok(value),
                    };
                    return self.end(job, reply, seen, cx);
                }
            }
        }
    }

    /// Ends a strand beside others, perhaps because it has `failed`; the last one lets their parent go on. Without the strand that has
    /// the answer the parent fails, too; without another the answer is degraded.
    fn join(&mut self, number: u64, failed: Option<&str>, cx: &mut Context<'_, Self>) {
        let Some(Strand { parent: Some((parent, has_answer)), answer, .. }) = self.strands.remove(number) else {
            return;
        };
        let Some(waiting) = self.strands.get_mut(parent) else { return };
        match failed {
            Some(reason) if has_answer => return self.fail(parent, reason, cx),
            Some(_) => waiting.answer.is_degraded = true,
            None if has_answer => {
                let is_degraded = waiting.answer.is_degraded || answer.is_degraded;
                waiting.answer = PartialAnswer { is_degraded, ..answer };
            }
            None => waiting.answer.is_degraded |= answer.is_degraded,
        }
        waiting.forked -= 1;
        if waiting.forked == 0 {
            self.go_on(parent, cx);
        }
    }

    fn call(&mut self, number: u64, place: usize, cx: &mut Context<'_, Self>) {
        let now = cx.monotonic_now();
        let Some(strand) = self.strands.get_mut(number) else { return };
        let Some(job) = self.jobs.get(strand.job) else { return };
        let patience = match self.deadlines {
            Deadlines::Propagate => Span::from_nanos(job.expires.saturating_sub(now)).min(LONGEST),
            Deadlines::Ignore => LONGEST,
        };
        if self.sites[place].is_none() {
            let (service, guards, balance) = &self.program.calls[place];
            self.sites[place] = call_site((service, guards, balance), self.replica, cx);
        }
        let Some(site) = self.sites[place].as_mut().filter(|_| !patience.is_zero()) else {
            return self.fail(number, "no time was left", cx);
        };
        cx.listed(&self.program.calls[place].0).into_iter().for_each(|count| site.list(count));
        let mut draws = cx.chance(GUARDS, job.terms.idempotency, site_number(place));
        let call = site.begin(&job.request, patience, None, Time::from_nanos(now), &mut draws);
        strand.awaits = Some(Awaited::Call(place, call));
        self.calling[place].insert(call, number);
        self.follow(place, None, cx);
    }

    /// Does what the guards of a call direct. `seen` is what the answer says that has just come.
    fn follow(&mut self, place: usize, seen: Option<&CausalContext>, cx: &mut Context<'_, Self>) {
        let timer = |ticket| HandlerTimer::Call(u32::try_from(place).unwrap_or(u32::MAX), ticket);
        while let Some(directive) = self.sites[place].as_mut().and_then(CallSite::next_directive) {
            match directive {
                Directive::Send { call, ticket, to, timeout } => {
                    let strand = self.calling[place].get(call).and_then(|&strand| self.strands.get(strand));
                    let Some(job) = strand.and_then(|strand| self.jobs.get(strand.job)) else { continue };
                    let terms = job.terms.for_call(place as u64);
                    let version = self.program.versions[place].unwrap_or(job.version);
                    let id = cx.call_in_version(to, (job.request.clone(), version), terms, timeout);
                    cx.leave_trail(id, job.trail);
                    self.asked.insert(id, (place, ticket));
                }
                Directive::Wake { ticket, after } => cx.set_timer(timer(ticket), after),
                Directive::Forget { ticket } => cx.cancel_timer(timer(ticket)),
                Directive::Refused { figure } => cx.count(figure),
                Directive::Waited { figure, time } => cx.spend(figure, time),
                Directive::Finish { call, done, is_degraded } => {
                    if let Some(strand) = self.calling[place].remove(call) {
                        self.take_answer(strand, done, is_degraded, seen, cx);
                    }
                }
                #[cfg(not(clippy))]
                _ => unreachable!("clippy checks that each variant has an arm"),
            }
        }
        self.circuits.show(self.sites.iter().flatten(), cx);
    }

    fn take_answer(
        &mut self,
        number: u64,
        done: Done,
        is_degraded: bool,
        seen: Option<&CausalContext>,
        cx: &mut Context<'_, Self>,
    ) {
        let Some(strand) = self.strands.get_mut(number) else { return };
        let called = strand.awaits.take();
        let Some(job) = self.jobs.get_mut(strand.job) else { return };
        let has_effect = !job.request.is_read() && matches!(done, Done::Ok(_) | Done::Unknown(_));
        job.has_effect |= has_effect;
        let (is_no, value) = match done {
            Done::Ok(value) => (false, value),
            Done::No(value) => (true, value),
            Done::NotDone(reason) | Done::Unknown(reason) => {
                if let Some(Awaited::Call(place, _)) = called.filter(|_| has_effect) {
                    self.let_forget(number, place, cx);
                }
                return self.fail(number, &reason, cx);
            }
        };
        strand.answer = PartialAnswer {
            is_no,
            is_degraded: is_degraded || strand.answer.is_degraded,
            value,
            seen: seen.cloned(),
        };
        self.go_on(number, cx);
    }

    /// Ends a strand that cannot go on. If no other takes its place, the request is answered with what is certain.
    fn fail(&mut self, number: u64, reason: &str, cx: &mut Context<'_, Self>) {
        self.give_lease_back(number, cx);
        let Some(strand) = self.strands.get(number) else { return };
        if strand.parent.is_some() {
            return self.join(number, Some(reason), cx);
        }
        let job = strand.job;
        let Some(ActiveRequest { request, has_effect, strands, .. }) = self.jobs.get(job) else { return };
        // Calls beside this one may still change something.
        let calls =
            |&strand: &u64| matches!(self.strands.get(strand), Some(Strand { awaits: Some(Awaited::Call(..)), .. }));
        let may_change = !request.is_read() && strands.iter().any(calls);
        let reply = match *has_effect || may_change {
            true => Reply::Unknown(reason.to_owned()),
            false => Reply::NotDone(NotDone::Failed),
        };
        self.end(job, reply, None, cx);
    }

    /// Answers a request, and forgets what is still done for it.
    fn end(&mut self, number: u64, reply: Reply, seen: Option<CausalContext>, cx: &mut Context<'_, Self>) {
        let Some(job) = self.jobs.get(number) else { return };
        if job.expires <= cx.monotonic_now() {
            cx.reached(TOO_LATE);
            cx.count("answered_too_late");
        }
        let feedback = match &reply {
            Reply::Ok(_) | Reply::Degraded(_) => Feedback::Success,
            Reply::Unknown(_) => Feedback::Failure(FailureKind::Lost),
            Reply::NotDone(NotDone::Failed) => Feedback::Failure(FailureKind::Unavailable),
            Reply::No(_) | Reply::NotDone(_) | Reply::Message(_) => Feedback::Nothing,
            #[cfg(not(clippy))]
            _ => unreachable!("clippy checks that each variant has an arm"),
        };
        let key = job.terms.idempotency;
        match (job.origin, seen) {
            (Origin::Caller(id), Some(seen)) => cx.reply_seen(id, reply, seen),
            (Origin::Caller(id), None) => cx.reply(id, reply),
            // A message that could not be done comes back.
            (Origin::Queue { node, receipt: Some(receipt) }, _) if matches!(reply, Reply::Ok(_) | Reply::No(_)) => {
                self.remember(key, cx);
                self.acknowledge(node, receipt, cx);
            }
            (Origin::Queue { .. }, _) => {}
        }
        self.forget(number, feedback, cx);
    }

    /// Ends everything that is done for a request.
    fn forget(&mut self, number: u64, feedback: Feedback, cx: &mut Context<'_, Self>) {
        let Some(job) = self.jobs.remove(number) else { return };
        self.measure(cx);
        if let Origin::Queue { .. } = job.origin {
            self.take(cx);
        }
        let now = Time::from_nanos(cx.monotonic_now());
        for (line, permit) in self.entry.iter_mut().zip(job.permits) {
            line.settle(permit, feedback, now);
        }
        job.strands.iter().for_each(|&strand| self.give_lease_back(strand, cx));
        if let [strand] = job.strands[..] {
            self.strands.remove(strand);
            return;
        }
        let left = job.strands.into_iter().filter_map(|strand| Some((strand, self.strands.remove(strand)?)));
        let left: Vec<_> = left.collect();
        if left.len() < 2 {
            return;
        }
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
                Awaited::Cache(call) => drop(self.looks.remove(call)),
                Awaited::Call(place, call) => {
                    if self.calling[place].remove(call).is_some() {
                        let mut draws = cx.chance(GUARDS, job.terms.idempotency, site_number(place));
                        self.sites[place].iter_mut().for_each(|site| site.give_up(call, now, &mut draws));
                        self.follow(place, None, cx);
                    }
                }
            }
        }
    }
}

/// What tells the chances of a call's guards from those of the guards at the entry.
const fn site_number(place: usize) -> u64 {
    (1 << 16) + place as u64
}

impl Node for HandlerNode {
    type Message = std::convert::Infallible;
    type Timer = HandlerTimer;

    fn start(&mut self, cx: &mut Context<'_, Self>) {
        cx.ready();
        self.measure(cx);
        self.circuits.show(self.sites.iter().flatten(), cx);
        let at_once = self.work.as_ref().map_or(0, |work| work.at_once);
        (0..at_once).for_each(|_| self.take(cx));
    }

    fn request(&mut self, id: RequestId, request: &Request, cx: &mut Context<'_, Self>) {
        let left = cx.time_left().unwrap_or(Span::MAX);
        let came = cx.monotonic_now();
        let expires = came.saturating_add(left.as_nanos());
        let (request, terms) = (request.clone(), cx.terms().clone());
        let (origin, version, passed) = (Origin::Caller(id), cx.version(id), cx.trail(id));
        if passed.hops >= MOST_HOPS {
            cx.count("refused_after_too_many_hops");
            return cx.reply(id, Reply::NotDone(NotDone::Failed));
        }
        let trail = Trail { hops: passed.hops + 1, ..passed };
        self.accept(
            ActiveRequest {
                origin,
                request,
                terms,
                trail,
                version,
                came,
                expires,
                permits: Vec::new(),
                has_effect: false,
                strands: Vec::new(),
            },
            cx,
        );
    }

    fn answer(&mut self, call: CallId, result: Result<&Reply, CallError>, cx: &mut Context<'_, Self>) {
        if let Some(asked) = self.takes.remove(call) {
            return self.take_message(asked, result, cx);
        }
        if let Some(strand) = self.looks.remove(call) {
            return self.take_cached(strand, result, cx);
        }
        let Some((place, ticket)) = self.asked.remove(call) else { return };
        let now = Time::from_nanos(cx.monotonic_now());
        let seen = cx.terms().seen.as_ref();
        let mut draws = cx.chance(GUARDS, None, site_number(place));
        self.sites[place].iter_mut().for_each(|site| site.answered(ticket, result, now, &mut draws));
        self.follow(place, seen, cx);
        self.admit_waiting(cx);
    }

    fn computed(&mut self, computation: ComputationId, cx: &mut Context<'_, Self>) {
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
                cx.reached(EXPIRED);
                cx.count(if was_skipped { "expired_while_waiting" } else { EXPIRED_AT_WORK });
                self.forget(job, Feedback::GivenUp, cx);
            }
            _ => self.go_on(number, cx),
        }
        self.admit_waiting(cx);
    }

    fn timer(&mut self, timer: HandlerTimer, cx: &mut Context<'_, Self>) {
        match timer {
            HandlerTimer::Strand(strand) => self.go_on(strand, cx),
            HandlerTimer::Entry(_) => {}
            HandlerTimer::Take(_) => self.take(cx),
            HandlerTimer::Job(job) => {
                self.entry.iter_mut().for_each(|line| line.turn_away(&job));
                self.refuse(job, cx);
            }
            HandlerTimer::Call(place, ticket) => {
                let place = place as usize;
                let now = Time::from_nanos(cx.monotonic_now());
                let mut draws = cx.chance(GUARDS, None, site_number(place));
                self.sites[place].iter_mut().for_each(|site| site.woken(ticket, now, &mut draws));
                self.follow(place, None, cx);
            }
        }
        self.admit_waiting(cx);
    }

    fn guards(&self, now: Time) -> Vec<GuardAccount> {
        let entry = self.entry.iter().enumerate().map(|(place, line)| line.account(None, place, now));
        let sites = (0..).zip(&self.sites).filter_map(|(call, site)| Some((call, site.as_ref()?)));
        let calls = sites.flat_map(|(call, site)| site.accounts(now).map(move |done| GuardAccount { call, ..done }));
        entry.chain(calls).collect()
    }

    fn observe(&self, view: &mut View) {
        view.hides_objects();
        let jobs = if self.work.is_some() { self.jobs.sorted() } else { Vec::new() };
        let of_queue = jobs.iter().filter(|(_, job)| matches!(job.origin, Origin::Queue { .. }));
        of_queue.for_each(|(_, job)| view.captured(job.request.clone()));
        if !self.jobs.is_empty() {
            let waiting: usize = self.entry.iter().map(GateLine::waiting).sum();
            view.waits_for(format!("serves {} requests, and {waiting} wait", self.jobs.len() - waiting));
        }
    }
}
