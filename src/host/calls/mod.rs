//! Calls between services: requests, replies, their metadata, and service discovery.

pub(crate) mod call;
pub(crate) mod call_packet;
pub(crate) mod connections;
pub(crate) mod directory;
pub(crate) mod endless;
pub(crate) mod errors;
pub(crate) mod groups;
pub(crate) mod headers;
mod in_progress;
pub(crate) mod kept;
pub(crate) mod key_table;
pub(crate) mod lineage;
pub(crate) mod merges;
pub(crate) mod read_preference;
pub(crate) mod request;
pub(crate) mod returns;
pub(crate) mod shards;
pub(crate) mod sizes;
pub(crate) mod terms;
pub(crate) mod withheld;
