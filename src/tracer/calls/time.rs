//! Readings of clocks, and sleeps.

use syscalls::Sysno;

use super::call::{Call, Outcome, RESTART_UNLESS_HANDLED, SUCCESS};
use crate::failure::Result;
use crate::machine::Machine;
use crate::machine::clock::{ClockKind, SECOND, TICK_NANOS, TimeFormat};
use crate::machine::thread::Reason;

/// Linux's default slack of timers. It also keeps a loop of very short sleeps affordable.
const SLACK_NANOS: u64 = 50_000;

impl Machine {
    pub(super) fn read_clock(&mut self, call: &Call) -> Result<Outcome> {
        let [first, second, ..] = call.arguments;
        self.clock.now += TICK_NANOS;

        match call.number {
            Sysno::time => {
                let seconds = self.clock.wall() / SECOND;
                call.tracee.write_words(first, &[seconds])?;
                return Ok(Outcome::Answer(seconds as i64));
            }
            Sysno::gettimeofday => {
                TimeFormat::Timeval.write(call.tracee, first, self.clock.wall())?;
                call.tracee.write_words(second, &[0])?;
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
                TimeFormat::Timespec.write(call.tracee, second, nanos)?;
            }
        }
        Ok(SUCCESS)
    }

    pub(super) fn sleep(&self, call: &mut Call) -> Result<Outcome> {
        let (clock, is_absolute, time) = match call.number {
            Sysno::nanosleep => (ClockKind::Monotonic, false, call.arguments[0]),
            _ => (ClockKind::of(call.arguments[0])?, call.int(1) & libc::TIMER_ABSTIME != 0, call.arguments[2]),
        };
        let nanos = TimeFormat::Timespec.read(call.tracee, time)?;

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
