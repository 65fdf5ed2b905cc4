//! Calls through guards.
//!
//! A follower that names its leader, or a process that is restarting, is no failure of the service: the next replica
//! can answer. So guards do not see it. A refusal because of load is a failure that they see, since the other replicas
//! bear the same load, and so is an answer that another service behind has failed.

mod attempt;
mod connecting;
mod gates;
mod memory;
mod parts;
mod repeats;
mod shared;
mod step_record;
#[cfg(test)]
mod tests;

use std::collections::VecDeque;
use std::sync::Arc;

use partita_host::{Activity, Context, Directory, Node, NodeId, ReadPreference, Request, SpanId};
use partita_kernel::{Draw, Span, Table, Time};

use super::balance::{Balancer, ShardBalancers};
use super::guard::{Attempts, Came, FailureKind, Feedback};
use super::{Balance, Done, Guard, Reason};
use memory::{GuardState, note_budget};
use parts::{ActiveCall, Conclusion, Layer, LayerState, Transition};
use shared::{Entrance, EntranceLevels};
use step_record::StepRecord;

pub use parts::{Directive, Ticket};

/// The calls from one place of a process to a service, through the guards of that place: a state machine that says what to send and when
/// to wake it.
///
/// A request passes the guards from the outermost to the innermost, and then goes to a replica. A failure travels back outwards
/// until a guard handles it. Below all guards, an attempt fails over at once from a replica that redirects or cannot serve, and
/// asks each replica at most once. Guards never see that.
///
/// Its driver carries out its [directives](Directive) after every call of a function, and uses one clock for all times.
#[derive(Clone, Debug)]
pub struct CallSite {
    guards: Arc<[Guard]>,
    /// What each guard remembers.
    memories: Vec<GuardState>,
    balancer: ShardBalancers,
    /// See [`Balance::redispatch`].
    redispatch: Option<bool>,
    /// See [`Balance::ignores_abandoned`].
    ignores_abandoned: bool,
    /// See [`Balance::connect_timeout`].
    connect_timeout: Option<Span>,
    entrances: Vec<Entrance>,
    levels: EntranceLevels,
    calls: Table<u64, ActiveCall>,
    begun: u64,
    /// Empty lists of layers of finished calls, for the next calls.
    spare_layers: Vec<Vec<Layer>>,
    work: VecDeque<Transition>,
    /// The levels of the gates whose queues may be able to advance.
    stirred: Vec<usize>,
    directives: VecDeque<Directive>,
    /// The kind of failure of each [`Directive::Finish`] that is pending, and of the last one that was taken.
    failures: VecDeque<Option<FailureKind>>,
    last_failure: Option<FailureKind>,
    last_step: StepRecord,
}

/// The call number in the tickets of gates. The `part` of such a ticket is the level of the guard.
const GATES: u64 = u64::MAX;

/// The current time, and the source of random numbers.
type Present<'a> = (Time, &'a mut dyn Draw);

impl CallSite {
    /// Returns a call site for these replicas. It begins with the replica at the index `first`, modulo their number, so that
    /// several processes can begin with different ones.
    ///
    /// # Panics
    /// If there are no replicas.
    #[must_use]
    pub fn new(guards: Arc<[Guard]>, replicas: Arc<[NodeId]>, balance: Balance, first: usize) -> Self {
        Self {
            memories: guards.iter().map(GuardState::of).collect(),
            entrances: vec![Entrance::new(0, &*guards, &balance)],
            guards,
            redispatch: balance.redispatch,
            ignores_abandoned: balance.ignores_abandoned,
            connect_timeout: balance.connect_timeout,
            balancer: ShardBalancers::new(Balancer::new(replicas, balance, first)),
            levels: EntranceLevels::default(),
            calls: Table::new(),
            begun: 0,
            spare_layers: Vec::new(),
            work: VecDeque::new(),
            stirred: Vec::new(),
            directives: VecDeque::new(),
            failures: VecDeque::new(),
            last_failure: None,
            last_step: StepRecord::default(),
        }
    }

    /// Takes over what callers know now: which replicas are listed, the shards, and which requests need the leader. Pass
    /// [`Context::directory`](partita_host::Context::directory) before each [`Self::begin`], [`Self::answered`] and [`Self::woken`].
    #[inline]
    pub fn refresh(&mut self, directory: &Directory) {
        self.balancer.refresh(directory);
    }

    /// Begins a call that may take `patience` in all, and returns its number. It asks the replica `first`, if that is listed and not
    /// ejected.
    pub fn begin(
        &mut self,
        request: &Request,
        patience: Span,
        first: Option<NodeId>,
        now: Time,
        draws: &mut dyn Draw,
    ) -> u64 {
        self.begin_at(0, (request, ReadPreference::Primary), patience, first, now, draws)
    }

    /// The time of a [`Directive::Wake`] has come.
    pub fn woken(&mut self, ticket: Ticket, now: Time, draws: &mut dyn Draw) {
        self.last_step.clear();
        if ticket.call == GATES {
            self.stirred.push(ticket.part as usize);
            return self.run((now, draws));
        }
        let Some(call) = self.calls.get(ticket.call) else { return };
        let Some(place) = call.place(ticket.part) else { return };
        match call.layers[place].state {
            LayerState::InLine => self.end_wait_by_timer(ticket, now),
            LayerState::Repeats { .. } => self.repeat(ticket, (now, draws)),
            _ => return,
        }
        self.run((now, draws));
    }

    /// Gives up a call: its result does not matter any more, and nothing is reported.
    pub fn give_up(&mut self, call: u64, now: Time, draws: &mut dyn Draw) {
        self.last_step.clear();
        self.drop_within(call, None, Feedback::Nothing, now);
        self.calls.remove(call);
        self.run((now, draws));
    }

    /// Adds the waits and refusals of the last step to the record of requests, so that explanations can name the guards. Call it before
    /// the directives are carried out; `request` returns the request for which the call with a number is made.
    pub fn record<N: Node>(&mut self, cx: &mut Context<'_, N>, request: impl Fn(u64) -> Option<SpanId>) {
        if !self.last_step.activities.is_empty() {
            self.take_activities()
                .for_each(|(call, activity)| cx.record(request(call).unwrap_or_default(), activity));
        }
    }

    /// The next thing to do.
    #[inline]
    pub fn next_directive(&mut self) -> Option<Directive> {
        let directive = self.directives.pop_front()?;
        if let Directive::Finish { .. } = directive {
            self.last_failure = self.failures.pop_front().flatten();
        }
        Some(directive)
    }

    #[inline]
    fn run(&mut self, present: Present<'_>) {
        if !self.work.is_empty() || !self.stirred.is_empty() {
            self.run_transitions(present);
        }
    }

    fn run_transitions(&mut self, (now, draws): Present<'_>) {
        loop {
            match self.work.pop_front() {
                Some(Transition::Enter(call, parent)) => self.enter(call, parent, (now, draws)),
                Some(Transition::Leave(call, part, outcome)) => self.leave(call, part, outcome, (now, draws)),
                None => match self.stirred.pop() {
                    Some(level) => self.let_go_on(level, (now, draws)),
                    None => return,
                },
            }
        }
    }

    /// Passes a request through the guards inside the layer `parent`, until it reaches a replica or waits at a gate.
    fn enter(&mut self, number: u64, mut parent: Option<u32>, (now, draws): Present<'_>) {
        let Some(mut call) = self.calls.get_mut(number) else { return };
        let (mut level, mut until) = match parent {
            None => (call.entrance.level, call.until),
            Some(part) => match call.place(part) {
                Some(place) => (self.levels.inside(call.layers[place].level), call.layers[place].until),
                None => return,
            },
        };
        loop {
            let part = call.numbered;
            call.numbered += 1;
            let ticket = Ticket { call: number, part };
            if until <= now {
                let outcome = Conclusion::Failed(FailureKind::Timeout, Reason::NoTimeLeft);
                return self.work.push_back(Transition::Leave(number, parent, outcome));
            }
            let Some(guard) = self.guards.get(level) else { return self.send(ticket, parent, until, (now, draws)) };
            let mut in_line = None;
            let state = match &mut self.memories[level] {
                GuardState::Nothing(tally) => {
                    tally.requests += 1;
                    LayerState::Within
                }
                GuardState::Gate(line) => match line.come(ticket, now, draws) {
                    Came::Passes(_, permit) => LayerState::Admitted(permit),
                    Came::Waits => {
                        self.last_step.begin_wait(ticket, guard, self.balancer.service());
                        in_line = Some((until.min(line.end_of_wait(now)), line.again()));
                        LayerState::InLine
                    }
                    Came::Refused(_) => return self.refuse(ticket, parent, level),
                },
                GuardState::Repeater(repeater, tally) => {
                    repeater.begin(now);
                    tally.requests += 1;
                    if tally.is_unusual() {
                        note_budget(&**repeater, tally, now);
                    }
                    LayerState::Repeats {
                        made: 1,
                        under_way: 1,
                        last_wait: Span::ZERO,
                        is_planned: false,
                        failed: None,
                    }
                }
            };
            if let Guard::Timeout(timeout) = guard {
                until = until.min(now + *timeout);
            }
            call.layers.push(Layer { number: part, parent, level, since: now, until, state });
            if let Some((end, again)) = in_line {
                self.wake(ticket, end, now);
                return self.wake_gate(level, again, now);
            }
            if let GuardState::Repeater(..) = self.memories[level] {
                self.plan_beside(ticket, (now, draws));
            }
            let Some(again) = self.calls.get_mut(number) else { return };
            call = again;
            parent = Some(part);
            level = self.levels.inside(level);
        }
    }

    /// Passes the result from inside the layer `part` to that layer's guard, which may pass it further out.
    fn leave(&mut self, number: u64, part: Option<u32>, mut outcome: Conclusion, (now, draws): Present<'_>) {
        let Some(part) = part else { return self.finish(number, outcome) };
        let Some(call) = self.calls.get_mut(number) else { return };
        let Some(place) = call.place(part) else { return };
        let ticket = Ticket { call: number, part };
        let Layer { parent, level, since, until, ref mut state, .. } = call.layers[place];
        match (&self.guards[level], &mut self.memories[level], state) {
            (Guard::Fallback(fallback), memory, _) => {
                if let Conclusion::Failed(kind, _) = &outcome
                    && fallback.on.contains(*kind)
                    && (call.is_read || fallback.writes)
                {
                    outcome = Conclusion::Degraded(fallback.answer.clone());
                    if let GuardState::Nothing(tally) = memory {
                        tally.deeds += 1;
                    }
                }
            }
            (_, GuardState::Gate(line), LayerState::Admitted(permit)) => {
                line.settle(*permit, outcome.feedback(), now);
                self.stirred.push(level);
            }
            (
                _,
                GuardState::Repeater(repeater, tally),
                LayerState::Repeats { made, under_way, last_wait, is_planned, failed },
            ) => {
                *under_way -= 1;
                let failure =
                    if let Conclusion::Failed(kind, reason) = &outcome { Some((kind, reason)) } else { None };
                let Some((kind, reason)) = failure.filter(|(kind, _)| !repeater.is_fatal(**kind)) else {
                    if failure.is_none() && !matches!(outcome, Conclusion::Declined(_)) {
                        repeater.answered(now.since(since));
                    }
                    tally.failed += u64::from(outcome.feedback().has_failed());
                    if *is_planned {
                        self.directives.push_back(Directive::Forget { ticket });
                    }
                    self.drop_within(number, Some(part), Feedback::Nothing, now);
                    return self.pass_on(number, part, outcome);
                };
                let may = call.is_read || repeater.resends_writes() || !call.may_have_changed && *under_way == 0;
                let attempts = Attempts { now, made: *made, last_wait: *last_wait, failed: Some(*kind) };
                let wait = match may && *made < repeater.most_attempts() {
                    true => repeater.next(attempts, draws).filter(|&wait| now + wait < until),
                    false => None,
                };
                note_budget(&**repeater, tally, now);
                if let Some(wait) = wait {
                    *last_wait = wait;
                    self.last_step.activities.push((number, Activity::Backoff(wait)));
                    *is_planned = true;
                    *failed = Some((*kind, reason.clone()));
                    self.directives.push_back(Directive::Waited { figure: self.guards[level].cost(), time: wait });
                    return self.directives.push_back(Directive::Wake { ticket, after: wait });
                }
                if *under_way > 0 {
                    return;
                }
                if *is_planned {
                    self.directives.push_back(Directive::Forget { ticket });
                }
            }
            _ => {}
        }
        if let GuardState::Nothing(tally) | GuardState::Repeater(_, tally) = &mut self.memories[level] {
            tally.failed += u64::from(outcome.feedback().has_failed());
        }
        call.layers.remove(place);
        self.work.push_back(Transition::Leave(number, parent, outcome));
    }

    /// Removes a finished guard from a call, and passes its result to the enclosing guard.
    fn pass_on(&mut self, number: u64, part: u32, outcome: Conclusion) {
        let Some(call) = self.calls.get_mut(number) else { return };
        let Some(place) = call.place(part) else { return };
        let Layer { parent, .. } = call.layers.remove(place);
        self.work.push_back(Transition::Leave(number, parent, outcome));
    }

    /// Handles the timeout of a layer. The outermost expired timeout ends everything inside it. If the caller's own deadline has
    /// come first, the failure passes through all guards.
    fn expire(&mut self, ticket: Ticket, now: Time) {
        let Some(call) = self.calls.get_mut(ticket.call) else { return };
        let reason = Reason::NoAnswerIn(now.since(call.began).to_string());
        let outcome = Conclusion::Failed(FailureKind::Timeout, reason);
        let mut ended = ticket.part;
        let mut next = Some(ticket.part);
        while let Some(place) = next.and_then(|part| call.place(part)) {
            let part = &call.layers[place];
            if matches!(self.guards.get(part.level), Some(&Guard::Timeout(limit)) if part.since + limit <= now) {
                ended = part.number;
            }
            next = part.parent;
        }
        if let Some(place) = call.place(ended)
            && let Some(GuardState::Nothing(tally)) = self.memories.get_mut(call.layers[place].level)
        {
            tally.deeds += 1;
        }
        self.drop_within(ticket.call, Some(ended), Feedback::GivenUp, now);
        self.pass_on(ticket.call, ended, outcome);
    }

    /// Abandons everything inside a layer, or the whole call. Gates get this feedback.
    fn drop_within(&mut self, number: u64, part: Option<u32>, feedback: Feedback, now: Time) {
        let Some(call) = self.calls.get_mut(number) else { return };

        // To the shared gates, the timeout of an entrance is like the caller's deadline. Otherwise a shared breaker would never open
        // for a service that hangs.
        let is_deadline = feedback == Feedback::GivenUp
            && part.and_then(|part| call.place(part)).is_some_and(|it| !self.levels.is_shared(call.layers[it].level));
        let shared_feedback = if is_deadline { Feedback::Failure(FailureKind::Timeout) } else { feedback };

        let mut dropped: Vec<u32> = part.into_iter().collect();
        // A layer comes after the one that encloses it.
        let mut place = 0;
        while let Some(next) = call.layers.get(place) {
            let is_within = part.is_none() || next.parent.is_some_and(|parent| dropped.contains(&parent));
            if !is_within {
                place += 1;
                continue;
            }
            let Layer { number: part, level, since, state, .. } = call.layers.remove(place);
            dropped.push(part);
            let ticket = Ticket { call: number, part };
            match (state, self.memories.get_mut(level)) {
                (LayerState::Admitted(permit), Some(GuardState::Gate(line))) => {
                    line.settle(permit, if self.levels.is_shared(level) { shared_feedback } else { feedback }, now);
                    self.stirred.push(level);
                }
                (LayerState::InLine, Some(GuardState::Gate(line))) => {
                    line.leave(&ticket);
                    let timed_out = feedback == Feedback::GivenUp;
                    self.last_step.end_wait(ticket, &self.guards[level], self.balancer.service(), timed_out);
                    self.directives.push_back(Directive::Forget { ticket });
                }
                (LayerState::Repeats { is_planned: true, .. }, _) => {
                    self.directives.push_back(Directive::Forget { ticket })
                }
                (LayerState::Asks { replica, .. }, _) => {
                    call.may_have_changed |= call.may_change;
                    self.balancer.of(call.shard).end(replica, None, since, now);
                    self.balancer.of(call.shard).observe(replica, || feedback, since, now);
                    self.directives.push_back(Directive::Forget { ticket });
                }
                _ => {}
            }
        }
    }

    fn wake(&mut self, ticket: Ticket, at: Time, now: Time) {
        if at < Time::MAX {
            self.directives.push_back(Directive::Wake { ticket, after: at.since(now) });
        }
    }

    fn finish(&mut self, number: u64, outcome: Conclusion) {
        let Some(ActiveCall { mut layers, may_have_changed, .. }) = self.calls.remove(number) else { return };
        layers.clear();
        self.spare_layers.push(layers);
        let is_degraded = matches!(outcome, Conclusion::Degraded(_));
        self.failures.push_back(if let Conclusion::Failed(kind, _) = outcome { Some(kind) } else { None });
        let failed = |reason: Reason| match may_have_changed {
            true => Done::Unknown(reason.to_string()),
            false => Done::NotDone(reason.to_string()),
        };
        let done = match outcome {
            Conclusion::Ok(value) | Conclusion::Degraded(value) => Done::Ok(value),
            Conclusion::No(value) => Done::No(value),
            Conclusion::Declined(reason) => failed(reason),
            Conclusion::Failed(_, reason) => failed(reason),
        };
        self.directives.push_back(Directive::Finish { call: number, done, is_degraded });
    }
}

#[doc(hidden)]
impl CallSite {
    /// Names the node that calls, whose zone the choice of a replica may prefer.
    #[must_use]
    pub fn with_caller(mut self, caller: NodeId) -> Self {
        self.balancer.of(0).set_caller(caller);
        self
    }

    /// Lets the next call look for the leader again, if this replica was taken for it.
    pub fn forget_leader(&mut self, replica: NodeId) {
        self.balancer.iter_mut().for_each(|balancer| balancer.forget_leader(replica));
    }

    /// As [`Self::begin`], with a read preference, at one of [several entrances](Self::with_entrances). Otherwise `entrance` is 0.
    pub fn begin_at(
        &mut self,
        entrance: usize,
        (request, reads): (&Request, ReadPreference),
        patience: Span,
        first: Option<NodeId>,
        now: Time,
        draws: &mut dyn Draw,
    ) -> u64 {
        self.last_step.clear();
        let number = self.begun;
        self.begun += 1;
        let call = ActiveCall {
            entrance: self.entrances[entrance],
            is_read: request.is_read(),
            may_change: !request.is_read() || self.has_side_writes(),
            key: request.key(),
            shard: self.balancer.shard_for(request),
            needs_leader: self.balancer.first().needs_leader(request, reads),
            first,
            pinned: None,
            kept: None,
            tried: Vec::new(),
            began: now,
            until: now + patience,
            may_have_changed: false,
            layers: self.spare_layers.pop().unwrap_or_else(|| Vec::with_capacity(self.guards.len() + 1)),
            numbered: 0,
        };
        self.calls.insert(number, call);
        self.enter(number, None, (now, draws));
        self.run((now, draws));
        number
    }

    /// Whether the service may change something for any request, even for a read.
    #[inline]
    pub fn has_side_writes(&self) -> bool {
        self.balancer.first().has_side_writes()
    }

    /// How the call of the last [`Directive::Finish`] failed, if it did.
    pub const fn last_failure(&self) -> Option<FailureKind> {
        self.last_failure
    }

    /// Whether the last step has activities, withheld attempts or changes of lines that have not been taken.
    #[inline]
    pub fn has_telemetry(&self) -> bool {
        let StepRecord { activities, withheld, line_changes } = &self.last_step;
        !(activities.is_empty() && withheld.is_empty() && line_changes.is_empty())
    }

    /// Takes the waits and refusals of the last step, each with the number of its call.
    pub fn take_activities(&mut self) -> impl Iterator<Item = (u64, Activity)> {
        self.last_step.activities.drain(..)
    }

    /// Takes the attempts that failed in the last step without being sent: the number of each call, the first replica of its service,
    /// and the reason.
    pub fn take_withheld(&mut self) -> impl Iterator<Item = (u64, NodeId, Reason)> {
        let callee = self.balancer.service();
        self.last_step.withheld.drain(..).map(move |(ticket, reason)| (ticket.call, callee, reason))
    }

    /// Takes the attempts that joined the line of a guard in the last step (`true`), or left it. A departure may be listed twice.
    pub fn take_line_changes(&mut self) -> impl Iterator<Item = (Ticket, bool)> {
        self.last_step.line_changes.drain(..)
    }
}
