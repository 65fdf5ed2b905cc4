//! Starts each autoscaled service at the size that its load needs.
//!
//! A long warm-up would do the same, but every run of the review would pay for it, and the overload at its start might never end.
//!
//! This sets `scale.initial`, and not `scale.min`. A service whose dependency is down looks idle, and may shrink just
//! before the load returns. A higher minimum would hide that.

use partita_check::BILLION;
use partita_host::{SpanKind, SpanTrees};
use partita_kernel::Span;
use partita_scenario::settings::design::{DesignFacts, LimitSize, Replication, ScaleTarget};
use partita_scenario::{Needs, Run};
use serde_json::json;

use super::contacts::{Contacts, Occupation};
use super::result::Obstacle;
use super::runner::{Observation, Runner};
use super::setup::Setup;
use super::timeline::{seconds, whole_seconds};

const MEASURED_TIME: Span = Span::from_secs(30);
/// A size is not measured later than this.
const LATEST_START: Span = Span::from_secs(3_600);
/// Workers that scale with their backlog start at this utilisation, at which that backlog is stable.
const BUSY_WORKERS: f64 = 0.9;

/// The part of a replica that is not rounded up, such as the latency of the network beside a job of minutes.
const ROUNDING: f64 = 0.01;

/// Measures the load from `steady` on with all replicas running, and sets `scale.initial` in the design.
pub(super) fn settle(runner: &mut Runner, seed: u64, steady: Span) -> Result<(), Obstacle> {
    let mut edits = Vec::new();
    let mut scaled = Vec::new();
    for (index, service) in runner.facts.services.iter().enumerate().filter(|(_, service)| service.is_used) {
        let Some(target) = service.scale_target else { continue };
        edits.push((format!("/services/{}/scale/min", service.name), json!(service.nodes.len())));
        scaled.push((index, target));
    }
    if scaled.is_empty() {
        return Ok(());
    }

    // Jobs of three minutes fill their places only after three minutes, so the window has to begin after the longest one.
    let mut window = steady..steady + MEASURED_TIME;
    let (observation, contacts, is_settled) = loop {
        let setup = Setup { edits: edits.clone(), ..Setup::healthy(seed, window.clone()) };
        let (observation, run) = runner.observe(setup, Needs::REQUESTS)?;
        let longest =
            scaled.iter().map(|&(index, _)| longest_job(&runner.facts, index, &run)).max().unwrap_or_default();

        let is_settled = longest <= window.start;
        let later = whole_seconds(2.0 * seconds(longest));
        if is_settled || later > LATEST_START {
            break (observation, Contacts::of(&runner.facts, &run, &window), is_settled);
        }
        window = later..later + later.max(MEASURED_TIME);
    };

    for (index, target) in scaled {
        let needed = needed_replicas(&runner.facts, index, target, &observation, &contacts);
        let service = &mut runner.facts.services[index];
        let min = runner.design.resolved["services"][&service.name]["scale"]["min"].as_f64().unwrap_or(1.0);

        let size = if needed > min * (1.0 + target.tolerance) { (needed - ROUNDING).ceil() } else { min };
        let size = (size as usize).min(service.nodes.len());
        if size > service.running || size < service.running && is_settled {
            service.running = size;
            service.replication = if size == 1 { Replication::Lone } else { Replication::Peers };
            runner.design.edit((format!("/services/{}/scale/initial", service.name), json!(size)));
        }
    }
    Ok(())
}

/// Returns the longest time that a request or a message has spent at a service so far.
fn longest_job(facts: &DesignFacts, service: usize, run: &Run) -> Span {
    let spans = run.records.spans.iter().flat_map(SpanTrees::all);
    let own = spans.filter(|span| facts.services[service].nodes.contains(&(span.node.0 as usize)));
    let jobs = own.filter(|span| matches!(span.kind, SpanKind::Serve | SpanKind::Delivery));
    jobs.map(|job| job.end.since(job.start)).max().unwrap_or_default()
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
