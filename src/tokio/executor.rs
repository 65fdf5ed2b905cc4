//! The tokio runtime of one process. It runs only within an event of its node, until no task can make progress.
//!
//! The clock is paused, and is advanced to the node's at each event. A paused runtime jumps to its next timer when it parks, so the
//! future of `block_on` wakes itself on every poll: tokio then fires the due timers without parking.

use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use tokio::runtime::{Builder, Handle, Runtime};

/// The polls within one event after which the tasks count as spinning. Each living task adds [`POLLS_PER_TASK`].
const MOST_POLLS: u64 = 200_000;
const POLLS_PER_TASK: u64 = 20;

/// The most tasks that tokio polls between two polls of the future of `block_on`. This is its default.
const EVENT_INTERVAL: u32 = 61;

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
    /// The node's monotonic time at the start of the runtime, and at its last event.
    origin: u64,
    now: u64,
    signals: Arc<Signals>,
}

/// What the hooks of the runtime have seen.
#[derive(Default)]
struct Signals {
    polls: AtomicU64,
    wants_thread: AtomicBool,
}

impl Executor {
    pub(crate) fn new(seed: [u8; 8], now: u64) -> Result<Self, Stop> {
        if Handle::try_current().is_ok() {
            let says = "cannot start its runtime inside another one. Use #[test] and a plain `fn main`, not #[tokio::test] or \
                        #[tokio::main].";
            return Err(Stop::Unsupported(says.to_owned()));
        }
        let (mut builder, signals) = (Builder::new_current_thread(), Arc::<Signals>::default());
        let hook = Arc::clone(&signals);
        // tokio asks for the name before it starts a thread, so none is ever started.
        builder.enable_time().start_paused(true).event_interval(EVENT_INTERVAL).thread_name_fn(move || {
            hook.wants_thread.store(true, Ordering::Relaxed);
            std::panic::resume_unwind(Box::new("a simulated process has no threads"))
        });
        unstable::configure(&mut builder, seed, Arc::clone(&signals))?;
        let runtime = builder.build().expect("a runtime without I/O needs no resources");
        Ok(Self { runtime: Some(runtime), origin: now, now, signals })
    }

    /// Returns the first instant after `now` that is a whole number of ticks after the start. tokio counts its milliseconds from the
    /// start too, so ticks of 1 ms delay no timer.
    pub(crate) const fn next_tick(&self, now: u64, tick: u64) -> u64 {
        now.saturating_add(tick - (now - self.origin) % tick)
    }

    /// Advances the clock, calls `deliver` inside the runtime, and runs the tasks until all wait. Returns whether any task ran.
    pub(crate) fn run(&mut self, now: u64, deliver: impl FnOnce()) -> Result<bool, Stop> {
        let elapsed = Duration::from_nanos(now - std::mem::replace(&mut self.now, now));
        let (runtime, signals) = (self.runtime.as_ref().expect("it was not shut down"), &*self.signals);
        let (metrics, mut deliver) = (runtime.metrics(), Some(deliver));
        signals.polls.store(0, Ordering::Relaxed);
        let mut polls_before = 0;
        // tokio polls this again only after it has fired the due timers and woken the tasks that yielded.
        let until_idle = poll_fn(|cx| {
            let polls = signals.polls.load(Ordering::Relaxed);
            // tokio notices a panic of the last task of a full interval only in the next one.
            let was_full = polls - std::mem::replace(&mut polls_before, polls) >= u64::from(EVENT_INTERVAL);
            if let Some(deliver) = deliver.take() {
                advance(elapsed);
                deliver();
            } else if !was_full && unstable::runnable_tasks(&metrics) == 0 {
                return Poll::Ready(true);
            } else if polls > MOST_POLLS + POLLS_PER_TASK * metrics.num_alive_tasks() as u64 {
                return Poll::Ready(false);
            }
            cx.waker().wake_by_ref();
            Poll::Pending
        });
        let outcome = catch_unwind(AssertUnwindSafe(|| runtime.block_on(until_idle)));
        let polls = signals.polls.load(Ordering::Relaxed);
        match outcome {
            _ if signals.wants_thread.load(Ordering::Relaxed) => Err(Stop::Unsupported(
                "called `spawn_blocking`, directly or through `tokio::fs` or a name lookup, and the timing of a thread cannot be \
                 repeated. Call the closure directly, and use `Host::compute` for the time that it takes."
                    .to_owned(),
            )),
            Ok(true) => Ok(polls > 0),
            Ok(false) => Err(Stop::Unsupported(format!(
                "polled its tasks more than {MOST_POLLS} times without waiting for anything, as a loop around `yield_now` does. \
                 Simulated time passes only while all tasks wait, so make that loop sleep or wait for a notification."
            ))),
            Err(panic) => Err(Stop::Panic(panic)),
        }
    }

    /// Drops all tasks.
    pub(crate) fn shut_down(&mut self) {
        self.runtime.take().into_iter().for_each(Runtime::shutdown_background);
    }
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

    use super::{Arc, Builder, Ordering, Signals, Stop};

    pub(super) fn configure(builder: &mut Builder, seed: [u8; 8], signals: Arc<Signals>) -> Result<(), Stop> {
        builder.rng_seed(RngSeed::from_bytes(&seed)).unhandled_panic(UnhandledPanic::ShutdownRuntime);
        // Only one thread counts, so a load and a store are enough.
        builder.on_before_task_poll(move |_| {
            signals.polls.store(signals.polls.load(Ordering::Relaxed) + 1, Ordering::Relaxed);
        });
        Ok(())
    }

    pub(super) fn runnable_tasks(metrics: &RuntimeMetrics) -> usize {
        metrics.worker_local_queue_depth(0) + metrics.global_queue_depth()
    }
}

#[cfg(not(tokio_unstable))]
mod unstable {
    use tokio::runtime::RuntimeMetrics;

    use super::{Arc, Builder, Signals, Stop};

    pub(super) fn configure(_: &mut Builder, _: [u8; 8], _: Arc<Signals>) -> Result<(), Stop> {
        let says = "runs on tokio, whose `select!` can be seeded only with an unstable feature. Put the two lines `[build]` and \
                    `rustflags = [\"--cfg\", \"tokio_unstable\"]` into .cargo/config.toml, and unset RUSTFLAGS, which overrides them.";
        Err(Stop::Unsupported(says.to_owned()))
    }

    pub(super) const fn runnable_tasks(_: &RuntimeMetrics) -> usize {
        0
    }
}
