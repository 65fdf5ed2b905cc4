//! Groups the requests to a service by the objects that they address. An object is identified by a store and a key, so endpoints
//! that get their answers from different stores are judged separately.

use std::collections::BTreeSet;

use partita_host::{EndpointId, Request};

/// A subset of the requests to a service, and the stores behind these requests.
#[derive(Clone, Default)]
pub(crate) struct ObjectScope {
    /// The requests in the scope, identified by their endpoint and by whether they are reads; `None` for all requests.
    pub(crate) requests: Option<BTreeSet<(Option<EndpointId>, bool)>>,
    /// The service that holds the objects of these requests.
    pub(crate) holder: usize,
    /// The stores that may provide the answers to these requests.
    pub(crate) answering: BTreeSet<usize>,
    /// The stores that these requests may reach unchanged.
    pub(crate) stores: BTreeSet<usize>,
}

/// The scope of all requests to a service that a store answers, and its disjoint parts if there are several.
#[derive(Clone)]
pub(crate) struct ObjectScopes {
    pub(crate) whole: ObjectScope,
    pub(crate) parts: Vec<ObjectScope>,
    /// The scope of all consumers that share the service's messages. `None` if the service consumes no messages or is
    /// alone in its group.
    pub(crate) of_consumers: Option<ObjectScope>,
}

/// Returns the message that a store's change feed emits for a request, if any.
pub(crate) fn as_change(request: &Request) -> Option<Request> {
    match request {
        Request::CompareAndSet { key, new, .. } => Some(Request::Write { key: *key, value: new.clone() }),
        Request::Write { .. } | Request::Append { .. } | Request::Insert { .. } | Request::Add { .. } => {
            Some(request.clone())
        }
        _ => None,
    }
}

impl ObjectScope {
    pub(crate) fn contains(&self, endpoint: Option<EndpointId>, request: &Request) -> bool {
        self.requests.as_ref().is_none_or(|requests| requests.contains(&(endpoint, request.is_read())))
    }

    /// Whether a request to the source of a consumer group becomes a message in this scope.
    pub(crate) fn has_message(&self, endpoint: Option<EndpointId>, request: &Request) -> bool {
        as_change(request).is_some() && self.contains(endpoint, request)
    }

    pub(crate) fn add(&mut self, other: Self) {
        self.requests.get_or_insert_default().extend(other.requests.into_iter().flatten());
        self.answering.extend(other.answering);
        self.stores.extend(other.stores);
    }
}
