//! The expectations of a design by their concerns.

use partita_check::{Expectation, Phase, Together};
use partita_kernel::Span;
use partita_store::{CallSelection, Promise};
use serde_json::Value;

use crate::model::descriptor::JudgedBy;
use crate::model::guarantee::Guarantee;
use crate::model::hypothesis::Clause;
use crate::model::observations::DEAD_LETTERS;
use crate::model::paths::FollowedSettings;
use crate::model::scenario::Scenario;
use crate::reader::units;

#[derive(Clone, Debug)]
pub struct StatedExpectation {
    pub written: Value,
    pub phase: Phase,
    pub concern: Concern,
    pub subject: Option<String>,
    pub endpoint: Option<String>,
    /// Whether a hunt judges it, because it should hold under any load and at any time.
    pub is_hunted: bool,
    /// A store whose settings do not give the guarantee that this expectation needs.
    pub ruled_out_by: Option<usize>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Concern {
    /// A rule for data, or for the state after all faults have healed.
    Data,
    /// A limit on the replicas that have a role at one instant. A paused replica keeps its role, so any pause can break it.
    ConcurrentRoles,
    /// This share of the requests, in billionths, is answered: at all, or within a time.
    Answers { share: u64, within: Option<Span> },
    /// A limit on the work that waits.
    Backlog,
    /// A limit on the age or the completeness of answers.
    Quality,
    /// Any other limit that a phase can be judged by.
    Load,
    /// A limit on a figure of the whole run.
    Figure,
    /// The time in which a job has to end.
    Completion(Span),
}

pub(super) fn stated(scenario: &Scenario) -> Vec<StatedExpectation> {
    let clauses = scenario.written_expectations().into_iter();
    let stated = clauses.map(|(written, clause)| StatedExpectation {
        concern: concern(written, clause),
        is_hunted: clause.is_judged_under_deep(&scenario.hypothesis),
        ruled_out_by: store_without_guarantee(scenario, clause),
        written: written.clone(),
        phase: clause.phase,
        subject: clause.subject.as_ref().map(|name| name.value.clone()),
        endpoint: clause.endpoint.as_ref().map(|name| name.value.clone()),
    });
    stated.collect()
}

/// Returns a built-in replicated store that is known to break an expectation under some schedule, as it does with R + W <= N.
fn store_without_guarantee(scenario: &Scenario, clause: &Clause) -> Option<usize> {
    let JudgedBy::EachService(expectation) = &clause.what.judged_by else { return None };
    let needed = match expectation {
        Expectation::LostWrites { at_most: 0 } => Promise::Durable,
        Expectation::StaleReads { at_most: 0 } | Expectation::VersionsBehind { at_most: 0 } => Promise::Fresh,
        Expectation::Linearizable => Promise::Linearizable,
        _ => return None,
    };
    if !clause.is_judged_under_deep(&scenario.hypothesis)
        || scenario.clients.iter().any(|it| it.written.has_own_quorums())
    {
        return None;
    }

    let subject = clause.subject.as_ref().and_then(|name| scenario.routes.place(&name.value));
    let mut visits = Vec::new();
    for client in &scenario.clients {
        for asked in client.examples().iter().flat_map(|operation| client.sent_for(operation)) {
            let path = scenario.visits(client.service, &asked, CallSelection::Possible, FollowedSettings::AtStart);
            let is_judged = |service| subject.is_none_or(|subject| [client.service, service].contains(&subject));
            visits.extend(
                path.into_iter().filter(|it| !it.is_optional && it.generated_by.is_none() && is_judged(it.service)),
            );
        }
    }

    let gets = |store, is_read| visits.iter().any(|it| it.service == store && it.asked.request.is_read() == is_read);
    let mut exposed =
        (0..scenario.services.len()).filter(|&it| gets(it, false) && (needed == Promise::Durable || gets(it, true)));
    exposed.find(|&store| rules_out(scenario, store, needed))
}

fn rules_out(scenario: &Scenario, store: usize, needed: Promise) -> bool {
    let service = &scenario.services[store];
    let declaration = service.what.declaration();

    // Other kinds may keep more than they promise. So may a quorum that gives up its promises because its tombstones expire.
    let has_exact_promises = declaration.serves_replica_reads()
        || declaration.has_quorums && service.what.promises().contains(&Promise::Durable);
    if !has_exact_promises || service.operated.is_external {
        return false;
    }

    let own = scenario.guarantees().into_iter().find(|(guarantor, _)| guarantor.name == service.name);
    own.is_some_and(|(_, guarantees)| !guarantees.contains(&Guarantee::Promise(needed)))
}

fn concern(written: &Value, clause: &Clause) -> Concern {
    let expectation = match &clause.what.judged_by {
        JudgedBy::EachService(it) | JudgedBy::AgainstStore(it, _) | JudgedBy::Callers(it) => it,
        JudgedBy::Stores(_) | JudgedBy::Script(_) | JudgedBy::Test(_) | JudgedBy::Assertions { .. } => {
            return Concern::Data;
        }
        JudgedBy::Exits(_) => return Concern::Figure,
        JudgedBy::Observations(_) => return concern_of_observations(written, clause),
    };

    match *expectation {
        Expectation::Availability { at_least } => Concern::Answers { share: at_least, within: None },
        Expectation::Latency { quantile, at_most } => Concern::Answers { share: quantile, within: Some(at_most) },
        Expectation::Waiting { .. } | Expectation::Waited { .. } | Expectation::Notified { .. } => Concern::Backlog,
        Expectation::Age { .. } | Expectation::TVisibility { .. } | Expectation::Degraded { .. } => Concern::Quality,
        Expectation::InRole(ref limit) if limit.per == Together::Instant => Concern::ConcurrentRoles,
        _ if expectation.is_of_load() => Concern::Load,
        _ => Concern::Data,
    }
}

fn concern_of_observations(written: &Value, clause: &Clause) -> Concern {
    if let Some(Ok(limit)) = written["completion_time"]["at_most"].as_str().map(units::duration) {
        Concern::Completion(limit)
    } else if !clause.what.depends_on_load || written["figure"]["name"] == DEAD_LETTERS {
        Concern::Data
    } else if !clause.what.has_phases {
        Concern::Figure
    } else if written.get("lag").is_some() {
        Concern::Backlog
    } else {
        Concern::Load
    }
}
