//! The operations and figures of single endpoints.

use std::collections::{BTreeMap, BTreeSet};

use partita_check::{Figure, Population, Windows, figures_of_part};
use partita_host::{EndpointId, Headers, Request, Simulation};
use partita_kernel::Gather;
use partita_load::{History, Operation, Recording, UnstartedOperation};

use crate::model::hypothesis::Clause;
use crate::model::scenario::Scenario;
use crate::observe::load::{Named, is_operation};
use crate::observe::{demand, hops};

/// Returns the figures of each endpoint of each client. Their subject is a client named `client/endpoint`.
pub(crate) fn figures(
    scenario: &Scenario,
    recording: &Recording,
    windows: &Windows,
    populations: &mut Vec<Population>,
) -> Vec<Figure> {
    let mut figures = Vec::new();
    for (index, client) in (0..).zip(&scenario.clients) {
        // Sort by name, because a script lists its endpoints in the order of their first use.
        let endpoints: BTreeSet<_> = client.written.endpoints.names.iter().map(|name| &name.value).gather();
        if endpoints.is_empty() {
            continue;
        }
        let mut parts: BTreeMap<_, (Vec<_>, Vec<_>)> = BTreeMap::new();
        for operation in recording.counted_of(index) {
            parts.entry(recording.endpoint(index, operation.number)).or_default().0.push(operation);
        }
        for UnstartedOperation { planned, .. } in demand::overdue(scenario, recording).filter(|it| it.client == index)
        {
            parts.entry(recording.endpoint(index, planned.number)).or_default().1.push((index, planned.at));
        }
        for endpoint in endpoints {
            let (operations, overdue) = parts.remove(&Some(EndpointId::new(endpoint))).unwrap_or_default();
            let name = format!("{}/{endpoint}", client.name);
            figures.extend(figures_of_part(&name, &operations, windows, &overdue, populations));
        }
    }
    figures
}

/// Selects the operations that an expectation covers: the operations of one client, of a service's callers, or of all clients,
/// optionally restricted to one endpoint.
#[derive(Clone, Copy)]
pub(crate) struct CallerFilter {
    pub(crate) named: Option<Named>,
    pub(crate) endpoint: Option<EndpointId>,
    /// The selected shard of the named service.
    pub(crate) shard: Option<u32>,
}

impl CallerFilter {
    pub(crate) fn of(scenario: &Scenario, Clause { subject, endpoint, shard, .. }: &Clause) -> Self {
        Self {
            named: subject.as_ref().and_then(|name| Named::find(scenario, &name.value)),
            endpoint: endpoint.as_ref().map(|name| EndpointId::new(&name.value)),
            shard: shard.as_ref().map(|shard| shard.value),
        }
    }

    /// Returns the client, service or shard whose load the expectation measures.
    pub(crate) const fn loaded(self) -> Option<Named> {
        match (self.named, self.shard) {
            (Some(Named::Service(service)), Some(shard)) => Some(Named::Shard(service, shard)),
            (named, _) => named,
        }
    }

    /// Whether a client's operation matches the filter.
    pub(crate) fn contains(self, scenario: &Scenario, recording: &Recording, operation: &Operation) -> bool {
        self.matches(scenario, recording, (operation.client, operation.number, &operation.request))
    }

    /// Whether an operation that never started matches the filter.
    pub(crate) fn contains_unstarted(
        self,
        scenario: &Scenario,
        recording: &Recording,
        it: &UnstartedOperation,
    ) -> bool {
        self.matches(scenario, recording, (it.client, it.planned.number, &it.planned.request))
    }

    fn matches(
        self,
        scenario: &Scenario,
        recording: &Recording,
        (client, number, request): (u32, u64, &Request),
    ) -> bool {
        let is_of_caller = match self.loaded() {
            None => true,
            Some(Named::Shard(service, shard)) => {
                scenario.service_of(client) == Some(service) && scenario.services[service].shard_for(request) == shard
            }
            Some(Named::Client(named)) => client == named,
            Some(Named::Service(service)) => scenario.service_of(client) == Some(service),
        };
        is_of_caller && self.endpoint.is_none_or(|it| recording.endpoint(client, number) == Some(it))
    }

    /// Returns a test of whether a call to the named service matches the filter.
    pub(crate) fn of_calls(self, scenario: &Scenario, service: usize) -> impl Fn(&Request, Headers) -> bool {
        move |request, headers| {
            is_operation(request)
                && self.shard.is_none_or(|it| scenario.services[service].shard_for(request) == it)
                && self.endpoint.is_none_or(|it| headers.endpoint() == Some(it))
        }
    }

    /// Returns the history of the matching operations and their indices in the run's history, or `None` if the filter selects
    /// the whole history.
    pub(crate) fn history(
        self,
        scenario: &Scenario,
        recording: &Recording,
        simulation: &Simulation,
    ) -> Option<(History, Vec<Option<usize>>)> {
        if self.named.is_none() && self.endpoint.is_none() {
            return None;
        }
        let History { clients, operations: all } = &recording.history;
        let places: Vec<usize> =
            (0..all.len()).filter(|&index| self.contains(scenario, recording, &all[index])).collect();
        let own = History {
            clients: clients.clone(),
            operations: places.iter().map(|&index| all[index].clone()).collect(),
        };
        let Some(Named::Service(service)) = self.named else {
            return Some((own, places.into_iter().map(Some).collect()));
        };
        let calls = hops::history(scenario, service, simulation, self.of_calls(scenario, service));
        Some(hops::with_calls(own, &places, calls))
    }
}

/// The endpoints of a run's calls, for its trace.
#[derive(Clone, Debug, Default)]
pub struct CallEndpoints {
    pub names: BTreeMap<EndpointId, String>,
    /// The endpoint of each kept call that has one, by the number of the call.
    pub of_calls: BTreeMap<u64, EndpointId>,
}

impl CallEndpoints {
    pub(crate) fn of(scenario: &Scenario, simulation: &Simulation) -> Self {
        let calls = simulation.numbered_exchanges();
        Self {
            names: scenario.endpoint_names().map(|name| (EndpointId::new(name), name.to_owned())).collect(),
            of_calls: calls.filter_map(|(number, (_, headers))| Some((number, headers.endpoint()?))).collect(),
        }
    }
}
