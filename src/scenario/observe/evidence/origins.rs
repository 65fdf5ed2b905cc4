//! Attributes calls to the requests and messages of the judged service.

use partita_host::{IdempotencyKey, Reply};
use partita_load::Outcome;

use crate::observe::evidence::ServiceEvidence;
use crate::observe::evidence::ancestry::{Ancestry, CallOrigin, OwnRequest, OwnRequests};
use crate::observe::hops;

impl ServiceEvidence<'_> {
    pub(super) fn ancestry(&self) -> &Ancestry {
        self.shared.ancestry.get_or_init(|| Ancestry::new(self.simulation, &self.ids))
    }

    /// Returns the origin of the call with a key; `None` if it was made for a request that never came to this service.
    pub(super) fn origin_of(&self, key: IdempotencyKey) -> Option<CallOrigin> {
        let (origin, first_key) = self.ancestry().trace_back(key, self.own_requests());
        (origin.request.is_some() || !self.traffic.client_keys().contains(&first_key)).then_some(origin)
    }

    fn own_requests(&self) -> &OwnRequests {
        self.shared.requests[self.service].get_or_init(|| {
            let source = self.scenario.consumers_with(self.service).map(|consumers| consumers.source);
            let mut requests = OwnRequests::new();
            for service in std::iter::once(self.service).chain(source) {
                self.add_requests_to(service, &mut requests);
            }
            requests
        })
    }

    fn add_requests_to(&self, service: usize, requests: &mut OwnRequests) {
        for call in hops::received(self.simulation, &self.scenario.services[service].name) {
            let Some(key) = call.asked.1.idempotency else { continue };
            let request = requests.entry(key).or_insert(OwnRequest { due: call.made, acknowledged: None });
            if let Some((at, Ok(Reply::Ok(_)))) = call.ended {
                request.acknowledged.get_or_insert(at);
            }
        }

        // An operation of a client may have been due before its first call.
        for place in self.operations_of_clients(service) {
            let operation = &self.recording.history.operations[place];
            let request = OwnRequest {
                due: operation.intended,
                acknowledged: matches!(operation.outcome, Outcome::Ok(_)).then_some(operation.completed),
            };
            requests.extend(self.recording.idempotency_key(place).map(|key| (key, request)));
        }
    }

    /// Returns the indices, in the run's history, of the operations that the scenario's clients sent to a service.
    pub(super) fn operations_of_clients(&self, service: usize) -> impl Iterator<Item = usize> {
        let clients = (0..).zip(&self.scenario.clients).filter(move |(_, client)| client.service == service);
        clients.flat_map(|(client, _)| self.recording.operations_of(client)).map(|(place, _)| place)
    }
}
