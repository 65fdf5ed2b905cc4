//! `partita corpus`: stored runs, one per line of a file.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;
use std::time::Duration;

use clap::{Args, Subcommand};

use partita_check::{Verdict, counted};
use partita_explore::{CorpusEntry, Rows, Summary, Sweep, merge};
use partita_kernel::{Gather, NotText, decode};
use partita_report::{Replayed, corpus_document, corpus_story};
use partita_scenario::{Registry, RunError, RunOptions};

use super::destinations::Destination;
use super::ending::{INTERRUPTED, cancelled, interrupted, pause};
use super::files::Chosen;
use super::lock::{Attempt, Lock};
use super::output::{CommandError, CommandResult, Output, OutputFormat};
use super::timed::quietly;
use super::{inputs, writing};

/// Saves runs in a corpus file, and replays them as regression tests.
///
/// A corpus has a line for each run: the scenario, the seed, the failure if there is one, and the digest.
#[derive(Args)]
pub(super) struct CorpusArguments {
    #[command(subcommand)]
    command: CorpusCommand,
}

#[derive(Subcommand)]
enum CorpusCommand {
    Run(CorpusRunArguments),
    Merge(Merge),
    Add(CorpusAddArguments),
}

/// Replays all saved runs, and compares their results with the saved ones.
///
/// Exit code: 0 if every run holds or fails as before; 1 if one does not; 4 if one has a different digest although this version
/// saved it; 2 if a line or its scenario is invalid; 3 if the files have no run; 130 if interrupted, with the results so far. Digests
/// from other versions are not compared.
#[derive(Args)]
struct CorpusRunArguments {
    /// The corpus files.
    #[arg(value_name = "FILE", required = true)]
    files: Vec<PathBuf>,
    /// The output format.
    #[arg(long, value_enum, default_value = "human")]
    format: OutputFormat,
}

/// Merges corpus files, keeping the run with the lowest seed for each scenario and failure.
#[derive(Args)]
struct Merge {
    /// The corpus files.
    #[arg(value_name = "FILE", required = true)]
    files: Vec<PathBuf>,
    /// The output file; it may be one of the inputs.
    #[arg(long, value_name = "FILE")]
    out: PathBuf,
}

/// Adds a run to a corpus, whatever its verdict.
#[derive(Args)]
struct CorpusAddArguments {
    /// The corpus file; it is created if necessary.
    #[arg(value_name = "CORPUS")]
    corpus: PathBuf,
    #[command(flatten)]
    chosen: Chosen,
}

pub(super) fn corpus(registry: &Registry, arguments: &CorpusArguments, output: &mut Output<'_>) -> CommandResult {
    match &arguments.command {
        CorpusCommand::Run(arguments) => run(registry, arguments, output),
        CorpusCommand::Merge(arguments) => {
            Destination::corpus("--out", &arguments.out).check()?;
            let _lock = lock(&arguments.out, output)?;
            let mut entries = Vec::new();
            for path in &arguments.files {
                entries.extend(read(path)?.into_iter().map(|(_, entry)| entry));
            }
            if entries.is_empty() && !earlier_entries(&arguments.out).unwrap_or_default().is_empty() {
                let says = format!(
                    "error: the files have no saved runs, so {} would lose all of its own",
                    arguments.out.display()
                );
                return Err(CommandError::usage(says));
            }
            write(&arguments.out, &merge(entries), output)?;
            Ok(0)
        }
        CorpusCommand::Add(arguments) => {
            let (scenario, seed) = arguments.chosen.read(registry)?;
            Destination::corpus("the corpus", &arguments.corpus).check()?;
            check_entries(&arguments.corpus)?;
            let options = RunOptions { seed, keep_trace: false };
            let played = quietly(|| Ok(scenario.run(options)))?.0;
            let played = played.map_err(|error| cannot_run(&arguments.chosen.scenario, &error))?;
            let entry = CorpusEntry::of_run(&arguments.chosen.scenario, &scenario, &played);
            add(&arguments.corpus, |_| vec![entry], output)?;
            Ok(0)
        }
    }
}

fn cannot_run(name: &str, error: &dyn std::fmt::Display) -> CommandError {
    CommandError::usage(format!("error: cannot run {name}: {error}"))
}

/// Adds the lowest seed of each failure at each point of a sweep, unless the corpus has that failure under a lower seed.
pub(super) fn add_failures(
    path: &Path,
    name: &str,
    sweep: &Sweep,
    rows: &Rows,
    output: &mut Output<'_>,
) -> Result<(), CommandError> {
    let mut entries = Vec::new();
    for (number, point) in sweep.points.iter().enumerate() {
        let of_point = || rows.of_point(number, sweep.seeds_per_point());
        // The confidence level is arbitrary: it affects only intervals, and failure groups have none.
        for group in Summary::of(of_point(), 0.95).failures {
            if group.failure.class != Verdict::Inconclusive.name() {
                let lowest = of_point().find(|row| row.seed == group.lowest_seed);
                entries.extend(lowest.map(|row| CorpusEntry::of_row(name, &point.scenario, &row)));
            }
        }
    }
    let lacking = |old: &[CorpusEntry]| {
        let kept: BTreeSet<_> = old.iter().map(|entry| (entry.scenario_digest, &entry.failure, entry.seed)).gather();
        let has_lower_seed = |&CorpusEntry { scenario_digest, ref failure, seed, .. }: &CorpusEntry| {
            kept.range((scenario_digest, failure, 0)..(scenario_digest, failure, seed)).next().is_some()
        };
        merge(entries).into_iter().filter(|entry| !has_lower_seed(entry)).collect()
    };
    add(path, lacking, output)
}

/// Refuses an existing file to which no entry could be added, because it is not a valid corpus.
pub(super) fn check_entries(path: &Path) -> Result<(), CommandError> {
    earlier_entries(path).map(drop)
}

fn earlier_entries(path: &Path) -> Result<Vec<(usize, CorpusEntry)>, CommandError> {
    if path.is_file() { read(path) } else { Ok(Vec::new()) }
}

/// Waits until no other command updates a corpus, so that parallel sweeps can add to one file. A device or a pipe needs no lock.
fn lock(path: &Path, output: &mut Output<'_>) -> Result<Option<Lock>, CommandError> {
    if writing::is_stream(path) {
        return Ok(None);
    }
    let target = writing::target(path).map_err(|error| CommandError::io("write", path, &error))?;
    let (folder, mut waited) = (target.parent().unwrap_or(&target), 0);
    loop {
        match Lock::attempt(folder, "corpus", output)? {
            Attempt::Taken(lock) => return Ok(Some(lock)),
            Attempt::Busy(holder) if interrupted().load(Ordering::Relaxed) => {
                return Err(CommandError::usage(format!("error: {} is in use by {holder}", path.display())));
            }
            Attempt::Busy(holder) if waited == 20 => output.hint(&format!("waiting for {holder} to update a corpus")),
            Attempt::Busy(_) => {}
        }
        pause(Duration::from_millis(100));
        waited += 1;
    }
}

/// Adds entries to a corpus, which is created if necessary. `new` receives the existing entries and returns those to add. Only
/// earlier entries of the same runs are replaced.
pub(super) fn add(
    path: &Path,
    new: impl FnOnce(&[CorpusEntry]) -> Vec<CorpusEntry>,
    output: &mut Output<'_>,
) -> Result<(), CommandError> {
    let _lock = lock(path, output)?;
    let mut entries: Vec<_> = earlier_entries(path)?.into_iter().map(|(_, entry)| entry).collect();
    let (new, run) = (new(&entries), |entry: &CorpusEntry| (entry.scenario_digest, entry.seed));
    let added: BTreeSet<_> = new.iter().map(run).gather();
    entries.retain(|entry| !added.contains(&run(entry)));
    entries.extend(new);
    entries
        .sort_by_cached_key(|entry| (entry.name.clone(), entry.scenario_digest, entry.failure.clone(), entry.seed));
    write(path, &entries, output)
}

fn write(path: &Path, entries: &[CorpusEntry], output: &mut Output<'_>) -> Result<(), CommandError> {
    let text: String = entries.iter().map(|entry| entry.line() + "\n").collect();
    writing::write(path, text.as_bytes())?;
    output.hint(&format!("{}: {} kept", path.display(), counted(entries.len(), "run")));
    Ok(())
}

/// Reads the entries of a file, with their line numbers. Empty lines are skipped.
fn read(path: &Path) -> Result<Vec<(usize, CorpusEntry)>, CommandError> {
    let bytes = inputs::read(path)?;
    let text = decode(&bytes)
        .map_err(|NotText { says, .. }| CommandError::usage(format!("error: {}: {says}", path.display())))?;
    let lines = text.lines().zip(1..).filter(|(line, _)| !line.trim().is_empty());
    let entry = |(line, number): (&str, usize)| {
        let entry = CorpusEntry::parse(line);
        let entry = entry.map_err(|says| CommandError::usage(format!("error: {}:{number}: {says}", path.display())));
        Ok((number, entry?))
    };
    lines.map(entry).collect()
}

fn run(registry: &Registry, arguments: &CorpusRunArguments, output: &mut Output<'_>) -> CommandResult {
    let mut entries = Vec::new();
    for path in &arguments.files {
        let saved = read(path)?;
        if saved.is_empty() {
            output.hint(&format!("warning: {} has no saved runs, so it tests nothing", path.display()));
        }
        for (number, entry) in saved {
            let place = format!("{}:{number}", path.display());
            let scenario = entry.read(registry).map_err(|problems| {
                output.hint(&format!("{place}: the scenario of this entry is invalid:"));
                CommandError::Problems(problems)
            })?;
            entries.push((place, entry, scenario));
        }
    }
    // Warn before the replay that digests from other versions are not compared.
    let others = entries.iter().map(|(_, entry, _)| entry).filter(|entry| !entry.is_of_this_version());
    let others: BTreeSet<_> = others.map(|entry| entry.partita.clone()).gather();
    for version in others {
        output.hint(&format!(
            "warning: runs of version {version} are among them, and this is {}: their digests may differ and are not compared",
            env!("CARGO_PKG_VERSION")
        ));
    }
    let (mut replayed, all) = (Vec::new(), entries.len());
    for (place, entry, scenario) in entries {
        if interrupted().load(Ordering::Relaxed) {
            break;
        }
        match quietly(|| Ok(entry.replay(&scenario.cancelled_by(cancelled()))))?.0 {
            Ok(replay) => replayed.push(Replayed { place, entry, replay }),
            Err(RunError::Cancelled) => {}
            Err(error) => return Err(cannot_run(&place, &error)),
        }
    }

    let is_interrupted = replayed.len() < all;
    if is_interrupted {
        output.hint(&format!("interrupted: {} of {} replayed", replayed.len(), counted(all, "run")));
    }

    let verdict = replayed.iter().map(Replayed::verdict).reduce(Verdict::and).unwrap_or(Verdict::Inconclusive);
    match arguments.format {
        OutputFormat::Json => output.say(&format!("{:#}\n", corpus_document(&replayed, verdict))),
        OutputFormat::Human => output.say(&corpus_story(&replayed)),
    }
    Ok(if is_interrupted { INTERRUPTED } else { verdict.exit_code() })
}
