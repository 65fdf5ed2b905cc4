//! `partita shard`: one shard of a planned sweep.

use std::collections::BTreeSet;
use std::ops::ControlFlow;
use std::path::PathBuf;

use clap::Args;

use partita_check::{Verdict, counted};
use partita_explore::{Shard, SweepError};
use partita_scenario::Registry;

use super::ending::INTERRUPTED;
use super::journal::{self, Journal, JournalHeader};
use super::layout::MANIFEST;
use super::lock::Lock;
use super::output::{CommandError, CommandResult, Output, OutputFormat};
use super::plan::SweepPlan;
use super::{many, versions, writing};

/// Runs one shard of a sweep that `sweep --plan` has planned, as a job of a scheduler.
///
/// It resumes where an earlier attempt stopped. Exit code: 0 once the shard is finished, whatever its verdicts; 4 if two runs of
/// one seed differed; 130 if interrupted.
#[derive(Args)]
pub(super) struct ShardArguments {
    /// The folder of the sweep.
    #[arg(value_name = "DIR")]
    folder: PathBuf,
    /// The number of the shard, from 1.
    #[arg(value_name = "I")]
    number: u64,
    /// The number of parallel runs.
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u16).range(1..))]
    jobs: u16,
}

pub(super) fn shard(registry: &Registry, arguments: &ShardArguments, output: &mut Output<'_>) -> CommandResult {
    let ShardArguments { folder, number, jobs } = arguments;
    let wrong = |says: String| CommandError::usage(format!("error: {} {says}", folder.display()));
    let plan = SweepPlan::read(folder)?
        .ok_or_else(|| wrong("holds no plan: `sweep --plan --shards N --out DIR` writes one".into()))?;
    let shard =
        Shard::new(*number, plan.shards).ok_or_else(|| wrong(format!("has the shards 1 to {}", plan.shards)))?;
    let (sweep, own) = (plan.sweep_of(registry, shard)?, plan.folder_of(*number));
    let header = JournalHeader { shard: shard.part(), ..plan.sweep.clone() };
    // A shard locks only its own folder, so that all shards and the command that waits for them can run at once.
    writing::create_folder(&own)?;
    let _lock = Lock::take(&own, MANIFEST, output)?;
    let earlier = journal::read(folder)?.map(|(_, rows)| rows).unwrap_or_default();

    // Reading all journals in each of a thousand shards is slow. So under a current plan a shard checks only its own rows, and
    // `collect` finds those that another build has added elsewhere.
    let is_current_plan = plan.sweep.is_current();
    if !is_current_plan {
        versions::check_alike(&sweep, plan.journals()?.iter().map(|(header, rows)| (header, rows)))?;
    }
    let (mut journal, mut rows) = Journal::open(&own, &header, true, &|_, _| None, |found, rows| {
        versions::check_alike(&sweep, is_current_plan.then_some((found, rows)))
    })?;

    let done: BTreeSet<u64> = earlier.indexes().chain(rows.indexes()).collect();
    let (progress, mut kept) =
        (many::progress(sweep.indexes().filter(|it| !done.contains(it)).count() as u64), Ok(()));
    let ended = many::make(&sweep, (*jobs).into(), &done, &progress, |row| {
        if kept.is_ok() {
            kept = journal.add(&row);
        }
        rows.insert(row);
        if kept.is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    })?;
    progress.finish_and_clear();
    kept?;
    if let Some(error) = &ended.error {
        if let SweepError::Nondeterministic(discord) = error {
            let (seed, point) = (discord.runs[0].seed, discord.point);
            let says = format!(
                "{}: in shard {number}, two runs of seed {seed} at point {point} differed.\n",
                Verdict::Nondeterministic
            );
            writing::write(&plan.discord_of(*number), says.as_bytes())?;
        }
        let origin = |point: usize| (header.scenario.clone(), header.changes_at(point));
        return many::stopped(error, origin, OutputFormat::Human, output);
    }
    if ended.is_interrupted {
        output.hint(&format!("interrupted after {}; the same command continues", counted(rows.len(), "run")));
        return Ok(INTERRUPTED);
    }
    journal.finish(&rows)?;
    output.say(&format!("shard {number} of {} is finished: {}\n", plan.shards, counted(rows.len(), "run")));
    Ok(0)
}
