//! The timers of processes, and their expiry.

use std::collections::BTreeMap;
use std::io::Write;
use std::os::unix::net::UnixStream;

use super::Machine;
use super::clock::{Clock, ClockKind, Deadline};
use crate::failure::{Errno, Failure, Result, fail};
use crate::sys::tracee::Tracee;
use crate::sys::{self, Pid};

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum TimerKey {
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
pub enum Action {
    Nothing,
    Alarm,
    Signal {
        thread: Option<Pid>,
        signal: i32,
        value: u64,
    },
    /// A timerfd is a Unix socket, which has one byte to read while the timer has something to report.
    Count(UnixStream),
}

#[derive(Debug)]
pub struct Timer {
    pub clock: ClockKind,
    action: Action,
    pub due: Deadline,
    pub interval: u64,
    pub expirations: u64,
    /// Whether it has `TFD_TIMER_CANCEL_ON_SET`.
    pub is_cancelled_by_steps: bool,
    is_cancelled: bool,
}

impl Timer {
    pub const fn new(clock: ClockKind, action: Action) -> Self {
        Self {
            clock,
            action,
            due: Deadline::Never,
            interval: 0,
            expirations: 0,
            is_cancelled_by_steps: false,
            is_cancelled: false,
        }
    }

    pub const fn time_left(&self, clock: &Clock) -> u64 {
        clock.time_until(self.due)
    }

    /// Moves on to the next expiry if the timer is due, and returns the number of periods that have passed.
    fn expire(&mut self, clock: &Clock) -> Option<u64> {
        let periods = 1 + clock.lateness(self.due)?.checked_div(self.interval).unwrap_or(0);
        self.due = if self.interval == 0 { Deadline::Never } else { self.due.later_by(periods * self.interval) };
        Some(periods)
    }

    fn make_readable(&mut self) {
        if let Action::Count(end) = &mut self.action
            && self.expirations == 0
            && !self.is_cancelled
        {
            _ = end.write(&[1]);
        }
    }

    pub const fn take_expirations(&mut self) -> Result<u64> {
        let expirations = std::mem::replace(&mut self.expirations, 0);
        if std::mem::replace(&mut self.is_cancelled, false) { fail(Errno::ECANCELED) } else { Ok(expirations) }
    }
}

#[derive(Debug, Default)]
pub struct Timers(BTreeMap<TimerKey, Timer>);

impl Timers {
    pub fn deadlines(&self) -> impl Iterator<Item = Deadline> {
        self.0.values().map(|timer| timer.due)
    }

    pub fn get(&mut self, key: TimerKey) -> Result<&mut Timer> {
        self.0.get_mut(&key).ok_or(Failure::Errno(Errno::EINVAL))
    }

    pub fn insert(&mut self, key: TimerKey, timer: Timer) {
        self.0.insert(key, timer);
    }

    pub fn remove(&mut self, key: TimerKey) -> Result<()> {
        self.0.remove(&key).map_or(fail(Errno::EINVAL), |_| Ok(()))
    }

    pub fn remove_posix_timers_of(&mut self, owner: Pid) {
        self.0.retain(|key, _| !matches!(*key, TimerKey::Posix { process, .. } if process == owner));
    }

    pub fn remove_timers_of(&mut self, owner: Pid) {
        self.remove_posix_timers_of(owner);
        self.0.retain(|key, _| !matches!(*key, TimerKey::Interval { process, .. } if process == owner));
    }

    pub fn watch_wall_clock(&self) -> bool {
        self.0.values().any(|timer| timer.is_cancelled_by_steps)
    }

    pub fn note_step_of_wall_clock(&mut self) {
        for timer in self.0.values_mut().filter(|timer| timer.is_cancelled_by_steps) {
            timer.make_readable();
            timer.is_cancelled = true;
        }
    }
}

impl Machine {
    pub fn fire_timers(&mut self) -> Result<()> {
        let mut signalled = Vec::new();
        for (&key, timer) in &mut self.timers.0 {
            let Some(periods) = timer.expire(&self.clock) else { continue };
            match (&timer.action, key) {
                (Action::Count(_), _) => {
                    self.activity += u64::from(timer.expirations == 0);
                    timer.make_readable();
                    timer.expirations += periods;
                }
                (Action::Alarm, TimerKey::Interval { process, .. }) => {
                    sys::send_signal(process, libc::SIGALRM)?;
                    signalled.push((process, None));
                }
                (&Action::Signal { thread, signal, value }, TimerKey::Posix { process, id }) => {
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

#[cfg(test)]
mod tests {
    use std::io::Read;

    use super::*;

    #[test]
    fn a_late_periodic_timer_counts_each_period_and_keeps_its_phase() {
        let mut timer = Timer {
            due: Deadline::Monotonic(100),
            interval: 30,
            ..Timer::new(ClockKind::Monotonic, Action::Nothing)
        };
        assert_eq!(timer.expire(&Clock { now: 99, wall_offset: 0 }), None);

        // It was due at 100, 130 and 160.
        let clock = Clock { now: 175, wall_offset: 0 };
        assert_eq!(timer.expire(&clock), Some(3));
        assert_eq!(timer.time_left(&clock), 15);
    }

    #[test]
    fn only_an_absolute_deadline_on_the_wall_clock_follows_a_step() {
        let clock = Clock { now: 1_000, wall_offset: 5_000 };
        let stepped = Clock { now: 1_000, wall_offset: 5_100 };
        for (nanos, is_absolute, fires) in [(6_100, true, true), (100, false, false)] {
            let due = clock.deadline(ClockKind::Wall, nanos, is_absolute);
            let mut timer = Timer { due, ..Timer::new(ClockKind::Wall, Action::Nothing) };
            assert_eq!(timer.expire(&clock), None);
            assert_eq!(timer.expire(&stepped).is_some(), fires);
        }
    }

    #[test]
    fn steps_make_a_timerfd_readable_once_and_fail_one_read() {
        let (end, mut own) = UnixStream::pair().unwrap();
        let mut timers = Timers::default();
        let key = TimerKey::Descriptor(1);
        timers.insert(key, Timer { is_cancelled_by_steps: true, ..Timer::new(ClockKind::Wall, Action::Count(end)) });
        timers.note_step_of_wall_clock();
        timers.note_step_of_wall_clock();

        assert_eq!(own.read(&mut [0; 8]).unwrap(), 1);
        assert!(matches!(timers.get(key).unwrap().take_expirations(), Err(Failure::Errno(Errno::ECANCELED))));
        assert!(matches!(timers.get(key).unwrap().take_expirations(), Ok(0)));
    }
}
