//! The writes that have to reach the stores once a service has acknowledged a request.

use std::collections::{BTreeMap, BTreeSet};

use partita_host::{EndpointId, Request};
use partita_store::{CallSelection, RoutedRequest};

use crate::model::deployable::Deployable;
use crate::model::object_scopes::is_write;
use crate::model::routes::any_write;
use crate::model::scenario::Scenario;

/// The writes that one request causes on every path through the steps.
#[derive(Clone, Default)]
pub(crate) struct RequiredWrites {
    /// The stores that the request has to reach unchanged.
    pub(crate) unchanged: BTreeSet<usize>,
    /// The least number of generated writes at each store.
    pub(crate) generated: BTreeMap<usize, u64>,
}

impl RequiredWrites {
    fn add(&mut self, other: Self) {
        self.unchanged.extend(other.unchanged);
        self.add_generated(other.generated, 1);
    }

    fn add_generated(&mut self, counts: impl IntoIterator<Item = (usize, u64)>, repetitions: u32) {
        for (store, count) in counts {
            let total = self.generated.entry(store).or_default();
            *total = total.saturating_add(count.saturating_mul(repetitions.into()));
        }
    }

    /// Returns the writes that are required whichever of two alternatives is taken.
    fn in_either_case(self, other: Self) -> Self {
        let common = self
            .generated
            .into_iter()
            .filter_map(|(store, count)| Some((store, count.min(*other.generated.get(&store)?))));
        Self { unchanged: &self.unchanged & &other.unchanged, generated: common.collect() }
    }
}

/// A search that remembers its results. It leaves out the writes that depend on a switch, on chance, or on which of several
/// competing workers takes a message.
pub(crate) struct RequiredStores<'a> {
    scenario: &'a Scenario,
    /// By the service, the endpoint, and whether the request is a read.
    known: BTreeMap<(usize, Option<EndpointId>, bool), RequiredWrites>,
}

impl<'a> RequiredStores<'a> {
    pub(crate) const fn new(scenario: &'a Scenario) -> Self {
        Self { scenario, known: BTreeMap::new() }
    }

    /// Returns the stores that a write has to reach unchanged, whichever of these services takes it.
    pub(crate) fn of(&mut self, services: &[usize], endpoint: Option<EndpointId>) -> BTreeSet<usize> {
        self.writes_of(services, &RoutedRequest { request: any_write(), endpoint }).unchanged
    }

    /// Returns the writes that a request has to cause, whichever of these services takes it.
    pub(crate) fn writes_of(&mut self, services: &[usize], asked: &RoutedRequest) -> RequiredWrites {
        let of_each = services.iter().map(|&service| self.at_service(service, asked));
        of_each.reduce(RequiredWrites::in_either_case).unwrap_or_default()
    }

    fn at_service(&mut self, service: usize, asked: &RoutedRequest) -> RequiredWrites {
        let scenario = self.scenario;
        if scenario.routes.is_store(service) {
            let unchanged = is_write(&asked.request).then_some(service).into_iter().collect();
            return RequiredWrites { unchanged, ..RequiredWrites::default() };
        }
        let entrance = (service, asked.endpoint, asked.request.is_read());
        if let Some(writes) = self.known.get(&entrance) {
            return writes.clone();
        }

        // A cycle ends at this entry.
        self.known.insert(entrance, RequiredWrites::default());
        let of_versions = scenario.services[service].versions().map(|kind| self.of_calls(kind, asked));
        let mut writes = of_versions.reduce(RequiredWrites::in_either_case).unwrap_or_default();

        // Every consumer group gets the write, and one worker in each.
        for consumers in scenario.consumers_of(&BTreeSet::from([service])) {
            writes.add(self.writes_of(&consumers.members, asked));
        }

        self.known.insert(entrance, writes.clone());
        writes
    }

    fn of_calls(&mut self, kind: &dyn Deployable, asked: &RoutedRequest) -> RequiredWrites {
        let routes = &self.scenario.routes;
        let mut calls = kind.onward(asked, CallSelection::Needed).calls;
        calls.retain(|call| !matches!(call.asked.request, Request::Acquire { .. }));

        let mut writes = RequiredWrites::default();
        for call in &calls {
            let behind = self.writes_of(routes.place(&call.service).as_slice(), &call.asked);
            if call.is_generated {
                let own = behind.unchanged.into_iter().map(|store| (store, 1));
                writes.add_generated(own.chain(behind.generated), call.fewest_repetitions);
            } else {
                writes.add(behind);
            }
        }

        // A write-behind cache answers without its store, and still has to pass the write on.
        let holder = kind
            .passes_on_to()
            .filter(|holder| calls.iter().all(|call| call.is_generated || call.service != *holder));
        if let Some(holder) = holder.and_then(|name| routes.place(&name)).filter(|_| is_write(&asked.request)) {
            let answering = kind.onward(asked, CallSelection::Answering).calls;
            let of_each = answering.iter().map(|call| self.at_service(holder, &call.asked));
            writes.add(
                of_each.reduce(RequiredWrites::in_either_case).unwrap_or_else(|| self.at_service(holder, asked)),
            );
        }
        writes
    }
}
