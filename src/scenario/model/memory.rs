//! The memory limit of a run: the forecast from its load, and the explanation when a run ends at the limit.
//!
//! The forecast and the limit use the same sizes, those of [`Footprint`].

use std::collections::BTreeMap;

use partita_check::BILLION;
use partita_check::finding::{Text, text};
use partita_fault::{Effect, NodeEffect, Plan, Selector};
use partita_host::{Footprint, Request, Simulation};
use partita_kernel::{Arrange, Span, Time};
use partita_load::{Arrivals, Generated, Workload};

use crate::model::scenario::{ClientSpec, Scenario};
use crate::reader::problem::quoted;

const GB: u64 = 1_000_000_000;

/// The limit if the file sets none. A 32-bit machine, such as WebAssembly, cannot address more than 4 GB.
const DEFAULT_LIMIT: u64 = if usize::BITS < 64 { 3 * GB } else { 8 * GB };

/// A forecast of this size gets a warning, unless the file sets a limit that covers it.
const LARGE: u64 = GB / 2;

/// If the forecast is at least this large, it is better to repeat a run to find the causes of a failure than to always record its
/// requests.
const LONG: u64 = GB / 10;

/// How to get a run below its limit.
pub(crate) const ADVICE: &str = "lower the load or the \"duration\", or raise the limit, as in \"limits\": { \"memory\": \
                                 \"16GB\" }; many short runs of a sweep need less than one long run";

/// The expected number of operations that the open-loop loads of a run will start. Closed loops are not included, because their
/// operation count depends on the answers.
pub(crate) struct Forecast<'a> {
    scenario: &'a Scenario,
    /// The number of operations of each client.
    operations: Vec<u64>,
}

impl<'a> Forecast<'a> {
    /// The forecast for a run with the surges of this plan.
    pub(crate) fn new(scenario: &'a Scenario, plan: &Plan) -> Self {
        let operations = scenario.clients.iter().map(|client| operations(client, scenario, plan));
        Self { scenario, operations: operations.collect() }
    }

    /// Returns the memory for the operations and for the calls that they need, assuming that no fault, guard or cache saves or
    /// repeats a call.
    fn bytes(&self) -> u64 {
        let Self { scenario, operations } = self;
        let of_client = |(client, &operations): (&ClientSpec, &u64)| {
            let requests = if scenario.is_about_calls() { scenario.requests_of(client) } else { Vec::new() };
            let calls = requests
                .iter()
                .map(|(.., asked)| calls(scenario, client.service, &asked.request, &mut BTreeMap::new()));
            let footprint = if scenario.keeps_calls(false) { Footprint::of_load } else { Footprint::of_counted_load };
            footprint(operations, operations.saturating_mul(calls.min().unwrap_or(0))).total()
        };
        scenario.clients.iter().zip(operations).map(of_client).fold(0, u64::saturating_add)
    }

    /// Returns the name of the client with the most operations and a description of the load, if the load is large enough for a
    /// warning.
    pub(crate) fn large(&self) -> Option<(&'a str, String)> {
        let bytes = self.bytes();
        let (client, &most) = self.scenario.clients.iter().zip(&self.operations).max_by_key(|(_, count)| **count)?;
        let others = if self.total() > most { "with those of the other clients " } else { "" };
        let (name, most, size) = (quoted(&client.name), rounded(most), size(bytes));
        let says =
            format!("the client {name} starts about {most} operations, which {others}need {size} of memory or more");
        (bytes > self.scenario.memory_limit.unwrap_or(LARGE)).then_some((&client.name, says))
    }

    /// Returns an explanation if the operations alone exceed the limit, so that the run need not begin.
    pub(crate) fn excess(&self) -> Option<Text> {
        // Each operation takes an event, so the limit of events may end the run first.
        let least = Footprint::of_load(self.total().min(self.scenario.limits.events), 0).total();
        let limit = self.scenario.most_memory();
        let (_, load) = (least > limit).then(|| self.large()).flatten()?;
        Some(text!("The run was not started: {}, and the limit is {}. To run it, {}.", load, size(limit), ADVICE))
    }

    fn total(&self) -> u64 {
        self.operations.iter().copied().fold(0, u64::saturating_add)
    }
}

/// The mean number of operations of a client with an open load, including those of the surges that have a fixed start.
fn operations(client: &ClientSpec, scenario: &Scenario, plan: &Plan) -> u64 {
    let Workload::Generated(Generated { arrivals: Arrivals::Open { rate, .. }, start, .. }) =
        &client.written.workload
    else {
        return 0;
    };
    let end = Time::ZERO + scenario.duration;
    // The instants at which the load changes, each with the factor of the change.
    let mut changes = vec![(end, 1.0)];
    for fault in plan.faults.iter().filter(|fault| !scenario.muted.contains(&fault.id)) {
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
    (sum + 0.5) as u64
}

/// Counts the calls for one request to a service, including the call to that service. `known` caches the counts of the visited
/// services.
fn calls(scenario: &Scenario, service: usize, request: &Request, known: &mut BTreeMap<usize, u64>) -> u64 {
    if let Some(&calls) = known.get(&service) {
        return calls;
    }
    // A call that closes a cycle counts once.
    known.insert(service, 1);
    let needed = scenario.services[service].what.needs(request).into_iter();
    let needed = needed.filter_map(|needed| scenario.services.iter().position(|other| other.name == needed.service));
    let sum = needed.map(|next| calls(scenario, next, request, known)).fold(1, u64::saturating_add);
    known.insert(service, sum);
    sum
}

/// Explains why a run has reached its memory limit, by naming the largest load and the largest use of memory.
pub(crate) fn reached(scenario: &Scenario, simulation: &Simulation, footprint: Footprint) -> Text {
    let parts = [
        (footprint.operations, "the history of operations"),
        (footprint.calls, "the calls to services, including retries"),
        (footprint.lists, "the lists that reads return, which more keys would keep short"),
        (footprint.backlog, "requests that pile up because they fan out or arrive faster than they end"),
        (footprint.trace, "the trace, which a run keeps only for a report, an export or shrinking"),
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
        ADVICE
    )
}

impl Scenario {
    /// The memory limit of each run, in bytes.
    pub(crate) fn most_memory(&self) -> u64 {
        self.memory_limit.unwrap_or(DEFAULT_LIMIT)
    }

    /// Whether the scenario has a warning about the memory of a run. The user needs to see that warning before the run starts.
    #[doc(hidden)]
    pub fn has_large_load(&self) -> bool {
        Forecast::new(self, &self.plan).large().is_some()
    }

    /// Whether a run is so long, or so near its memory limit, that it should record its requests only if that proves necessary.
    #[doc(hidden)]
    pub fn is_long(&self) -> bool {
        Forecast::new(self, &self.plan).bytes() >= LONG.min(self.most_memory() / 4)
    }

    /// The number of simultaneous runs whose forecasts together stay within the memory limit; at least one.
    #[doc(hidden)]
    pub fn runs_at_once(&self) -> usize {
        let runs = self.most_memory() / Forecast::new(self, &self.plan).bytes().max(1);
        usize::try_from(runs).unwrap_or(usize::MAX).max(1)
    }
}

/// Formats a count. Counts of ten million or more are rounded down to whole millions.
fn rounded(count: u64) -> String {
    if count < 10_000_000 { count.to_string() } else { format!("{} million", count / 1_000_000) }
}

/// Formats a size with at most one decimal place, rounded down.
fn size(bytes: u64) -> String {
    let units = [(GB, "GB"), (1_000_000, "MB"), (1_000, "kB")];
    let (unit, name) = units.into_iter().find(|&(unit, _)| bytes >= unit).unwrap_or((1, "B"));
    match bytes % unit * 10 / unit {
        0 => format!("{} {name}", bytes / unit),
        tenths => format!("{}.{tenths} {name}", bytes / unit),
    }
}

#[cfg(test)]
mod tests;
