//! `partita run`: one run of a scenario, to a verdict.

use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;
use std::time::Duration;

use clap::Args;
use serde_json::json;

use partita_check::{Verdict, counted};
use partita_explore::endless_code::note_refutation;
use partita_explore::origin::checksum;
use partita_explore::{Detail, Row, Rows, check_determinism};
use partita_kernel::Time;
use partita_report::{
    Audience, Runs, Side, TraceFile, TraceForm, details, document, history_edn, history_edn_of, history_lines,
    history_lines_of, opening, outcome, results, write_page, write_trace_file,
};
use partita_scenario::{Needs, Registry, Run, SIMULATION_REVISION, Scenario, scripted};

use super::destinations::{self, Destination};
use super::ending::{INTERRUPTED, interrupted, wait_at_next_interrupt};
use super::files::{self, Chosen};
use super::layout::{DATA, HISTORY, HISTORY_EDN, LOGS, Layout, MANIFEST, OBJECTS, RESOLVED, RESULTS, TIMING, TRACE};
use super::nondeterminism::{self, DivergentRuns};
use super::output::{CommandError, CommandResult, Output, OutputFormat};
use super::paired::Compared;
use super::progress::{how_far, watched, watched_search};
use super::results_folder::{ResultsFolder, Staging};
use super::timed::quietly;
use super::{compare, inputs, journal, memory, programs, trace, writing};

/// Runs a scenario and prints its verdict.
///
/// A refuted run is repeated up to 12 times with faults muted, to tell which of them it needs. With two scenarios it compares
/// them under one seed. A long run shows its progress in a terminal. Exit code: 0 holds, 1
/// refuted, 3 inconclusive, 4 nondeterministic; 130 if interrupted, with the results so far in the output files.
#[derive(Args)]
pub(super) struct RunArguments {
    #[command(flatten)]
    pub(super) chosen: Chosen,
    /// A second scenario to compare with, as `compare` does.
    #[arg(value_name = "FILE|NAME", conflicts_with_all = ["out", "traces", "script", "check_determinism"])]
    beside: Option<String>,
    /// The output format.
    #[arg(long, value_enum, default_value = "human")]
    format: OutputFormat,
    /// The folder for results: scenario.json (resolved), manifest.json, history.jsonl, history.edn, results.csv, timing.json, and
    /// trace.bin if the run is refuted, or with --trace, --report or --check-determinism. Real processes add logs/NODE.log.
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    /// Writes the trace: binary (for `partita trace` and `diff`), jsonl, chrome (for Perfetto too), otlp, shiviz, or dot
    /// (the topology, for Graphviz).
    #[arg(long = "trace", value_name = "KIND=PATH")]
    traces: Vec<String>,
    /// Starts the traces at this time, such as 1.5s. A binary trace starts there only if all of it would exceed the memory limit.
    #[arg(long, value_name = "TIME", requires = "traces", value_parser = trace::instant)]
    from: Option<Time>,
    /// Ends the traces before this time, except a binary one.
    #[arg(long, value_name = "TIME", requires = "traces", value_parser = trace::instant)]
    until: Option<Time>,
    /// Writes an HTML report with the verdict, a space-time diagram and charts.
    #[arg(long, value_name = "PAGE.html")]
    report: Option<PathBuf>,
    /// Writes the operations into the resolved scenario as a script, in place of the random load. Batch jobs stay as they are.
    #[arg(long, requires = "out")]
    script: bool,
    /// Repeats the run, with and without a trace, and checks that all runs are identical.
    #[arg(long)]
    check_determinism: bool,
    /// Prints the full report: percentiles, message counts, all expectations and notes.
    #[arg(long)]
    details: bool,
    /// Does not repeat a refuted run to test which faults it needs. JSON output never does.
    #[arg(long)]
    no_why: bool,
}

/// The default confidence level of intervals.
const CONFIDENCE: f64 = 0.95;

/// The default and the minimum width of the report, in columns.
pub(super) const WIDTH: usize = 110;
pub(super) const NARROW: usize = 30;

pub(super) fn run(registry: &Registry, arguments: &RunArguments, output: &mut Output<'_>) -> CommandResult {
    if let Some(beside) = &arguments.beside {
        let RunArguments { chosen: Chosen { scenario, seed, changes }, format, report, details, .. } = arguments;
        let compared = Compared { names: [scenario, beside], changes, changes_b: &[], wants_price: false };
        return compare::both(registry, compared, *seed, (*format, *details, report.as_deref()), output);
    }
    let (scenario, seed) = arguments.chosen.read(registry)?;
    let traces = arguments.traces.iter().map(|text| TraceWish::parse(text)).collect::<Result<Vec<_>, _>>()?;
    if arguments.until.is_some() && traces.iter().all(|wish| wish.form.is_none()) {
        let says = "error: --until: a binary trace has as much of the run as fits; `partita trace` shows parts of it";
        return Err(CommandError::usage(says));
    }
    let files = RunFiles::check(registry, arguments, traces, (&scenario, seed), output)?;
    if arguments.check_determinism {
        memory::warn([&scenario], seed, output);
        let (mut run, second, found) = quietly(|| check_determinism(&scenario, seed))?.0;
        if let Some(found) = found {
            run.verdict = Verdict::Nondeterministic;
            files.write(&run, None, false, output);
            let (name, changes) = (&arguments.chosen.scenario, &arguments.chosen.changes);
            let divergent = DivergentRuns { name, changes, runs: [&run, &second], found: &found };
            return Ok(nondeterminism::report(divergent, None, arguments.format, output));
        }
        output.hint("the second run agreed in digest, verdict, history, metrics and final state");

        // The excerpt of that check has the start of the run, and no charts.
        if run.records.trace_window.is_none() {
            return Ok(finish(registry, files, &run, None, output));
        }
    }

    // A refuted run would have to be repeated for the trace in its folder, which takes seconds with real processes.
    let mut needs = arguments.needs();
    needs.export |= scenario.has_processes() && arguments.out.is_some();
    needs.data_folders = arguments.out.is_some();
    let (mut run, elapsed) = memory::run_within_limit(&scenario, seed, needs, output)?;
    let is_interrupted = || interrupted().load(Ordering::Relaxed);
    if !arguments.check_determinism && !is_interrupted() {
        let origin = (arguments.chosen.scenario.as_str(), &arguments.chosen.changes[..]);
        if let Some(code) = nondeterminism::repeat_programs((&scenario, &run), origin, arguments.format, output)? {
            // The run has happened, although no other will be the same.
            run.verdict = Verdict::Nondeterministic;
            files.write(&run, Some(elapsed), false, output);
            return Ok(code);
        }
    }

    let wants_trace = arguments.out.is_some() && matches!(run.verdict, Verdict::Refuted(_));
    if wants_trace && !needs.has_trace() && !is_interrupted() {
        // Traces are recorded only on demand, so repeat the run with tracing. Determinism makes it the same run.
        let missing = &run.records.missing_records;
        let (mut traced, _) =
            watched(&scenario, seed, Needs { export: true, requests: missing.is_empty(), ..needs })?;
        missing.iter().for_each(|note| traced.note_missing_record(note.clone()));
        if !is_interrupted() {
            run = traced;
        }
    }

    memory::tell_missing_records(&run, output);
    if is_interrupted() {
        return Ok(keep_part(files, &run, elapsed, output));
    }
    Ok(finish(registry, files, &run, Some(elapsed), output))
}

impl RunArguments {
    fn needs(&self) -> Needs<'static> {
        let page = self.report.is_some();
        let export = !self.traces.is_empty();

        // The short report of a run that holds needs no record of requests, which would triple the memory of a long run.
        let is_short = self.format == OutputFormat::Human && !self.details && self.out.is_none();
        let from = self.from.or((export && !page || self.until.is_some()).then_some(Time::ZERO));
        Needs { requests: page || export || !is_short, page, export, script: self.script, from, ..Needs::CAUSES }
    }
}

/// Reports how far an interrupted run got, and writes the requested files. The report is not printed, because the scenario's
/// answer describes a whole run.
fn keep_part(files: RunFiles<'_>, run: &Run, elapsed: Duration, output: &mut Output<'_>) -> u8 {
    let RunFiles { scenario, arguments, .. } = files;
    let operations = counted(run.history().operations.len() + run.recording.folded().count() as usize, "operation");
    output.hint(&format!("interrupted after {operations}: {}", how_far(run.simulated, scenario.duration)));
    let paths = files.write(run, Some(elapsed), true, output);
    if !paths.is_empty() {
        output.hint(&format!("the results so far are in {}", paths.join(", ")));
    }
    if arguments.format == OutputFormat::Json {
        output.say(&format!("{:#}\n", document(&arguments.chosen.scenario, run)));
    }
    INTERRUPTED
}

/// Writes the files, prints the report, and returns the exit code.
fn finish(
    registry: &Registry,
    files: RunFiles<'_>,
    run: &Run,
    elapsed: Option<Duration>,
    output: &mut Output<'_>,
) -> u8 {
    let RunFiles { scenario, arguments, .. } = files;
    compare_with_stored_run(&arguments.chosen.scenario, run, output);
    let is_text = arguments.format == OutputFormat::Human;
    let searches =
        is_text && !arguments.no_why && !scenario.has_processes() && matches!(run.verdict, Verdict::Refuted(_));
    if searches {
        note_refutation(|| "the run itself. `--no-why` prints its report without any repeat.".to_owned());

        // From here on, an interrupt only ends the repeats.
        wait_at_next_interrupt();
    }
    files.write(run, elapsed, false, output);
    match arguments.format {
        OutputFormat::Json => output.say(&format!("{:#}\n", document(&arguments.chosen.scenario, run))),
        OutputFormat::Human => {
            let (needed, explained) =
                if searches { watched_search(scenario, run, registry) } else { (Vec::new(), None) };
            let run = explained.as_ref().unwrap_or(run);
            let is_interrupted = searches && interrupted().load(Ordering::Relaxed);
            let options: Vec<_> = output.options_with(&arguments.chosen.changes);
            let audience = Audience {
                program: &output.program,
                scenario: &arguments.chosen.scenario,
                width: output.width,
                colour: output.colour,
                options: &options,
            };
            let report = if arguments.details { details } else { outcome };
            let (opening, outcome) =
                (opening(scenario, run.seed, &audience), report(scenario, run, &needed, &audience));
            output.say_in_colour(&opening);
            if !scenario.answer_for(run.seed).is_empty() && !is_interrupted {
                output.ask("  [enter: the answer]");
            }
            output.say_in_colour(&outcome);
            if is_interrupted {
                output.hint("interrupted while testing which faults are needed; the run itself is complete");
                return INTERRUPTED;
            }
        }
    }
    run.verdict.exit_code()
}

/// Says so if the scenario comes from a folder of results whose run was another one.
fn compare_with_stored_run(name: &str, run: &Run, output: &mut Output<'_>) {
    let manifest = files::kept_manifest(name);
    let digest = format!("{:016x}", run.digest().value());
    if let Some(kept) = manifest["result"]["digest"].as_str().filter(|kept| *kept != digest) {
        output.hint(&format!("the run stored in {name} had a different digest: {kept}"));
    }
    if let Some(changes) = programs::changes_since(&manifest, run) {
        output.hint(&changes);
    }
}

/// The checked outputs of a run.
struct RunFiles<'a> {
    scenario: &'a Scenario,
    arguments: &'a RunArguments,
    traces: Vec<TraceWish>,
    folder: Option<ResultsFolder>,
}

impl<'a> RunFiles<'a> {
    fn check(
        registry: &Registry,
        arguments: &'a RunArguments,
        traces: Vec<TraceWish>,
        (scenario, seed): (&'a Scenario, u64),
        output: &mut Output<'_>,
    ) -> Result<Self, CommandError> {
        if let Some(folder) = arguments.out.as_ref().filter(|folder| journal::is_there(folder)) {
            return Err(CommandError::usage(format!(
                "error: {} holds a sweep: choose another folder",
                folder.display()
            )));
        }
        let open = |path: &PathBuf| {
            let keeps_scenario = seed == scenario.seed && !arguments.script && is_stored_in(path, scenario, registry);
            ResultsFolder::open(path, Layout::of_run(&scenario.resolved), keeps_scenario, output)
        };
        let folder = arguments.out.as_ref().map(open).transpose()?;
        let report = arguments.report.iter().map(|path| Destination::report("--report", path));
        let all = traces.iter().map(|wish| Destination::report("--trace", &wish.path)).chain(report);
        destinations::check_all(all, folder.as_ref(), &|_| false)?;
        Ok(Self { scenario, arguments, traces, folder })
    }

    /// Writes all outputs, releases the folder, and returns the paths that were written.
    fn write(
        self,
        run: &Run,
        elapsed: Option<Duration>,
        is_interrupted: bool,
        output: &mut Output<'_>,
    ) -> Vec<String> {
        let Self { scenario, arguments, traces, folder } = self;
        let stage = |staging: &mut Staging<'_>| stage_results(staging, scenario, arguments, run, elapsed);
        let mut written =
            Vec::from_iter(folder.iter().filter(|it| it.replace(is_interrupted, output, stage)).map(|it| &it.path));
        if let Some(path) = &arguments.report {
            let side = Side { name: &arguments.chosen.scenario, scenario, run };
            written.extend(output.written(writing::write_with(path, |out| write_page(&[side], out))).map(|()| path));
        }
        for wish in &traces {
            written.extend(output.written(wish.write(arguments, run)).map(|()| &wish.path));
        }
        written.iter().map(|path| path.display().to_string()).collect()
    }
}

/// Whether the command has read the stored scenario of a folder, and runs it unchanged. `--set` or a file that extends it may have
/// changed it.
fn is_stored_in(folder: &Path, scenario: &Scenario, registry: &Registry) -> bool {
    let path = folder.join(RESOLVED);
    inputs::is_input(&path)
        && files::scenario(registry, &path.to_string_lossy(), &[])
            .is_ok_and(|stored| stored.resolved == scenario.resolved)
}

/// A requested trace.
struct TraceWish {
    /// `None` is the binary format, which Partita itself reads.
    form: Option<TraceForm>,
    path: PathBuf,
}

impl TraceWish {
    fn parse(text: &str) -> Result<Self, CommandError> {
        let wish = text.split_once('=').filter(|(_, path)| !path.is_empty()).and_then(|(kind, path)| {
            let form = TraceForm::named(kind);
            (form.is_some() || kind == "binary").then(|| Self { form, path: path.into() })
        });
        let forms = trace::form_names();
        wish.ok_or_else(|| {
            CommandError::usage(format!("error: --trace {text}: write KIND=PATH; the kinds are binary, {forms}"))
        })
    }

    fn write(&self, arguments: &RunArguments, run: &Run) -> Result<(), CommandError> {
        let scenario = &arguments.chosen.scenario;
        let from = arguments.from.unwrap_or(Time::ZERO);
        writing::write_with(&self.path, |out| {
            let Some(form) = self.form else { return write_trace_file(scenario, run, out) };
            let Some(file) = TraceFile::of(scenario, run) else { return Ok(()) };
            write!(out, "{}", form.text_between(&file, from, arguments.until))
        })
    }
}

fn stage_results(
    staging: &mut Staging<'_>,
    scenario: &Scenario,
    arguments: &RunArguments,
    run: &Run,
    elapsed: Option<Duration>,
) -> Result<(), CommandError> {
    let name = &arguments.chosen.scenario;
    let resolved = if arguments.script { scripted(run) } else { run.resolved.clone() };
    staging.write(RESOLVED, format!("{resolved:#}\n"))?;

    // The seed may have drawn further clients, whose stores the histories have to name.
    let drawn = scenario.drawn(run.seed);
    let drawn = drawn.as_ref().unwrap_or(scenario);
    staging.write(HISTORY, history_lines_of(drawn, run))?;
    staging.write(HISTORY_EDN, history_edn_of(drawn, run))?;
    for (service, stores, history) in &run.judged_histories {
        staging.write(&format!("{OBJECTS}/{service}@{stores}.jsonl"), history_lines(history))?;
        staging.write(&format!("{OBJECTS}/{service}@{stores}.edn"), history_edn(history))?;
    }
    let row = Row::new(0, 0, run, Detail::default());
    staging
        .write_with(RESULTS, |out| results(Runs::new(name, &[], &[], &Rows::from_iter([row])), CONFIDENCE, out))?;
    if run.trace.is_keeping() {
        staging.write_with(TRACE, |out| write_trace_file(name, run, out))?;
    }
    for (node, log) in &run.processes.logs {
        staging.write(&format!("{LOGS}/{node}.log"), log)?;
    }
    for (node, archive) in &run.processes.data_folders {
        staging.write(&format!("{DATA}/{node}.tar"), archive)?;
    }
    let mut manifest = json!({
        "version": 1,
        "partita": env!("CARGO_PKG_VERSION"),
        "revision": SIMULATION_REVISION,
        "scenario": name,
        "scenario_hash": checksum(&run.resolved),
        "scenario_file_hash": checksum(&resolved),
        "result": document(name, run),
    });
    if scenario.has_processes() {
        manifest["processes"] = programs::environment(run).into();
    }
    staging.write(MANIFEST, format!("{manifest:#}\n"))?;
    let seconds = elapsed.map(|elapsed| elapsed.as_secs_f64());
    let timing = json!({
        "run_seconds": seconds,
        "events_per_second": seconds.map(|seconds| run.events as f64 / seconds),
    });
    staging.write(TIMING, format!("{timing:#}\n"))
}
