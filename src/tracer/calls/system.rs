//! The calls that describe the computer. Every machine has two idle cores and the same memory.

use super::call::{Call, Outcome, SUCCESS};
use crate::failure::{Errno, Result, check_flags, fail};
use crate::machine::Machine;
use crate::machine::clock::SECOND;
use crate::sys::abi::{ProcessTimes, ResourceUsage, SysInfo};

pub const TOTAL_MEMORY_BYTES: u64 = 4 << 30;
pub const FREE_MEMORY_BYTES: u64 = 3 << 30;

/// Linux may return fewer random bytes than were asked for.
pub const MOST_RANDOM_BYTES: u64 = 32 << 20;

/// The unit of `times`, and of the times in /proc.
pub const CLOCK_TICK_NANOS: u64 = SECOND / 100;

const PR_SET_SYSCALL_USER_DISPATCH: i32 = 59;
const PR_GET_AUXV: i32 = 0x4155_5856;

impl Machine {
    pub(super) fn draw_random_bytes(&mut self, call: &Call) -> Result<Outcome> {
        check_flags(call.int(2), (libc::GRND_NONBLOCK | libc::GRND_RANDOM | libc::GRND_INSECURE) as i32)?;
        let length = call.arguments[1].min(MOST_RANDOM_BYTES);
        call.tracee.write(call.arguments[0], &self.random_bytes(length as usize))?;
        Ok(Outcome::Answer(length as i64))
    }

    pub(super) fn describe_system(&self, call: &Call) -> Result<Outcome> {
        let system = SysInfo {
            uptime: self.clock.now / SECOND,
            total_ram: TOTAL_MEMORY_BYTES,
            free_ram: FREE_MEMORY_BYTES,
            processes: self.threads.len() as u64,
            memory_unit: 1,
            ..SysInfo::default()
        };
        call.tracee.write_value(call.arguments[0], &system)?;
        Ok(SUCCESS)
    }

    /// Computation takes no time, so `times` reports only the uptime.
    pub(super) fn report_times(&self, call: &Call) -> Result<Outcome> {
        call.tracee.write_unless_null(call.arguments[0], &ProcessTimes::default())?;
        Ok(Outcome::Answer((self.clock.now / CLOCK_TICK_NANOS) as i64))
    }
}

pub(super) fn report_usage(call: &Call) -> Result<Outcome> {
    if !matches!(call.int(0), libc::RUSAGE_SELF | libc::RUSAGE_CHILDREN | libc::RUSAGE_THREAD) {
        return fail(Errno::EINVAL);
    }
    call.tracee.write_value(call.arguments[1], &ResourceUsage::default())?;
    Ok(SUCCESS)
}

/// Handles `prctl`, whose operations pass unless they would let a process escape from the tracer.
pub(super) const fn control_process(call: &Call) -> Result<Outcome> {
    match call.int(0) {
        libc::PR_SET_TSC | libc::PR_SET_SECCOMP | PR_SET_SYSCALL_USER_DISPATCH | PR_GET_AUXV => fail(Errno::EINVAL),
        _ => Ok(Outcome::Pass),
    }
}
