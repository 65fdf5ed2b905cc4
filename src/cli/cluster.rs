//! The options of `sweep` for a cluster, and the plan that follows from them.

use std::path::Path;

use clap::Args;

use partita_check::{by_number, counted};
use partita_explore::Sweep;
use partita_report::shell_word;

use super::journal::JournalHeader;
use super::many::BatchEnd;
use super::output::{CommandError, Output};
use super::plan::{MOST_SHARDS, SweepPlan};
use super::slurm::{self, JobArrays, RunCost, SbatchOptions};

#[derive(Args)]
#[command(next_help_heading = "On a cluster")]
pub(super) struct ClusterOptions {
    /// Runs the sweep as a Slurm job array, resubmits lost shards, and collects the results. Repeat the command to continue. All
    /// nodes need access to this program and the --out folder. --jobs applies per shard, and is 1 by default.
    #[arg(long, group = "scheduler", requires = "out", conflicts_with_all = ["shard", "until_width", "until_plateau"])]
    slurm: bool,
    /// Only writes the plan, for another scheduler: `shard` runs each part, and `collect` combines them.
    #[arg(long, group = "scheduler", requires = "out", conflicts_with_all = ["shard", "until_width", "until_plateau"])]
    pub(super) plan: bool,
    /// The number of shards; by default a trial run sizes them to about ten minutes each.
    #[arg(long, value_name = "N", requires = "scheduler", value_parser = clap::value_parser!(u64).range(1..=MOST_SHARDS))]
    shards: Option<u64>,
    /// An option for sbatch, such as --sbatch=--partition=short. It replaces the time and memory from the trial run.
    /// --sbatch=--array=%N runs at most N shards at once.
    #[arg(long, value_name = "OPTION", requires = "slurm", allow_hyphen_values = true)]
    sbatch: Vec<String>,
}

impl ClusterOptions {
    /// Whether a scheduler executes the runs.
    pub(super) const fn is_delegated(&self) -> bool {
        self.slurm || self.plan
    }

    /// With --slurm, checks that Slurm can run the sweep in this folder, and returns the options for its jobs.
    pub(super) fn check_slurm(
        &self,
        folder: &Path,
        output: &mut Output<'_>,
    ) -> Result<Option<SbatchOptions>, CommandError> {
        self.slurm.then(|| slurm::check(folder, &self.sbatch, output)).transpose()
    }

    /// Returns the folder's plan for this sweep, if there is one. Fails if the folder holds the plan of a different sweep.
    pub(super) fn earlier_plan(
        &self,
        folder: &Path,
        header: &JournalHeader,
    ) -> Result<Option<SweepPlan>, CommandError> {
        let Some(plan) = SweepPlan::read(folder)? else { return Ok(None) };
        let shards = self.shards.map(|shards| shards.min(header.runs())).filter(|&shards| shards != plan.shards);
        let shards = shards.map(|shards| format!("the number of shards ({}, and here {shards})", plan.shards));
        let header = header.in_version_of(&plan.sweep);
        match plan.sweep.differs(&header).into_iter().chain(shards).collect::<Vec<_>>().join(", ") {
            differs if differs.is_empty() => Ok(Some(plan)),
            differs => Err(CommandError::usage(format!(
                "error: {} holds an unfinished plan that differs in {differs}. Finish that first, or choose another folder",
                folder.display()
            ))),
        }
    }

    /// Writes a plan for the runs that are not `done`, unless one exists, and runs it on Slurm if requested.
    pub(super) fn delegate(
        &self,
        (folder, plan): (&Path, &mut Option<SweepPlan>),
        (sweep, header): (&Sweep, &JournalHeader),
        (done, jobs): (u64, u16),
        sbatch: Option<&SbatchOptions>,
        output: &mut Output<'_>,
    ) -> Result<BatchEnd, CommandError> {
        let (cost, trial) = RunCost::by_trial(sweep)?;
        if trial.is_interrupted || trial.error.is_some() {
            return Ok(trial);
        }
        let shards = self.shards.unwrap_or_else(|| cost.shards_for(sweep.len() - done, jobs));
        let written = plan.take().map_or_else(|| SweepPlan::write(folder, (sweep, header), shards, output), Ok)?;
        let plan = plan.insert(written);
        if let Some(options) = sbatch {
            JobArrays::new(plan, cost, jobs, options)?.run(done, output)?;
            return Ok(BatchEnd { is_interrupted: !plan.missing().is_empty(), ..BatchEnd::default() });
        }
        let (program, folder, shards) = (output.program.clone(), shell_word(&folder.to_string_lossy()), plan.shards);
        let runs = sweep.len() - done;
        let planned = format!(
            "{} {} planned in {}",
            counted(runs, "run"),
            by_number(runs, "is", "are"),
            counted(shards, "shard")
        );
        output.say(&format!(
            "{planned}.\nfor I from 1 to {shards}:  {program} shard {folder} I\n\
             then:  {program} collect {folder}\nand for plots:  {program} plot {folder}\n"
        ));
        Ok(BatchEnd::default())
    }
}
