//! Removal of a scenario's parts: faults, operations, clients, services, replicas.

use std::ops::ControlFlow::{self, Continue};

use serde_json::{Value, json};

use partita_scenario::{escaped, unescaped};

use super::ddmin::ddmin;
use super::edit::{
    Scripted, kinds, names_at, replica_number, replicas_in_faults, scripts, with, with_scripts, without,
};
use super::search::Shrinker;

/// A way to keep a scenario if it fails alike: from the best one, by a change.
type Ask<'s> = fn(&mut Shrinker<'s>, &dyn Fn(&Value) -> Value) -> ControlFlow<(), bool>;

pub(super) fn faults<'s>(shrinker: &mut Shrinker<'s>, ask: Ask<'s>) -> ControlFlow<()> {
    let faults = shrinker.best["faults"].as_array().cloned().unwrap_or_default();
    ddmin(faults.len(), |part| {
        ask(shrinker, &|best: &Value| {
            with(best, "/faults", part.iter().map(|&place| faults[place].clone()).collect())
        })
    })?;
    Continue(())
}

pub(super) fn operations<'s>(shrinker: &mut Shrinker<'s>, ask: Ask<'s>) -> ControlFlow<()> {
    let operations = scripts(&shrinker.best);
    ddmin(operations.len(), |part| {
        ask(shrinker, &|best| with_scripts(best, part.iter().map(|&place| &operations[place])))
    })?;
    Continue(())
}

/// Leaves out clients who do nothing, or nothing that matters.
pub(super) fn clients(shrinker: &mut Shrinker<'_>) -> ControlFlow<()> {
    for name in names_at(&shrinker.best, "/clients") {
        shrinker.keep(|best| without(best, &format!("/clients/{}", escaped(&name))))?;
    }
    Continue(())
}

/// Leaves out services without use. The last worker of a queue goes only with the queue, which would otherwise fail for want of
/// workers. If the system has to recover, any worker may be needed for that, so all go together.
pub(super) fn services(shrinker: &mut Shrinker<'_>) -> ControlFlow<()> {
    let (workers, needs_recovery) = (shrinker.workers(), shrinker.preserved.needs_recovery());
    let without_service = |scenario: &Value, name: &str| without(scenario, &format!("/services/{}", escaped(name)));
    for name in names_at(&shrinker.best, "/services") {
        shrinker.keep(|best| {
            let rest = without_service(best, &name);
            let Some(queue) = workers.get(&name) else { return rest };
            let is_other = |(other, of): &(&String, &String)| *of == queue && !rest["services"][other].is_null();
            let others: Vec<_> = workers.iter().filter(is_other).map(|(other, _)| other).collect();
            if others.is_empty() || needs_recovery {
                others.into_iter().chain([queue]).fold(rest, |rest, name| without_service(&rest, name))
            } else {
                rest
            }
        })?;
    }
    Continue(())
}

/// Of more operations than this it is not tried one by one whether their first target matters.
const MOST_CONTACTS: usize = 12;

/// Leaves out the first target of operations where it does not matter: of all, or else of one after the other. Only when no operation
/// can go any more, for without that the first target of an operation depends on those before it.
pub(super) fn contacts(shrinker: &mut Shrinker<'_>) -> ControlFlow<()> {
    let mut operations = scripts(&shrinker.best);
    let silent = |operations: &[Scripted], places: &[usize]| {
        let mut operations = operations.to_vec();
        for &place in places {
            operations[place].1.as_object_mut().and_then(|operation| operation.shift_remove("asks"));
        }
        operations
    };
    let places: Vec<_> = (0..operations.len()).filter(|&place| operations[place].1.get("asks").is_some()).collect();
    if shrinker.keep(|best| with_scripts(best, &silent(&operations, &places)))? || places.len() > MOST_CONTACTS {
        return Continue(());
    }
    for place in places {
        let quieter = silent(&operations, &[place]);
        if shrinker.keep(|best| with_scripts(best, &quieter))? {
            operations = quieter;
        }
    }
    Continue(())
}

/// Fewer replicas, the last ones first, down to one. What was asked of one that goes is asked of another.
pub(super) fn replicas(shrinker: &mut Shrinker<'_>) -> ControlFlow<()> {
    super::shards::remove(shrinker)?;
    for pointer in kinds(&shrinker.best) {
        let pointer = format!("{pointer}/replicas");
        let Some(count) = shrinker.best.pointer(&pointer).and_then(Value::as_u64) else { continue };
        let with_fewer =
            |best: &Value, &fewer: &u64| retargeted(&with(best, &pointer, json!(fewer)), &pointer, fewer);
        let least = if shrinker.preserved.keeps_system { least_replicas(&shrinker.best, &pointer) } else { 1 };
        shrinker.keep_first(least..count, with_fewer)?;
    }
    Continue(())
}

/// Returns the name of the service that a pointer leads into.
fn service_at(pointer: &str) -> String {
    pointer.split('/').nth(2).map(unescaped).unwrap_or_default()
}

/// Returns the lowest number of replicas that includes those that faults name, as a minority. With fewer, the faults may be more than
/// a correct system tolerates.
fn least_replicas(scenario: &Value, pointer: &str) -> u64 {
    let named = replicas_in_faults(scenario, &service_at(pointer));
    (2 * named.len() as u64).max(named.last().copied().unwrap_or_default()).saturating_add(1)
}

/// Makes operations that ask a replica that is gone ask another one first: with 2 left, number 2 becomes number 0.
fn retargeted(scenario: &Value, pointer: &str, replicas: u64) -> Value {
    let service = service_at(pointer);
    let mut operations = scripts(scenario);
    for (_, operation) in &mut operations {
        let asked = operation["asks"].as_str().and_then(|asks| replica_number(asks, &service));
        if let Some(number) = asked.filter(|&number| number >= replicas) {
            operation["asks"] = json!(format!("{service}-{}", number % replicas));
        }
    }
    with_scripts(scenario, &operations)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn whoever_asked_a_replica_that_goes_asks_another() {
        let clients = |asks: [Value; 4]| {
            let script: Vec<_> = asks.iter().map(|asks| json!({ "asks": asks })).collect();
            json!({ "clients": { "a": { "operations": { "script": script } } } })
        };
        let scenario = clients([json!("store-0"), json!("store-2"), json!("store-b-2"), Value::Null]);
        let expected = clients([json!("store-0"), json!("store-0"), json!("store-b-2"), Value::Null]);
        assert_eq!(retargeted(&scenario, "/services/store/raft/replicas", 2), expected);
    }
}
