//! The waits of threads: their start, and their end by an event, a deadline or a signal.

use std::os::fd::AsFd;

use nix::poll::{PollFd, PollFlags, PollTimeout, poll};

use super::Machine;
use super::clock::Deadline;
use super::crash_points::Rest;
use super::thread::{Interest, Reason, State, Wait};
use crate::calls::call::{Call, RESTART_UNLESS_HANDLED, RESTART_WITH_SA_RESTART};
use crate::failure::{Errno, Result};
use crate::sys::tracee::Tracee;
use crate::sys::{self, Pid};

impl Machine {
    pub(super) fn begin_wait(&mut self, mut call: Call, reason: Reason, result_at_deadline: i64) -> Result<()> {
        if let Reason::Kernel { .. } = reason {
            self.prepare_restart(&mut call)?;
        }

        let thread = self.thread(call.tracee);
        thread.empty_polls = 0;
        thread.state = State::Waiting(Box::new(Wait { call, reason, result_at_deadline }));
        Ok(())
    }

    /// Leaves a call as the kernel leaves one that a signal has interrupted. When the thread resumes, the kernel then repeats it, or
    /// lets it fail with `EINTR` after a handler.
    fn prepare_restart(&mut self, call: &mut Call) -> Result<()> {
        if !call.is_executed {
            let restart_code = call.restart_code;
            call.skip()?;
            self.attempt(call)?;
            call.restart_code = restart_code;
        }

        let has_timeout = call.deadline.is_some_and(|deadline| deadline != Deadline::Never);
        let is_restartable = call.restart_code.map_or(!has_timeout, |code| code == RESTART_WITH_SA_RESTART);
        call.leave_interrupted(if is_restartable { RESTART_WITH_SA_RESTART } else { RESTART_UNLESS_HANDLED })
    }

    fn take_wait(&mut self, tracee: Tracee) -> Box<Wait> {
        match std::mem::replace(&mut self.thread(tracee).state, State::Ready) {
            State::Waiting(wait) => wait,
            other => unreachable!("the thread does not wait, but is {other:?}"),
        }
    }

    /// Ends a wait with a result.
    pub fn finish_wait(&mut self, tracee: Tracee, result: i64) -> Result<()> {
        self.take_wait(tracee).call.answer(result)
    }

    fn repeat_call(&mut self, tracee: Tracee) {
        let call = self.take_wait(tracee).call;
        self.thread(tracee).repeated_call = Some(Box::new(call));
    }

    /// Lets a waiting thread take a pending signal.
    pub fn interrupt_wait(&mut self, tracee: Tracee) -> Result<()> {
        let Wait { mut call, reason, .. } = *self.take_wait(tracee);
        match reason {
            Reason::Kernel { .. } => {}
            Reason::Linger(_) => return call.answer(0),
            Reason::Epoll(_) | Reason::Futex(_) | Reason::Sleep => self.prepare_restart(&mut call)?,
        }
        _ = self.report_time_left(&call);
        self.thread(tracee).repeated_call = Some(Box::new(call));
        Ok(())
    }

    /// Repeats the waiting calls of a process, because it may wait for a signal or a child.
    pub(super) fn retry_waits_of(&mut self, process: Pid) {
        let waits_in_kernel =
            |wait: &Wait| wait.call.process == process && matches!(wait.reason, Reason::Kernel { .. });
        for tracee in self.waiting_threads(waits_in_kernel) {
            self.repeat_call(tracee);
        }
    }

    pub fn waiting_threads(&self, mut is_wanted: impl FnMut(&Wait) -> bool) -> Vec<Tracee> {
        let wanted =
            self.threads.iter().filter(|(_, it)| matches!(&it.state, State::Waiting(wait) if is_wanted(wait)));
        wanted.map(|(&tracee, _)| tracee).collect()
    }

    /// Repeats the calls that may be able to finish now.
    pub(super) fn retry_waits(&mut self) -> Result<()> {
        self.notice_io_signals()?;
        for tracee in self.waiting_threads(|wait| matches!(wait.reason, Reason::Epoll(_))) {
            self.finish_epoll_if_ready(tracee)?;
        }
        for tracee in self.waiting_threads(|wait| self.may_finish(wait)) {
            self.repeat_call(tracee);
        }

        for thread in self.threads.values_mut() {
            if let State::Waiting(wait) = &mut thread.state
                && let Reason::Kernel { activity, .. } = &mut wait.reason
            {
                *activity = self.activity;
            }
        }
        Ok(())
    }

    fn may_finish(&self, wait: &Wait) -> bool {
        match &wait.reason {
            Reason::Kernel { activity, .. } if *activity == self.activity => false,
            Reason::Kernel { interest: Interest::Descriptors(wanted), .. } => {
                self.has_events(wait.call.process, wanted)
            }
            Reason::Kernel { interest: Interest::Anything, .. } => true,
            Reason::Kernel { interest: Interest::OnlySignals, .. }
            | Reason::Epoll(_)
            | Reason::Futex(_)
            | Reason::Sleep
            | Reason::Linger(_) => false,
        }
    }

    /// Polls descriptors from the tracer, which is much cheaper than a futile repeat. An error counts as an event.
    fn has_events(&self, process: Pid, wanted: &[(i32, i16)]) -> bool {
        let process = self.processes[&process].handle.as_fd();
        wanted.iter().any(|&(number, events)| {
            let Ok(descriptor) = sys::copy_descriptor(process, number) else { return true };
            let mut polled = [PollFd::new(descriptor.as_fd(), PollFlags::from_bits_retain(events))];
            loop {
                match poll(&mut polled, PollTimeout::ZERO) {
                    Err(Errno::EINTR) => {}
                    result => return result != Ok(0),
                }
            }
        })
    }

    pub(super) fn expire_waits(&mut self) -> Result<()> {
        for thread in self.threads.values_mut() {
            if matches!(thread.state, State::Delayed(until) | State::Yielding(until) if until <= self.clock.now) {
                thread.state = State::Ready;
            }
        }

        // After a pause, the event may have arrived as well. It wins, as on Linux.
        let is_late = |wait: &Wait| self.clock.has_passed(wait.call.deadline.unwrap_or_default());
        for tracee in self.waiting_threads(is_late) {
            if self.finish_epoll_if_ready(tracee)? {
                continue;
            }
            if matches!(&self.threads[&tracee].state, State::Waiting(wait) if self.may_finish(wait)) {
                self.repeat_call(tracee);
                continue;
            }

            let wait = self.take_wait(tracee);
            _ = self.report_timeout(&wait.call);
            wait.call.answer(wait.result_at_deadline)?;
        }
        Ok(())
    }

    /// Returns the next times on the monotonic clock and on the wall clock at which the machine has something to do.
    pub(super) fn next_deadlines(&self) -> (Option<u64>, Option<u64>) {
        let mut monotonic = self.ready_threads().next().map(|_| self.clock.now);
        let mut wall = None;
        let of_threads = self.threads.values().map(|thread| thread.state.deadline());
        for deadline in of_threads.chain(self.timers.deadlines()).chain(self.network.delays.deadlines()) {
            let (earliest, at) = match deadline {
                Deadline::Never => continue,
                Deadline::Monotonic(at) => (&mut monotonic, at.max(self.clock.now)),
                Deadline::Wall(at) => (&mut wall, at),
            };
            *earliest = Some(earliest.map_or(at, |other: u64| other.min(at)));
        }

        // Whatever is due during a rest happens at its end.
        if let Rest::Until(end) = self.rest {
            monotonic = monotonic.map(|at| at.max(end));
            wall = wall.map(|at| at.max(self.clock.wall() + (end - self.clock.now.min(end))));
        }
        (monotonic, wall)
    }
}
