//! The watchdog of a run, which ends the process if the code of a program never yields.
//!
//! It counts processor time, so a busy machine or a debugger does not set it off.

use std::cell::RefCell;
use std::ffi::CStr;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use partita::explore::endless_code;

use super::glibc::Thread;
use super::symbols;

/// The processor time for which the code of a program may run within one event.
const LONGEST_TURN: Duration = Duration::from_secs(10);

const LOOKS_APART: Duration = Duration::from_millis(500);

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
        // The turn of the last look, and the processor time of its thread when that turn was first seen.
        let mut watched = (0, Duration::ZERO);

        while self.end_of_run.recv_timeout(LOOKS_APART) == Err(RecvTimeoutError::Timeout) {
            let latest = self.turns.latest();
            let Some((thread, node)) = &latest.running else { continue };
            let Some(used) = thread.processor_time() else { continue };

            if watched.0 != latest.number {
                watched = (latest.number, used);
            } else if used - watched.1 >= LONGEST_TURN {
                self.end_process(thread, node);
            }
        }
    }

    fn end_process(&self, thread: &Thread, node: &CStr) -> ! {
        // The watchdogs of parallel runs wait here for the exit.
        static FIRST: Mutex<()> = Mutex::new(());
        let _first = FIRST.lock();

        let stacks: Vec<_> = (0..SAMPLES).filter_map(|_| thread.sample_call_stack()).collect();
        let place = symbols::common_callers(&stacks).map(|callers| format!(" It is busy in {callers}."));
        let explanation = format!(
            "the run of seed {} cannot go on, because {} has computed for {}s without waiting for anything.{} Look for a loop \
             that never waits, such as one that takes the end of a stream for more bytes.",
            self.seed,
            node.to_string_lossy(),
            LONGEST_TURN.as_secs(),
            place.unwrap_or_default()
        );
        std::process::exit(endless_code::report(&explanation).into())
    }
}
