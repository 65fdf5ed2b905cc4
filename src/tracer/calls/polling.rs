//! The calls that wait in the kernel. The kernel never sees their timeouts, which count on the machine's clock instead.

use syscalls::Sysno;

use super::call::{Call, Outcome};
use crate::failure::{Errno, Result, error_result, fail};
use crate::machine::Machine;
use crate::machine::clock::{Deadline, TimeFormat};
use crate::machine::thread::Interest;
use crate::sys::abi::PollFd;

/// A thread that finds nothing this often without a wait is slowed down, so that time passes.
const FREE_EMPTY_POLLS: u64 = 8;
const EMPTY_POLL_NANOS: u64 = 100_000;

/// Returns the timeout of a call, the index of its argument, and the value of that for no timeout.
fn timeout_of(call: &Call) -> Result<(Option<u64>, usize, u64)> {
    let (index, format) = match call.number {
        Sysno::poll => (2, None),
        Sysno::epoll_wait | Sysno::epoll_pwait => (3, None),
        Sysno::ppoll | Sysno::rt_sigtimedwait => (2, Some(TimeFormat::Timespec)),
        Sysno::epoll_pwait2 | Sysno::semtimedop => (3, Some(TimeFormat::Timespec)),
        Sysno::select => (4, Some(TimeFormat::Timeval)),
        _ => (4, Some(TimeFormat::Timespec)),
    };
    match format {
        Some(format) => Ok((format.read_timeout(call.tracee, call.arguments[index])?, index, 0)),
        None => Ok((u64::try_from(call.int(index)).ok().map(|millis| millis * 1_000_000), index, u64::MAX)),
    }
}

fn interest_of(call: &Call) -> Result<Interest> {
    let mut descriptors = Vec::new();
    match call.number {
        Sysno::epoll_wait | Sysno::epoll_pwait | Sysno::epoll_pwait2 => descriptors.push((call.int(0), libc::POLLIN)),
        Sysno::poll | Sysno::ppoll => {
            let entries: Vec<PollFd> = call.tracee.read_values(call.arguments[0], call.int(1) as usize)?;
            descriptors.extend(entries.iter().filter(|it| it.descriptor >= 0).map(|it| (it.descriptor, it.events)));
        }
        Sysno::select | Sysno::pselect6 => {
            for (address, events) in sets_of_select(call) {
                let bits = call.tracee.read(address, bytes_of_set(call))?;
                let members = (0..call.int(0)).filter(|&number| bits[number as usize / 8] & 1 << (number % 8) != 0);
                descriptors.extend(members.map(|number| (number, events)));
            }
        }
        Sysno::rt_sigtimedwait => return Ok(Interest::OnlySignals),
        _ => return Ok(Interest::Anything),
    }
    Ok(Interest::Descriptors(descriptors))
}

fn sets_of_select(call: &Call) -> impl Iterator<Item = (u64, i16)> {
    let sets = call.arguments[1..4].iter().copied().zip([libc::POLLIN, libc::POLLOUT, libc::POLLPRI]);
    sets.filter(|&(address, _)| address != 0)
}

const fn bytes_of_set(call: &Call) -> usize {
    (call.int(0) as usize).div_ceil(64) * 8
}

/// Whether a call changes the mask of signals for its duration.
const fn has_signal_mask(call: &Call) -> bool {
    match call.number {
        Sysno::rt_sigsuspend => true,
        Sysno::ppoll => call.arguments[3] != 0,
        Sysno::epoll_pwait | Sysno::epoll_pwait2 => call.arguments[4] != 0,
        Sysno::pselect6 => call.arguments[5] != 0,
        _ => false,
    }
}

impl Machine {
    pub(super) fn wait_with_timeout(&mut self, call: &mut Call) -> Result<Outcome> {
        let (timeout, index, no_timeout) = timeout_of(call)?;
        let is_epoll = matches!(call.number, Sysno::epoll_wait | Sysno::epoll_pwait | Sysno::epoll_pwait2);
        if is_epoll && !has_signal_mask(call) && !self.has_signal_descriptor {
            return self.wait_on_epoll(call, timeout);
        }

        let result_at_deadline = if matches!(call.number, Sysno::rt_sigtimedwait | Sysno::semtimedop) {
            error_result(Errno::EAGAIN)
        } else {
            0
        };
        if timeout == Some(0) && call.deadline.is_none() {
            return self.poll_once(call, result_at_deadline);
        }

        call.deadline.get_or_insert(timeout.map_or(Deadline::Never, |nanos| self.clock.after(nanos)));
        call.replace_argument(index, no_timeout)?;
        let Some(result) = self.attempt(call)? else {
            return self.block(call, interest_of(call)?, result_at_deadline);
        };

        self.activity += u64::from(call.number == Sysno::semtimedop);
        _ = self.report_time_left(call);
        Ok(Outcome::Answer(result))
    }

    fn poll_once(&mut self, call: &mut Call, empty_result: i64) -> Result<Outcome> {
        let result = self.execute(call)?;
        self.activity += u64::from(call.number == Sysno::semtimedop);

        // A mask of its own lets the call find a pending signal, whose handler has to run.
        if super::call::is_restart_code(result) {
            return fail(Errno::EINTR);
        }

        Ok(self.answer_poll(call, result, result == empty_result))
    }

    pub(super) fn answer_poll(&mut self, call: &Call, result: i64, is_empty: bool) -> Outcome {
        let thread = self.thread(call.tracee);
        thread.empty_polls = if is_empty { thread.empty_polls + 1 } else { 0 };
        if thread.empty_polls > FREE_EMPTY_POLLS {
            return Outcome::Yield { result, nanos: EMPTY_POLL_NANOS };
        }
        Outcome::Answer(result)
    }

    /// Handles a call that may block, and has no timeout.
    pub fn wait_for(&mut self, call: &mut Call, interest: Interest) -> Result<Outcome> {
        let Some(result) = self.attempt(call)? else { return self.block(call, interest, 0) };
        self.activity += u64::from(result >= 0);
        Ok(Outcome::Answer(result))
    }

    fn block(&self, call: &Call, interest: Interest, result_at_deadline: i64) -> Result<Outcome> {
        // The call may have unblocked a signal that was already pending.
        if has_signal_mask(call) && Self::has_deliverable_signal(call.tracee) {
            return fail(Errno::EINTR);
        }
        Ok(self.wait_in_kernel(interest, result_at_deadline))
    }

    /// Leaves the arguments of a call as the kernel would at its timeout.
    pub fn report_timeout(&self, call: &Call) -> Result<()> {
        if matches!(call.number, Sysno::select | Sysno::pselect6) {
            for (address, _) in sets_of_select(call) {
                call.tracee.write(address, &vec![0; bytes_of_set(call)])?;
            }
        }
        if matches!(call.number, Sysno::nanosleep | Sysno::clock_nanosleep) {
            Ok(())
        } else {
            self.report_time_left(call)
        }
    }
}
