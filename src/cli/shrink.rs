//! `partita shrink`: reduction of a failing run to its cause.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;
use std::time::Duration;

use clap::Args;
use indicatif::{ProgressBar, ProgressStyle};
use serde_json::{Value, json};

use partita_check::{Verdict, by_number, counted};
use partita_explore::origin::Origin;
use partita_explore::{FailureGroup, Rows, ShrinkError, Shrinking, Shrunk, Size, Summary, Sweep};
use partita_kernel::Span;
use partita_report::{integer, other_run_note, shell_word, shrunk_story};
use partita_scenario::{Registry, Run, RunError, Scenario};

use super::destinations::Destination;
use super::ending::{INTERRUPTED, TimeLimit, interrupted};
use super::files::{self, Chosen};
use super::layout::{self, SHRUNK};
use super::output::{CommandError, CommandResult, Output};
use super::{backups, inputs, writing};

/// Reduces a failing run to a minimal scenario.
///
/// The result fails with the same check and class, and lists its faults and operations explicitly, except the items of batch jobs.
/// Exit code: 0 if it is written, 2 if the run does not fail; 130 if interrupted, with the result so far.
#[derive(Args)]
pub(super) struct ShrinkArguments {
    #[command(flatten)]
    chosen: Chosen,
    /// The output file for the minimal scenario.
    #[arg(long, value_name = "SMALLER.json")]
    out: PathBuf,
    /// The maximum number of runs, such as 500 or "500 runs"; or a time limit instead, such as 60s. By default 2000 runs, or 40
    /// with real processes.
    #[arg(long, value_name = "RUNS|DURATION", value_parser = budget)]
    budget: Option<ShrinkLimits>,
    /// A time limit in addition to the run limit, such as 60s.
    #[arg(long, value_name = "DURATION", value_parser = duration)]
    time: Option<Span>,
    /// Also accepts an inconclusive run, and preserves the reason why it is inconclusive.
    #[arg(long)]
    inconclusive: bool,
    /// Keeps the value at this JSON Pointer, such as /clients/repairer or /faults/2. Positions in lists are those of the original
    /// scenario. May be repeated.
    #[arg(long = "pin", value_name = "/POINTER")]
    pins: Vec<String>,
}

/// How much shrinking may cost.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum ShrinkLimits {
    Runs(u64),
    Time(Span),
}

fn budget(text: &str) -> Result<ShrinkLimits, String> {
    let number = text.strip_suffix("runs").or_else(|| text.strip_suffix("run")).map_or(text, str::trim_end);
    match (number.parse(), duration(text)) {
        (Ok(0), _) => Err("at least one run is needed".to_owned()),
        (Ok(runs), _) => Ok(ShrinkLimits::Runs(runs)),
        (Err(_), Ok(time)) => Ok(ShrinkLimits::Time(time)),
        (Err(_), Err(_)) => Err("write a number of runs, as in 2000, or a duration, as in 60s".to_owned()),
    }
}

pub(super) fn duration(text: &str) -> Result<Span, String> {
    partita_scenario::duration(text).map_err(|error| error.to_string())
}

/// The time between two lines of progress outside a terminal.
const LINES_APART: Duration = Duration::from_secs(15);

pub(super) fn run(registry: &Registry, arguments: &ShrinkArguments, output: &mut Output<'_>) -> CommandResult {
    let Chosen { scenario: name, seed, changes } = &arguments.chosen;
    let (document, scenario) = files::with_document(registry, name, changes)?;
    let seed = seed.unwrap_or(scenario.seed);
    Destination::scenario("--out", &arguments.out).check()?;
    let (runs, limit) = match arguments.budget {
        None => (Shrinking::usual_budget(&scenario), None),
        Some(ShrinkLimits::Runs(runs)) => (runs, None),
        Some(ShrinkLimits::Time(time)) => (u64::MAX, Some(time)),
    };
    let time = TimeLimit::new(limit.into_iter().chain(arguments.time).min());
    let scenario = scenario.cancelled_by(time.cancelled());
    let is_over = || time.is_over();
    let is_untested = Cell::new(false);
    let judge = |run: &Run| {
        let is_inconclusive = run.verdict == Verdict::Inconclusive && !arguments.inconclusive;
        is_untested.set(is_inconclusive);
        partita_explore::Failure::of_run(run).filter(|_| !is_inconclusive)
    };
    let progress = Progress::new(&scenario, limit.is_none().then_some(runs));
    let watch = |runs, size| progress.show(runs, size);
    let shrinking = Shrinking { judge: &judge, is_over: &is_over, watch: &watch, ..Shrinking::new(registry, runs) };
    let outcome = shrinking.shrink_pinned(&scenario, seed, &arguments.pins);
    progress.bar.finish_and_clear();
    let is_interrupted = interrupted().load(Ordering::Relaxed);
    if let (Err(ShrinkError::Run(RunError::Cancelled)), true) = (&outcome, is_interrupted) {
        output.hint(&format!("interrupted before the first run of {name} ended: nothing was written"));
        return Ok(INTERRUPTED);
    }
    let shrunk = outcome.map_err(|error| match error {
        ShrinkError::Holds if is_untested.get() => CommandError::usage(format!(
            "error: {name} is inconclusive under seed {seed}: nothing was tested, so there is no failure \
             to shrink; --inconclusive shrinks the inconclusive run"
        )),
        ShrinkError::Holds => CommandError::usage(format!(
            "error: {name} holds under seed {seed}: only a run that fails can be shrunk; `hunt` and `sweep` find failing \
             seeds"
        )),
        ShrinkError::Run(RunError::Cancelled) => {
            CommandError::usage(format!("error: the time limit expired before the first run of {name} ended"))
        }
        error => CommandError::usage(format!("error: cannot shrink {name}: {error}")),
    })?;
    let shrunk = shrunk.map_err(|says| CommandError::usage(format!("error: --pin {says}")))?;
    output.say(&format!("{}{}\n", shrunk_story(&shrunk), other_run_note(&shrunk, seed).unwrap_or_default()));
    let kept = Origin::of_shrunk(&document, &scenario, seed).written_into(&shrunk.scenario);
    backups::write_failure(&arguments.out, &kept, output)?;
    let out = files::operand(&arguments.out.display().to_string());
    let again = [&output.program, "run", &out].into_iter().chain(output.options_with(&[]));
    output.say(&format!("again:    {}\n", again.map(shell_word).collect::<Vec<_>>().join(" ")));
    if is_interrupted {
        output.hint(&format!("interrupted: the result so far is in {out}; shrink that file to continue"));
        return Ok(INTERRUPTED);
    }
    Ok(0)
}

/// Shrinks a run within the default budget, or until the user interrupts.
pub(super) fn with_progress(
    registry: &Registry,
    scenario: &Scenario,
    shrink: impl FnOnce(&Shrinking<'_>) -> Result<Shrunk, ShrinkError>,
) -> Result<Shrunk, ShrinkError> {
    /// Real processes make these in about half a minute. `partita shrink` goes on from there.
    const MOST_SYSTEM_CALLS: u64 = 1_000_000;

    let budget = Shrinking::usual_budget(scenario);
    let progress = Progress::new(scenario, Some(budget));
    let watch = |runs, size| progress.show(runs, size);
    let is_over = || interrupted().load(Ordering::Relaxed);

    let outcome = shrink(&Shrinking {
        most_system_calls: MOST_SYSTEM_CALLS,
        is_over: &is_over,
        watch: &watch,
        ..Shrinking::new(registry, budget)
    });
    progress.bar.finish_and_clear();
    outcome
}

/// Shows how far shrinking has come, as a bar in a terminal.
struct Progress {
    bar: ProgressBar,
    /// Whether a line now and then takes the place of the bar. The code of a user may need minutes.
    prints_lines: bool,
    next_line: Cell<Duration>,
}

impl Progress {
    /// `runs` is the limit on runs, if there is one.
    fn new(scenario: &Scenario, runs: Option<u64>) -> Self {
        let of = if runs.is_some() { "{bar:40} {pos} of at most {len} runs" } else { "{spinner} {pos} runs" };
        let style =
            ProgressStyle::with_template(&format!("{of}, {{per_sec}}; {{msg}}")).expect("the template is right");
        let bar = runs.map_or_else(ProgressBar::new_spinner, ProgressBar::new).with_style(style);
        Self { prints_lines: bar.is_hidden() && scenario.may_run_own_code(), bar, next_line: Cell::new(LINES_APART) }
    }

    fn show(&self, runs: u64, size: Size) {
        self.bar.set_position(runs);
        self.bar.set_message(format!("left: {size}"));

        let elapsed = self.bar.elapsed();
        if self.prints_lines && elapsed >= self.next_line.get() {
            self.next_line.set(elapsed + LINES_APART);
            let limit = self.bar.length().map(|limit| format!(" of at most {limit}")).unwrap_or_default();
            _ = writeln!(std::io::stderr(), "shrinking: {runs}{limit} runs; left: {size}");
        }
    }
}

/// A group of runs with the same failure, and the shrunk run of its lowest seed.
pub(super) struct Reduced {
    point: usize,
    group: FailureGroup,
    shrunk: Shrunk,
    file: PathBuf,
}

/// Shrinks the lowest seed of each group of refuted runs, at each point of a sweep, into files in the sweep's folder. Files
/// from an earlier command are removed once all groups are shrunk.
pub(super) fn lowest_of_groups(
    registry: &Registry,
    folder: &Path,
    sweep: &Sweep,
    rows: &Rows,
    output: &mut Output<'_>,
) -> Result<Vec<Reduced>, CommandError> {
    let mut earlier: BTreeSet<PathBuf> = layout::shrunk_failures(folder).map(|name| folder.join(name)).collect();
    let folder = folder.join(SHRUNK);
    writing::create_folder(&folder)?;
    let (mut reduced, mut left) = (Vec::new(), 0);
    let is_over = || interrupted().load(Ordering::Relaxed);
    for (number, point) in sweep.points.iter().enumerate() {
        // The confidence level is arbitrary: it affects only intervals, and failure groups have none.
        let groups = Summary::of(rows.of_point(number, sweep.seeds_per_point()), 0.95).failures;
        for group in groups.into_iter().filter(|group| group.failure.class != Verdict::Inconclusive.name()) {
            if is_over() {
                left += 1;
                continue;
            }
            let seed = group.lowest_seed;
            let partita_explore::Failure { class, anomaly, .. } = &group.failure;
            let check = group.failure.name();
            let kind = anomaly.as_ref().map_or_else(String::new, |anomaly| format!("-{anomaly}"));
            let name = format!("point-{number}-{check}-{class}{kind}-seed-{seed}.json");
            let file = folder.join(layout::safe_name(&name));
            // An earlier result for this failure is better than a partial one, or none.
            let has_earlier = earlier.remove(&file);
            match with_progress(registry, &point.scenario, |shrinking| shrinking.shrink(&point.scenario, seed)) {
                Ok(_) if has_earlier && is_over() => left += 1,
                Ok(shrunk) => {
                    let kept = Origin::of_resolved(&point.scenario, seed).written_into(&shrunk.scenario);
                    backups::write_failure(&file, &kept, output)?;
                    reduced.push(Reduced { point: number, group, shrunk, file });
                }
                Err(error) => output.hint(&format!("seed {seed} cannot be shrunk: {error}")),
            }
        }
    }
    if is_over() {
        output.hint(&format!(
            "interrupted: {} {} not shrunk, and the last one may be only partly shrunk",
            counted(left, "failure"),
            by_number(left, "was", "were")
        ));
    } else {
        for file in earlier.iter().filter(|file| !inputs::is_input(file)) {
            if backups::is_untouched_failure(file) {
                writing::remove(file)?;
            } else {
                backups::note_left_in_place(file, output);
            }
        }
    }
    Ok(reduced)
}

impl Reduced {
    /// Describes the size of the shrunk scenario, and the command that runs it.
    pub(super) fn story(&self, output: &Output<'_>) -> String {
        let Self { group: FailureGroup { failure, lowest_seed, .. }, shrunk, file, .. } = self;
        let file = files::operand(&file.display().to_string());
        let command = [&output.program, "run", &file].into_iter().chain(output.options_with(&[]));
        format!(
            "shrunk: {failure}, seed {lowest_seed}: {} left of {}\n    {}\n",
            shrunk.after,
            shrunk.before,
            command.map(shell_word).collect::<Vec<_>>().join(" ")
        )
    }

    pub(super) fn document(&self) -> Value {
        let Self { point, group, shrunk, file } = self;
        json!({
            "point": point,
            "check": group.failure.name(),
            "class": group.failure.class,
            "anomaly": group.failure.anomaly,
            "seed": integer(group.lowest_seed),
            "file": file,
            "runs": shrunk.runs,
            "faults": shrunk.after.faults,
            "operations": shrunk.after.operations,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_budget_counts_runs_or_time() {
        let check = |text: &str, expected: Result<ShrinkLimits, &str>| {
            assert_eq!(budget(text), expected.map_err(str::to_owned), "{text}");
        };
        check("2000", Ok(ShrinkLimits::Runs(2_000)));
        check("2000 runs", Ok(ShrinkLimits::Runs(2_000)));
        check("1 run", Ok(ShrinkLimits::Runs(1)));
        check("90s", Ok(ShrinkLimits::Time(Span::from_secs(90))));
        check("0", Err("at least one run is needed"));
        for wrong in ["", "many", "runs", "-1", "5 hops"] {
            check(wrong, Err("write a number of runs, as in 2000, or a duration, as in 60s"));
        }
    }
}
