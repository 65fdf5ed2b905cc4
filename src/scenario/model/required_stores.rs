//! The stores that a write has to reach unchanged once a service has acknowledged it.

use std::collections::{BTreeMap, BTreeSet};

use partita_host::EndpointId;
use partita_store::{CallSelection, RoutedRequest};

use crate::model::deployable::Deployable;
use crate::model::routes::any_write;
use crate::model::scenario::Scenario;

/// A service, and the endpoint at which it receives a write.
type Entrance = (usize, Option<EndpointId>);

/// A search that remembers its results. It leaves out the stores that depend on a switch, on chance, or on which of several
/// competing workers takes the write.
pub(crate) struct RequiredStores<'a> {
    scenario: &'a Scenario,
    known: BTreeMap<Entrance, BTreeSet<usize>>,
}

impl<'a> RequiredStores<'a> {
    pub(crate) const fn new(scenario: &'a Scenario) -> Self {
        Self { scenario, known: BTreeMap::new() }
    }

    pub(crate) fn of(&mut self, service: usize, endpoint: Option<EndpointId>) -> BTreeSet<usize> {
        let scenario = self.scenario;
        if scenario.routes.is_store(service) {
            return BTreeSet::from([service]);
        }
        if let Some(stores) = self.known.get(&(service, endpoint)) {
            return stores.clone();
        }

        // A cycle ends at this entry.
        self.known.insert((service, endpoint), BTreeSet::new());

        let mut stores = BTreeSet::new();
        let of_versions = scenario.services[service].versions().map(|kind| self.needed_calls(kind, endpoint));
        for (callee, endpoint) in of_versions.reduce(|one, other| &one & &other).unwrap_or_default() {
            stores.extend(self.of(callee, endpoint));
        }

        // Every consumer group gets the write, and one worker in each.
        for consumers in scenario.consumers_of(&BTreeSet::from([service])) {
            stores.extend(self.of_all(&consumers.members, endpoint));
        }

        self.known.insert((service, endpoint), stores.clone());
        stores
    }

    /// Returns the stores that a write has to reach, whichever of these services takes it.
    pub(crate) fn of_all(&mut self, services: &[usize], endpoint: Option<EndpointId>) -> BTreeSet<usize> {
        let of_each = services.iter().map(|&service| self.of(service, endpoint));
        of_each.reduce(|one, other| &one & &other).unwrap_or_default()
    }

    fn needed_calls(&self, kind: &dyn Deployable, endpoint: Option<EndpointId>) -> BTreeSet<Entrance> {
        let asked = RoutedRequest { request: any_write(), endpoint };
        let needed = kind.onward(&asked, CallSelection::Needed).calls.into_iter().filter(|call| !call.is_generated);
        let mut calls: Vec<_> = needed.map(|call| (call.service, call.asked.endpoint)).collect();

        // A write-behind cache answers without its store, and still has to pass the write on.
        if let Some(holder) = kind.passes_on_to() {
            let answering = kind.onward(&asked, CallSelection::Answering).calls;
            let endpoints: BTreeSet<_> = answering.iter().map(|call| call.asked.endpoint).collect();
            calls.push((holder, endpoints.first().copied().flatten().filter(|_| endpoints.len() == 1)));
        }
        calls
            .into_iter()
            .filter_map(|(name, endpoint)| Some((self.scenario.routes.place(&name)?, endpoint)))
            .collect()
    }
}
