//! The tracer's records of threads and processes.

use std::os::fd::OwnedFd;

use super::clock::Deadline;
use super::spins::Spin;
use crate::calls::call::Call;
use crate::calls::epoll::EpollWait;
use crate::calls::futex::FutexWait;
use crate::calls::scheduling::Scheduling;
use crate::protocol::{DiskCall, JobId, StreamId};
use crate::sys::Pid;
use crate::sys::tracee::Tracee;

#[derive(Debug)]
pub struct Process {
    pub job: JobId,
    /// A pidfd, through which the tracer copies the descriptors of the process.
    pub handle: OwnedFd,
    /// The name under which it was started, for messages.
    pub command: String,
    pub is_stopped: bool,
    /// The thread that waits in `vfork` until this process executes or ends.
    pub waiting_parent: Option<Tracee>,
    /// The signals that other processes have sent to it, as a mask. A death of one of these is not its own fault.
    pub foreign_signals: u64,
    pub handles_segmentation_faults: bool,
    /// The reading of its clocks of processor time.
    pub processor_nanos: u64,
    /// The monotonic time of its `fork`.
    pub started_at: u64,
    /// Whether it has set `O_ASYNC` on a descriptor.
    pub expects_io_signals: bool,
}

#[derive(Debug)]
pub struct Thread {
    pub process: Pid,
    pub state: State,
    /// The signal to deliver when it resumes, or zero.
    pub signal: i32,
    /// The call that it makes again when it resumes.
    pub repeated_call: Option<Box<Call>>,
    pub is_exiting_alone: bool,
    pub scheduling: Scheduling,
    pub empty_polls: u64,
    /// The number of its very short sleeps.
    pub naps: u64,
    /// The loop in which it was last found spinning.
    pub known_spin: Option<Spin>,
    /// The monotonic time since which it has spun without a system call.
    pub spinning_since: Option<u64>,
    pub last_disk_call: Option<DiskCall>,
}

impl Thread {
    pub const fn new(process: Pid, scheduling: Scheduling) -> Self {
        Self {
            process,
            state: State::Ready,
            signal: 0,
            repeated_call: None,
            is_exiting_alone: false,
            scheduling,
            empty_polls: 0,
            naps: 0,
            known_spin: None,
            spinning_since: None,
            last_disk_call: None,
        }
    }
}

#[derive(Debug)]
pub enum State {
    Ready,
    /// Its call has its result, but takes until this monotonic time.
    Delayed(u64),
    /// It makes its call again when the faults of the disk change.
    Stalled,
    /// As `Delayed`, after a yield or a poll that found nothing. Its machine does not count as idle.
    Yielding(u64),
    /// It loops until another thread changes its memory. Even then it runs only from this monotonic time on.
    Spinning {
        not_before: u64,
    },
    Waiting(Box<Wait>),
    /// It waits in `vfork` for its child.
    Suspended,
    /// It is the first thread of its process and wants to exit. The tracer needs it until the others have gone.
    WaitingToExit,
}

/// A call that cannot finish yet. Its deadline is `call.deadline`.
#[derive(Debug)]
pub struct Wait {
    pub call: Call,
    pub reason: Reason,
    pub result_at_deadline: i64,
}

#[derive(Debug)]
pub enum Reason {
    /// The kernel has declined to finish the call, and the thread repeats it when it resumes.
    Kernel {
        interest: Interest,
        activity: u64,
    },
    Epoll(EpollWait),
    Futex(FutexWait),
    Sleep,
    /// A `close` has taken place, and waits for the peer to take the last bytes.
    Linger(StreamId),
}

/// The events after which it is worth repeating a call. A signal or the end of a process always is one.
#[derive(Debug)]
pub enum Interest {
    /// These descriptors, each with the flags of `poll`.
    Descriptors(Vec<(i32, i16)>),
    OnlySignals,
    Anything,
}

impl State {
    pub fn deadline(&self) -> Deadline {
        match self {
            Self::Delayed(until) | Self::Yielding(until) => Deadline::Monotonic(*until),
            Self::Waiting(wait) => wait.call.deadline.unwrap_or_default(),
            Self::Ready | Self::Stalled | Self::Spinning { .. } | Self::Suspended | Self::WaitingToExit => {
                Deadline::Never
            }
        }
    }
}
