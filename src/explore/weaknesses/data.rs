//! The question of data: no fault excuses acknowledged work that is lost or doubled, or a broken rule for data.

use partita_check::finding::{Finding, Measure};
use partita_check::{Class, Phase, Verdict};
use partita_scenario::settings::design::{Concern, DEAD_LETTERS};

use super::candidate::Candidate;
use super::control::Control;
use super::experiment::Experiment;
use super::goal::{Goal, Level};
use super::result::{Doubt, Harm, Mechanism, Question, WeaknessId};
use super::runner::Observation;

pub(super) fn goals(control: &Control, experiment: &Experiment) -> Vec<Goal> {
    let applies = |goal: &&Goal| goal.concern() != Some(Concern::ConcurrentRoles) || !experiment.mode.pauses_nodes();
    control.goals_in(Phase::During).filter(|goal| goal.is_of_data()).filter(applies).cloned().collect()
}

pub(super) fn candidates(
    control: &Control,
    experiment: &Experiment,
    run: &Observation,
    goals: &[Goal],
) -> Vec<Candidate> {
    let mut candidates = Vec::new();
    for goal in goals {
        let Some(finding) = run.finding(Phase::Always, goal) else { continue };
        // Writes that are only late are a matter of recovery.
        if matches!(finding.verdict, Verdict::Holds | Verdict::Refuted(Class::Liveness)) {
            continue;
        }

        let id =
            WeaknessId { question: Question::Data, part: experiment.part.clone(), mechanism: mechanism(finding) };
        let Some(mut candidate) = Candidate::new(control, id, run, Phase::Always, goal) else { continue };
        if let Some(Measure::Count(count)) = finding.measured.map(|measured| measured.value) {
            candidate.extent = f64::from(count.max(1).ilog10());
        }

        if !finding.is_refuted() {
            candidate.finding.level = Level::Unclear;
            candidate.finding.doubt = Some(Doubt::Undecided);
        } else if let Some(count) = parked_messages(control, run, finding).filter(|_| !goal.is_stated()) {
            candidate.finding.id.mechanism = Mechanism::DeadLetters;
            candidate.finding.level = Level::Note;
            candidate.finding.harm = Harm::DeadLetters { count };
        }
        candidates.push(candidate);
    }
    candidates
}

fn mechanism(finding: &Finding) -> Mechanism {
    match finding.check.as_str() {
        "lost_writes" => Mechanism::Lost,
        "doubled" => Mechanism::Doubled,
        _ if finding.witness.anomaly.as_deref() == Some(DEAD_LETTERS) => Mechanism::DeadLetters,
        _ => Mechanism::Inconsistent,
    }
}

/// Returns the number of the messages that wait in dead-letter queues, if they account for all writes that a check misses.
fn parked_messages(control: &Control, run: &Observation, finding: &Finding) -> Option<u64> {
    let services = &control.facts().services;
    let is_unread = |name: &str| services.iter().any(|queue| queue.name == name && queue.consumers.is_empty());
    let parking = services.iter().filter(|queue| queue.declaration.dead_letters_to().is_some_and(is_unread));
    let parked = parking.map(|queue| run.count(&queue.name, DEAD_LETTERS)).sum();

    let Measure::Count(missing) = finding.measured?.value else { return None };
    (mechanism(finding) != Mechanism::Doubled && (1..=parked).contains(&missing)).then_some(parked)
}
