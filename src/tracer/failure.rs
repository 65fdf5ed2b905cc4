//! The ways in which the handling of a system call can end early.

use std::io;

#[derive(Debug)]
pub enum Failure {
    /// The call fails with this error number, as it would on Linux.
    Errno(i32),
    /// The thread has died in the middle of the call, with this wait status.
    Died(i32),
    /// The process has done something that cannot be simulated. The text follows the name of its command in a sentence.
    Refused(String),
    /// A call of the tracer itself has failed.
    Internal(io::Error),
}

pub type Result<T> = std::result::Result<T, Failure>;

pub fn refuse<T>(action: impl Into<String>) -> Result<T> {
    Err(Failure::Refused(action.into()))
}

pub const fn fail<T>(errno: i32) -> Result<T> {
    Err(Failure::Errno(errno))
}

impl From<io::Error> for Failure {
    fn from(error: io::Error) -> Self {
        Self::Internal(error)
    }
}

impl From<nix::Error> for Failure {
    fn from(error: nix::Error) -> Self {
        Self::Internal(error.into())
    }
}

/// Passes the error of a call that the tracer has made on behalf of a process to that process.
pub fn forwarded<T>(result: std::result::Result<T, impl Into<io::Error>>) -> Result<T> {
    result.map_err(|error| Failure::Errno(error.into().raw_os_error().unwrap_or(libc::EIO)))
}
