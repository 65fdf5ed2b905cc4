//! Readings of clocks, and sleeps.

use syscalls::Sysno;

use super::call::{Call, Outcome, RESTART_UNLESS_HANDLED, SUCCESS};
use crate::failure::{Errno, Result, fail};
use crate::machine::Machine;
use crate::machine::clock::{ClockKind, SECOND, TICK_NANOS, TimeFormat};
use crate::machine::thread::Reason;

/// Linux's default slack of timers. It also keeps a loop of very short sleeps affordable.
const SLACK_NANOS: u64 = 50_000;

/// A thread that has slept for less than the first time so often polls, as the monitor of Go's runtime does. Its further naps take the
/// second time, as they may on a busy computer.
const NAP_NANOS: u64 = 100_000;
const MOST_NAPS: u64 = 100;
const LONG_NAP_NANOS: u64 = 2_000_000;

impl Machine {
    pub(super) fn read_clock(&mut self, call: &Call) -> Result<Outcome> {
        let [first, second, ..] = call.arguments;
        self.clock.now += TICK_NANOS;

        match call.number {
            Sysno::time => {
                let seconds = self.clock.wall() / SECOND;
                call.tracee.write_unless_null(first, &seconds)?;
                return Ok(Outcome::Answer(seconds as i64));
            }
            Sysno::gettimeofday => {
                TimeFormat::Timeval.write(call.tracee, first, self.clock.wall())?;
                // The time zone has two numbers, and is UTC.
                call.tracee.write_unless_null(second, &[0_i32; 2])?;
            }
            Sysno::clock_getres => {
                ClockKind::of(first)?;
                TimeFormat::Timespec.write(call.tracee, second, 1)?;
            }
            _ => {
                let nanos = match ClockKind::of(first)? {
                    ClockKind::Monotonic => self.clock.now,
                    ClockKind::Wall => self.clock.wall(),
                    ClockKind::Processor => {
                        let process = self.process(call.process);
                        process.processor_nanos += TICK_NANOS;
                        process.processor_nanos
                    }
                };
                call.tracee.write_value(second, &TimeFormat::Timespec.encode(nanos))?;
            }
        }
        Ok(SUCCESS)
    }

    pub(super) fn sleep(&mut self, call: &mut Call) -> Result<Outcome> {
        let (clock, is_absolute, time) = match call.number {
            Sysno::nanosleep => (ClockKind::Monotonic, false, call.arguments[0]),
            _ if call.int(0) == libc::CLOCK_THREAD_CPUTIME_ID => return fail(Errno::EOPNOTSUPP),
            _ => (ClockKind::of_timer(call.arguments[0])?, call.int(1) & libc::TIMER_ABSTIME != 0, call.arguments[2]),
        };
        let mut nanos = TimeFormat::Timespec.read(call.tracee, time)?;

        if !is_absolute && nanos < NAP_NANOS {
            let thread = self.thread(call.tracee);
            thread.naps += 1;
            if thread.naps > MOST_NAPS {
                nanos = LONG_NAP_NANOS;
            }
        }

        call.deadline.get_or_insert(self.clock.deadline(clock, nanos, is_absolute).later_by(SLACK_NANOS));
        call.restart_code = Some(RESTART_UNLESS_HANDLED);
        Ok(Outcome::Wait { reason: Reason::Sleep, result_at_deadline: 0 })
    }

    /// Writes the time that is left of a wait, for the calls that report it.
    pub fn report_time_left(&self, call: &Call) -> Result<()> {
        let (format, address) = match call.number {
            Sysno::nanosleep => (TimeFormat::Timespec, call.arguments[1]),
            Sysno::clock_nanosleep if call.int(1) & libc::TIMER_ABSTIME == 0 => {
                (TimeFormat::Timespec, call.arguments[3])
            }
            Sysno::select => (TimeFormat::Timeval, call.arguments[4]),
            Sysno::pselect6 => (TimeFormat::Timespec, call.arguments[4]),
            Sysno::ppoll => (TimeFormat::Timespec, call.arguments[2]),
            _ => return Ok(()),
        };
        format.write(call.tracee, address, self.clock.time_until(call.deadline.unwrap_or_default()))
    }
}
