//! Laws that hold for every combination of kinds, guards, steps and faults, as properties over one generator of scenarios.
//! `cases.rs` says how to choose the cases.

mod applications;
mod blame;
mod bounds;
mod calls;
mod capacity;
mod cases;
mod completion;
mod defaults;
mod dilution;
mod expectations;
mod extending;
mod fates;
mod folding;
mod generator;
mod guards;
mod harms;
mod hunting;
mod late_work;
mod loads;
mod locks;
mod lost_disks;
mod measured;
mod measures;
mod memory;
mod muting;
mod needs;
mod neutral_values;
mod noticing;
mod objects;
mod open_work;
mod overloads;
mod passes;
mod products;
mod reaction;
mod remedies;
mod repairs;
mod replicas;
mod replication;
mod requests;
mod required_writes;
mod runs;
mod scaling;
mod shards;
mod shrinking;
mod silence;
mod slowdowns;
mod spellings;
mod spelt_loads;
mod weaknesses;

use partita::scenario::Run;
use partita_check::{Figure, FigureExtent, FigureSpec, Quantity, Subject};
use partita_scenario::Check;
use serde_json::{Value as Json, json};

use self::cases::{cases_of_harms, cases_of_rows, for_all, for_all_from};
use self::runs::{run, shared, traced};
use crate::support::read;

/// The same scenario without faults and without loss.
fn healthy(file: &Json) -> Json {
    let mut file = file.clone();
    remove(&mut file, &["faults", "swarm"]);
    remove(&mut file["network"], &["loss"]);
    file
}

/// The same scenario with only these expectations, which must always hold.
fn expecting(file: &Json, always: Json) -> Json {
    let mut file = file.clone();
    file["hypothesis"] = json!({ "always": always });
    file
}

fn remove(object: &mut Json, names: &[&str]) {
    object.as_object_mut().expect("an object").retain(|name, _| !names.contains(&name.as_str()));
}

/// Adds a fault to a scenario that may have none yet. The fault need not have an effect.
fn add_fault(file: &mut Json, family: &str, settings: Json) {
    let faults = file.as_object_mut().expect("an object").entry("faults").or_insert(json!([]));
    faults.as_array_mut().expect("a list").push(json!({ family: settings, "may_miss": true }));
}

/// Returns the duration of a generated scenario in milliseconds.
fn duration_millis(file: &Json) -> u64 {
    let seconds = file["duration"].as_str().and_then(|text| text.strip_suffix('s')?.parse::<u64>().ok());
    1_000 * seconds.expect("whole seconds")
}

/// The members of an object, such as the services of a file.
fn members(object: &mut Json) -> impl Iterator<Item = (&String, &mut Json)> {
    object.as_object_mut().expect("an object").iter_mut()
}

/// Calls `visit` for every object within `value` that has the field `name`.
fn each_with(value: &mut Json, name: &str, visit: &mut impl FnMut(&mut Json)) {
    if value.get(name).is_some() {
        visit(value);
    }
    match value {
        Json::Object(members) => members.values_mut().for_each(|member| each_with(member, name, visit)),
        Json::Array(items) => items.iter_mut().for_each(|item| each_with(item, name, visit)),
        _ => {}
    }
}

/// Whether a check is refuted because it waits for the work of a call that nothing can answer, whatever it has measured.
fn waits_for_stuck_call(check: &Check) -> bool {
    check.anomaly.as_deref() == Some("stuck call")
}

/// Asserts that clients see the same in both runs, and that the figures agree, except for those with the given names.
fn assert_alike(one: &Run, other: &Run, except: &[&str]) {
    let (ours, theirs) = (&one.history().operations, &other.history().operations);
    if let Some((ours, theirs)) = ours.iter().zip(theirs).find(|(ours, theirs)| ours != theirs) {
        panic!("the first operation that differs:\n{ours:?}\n{theirs:?}");
    }
    assert_eq!(ours.len(), theirs.len());

    // The time for which the epilogue follows work that never ends depends on the pending timers.
    let never_ends = one.facts.has_unfinished_work || other.facts.has_unfinished_work;
    let is_open_ended = |figure: &Figure| {
        let is_of_service = matches!(figure.subject, Subject::Service(_));
        never_ends && (is_of_service || FigureSpec::extent_of(figure.name) != FigureExtent::Load)
    };
    let only_in = |run: &Run, other: &Run| -> Vec<Figure> {
        let is_shared = |figure: &&Figure| {
            // An idle guard has figures of its own, all of them zero.
            let is_zero = matches!(figure.quantity, Quantity::Count(0) | Quantity::Share(0) | Quantity::Nothing);
            except.contains(&figure.name) || is_open_ended(figure) || other.figures.contains(figure) || is_zero
        };
        run.figures.iter().filter(|figure| !is_shared(figure)).cloned().collect()
    };
    assert_eq!(only_in(one, other), only_in(other, one));
}
