//! The expectations that a deep search judges: safety, invariants, and liveness after healing.

use partita_check::Expectation;
use partita_host::ReadPreference;
use partita_kernel::{Gather, Span};
use partita_store::Promise;
use serde_json::{Value, json};

use crate::model::deep::SystemProfile;
use crate::model::descriptor::JudgedBy;
use crate::model::faults::Heal;
use crate::model::hypothesis::Clause;
use crate::model::indices::ServiceIndex;
use crate::model::scenario::Scenario;
use crate::reader::input::Role;

/// Whether an expectation is about operations or stored objects, and not about the roles of replicas.
pub(super) fn is_of_data(clause: &Clause) -> bool {
    !matches!(
        clause.what.judged_by,
        JudgedBy::EachService(Expectation::InRole(_)) | JudgedBy::Callers(_) | JudgedBy::Exits(_)
    )
}

/// Whether an expectation is about the values that are read or stored, and not about the number or the speed of answers.
pub(super) fn is_about_values(clause: &Clause) -> bool {
    match &clause.what.judged_by {
        JudgedBy::EachService(it) | JudgedBy::AgainstStore(it, _) => {
            matches!(it, Expectation::Age { .. } | Expectation::TVisibility { .. }) || !it.is_of_load()
        }
        JudgedBy::Stores(_) | JudgedBy::Script(_) | JudgedBy::Test(_) | JudgedBy::Assertions { .. } => true,
        JudgedBy::Callers(_) | JudgedBy::Observations(_) | JudgedBy::Exits(_) => false,
    }
}

/// Returns the expectations that the seeds judge.
pub(super) fn judged(base: &Scenario, profile: &SystemProfile) -> Vec<Value> {
    let mut judged = probed(base, profile);
    judged.extend(further_defaults(base, profile));
    judged
}

/// Returns the checks of data that a file without any gets beyond the [`probed`] ones: the promises of each called service, or its
/// implied checks if it promises nothing.
pub(super) fn further_defaults(base: &Scenario, profile: &SystemProfile) -> Vec<Value> {
    if base.expectations_of_data().next().is_some() {
        return Vec::new();
    }

    let mut defaults: Vec<_> = base.service_indices().flat_map(|service| promised(base, service)).collect();
    let implied =
        base.unstated_checks().into_iter().filter(|it| base.services[it.service].what.promises().is_empty());
    defaults.extend(implied.map(|check| check.written(base)));

    let probed = probed(base, profile);
    defaults.retain(|it| !probed.contains(it) && !profile.untestable.contains(it));
    defaults
}

/// Returns the names of the implied checks that the seeds do not judge, and that the file does not state either.
pub(super) fn unjudged_checks(base: &Scenario, profile: &SystemProfile) -> Vec<String> {
    let judged = judged(base, profile);
    let unjudged = base.unstated_checks().into_iter().filter(|check| !judged.contains(&check.written(base)));
    unjudged.map(|check| check.clause(base).name()).collect()
}

/// Returns the file's expectations that hold under any load and any tolerated faults; without any, the promises of its kinds. The probe
/// judges these.
pub(super) fn probed(base: &Scenario, profile: &SystemProfile) -> Vec<Value> {
    let expectations = base.written_expectations().into_iter();
    let hunted = expectations.filter(|(_, clause)| clause.is_judged_under_deep(&base.hypothesis));
    let mut judged = hunted.map(|(written, _)| written.clone()).distinct();

    if judged.is_empty() {
        judged = base.service_indices().flat_map(|service| promised(base, service)).collect();
        judged.retain(|expectation| !profile.untestable.contains(expectation));

        // A pass for liveness alone would hide that nothing has checked the data.
        judged.extend(profile.liveness_within.filter(|_| !judged.is_empty()).map(liveness));
    }
    judged
}

pub(super) fn liveness(within: Span) -> Value {
    json!({ "liveness": { "within": within.to_string() } })
}

/// Returns the expectations for the invariants of a service, and for what it promises to the clients that call it directly.
fn promised(base: &Scenario, index: ServiceIndex) -> Vec<Value> {
    let service = base.service(index);
    let clients = || base.clients.iter().filter(|client| client.service == index.0).map(|client| &client.written);
    let promises = if clients().next().is_some() { service.what.promises() } else { Vec::new() };

    // A client can waive a promise: it reads from any replica, asks fewer of them, or repeats a write that is applied again.
    let has_usual_quorums = !clients().any(|client| client.has_own_quorums());
    let is_ordered = has_usual_quorums
        && base.clients.iter().all(|client| client.written.reads == ReadPreference::default())
        && (service.what.declaration().applies_once || !resends_writes(base));

    let names = promises.into_iter().filter_map(|promise| match promise {
        Promise::Durable => has_usual_quorums.then_some("lost_writes"),
        Promise::Convergent => (base.heal != Heal::Nothing).then_some("convergence"),
        _ if !is_ordered => None,
        Promise::Linearizable => Some("linearizable"),
        Promise::Fresh => Some("stale_reads"),
        Promise::StrictSerializable => Some("strict_serializable"),
        Promise::SnapshotIsolation => Some("snapshot_isolation"),
        Promise::ReadCommitted => Some("read_committed"),
        _ => None,
    });
    let mut expectations: Vec<_> = names.map(|name| json!({ "of": service.name, name: {} })).collect();

    // The invariants of a store behind other services say nothing about those services.
    if service.what.has_invariants() && (clients().next().is_some() || base.clients.is_empty()) {
        expectations.push(json!({ "of": service.name, "invariants": {} }));
    }
    expectations
}

/// Whether a client or a service may send a write again that has already taken effect.
fn resends_writes(base: &Scenario) -> bool {
    base.indexed().with_role(Role::Resend).any(|setting| setting.owner.is_design() && setting.is_on())
}
