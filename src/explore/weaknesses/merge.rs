//! Ranks the findings, and groups those that have one cause. Each keeps its id, so accepting one hides no other.

use std::cmp::Reverse;

use partita_scenario::settings::design::DesignFacts;

use super::candidate::Candidate;
use super::experiment::Place;
use super::goal::Goal;
use super::result::{Harm, Mechanism, Question};

/// Orders findings by level, question, mechanism and extent. There is no score, because a design states no probabilities.
pub(super) fn rank(candidate: &Candidate) -> impl Ord + use<> {
    let finding = &candidate.finding;
    let is_implied = finding.id.question == Question::Data && !candidate.goal.iter().all(Goal::is_stated);
    // Small differences of extent depend on the seed.
    let extent = (10.0 * candidate.extent).round() as u64;
    (finding.level, finding.is_accepted, finding.id.question, is_implied, finding.id.mechanism, Reverse(extent))
}

/// Returns the findings in the order of rank, each followed by those that are merged into it.
pub(super) fn merged(facts: &DesignFacts, mut findings: Vec<Candidate>) -> Vec<Candidate> {
    findings.sort_by_key(rank);

    let mut groups: Vec<Vec<Candidate>> = Vec::new();
    for mut later in findings {
        let standing = |it: &Candidate| (it.finding.level, it.finding.is_accepted);
        let group =
            groups.iter_mut().find(|it| standing(&it[0]) == standing(&later) && share_a_cause(facts, &it[0], &later));
        later.finding.merged_into = group.as_ref().map(|group| group[0].finding.id.clone());
        match group {
            Some(group) => group.push(later),
            None => groups.push(vec![later]),
        }
    }
    groups.concat()
}

fn share_a_cause(facts: &DesignFacts, earlier: &Candidate, later: &Candidate) -> bool {
    let (first, second) = (&earlier.finding, &later.finding);
    let is_alike = first.id.question == second.id.question;

    // Whatever else a fault does, it does not explain damage to data, nor why a machine has no replacement.
    if first.id.question == Question::Data {
        let is_same_check = match (&first.harm, &second.harm) {
            (Harm::Check { finding: one, .. }, Harm::Check { finding: other, .. }) => {
                (&one.check, &one.subject) == (&other.check, &other.subject)
            }
            _ => first.id.mechanism == second.id.mechanism,
        };
        return is_alike
            && (is_same_check
                || second.id.mechanism == Mechanism::Inconsistent && first.triggers == second.triggers);
    }
    if [first, second].iter().any(|it| matches!(it.id.mechanism, Mechanism::Single | Mechanism::Transition)) {
        return false;
    }

    let has_no_own_trigger = second.triggers.iter().all(|trigger| first.triggers.contains(trigger));
    if has_no_own_trigger || is_alike && first.id.part == second.id.part {
        return true;
    }

    let place = |it: &Candidate| it.setup.experiment.as_ref().map(|experiment| experiment.place);
    let Some(places) = place(earlier).zip(place(later)).filter(|_| is_alike) else { return false };
    match (first.id.question, places) {
        (Question::Recovery, _) => {
            first.triggers.iter().any(|trigger| second.triggers.contains(trigger))
                || first.id.mechanism == second.id.mechanism
                    && (!matches!(places, (Place::Service(_), Place::Service(_))) || are_on_one_path(facts, places))
        }
        (Question::Isolation, _) => are_on_one_path(facts, places) && first.harmed == second.harmed,
        (_, (Place::Zone, Place::Zone)) => true,
        (_, (Place::Service(service), Place::Zone)) => {
            matches!(first.id.mechanism, Mechanism::Down | Mechanism::Follower)
                && facts.services[service].zones.contains(&second.id.part)
        }
        _ => first.id.mechanism == Mechanism::BadReplica,
    }
}

/// Whether one service is behind the other, so that its fault reaches the callers as one of that other service.
fn are_on_one_path(facts: &DesignFacts, places: (Place, Place)) -> bool {
    let (Place::Service(one), Place::Service(other)) = places else { return false };
    facts.services[one].upstream.contains(&other) || facts.services[other].upstream.contains(&one)
}
