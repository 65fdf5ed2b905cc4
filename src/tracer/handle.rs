//! Partita's end of the connection to a tracer.

use std::io::{self, BufReader};
use std::os::unix::process::CommandExt;
use std::process::{self, Child, ChildStdout, Stdio};

use crate::core_lease::CoreLease;
use crate::protocol::{self, Command, Response};
use crate::sys::takeover;

/// A running tracer. It ends, with all its processes and files, when this value is dropped or Partita dies.
#[derive(Debug)]
pub struct Tracer {
    child: Child,
    responses: BufReader<ChildStdout>,
    _core: CoreLease,
}

impl Tracer {
    /// Executes the present program again, in which the tracer takes over before `main`.
    pub fn start() -> io::Result<Self> {
        let core = CoreLease::take()?;
        let mut command = process::Command::new("/proc/self/exe");
        command.arg0("partita-tracer").env(takeover::variable(), "1");

        // In a group of its own, the tracer does not get Ctrl-C, so Partita can still write the results so far.
        let mut child = command.process_group(0).stdin(Stdio::piped()).stdout(Stdio::piped()).spawn()?;
        let responses = BufReader::new(child.stdout.take().expect("it was asked for"));
        Ok(Self { child, responses, _core: core })
    }

    /// Sends a command and waits for its response. The error is a sentence for the user.
    pub fn ask(&mut self, command: &Command) -> Result<Response, String> {
        let commands = self.child.stdin.as_mut().expect("it stays open until the drop");

        // A tracer that has failed at its start has sent its reason before it closed the pipe.
        let sent = protocol::send(commands, command);
        match (protocol::receive(&mut self.responses), sent) {
            (Ok(Response::Failed(reason)), _) => Err(reason),
            (Ok(response), Ok(())) => Ok(response),
            (Err(error), _) | (_, Err(error)) => Err(format!("the tracer has ended unexpectedly: {error}")),
        }
    }
}

impl Drop for Tracer {
    fn drop(&mut self) {
        // This closes the pipe first, which ends the tracer.
        _ = self.child.wait();
    }
}
