//! Decides whether a short run settles a goal, or whether a longer one has to.

use std::ops::Range;

use partita_check::Phase;
use partita_kernel::Span;
use partita_scenario::settings::design::Pacing;

use super::control::{Control, LONGEST_WINDOW};
use super::goal::{Basis, Goal, GoalKind, ShareGoal};
use super::runner::Observation;
use super::timeline::seconds;
use super::timers::{Horizon, Timers};

/// A share of bad requests above this part of its limit may exceed the limit in another window.
const NEAR_LIMIT: f64 = 0.7;
/// A share of bad requests that exceeds its limit by this much is no accident of one window.
pub(super) const CLEAR_MARGIN: f64 = 0.1;

/// Whether a goal may be missed if the run went on.
pub(super) fn is_suspect(control: &Control, run: &Observation, phase: Phase, goal: &Goal) -> bool {
    let Some(share) = goal.share() else { return run.misses(phase, goal) };
    let window = run.setup.window(phase);

    // The end of a fault releases waiting requests that would otherwise have failed.
    let late = share.scope.flows.iter().map(|&flow| control.late[flow]).max();
    let limit = share.latency.or(late.filter(|_| phase == Phase::During && !run.setup.stays));
    let bad_share = run.timeline.tally(&share.scope.flows, limit, &window).bad_share();

    is_near(bad_share, share) || has_stalled(control, run, share, &window)
}

/// Returns a goal that allows half the harm of a run, if the run has met the given goal only narrowly.
pub(super) fn with_half_the_harm(control: &Control, run: &Observation, goal: &Goal) -> Option<Goal> {
    // The other limits have their margin already.
    let share = goal.share().filter(|share| matches!(share.basis, Basis::Stated | Basis::Default))?;
    let usual = control.run.timeline.tally_for(share, &control.window).bad_share();
    let harm = run.timeline.tally_for(share, &run.setup.window(Phase::During)).bad_share() - usual;

    let kind = GoalKind::Share(ShareGoal { allowed: usual + harm / 2.0, ..share.clone() });
    is_near(harm, share).then_some(Goal { kind, level: goal.level })
}

fn is_near(bad_share: f64, goal: &ShareGoal) -> bool {
    bad_share > (NEAR_LIMIT * goal.allowed).max(goal.allowed - CLEAR_MARGIN)
}

pub(super) fn is_clear_miss(run: &Observation, goal: &Goal) -> bool {
    let window = run.setup.window(Phase::During);
    let is_clear =
        |share: &ShareGoal| run.timeline.tally_for(share, &window).bad_share() >= share.allowed + CLEAR_MARGIN;
    run.misses(Phase::During, goal) && goal.share().is_none_or(is_clear)
}

/// Whether the requests of a goal have suffered before a window that is shorter than the hold time. They may be fine only because the
/// first calls are just timing out, and freeing their workers.
pub(super) fn may_come_in_waves(control: &Control, run: &Observation, goal: &Goal) -> bool {
    let Some(share) = goal.share() else { return false };
    let judged = run.setup.window(Phase::During);
    let last_wave = judged.end - run.setup.hold()..judged.end;

    let late = share.scope.flows.iter().map(|&flow| control.late[flow]).max();
    last_wave.start < judged.start
        && run.timeline.tally(&share.scope.flows, share.latency.or(late), &last_wave).bad_share()
            > NEAR_LIMIT * share.allowed
}

/// Returns the time from one ejection of a faulty replica to the next, if the harm before the first would miss a goal when it recurs
/// that often. A hung replica that returns every 30 s holds its share of the requests for a whole timeout each time.
pub(super) fn cycle_of_ejections(control: &Control, run: &Observation, goal: &Goal) -> Option<Span> {
    let share = goal.share()?;
    let experiment = run.setup.experiment.as_ref()?;
    let timers = Timers { control, experiment, horizon: Horizon::Full };
    let ejection = timers.longest(|service| service.ejection);
    if ejection.is_zero() {
        return None;
    }

    let cycle = (ejection + experiment.reaction).min(LONGEST_WINDOW);
    let before_reaction = run.setup.start..run.setup.start + experiment.reaction;
    let late = share.scope.flows.iter().map(|&flow| control.late[flow]).max();
    let harmed = run.timeline.tally(&share.scope.flows, share.latency.or(late), &before_reaction).bad() as f64;
    (harmed > NEAR_LIMIT * share.allowed * control.rate(&share.scope.flows) * seconds(cycle)).then_some(cycle)
}

/// Whether a closed loop sends far less than usual, because its sessions wait.
fn has_stalled(control: &Control, run: &Observation, share: &ShareGoal, window: &Range<Span>) -> bool {
    let facts = control.facts();
    share.scope.flows.iter().any(|&flow| {
        let usual = control.rate(&[flow]) * seconds(window.end - window.start);
        let due = run.timeline.tally(&[flow], None, window).due;
        facts.clients[facts.flows[flow].client].pacing == Pacing::Closed && (due as f64) < usual / 4.0
    })
}

/// Whether the latency of a goal's requests is still growing, as it does for a long time under a slight overload.
pub(super) fn is_deteriorating(control: &Control, run: &Observation, goal: &Goal) -> bool {
    let Some(share) = goal.share() else { return false };
    let flows = &share.scope.flows;
    let setup = &run.setup;

    // The last quarter is left out, because the end of the fault or of the load shortens its waits.
    let quarter = Span::from_nanos((setup.fault_end() - setup.start).as_nanos() / 4);
    let latency = |index| {
        let from = setup.start + quarter.times(index);
        seconds(run.timeline.latency(flows, 0.9, &(from..from + quarter)))
    };
    let healthy = seconds(control.run.timeline.latency(flows, 0.9, &control.window));
    latency(2) > (1.2 * latency(1)).max(1.5 * latency(0)).max(3.0 * healthy)
}
