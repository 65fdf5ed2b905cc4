//! The parts of a scenario that a refuted run points to.

use std::collections::BTreeSet;

use serde_json::Value;

use partita_check::finding::{Piece, Text};
use partita_host::Touch;
use partita_scenario::settings::{IndexedSetting, Part, Role};
use partita_scenario::{NamedSetting, Run, Scenario};

use super::change::{Action, Change, Relevance, Tier, is_within};

/// The clients and services on the path of the witnesses of a run.
pub(super) struct WitnessPath {
    /// The clients of the witnesses, the subjects of the checks, and all services that their requests can reach.
    reached: BTreeSet<String>,
    /// The services that an explanation names, and their callers.
    named: BTreeSet<String>,
    /// The settings that the causes name.
    settings: Vec<NamedSetting>,
}

impl WitnessPath {
    pub(super) fn of(scenario: &Scenario, run: &Run) -> Self {
        let (mut reached, mut named) = (BTreeSet::new(), BTreeSet::new());
        let mut settings = Vec::new();
        let history = run.history();
        for check in run.checks.iter().filter(|check| check.verdict.class().is_some()) {
            settings.extend(check.settings());
            let finding = &check.finding;
            let operations = finding.witness.operations.iter().filter_map(|&place| history.operations.get(place));
            reached.extend(operations.filter_map(|it| history.clients.get(it.client as usize).cloned()));
            // The subject may be an endpoint of a client, or a shard of a service.
            reached.extend(finding.subject.name.iter().filter_map(|name| name.split('/').next()).map(str::to_owned));
            for text in check.account().iter().chain([&check.explanation_text()]) {
                mentioned(text, run, &mut named);
            }
        }

        // A run that was too large to record its requests names no setting, but its measures show where they waited.
        if settings.is_empty()
            && !run.records.missing_records.is_empty()
            && let Some(service) = service_with_most_waiting(run)
        {
            settings.extend(NamedSetting::capacity_of(service));
            named.insert(service.clone());
        }

        let topology = scenario.topology();
        reached.extend(named.iter().cloned());
        let members = || topology.members.iter().map(|member| member.name.clone());
        if !members().any(|name| reached.contains(&name)) {
            reached.extend(members());
        }
        // A service that nobody calls is a worker, and takes its requests from a service that it calls.
        let called: BTreeSet<_> = topology.calls.iter().map(|call| &call.to).collect();
        let is_worker = |name: &String| !called.contains(name) && !history.clients.contains(name);
        let mut open: Vec<_> = reached.iter().cloned().collect();
        while let Some(name) = open.pop() {
            let callees = topology.calls.iter().filter(|call| call.from == name).map(|call| &call.to);
            let workers = topology.calls.iter().filter(|it| it.to == name && is_worker(&it.from)).map(|it| &it.from);
            open.extend(callees.chain(workers).filter(|next| reached.insert((*next).clone())).cloned());
        }
        let callers: Vec<_> = topology.calls.iter().filter(|call| named.contains(&call.to)).collect();
        named.extend(callers.into_iter().map(|call| call.from.clone()));
        reached.extend(named.iter().cloned());
        Self { reached, named, settings }
    }

    pub(super) fn has(&self, owner: &str) -> bool {
        self.reached.contains(owner)
    }

    /// Returns how closely a change of a resolved scenario follows the causes.
    pub(super) fn relevance(&self, change: &Change, resolved: &Value) -> Relevance {
        // The policy of a rollout has no effect unless the rollout is what does the harm.
        if is_within(&change.target, "/faults") {
            return Relevance::Cause;
        }

        // Guards in place of a client's own retries are no specific answer to any cause.
        if change.replaces.is_some() {
            return Relevance::Unnamed;
        }

        // A client calls one service. A setting such as `cache.timeout` is about the service that its own object names.
        let parent = change.target.rsplit_once('/').and_then(|(parent, _)| resolved.pointer(parent));
        let own = parent.filter(|_| change.callee.is_some()).and_then(|it| it.get("service").unwrap_or(it).as_str());
        let callees = [change.callee.as_deref(), resolved["clients"][&change.owner]["calls"].as_str(), own];

        // A leap in capacity or in tolerated failures answers a cause only if that very setting is too low.
        let is_leap =
            (change.is_capacity || change.raises_threshold && !change.keeps_trying) && change.tier == Tier::Further;
        let matching = self.settings.iter().filter(|setting| {
            let is_meant = match &change.action {
                Action::Remove(guard) => setting.is_removal && *guard == setting.name,
                Action::Swap { inner, .. } => {
                    setting.is_cause && setting.name == "fallback" && *inner == setting.name
                }
                _ => !setting.is_removal && change.concerns(&setting.name),
            };
            is_meant
                && (setting.is_cause || !is_leap)
                && setting.owner.as_ref().is_none_or(|owner| *owner == change.owner)
                && (setting.endpoint.is_none() || setting.endpoint == change.endpoint)
                && (setting.callee.is_none() || callees.contains(&setting.callee.as_deref()))
        });
        matching
            .map(|it| if it.is_cause { Relevance::Cause } else { Relevance::Defence })
            .min()
            .unwrap_or(Relevance::Unnamed)
    }

    /// Returns the durations of a scenario that a cause blames and no candidate changes, each as its owner and its name.
    pub(super) fn fixed_causes(&self, index: &IndexedSetting<'_>, changes: &[Change]) -> Vec<(String, String)> {
        let blamed = index.parts(Part::Service).flat_map(IndexedSetting::all).filter(|setting| {
            let mut causes = self.settings.iter().filter(|it| it.is_cause && it.name == setting.name);
            setting.span().is_some() && causes.any(|it| it.owner.as_deref() == Some(setting.owner.name))
        });
        let fixed = blamed.filter(|setting| changes.iter().all(|change| change.target != setting.pointer));
        fixed.map(|setting| (setting.owner.name.to_owned(), setting.name.to_owned())).collect()
    }

    pub(super) fn names_replicas_of(&self, service: &str) -> bool {
        self.settings.iter().any(|it| it.name == "replicas" && it.owner.as_deref() == Some(service))
    }

    pub(super) fn names(&self, owner: &str) -> bool {
        self.named.contains(owner)
    }
}

/// Returns the settings that the causes of all refuted checks name.
pub(super) fn causes_of(run: &Run) -> Vec<NamedSetting> {
    let refuted = run.checks.iter().filter(|check| check.verdict.class().is_some());
    refuted.flat_map(|check| check.settings()).collect()
}

fn service_of<'a>(run: &'a Run, node: &str) -> Option<&'a String> {
    run.homes.get(run.names.iter().position(|name| name == node)?)?.service.as_ref()
}

fn service_with_most_waiting(run: &Run) -> Option<&String> {
    let waiting = run.facts.replica_loads.iter().filter(|load| !load.own_backlog.1.is_zero());
    run.homes[waiting.max_by_key(|load| load.own_backlog.1)?.node.0 as usize].service.as_ref()
}

fn mentioned(text: &Text, run: &Run, names: &mut BTreeSet<String>) {
    for piece in text.pieces() {
        match piece {
            Piece::Service(name) => _ = names.insert(name.clone()),
            Piece::Node(node) => names.extend(service_of(run, node).cloned()),
            _ => {}
        }
    }
}

/// Returns the services of which a fault or a link names single replicas. Further replicas would escape that fault or link.
/// The crash of one machine does not count, because escaping it is the purpose of another replica.
pub(super) fn pinned_services(scenario: &Scenario, run: &Run) -> BTreeSet<String> {
    let index = scenario.indexed();
    let mut texts = BTreeSet::new();
    let mut open: Vec<_> =
        index.children.iter().filter(|part| ["faults", "nemesis", "network", "swarm"].contains(&part.name)).collect();
    while let Some(setting) = open.pop() {
        if !setting.is(Role::Text) && setting.name != "id" && !is_crash_of_one_copy(setting, &index, run) {
            texts.extend(setting.value.as_str());
            open.extend(&setting.children);
        }
    }

    let named = run.names.iter().zip(&run.homes).filter(|(name, _)| texts.contains(name.as_str()));
    named.filter_map(|(_, home)| home.service.clone()).collect()
}

/// Whether a fault crashes one machine of a service whose replicas all have the same objects. If only `n` of them have each object,
/// more replicas would merely move the objects to other machines.
fn is_crash_of_one_copy(fault: &IndexedSetting<'_>, index: &IndexedSetting<'_>, run: &Run) -> bool {
    let place = fault.pointer.strip_prefix("/faults/").and_then(|place| place.parse::<usize>().ok());
    let Some(report) = place.and_then(|place| run.faults.get(place)) else { return false };
    let ([node], 1..) = (&report.targets[..], report.tally.of(Touch::Processes)) else { return false };

    let node = &run.names[node.0 as usize];
    let service = service_of(run, node).and_then(|name| index.parts(Part::Service).find(|it| it.name == name));
    service.is_none_or(|service| service.count_for(Role::Copies).is_none())
}
