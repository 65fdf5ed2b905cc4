//! Signals. The kernel queues and delivers them as usual, but only the tracer can wake a thread to take one.

use std::fs;

use super::Machine;
use super::thread::State;
use crate::failure::{Result, Unsupported, refuse};
use crate::sys::Pid;
use crate::sys::tracee::Tracee;

pub const fn signal_bit(signal: i32) -> u64 {
    1 << (signal - 1)
}

const IGNORED_BY_DEFAULT: u64 =
    signal_bit(libc::SIGCHLD) | signal_bit(libc::SIGCONT) | signal_bit(libc::SIGURG) | signal_bit(libc::SIGWINCH);

/// The masks of a thread in `/proc`.
#[derive(Default)]
struct Masks {
    pending_for_thread: u64,
    pending_for_process: u64,
    blocked: u64,
    ignored: u64,
    caught: u64,
}

impl Masks {
    fn of(tracee: Tracee) -> Self {
        let status = fs::read(format!("/proc/{}/status", tracee.0)).unwrap_or_default();
        let mut masks = Self::default();
        for (name, value) in String::from_utf8_lossy(&status).lines().filter_map(|line| line.split_once(":\t")) {
            let mask = match name {
                "SigPnd" => &mut masks.pending_for_thread,
                "ShdPnd" => &mut masks.pending_for_process,
                "SigBlk" => &mut masks.blocked,
                "SigIgn" => &mut masks.ignored,
                "SigCgt" => &mut masks.caught,
                _ => continue,
            };
            *mask = u64::from_str_radix(value, 16).unwrap_or_default();
        }
        masks.ignored |= IGNORED_BY_DEFAULT & !masks.caught;
        masks
    }

    const fn deliverable(&self) -> u64 {
        (self.pending_for_thread | self.pending_for_process) & !self.blocked & !self.ignored
    }
}

impl Machine {
    pub fn has_deliverable_signal(tracee: Tracee) -> bool {
        Masks::of(tracee).deliverable() != 0
    }

    /// Wakes a thread that can take the pending signals of a process. Like Linux, it prefers the first thread.
    pub fn notice_signal(&mut self, process: Pid, addressee: Option<Tracee>) -> Result<()> {
        let own = self.threads.iter().filter(|(_, thread)| thread.process == process).map(|(&tracee, _)| tracee);
        let mut candidates: Vec<_> = own.filter(|&tracee| addressee.is_none_or(|it| it == tracee)).collect();
        candidates.sort_by_key(|tracee| tracee.0 != process);

        let mut taken = 0;
        for tracee in candidates {
            let masks = Masks::of(tracee);
            let state = &self.threads[&tracee].state;
            if masks.deliverable() & !taken != 0 && !matches!(state, State::Suspended | State::WaitingToExit) {
                match state {
                    State::Waiting(_) => self.interrupt_wait(tracee)?,
                    State::Spinning { .. } => self.thread(tracee).state = State::Ready,
                    _ => {}
                }
                self.urgent.push_back(tracee);
                taken |= masks.deliverable();
            }
            if masks.pending_for_process & !masks.ignored & !taken == 0 {
                break;
            }
        }

        // A blocked signal may end `sigwait` or the wait for a signalfd.
        self.retry_waits_of(process);
        Ok(())
    }

    pub(super) fn notice_all_signals(&mut self) -> Result<()> {
        let processes: Vec<_> = self.processes.keys().copied().collect();
        processes.into_iter().try_for_each(|process| self.notice_signal(process, None))
    }

    /// Wakes the processes to which the kernel has sent SIGIO since the last call.
    pub(super) fn notice_io_signals(&mut self) -> Result<()> {
        if std::mem::replace(&mut self.activity_at_io_signals, self.activity) == self.activity {
            return Ok(());
        }

        let expectant = self.processes.iter().filter(|(_, process)| process.expects_io_signals);
        for process in Vec::from_iter(expectant.map(|(&pid, _)| pid)) {
            if Masks::of(Tracee(process)).pending_for_process & signal_bit(libc::SIGIO) != 0 {
                self.notice_signal(process, None)?;
            }
        }
        Ok(())
    }

    /// Lets a thread take the signal at which it has stopped.
    pub(super) fn pass_signal(&mut self, tracee: Tracee, signal: i32) -> Result<()> {
        let is_caught = Masks::of(tracee).caught & signal_bit(signal) != 0;
        let process = self.thread(tracee).process;

        // The kernel removes the handler if an emulated instruction faults while SIGSEGV is blocked.
        if signal == libc::SIGSEGV && !is_caught && self.processes[&process].handles_segmentation_faults {
            return refuse(Unsupported::LostFaultHandler);
        }

        let thread = self.thread(tracee);
        thread.signal = signal;
        if is_caught
            && let Some(call) = thread.repeated_call.take()
            && call.transferred > 0
        {
            call.answer(0)?;
        }
        Ok(())
    }

    /// Gives a process no more turns after SIGSTOP or a similar signal, until it is sent SIGCONT.
    pub(super) fn stop_process(&mut self, tracee: Tracee) -> Result<()> {
        let process = self.thread(tracee).process;
        self.process(process).is_stopped = true;
        self.notice_all_signals()
    }

    /// Follows up on a signal that a process has sent.
    pub fn note_sent_signal(
        &mut self,
        sender: Pid,
        target: Pid,
        addressee: Option<Tracee>,
        signal: i32,
    ) -> Result<()> {
        let Some(process) = self.processes.get_mut(&target) else { return Ok(()) };
        process.is_stopped &= signal != libc::SIGCONT;
        if sender != target {
            process.foreign_signals |= signal_bit(signal);
        }
        self.notice_signal(target, addressee)
    }
}
