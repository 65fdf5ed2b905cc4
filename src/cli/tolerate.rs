//! `partita tolerate`: the threshold at which a system's hypothesis fails.

use std::collections::BTreeSet;
use std::ops::{ControlFlow, Range};
use std::path::PathBuf;

use clap::Args;

use partita_check::{Verdict, counted};
use partita_explore::{
    Endurance, GridPoint, Row, Rows, Scale, Search, SequentialTest, Sweep, TestedPoint, ToleranceResult, Trial,
};
use partita_kernel::Arrange;
use partita_report::{SummarySubject, tolerance_document, tolerance_story, tolerance_table};
use partita_scenario::{Registry, Scenario, check_pointer};

use super::ending::INTERRUPTED;
use super::files::ChangedFile;
use super::grid;
use super::layout::{Layout, TOLERANCE, TOLERANCE_TABLE};
use super::many::{self, Effort};
use super::output::{CommandError, CommandResult, Output, OutputFormat};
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

pub(super) fn tolerate(registry: &Registry, arguments: &TolerateArguments, output: &mut Output<'_>) -> CommandResult {
    let (pointer, scale) = vary(arguments)?;
    if arguments.margin >= arguments.holding {
        return Err(CommandError::usage("error: --margin must be smaller than --holding"));
    }
    // Errors at the far end of the range, and in the folder, are reported before the first run.
    let file = varied_file(registry, arguments, &pointer, &scale)?;
    let harshest = scenario_at(registry, &file, &pointer, &scale.value(scale.steps()))?;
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
    // The values at which a fault is neutral, and therefore muted.
    let mut neutral = BTreeSet::new();
    let origin = |value: &str, is_neutral: bool| {
        let mut changes = grid::with_muting(&arguments.changes, is_neutral);
        changes.push(format!("{pointer}={value}"));
        (arguments.scenario.clone(), changes)
    };
    while let Some(step) = search.next() {
        let value = scale.value(step);
        let scenario = scenario_at(registry, &file, &pointer, &value)?;
        let is_neutral = !scenario.neutral_faults().is_empty();
        neutral.extend(is_neutral.then(|| value.clone()));

        let (rows, endurance) = match point(scenario, arguments, test)? {
            Tried::Decided(rows, endurance) => (rows, endurance),
            Tried::Interrupted => {
                is_interrupted = true;
                break;
            }
            Tried::Stopped(error) => {
                return many::stopped(&error, |_| origin(&value, is_neutral), arguments.format, output);
            }
        };
        output.hint(&format!("{pointer} = {value}: {} after {}", endurance.name(), counted(rows.len(), "run")));
        search.record(step, endurance);
        let confidence = arguments.effort.confidence;
        points.push((step, TestedPoint::new(value, endurance, rows.iter(), confidence)));
        if endurance == Endurance::Tolerated {
            tolerated.extend(rows.iter().map(|row| Row { point: step as usize, ..Row::clone(&row) }));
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
    let fails_when_neutral = |point: &TestedPoint| point.gives_way().is_some() && neutral.contains(&point.value);
    let changes = grid::with_muting(&arguments.changes, tolerance.points.iter().any(fails_when_neutral));
    show(arguments, &changes, &tolerance, folder, output);

    let origin_of_step = |step: usize| {
        let value = scale.value(step as u64);
        origin(&value, neutral.contains(&value))
    };
    many::warn_of_omissions(tolerated.iter(), origin_of_step, output);
    Ok(if is_interrupted { INTERRUPTED } else { exit_code(&tolerance, &neutral) })
}

/// Writes and prints the result.
fn show(
    arguments: &TolerateArguments,
    changes: &[String],
    tolerance: &ToleranceResult,
    folder: Option<ResultsFolder>,
    output: &mut Output<'_>,
) {
    let subject = SummarySubject {
        program: &output.program.clone(),
        scenario: &arguments.scenario,
        changes: &output.summary_changes(changes),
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

/// `neutral` has the values at which a fault was muted. Tolerating only those is a result if another value is broken.
fn exit_code(tolerance: &ToleranceResult, neutral: &BTreeSet<String>) -> u8 {
    let has_limit = tolerance.points.iter().any(|point| point.endurance == Endurance::Broken);
    let counts = |point: &TestedPoint| has_limit || !neutral.contains(&point.value);
    let first = |endurance| tolerance.points.first().is_some_and(|point| point.endurance == endurance);
    if first(Endurance::Broken) {
        1
    } else if tolerance.points.iter().any(|point| point.endurance == Endurance::Tolerated && counts(point)) {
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
    Stopped(partita_explore::SweepError),
}

/// Runs successive seeds with a value until the sequential test decides. Later runs are dropped, so the outcome does not depend
/// on the number of parallel runs.
fn point(scenario: Scenario, arguments: &TolerateArguments, test: SequentialTest) -> Result<Tried, CommandError> {
    let sweep = Sweep {
        recheck_one_in: arguments.effort.recheck_one_in(),
        ..Sweep::new(vec![GridPoint { values: Vec::new(), scenario }], arguments.seeds.clone())
    };
    many::bounded(&sweep)?;
    let (mut rows, mut trial, mut heard, mut decided) = (Rows::default(), Trial::new(test), 0, None);
    let progress = many::progress(sweep.len());
    let ended = many::make(&sweep, arguments.effort.jobs(), &BTreeSet::new(), &progress, |row| {
        rows.insert(row);
        while let (None, Some(row)) = (decided, rows.get(heard)) {
            decided = trial.add(&row);
            heard += 1;
        }
        if decided.is_some() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    })?;
    progress.finish_and_clear();
    rows.truncate(heard);
    Ok(match (decided, ended.error) {
        (Some(endurance), _) => Tried::Decided(rows, endurance),
        (None, Some(error)) => Tried::Stopped(error),
        (None, None) if ended.is_interrupted => Tried::Interrupted,
        (None, None) if rows.iter().all(|row| row.verdict == Verdict::Inconclusive.name()) => {
            Tried::Decided(rows, Endurance::Untested)
        }
        (None, None) => Tried::Decided(rows, Endurance::Undecided),
    })
}

/// Opens the scenario file. Its neutral faults are muted, unless one is neutral at both ends of the range, which is a mistake.
fn varied_file(
    registry: &Registry,
    arguments: &TolerateArguments,
    pointer: &str,
    scale: &Scale,
) -> Result<ChangedFile, CommandError> {
    let file = ChangedFile::open(&arguments.scenario, &arguments.changes)?;
    let muting = file.muting_neutral_faults();
    let last = scenario_at(registry, &muting, pointer, &scale.value(scale.steps()))?;
    let first = scenario_at(registry, &muting, pointer, &scale.value(0))?;

    let is_always_neutral = first.neutral_faults().iter().any(|fault| last.neutral_faults().contains(fault));
    Ok(if is_always_neutral { file } else { muting })
}

/// Returns the scenario with a value of the range set.
fn scenario_at(
    registry: &Registry,
    file: &ChangedFile,
    pointer: &str,
    value: &str,
) -> Result<Scenario, CommandError> {
    let set = [(partita_scenario::pointer_of(pointer), value.to_owned())];
    file.read(registry, file.document.clone(), &set).map(|(_, scenario)| scenario)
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
