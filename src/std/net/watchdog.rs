//! The watchdog of a run, which ends the process if the code of a program never yields, because it loops or has a deadlock.
//!
//! It counts processor time and its own looks at an idle process, so a busy machine or a debugger does not set it off.

use std::cell::RefCell;
use std::ffi::CStr;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use partita_explore::endless_code;

use super::glibc::Thread;
use super::symbols;

/// The processor time for which the code of a program may run within one event.
const LONGEST_TURN: Duration = Duration::from_secs(10);

const LOOKS_APART: Duration = Duration::from_millis(500);

/// A program has a deadlock if this many looks find it waiting for a lock, and it has not run between them.
const IDLE_LOOKS: u32 = 20;

/// The number of call stacks from which the place of a loop is found.
const SAMPLES: usize = 20;

thread_local! {
    static TURNS_OF_RUN: RefCell<Arc<Turns>> = RefCell::default();
}

/// The turns in which the threads of a run execute the code of programs.
#[derive(Debug, Default)]
pub(super) struct Turns(Mutex<LatestTurn>);

#[derive(Debug, Default)]
struct LatestTurn {
    number: u64,
    /// The thread and the name of its node, until the turn has ended.
    running: Option<(Thread, &'static CStr)>,
}

impl Turns {
    pub(super) fn of_this_run() -> Arc<Self> {
        TURNS_OF_RUN.with_borrow(Arc::clone)
    }

    fn latest(&self) -> MutexGuard<'_, LatestTurn> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn begin(&self, node: &'static CStr) {
        let mut latest = self.latest();
        *latest = LatestTurn { number: latest.number + 1, running: Some((Thread::current(), node)) };
    }

    pub(super) fn end(&self) {
        self.latest().running = None;
    }
}

pub(crate) struct Watchdog {
    seed: u64,
    turns: Arc<Turns>,
    end_of_run: Receiver<()>,
}

/// The end of a [`Watchdog`] that the thread of its run holds.
pub(crate) struct Leash {
    turns: Arc<Turns>,
    end_of_run: Sender<()>,
}

impl Leash {
    /// The watchdog watches until the result is dropped.
    pub(crate) fn attach_to_this_thread(self) -> Sender<()> {
        TURNS_OF_RUN.set(self.turns);
        self.end_of_run
    }
}

impl Watchdog {
    pub(crate) fn new(seed: u64) -> (Self, Leash) {
        let turns = Arc::<Turns>::default();
        let (sender, receiver) = mpsc::channel();
        (Self { seed, turns: Arc::clone(&turns), end_of_run: receiver }, Leash { turns, end_of_run: sender })
    }

    /// Returns when the run has ended.
    pub(crate) fn watch(self) {
        let mut watched = WatchedTurn::default();

        while self.end_of_run.recv_timeout(LOOKS_APART) == Err(RecvTimeoutError::Timeout) {
            let latest = self.turns.latest();
            let Some((thread, node)) = &latest.running else { continue };
            let Some(used) = thread.processor_time() else { continue };

            if watched.number != latest.number {
                watched = WatchedTurn { number: latest.number, used_at_first: used, used, idle_looks: 0 };
            } else if used - watched.used_at_first >= LONGEST_TURN {
                self.end_process(thread, node, Standstill::Loop);
            } else if used > watched.used {
                watched = WatchedTurn { used, idle_looks: 0, ..watched };
            } else if thread.waits_in_idle_process() {
                watched.idle_looks += 1;
            }

            if watched.idle_looks >= IDLE_LOOKS {
                self.end_process(thread, node, Standstill::Deadlock);
            }
        }
    }

    fn end_process(&self, thread: &Thread, node: &CStr, standstill: Standstill) -> ! {
        // The watchdogs of parallel runs wait here for the exit.
        static FIRST: Mutex<()> = Mutex::new(());
        let _first = FIRST.lock();

        let stacks: Vec<_> = (0..SAMPLES).filter_map(|_| thread.sample_call_stack()).collect();
        let callers = symbols::common_callers(&stacks);
        let place = |state: &str| callers.map(|it| format!(" It is {state} in {it}.")).unwrap_or_default();

        let reason = match standstill {
            Standstill::Loop => format!(
                "has computed for {}s without waiting for anything.{} Look for a loop that never waits, such as one that takes \
                 the end of a stream for more bytes.",
                LONGEST_TURN.as_secs(),
                place("busy")
            ),
            Standstill::Deadlock => format!(
                "has blocked its thread for {}s, and nothing else is running.{} All tasks of a node share that thread. Look for \
                 a lock that is taken twice or held across an `await`, or for a blocking wait for another task.",
                (LOOKS_APART * IDLE_LOOKS).as_secs(),
                place("blocked")
            ),
        };
        let explanation =
            format!("the run of seed {} cannot go on, because {} {reason}", self.seed, node.to_string_lossy());
        std::process::exit(endless_code::report(&explanation).into())
    }
}

/// What the watchdog has seen of the latest turn. The times are the processor time of its thread.
#[derive(Default)]
struct WatchedTurn {
    number: u64,
    used_at_first: Duration,
    used: Duration,
    idle_looks: u32,
}

#[derive(Clone, Copy)]
enum Standstill {
    Loop,
    Deadlock,
}
