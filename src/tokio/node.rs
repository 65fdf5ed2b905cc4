//! The [`Node`] around an async program: it turns events into inputs, runs the tasks, and carries out their outputs.
//!
//! The node polls for due timers. A paused tokio runtime reveals its next deadline only while a blocking thread holds
//! its clock, and a run has no threads. Idle ticks have no trace record, so no reader has to skip them. A `Program`
//! needs no ticks, because its runtime passes the next deadline to the simulated epoll.

use std::any::type_name;
use std::panic::resume_unwind;
use std::time::Duration;

use partita::kernel::{Span, stable_hash};
use partita_host::{
    CallError, CallId, ComputationId, Context, DiskId, DiskResult, FindIsolation, Message, NoClone, Node, NodeId,
    NotDone, Reply, Request, RequestId, TaskPoint, View,
};

use crate::calls::SiteTicket;
use crate::envelope::{Envelope, Purpose};
use crate::executor::Stop;
use crate::host::Host;
use crate::input::{Caller, Inbox, Input, Responder};
use crate::narration::{Narrator, Unfinished};
use crate::output::{Output, span};
use crate::process::Process;
use crate::schedule::Preemptions;
use crate::system::{SPLIT, System};
use crate::tasks::{Origin, spawn_own};

/// A replica that runs an async program. Return it from [`Protocol::node`](partita::store::Protocol::node).
///
/// The replica is ready at once, and requests wait in the [`Inbox`] until the program takes them. The process goes on when its main
/// future has returned. A crash drops the runtime with all tasks. A panic in any task refutes the run.
///
/// It cannot be cloned, so `partita explore` refuses it. Runs, sweeps, shrinking and property tests work.
#[derive(Clone)]
pub struct AsyncNode<M: Message + Send> {
    tick: Span,
    state: NoClone<ProcessState<M>>,
}

/// Spawns the main future.
type Main<M> = Box<dyn FnOnce(Host<M>, Inbox<M>)>;

type StartSystem<M> = Box<dyn FnOnce(&mut Context<'_, AsyncNode<M>>) -> Box<dyn System>>;

enum ProcessState<M: Message + Send> {
    New(Main<M>, Option<StartSystem<M>>),
    Running(Box<Process<M>>),
    /// Its runtime could not be built.
    Stopped,
}

/// The timers of an async node.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[expect(clippy::enum_variant_names, reason = "traces contain these names")]
pub enum Timer {
    /// tokio does not tell the next deadline of a paused runtime, so the node polls.
    TokioTimer,
    CallDeadline(SiteTicket),
    /// The inputs of an instant have all been delivered.
    CollectedInputs,
}

impl From<SiteTicket> for Timer {
    fn from(ticket: SiteTicket) -> Self {
        Self::CallDeadline(ticket)
    }
}

impl<M: Message + Send> AsyncNode<M> {
    /// Returns a replica that calls `main` inside its runtime when it starts, and spawns the future.
    pub fn new<F>(main: impl FnOnce(Host<M>, Inbox<M>) -> F + 'static) -> Self
    where
        F: Future<Output = ()> + Send + 'static,
    {
        let main: Main<M> = Box::new(move |host, inbox| spawn_own(Origin::Main, main(host, inbox)));
        Self { tick: Span::from_millis(1), state: NoClone::new(ProcessState::New(main, None)) }
    }

    #[cfg(feature = "net")]
    pub(crate) fn with_system(mut self, start: StartSystem<M>) -> Self {
        if let ProcessState::New(_, system) = &mut *self.state {
            *system = Some(start);
        }
        self
    }

    /// Sets the interval at which the node looks for due timers of tokio. The default of 1 ms is tokio's own resolution. A longer
    /// interval makes long, quiet runs faster, and lets a sleep end up to that much later.
    ///
    /// # Panics
    /// If the interval is zero.
    #[must_use]
    #[track_caller]
    pub fn with_tick(self, tick: Duration) -> Self {
        assert!(!tick.is_zero(), "the tick of an async node must be longer than zero");
        Self { tick: span(tick), ..self }
    }

    /// Returns the value that the program has [exposed](Host::expose), for [invariants](partita::host::Invariants); `None` if it has not
    /// yet.
    ///
    /// # Panics
    /// If the value has another type, because the invariant would otherwise hold without having seen anything.
    #[must_use]
    #[track_caller]
    pub fn exposed<T: 'static>(&self) -> Option<&T> {
        let exposed = self.process()?.exposed.as_ref()?.downcast_ref();
        assert!(exposed.is_some(), "the value given to `Host::expose` is not a `{}`", type_name::<T>());
        exposed
    }

    fn process(&self) -> Option<&Process<M>> {
        if let ProcessState::Running(process) = &*self.state { Some(process) } else { None }
    }

    /// Lets a running process handle an event, and ends the run if that fails.
    fn handle(
        &mut self,
        cx: &mut Context<'_, Self>,
        event: impl FnOnce(&mut Process<M>, &mut Context<'_, Self>) -> Result<(), Stop>,
    ) {
        let ProcessState::Running(process) = &mut *self.state else { return };
        let yields = cx.maybe(TaskPoint::Yield.name());
        let stalls = cx.maybe(TaskPoint::Stall.name());
        process.executor.allow(Preemptions { yields, stalls });
        if let Some(system) = &process.executor.system {
            system.set_splitting(cx.maybe(SPLIT));
        }

        let result = process.executor.begin_event().and_then(|()| event(process, cx));
        process.executor.end_event();
        if let Err(stop) = result {
            self.stop(stop, cx);
        } else if process.executor.system.is_some() {
            cx.internals().transmit_segments();
            self.set_tick(cx);
        }
    }

    #[cold]
    fn stop(&mut self, stop: Stop, cx: &mut Context<'_, Self>) {
        // The notes up to here are part of the story.
        if let Some(process) = self.process() {
            let _runtime = process.executor.handle.enter();
            let outputs = std::mem::take(&mut process.host.shared.with_remarks().outputs);
            for output in outputs {
                if let Output::Act(action) = output {
                    action(cx);
                }
            }
        }
        match stop {
            Stop::Panic(payload) => resume_unwind(payload),
            Stop::Unsupported(explanation) => cx.internals().end_as_unsupported(explanation),
        }
    }

    fn set_tick(&self, cx: &mut Context<'_, Self>) {
        if let Some(process) = self.process() {
            let now = cx.monotonic_now();
            let next = process.executor.next_tick(now, self.tick.as_nanos());
            cx.set_timer(Timer::TokioTimer, Span::from_nanos(next - now));
        }
    }
}

impl<M: Message + Send> Node for AsyncNode<M> {
    type Message = Envelope<M>;
    type Timer = Timer;

    const TASKS: Option<FindIsolation> = Some(partita_std::isolation);

    fn start(&mut self, cx: &mut Context<'_, Self>) {
        let ProcessState::New(main, system) = std::mem::replace(&mut *self.state, ProcessState::Stopped) else {
            return;
        };
        let (process, inbox) = match Process::new(system.map(|start| start(cx)), cx) {
            Ok(started) => started,
            Err(stop) => return self.stop(stop, cx),
        };
        let host = process.host.clone();
        *self.state = ProcessState::Running(Box::new(process));
        cx.ready();
        self.handle(cx, |process, cx| process.run_now(cx, || main(host, inbox)));
        self.set_tick(cx);
    }

    fn receive(&mut self, from: NodeId, envelope: &Envelope<M>, cx: &mut Context<'_, Self>) {
        let message = envelope.message.clone();
        self.handle(cx, |process, cx| {
            process.has_listened = process.has_listened || !process.inbox.is_closed();
            process.run(cx, |(host, inbox)| match envelope.purpose {
                Purpose::OneWay => _ = inbox.send(Input::Message(from, message)),
                Purpose::Request(id) => {
                    _ = inbox.send(Input::Rpc(from, message, Responder { host: host.clone(), to: from, id }));
                }
                Purpose::Response(id) => {
                    let waiting = host.shared.queues().rpcs.remove(&id);
                    _ = waiting.map(|waiting| waiting.send(message));
                }
            })
        });
    }

    fn request(&mut self, id: RequestId, request: &Request, cx: &mut Context<'_, Self>) {
        let terms = cx.terms().clone();
        let endpoint = cx.headers().endpoint();
        let time_left = cx.time_left();
        self.handle(cx, |process, cx| {
            if process.inbox.is_closed() {
                cx.internals().note_closed_inbox();
                cx.reply(
                    id,
                    Reply::NotDone(if process.has_listened { NotDone::Unavailable } else { NotDone::Unsupported }),
                );
                return Ok(());
            }
            process.has_listened = true;

            if let Some(narrator) = &mut process.narrator {
                narrator.request(id, request, &terms);
            }
            if let (Some(mut schedule), Some(key)) = (process.executor.hooks.active_schedule(), terms.idempotency) {
                schedule.tie_to(stable_hash(&key));
            }

            process.run(cx, |(host, inbox)| {
                let unanswered = Unfinished::request(host.shared.keeps_remarks, request);
                let caller = Caller {
                    host: Host { request: Some(id), ..host.clone() },
                    id,
                    terms,
                    endpoint,
                    time_left,
                    unanswered,
                };
                _ = inbox.send(Input::Request(request.clone(), caller));
            })
        });
        // The trace then names the latest request as the cause of the next timer, as `partita crashes` needs.
        self.set_tick(cx);
    }

    fn answer(&mut self, call: CallId, result: Result<&Reply, CallError>, cx: &mut Context<'_, Self>) {
        self.handle(cx, |process, cx| {
            process.calls.answered(call, result, cx);
            process.run(cx, |_| ())
        });
        self.set_tick(cx);
    }

    fn disk(&mut self, operation: DiskId, result: &DiskResult, cx: &mut Context<'_, Self>) {
        self.handle(cx, |process, cx| {
            let Some(log) = &mut process.log else { return Ok(()) };
            if let Some(records) = log.disk(operation, result, cx) {
                _ = process.recovery.take().map(|waiting| waiting.send(records));
            }
            while let Some(durable) = log.release() {
                process.narrator.iter_mut().for_each(Narrator::durable);
                _ = durable.send(());
            }
            process.run(cx, |_| ())
        });
    }

    fn computed(&mut self, computation: ComputationId, cx: &mut Context<'_, Self>) {
        self.handle(cx, |process, cx| {
            let waiting = process.computations.remove(&computation);
            process.run(cx, |_| _ = waiting.map(|waiting| waiting.send(())))
        });
    }

    fn handle_ready_sockets(&mut self, cx: &mut Context<'_, Self>) {
        self.handle(cx, |process, cx| process.run(cx, |_| ()));
    }

    fn postpones(&mut self, timer: Timer, is_busy: bool, monotonic_now: impl FnOnce() -> u64) -> Option<u64> {
        let (Timer::TokioTimer, ProcessState::Running(process)) = (timer, &mut *self.state) else { return None };
        let now = monotonic_now();
        let executor = &mut process.executor;
        let has_run =
            executor.begin_event().and_then(|()| if is_busy { Ok(false) } else { executor.run(now, || ()) });
        executor.end_event();

        match has_run {
            Ok(false) => return Some(process.executor.next_tick(now, self.tick.as_nanos())),
            Ok(true) => {}
            Err(stop) => process.failed_tick = Some(stop),
        }
        None
    }

    fn timer(&mut self, timer: Timer, cx: &mut Context<'_, Self>) {
        self.handle(cx, |process, cx| match timer {
            // The tasks have run in `postpones`.
            Timer::TokioTimer => process.failed_tick.take().map_or_else(|| process.carry_out_all(cx), Err),
            Timer::CollectedInputs => process.run_now(cx, || ()),
            Timer::CallDeadline(ticket) => {
                process.calls.woken(ticket, cx);
                process.run(cx, |_| ())
            }
        });
        self.set_tick(cx);
    }

    fn inside_runtime<T>(&self, inspect: impl FnOnce() -> T) -> T {
        let _runtime = self.process().map(|process| process.executor.handle.enter());
        inspect()
    }

    fn waiting_tasks(&self) -> Option<String> {
        self.process()?.executor.hooks.tasks().in_words()
    }

    fn observe(&self, view: &mut View) {
        match self.process().and_then(|process| process.observer.as_ref()) {
            Some(observer) => self.inside_runtime(|| observer(view)),
            None => view.hides_objects(),
        }
    }
}
