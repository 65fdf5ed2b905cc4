//! The timers of processes: `alarm`, interval timers, POSIX timers and timerfds.

use std::collections::BTreeMap;
use std::io::Write;
use std::os::fd::AsRawFd;
use std::os::unix::net::UnixStream;

use nix::sys::socket::{MsgFlags, recv};
use syscalls::Sysno;

use super::call::{Call, Outcome, SUCCESS};
use super::{Descriptor, DescriptorKind};
use crate::failure::{Failure, Result, fail};
use crate::machine::clock::{ClockKind, Deadline, SECOND, TimeFormat};
use crate::machine::{Channel, Machine};
use crate::sys::tracee::Tracee;
use crate::sys::{self, Pid};

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum TimerKey {
    /// One of the three timers of `setitimer`.
    Interval {
        process: Pid,
        which: i32,
    },
    Posix {
        process: Pid,
        id: i32,
    },
    Descriptor(u64),
}

#[derive(Debug)]
enum Action {
    Nothing,
    Alarm,
    Signal {
        thread: Option<Pid>,
        signal: i32,
        value: u64,
    },
    /// A timerfd is a Unix socket, which has one byte to read while the timer has expirations.
    Count(UnixStream),
}

#[derive(Debug)]
struct Timer {
    clock: ClockKind,
    action: Action,
    due: Deadline,
    interval: u64,
    expirations: u64,
}

impl Timer {
    const fn new(clock: ClockKind, action: Action) -> Self {
        Self { clock, action, due: Deadline::Never, interval: 0, expirations: 0 }
    }
}

#[derive(Debug, Default)]
pub struct Timers(BTreeMap<TimerKey, Timer>);

impl Timers {
    pub fn deadlines(&self) -> impl Iterator<Item = Deadline> {
        self.0.values().map(|timer| timer.due)
    }

    pub fn close_descriptor(&mut self, id: u64) {
        self.0.remove(&TimerKey::Descriptor(id));
    }

    pub fn remove_posix_timers_of(&mut self, owner: Pid) {
        self.0.retain(|key, _| !matches!(*key, TimerKey::Posix { process, .. } if process == owner));
    }

    pub fn remove_timers_of(&mut self, owner: Pid) {
        self.remove_posix_timers_of(owner);
        self.0.retain(|key, _| !matches!(*key, TimerKey::Interval { process, .. } if process == owner));
    }

    fn get(&mut self, key: TimerKey) -> Result<&mut Timer> {
        self.0.get_mut(&key).ok_or(Failure::Errno(libc::EINVAL))
    }

    /// Returns the expirations of a timerfd since the last call, and makes it unreadable.
    pub fn take_expirations(&mut self, id: u64, descriptor: &Descriptor) -> Result<u64> {
        _ = recv(descriptor.copy.as_raw_fd(), &mut [0], MsgFlags::MSG_DONTWAIT);
        Ok(std::mem::take(&mut self.get(TimerKey::Descriptor(id))?.expirations))
    }
}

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
        let before = [format.words(timer.interval), format.words(self.clock.time_until(timer.due))];

        if new != 0 {
            timer.interval = format.read(tracee, new)?;
            timer.due = match format.read(tracee, new + 16)? {
                0 => Deadline::Never,
                nanos => self.clock.deadline(timer.clock, nanos, is_absolute),
            };
        }
        tracee.write_words(old, before.as_flattened())?;
        Ok(SUCCESS)
    }

    pub(super) fn interval_timer(&mut self, call: &Call) -> Result<Outcome> {
        let which = if call.number == Sysno::alarm { libc::ITIMER_REAL } else { call.int(0) };
        let clock = match which {
            libc::ITIMER_REAL => ClockKind::Monotonic,
            libc::ITIMER_VIRTUAL | libc::ITIMER_PROF => ClockKind::Processor,
            _ => return fail(libc::EINVAL),
        };
        let key = TimerKey::Interval { process: call.process, which };
        let timer = self.timers.0.entry(key).or_insert(Timer::new(clock, Action::Alarm));

        let [new, old] = match call.number {
            Sysno::alarm => {
                let left = self.clock.time_until(timer.due).div_ceil(SECOND);
                let seconds = u64::from(call.arguments[0] as u32);
                timer.due = if seconds == 0 { Deadline::Never } else { self.clock.after(seconds * SECOND) };
                timer.interval = 0;
                return Ok(Outcome::Answer(left as i64));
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
            Sysno::timer_delete => self.timers.0.remove(&key).map_or(fail(libc::EINVAL), |_| Ok(SUCCESS)),
            Sysno::timer_getoverrun => {
                Ok(Outcome::Answer(self.timers.get(key)?.expirations.saturating_sub(1) as i64))
            }
            _ => self.set_timer(call.tracee, key, Setting::of_timespecs(call)),
        }
    }

    fn create_posix_timer(&mut self, call: &Call) -> Result<Outcome> {
        let [clock, event, result, ..] = call.arguments;
        let id = self.next_serial() as i32 & i32::MAX;

        let mut action = Action::Signal { thread: None, signal: libc::SIGALRM, value: id as u64 };
        if event != 0 {
            let [value, signal_and_method, thread] = call.tracee.read_words(event)?;
            let signal = signal_and_method as i32;
            action = match (signal_and_method >> 32) as i32 {
                libc::SIGEV_NONE => Action::Nothing,
                libc::SIGEV_THREAD_ID => Action::Signal { thread: Some(thread as Pid), signal, value },
                _ => Action::Signal { thread: None, signal, value },
            };
        }

        self.timers
            .0
            .insert(TimerKey::Posix { process: call.process, id }, Timer::new(ClockKind::of(clock)?, action));
        call.tracee.write_int(result, id)?;
        Ok(SUCCESS)
    }

    pub(super) fn timer_descriptor(&mut self, call: &mut Call) -> Result<Outcome> {
        if call.number == Sysno::timerfd_create {
            let clock = ClockKind::of(call.arguments[0])?;
            let id = self.next_serial();
            let channel = self.open_channel(call, call.int(1), Channel::Timer(id))?;
            self.timers.0.insert(TimerKey::Descriptor(id), Timer::new(clock, Action::Count(channel.end)));
            return Ok(Outcome::Answer(channel.number));
        }

        let descriptor = self.descriptor(call, call.int(0))?;
        let DescriptorKind::Timer(id) = descriptor.kind else { return fail(libc::EINVAL) };
        if call.number == Sysno::timerfd_settime {
            self.timers.take_expirations(id, &descriptor)?;
        }
        self.set_timer(call.tracee, TimerKey::Descriptor(id), Setting::of_timespecs(call))
    }

    pub fn fire_timers(&mut self) -> Result<()> {
        let mut signalled = Vec::new();
        for (&key, timer) in &mut self.timers.0 {
            let Some(lateness) = self.clock.lateness(timer.due) else { continue };
            let periods = 1 + lateness.checked_div(timer.interval).unwrap_or(0);
            timer.due =
                if timer.interval == 0 { Deadline::Never } else { timer.due.later_by(periods * timer.interval) };

            match (&mut timer.action, key) {
                (Action::Count(end), _) => {
                    if timer.expirations == 0 {
                        _ = end.write(&[1]);
                        self.activity += 1;
                    }
                    timer.expirations += periods;
                }
                (Action::Alarm, TimerKey::Interval { process, .. }) => {
                    sys::send_signal(process, libc::SIGALRM)?;
                    signalled.push((process, None));
                }
                (&mut Action::Signal { thread, signal, value }, TimerKey::Posix { process, id }) => {
                    // The thread may have ended.
                    _ = sys::send_timer_signal(process, thread, signal, id, value);
                    timer.expirations = periods;
                    signalled.push((process, thread.map(Tracee)));
                }
                _ => {}
            }
        }

        // A watchdog may have asked for SIGKILL.
        if signalled.iter().any(|&(process, _)| Tracee(process).is_dying()) {
            self.note_kill()?;
        }
        signalled.into_iter().try_for_each(|(process, thread)| self.notice_signal(process, thread))
    }
}
