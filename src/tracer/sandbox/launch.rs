//! Starts the first process of a job.

use std::ffi::CString;
use std::io::{self, PipeReader, PipeWriter, Read, Write};

use nix::sys::resource::{Resource, getrlimit, setrlimit};
use nix::unistd::{chdir, dup2_stderr, dup2_stdin, dup2_stdout, execve, setsid};

use super::{Sandbox, filter, missing_permission};
use crate::protocol::DATA_FOLDER;
use crate::sys::{self, tracee::Tracee};

/// The limits of each process, unless the host's are lower.
const LIMITS: [(Resource, u64); 5] = [
    (Resource::RLIMIT_NOFILE, 16_384),
    (Resource::RLIMIT_STACK, 8 << 20),
    (Resource::RLIMIT_MEMLOCK, 64 << 10),
    (Resource::RLIMIT_SIGPENDING, 4_096),
    // A limit of one byte also keeps the kernel from starting the host's handler of crashes.
    (Resource::RLIMIT_CORE, 1),
];

/// A traced process that is on its way to `exec`, with the tracer's ends of its standard streams.
pub struct Launched {
    pub tracee: Tracee,
    pub input: PipeWriter,
    pub output: PipeReader,
    pub errors: PipeReader,
}

/// If the executable cannot be started, the process exits with the error number as its code.
pub fn launch(sandbox: &Sandbox, executable: &str, environment: &[String]) -> io::Result<Launched> {
    let executable = CString::new(executable)?;
    let environment = environment.iter().map(|it| CString::new(it.as_str())).collect::<Result<Vec<_>, _>>()?;
    let (mut own_input, mut input) = io::pipe()?;
    let (output, own_output) = io::pipe()?;
    let (errors, own_errors) = io::pipe()?;

    let Some(pid) = sys::fork()? else {
        let mut start = || -> io::Result<!> {
            // The first byte says that the tracer has attached.
            own_input.read_exact(&mut [0])?;
            dup2_stdin(&own_input)?;
            dup2_stdout(&own_output)?;
            dup2_stderr(&own_errors)?;
            isolate(sandbox)?;
            execve(&executable, &[&executable], &environment).map_err(io::Error::from)
        };
        let Err(error) = start();
        sys::exit(error.raw_os_error().unwrap_or(libc::EIO));
    };

    let tracee = Tracee(pid);
    tracee.seize().map_err(|error| missing_permission("trace a child process", error))?;
    input.write_all(&[0])?;
    Ok(Launched { tracee, input, output, errors })
}

fn isolate(sandbox: &Sandbox) -> io::Result<()> {
    sandbox.enter()?;
    chdir(DATA_FOLDER)?;
    setsid()?;
    sys::close_others_at_exec()?;
    sys::reset_signals();

    for (resource, wanted) in LIMITS {
        let limit = wanted.min(getrlimit(resource)?.1);
        setrlimit(resource, limit, limit)?;
    }

    sys::fix_addresses()?;
    sys::install_filter(&filter::instructions())
}
