//! The priorities and the affinities of threads. They are kept and reported, but the seed alone chooses the thread that runs.

use syscalls::Sysno;

use super::call::{Call, Outcome, SUCCESS};
use crate::failure::{Errno, Result, Unsupported, fail, refuse};
use crate::machine::Machine;
use crate::sys::tracee::Tracee;

const ALL_CORES: u8 = 0b11;

/// `getpriority` returns this minus the nice value, so that no result is negative.
const NORMAL_PRIORITY: i32 = 20;

/// The settings of a thread, which its children inherit.
#[derive(Clone, Copy, Debug)]
pub struct Scheduling {
    nice: i32,
    policy: i32,
    cores: u8,
    io_priority: i32,
}

impl Scheduling {
    pub const DEFAULT: Self = Self { nice: 0, policy: libc::SCHED_OTHER, cores: ALL_CORES, io_priority: 0 };
}

impl Machine {
    fn scheduling_of(&mut self, call: &Call, thread: i32) -> Result<&mut Scheduling> {
        let tracee = if thread == 0 { call.tracee } else { Tracee(thread) };
        self.threads.get_mut(&tracee).map_or(fail(Errno::ESRCH), |thread| Ok(&mut thread.scheduling))
    }

    /// Handles `getpriority`, `setpriority`, `ioprio_get` and `ioprio_set`.
    pub(super) fn control_priority(&mut self, call: &Call) -> Result<Outcome> {
        let is_of_processor = matches!(call.number, Sysno::getpriority | Sysno::setpriority);
        match call.int(0).wrapping_sub(i32::from(!is_of_processor)) {
            0 => {}
            1 | 2 => return refuse(Unsupported::Feature("the priority of a process group or a user")),
            _ => return fail(Errno::EINVAL),
        }

        let own = self.scheduling_of(call, call.int(1))?;
        match call.number {
            Sysno::getpriority => return Ok(Outcome::Answer((NORMAL_PRIORITY - own.nice).into())),
            Sysno::ioprio_get => return Ok(Outcome::Answer(own.io_priority.into())),
            Sysno::setpriority if call.int(2) < own.nice => return fail(Errno::EACCES),
            Sysno::setpriority => own.nice = call.int(2).min(NORMAL_PRIORITY - 1),
            _ => own.io_priority = call.int(2),
        }
        Ok(SUCCESS)
    }

    /// Handles the calls whose names begin with `sched_`, and that have a thread as their first argument.
    pub(super) fn control_scheduling(&mut self, call: &Call) -> Result<Outcome> {
        let [_, second, third, ..] = call.arguments;
        let own = self.scheduling_of(call, call.int(0))?;
        match call.number {
            Sysno::sched_getaffinity if second < 8 || second % 8 != 0 => return fail(Errno::EINVAL),
            Sysno::sched_getaffinity => {
                call.tracee.write_value(third, &u64::from(own.cores))?;
                return Ok(Outcome::Answer(8));
            }
            Sysno::sched_setaffinity => match call.tracee.read_value::<u8>(third)? & ALL_CORES {
                0 => return fail(Errno::EINVAL),
                cores => own.cores = cores,
            },
            Sysno::sched_getscheduler => return Ok(Outcome::Answer(own.policy.into())),
            Sysno::sched_getparam => call.tracee.write_value(second, &0_i32)?,
            Sysno::sched_setparam if call.tracee.read_value::<i32>(second)? != 0 => return fail(Errno::EINVAL),
            Sysno::sched_setparam => {}
            _ => match (call.int(1) & !libc::SCHED_RESET_ON_FORK, call.tracee.read_value::<i32>(third)?) {
                (libc::SCHED_OTHER | libc::SCHED_BATCH | libc::SCHED_IDLE, 0) => own.policy = call.int(1),
                (libc::SCHED_FIFO | libc::SCHED_RR, 1..=99) => return fail(Errno::EPERM),
                _ => return fail(Errno::EINVAL),
            },
        }
        Ok(SUCCESS)
    }

    pub(super) fn report_core(&mut self, call: &Call) -> Result<Outcome> {
        let core = self.thread(call.tracee).scheduling.cores.trailing_zeros();
        call.tracee.write_unless_null(call.arguments[0], &core)?;
        call.tracee.write_unless_null(call.arguments[1], &0_u32)?;
        Ok(SUCCESS)
    }
}
