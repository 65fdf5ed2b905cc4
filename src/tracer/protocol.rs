//! The messages between Partita and the tracer. Each command has one response.

use std::collections::BTreeSet;
use std::io::{self, Read, Write};
use std::net::SocketAddrV4;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
pub use serde_bytes::ByteBuf as Bytes;

/// The working directory and the home of all jobs. It survives a crash.
pub const DATA_FOLDER: &str = "/partita/data";

/// The place at which machines see the folder of programs.
pub const PROGRAMS_FOLDER: &str = "/partita/programs";

/// The tracer passes on each write to this file, which is in a folder of its own. Processes report their assertions there.
pub const REPORT_FILE: &str = "/partita/disk/output/sdk.jsonl";
pub const REPORT_FOLDER: &str = "/partita/disk/output";

pub type MachineId = u32;
pub type JobId = u32;
pub type FaultId = u64;

/// The number of a TCP connection. The tracer numbers the outgoing ones, and Partita the incoming ones.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum StreamId {
    Outgoing(u64),
    Incoming(u64),
}

#[derive(Debug, Serialize, Deserialize)]
pub enum Command {
    /// Builds the file system. It is the first command.
    Prepare {
        programs: Bytes,
        hosts: String,
    },
    AddMachine {
        machine: MachineId,
        name: String,
        address: std::net::Ipv4Addr,
        seed: u64,
    },
    /// Replaces the content of the data folder of a machine that has no processes.
    Unpack {
        machine: MachineId,
        files: Vec<PackedFile>,
    },
    Pack {
        machine: MachineId,
    },
    /// Applies the inputs, and runs a machine until it is idle or its slice is over.
    Run {
        machine: MachineId,
        clocks: Clocks,
        inputs: Vec<Input>,
    },
    /// Undoes the unsynced changes of a machine whose processes were killed.
    LosePower {
        machine: MachineId,
        loss: PowerLoss,
    },
    /// Kills all processes of a machine. Only its data folder stays.
    Kill {
        machine: MachineId,
        /// Whether its kernel stops too, and so forgets the ports of closed connections.
        is_silent: bool,
    },
}

#[derive(Debug, Serialize, Deserialize)]
pub enum Response {
    Done,
    Packed(Vec<PackedFile>),
    Ran(Slice),
    Lost(DiskLoss),
    /// The tracer itself cannot go on.
    Failed(String),
}

#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub struct Clocks {
    pub monotonic: u64,
    pub wall: u64,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct PowerLoss {
    pub survivors: Survivors,
    pub seed: u64,
    /// The monotonic time.
    pub at: u64,
}

/// The unsynced changes that survive a loss of power. The journal of names counts as one more file.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Survivors {
    None,
    PrefixOfEachFile,
    /// A prefix of all writes of the machine. If it is torn, it ends within a write that spans sectors, if there is one.
    Prefix {
        is_torn: bool,
    },
}

#[derive(Debug, Default, Serialize, Deserialize)]
pub struct DiskLoss {
    pub files: Vec<FileLoss>,
    /// The changes of names that were undone, each as a phrase.
    pub names: Vec<String>,
    /// A file that has changed in a way that the tracer does not know. The loss cannot be trusted then.
    pub unexplained_file: Option<String>,
}

#[derive(Debug, Serialize, Deserialize)]
pub struct FileLoss {
    pub name: String,
    pub writes: u64,
    pub bytes: u64,
    pub is_torn: bool,
}

/// The result of running a machine. Its times are readings of that machine's clocks.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Slice {
    /// The monotonic time at which the slice has ended, and at which its outputs take effect.
    pub end: u64,
    pub outputs: Vec<Output>,
    pub next_monotonic: Option<u64>,
    pub next_wall: Option<u64>,
    /// The files of the host that `stat` has shown in a new state, each with a hash of that state.
    pub host_files: Vec<(String, u64)>,
    /// They are no outputs, because they take no effect.
    pub socket_uses: BTreeSet<(JobId, SocketUse)>,
    /// The jobs that have opened or looked up a file in the data folder.
    pub disk_users: BTreeSet<JobId>,
    /// The system calls and the readings of clocks that its processes have made in it.
    pub calls: u64,
    /// Whether the machine has to run when its wall clock steps.
    pub watches_wall_clock: bool,
    /// The action of a process that cannot be simulated, as a sentence without its subject. The machine cannot go on.
    pub refusal: Option<String>,
}

/// A job has waited for peers, or has connected or sent a datagram to its own machine or to another one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum SocketUse {
    Serves,
    CallsOwnMachine,
    CallsOtherMachine,
}

#[derive(Debug, Serialize, Deserialize)]
pub enum Input {
    Start {
        job: JobId,
        executable: String,
        environment: Vec<String>,
        has_input: bool,
    },
    StandardInput {
        job: JobId,
        bytes: Bytes,
    },
    /// Sends SIGTERM to the first process of a job.
    Terminate {
        job: JobId,
    },
    /// Kills all processes of a job.
    Kill {
        job: JobId,
    },
    Connected {
        stream: StreamId,
    },
    Incoming {
        stream: StreamId,
        listener: SocketAddrV4,
        local: SocketAddrV4,
        peer: SocketAddrV4,
    },
    /// A connection that no process has accepted has its first bytes, or has ended.
    Readable {
        stream: StreamId,
    },
    Received {
        stream: StreamId,
        bytes: Bytes,
    },
    EndOfStream {
        stream: StreamId,
    },
    Failed {
        stream: StreamId,
        errno: i32,
    },
    /// Stops or resumes the flow of `Output::Sent`, because the stack's buffer is full or has room again.
    HoldBack {
        stream: StreamId,
        is_held: bool,
    },
    Datagram {
        from: SocketAddrV4,
        to: SocketAddrV4,
        bytes: Bytes,
    },
    /// A datagram of this machine has met a closed port.
    Unreachable {
        from: SocketAddrV4,
        to: SocketAddrV4,
    },
    /// The peer has all bytes of a stream that lingers, or never will.
    Flushed {
        stream: StreamId,
    },
    /// The wall clock has been set.
    ClockStep,
    /// These faults of the disk take the place of the earlier ones. They outlast the processes.
    DiskFaults(Vec<(FaultId, DiskFault)>),
}

/// A condition of the data folder. Probabilities and factors are in billionths.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum DiskFault {
    Full,
    Slow { factor_ppb: u64 },
    Stall,
    Errors { fails_reads: bool, fails_writes: bool, ppb: u64 },
    FailedSync { ppb: u64, drops_writes: bool },
}

/// A system call that has changed the data folder, or has begun a sync. Names have no folders.
#[derive(Clone, Debug, Hash, Serialize, Deserialize)]
pub enum DiskCall {
    Write { file: String, spans_sectors: bool },
    Resize { file: String },
    Create { name: String },
    Remove { name: String },
    Rename { from: String, to: String },
    Sync { name: String },
    SyncAll,
}

#[derive(Debug, Hash, Serialize, Deserialize)]
pub enum Output {
    Printed {
        job: JobId,
        is_error: bool,
        bytes: Bytes,
    },
    /// A process has written to [`REPORT_FILE`].
    Reported {
        process: i32,
        bytes: Bytes,
    },
    /// The first process of a job has ended.
    Ended {
        job: JobId,
        exit: Exit,
    },
    /// Any process of a job has died of a signal that a fault of its own has raised.
    FatalSignal {
        job: JobId,
        signal: String,
        command: String,
    },
    /// A process has started this executable, for the first time on its machine.
    Executed {
        path: String,
    },
    Listen {
        address: SocketAddrV4,
        backlog: u32,
        options: Vec<SocketOption>,
    },
    StopListening {
        address: SocketAddrV4,
    },
    Accepted {
        stream: StreamId,
        options: Vec<SocketOption>,
    },
    Connect {
        stream: StreamId,
        local: SocketAddrV4,
        peer: SocketAddrV4,
        options: Vec<SocketOption>,
    },
    SetOption {
        stream: StreamId,
        option: SocketOption,
    },
    Sent {
        stream: StreamId,
        bytes: Bytes,
    },
    ShutDown {
        stream: StreamId,
    },
    Closed {
        stream: StreamId,
        has_unread_bytes: bool,
    },
    /// Stops or resumes the flow of `Input::Received`, because the process does not read or reads again.
    HoldBack {
        stream: StreamId,
        is_held: bool,
    },
    Datagram {
        from: SocketAddrV4,
        to: SocketAddrV4,
        bytes: Bytes,
    },
    /// A datagram of another machine has met a closed port.
    Unreachable {
        from: SocketAddrV4,
        to: SocketAddrV4,
    },
    /// A process waits in `close` until the peer has all bytes of a stream.
    Lingers {
        stream: StreamId,
    },
    /// A call has ended the slice. `previous` is the last such call of the same thread, and the call takes `nanos` longer.
    CrashPoint {
        call: DiskCall,
        previous: Option<DiskCall>,
        nanos: u64,
    },
    /// A fault of the disk has delayed a call, or has made it fail.
    DiskFaultHit {
        fault: FaultId,
        error: Option<DiskError>,
    },
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum DiskError {
    ShortWrite,
    NoSpace,
    FailedCall,
    FailedSync { drops_writes: bool },
}

#[derive(Clone, Debug, Hash, Serialize, Deserialize)]
pub struct SocketOption {
    pub level: i32,
    pub name: i32,
    pub value: Vec<i32>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Exit {
    Code(i32),
    Signal(String),
    /// The executable could not be started, for this reason.
    NotStarted(String),
}

/// An entry of a data folder. A folder comes before its entries.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct PackedFile {
    pub path: Bytes,
    pub mode: u32,
    /// The time of its last modification, in seconds and nanoseconds.
    pub modified: [i64; 2],
    pub content: PackedContent,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum PackedContent {
    Folder,
    File(Bytes),
    Link(Bytes),
}

pub(crate) fn send(pipe: &mut impl Write, message: &impl Serialize) -> io::Result<()> {
    const HEADER: usize = size_of::<u64>();
    let mut frame = vec![0; HEADER];
    postcard::to_extend(message, &mut frame).map_err(|error| io::Error::other(error.to_string()))?;
    let length = (frame.len() - HEADER) as u64;
    frame[..HEADER].copy_from_slice(&length.to_le_bytes());
    pipe.write_all(&frame)
}

pub(crate) fn receive<T: DeserializeOwned>(pipe: &mut impl Read) -> io::Result<T> {
    let mut header = [0; size_of::<u64>()];
    pipe.read_exact(&mut header)?;

    let mut frame = Vec::new();
    pipe.take(u64::from_le_bytes(header)).read_to_end(&mut frame)?;
    postcard::from_bytes(&frame).map_err(|error| io::Error::other(error.to_string()))
}
