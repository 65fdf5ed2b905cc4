//! The precondition of all experiments: the design meets its goals without a fault.

use partita_check::Phase;
use partita_kernel::Span;
use partita_scenario::Scenario;
use partita_scenario::settings::design::Concern;

use super::candidate::{Candidate, missed};
use super::control::{Control, has_endless_load};
use super::goal::{Basis, Goal, GoalKind, Level, Scope, ShareGoal};
use super::objectives::{self, DEFAULT_LIMIT};
use super::result::{Obstacle, WeaknessId};
use super::runner::Observation;
use super::setup::{Peaks, Setup};
use super::strict;

/// Returns the finding of a design that fails by itself.
pub(super) fn candidate(control: &Control, scenario: &Scenario) -> Result<Option<Candidate>, Obstacle> {
    let mut found = miss_in_control_run(control);
    if found.is_none() {
        found = missed_strict_objective(control)?;
    }
    if found.is_none() {
        found = missed_under_logs(control, scenario)?;
    }
    if found.is_none() {
        found = missed_figure(control, scenario)?;
    }
    if found.is_none() && !control.run.overloaded.is_empty() {
        found = growing_backlog(control)?;
    }
    Ok(found)
}

fn first_miss<'g>(
    control: &Control,
    run: &Observation,
    goals: impl IntoIterator<Item = &'g Goal>,
) -> Option<Candidate> {
    Candidate::new(control, WeaknessId::of_no_fault(), run, Phase::Always, missed(run, Phase::Always, goals).first()?)
}

fn miss_in_control_run(control: &Control) -> Option<Candidate> {
    let facts = control.facts();
    if control.run.breakdown.is_some() {
        return Candidate::of_breakdown(control, WeaknessId::of_no_fault(), &control.run);
    }

    let mut goals: Vec<_> = objectives::of_file(facts).into_iter().map(|(_, goal)| goal).collect();
    if goals.iter().all(|goal| goal.share().is_none()) {
        let share =
            ShareGoal { scope: Scope::all(facts), latency: None, allowed: DEFAULT_LIMIT, basis: Basis::Default };
        goals.push(Goal { kind: GoalKind::Share(share), level: Level::Weakness });
    }
    goals.retain(|goal| is_binding(control, goal));
    first_miss(control, &control.run, &goals)
}

fn missed_strict_objective(control: &Control) -> Result<Option<Candidate>, Obstacle> {
    let mut open = objectives::strict(control.facts());
    open.retain(|objective| !strict::is_clearly_met(control, &control.run, Phase::Always, &objective.goal));

    let usual = control.run.setup.without_goals();
    let setup = |window| Setup { duration: usual.duration.max(usual.warm_up + window), ..usual.clone() };
    let miss = strict::miss_in_longer_runs(control, Phase::Always, open, setup)?;
    Ok(miss.and_then(|(run, goal)| first_miss(control, &run, [&goal])))
}

/// Judges the stated objectives with all logs at their own times, as far as one run may go. The steady load of the other runs lacks
/// their bursts.
fn missed_under_logs(control: &Control, scenario: &Scenario) -> Result<Option<Candidate>, Obstacle> {
    let facts = control.facts();
    let logged = facts.clients.iter().filter(|client| client.rates_of_log.is_some());
    let edits: Vec<_> = logged
        .map(|client| format!("/clients/{}/arrivals", client.name))
        .filter_map(|pointer| Some((pointer.clone(), scenario.resolved.pointer(&pointer)?.clone())))
        .collect();
    if edits.is_empty() {
        return Ok(None);
    }

    let capped = objectives::of_file(facts).into_iter().map(|(_, goal)| goal).filter(|goal| goal.share().is_some());
    let goals: Vec<_> = objectives::strict(facts).into_iter().map(|objective| objective.goal).chain(capped).collect();
    let measured = scenario.warm_up..scenario.duration.min(scenario.warm_up + control.runner.longest_healthy_run());
    let setup = Setup { edits, ..Setup::healthy(control.run.setup.seed, measured) };
    Ok(first_miss(control, &control.runner.measure(setup.judging(Phase::Always, &goals))?, &goals))
}

/// Judges the limits on figures over the file's own duration. In a file with faults, they may describe the effect of those.
///
/// If the load ends or drops, the limits on load count too, because the idle rest of a longer run would dilute them.
fn missed_figure(control: &Control, scenario: &Scenario) -> Result<Option<Candidate>, Obstacle> {
    let facts = control.facts();
    let goals = objectives::of_file(facts).into_iter().map(|(_, goal)| goal);
    let is_steady = has_endless_load(facts) && control.runner.design.peaks != Some(Peaks::AsWritten);
    let depends_on_duration = |goal: &Goal| match goal.concern() {
        Some(Concern::Load) => !is_steady,
        concern => concern == Some(Concern::Figure),
    };
    let goals: Vec<_> = goals.filter(depends_on_duration).collect();
    if goals.is_empty() || facts.has_listed_faults || facts.has_generated_faults {
        return Ok(None);
    }

    let setup = Setup::healthy(control.run.setup.seed, scenario.warm_up..scenario.duration);
    Ok(first_miss(control, &control.runner.measure(setup.judging(Phase::Always, &goals))?, &goals))
}

/// Shows the harm of an overload by a longer run: an objective that it misses at the end, or else a backlog that is several times as
/// large. The control run may have been too short to rule an overload out, so the longer one has to confirm it.
fn growing_backlog(control: &Control) -> Result<Option<Candidate>, Obstacle> {
    let facts = control.facts();
    let stated = control.objectives(Phase::Always).into_iter().filter(|goal| goal.share().is_some());
    let goals: Vec<_> = stated.chain(objectives::overload_goals(facts, &control.run)).collect();

    let longest = control.runner.longest_healthy_run().max(control.window.end.times(4));
    let end = control.window.end.times(8).max(Span::from_secs(120)).min(longest);
    let judged = control.window_for_rate(control.total_rate()).min(control.window.end);
    let setup = Setup::healthy(control.run.setup.seed, end - judged..end);

    let whole = control.runner.measure(Setup { warm_up: control.window.start, ..setup.clone() })?;
    if whole.overloaded.is_empty()
        && whole.timeline.tally(&Scope::all(facts).flows, None, &(end - judged..end)).bad() == 0
    {
        return Ok(None);
    }
    Ok(first_miss(control, &control.runner.measure(setup.judging(Phase::Always, &goals))?, &goals))
}

/// A limit on a figure may be meant for the file's own duration. Of the implied checks only lost or doubled writes count: stores
/// that differ without any fault are meant to.
fn is_binding(control: &Control, goal: &Goal) -> bool {
    match control.run.finding(Phase::Always, goal) {
        _ if goal.concern() == Some(Concern::Figure) => false,
        Some(finding) if !goal.is_stated() => {
            finding.traits.counted_as.is_some() && finding.verdict.class() == Some(partita_check::Class::Safety)
        }
        _ => true,
    }
}
