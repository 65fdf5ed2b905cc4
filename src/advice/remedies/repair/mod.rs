//! The repair of a design in which a hunt has found a failure, and the short hunts of the remedies for hand-written faults.
//!
//! Nearly any change dodges the two operations of a shrunk run. So [`RepairSearch`] changes the design, screens each change by
//! replaying whole failures, and confirms it by a hunt. Both searches are state machines without threads or a clock.

mod agenda;
mod leading;
mod pricing;
mod proposals;
mod row_hunts;
mod runs;
mod search;
mod translation;
mod variant;

pub(super) use leading::{guaranteed_changes, leading_proposals};
pub use row_hunts::RowHunts;
pub use runs::{PlannedRun, RunResult};
pub use search::RepairSearch;
pub use translation::KeptFile;
