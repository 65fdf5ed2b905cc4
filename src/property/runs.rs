//! The single runs of a property test. Each error is the complete message of the failed test.

use partita_explore::{quietly, recheck};
use partita_host::End;
use partita_report::{TraceFile, causes_of_nondeterminism, difference, failed_story};
use partita_scenario::{Folding, Run, RunError, RunOptions, Scenario};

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

/// As [`play`], but a run that does not fail has only its verdict and its figures, as in a sweep. The records that explain a failure
/// cost time and memory, so only a failure is repeated with them.
pub(super) fn screen(scenario: &Scenario, seed: u64, fails: impl Fn(&Run) -> bool) -> Result<Run, String> {
    let first = scenario.folded(Folding::FIGURES).measure(seed).map_err(|error| cannot_run(scenario, &error))?;
    if !fails(&first) && !matches!(first.ended_early, Some(End::Unsupported { .. })) {
        return Ok(first);
    }

    let run = quietly(|| play(scenario, seed, false))?;
    if (run.digest().value(), run.verdict) == (first.digest().value(), first.verdict) {
        return Ok(run);
    }

    // A failure that does not repeat must not pass, even if all later runs agree.
    quietly(|| play_twice(scenario, seed))?;
    let head = format!("The first run of seed {seed} of {:?} differs from its repeats.", scenario.title);
    Err(format!("{head}\n{}\n{}", failed_story(&first), causes_of_nondeterminism(&first)))
}

pub(super) fn cannot_run(scenario: &Scenario, error: &RunError) -> String {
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
