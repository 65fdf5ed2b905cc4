//! The expectations of a design by their concerns, and the checks of data that go without saying.

use std::collections::BTreeSet;

use partita_check::{Expectation, Phase, Together};
use partita_host::Request;
use partita_kernel::Span;
use partita_store::{CallSelection, Promise, RoutedRequest};
use serde_json::{Value, json};

use crate::model::descriptor::JudgedBy;
use crate::model::hypothesis::Clause;
use crate::model::object_scopes::is_write;
use crate::model::paths::FollowedSettings;
use crate::model::scenario::{ClientSpec, Scenario};
use crate::reader::units;

/// The figure that counts the messages that a queue has given up.
pub const DEAD_LETTERS: &str = "dead_letters";

#[derive(Clone, Debug)]
pub struct StatedExpectation {
    pub name: String,
    pub written: Value,
    pub phase: Phase,
    pub concern: Concern,
    pub subject: Option<String>,
    pub endpoint: Option<String>,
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
        concern: concern(written, &clause),
        name: clause.what.name,
        written: written.clone(),
        phase: clause.phase,
        subject: clause.subject.map(|name| name.value),
        endpoint: clause.endpoint.map(|name| name.value),
    });
    stated.collect()
}

fn concern(written: &Value, clause: &Clause) -> Concern {
    let expectation = match &clause.what.judged_by {
        JudgedBy::EachService(it) | JudgedBy::AgainstStore(it, _) | JudgedBy::Callers(it) => it,
        JudgedBy::Stores(_) => return Concern::Data,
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

/// A stated check replaces the implied one of the same name, so that a file can allow some loss, or name the stores that matter.
pub(super) fn implied(scenario: &Scenario) -> Vec<Value> {
    let mut checks = Vec::new();
    for client in &scenario.clients {
        for asked in client.examples().iter().flat_map(|operation| client.sent_for(operation)) {
            for check in checks_of_request(scenario, client, &asked) {
                if !checks.contains(&check) {
                    checks.push(check);
                }
            }
        }
    }

    let mut clauses = scenario.hypothesis.clauses();
    clauses.retain(|clause| matches!(clause.phase, Phase::Always | Phase::During));
    checks.retain(|check| clauses.iter().all(|clause| check.get(&clause.what.name).is_none()));
    checks
}

fn checks_of_request(scenario: &Scenario, client: &ClientSpec, asked: &RoutedRequest) -> Vec<Value> {
    let entry = &scenario.services[client.service].name;
    let visits = |selection| scenario.visits(client.service, asked, selection, FollowedSettings::AtStart);
    let mut writes = visits(CallSelection::Possible);
    writes.retain(|it| scenario.routes.is_store(it.service) && is_write(&it.asked.request) && !it.is_optional);

    let mut checks = Vec::new();
    if !writes.is_empty() {
        checks.push(json!({ "of": entry, "lost_writes": {} }));
    }
    if writes.iter().any(|write| matches!(write.asked.request, Request::Append { .. })) {
        checks.push(json!({ "of": entry, "doubled": {} }));
    }
    if matches!(asked.request, Request::Add { .. }) && answers_exactly(scenario, client.service) {
        checks.push(json!({ "of": entry, "counter_bounds": {} }));
    }

    // An element that is passed on unchanged to several stores belongs into all of them, or into none.
    let unchanged = writes.iter().filter(|write| write.generated_by.is_none());
    let stores: BTreeSet<_> = unchanged.map(|write| &scenario.services[write.service].name).collect();
    if stores.len() > 1 && matches!(asked.request, Request::Append { .. } | Request::Insert { .. }) {
        let mut comparison = json!({ "stores": stores });
        if let Some(endpoint) = asked.endpoint {
            comparison["endpoint"] = scenario.endpoint_name(endpoint).into();
        }
        checks.push(json!({ "agree": comparison }));
    }
    checks
}

/// Whether a reading of a counter can be wrong only because an addition was lost or doubled, and never because it is old.
fn answers_exactly(scenario: &Scenario, entry: usize) -> bool {
    scenario.routes.behind(entry).into_iter().all(|service| {
        let kind = &scenario.services[service].what;
        let is_fresh = kind.promises().contains(&Promise::Linearizable) && !scenario.has_reads_at_replicas(service);
        kind.declaration().is_router() || scenario.routes.is_store(service) && is_fresh
    })
}
