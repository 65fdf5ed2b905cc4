//! The question of data: no fault excuses acknowledged work that is lost or doubled, or a broken rule for data.

use partita_check::finding::{Finding, Measure};
use partita_check::{Class, Phase, Verdict};
use partita_scenario::settings::design::{Concern, DEAD_LETTERS, Pacing};
use serde_json::json;

use super::candidate::Candidate;
use super::control::Control;
use super::experiment::{Experiment, Mode, Target};
use super::goal::{Goal, Level};
use super::result::{Doubt, Harm, Mechanism, Obstacle, Question, WeaknessId};
use super::runner::Observation;
use super::setup::{Edit, Setup};

pub(super) fn goals(control: &Control, experiment: &Experiment) -> Vec<Goal> {
    let applies = |goal: &&Goal| goal.concern() != Some(Concern::ConcurrentRoles) || !experiment.mode.pauses_nodes();
    control.goals_in(Phase::During).filter(|goal| goal.is_of_data()).filter(applies).cloned().collect()
}

/// Judges the first run of an experiment, and makes the further runs that its data needs.
pub(super) fn candidates(
    control: &Control,
    experiment: &Experiment,
    first: &Observation,
    goals: &[Goal],
) -> Result<Vec<Candidate>, Obstacle> {
    let with_edits = |edits| Setup { edits, ..first.setup.without_goals() }.judging(Phase::Always, goals);
    let mut candidates = candidates_in_run(control, experiment, first, goals);

    let is_open = |goal: &Goal| goal.is_stated() && !candidates.iter().any(|it| it.refutes(goal));
    if let Some(reader) = reader_at_cut_replica(control, experiment)
        && goals.iter().any(is_open)
    {
        let run = control.runner.measure(with_edits(vec![reader]))?;
        let mut further = candidates_in_run(control, experiment, &run, goals);
        further.retain(|it| it.finding.level == Level::Weakness && it.goal.as_ref().is_some_and(is_open));
        candidates.extend(further);
    }
    Ok(candidates)
}

/// Returns a further client that only reads, at the replica that is cut off. The file's own sessions may all leave that replica
/// after their first failed write, and then nobody would see its old values.
fn reader_at_cut_replica(control: &Control, experiment: &Experiment) -> Option<Edit> {
    let (Mode::ReplicaCut | Mode::FollowerCut, &Target::Replica(replica)) = (experiment.mode, &experiment.target)
    else {
        return None;
    };
    let facts = control.facts();
    let resolved = &control.runner.design.resolved;
    let mut direct = facts.clients.iter().filter(|client| Some(client.service) == experiment.service());
    let client = direct.find(|it| {
        it.sends_reads && it.pacing != Pacing::Finite && resolved["clients"][&it.name]["prefer"].is_null()
    })?;

    let mut reader = resolved["clients"][&client.name].as_object()?.clone();
    reader.retain(|field, _| {
        ["calls", "zone", "arrivals", "keys", "timeout", "answers", "reads"].contains(&field.as_str())
    });
    // The reader has no endpoints.
    if let Some(log) = reader.get_mut("arrivals").and_then(|arrivals| arrivals.get_mut("log")?.as_object_mut()) {
        log.shift_remove("endpoints");
    }
    reader.insert("operations".to_owned(), json!({ "read": 1 }));
    reader.insert("prefer".to_owned(), json!(format!("{}-{replica}", experiment.part)));

    let mut name = "reader".to_owned();
    while ["clients", "services"].iter().any(|part| resolved[part].get(&name).is_some()) {
        name.push('_');
    }
    Some((format!("/clients/{name}"), reader.into()))
}

fn candidates_in_run(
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

/// Returns the number of the violations of safety in a finding. A check without a count has one.
pub(crate) fn violations(finding: &Finding) -> u64 {
    match finding.measured.map(|measured| measured.value) {
        _ if finding.verdict != Verdict::Refuted(Class::Safety) => 0,
        Some(Measure::Count(count)) => count.max(1),
        _ => 1,
    }
}

pub(super) fn mechanism(finding: &Finding) -> Mechanism {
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
    let parking =
        services.iter().enumerate().filter(|(_, queue)| queue.declaration.dead_letters_to().is_some_and(is_unread));
    let parked = parking.map(|(queue, _)| run.count(queue, DEAD_LETTERS)).sum();

    let Measure::Count(missing) = finding.measured?.value else { return None };
    (mechanism(finding) != Mechanism::Doubled && (1..=parked).contains(&missing)).then_some(parked)
}
