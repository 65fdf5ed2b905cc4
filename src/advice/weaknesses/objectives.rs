//! Turns the hypothesis of a design into goals that a window of a few hundred requests can judge.

use partita_check::{BILLION, Phase};
use partita_scenario::settings::design::{Concern, DesignFacts, FlowSelector, Pacing, StatedExpectation};
use serde_json::{Value, json};

use super::goal::{Basis, Goal, GoalKind, Level, Purpose, Scope, ShareGoal, write_limit};
use super::runner::Observation;

/// The share of bad requests that is allowed where the file states no objective.
pub(super) const DEFAULT_LIMIT: f64 = 0.05;

/// The smallest shares of failed and of late requests that a window can tell from chance.
const FEWEST_FAILED: f64 = 0.01;
const FEWEST_LATE: f64 = 0.05;

/// Returns the goals that the file states, each with its phase, and the implied checks of data.
pub(super) fn of_file(facts: &DesignFacts) -> Vec<(Phase, Goal)> {
    let stated = facts.expectations.iter().map(|expectation| (expectation.phase, stated(facts, expectation)));
    let implied = facts.implied_checks.iter().map(|it| Goal::check(it.clone(), Concern::Data, Purpose::Implied));
    stated.chain(implied.map(|goal| (Phase::Always, goal))).collect()
}

/// Returns the share of bad requests that an objective allows: as it is stated, and as it is judged.
pub(super) fn allowed_shares(concern: Concern) -> Option<(f64, f64)> {
    let Concern::Answers { share, within } = concern else { return None };
    let stated = (BILLION - share) as f64 / BILLION as f64;
    Some((stated, stated.max(if within.is_some() { FEWEST_LATE } else { FEWEST_FAILED })))
}

/// An objective that is too strict for a short window.
#[derive(Clone)]
pub(super) struct StrictObjective {
    pub(super) phase: Phase,
    /// The objective with its stated limit.
    pub(super) goal: Goal,
    /// The objective as a short window judges it.
    pub(super) capped: Goal,
    /// The stated share of bad requests.
    pub(super) allowed: f64,
}

pub(super) fn strict(facts: &DesignFacts) -> Vec<StrictObjective> {
    let mut objectives = Vec::new();
    for expectation in &facts.expectations {
        let Some((allowed, _)) = allowed_shares(expectation.concern).filter(|(stated, judged)| stated < judged)
        else {
            continue;
        };

        let capped = stated(facts, expectation);
        let mut goal = capped.clone();
        match &mut goal.kind {
            GoalKind::Share(share) => share.allowed = allowed,
            GoalKind::Check { written, .. } => written.clone_from(&expectation.written),
        }
        objectives.push(StrictObjective { phase: expectation.phase, goal, capped, allowed });
    }
    objectives
}

pub(super) fn stated(facts: &DesignFacts, expectation: &StatedExpectation) -> Goal {
    let mut written = expectation.written.clone();
    let mut concern = expectation.concern;

    if let (Concern::Answers { within, .. }, Some((_, allowed))) = (concern, allowed_shares(concern)) {
        if let Some(scope) = scope_of(facts, expectation) {
            let share = ShareGoal { scope, latency: within, allowed, basis: Basis::Stated };
            return Goal { kind: GoalKind::Share(share), level: Level::Weakness };
        }
        write_limit(&mut written, within, allowed);
    }

    // A file that wants no stale read after its faults accepts one during them.
    if matches!(concern, Concern::Data | Concern::ConcurrentRoles) && expectation.phase == Phase::After {
        concern = Concern::Quality;
    }
    Goal::check(written, concern, Purpose::Stated)
}

/// Returns the requests of an objective; `None` if they are not just some flows, as for a service that other services call.
fn scope_of(facts: &DesignFacts, expectation: &StatedExpectation) -> Option<Scope> {
    let mut scope = match &expectation.subject {
        None => Scope::all(facts),
        Some(name) => Scope::of_client(facts, facts.clients.iter().position(|client| client.name == *name)?),
    };

    if let Some(endpoint) = &expectation.endpoint {
        let selector = |flow: usize| &facts.flows[flow].selector;
        scope.flows.retain(|&flow| matches!(selector(flow), FlowSelector::Endpoint(name, _) if name == endpoint));
        scope.selector = selector(*scope.flows.first()?).clone();
    }
    Some(scope)
}

/// Returns the flows that a stated check covers; none if it is about a service.
pub(super) fn flows_of_check(facts: &DesignFacts, written: &Value) -> Vec<usize> {
    let Some(expectation) = facts.expectations.iter().find(|it| it.written == *written) else { return Vec::new() };
    let mut flows = scope_of(facts, expectation).map(|scope| scope.flows).unwrap_or_default();

    match expectation.concern {
        Concern::Completion(_) => flows.retain(|&it| facts.clients[facts.flows[it].client].pacing == Pacing::Finite),
        _ if expectation.subject.is_none() => flows.clear(),
        _ => {}
    }
    flows
}

/// Returns a limit for the messages of each queue and consumer group, well above those of the control run.
pub(super) fn backlog_goals(facts: &DesignFacts, control: &Observation) -> Vec<Goal> {
    backlogs(facts, control).map(|backlog| backlog_goal(facts, backlog)).collect()
}

/// Returns those limits, and one for the requests that wait at each other service that cannot keep up.
pub(super) fn overload_goals(facts: &DesignFacts, control: &Observation) -> Vec<Goal> {
    let others =
        control.overloaded.iter().filter(|&&index| backlogs(facts, control).all(|(known, ..)| known != index));
    let others = others.map(|&index| (index, "waiting", control.count(index, "most_waiting")));
    backlogs(facts, control).chain(others).map(|backlog| backlog_goal(facts, backlog)).collect()
}

fn backlog_goal(facts: &DesignFacts, (index, check, usual): (usize, &str, u64)) -> Goal {
    let written = json!({ "of": facts.services[index].name, check: { "at_most": 2 * usual + 20 } });
    Goal::check(written, Concern::Backlog, Purpose::Backlog(index))
}

/// Returns each service that can have a backlog, with the check that limits it and its largest size in a run.
pub(super) fn backlogs<'a>(
    facts: &'a DesignFacts,
    run: &'a Observation,
) -> impl Iterator<Item = (usize, &'static str, u64)> {
    facts.services.iter().enumerate().filter(|(_, service)| service.is_used).filter_map(|(index, service)| {
        if service.declaration.group().is_some() {
            Some((index, "lag", run.count(index, "lag")))
        } else if service.declaration.group_source.is_none() && !service.consumers.is_empty() {
            Some((index, "waiting", run.count(index, "most_waiting")))
        } else {
            None
        }
    })
}

/// Returns the goal that most answers are complete. It applies if the control run meets it with room to spare.
pub(super) fn full_answers(at_most: &str) -> Goal {
    Goal::check(json!({ "degraded": { "at_most": at_most } }), Concern::Quality, Purpose::Implied)
}
