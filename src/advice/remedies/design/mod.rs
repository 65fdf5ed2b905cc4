//! The repair of the weaknesses that a review has found: all of them for `weaknesses --repair`, or one for `why`.
//!
//! 1. `table` proposes the usual measures for a finding and its causes, and `fallback` asks the general search.
//! 2. `planner` screens them on the scenario of the finding, and keeps the smallest set that passes the gate.
//! 3. `rounds` reviews the changed design. Whatever that shows to be worse than in the original becomes a further test of the gate.
//! 4. `precautions` reviews the best design without each repair that no known scenario needs.
//!
//! `bench` makes all these runs, and `variant` is the original design with a list of measures.

mod bench;
mod fallback;
mod one_finding;
mod outcome;
mod planner;
mod precautions;
mod pricing;
mod rounds;
mod table;
mod variant;
mod whole;
mod witness;

pub use bench::{DesignRepair, RepairProgress, RepairStage};
pub use outcome::{AppliedRepair, Choice, Decision, OpenFinding, Precaution, RepairedDesign, WholePrice};
pub use witness::with_changed_design;
