//! The interface to services whose replicas run outside Partita's process.
//!
//! Layers 0 to 6 start no process and read no file. They reach the tracer only through these two traits.

pub mod commands;

use std::any::Any;
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use partita_host::{NodeId, Request, Simulation};
use partita_kernel::{Span, Time};

use commands::{Assertion, CommandRun};

/// The settings of one such service.
pub trait ExternalService: Any + Debug + Send + Sync {
    /// Starts the machines of all external services of a run, before its first event. A run calls this on the first of them.
    ///
    /// # Errors
    /// If this computer cannot run them. A server that fails to start ends the simulation instead.
    fn boot(&self, request: &BootRequest<'_>, simulation: &mut Simulation) -> Result<Arc<dyn ExternalRun>, String>;

    /// Returns the reason why the service cannot run the check of this name.
    fn refuses_script(&self, name: &str) -> Option<String>;

    /// Returns the reason why the service cannot answer a request.
    fn refuses_request(&self, request: &Request) -> Option<String>;

    /// Returns the names of the commands among which a request chooses. There are none if a `client` answers it.
    fn commands_for(&self, request: &Request) -> Vec<&str>;

    /// Returns the names of the executables in its folder `tests`.
    fn commands(&self) -> &[String];

    /// Returns the command that `test_passes` means by a name.
    ///
    /// # Errors
    /// If there is no such command, or it could not be executed.
    fn find_test(&self, name: &str) -> Result<&str, String>;
}

pub struct BootRequest<'a> {
    pub seed: u64,
    pub services: Vec<(&'a str, &'a dyn ExternalService)>,
    pub endpoints: Vec<&'a str>,
    /// The services and the commands that have to pass at the end of the boot.
    pub tests: Vec<(&'a str, &'a str)>,
    pub reads_assertions: bool,
    pub cancelled: Option<&'static AtomicBool>,
}

/// The machines of one run. They end when the run has dropped this value and its simulation.
pub trait ExternalRun {
    /// Runs a check on each live replica. The simulation goes on meanwhile, so it must not be the one that is judged.
    fn run_script(&self, service: &str, name: &str, simulation: &mut Simulation) -> Vec<(NodeId, ScriptResult)>;

    /// Starts a command on a machine that is up.
    fn start_command(&self, node: NodeId, name: &str, simulation: &mut Simulation);

    /// Returns the names of the commands that are running, each with the time at which it hangs.
    fn running_commands(&self) -> Vec<(String, Time)>;

    fn kill_commands(&self, simulation: &mut Simulation);

    /// Returns the commands that have ended, in that order.
    fn ended_commands(&self) -> Vec<CommandRun>;

    /// Returns the assertions by their messages.
    fn assertions(&self) -> BTreeMap<String, Assertion>;

    /// Returns the last line that names an error, for each server that has logged one between two times.
    fn logged_errors(&self, from: Time, until: Time) -> Vec<(NodeId, String)>;

    /// Returns the exits of servers since the boot, in the order of their times.
    fn exits(&self) -> Vec<ProcessExit>;

    /// Returns the time at which a server has last started, unless it has ended since.
    fn running_since(&self, node: NodeId) -> Option<Time>;

    /// Returns the number of system calls so far, which measures the cost of a run.
    fn system_calls(&self) -> u64;

    /// Returns the time that the servers have needed to become ready at their first start.
    fn boot_length(&self) -> Span;

    /// Returns the crash points that a machine has reached since the boot, without the first ones.
    fn crash_points(&self, node: NodeId, skipped: usize) -> Vec<CrashPoint>;

    /// Returns the name of each machine that has files in its data folder, with those files as a tar archive.
    fn archive_data_folders(&self) -> Vec<(String, Vec<u8>)>;

    fn take_records(&self) -> ExternalRecords;
}

/// A moment just after a change of the data folder, within a sync, or just after the first output that follows one of those.
#[derive(Clone, Debug)]
pub struct CrashPoint {
    /// The time in which a fault hits the machine at this point.
    pub window: Range<Time>,
    /// The name that all points from one place in a program share, such as `rename wal.tmp after sync wal.tmp`.
    pub site: Arc<str>,
    /// Whether a loss of power can tear the last write.
    pub may_tear: bool,
}

/// The end of a server that no fault has killed.
#[derive(Clone, Debug)]
pub struct ProcessExit {
    pub node: NodeId,
    pub started: Time,
    pub at: Time,
    /// A phrase such as `exited with code 1`.
    pub how: String,
    pub is_error: bool,
    /// A sentence that quotes the end of its log.
    pub last_lines: String,
    /// The line among those that most likely names the cause.
    pub last_error: Option<String>,
}

#[derive(Clone, Debug)]
pub enum ScriptResult {
    /// The script has succeeded, and printed these violations, if any.
    Finished(String),
    /// The script has not decided anything. The text follows the name of the script in a sentence.
    Failed(String),
}

#[derive(Clone, Debug, Default)]
pub struct ExternalRecords {
    /// The log of each node, by its name.
    pub logs: Vec<(String, String)>,
    /// The lines from which a story chooses: those after the boot that do not repeat a recent one.
    pub lines: Vec<LoggedLine>,
    /// The name of each machine, by the address under which processes know it.
    pub names_by_address: BTreeMap<String, String>,
    /// The fingerprints of the things on which a repeat depends: the computer, the folder of programs and each executable.
    pub environment: Vec<(String, String)>,
    /// The files of the host at which processes have looked, each with a hash of all that `stat` has told them.
    pub host_files: BTreeMap<String, u64>,
    pub system_calls: u64,
    /// The archives of the data folders, if the run is refuted and its caller has asked for them.
    pub data_folders: Vec<(String, Vec<u8>)>,
}

#[derive(Clone, Debug)]
pub struct LoggedLine {
    pub node: NodeId,
    pub at: Time,
    /// Its place in the log of its node.
    pub number: usize,
    pub text: String,
    /// A hash of its words without the numbers, which is the same for all lines from one place in a program.
    pub form: u64,
    /// Whether Partita has written it.
    pub is_note: bool,
}
