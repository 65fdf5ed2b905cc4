//! The checked `Scenario`, and the routes between its services.

pub(crate) mod backends;
pub(crate) mod holders;
pub(crate) mod object_scopes;
pub(crate) mod paths;
pub(crate) mod probes;
pub(crate) mod routes;
pub(crate) mod scenario;
pub(crate) mod scope_search;
pub(crate) mod shards;
pub(crate) mod topology;
