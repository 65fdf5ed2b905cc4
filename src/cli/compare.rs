//! `partita compare`: two scenarios side by side, with one seed or with many.

use std::collections::BTreeSet;
use std::iter;
use std::ops::{ControlFlow, Range};
use std::path::{Path, PathBuf};

use clap::Args;

use crate::explore::{Detail, GridPoint, Paired, Shard, Sweep};
use crate::report::{
    Onlooker, Pair, Side, changed_beside, page, paired_changed, paired_document, side_by_side_document,
};
use crate::scenario::{Registry, Run, RunOptions, Scenario};

use super::ending::INTERRUPTED;
use super::files;
use super::many::{self, Effort, Rows};
use super::output::{CommandError, Output, OutputFormat};
use super::timed::quietly;

/// Compares two scenarios, or one before and after a change, under one seed, or statistically under many.
///
/// With --seeds, every seed runs under both scenarios. The result has the mean difference within a seed, with the interval of the
/// paired t-test, and the difference in the share of runs that hold, with Newcombe's interval and McNemar's exact test. Exit code:
/// that of the worst verdict; 130 if interrupted, with the results of the seeds that ran under both.
#[derive(Args)]
pub(super) struct CompareArguments {
    /// A scenario file, or the name of a bundled scenario.
    #[arg(value_name = "FILE|NAME")]
    one: String,
    /// Another scenario; with --set-b, the same one by default.
    #[arg(value_name = "FILE|NAME", required_unless_present = "changes_b")]
    other: Option<String>,
    /// The seed of both; by default the first file's.
    #[arg(long, value_name = "N", allow_negative_numbers = true)]
    seed: Option<u64>,
    /// Many seeds: 0..1000 means 0 to 999.
    #[arg(long, value_name = "A..B", value_parser = many::seeds, conflicts_with = "seed")]
    seeds: Option<Range<u64>>,
    #[command(flatten)]
    effort: Effort,
    /// Changes a value of both files, by JSON Pointer and JSON text, such as '/network/loss="5%"'.
    #[arg(long = "set", value_name = "/POINTER=JSON")]
    changes: Vec<String>,
    /// Changes a value of the second scenario only.
    #[arg(long = "set-b", value_name = "/POINTER=JSON")]
    changes_b: Vec<String>,
    /// Prints all figures that differ, not only the main ones.
    #[arg(long, conflicts_with = "seeds")]
    details: bool,
    /// The format of the result.
    #[arg(long, value_enum, default_value = "human")]
    format: OutputFormat,
    /// Writes an HTML page with both runs on one clock.
    #[arg(long, value_name = "PAGE.html", conflicts_with = "seeds")]
    report: Option<PathBuf>,
}

pub(super) fn compare(
    registry: &Registry,
    arguments: &CompareArguments,
    output: &mut Output<'_>,
) -> Result<u8, CommandError> {
    let CompareArguments { seed, seeds, format, report, details, .. } = arguments;
    match seeds {
        Some(seeds) => paired(registry, arguments, seeds, output),
        None => both(registry, arguments.compared(), *seed, (*format, *details, report.as_deref()), output),
    }
}

/// Two scenarios as the command line names them.
#[derive(Clone, Copy)]
pub(super) struct Compared<'a> {
    pub(super) names: [&'a str; 2],
    /// The changes of both.
    pub(super) changes: &'a [String],
    /// The changes of the second one only.
    pub(super) changes_b: &'a [String],
}

impl CompareArguments {
    pub(super) fn compared(&self) -> Compared<'_> {
        let Self { one, other, changes, changes_b, .. } = self;
        Compared { names: [one, other.as_ref().unwrap_or(one)], changes, changes_b }
    }
}

impl Compared<'_> {
    /// Which changes one of the two has: the first (0) or the second (1).
    fn changes_of(&self, side: usize) -> Vec<String> {
        let own = if side == 0 { &[] } else { self.changes_b };
        [self.changes, own].concat()
    }

    pub(super) fn scenarios(&self, registry: &Registry) -> Result<[Scenario; 2], CommandError> {
        let read = |side: usize| files::scenario(registry, self.names[side], &self.changes_of(side));
        Ok([read(0)?, read(1)?])
    }
}

/// Runs two scenarios with many seeds and compares them seed by seed.
fn paired(
    registry: &Registry,
    arguments: &CompareArguments,
    seeds: &Range<u64>,
    output: &mut Output<'_>,
) -> Result<u8, CommandError> {
    let CompareArguments { effort, format, .. } = arguments;
    let compared = arguments.compared();
    let points = compared.scenarios(registry)?.map(|scenario| GridPoint { values: Vec::new(), scenario });
    let sweep = Sweep {
        points: points.into(),
        seeds: seeds.clone(),
        shard: Shard::WHOLE,
        recheck_one_in: effort.recheck_one_in(),
        detail: Detail::default(),
    };
    many::bounded(&sweep)?;
    let mut rows = Rows::new();
    let progress = many::progress(sweep.len());
    let ended = many::make(&sweep, effort, &BTreeSet::new(), &progress, |row| {
        rows.insert(row.index, row);
        ControlFlow::Continue(())
    })?;
    progress.finish_and_clear();
    if let Some(error) = &ended.error {
        let origin = |point: usize| (compared.names[point].to_owned(), compared.changes_of(point));
        return many::stopped(error, origin, *format, output);
    }
    let of = |point: usize| rows.values().filter(move |row| row.point == point);
    let paired = Paired::of(of(0), of(1), effort.confidence);
    if ended.is_interrupted {
        output.hint(&format!("interrupted: {} of {} seeds have run under both", paired.seeds, sweep.len() / 2));
    }
    let Compared { names, changes, changes_b } = compared;
    let pair = Pair { program: &output.program.clone(), names, changes, confidence: effort.confidence };
    match format {
        OutputFormat::Json => {
            let mut document = paired_document(pair, &paired);
            if !changes_b.is_empty() {
                document["changes_b"] = changes_b.into();
            }
            output.say(&format!("{document:#}\n"))?;
        }
        OutputFormat::Human => output.say(&paired_changed(pair, changes_b, &paired))?,
    }
    Ok(if ended.is_interrupted { INTERRUPTED } else { many::exit_code(&rows) })
}

/// Runs two scenarios and shows them, on a page too where one is asked for.
pub(super) fn both(
    registry: &Registry,
    compared: Compared<'_>,
    seed: Option<u64>,
    (format, details, report): (OutputFormat, bool, Option<&Path>),
    output: &mut Output<'_>,
) -> Result<u8, CommandError> {
    let [one, other] = compared.scenarios(registry)?;
    let Compared { names, changes, changes_b } = compared;
    let seed = seed.unwrap_or(one.seed);
    if seed != other.seed {
        output.hint(&format!("both run with seed {seed}; {} on its own would use seed {}", names[1], other.seed));
    }
    let run = |scenario: &Scenario| -> Result<Run, CommandError> {
        Ok(quietly(|| scenario.run(RunOptions { seed, keep_trace: report.is_some() }))?.0)
    };
    let runs = [run(&one)?, run(&other)?];
    let side = |name, scenario, run| Side { name, scenario, run };
    let sides = [side(names[0], &one, &runs[0]), side(names[1], &other, &runs[1])];
    if let Some(path) = report {
        let name = iter::once(names[1]).chain(changes_b.iter().map(String::as_str)).collect::<Vec<_>>().join(" ");
        files::write(path, page(&[sides[0], Side { name: &name, ..sides[1] }]).as_bytes())?;
    }
    match format {
        OutputFormat::Json => output.say(&format!("{:#}\n", side_by_side_document(sides)))?,
        OutputFormat::Human => {
            let options: Vec<_> = changes.iter().flat_map(|change| ["--set", change]).collect();
            let onlooker =
                Onlooker { program: &output.program, width: output.width, colour: output.colour, options: &options };
            let text = changed_beside(sides, changes_b, details, &onlooker);
            output.say_in_colour(&text)?;
        }
    }
    Ok(runs[0].verdict.and(runs[1].verdict).exit_code())
}
