//! Keeps a run on one core. Only one of its threads runs at a time, and a switch between cores costs many times as much.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use nix::sched::{CpuSet, sched_getaffinity, sched_getcpu, sched_setaffinity};
use nix::unistd::{Pid, gettid};

/// The number of tracers of this process on each core.
static USERS: Mutex<BTreeMap<usize, u32>> = Mutex::new(BTreeMap::new());

/// Binds a thread, and the processes that it starts, to one core until this value is dropped.
#[derive(Debug)]
pub struct CoreLease {
    thread: Pid,
    core: usize,
    earlier: CpuSet,
}

impl CoreLease {
    /// Takes the least used core, and among those the present one.
    pub fn take() -> nix::Result<Self> {
        let thread = gettid();
        let earlier = sched_getaffinity(thread)?;
        let present = sched_getcpu()?;

        let mut users = USERS.lock().unwrap_or_else(PoisonError::into_inner);
        let allowed = (0..CpuSet::count()).filter(|&core| earlier.is_set(core) == Ok(true));
        let core =
            allowed.min_by_key(|core| (users.get(core).copied().unwrap_or(0), *core != present)).unwrap_or(present);

        let mut only = CpuSet::new();
        only.set(core)?;
        sched_setaffinity(thread, &only)?;
        *users.entry(core).or_default() += 1;
        Ok(Self { thread, core, earlier })
    }
}

impl Drop for CoreLease {
    fn drop(&mut self) {
        _ = sched_setaffinity(self.thread, &self.earlier);
        USERS.lock().unwrap_or_else(PoisonError::into_inner).entry(self.core).and_modify(|count| *count -= 1);
    }
}
