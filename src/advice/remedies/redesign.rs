//! The failures that usually need another structure than any setting gives. For them the search makes no guesses.

use std::collections::BTreeSet;

use partita_scenario::settings::design::Replication;
use partita_scenario::settings::{Part, Role, WholeNumber};
use partita_scenario::{Check, Document, Guarantee, Registry, Run, Scenario, SettingName};

use crate::weaknesses::{Mechanism, WeaknessId};

use super::change::set;
use super::path::causes_of;

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Redesign {
    /// Stores disagree, and one service writes to several others.
    Outbox,
    /// A write has overwritten another one that it had not read, and no call is fenced.
    FencedLock,
    /// A late write has overwritten a newer one, although their queue delivered them in order.
    ConditionalWrite,
    /// A history is not linearizable, and the stores only have quorums.
    Consensus,
    /// This service is one machine, and its kind has no replicas.
    ReplicatedKind(String),
    /// This consumer gets a message that always fails for ever.
    DeadLetterQueue(String),
    /// Repeated work takes effect twice in a service that cannot recognise it.
    IdempotentWrites,
    /// Messages have used up their deliveries, and nothing brings them back.
    Redrive,
    /// This service needs a majority of its replicas, and they are in two zones.
    ThirdZone(String),
    /// All endpoints reach this service through the same calls, so no guard can keep them apart.
    CallsByEndpoint(String),
    /// Reads are stale because this queue acknowledges writes before their store has them.
    DirectWrites(String),
}

impl Redesign {
    /// Returns the pattern against a finding of a review, given the refuted run of its scenario.
    pub(super) fn against_weakness(
        id: &WeaknessId,
        scenario: &Scenario,
        run: &Run,
        registry: &Registry,
    ) -> Option<Self> {
        match id.mechanism {
            Mechanism::Single if !can_have_replicas(&id.part, scenario, registry) => {
                Some(Self::ReplicatedKind(id.part.clone()))
            }
            Mechanism::Message if !has_limited_deliveries(&id.part, scenario) => {
                Some(Self::DeadLetterQueue(id.part.clone()))
            }
            Mechanism::Lost | Mechanism::DeadLetters
                if causes_of(run).iter().any(|it| it.setting == Some(SettingName::MaxReceives)) =>
            {
                Some(Self::Redrive)
            }
            Mechanism::Zone => majority_in_two_zones(&id.part, scenario, run).map(Self::ThirdZone),
            // In a program, the missing part may be the key and not the receiver.
            Mechanism::Doubled if scenario.programs().is_empty() => Some(Self::IdempotentWrites),
            Mechanism::Endpoint if !has_calls_by_endpoint(&id.part, scenario) => {
                Some(Self::CallsByEndpoint(id.part.clone()))
            }
            Mechanism::Inconsistent
                if let Some(queue) = run.checks.iter().find_map(Check::queue_behind_stale_read) =>
            {
                Some(Self::DirectWrites(queue.to_owned()))
            }
            _ => Self::against(scenario, run),
        }
    }

    /// Returns the pattern against the failure of a run of a design.
    pub(crate) fn against(design: &Scenario, run: &Run) -> Option<Self> {
        let check = run.checks.iter().find(|check| check.verdict == run.verdict)?;
        let given: BTreeSet<_> = design.guarantees().into_iter().flat_map(|(_, own)| own).collect();

        let lacks = |guarantee| !given.contains(&guarantee);
        let blames = |setting| check.settings().iter().any(|it| it.is_cause && it.setting == Some(setting));

        match check.finding.check.as_str() {
            "agree" if design.has_dual_write() => Some(Self::Outbox),
            "linearizable" if design.has_only_weak_quorums() => Some(Self::Consensus),
            _ if lacks(Guarantee::Fencing) && blames(SettingName::Fencing) => Some(Self::FencedLock),
            _ if !lacks(Guarantee::MessageOrder) && blames(SettingName::Order) => Some(Self::ConditionalWrite),
            _ => None,
        }
    }
}

fn can_have_replicas(name: &str, scenario: &Scenario, registry: &Registry) -> bool {
    let index = scenario.indexed();
    let service = index.parts(Part::Service).filter(|service| service.name == name);
    service.flat_map(|service| service.with_role(Role::Replicas)).any(|replicas| {
        let mut file = scenario.resolved.clone();
        set(&mut file, &replicas.pointer, 3.into());
        let is_queue = scenario.services().any(|(of, kind)| of == name && kind.declaration().is_queue());
        is_queue
            || replicas.value.as_count() != Some(1)
            || Scenario::read(&Document::without_text(&file), registry).is_ok()
    })
}

fn has_limited_deliveries(consumer: &str, scenario: &Scenario) -> bool {
    let services = scenario.design_facts().services;
    let mut sources =
        services.iter().filter(|source| source.consumers.iter().any(|&it| services[it].name == consumer));
    sources.any(|source| source.declaration.max_deliveries().is_some())
}

fn has_calls_by_endpoint(callee: &str, scenario: &Scenario) -> bool {
    scenario
        .indexed()
        .parts(Part::Endpoint)
        .flat_map(|branch| branch.call_steps())
        .any(|(called, _)| called == callee)
}

/// Returns a replicated store that the cause blames for its placement, if no other placement in the design's two zones could help.
fn majority_in_two_zones(zone: &str, scenario: &Scenario, run: &Run) -> Option<String> {
    let services = scenario.design_facts().services;
    let zones: BTreeSet<_> =
        services.iter().filter(|service| !service.is_external).flat_map(|service| &service.zones).collect();
    let causes = causes_of(run);

    let crowded = services.iter().find(|service| {
        matches!(service.replication, Replication::Elected | Replication::Primary { fails_over: true })
            && 2 * service.zones.iter().filter(|it| *it == zone).count() >= service.zones.len()
            && causes.iter().any(|cause| {
                cause.setting == Some(SettingName::Placement) && cause.owner.as_ref() == Some(&service.name)
            })
    })?;
    (zones.len() == 2).then(|| crowded.name.clone())
}
