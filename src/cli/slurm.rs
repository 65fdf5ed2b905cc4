//! Runs the shards of a plan as a Slurm job array: submits those that are missing, and waits for them.
//!
//! The only state is the plan's folder and Slurm's queue, in which the jobs have a name derived from that folder. So a second
//! command takes over where the first one ended.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{Read, Seek, SeekFrom};
use std::ops::ControlFlow;
use std::path::Path;
use std::process::Command;
use std::sync::atomic::Ordering;
use std::time::Duration;

use indicatif::ProgressBar;

use crate::explore::{Shard, Sweep};
use crate::kernel::stable_hash_str;
use crate::report::shell_word;

use super::ending::{interrupted, pause};
use super::journal;
use super::many::{self, BatchEnd};
use super::output::{CommandError, Output};
use super::plan::{MOST_SHARDS, SweepPlan, ranges};

/// How often one command submits a shard.
const ATTEMPTS: u32 = 3;

/// How often in a row `squeue` may fail, as it does while the controller restarts.
const QUEUE_FAILURES: u32 = 20;

/// The time between two looks at the queue grows from the first to the second.
const LOOKS_APART: (Duration, Duration) = (Duration::from_millis(500), Duration::from_secs(15));

/// The intended length of a shard, in seconds.
const SHARD_SECONDS: f64 = 600.0;

/// Even a short sweep is spread over this many shards.
const FEWEST_SHARDS: u64 = 16;

/// What one run needs, measured here.
pub(super) struct RunCost {
    seconds: f64,
    /// The peak memory of this process, where the system reports it.
    megabytes: Option<u64>,
}

impl RunCost {
    /// Runs the first seed at the first, the middle and the last point. Returns how that ended too.
    pub(super) fn by_trial(sweep: &Sweep) -> Result<(Self, BatchEnd), CommandError> {
        let (mut seconds, mut ended) = (0.0, BatchEnd::default());
        for place in BTreeSet::from([0, sweep.points.len() / 2, sweep.points.len() - 1]) {
            let (points, seeds) = (vec![sweep.points[place].clone()], sweep.seeds.start..sweep.seeds.start + 1);
            let trial = Sweep { points, seeds, shard: Shard::WHOLE, recheck_one_in: None, detail: sweep.detail };
            ended =
                many::make_with(1, &trial, &BTreeSet::new(), &ProgressBar::hidden(), |_| ControlFlow::Continue(()))?;
            seconds = ended.elapsed.as_secs_f64().max(seconds);
            if ended.is_interrupted || ended.error.is_some() {
                break;
            }
        }
        let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
        let peak = status
            .lines()
            .find_map(|line| line.strip_prefix("VmHWM:")?.trim().strip_suffix(" kB")?.parse::<u64>().ok());
        Ok((Self { seconds, megabytes: peak.map(|kilobytes| kilobytes.div_ceil(1 << 10)) }, ended))
    }

    pub(super) fn shards_for(&self, runs: u64, jobs: u16) -> u64 {
        ((runs as f64 * self.seconds / f64::from(jobs) / SHARD_SECONDS) as u64 + 1).clamp(FEWEST_SHARDS, MOST_SHARDS)
    }

    /// Returns the limits of a shard as options of `sbatch`. They leave room for slower nodes and for rechecks, and double with each attempt.
    fn limits(&self, runs: u64, jobs: u16, attempt: u32) -> Vec<String> {
        let minutes = (3.0 * runs.div_ceil(jobs.into()) as f64 * self.seconds / 60.0) as u64 + 3;
        // A row takes a few kilobytes.
        let megabytes = self.megabytes.map(|peak| 3 * peak * u64::from(jobs) + runs / 20 + 200);
        let memory = megabytes.map(|megabytes| format!("--mem={}M", megabytes << attempt));
        [format!("--cpus-per-task={jobs}"), format!("--time={}", minutes << attempt)]
            .into_iter()
            .chain(memory)
            .collect()
    }
}

/// The job array of a plan.
pub(super) struct JobArray<'a> {
    pub(super) plan: &'a SweepPlan,
    pub(super) cost: RunCost,
    /// The number of parallel runs in a shard.
    pub(super) jobs: u16,
    /// The user's options for `sbatch`.
    pub(super) options: &'a [String],
}

/// Runs a program of Slurm, and returns what it printed.
fn ask(command: &mut Command) -> Result<String, CommandError> {
    let program = command.get_program().to_string_lossy().into_owned();
    let result =
        command.output().map_err(|error| CommandError::usage(format!("error: cannot start {program}: {error}")))?;
    match result.status.success() {
        true => Ok(String::from_utf8_lossy(&result.stdout).into_owned()),
        false => Err(CommandError::usage(format!(
            "error: {program} failed: {}",
            String::from_utf8_lossy(&result.stderr).trim()
        ))),
    }
}

fn absolute(path: &Path) -> Result<String, CommandError> {
    let path = path.canonicalize().map_err(|error| CommandError::io("find", path, &error))?;
    Ok(path.to_string_lossy().into_owned())
}

/// Fails unless Slurm answers: before a plan is written, not after.
pub(super) fn check() -> Result<(), CommandError> {
    ask(Command::new("squeue").args(["--noheader", "--name=partita"])).map(drop).map_err(|error| match error {
        CommandError::Usage(says) => {
            CommandError::usage(format!("{says}\nUse --slurm on a login node, or --plan for another scheduler."))
        }
        other => other,
    })
}

impl JobArray<'_> {
    /// Returns when all shards are finished, one of them is nondeterministic, or the user interrupts. `earlier` runs were there before the plan.
    pub(super) fn run(&self, earlier: u64, output: &mut Output<'_>) -> Result<(), CommandError> {
        let name = format!("partita-{:08x}", stable_hash_str(&absolute(&self.plan.folder)?) >> 32);
        let progress = many::progress(self.plan.sweep.runs() - earlier);
        let (mut attempts, mut counter) = (BTreeMap::<u64, u32>::new(), RowCounter::default());
        let (mut apart, mut failures) = (LOOKS_APART.0, 0);
        while !interrupted().load(Ordering::Relaxed) {
            // The queue comes first: a shard that finishes in between must not look lost.
            let queued =
                ask(Command::new("squeue").args(["--noheader", "--array", "--format=%K", &format!("--name={name}")]));
            let mut missing = self.plan.missing();
            if missing.is_empty() || self.plan.discord().is_some() {
                progress.finish_and_clear();
                return Ok(());
            }
            failures = if queued.is_ok() { 0 } else { failures + 1 };
            if failures == 0 || failures == QUEUE_FAILURES {
                let queued: BTreeSet<u64> =
                    queued?.split_whitespace().filter_map(|shard| shard.parse().ok()).collect();
                missing.retain(|shard| !queued.contains(shard));
                progress.suspend(|| self.submit_missing(&name, &missing, &mut attempts, output))?;
            }
            progress.set_position(counter.count(self.plan));
            pause(apart);
            apart = (apart + apart / 20).min(LOOKS_APART.1);
        }
        progress.finish_and_clear();
        output.hint(&format!("The jobs go on; `scancel --name={name}` ends them."));
        Ok(())
    }

    fn submit_missing(
        &self,
        name: &str,
        missing: &[u64],
        attempts: &mut BTreeMap<u64, u32>,
        output: &mut Output<'_>,
    ) -> Result<(), CommandError> {
        let Some((attempt, shard)) = missing.iter().map(|&it| (attempts.get(&it).copied().unwrap_or(0), it)).max()
        else {
            return Ok(());
        };
        if attempt == ATTEMPTS {
            return Err(CommandError::usage(format!(
                "error: shard {shard} was lost {ATTEMPTS} times: see {}. The same command continues; `scancel --name={name}` ends the other jobs",
                self.plan.folder_of(shard).with_extension("log").display()
            )));
        }
        let program =
            std::env::current_exe().map_err(|error| CommandError::io("find", Path::new("this program"), &error))?;
        let [program, folder] = [absolute(&program)?, absolute(&self.plan.folder)?].map(|path| shell_word(&path));
        let logs = absolute(&self.plan.shards_folder())?.replace('%', "%%");
        let limits = self.cost.limits(self.plan.sweep.runs().div_ceil(self.plan.shards), self.jobs, attempt);
        let mut command = Command::new("sbatch");
        command
            .args([format!("--output={logs}/%a.log"), "--open-mode=append".to_owned()])
            .args(&limits)
            .args(self.options);
        // These come last, so that no option replaces them.
        command.args(["--parsable".to_owned(), format!("--job-name={name}"), format!("--array={}", ranges(missing))]);
        let job = ask(command
            .arg(format!("--wrap=exec {program} shard {folder} \"$SLURM_ARRAY_TASK_ID\" --jobs {}", self.jobs)))?;
        missing.iter().for_each(|&shard| *attempts.entry(shard).or_default() += 1);
        let (deed, job) = (
            if attempt == 0 { "submitted" } else { "resubmitted" },
            job.trim().split(';').next().unwrap_or_default(),
        );
        let options = limits.iter().chain(self.options).map(String::as_str).collect::<Vec<_>>().join(" ");
        output.hint(&format!("{deed} job {job}: shards {} of {} ({options})", ranges(missing), self.plan.shards));
        Ok(())
    }
}

/// Counts the rows of running shards, and reads each byte once.
#[derive(Default)]
struct RowCounter {
    /// By shard: the bytes that were read, and the lines in them.
    seen: BTreeMap<u64, (u64, u64)>,
}

impl RowCounter {
    fn count(&mut self, plan: &SweepPlan) -> u64 {
        let of_shard = |shard: u64| {
            let (folder, (position, lines)) = (plan.folder_of(shard), self.seen.entry(shard).or_default());
            if journal::is_finished(&folder) {
                return (plan.sweep.runs() - shard) / plan.shards + 1;
            }
            let mut bytes = Vec::new();
            let read =
                |mut file: File| file.seek(SeekFrom::Start(*position)).and_then(|_| file.read_to_end(&mut bytes));
            // A shard that has not started has no file.
            let _ = File::open(folder.join(super::layout::PARTIAL_ROWS)).and_then(read);
            *position += bytes.len() as u64;
            *lines += bytes.iter().filter(|&&byte| byte == b'\n').count() as u64;
            lines.saturating_sub(1)
        };
        (1..=plan.shards).map(of_shard).sum()
    }
}
