//! Confirms a candidate with the ordinary checks: its scenario is refuted, holds with the fault muted, and is refuted under another
//! seed too. Damage to data needs no second seed, because once is enough.

use partita_check::{Phase, Verdict};
use partita_kernel::Span;

use super::candidate::Candidate;
use super::control::Control;
use super::experiment::{Experiment, Mode, Strength};
use super::goal::{Goal, Level, ShareGoal};
use super::recovery;
use super::result::{Doubt, Harm, Mechanism, Obstacle, Question};
use super::runner::Observation;
use super::setup::Setup;
use super::timeline::{Curve, Tally};

/// A finding may depend on the zone in which a leader happens to be, and then only every third seed shows it.
const FRESH_SEEDS: u64 = 6;
const SHORTEST_DELAY: Span = Span::from_millis(10);

impl From<Obstacle> for Doubt {
    fn from(obstacle: Obstacle) -> Self {
        Self::Obstacle(obstacle)
    }
}

/// Confirms the first possible of the candidates with one id, which are in the order of rank. A weakness that cannot be confirmed
/// is returned as unclear. Only a finding that `is_told` in full gets its cause and its smallest trigger.
pub(super) fn confirm(control: &Control, candidates: &[Candidate], is_told: bool) -> Option<Candidate> {
    let best = candidates.first()?;
    let is_complete = !best.finding.scenario.is_null();
    if is_complete || best.finding.doubt.is_some() || best.finding.id.mechanism == Mechanism::Transition {
        return Some(best.clone());
    }

    let mut first_doubt = None;
    for candidate in candidates {
        match confirmed(control, candidate, is_told && best.finding.level == Level::Weakness) {
            Ok(candidate) => return Some(candidate),
            Err(doubt) => first_doubt = first_doubt.or(Some(doubt)),
        }
    }
    first_doubt.map(|doubt| doubted(best, doubt))
}

pub(super) fn doubted(candidate: &Candidate, doubt: Doubt) -> Candidate {
    let mut candidate = candidate.clone();
    candidate.finding.level = candidate.finding.level.max(Level::Unclear);
    candidate.finding.doubt = Some(doubt);
    candidate
}

/// Whether a run shows the finding of a candidate.
fn shows(run: &Observation, candidate: &Candidate) -> bool {
    match (&candidate.goal, &candidate.finding.harm) {
        (None, _) => run.breakdown.is_some(),
        (Some(goal), Harm::Check { finding, .. }) if goal.is_of_data() => {
            run.verdict(candidate.phase, goal) == finding.verdict
        }
        (Some(goal), _) => run.misses(candidate.phase, goal),
    }
}

fn confirmed(control: &Control, candidate: &Candidate, is_told: bool) -> Result<Candidate, Doubt> {
    let runner = &control.runner;
    let Candidate { phase, goal, .. } = candidate;
    let mut result = candidate.clone();
    let observe = |setup| if is_told { runner.explain(setup) } else { runner.measure(setup) };

    // The longer run is the scenario, unless the harm ends so soon that its good requests outweigh the bad.
    let longer = recovery::watched_longer(candidate).map(observe).transpose()?;
    let share = goal.as_ref().and_then(Goal::share);
    result.finding.lasts =
        longer.as_ref().zip(share).and_then(|(run, share)| recovery::length_of_harm(control, run, share));
    let run = longer.filter(|run| shows(run, candidate)).map_or_else(|| observe(candidate.setup.clone()), Ok)?;
    result.setup = run.setup.clone();
    if !shows(&run, candidate) {
        return Err(Doubt::NotRefuted);
    }

    let muted = run
        .setup
        .experiment
        .as_ref()
        .map(|_| runner.measure(Setup { is_muted: true, ..run.setup.clone() }))
        .transpose()?;
    if let Some(muted) = &muted {
        let holds = |goal: &Goal| muted.verdict(*phase, goal) == Verdict::Holds;
        let is_chance = share.is_some_and(|share| differ_by_chance([muted, &run], share, *phase));
        if muted.breakdown.is_some() || !goal.iter().all(holds) || is_chance {
            return Err(Doubt::FailsWithoutFault);
        }
        result.setup.goals.retain(|(_, goal)| holds(goal));
    }

    let finding = &mut result.finding;
    if finding.level == Level::Weakness
        && finding.id.question > Question::Data
        && !recurs(control, candidate, muted.as_ref())?
    {
        return Err(Doubt::OnlyThisSeed);
    }

    // The figures of a finding are those of its scenario.
    if let Some(harm) = goal.as_ref().and_then(|goal| run.harm(*phase, goal))
        && !matches!(finding.harm, Harm::DeadLetters { .. })
    {
        finding.harm = harm;
    }
    let judged = finding.curve.judged.as_ref().map(|_| run.setup.window(*phase));
    finding.curve = Curve { judged, ..control.curve(&run, muted.as_ref(), share) };

    if is_told {
        finding.explained = goal.as_ref().map_or(run.breakdown.as_ref(), |goal| run.explained(*phase, goal)).cloned();
        finding.smallest_trigger = smallest_trigger(control, candidate);
    }
    Ok(result)
}

/// Whether a fault adds hardly any bad requests. A rare flow may be close to its limit anyway, and then one of many runs misses it.
pub(super) fn differ_by_chance(runs: [&Observation; 2], share: &ShareGoal, phase: Phase) -> bool {
    let [without, with] = runs.map(|run| tally_of(run, share, phase));
    let expected = without.bad_share() * with.due as f64;
    expected > 0.0 && (with.bad() as f64) < expected + 2.0 * (2.0 * expected).sqrt()
}

/// If the scenario has bad requests even without its fault, then the fault has to add to them under the fresh seed too.
fn recurs(control: &Control, candidate: &Candidate, muted: Option<&Observation>) -> Result<bool, Obstacle> {
    let share = candidate.goal.as_ref().and_then(Goal::share);
    let noisy = share.filter(|share| muted.is_some_and(|run| tally_of(run, share, candidate.phase).bad() > 0));

    for step in 1..=FRESH_SEEDS {
        let setup = Setup { seed: candidate.setup.seed.wrapping_add(step), ..candidate.setup.clone() };
        let run = control.runner.measure(setup.clone())?;
        if !shows(&run, candidate) {
            continue;
        }

        let Some(share) = noisy else { return Ok(true) };
        let muted = control.runner.measure(Setup { is_muted: true, ..setup })?;
        if !differ_by_chance([&muted, &run], share, candidate.phase) {
            return Ok(true);
        }
    }
    Ok(false)
}

fn tally_of(run: &Observation, share: &ShareGoal, phase: Phase) -> Tally {
    run.timeline.tally_for(share, &run.setup.window(phase))
}

/// Halves the trigger for as long as the finding remains. The scenario keeps the full trigger, which a repair has to survive.
fn smallest_trigger(control: &Control, candidate: &Candidate) -> Option<Experiment> {
    let smaller = std::iter::successors(halved(&candidate.setup), halved);
    let sufficient =
        smaller.take_while(|setup| control.runner.measure(setup.clone()).is_ok_and(|run| shows(&run, candidate)));
    sufficient.last()?.experiment
}

fn halved(setup: &Setup) -> Option<Setup> {
    let mut smaller = setup.clone();
    let experiment = smaller.experiment.as_mut()?;

    match (experiment.mode, experiment.strength) {
        (Mode::Slow | Mode::Lag | Mode::ReplicaLag | Mode::SlowEndpoint, Strength::Time(delay)) if setup.stays => {
            let half = Span::from_millis(delay.as_nanos() / 2_000_000);
            experiment.strength = Strength::Time(Some(half).filter(|&half| half >= SHORTEST_DELAY)?);
        }
        (Mode::CrashLoop | Mode::Pauses, _) => return None,
        _ if setup.stays || experiment.length < Span::from_secs(2) => return None,
        _ => {
            let half = Span::from_secs(experiment.length.as_nanos() / 2_000_000_000);
            smaller.duration = setup.duration - (experiment.length - half);
            experiment.length = half;
        }
    }
    Some(smaller)
}
