//! `partita sweep`: a scenario under many seeds.

use std::collections::BTreeSet;
use std::ops::{ControlFlow, Range};
use std::path::PathBuf;
use std::sync::atomic::Ordering;

use clap::Args;
use serde_json::json;

use partita_check::{Verdict, by_number, counted};
use partita_explore::{Detail, GridPoint, Plateau, Rows, Shard, Sweep, rate};
use partita_kernel::{Gather, Span};
use partita_report::{SummarySubject, coverage_story, sweep_document, sweep_text};
use partita_scenario::{Covered, Registry};

use super::cluster::ClusterOptions;
use super::destinations::{self, Destination};
use super::ending::{INTERRUPTED, interrupted};
use super::grid::{PlannedGrid, points};
use super::journal::{Journal, JournalHeader, Until};
use super::layout::{PARTIAL_ROWS, PLAN, PLOTS, SHARDS, SHRUNK};
use super::many::{self, BatchEnd, Effort, Precision, bounded, exit_code, progress, seeds, share, stopped};
use super::output::{CommandError, CommandResult, Output, OutputFormat};
use super::plan::SweepPlan;
use super::results_folder::ResultsFolder;
use super::shrink::{self, Reduced};
use super::sweep_folder::{self, FinishedSweep};
use super::tables::{coverage, summaries};
use super::timed::quietly;
use super::{corpus, drawn, growth, memory, protection, resolved, series, versions, writing};

/// Runs a scenario under many seeds and summarizes the results.
///
/// The runs and their results depend only on the scenario, the grid and the seeds, not on --jobs or --shard. Exit code: 4 if two
/// runs of one seed differed, else 1 if any run is refuted, else 3 if any is inconclusive, else 0; 130 if interrupted.
#[derive(Args)]
pub(super) struct SweepArguments {
    /// A scenario file, the name of a bundled scenario, or - for standard input.
    #[arg(value_name = "FILE|NAME")]
    scenario: String,
    /// The seeds: 0..1000 means 0 to 999. Required unless the scenario has a `sweep` or variants.
    #[arg(long, value_name = "A..B", value_parser = seeds)]
    seeds: Option<Range<u64>>,
    /// Overrides a value of the scenario, as for `run`.
    #[arg(long = "set", value_name = "/POINTER=JSON")]
    changes: Vec<String>,
    /// Runs every seed with each of these values. Several --vary options and the scenario's own `sweep` combine into a grid. A
    /// parameter needs no pointer: rate=10/s,20/s or rate=10/s..90/s:20/s.
    #[arg(long = "vary", value_name = "/POINTER=[JSON, ...]")]
    varied: Vec<String>,
    /// Runs only part I of N; `collect` combines the parts.
    #[arg(long, value_name = "I/N", value_parser = shard)]
    shard: Option<Shard>,
    /// The folder for results: results.csv, figures.csv, latencies.hlog, rows.jsonl, scenario.json (resolved; for a grid, the
    /// folder scenarios), manifest.json, timing.json.
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    /// Resumes the sweep in the --out folder, or extends it by more seeds or values. Only the missing runs are executed.
    #[arg(long, requires = "out")]
    resume: bool,
    /// Writes series.csv: availability, rate, latency, and the load, queue and lag of each replica, in buckets of this width.
    #[arg(long, value_name = "WIDTH", requires = "out", value_parser = series::width)]
    series: Option<Span>,
    /// Writes an HTML report with rates, curves over time and over the varied values, and failures by kind.
    #[arg(long, value_name = "PAGE.html")]
    report: Option<PathBuf>,
    /// Writes plots into the --out folder, as `plot` does.
    #[arg(long, requires = "out")]
    plot: bool,
    /// Writes requests.csv: every request of every run.
    #[arg(long, requires = "out")]
    requests: bool,
    /// Shrinks the lowest seed of each kind of failure, into the --out folder.
    #[arg(long, requires = "out", conflicts_with = "shard")]
    shrink: bool,
    /// Adds the lowest seed of each kind of failure to this corpus.
    #[arg(long, value_name = "FILE")]
    corpus: Option<PathBuf>,
    /// Stops once the confidence interval of the share of runs that hold is this narrow. Not for grids or shards.
    #[arg(long, value_name = "WIDTH", conflicts_with = "shard", conflicts_with = "varied", value_parser = share)]
    until_width: Option<f64>,
    /// Stops after this many consecutive seeds without new coverage (a rare path, a role, or a state hit by a fault). Not for
    /// grids or shards.
    #[arg(long, value_name = "N", conflicts_with = "shard", conflicts_with = "varied", value_parser = clap::value_parser!(u64).range(1..))]
    until_plateau: Option<u64>,
    /// Lists all coverage entries with their number of runs and first seed, including those that were never reached.
    #[arg(long)]
    coverage: bool,
    #[command(flatten)]
    precision: Precision,
    #[command(flatten)]
    effort: Effort,
    /// The output format.
    #[arg(long, value_enum, default_value = "human")]
    format: OutputFormat,
    #[command(flatten)]
    cluster: ClusterOptions,
}

pub(super) fn sweep(registry: &Registry, arguments: &SweepArguments, output: &mut Output<'_>) -> CommandResult {
    let effort = &arguments.effort;
    let PlannedGrid { points, changes, seeds: asked, plotted, warnings } =
        points(registry, &arguments.scenario, &arguments.changes, &arguments.varied)?;
    let Some(seeds) = arguments.seeds.clone().or(asked) else {
        return Err(CommandError::usage(
            "error: the seeds are missing: add --seeds A..B, or \"sweep\": { \"repeat\": N } in the file",
        ));
    };
    warnings.iter().for_each(|warnings| output.warn(warnings));
    let is_open =
        [(arguments.until_width.is_some(), "--until-width"), (arguments.until_plateau.is_some(), "--until-plateau")];
    if let Some((_, name)) = is_open.into_iter().find(|&(is_asked, _)| is_asked && points.len() > 1) {
        return Err(CommandError::usage(format!("error: {name} needs a single point, but the file has a grid")));
    }
    let longest = points.iter().map(|point| point.scenario.duration).max().unwrap_or_default();
    let for_page = || series::width_for_page(points[0].scenario.duration, longest);
    let bucket = arguments.series.or_else(|| arguments.report.is_some().then(for_page));
    let bucket_ns = bucket.map(Span::as_nanos);
    let sweep = Sweep {
        points,
        seeds,
        shard: arguments.shard.unwrap_or(Shard::WHOLE),
        recheck_one_in: effort.recheck_one_in(),
        detail: Detail { bucket_ns, requests: arguments.requests },
        is_exported: arguments.out.is_some(),
    };
    memory::warn(sweep.scenarios().iter().map(AsRef::as_ref), sweep.seeds.start, output);
    bounded(&sweep)?;
    let (header, cluster) = (header(arguments, &sweep, changes, plotted), &arguments.cluster);
    // A sweep that stops early may have far more seeds than it will run.
    let certain_runs = if header.until.is_some() { 1 } else { sweep.runs() };
    arguments.series.map_or(Ok(()), |width| series::check(width, longest, certain_runs))?;
    if arguments.series.is_some() && !sweep.has_room_for_replica_series() {
        output.hint(&format!(
            "warning: series.csv gets no columns for the replicas, which would have more than {} buckets together; use wider \
             buckets or fewer seeds",
            Sweep::MOST_REPLICA_BUCKETS
        ));
    }
    let folder = arguments.out.as_ref().map(|path| sweep_folder::open(path, &header, output)).transpose()?;
    check_outputs(arguments, &header, folder.as_ref())?;
    let sbatch = arguments.out.as_ref().map(|folder| cluster.check_slurm(folder, output)).transpose()?.flatten();
    let mut plan = arguments.out.as_ref().map(|folder| cluster.earlier_plan(folder, &header)).transpose()?.flatten();
    let is_delegated = cluster.is_delegated();
    let grown = |found: &JournalHeader, rows| growth::carried_over((&sweep, &header), found, rows);
    let check = |found: &JournalHeader, rows: &Rows| {
        let shards = plan.as_ref().map(SweepPlan::shard_journals).transpose()?.unwrap_or_default();
        versions::check_alike(&sweep, shards.iter().map(|(header, rows)| (header, rows)).chain([(found, rows)]))
    };
    let open = |folder: &PathBuf| Journal::open(folder, &header, arguments.resume || is_delegated, &grown, check);
    let opened = arguments.out.as_ref().map(open).transpose()?;
    let (mut journal, done) = opened.unzip();
    let header = journal.as_ref().map_or(header, |journal: &Journal| journal.header().clone());
    let mut rows = done.unwrap_or_default();
    let before = rows.len();
    let mut ended = BatchEnd::default();
    if let Some(folder) = arguments.out.as_ref().filter(|_| is_delegated && (before as u64) < sweep.len()) {
        let load = (before as u64, effort.parallel.jobs.unwrap_or(1));
        let delegate = || Ok(cluster.delegate((folder, &mut plan), (&sweep, &header), load, sbatch.as_ref(), output));
        let (delegated, elapsed) = quietly(delegate)?;
        ended = BatchEnd { elapsed, ..delegated? };
        if cluster.plan && ended.error.is_none() {
            return Ok(if ended.is_interrupted { INTERRUPTED } else { 0 });
        }
    }
    if let Some(discord) = plan.as_ref().and_then(SweepPlan::discord) {
        output.say(&discord);
        return Ok(Verdict::Nondeterministic.exit_code());
    }
    rows.extend(plan.as_ref().map(SweepPlan::rows).transpose()?.unwrap_or_default().iter());
    if !is_delegated {
        ended = add_rows(arguments, &sweep, &mut rows, journal.as_mut())?;
    }
    if let Some(error) = &ended.error {
        return stopped(
            error,
            |point| (arguments.scenario.clone(), header.changes_at(point)),
            arguments.format,
            output,
        );
    }
    let subject = SummarySubject {
        program: &output.program.clone(),
        scenario: &header.scenario,
        changes: &output.summary_changes(&header.changes),
        confidence: effort.confidence,
        wanted_width: arguments.precision.width,
        tells_figures: arguments.precision.figures,
    };
    let mut is_written = false;
    if ended.is_interrupted {
        let missing = sweep.runs().saturating_sub(rows.len() as u64);
        let (done, are) = (counted(rows.len(), "run"), by_number(rows.len(), "is", "are"));
        let rest = match header.until {
            Some(_) => "and the early stop is not reached".to_owned(),
            None => format!("{missing} {} not", by_number(missing, "is", "are")),
        };
        output.hint(&format!("interrupted: {done} {are} done, {rest}"));
        if let Some(folder) = &arguments.out {
            let resume = if is_delegated { "" } else { " and --resume" };
            output.hint(&format!(
                "continue with the same command{resume}; the results so far are in {}",
                folder.display()
            ));
        }
    } else if let Some(folder) = &folder {
        drop(journal);
        let (made, seconds) = (rows.len().saturating_sub(before) as f64, ended.elapsed.as_secs_f64());
        let timing = Some(json!({ "seconds": seconds, "jobs": effort.jobs(), "runs_per_second": made / seconds }));
        let (header, rows, wants_plots, shrinks) = (&header, &rows, arguments.plot, arguments.shrink);
        let finished = FinishedSweep { subject, header, rows, plan, timing, wants_plots, shrinks };
        is_written = finished.write(folder, resolved::of_points(&sweep.points), output);
    }
    if let Some(corpus) = &arguments.corpus {
        let added = corpus::add_failures(corpus, &arguments.scenario, &sweep, &rows, output);
        output.written(added);
    }
    if let Some(path) = &arguments.report {
        let points = summaries(&header, &rows, effort.confidence);
        let page =
            drawn::page(&header, &rows, !ended.is_interrupted, &points, subject, &sweep.points[0].scenario.resolved);
        output.written(writing::write(path, page.as_bytes()));
    }
    let mut shrunk = Vec::new();
    if let Some(folder) = folder.as_ref().filter(|_| arguments.shrink && is_written) {
        if exit_code(&rows) == 1 {
            output.hint("the results are written; shrinking the failures, which Ctrl-C ends");
        }
        let reduced = shrink::lowest_of_groups(registry, &folder.path, &sweep, &rows, output);
        shrunk = output.written(reduced).unwrap_or_default();
    }
    drop(folder);
    report((arguments.format, arguments.coverage), subject, &header, &rows, &shrunk, output);
    let is_interrupted = ended.is_interrupted || arguments.shrink && interrupted().load(Ordering::Relaxed);
    Ok(if is_interrupted { INTERRUPTED } else { exit_code(&rows) })
}

/// Checks the outputs that are not in the layout of the folder.
fn check_outputs(
    arguments: &SweepArguments,
    header: &JournalHeader,
    folder: Option<&ResultsFolder>,
) -> Result<(), CommandError> {
    let is_delegated = arguments.cluster.is_delegated();
    let subfolders = [(PLOTS, arguments.plot), (SHRUNK, arguments.shrink), (SHARDS, is_delegated)];
    let mut reserved: BTreeSet<String> = [PARTIAL_ROWS, PLAN].map(str::to_owned).into();
    reserved.extend(drawn::possible_names(&header.plotted).map(|name| format!("{PLOTS}/{name}")));
    let report = arguments.report.iter().map(|path| Destination::report("--report", path));
    let corpus = arguments.corpus.iter().map(|path| Destination::corpus("--corpus", path));
    if let Some(folder) = folder {
        for (name, _) in subfolders.into_iter().filter(|&(_, is_written)| is_written) {
            folder.check_subfolder(name)?;
            reserved.insert(name.to_owned());
            let path = folder.path.join(name);
            if arguments.report.iter().chain(&arguments.corpus).any(|file| file.parent() == Some(&path)) {
                writing::create_folder(&path)?;
            }
        }
        let plan = folder.path.join(PLAN);
        if is_delegated && plan.exists() && !SweepPlan::is_plan(&plan) {
            return Err(protection::refusal("--out", &plan, "Partita did not write"));
        }
        if arguments.plot {
            drawn::check("--plot", &folder.path.join(PLOTS), drawn::possible_names(&header.plotted))?;
        }
    }
    destinations::check_all(corpus.chain(report), folder, &|name| reserved.contains(name))?;
    arguments.corpus.iter().try_for_each(|path| corpus::check_entries(path))
}

/// Makes the runs that are not in `rows` yet, and puts each into the journal too.
fn add_rows(
    arguments: &SweepArguments,
    sweep: &Sweep,
    rows: &mut Rows,
    mut journal: Option<&mut Journal>,
) -> Result<BatchEnd, CommandError> {
    let done: BTreeSet<u64> = rows.indexes().gather();
    let mut prefix = SweepPrefix::default();
    let mut decided = |rows: &Rows| prefix.enough(rows, arguments);
    let (mut failure, mut enough) = (None, decided(rows));
    let mut ended = BatchEnd::default();
    if enough.is_none() {
        // Runs that were done earlier do not count towards the progress bar's rate.
        let progress = progress(sweep.runs().saturating_sub(done.len() as u64));
        ended = many::make(sweep, arguments.effort.jobs(), &done, &progress, |row| {
            let kept = journal.as_mut().map_or(Ok(()), |journal| journal.add(&row));
            rows.insert(row);
            failure = kept.err();
            enough = enough.or_else(|| decided(rows));
            if failure.is_some() || enough.is_some() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        })?;
        progress.finish_and_clear();
    }
    // Drop the runs beyond the deciding prefix, because their number depends on timing.
    if let Some(count) = enough {
        rows.truncate(count);
    }
    failure.map_or(Ok(ended), Err)
}

/// The longest prefix of the sweep, in the order of the seeds, that is finished.
#[derive(Default)]
struct SweepPrefix {
    runs: u64,
    held: u64,
    plateau: Plateau,
}

impl SweepPrefix {
    /// Returns the number of runs after which the interval was narrow enough or coverage had stopped growing. Returns `None` if
    /// that has not happened yet, or no early stop was requested.
    fn enough(&mut self, rows: &Rows, arguments: &SweepArguments) -> Option<u64> {
        if arguments.until_width.is_none() && arguments.until_plateau.is_none() {
            return None;
        }
        while let Some(row) = rows.get(self.runs) {
            self.runs += 1;
            self.held += u64::from(row.holds());
            let estimate = rate(self.held, self.runs, arguments.effort.confidence);
            let is_narrow = |width| estimate.as_ref().is_some_and(|estimate| estimate.width() <= width);
            let length = self.plateau.add(&row.covered);
            if arguments.until_width.is_some_and(is_narrow)
                || arguments.until_plateau.is_some_and(|least| length >= least)
            {
                return Some(self.runs);
            }
        }
        None
    }
}

/// Returns the conditions for stopping before the last seed, if any.
fn until(arguments: &SweepArguments) -> Option<Until> {
    let SweepArguments { until_width: width, until_plateau: plateau, effort, .. } = arguments;
    let until = Until { width: *width, confidence: width.map(|_| effort.confidence), plateau: *plateau };
    (until != Until::default()).then_some(until)
}

fn header(arguments: &SweepArguments, sweep: &Sweep, changes: Vec<String>, plotted: Vec<String>) -> JournalHeader {
    let mut coverable = Covered::default();
    sweep.points.iter().for_each(|point| coverable.extend(&point.scenario.coverable()));
    let values = |point: &GridPoint| point.values.iter().map(|(_, value)| value.clone()).collect();
    JournalHeader {
        version: JournalHeader::VERSION,
        partita: env!("CARGO_PKG_VERSION").to_owned(),
        revision: Some(partita_scenario::SIMULATION_REVISION),
        scenario: arguments.scenario.clone(),
        changes,
        scenario_hash: growth::scenario_hash(sweep.points.iter()),
        seeds: (sweep.seeds.start, sweep.seeds.end),
        shard: sweep.shard.part(),
        until: until(arguments),
        varied: sweep.points[0].values.iter().map(|(pointer, _)| pointer.clone()).collect(),
        values: sweep.points.iter().map(values).collect(),
        detail: sweep.detail,
        coverable,
        plotted,
        only_measures: sweep.points.iter().all(|point| point.scenario.only_measures()),
        duration_ns: sweep.points.iter().map(|point| point.scenario.duration.as_nanos()).max().unwrap_or(0),
    }
}

/// Prints the summary of a sweep.
pub(super) fn report(
    (format, lists_coverage): (OutputFormat, bool),
    subject: SummarySubject<'_>,
    header: &JournalHeader,
    rows: &Rows,
    shrunk: &[Reduced],
    output: &mut Output<'_>,
) {
    let (points, coverage) = (summaries(header, rows, subject.confidence), coverage(header, rows));
    match format {
        OutputFormat::Json => {
            let mut document = sweep_document(subject, &points, &coverage);
            document["shrunk"] = shrunk.iter().map(Reduced::document).collect();
            output.say(&format!("{document:#}\n"));
        }
        OutputFormat::Human => {
            let shrunk: String = shrunk.iter().map(|reduced| reduced.story(output)).collect();
            let coverage = coverage_story(&coverage, lists_coverage);
            output.say(&(sweep_text(subject, &points, header.only_measures, &header.plotted) + &coverage + &shrunk));
        }
    }
    if let Some(says) = drawn::unknown_figure(&header.plotted, rows) {
        output.hint(&format!("warning: {says}"));
    }
    many::warn_of_omissions(rows.iter(), |point| (header.scenario.clone(), header.changes_at(point)), output);
    many::warn_of_starvation(rows, output);
}

fn shard(text: &str) -> Result<Shard, String> {
    let parsed = text.split_once('/').and_then(|(number, of)| Shard::new(number.parse().ok()?, of.parse().ok()?));
    parsed.ok_or_else(|| "write I/N, as in 1/4; parts count from 1".to_owned())
}
