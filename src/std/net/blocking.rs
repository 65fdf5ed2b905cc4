//! The thread for the closures of `spawn_blocking`, in which tokio also resolves names.
//!
//! It runs only while all tasks wait, and ends when it has no more work. So the two threads never run the program's code at once.

use std::cell::Cell;
use std::mem::ManuallyDrop;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};

use partita_host::Ambient;

use super::Machine;
use super::refusal::Refusal;
use crate::run_thread::seed_for_other_thread;

/// A timed wait expires at once, because no simulated time passes. A closure with more of them than this waits for the clock.
const MOST_TIMED_WAITS: u32 = 1_000;

thread_local! {
    /// Set on a blocking thread while it works, with the number of its timed waits.
    static WORKING: Cell<Option<(ManuallyDrop<Arc<BlockingThread>>, u32)>> = const { Cell::new(None) };
}

enum Phase {
    Absent,
    Requested,
    /// The function gives the thread its clocks and its seed.
    Released(Box<dyn FnOnce() + Send>),
    Working,
    Stuck,
}

pub struct BlockingThread {
    machine: Arc<Machine>,
    phase: Mutex<Phase>,
    changed: Condvar,
}

impl BlockingThread {
    pub const fn new(machine: Arc<Machine>) -> Self {
        Self { machine, phase: Mutex::new(Phase::Absent), changed: Condvar::new() }
    }

    fn phase(&self) -> MutexGuard<'_, Phase> {
        self.phase.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn set_phase(&self, phase: Phase) {
        *self.phase() = phase;
        self.changed.notify_all();
    }

    fn wait_while(&self, condition: fn(&mut Phase) -> bool) -> MutexGuard<'_, Phase> {
        self.changed.wait_while(self.phase(), condition).unwrap_or_else(PoisonError::into_inner)
    }

    /// Called on the thread of the run, just before the runtime starts the blocking one.
    pub fn request(&self) {
        self.machine.kernel().process.may_start_thread = true;
        self.set_phase(Phase::Requested);
    }

    /// Called on the thread of the run. Lets a requested thread work, waits for its end, and returns whether there was one.
    pub fn run(&self) -> bool {
        if !matches!(*self.phase(), Phase::Requested) {
            return false;
        }

        let adopt_clocks = Ambient::clocks_for_other_thread();
        let adopt_seed = seed_for_other_thread();
        self.set_phase(Phase::Released(Box::new(|| {
            adopt_clocks();
            adopt_seed();
        })));
        drop(self.wait_while(|phase| matches!(phase, Phase::Released(_) | Phase::Working)));
        self.machine.turns.begin(self.machine.name);
        true
    }

    /// Called on the blocking thread, before its first closure.
    pub fn begin(self: &Arc<Self>) {
        let phase =
            std::mem::replace(&mut *self.wait_while(|phase| matches!(phase, Phase::Requested)), Phase::Working);
        if let Phase::Released(adopt) = phase {
            adopt();
        }
        self.machine.enter();
        WORKING.set(Some((ManuallyDrop::new(Arc::clone(self)), 0)));
    }

    /// Called on the blocking thread, after its last closure.
    pub fn end(&self) {
        drop(take_working());
        self.machine.leave();
        self.set_phase(Phase::Absent);
    }
}

fn take_working() -> Option<Arc<BlockingThread>> {
    WORKING.take().map(|(thread, _)| ManuallyDrop::into_inner(thread))
}

/// Notes that this thread is about to wait. Returns whether it is a blocking thread at work.
pub(super) fn note_wait(is_timed: bool) -> bool {
    let Some((thread, timed_waits)) = WORKING.take() else { return false };
    WORKING.set(Some((thread, timed_waits + u32::from(is_timed))));
    if timed_waits >= MOST_TIMED_WAITS {
        give_up();
    }
    true
}

/// Lets the run go on without this thread, and end as inconclusive.
pub(super) fn give_up() {
    if let Some(thread) = take_working() {
        _ = thread.machine.kernel().refuse::<()>(Refusal::BlockingWait);
        thread.set_phase(Phase::Stuck);
    }
}
