//! The calls that create, end, signal and wait for processes.
//!
//! All machines share one namespace of pids, so these calls keep a process from reaching those of another machine.

use std::fs;

use nix::unistd::getpgid;
use syscalls::Sysno;

use super::call::{Call, Outcome};
use crate::failure::{Errno, Result, Unsupported, fail, refuse};
use crate::machine::Machine;
use crate::machine::thread::Interest;
use crate::sys::Pid;
use crate::sys::abi::{ResourceUsage, SignalAction};
use crate::sys::tracee::Tracee;

const ESCAPING_FLAGS: i32 = libc::CLONE_UNTRACED
    | libc::CLONE_NEWUSER
    | libc::CLONE_NEWPID
    | libc::CLONE_NEWNS
    | libc::CLONE_NEWNET
    | libc::CLONE_NEWIPC
    | libc::CLONE_NEWUTS
    | libc::CLONE_NEWCGROUP;

fn group_of(process: Pid) -> Option<Pid> {
    getpgid(Some(nix::unistd::Pid::from_raw(process))).ok().map(nix::unistd::Pid::as_raw)
}

/// Returns the value in a line `NAME:\tVALUE` of a file in /proc.
fn field_in(path: &str, name: &str) -> Option<String> {
    let text = String::from_utf8_lossy(&fs::read(path).ok()?).into_owned();
    text.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(":\t")).map(str::to_owned)
}

impl Machine {
    pub(super) fn change_threads(&mut self, call: &Call) -> Result<Outcome> {
        let is_first_thread = call.tracee.0 == call.process;
        match call.number {
            Sysno::clone if call.int(0) & ESCAPING_FLAGS != 0 => return fail(Errno::EPERM),
            Sysno::execve | Sysno::execveat if !is_first_thread => {
                return refuse(Unsupported::Feature("`exec` from a secondary thread"));
            }
            Sysno::exit if !is_first_thread => self.thread(call.tracee).is_exiting_alone = true,
            Sysno::exit if self.threads.values().filter(|thread| thread.process == call.process).count() > 1 => {
                return Ok(Outcome::WaitToExit);
            }
            _ => {}
        }
        Ok(Outcome::Proceed)
    }

    pub(super) fn wait_for_child(&mut self, call: &mut Call) -> Result<Outcome> {
        let outcome = self.wait_for(call, Interest::OnlySignals)?;
        if let Outcome::Answer(0..) = outcome {
            let usage = call.arguments[if call.number == Sysno::wait4 { 3 } else { 4 }];
            call.tracee.write_unless_null(usage, &ResourceUsage::default())?;
        }
        Ok(outcome)
    }

    /// Whether a pid belongs to a thread of this machine, or to a zombie, which nothing can harm.
    pub(super) fn is_visible(&self, pid: Pid) -> bool {
        self.threads.contains_key(&Tracee(pid))
            || field_in(&format!("/proc/{pid}/status"), "State").is_some_and(|state| state.starts_with('Z'))
    }

    pub(super) fn open_process(&self, call: &Call) -> Result<Outcome> {
        if self.is_visible(call.int(0)) { Ok(Outcome::Pass) } else { fail(Errno::ESRCH) }
    }

    pub(super) fn send_signal(&mut self, call: &mut Call) -> Result<Outcome> {
        let (target, signal, is_for_thread) = match call.number {
            Sysno::tgkill | Sysno::rt_tgsigqueueinfo => (call.int(1), call.int(2), true),
            Sysno::pidfd_send_signal => {
                let pid = field_in(&format!("/proc/{}/fdinfo/{}", call.process, call.int(0)), "Pid");
                let Some(pid @ 1..) = pid.and_then(|pid| pid.parse().ok()) else { return fail(Errno::ESRCH) };
                (pid, call.int(1), false)
            }
            number => (call.int(0), call.int(1), number == Sysno::tkill),
        };

        let targets = self.processes_behind(call, target)?;
        let result = self.execute(call)?;
        if result == 0 && signal == libc::SIGKILL {
            self.note_kill()?;
        } else if result == 0 && signal != 0 {
            for process in targets {
                self.note_sent_signal(call.process, process, is_for_thread.then_some(Tracee(target)), signal)?;
            }
        }
        Ok(Outcome::Answer(result))
    }

    /// Returns the living processes that the first argument of `kill` names.
    fn processes_behind(&self, call: &Call, target: Pid) -> Result<Vec<Pid>> {
        let group = match target {
            -1 => return refuse(Unsupported::Feature("a signal to all processes")),
            0 => group_of(call.process),
            ..0 => target.checked_neg(),
            _ if !self.is_visible(target) => return fail(Errno::ESRCH),
            _ => return Ok(Vec::from_iter(self.threads.get(&Tracee(target)).map(|thread| thread.process))),
        };

        let members: Vec<_> = self.processes.keys().copied().filter(|&process| group_of(process) == group).collect();
        if members.is_empty() { fail(Errno::ESRCH) } else { Ok(members) }
    }

    /// Notes whether a process handles SIGSEGV. The filter lets the actions for other signals pass.
    pub(super) fn set_fault_handler(&mut self, call: &Call) -> Result<Outcome> {
        if call.arguments[1] != 0 {
            let SignalAction { handler, flags, .. } = call.tracee.read_value(call.arguments[1])?;
            let is_lasting = flags as i32 & libc::SA_RESETHAND == 0;
            self.process(call.process).handles_segmentation_faults = handler > libc::SIG_IGN as u64 && is_lasting;
        }
        Ok(Outcome::Pass)
    }
}
