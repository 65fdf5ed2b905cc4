//! The tokio runtime of one process. It runs only within an event of its node, until no task can make progress.
//!
//! The clock is paused, and is advanced to the node's at each event. A paused runtime jumps to its next timer when it parks, so the
//! future of `block_on` wakes itself on every poll: tokio then fires the due timers without parking.
//!
//! The runtime of a `Program` is not paused, and its epoll never sleeps. It parks once when it is idle, which tells its next timer.

use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use partita::kernel::Span;
use partita_host::SeenPanic;
use tokio::runtime::{Builder, Handle, Runtime};

use crate::hooks::Hooks;
use crate::schedule::Preemptions;
use crate::system::System;
use crate::{journal, tasks};

/// The polls within one event after which the tasks count as spinning. Each living task adds [`POLLS_PER_TASK`].
const MOST_POLLS: u64 = 200_000;
const POLLS_PER_TASK: u64 = 20;

/// The most tasks that tokio polls between two polls of the future of `block_on`. This is its default.
const EVENT_INTERVAL: u32 = 61;

/// A program looks for due timers at least this often, so that a pause has something to delay.
const LONGEST_SLEEP: Span = Span::from_secs(1);

const USES_IO: &str = "used a socket, a signal or a child process through tokio, and a simulated process has none. Send and call through \
                       `Host` and leave out the handling of signals, or run the code as a `Program`.";
const SHARES_STATE: &str = "was woken by another process, as through a client or a channel in a static. All nodes share a static, so \
                            create that value in the main function.";
const BLOCKS_IN_PLACE: &str = "called `block_in_place`, which needs a second thread. Call the closure directly, and use \
                               `Host::compute` for the time that it takes.";

/// Parts of the messages with which versions of tokio panic for code that is correct on another runtime, each with the explanation to give instead.
const MISSING_FEATURES: [(&str, &str); 4] = [
    ("but IO is disabled", USES_IO),
    ("there is no signal driver running", USES_IO),
    ("cannot call `block_in_place`", BLOCKS_IN_PLACE),
    ("only when running on the multi-threaded runtime", BLOCKS_IN_PLACE),
];

/// The reason why a process cannot go on.
pub(crate) enum Stop {
    /// A task has panicked. Partita's panic hook has its message.
    Panic(Box<dyn std::any::Any + Send>),
    /// The program cannot be simulated. The sentences follow the name of the node.
    Unsupported(String),
}

pub(crate) struct Executor {
    /// It is `None` after [`Self::shut_down`].
    runtime: Option<Runtime>,
    pub(crate) handle: Handle,
    pub(crate) hooks: Arc<Hooks>,
    pub(crate) system: Option<Box<dyn System>>,
    /// The time from its last event in which no timer is due, as far as that is known.
    sleep: Span,
    /// The wake-ups from outside the runtime up to the end of the last event.
    outer_wakes: u64,
    /// The node's monotonic time at the start of the runtime, and at its last event.
    origin: u64,
    now: u64,
    /// The inputs that have been delivered since the tasks last ran.
    collected: u64,
    /// Whether the process has exited, and only waits for the host to drop it.
    pub(crate) has_exited: bool,
}

impl Executor {
    pub(crate) fn new(
        seed: [u8; 8],
        now: u64,
        keeps_remarks: bool,
        system: Option<Box<dyn System>>,
    ) -> Result<Self, Stop> {
        if Handle::try_current().is_ok() {
            let says = "cannot start its runtime inside another one. Use #[test] and a plain `fn main`, not #[tokio::test] or \
                        #[tokio::main].";
            return Err(Stop::Unsupported(says.to_owned()));
        }
        SeenPanic::supersede_if(tasks::is_in_polled_task);

        let hooks = Arc::new(Hooks::new(u64::from_le_bytes(seed), keeps_remarks, system.is_some()));
        let mut builder = Builder::new_current_thread();
        builder.enable_time().start_paused(true).event_interval(EVENT_INTERVAL);
        unstable::configure(&mut builder, seed, &hooks)?;

        // tokio asks for the name before it starts a thread, so none is ever started.
        let of_threads = Arc::clone(&hooks);
        builder.thread_name_fn(move || {
            of_threads.wants_thread.store(true, Relaxed);
            std::panic::resume_unwind(Box::new("a simulated process has no threads"))
        });

        system.iter().for_each(|system| system.configure(&mut builder));
        let runtime = within(system.as_deref(), || builder.build())?
            .map_err(|error| Stop::Unsupported(format!("could not build its runtime: {error}.")))?;
        let handle = runtime.handle().clone();
        Ok(Self {
            runtime: Some(runtime),
            handle,
            hooks,
            system,
            sleep: Span::ZERO,
            outer_wakes: 0,
            origin: now,
            now,
            collected: 0,
            has_exited: false,
        })
    }

    /// Returns the first instant after `now` that is a whole number of ticks after the start. tokio counts its milliseconds from the
    /// start too, so ticks of 1 ms delay no timer. The ticks before a known timer are skipped.
    pub(crate) fn next_tick(&self, now: u64, tick: u64) -> u64 {
        let quiet_until = now.max(self.now + self.sleep.as_nanos().saturating_sub(tick));
        quiet_until.saturating_add(tick - (quiet_until - self.origin) % tick)
    }

    /// Sets the preemptions for this event, and for the ticks up to the next one.
    #[inline]
    pub(crate) fn allow(&self, preemptions: Preemptions) {
        if preemptions.yields || preemptions.stalls || self.hooks.is_scheduled.load(Relaxed) {
            let mut schedule = self.hooks.schedule();
            schedule.allowed = preemptions;
            self.hooks.is_scheduled.store(schedule.is_active(), Relaxed);
        }
    }

    /// Calls `deliver` inside the runtime, and runs no task. Returns whether this is the first input that waits.
    pub(crate) fn collect(&mut self, deliver: impl FnOnce()) -> bool {
        self.runtime.as_ref().expect("it was not shut down").block_on(async { deliver() });
        self.collected += 1;
        self.collected == 1
    }

    /// Advances the clock, calls `deliver` inside the runtime, and runs the tasks until all wait. Returns whether any task ran.
    pub(crate) fn run(&mut self, now: u64, deliver: impl FnOnce()) -> Result<bool, Stop> {
        let Some(runtime) = self.runtime.as_ref().filter(|_| !self.has_exited) else { return Ok(false) };
        let elapsed = Duration::from_nanos(now - std::mem::replace(&mut self.now, now));

        let hooks = &*self.hooks;
        hooks.polls.store(0, Relaxed);
        hooks.stalled_polls.store(0, Relaxed);
        if let Some(mut schedule) = hooks.active_schedule() {
            schedule.now = now;
            schedule.end_turns();
        }

        let _events = hooks.keeps_remarks.then(journal::capture_events);
        let collected = std::mem::take(&mut self.collected);
        if hooks.keeps_remarks && collected > 1 {
            journal::add(format!("takes in {collected} inputs before it runs its tasks"));
        }

        let system = self.system.as_deref();
        let until_idle = until_idle(runtime, hooks, system, || {
            if system.is_none() {
                advance(elapsed);
            }
            deliver();
        });
        match within(system, || catch_unwind(AssertUnwindSafe(|| runtime.block_on(until_idle))))? {
            _ if hooks.wants_thread.load(Relaxed) => Err(Stop::Unsupported(
                "called `spawn_blocking`, directly or through `tokio::fs` or a name lookup, and the timing of a thread cannot be \
                 repeated. Call the closure directly, and use `Host::compute` for the time that it takes."
                    .to_owned(),
            )),
            Ok(Some(sleep)) => {
                self.sleep = sleep.min(LONGEST_SLEEP);
                Ok(hooks.polls.load(Relaxed) > 0 || collected > 1)
            }
            Ok(None) => Err(Stop::Unsupported(format!(
                "polled its tasks more than {MOST_POLLS} times without waiting for anything, as a loop around `yield_now` does. \
                 Simulated time passes only while all tasks wait, so make that loop sleep or wait for a notification."
            ))),
            Err(panic) => Err(missing_feature().map_or(Stop::Panic(panic), Stop::Unsupported)),
        }
    }

    /// Fails if a task of a program was woken since the end of its last event. Only another process can do that.
    #[inline]
    pub(crate) fn begin_event(&self) -> Result<(), Stop> {
        if self.system.is_some() && unstable::outer_wakes(&self.handle) != self.outer_wakes {
            return Err(Stop::Unsupported(SHARES_STATE.to_owned()));
        }
        Ok(())
    }

    #[inline]
    pub(crate) fn end_event(&mut self) {
        if self.system.is_some() {
            self.outer_wakes = unstable::outer_wakes(&self.handle);
        }
    }

    /// Drops all tasks.
    pub(crate) fn shut_down(&mut self) {
        let system = self.system.as_deref();
        _ = within(system, || {
            self.runtime.take().into_iter().for_each(Runtime::shutdown_background);
            system.is_some_and(System::run_blocking)
        });
    }
}

/// Runs code of the process within its operating system, if it has one.
fn within<T>(system: Option<&dyn System>, act: impl FnOnce() -> T) -> Result<T, Stop> {
    let Some(system) = system else { return Ok(act()) };
    system.enter();
    let result = act();
    system.leave().map_or(Ok(result), |explanation| Err(Stop::Unsupported(explanation)))
}

/// Calls `begin`, and completes when all tasks wait or are stalled. The result is the time in which no timer is known to be due, or
/// `None` if the tasks spin.
fn until_idle(
    runtime: &Runtime,
    hooks: &Hooks,
    system: Option<&dyn System>,
    begin: impl FnOnce(),
) -> impl Future<Output = Option<Span>> {
    let metrics = runtime.metrics();
    let mut begin = Some(begin);
    let mut polls_before = 0;
    let mut free_polls_before = 0;
    let mut stalled_rounds = 0;

    // tokio polls this again only after it has fired the due timers and woken the tasks that yielded.
    poll_fn(move |cx| {
        let polls = hooks.polls.load(Relaxed);
        let polls_of_round = polls - std::mem::replace(&mut polls_before, polls);
        let free_polls = polls - hooks.stalled_polls.load(Relaxed);
        let was_stalled = free_polls == std::mem::replace(&mut free_polls_before, free_polls) && polls_of_round > 0;

        // A stalled task is always runnable. After one round of such tasks alone, a timer may still have woken another one.
        stalled_rounds = if was_stalled { stalled_rounds + 1 } else { 0 };

        // tokio notices a panic of the last task of a full interval only in the next one.
        let was_full = polls_of_round >= u64::from(EVENT_INTERVAL);

        if let Some(begin) = begin.take() {
            begin();
        } else if polls > MOST_POLLS + POLLS_PER_TASK * metrics.num_alive_tasks() as u64 {
            return Poll::Ready(None);
        } else if stalled_rounds > 1 || !was_full && unstable::runnable_tasks(&metrics) == 0 {
            match system {
                Some(system) if system.run_blocking() => stalled_rounds = 0,
                Some(system) if stalled_rounds <= 1 => match system.take_wanted_sleep() {
                    Some(sleep) if polls_of_round == 0 => return Poll::Ready(Some(sleep)),
                    _ => {
                        system.wake_after_sleep(cx.waker());
                        return Poll::Pending;
                    }
                },
                _ => return Poll::Ready(Some(Span::ZERO)),
            }
        }

        cx.waker().wake_by_ref();
        Poll::Pending
    })
}

/// Explains the pending panic, if tokio has raised it because this runtime lacks a feature.
#[cold]
fn missing_feature() -> Option<String> {
    let message = SeenPanic::pending_message()?;
    MISSING_FEATURES.iter().find(|(part, _)| message.contains(part)).map(|(_, explanation)| (*explanation).to_owned())
}

/// Advances the paused clock of the current runtime. The first poll of tokio's function does that; the rest of it only yields.
fn advance(by: Duration) {
    if !by.is_zero() {
        let _ = pin!(tokio::time::advance(by)).poll(&mut Context::from_waker(Waker::noop()));
    }
}

#[cfg(tokio_unstable)]
mod unstable {
    use tokio::runtime::{RngSeed, RuntimeMetrics, UnhandledPanic};

    use super::{Arc, Builder, Handle, Hooks, Stop};

    pub(super) fn configure(builder: &mut Builder, seed: [u8; 8], hooks: &Arc<Hooks>) -> Result<(), Stop> {
        builder.rng_seed(RngSeed::from_bytes(&seed));
        if !hooks.is_of_program {
            builder.unhandled_panic(UnhandledPanic::ShutdownRuntime);
        }

        let [spawns, ends, before, after] = [(); 4].map(|()| Arc::clone(hooks));
        builder.on_task_spawn(move |task| spawns.spawned(task.id(), task.spawned_at()));
        builder.on_task_terminate(move |task| ends.terminated(task.id()));
        builder.on_before_task_poll(move |task| before.before_poll(task.id()));
        builder.on_after_task_poll(move |task| after.after_poll(task.id()));
        Ok(())
    }

    pub(super) fn outer_wakes(handle: &Handle) -> u64 {
        handle.metrics().remote_schedule_count()
    }

    pub(super) fn runnable_tasks(metrics: &RuntimeMetrics) -> usize {
        metrics.worker_local_queue_depth(0) + metrics.global_queue_depth()
    }
}

#[cfg(not(tokio_unstable))]
mod unstable {
    use tokio::runtime::RuntimeMetrics;

    use super::{Arc, Builder, Handle, Hooks, Stop};

    pub(super) fn configure(_: &mut Builder, _: [u8; 8], _: &Arc<Hooks>) -> Result<(), Stop> {
        let says = "runs on tokio, whose `select!` can be seeded only with an unstable feature. Put the two lines `[build]` and \
                    `rustflags = [\"--cfg\", \"tokio_unstable\"]` into .cargo/config.toml, and unset RUSTFLAGS, which overrides them.";
        Err(Stop::Unsupported(says.to_owned()))
    }

    pub(super) const fn outer_wakes(_: &Handle) -> u64 {
        0
    }

    pub(super) const fn runnable_tasks(_: &RuntimeMetrics) -> usize {
        0
    }
}
