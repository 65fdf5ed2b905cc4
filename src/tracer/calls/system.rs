//! The calls that describe the computer. Every machine has two idle cores and the same memory.

use syscalls::Sysno;

use super::call::{Call, Outcome, SUCCESS};
use crate::failure::{Result, fail};
use crate::machine::Machine;
use crate::machine::clock::SECOND;

pub const TOTAL_MEMORY_BYTES: u64 = 4 << 30;
pub const FREE_MEMORY_BYTES: u64 = 3 << 30;

/// Linux may return fewer random bytes than were asked for.
pub const MOST_RANDOM_BYTES: u64 = 32 << 20;

const CLOCK_TICKS_PER_SECOND: u64 = 100;

/// The nice value 0, as the system call encodes it.
const NORMAL_PRIORITY: i64 = 20;

const PR_SET_SYSCALL_USER_DISPATCH: i32 = 59;
const PR_GET_AUXV: i32 = 0x4155_5856;

impl Machine {
    pub(super) fn describe_system(&mut self, call: &Call) -> Result<Outcome> {
        let [first, second, third, ..] = call.arguments;
        let tracee = call.tracee;
        match call.number {
            Sysno::getrandom => {
                let length = second.min(MOST_RANDOM_BYTES);
                tracee.write(first, &self.random_bytes(length as usize))?;
                return Ok(Outcome::Answer(length as i64));
            }
            Sysno::sysinfo => {
                let mut words = [0; 14];
                words[0] = self.clock.now / SECOND;
                words[4] = TOTAL_MEMORY_BYTES;
                words[5] = FREE_MEMORY_BYTES;
                // The last field is the unit of memory.
                words[13] = 1;
                tracee.write_words(first, &words)?;
            }
            Sysno::getrusage => tracee.write_words(second, &[0; 18])?,
            Sysno::times => {
                tracee.write_words(first, &[0; 4])?;
                return Ok(Outcome::Answer((self.clock.now / (SECOND / CLOCK_TICKS_PER_SECOND)) as i64));
            }
            Sysno::getcpu => {
                tracee.write_int(first, 0)?;
                tracee.write_int(second, 0)?;
            }
            Sysno::sched_getaffinity if second < 8 => return fail(libc::EINVAL),
            Sysno::sched_getaffinity => {
                tracee.write_words(third, &[0b11])?;
                return Ok(Outcome::Answer(8));
            }
            Sysno::getpriority => return Ok(Outcome::Answer(NORMAL_PRIORITY)),
            _ => {
                let escapes = [libc::PR_SET_TSC, libc::PR_SET_SECCOMP, PR_SET_SYSCALL_USER_DISPATCH, PR_GET_AUXV];
                return if escapes.contains(&call.int(0)) { fail(libc::EINVAL) } else { Ok(Outcome::Pass) };
            }
        }
        Ok(SUCCESS)
    }
}
