//! Judges objectives such as p99 or 99.9% as they are stated. A usual window has too few requests for them, so the runs grow until
//! each is clearly met.

use partita_check::Phase;
use partita_kernel::Span;

use super::candidate::missed;
use super::control::{Control, affordable_time, has_endless_load};
use super::goal::{Goal, GoalKind, Level, ShareGoal};
use super::objectives::{self, StrictObjective};
use super::result::Obstacle;
use super::runner::Observation;
use super::setup::Setup;
use super::timeline::whole_seconds;

/// For each run, the number of bad requests that an objective should allow, and the limit on all requests.
const LONGER_RUNS: [(f64, f64); 2] = [(4.0, 20_000.0), (40.0, 100_000.0)];
const LONGEST_RUN: Span = Span::from_secs(3_600);

/// Returns the strict objectives that a claim about a fault has only in their capped form, for the requests of that claim.
pub(super) fn behind(control: &Control, goals: &[Goal]) -> Vec<StrictObjective> {
    let mut found = Vec::new();
    for objective in objectives::strict(control.facts()) {
        if !matches!(objective.phase, Phase::During | Phase::Always) {
            continue;
        }

        for goal in goals.iter().filter(|goal| goal.is_stated() && goal.level == Level::Weakness) {
            let (Some(capped), Some(stated)) = (goal.share(), objective.goal.share()) else {
                if *goal == objective.capped {
                    found.push(objective.clone());
                }
                continue;
            };

            // A rare flow may miss an objective that all flows meet together, even without a fault.
            let is_part = capped.scope.flows.iter().all(|flow| stated.scope.flows.contains(flow));
            let usual = control.run.timeline.tally_for(capped, &control.window).bad_share();
            if is_part && capped.latency == stated.latency && usual < objective.allowed {
                let kind = GoalKind::Share(ShareGoal { allowed: objective.allowed, ..capped.clone() });
                found.push(StrictObjective { goal: Goal { kind, level: goal.level }, ..objective.clone() });
            }
        }
    }
    found
}

/// Returns the last of the longer runs if it misses an objective, with that objective. `setup` gives the run for a length of the
/// judged window.
pub(super) fn miss_in_longer_runs(
    control: &Control,
    phase: Phase,
    mut open: Vec<StrictObjective>,
    setup: impl Fn(Span) -> Setup,
) -> Result<Option<(Observation, Goal)>, Obstacle> {
    let longest =
        if has_endless_load(control.facts()) { LONGEST_RUN.max(affordable_time(&control.run)) } else { Span::ZERO };

    let mut found = None;
    for (bad_requests, most_requests) in LONGER_RUNS {
        let times = open.iter().map(|objective| {
            let rate = objective.goal.share().map_or(control.total_rate(), |share| control.rate(&share.scope.flows));
            whole_seconds((bad_requests / objective.allowed / rate).min(most_requests / control.total_rate()))
        });
        let Some(time) = times.max() else { break };

        let goals = open.iter().map(|objective| &objective.goal);
        let run = control.runner.measure(setup(time.min(longest)).judging(phase, goals))?;
        open.retain(|objective| !is_clearly_met(control, &run, phase, &objective.goal));

        let worst = missed(&run, phase, open.iter().map(|objective| &objective.goal)).first().copied().cloned();
        let is_clear = worst.as_ref().is_some_and(|goal| is_clearly_missed(&run, phase, goal));
        found = worst.map(|goal| (run, goal));
        if is_clear {
            break;
        }
    }
    Ok(found)
}

/// Whether a run has so few bad requests that a design at the limit of the goal would rarely have had that luck. Under a fault, only
/// the bad requests beyond the usual share count.
pub(super) fn is_clearly_met(control: &Control, run: &Observation, phase: Phase, goal: &Goal) -> bool {
    let Some(share) = goal.share() else { return false };
    let flows = &share.scope.flows;
    let has_fault = run.setup.experiment.is_some();

    // The end of a fault releases waiting requests that would otherwise have failed.
    let mut limit = share.latency;
    if has_fault && !run.setup.stays {
        limit = limit.or(flows.iter().map(|&flow| control.late[flow]).max());
    }

    let tally = run.timeline.tally(flows, limit, &run.setup.window(phase));
    let usual = if has_fault { control.run.timeline.tally(flows, limit, &control.window).bad_share() } else { 0.0 };
    let excess = (tally.bad() as f64 - usual * tally.due as f64).max(0.0);
    share.allowed * tally.due as f64 >= 3.0 + 2.0 * excess
}

fn is_clearly_missed(run: &Observation, phase: Phase, goal: &Goal) -> bool {
    goal.share().is_some_and(|share| {
        let tally = run.timeline.tally_for(share, &run.setup.window(phase));
        tally.bad() as f64 >= 10.0 + 4.0 * share.allowed * tally.due as f64
    })
}
