//! The event loop of one run.

mod calls;
mod dispatch;
mod epilogue;
mod forks;
mod looking;
mod running;

use std::hint::black_box;
use std::sync::atomic::{AtomicBool, Ordering};

use partita_kernel::{EventClass, Span, Time};

use crate::calls::connections::OpenConnections;
use crate::core::{Bodies, CLIENT, Core, CoreDraws, CurrentEvent, End, NO_RECORD};
use crate::event::{Body, Event, Packet, Task, class};
use crate::point::Point;
use crate::processes::parts::{NodeParts, NodeState};
use crate::service::{ErasedService, NoBodies};
use crate::telemetry::allowance::OptionalRecords;
use crate::telemetry::footprint::Usage;
use crate::telemetry::measures::Accumulators;
use crate::telemetry::record::{Census, Tag};
use crate::telemetry::spans::SpanRecorder;
use crate::{CallError, CallId, CausalContext, DropCause, NodeId, NodeSet, Reply, Request, Terms};

/// The number of pending events that fit into the cache of a core, with their messages and nodes.
const CACHED_EVENTS: usize = 4_096;

/// The most events between two checks of the budget and of cancellation: less than a millisecond.
const BETWEEN_CHECKS: u64 = 1 << 12;

/// The number of additional pending events that brings the next check forward, because one event can schedule thousands.
const GROWTH_BETWEEN_CHECKS: usize = 1 << 10;

/// The most events that are read ahead at once.
const READ_AHEAD: usize = 64;

/// The limits at which a run is aborted.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Limits {
    /// The maximum number of events.
    pub events: u64,
    /// The maximum number of events at one instant; more count as an endless loop.
    pub events_at_one_instant: u64,
}

impl Default for Limits {
    /// A billion events, a million of them at one instant.
    fn default() -> Self {
        Self { events: 1_000_000_000, events_at_one_instant: 1_000_000 }
    }
}

impl Limits {
    #[inline]
    const fn are_passed(&self, events: u64, at_this_instant: u64) -> bool {
        events > self.events || at_this_instant > self.events_at_one_instant
    }
}

/// What a step reports to the driver of the simulation.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Step {
    /// An internal event was processed.
    Ran,
    /// A token from [`Simulation::schedule_token`] is due.
    Token {
        /// Its class.
        class: EventClass,
        /// The value that it was scheduled with.
        token: u64,
    },
    /// A client's call has ended.
    Answer {
        /// The client.
        client: NodeId,
        /// The node that was called.
        from: NodeId,
        /// The tag that was given with the call.
        tag: u64,
        /// The reply, or why there is none.
        result: Result<Reply, CallError>,
        /// The causal context of the reply, if it has one.
        seen: Option<CausalContext>,
    },
    /// A fault has killed a process during a handler, or its host has restarted it. No token reports this change.
    Turned {
        /// The node.
        node: NodeId,
    },
    /// The run is over.
    Ended(End),
}

/// A simulation: hosts, nodes, network and pending events. [`crate::Builder`] builds it.
///
/// A clone continues exactly as the original would.
#[derive(Clone)]
pub struct Simulation {
    pub(crate) core: Core,
    pub(crate) services: Vec<Box<dyn ErasedService>>,
    /// Takes the place of `services` once they have moved to an epilogue.
    pub(crate) sealed: Option<Box<epilogue::SealedNodes>>,
    pub(crate) limits: Limits,
    pub(crate) events: u64,
    pub(crate) at_this_instant: u64,
    /// The number of the event before which [`Self::may_go_on`] is asked again.
    pub(crate) next_check: u64,
    /// The number of pending events from which it is asked sooner.
    pub(crate) pending_at_next_check: usize,
    /// The step that the last event has to report to the driver.
    pub(crate) told: Option<Step>,
    /// Ends the run when it is set.
    pub(crate) cancelled: Option<&'static AtomicBool>,
    /// The largest estimated memory, in bytes.
    pub(crate) memory_limit: u64,
    pub(crate) usage: Usage,
    pub(crate) records: OptionalRecords,
    pub(crate) panic_in_observe: std::cell::OnceCell<(NodeId, crate::SeenPanic)>,
}

impl Simulation {
    /// Makes the replicas of a service refuse requests from all nodes except these.
    pub fn limit_callers(&mut self, service: &str, callers: &NodeSet) {
        self.core.limits_callers = true;
        for replica in self.replicas(service) {
            self.core.part(replica).callers = Some(callers.clone());
        }
    }

    /// Resets the simulation with another seed. It then behaves exactly like a new one.
    pub fn reset(&mut self, seed: u64) {
        let core = &mut self.core;
        core.seed = seed;
        core.agenda.reset();
        core.trace.reset();
        core.network.reset(seed);
        core.nodes.iter_mut().for_each(NodeState::reset);
        core.parts.iter_mut().for_each(NodeParts::reset);
        core.nodes.iter_mut().zip(&core.parts).for_each(|(state, part)| state.is_plain = part.works_for_nothing());
        core.calls.clear();
        core.probes = Default::default();
        core.connections = OpenConnections::default();
        core.tcp = Default::default();
        core.streams.reset(seed);
        core.draws = CoreDraws::new(seed);
        core.keys.get_mut().clear();
        core.branches.clear();
        core.ended = None;
        core.census = Census::default();
        core.touched.clear();
        core.killed.clear();
        core.fault_names.clear();
        core.reached.clear();
        core.accounts.clear();
        core.measures = Accumulators::default();
        core.readings.clear();
        core.spans.iter_mut().for_each(|spans| **spans = SpanRecorder::default());
        core.misuse.iter_mut().for_each(|misuse| *misuse = Default::default());
        core.panic = None;
        core.remarks.clear();
        core.notes.iter_mut().for_each(Vec::clear);
        core.outages = Default::default();
        core.directory.reset();
        core.violations.clear();
        core.roles.clear();
        core.stamps.clear();
        core.outbox.clear();
        core.posts.clear();
        core.disk_operations.clear();
        core.moment = CurrentEvent { node: NodeId(0), record: NO_RECORD, work: Span::ZERO, tag: Tag::Token };
        core.lookouts.clear();
        core.client_turns.clear();
        core.maybes.values_mut().for_each(Point::reset);
        self.services.iter_mut().for_each(|service| service.reset());
        self.events = 0;
        self.at_this_instant = 0;
        self.next_check = 0;
        self.told = None;
        self.usage = Usage::default();
        self.panic_in_observe.take();
        self.schedule_starts();
    }

    /// Ends the run with [`End::Cancelled`] soon after this flag is set. Until then it changes nothing.
    pub const fn cancelled_by(&mut self, flag: &'static AtomicBool) {
        self.cancelled = Some(flag);
    }

    /// Every node starts at time 0, in the order of their numbers.
    pub(crate) fn schedule_starts(&mut self) {
        self.core.start_clocks();
        for index in 0..u32::try_from(self.core.nodes.len()).unwrap_or(u32::MAX) {
            let node = NodeId(index);
            if self.core.state(node).service != CLIENT {
                self.schedule_start(node);
            }
        }
    }

    /// Schedules the start of a node's process at this instant, after the faults that end or begin at it.
    pub(crate) fn schedule_start(&mut self, node: NodeId) {
        let incarnation = self.core.part(node).incarnation;
        self.core.schedule(self.core.now(), class::START, node, Event::Start { node, incarnation });
    }

    /// Processes one event.
    #[inline]
    pub fn step(&mut self) -> Step {
        self.advance();
        self.take_told().unwrap_or(Step::Ran)
    }

    /// Takes the step to report, if there is one. It checks first, because most events have none and a [`Step`] is expensive to
    /// move.
    #[inline(always)]
    fn take_told(&mut self) -> Option<Step> {
        if self.told.is_some() { self.told.take() } else { None }
    }

    /// Processes one event. A step for the driver, if there is one, is left in `told`.
    #[inline(always)]
    fn advance(&mut self) {
        if self.core.ended.is_some() {
            return self.stop(End::Quiet);
        }
        let before = self.core.now();
        let Some((class, place)) = self.core.agenda.pop_in_place() else { return self.stop(End::Quiet) };
        let Some(event) = &place.take() else { return };
        self.events += 1;
        self.at_this_instant = if self.core.now() == before { self.at_this_instant + 1 } else { 1 };
        let is_check_due = self.events >= self.next_check || self.core.agenda.len() >= self.pending_at_next_check;
        if is_check_due && !self.may_go_on() {
            return self.give_up_run(class, event);
        }
        match event {
            Event::Arrive(packet) => self.arrive(packet),
            event => self.happen(class, event),
        }
    }

    /// Whether the run is within its limits and not cancelled. Sets the next check, to the first event that could pass a limit at
    /// the latest.
    #[inline(never)]
    fn may_go_on(&mut self) -> bool {
        let is_cancelled =
            self.events >= BETWEEN_CHECKS && self.cancelled.is_some_and(|flag| flag.load(Ordering::Relaxed));
        self.make_room();
        if is_cancelled
            || self.footprint().total() > self.memory_limit
            || self.limits.are_passed(self.events, self.at_this_instant)
        {
            return false;
        }
        let allowed =
            (self.limits.events - self.events).min(self.limits.events_at_one_instant - self.at_this_instant);
        let unchecked = if self.core.agenda.len() > CACHED_EVENTS { self.read_ahead() } else { BETWEEN_CHECKS - 1 };
        self.next_check = self.events + 1 + allowed.min(unchecked);
        self.pending_at_next_check = self.core.agenda.len() + GROWTH_BETWEEN_CHECKS;
        true
    }

    /// Loads the next events, their receivers and their messages into the cache, and returns the number of these events.
    ///
    /// A prefetch instruction needs `unsafe`, and a plain load soon stalls the processor. So the loads come in short loops, in which
    /// none depends on another and their misses overlap.
    fn read_ahead(&self) -> u64 {
        let Core { agenda, nodes, .. } = &self.core;
        let events = || agenda.sorted().take(READ_AHEAD);
        let messages = || {
            events().filter_map(|event| match event {
                Some(&Event::Arrive(Packet { to, body: Body::Message(slot), .. })) => Some((to, slot)),
                _ => None,
            })
        };
        black_box(events().flatten().count());
        black_box(messages().filter(|(to, _)| nodes[to.0 as usize].is_up).count());
        for (to, slot) in messages() {
            let node = &nodes[to.0 as usize];
            node.end.read_ahead();
            self.services[node.service as usize].read_ahead(to, slot);
        }
        events().len() as u64
    }

    /// Lets anything but an arrival happen.
    #[inline(never)]
    fn happen(&mut self, class: EventClass, event: &Event) {
        match *event {
            Event::Arrive(ref packet) => self.arrive(packet),
            Event::Timer { node, handle } => {
                if !self.core.state(node).is_held {
                    self.dispatch(node, Task::Timer { handle });
                } else if let (core, Some(service)) = self.parts(node)
                    && service.timer_waits(core, node, handle)
                {
                    self.wait(node, Task::Timer { handle });
                }
            }
            Event::Disk { node } => self.complete_disk(node),
            Event::WorkDone { node, job } => self.end_work(node, job),
            Event::Computed { node, id } => self.end_computation(node, id),
            Event::Start { node, incarnation } => {
                if self.is_up(node) && self.core.part(node).incarnation == incarnation {
                    self.core.moment.record = NO_RECORD;
                    self.run_or_wait(node, Task::Start);
                }
            }
            Event::GoOn { node } => {
                if self.core.part(node).run.pauses.is_empty() {
                    if self.replica(node).is_some() {
                        self.resume_jobs(node);
                        self.core.resume_computations(node);
                        self.go_on(node);
                    } else {
                        self.go_on_as_client(node);
                    }
                }
            }
            Event::CallTimeout { call } => self.give_up(call),
            Event::Resend(stall) => self.core.resend(stall),
            Event::Reconnect { caller, callee } => self.core.reconnect(caller, callee),
            Event::Ping { caller, callee } => self.ping(caller, callee),
            Event::StackTimer { node } => self.fire_stack_timer(node),
            Event::ClockPoll { node } => self.by_itself().poll_clock(node),
            Event::SlewEnd { node } => self.by_itself().end_slew(node),
            Event::Die { node } => self.by_itself().die(node),
            Event::Revive { node, fault } => self.by_itself().revive(fault, node),
            Event::Token(token) => {
                let number = NodeId(u32::from(class.number()));
                self.core.record(Tag::Token, (number, number, token, 0), NO_RECORD, String::new);
                self.told = Some(Step::Token { class, token });
            }
        }
    }

    /// Marks the next action as having no cause in the trace.
    const fn by_itself(&mut self) -> &mut Self {
        self.core.moment.record = NO_RECORD;
        self
    }

    /// Ends the run before the next event. That event stays pending, so a message in it counts as in flight.
    #[cold]
    fn give_up_run(&mut self, class: EventClass, event: &Event) {
        let end = if !self.limits.are_passed(self.events, self.at_this_instant) {
            if self.footprint().total() > self.memory_limit { End::MemorySpent } else { End::Cancelled }
        } else if self.events <= self.limits.events {
            End::EndlessLoop { at: self.now() }
        } else {
            End::BudgetSpent
        };

        // The node only breaks ties, which no longer matter. The last event need not have been about a node.
        self.core.schedule(self.now(), class, NodeId(0), *event);
        self.core.ended = Some(end.clone());
        self.stop(end);
    }

    #[cold]
    fn stop(&mut self, end: End) {
        self.told = Some(Step::Ended(self.core.ended.clone().unwrap_or(end)));
    }

    /// Splits the simulation into what a service acts on and the service.
    #[inline]
    pub(crate) fn parts(&mut self, node: NodeId) -> (&mut Core, Option<&mut (dyn ErasedService + 'static)>) {
        let index = self.core.nodes[node.0 as usize].service;
        (&mut self.core, self.services.get_mut(index as usize).map(|service| &mut **service))
    }

    pub(crate) fn with_bodies(&mut self, node: NodeId, act: impl FnOnce(&mut Core, &mut dyn Bodies)) {
        let (core, service) = self.parts(node);
        match service {
            Some(service) => act(core, service.bodies()),
            None => act(core, &mut NoBodies),
        }
    }

    pub(crate) fn wait(&mut self, node: NodeId, task: Task) {
        self.with_bodies(node, |core, bodies| core.wait(node, task, bodies));
    }

    pub(crate) fn run_or_wait(&mut self, node: NodeId, task: Task) {
        if self.core.state(node).is_held { self.wait(node, task) } else { self.dispatch(node, task) }
    }

    pub(crate) fn drop_packet(&mut self, packet: Packet, cause: DropCause) {
        self.with_bodies(packet.to, |core, bodies| {
            core.drop_packet(packet, cause, bodies);
        });
    }

    pub(crate) fn lose_packet(&mut self, packet: Packet, cause: DropCause) {
        self.with_bodies(packet.to, |core, bodies| core.lose_packet(packet, cause, bodies));
    }

    #[inline(always)]
    fn arrive(&mut self, packet: &Packet) {
        let to = packet.to;
        if self.core.network.faults.affect_arrivals() && self.is_stopped(*packet) {
            return;
        }
        let slot = match packet.body {
            Body::Message(slot) => slot,
            Body::Call(slot) => return self.arrive_call(*packet, slot),
            Body::Segment(slot) => return self.arrive_segment(*packet, slot),
        };
        let NodeState { is_up, is_held, service, .. } = *self.core.state(to);
        if is_up && !is_held {
            self.core.census.delivered += 1;
            self.services[service as usize].receive(&mut self.core, packet, slot);
        } else if is_up {
            self.wait(to, Task::Packet(*packet));
        } else {
            self.drop_packet(*packet, DropCause::ReceiverDown);
        }
    }

    /// Returns the current simulated time.
    pub fn now(&self) -> Time {
        self.core.agenda.now()
    }

    /// Schedules a [`Step::Token`] for an instant, or for now if that instant has passed.
    pub fn schedule_token(&mut self, at: Time, class: EventClass, token: u64) {
        let at = at.max(self.now());
        self.core.schedule_token(at, class, token);
    }

    /// Sends a request from a client to a node; the result arrives as [`Step::Answer`] with this `tag`.
    pub fn call(&mut self, client: NodeId, to: NodeId, request: Request, timeout: Span, tag: u64) -> CallId {
        self.call_with_headers((client, to), (request, Terms::NONE), crate::Headers::default(), timeout, tag)
    }

    /// As [`Self::call`], with terms and headers.
    pub fn call_with_headers(
        &mut self,
        (client, to): (NodeId, NodeId),
        asked: (Request, Terms),
        headers: crate::Headers,
        timeout: Span,
        tag: u64,
    ) -> CallId {
        self.usage.add_request(&asked.0);
        let (call, body) = self.core.open_call(client, to, asked.into(), timeout, tag);
        if !headers.is_empty() {
            self.core.put_headers(body, call, headers);
        }
        if self.core.state(client).is_held {
            self.wait(client, Task::Leave { to, body });
        } else {
            self.leave(client, to, body);
        }
        call
    }
}
