//! The calls for timers: `alarm`, interval timers, POSIX timers and timerfds.

use std::os::fd::AsRawFd;

use nix::sys::socket::{MsgFlags, recv};
use syscalls::Sysno;

use super::call::{Call, Outcome, SUCCESS};
use super::{Descriptor, DescriptorKind};
use crate::failure::{Errno, Result, check_flags, fail};
use crate::machine::clock::{ClockKind, Deadline, SECOND, TimeFormat};
use crate::machine::timers::{Action, Timer, TimerKey};
use crate::machine::{Channel, Machine};
use crate::sys::abi::{SignalEvent, TimerValue};
use crate::sys::tracee::Tracee;

const LAST_SIGNAL: i32 = 64;

/// The arguments of a call that sets or reads a timer. Either address may be null.
struct Setting {
    new: u64,
    old: u64,
    format: TimeFormat,
    is_absolute: bool,
}

impl Setting {
    const fn of_timespecs(call: &Call) -> Self {
        let format = TimeFormat::Timespec;
        if matches!(call.number, Sysno::timer_gettime | Sysno::timerfd_gettime) {
            return Self { new: 0, old: call.arguments[1], format, is_absolute: false };
        }
        Self {
            new: call.arguments[2],
            old: call.arguments[3],
            format,
            is_absolute: call.int(1) & libc::TIMER_ABSTIME != 0,
        }
    }
}

impl Machine {
    fn set_timer(&mut self, tracee: Tracee, key: TimerKey, setting: Setting) -> Result<Outcome> {
        let Setting { new, old, format, is_absolute } = setting;
        let timer = self.timers.get(key)?;
        let before = TimerValue {
            interval: format.encode(timer.interval),
            value: format.encode(timer.time_left(&self.clock)),
        };

        if new != 0 {
            let TimerValue { interval, value } = tracee.read_value(new)?;
            let [interval, value] = [format.decode_normalised(interval)?, format.decode_normalised(value)?];
            timer.interval = interval;
            timer.due =
                if value == 0 { Deadline::Never } else { self.clock.deadline(timer.clock, value, is_absolute) };
        }
        tracee.write_unless_null(old, &before)?;
        Ok(SUCCESS)
    }

    pub(super) fn interval_timer(&mut self, call: &Call) -> Result<Outcome> {
        let which = if call.number == Sysno::alarm { libc::ITIMER_REAL } else { call.int(0) };
        let clock = match which {
            libc::ITIMER_REAL => ClockKind::Monotonic,
            libc::ITIMER_VIRTUAL | libc::ITIMER_PROF => ClockKind::Processor,
            _ => return fail(Errno::EINVAL),
        };
        let key = TimerKey::Interval { process: call.process, which };
        if self.timers.get(key).is_err() {
            self.timers.insert(key, Timer::new(clock, Action::Alarm));
        }
        let timer = self.timers.get(key)?;

        let [new, old] = match call.number {
            Sysno::alarm => {
                // Linux rounds to the nearest second, but reports a pending alarm as at least one.
                let left = timer.time_left(&self.clock);
                let seconds = u64::from(call.arguments[0] as u32);
                timer.due = if seconds == 0 { Deadline::Never } else { self.clock.after(seconds * SECOND) };
                timer.interval = 0;
                return Ok(Outcome::Answer(((left + SECOND / 2) / SECOND).max(left.min(1)) as i64));
            }
            Sysno::getitimer => [0, call.arguments[1]],
            _ => [call.arguments[1], call.arguments[2]],
        };
        self.set_timer(call.tracee, key, Setting { new, old, format: TimeFormat::Timeval, is_absolute: false })
    }

    pub(super) fn posix_timer(&mut self, call: &Call) -> Result<Outcome> {
        let key = TimerKey::Posix { process: call.process, id: call.int(0) };
        match call.number {
            Sysno::timer_create => self.create_posix_timer(call),
            Sysno::timer_delete => self.timers.remove(key).map(|()| SUCCESS),
            Sysno::timer_getoverrun => {
                Ok(Outcome::Answer(self.timers.get(key)?.expirations.saturating_sub(1) as i64))
            }
            _ => self.set_timer(call.tracee, key, Setting::of_timespecs(call)),
        }
    }

    fn create_posix_timer(&mut self, call: &Call) -> Result<Outcome> {
        let [clock, event, result, ..] = call.arguments;
        let clock = ClockKind::of_timer(clock)?;
        let id = self.next_serial() as i32 & i32::MAX;

        let mut action = Action::Signal { thread: None, signal: libc::SIGALRM, value: id as u64 };
        if event != 0 {
            let SignalEvent { value, signal, method, thread, .. } = call.tracee.read_value(event)?;
            let is_own_thread = self.threads.get(&Tracee(thread)).is_some_and(|it| it.process == call.process);
            action = match method {
                libc::SIGEV_NONE => Action::Nothing,
                _ if !(1..=LAST_SIGNAL).contains(&signal) => return fail(Errno::EINVAL),
                libc::SIGEV_THREAD_ID if is_own_thread => Action::Signal { thread: Some(thread), signal, value },
                libc::SIGEV_SIGNAL | libc::SIGEV_THREAD => Action::Signal { thread: None, signal, value },
                _ => return fail(Errno::EINVAL),
            };
        }

        call.tracee.write_value(result, &id)?;
        self.timers.insert(TimerKey::Posix { process: call.process, id }, Timer::new(clock, action));
        Ok(SUCCESS)
    }

    pub(super) fn create_timer_descriptor(&mut self, call: &mut Call) -> Result<Outcome> {
        check_flags(call.int(1), libc::TFD_NONBLOCK | libc::TFD_CLOEXEC)?;
        let clock = match call.int(0) {
            libc::CLOCK_REALTIME => ClockKind::Wall,
            libc::CLOCK_MONOTONIC | libc::CLOCK_BOOTTIME => ClockKind::Monotonic,
            _ => return fail(Errno::EINVAL),
        };

        let id = self.next_serial();
        let channel = self.open_channel(call, call.int(1), Channel::Timer(id))?;
        self.timers.insert(TimerKey::Descriptor(id), Timer::new(clock, Action::Count(channel.end)));
        Ok(Outcome::Answer(channel.number))
    }

    /// Handles `timerfd_settime` and `timerfd_gettime`.
    pub(super) fn control_timer_descriptor(&mut self, call: &Call) -> Result<Outcome> {
        let descriptor = self.descriptor(call, call.int(0))?;
        let DescriptorKind::Timer(id) = descriptor.kind else { return fail(Errno::EINVAL) };
        let key = TimerKey::Descriptor(id);
        if call.number == Sysno::timerfd_gettime {
            return self.set_timer(call.tracee, key, Setting::of_timespecs(call));
        }

        let both_flags = libc::TFD_TIMER_ABSTIME | libc::TFD_TIMER_CANCEL_ON_SET;
        check_flags(call.int(1), both_flags)?;
        self.set_timer(call.tracee, key, Setting::of_timespecs(call))?;
        let timer = self.timers.get(key)?;
        timer.is_cancelled_by_steps = call.int(1) == both_flags && timer.clock == ClockKind::Wall;

        // The timer is set even if the call reports an earlier step of the clock.
        let reports_step = timer.is_cancelled_by_steps && timer.due != Deadline::Never;
        match self.take_expirations(id, &descriptor) {
            Err(failure) if reports_step => Err(failure),
            _ => Ok(SUCCESS),
        }
    }

    /// Returns the expirations of a timerfd since the last call, and makes it unreadable.
    pub(super) fn take_expirations(&mut self, id: u64, descriptor: &Descriptor) -> Result<u64> {
        _ = recv(descriptor.copy.as_raw_fd(), &mut [0], MsgFlags::MSG_DONTWAIT);
        self.timers.get(TimerKey::Descriptor(id))?.take_expirations()
    }
}
