//! Partita's end of the connection to a tracer.

use std::io::{self, BufReader, ErrorKind, Read};
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt;
use std::process::{self, Child, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use nix::errno::Errno;
use nix::unistd;

use crate::core_lease::CoreLease;
use crate::protocol::{self, Command, Response};
use crate::sys::takeover;

/// A wait for a response looks this often whether its run was cancelled.
const CANCELLATION_PERIOD: Duration = Duration::from_millis(100);

/// The reason why a tracer answers no more commands.
#[derive(Clone, Debug, thiserror::Error)]
pub enum TracerError {
    #[error("the run was cancelled")]
    Cancelled,
    /// A sentence for the user.
    #[error("{0}")]
    Failed(String),
}

/// The tracer's output. A read fails once the run is cancelled.
#[derive(Debug)]
struct Responses {
    socket: UnixStream,
    cancelled: Option<&'static AtomicBool>,
}

impl Responses {
    fn is_cancelled(&self) -> bool {
        self.cancelled.is_some_and(|flag| flag.load(Ordering::Relaxed))
    }
}

impl Read for Responses {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while !self.is_cancelled() {
            // `UnixStream::read` calls `recv`, which the seccomp filter of a run with Rust programs denies.
            match unistd::read(&self.socket, buffer) {
                Err(Errno::EAGAIN) => {}
                result => return Ok(result?),
            }
        }
        Err(ErrorKind::TimedOut.into())
    }
}

/// A running tracer. It ends, with all its processes and files, when this value is dropped or Partita dies.
#[derive(Debug)]
pub struct Tracer {
    child: Child,
    responses: BufReader<Responses>,
    /// The first error, which all later commands get too.
    error: Option<TracerError>,
    _core: CoreLease,
}

impl Tracer {
    /// Executes the present program again, in which the tracer takes over before `main`.
    pub fn start(cancelled: Option<&'static AtomicBool>) -> io::Result<Self> {
        let core = CoreLease::take()?;
        let (socket, output) = UnixStream::pair()?;
        socket.set_read_timeout(Some(CANCELLATION_PERIOD))?;

        let mut command = process::Command::new("/proc/self/exe");
        command.arg0("partita-tracer").env(takeover::variable(), "1");

        // In a group of its own, the tracer does not get Ctrl-C, so Partita can still write the results so far.
        let child = command.process_group(0).stdin(Stdio::piped()).stdout(OwnedFd::from(output)).spawn()?;
        Ok(Self { child, responses: BufReader::new(Responses { socket, cancelled }), error: None, _core: core })
    }

    /// Sends a command and waits for its response.
    pub fn ask(&mut self, command: &Command) -> Result<Response, TracerError> {
        if let Some(error) = &self.error {
            return Err(error.clone());
        }
        let commands = self.child.stdin.as_mut().expect("it stays open until the drop");

        // A tracer that has failed at its start has sent its reason before it closed the pipe.
        let sent = protocol::send(commands, command);
        let error = match (protocol::receive(&mut self.responses), sent) {
            (Ok(Response::Failed(reason)), _) => TracerError::Failed(reason),
            (Ok(response), Ok(())) => return Ok(response),
            _ if self.responses.get_ref().is_cancelled() => TracerError::Cancelled,
            (Err(error), _) | (_, Err(error)) => {
                TracerError::Failed(format!("the tracer has ended unexpectedly: {error}"))
            }
        };
        Err(self.error.insert(error).clone())
    }
}

impl Drop for Tracer {
    fn drop(&mut self) {
        // The tracer may be blocked in a response that nobody reads. `wait` closes its input, which ends it otherwise.
        _ = self.responses.get_ref().socket.shutdown(std::net::Shutdown::Read);
        _ = self.child.wait();
    }
}
