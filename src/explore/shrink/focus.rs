//! A heuristic that saves most of the search: a failure often needs only the operations that the check names, or those around them.

use std::collections::BTreeSet;
use std::ops::ControlFlow::{self, Continue};

use partita_host::{Key, Request};
use partita_kernel::Gather;
use partita_load::Operation;
use partita_scenario::settings::WholeNumber;

use super::chance::has_chance;
use super::edit::{Scripted, scripts, with_scripts};
use super::freeze::{Fates, freeze_only};
use super::search::Shrinker;

/// Tries to keep only one group of operations, smallest group first. Each group is tried on the unchanged network,
/// and then with the fates of its messages frozen.
pub(super) fn focus(shrinker: &mut Shrinker<'_>) -> ControlFlow<()> {
    let has_chance = has_chance(&shrinker.index());
    let run = shrinker.traced()?;
    let fates = has_chance.then(|| Fates::of(run));
    let groups = groups(shrinker);
    for group in &groups {
        if shrinker.keep(|best| with_scripts(best, group))? {
            return Continue(());
        }
        if let Some(fates) = &fates
            && shrinker.within(5, |shrinker| freeze_only(shrinker, fates, group))? != Some(false)
        {
            return Continue(());
        }
    }
    // The other operations may matter only because they shift the random draws, so try other seeds too.
    for group in &groups {
        if shrinker.ask_under_other_seeds(&|best| with_scripts(best, group))? {
            break;
        }
    }
    Continue(())
}

/// As [`focus`], without the attempts that take many runs.
pub(super) fn focus_on_same_seed(shrinker: &mut Shrinker<'_>) -> ControlFlow<()> {
    let groups = groups(shrinker);
    shrinker.keep_first(groups, |best, group| with_scripts(best, group))?;
    Continue(())
}

/// Returns up to three groups of operations: those that the failed check names, those concurrent with them on the
/// same keys, and all on those keys.
fn groups(shrinker: &Shrinker<'_>) -> Vec<Vec<Scripted>> {
    let history = shrinker.run.history();
    let named: Vec<_> = shrinker.named().iter().map(|&place| &history.operations[place]).collect();
    let objects: BTreeSet<Key> = named.iter().flat_map(|operation| keys(&operation.request)).gather();
    let is_on_objects = |operation: &Operation| keys(&operation.request).iter().any(|key| objects.contains(key));
    let meets = |one: &Operation, other: &Operation| one.invoked <= other.completed && other.invoked <= one.completed;
    let is_near =
        |operation: &Operation| is_on_objects(operation) && named.iter().any(|named| meets(named, operation));
    let is_named = |operation: &Operation| named.iter().any(|named| std::ptr::eq(*named, operation));
    let all = scripts(&shrinker.best);
    let group = |is_in: &dyn Fn(&Operation) -> bool| {
        let id = |operation: &Operation| (&*history.clients[operation.client as usize], operation.number);
        let ids: BTreeSet<_> = history.operations.iter().filter(|operation| is_in(operation)).map(id).gather();
        let is_meant =
            |(client, entry): &&Scripted| entry["number"].as_count().is_some_and(|it| ids.contains(&(&**client, it)));
        all.iter().filter(is_meant).cloned().collect::<Vec<_>>()
    };
    let mut groups = vec![group(&is_named), group(&is_near), group(&is_on_objects)];
    groups.dedup();
    groups.retain(|group| !group.is_empty() && group.len() < all.len());
    groups
}

/// Returns the keys that a request accesses.
pub(super) fn keys(request: &Request) -> Vec<Key> {
    match request {
        Request::Transaction(parts) => parts.iter().flat_map(keys).collect(),
        request => request.key().into_iter().collect(),
    }
}
