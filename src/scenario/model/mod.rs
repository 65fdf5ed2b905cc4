//! The checked `Scenario`, and the routes between its services.

pub(crate) mod backends;
pub(crate) mod client;
pub(crate) mod connections;
pub(crate) mod consumers;
pub(crate) mod controls;
pub(crate) mod deployable;
pub(crate) mod descriptor;
pub(crate) mod expected_verdict;
pub(crate) mod faults;
pub(crate) mod grid;
pub(crate) mod holders;
pub(crate) mod hypothesis;
pub(crate) mod memory;
pub(crate) mod object_scopes;
pub(crate) mod observations;
pub(crate) mod paths;
pub(crate) mod points;
pub(crate) mod probes;
pub(crate) mod registry;
pub(crate) mod routes;
pub(crate) mod scenario;
pub(crate) mod scope_search;
pub(crate) mod service;
pub(crate) mod shards;
pub(crate) mod topology;
pub(crate) mod variation;
