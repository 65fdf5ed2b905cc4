//! The positions of services and stores in the list of a scenario's services.

use crate::model::scenario::{Scenario, ServiceSpec};

/// Any service of a scenario.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct ServiceIndex(pub(crate) usize);

/// A service at which requests end, and which holds their objects.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct StoreIndex(pub(crate) usize);

impl From<StoreIndex> for ServiceIndex {
    fn from(store: StoreIndex) -> Self {
        Self(store.0)
    }
}

impl Scenario {
    pub(crate) fn service(&self, index: impl Into<ServiceIndex>) -> &ServiceSpec {
        &self.services[index.into().0]
    }

    pub(crate) fn service_indices(&self) -> impl Iterator<Item = ServiceIndex> + use<> {
        (0..self.services.len()).map(ServiceIndex)
    }
}
