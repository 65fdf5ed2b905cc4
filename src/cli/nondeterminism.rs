//! The report on nondeterminism: two runs of one scenario and seed that differ.

use serde_json::json;

use partita_check::Verdict;
use partita_explore::{Difference, recheck, repeat_once};
use partita_host::End;
use partita_report::{TraceFile, causes_of_nondeterminism, changed_host_files, difference, document, shell_word};
use partita_scenario::{Run, Scenario};

use super::output::{CommandError, Output, OutputFormat};
use super::timed::quietly;

/// Two runs of one scenario and seed that differ.
#[derive(Clone, Copy)]
pub(super) struct DivergentRuns<'a> {
    /// The name of the scenario.
    pub(super) name: &'a str,
    /// The overrides of the scenario, as `/pointer=JSON`.
    pub(super) changes: &'a [String],
    /// Both runs, with their traces. The first has the verdict "nondeterministic".
    pub(super) runs: [&'a Run; 2],
    pub(super) found: &'a Difference,
}

/// Prints the first event that differs with its causes in both runs, and returns the exit code. `again` is the command that repeats
/// both runs, if the user typed another one.
pub(super) fn report(
    of: DivergentRuns<'_>,
    again: Option<&str>,
    format: OutputFormat,
    output: &mut Output<'_>,
) -> u8 {
    let DivergentRuns { name, changes, runs: [one, other], found } = of;
    let trace = |run| TraceFile::of(name, run);
    let parts = trace(one).zip(trace(other)).and_then(|(one, other)| difference(&one, &other)).unwrap_or_default();
    match format {
        OutputFormat::Json => {
            let mut document = document(name, one);
            document["changes"] = json!(changes);
            document["difference"] = json!({ "what": found.what, "event": found.event, "story": parts });
            document["difference"]["statics"] = json!(one.divergence.statics);
            output.say(&format!("{document:#}\n"));
        }
        OutputFormat::Human => {
            let set: Vec<_> = changes.iter().map(|change| change.replacen('=', " = ", 1)).collect();
            let at = if set.is_empty() { String::new() } else { format!(" with {}", set.join(", ")) };
            let again = again.map_or_else(String::new, |command| format!("\nlook:  {command}\n"));
            output.say(&format!(
                "NONDETERMINISTIC\n\nTwo runs of seed {}{at} differ in {}.\n{parts}\n{}{}\n{again}",
                one.seed,
                found.what.join(", "),
                changed_host_files([one, other]),
                causes_of_nondeterminism(one),
            ));
        }
    }
    Verdict::Nondeterministic.exit_code()
}

/// Runs a scenario with real programs twice, because only a second run reveals state in a static. If the runs differ, it reports that
/// and returns the exit code.
pub(super) fn check_programs(
    (scenario, seed): (&Scenario, u64),
    (name, changes): (&str, &[String]),
    format: OutputFormat,
    output: &mut Output<'_>,
) -> Result<Option<u8>, CommandError> {
    if scenario.programs().is_empty() {
        return Ok(None);
    }

    let (run, other) = quietly(|| recheck(scenario, seed, false))?.0;
    Ok(other.map(|(second, found)| {
        report(DivergentRuns { name, changes, runs: [&run, &second], found: &found }, None, format, output)
    }))
}

/// As [`check_programs`], after the first run has been made. A run that was refused is not repeated.
pub(super) fn repeat_programs(
    (scenario, run): (&Scenario, &Run),
    (name, changes): (&str, &[String]),
    format: OutputFormat,
    output: &mut Output<'_>,
) -> Result<Option<u8>, CommandError> {
    if scenario.programs().is_empty() || matches!(run.ended_early, Some(End::Unsupported { .. })) {
        return Ok(None);
    }

    let divergence = quietly(|| repeat_once(scenario, run))?.0;
    Ok(divergence.map(|(one, other, found)| {
        report(DivergentRuns { name, changes, runs: [&one, &other], found: &found }, None, format, output)
    }))
}

/// Returns the command that repeats both runs and compares them.
pub(super) fn again(output: &Output<'_>, name: &str, seed: u64, changes: &[String]) -> String {
    let seed = seed.to_string();
    let options = output.options_with(changes);
    let words =
        [&output.program, "run", name, "--seed", &seed].into_iter().chain(options).chain(["--check-determinism"]);
    words.map(shell_word).collect::<Vec<_>>().join(" ")
}
