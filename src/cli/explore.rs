//! `partita explore`: every run of a small scenario within a bound of deviations.

use std::path::PathBuf;
use std::sync::atomic::Ordering;

use clap::Args;

use partita_check::Verdict;
use partita_explore::{Exhaustive, Exploration, Extent, FoundFailure};
use partita_kernel::Span;
use partita_report::{Caveats, exploration_document, exploration_story};
use partita_scenario::{Registry, duration};

use super::ending::{INTERRUPTED, interrupted};
use super::files::{self, Chosen};
use super::layout::{self, EXPLORATION, Layout};
use super::many::{self, progress};
use super::output::{CommandError, CommandResult, Output, OutputFormat};
use super::results_folder::ResultsFolder;

/// Systematically explores the schedules of a small scenario, up to a bound.
///
/// A deviation delays a message until after the next event at its receiver (at the same instant; with --deliveries a little later),
/// or starts a fault of --move at another instant. Exit code: 1 if any run is refuted; 3 if any is inconclusive, the budget is
/// spent, or no deviation is possible; 0 if every run within the bound holds; 130 if interrupted.
#[derive(Args)]
pub(super) struct ExploreArguments {
    #[command(flatten)]
    chosen: Chosen,
    /// The maximum number of deviations in a run.
    #[arg(long, value_name = "D", default_value_t = 2)]
    bound: u32,
    /// The maximum number of runs.
    #[arg(long, value_name = "RUNS", default_value_t = 10_000, value_parser = clap::value_parser!(u64).range(1..))]
    budget: u64,
    /// Also delays a message past events at its receiver that are up to this much later, such as 2ms.
    #[arg(long, value_name = "WITHIN", value_parser = within)]
    deliveries: Option<Span>,
    /// Also tries to start the fault with this id at each event of its target nodes.
    #[arg(long = "move", value_name = "FAULT")]
    moved: Vec<String>,
    /// The folder for results: exploration.json, and the first run of each kind of failure as a scenario.
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    /// The output format.
    #[arg(long, value_enum, default_value = "human")]
    format: OutputFormat,
}

fn within(text: &str) -> Result<Span, String> {
    duration(text).map_err(|error| error.to_string())
}

pub(super) fn explore(registry: &Registry, arguments: &ExploreArguments, output: &mut Output<'_>) -> CommandResult {
    let ExploreArguments { chosen, bound, budget, moved, .. } = arguments;
    let (scenario, seed) = chosen.read(registry)?;
    super::programs::refuse_search("explore", &scenario)?;
    let open = |folder: &PathBuf| ResultsFolder::open(folder, Layout::Exploration, false, output);
    let folder = arguments.out.as_ref().map(open).transpose()?;
    let name = &chosen.scenario;
    let exhaustive =
        Exhaustive { seed, bound: *bound, budget: *budget, within: arguments.deliveries.unwrap_or_default(), moved };
    let (is_interrupted, bar) = (interrupted(), progress(*budget));
    let is_over = || is_interrupted.load(Ordering::Relaxed);
    let mut caveats = Caveats::default();
    let explored = exhaustive.explore(&scenario, &is_over, &mut |run| {
        bar.inc(1);
        caveats.merge(Caveats::of(run));
    });
    bar.finish_and_clear();
    let found = explored.map_err(|error| CommandError::usage(format!("error: cannot explore {name}: {error}")))?;
    let files = folder.and_then(|folder| write(&folder, name, *bound, &found, output));
    let files = files.as_deref();
    match arguments.format {
        OutputFormat::Json => output.say(&format!("{:#}\n", exploration_document(name, *bound, &found, files))),
        OutputFormat::Human => {
            let program = output.program.clone();
            output.say(&exploration_story(name, *bound, &found, &program, files));
        }
    }
    many::warn_of_missing_hypothesis(&scenario, output);
    caveats.omissions().iter().for_each(|warning| output.hint(&format!("warning: {warning}")));
    if found.is_without_choice() {
        output.hint(match arguments.deliveries {
            None => "nothing was explored: allow late messages (--deliveries 2ms), or another start of a fault (--move FAULT)",
            Some(_) => "nothing was explored: no message could be late, and those on `fifo` links never are",
        });
    }
    Ok(exit_code(&found))
}

fn exit_code(found: &Exploration) -> u8 {
    let any = |code: u8| found.failures.iter().any(|found| found.first.verdict.exit_code() == code);
    let inconclusive = Verdict::Inconclusive.exit_code();
    match found.extent {
        Extent::Interrupted => INTERRUPTED,
        _ if any(1) => 1,
        Extent::BudgetSpent => inconclusive,
        Extent::Exhausted if any(inconclusive) || found.is_without_choice() => inconclusive,
        Extent::Exhausted => 0,
    }
}

/// Writes the results. Returns the paths of the failing scenarios, if they were written.
fn write(
    folder: &ResultsFolder,
    name: &str,
    bound: u32,
    found: &Exploration,
    output: &mut Output<'_>,
) -> Option<Vec<String>> {
    let mut paths = Vec::new();
    let is_written = folder.replace(found.extent == Extent::Interrupted, output, |staging| {
        for FoundFailure { failure, first, .. } in &found.failures {
            let file = layout::safe_name(&format!("{}-{}.json", failure.name(), failure.class));
            staging.write(&file, format!("{:#}\n", first.resolved))?;
            paths.push(files::operand(&folder.path.join(file).display().to_string()));
        }
        staging.write(EXPLORATION, format!("{:#}\n", exploration_document(name, bound, found, Some(&paths))))
    });
    is_written.then_some(paths)
}
