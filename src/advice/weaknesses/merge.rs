//! Ranks the findings, and groups those that have one cause. Each keeps its id, so accepting one hides no other.

use std::cmp::Reverse;

use partita_scenario::settings::design::DesignFacts;

use super::candidate::Candidate;
use super::experiment::{Experiment, Place, Stage};
use super::goal::{Goal, Level};
use super::result::{Mechanism, Question, WeaknessId};

/// Findings are compared by these fields in turn. There is no score, because a design states no probabilities.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    level: Level,
    is_accepted: bool,
    question: Question,
    is_implied: bool,
    /// Whether the harm ends by itself.
    is_mild: bool,
    mechanism: Mechanism,
    needs_long_fault: bool,
    extent: Reverse<u64>,
}

fn rank(candidate: &Candidate) -> Rank {
    let finding = &candidate.finding;
    let is_implied = finding.id.question == Question::Data && !candidate.goal.iter().all(Goal::is_stated);
    // Small differences of extent depend on the seed.
    let extent = (10.0 * candidate.extent).round() as u64;
    let is_mild = finding.episode.is_some();
    let is_long = candidate.setup.experiment.as_ref().is_some_and(|it| it.stage == Stage::Long);

    Rank {
        level: finding.level,
        is_accepted: finding.is_accepted,
        question: finding.id.question,
        is_implied,
        is_mild,
        mechanism: finding.id.mechanism,
        needs_long_fault: is_long && finding.id.question <= Question::Recovery,
        extent: Reverse(extent),
    }
}

/// Returns the findings in the order of rank, each followed by those that are merged into it.
pub(super) fn merged(facts: &DesignFacts, mut findings: Vec<Candidate>) -> Vec<Candidate> {
    findings.sort_by_key(rank);

    let mut groups: Vec<Vec<Candidate>> = Vec::new();
    for mut later in findings {
        let group = groups.iter_mut().find(|group| belongs_to(facts, group, &later));
        later.finding.merged_into = group.as_ref().map(|group| group[0].finding.id.clone());
        match group {
            Some(group) => group.push(later),
            None => groups.push(vec![later]),
        }
    }
    groups.concat()
}

fn belongs_to(facts: &DesignFacts, group: &[Candidate], later: &Candidate) -> bool {
    let standing = |it: &Candidate| (it.finding.level, it.finding.is_accepted);

    // Bad replicas share a paragraph, but one that another weakness explains does not draw the others after it.
    let explained = group[1..].iter().filter(|it| it.finding.id.mechanism != Mechanism::BadReplica);
    standing(&group[0]) == standing(later)
        && group[..1].iter().chain(explained).any(|it| share_a_cause(facts, it, later))
}

/// Ranks the candidates. If the fault of a zone or the load does the same damage or lasting harm as that of a service, it gets
/// the id of that service: which zone shows the harm depends on where a leader happens to be, and an id must not.
pub(super) fn attribute_to_services(candidates: &mut [Candidate]) {
    let is_diffuse = |it: &Candidate| {
        let is_named_after = |fault: &Experiment| fault.service().is_none() && fault.part == it.finding.id.part;
        it.finding.id.question <= Question::Recovery && it.setup.experiment.as_ref().is_some_and(is_named_after)
    };
    candidates.sort_by_key(|candidate| (is_diffuse(candidate), rank(candidate)));

    let (specific, diffuse) = candidates.split_at_mut(candidates.partition_point(|it| !is_diffuse(it)));
    for Candidate { finding, .. } in diffuse {
        let mut alike = specific
            .iter()
            .filter(|it| it.setup.experiment.is_some())
            .map(|it| &it.finding)
            .filter(|it| it.id.mechanism == finding.id.mechanism);
        if let Some(other) = alike.find(|other| other.level <= finding.level) {
            finding.id = other.id.clone();
        }
    }
}

/// Whether two findings rest on the same expectation, other than a share of requests.
fn miss_one_check(one: &Candidate, other: &Candidate) -> bool {
    one.goal == other.goal && one.goal.iter().all(|goal| goal.share().is_none())
}

fn share_a_cause(facts: &DesignFacts, earlier: &Candidate, later: &Candidate) -> bool {
    let (first, second) = (&earlier.finding, &later.finding);
    let is_alike = first.id.question == second.id.question;
    let place = |it: &Candidate| it.setup.experiment.as_ref().map(|experiment| experiment.place);
    let Some(places) = place(earlier).zip(place(later)) else { return false };
    let are_apart = matches!(places, (Place::Service(one), Place::Service(other)) if one != other)
        && !are_on_one_path(facts, places);

    // Whatever else a fault does, it does not explain damage to data, nor why a machine has no replacement.
    if first.id.question == Question::Data {
        // Two stores lose writes for their own reasons, but the fault of either breaks a write to both.
        let is_separate = are_apart && first.id.mechanism != Mechanism::Inconsistent;
        return is_alike
            && (miss_one_check(earlier, later) && !is_separate
                || second.id.mechanism == Mechanism::Inconsistent && first.triggers == second.triggers);
    }
    if [first, second].iter().any(|it| matches!(it.id.mechanism, Mechanism::Single | Mechanism::Transition)) {
        return false;
    }

    if is_alike && first.id.question == Question::Isolation && !spread_alike(&first.id, &second.id) {
        return false;
    }

    let has_no_own_trigger = second.triggers.iter().all(|trigger| first.triggers.contains(trigger));
    if has_no_own_trigger || is_alike && first.id.part == second.id.part {
        return true;
    }

    if !is_alike {
        return false;
    }

    match (first.id.question, places) {
        (Question::Recovery, _) => {
            first.triggers.iter().any(|trigger| second.triggers.contains(trigger))
                || first.id.mechanism == second.id.mechanism && !are_apart
        }
        (Question::Isolation, _) => are_on_one_path(facts, places) && first.harmed == second.harmed,
        _ if miss_one_check(earlier, later) && are_on_one_path(facts, places) => true,
        (_, (Place::Zone, Place::Zone)) => true,
        (_, (Place::Service(service), Place::Zone)) => {
            matches!(first.id.mechanism, Mechanism::Down | Mechanism::Follower)
                && facts.services[service].zones.contains(&second.id.part)
        }
        _ => first.id.mechanism == Mechanism::BadReplica,
    }
}

/// Whether two faults spread their harm in the same way. Waiting calls hold workers, whereas failed ones trip breakers and balancers.
fn spread_alike(one: &WeaknessId, other: &WeaknessId) -> bool {
    let ways: [&[Mechanism]; 3] = [
        &[Mechanism::Hang, Mechanism::Slow, Mechanism::Lag, Mechanism::Shard, Mechanism::Replica],
        &[Mechanism::Surge, Mechanism::Spike],
        // Whatever spreads the outage of a service, such as a deep health check, also spreads its hang.
        if one.part == other.part { &[Mechanism::Down, Mechanism::Hang] } else { &[] },
    ];
    one.mechanism == other.mechanism
        || ways.iter().any(|way| way.contains(&one.mechanism) && way.contains(&other.mechanism))
}

/// Whether one service is behind the other, so that its fault reaches the callers as one of that other service.
fn are_on_one_path(facts: &DesignFacts, places: (Place, Place)) -> bool {
    let (Place::Service(one), Place::Service(other)) = places else { return false };
    facts.services[one].upstream.contains(&other) || facts.services[other].upstream.contains(&one)
}
