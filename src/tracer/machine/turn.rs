//! One turn of a thread: it runs until it waits, or until it has made as many system calls as the seed allows.

use partita_kernel::Draw;

use super::Machine;
use super::clock::TICK_NANOS;
use super::crash_points::Rest;
use super::stops::Look;
use super::thread::{State, Thread};
use crate::calls::call::{Call, Outcome};
use crate::failure::{Failure, Result, error_result};
use crate::sys;
use crate::sys::tracee::{Tracee, Until};

const MOST_CALLS_IN_TURN: u64 = 64;

/// A new process or program costs as much as this many calls.
const CALLS_OF_START: u64 = 50;

/// The watchdog looks this soon at a thread that has spun before.
const EARLY_LOOK_MICROS: i64 = 300;

impl Machine {
    pub fn thread(&mut self, tracee: Tracee) -> &mut Thread {
        self.threads.get_mut(&tracee).expect("only living threads are handled")
    }

    pub(super) fn run_turn(&mut self, tracee: Tracee) -> Result<()> {
        self.clock.now += TICK_NANOS;
        self.stops.note_progress();
        self.release_spinning_threads();

        let process = self.thread(tracee).process;
        let result = self.run_calls(tracee);
        self.clock.now += self.pace.take_time();

        match result {
            Err(Failure::Died(status)) => self.bury(tracee, status),
            Err(failure @ Failure::Refused { .. }) => Err(failure.of_command(&self.processes[&process].command)),
            other => other,
        }
    }

    fn run_calls(&mut self, tracee: Tracee) -> Result<()> {
        let mut calls_left = 1 + self.schedule.below(MOST_CALLS_IN_TURN);
        loop {
            let status = self.run_to_stop(tracee, &mut calls_left)?;

            match status >> 16 {
                libc::PTRACE_EVENT_SECCOMP => {
                    self.note_calls(tracee, 1, &mut calls_left);
                    let is_in_call = self.handle_call(tracee, calls_left == 0)?;
                    if is_in_call {
                        continue;
                    }
                }
                libc::PTRACE_EVENT_CLONE | libc::PTRACE_EVENT_FORK | libc::PTRACE_EVENT_VFORK => {
                    self.pace.count(CALLS_OF_START);
                    self.adopt_child(tracee, status >> 16 == libc::PTRACE_EVENT_VFORK)?;
                }
                libc::PTRACE_EVENT_EXEC => {
                    self.pace.count(CALLS_OF_START);
                    self.finish_exec(tracee)?;
                }
                libc::PTRACE_EVENT_STOP if libc::WSTOPSIG(status) != libc::SIGTRAP => {
                    return self.stop_process(tracee);
                }
                libc::PTRACE_EVENT_STOP => {
                    // The watchdog comes at any real time, so a look that finds nothing must leave no mark.
                    let look = self.stops.take_look();
                    let is_spinning = look.is_some() && self.is_spinning(tracee, look == Some(Look::Thorough))?;
                    self.count_readings(tracee, &mut calls_left);
                    if !is_spinning {
                        continue;
                    }
                    self.rest_spinning_thread(tracee);
                }
                _ if libc::WSTOPSIG(status) == libc::SIGSEGV && self.emulate_instruction(tracee)? => {
                    self.note_calls(tracee, 1, &mut calls_left);
                }
                _ => {
                    self.pass_signal(tracee, libc::WSTOPSIG(status))?;
                    continue;
                }
            }

            let gives_way = calls_left == 0 || !self.urgent.is_empty() || self.rest == Rest::Due;
            if gives_way || !matches!(self.thread(tracee).state, State::Ready) {
                return Ok(());
            }
        }
    }

    /// Resumes a thread, which may read clocks on the way. The last call of its turn has to stop, and so does each call while another
    /// thread waits to take a signal.
    fn run_to_stop(&mut self, tracee: Tracee, calls_left: &mut u64) -> Result<i32> {
        let readings = if self.lends_readings && self.urgent.is_empty() { calls_left.saturating_sub(1) } else { 0 };
        self.lent_clock.lend(readings, self.clock.now, self.clock.wall_offset);

        if self.thread(tracee).known_spin.is_some() {
            sys::set_watchdog(EARLY_LOOK_MICROS)?;
        }
        sys::traps::set();
        tracee.resume(Until::NextEvent, std::mem::take(&mut self.thread(tracee).signal))?;
        let status = self.next_stop(tracee, true);
        self.count_readings(tracee, calls_left);
        status
    }

    fn count_readings(&mut self, tracee: Tracee, calls_left: &mut u64) {
        let readings = self.lent_clock.take_used();
        if readings > 0 {
            self.clock.now += readings * TICK_NANOS;
            self.note_calls(tracee, readings, calls_left);
        }
    }

    fn note_calls(&mut self, tracee: Tracee, calls: u64, calls_left: &mut u64) {
        *calls_left = calls_left.saturating_sub(calls);
        self.pace.count(calls);
        self.calls_of_slice += calls;
        self.thread(tracee).spinning_since = None;
        self.stops.note_progress();
    }

    /// Handles the system call at which a thread has stopped. Returns whether the kernel has yet to perform it, in which case the
    /// turn cannot end here.
    fn handle_call(&mut self, tracee: Tracee, is_last: bool) -> Result<bool> {
        let thread = self.thread(tracee);
        let mut call = Call::at_stop(tracee, thread.process, thread.repeated_call.take().as_deref())?;
        self.note_target_of(&call);

        let outcome = match self.dispatch_under_disk_faults(&mut call) {
            Err(Failure::Errno(errno)) => Outcome::Answer(error_result(errno)),
            other => other?,
        };

        match outcome {
            Outcome::Pass if is_last => {
                let result = self.execute(&mut call)?;
                call.answer(result)?;
            }
            Outcome::Pass | Outcome::Proceed => return Ok(true),
            Outcome::Answer(result) => call.answer(result)?,
            Outcome::AnswerAfter { result, nanos } => {
                call.answer(result)?;
                self.thread(tracee).state = State::Delayed(self.clock.now + nanos);
            }
            Outcome::Yield { result, nanos } => {
                call.answer(result)?;
                self.thread(tracee).state = State::Yielding(self.clock.now + nanos);
            }
            Outcome::Repeat => {
                call.rewind()?;
                self.thread(tracee).repeated_call = Some(Box::new(call));
            }
            Outcome::Postpone(state) => {
                call.rewind()?;
                call.was_delayed = matches!(state, State::Delayed(_));
                self.thread(tracee).repeated_call = Some(Box::new(call));
                self.thread(tracee).state = state;
            }
            Outcome::Wait { reason, result_at_deadline } => self.begin_wait(call, reason, result_at_deadline)?,
            Outcome::WaitToExit => self.thread(tracee).state = State::WaitingToExit,
        }
        Ok(false)
    }
}
