//! A node's processor: running and waiting handlers, and the output that running handlers send when they end.
//!
//! Messages leave when the handler's work ends. So a slow node is slow to send as well as to receive, and a crash during the work
//! discards its output. The price: a handler cannot send first and work afterwards; it has to set a timer for the work. Hosts with
//! a separate network thread would need another rule.

use std::collections::BTreeMap;

use partita_kernel::{EventId, Span, Time};

use crate::core::{CLIENT, Core};
use crate::event::{Event, Outgoing, Task, class};
use crate::speed::SpeedChange;
use crate::telemetry::readings::RUN_QUEUE;
use crate::telemetry::record::Tag;
use crate::{FaultId, NodeId, Simulation};

/// Work under way: a handler has run, and its effects leave when the work ends.
#[derive(Clone, Debug)]
pub(crate) struct Job {
    /// The record of the handler.
    pub(crate) cause: u64,
    pub(crate) effects: Vec<Outgoing>,
    pub(crate) ends: JobEnd,
}

/// When a job or a computation ends.
#[derive(Clone, Copy, Debug)]
pub(crate) enum JobEnd {
    /// At this time, by this event.
    At(Time, Option<EventId>),
    /// The node is paused, and this much work remains.
    AfterPause(Span),
}

impl JobEnd {
    /// Returns the processor time that remains.
    pub(super) const fn rest(self, now: Time) -> Span {
        match self {
            Self::At(at, _) => at.since(now),
            Self::AfterPause(rest) => rest,
        }
    }
}

/// The run queue of one node.
#[derive(Clone, Debug, Default)]
pub(crate) struct RunQueue {
    /// How many handlers may be at work at once.
    pub(crate) cores: u32,
    /// How many tasks may wait; more messages are dropped.
    pub(crate) limit: u32,
    /// Jobs by number; a free number is `None`.
    pub(crate) jobs: Vec<Option<Job>>,
    /// The faults that hold the node paused.
    pub(crate) pauses: Vec<FaultId>,
    /// Whether the process is about to die of a panic, a memory limit or its own exit.
    pub(crate) is_dying: bool,
    /// Each task with the time of its arrival.
    waiting: BTreeMap<(u8, u64), (Task, Time)>,
    arrivals: u64,
}

impl RunQueue {
    pub(crate) fn new(cores: u32, limit: u32) -> Self {
        Self { cores, limit, ..Self::default() }
    }

    /// Whether no handler can run now.
    pub(crate) fn is_held(&self) -> bool {
        self.is_dying || !self.pauses.is_empty() || self.jobs.iter().flatten().count() >= self.cores as usize
    }

    /// Whether no further message may wait.
    pub(crate) fn is_full(&self) -> bool {
        self.waiting.len() >= self.limit as usize
    }

    /// Lets a task wait, behind those of its class.
    fn wait(&mut self, task: Task, now: Time) {
        self.arrivals += 1;
        self.waiting.insert((task.class().number(), self.arrivals), (task, now));
    }

    /// Returns the number of running jobs and waiting tasks.
    pub(crate) fn held(&self) -> u64 {
        (self.jobs.iter().flatten().count() + self.waiting.len()) as u64
    }

    /// Starts a job, and returns its number.
    pub(crate) fn begin(&mut self, job: Job) -> u32 {
        let free = self.jobs.iter().position(Option::is_none).unwrap_or(self.jobs.len());
        if free == self.jobs.len() {
            self.jobs.push(None);
        }
        self.jobs[free] = Some(job);
        u32::try_from(free).expect("fewer jobs than event slots")
    }

    /// Ends a job.
    pub(crate) fn end(&mut self, number: u32) -> Option<Job> {
        self.jobs.get_mut(number as usize)?.take()
    }

    /// Everything that waits, in order.
    pub(crate) fn waiting(&self) -> impl Iterator<Item = &Task> {
        self.waiting.values().map(|(task, _)| task)
    }

    /// When each waiting task came.
    pub(crate) fn waiting_since(&self) -> impl Iterator<Item = Time> {
        self.waiting.values().map(|&(_, since)| since)
    }

    /// The number of jobs that are not paused.
    pub(crate) fn running(&self) -> u64 {
        self.jobs.iter().flatten().filter(|job| matches!(job.ends, JobEnd::At(..))).count() as u64
    }

    /// Resets the queue to its initial state.
    pub(crate) fn reset(&mut self) {
        self.jobs.clear();
        self.pauses.clear();
        self.is_dying = false;
        self.waiting.clear();
        self.arrivals = 0;
    }
}

impl Core {
    /// Lets a task wait for its node.
    pub(crate) fn enqueue(&mut self, node: NodeId, task: Task) {
        let now = self.now();
        self.part(node).run.wait(task, now);
        self.measure_run_queue(node, None);
    }

    /// Takes the task that is to run next.
    pub(crate) fn dequeue(&mut self, node: NodeId) -> Option<Task> {
        let (_, (task, since)) = self.part(node).run.waiting.pop_first()?;
        self.measure_run_queue(node, Some(since));
        Some(task)
    }

    /// Drops what runs and what waits, as a crash does, and returns both. Pauses belong to the host and stay.
    pub(crate) fn stop_run_queue(&mut self, node: NodeId) -> (Vec<Job>, Vec<Task>) {
        let run = &mut self.part(node).run;
        run.is_dying = false;
        let jobs = std::mem::take(&mut run.jobs).into_iter().flatten().collect();
        (jobs, std::iter::from_fn(|| self.dequeue(node)).collect())
    }

    /// Applies a change of speed to the jobs of a node, and returns the number of jobs whose end has moved.
    pub(super) fn reschedule_jobs(&mut self, node: NodeId, change: SpeedChange) -> u64 {
        let mut jobs = std::mem::take(&mut self.part(node).run.jobs);
        let mut moved = 0;

        for (number, job) in (0..).zip(&mut jobs) {
            if let Some(job) = job
                && let Some(ends) = self.move_end(node, job.ends, change, Event::WorkDone { node, job: number })
            {
                job.ends = ends;
                moved += 1;
            }
        }

        self.part(node).run.jobs = jobs;
        moved
    }

    /// Applies a change of speed to the work that `event` ends. Returns the new end if it differs.
    pub(super) fn move_end(
        &mut self,
        node: NodeId,
        ends: JobEnd,
        change: SpeedChange,
        event: Event,
    ) -> Option<JobEnd> {
        let now = self.now();
        let rest = change.apply(ends.rest(now));
        if rest == ends.rest(now) {
            return None;
        }

        let JobEnd::At(_, scheduled) = ends else { return Some(JobEnd::AfterPause(rest)) };
        if let Some(scheduled) = scheduled {
            self.agenda.cancel(scheduled);
        }
        Some(JobEnd::At(now + rest, self.schedule(now + rest, class::WORK, node, event)))
    }

    /// Updates the length of a replica's run queue, and measures the wait of a task that has `left` it.
    fn measure_run_queue(&mut self, node: NodeId, left: Option<Time>) {
        if self.state(node).service != CLIENT {
            left.into_iter().for_each(|since| self.end_wait(node, since));
            let length = self.part(node).run.waiting.len() as u64;
            self.set_gauge(node, RUN_QUEUE, length);
        }
    }
}

impl Simulation {
    /// Ends a job, and sends its output.
    pub(crate) fn end_work(&mut self, node: NodeId, number: u32) {
        let Some(job) = self.core.part(node).run.end(number) else { return };
        self.core.record(Tag::WorkDone, (node, node, u64::from(number), 0), job.cause, String::new);
        self.core.span_departures(node, &job.effects);
        self.core.measure_cores(node);
        self.core.outbox = job.effects;
        let (core, service) = self.parts(node);
        if let Some(service) = service {
            service.flush(core, node);
        }
        self.go_on(node);
    }

    /// Runs waiting tasks as long as the node is free.
    pub(crate) fn go_on(&mut self, node: NodeId) {
        loop {
            let run = &self.core.part(node).run;
            let is_held = run.is_held();
            self.core.state(node).is_held = is_held;
            if is_held {
                return;
            }
            let Some(task) = self.core.dequeue(node) else { return };
            self.dispatch(node, task);
        }
    }
}
