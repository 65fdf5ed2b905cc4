//! Errors and warnings that follow from several parts of a scenario together.

pub(crate) mod faults;
pub(crate) mod fencing;
pub(crate) mod flow;
pub(crate) mod groups;
pub(crate) mod guard_remarks;
pub(crate) mod logs;
pub(crate) mod operations;
pub(crate) mod processes;
pub(crate) mod replica_reads;
pub(crate) mod schedules;
pub(crate) mod shards;
pub(crate) mod subjects;
pub(crate) mod unstated;
pub(crate) mod warnings;
