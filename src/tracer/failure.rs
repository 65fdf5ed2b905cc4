//! The ways in which the handling of a system call can end early.

use std::{fmt, io};

pub use nix::errno::Errno;
use syscalls::Sysno;

#[derive(Debug)]
pub enum Failure {
    /// The call fails with this error, as it would on Linux.
    Errno(Errno),
    /// The thread has died in the middle of the call, with this wait status.
    Died(i32),
    /// A process has done something that cannot be simulated. Its command is added at the end of its turn.
    Refused { command: String, action: Unsupported },
    /// A call of the tracer itself has failed.
    Internal(io::Error),
}

/// An action that ends the run. Its text follows the name of a command in a sentence.
#[derive(Debug)]
pub enum Unsupported {
    Call(Sysno),
    UnknownCall(u64),
    /// A flag, an option or an operation of a call that is otherwise simulated.
    Feature(&'static str),
    FutexOperation(i32),
    NarrowProgram,
    LostFaultHandler,
    FullDisk {
        mebibytes: u64,
    },
    FullMemory {
        gibibytes: u64,
    },
    TooManyThreads(usize),
    EndlessComputation {
        seconds: u64,
    },
    BlockedInKernel {
        seconds: i64,
    },
}

impl fmt::Display for Unsupported {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Call(call) => write!(f, "made the system call `{call}`, which Partita does not simulate"),
            Self::UnknownCall(number) => write!(f, "made the unknown system call {number}"),
            Self::Feature(feature) => write!(f, "used {feature}, which Partita does not simulate"),
            Self::FutexOperation(number) => {
                write!(f, "used the operation {number} of `futex`, which Partita does not simulate")
            }
            Self::NarrowProgram => write!(f, "is a 32-bit program"),
            Self::LostFaultHandler => write!(
                f,
                "had a segmentation fault, for which the emulation of `rdtsc` or `cpuid` may have removed its handler"
            ),
            Self::FullDisk { mebibytes } => write!(f, "filled its machine's disk of {mebibytes} MiB"),
            Self::FullMemory { gibibytes } => {
                write!(f, "brought its machine to the limit of {gibibytes} GiB of memory")
            }
            Self::TooManyThreads(most) => {
                write!(f, "brought its machine to the limit of {most} threads and processes")
            }
            Self::EndlessComputation { seconds } => write!(
                f,
                "computed for {seconds} processor seconds without a system call that ends its turn. A loop that waits for another \
                 thread must sleep, yield, read a clock, or change nothing"
            ),
            Self::BlockedInKernel { seconds } => write!(f, "was blocked in the kernel for {seconds} real seconds"),
        }
    }
}

pub type Result<T> = std::result::Result<T, Failure>;

pub const fn refuse<T>(action: Unsupported) -> Result<T> {
    Err(Failure::Refused { command: String::new(), action })
}

pub const fn fail<T>(errno: Errno) -> Result<T> {
    Err(Failure::Errno(errno))
}

/// Returns the result of a system call that has failed with this error.
pub const fn error_result(errno: Errno) -> i64 {
    -(errno as i64)
}

/// Fails as Linux does if `flags` has a bit that is not `known`.
pub const fn check_flags(flags: i32, known: i32) -> Result<()> {
    if flags & !known == 0 { Ok(()) } else { fail(Errno::EINVAL) }
}

impl Failure {
    /// Names the command that a refusal is about.
    pub fn of_command(self, command: &str) -> Self {
        match self {
            Self::Refused { action, .. } => Self::Refused { command: command.to_owned(), action },
            other => other,
        }
    }
}

impl From<io::Error> for Failure {
    fn from(error: io::Error) -> Self {
        Self::Internal(error)
    }
}

impl From<Errno> for Failure {
    fn from(error: Errno) -> Self {
        Self::Internal(error.into())
    }
}

/// Passes the error of a call that the tracer has made on behalf of a process to that process.
pub fn forwarded<T>(result: std::result::Result<T, impl Into<io::Error>>) -> Result<T> {
    result.map_err(|error| Failure::Errno(error.into().raw_os_error().map_or(Errno::EIO, Errno::from_raw)))
}
