//! The determinism check: runs a scenario twice with the same seed, and compares both runs.
//!
//! Sweeps and property tests [`recheck`] without traces, and record them only to describe a difference.

use std::hash::{Hash, Hasher};

use partita_check::Verdict;
use partita_host::{Ambient, Census, End};
use partita_kernel::{StableHasher, Time, Trace, stable_hash};
use partita_load::{History, Operation, Outcome};
use partita_scenario::{Check, DivergenceClues, Needs, Run, RunError, RunOptions, Scenario};

use super::quiet::quietly;

/// What a run needs for its [`Fingerprint`].
const FINGERPRINT: Needs<'_> = Needs { final_state: true, ..Needs::FIGURES };

/// How two runs of one scenario and seed differ.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Difference {
    /// The names of the parts that differ, such as "digest" or "verdict".
    pub what: Vec<&'static str>,
    /// The number of the first event that differs, or that only one of the runs has; `None` if all events agree.
    pub event: Option<usize>,
}

/// Runs a scenario twice with traces. Returns both runs, and their difference if there is one.
///
/// If they agree, a third run without a trace has to agree too. A trace calls `Debug`, which may have side effects.
///
/// # Errors
/// If the scenario cannot be run.
pub fn check_determinism(scenario: &Scenario, seed: u64) -> Result<(Run, Run, Option<Difference>), RunError> {
    let options = RunOptions { seed, keep_trace: true };
    let mut first = scenario.run(options)?;
    let expected = Fingerprint::of(&first);

    // The other runs are quiet, so that a panic is printed only once.
    let mut second = quietly(|| scenario.run(options))?;
    let mut what = expected.differences(&Fingerprint::of(&second));
    if what.is_empty() && quietly(|| scenario.measure(seed))?.digest().value() != expected.digest {
        // A counter in a static may matter only once it has another digit. The trace is to blame only if the next run agrees again.
        second = quietly(|| scenario.run(options))?;
        what = expected.differences(&Fingerprint::of(&second));
        if what.is_empty() {
            what.push("digest, if only one of them keeps a trace");
        }
    }
    if what.is_empty() {
        return Ok((first, second, None));
    }

    let event = first_difference(&first.trace, &second.trace);
    first.divergence = clues(scenario, seed, [&expected, &Fingerprint::of(&second)]);
    Ok((first, second, Some(Difference { what, event })))
}

fn clues(scenario: &Scenario, seed: u64, [one, other]: [&Fingerprint; 2]) -> DivergenceClues {
    DivergenceClues {
        refusal: one.refusal.clone().xor(other.refusal.clone()),
        statics: Ambient::statics_changed_by(|| _ = quietly(|| scenario.measure(seed))),
        is_isolated: scenario.isolation().is_some(),
    }
}

/// Runs a scenario twice without a trace, and holds only one run at a time. The runs have causes and notes if they are `explained`.
/// Returns one run and, if they differ, another one and the difference. These two have traces.
///
/// # Errors
/// If the scenario cannot be run.
pub fn recheck(
    scenario: &Scenario,
    seed: u64,
    explained: bool,
) -> Result<(Run, Option<(Run, Difference)>), RunError> {
    let needs = if explained { Needs::CAUSES } else { FINGERPRINT };
    let first = Fingerprint::of(&scenario.run_with(seed, needs)?);
    let mut second = quietly(|| scenario.run_with(seed, Needs { formats_labels: true, ..needs }))?;
    let repeat = Fingerprint::of(&second);
    if first.differences(&repeat).is_empty() {
        // The repeat may have formatted its records, but it has kept none.
        second.trace.replace_records(Trace::counting());
        return Ok((second, None));
    }

    drop(second);
    let (one, other, difference) = describe(scenario, seed, [&first, &repeat])?;
    Ok((one, Some((other, difference))))
}

/// Repeats a run without its optional records. If the repeat differs, it returns two runs with traces, and the difference.
///
/// # Errors
/// If the scenario cannot be run.
pub fn repeat_once(scenario: &Scenario, run: &Run) -> Result<Option<(Run, Run, Difference)>, RunError> {
    let repeat = quietly(|| scenario.run_with(run.seed, Needs { formats_labels: true, ..FINGERPRINT }))?;

    // The explanations of checks depend on the records.
    let [first, repeat] =
        [run, &repeat].map(|run| Fingerprint { verdict: (run.verdict, Vec::new()), ..Fingerprint::of(run) });
    if first.differences(&repeat).is_empty() {
        return Ok(None);
    }
    describe(scenario, run.seed, [&first, &repeat]).map(Some)
}

/// Repeats a run of a search with all its records and a trace. If the repeat differs, it returns two other runs with traces, and the
/// difference.
///
/// # Errors
/// If the scenario cannot be run.
pub fn repeat_in_full(
    scenario: &Scenario,
    seed: u64,
    first: &Fingerprint,
) -> Result<(Run, Option<(Run, Difference)>), RunError> {
    let run = quietly(|| scenario.run(RunOptions { seed, keep_trace: true }))?;
    let repeat = Fingerprint::of_figures(&run);
    if first.differences(&repeat).is_empty() {
        return Ok((run, None));
    }

    drop(run);
    let (one, other, difference) = describe(scenario, seed, [first, &repeat])?;
    Ok((one, Some((other, difference))))
}

/// Makes two more runs with traces, after two runs have differed. A rare difference may not show again, and counts nevertheless.
fn describe(scenario: &Scenario, seed: u64, seen: [&Fingerprint; 2]) -> Result<(Run, Run, Difference), RunError> {
    let (mut one, other, difference) = quietly(|| check_determinism(scenario, seed))?;
    if difference.is_none() {
        one.divergence = clues(scenario, seed, seen);
    }
    let difference = difference.unwrap_or_else(|| Difference { what: seen[0].differences(seen[1]), event: None });
    Ok((one, other, difference))
}

/// The parts of a run that its repeat has to match. The large ones are hashed.
#[derive(Clone, Debug)]
pub struct Fingerprint {
    digest: u64,
    verdict: (Verdict, Vec<Check>),
    history: u64,
    metrics: (u64, Census),
    final_state: u64,
    end: (Option<End>, Time),
    /// The sentence on the code that could not be simulated.
    refusal: Option<String>,
}

impl Fingerprint {
    /// Leaves out the parts that a run has only with its optional records.
    pub(crate) fn of_figures(run: &Run) -> Self {
        Self { verdict: (run.verdict, Vec::new()), final_state: 0, ..Self::of(run) }
    }

    fn of(run: &Run) -> Self {
        let metrics = &run.metrics;
        let counts = [metrics.invoked, metrics.ok, metrics.no, metrics.fail, metrics.info];
        Self {
            digest: run.digest().value(),
            verdict: (run.verdict, run.checks.clone()),
            history: hash_of(run.history()),
            metrics: (stable_hash(&(counts, Vec::from_iter(metrics.latencies().counts()))), run.census.clone()),
            final_state: run.final_state,
            end: (run.ended_early.clone(), run.simulated),
            refusal: match &run.ended_early {
                Some(End::Unsupported { node, explanation, .. }) => {
                    Some(format!("{} {explanation}", run.name(*node)))
                }
                _ => None,
            },
        }
    }

    fn differences(&self, other: &Self) -> Vec<&'static str> {
        let same = [
            ("digest", self.digest == other.digest),
            ("verdict", self.verdict == other.verdict),
            ("history", self.history == other.history),
            ("metrics", self.metrics == other.metrics),
            ("final state", self.final_state == other.final_state),
            ("end", self.end == other.end),
        ];
        same.into_iter().filter(|(_, same)| !same).map(|(what, _)| what).collect()
    }
}

fn hash_of(history: &History) -> u64 {
    let mut hasher = StableHasher::new();
    history.clients.hash(&mut hasher);

    for Operation { client, number, session, request, intended, invoked, completed, outcome } in &history.operations {
        (client, number, session, request, intended, invoked, completed).hash(&mut hasher);
        std::mem::discriminant(outcome).hash(&mut hasher);
        match outcome {
            Outcome::Ok(value) | Outcome::No(value) => value.hash(&mut hasher),
            Outcome::Fail(reason) | Outcome::Info(reason) => reason.hash(&mut hasher),
        }
    }
    hasher.finish()
}

/// Returns the index of the first record in which two traces differ, ignoring provenance.
pub fn first_difference(one: &Trace, other: &Trace) -> Option<usize> {
    let differs = one.records().iter().zip(other.records()).position(|(a, b)| a.fact != b.fact);

    // A trace that was cut off at the memory limit ends before its run does.
    let [shorter, longer] = if one.records().len() <= other.records().len() { [one, other] } else { [other, one] };
    let length = shorter.records().len();
    let is_cut_off = shorter.is_keeping() && (length as u64) < shorter.digest().count();
    differs.or_else(|| (length < longer.records().len() && !is_cut_off).then_some(length))
}
