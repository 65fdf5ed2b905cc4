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

impl ObjectScope {
    pub(crate) fn contains(&self, endpoint: Option<EndpointId>, request: &Request) -> bool {
        self.requests.as_ref().is_none_or(|requests| requests.contains(&(endpoint, request.is_read())))
    }

    pub(crate) fn add(&mut self, other: Self) {
        self.requests.get_or_insert_default().extend(other.requests.into_iter().flatten());
        self.answering.extend(other.answering);
        self.stores.extend(other.stores);
    }
}
