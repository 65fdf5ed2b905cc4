//! The evidence and the figures of a finished run.

pub(crate) mod aftermath;
pub(crate) mod batches;
pub(crate) mod copies;
pub(crate) mod coverage;
pub(crate) mod demand;
pub(crate) mod elections;
pub(crate) mod endpoints;
pub(crate) mod evidence;
mod exits;
pub(crate) mod exposure;
pub(crate) mod figures;
pub(crate) mod finished;
pub(crate) mod gauges;
pub(crate) mod guard_uses;
pub(crate) mod hops;
pub(crate) mod ledger;
pub(crate) mod life_cycles;
pub(crate) mod load;
pub(crate) mod measures;
pub(crate) mod outages;
pub(crate) mod resolve;
pub(crate) mod rollouts;
pub(crate) mod route_state;
pub(crate) mod sites;
pub(crate) mod store_contents;
pub(crate) mod survey;
pub(crate) mod write_ids;
