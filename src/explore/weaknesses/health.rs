//! The precondition of all experiments: the design meets its goals without a fault.

use partita_check::Phase;
use partita_kernel::Span;
use partita_scenario::settings::design::Concern;

use super::candidate::{Candidate, missed};
use super::control::{Control, SHORTEST_WINDOW};
use super::goal::{Basis, Goal, GoalKind, Level, Scope, ShareGoal};
use super::objectives::{self, DEFAULT_LIMIT};
use super::result::{Mechanism, Obstacle, Question, WeaknessId};
use super::setup::Setup;

/// Returns the finding of a design that fails by itself.
pub(super) fn candidate(control: &Control) -> Result<Option<Candidate>, Obstacle> {
    let facts = control.facts();
    let id = WeaknessId { question: Question::Health, part: "design".to_owned(), mechanism: Mechanism::NoFault };
    if control.run.breakdown.is_some() {
        return Ok(Candidate::of_breakdown(control, id, &control.run));
    }

    let mut goals: Vec<_> = objectives::of_file(facts).into_iter().map(|(_, goal)| goal).collect();
    if goals.iter().all(|goal| goal.share().is_none()) {
        let share =
            ShareGoal { scope: Scope::all(facts), latency: None, allowed: DEFAULT_LIMIT, basis: Basis::Default };
        goals.push(Goal { kind: GoalKind::Share(share), level: Level::Weakness });
    }
    goals.retain(|goal| is_binding(control, goal));
    if let Some(goal) = missed(&control.run, Phase::Always, &goals).first() {
        return Ok(Candidate::new(control, id, &control.run, Phase::Always, goal));
    }
    if !control.has_growing_backlog {
        return Ok(None);
    }

    // Workers that are too slow leave four times the backlog after four times as long.
    let goals = objectives::backlog_goals(facts, &control.run);
    let end = control.window.end.times(4).max(Span::from_secs(120));
    let setup = Setup::healthy(control.run.setup.seed, end - SHORTEST_WINDOW..end);
    let run = control.runner.measure(setup.judging(Phase::Always, &goals))?;
    Ok(missed(&run, Phase::Always, &goals)
        .first()
        .and_then(|goal| Candidate::new(control, id, &run, Phase::Always, goal)))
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
