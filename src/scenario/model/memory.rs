//! The memory limit of a run: the load that it has to hold, and the sentences for a run or a record that does not fit.

use partita_check::BILLION;
use partita_check::finding::{Text, text};
use partita_fault::{Effect, NodeEffect, Plan, Selector};
use partita_host::{Footprint, Simulation};
use partita_kernel::{Arrange, Span, Time};
use partita_load::{Arrivals, Generated, Workload};

use crate::model::scenario::{ClientSpec, Scenario};
use crate::reader::problem::quoted;

const GB: u64 = 1_000_000_000;

/// The limit if the file sets none. A 32-bit machine, such as WebAssembly, cannot address more than 4 GB.
const DEFAULT_LIMIT: u64 = if usize::BITS < 64 { 3 * GB } else { 8 * GB };

/// The expected number of operations of each client. That of a closed loop depends on the answers, and is `None`.
#[derive(Clone)]
pub(crate) struct ExpectedLoad(Vec<Option<u64>>);

/// How much of its load a run has started.
#[derive(Clone, Copy, Default)]
pub(crate) struct LoadProgress {
    started: u64,
    pub(crate) expected: u64,
}

impl ExpectedLoad {
    /// Returns the load of a run with the surges of this plan.
    pub(crate) fn new(scenario: &Scenario, plan: &Plan) -> Self {
        Self(scenario.clients.iter().map(|client| operations(client, scenario, plan)).collect())
    }

    pub(crate) fn is_known(&self) -> bool {
        self.0.iter().all(Option::is_some)
    }

    /// Returns the number of operations without those of closed loops.
    pub(crate) fn least(&self) -> u64 {
        self.0.iter().flatten().copied().fold(0, u64::saturating_add)
    }

    pub(crate) fn of_foldable_clients(&self, scenario: &Scenario) -> u64 {
        let foldable = self.0.iter().zip(&scenario.clients).filter(|(_, client)| client.is_foldable());
        foldable.filter_map(|(operations, _)| *operations).fold(0, u64::saturating_add)
    }

    /// Returns the least number of operations that stay in the history.
    pub(crate) fn least_kept(&self, scenario: &Scenario) -> u64 {
        self.least() - if scenario.is_folded() { self.of_foldable_clients(scenario) } else { 0 }
    }

    /// Whether the operations alone exceed the limit, so that the run need not begin.
    pub(crate) fn exceeds_limit(&self, scenario: &Scenario) -> bool {
        // Each operation takes an event, so the limit of events may end the run first.
        Footprint::of_operations(self.least_kept(scenario).min(scenario.limits.events)) > scenario.most_memory()
    }

    /// Compares the operations so far with those of the whole run. A closed loop is expected to keep its rate.
    pub(crate) fn progress(&self, scenario: &Scenario, simulation: &Simulation) -> LoadProgress {
        let mut progress = LoadProgress::default();
        for (client, expected) in scenario.clients.iter().zip(&self.0) {
            let started = simulation.operations_of(client.node);
            let expected = expected.unwrap_or_else(|| at_same_rate(client, scenario, started, simulation.now()));
            progress.started += started;
            progress.expected = progress.expected.saturating_add(expected.max(started));
        }
        progress
    }
}

impl LoadProgress {
    pub(crate) fn share(self) -> f64 {
        self.started as f64 / self.expected.max(1) as f64
    }

    /// Extrapolates a size that grows with the operations.
    pub(crate) fn at_end(self, bytes: u64) -> u64 {
        if self.started == 0 { bytes } else { (bytes as f64 / self.share()) as u64 }
    }
}

/// Extrapolates the operations that a closed loop has `started` by `now`. The first one of each session has not waited for any answer.
fn at_same_rate(client: &ClientSpec, scenario: &Scenario, started: u64, now: Time) -> u64 {
    let Workload::Generated(Generated { arrivals: Arrivals::ClosedLoop { sessions, .. }, start, .. }) =
        &client.written.workload
    else {
        return started;
    };
    let [elapsed, whole] = [now, Time::ZERO + scenario.duration].map(|it| it.since(*start).as_nanos().max(1) as f64);

    let first = started.min(sessions.get().into());
    let expected = first.saturating_add(((started - first) as f64 * whole / elapsed) as u64);
    client.written.batch.as_ref().map_or(expected, |job| expected.min(job.items))
}

/// The mean number of operations of a client, including those of the surges that have a fixed start; `None` for a closed loop.
fn operations(client: &ClientSpec, scenario: &Scenario, plan: &Plan) -> Option<u64> {
    let (rate, start) = match &client.written.workload {
        Workload::Generated(Generated { arrivals: Arrivals::Open { rate, .. }, start, .. }) => (rate, start),
        Workload::Generated(_) => return None,
        Workload::Scripted(script) => return Some(script.len() as u64),
    };

    let end = Time::ZERO + scenario.duration;
    // The instants at which the load changes, each with the factor of the change.
    let mut changes = vec![(end, 1.0)];
    for fault in plan.faults.iter().filter(|fault| !fault.is_muted) {
        if let Effect::Nodes { whom: Selector::Nodes(nodes), what: NodeEffect::Surge { factor_ppb } } = &fault.what
            && let Some(from) = fault.start.instant().filter(|_| nodes.contains(&client.node))
        {
            let factor = *factor_ppb as f64 / 1e9;
            changes.extend([(from, factor), (fault.end().unwrap_or(end).min(end), 1.0 / factor)]);
        }
    }
    changes.arrange_by_key(|&(at, _)| at);
    let (mut sum, mut load, mut since) = (0.0, 1.0, *start);
    for (at, factor) in changes.into_iter().filter(|&(at, _)| at <= end) {
        if at > since {
            let scheduled = client.written.schedule.as_ref().map(|it| it.expected_by(at) - it.expected_by(since));
            sum += load * scheduled.unwrap_or_else(|| rate.operations_in(at.since(since)) as f64);
            since = at;
        }
        load *= factor;
    }
    Some((sum + 0.5) as u64)
}

/// Explains why a run has reached its memory limit, by naming the largest load and the largest use of memory.
pub(crate) fn reached(
    scenario: &Scenario,
    simulation: &Simulation,
    footprint: Footprint,
    load: &ExpectedLoad,
) -> Text {
    let at_end = load.progress(scenario, simulation).at_end(footprint.total());
    let parts = [
        (footprint.operations, "the history of operations"),
        (footprint.calls, "the calls to services, including retries"),
        (footprint.replicas, "the objects and the logs of the replicas"),
        (footprint.lists, "the lists that reads return, which more keys would keep short"),
        (footprint.backlog, "requests that pile up because they fan out or arrive faster than they end"),
        (footprint.requests + footprint.trace, "the record of the run, which this search needs"),
    ];
    let (bytes, part) = parts.into_iter().max().unwrap_or_default();
    let counts = scenario.clients.iter().map(|client| (simulation.operations_of(client.node), &client.name));
    let load = counts
        .max()
        .map(|(count, name)| text!(", after {} operations of the client {}", rounded(count), quoted(name)));
    let percent = u128::from(bytes) * 100 / u128::from(footprint.total().max(1));
    let share = Text::share(percent as u64 * (BILLION / 100));
    text!(
        "The run was stopped at {} of {}{}: it would need more than {} of memory, {} of it for {}. To \
         complete it, {}.",
        Span::from_millis(simulation.now().as_nanos() / 1_000_000),
        scenario.duration,
        load,
        size(scenario.most_memory()),
        share,
        part,
        advice(at_end)
    )
}

/// Says how to get a run that needs these bytes below its limit.
pub(crate) fn advice(needed: u64) -> String {
    format!("set {}, or lower the load or the \"duration\"", ample_limit(needed))
}

/// Says that a run has no record of its requests, with which it would need these bytes.
pub(crate) fn note_on_dropped_requests(needed: u64, limit: u64) -> String {
    format!(
        "The report does not say where requests failed or spent their time, because their record would exceed the memory \
         limit of {}. To get it, {}.",
        size(limit),
        advice(needed.max(limit))
    )
}

/// Returns the setting for a limit that is a fifth above a forecast, rounded up to two digits.
fn ample_limit(needed: u64) -> String {
    let ample = needed.saturating_add(needed / 5).max(10);
    let step = 10u64.pow(ample.ilog10() - 1);
    let (number, unit) = in_unit(ample.div_ceil(step).saturating_mul(step));
    format!("\"limits\": {{ \"memory\": \"{number}{unit}\" }}")
}

impl Scenario {
    /// The memory limit of each run, in bytes.
    pub(crate) fn most_memory(&self) -> u64 {
        self.memory_limit.unwrap_or(DEFAULT_LIMIT)
    }
}

/// Formats a count. Counts of ten million or more are rounded down to whole millions.
pub(crate) fn rounded(count: u64) -> String {
    if count < 10_000_000 { count.to_string() } else { format!("{} million", count / 1_000_000) }
}

/// Formats a size with at most one decimal place, rounded down.
pub(crate) fn size(bytes: u64) -> String {
    let (number, unit) = in_unit(bytes);
    format!("{number} {unit}")
}

fn in_unit(bytes: u64) -> (String, &'static str) {
    let units = [(GB, "GB"), (1_000_000, "MB"), (1_000, "kB")];
    let (unit, name) = units.into_iter().find(|&(unit, _)| bytes >= unit).unwrap_or((1, "B"));
    match bytes % unit * 10 / unit {
        0 => ((bytes / unit).to_string(), name),
        tenths => (format!("{}.{tenths}", bytes / unit), name),
    }
}

#[cfg(test)]
mod tests;
