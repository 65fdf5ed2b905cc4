//! Starts each autoscaled service at the size that its load needs.
//!
//! A long warm-up would do the same, but every run of the review would pay for it, and the overload at its start might never end.
//!
//! This sets `scale.initial`, and not `scale.min`. A service whose dependency is down looks idle, and may shrink just
//! before the load returns. A higher minimum would hide that.

use partita_check::BILLION;
use partita_kernel::Span;
use partita_scenario::Needs;
use partita_scenario::settings::design::{DesignFacts, LimitSize, Replication, ScaleTarget};
use serde_json::json;

use super::contacts::{Contacts, Occupation};
use super::result::Obstacle;
use super::runner::{Observation, Runner};
use super::setup::Setup;

const MEASURED_TIME: Span = Span::from_secs(30);
/// Workers that scale with their backlog start at this utilisation, at which that backlog is stable.
const BUSY_WORKERS: f64 = 0.9;

/// Measures the load from `steady` on with all replicas running, and sets `scale.initial` in the design.
pub(super) fn settle(runner: &mut Runner, seed: u64, steady: Span) -> Result<(), Obstacle> {
    let mut setup = Setup::healthy(seed, steady..steady + MEASURED_TIME);
    let mut scaled = Vec::new();
    for (index, service) in runner.facts.services.iter().enumerate().filter(|(_, service)| service.is_used) {
        let Some(target) = service.scale_target else { continue };
        setup.edits.push((format!("/services/{}/scale/min", service.name), json!(service.nodes.len())));
        scaled.push((index, target));
    }
    if scaled.is_empty() {
        return Ok(());
    }

    let (observation, run) = runner.observe(setup, Needs::REQUESTS)?;
    let contacts = Contacts::of(&runner.facts, &run, &(steady..steady + MEASURED_TIME));
    for (index, target) in scaled {
        let needed = needed_replicas(&runner.facts, index, target, &observation, &contacts);
        let service = &mut runner.facts.services[index];
        let min = runner.design.resolved["services"][&service.name]["scale"]["min"].as_f64().unwrap_or(1.0);

        let size = if needed > min * (1.0 + target.tolerance) { needed.ceil() } else { min };
        let size = (size as usize).min(service.nodes.len());
        if size != service.running {
            service.running = size;
            service.replication = if size == 1 { Replication::Lone } else { Replication::Peers };
            runner.design.edit((format!("/services/{}/scale/initial", service.name), json!(size)));
        }
    }
    Ok(())
}

fn needed_replicas(
    facts: &DesignFacts,
    service: usize,
    target: ScaleTarget,
    run: &Observation,
    contacts: &Contacts,
) -> f64 {
    let loads = run.loads.iter().filter(|load| facts.services[service].nodes.contains(&(load.node.0 as usize)));
    let busy_replicas = loads.filter_map(|load| load.busy_share()).sum::<u64>() as f64 / BILLION as f64;
    let concurrent =
        (contacts.usage(service, Occupation::Requests) + contacts.usage(service, Occupation::Messages)).concurrent;

    if let Some(share) = target.busy {
        return busy_replicas / share;
    }
    if let Some(requests) = target.requests {
        return concurrent / requests;
    }

    let own_limits = facts.limits.iter().filter(|limit| limit.owner == service && limit.callee.is_none());
    let filled_replicas = own_limits.map(|limit| match limit.size {
        LimitSize::Concurrent(places) => concurrent / places,
        LimitSize::PerSecond(rate) => contacts.usage(service, Occupation::Messages).per_second / rate,
    });
    filled_replicas.fold(busy_replicas, f64::max) / BUSY_WORKERS
}
