//! Selects the calls and operations in a scope. A service may have a scope for each endpoint, so all its scopes share one index.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

use partita_host::{EndpointId, IdempotencyKey, NodeSet, Simulation};
use partita_kernel::Gather;
use partita_load::Recording;

use super::undos::UndoneWrites;
use crate::model::object_scopes::ObjectScope;
use crate::model::scenario::Scenario;
use crate::observe::hops::{self, ReceivedCall};
use crate::observe::write_ids::WriteIds;

/// Lists by the endpoint of a request and by whether it is a read.
type ByRequestClass<T> = BTreeMap<(Option<EndpointId>, bool), Vec<T>>;

/// The traffic of one service. Each lazily computed field takes a pass over the run.
pub(super) struct ServiceTraffic<'a> {
    scenario: &'a Scenario,
    simulation: &'a Simulation,
    recording: &'a Recording,
    service: usize,
    calls: OnceCell<ByRequestClass<ReceivedCall<'a>>>,
    operations: OnceCell<ByRequestClass<usize>>,
    undone: OnceCell<UndoneWrites>,
    client_keys: OnceCell<BTreeSet<IdempotencyKey>>,
}

impl<'a> ServiceTraffic<'a> {
    pub(super) fn new(
        scenario: &'a Scenario,
        simulation: &'a Simulation,
        recording: &'a Recording,
        service: usize,
    ) -> Self {
        let (calls, operations, undone, client_keys) = Default::default();
        Self { scenario, simulation, recording, service, calls, operations, undone, client_keys }
    }

    /// Returns the calls to the service that are in the scope, in the order of the run.
    pub(super) fn calls(&self, scope: &ObjectScope) -> Vec<ReceivedCall<'a>> {
        let all = || hops::numbered(self.simulation, &self.scenario.services[self.service].name);
        let Some(classes) = &scope.requests else { return all().collect() };
        let index = self.calls.get_or_init(|| {
            let mut index = ByRequestClass::new();
            for call @ (_, (exchange, headers)) in all() {
                index.entry((headers.endpoint(), exchange.asked.0.is_read())).or_default().push(call);
            }
            index
        });
        let mut calls: Vec<_> = classes.iter().filter_map(|class| index.get(class)).flatten().copied().collect();
        calls.sort_unstable_by_key(|&(number, _)| number);
        calls
    }

    /// Returns the indices, in the run's history, of the operations in the scope that clients sent to the service, in any order.
    fn operations(&self, scope: &ObjectScope, called: &[usize]) -> Vec<usize> {
        let clients = (0..).zip(called).filter(|&(_, &called)| called == self.service);
        let all = clients.flat_map(|(client, _)| self.recording.operations_of(client));
        let Some(classes) = &scope.requests else { return all.map(|(index, _)| index).collect() };
        let index = self.operations.get_or_init(|| {
            let mut index = ByRequestClass::new();
            for (place, operation) in all {
                let endpoint = self.recording.endpoint(operation.client, operation.number);
                index.entry((endpoint, operation.request.is_read())).or_default().push(place);
            }
            index
        });
        classes.iter().filter_map(|class| index.get(class)).flatten().copied().collect()
    }

    /// Returns the indices, in the run's history, of the operations on the objects of the service, and of the messages that it
    /// takes from `source`.
    pub(super) fn places(&self, scope: &ObjectScope, source: Option<usize>) -> Vec<usize> {
        let Self { scenario, service, recording, .. } = *self;
        let called = scenario.services_of_clients();
        let mut places = self.operations(scope, &called);
        for (client, &called) in (0..).zip(&called).filter(|&(_, &called)| called != service) {
            let is_final_reader = client as usize >= scenario.clients.len();
            let reads_holder = is_final_reader && called == scope.holder && scenario.has_unsafe_reads();
            if reads_holder || source == Some(called) {
                let own = recording.operations_of(client).filter(|(_, operation)| {
                    reads_holder
                        || scope.has_message(recording.endpoint(client, operation.number), &operation.request)
                });
                places.extend(own.map(|(index, _)| index));
            }
        }
        let (operations, is_about_objects) = (&recording.history.operations, scenario.about_objects(service));
        places.retain(|&index| !operations[index].is_degraded() && is_about_objects(&operations[index].request));
        places.sort_unstable();
        places
    }

    /// Returns the writes that the service itself was asked to compensate.
    pub(super) fn undone(&self, ids: &WriteIds<'_>) -> &UndoneWrites {
        self.undone.get_or_init(|| UndoneWrites::at(self.scenario, self.simulation, ids, [self.service]))
    }

    /// Returns the idempotency keys of all calls from clients.
    pub(super) fn client_keys(&self) -> &BTreeSet<IdempotencyKey> {
        self.client_keys.get_or_init(|| {
            let clients: NodeSet = self.scenario.clients.iter().map(|client| client.node).collect();
            let calls = self.simulation.exchanges().iter().filter(|call| clients.contains(call.caller));
            calls.filter_map(|call| call.asked.1.idempotency).gather()
        })
    }
}
