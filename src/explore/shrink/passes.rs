//! The order of the shrinking passes, from coarse to fine. Each stops when the budget or the time is spent.

use std::ops::ControlFlow::{self, Continue};

use partita_scenario::Scenario;

use super::capacities::capacities;
use super::focus::focus;
use super::freeze::freeze;
use super::late::late;
use super::merge::{merge_clients, merge_faults};
use super::numbers::small_numbers;
use super::parts::{clients, contacts, faults, operations, replicas, services};
use super::races;
use super::search::Shrinker;
use super::settings::{expectations, find_repairs, network, settings};
use super::times::{end, round, shorten};

/// Up to this number of faults, it is worth trying to remove them from the run at its full length.
const FEW_FAULTS: usize = 16;

/// Shrinks until nothing gets smaller or the budget is spent. `generators` is the original before its load and faults were drawn.
pub(super) fn all(shrinker: &mut Shrinker<'_>, generators: Option<&Scenario>) -> ControlFlow<()> {
    expectations(shrinker)?;
    if shrinker.preserved.keeps_system {
        find_repairs(shrinker)?;
    }
    if shrinker.is_of_figure() {
        shrinker.insist_on_faults()?;
        // Remove faults before shortening the run: in a short run, even a harmless fault can fail a large share of
        // operations.
        if shrinker.size().faults <= FEW_FAULTS {
            faults(shrinker, Shrinker::ask)?;
        }
    }
    end(shrinker)?;

    // Another run can stand in for this one only if more time would not undo its violation.
    if !shrinker.preserved.is_final {
        focus(shrinker)?;
        return until_stable(shrinker);
    }

    let is_stable = shrinker.within(8, |shrinker| {
        focus(shrinker)?;
        until_stable(shrinker)
    })?;
    if races::is_large(shrinker) {
        races::shrink(shrinker, generators)?;
    } else if is_stable.is_some() {
        return Continue(());
    }
    until_stable(shrinker)
}

/// Repeats the passes that remove or simplify one part at a time.
fn until_stable(shrinker: &mut Shrinker<'_>) -> ControlFlow<()> {
    let mut is_first = true;
    loop {
        let before = shrinker.best.clone();
        end(shrinker)?;
        // Once the network is deterministic, removing something does not change the fates of other messages.
        network(shrinker)?;
        freeze(shrinker)?;
        faults(shrinker, Shrinker::ask)?;
        // Removing whole clients and services takes few runs, while single operations may use up the budget.
        clients(shrinker)?;
        services(shrinker)?;
        capacities(shrinker)?;
        operations(shrinker, Shrinker::ask_without_operations)?;
        // Clients and services that have lost their operations can be removed now.
        clients(shrinker)?;
        // A failed figure may belong to one client, which must not take over another client's load.
        if !shrinker.is_of_figure() {
            merge_clients(shrinker)?;
        }
        services(shrinker)?;
        replicas(shrinker)?;
        // Try other seeds before shortening anything: timings tuned to one seed will not fail under another.
        let mut is_cut = is_first && !under_other_seeds(shrinker)?;
        is_first = false;
        settings(shrinker)?;
        shorten(shrinker)?;
        round(shrinker)?;
        small_numbers(shrinker)?;
        if shrinker.best == before {
            merge_faults(shrinker)?;
            late(shrinker)?;
            contacts(shrinker)?;
            shrinker.try_harder();
            is_cut = !under_other_seeds(shrinker)?;
        }
        if shrinker.best == before && !is_cut {
            return Continue(());
        }
    }
}

/// Removes faults and operations that are not needed under some other seed. Uses at most a quarter of the budget, and
/// returns whether it finished. The next call continues with what is left.
fn under_other_seeds(shrinker: &mut Shrinker<'_>) -> ControlFlow<(), bool> {
    if !shrinker.hangs_on_its_seed()? {
        return Continue(true);
    }
    let pass = |shrinker: &mut Shrinker<'_>| {
        faults(shrinker, Shrinker::ask_under_other_seeds)?;
        operations(shrinker, Shrinker::ask_under_other_seeds)
    };
    Continue(shrinker.within(4, pass)?.is_some())
}
