//! The clocks of a machine. Partita sets them before each slice, and only readings and turns advance them within one.

use crate::failure::{Errno, Result, fail};
use crate::protocol::Clocks;
use crate::sys::abi::TimeValue;
use crate::sys::tracee::Tracee;

pub const SECOND: u64 = 1_000_000_000;

/// The time that a reading of a clock or a turn of a thread takes. So a loop that waits for a clock ends.
pub const TICK_NANOS: u64 = 1_000;

/// Longer times count as this, which is about 290 years, so that sums cannot overflow.
const LONGEST_NANOS: u64 = u64::MAX / 2 - 1;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ClockKind {
    Monotonic,
    Wall,
    /// The processor time of a process or a thread.
    Processor,
}

impl ClockKind {
    pub const fn of(id: u64) -> Result<Self> {
        match id as i32 {
            libc::CLOCK_REALTIME | libc::CLOCK_REALTIME_COARSE | libc::CLOCK_TAI => Ok(Self::Wall),
            libc::CLOCK_MONOTONIC
            | libc::CLOCK_MONOTONIC_RAW
            | libc::CLOCK_MONOTONIC_COARSE
            | libc::CLOCK_BOOTTIME => Ok(Self::Monotonic),
            libc::CLOCK_PROCESS_CPUTIME_ID | libc::CLOCK_THREAD_CPUTIME_ID | ..0 => Ok(Self::Processor),
            _ => fail(Errno::EINVAL),
        }
    }

    /// As [`Self::of`], for a timer or a sleep, which the raw and the coarse clocks do not have.
    pub const fn of_timer(id: u64) -> Result<Self> {
        match id as i32 {
            libc::CLOCK_MONOTONIC_RAW | libc::CLOCK_REALTIME_COARSE | libc::CLOCK_MONOTONIC_COARSE => {
                fail(Errno::EOPNOTSUPP)
            }
            _ => Self::of(id),
        }
    }
}

/// The end of a wait. Only a deadline on the wall clock moves when that clock steps.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Deadline {
    #[default]
    Never,
    Monotonic(u64),
    Wall(u64),
}

impl Deadline {
    pub const fn later_by(self, nanos: u64) -> Self {
        match self {
            Self::Never => Self::Never,
            Self::Monotonic(at) => Self::Monotonic(at.saturating_add(nanos)),
            Self::Wall(at) => Self::Wall(at.saturating_add(nanos)),
        }
    }
}

#[derive(Debug, Default)]
pub struct Clock {
    /// The monotonic time.
    pub now: u64,
    pub wall_offset: i64,
}

impl Clock {
    pub fn set(&mut self, clocks: Clocks) {
        self.now = self.now.max(clocks.monotonic);
        self.wall_offset = clocks.wall.wrapping_sub(clocks.monotonic) as i64;
    }

    pub const fn wall(&self) -> u64 {
        self.now.saturating_add_signed(self.wall_offset)
    }

    pub const fn after(&self, nanos: u64) -> Deadline {
        Deadline::Monotonic(self.now + nanos)
    }

    /// Returns the deadline for a time that a process has given on one of its clocks.
    pub const fn deadline(&self, kind: ClockKind, nanos: u64, is_absolute: bool) -> Deadline {
        match kind {
            // Computation takes no time.
            ClockKind::Processor => Deadline::Never,
            _ if !is_absolute => self.after(nanos),
            ClockKind::Monotonic => Deadline::Monotonic(nanos),
            ClockKind::Wall => Deadline::Wall(nanos),
        }
    }

    /// Returns the time by which a deadline has passed, if it has.
    pub const fn lateness(&self, deadline: Deadline) -> Option<u64> {
        match deadline {
            Deadline::Never => None,
            Deadline::Monotonic(at) => self.now.checked_sub(at),
            Deadline::Wall(at) => self.wall().checked_sub(at),
        }
    }

    pub const fn has_passed(&self, deadline: Deadline) -> bool {
        self.lateness(deadline).is_some()
    }

    /// Returns the time until a deadline, and zero if there is none.
    pub const fn time_until(&self, deadline: Deadline) -> u64 {
        match deadline {
            Deadline::Never => 0,
            Deadline::Monotonic(at) => at.saturating_sub(self.now),
            Deadline::Wall(at) => at.saturating_sub(self.wall()),
        }
    }
}

/// The two structs for a time: seconds, and a fraction in this many nanoseconds.
#[derive(Clone, Copy, Debug)]
pub enum TimeFormat {
    Timespec = 1,
    Timeval = 1_000,
}

impl TimeFormat {
    /// Returns a time in nanoseconds. The fraction of a `timeval` may exceed a second, as `select` allows.
    const fn decode(self, TimeValue { seconds, fraction }: TimeValue) -> Result<u64> {
        if seconds < 0 || fraction < 0 || matches!(self, Self::Timespec) && fraction as u64 >= SECOND {
            return fail(Errno::EINVAL);
        }
        let nanos =
            (seconds as u64).saturating_mul(SECOND).saturating_add((fraction as u64).saturating_mul(self as u64));
        Ok(if nanos < LONGEST_NANOS { nanos } else { LONGEST_NANOS })
    }

    /// As [`Self::decode`], but the fraction has to be less than a second.
    pub const fn decode_normalised(self, time: TimeValue) -> Result<u64> {
        if time.fraction >= (SECOND / self as u64) as i64 { fail(Errno::EINVAL) } else { self.decode(time) }
    }

    pub const fn encode(self, nanos: u64) -> TimeValue {
        let time = TimeValue::timespec(nanos);
        TimeValue { fraction: time.fraction / self as i64, ..time }
    }

    pub fn read(self, tracee: Tracee, address: u64) -> Result<u64> {
        self.decode(tracee.read_value(address)?)
    }

    /// Reads a timeout, for which a null pointer means none.
    pub fn read_timeout(self, tracee: Tracee, address: u64) -> Result<Option<u64>> {
        if address == 0 { Ok(None) } else { self.read(tracee, address).map(Some) }
    }

    /// Writes a time, unless the address is null.
    pub fn write(self, tracee: Tracee, address: u64, nanos: u64) -> Result<()> {
        tracee.write_unless_null(address, &self.encode(nanos))
    }
}
