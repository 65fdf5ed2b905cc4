//! Static analysis: what the file shows without a run.

pub(crate) mod backends;
pub(crate) mod flow;
pub(crate) mod guard_remarks;
pub(crate) mod holders;
mod probes;
pub(crate) mod routes;
pub(crate) mod topology;
pub(crate) mod warnings;
