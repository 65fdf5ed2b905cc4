//! The hunt within a review. Some damage to data needs two faults, or one at the right instant, which no experiment has.

use std::ops::Range;

use partita_check::{Class, Phase, Verdict};
use partita_kernel::{Gather, Span};
use partita_scenario::settings::design::Concern;
use partita_scenario::{Exercises, Needs, Run, RunOptions, Scenario};
use serde_json::{Value, json};

use partita_explore::origin::{FoundBy, Origin};
use partita_explore::{Failure, Shrinking};

use super::candidate::Candidate;
use super::control::Control;
use super::experiment::{Experiment, Mode, WHOLE_DESIGN};
use super::goal::{Goal, Level, Purpose};
use super::result::{ExperimentReport, Harm, Mechanism, Obstacle, Question, Weakness, WeaknessId};
use super::setup::Setup;
use super::table::has_processes;
use super::{data, objectives};

const SEEDS: u64 = 16;
/// The number of seeds for a check that the settings of a store rule out.
const SEEDS_WITHOUT_GUARANTEE: u64 = 256;

/// The forecast for one seed with a drawn load. About every fourth has the file's own load instead.
const EVENTS_OF_SEED: u64 = 20_000;
const SHRINKING_RUNS: u64 = 500;

/// Returns the checks of data that hold without a fault, as far as they apply under the pauses of a hunt.
pub(super) fn goals(control: &Control) -> Vec<Goal> {
    let facts = control.facts();
    let hunted = facts.expectations.iter().filter(|expectation| expectation.is_hunted);
    let hunted: Vec<_> = hunted.map(|expectation| objectives::stated(facts, expectation)).collect();

    let goals = control.goals_in(Phase::During).filter(|goal| goal.concern() == Some(Concern::Data));
    goals
        .filter(|goal| hunted.contains(goal) || !goal.is_stated() && facts.implied_checks.contains(&goal.written()))
        .cloned()
        .distinct()
}

/// Returns the names of the services that get faults.
fn targets(control: &Control) -> Vec<&str> {
    let services = control.facts().services.iter().filter(|service| service.is_used && !service.is_external);
    services.map(|service| service.name.as_str()).collect()
}

pub(super) fn experiment(control: &Control) -> Option<Experiment> {
    let is_possible = !goals(control).is_empty() && !targets(control).is_empty() && !has_processes(control.facts());
    is_possible.then(|| Experiment::of_design(Mode::Hunt))
}

pub(super) const fn forecast(control: &Control) -> u64 {
    SEEDS * (EVENTS_OF_SEED + control.run.events / 4)
}

/// Returns the design under the deep search. Its objectives follow the goals: a hunt ignores them, but they price a repair.
pub(super) fn file(control: &Control, goals: &[Goal]) -> Value {
    let objectives = control.goals_in(Phase::Always).filter(|goal| goal.share().is_some());
    let setup = Setup::healthy(
        control.run.setup.seed,
        control.start..control.window.end.max(control.start + Span::from_secs(1)),
    );

    let mut file = control.runner.file(&setup.judging(Phase::Always, goals.iter().chain(objectives)));
    // A review mostly judges the final state, which walks do not.
    file["swarm"] = json!({ "level": "deep", "walks": false, "of": targets(control) });
    file
}

/// Hunts until each goal is refuted or has had its seeds.
pub(super) fn conduct(
    control: &Control,
    mut goals: Vec<Goal>,
    shrinks: bool,
    report: &mut ExperimentReport,
    candidates: &mut Vec<Candidate>,
) -> Result<(), Obstacle> {
    if goals.is_empty() {
        return Err(Obstacle::Needless);
    }
    report.scenario = file(control, &goals);
    let mut scenario = control.runner.read(&report.scenario)?;
    let (runs, inconclusive) = report.hunted.insert((0, 0));

    let mut exercises = Exercises::default();
    let mut seed = seeds(control, &goals).start;
    while seed < seeds(control, &goals).end {
        let run = control.runner.counted(|| scenario.run_with(seed, Needs::VERDICT))?;
        *runs += 1;

        let refuted = refuted_goal(&scenario, &run).filter(|&place| place < goals.len());
        if refuted.is_none() && run.verdict != Verdict::Refuted(Class::Crash) {
            *inconclusive += u64::from(!run.holds_as_far_as_exercised());
            exercises.merge(run.facts.exercises);
            seed += 1;
            continue;
        }

        let origin = Origin { design: file(control, &goals), search: FoundBy::Hunt, seed };
        let goal = refuted.map(|place| goals.remove(place));
        candidates.push(kept_failure(control, &scenario, &origin, goal, shrinks)?);
        if refuted.is_none() || goals.is_empty() {
            break;
        }

        // A failure of one check must not hide that of another, so the same seed is repeated without it.
        scenario = control.runner.read(&file(control, &goals))?;
    }

    if candidates.is_empty() && (2 * *inconclusive > *runs || !exercises.are_complete()) {
        return Err(Obstacle::Undecided);
    }
    if !candidates.is_empty() || goals.iter().any(|goal| !goal.is_liveness()) {
        report.questions.insert(Question::Data);
    }
    Ok(())
}

/// Under the default seed 1, a review begins with the same seed as `partita hunt`.
fn seeds(control: &Control, goals: &[Goal]) -> Range<u64> {
    let first = u64::from(control.run.setup.seed.wrapping_sub(1) as u32) * SEEDS_WITHOUT_GUARANTEE;
    let lacks_guarantee = ruled_out_goals(control).any(|(goal, _)| goals.contains(&goal));
    first..first + if lacks_guarantee { SEEDS_WITHOUT_GUARANTEE } else { SEEDS }
}

/// Returns the place in the hunted file of the first expectation whose safety a run violates.
fn refuted_goal(scenario: &Scenario, run: &Run) -> Option<usize> {
    let is_unsafe = |verdict| verdict == Verdict::Refuted(Class::Safety);
    let expectations = run.by_expectation();
    let in_run = expectations
        .iter()
        .position(|it| is_unsafe(run.verdict) && it.checks.iter().any(|check| is_unsafe(check.verdict)))?;

    let drawn = scenario.drawn(run.seed).ok()?;
    let refuted = &drawn.resolved["hypothesis"]["always"][in_run];
    scenario.resolved["hypothesis"]["always"].as_array()?.iter().position(|written| written == refuted)
}

fn kept_failure(
    control: &Control,
    scenario: &Scenario,
    origin: &Origin,
    goal: Option<Goal>,
    shrinks: bool,
) -> Result<Candidate, Obstacle> {
    let runner = &control.runner;
    let is_over = || runner.is_cancelled();
    let shrinking = Shrinking { is_over: &is_over, ..Shrinking::new(&runner.registry, SHRINKING_RUNS) };

    // A failure that cannot be shrunk is kept as it was found.
    let (file, run) = if shrinks && let Ok(shrunk) = shrinking.shrink(scenario, origin.seed) {
        (shrunk.scenario, shrunk.run)
    } else {
        let run = runner.counted(|| scenario.run(RunOptions { seed: origin.seed, keep_trace: false }))?;
        (run.for_keeping(&run.resolved), run)
    };
    let check = Failure::deciding(run.verdict, &run.checks).filter(|check| check.verdict.class().is_some());
    let explained = check.ok_or(Obstacle::Undecided)?.clone();

    let is_stated = goal.as_ref().is_some_and(Goal::is_stated);
    let (level, purpose) =
        if is_stated { (Level::Weakness, Purpose::Stated) } else { (Level::Note, Purpose::Implied) };
    let mechanism = if goal.is_some() { data::mechanism(&explained.finding) } else { Mechanism::Panic };
    let harm = Harm::Check { finding: Box::new(explained.finding.clone()), purpose };

    let finding = Weakness {
        explained: Some(explained),
        scenario: origin.written_into(&file),
        ..Weakness::new(id(mechanism), level, harm)
    };
    Ok(Candidate::of_complete(control, finding, goal))
}

/// The id names no service, because another seed may do the same damage through the faults of others.
fn id(mechanism: Mechanism) -> WeaknessId {
    WeaknessId { question: Question::Data, part: WHOLE_DESIGN.to_owned(), mechanism }
}

/// Returns the stated checks that the settings of a store rule out, each with that store.
fn ruled_out_goals(control: &Control) -> impl Iterator<Item = (Goal, usize)> {
    let facts = control.facts();
    facts.expectations.iter().filter_map(|it| Some((objectives::stated(facts, it), it.ruled_out_by?)))
}

/// Returns an unclear finding for each check that a store rules out, unless one of the candidates refutes it.
pub(super) fn missing_guarantees(control: &Control, candidates: &[Candidate]) -> Vec<Candidate> {
    let mut missing = Vec::new();
    for (goal, store) in ruled_out_goals(control).filter(|(goal, _)| !candidates.iter().any(|it| it.refutes(goal))) {
        let Some(healthy) = control.run.finding(Phase::Always, &goal) else { continue };
        let harm = Harm::NoGuarantee { check: healthy.check.clone(), store };

        let scenario = file(control, std::slice::from_ref(&goal));
        let finding = Weakness { scenario, ..Weakness::new(id(data::mechanism(healthy)), Level::Unclear, harm) };
        missing.push(Candidate::of_complete(control, finding, Some(goal)));
    }
    missing
}
