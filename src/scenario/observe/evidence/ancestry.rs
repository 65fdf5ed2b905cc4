//! Traces a call back to the request for which it was made, along the idempotency keys that each service derives.

use std::collections::BTreeMap;

use partita_host::{IdempotencyKey, Reply};
use partita_kernel::Time;
use partita_load::Outcome;

use crate::observe::evidence::ServiceEvidence;
use crate::observe::hops;

/// The parent of each call that carries a write or may lead to one.
pub(super) struct Ancestry {
    parents: BTreeMap<IdempotencyKey, Parent>,
}

#[derive(Clone, Copy)]
struct Parent {
    key: IdempotencyKey,
    /// Whether the call does anything but pass a required write on unchanged.
    is_side_call: bool,
    is_optional: bool,
}

impl Ancestry {
    /// Returns a key, and then the keys of the requests that led to it, up to that of a client.
    pub(super) fn chain(&self, key: IdempotencyKey) -> impl Iterator<Item = IdempotencyKey> {
        std::iter::successors(Some(key), |key| Some(self.parents.get(key)?.key))
    }

    /// Whether the write with this key was sent by a generating or an optional call.
    pub(super) fn is_side_call(&self, key: IdempotencyKey) -> bool {
        self.parents.get(&key).is_some_and(|parent| parent.is_side_call)
    }
}

/// The requests and messages of one service, by their keys.
pub(super) type OwnRequests = BTreeMap<IdempotencyKey, OwnRequest>;

#[derive(Clone, Copy)]
pub(super) struct OwnRequest {
    pub(super) due: Time,
    pub(super) is_acknowledged: bool,
}

/// The path from a request of the judged service to a call.
#[derive(Clone, Copy, Default)]
pub(super) struct CallOrigin {
    /// `None` if the trail ends at a service that does not record its keys, such as a user's own.
    pub(super) request: Option<OwnRequest>,
    pub(super) has_side_call: bool,
    pub(super) is_optional: bool,
}

impl CallOrigin {
    /// Whether the request was acknowledged. An unknown request counts as acknowledged, so that no loss is hidden.
    pub(super) fn is_acknowledged(self) -> bool {
        self.request.is_none_or(|request| request.is_acknowledged)
    }
}

impl ServiceEvidence<'_> {
    pub(super) fn ancestry(&self) -> &Ancestry {
        self.shared.ancestry.get_or_init(|| {
            let mut parents = BTreeMap::new();
            for (sent, key) in self.ids.derived_keys() {
                parents.insert(sent, Parent { key, is_side_call: false, is_optional: false });
            }
            for link in self.simulation.side_links() {
                parents.insert(
                    link.sent,
                    Parent { key: link.received, is_side_call: true, is_optional: link.is_optional },
                );
            }
            Ancestry { parents }
        })
    }

    /// Returns the origin of the call with a key; `None` if it was made for a request that never came to this service.
    pub(super) fn origin_of(&self, mut key: IdempotencyKey) -> Option<CallOrigin> {
        let mut origin = CallOrigin::default();
        loop {
            origin.request = self.own_requests().get(&key).copied();
            if origin.request.is_some() {
                return Some(origin);
            }
            let Some(parent) = self.ancestry().parents.get(&key) else {
                return (!self.traffic.client_keys().contains(&key)).then_some(origin);
            };

            origin.has_side_call |= parent.is_side_call;
            origin.is_optional |= parent.is_optional;
            key = parent.key;
        }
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
            let request = requests.entry(key).or_insert(OwnRequest { due: call.made, is_acknowledged: false });
            request.is_acknowledged |= matches!(call.ended, Some((_, Ok(Reply::Ok(_)))));
        }

        // An operation of a client may have been due before its first call.
        for place in self.operations_of_clients(service) {
            let operation = &self.recording.history.operations[place];
            let request =
                OwnRequest { due: operation.intended, is_acknowledged: matches!(operation.outcome, Outcome::Ok(_)) };
            requests.extend(self.recording.idempotency_key(place).map(|key| (key, request)));
        }
    }

    /// Returns the indices, in the run's history, of the operations that the scenario's clients sent to a service.
    pub(super) fn operations_of_clients(&self, service: usize) -> impl Iterator<Item = usize> {
        let clients = (0..).zip(&self.scenario.clients).filter(move |(_, client)| client.service == service);
        clients.flat_map(|(client, _)| self.recording.operations_of(client)).map(|(place, _)| place)
    }
}
