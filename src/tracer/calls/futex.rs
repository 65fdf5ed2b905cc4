//! Futexes. The tracer keeps their waiters, because a thread that sleeps in the kernel would wake at a real time.

use libc::{FUTEX_OWNER_DIED, FUTEX_TID_MASK, FUTEX_WAITERS};

use super::call::{Call, Outcome, RESTART_WITH_SA_RESTART, SUCCESS};
use super::mappings::shared_mappings;
use crate::failure::{Errno, Result, Unsupported, error_result, fail, refuse};
use crate::machine::Machine;
use crate::machine::clock::{ClockKind, Deadline, TimeFormat};
use crate::machine::thread::{Reason, State};
use crate::sys::Pid;
use crate::sys::tracee::Tracee;

const ALL_BITS: u32 = u32::MAX;

/// The identity of a futex, which is the same in all processes that share it.
#[derive(Clone, PartialEq, Eq, Debug)]
enum FutexKey {
    Private { process: Pid, address: u64 },
    Shared { device: u64, inode: u64, offset: u64 },
}

#[derive(Debug)]
pub struct FutexWait {
    key: FutexKey,
    expected: u32,
    bits: u32,
    order: u64,
    /// Whether the futex is a lock with priority inheritance, which the kernel hands from owner to owner.
    wants_ownership: bool,
}

fn key_of(call: &Call, address: u64) -> Result<FutexKey> {
    if !address.is_multiple_of(4) {
        return fail(Errno::EINVAL);
    }
    if call.int(1) & libc::FUTEX_PRIVATE_FLAG == 0
        && let Some(mapping) = shared_mappings(call.process, &(address..address + 1))?.pop()
    {
        return Ok(FutexKey::Shared {
            device: mapping.device,
            inode: mapping.inode,
            offset: mapping.offset_of(address),
        });
    }
    Ok(FutexKey::Private { process: call.process, address })
}

/// Returns the new value of the second futex of `FUTEX_WAKE_OP`, and whether its waiters wake.
fn apply_operation(encoded: u32, old: i32) -> Result<(i32, bool)> {
    // Both operands have twelve bits and a sign.
    let mut operand = (encoded << 8) as i32 >> 20;
    let compared = (encoded << 20) as i32 >> 20;
    if (encoded >> 28) as i32 & libc::FUTEX_OP_OPARG_SHIFT != 0 {
        operand = 1 << (operand & 31);
    }

    let new = match (encoded >> 28 & 7) as i32 {
        libc::FUTEX_OP_SET => operand,
        libc::FUTEX_OP_ADD => old.wrapping_add(operand),
        libc::FUTEX_OP_OR => old | operand,
        libc::FUTEX_OP_ANDN => old & !operand,
        libc::FUTEX_OP_XOR => old ^ operand,
        _ => return fail(Errno::ENOSYS),
    };
    let wakes = match (encoded >> 24 & 15) as i32 {
        libc::FUTEX_OP_CMP_EQ => old == compared,
        libc::FUTEX_OP_CMP_NE => old != compared,
        libc::FUTEX_OP_CMP_LT => old < compared,
        libc::FUTEX_OP_CMP_LE => old <= compared,
        libc::FUTEX_OP_CMP_GT => old > compared,
        libc::FUTEX_OP_CMP_GE => old >= compared,
        _ => return fail(Errno::ENOSYS),
    };
    Ok((new, wakes))
}

impl Machine {
    pub(super) fn futex(&mut self, call: &mut Call) -> Result<Outcome> {
        let [address, _, _, _, second_address, _] = call.arguments;
        let operation = call.int(1) & !(libc::FUTEX_PRIVATE_FLAG | libc::FUTEX_CLOCK_REALTIME);
        let is_on_wall = call.int(1) & libc::FUTEX_CLOCK_REALTIME != 0 || operation == libc::FUTEX_LOCK_PI;
        let clock = if is_on_wall { ClockKind::Wall } else { ClockKind::Monotonic };
        let [count, second_count] = [2, 3].map(|index| call.int(index).max(0) as usize);
        let bits = call.arguments[5] as u32;

        let woken = match operation {
            libc::FUTEX_WAIT_BITSET | libc::FUTEX_WAKE_BITSET if bits == 0 => return fail(Errno::EINVAL),
            libc::FUTEX_WAIT => return self.wait_for_change(call, ALL_BITS, clock, false),
            libc::FUTEX_WAIT_BITSET => return self.wait_for_change(call, bits, clock, true),
            libc::FUTEX_LOCK_PI | libc::FUTEX_LOCK_PI2 => return self.acquire_futex(call, Some(clock)),
            libc::FUTEX_TRYLOCK_PI => return self.acquire_futex(call, None),
            libc::FUTEX_UNLOCK_PI => return self.release_futex(call),
            libc::FUTEX_WAKE => self.wake_futex(call, address, count.max(1), ALL_BITS)?,
            libc::FUTEX_WAKE_BITSET => self.wake_futex(call, address, count.max(1), bits)?,
            libc::FUTEX_CMP_REQUEUE if call.tracee.read_value::<u32>(address)? != bits => return fail(Errno::EAGAIN),
            // Every waiter has to expect a spurious wake-up, so those that would move to the other futex are woken too.
            libc::FUTEX_REQUEUE | libc::FUTEX_CMP_REQUEUE => {
                self.wake_futex(call, address, count + second_count, ALL_BITS)?
            }
            libc::FUTEX_WAKE_OP => {
                let (new, wakes) = apply_operation(bits, call.tracee.read_value(second_address)?)?;
                call.tracee.write_value(second_address, &new)?;
                let second_count = if wakes { second_count.max(1) } else { 0 };
                self.wake_futex(call, address, count.max(1), ALL_BITS)?
                    + self.wake_futex(call, second_address, second_count, ALL_BITS)?
            }
            _ => return refuse(Unsupported::FutexOperation(operation)),
        };
        Ok(Outcome::Answer(woken as i64))
    }

    fn wait_for_change(
        &mut self,
        call: &mut Call,
        bits: u32,
        clock: ClockKind,
        is_absolute: bool,
    ) -> Result<Outcome> {
        self.set_futex_deadline(call, clock, is_absolute)?;
        let expected = call.arguments[2] as u32;
        if call.tracee.read_value::<u32>(call.arguments[0])? != expected {
            return fail(Errno::EAGAIN);
        }
        self.wait_on_futex(call, expected, bits, false)
    }

    fn set_futex_deadline(&self, call: &mut Call, clock: ClockKind, is_absolute: bool) -> Result<()> {
        let timeout = TimeFormat::Timespec.read_timeout(call.tracee, call.arguments[3])?;
        call.deadline
            .get_or_insert(timeout.map_or(Deadline::Never, |it| self.clock.deadline(clock, it, is_absolute)));
        Ok(())
    }

    fn wait_on_futex(&mut self, call: &Call, expected: u32, bits: u32, wants_ownership: bool) -> Result<Outcome> {
        let key = key_of(call, call.arguments[0])?;
        let wait = FutexWait { key, expected, bits, order: self.next_serial(), wants_ownership };
        Ok(Outcome::Wait { reason: Reason::Futex(wait), result_at_deadline: error_result(Errno::ETIMEDOUT) })
    }

    /// Takes a lock with priority inheritance. With a clock for its deadline, the call waits for the owner.
    fn acquire_futex(&mut self, call: &mut Call, clock: Option<ClockKind>) -> Result<Outcome> {
        let address = call.arguments[0];
        let word: u32 = call.tracee.read_value(address)?;
        let owner = Tracee((word & FUTEX_TID_MASK) as Pid);
        if owner == call.tracee {
            return fail(Errno::EDEADLK);
        }
        if owner.0 == 0 {
            let flags = word & (FUTEX_OWNER_DIED | FUTEX_WAITERS);
            call.tracee.write_value(address, &(call.tracee.0 as u32 | flags))?;
            return Ok(SUCCESS);
        }
        if !self.threads.contains_key(&owner) {
            return fail(Errno::ESRCH);
        }

        let Some(clock) = clock else { return fail(Errno::EAGAIN) };
        self.set_futex_deadline(call, clock, true)?;
        call.tracee.write_value(address, &(word | FUTEX_WAITERS))?;
        call.restart_code = Some(RESTART_WITH_SA_RESTART);
        self.wait_on_futex(call, word | FUTEX_WAITERS, ALL_BITS, true)
    }

    /// Frees a lock with priority inheritance. Its waiters ask for it again, and the losers mark it as wanted.
    fn release_futex(&mut self, call: &Call) -> Result<Outcome> {
        let address = call.arguments[0];
        if call.tracee.read_value::<u32>(address)? & FUTEX_TID_MASK != call.tracee.0 as u32 {
            return fail(Errno::EPERM);
        }

        call.tracee.write_value(address, &0_u32)?;
        self.wake_futex(call, address, usize::MAX, ALL_BITS)?;
        Ok(SUCCESS)
    }

    /// Wakes the oldest waiters, and returns their number.
    fn wake_futex(&mut self, call: &Call, address: u64, most: usize, bits: u32) -> Result<usize> {
        let key = key_of(call, address)?;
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
        waiters.iter().try_for_each(|&(_, tracee)| self.wake_waiter(tracee))?;
        Ok(waiters.len())
    }

    fn wake_waiter(&mut self, tracee: Tracee) -> Result<()> {
        match &self.threads[&tracee].state {
            State::Waiting(wait) if matches!(&wait.reason, Reason::Futex(futex) if futex.wants_ownership) => {
                self.interrupt_wait(tracee)
            }
            _ => self.finish_wait(tracee, 0),
        }
    }

    /// Wakes the waiters whose futex no longer has the value that they have seen.
    pub fn wake_changed_futexes(&mut self) -> Result<()> {
        let changed = self.waiting_threads(|wait| match &wait.reason {
            Reason::Futex(futex) => {
                wait.call.tracee.read_value::<u32>(wait.call.arguments[0]).is_ok_and(|it| it != futex.expected)
            }
            Reason::Kernel { .. } | Reason::Epoll(_) | Reason::Sleep | Reason::Linger(_) => false,
        });
        changed.into_iter().try_for_each(|tracee| self.wake_waiter(tracee))
    }
}
