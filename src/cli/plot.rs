//! `partita plot`: figures for papers from a sweep.

use std::path::PathBuf;

use clap::Args;

use crate::report::PLOT_FILES;

use super::drawn::drawn;
use super::files;
use super::journal;
use super::leftovers;
use super::many::share;
use super::output::{CommandError, Output};
use super::resolved;
use super::sweep::summaries;

/// Draws the results of a sweep as SVG files.
///
/// Always the distribution of latency; for one varied value also the share of runs that hold, availability and latency, with
/// intervals; for two values heat maps; for a sweep with --series availability and latency over time. The bytes are the same every
/// time.
#[derive(Args)]
pub(super) struct PlotArguments {
    /// The folder that `sweep --out` or `collect` wrote.
    #[arg(value_name = "DIR")]
    folder: PathBuf,
    /// The folder for the files; by default `plots` in the sweep's folder.
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    /// The confidence of the intervals.
    #[arg(long, value_name = "SHARE", default_value = "0.95", value_parser = share)]
    confidence: f64,
}

pub(super) fn plot(arguments: &PlotArguments, output: &mut Output<'_>) -> Result<u8, CommandError> {
    let folder = &arguments.folder;
    let Some((header, rows)) = journal::read(folder)? else {
        return Err(CommandError::usage(format!("error: {} holds no sweep", folder.display())));
    };
    let points = summaries(&header, &rows, arguments.confidence);
    let drawn = drawn(&header, &rows, &points, arguments.confidence, &resolved::first(folder));
    let out = arguments.out.clone().unwrap_or_else(|| folder.join("plots"));
    std::fs::create_dir_all(&out).map_err(|error| CommandError::io("make the folder", &out, &error))?;
    for name in PLOT_FILES.iter().filter(|&&name| drawn.iter().all(|(file, _)| file != name)) {
        leftovers::remove(&out.join(name))?;
    }
    for (name, svg) in drawn {
        let path = out.join(name);
        files::write(&path, svg.as_bytes())?;
        output.say(&format!("{}\n", path.display()))?;
    }
    Ok(0)
}
