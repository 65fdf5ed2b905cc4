//! Waits on an epoll instance, which the tracer performs itself. That takes one stop of the thread, where the kernel's way takes four.
//!
//! The events of a signalfd depend on the thread that asks. So a machine that has one uses the kernel's way, as do calls with a mask.

use std::os::fd::{AsFd, OwnedFd};

use super::call::{Call, Outcome, RESTART_UNLESS_HANDLED};
use crate::failure::{Failure, Result, error_result, forwarded};
use crate::machine::Machine;
use crate::machine::clock::Deadline;
use crate::machine::thread::{Reason, State};
use crate::sys::{self, tracee::Tracee};

#[derive(Debug)]
pub struct EpollWait {
    instance: OwnedFd,
    /// The machine's activity at the last look.
    activity: u64,
}

/// Moves the ready events into the buffer of a call, and returns their number.
fn take_events(call: &Call, instance: &OwnedFd) -> Result<i64> {
    let (count, bytes) = forwarded(sys::ready_events(instance.as_fd(), call.int(2)))?;
    if count > 0 {
        call.tracee.write(call.arguments[1], &bytes)?;
    }
    Ok(count)
}

impl Machine {
    pub(super) fn wait_on_epoll(&mut self, call: &mut Call, timeout: Option<u64>) -> Result<Outcome> {
        let instance = forwarded(sys::copy_descriptor(self.processes[&call.process].handle.as_fd(), call.int(0)))?;
        let count = take_events(call, &instance)?;
        if timeout == Some(0) {
            return Ok(self.answer_poll(call, count, count == 0));
        }
        if count > 0 {
            return Ok(Outcome::Answer(count));
        }

        call.deadline.get_or_insert(timeout.map_or(Deadline::Never, |nanos| self.clock.after(nanos)));
        call.restart_code = Some(RESTART_UNLESS_HANDLED);
        let reason = Reason::Epoll(EpollWait { instance, activity: self.activity });
        Ok(Outcome::Wait { reason, result_at_deadline: 0 })
    }

    /// Ends the wait of a thread if it waits on an epoll instance that has events. Returns whether it did.
    pub fn finish_epoll_if_ready(&mut self, tracee: Tracee) -> Result<bool> {
        let activity = self.activity;
        let State::Waiting(wait) = &mut self.thread(tracee).state else { return Ok(false) };
        let Reason::Epoll(epoll) = &mut wait.reason else { return Ok(false) };
        if std::mem::replace(&mut epoll.activity, activity) == activity {
            return Ok(false);
        }

        let result = match take_events(&wait.call, &epoll.instance) {
            Ok(0) => return Ok(false),
            Err(Failure::Errno(errno)) => error_result(errno),
            other => other?,
        };
        self.finish_wait(tracee, result)?;
        Ok(true)
    }

    /// Moves all present and later waits to the kernel's way.
    pub(super) fn create_signal_descriptor(&mut self) -> Result<Outcome> {
        self.has_signal_descriptor = true;
        for tracee in self.waiting_threads(|wait| matches!(wait.reason, Reason::Epoll(_))) {
            self.interrupt_wait(tracee)?;
        }
        Ok(Outcome::Pass)
    }
}
