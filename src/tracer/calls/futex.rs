//! Futexes. The tracer keeps their waiters, because a thread that sleeps in the kernel would wake at a real time.

use super::call::{Call, Outcome};
use super::mappings::{SharedMapping, shared_mappings};
use crate::failure::{Result, fail, refuse};
use crate::machine::Machine;
use crate::machine::clock::{ClockKind, Deadline, TimeFormat};
use crate::machine::thread::{Reason, State};
use crate::sys::Pid;

/// The identity of a futex, which is the same in all processes that share it.
#[derive(Clone, PartialEq, Eq, Debug)]
enum FutexKey {
    Private { process: Pid, address: u64 },
    Shared { device: u64, inode: u64, offset: u64 },
}

#[derive(Debug)]
pub struct FutexWait {
    key: FutexKey,
    expected: i32,
    bits: u32,
    order: u64,
}

fn key_of(call: &Call) -> Result<FutexKey> {
    let address = call.arguments[0];
    if call.int(1) & libc::FUTEX_PRIVATE_FLAG == 0
        && let Some(SharedMapping { addresses, offset, device, inode }) =
            shared_mappings(call.process, address, 1)?.pop()
    {
        return Ok(FutexKey::Shared { device, inode, offset: offset + address - addresses.start });
    }
    Ok(FutexKey::Private { process: call.process, address })
}

impl Machine {
    pub(super) fn futex(&mut self, call: &mut Call) -> Result<Outcome> {
        let operation = call.int(1) & !(libc::FUTEX_PRIVATE_FLAG | libc::FUTEX_CLOCK_REALTIME);
        let count = call.int(2).max(0) as usize;
        match operation {
            libc::FUTEX_WAIT => self.wait_on_futex(call, u32::MAX, false),
            libc::FUTEX_WAIT_BITSET => self.wait_on_futex(call, call.arguments[5] as u32, true),
            libc::FUTEX_WAKE => self.wake_futex(call, count.max(1), u32::MAX),
            libc::FUTEX_WAKE_BITSET => self.wake_futex(call, count.max(1), call.arguments[5] as u32),
            libc::FUTEX_CMP_REQUEUE if call.tracee.read_int(call.arguments[0])? != call.int(5) => fail(libc::EAGAIN),
            // Every waiter has to expect a spurious wake-up, so those that would move to the other futex are woken too.
            libc::FUTEX_REQUEUE | libc::FUTEX_CMP_REQUEUE => {
                self.wake_futex(call, count + call.int(3).max(0) as usize, u32::MAX)
            }
            // glibc asks in this way whether mutexes can inherit priorities.
            libc::FUTEX_UNLOCK_PI => fail(libc::ENOSYS),
            _ => refuse(format!("used the operation {operation} of `futex`, which Partita does not simulate")),
        }
    }

    fn wait_on_futex(&mut self, call: &mut Call, bits: u32, is_absolute: bool) -> Result<Outcome> {
        let timeout = TimeFormat::Timespec.read_timeout(call.tracee, call.arguments[3])?;
        let expected = call.int(2);
        if call.tracee.read_int(call.arguments[0])? != expected {
            return fail(libc::EAGAIN);
        }

        let clock =
            if call.int(1) & libc::FUTEX_CLOCK_REALTIME == 0 { ClockKind::Monotonic } else { ClockKind::Wall };
        call.deadline
            .get_or_insert(timeout.map_or(Deadline::Never, |nanos| self.clock.deadline(clock, nanos, is_absolute)));
        let wait = FutexWait { key: key_of(call)?, expected, bits, order: self.next_serial() };
        Ok(Outcome::Wait { reason: Reason::Futex(wait), result_at_deadline: -i64::from(libc::ETIMEDOUT) })
    }

    fn wake_futex(&mut self, call: &Call, most: usize, bits: u32) -> Result<Outcome> {
        let key = key_of(call)?;
        let mut waiters = Vec::new();
        for (&tracee, thread) in &self.threads {
            if let State::Waiting(wait) = &thread.state
                && let Reason::Futex(futex) = &wait.reason
                && futex.key == key
                && futex.bits & bits != 0
            {
                waiters.push((futex.order, tracee));
            }
        }

        waiters.sort_unstable();
        waiters.truncate(most);
        for &(_, tracee) in &waiters {
            self.finish_wait(tracee, 0)?;
        }
        Ok(Outcome::Answer(waiters.len() as i64))
    }

    /// Wakes the waiters whose futex no longer has the value that they have seen.
    pub fn wake_changed_futexes(&mut self) -> Result<()> {
        let changed = self.waiting_threads(|wait| match &wait.reason {
            Reason::Futex(futex) => {
                wait.call.tracee.read_int(wait.call.arguments[0]).is_ok_and(|it| it != futex.expected)
            }
            Reason::Kernel { .. } | Reason::Epoll(_) | Reason::Sleep => false,
        });
        changed.into_iter().try_for_each(|tracee| self.finish_wait(tracee, 0))
    }
}
