//! The order of the shrinking passes, from coarse to fine. Each stops when the budget or the time is spent.

use std::ops::ControlFlow::{self, Continue};

use super::capacities::capacities;
use super::focus::focus;
use super::freeze::freeze;
use super::late::late;
use super::merge::{merge_clients, merge_faults};
use super::parts::{clients, contacts, faults, operations, replicas, services};
use super::search::Shrinker;
use super::settings::{expectations, find_repairs, network, settings};
use super::times::{end, round, shorten};

/// Up to this number of faults, it is worth trying to remove them from the run at its full length.
const FEW_FAULTS: usize = 16;

/// Everything, again and again, until nothing gets smaller or the budget is spent.
pub(super) fn all(shrinker: &mut Shrinker<'_>) -> ControlFlow<()> {
    expectations(shrinker)?;
    if shrinker.preserved.keeps_system {
        find_repairs(shrinker)?;
    }
    if shrinker.is_of_figure() {
        shrinker.insist_on_faults()?;
        // Cut short, a run may need a harmless fault to fail a share of its operations.
        if shrinker.size().faults <= FEW_FAULTS {
            faults(shrinker, Shrinker::ask)?;
        }
    }
    end(shrinker)?;
    focus(shrinker)?;
    let mut is_first = true;
    loop {
        let before = shrinker.best.clone();
        end(shrinker)?;
        // Without chance in the network, what is removed shifts no message's fate.
        network(shrinker)?;
        freeze(shrinker)?;
        faults(shrinker, Shrinker::ask)?;
        // Whole clients and services go in a few runs; single operations may use up the budget.
        clients(shrinker)?;
        services(shrinker)?;
        capacities(shrinker)?;
        operations(shrinker, Shrinker::ask_without_operations)?;
        // Clients and services that have lost their operations can go now.
        clients(shrinker)?;
        // A figure may be that of one client, which must not get the load of another.
        if !shrinker.is_of_figure() {
            merge_clients(shrinker)?;
        }
        services(shrinker)?;
        replicas(shrinker)?;
        // Before anything is shortened: what fits one seed to the millisecond fits no other.
        let mut is_cut = is_first && !under_other_seeds(shrinker)?;
        is_first = false;
        settings(shrinker)?;
        shorten(shrinker)?;
        round(shrinker)?;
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

/// Leaves out faults and operations, and chance, where another seed allows for it; whether it came to the end. It takes a
/// quarter of the budget at most, and goes on from there when it is called again.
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
