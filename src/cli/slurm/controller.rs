//! The calls of `squeue` and `sbatch`.

use std::collections::BTreeSet;
use std::fmt;
use std::io::ErrorKind;
use std::process::Command;

/// A call that has failed.
pub(super) struct CallFailure {
    pub(super) message: String,
    /// Whether the same call would fail again.
    pub(super) is_permanent: bool,
}

/// Fragments of the messages with which `sbatch` rejects a job's options. Any other error may come from a busy controller.
const REJECTIONS: [&str; 12] = [
    "invalid",
    "unrecognized",
    "ambiguous",
    "requires an argument",
    "unable to open file",
    "mutually exclusive",
    "is not available",
    "can not be satisfied",
    "permitted",
    "permission denied",
    "violates",
    "no partition specified",
];

/// Runs a program, and returns its standard output.
fn call(command: &mut Command) -> Result<String, CallFailure> {
    let program = command.get_program().to_string_lossy().into_owned();
    let result = command.output().map_err(|error| CallFailure {
        message: format!("cannot start {program}: {error}"),
        is_permanent: matches!(error.kind(), ErrorKind::NotFound | ErrorKind::PermissionDenied),
    })?;
    if result.status.success() {
        return Ok(String::from_utf8_lossy(&result.stdout).into_owned());
    }
    let says = String::from_utf8_lossy(&result.stderr);
    let is_permanent = REJECTIONS.iter().any(|part| says.to_lowercase().contains(part));
    Err(CallFailure { message: format!("{program} failed: {}", says.trim()), is_permanent })
}

/// Fails if this machine has no `squeue`. It does not need the controller, which may be busy.
pub(super) fn check_installed() -> Result<(), String> {
    Command::new("squeue")
        .arg("--version")
        .output()
        .map(drop)
        .map_err(|error| format!("cannot start squeue: {error}"))
}

/// A job array that Slurm has accepted.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Job {
    pub(super) id: u64,
    /// Empty for the local cluster.
    pub(super) cluster: String,
}

impl Job {
    /// Parses `ID` or `ID;CLUSTER`, as `sbatch --parsable` prints it.
    pub(super) fn parse(line: &str) -> Option<Self> {
        let (id, cluster) = line.trim().split_once(';').unwrap_or((line.trim(), ""));
        Some(Self { id: id.parse().ok()?, cluster: cluster.to_owned() })
    }
}

impl fmt::Display for Job {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}{}{}", self.id, if self.cluster.is_empty() { "" } else { ";" }, self.cluster)
    }
}

/// Submits a job with these arguments.
pub(super) fn submit(arguments: &[String]) -> Result<Job, CallFailure> {
    let printed = call(Command::new("sbatch").env_remove("SBATCH_WAIT").arg("--parsable").args(arguments))?;
    // A site's wrapper may print more than the answer.
    printed.lines().rev().find_map(Job::parse).ok_or_else(|| CallFailure {
        message: format!("sbatch did not answer with the id of a job: {:?}", printed.trim()),
        is_permanent: true,
    })
}

/// The states in which a task has ended. In any other state it runs or may still run.
const ENDED: [&str; 10] = [
    "BOOT_FAIL",
    "CANCELLED",
    "COMPLETED",
    "DEADLINE",
    "FAILED",
    "NODE_FAIL",
    "OUT_OF_MEMORY",
    "PREEMPTED",
    "REVOKED",
    "TIMEOUT",
];

/// A task of a job array, as `squeue` lists it.
#[derive(Debug)]
pub(super) struct Task {
    pub(super) shard: u64,
    pub(super) job: Option<u64>,
    pub(super) state: String,
    /// The reason why the task is pending.
    pub(super) reason: String,
}

impl Task {
    const FORMAT: &str = "%K|%F|%T|%r";

    /// Parses a line in [`Self::FORMAT`]. Other lines, such as the name of a cluster, give `None`.
    pub(super) fn parse(line: &str) -> Option<Self> {
        let mut fields = line.splitn(4, '|').map(str::trim);
        let mut next = || fields.next().unwrap_or_default().to_owned();
        Some(Self { shard: next().parse().ok()?, job: next().parse().ok(), state: next(), reason: next() })
    }

    pub(super) fn has_ended(&self) -> bool {
        ENDED.contains(&self.state.as_str())
    }
}

/// Lists the tasks of all jobs with this name on these clusters, also those that have ended lately.
pub(super) fn tasks(name: &str, clusters: &BTreeSet<String>) -> Result<Vec<Task>, CallFailure> {
    let mut tasks = Vec::new();
    for cluster in clusters {
        let mut command = Command::new("squeue");
        // These variables are default filters, and would hide jobs. `--all` includes hidden partitions.
        let is_filter = |variable: &str| variable.starts_with("SQUEUE_") || variable == "SLURM_CLUSTERS";
        for (variable, _) in std::env::vars_os().filter(|(variable, _)| is_filter(&variable.to_string_lossy())) {
            command.env_remove(variable);
        }
        command.args(["--noheader", "--all", "--array", "--states=all"]);
        command.args([format!("--format={}", Task::FORMAT), format!("--name={name}")]);
        command.args((!cluster.is_empty()).then(|| format!("--clusters={cluster}")));
        tasks.extend(call(&mut command)?.lines().filter_map(Task::parse));
    }
    Ok(tasks)
}
