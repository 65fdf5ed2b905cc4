//! Early termination of a command, on an interrupt or at its time limit. No run begins after that; runs in progress
//! may take a moment longer and are then abandoned.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Arc, Once};
use std::time::Duration;

use partita_kernel::Span;
use signal_hook::consts::{SIGINT, SIGTERM};

/// The exit code of an interrupted command.
pub(super) const INTERRUPTED: u8 = 130;

/// The grace period for runs in progress.
const MOMENT: Duration = Duration::from_secs(1);
/// How often the time limit is checked.
const TICK: Duration = Duration::from_millis(20);

static IS_INTERRUPTED: AtomicBool = AtomicBool::new(false);
static IS_CANCELLED: AtomicBool = AtomicBool::new(false);
/// Set while no work is in progress that would notice an interrupt.
static ENDS_AT_ONCE: AtomicBool = AtomicBool::new(false);

/// Set when the process gets SIGINT or SIGTERM; a second one ends it at once. SIGHUP is left alone, so that `nohup` works.
pub(super) fn interrupted() -> &'static AtomicBool {
    static HANDLER: Once = Once::new();
    HANDLER.call_once(|| {
        // If a handler cannot be set, its signal ends the process. The journal still keeps the finished runs.
        let has_signal = Arc::new(AtomicBool::new(false));
        for signal in [SIGINT, SIGTERM] {
            _ = signal_hook::flag::register(signal, Arc::clone(&has_signal));
        }
        after(Duration::ZERO, move || follow_signals(&has_signal));
    });
    &IS_INTERRUPTED
}

#[expect(clippy::disallowed_methods, reason = "a signal handler can only set a flag")]
fn follow_signals(has_signal: &AtomicBool) {
    loop {
        std::thread::sleep(TICK / 4);
        if !has_signal.swap(false, Ordering::Relaxed) {
            continue;
        }

        if IS_INTERRUPTED.swap(true, Ordering::Relaxed) || ENDS_AT_ONCE.load(Ordering::Relaxed) {
            std::process::exit(i32::from(INTERRUPTED));
        }
        after(MOMENT / 2, || IS_CANCELLED.store(true, Ordering::Relaxed));
    }
}

/// Lets an interrupt end the process at once, as it does without a handler: at a prompt, nothing checks [`interrupted`].
pub(super) fn end_at_next_interrupt() {
    ENDS_AT_ONCE.store(true, Ordering::Relaxed);
}

/// Undoes [`end_at_next_interrupt`], and returns [`interrupted`].
pub(super) fn wait_at_next_interrupt() -> &'static AtomicBool {
    ENDS_AT_ONCE.store(false, Ordering::Relaxed);
    interrupted()
}

/// Set a moment after the process was interrupted.
pub(super) const fn cancelled() -> &'static AtomicBool {
    &IS_CANCELLED
}

/// A flag for runs that have to reach their end.
pub(super) fn never_cancelled() -> &'static AtomicBool {
    static NEVER: AtomicBool = AtomicBool::new(false);
    &NEVER
}

#[expect(clippy::disallowed_methods, reason = "the user who interrupts a command waits for it")]
fn after(time: Duration, act: impl FnOnce() + Send + 'static) {
    std::thread::spawn(move || {
        std::thread::sleep(time);
        act();
    });
}

/// How long a command may take.
#[expect(clippy::disallowed_types, reason = "a budget of time is the user's own wish")]
pub(super) struct TimeLimit {
    start: std::time::Instant,
    limit: Option<Duration>,
    cancelled: &'static AtomicBool,
    /// Dropping this ends the thread that watches the clock.
    _end: mpsc::Sender<()>,
}

impl TimeLimit {
    /// Starts a time limit now. With `None`, only an interrupt ends the command.
    #[expect(
        clippy::disallowed_methods,
        clippy::disallowed_types,
        reason = "a budget of time is the user's own wish"
    )]
    pub(super) fn new(limit: Option<Span>) -> Self {
        // Install the handler now, so that the first run can be interrupted too.
        interrupted();
        let (end, ended) = mpsc::channel();
        let limit = limit.map(|limit| Duration::from_nanos(limit.as_nanos()));
        let mut time = Self { start: std::time::Instant::now(), limit, cancelled: cancelled(), _end: end };
        if let Some(limit) = limit {
            // The flag is leaked because a run may read it at any time.
            let flag: &'static AtomicBool = Box::leak(Box::new(AtomicBool::new(false)));
            time.cancelled = flag;
            let start = time.start;
            std::thread::spawn(move || {
                while ended.recv_timeout(TICK) == Err(RecvTimeoutError::Timeout) {
                    let is_late = start.elapsed().checked_sub(limit).is_some_and(|over| over >= MOMENT);
                    flag.fetch_or(is_late || cancelled().load(Ordering::Relaxed), Ordering::Relaxed);
                }
            });
        }
        time
    }

    /// Whether it is too late to start another run.
    pub(super) fn is_over(&self) -> bool {
        interrupted().load(Ordering::Relaxed) || self.limit.is_some_and(|limit| self.start.elapsed() >= limit)
    }

    /// Returns the flag that is set when runs in progress should be abandoned.
    pub(super) const fn cancelled(&self) -> &'static AtomicBool {
        self.cancelled
    }
}

/// Waits for some time, or until the user interrupts.
#[expect(clippy::disallowed_methods, reason = "the command waits for other processes")]
pub(super) fn pause(time: Duration) {
    let ticks = 0..time.as_millis() / TICK.as_millis();
    ticks.take_while(|_| !interrupted().load(Ordering::Relaxed)).for_each(|_| std::thread::sleep(TICK));
}
