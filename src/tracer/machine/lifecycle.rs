//! The births and deaths of threads and processes, and the start of a new executable.

use std::fs;

use nix::sys::signal::Signal;
use syscalls::Sysno;

use super::Machine;
use super::signals::signal_bit;
use super::thread::{Process, State, Thread};
use crate::calls::scheduling::Scheduling;
use crate::failure::{Result, Unsupported, refuse};
use crate::protocol::{Exit, JobId, Output};
use crate::sandbox::CLOCK_FILE;
use crate::sandbox::root::DISK_FOLDER;
use crate::sys::abi::AuxiliaryEntry;
use crate::sys::tracee::Tracee;
use crate::sys::{self, PAGE_BYTES, Pid};

const MOST_THREADS: usize = 1_024;

/// The signals that mean a bug in the process that dies of them.
const FAULT_SIGNALS: [i32; 6] =
    [libc::SIGSEGV, libc::SIGBUS, libc::SIGILL, libc::SIGFPE, libc::SIGABRT, libc::SIGTRAP];

/// The code segment of 64-bit programs.
const LONG_MODE: u64 = 0x33;

fn signal_name(signal: i32) -> String {
    Signal::try_from(signal).map_or_else(|_| format!("signal {signal}"), |signal| signal.to_string())
}

impl Machine {
    pub fn process(&mut self, process: Pid) -> &mut Process {
        self.processes.get_mut(&process).expect("only living processes are handled")
    }

    pub(super) fn add_process(
        &mut self,
        tracee: Tracee,
        job: JobId,
        command: String,
        scheduling: Scheduling,
    ) -> Result<&mut Process> {
        let process = Process {
            job,
            handle: sys::open_process(tracee.0)?,
            command,
            is_stopped: false,
            waiting_parent: None,
            foreign_signals: 0,
            handles_segmentation_faults: false,
            processor_nanos: 0,
            started_at: self.clock.now,
            expects_io_signals: false,
        };
        self.threads.insert(tracee, Thread::new(tracee.0, scheduling));
        self.processes.insert(tracee.0, process);
        Ok(self.process(tracee.0))
    }

    /// Takes in the thread or the process that a thread has just created.
    pub(super) fn adopt_child(&mut self, parent: Tracee, is_vfork: bool) -> Result<()> {
        let child = Tracee(parent.event_message()? as Pid);
        self.next_stop(child, false)?;

        let registers = parent.registers()?;
        let &mut Thread { process, scheduling, .. } = self.thread(parent);
        if registers.orig_rax == Sysno::clone.id() as u64 && registers.rdi & libc::CLONE_THREAD as u64 != 0 {
            self.threads.insert(child, Thread::new(process, scheduling));
        } else {
            let &mut Process { job, ref command, handles_segmentation_faults, .. } = self.process(process);
            let command = command.clone();
            let new = self.add_process(child, job, command, scheduling)?;
            new.handles_segmentation_faults = handles_segmentation_faults;
            new.waiting_parent = is_vfork.then_some(parent);
        }

        if is_vfork {
            self.thread(parent).state = State::Suspended;
        }
        if self.threads.len() > MOST_THREADS {
            return refuse(Unsupported::TooManyThreads(MOST_THREADS));
        }
        Ok(())
    }

    /// Prepares a process that has loaded a new executable, before its first instruction.
    pub(super) fn finish_exec(&mut self, tracee: Tracee) -> Result<()> {
        let pid = tracee.0;
        self.threads.retain(|&other, thread| thread.process != pid || other == tracee);
        self.timers.remove_posix_timers_of(pid);
        self.thread(tracee).known_spin = None;
        self.release_parent(pid);
        self.activity += 1;

        let path = fs::read_link(format!("/proc/{pid}/exe"))?;
        let command_line = String::from_utf8_lossy(&fs::read(format!("/proc/{pid}/cmdline"))?).into_owned();
        let process = self.process(pid);

        // One executable may have several names, as `redis-server` has.
        let first_word = command_line.split('\0').next().unwrap_or_default();
        first_word.rsplit('/').next().unwrap_or_default().clone_into(&mut process.command);
        process.handles_segmentation_faults = false;
        let path = path.to_string_lossy().into_owned();
        if self.executables.insert(path.clone()) {
            self.outputs.push(Output::Executed { path });
        }

        self.step(tracee)?;
        let registers = tracee.registers()?;
        if registers.cs != LONG_MODE {
            return refuse(Unsupported::NarrowProgram);
        }
        let vdso = self.map_vdso(tracee, registers.rsp)?;
        self.edit_auxiliary_vector(tracee, registers.rsp, vdso)?;

        // Not every processor can trap `cpuid`. On the others, programs see the real features.
        self.inject(tracee, Sysno::arch_prctl, &[sys::traps::ARCH_SET_CPUID, 0])?;
        Ok(())
    }

    /// Maps the machine's own vDSO into a new process, and returns its address. A process that has no descriptor to spare gets none.
    fn map_vdso(&mut self, tracee: Tracee, stack: u64) -> Result<Option<u64>> {
        let path = format!("{DISK_FOLDER}/{CLOCK_FILE}\0");
        let path_address = stack - path.len() as u64;
        tracee.write(path_address, path.as_bytes())?;
        let Ok(file) = u64::try_from(self.inject(tracee, Sysno::open, &[path_address, libc::O_RDWR as u64])?) else {
            return Ok(None);
        };

        let code = (libc::PROT_READ | libc::PROT_EXEC) as u64;
        let mapped =
            self.inject(tracee, Sysno::mmap, &[0, 2 * PAGE_BYTES, code, libc::MAP_SHARED as u64, file, 0])?;
        self.inject(tracee, Sysno::close, &[file])?;
        let Ok(address) = u64::try_from(mapped) else { return Ok(None) };

        let data = (libc::PROT_READ | libc::PROT_WRITE) as u64;
        self.inject(tracee, Sysno::mprotect, &[address + PAGE_BYTES, PAGE_BYTES, data])?;
        Ok(Some(address))
    }

    /// Replaces the kernel's vDSO, which has the real clocks, and the random bytes for stack protectors.
    fn edit_auxiliary_vector(&mut self, tracee: Tracee, stack: u64, vdso: Option<u64>) -> Result<()> {
        const WORD: u64 = size_of::<u64>() as u64;

        // The stack has the number of arguments, and then the arguments and the environment, each with a null pointer at its end.
        let mut address = stack + WORD * (tracee.read_value::<u64>(stack)? + 2);
        while tracee.read_value::<u64>(address)? != 0 {
            address += WORD;
        }

        address += WORD;
        loop {
            let AuxiliaryEntry { kind, value } = tracee.read_value(address)?;
            match (kind, vdso) {
                (libc::AT_NULL, _) => return Ok(()),
                (libc::AT_SYSINFO_EHDR, Some(value)) => {
                    tracee.write_value(address, &AuxiliaryEntry { kind, value })?
                }
                (libc::AT_SYSINFO_EHDR, None) => {
                    tracee.write_value(address, &AuxiliaryEntry { kind: libc::AT_IGNORE, value: 0 })?
                }
                (libc::AT_RANDOM, _) => tracee.write(value, &self.random_bytes(16))?,
                _ => {}
            }
            address += size_of::<AuxiliaryEntry>() as u64;
        }
    }

    fn release_parent(&mut self, process: Pid) {
        let parent = self.process(process).waiting_parent.take();
        if let Some(parent) = parent.and_then(|parent| self.threads.get_mut(&parent)) {
            parent.state = State::Ready;
        }
    }

    /// Removes a thread that has died, and its process unless it has exited alone.
    pub(super) fn bury(&mut self, tracee: Tracee, status: i32) -> Result<()> {
        let thread = self.threads.remove(&tracee).expect("it has just run");
        if thread.is_exiting_alone {
            self.release_last_thread(thread.process);
        } else {
            self.bury_process(thread.process, status)?;
        }
        self.bury_killed_processes()?;

        // The kernel has changed the futexes for `pthread_join` and for robust mutexes, but cannot see the tracer's waiters.
        self.wake_changed_futexes()?;
        if thread.is_exiting_alone { Ok(()) } else { self.notice_all_signals() }
    }

    fn release_last_thread(&mut self, process: Pid) {
        if self.threads.values().filter(|thread| thread.process == process).count() == 1
            && matches!(self.thread(Tracee(process)).state, State::WaitingToExit)
        {
            self.thread(Tracee(process)).state = State::Ready;
        }
    }

    /// Removes the processes that SIGKILL has hit. They die without a turn.
    fn bury_killed_processes(&mut self) -> Result<()> {
        while let Some(&process) = self.processes.keys().find(|&&process| Tracee(process).is_dying()) {
            self.bury_process(process, libc::SIGKILL)?;
        }
        self.stops.reap_orphans();
        Ok(())
    }

    /// Follows up on a SIGKILL that a process has sent to others.
    pub fn note_kill(&mut self) -> Result<()> {
        self.bury_killed_processes()?;
        self.wake_changed_futexes()?;
        self.notice_all_signals()
    }

    fn bury_process(&mut self, pid: Pid, mut status: i32) -> Result<()> {
        let threads: Vec<_> = self.threads.iter().filter(|(_, it)| it.process == pid).map(|(&it, _)| it).collect();
        for tracee in threads {
            let own_status = self.await_death(tracee)?;
            if tracee.0 == pid {
                status = own_status;
            }
            self.threads.remove(&tracee);
        }

        self.release_parent(pid);
        self.timers.remove_timers_of(pid);
        self.activity += 1;
        let process = self.processes.remove(&pid).expect("it had threads");

        // Its last lines come before its end.
        self.exchange_with_job(process.job)?;
        let signal = libc::WTERMSIG(status);
        if libc::WIFSIGNALED(status)
            && FAULT_SIGNALS.contains(&signal)
            && process.foreign_signals & signal_bit(signal) == 0
        {
            let fatal =
                Output::FatalSignal { job: process.job, signal: signal_name(signal), command: process.command };
            self.outputs.push(fatal);
        }

        if self.jobs.get(&process.job).is_some_and(|job| job.first_process == pid) {
            let exit = if libc::WIFSIGNALED(status) {
                Exit::Signal(signal_name(signal))
            } else {
                Exit::Code(libc::WEXITSTATUS(status))
            };
            self.outputs.push(Output::Ended { job: process.job, exit });
        }
        if self.processes.values().all(|other| other.job != process.job) {
            self.jobs.remove(&process.job);
        }
        Ok(())
    }

    pub(super) fn kill_processes(&mut self) -> Result<()> {
        for &process in self.processes.keys() {
            sys::send_signal(process, libc::SIGKILL)?;
        }
        self.bury_killed_processes()?;
        assert!(self.threads.is_empty(), "each thread has a process");
        Ok(())
    }
}
