//! Shared parts of the commands that make many runs: options, progress, interruption, exit codes.

use std::collections::BTreeSet;
use std::num::NonZeroU64;
use std::ops::{ControlFlow, Deref, Range};
use std::sync::atomic::Ordering;
use std::time::Duration;

use clap::Args;
use indicatif::{ProgressBar, ProgressStyle};

use partita_explore::endless_code::note_refutation;
use partita_explore::{Discord, Measure, Row, Rows, Sweep, SweepError};
use partita_report::{omissions_sentence, shell_word, starvation_sentence};
use partita_scenario::Scenario;

use super::ending::interrupted;
use super::nondeterminism::{self, DivergentRuns};
use super::output::{CommandError, CommandResult, Output, OutputFormat};
use super::timed::quietly;

/// The option `--jobs`.
#[derive(Args, Clone)]
pub(super) struct Jobs {
    /// The number of parallel runs; by default one per core.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..))]
    pub(super) jobs: Option<u16>,
}

impl Jobs {
    pub(super) fn count(&self) -> usize {
        let cores = || std::thread::available_parallelism().map_or(1, std::num::NonZeroUsize::get);
        self.jobs.map_or_else(cores, usize::from)
    }
}

/// How runs are made and judged.
#[derive(Args)]
pub(super) struct Effort {
    #[command(flatten)]
    pub(super) parallel: Jobs,
    /// Checks determinism by repeating the first seed and one in N others; 0 turns that off.
    #[arg(long, value_name = "N", default_value_t = 20)]
    recheck: u64,
    /// The confidence level of the intervals.
    #[arg(long, value_name = "SHARE", default_value = "0.95", value_parser = share)]
    pub(super) confidence: f64,
}

impl Effort {
    pub(super) fn jobs(&self) -> usize {
        self.parallel.count()
    }

    pub(super) fn recheck_one_in(&self) -> Option<NonZeroU64> {
        NonZeroU64::new(self.recheck)
    }
}

/// The default target width of confidence intervals.
pub(super) const WANTED_WIDTH: f64 = 0.01;

/// The options for the precision of a sweep's summary.
#[derive(Args)]
pub(super) struct Precision {
    /// The target width of intervals, for the estimate of the runs needed: absolute for shares, relative for other means.
    #[arg(long, value_name = "WIDTH", default_value_t = WANTED_WIDTH, value_parser = share)]
    pub(super) width: f64,
    /// Also prints the mean of every figure.
    #[arg(long)]
    pub(super) figures: bool,
}

/// How a batch of runs ended.
#[derive(Default)]
pub(super) struct BatchEnd {
    /// The error that ended the batch early, if any.
    pub(super) error: Option<SweepError>,
    pub(super) is_interrupted: bool,
    pub(super) elapsed: Duration,
}

/// Executes the runs of a sweep that are not in `done` and passes each row to `row`, until `row` breaks or the process is
/// interrupted.
pub(super) fn make(
    sweep: &Sweep,
    jobs: usize,
    done: &BTreeSet<u64>,
    progress: &ProgressBar,
    mut row: impl FnMut(Row) -> ControlFlow<()>,
) -> Result<BatchEnd, CommandError> {
    let interrupted = interrupted();
    let mut has_enough = false;
    let counted = |finished: Row| {
        if finished.class.is_some() {
            note_refutation(|| format!("the run of seed {}.", finished.seed));
        }
        progress.inc(1);
        let flow = row(finished);
        has_enough |= flow.is_break();
        flow
    };
    let (outcome, elapsed) = quietly(|| Ok(sweep.run(jobs, done, interrupted, counted)))?;
    let error = outcome.err();
    let is_interrupted = interrupted.load(Ordering::Relaxed) && !has_enough && error.is_none();
    Ok(BatchEnd { error, is_interrupted, elapsed })
}

/// Reports the error that ended a sweep early. `origin` returns the scenario name and the overrides of a point.
pub(super) fn stopped(
    error: &SweepError,
    origin: impl FnOnce(usize) -> (String, Vec<String>),
    format: OutputFormat,
    output: &mut Output<'_>,
) -> CommandResult {
    match error {
        SweepError::Run(error) => Err(CommandError::usage(format!("error: this scenario cannot run: {error}"))),
        SweepError::Nondeterministic(discord) => {
            let Discord { point, runs: [one, other], difference, .. } = &**discord;
            let (name, changes) = origin(*point);
            let again = nondeterminism::again(output, &name, one.seed, &changes);
            let divergent = DivergentRuns { name: &name, changes: &changes, runs: [one, other], found: difference };
            Ok(nondeterminism::report(divergent, Some(&again), format, output))
        }
    }
}

/// Warns if runs hold although a check left something out, with the command that shows the first. `origin` is as for [`stopped`].
pub(super) fn warn_of_omissions(
    rows: impl Iterator<Item = impl Deref<Target = Row>> + Clone,
    origin: impl Fn(usize) -> (String, Vec<String>),
    output: &mut Output<'_>,
) {
    let marked = rows.clone().filter(|row| row.measure(Row::NOT_JUDGED) != Measure::Nothing);
    let Some(first) = marked.clone().next() else { return };

    let (name, changes) = origin(first.point);
    let seed = first.seed.to_string();
    let words = [&output.program, "run", &name, "--seed", &seed].into_iter().chain(output.options_with(&changes));
    let command = words.map(shell_word).collect::<Vec<_>>().join(" ");

    let sentence = omissions_sentence(marked.count() as u64, rows.count() as u64);
    output.hint(&format!("warning: {sentence}; see {command}"));
}

/// Warns if the faults of most runs left nothing running.
pub(super) fn warn_of_starvation(rows: &Rows, output: &mut Output<'_>) {
    let starved = rows.iter().filter(|row| row.measure(Row::STARVED) != Measure::Nothing).count();
    if let Some(sentence) = starvation_sentence(starved as u64, rows.len() as u64) {
        output.hint(&format!("warning: {sentence}; `{} hunt` lets faults alternate with progress", output.program));
    }
}

/// Warns that a search for refutations is nearly vacuous if its scenario has no hypothesis.
pub(super) fn warn_of_missing_hypothesis(scenario: &Scenario, output: &mut Output<'_>) {
    if scenario.only_measures() {
        output.hint("warning: the scenario only measures, so every run that reaches its end holds; add a hypothesis");
    }
}

/// The maximum number of runs in a sweep. More are assumed to be a mistake.
pub(super) const MOST_RUNS: u64 = 1 << 32;

/// Refuses a sweep that is empty or has too many runs ever to finish.
pub(super) fn bounded(sweep: &Sweep) -> Result<(), CommandError> {
    let (points, seeds) = (sweep.points.len(), sweep.seeds.end.saturating_sub(sweep.seeds.start));
    if sweep.len() > MOST_RUNS {
        let of_points = if points == 1 { String::new() } else { format!(" at each of {points} points") };
        return Err(CommandError::usage(format!(
            "error: {seeds} seeds{of_points} are too many: a sweep has at most {MOST_RUNS} runs"
        )));
    }
    if sweep.is_empty() { Err(CommandError::usage("error: there is no seed to run")) } else { Ok(()) }
}

/// Returns the exit code of a completed batch, which is that of its worst verdict.
pub(super) fn exit_code(rows: &Rows) -> u8 {
    let any = |verdict: &str| rows.iter().any(|row| row.verdict == verdict);
    if any("refuted") {
        1
    } else if any("inconclusive") || rows.is_empty() {
        3
    } else {
        0
    }
}

/// Returns a progress bar with the rate and the remaining time. It is shown only on a terminal.
pub(super) fn progress(runs: u64) -> ProgressBar {
    let style = ProgressStyle::with_template("{bar:40} {pos}/{len} runs, {per_sec}, {eta} left");
    ProgressBar::new(runs).with_style(style.expect("the template is right"))
}

pub(super) fn seeds(text: &str) -> Result<Range<u64>, String> {
    let parsed = text.split_once("..").and_then(|(from, to)| Some(from.parse().ok()?..to.parse().ok()?));
    let range: Range<u64> = parsed.ok_or("write A..B, as in 0..1000")?;
    if range.is_empty() { Err("the range is empty: its end is exclusive".to_owned()) } else { Ok(range) }
}

pub(super) fn share(text: &str) -> Result<f64, String> {
    let parsed: f64 = text.parse().map_err(|_| "write a number between 0 and 1")?;
    if parsed > 0.0 && parsed < 1.0 { Ok(parsed) } else { Err("it must be between 0 and 1".to_owned()) }
}
