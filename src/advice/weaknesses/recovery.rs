//! The question of recovery: harm should end soon after its cause, although the load goes on.

use partita_check::{BILLION, Class, Phase, Verdict};
use partita_kernel::Span;
use partita_scenario::settings::design::Concern;

use super::candidate::{Candidate, missed};
use super::control::{Control, has_endless_load};
use super::experiment::Experiment;
use super::goal::{Goal, GoalKind, Level, Purpose, ShareGoal};
use super::objectives::{backlog_goals, full_answers};
use super::result::{Mechanism, Obstacle, Question, WeaknessId};
use super::runner::Observation;
use super::setup::Setup;
use super::suspicion::is_suspect;
use super::timeline::{seconds, whole_seconds};
use super::timers::BRIEF_WAIT;

/// The time for which a finding's scenario goes on after the deadline, so that a slow recovery can be told from none.
const FURTHER_WATCH: Span = Span::from_secs(30);

/// The average number of waiting requests from which a service counts as overloaded.
const LONG_LINE: f64 = 5.0;

pub(super) fn goals(control: &Control, experiment: &Experiment) -> Vec<Goal> {
    let facts = control.facts();
    if experiment.mode.only_tests_data() || !has_endless_load(facts) {
        return Vec::new();
    }

    let mut goals = control.objectives(Phase::After);
    goals.retain(|goal| !goal.is_of_whole_run());
    goals.extend((0..facts.flows.len()).flat_map(|flow| control.default_goals(Phase::After, flow, Level::Weakness)));
    goals.extend(
        backlog_goals(facts, &control.run).into_iter().map(|goal| goal.at_most(level_of_backlog(experiment))),
    );
    if control.run.verdict(Phase::Always, &full_answers("5%")) == Verdict::Holds {
        goals.push(full_answers("20%"));
    }
    goals
}

/// A queue exists to absorb a surge, however long the work then takes.
const fn level_of_backlog(experiment: &Experiment) -> Level {
    if experiment.mode.adds_load() { Level::Note } else { Level::Weakness }
}

fn deadline(experiment: &Experiment, goal: &Goal) -> Span {
    match goal.kind {
        GoalKind::Share(_) => experiment.deadline,
        // A breaker with a fallback may stay open for its usual minute, since every request is answered.
        GoalKind::Check { concern: Concern::Quality, purpose: Purpose::Implied, .. } => {
            experiment.deadline.max(BRIEF_WAIT)
        }
        GoalKind::Check { .. } => experiment.backlog_deadline,
    }
}

/// Follows the goals that the first run of an experiment leaves in doubt up to their deadlines.
pub(super) fn candidate(
    control: &Control,
    experiment: &Experiment,
    first: &Observation,
    goals: &[Goal],
) -> Result<Option<Candidate>, Obstacle> {
    let mut open: Vec<_> =
        goals.iter().filter(|goal| is_suspect(control, first, Phase::After, goal)).cloned().collect();
    let checked = first.setup.goals.iter().map(|(_, goal)| goal).filter(|goal| goal.is_of_data());
    let unfinished = checked.filter(|goal| first.verdict(Phase::Always, goal) == Verdict::Refuted(Class::Liveness));
    open.extend(unfinished.map(|goal| goal.clone().at_most(level_of_backlog(experiment))));

    let mut note = None;
    let mut next = (!open.is_empty()).then(|| experiment.deadline.min(BRIEF_WAIT));
    while let Some(time) = next {
        // With the warm-up up to the deadline, the loads of the replicas are those of the judged window.
        let usual = control.setup(experiment);
        let from = usual.fault_end() + time;
        let window = open.iter().map(|goal| control.window_for(goal)).min().unwrap_or_default();
        let setup = Setup { warm_up: from, time_to_recover: time, duration: from + window, ..usual.clone() };
        let run = control.runner.measure(setup.checking(Phase::After, &open))?;

        let overdue = open.iter().filter(|goal| deadline(experiment, goal) <= time);
        if let Some(&goal) = missed(&run, Phase::After, overdue).first() {
            let id = id(control, experiment, &run, goal);
            let found = Candidate::new(control, id, &run, Phase::After, goal).map(|mut candidate| {
                candidate.setup.warm_up = usual.warm_up;
                candidate.setup.duration = from + control.window_for(goal);
                candidate
            });
            if goal.level == Level::Weakness {
                return Ok(found);
            }
            note = note.or(found);
        }

        open.retain(|goal| deadline(experiment, goal) > time && run.misses(Phase::After, goal));
        next = open.iter().map(|goal| deadline(experiment, goal).min(time.max(BRIEF_WAIT).times(4))).min();
    }
    Ok(note)
}

/// Names a finding after the service that does not recover, because many faults can tip one service over.
fn id(control: &Control, experiment: &Experiment, run: &Observation, goal: &Goal) -> WeaknessId {
    let services = &control.facts().services;
    let behind = run.setup.goals.iter().find_map(|(phase, goal)| match goal.kind {
        GoalKind::Check { purpose: Purpose::Backlog(service), .. } if run.misses(*phase, goal) => Some(service),
        _ => None,
    });
    let overloaded = overloaded_service(control, run);
    let subject = run.finding(Phase::After, goal).and_then(|it| it.subject.name.as_ref());
    let subject = services.iter().position(|service| Some(&service.name) == subject);

    let (service, mechanism) = match goal.concern() {
        None if overloaded.is_some() => (overloaded, Mechanism::Overload),
        _ if behind.is_some() => (behind, Mechanism::Backlog),
        _ if overloaded.is_some() => (overloaded, Mechanism::Overload),
        Some(Concern::Backlog | Concern::Data) => (subject, Mechanism::Backlog),
        Some(Concern::Quality) => (None, Mechanism::Stale),
        _ => (None, Mechanism::Outage),
    };
    let part = service.map_or(&experiment.part, |index| &services[index].name).clone();
    WeaknessId { question: Question::Recovery, part, mechanism }
}

/// Returns the service whose cores or connections are used up, or else the last one on the path at which requests wait in line.
fn overloaded_service(control: &Control, run: &Observation) -> Option<usize> {
    let measured = seconds(run.setup.duration - run.setup.warm_up);
    let services = control.facts().services.iter().enumerate().filter(|(_, it)| !it.declaration.is_queue());

    let pressures = services.filter_map(|(index, service)| {
        let loads = || run.loads.iter().filter(|load| service.nodes.contains(&(load.node.0 as usize)));
        let is_saturated = loads().any(|load| load.busy_share() > Some(BILLION / 100 * 95))
            || run.count(index, "refused_connections") > 0;
        let has_line = loads().any(|load| seconds(load.own_backlog.1) > LONG_LINE * measured);
        (is_saturated || has_line).then_some((is_saturated, service.upstream.len(), index))
    });
    pressures.max().map(|(.., index)| index)
}

/// Returns the run of a finding that watches its failures for longer; `None` if it is not about failures after a fault.
pub(super) fn watched_longer(candidate: &Candidate) -> Option<Setup> {
    let setup = &candidate.setup;
    let duration = setup.window(Phase::After).start + FURTHER_WATCH;
    let is_of_requests = candidate.phase == Phase::After && candidate.goal.as_ref()?.share().is_some();
    is_of_requests.then(|| Setup { duration: duration.max(setup.duration), ..setup.clone() })
}

/// Returns for how long after the fault a run misses a goal, and whether that has ended within the run; `None` if
/// too few requests follow the last bad one to tell.
pub(super) fn length_of_harm(control: &Control, run: &Observation, share: &ShareGoal) -> Option<(Span, bool)> {
    const SECOND: Span = Span::from_secs(1);

    // A second with bad requests counts only if the time before it was bad too, and not if it has a stray failure.
    let recent = whole_seconds(30.0 / control.rate(&share.scope.flows)).max(SECOND.times(3));
    let is_bad = |window| run.timeline.tally_for(share, &window).bad_share() > share.allowed;

    let judged = run.setup.window(Phase::After);
    let mut last = judged.end;
    while last > judged.start && !(is_bad(last - SECOND..last) && is_bad(last - recent..last)) {
        last = last - SECOND;
    }

    let has_ended = last + SECOND.times(3) <= judged.end;
    let rest = run.timeline.tally_for(share, &(last..judged.end));
    let is_known = !has_ended || rest.due >= 20 && rest.bad_share() <= share.allowed;
    is_known.then_some((last - run.setup.fault_end(), has_ended))
}
