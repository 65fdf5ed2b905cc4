//! Computations: work that takes a core of the node's machine while the node goes on handling events.
//!
//! The model is an event loop beside one worker for each core. Callbacks never wait for a computation, so a saturated node still
//! refuses requests and handles its timers. In contrast, [`Context::work`](crate::Context::work) keeps the node itself busy, and
//! everything else waits.
//!
//! The guards that exist for overload would fail in a service that is saturated by `work`: it could neither refuse a
//! request nor notice a timeout. The price is a second model of a processor; `work` is right for the short handlers of
//! a store.

use std::collections::VecDeque;

use partita_kernel::{Span, Table, Time};

use super::request_work::AcceptedRequest;
use super::run_queue::JobEnd;
use crate::core::{Core, scale};
use crate::event::{Event, Outgoing, Task, class};
use crate::internals::Internals;
use crate::speed::SpeedChange;
use crate::telemetry::readings::{COMPUTED, FOR_CORE, ReadingKind};
use crate::{NodeId, Simulation};

/// The id of a computation that was started with [`Context::compute`](crate::Context::compute).
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct ComputationId(pub(crate) u64);

impl From<ComputationId> for u64 {
    fn from(computation: ComputationId) -> Self {
        computation.0
    }
}

/// The computations of one machine.
#[derive(Clone, Debug, Default)]
pub(crate) struct Computations {
    /// How many run at once.
    pub(super) cores: u32,
    asked: u64,
    /// The requests that the process gets when these computations end.
    pub(super) requests: Table<ComputationId, AcceptedRequest>,
    running: Table<ComputationId, RunningComputation>,
    /// In the order in which they were asked for.
    waiting: VecDeque<WaitingComputation>,
    /// The last value of the gauge [`FOR_CORE`].
    shown_waiting: Option<u64>,
    /// The deadlines by which some computations have to begin, on the node's monotonic clock.
    limits: Table<ComputationId, u64>,
    /// The computations that missed their deadline, and so took no time.
    skipped: Table<ComputationId, ()>,
    is_paused: bool,
}

#[derive(Clone, Debug)]
struct WaitingComputation {
    id: ComputationId,
    work: Span,
    asked: Time,
    /// The record of the handler that asked.
    cause: u64,
}

#[derive(Clone, Debug)]
struct RunningComputation {
    cause: u64,
    cost: Span,
    ends: JobEnd,
}

impl Computations {
    pub(crate) fn new(cores: u32) -> Self {
        Self { cores, ..Self::default() }
    }

    pub(crate) const fn number(&mut self) -> ComputationId {
        self.asked += 1;
        ComputationId(self.asked)
    }

    /// Sets a computation's deadline on the node's monotonic clock. If it begins later, it is skipped.
    #[inline]
    pub(crate) fn limit(&mut self, id: ComputationId, until: u64) {
        self.limits.insert(id, until);
    }

    /// Returns whether a finished computation was skipped, and forgets that.
    #[inline]
    pub(crate) fn was_skipped(&mut self, id: ComputationId) -> bool {
        self.skipped.remove(id).is_some()
    }

    /// The number of computations that are running and not paused.
    pub(crate) fn running(&self) -> u64 {
        if self.is_paused { 0 } else { self.running.len() as u64 }
    }

    /// When each waiting computation was asked for.
    pub(crate) fn waiting_since(&self) -> impl Iterator<Item = Time> {
        self.waiting.iter().map(|waiting| waiting.asked)
    }

    fn has_free_core(&self) -> bool {
        !self.is_paused && self.running.len() < self.cores as usize
    }

    /// The computation that begins next, if a core is free.
    fn next(&mut self) -> Option<WaitingComputation> {
        if self.has_free_core() { self.waiting.pop_front() } else { None }
    }

    /// Returns the number of running and waiting computations.
    pub(crate) fn held(&self) -> u64 {
        (self.running.len() + self.waiting.len()) as u64
    }

    /// Returns when each running computation will finish, in the order of their ids.
    fn ends(&self) -> Vec<(ComputationId, JobEnd)> {
        self.running.sorted().into_iter().map(|(id, running)| (ComputationId(id), running.ends)).collect()
    }

    fn set_end(&mut self, id: ComputationId, ends: JobEnd) {
        self.running.get_mut(id).into_iter().for_each(|running| running.ends = ends);
    }

    /// Drops all computations, as a crash does.
    fn clear(&mut self) {
        self.requests.clear();
        self.running.clear();
        self.waiting.clear();
        self.limits.clear();
        self.skipped.clear();
    }

    pub(crate) fn reset(&mut self) {
        *self = Self::new(self.cores);
    }
}

impl Internals<'_> {
    /// Whether the last computation that this callback has asked for will find all cores taken.
    pub fn lacks_core(&self) -> bool {
        let computations = &self.core.parts[self.me.0 as usize].computations;
        let asked = self.core.outbox.iter().filter(|outgoing| matches!(outgoing, Outgoing::Compute { .. })).count();
        computations.held() + asked as u64 > computations.cores.into()
    }
}

impl Core {
    /// Lets a computation begin, or wait for a core.
    pub(crate) fn compute(&mut self, node: NodeId, id: ComputationId, work: Span) {
        let (cause, asked) = (self.moment.record, self.now());
        let (computation, computations) =
            (WaitingComputation { id, work, asked, cause }, &mut self.part(node).computations);
        // A core is free only if nothing waits.
        if computations.has_free_core() {
            self.begin_computation(node, computation);
        } else {
            computations.waiting.push_back(computation);
        }
        self.measure_computations(node);
    }

    /// Takes back a computation that has not begun, and returns whether there was one.
    pub(crate) fn take_back(&mut self, node: NodeId, id: ComputationId) -> bool {
        let computations = &mut self.part(node).computations;
        computations.limits.remove(id);
        let place = computations.waiting.iter().position(|waiting| waiting.id == id);
        let Some(waiting) = place.and_then(|place| computations.waiting.remove(place)) else { return false };
        self.end_wait(node, waiting.asked);
        self.measure_computations(node);
        true
    }

    /// Updates the numbers of waiting computations and of busy cores.
    fn measure_computations(&mut self, node: NodeId) {
        let computations = &mut self.part(node).computations;
        let length = computations.waiting.len() as u64;
        if computations.shown_waiting.replace(length) != Some(length) {
            self.set_gauge(node, FOR_CORE, length);
        }
        self.measure_cores(node);
    }

    /// Starts waiting computations while a core is free.
    #[inline]
    fn begin_computations(&mut self, node: NodeId) {
        while let Some(computation) = self.part(node).computations.next() {
            self.end_wait(node, computation.asked);
            self.begin_computation(node, computation);
        }
    }

    fn begin_computation(&mut self, node: NodeId, WaitingComputation { id, work, cause, .. }: WaitingComputation) {
        let now = self.now();
        let part = self.part(node);
        let limit = part.computations.limits.remove(id);
        let is_late = limit.is_some_and(|until| part.clock.monotonic_at(now) >= until);
        let cost = if is_late { Span::ZERO } else { scale(work, part.ails.slowness_ppb(part.slowness_ppb)) };
        if is_late {
            part.computations.skipped.insert(id, ());
        }
        self.touch_slowdowns(node);
        self.span_work(node, id, cost);
        let at = now + cost;
        let event = self.schedule(at, class::WORK, node, Event::Computed { node, id });
        let running = RunningComputation { cause, cost, ends: JobEnd::At(at, event) };
        self.part(node).computations.running.insert(id, running);
    }

    /// Applies a change of speed to the running computations, and returns the number of those whose end has moved.
    /// A waiting computation gets its cost when it begins.
    pub(super) fn reschedule_computations(&mut self, node: NodeId, change: SpeedChange) -> u64 {
        let now = self.now();
        let mut moved = 0;

        for (id, old_end) in self.part(node).computations.ends() {
            let Some(new_end) = self.move_end(node, old_end, change, Event::Computed { node, id }) else { continue };
            let Some(running) = self.part(node).computations.running.get_mut(id) else { continue };

            let cost = running.cost - old_end.rest(now) + new_end.rest(now);
            running.cost = cost;
            running.ends = new_end;
            self.span_new_cost(node, id, cost);
            moved += 1;
        }
        moved
    }

    /// Drops the computations of a process that dies.
    pub(crate) fn stop_computations(&mut self, node: NodeId) {
        while let Some(waiting) = self.part(node).computations.waiting.pop_front() {
            self.end_wait(node, waiting.asked);
        }
        let Self { parts, agenda, .. } = self;
        let computations = &mut parts[node.0 as usize].computations;
        for (_, ends) in computations.ends() {
            if let JobEnd::At(_, Some(event)) = ends {
                agenda.cancel(event);
            }
        }
        computations.clear();
        self.measure_computations(node);
    }

    /// Stops the cores of a node that is paused.
    pub(crate) fn pause_computations(&mut self, node: NodeId) {
        let now = self.now();
        let Self { parts, agenda, .. } = self;
        let computations = &mut parts[node.0 as usize].computations;
        computations.is_paused = true;
        for (id, ends) in computations.ends() {
            if let JobEnd::At(at, event) = ends {
                if let Some(event) = event {
                    agenda.cancel(event);
                }
                computations.set_end(id, JobEnd::AfterPause(at.since(now)));
            }
        }
        self.measure_cores(node);
    }

    /// Lets the cores go on after a pause.
    pub(crate) fn resume_computations(&mut self, node: NodeId) {
        let now = self.now();
        self.part(node).computations.is_paused = false;
        for (id, ends) in self.part(node).computations.ends() {
            if let JobEnd::AfterPause(rest) = ends {
                let event = self.schedule(now + rest, class::WORK, node, Event::Computed { node, id });
                self.part(node).computations.set_end(id, JobEnd::At(now + rest, event));
            }
        }
        self.begin_computations(node);
        self.measure_computations(node);
    }
}

impl Simulation {
    /// Ends a computation, starts the next one on its core, and notifies the node.
    pub(crate) fn end_computation(&mut self, node: NodeId, id: ComputationId) {
        let computations = &mut self.core.part(node).computations;
        let Some(RunningComputation { cause, cost, .. }) = computations.running.remove(id) else { return };
        let now = self.core.agenda.now();
        self.core.readings.add(node, (ReadingKind::Span, COMPUTED), now, cost.as_nanos());
        self.core.begin_computations(node);
        self.core.measure_computations(node);
        if self.core.state(node).is_held {
            self.wait(node, Task::Computed { id, cause });
        } else {
            self.dispatch_computed(node, id, cause);
        }
    }

    /// Returns the number of cores that a node has for computations.
    pub fn cores(&self, node: NodeId) -> u32 {
        self.core.parts[node.0 as usize].computations.cores
    }
}
