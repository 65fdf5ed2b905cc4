//! `partita tolerate`: the threshold at which a system's hypothesis fails.

use std::collections::BTreeSet;
use std::ops::{ControlFlow, Range};
use std::path::PathBuf;

use clap::Args;

use crate::check::{Verdict, counted};
use crate::explore::{
    Detail, Endurance, GridPoint, Row, Scale, Search, SequentialTest, Shard, Sweep, TestedPoint, ToleranceResult,
    Trial,
};
use crate::kernel::Arrange;
use crate::report::{SummarySubject, tolerance_document, tolerance_story, tolerance_table};
use crate::scenario::{Registry, Scenario, check_pointer};

use super::ending::INTERRUPTED;
use super::files;
use super::layout::{Layout, TOLERANCE, TOLERANCE_TABLE};
use super::many::{self, Effort, Rows};
use super::output::{CommandError, Output, OutputFormat};
use super::results_folder::ResultsFolder;

/// Finds the value of a setting, such as message loss, at which the hypothesis fails.
///
/// Tests five points over the range, then bisects the interval with the first failure. Each point uses the same seeds until a
/// sequential test decides: the share of runs that hold reaches --holding, or is over --margin below it. Exit code: 0 if a value is
/// tolerated, 1 if not even the first one is, 3 if undecided; 130 if interrupted, with the results so far.
#[derive(Args)]
pub(super) struct TolerateArguments {
    /// A scenario file, the name of a bundled scenario, or - for standard input.
    #[arg(value_name = "FILE|NAME")]
    scenario: String,
    /// The range, from harmless to harmful: 0.0..0.5, 0%..50%, 10ms..900ms, or 1..5 for whole numbers.
    #[arg(long = "vary", value_name = "/POINTER=FROM..TO")]
    varied: String,
    /// The number of steps in the range: the resolution of the result.
    #[arg(long, value_name = "N", default_value_t = 64, value_parser = clap::value_parser!(u64).range(1..=1_000_000))]
    steps: u64,
    /// The share of runs that has to hold.
    #[arg(long, value_name = "SHARE", default_value = "0.95", value_parser = many::share)]
    holding: f64,
    /// A value counts as not tolerated if the share of runs that hold is this far below --holding.
    #[arg(long, value_name = "SHARE", default_value = "0.1", value_parser = many::share)]
    margin: f64,
    /// The seeds available at each point: 0..500 means 0 to 499.
    #[arg(long, value_name = "A..B", default_value = "0..500", value_parser = many::seeds)]
    seeds: Range<u64>,
    #[command(flatten)]
    effort: Effort,
    /// Overrides a value of the scenario, as for `run`.
    #[arg(long = "set", value_name = "/POINTER=JSON")]
    changes: Vec<String>,
    /// The folder for results: tolerance.csv and tolerance.json.
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    /// The output format.
    #[arg(long, value_enum, default_value = "human")]
    format: OutputFormat,
}

pub(super) fn tolerate(
    registry: &Registry,
    arguments: &TolerateArguments,
    output: &mut Output<'_>,
) -> Result<u8, CommandError> {
    let (pointer, scale) = vary(arguments)?;
    if arguments.margin >= arguments.holding {
        return Err(CommandError::usage("error: --margin must be smaller than --holding"));
    }
    // Errors at the far end of the range, and in the folder, are reported before the first run.
    let harshest = scenario(registry, arguments, (&pointer, &scale.value(scale.steps())))?;
    many::warn_of_missing_hypothesis(&harshest, output);
    let open = |folder: &PathBuf| ResultsFolder::open(folder, Layout::Tolerance, false, output);
    let folder = arguments.out.as_ref().map(open).transpose()?;
    let mut search = Search::new(scale.steps());
    // The error probabilities of the tests add up, so divide the allowed one among the points.
    let error = (1.0 - arguments.effort.confidence) / search.points() as f64;
    let test = SequentialTest::new(arguments.holding - arguments.margin, arguments.holding, error);
    let mut points = Vec::new();
    let mut is_interrupted = false;
    // The runs of the tolerated points, each with its step as its point.
    let mut tolerated = Vec::new();
    let origin = |value: &str| {
        let changes = arguments.changes.iter().cloned().chain([format!("{pointer}={value}")]);
        (arguments.scenario.clone(), changes.collect())
    };
    while let Some(step) = search.next() {
        let value = scale.value(step);
        let (rows, endurance) = match point(registry, arguments, test, (&pointer, &value))? {
            Tried::Decided(rows, endurance) => (rows, endurance),
            Tried::Interrupted => {
                is_interrupted = true;
                break;
            }
            Tried::Stopped(error) => return many::stopped(&error, |_| origin(&value), arguments.format, output),
        };
        output.hint(&format!("{pointer} = {value}: {} after {}", endurance.name(), counted(rows.len(), "run")));
        search.record(step, endurance);
        let confidence = arguments.effort.confidence;
        points.push((step, TestedPoint::new(value, endurance, rows.values(), confidence)));
        if endurance == Endurance::Tolerated {
            tolerated.extend(rows.into_values().map(|row| Row { point: step as usize, ..row }));
        }
    }
    points.arrange_by_key(|&(step, _)| step);
    let place = |step: u64| points.iter().position(|&(tested, _)| tested == step);
    let cliff = search.cliff().and_then(|(below, above)| place(below).zip(place(above)));
    let tolerance = ToleranceResult {
        pointer: pointer.clone(),
        wanted: arguments.holding,
        margin: arguments.margin,
        points: points.into_iter().map(|(_, point)| point).collect(),
        cliff,
        is_interrupted,
    };
    show(arguments, &tolerance, folder, output);
    many::warn_of_omissions(tolerated.iter(), |step| origin(&scale.value(step as u64)), output);
    Ok(if is_interrupted { INTERRUPTED } else { exit_code(&tolerance) })
}

/// Writes and prints the result.
fn show(
    arguments: &TolerateArguments,
    tolerance: &ToleranceResult,
    folder: Option<ResultsFolder>,
    output: &mut Output<'_>,
) {
    let subject = SummarySubject {
        program: &output.program.clone(),
        scenario: &arguments.scenario,
        changes: &output.summary_changes(&arguments.changes),
        confidence: arguments.effort.confidence,
        wanted_width: many::WANTED_WIDTH,
        tells_figures: false,
    };
    let document = format!("{:#}\n", tolerance_document(subject, tolerance));
    if let Some(folder) = folder {
        folder.replace(tolerance.is_interrupted, output, |staging| {
            staging.write(TOLERANCE_TABLE, tolerance_table(tolerance))?;
            staging.write(TOLERANCE, &document)
        });
    }
    match arguments.format {
        OutputFormat::Json => output.say(&document),
        OutputFormat::Human => output.say(&tolerance_story(subject, tolerance)),
    }
}

fn exit_code(tolerance: &ToleranceResult) -> u8 {
    let first = |endurance| tolerance.points.first().is_some_and(|point| point.endurance == endurance);
    if first(Endurance::Broken) {
        1
    } else if tolerance.points.iter().any(|point| point.endurance == Endurance::Tolerated) {
        0
    } else {
        3
    }
}

/// The results of the runs of a point.
enum Tried {
    /// The runs that decided the point, and the decision.
    Decided(Rows, Endurance),
    Interrupted,
    Stopped(crate::explore::SweepError),
}

/// Runs successive seeds with a value until the sequential test decides. Later runs are dropped, so the outcome does not depend
/// on the number of parallel runs.
fn point(
    registry: &Registry,
    arguments: &TolerateArguments,
    test: SequentialTest,
    set: (&str, &str),
) -> Result<Tried, CommandError> {
    let sweep = Sweep {
        points: vec![GridPoint { values: Vec::new(), scenario: scenario(registry, arguments, set)? }],
        seeds: arguments.seeds.clone(),
        shard: Shard::WHOLE,
        recheck_one_in: arguments.effort.recheck_one_in(),
        detail: Detail::default(),
    };
    many::bounded(&sweep)?;
    let (mut rows, mut trial, mut heard, mut decided) = (Rows::new(), Trial::new(test), 0, None);
    let progress = many::progress(sweep.len());
    let ended = many::make(&sweep, &arguments.effort, &BTreeSet::new(), &progress, |row| {
        rows.insert(row.index, row);
        while let (None, Some(row)) = (decided, rows.get(&heard)) {
            decided = trial.add(row);
            heard += 1;
        }
        if decided.is_some() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    })?;
    progress.finish_and_clear();
    rows.retain(|&index, _| index < heard);
    Ok(match (decided, ended.error) {
        (Some(endurance), _) => Tried::Decided(rows, endurance),
        (None, Some(error)) => Tried::Stopped(error),
        (None, None) if ended.is_interrupted => Tried::Interrupted,
        (None, None) if rows.values().all(|row| row.verdict == Verdict::Inconclusive.name()) => {
            Tried::Decided(rows, Endurance::Untested)
        }
        (None, None) => Tried::Decided(rows, Endurance::Undecided),
    })
}

/// The scenario with a value set.
fn scenario(
    registry: &Registry,
    arguments: &TolerateArguments,
    (pointer, value): (&str, &str),
) -> Result<Scenario, CommandError> {
    let set = [(crate::scenario::pointer_of(pointer), value.to_owned())];
    files::varied(registry, &arguments.scenario, &arguments.changes, &set)
}

/// Parses --vary into the pointer and its scale of values.
fn vary(arguments: &TolerateArguments) -> Result<(String, Scale), CommandError> {
    let varied = &arguments.varied;
    let wrong = |says: String| CommandError::usage(format!("error: --vary {varied}: {says}"));
    let (pointer, range) =
        varied.split_once('=').ok_or_else(|| wrong("write /pointer=FROM..TO, as in /network/loss=0%..20%".into()))?;
    check_pointer(pointer).map_err(wrong)?;
    let scale = Scale::parse(range, arguments.steps).map_err(wrong)?;
    Ok((pointer.to_owned(), scale))
}
