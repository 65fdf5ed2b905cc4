//! The determinism check: runs a scenario twice with the same seed and compares both runs in full, and then with a run
//! that keeps no trace.

use partita_kernel::Trace;
use partita_scenario::{Run, RunError, RunOptions, Scenario};

use super::quiet::quietly;

/// How two runs of one scenario and seed differ.
#[derive(Clone, PartialEq, Eq, Debug)]
#[expect(clippy::exhaustive_structs, reason = "frozen API")]
pub struct Difference {
    /// The names of the parts that differ, such as "digest" or "verdict".
    pub what: Vec<&'static str>,
    /// The number of the first event that differs, or that only one of the runs has; `None` if all events agree.
    pub event: Option<usize>,
}

/// Runs a scenario twice with full traces. Returns both runs, and their difference if there is one.
///
/// If they agree, a third run without a trace has to agree too. A trace calls `Debug`, which may have side effects.
///
/// # Errors
/// If the scenario cannot be run.
pub fn check_determinism(scenario: &Scenario, seed: u64) -> Result<(Run, Run, Option<Difference>), RunError> {
    let options = RunOptions { seed, keep_trace: true };
    // The second run is quiet, so that a panic is printed only once.
    let (first, second) = (scenario.run(options)?, quietly(|| scenario.run(options))?);
    let same = [
        ("digest", first.digest().value() == second.digest().value()),
        ("verdict", first.verdict == second.verdict && first.checks == second.checks),
        ("history", first.history() == second.history()),
        ("metrics", first.metrics == second.metrics && first.census == second.census),
        ("final state", first.final_state == second.final_state),
        ("end", first.ended_early == second.ended_early && first.simulated == second.simulated),
    ];
    let mut what: Vec<_> = same.into_iter().filter(|(_, same)| !same).map(|(what, _)| what).collect();

    if what.is_empty() {
        let untraced = quietly(|| scenario.measure(seed))?;
        if untraced.digest().value() != first.digest().value() {
            what.push("digest, if only one of them keeps a trace");
        }
    }

    let event = first_difference(&first.trace, &second.trace);
    let difference = (!what.is_empty()).then_some(Difference { what, event });
    Ok((first, second, difference))
}

/// Returns the index of the first record in which two traces differ, ignoring provenance.
#[must_use]
pub fn first_difference(one: &Trace, other: &Trace) -> Option<usize> {
    let (one, other) = (one.records(), other.records());
    let differs = one.iter().zip(other).position(|(a, b)| a.fact != b.fact);
    differs.or_else(|| (one.len() != other.len()).then_some(one.len().min(other.len())))
}
