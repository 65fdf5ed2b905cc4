//! Waits for the stops of threads, and keeps a thread that never stops or takes all memory from harming the host.

use std::collections::{BTreeMap, VecDeque};
use std::{fs, io};

use super::Machine;
use super::clock::SECOND;
use crate::failure::{Failure, Result, Unsupported, refuse};
use crate::sys::tracee::{Tracee, Until};
use crate::sys::{self, WATCHDOG_PERIOD_MICROS};

/// After these processor times without a system call, the tracer checks whether a thread spins.
const SPIN_CHECKS_NANOS: [u64; 3] = [SECOND / 10, SECOND, 5 * SECOND];

const MOST_COMPUTING_SECONDS: u64 = 20;
const MOST_BLOCKED_SECONDS: i64 = 60;
const MOST_RESIDENT_GIBIBYTES: u64 = 4;

#[derive(Debug, Default)]
pub struct Stops {
    /// The statuses that have arrived while the tracer waited for another thread.
    early: BTreeMap<Tracee, VecDeque<i32>>,
    watch: Option<Watch>,
}

/// The watchdog's observations since the last system call or reading of a clock.
#[derive(Debug, Default)]
struct Watch {
    readings_left: u64,
    computed_nanos: u64,
    last_processor_time: u64,
    idle_periods: i64,
    spin_checks: usize,
    /// The look for which it has stopped the running thread.
    look: Option<Look>,
}

/// The kinds of search for a spin.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Look {
    /// It finds only a loop that is as short as the thread's last one.
    Quick,
    Thorough,
}

impl Stops {
    pub const fn note_progress(&mut self) {
        self.watch = None;
    }

    /// Returns the look for which the watchdog has stopped the running thread since the last call of this function.
    pub fn take_look(&mut self) -> Option<Look> {
        self.watch.as_mut()?.look.take()
    }

    /// Reaps the orphans that have ended, and forgets the statuses of threads that are gone.
    pub fn reap_orphans(&mut self) {
        while let Ok(Some(_)) = sys::wait_for(sys::ANY_THREAD, libc::WNOHANG) {}
        self.early.clear();
    }
}

impl Machine {
    /// Resumes a thread within a system call, and returns the status of its next stop.
    pub fn step(&mut self, tracee: Tracee) -> Result<i32> {
        tracee.resume(Until::SystemCall, 0)?;
        self.next_stop(tracee, false)
    }

    /// Returns the status of the next stop of a thread. If it `may_spin`, that may be a stop for the watchdog.
    pub fn next_stop(&mut self, tracee: Tracee, may_spin: bool) -> Result<i32> {
        let status = self.next_status(tracee, may_spin)?;
        if libc::WIFSTOPPED(status) { Ok(status) } else { Err(Failure::Died(status)) }
    }

    /// Waits until a dying thread has gone, and returns its status.
    pub(super) fn await_death(&mut self, tracee: Tracee) -> Result<i32> {
        loop {
            let status = self.next_status(tracee, false)?;
            if !libc::WIFSTOPPED(status) {
                return Ok(status);
            }
        }
    }

    fn next_status(&mut self, tracee: Tracee, may_spin: bool) -> Result<i32> {
        if let Some(status) = self.stops.early.get_mut(&tracee).and_then(VecDeque::pop_front) {
            return Ok(status);
        }

        // The first thread of a process is reported only after the others, so its wait has to accept all. Any other wait names its
        // thread, which spares the kernel a search through all of them.
        let is_secondary = self.threads.get(&tracee).is_some_and(|thread| thread.process != tracee.0);
        let wanted = if is_secondary { tracee.0 } else { sys::ANY_THREAD };
        loop {
            match sys::wait_for(wanted, 0) {
                Ok(Some((pid, status))) if pid == tracee.0 => return Ok(status),
                Ok(Some((pid, status))) => self.stops.early.entry(Tracee(pid)).or_default().push_back(status),
                Ok(None) => {}
                Err(error) if error.kind() == io::ErrorKind::Interrupted => self.look_at(tracee, may_spin)?,
                Err(error) => return Err(error.into()),
            }
        }
    }

    fn look_at(&mut self, tracee: Tracee, may_spin: bool) -> Result<()> {
        sys::exit_if_abandoned();
        if may_spin && self.resident_bytes() > MOST_RESIDENT_GIBIBYTES << 30 {
            return refuse(Unsupported::FullMemory { gibibytes: MOST_RESIDENT_GIBIBYTES });
        }

        let now = sys::processor_time(self.threads.get(&tracee).map_or(tracee.0, |thread| thread.process));
        let readings_left = self.lent_clock.readings_left();
        self.stops.watch.take_if(|watch| watch.readings_left != readings_left);
        let watch =
            self.stops.watch.get_or_insert(Watch { readings_left, last_processor_time: now, ..Watch::default() });
        watch.idle_periods = if now == watch.last_processor_time { watch.idle_periods + 1 } else { 0 };

        // A virtual machine that stands still may charge that time to whichever thread it was running.
        watch.computed_nanos +=
            now.saturating_sub(watch.last_processor_time).min(WATCHDOG_PERIOD_MICROS as u64 * 1_000);
        watch.last_processor_time = now;
        let computed = watch.computed_nanos;

        if watch.idle_periods * WATCHDOG_PERIOD_MICROS > MOST_BLOCKED_SECONDS * 1_000_000 {
            return refuse(Unsupported::BlockedInKernel { seconds: MOST_BLOCKED_SECONDS });
        }
        if computed > MOST_COMPUTING_SECONDS * SECOND {
            return refuse(Unsupported::EndlessComputation { seconds: MOST_COMPUTING_SECONDS });
        }
        if !may_spin {
            return Ok(());
        }

        if SPIN_CHECKS_NANOS.get(watch.spin_checks).is_some_and(|&due| computed > due) {
            watch.spin_checks += 1;
            watch.look = Some(Look::Thorough);
        } else if self.threads[&tracee].known_spin.is_some() {
            watch.look.get_or_insert(Look::Quick);
        } else {
            return Ok(());
        }
        Ok(tracee.interrupt()?)
    }

    /// Returns the memory of all processes. Shared pages count once, for the process that has the most of them.
    fn resident_bytes(&self) -> u64 {
        let mut private_pages = 0;
        let mut shared_pages = 0;
        for process in self.processes.keys() {
            let sizes = fs::read_to_string(format!("/proc/{process}/statm")).unwrap_or_default();
            let sizes: Vec<u64> = sizes.split(' ').filter_map(|size| size.parse().ok()).collect();
            if let [_, resident, shared, ..] = sizes[..] {
                private_pages += resident.saturating_sub(shared);
                shared_pages = shared.max(shared_pages);
            }
        }
        (private_pages + shared_pages) * sys::PAGE_BYTES
    }
}
