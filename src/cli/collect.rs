//! `partita collect`: merges the shards of one sweep.

use std::path::PathBuf;

use clap::Args;

use crate::report::SummarySubject;

use super::journal;
use super::leftovers;
use super::many::{Precision, exit_code, share};
use super::output::{CommandError, Output, OutputFormat};
use super::resolved;
use super::shards::{self, Whole};
use super::sweep::{report, write_results};

/// Combines the shards of a sweep.
///
/// Exit code: 4 if a run is in two shards with different results, else that of the whole sweep.
#[derive(Args)]
pub(super) struct CollectArguments {
    /// The folders of the shards.
    #[arg(value_name = "DIR", required = true)]
    shards: Vec<PathBuf>,
    /// The folder for the combined results.
    #[arg(long, value_name = "DIR")]
    out: PathBuf,
    /// The confidence of the intervals.
    #[arg(long, value_name = "SHARE", default_value = "0.95", value_parser = share)]
    confidence: f64,
    /// Lists the whole coverage, each entry with its number of runs and its first seed, and the entries that were never reached.
    #[arg(long)]
    coverage: bool,
    #[command(flatten)]
    precision: Precision,
    /// The format of the result.
    #[arg(long, value_enum, default_value = "human")]
    format: OutputFormat,
}

pub(super) fn collect(arguments: &CollectArguments, output: &mut Output<'_>) -> Result<u8, CommandError> {
    let Whole { header, rows, contradiction } = shards::whole(&arguments.shards)?;
    if let Some(contradiction) = contradiction {
        return contradiction.report(&header, arguments.format, output);
    }
    journal::check_empty(&arguments.out)?;
    leftovers::clear(&arguments.out)?;
    let subject = SummarySubject {
        program: &output.program.clone(),
        scenario: &header.scenario,
        changes: &header.changes,
        confidence: arguments.confidence,
        wanted_width: arguments.precision.width,
        tells_figures: arguments.precision.figures,
    };
    resolved::copy(&arguments.shards[0], &arguments.out)?;
    write_results(&arguments.out, subject, &header, &rows)?;
    journal::write_finished(&arguments.out, &header, &rows)?;
    report((arguments.format, arguments.coverage), subject, &header, &rows, &[], output)?;
    Ok(exit_code(&rows))
}
