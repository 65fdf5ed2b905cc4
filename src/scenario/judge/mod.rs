//! The checks of a finished run.

pub(crate) mod accounts;
pub(crate) mod age;
pub(crate) mod agreement;
mod assertions;
mod busy;
pub(crate) mod compensated_reads;
pub(crate) mod completeness;
mod cuts;
mod deadlines;
pub(crate) mod endings;
pub(crate) mod exercises;
mod exits;
pub(crate) mod exports;
pub(crate) mod final_state;
pub(crate) mod hypothesis;
mod lasting_load;
mod later_evidence;
pub(crate) mod lead;
pub(crate) mod load;
pub(crate) mod loss_witness;
pub(crate) mod lost_writes;
pub(crate) mod message_waits;
pub(crate) mod observations;
pub(crate) mod open_questions;
pub(crate) mod scripts;
pub(crate) mod served;
mod server_errors;
pub(crate) mod service;
mod shared_objects;
mod stale_copies;
pub(crate) mod stalls;
pub(crate) mod stuck_calls;
pub(crate) mod tally;
pub(crate) mod test_commands;
pub(crate) mod unfinished_work;
mod verdicts;

use partita_check::{Phase, Windows};
use partita_kernel::Time;

/// Whether a check of objects in this phase covers an operation that was due at `time`. Unlike its window, `always` includes the warm-up.
fn is_judged_in(phase: Phase, windows: &Windows, time: Time) -> bool {
    phase == Phase::Always || windows.contains(phase, time)
}
