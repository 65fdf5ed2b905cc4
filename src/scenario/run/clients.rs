//! The settings of a run's clients, and the additional loads that run after the scenario's own load.

use crate::model::scenario::{ClientSpec, Scenario};
use partita_host::{EndpointId, NodeId, Simulation};
use partita_kernel::Time;
use partita_load::{ClientSettings, Load};
use partita_store::SideCalls;
use std::collections::BTreeMap;

/// Returns the node of a client and the settings of its load.
pub(crate) fn client_settings(scenario: &Scenario, client: &ClientSpec) -> (NodeId, ClientSettings) {
    let written = client.written.clone();
    let settings = ClientSettings {
        name: client.name.clone(),
        targets: client.targets.clone(),
        prefer: client.prefer,
        policy: written.policy,
        answers: written.answers,
        inserts: written.inserts,
        timeout: written.timeout,
        stop: Time::ZERO + scenario.duration,
        workload: written.workload,
    };
    (client.node, settings)
}

/// Creates and schedules a load of reads that runs after the scenario's own load. `number` identifies the new load.
///
/// The reads get their own idempotency keys wherever a key can matter. Elsewhere they reuse the keys of the first load, because
/// keys are part of the digest.
pub(crate) fn later_load(
    scenario: &Scenario,
    number: u32,
    clients: Vec<(NodeId, ClientSettings)>,
    endpoints: Vec<(NodeId, BTreeMap<u64, EndpointId>)>,
    seed: u64,
    simulation: &mut Simulation,
) -> Option<Load> {
    let mut load = Load::new(clients, seed).ok()?.numbered(number);
    if scenario.has_calls_between_services() || scenario.services.iter().any(|it| it.what.recognises_reads()) {
        load.separate_keys();
    }
    if scenario.side_calls() >= SideCalls::Generated {
        load.name_operations();
    }
    endpoints.into_iter().for_each(|(client, endpoints)| load.set_endpoints(client, endpoints));
    load.schedule(simulation);
    Some(load)
}
