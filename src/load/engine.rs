//! All clients of a run, driven by a simulation.

mod on_demand;
mod pacing;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use partita_call::{Attempt, Balance, Directive, Guard, Ticket};
use partita_host::{
    Activity, CallError, CausalContext, EndpointId, GuardAccount, IdempotencyKey, NodeId, Occupancy, ReadPreference,
    Reply, Request, RequestSizes, Simulation, SpanOutcome, class,
};
use partita_kernel::{Gather, Sampler, Span, Streams, Time, stable_hash};

pub use self::on_demand::Wanted;
use self::pacing::WaitingRetries;
use super::client::{Client, Reaction};
use super::operations::MOST_CLIENTS;
use super::plan::{OperationSource, Planned, SURGE};
use super::schedule::ArrivalSchedule;
use super::session::EndedOperation;
use super::{ClientSettings, LoadError, Outcome, Recording, Workload};

/// The clients of a run.
///
/// The driver of the simulation calls [`Self::schedule`] once before the first step, [`Self::wake`] for each
/// [`Step::Token`](partita_host::Step::Token) of [`class::CLIENT`], [`Self::answer`] for each
/// [`Step::Answer`](partita_host::Step::Answer), [`Self::turn`] where clients can crash, and [`Self::finish`] at the end.
///
/// Clients that act at the same instant are ordered by (client, number of the operation), not by when the actions were planned.
/// This makes a run and its script agree.
#[derive(Clone, Debug, Default)]
pub struct Load {
    clients: Vec<Client>,
    by_node: BTreeMap<NodeId, u32>,
    /// The pending actions, by (instant, client, number of the operation).
    due: BTreeMap<(Time, u32, u64), Due>,
    /// When guards want to be woken, by client and ticket, and the same by time.
    wakes: BTreeMap<(u32, Ticket), Time>,
    wakes_by_time: BTreeSet<(Time, u32, Ticket)>,
    seed: u64,
    recording: Recording,
    open: usize,
    /// The upper half of the tags of its calls.
    number: u32,
    /// Whether the headers of requests name their operation.
    names_operations: bool,
    waiting_retries: Option<WaitingRetries>,
    /// Whether a client has a guard or a balancing rule that a user may have written.
    has_own_policies: bool,
}

/// What a client does at an instant.
#[derive(Clone, Debug)]
enum Due {
    Arrival(Planned),
    Retry { session: u32, attempt: Attempt },
}

/// The token that is scheduled for each pending action. One value is enough, because the action is looked up in `due`.
const TOKEN: u64 = 0;

/// The least time between the attempts of a session while no replica is ready. They fail at once, so a closed loop would stop the clock.
const WAIT_FOR_REPLICA: Span = Span::from_millis(1);

impl Load {
    /// Returns the load of these clients, each with its node, for the run with this `seed`.
    ///
    /// # Errors
    /// If settings do not make sense; see [`LoadError`].
    pub fn new(settings: Vec<(NodeId, ClientSettings)>, seed: u64) -> Result<Self, LoadError> {
        if settings.len() > MOST_CLIENTS {
            return Err(LoadError::TooManyClients);
        }
        let mut streams = Streams::new(seed);
        let mut names = BTreeSet::new();
        let mut clients = Vec::with_capacity(settings.len());
        let mut by_node = BTreeMap::new();
        for (index, (node, settings)) in (0..).zip(settings) {
            if !names.insert(settings.name.clone()) || by_node.insert(node, index).is_some() {
                return Err(LoadError::NameTaken(settings.name));
            }
            check(&settings)?;
            clients.push(Client::new(index, node, settings, &mut streams).map_err(LoadError::Stream)?);
        }
        Ok(Self { clients, by_node, seed, ..Self::default() })
    }

    /// Lets all calls of a client go through guards, which its sessions share, instead of by its [`Policy`](partita_call::Policy).
    pub fn guard(&mut self, client: NodeId, guards: Arc<[Guard]>, balance: Balance) {
        let is_own = |guard: &Guard| {
            matches!(guard, Guard::Gate(_) | Guard::Repeater(_) | Guard::NamedGate(..) | Guard::NamedRepeater(..))
        };
        self.has_own_policies |= balance.rule.is_some() || guards.iter().any(is_own);

        let seed = self.seed;
        if let Some(&client) = self.by_node.get(&client) {
            self.client(client).guard(guards, balance, seed);
        }
    }

    /// Sets the read preference of a client, and whether its requests name their session.
    pub fn set_reads(&mut self, client: NodeId, reads: ReadPreference, names_sessions: bool) {
        if let Some(&client) = self.by_node.get(&client) {
            let client = self.client(client);
            (client.reads, client.names_sessions) = (reads, names_sessions);
        }
    }

    /// Sets the sizes of a client's requests, unless its log or its script has them.
    pub fn set_sizes(&mut self, client: NodeId, sizes: RequestSizes) {
        if let Some(&client) = self.by_node.get(&client) {
            self.client(client).sizes = sizes;
        }
    }

    /// Lets the closed loop of a client end after this many operations.
    pub fn limit_operations(&mut self, client: NodeId, operations: u64) {
        if let Some(&client) = self.by_node.get(&client) {
            self.client(client).plan.limit(operations);
        }
    }

    /// Lets an open load whose rate is 1/s follow a schedule.
    pub fn follow_schedule(&mut self, client: NodeId, schedule: Arc<ArrivalSchedule>) {
        if let Some(&client) = self.by_node.get(&client) {
            self.client(client).plan.follow(Some(&schedule));
            self.client(client).schedule = Some(schedule);
        }
    }

    /// Draws the timeout of each operation of a client, up to its `timeout`.
    pub fn set_patience(&mut self, client: NodeId, patience: Sampler) {
        if let Some(&client) = self.by_node.get(&client) {
            let (seed, client) = (self.seed, self.client(client));
            client.patience = Some((patience, stable_hash(&(seed, "client patience", &client.name))));
        }
    }

    /// Sets the number that tells its calls from those of other loads in the same simulation. The default is 0.
    #[must_use]
    pub fn numbered(self, number: u32) -> Self {
        Self { number, ..self }
    }

    /// Makes its idempotency keys differ from those of other loads. The numbers of the loads must be below 8.
    pub fn separate_keys(&mut self) {
        self.clients.iter_mut().for_each(|client| client.separate_sessions(self.number));
    }

    /// Lets the headers of requests name their operation, from which side calls derive their own requests.
    pub const fn name_operations(&mut self) {
        self.names_operations = true;
    }

    /// Leaves the contacts, the calls and the script out of the recording. Call this before the first operation ends.
    pub const fn omit_details(&mut self) {
        self.recording.omits_details = true;
    }

    /// Leaves the idempotency keys out of the recording. Only the checks of data need them.
    pub const fn omit_keys(&mut self) {
        self.recording.omits_keys = true;
    }

    /// Gives the operations of a client's script their endpoints, by their numbers.
    pub fn set_endpoints(&mut self, client: NodeId, endpoints: BTreeMap<u64, EndpointId>) {
        if let Some(&client) = self.by_node.get(&client) {
            self.client(client).endpoints = endpoints;
        }
    }

    /// Whether the call with this tag belongs to this load.
    pub const fn has_asked(&self, tag: u64) -> bool {
        tag >> u32::BITS == self.number as u64
    }

    /// Whether something is to be done by `now`.
    pub fn is_due(&self, now: Time) -> bool {
        self.due.first_key_value().is_some_and(|(&(at, ..), _)| at <= now)
            || self.wakes_by_time.first().is_some_and(|&(at, ..)| at <= now)
    }

    /// Plans the first operations.
    pub fn schedule(&mut self, simulation: &mut Simulation) {
        for client in 0..self.by_node.len() as u32 {
            for planned in self.client(client).plan.first() {
                self.plan(simulation, client, planned);
            }
        }
    }

    /// Performs the earliest action that is due. Call it for each token of [`class::CLIENT`].
    pub fn wake(&mut self, simulation: &mut Simulation) {
        if !self.has_own_policies {
            return self.perform_due_action(simulation);
        }

        let due = self.due.keys().next().filter(|&&(at, ..)| at <= simulation.now()).map(|&(_, client, _)| client);
        let Some(client) = due.or_else(|| Some(self.wakes_by_time.first()?.1)) else { return };
        simulation.act_as_client(self.client(client).node, |simulation| self.perform_due_action(simulation));
    }

    fn perform_due_action(&mut self, simulation: &mut Simulation) {
        let now = simulation.now();
        let Some(first) = self.due.first_entry().filter(|first| first.key().0 <= now) else {
            return self.wake_guards(simulation);
        };
        let ((_, client, _), due) = first.remove_entry();
        match due {
            Due::Retry { session, attempt } => {
                let attempt = self.client(client).redirect_if_stale(session, attempt, simulation.client_directory());
                self.retry(simulation, client, session, attempt);
            }
            Due::Arrival(planned) => {
                let client_state = self.client(client);
                client_state.refresh(simulation.client_directory());
                simulation.count_operation(client_state.node);
                let is_of_surge = planned.number >= SURGE;
                if is_of_surge {
                    simulation.touch_surge(client_state.node);
                }
                // A script lists the operations of surges among the others.
                let next = if is_of_surge && client_state.plan.is_generated() {
                    client_state.surge.as_mut().and_then(OperationSource::after_arrival)
                } else {
                    client_state.plan.after_arrival()
                };
                if let Some(next) = next {
                    self.plan(simulation, client, next);
                }
                if let Some((session, planned)) = self.client(client).place(planned) {
                    self.start(simulation, client, session, planned);
                }
            }
        }
    }

    /// Handles the result of a client's call, and ignores the calls of other loads. `tag` is the call's tag, and `seen` is the
    /// causal context that came with the reply.
    pub fn answer(
        &mut self,
        simulation: &mut Simulation,
        client: NodeId,
        tag: u64,
        result: Result<Reply, CallError>,
        seen: Option<CausalContext>,
    ) {
        if self.has_own_policies {
            simulation.act_as_client(client, |simulation| self.take_answer(simulation, client, tag, result, seen));
        } else {
            self.take_answer(simulation, client, tag, result, seen);
        }
    }

    #[inline]
    fn take_answer(
        &mut self,
        simulation: &mut Simulation,
        client: NodeId,
        tag: u64,
        result: Result<Reply, CallError>,
        seen: Option<CausalContext>,
    ) {
        let Some(&client) = self.by_node.get(&client).filter(|_| self.has_asked(tag)) else { return };
        let now = simulation.now();
        self.client(client).refresh(simulation.client_directory());
        if self.client(client).is_guarded() {
            self.client(client).answered(tag as u32, result.as_ref().map_err(|&error| error), now);
            return self.follow(simulation, client, seen.as_ref());
        }
        // The lower half of a tag is the session.
        let session = tag as u32;
        let reaction = self.client(client).react(session, result, seen, now);
        self.react(simulation, (client, session), reaction, Span::ZERO);
    }

    /// Acts on the result of an attempt without guards. A retry waits at least `least_wait`.
    fn react(
        &mut self,
        simulation: &mut Simulation,
        (client, session): (u32, u32),
        reaction: Option<Reaction>,
        least_wait: Span,
    ) {
        let now = simulation.now();
        match reaction {
            None => {}
            Some(Reaction::Retry { after, attempt, .. }) if after.max(least_wait).is_zero() => {
                self.retry(simulation, client, session, attempt);
            }
            Some(Reaction::Retry { number, after, attempt }) => {
                let after = after.max(least_wait);
                let state = self.client(client);
                simulation.record_activity(state.node, state.span(session), Activity::Backoff(after));
                self.due.insert((now + after, client, number), Due::Retry { session, attempt });
                simulation.schedule_token(now + after, class::CLIENT, TOKEN);
            }
            Some(Reaction::End(ended)) => self.end(simulation, client, session, *ended),
        }
    }

    /// Adjusts the rates of clients when a surge has begun or ended: see [`Simulation::load_ppb`].
    pub fn follow_surges(&mut self, simulation: &mut Simulation) {
        let (now, seed) = (simulation.now(), self.seed);
        for client in 0..self.by_node.len() as u32 {
            let state = self.client(client);
            if !state.follow_load(simulation.load_ppb(state.node), now, seed) {
                continue;
            }
            let next = state.surge.as_mut().and_then(OperationSource::after_arrival);
            let is_scripted = !state.plan.is_generated();
            self.due.retain(|&(_, of, number), due| {
                of != client || number < SURGE || is_scripted || !matches!(due, Due::Arrival(_))
            });
            if let Some(next) = next {
                self.plan(simulation, client, next);
            }
        }
    }

    /// Handles the crash or restart of a client: see [`Simulation::client_turns`]. Its open operations end as unknown, and its
    /// sessions get new ids. Operations that arrive while it is down never start.
    pub fn turn(&mut self, simulation: &mut Simulation, client: NodeId, is_up: bool) {
        let Some(&client) = self.by_node.get(&client) else { return };
        let now = simulation.now();
        if is_up {
            self.client(client).restart();
            let planned: BTreeSet<_> = self.planned(client).gather();
            for next in self.client(client).plan.again(now, &planned) {
                self.plan(simulation, client, next);
            }
            return;
        }
        self.due.retain(|&(_, of, _), due| of != client || matches!(due, Due::Arrival(_)));
        self.wakes.retain(|&(of, _), _| of != client);
        self.wakes_by_time.retain(|&(_, of, _)| of != client);
        self.client(client).refresh(simulation.client_directory());
        let ended = self.client(client).crash(now);
        self.open -= ended.len();
        ended.into_iter().for_each(|ended| self.recording.add(client, ended));
    }

    /// The sessions for which a client's next operation is planned.
    fn planned(&self, client: u32) -> impl Iterator<Item = u32> + '_ {
        self.due.iter().filter(move |((_, of, _), _)| *of == client).filter_map(|(_, due)| match due {
            Due::Arrival(planned) => planned.session,
            Due::Retry { .. } => None,
        })
    }

    /// How many operations have started and not ended.
    pub const fn open(&self) -> usize {
        self.open
    }

    /// How many operations have ended, without the folded ones.
    pub const fn ended(&self) -> usize {
        self.recording.ended()
    }

    /// The requests of all operations that have started, each with the number of its client.
    pub fn requests(&self) -> impl Iterator<Item = (u32, &Request)> {
        let ended = self.recording.history.operations.iter().map(|operation| (operation.client, &operation.request));
        let clients = (0..).zip(&self.clients);
        ended.chain(clients.flat_map(|(index, client)| client.open_requests().map(move |request| (index, request))))
    }

    /// For each session: the key of the operation that it runs.
    pub fn open_keys(&self) -> impl Iterator<Item = Option<IdempotencyKey>> {
        self.clients.iter().flat_map(|client| client.sessions.keys())
    }

    /// Returns the recording so far, and the time before which it has every operation that was due and counts.
    pub fn recording_to_fold(&mut self, now: Time) -> (&mut Recording, Time) {
        let complete_until = self.clients.iter().filter_map(Client::first_unfinished).fold(now, Time::min);
        (&mut self.recording, complete_until)
    }

    /// The work of the guards of all clients.
    pub fn guards(&self, now: Time) -> Vec<(NodeId, GuardAccount)> {
        self.clients.iter().flat_map(|client| client.guards(now).map(|account| (client.node, account))).collect()
    }

    /// Returns the use of the sessions of each client. Its backlog is the operations that have arrived and not ended.
    pub fn occupancies(&self, simulation: &Simulation) -> impl Iterator<Item = Occupancy> {
        self.clients.iter().map(|Client { node, occupancy, .. }| Occupancy {
            backlog: simulation.operations_of(*node).cast_signed() - occupancy.served,
            ..*occupancy
        })
    }

    /// Ends the run at `now` and returns its recording. Open operations end as unknown.
    pub fn finish(mut self, now: Time) -> Recording {
        let mut unstarted = Vec::new();
        for (index, client) in (0..).zip(&mut self.clients) {
            let (open, waiting) = client.close(now);
            open.into_iter().for_each(|ended| self.recording.add(index, ended));
            unstarted.extend(waiting);
        }
        for ((_, client, _), due) in self.due {
            if let Due::Arrival(planned) = due {
                unstarted.push(self.clients[client as usize].unstarted(planned, now, false));
            }
        }
        let names = self.clients.into_iter().map(|client| client.name).collect();
        self.recording.finish(names, unstarted)
    }

    fn client(&mut self, index: u32) -> &mut Client {
        &mut self.clients[index as usize]
    }

    /// Plans an operation, unless it would start after the client stops.
    fn plan(&mut self, simulation: &mut Simulation, client: u32, mut planned: Planned) {
        let at = planned.at;
        if at < self.client(client).stop {
            planned.endpoint = planned.endpoint.or(self.client(client).endpoints.get(&planned.number).copied());
            self.recording.note_endpoint(client, &planned);
            self.due.insert((at, client, planned.number), Due::Arrival(planned));
            simulation.schedule_token(at, class::CLIENT, TOKEN);
        }
    }

    fn start(&mut self, simulation: &mut Simulation, client: u32, session: u32, planned: Planned) {
        let Client { node, name, .. } = self.client(client);
        let span = simulation.begin_operation(*node, (name, planned.number), planned.at);
        let attempt = self.client(client).start(session, planned, span, simulation.now());
        self.open += 1;
        match attempt {
            Some(attempt) => self.send(simulation, client, session, attempt),
            None => self.follow(simulation, client, None),
        }
    }

    /// Carries out the directives of a client's guards. `seen` is the causal context of the reply that has just arrived.
    fn follow(&mut self, simulation: &mut Simulation, client: u32, seen: Option<&CausalContext>) {
        let now = simulation.now();
        loop {
            // The end of one call may begin another, which is a further step of the guards.
            let state = self.client(client);
            for (span, activity) in state.take_activities() {
                simulation.record_activity(state.node, span, activity);
            }
            let node = state.node;
            for (key, callee, is_own_limit) in state.take_unsent_reads() {
                simulation.note_unsent_client_read((node, callee), key, is_own_limit);
            }
            let Some(directive) = state.next_directive() else { break };
            match directive {
                Directive::Send { call, ticket, to, timeout } => {
                    let Some((session, tag)) = self.client(client).route_call(call, ticket, to) else { continue };
                    let Some(guarded) = &mut self.client(client).guarded else { continue };
                    let timeout = guarded
                        .time_for_attempt(ticket, timeout, || simulation.is_handshake_of_client_unanswered(node, to));
                    self.send_as(simulation, client, (session, tag), Attempt { to, timeout });
                }
                Directive::Wake { ticket, after } => {
                    self.forget(client, ticket);
                    self.wakes.insert((client, ticket), now + after);
                    self.wakes_by_time.insert((now + after, client, ticket));
                    simulation.schedule_token(now + after, class::CLIENT, TOKEN);
                }
                Directive::Forget { ticket } => self.forget(client, ticket),
                Directive::Refused { figure } => {
                    let node = self.client(client).node;
                    simulation.count(node, figure);
                }
                Directive::Waited { figure, time } => {
                    let node = self.client(client).node;
                    simulation.spend(node, figure, time);
                }
                Directive::Finish { call, done, is_degraded } => {
                    let done = if is_degraded { done.degraded(self.client(client).reads(call)) } else { done };
                    if let Some((session, Reaction::End(ended))) = self.client(client).finish(call, done, seen, now) {
                        self.end(simulation, client, session, *ended);
                    }
                }
                #[cfg(not(clippy))]
                _ => unreachable!("clippy checks that each variant has an arm"),
            }
        }
        if let Some((figure, ejections)) = self.client(client).take_ejections() {
            simulation.add_to_count(self.client(client).node, figure, ejections);
        }
        if simulation.trace().is_keeping() {
            self.draw(simulation, client);
        }
    }

    /// Draws the levels of a client's guards (free slots, tokens, budgets) as gauges.
    fn draw(&mut self, simulation: &mut Simulation, client: u32) {
        let (node, now) = (self.client(client).node, simulation.now());
        let levels: Vec<_> = self.client(client).levels(now).collect();
        levels.into_iter().for_each(|(name, level)| simulation.draw_gauge(node, name, level));
    }

    fn forget(&mut self, client: u32, ticket: Ticket) {
        if let Some(at) = self.wakes.remove(&(client, ticket)) {
            self.wakes_by_time.remove(&(at, client, ticket));
        }
    }

    /// Fires the earliest timer of any guard, if it is due.
    fn wake_guards(&mut self, simulation: &mut Simulation) {
        let now = simulation.now();
        let Some(&(_, client, ticket)) = self.wakes_by_time.first().filter(|&&(at, ..)| at <= now) else { return };
        self.forget(client, ticket);
        self.client(client).refresh(simulation.client_directory());
        self.client(client).woken(ticket, now);
        self.follow(simulation, client, None);
    }

    fn end(&mut self, simulation: &mut Simulation, client: u32, session: u32, ended: EndedOperation) {
        let outcome = match ended.outcome {
            Outcome::No(_) if ended.planned.request.is_read() => SpanOutcome::Degraded,
            Outcome::Ok(_) | Outcome::No(_) => SpanOutcome::Done,
            Outcome::Fail(_) | Outcome::Info(_) => SpanOutcome::Failed,
        };
        simulation.end_operation(ended.span, outcome);

        let occupancy = &mut self.client(client).occupancy;
        occupancy.work += u128::from(ended.completed.since(ended.invoked).as_nanos());
        occupancy.served += 1;

        self.recording.make_room(ended.completed, self.clients[client as usize].stop);
        self.recording.add(client, ended);
        self.open -= 1;
        self.go_on(simulation, client, session);
    }

    fn send(&mut self, simulation: &mut Simulation, client: u32, session: u32, attempt: Attempt) {
        if !simulation.client_directory().has_no_ready_replica(attempt.to) {
            return self.send_as(simulation, client, (session, session), attempt);
        }
        let state = self.client(client);
        simulation.record_activity(state.node, state.span(session), Activity::NoReadyReplica { callee: attempt.to });
        let reaction = state.react(session, Err(CallError::Refused), None, simulation.now());
        self.react(simulation, (client, session), reaction, WAIT_FOR_REPLICA);
    }

    /// Sends an attempt of a session. `tag` is the lower half of the call's tag.
    fn send_as(&mut self, simulation: &mut Simulation, client: u32, (session, tag): (u32, u32), attempt: Attempt) {
        let (number, names_operations) = (self.number, self.names_operations);
        let client = self.client(client);
        if let Some((request, terms)) = client.contact(session, attempt.to) {
            let tag = u64::from(number) << u32::BITS | u64::from(tag);
            simulation.resume_operation(client.span(session));
            let headers = client.headers(session, names_operations.then_some(number));
            let call = simulation.call_with_headers(
                (client.node, attempt.to),
                (request, terms),
                headers,
                attempt.timeout,
                tag,
            );
            client.asked(session, call);
        }
    }

    /// Continues an idle session: it runs the next waiting operation, and in a closed loop plans one after the think time.
    fn go_on(&mut self, simulation: &mut Simulation, client: u32, session: u32) {
        let now = simulation.now();
        let wait = if self.client(client).has_no_ready_replica() { WAIT_FOR_REPLICA } else { Span::ZERO };
        if let Some(planned) = self.client(client).plan.after_completion(now + wait, session) {
            self.plan(simulation, client, planned);
        } else if self.client(client).plan.is_finite_loop() {
            // The load of a batch job ends with its last session, so a measurement may have to end here.
            simulation.start_period();
        }
        if now < self.client(client).stop
            && let Some(planned) = self.client(client).next_waiting(session)
        {
            self.start(simulation, client, session, planned);
        }
    }
}

/// Refuses settings that do not make sense.
fn check(settings: &ClientSettings) -> Result<(), LoadError> {
    if settings.targets.is_empty() {
        return Err(LoadError::NoTargets(settings.name.clone()));
    }
    let Workload::Scripted(operations) = &settings.workload else { return Ok(()) };
    let mut numbers = BTreeSet::new();
    for operation in operations {
        let id = || format!("{}-{}", settings.name, operation.number);
        if !numbers.insert(operation.number) {
            return Err(LoadError::NumberTaken(id()));
        }
        if operation.at >= settings.stop {
            return Err(LoadError::StartsTooLate(id()));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests;
