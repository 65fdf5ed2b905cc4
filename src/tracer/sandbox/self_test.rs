//! Checks at start-up that the kernel permits and does what the tracer relies on.

use std::io::{self, Read};
use std::os::fd::AsFd;

use syscalls::Sysno;

use super::{filter, missing_permission};
use crate::calls::call::is_restart_code;
use crate::sys;
use crate::sys::tracee::{Tracee, Until};

/// Traces a child that reads from an empty pipe. With a pending interrupt, that call has to return at once.
pub fn run() -> io::Result<()> {
    let (mut reader, mut writer) = io::pipe()?;
    let Some(pid) = sys::fork()? else {
        let mut read_twice = || {
            reader.read_exact(&mut [0])?;
            sys::fix_addresses()?;
            sys::install_filter(&filter::instructions())?;
            reader.read_exact(&mut [0])
        };
        sys::exit(read_twice().err().and_then(|error| error.raw_os_error()).unwrap_or(0));
    };

    let tracee = Tracee(pid);
    tracee.seize().map_err(|error| missing_permission("trace a child process", error))?;
    io::Write::write_all(&mut writer, &[0])?;

    let status = next_status()?;
    if libc::WIFEXITED(status) {
        let error = io::Error::from_raw_os_error(libc::WEXITSTATUS(status));
        return Err(missing_permission("turn off address randomisation and filter system calls", error));
    }
    sys::open_process(pid)
        .and_then(|process| sys::copy_descriptor(process.as_fd(), 0))
        .map_err(|error| missing_permission("copy a descriptor of a child process", error))?;

    tracee.interrupt()?;
    tracee.resume(Until::SystemCall, 0)?;
    next_status()?;
    let registers = tracee.registers()?;
    sys::send_signal(pid, libc::SIGKILL)?;
    next_status()?;

    if registers.orig_rax != Sysno::read.id() as u64 || !is_restart_code(registers.rax as i64) {
        return Err(io::Error::other(
            "this kernel does not interrupt system calls as the tracer needs; use Linux 5.12 or later",
        ));
    }
    Ok(())
}

fn next_status() -> io::Result<i32> {
    const MOST_INTERRUPTIONS: u32 = 1_200;
    for _ in 0..MOST_INTERRUPTIONS {
        if let Ok(Some((_, status))) = sys::wait_for(sys::ANY_THREAD, 0) {
            return Ok(status);
        }
    }
    Err(io::Error::other("a traced process did not stop within a minute, so this kernel cannot run the tracer"))
}
