//! The repair of a design in which a hunt has found a failure, and the short hunts of the remedies for hand-written faults.
//!
//! Nearly any change dodges the two operations of a shrunk run. So [`RepairSearch`] changes the design, screens each change by
//! replaying whole failures, and confirms it by a hunt. Both searches are state machines without threads or a clock.

mod agenda;
mod outcome;
mod pricing;
mod proposals;
mod redesign;
mod row_hunts;
mod runs;
mod search;
mod translation;
mod variant;

pub use outcome::{PartialRepair, Repair, RepairPrice, Repairs};
pub use redesign::Redesign;
pub use row_hunts::RowHunts;
pub use runs::{HuntingSearch, PlannedRun, RunResult};
pub use search::RepairSearch;
pub use translation::KeptFile;
