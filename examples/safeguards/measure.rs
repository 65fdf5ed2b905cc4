//! The searches behind the rows of the page.

use std::collections::BTreeMap;

use partita::check::Verdict;
use partita::explore::{Failure, shrink};
use partita::report::shrunk_story;
use partita::scenario::{Document, Registry, Run, RunOptions, Scenario};
use serde_json::{Value, json};

use crate::catalogue::{HARD, Safeguard};

pub(crate) type Outcome<T> = Result<T, String>;

/// A safeguard has to be found within this many seeds.
const SEEDS: u64 = 2_000;
const SHRINKING_RUNS: u64 = 2_000;

/// A search ends at the first of these: its failures, and its events.
const OF_HARD: (u64, u64) = (20, 30_000_000);
const OF_OTHERS: (u64, u64) = (10, 8_000_000);

/// How the seeds of a file are run.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Search {
    AsWritten,
    /// The deep search without its walks, which the page measures.
    Recipes,
    /// The search of `partita hunt`. It runs the same recipe under each seed, unless a walk fails first.
    Hunt,
}

pub(crate) fn path(name: &str) -> String {
    format!("{}/{name}", env!("CARGO_MANIFEST_DIR"))
}

fn file(name: &str, search: Search) -> Outcome<Value> {
    let text = std::fs::read(path(&format!("examples/safeguards/{name}.json"))).map_err(|error| error.to_string())?;
    let mut file: Value = serde_json::from_slice(&text).map_err(|error| error.to_string())?;
    if search != Search::AsWritten {
        let vary = file["swarm"].get("vary").cloned().unwrap_or(json!({}));
        file["swarm"] = json!({ "level": "deep", "walks": search == Search::Hunt, "vary": vary });
    }
    Ok(file)
}

fn read(file: &Value) -> Outcome<Scenario> {
    let scenario = Document::from_value("safeguards", file).and_then(|it| Scenario::read(&it, &Registry::standard()));
    scenario.map_err(|problems| problems.to_string())
}

fn run(scenario: &Scenario, seed: u64) -> Outcome<Run> {
    scenario.run(RunOptions { seed, keep_trace: false }).map_err(|error| error.to_string())
}

/// A file without one of its safeguards.
pub(crate) struct Broken<'a> {
    safeguard: &'a Safeguard,
    intact: Value,
    scenario: Scenario,
}

impl<'a> Broken<'a> {
    pub(crate) fn new(safeguard: &'a Safeguard, search: Search) -> Outcome<Self> {
        let intact = file(safeguard.file, search)?;
        let mut broken = intact.clone();
        safeguard.remove_from(&mut broken);
        Ok(Self { safeguard, intact, scenario: read(&broken)? })
    }

    /// Returns the check that refutes a seed, unless the same load and faults also refute the system with its safeguard.
    pub(crate) fn failed_check(&self, seed: u64) -> Outcome<Option<String>> {
        let broken = run(&self.scenario, seed)?;
        let Some(failure) = Failure::of_run(&broken).filter(|_| broken.verdict.class().is_some()) else {
            return Ok(None);
        };

        let mut control = broken.resolved;
        self.safeguard.restore(&mut control, &self.intact);
        let verdict = run(&read(&control)?, seed)?.verdict;

        // The `settle` of a deep run is the one that the broken system needed, so the control may be late.
        Ok((verdict != broken.verdict).then_some(failure.check))
    }

    /// Returns the first failing seed, and its check.
    pub(crate) fn first_failure(&self) -> Outcome<(u64, String)> {
        for seed in 0..SEEDS {
            if let Some(check) = self.failed_check(seed)? {
                return Ok((seed, check));
            }
        }
        Err(format!("not found in {SEEDS} seeds"))
    }

    /// Returns the cells for the failures, and for the thousands of events and the processor seconds of each. The probe counts as time.
    pub(crate) fn cost(&self) -> Outcome<[String; 3]> {
        let (enough, most_events) = if HARD.contains(&self.safeguard.name) { OF_HARD } else { OF_OTHERS };
        let mut failures = 0;
        let mut events = 0;
        let mut seconds = 0.0;
        let mut seed = 0;

        while failures < enough && events < most_events {
            let start = processor_seconds();
            let run = self.scenario.measure(seed).map_err(|error| error.to_string())?;
            seconds += processor_seconds() - start;
            events += run.events + run.facts.epilogue_events;

            failures += u64::from(run.verdict.class().is_some() && self.failed_check(seed)?.is_some());
            seed += 1;
        }

        let counted = failures.max(1);
        Ok([
            format!("{failures} / {seed}"),
            (events / counted / 1_000).to_string(),
            format!("{:.3}", seconds / counted as f64),
        ])
    }

    /// Counts the failures in some seeds: first of the whole search, and then without each of its dimensions.
    pub(crate) fn failures_by_dimension(&self, seeds: u64) -> Outcome<Vec<(&'static str, u64)>> {
        let searches: Vec<_> =
            [("nothing", self.scenario.clone())].into_iter().chain(self.scenario.without_each_dimension()).collect();
        let mut counts: Vec<_> = searches.iter().map(|(name, _)| (*name, 0)).collect();

        for seed in 0..seeds {
            // A seed uses few of the dimensions, so most searches make the same run of it.
            let mut known = BTreeMap::new();
            for ((_, search), (_, count)) in searches.iter().zip(&mut counts) {
                let drawn = search.drawn(seed).map_err(|error| error.to_string())?;
                let fails = || drawn.measure(seed).is_ok_and(|run| run.verdict.class().is_some());
                *count += u64::from(*known.entry(drawn.resolved.to_string()).or_insert_with(fails));
            }
        }
        Ok(counts)
    }

    /// Returns the cells for the size of a shrunk failure, and for the steps of its story.
    pub(crate) fn shrunk(&self, seed: u64) -> Outcome<[String; 2]> {
        let shrunk =
            shrink(&self.scenario, seed, &Registry::standard(), SHRINKING_RUNS).map_err(|error| error.to_string())?;
        let size = shrunk.after;

        // A story of over a hundred steps is only a summary.
        let story = shrunk_story(&shrunk);
        let numbers = story.lines().filter_map(|line| line.trim_start().split_once(". ")?.0.parse::<usize>().ok());
        let steps = numbers.max().unwrap_or_default().max(2 * size.faults + size.messages + size.operations);
        Ok([format!("{} / {}", size.faults + size.messages, size.operations), steps.to_string()])
    }
}

/// Runs a file with all its safeguards, none of whose seeds may be refuted. Returns the number of inconclusive runs.
pub(crate) fn inconclusive_runs(name: &str, search: Search, seeds: u64) -> Outcome<u64> {
    let scenario = read(&file(name, search)?)?;
    let mut inconclusive = 0;
    for seed in 0..seeds {
        let run = scenario.measure(seed).map_err(|error| error.to_string())?;
        match run.verdict {
            _ if run.holds_as_far_as_exercised() => {}
            Verdict::Inconclusive => inconclusive += 1,
            _ => return Err(format!("seed {seed} is refuted")),
        }
    }

    // A small sample may have two more by chance.
    if inconclusive > seeds / 10 + 2 {
        Err(format!("{inconclusive} of {seeds} runs are inconclusive"))
    } else {
        Ok(inconclusive)
    }
}

/// The time that this thread has spent on a processor, on Linux; elsewhere zero.
fn processor_seconds() -> f64 {
    // The kernel updates the figure when it schedules.
    std::thread::yield_now();
    let text = std::fs::read_to_string("/proc/thread-self/schedstat").unwrap_or_default();
    text.split(' ').next().and_then(|nanos| nanos.parse::<f64>().ok()).unwrap_or_default() / 1e9
}
