//! The single runs of a property test. Each error is the complete message of the failed test.

use partita_explore::{quietly, recheck};
use partita_host::End;
use partita_report::{TraceFile, causes_of_nondeterminism, difference, failed_story};
use partita_scenario::{Run, RunError, RunOptions, Scenario};

/// Repeats a run with its trace, without printing its panics again.
pub(super) fn traced(scenario: &Scenario, seed: u64) -> Result<Run, String> {
    quietly(|| scenario.run(RunOptions { seed, keep_trace: true })).map_err(|error| error.to_string())
}

/// Runs a scenario, twice if its determinism is in question. Code that cannot be simulated is an error, even if only one seed
/// reaches it.
pub(super) fn play(scenario: &Scenario, seed: u64, twice: bool) -> Result<Run, String> {
    let run = if twice { play_twice(scenario, seed)? } else { play_once(scenario, seed)? };
    match run.ended_early {
        Some(End::Unsupported { .. }) => Err(format!("Seed {seed} of {:?}:\n{}", scenario.title, failed_story(&run))),
        _ => Ok(run),
    }
}

fn cannot_run(scenario: &Scenario, error: &RunError) -> String {
    format!("{:?} cannot be run: {error}", scenario.title)
}

fn play_once(scenario: &Scenario, seed: u64) -> Result<Run, String> {
    scenario.run(RunOptions { seed, keep_trace: false }).map_err(|error| cannot_run(scenario, &error))
}

fn play_twice(scenario: &Scenario, seed: u64) -> Result<Run, String> {
    let (run, found) = recheck(scenario, seed, true).map_err(|error| cannot_run(scenario, &error))?;
    let Some((second, found)) = found else { return Ok(run) };
    let trace = |run| TraceFile::of(&scenario.title, run);
    let parts = trace(&run).zip(trace(&second)).and_then(|(one, other)| difference(&one, &other));
    Err(format!(
        "Two runs of seed {seed} of {:?} differ in {}.\n{}\n{}",
        scenario.title,
        found.what.join(", "),
        parts.unwrap_or_default(),
        causes_of_nondeterminism(&run)
    ))
}
