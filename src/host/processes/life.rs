//! External control of hosts: crash, restart, pause, change clocks. Control of links is in `disturb`.
//!
//! Every change belongs to a fault and ends with it: overlapping faults are independent, and ending one
//! removes only its own. A node is up when no fault keeps it down, and runs when no fault pauses it.

use partita_kernel::{Draw, Purpose, Span};

use crate::clocks::clock_faults::ClockInfluence;
use crate::core::{CLIENT, Core, CurrentEvent, NO_RECORD, open_stream};
use crate::event::{Body, Event, Outgoing, Task, class};
use crate::processes::run_queue::JobEnd;
use crate::service::NoBodies;
use crate::telemetry::record::Tag;
use crate::telemetry::tally::Touch;
use crate::{CallError, CrashKeeps, Drift, DropCause, NodeId, Simulation};

/// The id of a fault, under which its effects are counted. It appears in the trace and must not depend on the other faults, so
/// it is the stable hash of the fault's name.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct FaultId(pub u64);

/// How a process crashes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct CrashSettings {
    /// Whether the host stops responding, as after a power loss. Otherwise it refuses requests and resets open calls.
    pub silent: bool,
    /// What the disk keeps of the writes that were not synced.
    pub keeps: CrashKeeps,
}

/// A fault that keeps a node down.
#[derive(Clone, Copy, Debug)]
pub(crate) struct KeptDown {
    pub(crate) fault: FaultId,
    /// Whether the host does not respond at all, not even with refusals.
    silent: bool,
}

/// The purpose of the draws that decide what a disk keeps in a crash.
const CRASH_STREAM: Purpose = Purpose::new("crash");

/// Like `CRASH_STREAM`, for a crash of a node that is already down.
const CRASH_AGAIN_STREAM: Purpose = Purpose::new("crash while down");

impl Core {
    /// Whether a node is down, and its host does not even refuse requests.
    pub(crate) fn is_silent(&self, node: NodeId) -> bool {
        let state = &self.nodes[node.0 as usize];
        !state.is_up && state.is_silent
    }

    /// Counts an unrefused request for the fault that silenced a host whose process was already down.
    pub(crate) fn touch_silence(&mut self, node: NodeId) {
        let crashes = &self.part(node).crashes;
        let silenced_by = crashes.iter().find(|holder| holder.silent).map(|holder| holder.fault);
        if let Some(fault) = silenced_by.filter(|&fault| crashes[0].fault != fault) {
            self.touch(fault, Touch::Requests, 1);
        }
    }
}

impl Simulation {
    /// Kills a node's process and keeps it down until [`Self::restart`]. Messages in flight are still delivered; its volatile
    /// state, timers, calls and pending input are lost. If the process is already down, the crash still applies to its disk. A
    /// client has no disk; its driver learns of the crash from [`Self::client_turns`].
    pub fn crash(&mut self, fault: FaultId, node: NodeId, settings: CrashSettings) {
        let was_up = self.core.state(node).is_up;
        self.core.part(node).crashes.push(KeptDown { fault, silent: settings.silent });
        if !was_up {
            return self.crash_again(fault, node, settings);
        }
        // A rollout that drains has counted the process when its replica began to leave.
        let is_counted = self.core.part(node).departures.iter().any(|&(other, _)| other == fault);
        self.core.touch(fault, Touch::Processes, u64::from(!is_counted));
        self.record_external(Tag::Crash, node, u64::from(settings.silent), 0);
        let crash = self.core.moment;
        let state = self.core.state(node);
        state.is_up = false;
        state.is_ready = false;
        state.is_silent = settings.silent;
        let (jobs, tasks) = self.core.stop_run_queue(node);
        let is_held = self.core.part(node).run.is_held();
        self.core.state(node).is_held = is_held;
        self.core.note_process_state(node);
        self.core.span_crash(node, fault);
        self.core.stop_computations(node);
        self.core.close_connections(node);
        self.core.network.faults.change_stalled(|stalled| stalled.close(node));
        self.core.close_tcp(node);
        self.core.end_gauges(node);
        self.core.branches.end(node, u64::MAX);
        for job in jobs {
            if let JobEnd::At(_, Some(event)) = job.ends {
                self.core.agenda.cancel(event);
            }
            if let (core, Some(service)) = self.parts(node) {
                core.discard(&job.effects, service.bodies());
            }
        }
        for task in tasks {
            match task {
                Task::Packet(packet) => self.drop_packet(packet, DropCause::ReceiverDown),
                // The request was never sent.
                Task::Leave { body: Body::Call(slot), .. } => drop(self.core.posts.take(slot)),
                _ => {}
            }
        }
        if self.core.state(node).service == CLIENT {
            self.core.client_turns.push((node, false));
        }
        if let (core, Some(service)) = self.parts(node) {
            service.crash(core, node);
        }
        self.core.moment = crash;

        // The machine of a real server that is replaced does not lose its power, unless the fault says so.
        let is_real = self.core.stack_of(node).is_some_and(|machine| machine.has_stopped().is_some());
        let is_deployment = is_counted && is_real && settings.keeps == CrashKeeps::Independent;
        let keeps = if is_deployment { CrashKeeps::Everything } else { settings.keeps };
        self.crash_disk(fault, node, keeps, (CRASH_STREAM, self.core.parts[node.0 as usize].incarnation));
        if !settings.silent {
            self.core.return_messages_of(node);
        }
        self.end_calls(node, settings.silent);
        self.core.end_role(node);
        let part = self.core.part(node);
        part.stream = None;
        let dying_of = part.ails.crash();
        part.incarnation += 1;
        // The output of the last handler is lost.
        dying_of.into_iter().for_each(|fault| self.core.touch(fault, Touch::Processes, 1));
    }

    /// Applies a crash to a node that is already down: a power loss still drops the page cache, and a disk can still be replaced.
    /// Otherwise an overlap would weaken a fault that the report shows as active.
    fn crash_again(&mut self, fault: FaultId, node: NodeId, settings: CrashSettings) {
        let number = self.core.part(node).crashed_while_down;
        self.core.part(node).crashed_while_down += 1;
        let met = self.occasion();
        self.core.moment = CurrentEvent { node, record: met, work: Span::ZERO, tag: Tag::Token };
        let loses = self.crash_disk(fault, node, settings.keeps, (CRASH_AGAIN_STREAM, number));
        self.core.touch(fault, Touch::DiskOperations, u64::from(loses));
        self.core.state(node).is_silent |= settings.silent;
        self.core.close_streams(node);
    }

    /// Crashes a node's disk with draws from a numbered stream, and returns whether it lost anything.
    fn crash_disk(
        &mut self,
        fault: FaultId,
        node: NodeId,
        keeps: CrashKeeps,
        (purpose, number): (Purpose, u64),
    ) -> bool {
        self.core.stop_drive(node);
        let core = &mut self.core;
        let is_volatile = core.rules_of(node).is_some_and(|rules| rules.volatile.contains(node));
        let keeps = if is_volatile { CrashKeeps::Wiped } else { keeps };

        let mut draws = open_stream(&mut core.streams, purpose, &core.parts[node.0 as usize].name, number);
        let mut draw = || draws.next_u64();

        // Real files lose the same if a shrinker has removed the earlier crashes of their machine.
        let seed = partita_kernel::stable_hash(&(core.seed, fault.0, node.0));
        let of_real_files = core.stack_of(node).and_then(|machine| machine.crash_files(keeps, seed, core.now()));
        let loss = of_real_files.unwrap_or_else(|| core.part(node).drive.disk.crash(keeps, &mut draw));

        if loss.files_replaced > 0 {
            let note = format!("the disk was replaced: {} files are gone or set back", loss.files_replaced);
            core.annotate(Tag::Note, node, loss.files_replaced, &note);
        }
        if loss.changes_lost > 0 {
            let note = format!("the crash lost {} unsynced writes ({} bytes)", loss.changes_lost, loss.bytes_lost);
            core.annotate(Tag::Note, node, loss.changes_lost, &note);
        }
        loss.files_replaced + loss.changes_lost > 0
    }

    /// Closes the calls that a dead process had made, and resets those that it had received.
    fn end_calls(&mut self, node: NodeId, silent: bool) {
        for call in self.core.calls.close_all_of(node) {
            if let Some((_, deadline)) = call.deadline {
                self.core.agenda.cancel(deadline);
            }
        }
        for (call, caller) in self.core.calls.received_by(node) {
            let (core, service) = self.parts(node);
            core.calls.note_left_callee(call);
            if !silent && let Some(service) = service {
                core.answer_call(node, caller, call, Err(CallError::Reset), service.bodies());
            }
        }
    }

    /// Ends what [`Self::crash`] did for this fault; the node starts again if no other fault keeps it down.
    pub fn restart(&mut self, fault: FaultId, node: NodeId) {
        let released = release(&mut self.core.part(node).crashes, fault, |holder| holder.fault);
        if released.is_some() {
            let is_silent = self.core.part(node).crashes.iter().any(|holder| holder.silent);
            self.core.state(node).is_silent = is_silent;
        }
        match released {
            Some(Release::Free) => {
                self.core.state(node).is_up = true;
                self.core.note_process_state(node);
                if self.replica(node).is_some() {
                    self.schedule_start(node);
                } else {
                    self.core.state(node).is_ready = true;
                    self.core.client_turns.push((node, true));
                }
            }
            // Without the next fault the node would start, so count an effect for that fault.
            Some(Release::PassedTo(next)) => self.core.touch(next, Touch::Processes, 1),
            Some(Release::StillHeld) | None => {}
        }
    }

    /// Returns the clients that have crashed (`false`) or restarted (`true`) since the last call, in order.
    pub fn client_turns(&mut self) -> Vec<(NodeId, bool)> {
        std::mem::take(&mut self.core.client_turns)
    }

    /// Pauses a node's processor until [`Self::resume`]. Time goes on, input waits, and timers fire late. The calls of a paused
    /// client are sent when it resumes.
    pub fn pause(&mut self, fault: FaultId, node: NodeId) {
        if self.core.part(node).run.pauses.is_empty() {
            let part = self.core.part(node);
            let held = part.run.held() + part.computations.held();
            self.core.touch(fault, Touch::Work, held);
            self.pause_jobs(node);
            self.core.pause_computations(node);
        }
        self.core.part(node).run.pauses.push(fault);
        self.core.state(node).is_held = true;
        self.core.note_process_state(node);
        self.record_external(Tag::Pause, node, 0, 0);
    }

    /// Ends what [`Self::pause`] did for this fault; the node resumes unless another fault pauses it.
    pub fn resume(&mut self, fault: FaultId, node: NodeId) {
        let Some(released) = release(&mut self.core.part(node).run.pauses, fault, |&holder| holder) else { return };
        self.core.note_process_state(node);
        self.record_external(Tag::Resume, node, 0, 0);
        match released {
            Release::Free => {
                self.core.complete_handshakes(node);
                self.core.schedule(self.core.now(), class::START, node, Event::GoOn { node });
            }
            Release::PassedTo(next) => {
                let held = self.core.part(node).run.held();
                self.core.touch(next, Touch::Work, held);
            }
            Release::StillHeld => {}
        }
    }

    /// Whether a node is a client that is paused.
    pub(crate) fn is_held_client(&mut self, node: NodeId) -> bool {
        let state = self.core.state(node);
        state.is_held && state.service == CLIENT
    }

    /// Runs one waiting task of a client after a pause, and schedules the next.
    pub(crate) fn go_on_as_client(&mut self, client: NodeId) {
        self.core.state(client).is_held = false;
        let Some(task) = self.core.dequeue(client) else { return };
        if self.core.part(client).run.held() > 0 {
            self.core.schedule(self.core.now(), class::START, client, Event::GoOn { node: client });
        }
        match task {
            Task::Packet(packet) => {
                if let Body::Call(slot) = packet.body {
                    self.arrive_call(packet, slot);
                }
            }
            Task::GiveUp { call } => self.give_up(call),
            Task::Leave { to, body } => self.leave(client, to, body),
            Task::Answer { .. }
            | Task::Timer { .. }
            | Task::Disk { .. }
            | Task::Computed { .. }
            | Task::Sockets { .. }
            | Task::Start
            | Task::Probe { .. } => {}
        }
    }

    /// Sends a client's request.
    pub(crate) fn leave(&mut self, client: NodeId, to: NodeId, body: Body) {
        self.core.outbox.push(Outgoing::Send { to, body });
        self.core.flush(client, &mut NoBodies);
    }

    fn pause_jobs(&mut self, node: NodeId) {
        let now = self.now();
        let core = &mut self.core;
        for job in core.parts[node.0 as usize].run.jobs.iter_mut().flatten() {
            if let JobEnd::At(at, event) = job.ends {
                if let Some(event) = event {
                    core.agenda.cancel(event);
                }
                job.ends = JobEnd::AfterPause(at.since(now));
            }
        }
    }

    pub(crate) fn resume_jobs(&mut self, node: NodeId) {
        let now = self.now();
        for number in 0..self.core.part(node).run.jobs.len() {
            let Some(job) = &self.core.part(node).run.jobs[number] else { continue };
            let JobEnd::AfterPause(rest) = job.ends else { continue };
            let number_u32 = u32::try_from(number).unwrap_or(u32::MAX);
            let event = self.core.schedule(now + rest, class::WORK, node, Event::WorkDone { node, job: number_u32 });
            if let Some(job) = &mut self.core.part(node).run.jobs[number] {
                job.ends = JobEnd::At(now + rest, event);
            }
        }
    }

    /// Adds a drift to a node's clocks from now on, in addition to other faults. Pending timers are rescheduled.
    pub fn begin_drift(&mut self, fault: FaultId, node: NodeId, drift: Drift) {
        let now = self.now();
        let part = self.core.part(node);
        part.clock.add_drift(now, drift);
        if drift.ppb() != 0 {
            part.clock_faults.begin(fault, ClockInfluence::Rate);
        }
        let moved = self.clock_changed(node, drift.ppb(), 0);
        self.core.touch(fault, Touch::Timers, moved);
    }

    /// Ends what [`Self::begin_drift`] did. The rate is restored; the accumulated offset stays.
    pub fn end_drift(&mut self, fault: FaultId, node: NodeId, drift: Drift) {
        let now = self.now();
        let part = self.core.part(node);
        part.clock.remove_drift(now, drift);
        part.clock_faults.end(fault, Some(ClockInfluence::Both));
        self.clock_changed(node, -drift.ppb(), 0);
    }

    /// Moves a node's wall clock by this many nanoseconds at once. Its monotonic clock does not step.
    pub fn step_clock(&mut self, fault: FaultId, node: NodeId, nanoseconds: i64) {
        let part = self.core.part(node);
        part.clock.step(nanoseconds);
        if nanoseconds != 0 {
            part.clock_faults.begin(fault, ClockInfluence::Wall);
        }
        let moved = self.clock_changed(node, nanoseconds, 1);
        self.report_clock_step(node);
        self.core.touch(fault, Touch::Timers, moved);
    }

    /// Reverts [`Self::step_clock`]. `nanoseconds` is the size of that step, above `i64::MIN`.
    pub fn step_clock_back(&mut self, fault: FaultId, node: NodeId, nanoseconds: i64) {
        let part = self.core.part(node);
        part.clock.step(-nanoseconds);
        part.clock_faults.end(fault, None);
        self.clock_changed(node, -nanoseconds, 1);
        self.report_clock_step(node);
    }

    /// Records an external action on a host in the trace.
    pub(crate) fn record_external(&mut self, tag: Tag, node: NodeId, c: u64, payload: u64) {
        let cause = self.occasion();
        self.core.record(tag, (node, node, c, payload), cause, String::new);
    }

    /// Returns the record of the token that has caused the current external action, if there is one. Faults act when their token is
    /// due.
    fn occasion(&self) -> u64 {
        let CurrentEvent { record, tag, .. } = self.core.moment;
        if tag == Tag::Token {
            return record;
        }
        let is_from_outside =
            matches!(tag, Tag::Crash | Tag::Pause | Tag::Resume | Tag::Clock | Tag::Cut | Tag::Disturb | Tag::Heal);
        let place = usize::try_from(record).ok().filter(|_| is_from_outside);
        let before = place.and_then(|place| self.core.trace.records().get(place)?.cause);
        before.unwrap_or(NO_RECORD)
    }

    /// Records a change of rate (`kind` 0) or a step (1), and reschedules timers and the timeouts of calls. Returns how many moved.
    pub(crate) fn clock_changed(&mut self, node: NodeId, by: i64, kind: u64) -> u64 {
        self.record_external(Tag::Clock, node, by.cast_unsigned(), kind);
        let deadlines = self.core.reschedule_calls(node);
        let (core, service) = self.parts(node);
        deadlines + service.map_or(0, |service| service.reschedule(core, node))
    }
}

/// The result of ending one of the faults that hold a node down or paused.
enum Release {
    /// No fault holds the node any more.
    Free,
    /// The oldest fault has ended, and this one is now the oldest.
    PassedTo(FaultId),
    /// An older fault still holds the node.
    StillHeld,
}

/// Takes a fault out of those that hold a node, in the order in which they began; `None` if it is not among them.
fn release<T>(holders: &mut Vec<T>, fault: FaultId, id: impl Fn(&T) -> FaultId) -> Option<Release> {
    let place = holders.iter().position(|holder| id(holder) == fault)?;
    holders.remove(place);
    Some(match holders.first() {
        None => Release::Free,
        Some(next) if place == 0 => Release::PassedTo(id(next)),
        Some(_) => Release::StillHeld,
    })
}
