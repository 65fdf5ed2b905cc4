//! The requests to a service that are about the same objects. An object is a store and a key, so endpoints that have their answers
//! from different stores are judged apart.

use std::collections::BTreeSet;

use partita_host::{EndpointId, Request};

/// Some requests to a service, and the stores behind them.
#[derive(Clone, Default)]
pub(crate) struct ObjectScope {
    /// The requests by their endpoint and by whether they read; `None` for all requests.
    pub(crate) requests: Option<BTreeSet<(Option<EndpointId>, bool)>>,
    /// The service that has their objects.
    pub(crate) holder: usize,
    /// The stores from which they may have their answers.
    pub(crate) answering: BTreeSet<usize>,
    /// The stores that they may reach unchanged.
    pub(crate) stores: BTreeSet<usize>,
}

/// All requests to a service that a store answers, and their parts if there are several.
#[derive(Clone)]
pub(crate) struct ObjectScopes {
    pub(crate) whole: ObjectScope,
    pub(crate) parts: Vec<ObjectScope>,
}

/// Returns the message that the change feed of a store makes of a request.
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
