//! A client: it assigns operations to its sessions, and takes the results of their attempts.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use partita_call::{Attempt, Balance, Directive, Done, Guard, Next, Policy, Reason, Ticket};
use partita_host::{
    Activity, CallError, CallId, CausalContext, Directory, EndpointId, GuardAccount, Headers, IdempotencyKey, Key,
    NodeId, Occupancy, ReadPreference, Reply, Request, RequestSizes, SpanId, Terms, Value,
};
use partita_kernel::{Sampler, Span, SplitMix64, StreamClash, Streams, Table, Time, stable_hash};

use super::guarded::GuardedCalls;
use super::operations::seen;
use super::plan::{OperationSource, Planned};
use super::recording::UnstartedOperation;
use super::schedule::ArrivalSchedule;
use super::session::{ClientSessions, EndedOperation, OperationStep, RunningOperation, Session};
use super::targets::ClientTargets;
use super::{Answers, Arrivals, ClientSettings, Generated, Inserts, Outcome, ScriptedOperation, Workload};

/// A client of a running load.
#[derive(Clone, Debug)]
pub(super) struct Client {
    pub(super) node: NodeId,
    pub(super) name: String,
    pub(super) stop: Time,
    pub(super) plan: OperationSource,
    /// The operations that a surge adds, and its load.
    pub(super) surge: Option<OperationSource>,
    load_ppb: u64,
    surges: u64,
    generated: Option<Generated>,
    index: u32,
    targets: ClientTargets,
    policy: Policy,
    /// Its calls, if they go through guards; then its sessions have no connections of their own.
    pub(super) guarded: Option<GuardedCalls>,
    answers: Answers,
    inserts: Inserts,
    pub(super) reads: ReadPreference,
    /// The sizes of the operations that have none of their own.
    pub(super) sizes: RequestSizes,
    /// Whether the headers of its requests name their session.
    pub(super) names_sessions: bool,
    timeout: Span,
    /// The distribution of its operations' timeouts, and the seed of its draws.
    pub(super) patience: Option<(Sampler, u64)>,
    pub(super) schedule: Option<Arc<ArrivalSchedule>>,
    /// How many sessions it may have.
    limit: usize,
    pub(super) sessions: ClientSessions,
    /// The use of its sessions by the operations that have ended.
    pub(super) occupancy: Occupancy,
    /// The sessions that can take any operation.
    free: BTreeSet<u32>,
    /// Operations that wait for any session.
    waiting: VecDeque<Planned>,
    /// The last value that the client has seen of each object.
    seen: Table<u64, Value>,
    /// The latest causal context of each object.
    contexts: BTreeMap<Key, CausalContext>,
    /// The number of the next session that it opens, unique in the run.
    next_session: u64,
    /// Whether it has crashed and is still down.
    is_down: bool,
    /// Operations that never started because it crashed or was down, each with the time at which it was lost.
    lost: Vec<(Planned, Time)>,
    /// The endpoints of the operations of its script, by their numbers.
    pub(super) endpoints: BTreeMap<u64, EndpointId>,
}

/// Returns the timeout of an operation. Its draw depends only on its number, so a script repeats it.
fn timeout_of(number: u64, most: Span, patience: Option<&(Sampler, u64)>) -> Span {
    let drawn = |(sampler, seed): &(Sampler, u64)| sampler.sample(&mut SplitMix64::new(stable_hash(&(seed, number))));
    patience.map_or(most, |patience| drawn(patience).clamp(Span::from_nanos(1), most))
}

/// The load without a surge.
const USUAL_LOAD: u64 = 1_000_000_000;

/// How many bits of a session's number count the sessions of one client; the bits above are the client's.
const SESSION_BITS: u32 = 40;

/// The position of a load's number in a session's number: above the 20 bits of the client, and below the bit of derived keys.
const LOAD_SHIFT: u32 = SESSION_BITS + 20;

/// What a session does after an answer.
#[derive(Debug)]
pub(super) enum Reaction {
    Retry { number: u64, after: Span, attempt: Attempt },
    End(Box<EndedOperation>),
}

impl Client {
    pub(super) fn new(
        index: u32,
        node: NodeId,
        settings: ClientSettings,
        streams: &mut Streams,
    ) -> Result<Self, StreamClash> {
        let plan = OperationSource::new(index, &settings, streams)?;
        let limit = match &settings.workload {
            Workload::Generated(generated) => match generated.arrivals {
                Arrivals::Open { sessions, .. } => sessions,
                Arrivals::ClosedLoop { sessions, .. } => Some(sessions),
            },
            Workload::Scripted(_) => None,
        };
        let generated =
            if let Workload::Generated(generated) = &settings.workload { Some(generated.clone()) } else { None };
        let ClientSettings { name, targets, prefer, policy, answers, inserts, timeout, stop, .. } = settings;
        Ok(Self {
            node,
            name,
            stop,
            plan,
            surge: None,
            load_ppb: USUAL_LOAD,
            surges: 0,
            generated,
            index,
            targets: ClientTargets::new(targets.into(), prefer),
            policy,
            guarded: None,
            answers,
            inserts,
            reads: ReadPreference::Primary,
            sizes: RequestSizes::default(),
            names_sessions: false,
            timeout,
            patience: None,
            schedule: None,
            limit: limit.map_or(usize::MAX, |limit| limit.get() as usize),
            sessions: ClientSessions::default(),
            occupancy: Occupancy { places: limit.map_or(0, |limit| limit.get().into()), ..Occupancy::default() },
            free: BTreeSet::new(),
            waiting: VecDeque::new(),
            seen: Table::new(),
            contexts: BTreeMap::new(),
            next_session: u64::from(index) << SESSION_BITS,
            is_down: false,
            lost: Vec::new(),
            endpoints: BTreeMap::new(),
        })
    }

    /// Adapts to a load in billionths of the usual one, and returns whether it has changed.
    pub(super) fn follow_load(&mut self, load_ppb: u64, now: Time, seed: u64) -> bool {
        let has_changed = std::mem::replace(&mut self.load_ppb, load_ppb) != load_ppb;
        if has_changed {
            self.surge = None;
        }
        if has_changed && load_ppb > USUAL_LOAD {
            self.surges += 1;
            let surge = (self.surges, load_ppb);
            let generated = self.generated.as_ref();
            self.surge =
                generated.and_then(|it| OperationSource::surge((self.index, &self.name), it, surge, now, seed));
            self.surge.iter_mut().for_each(|surge| surge.follow(self.schedule.as_ref()));
        }
        has_changed
    }

    /// Lets its calls go through guards.
    pub(super) fn guard(&mut self, guards: Arc<[Guard]>, balance: Balance, seed: u64) {
        self.guarded = Some(GuardedCalls::new(guards, &self.targets, (self.node, balance), (seed, &self.name)));
    }

    /// Crashes the client, which loses its state and its waiting operations. Open operations end as unknown, and every session is
    /// replaced by a new one, as after any unknown outcome.
    pub(super) fn crash(&mut self, now: Time) -> Vec<EndedOperation> {
        self.is_down = true;
        self.seen.clear();
        self.contexts.clear();
        self.guarded.iter_mut().for_each(|guarded| guarded.reset(&self.targets, now));
        self.lost.extend(self.waiting.drain(..).map(|planned| (planned, now)));
        let mut ended = Vec::new();
        for (place, session) in self.sessions.iter_mut() {
            match session.end(place, Outcome::Info(Reason::ClientCrashed.to_string()), now) {
                Some(end) => ended.push(end),
                None => session.replaced += 1,
            }
            self.lost.extend(session.waiting.drain(..).map(|planned| (planned, now)));
            session.driver = self.targets.connect(session.shard, place, self.policy);
            session.other_drivers.clear();
            session.id = self.next_session;
            session.began = 0;
            self.next_session += 1;
            self.free.insert(place);
        }
        ended
    }

    /// The requests of the operations under way.
    pub(super) fn open_requests(&self) -> impl Iterator<Item = &Request> {
        self.sessions.iter().filter_map(|session| Some(&session.running.as_ref()?.planned.request))
    }

    /// Returns the earliest due time among the operations that may count, and that have not ended.
    pub(super) fn first_unfinished(&self) -> Option<Time> {
        let overdue = self.lost.iter().filter(|(planned, lost)| lost.since(planned.at) > self.timeout);
        let of_sessions = self.sessions.iter().flat_map(|session| {
            session.running.iter().map(|running| &running.planned).chain(session.waiting.front())
        });
        of_sessions.chain(self.waiting.front()).chain(overdue.map(|(planned, _)| planned)).map(|it| it.at).min()
    }

    /// Multiplies the timeout of later operations. In new sessions, one attempt may take all of it.
    pub(super) const fn stretch_timeout(&mut self, factor: u64) {
        self.timeout = self.timeout.times(factor);
        self.policy.attempt_timeout = None;
    }

    /// Restarts the client.
    pub(super) const fn restart(&mut self) {
        self.is_down = false;
    }

    /// Finds an idle session for an arriving operation. Without one the operation waits; if the client is down, it is lost.
    pub(super) fn place(&mut self, planned: Planned) -> Option<(u32, Planned)> {
        if self.is_down {
            let at = planned.at;
            self.lost.push((planned, at));
            return None;
        }
        if let Some(place) = planned.session {
            let session = self.session(place, None);
            if session.running.is_none() {
                return Some((place, planned));
            }
            session.waiting.push_back(planned);
            return None;
        }
        if let Some(place) = self.free.pop_first() {
            return Some((place, planned));
        }
        match self.sessions.unused() {
            Some(place) if self.sessions.len() < self.limit => Some((place, planned)),
            _ => {
                self.waiting.push_back(planned);
                None
            }
        }
    }

    /// Returns the session of this number, and opens it if necessary. It is connected to the current targets in a shard, by default
    /// that of its last operation.
    fn session(&mut self, place: u32, shard: Option<usize>) -> &mut Session {
        let Self { sessions, targets, policy, next_session, .. } = self;
        let session = sessions.get_or_open(place, || {
            *next_session += 1;
            Session::new(*next_session - 1, targets.connect(0, place, *policy))
        });
        if let Some(shard) = shard.filter(|&shard| shard != session.shard) {
            let driver =
                session.other_drivers.remove(&shard).unwrap_or_else(|| targets.connect(shard, place, *policy));
            let last = (std::mem::replace(&mut session.shard, shard), std::mem::replace(&mut session.driver, driver));
            session.other_drivers.insert(last.0, last.1);
        }
        session.driver.retarget(targets.listed(session.shard), targets.first_of(session.shard, place));
        session
    }

    /// Describes an operation that never started, and waited for a session until a time. One that may run on any session is given to
    /// the first, which is as busy as all others if the operation has to wait. It asks the first target of its session.
    pub(super) fn unstarted(&self, planned: Planned, until: Time, is_client_down: bool) -> UnstartedOperation {
        let Planned { number, at, session, request, answers, asks, sizes, .. } = planned;
        let session = session.unwrap_or(0);
        let asks = asks.or_else(|| Some(self.targets.first_of(self.targets.shard_for(&request), session)));
        let planned = ScriptedOperation { number, session: Some(session), at, request, answers, asks, sizes };
        // No operation starts after the end of the load, so a later wait is nobody's fault.
        UnstartedOperation { client: self.index, planned, waited: until.min(self.stop).since(at), is_client_down }
    }

    /// Starts an operation on an idle session. Returns the attempt to send, unless guards direct the sending.
    pub(super) fn start(&mut self, place: u32, mut planned: Planned, span: SpanId, now: Time) -> Option<Attempt> {
        if self.plan.is_generated() {
            self.fill_in(&mut planned.request);
        }
        let request = match planned.request {
            Request::Insert { key, .. } if self.inserts == Inserts::ByClient => Request::Read { key },
            ref other => other.clone(),
        };
        let timeout = timeout_of(planned.number, self.timeout, self.patience.as_ref());
        // The read that prepares an insert goes to the primary.
        let reads = if planned.request.is_read() { self.reads } else { ReadPreference::Primary };
        let is_spread = self.targets.directory.allows_any_replica(self.targets.all[0], &request, reads);
        let prefer = self.targets.prefer;
        // A session that was chosen for the operation has left the free ones already.
        if planned.session.is_some() {
            self.free.remove(&place);
        }
        let shard = self.targets.shard_for(&request);
        let asks = self.targets.if_listed(shard, planned.asks);
        if let Some(guarded) = &mut self.guarded {
            guarded.begin(place, (&request, reads), timeout, asks.or(prefer), now);
        }
        let session = self.session(place, Some(shard));
        session.began += 1;
        let attempt = if is_spread {
            session.driver.begin_at_any(&request, timeout, asks.or(prefer), planned.number)
        } else {
            asks.into_iter().for_each(|target| session.driver.turn_to(target));
            session.driver.begin(&request, timeout)
        };
        let step = OperationStep { request, began: now, seen: None };
        session.running = Some(RunningOperation {
            planned,
            invoked: now,
            // Two take no more memory than one.
            contacts: Vec::with_capacity(2),
            replica: None,
            calls: Vec::with_capacity(1),
            step,
            span,
        });
        self.guarded.is_none().then_some(attempt)
    }

    /// Notes that the session's operation is sent to a node, and returns the request and its terms.
    pub(super) fn contact(&mut self, place: u32, to: NodeId) -> Option<(Request, Terms)> {
        let session = self.sessions.get_mut(place)?;
        let key = session.key();
        let running = session.running.as_mut()?;
        running.contacts.push(to);
        running.replica = Some(to);
        let (OperationStep { request, seen, .. }, answers) = (&running.step, running.planned.answers);
        let usual = if request.is_read() { self.answers.read } else { self.answers.write };
        let terms = Terms {
            idempotency: Some(key),
            answers: answers.or(usual),
            seen: seen.clone().or_else(|| request.key().and_then(|key| self.contexts.get(&key).cloned())),
        };
        Some((request.clone(), terms))
    }

    /// Returns the headers of a session's request. They name the operation if `load`, the number of the load, is given.
    pub(super) fn headers(&self, place: u32, load: Option<u32>) -> Headers {
        let Some(Session { id, running: Some(running), .. }) = self.sessions.get(place) else {
            return Headers::default();
        };
        let named = |load: u32| {
            // The probes of a later load reuse the numbers of operations.
            let operation = Headers::operation_id(&self.name, running.planned.number) ^ u64::from(load) << 1;
            Headers::of_operation(operation, running.is_preparing().into())
        };
        let headers = load.map_or_else(Headers::default, named).with_endpoint(running.planned.endpoint);
        let headers = headers.with_reads((!running.is_preparing()).then_some(self.reads));
        let headers = headers.with_sizes(running.planned.sizes.unwrap_or(self.sizes));
        if self.names_sessions { headers.in_session(*id) } else { headers }
    }

    /// The span of the operation that a session runs.
    pub(super) fn span(&self, place: u32) -> SpanId {
        let running = self.sessions.get(place).and_then(|session| session.running.as_ref());
        running.map(|running| running.span).unwrap_or_default()
    }

    /// Takes the waits and refusals of its guards in their last step, each with the span of its operation.
    pub(super) fn take_activities(&mut self) -> Vec<(SpanId, Activity)> {
        let of_sessions = self.guarded.as_mut().map(GuardedCalls::take_activities).unwrap_or_default();
        of_sessions.into_iter().map(|(place, activity)| (self.span(place), activity)).collect()
    }

    /// Takes the reads that its guards did not send in their last step: the key, the callee, and whether one of the client's own
    /// limits was the reason.
    pub(super) fn take_unsent_reads(&mut self) -> impl Iterator<Item = (IdempotencyKey, NodeId, bool)> {
        let sessions = &self.sessions;
        self.guarded.iter_mut().flat_map(GuardedCalls::take_withheld).filter_map(
            move |(place, callee, is_own_limit)| {
                let session = sessions.get(place)?;
                session.running.as_ref()?.step.request.is_read().then_some((session.key(), callee, is_own_limit))
            },
        )
    }

    /// Records the id of a session's call.
    pub(super) fn asked(&mut self, place: u32, call: CallId) {
        if let Some(running) = self.sessions.get_mut(place).and_then(|session| session.running.as_mut()) {
            running.calls.push(call);
        }
    }

    /// Puts what the client has seen of the object into a request that depends on it.
    fn fill_in(&self, request: &mut Request) {
        match request {
            Request::CompareAndSet { key, expected, .. } => {
                *expected = self.seen.get(key.0).cloned().unwrap_or_default();
            }
            Request::Release { key, token } => {
                if let Some(&Value::Int(given)) = self.seen.get(key.0) {
                    *token = given;
                }
            }
            _ => {}
        }
    }

    /// Handles the result of a session's last attempt, with the causal context of the reply.
    pub(super) fn react(
        &mut self,
        place: u32,
        result: Result<Reply, CallError>,
        seen_by_it: Option<CausalContext>,
        now: Time,
    ) -> Option<Reaction> {
        self.note_seen(place, seen_by_it.as_ref());
        let found_none_ready = self.has_no_ready_replica();
        let session = self.sessions.get_mut(place)?;
        session.found_none_ready = found_none_ready;
        session.driver.retarget(self.targets.listed(session.shard), self.targets.first_of(session.shard, place));
        let running = session.running.as_ref()?;
        let number = running.planned.number;
        match session.driver.next(result, now.since(running.step.began)) {
            Next::Try { after, attempt } => Some(Reaction::Retry { number, after, attempt }),
            Next::Done(done) => self.conclude(place, done, seen_by_it, now),
        }
    }

    /// Stores the causal context of the object that a session has asked for.
    fn note_seen(&mut self, place: u32, seen: Option<&CausalContext>) {
        let Some(seen) = seen else { return };
        let running = self.sessions.get(place).and_then(|session| session.running.as_ref());
        self.contexts.extend(running.and_then(|running| Some((running.planned.request.key()?, seen.clone()))));
    }

    /// Takes the end of a step of a session's operation. Guards begin the next one, if there is one, at once.
    fn conclude(&mut self, place: u32, done: Done, seen_by_it: Option<CausalContext>, now: Time) -> Option<Reaction> {
        let session = self.sessions.get_mut(place)?;
        let running = session.running.as_mut()?;
        let number = running.planned.number;
        let outcome = match done {
            Done::Ok(value) => match running.next_step(&value) {
                Some(request) => {
                    let patience =
                        timeout_of(number, self.timeout, self.patience.as_ref()) - now.since(running.invoked);
                    let attempt = session.driver.begin(&request, patience);
                    if let Some(guarded) = &mut self.guarded {
                        guarded.begin(place, (&request, ReadPreference::Primary), patience, self.targets.prefer, now);
                    }
                    // Other sessions may have seen more by now than is merged here.
                    running.step = OperationStep { request, began: now, seen: Some(seen_by_it.unwrap_or_default()) };
                    session.began += 1;
                    return Some(Reaction::Retry { number, after: Span::ZERO, attempt });
                }
                None => Outcome::Ok(value),
            },
            Done::No(value) => Outcome::No(value),
            Done::NotDone(reason) => Outcome::Fail(reason),
            // The operation has only read so far, so it certainly had no effect.
            Done::Unknown(reason) if running.is_preparing() => Outcome::Fail(reason),
            Done::Unknown(reason) => Outcome::Info(reason),
        };
        let ended = session.end(place, outcome, now)?;
        if matches!(ended.outcome, Outcome::Info(_)) {
            session.id = self.next_session;
            session.began = 0;
            self.next_session += 1;
        }
        if let Outcome::Ok(found) | Outcome::No(found) = &ended.outcome {
            let took_effect = matches!(ended.outcome, Outcome::Ok(_));
            if let Some((key, value)) = seen(&ended.planned.request, took_effect, found) {
                self.seen.insert(key.0, value.clone());
            }
        }
        Some(Reaction::End(Box::new(ended)))
    }

    /// Returns the statistics of the client's guards.
    pub(super) fn guards(&self, now: Time) -> impl Iterator<Item = GuardAccount> + '_ {
        self.guarded.iter().flat_map(move |guarded| guarded.accounts(now))
    }

    /// Returns the levels of the client's guards, for charts.
    pub(super) fn levels(&self, now: Time) -> impl Iterator<Item = (&'static str, u64)> + '_ {
        self.guarded.iter().flat_map(move |guarded| guarded.levels(now))
    }

    /// Returns the name of the figure of ejections, and their number since the last call.
    pub(super) fn take_ejections(&mut self) -> Option<(&'static str, u64)> {
        self.guarded.as_mut()?.take_ejections()
    }

    /// Updates the client's copy of the directory.
    pub(super) fn refresh(&mut self, directory: &Directory) {
        if self.targets.directory != *directory {
            self.targets.directory = directory.clone();
            self.relist();
        }
    }

    /// Whether health probes have left its service without a replica to call.
    pub(super) fn has_no_ready_replica(&self) -> bool {
        self.targets.directory.has_no_ready_replica(self.targets.all[0])
    }

    /// Returns a retry that is due. If it was planned while no replica was ready, it goes to one that is ready now.
    pub(super) fn redirect_if_stale(&mut self, place: u32, attempt: Attempt, directory: &Directory) -> Attempt {
        self.refresh(directory);
        let Some(session) = self.sessions.get_mut(place).filter(|session| session.found_none_ready) else {
            return attempt;
        };
        let listed = self.targets.if_listed(session.shard, Some(attempt.to));
        let to = listed.unwrap_or_else(|| self.targets.first_of(session.shard, place));
        session.driver.turn_to(to);
        Attempt { to, ..attempt }
    }

    fn relist(&mut self) {
        self.targets.relist();
        self.guarded.iter_mut().for_each(|guarded| guarded.follow(&self.targets));
    }

    /// Puts the number of the load into the session ids, so that the same client in another load has different ids.
    pub(super) fn separate_sessions(&mut self, load: u32) {
        self.next_session |= u64::from(load) << LOAD_SHIFT;
    }

    /// Whether the client's calls go through guards.
    pub(super) const fn is_guarded(&self) -> bool {
        self.guarded.is_some()
    }

    /// Gives the guards the result of a request, by the lower half of its tag.
    pub(super) fn answered(&mut self, tag: u32, result: Result<&Reply, CallError>, now: Time) {
        let Some((place, replica)) = self.guarded.as_mut().and_then(|it| it.answered(tag, result, now)) else {
            return;
        };
        if let Some(running) = self.sessions.get_mut(place).and_then(|session| session.running.as_mut()) {
            running.replica = Some(replica);
        }
    }

    /// Tells the guards that a timer of theirs has fired.
    pub(super) fn woken(&mut self, ticket: Ticket, now: Time) {
        self.guarded.iter_mut().for_each(|guarded| guarded.woken(ticket, now));
    }

    /// Returns the next directive of the guards.
    pub(super) fn next_directive(&mut self) -> Option<Directive> {
        self.guarded.as_mut()?.next_directive()
    }

    /// The session of a call that the guards send, and the lower half of its tag.
    pub(super) fn route_call(&mut self, call: u64, ticket: Ticket, to: NodeId) -> Option<(u32, u32)> {
        self.guarded.as_mut()?.route(call, ticket, to)
    }

    /// Whether a call through guards is a read.
    pub(super) fn reads(&self, call: u64) -> bool {
        let session = self.guarded.as_ref().and_then(|guarded| guarded.session(call));
        let running = session.and_then(|place| self.sessions.get(place)?.running.as_ref());
        running.is_some_and(|running| running.step.request.is_read())
    }

    /// Handles the end of a call through guards, and returns its session with the reaction.
    pub(super) fn finish(
        &mut self,
        call: u64,
        done: Done,
        seen_by_it: Option<&CausalContext>,
        now: Time,
    ) -> Option<(u32, Reaction)> {
        let place = self.guarded.as_mut()?.finish(call)?;
        self.note_seen(place, seen_by_it);
        Some((place, self.conclude(place, done, seen_by_it.cloned(), now)?))
    }

    /// Returns the next operation for an idle session. If none is waiting, marks the session as free.
    pub(super) fn next_waiting(&mut self, place: u32) -> Option<Planned> {
        let waiting = self.sessions.get_mut(place)?.waiting.pop_front().or_else(|| self.waiting.pop_front());
        if waiting.is_none() {
            self.free.insert(place);
        }
        waiting
    }

    /// Ends the open operations because the run is over, and returns them with those that have not started.
    pub(super) fn close(&mut self, now: Time) -> (Vec<EndedOperation>, Vec<UnstartedOperation>) {
        let (mut open, mut waiting) = (Vec::new(), std::mem::take(&mut self.waiting));
        for (place, session) in self.sessions.iter_mut() {
            open.extend(session.end(place, Outcome::Info(Reason::OpenAtEnd.to_string()), now));
            waiting.extend(session.waiting.drain(..));
        }
        let lost = std::mem::take(&mut self.lost).into_iter().map(|(planned, at)| self.unstarted(planned, at, true));
        (open, lost.chain(waiting.into_iter().map(|planned| self.unstarted(planned, now, false))).collect())
    }
}
