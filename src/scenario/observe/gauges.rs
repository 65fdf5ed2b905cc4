//! The gauges of services and clients over time, for the charts of a run.

use std::collections::BTreeMap;

use partita_host::{FOR_CORE, MESSAGES, NodeId, REQUESTS, RUN_QUEUE, Simulation, WAITING};
use partita_kernel::{Arrange, Span, Time};

use crate::model::scenario::Scenario;

/// The gauge of the replicas that are in service and not ready.
pub(crate) const UNREADY_REPLICAS: &str = "unready_replicas";

/// The gauge and the figure of the processes that liveness probes have killed.
pub(crate) const RESTARTS: &str = "restarts";

/// A value over time, of all replicas of a service together, or of a client.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Gauge {
    /// The name of the gauge, such as `requests`.
    pub name: &'static str,
    /// The service or client.
    pub of: String,
    /// The gauge's values, each with the time from which it applies.
    pub steps: Vec<(Time, u64)>,
}

/// The gauges of a run, by name.
pub(crate) fn gauges(scenario: &Scenario, simulation: &Simulation) -> Vec<Gauge> {
    for_charts(all_gauges(scenario, simulation))
}

/// The gauges of a run whose readings are too many to keep. Of each slice of time it keeps the highest step and the last one, which
/// give the same chart.
pub(crate) struct GaugePeaks {
    width: Span,
    steps: BTreeMap<(String, &'static str), Vec<(Time, u64)>>,
}

impl GaugePeaks {
    pub(crate) const fn new(width: Span) -> Self {
        Self { width, steps: BTreeMap::new() }
    }

    pub(crate) fn take_readings(&mut self, scenario: &Scenario, simulation: &mut Simulation) {
        let slice_of = |&(at, _): &(Time, u64)| at.as_nanos() / self.width.as_nanos();
        for Gauge { name, of, mut steps } in all_gauges(scenario, simulation) {
            // The present instant is not over, and the next readings begin with it.
            steps.pop_if(|(at, _)| *at == simulation.now());

            let kept = self.steps.entry((of, name)).or_default();
            let all = [std::mem::take(kept), steps].concat();
            for slice in all.chunk_by(|one, next| slice_of(one) == slice_of(next)) {
                kept.extend(slice.iter().rev().max_by_key(|(_, value)| value));
                kept.extend(slice.last());
            }
            kept.dedup();
        }
        simulation.restart_readings();
    }

    pub(crate) fn finish(mut self, scenario: &Scenario, simulation: &Simulation) -> Vec<Gauge> {
        let mut gauges = all_gauges(scenario, simulation);
        for Gauge { name, of, steps } in &mut gauges {
            steps.splice(..0, self.steps.remove(&(of.clone(), *name)).unwrap_or_default());
        }
        for_charts(gauges)
    }
}

fn all_gauges(scenario: &Scenario, simulation: &Simulation) -> Vec<Gauge> {
    let services =
        scenario.services.iter().map(|service| (&service.name, simulation.replicas(&service.name).collect()));
    let clients = scenario.clients.iter().map(|client| (&client.name, vec![client.node]));
    let subjects: Vec<(&String, Vec<NodeId>)> = services.chain(clients).collect();
    let mut gauges = Vec::new();
    for (name, nodes) in subjects {
        for gauge in simulation.gauges(&nodes) {
            gauges.push(Gauge { name: gauge, of: name.clone(), steps: sum(&nodes, gauge, simulation) });
        }
    }
    gauges
}

/// Sorts gauges by name, and leaves out those that are always zero.
fn for_charts(mut gauges: Vec<Gauge>) -> Vec<Gauge> {
    let rank = |gauge: &Gauge| {
        let first = [REQUESTS, WAITING, FOR_CORE, RUN_QUEUE, MESSAGES];
        (first.iter().position(|name| *name == gauge.name).unwrap_or(first.len()), gauge.name)
    };
    gauges.retain(|gauge| gauge.steps.iter().any(|(_, value)| *value > 0));
    gauges.arrange_by_key(rank);
    gauges
}

/// The sum of a gauge over several nodes.
fn sum(nodes: &[NodeId], gauge: &'static str, simulation: &Simulation) -> Vec<(Time, u64)> {
    let mut changes: Vec<(Time, usize, u64)> = Vec::new();
    for (place, &node) in nodes.iter().enumerate() {
        changes.extend(simulation.readings(node, gauge).iter().map(|&(at, value)| (at, place, value)));
    }
    // Within an instant, the last reading of a node counts.
    changes.arrange_by_key(|&(at, ..)| at);
    let (mut values, mut total, mut steps) = (vec![0; nodes.len()], 0, Vec::<(Time, u64)>::new());
    for (at, place, value) in changes {
        total = total - std::mem::replace(&mut values[place], value) + value;
        match steps.last_mut() {
            Some(last) if last.0 == at => last.1 = total,
            _ => steps.push((at, total)),
        }
    }
    steps
}
