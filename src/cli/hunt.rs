//! `partita hunt`: the search for a failure that nobody has written into the file.

use std::ops::ControlFlow::{self, Break, Continue};
use std::ops::Range;
use std::path::PathBuf;
use std::sync::atomic::Ordering;
use std::time::Duration;

use clap::Args;
use indicatif::{ProgressBar, ProgressStyle};
use serde_json::{Value, json};

use partita_check::{Verdict, counted};
use partita_explore::endless_code::note_refutation;
use partita_explore::origin::{FoundBy, Origin};
use partita_explore::{CorpusEntry, Hunt, Shrunk, recheck, repeat_in_full};
use partita_kernel::Span;
use partita_report::{
    HuntReport, WithoutFaultsReport, explanation_of_check, failed_story, integer, other_run_note, shell_word,
    shrunk_steps, wrap,
};
use partita_scenario::{
    Document, FailureWithoutFaults, Needs, Registry, Run, RunError, RunOptions, SIMULATION_REVISION, Scenario,
};

use super::destinations::{self, Destination};
use super::ending::{INTERRUPTED, TimeLimit, interrupted, never_cancelled};
use super::many::{self, Jobs};
use super::nondeterminism::{self, DivergentRuns};
use super::output::{CommandError, CommandResult, Output, OutputFormat};
use super::timed::quietly;
use super::{backups, corpus, design, files, shrink, writing};

/// The number of seeds, unless `--seeds` or `--time` sets the budget.
const SEEDS: u64 = 2_000;
const SEEDS_OF_PROCESSES: u64 = 32;

/// Such a hunt of real processes ends sooner once they have made this many system calls, but not before this many seeds.
const SYSTEM_CALLS: u64 = 1_200_000;
const FEWEST_SEEDS_OF_PROCESSES: u64 = 8;

/// The time between two lines on the progress of real processes, outside a terminal.
const LINES_APART: Duration = Duration::from_secs(30);

/// Combines random faults and loads to find rare bugs that damage data.
///
/// The file needs no faults. It first runs without any, and fails if that refutes an expectation under `always` or `before`. Each seed
/// then draws the faults that the services tolerate, and is judged for safety, invariants, panics and liveness after healing. If the file has an upgrade, the upgraded design is searched too. The first failure is repeated, shrunk and
/// told as a story. Exit code: 0 if none is found; 1 if one is; 3 if
/// most runs are inconclusive; 4 if two runs of a seed differ; 130 if interrupted, with the failure so far.
#[derive(Args, Clone)]
pub(super) struct HuntArguments {
    /// A scenario file, the name of a bundled scenario, or - for standard input.
    #[arg(value_name = "FILE|NAME")]
    scenario: String,
    /// The seeds, without the end; by default 0..2000, 8 to 32 with real processes, or as many as fit into --time.
    #[arg(long, value_name = "A..B", value_parser = many::seeds)]
    seeds: Option<Range<u64>>,
    /// Starts no further seed after this time, such as 60s. A failure is still shrunk.
    #[arg(long, value_name = "DURATION", value_parser = shrink::duration)]
    time: Option<Span>,
    /// Overrides a value of the scenario, such as '/network/loss="5%"', or a parameter, such as rate=80/s. May be repeated.
    #[arg(long = "set", value_name = "/POINTER=JSON")]
    changes: Vec<String>,
    /// Searches the design in which a kept failure was found, instead of that failure. --set then changes the design.
    #[arg(long)]
    design: bool,
    /// Writes the failure as a scenario file, which `run` repeats and `why` repairs.
    #[arg(long, value_name = "BUG.json")]
    out: Option<PathBuf>,
    /// Adds the failure to this corpus, as it was found and as it was shrunk.
    #[arg(long, value_name = "FILE")]
    corpus: Option<PathBuf>,
    /// Reports the failure as it was found.
    #[arg(long)]
    no_shrink: bool,
    #[command(flatten)]
    parallel: Jobs,
    /// The output format.
    #[arg(long, value_enum, default_value = "human")]
    format: OutputFormat,
    /// The folder of `--programs`, which suggested commands repeat.
    #[arg(skip)]
    programs_folder: Option<String>,
    /// Whether neither `--seeds` nor `--time` sets the budget.
    #[arg(skip)]
    has_usual_budget: bool,
}

/// A failure that has been repeated.
struct Catch {
    original: Run,
    original_file: Value,
    shrunk: Option<Shrunk>,
    origin: Origin,
}

impl Catch {
    fn file(&self) -> Value {
        self.origin.written_into(self.shrunk.as_ref().map_or(&self.original_file, |shrunk| &shrunk.scenario))
    }

    fn other_run_note(&self) -> Option<&'static str> {
        other_run_note(self.shrunk.as_ref()?, self.original.seed)
    }

    fn story(&self) -> String {
        match &self.shrunk {
            Some(shrunk) => shrunk_steps(&shrunk.run) + self.other_run_note().unwrap_or_default(),
            None => failed_story(&self.original),
        }
    }
}

pub(super) fn hunt(registry: &Registry, arguments: &HuntArguments, output: &mut Output<'_>) -> CommandResult {
    let (document, scenario) =
        design::searched(registry, &arguments.scenario, &arguments.changes, arguments.design, output)?;
    let upgrades = scenario
        .upgraded_designs(&document, registry)
        .map_err(|says| CommandError::usage(format!("error: {says}")))?;
    let scenario = scenario.under_deep_search(registry);
    output.warn(&scenario.warnings);
    arguments.check_destinations()?;

    let time = arguments.time.map(|time| Span::from_nanos(time.as_nanos() / (1 + upgrades.len() as u64)));
    let usual_seeds = if scenario.has_processes() { SEEDS_OF_PROCESSES } else { SEEDS };
    let seeds = arguments.seeds.clone().unwrap_or(0..if time.is_some() { u64::MAX } else { usual_seeds });
    let programs_folder = output.programs.clone();
    let has_usual_budget = arguments.seeds.is_none() && time.is_none();
    let arguments =
        HuntArguments { time, seeds: Some(seeds), programs_folder, has_usual_budget, ..arguments.clone() };
    let mut report = match hunt_design(registry, &document, &scenario, &arguments, output)? {
        Continue(report) => report,
        Break(exit_code) => return Ok(exit_code),
    };

    for upgrade in upgrades {
        if report.verdict.class().is_some() || interrupted().load(Ordering::Relaxed) {
            break;
        }

        let changes = upgrade.changes.iter().map(|(pointer, json)| format!("{pointer}={json}"));
        let arguments = HuntArguments {
            changes: arguments.changes.iter().cloned().chain(changes).collect(),
            ..arguments.clone()
        };
        let scenario = upgrade.scenario.under_deep_search(registry);
        report = match hunt_design(registry, &upgrade.document, &scenario, &arguments, output)? {
            Continue(upgraded) => report.with_upgrade(&upgrade.service, upgraded),
            Break(exit_code) => return Ok(exit_code),
        };
    }

    match arguments.format {
        OutputFormat::Json => output.say(&format!("{:#}\n", report.document)),
        OutputFormat::Human => output.say(&report.text),
    }
    if interrupted().load(Ordering::Relaxed) {
        output.hint("interrupted: this is the result so far");
        return Ok(INTERRUPTED);
    }
    Ok(report.verdict.exit_code())
}

/// The result of hunting one design, or several.
struct DesignReport {
    verdict: Verdict,
    text: String,
    document: Value,
}

impl DesignReport {
    /// Adds the hunt of an upgraded design. The worse result comes first.
    fn with_upgrade(mut self, service: &str, upgraded: Self) -> Self {
        let mut upgrades = self.document["upgrades"].as_array().cloned().unwrap_or_default();
        let is_worse = upgraded.verdict.class().is_some()
            || self.verdict == Verdict::Holds && upgraded.verdict != Verdict::Holds;
        upgrades.push(
            json!({ "service": service, "verdict": upgraded.verdict.name(), "runs": upgraded.document["runs"] }),
        );

        if is_worse {
            let earlier = counted(self.document["runs"].as_u64().unwrap_or_default(), "seed");
            let note = format!(
                "This is the design after the upgrade of \"{service}\". Before the upgrade, none of {earlier} failed."
            );
            self = Self { text: format!("{}\n{note}\n", upgraded.text), ..upgraded };
        } else {
            self.text += &format!("\nAfter the upgrade of \"{service}\":\n\n{}", upgraded.text);
        }
        self.document["upgrades"] = upgrades.into();
        self
    }
}

/// Searches one design. If two runs of a seed differ, it reports that, and returns the exit code.
fn hunt_design(
    registry: &Registry,
    document: &Document,
    scenario: &Scenario,
    arguments: &HuntArguments,
    output: &mut Output<'_>,
) -> Result<ControlFlow<u8, DesignReport>, CommandError> {
    let time = TimeLimit::new(arguments.time);
    let (without_faults, time_without_faults) = run_without_faults(scenario, &time)?;
    let (hunt, time_of_seeds) = search(scenario, arguments, &time, output)?;
    let mut outcome = HuntOutcome {
        arguments,
        report: HuntReport { scenario, hunt: &hunt },
        elapsed: time_without_faults + time_of_seeds,
        without_faults,
        catch: None,
        doubt: None,
        is_interrupted: false,
    };

    let repeat = || match hunt.found.as_ref().zip(hunt.fingerprint.as_deref()) {
        // The failure is kept even after an interrupt.
        Some(((seed, _), first)) => {
            Some(repeat_in_full(&scenario.clone().cancelled_by(never_cancelled()), *seed, first))
        }
        None if hunt.runs == 0 || interrupted().load(Ordering::Relaxed) => None,
        // A hunt that finds nothing repeats one seed too, because a nondeterministic node makes its result worthless.
        None => {
            let doubtful = if hunt.is_inconclusive() { hunt.inconclusive_seed } else { None };
            Some(recheck(scenario, doubtful.unwrap_or(arguments.seeds().start), true))
        }
    };
    let (repeated, time_of_repeat) = quietly(|| Ok(repeat()))?;
    if hunt.found.is_none() {
        outcome.elapsed += time_of_repeat;
    }

    match repeated {
        Some(Ok((mut run, Some((second, difference))))) => {
            run.verdict = Verdict::Nondeterministic;
            let runs = DivergentRuns {
                name: &arguments.scenario,
                changes: &arguments.changes,
                runs: [&run, &second],
                found: &difference,
            };
            return Ok(Break(nondeterminism::report(runs, None, arguments.format, output)));
        }
        Some(Ok((run, ..))) if hunt.found.is_some() => {
            outcome.catch = Some(keep(registry, document, scenario, run, arguments, output)?)
        }
        Some(Ok((run, ..))) => outcome.doubt = hunt.is_inconclusive().then_some(run),
        None | Some(Err(RunError::Cancelled)) => {}
        Some(Err(error)) => return Err(CommandError::usage(format!("error: this scenario cannot run: {error}"))),
    }

    if let (Some(failure), None) = (&outcome.without_faults, &outcome.catch) {
        keep_without_faults(registry, document, failure, arguments, output)?;
    }

    outcome.is_interrupted = interrupted().load(Ordering::Relaxed);
    let text = outcome.text(&output.program, output.width);
    Ok(Continue(DesignReport { verdict: outcome.verdict(), text, document: outcome.document(&output.program) }))
}

impl HuntArguments {
    fn seeds(&self) -> Range<u64> {
        self.seeds.clone().expect("the command has filled in the default")
    }

    fn check_destinations(&self) -> Result<(), CommandError> {
        let out = self.out.iter().map(|path| Destination::scenario("--out", path));
        let corpus = self.corpus.iter().map(|path| Destination::corpus("--corpus", path));
        destinations::check_all(out.chain(corpus), None, &|_| false)?;
        self.corpus.iter().try_for_each(|path| corpus::check_entries(path))
    }

    fn search_of_same_file(&self, program: &str, command: &str) -> String {
        let changes = self.changes.iter().flat_map(|change| ["--set", change]);
        let options = self.design.then_some("--design").into_iter().chain(changes);
        self.typed([program, command, &self.scenario].into_iter().chain(options))
    }

    /// Returns the command that repeats a run without faults.
    fn run_of_same_file(&self, program: &str, failure: &FailureWithoutFaults) -> String {
        let name = if self.design { format!("{}#{}", self.scenario, files::DESIGN) } else { self.scenario.clone() };
        let options = WithoutFaultsReport(failure).options();
        let changes = self.changes.iter().flat_map(|change| ["--set", change]);
        self.typed([program, "run", &name].into_iter().chain(changes).chain(options.iter().map(String::as_str)))
    }

    fn typed<'w>(&'w self, words: impl IntoIterator<Item = &'w str>) -> String {
        let words = words.into_iter().chain(self.programs_folder.iter().flat_map(|folder| ["--programs", folder]));
        words.map(shell_word).collect::<Vec<_>>().join(" ")
    }
}

/// A cancelled run lets no hunt pass, because no seed starts after it.
fn run_without_faults(
    scenario: &Scenario,
    time: &TimeLimit,
) -> Result<(Option<FailureWithoutFaults>, Duration), CommandError> {
    let scenario = scenario.clone().cancelled_by(time.cancelled());
    quietly(|| match scenario.failure_without_faults(Needs::CAUSES) {
        Err(RunError::Cancelled) => Ok(None),
        result => result,
    })
}

fn search(
    scenario: &Scenario,
    arguments: &HuntArguments,
    time: &TimeLimit,
    output: &mut Output<'_>,
) -> Result<(Hunt, Duration), CommandError> {
    let scenario = scenario.clone().cancelled_by(time.cancelled());
    let seeds = arguments.seeds();

    // The bar draws nothing unless the standard error is a terminal.
    let template = if arguments.time.is_some() {
        "{spinner} {pos} seeds in {elapsed}; {msg}"
    } else {
        "{bar:30} {pos}/{len} seeds, {eta} left; {msg}"
    };
    let all_seeds = seeds.end - seeds.start;
    let bar = ProgressBar::new(all_seeds)
        .with_style(ProgressStyle::with_template(template).expect("the template is right"));
    let mut next_line = Duration::ZERO;
    let wants_more = |hunt: &Hunt| {
        if let Some((seed, failure)) = &hunt.found {
            note_refutation(|| {
                format!("{failure}, under seed {seed}. `--seeds {seed}..{} --no-shrink` reports it.", seed + 1)
            });
        }
        let may_end_sooner = arguments.has_usual_budget && hunt.exercises.are_complete();
        let total = if may_end_sooner { affordable_seeds(hunt).min(all_seeds) } else { all_seeds };
        bar.set_length(total);
        bar.set_position(hunt.runs);
        bar.set_message(counted(hunt.exposure.faults, "fault"));

        if bar.is_hidden()
            && scenario.has_processes()
            && hunt.found.is_none()
            && hunt.runs < total
            && bar.elapsed() >= next_line
        {
            next_line = bar.elapsed() + LINES_APART;
            output.hint(&progress_line(hunt.runs, arguments.time.is_none().then_some(total), bar.elapsed()));
        }
        hunt.runs < total
    };

    let result =
        quietly(|| Hunt::run_while(&scenario, seeds, arguments.parallel.count(), &|| time.is_over(), wants_more));
    bar.finish_and_clear();
    result
}

/// Returns the number of seeds that the usual budget allows, if the further ones cost as much as those so far.
fn affordable_seeds(hunt: &Hunt) -> u64 {
    let affordable = (SYSTEM_CALLS * hunt.runs).checked_div(hunt.system_calls).unwrap_or(u64::MAX);
    affordable.max(FEWEST_SEEDS_OF_PROCESSES)
}

fn progress_line(runs: u64, total: Option<u64>, elapsed: Duration) -> String {
    let done = format!("no failure in {} after {}s", counted(runs, "seed"), elapsed.as_secs());
    let Some(total) = total else { return done };
    let minutes = (elapsed.as_secs_f64() / runs as f64 * total as f64 / 60.0).ceil();
    format!("{done}; all {total} may take {}", counted(minutes as u64, "minute"))
}

/// Shrinks a failure, and writes it wherever the user wants it.
fn keep(
    registry: &Registry,
    design: &Document,
    scenario: &Scenario,
    original: Run,
    arguments: &HuntArguments,
    output: &mut Output<'_>,
) -> Result<Catch, CommandError> {
    let origin = Origin::new(design, FoundBy::seeds_of(scenario), original.seed);
    let mut catch = Catch { original_file: original.for_keeping(&original.resolved), original, shrunk: None, origin };

    if !arguments.no_shrink && !interrupted().load(Ordering::Relaxed) {
        // A second interrupt ends the process at once, so the failure is saved before it is shrunk.
        if let Some(path) = arguments.out.as_ref().filter(|path| !writing::is_stream(path)) {
            let written = backups::write_failure(path, &catch.file(), output);
            output.written(written);
        }
        output.hint(&format!("seed {} fails; shrinking it, which Ctrl-C ends", catch.original.seed));
        match shrink::with_progress(registry, scenario, |shrinking| {
            shrinking.shrink_run(scenario, catch.original.clone())
        }) {
            Ok(shrunk) => catch.shrunk = Some(shrunk),
            Err(error) => output.hint(&format!("seed {} cannot be shrunk: {error}", catch.original.seed)),
        }
    }

    if let Some(path) = &arguments.out {
        let written = backups::write_failure(path, &catch.file(), output);
        output.written(written);
    }
    if let Some(path) = &arguments.corpus {
        let files = [&catch.original_file].into_iter().chain(catch.shrunk.as_ref().map(|shrunk| &shrunk.scenario));
        let entries: Result<Vec<_>, _> =
            files.map(|file| corpus_entry(registry, &arguments.scenario, file)).collect();
        let added = entries.and_then(|entries| corpus::add(path, |_| entries, output));
        output.written(added);
    }
    Ok(catch)
}

/// Writes the run without faults wherever the user wants a failure. It is not shrunk, because its load is part of its cause.
fn keep_without_faults(
    registry: &Registry,
    document: &Document,
    failure: &FailureWithoutFaults,
    arguments: &HuntArguments,
    output: &mut Output<'_>,
) -> Result<(), CommandError> {
    if arguments.out.is_none() && arguments.corpus.is_none() {
        return Ok(());
    }

    let changes = failure.changes.iter().map(|(pointer, json)| (pointer.as_str(), json.as_str()));
    let design = document.set_all(changes).unwrap_or_else(|_| Document::without_text(&failure.scenario.resolved));
    let arguments = HuntArguments { no_shrink: true, ..arguments.clone() };
    keep(registry, &design, &failure.scenario, failure.run.clone(), &arguments, output).map(drop)
}

/// The entry has the resolved scenario, so that it stays the same run when the search draws other recipes.
fn corpus_entry(registry: &Registry, name: &str, file: &Value) -> Result<CorpusEntry, CommandError> {
    let read = Document::from_value(name, file).and_then(|document| Scenario::read(&document, registry));
    let scenario = read.map_err(|problems| CommandError::Problems(Box::new(problems)))?;
    let (run, _) = quietly(|| scenario.run(RunOptions { seed: scenario.seed, keep_trace: false }))?;
    Ok(CorpusEntry::of_run(name, &scenario, &run))
}

struct HuntOutcome<'a> {
    arguments: &'a HuntArguments,
    report: HuntReport<'a>,
    elapsed: Duration,
    without_faults: Option<FailureWithoutFaults>,
    catch: Option<Catch>,
    /// One of the inconclusive runs, if they decide the hunt.
    doubt: Option<Run>,
    /// An interrupted hunt cannot pass: it has neither spent its budget nor checked that a seed repeats.
    is_interrupted: bool,
}

impl HuntOutcome<'_> {
    fn verdict(&self) -> Verdict {
        match (&self.without_faults, &self.catch) {
            (Some(failure), None) => failure.run.verdict,
            _ => self.verdict_of_seeds(),
        }
    }

    fn verdict_of_seeds(&self) -> Verdict {
        match &self.catch {
            Some(catch) => catch.original.verdict,
            None if self.is_interrupted || self.report.hunt.is_inconclusive() => Verdict::Inconclusive,
            None if self.report.scenario.doubt_about_hunt().is_some() => Verdict::Inconclusive,
            None => Verdict::Holds,
        }
    }

    fn text(&self, program: &str, width: usize) -> String {
        let of_seeds = self.text_of_seeds(program, width);
        let Some(without_faults) = &self.without_faults else { return of_seeds };

        let report = WithoutFaultsReport(without_faults);
        let failure = report.failure();
        let text = format!(
            "REFUTED ({})  {}, without faults\n\n{}\nsee:      {}\n",
            failure.class,
            failure.name(),
            report.text(width),
            self.arguments.run_of_same_file(program, without_faults)
        );

        // The first line has the verdict, and `--out` has the failure that comes first.
        if self.catch.is_some() { format!("{of_seeds}\n{text}") } else { format!("{text}\n{of_seeds}") }
    }

    fn text_of_seeds(&self, program: &str, width: usize) -> String {
        let hunt = self.report.hunt;
        let seconds = format!("{:.1}s", self.elapsed.as_secs_f64());
        let Some((catch, (seed, failure))) = self.catch.as_ref().zip(hunt.found.as_ref()) else {
            return self.text_without_failure(program, width, &seconds) + &self.review_line(program);
        };

        let failure = catch.shrunk.as_ref().map_or(failure, |shrunk| &shrunk.failure);
        let anomaly = failure.anomaly.as_ref().map(|anomaly| format!(" ({anomaly})")).unwrap_or_default();
        let size = catch.shrunk.as_ref().map(|Shrunk { after, run, .. }| {
            let taken = run.points.iter().filter(|(_, point)| point.taken > 0).count();
            let points = if taken == 0 { String::new() } else { format!(", {}", counted(taken, "point")) };
            format!(
                "; shrunk to {}{points} and {}",
                counted(after.faults + after.messages, "fault"),
                counted(after.operations, "operation")
            )
        });
        let head = format!(
            "REFUTED ({})  {}{anomaly}, under seed {seed}, found in {seconds}{}",
            failure.class,
            failure.name(),
            size.unwrap_or_default()
        );

        let repeated = self.command(program, &(*seed..seed + 1));
        let mut next = match &self.arguments.out {
            Some(path) => {
                let file = files::operand(&path.display().to_string());
                let [why, again] = ["why", "run"].map(|command| self.arguments.typed([program, command, &file]));
                format!("why:      {why}\nagain:    {again}")
            }
            None => format!("keep:     {repeated} --out bug.json"),
        };

        // `run --seed` does not repeat the original, because only a hunt draws its faults.
        if catch.other_run_note().is_some() {
            next += &format!("\noriginal: {repeated} --no-shrink --out original.json");
        }
        format!("{head}\n\n{}\n{next}\n", catch.story().trim_start_matches('\n'))
    }

    /// Returns this command for other seeds.
    fn command(&self, program: &str, seeds: &Range<u64>) -> String {
        let search = self.arguments.search_of_same_file(program, "hunt");
        format!("{search} --seeds {}..{}", seeds.start, seeds.end)
    }

    /// Returns the command that tests what a hunt leaves out, if there is any such thing.
    fn review_line(&self, program: &str) -> String {
        if !self.report.scenario.is_worth_a_review() {
            return String::new();
        }
        format!("review:   {}\n", self.arguments.search_of_same_file(program, "weaknesses"))
    }

    fn text_without_failure(&self, program: &str, width: usize, seconds: &str) -> String {
        let hunt = self.report.hunt;
        let seeds = counted(hunt.runs, "seed");
        let doubt = self.report.scenario.doubt_about_hunt();
        let mut text = match self.verdict_of_seeds() {
            _ if self.without_faults.is_some() && hunt.runs == 0 => return "No seed was run.\n".to_owned(),
            _ if self.without_faults.is_some() => format!("No further failure in {seeds}, after {seconds}.\n\n"),
            _ if hunt.has_nothing_to_check => {
                let mut text = "INCONCLUSIVE  There is nothing to check, so no seed was run.\n\n".to_owned();
                wrap(&mut text, Scenario::NOTHING_TO_HUNT, "  ", width);
                return text + "\n";
            }
            _ if hunt.runs == 0 => return format!("INCONCLUSIVE  No run had ended after {seconds}.\n"),
            Verdict::Holds => self.report.pass_line(seconds) + "\n\n",
            _ if hunt.has_unexplained_failure => {
                format!("INCONCLUSIVE  A test has failed within {seeds}, but perhaps by its own fault.\n\n")
            }
            _ if self.is_interrupted => {
                format!("INCONCLUSIVE  No failure in {seeds}, but the hunt was interrupted after {seconds}.\n\n")
            }
            _ if doubt.is_some() => {
                format!("INCONCLUSIVE  No failure in {seeds}, but none of them judged the file's expectations.\n\n")
            }
            _ if !hunt.lacks_conclusive_runs() => {
                format!("INCONCLUSIVE  No failure in {seeds}, but together they left something untested.\n\n")
            }
            _ => format!("INCONCLUSIVE  No failure in {seeds}, but too few of them tested the system.\n\n"),
        };
        text += &self.report.table(width);

        if let Some(doubt) = doubt.or_else(|| hunt.doubt_about_exercises()) {
            text.push('\n');
            wrap(&mut text, &doubt, "  ", width);
            return text + "\n";
        }
        if let Some(run) = &self.doubt {
            for check in run.checks.iter().filter(|check| check.verdict != Verdict::Holds) {
                text.push('\n');
                let explanation = explanation_of_check(run, check);
                wrap(&mut text, &format!("Seed {}, {}: {explanation}", run.seed, check.name), "  ", width);
            }
            return text;
        }

        let end = self.arguments.seeds().start + hunt.runs;
        let further = end..end.saturating_add(9 * hunt.runs);
        if !further.is_empty() {
            text += &format!("\nlonger:   {}\n", self.command(program, &further));
        }
        text
    }

    fn document(&self, program: &str) -> Value {
        let HuntReport { scenario, hunt } = self.report;
        let without_faults = self
            .without_faults
            .as_ref()
            .map(|failure| WithoutFaultsReport(failure).document(&self.arguments.run_of_same_file(program, failure)));
        let failure = self.catch.as_ref().zip(hunt.found.as_ref()).map(|(catch, (seed, failure))| {
            let shrunk = catch.shrunk.as_ref().map(|Shrunk { after, runs, run, .. }| {
                json!({ "seed": integer(run.seed), "runs": runs, "faults": after.faults + after.messages, "operations": after.operations })
            });
            json!({
                "seed": integer(*seed), "check": failure.name(), "class": failure.class, "anomaly": failure.anomaly,
                "recipe": catch.original.chaos, "shrunk": shrunk, "story": catch.story(), "scenario": catch.file(),
            })
        });

        json!({
            "scenario": self.arguments.scenario,
            "revision": SIMULATION_REVISION,
            "verdict": self.verdict().name(),
            "runs": hunt.runs,
            "inconclusive": hunt.inconclusive,
            "inconclusive_seed": hunt.inconclusive_seed.map(integer),
            "partly_judged": hunt.partly_judged,
            "events": hunt.events,
            "judged": hunt.checks,
            "set_aside": scenario.expectations_set_aside(),
            "not_judged": scenario.unjudged_checks(),
            "spared": scenario.spared_faults(),
            "exposure": hunt.exposure,
            "never_reached": self.report.unreached_paths(),
            "unmet_assertions": hunt.unmet_assertions(),
            "unexercised": Value::from_iter(hunt.exercises.lacking().map(|(check, reason, words)| {
                json!({ "check": check, "reason": reason.name(), "description": words.to_string() })
            })),
            "crash_sites": Value::from_iter(hunt.sites.iter().map(|(site, faults)| {
                json!({ "service": site.service, "site": site.name, "faults": faults })
            })),
            "failure": failure,
            "without_faults": without_faults,
        })
    }
}
