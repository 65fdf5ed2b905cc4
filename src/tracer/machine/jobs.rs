//! Jobs: their start and end, and their standard streams.

use std::io::{self, PipeReader, PipeWriter, Read, Write};
use std::os::fd::AsFd;

use nix::fcntl::{FcntlArg, OFlag, fcntl};
use syscalls::Sysno;

use super::{Channel, Machine};
use crate::calls::scheduling::Scheduling;
use crate::failure::{Errno, Failure, Result};
use crate::protocol::{Exit, JobId, Output};
use crate::sandbox::launch::{Launched, launch};
use crate::sys::tracee::{Tracee, Until};
use crate::sys::{self, Pid};

#[derive(Debug)]
pub struct Job {
    pub first_process: Pid,
    input: Option<PipeWriter>,
    unwritten: Vec<u8>,
    output: PipeReader,
    errors: PipeReader,
}

impl Machine {
    pub(super) fn start_job(
        &mut self,
        id: JobId,
        executable: &str,
        environment: &[String],
        has_input: bool,
    ) -> Result<()> {
        let Launched { tracee, input, output, errors } = launch(&self.sandbox, executable, environment)?;
        match self.run_to_exec(tracee) {
            Err(Failure::Died(status)) => {
                let reason = Errno::from_raw(libc::WEXITSTATUS(status)).desc().to_owned();
                self.outputs.push(Output::Ended { job: id, exit: Exit::NotStarted(reason) });
                return Ok(());
            }
            other => other?,
        }

        for pipe in [input.as_fd(), output.as_fd(), errors.as_fd()] {
            fcntl(pipe, FcntlArg::F_SETFL(OFlag::O_NONBLOCK))?;
            self.watch(pipe, Channel::Job(id))?;
        }
        let input = has_input.then_some(input);
        self.jobs.insert(id, Job { first_process: tracee.0, input, unwritten: Vec::new(), output, errors });
        self.add_process(tracee, id, String::new(), Scheduling::DEFAULT)?;
        self.finish_exec(tracee).map_err(|failure| failure.of_command(executable))?;

        // All descendants inherit this setting.
        self.inject(tracee, Sysno::prctl, &[libc::PR_SET_TSC as u64, libc::PR_TSC_SIGSEGV as u64])?;
        Ok(())
    }

    fn run_to_exec(&mut self, tracee: Tracee) -> Result<()> {
        self.stops.note_progress();
        while self.next_stop(tracee, false)? >> 16 != libc::PTRACE_EVENT_EXEC {
            tracee.resume(Until::NextEvent, 0)?;
        }
        Ok(())
    }

    pub(super) fn terminate_job(&mut self, id: JobId) -> Result<()> {
        const TRACER: Pid = 1;
        let Some(process) = self.jobs.get(&id).map(|job| job.first_process) else { return Ok(()) };
        if !self.processes.contains_key(&process) {
            return Ok(());
        }

        sys::send_signal(process, libc::SIGTERM)?;
        self.note_sent_signal(TRACER, process, None, libc::SIGTERM)
    }

    pub(super) fn kill_job(&mut self, id: JobId) -> Result<()> {
        for (&process, _) in self.processes.iter().filter(|(_, process)| process.job == id) {
            sys::send_signal(process, libc::SIGKILL)?;
        }
        self.note_kill()
    }

    pub(super) fn feed_job(&mut self, id: JobId, bytes: &[u8]) -> Result<()> {
        if let Some(job) = self.jobs.get_mut(&id) {
            job.unwritten.extend(bytes);
        }
        self.exchange_with_job(id)
    }

    pub(super) fn exchange_with_job(&mut self, id: JobId) -> Result<()> {
        let Some(job) = self.jobs.get_mut(&id) else { return Ok(()) };
        if !job.unwritten.is_empty()
            && let Some(input) = &mut job.input
            && let Ok(count) = input.write(&job.unwritten)
        {
            job.unwritten.drain(..count);
            self.activity += 1;
        }

        for (pipe, is_error) in [(&mut job.output, false), (&mut job.errors, true)] {
            let mut bytes = Vec::new();
            match pipe.read_to_end(&mut bytes) {
                Err(error) if error.kind() != io::ErrorKind::WouldBlock => return Err(error.into()),
                _ if bytes.is_empty() => {}
                _ => {
                    self.activity += 1;
                    self.relayed_bytes += bytes.len();
                    self.outputs.push(Output::Printed { job: id, is_error, bytes: bytes.into() });
                }
            }
        }
        Ok(())
    }
}
