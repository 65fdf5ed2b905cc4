//! The first stage of a run: its simulation.

use partita_host::{End, Step};

use crate::deep;
use crate::run::active::ActiveRun;

/// Drives a run through its tour, if it has one, and to its end. Returns why it has ended early, if it has.
pub(super) fn drive<'a>(
    active: &mut ActiveRun<'a>,
    mut next_step: impl FnMut(&mut ActiveRun<'a>) -> Step,
) -> Option<End> {
    deep::lead_tour(active, &mut next_step).or_else(|| active.drive(next_step))
}
