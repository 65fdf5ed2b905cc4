//! The loads of a run: the scenario's own, and the additional ones that run after it.

use std::collections::BTreeMap;
use std::sync::Arc;

use partita_host::{EndpointId, NodeId, Simulation};
use partita_kernel::Time;
use partita_load::{ClientSettings, Load};
use partita_store::SideCalls;

use crate::model::scenario::{ClientSpec, Scenario};
use crate::run::error::RunError;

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

/// Creates the scenario's own load.
pub(crate) fn initial_load(scenario: &Scenario, seed: u64) -> Result<Load, RunError> {
    let settings = scenario.clients.iter().map(|client| client_settings(scenario, client)).collect();
    let mut load = Load::new(settings, seed).map_err(RunError::Load)?;

    let names_sessions = scenario.has_reads_of_own_writes();
    for client in &scenario.clients {
        load.set_reads(client.node, client.written.reads, names_sessions);
        load.set_sizes(client.node, client.written.sizes);
        if let Some((guards, balance)) = &client.written.guarded {
            load.guard(client.node, Arc::clone(guards), balance.clone());
        }
        client.written.batch.iter().for_each(|job| load.limit_operations(client.node, job.items));
        client.written.schedule.iter().for_each(|it| load.follow_schedule(client.node, Arc::clone(it)));
        client.written.patience.iter().for_each(|it| load.set_patience(client.node, it.clone()));
        load.set_endpoints(client.node, client.written.endpoints.of_script.clone());
    }

    if scenario.side_calls() >= SideCalls::Generated {
        load.name_operations();
    }
    if !scenario.follows_writes() {
        load.omit_keys();
    }
    Ok(load)
}

/// Later loads get their own idempotency keys wherever a key can matter. Elsewhere they reuse the keys of the first load, because
/// keys are part of the digest.
fn later_loads_have_own_keys(scenario: &Scenario) -> bool {
    scenario.has_calls_between_services() || scenario.services.iter().any(|it| it.what.recognises_reads())
}

/// Whether probes or final reads may bring back the keys of the scenario's own load. A folded run has neither.
pub(crate) fn may_reuse_keys(scenario: &Scenario) -> bool {
    !scenario.is_folded() && !later_loads_have_own_keys(scenario)
}

/// Creates and schedules a load of reads that runs after the scenario's own load. `number` identifies the new load.
pub(crate) fn later_load(
    scenario: &Scenario,
    number: u32,
    clients: Vec<(NodeId, ClientSettings)>,
    endpoints: Vec<(NodeId, BTreeMap<u64, EndpointId>)>,
    seed: u64,
    simulation: &mut Simulation,
) -> Option<Load> {
    let mut load = Load::new(clients, seed).ok()?.numbered(number);
    if later_loads_have_own_keys(scenario) {
        load.separate_keys();
    }
    if scenario.side_calls() >= SideCalls::Generated {
        load.name_operations();
    }
    endpoints.into_iter().for_each(|(client, endpoints)| load.set_endpoints(client, endpoints));
    load.schedule(simulation);
    Some(load)
}
