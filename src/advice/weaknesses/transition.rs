//! The cost of a fault that the design survives: what happens until it has reacted.

use partita_check::Phase;
use partita_kernel::Span;
use partita_scenario::settings::design::{Concern, DesignFacts};

use super::candidate::Candidate;
use super::claims::Claim;
use super::control::Control;
use super::experiment::Experiment;
use super::goal::{Basis, Goal, GoalKind, Level, Scope, ShareGoal};
use super::objectives::allowed_shares;
use super::result::{Harm, Mechanism, Question, SlowTimer, WeaknessId};
use super::runner::Observation;
use super::timeline::seconds;

const MONTH: Span = Span::from_secs(30 * 24 * 3_600);
/// An outage of fewer seconds is not worth a note.
const SHORTEST_TRANSITION: f64 = 0.5;
const LONG_TRANSITION: Span = Span::from_secs(5);

/// Returns the stated limits on backlogs and old answers, which the first run of an experiment also judges as a whole.
pub(super) fn watched_goals(claims: &[Claim]) -> impl Iterator<Item = &Goal> {
    let goals = claims.iter().filter(|claim| claim.question == Question::Redundancy).flat_map(|claim| &claim.goals);
    goals.filter(|goal| goal.is_stated() && matches!(goal.concern(), Some(Concern::Backlog | Concern::Quality)))
}

/// In the run `long_enough`, the fault lasts until the requests of the transition have failed.
pub(super) fn note(
    control: &Control,
    experiment: &Experiment,
    first: &Observation,
    long_enough: &Observation,
    claims: &[Claim],
) -> Option<Candidate> {
    let id = WeaknessId {
        question: Question::Redundancy,
        part: experiment.part.clone(),
        mechanism: Mechanism::Transition,
    };
    outage(control, long_enough, id.clone()).or_else(|| {
        let goal = watched_goals(claims).find(|goal| first.misses(Phase::Always, goal))?;
        Candidate::new(control, id, first, Phase::Always, &goal.clone().at_most(Level::Note))
    })
}

/// Returns a note on the requests that failed before the design had reacted.
fn outage(control: &Control, run: &Observation, id: WeaknessId) -> Option<Candidate> {
    let facts = control.facts();
    let scope = Scope::all(facts);
    let setup = &run.setup;
    let noise = control.run.timeline.tally(&scope.flows, None, &control.window).bad_share();
    let failed = run.timeline.tally(&scope.flows, None, &(setup.start..setup.fault_end())).bad_share() - noise;
    let outage = failed * seconds(setup.fault_end() - setup.start);
    if outage < SHORTEST_TRANSITION {
        return None;
    }

    let share = ShareGoal {
        scope,
        latency: None,
        allowed: (1e3 * (noise + failed / 2.0)).round() / 1e3,
        basis: Basis::Default,
    };
    let goal = Goal { kind: GoalKind::Share(share), level: Level::Note };
    let mut candidate = Candidate::new(control, id, run, Phase::During, &goal)?;

    candidate.setup.time_to_mask = Span::ZERO;
    candidate.extent = outage;
    candidate.finding.curve.judged = None;
    candidate.finding.harmed = control.harmed_flows(run, &candidate.setup.window(Phase::During));

    let outage = Span::from_millis(100 * (10.0 * outage).round() as u64);
    let timer = setup.experiment.as_ref().and_then(|experiment| slow_timer(facts, experiment, outage));
    candidate.finding.harm = Harm::Transition { outage, budget: monthly_budget(facts), timer };
    Some(candidate)
}

/// Returns the timer whose length is within a factor of two of a long outage.
fn slow_timer(facts: &DesignFacts, experiment: &Experiment, outage: Span) -> Option<SlowTimer> {
    let service = &facts.services[experiment.service()?];
    let held =
        if experiment.mode.is_silent() && !service.waits.is_endless { service.waits.attempt } else { Span::ZERO };
    let timers = [
        (service.failover_time, SlowTimer::Failover(service.failover_time)),
        (service.probe_time, SlowTimer::Probe(service.probe_time)),
        (held, SlowTimer::Call(held)),
    ];

    // A failover keeps the service away for all its time, so a timeout explains only an outage that is much longer.
    let is_similar = |length: Span| outage <= length.times(2) && length <= outage.times(2);
    let (_, timer) = timers.into_iter().find(|&(length, _)| is_similar(length))?;
    (outage >= LONG_TRANSITION).then_some(timer)
}

/// Returns the full outage that the stated availability of all requests allows in a month.
fn monthly_budget(facts: &DesignFacts) -> Option<Span> {
    let overall = facts.expectations.iter().filter(|it| {
        let has_all_clients = it.subject.iter().all(|name| facts.clients.iter().all(|client| client.name == *name));
        let is_availability = matches!(it.concern, Concern::Answers { within: None, .. });
        is_availability && has_all_clients && it.endpoint.is_none() && it.phase == Phase::Always
    });

    let shares = overall.filter_map(|expectation| allowed_shares(expectation.concern));
    let budgets = shares.map(|(stated, _)| Span::from_millis((1e3 * stated * seconds(MONTH)).round() as u64));
    budgets.min().filter(|budget| !budget.is_zero())
}
