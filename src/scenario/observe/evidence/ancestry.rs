//! Traces a call back to the request for which it was made, along the idempotency keys that each service derives.

use std::collections::BTreeMap;

use partita_host::{IdempotencyKey, Simulation};
use partita_kernel::Time;

use crate::observe::write_ids::WriteIds;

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
    pub(super) fn new(simulation: &Simulation, ids: &WriteIds<'_>) -> Self {
        let mut parents = BTreeMap::new();
        for (sent, key) in ids.derived_keys() {
            parents.insert(sent, Parent { key, is_side_call: false, is_optional: false });
        }
        for link in simulation.side_links() {
            parents
                .insert(link.sent, Parent { key: link.received, is_side_call: true, is_optional: link.is_optional });
        }
        Self { parents }
    }

    /// Follows a key back to one of these requests, or as far as possible. Also returns the key at which the search has ended.
    pub(super) fn trace_back(&self, mut key: IdempotencyKey, requests: &OwnRequests) -> (CallOrigin, IdempotencyKey) {
        let mut origin = CallOrigin::default();
        loop {
            origin.request = requests.get(&key).copied();
            let Some(parent) = self.parents.get(&key).filter(|_| origin.request.is_none()) else {
                return (origin, key);
            };

            origin.has_side_call |= parent.is_side_call;
            origin.is_optional |= parent.is_optional;
            key = parent.key;
        }
    }

    /// Returns a key, and then the keys of the requests that led to it, up to that of a client.
    pub(super) fn chain(&self, key: IdempotencyKey) -> impl Iterator<Item = IdempotencyKey> {
        std::iter::successors(Some(key), |key| Some(self.parents.get(key)?.key))
    }

    /// Returns the requests for which a write was generated and is required, each as its key and the key of its call towards the write.
    pub(super) fn requiring_requests(
        &self,
        key: IdempotencyKey,
    ) -> impl Iterator<Item = (IdempotencyKey, IdempotencyKey)> {
        let links = self.chain(key).filter_map(|sent| Some((self.parents.get(&sent)?, sent)));
        let required = links.take_while(|(parent, _)| !parent.is_optional);
        required.skip_while(|(parent, _)| !parent.is_side_call).map(|(parent, sent)| (parent.key, sent))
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
    pub(super) acknowledged: Option<Time>,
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
        self.request.is_none_or(|request| request.acknowledged.is_some())
    }
}
