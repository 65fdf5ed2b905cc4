//! Laws that hold for every combination of kinds, guards, steps and faults, as properties over one generator of scenarios.
//!
//! A case is a seed. `PARTITA_LAW_CASES=5000` sets their number or, as `200..500`, their range, and `PARTITA_LAW_CASE=17` runs a single one. A failure prints its
//! scenario, which `partita run` accepts.

mod applications;
mod blame;
mod bounds;
mod capacity;
mod completion;
mod expectations;
mod generator;
mod guards;
mod harms;
mod loads;
mod locks;
mod measures;
mod muting;
mod noticing;
mod objects;
mod products;
mod remedies;
mod replicas;
mod replication;
mod requests;
mod shards;
mod shrinking;

use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};

use partita::check::{Figure, Quantity};
use partita::scenario::{Document, Registry, Run, RunOptions, Scenario};
use serde_json::Value as Json;

const CASES_IN_CI: u64 = 200;

#[allow(clippy::disallowed_methods, reason = "the environment chooses the cases, and is no part of a run")]
fn cases() -> Range<u64> {
    let number = |text: &str| text.parse::<u64>().expect("a number");
    if let Ok(case) = std::env::var("PARTITA_LAW_CASE") {
        return number(&case)..number(&case) + 1;
    }
    let Ok(cases) = std::env::var("PARTITA_LAW_CASES") else {
        return 0..if cfg!(debug_assertions) { 6 } else { CASES_IN_CI };
    };
    let (first, end) = cases.split_once("..").unwrap_or(("0", &cases));
    number(first)..number(end)
}

/// The cases of a law that takes the rows of a table in turn. Their number is rounded up, so that all rows have equally many.
fn cases_of_rows(rows: usize) -> Range<u64> {
    let Range { start, end } = cases();
    start..if end - start > 1 { start + (end - start).next_multiple_of(rows as u64) } else { end }
}

/// Checks a law for the scenario of each case. The law returns whether its premise held, which it must for a fifth of many cases.
fn for_all(law: impl Fn(&Json) -> bool) {
    for_all_from(generator::scenario, law);
}

/// As [`for_all`], with another generator.
fn for_all_from(generate: impl Fn(u64) -> Json, law: impl Fn(&Json) -> bool) {
    let (mut tested, mut failed) = (0, Vec::new());
    for case in cases() {
        let file = generate(case);
        match catch_unwind(AssertUnwindSafe(|| law(&file))) {
            Ok(is_tested) => tested += usize::from(is_tested),
            Err(_) => {
                println!("case {case}: {file}");
                failed.push(case);
            }
        }
    }
    let all = cases().count();
    assert!(failed.is_empty(), "{} of {all} cases break the law: {failed:?}", failed.len());
    assert!(all < 100 || tested * 5 >= all, "the premise held in only {tested} of {all} cases");
    println!("the premise held in {tested} of {all} cases");
}

fn read(file: &Json) -> Scenario {
    let document = Document::from_value("generated", file).expect("not too deep");
    Scenario::read(&document, &Registry::standard()).unwrap_or_else(|problems| panic!("{problems}"))
}

fn run_with(file: &Json, keep_trace: bool) -> Run {
    let scenario = read(file);
    let run = scenario.run(RunOptions { seed: scenario.seed, keep_trace }).expect("a run");
    assert_eq!(run.ended_early, None);
    run
}

fn run(file: &Json) -> Run {
    run_with(file, false)
}

/// A run with its calls.
fn traced(file: &Json) -> Run {
    run_with(file, true)
}

/// The same scenario without faults and without loss.
fn healthy(file: &Json) -> Json {
    let mut file = file.clone();
    remove(&mut file, &["faults", "swarm"]);
    remove(&mut file["network"], &["loss"]);
    file
}

fn remove(object: &mut Json, names: &[&str]) {
    object.as_object_mut().expect("an object").retain(|name, _| !names.contains(&name.as_str()));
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

/// Asserts that clients see the same in both runs, and that the figures agree, except for those with the given names.
fn assert_alike(one: &Run, other: &Run, except: &[&str]) {
    let (ours, theirs) = (&one.history().operations, &other.history().operations);
    if let Some((ours, theirs)) = ours.iter().zip(theirs).find(|(ours, theirs)| ours != theirs) {
        panic!("the first operation that differs:\n{ours:?}\n{theirs:?}");
    }
    assert_eq!(ours.len(), theirs.len());
    let only_in = |run: &Run, other: &Run| -> Vec<Figure> {
        let is_shared = |figure: &&Figure| {
            // An idle guard has figures of its own, all of them zero.
            let is_zero = matches!(figure.quantity, Quantity::Count(0) | Quantity::Share(0) | Quantity::Nothing);
            except.contains(&figure.name) || other.figures.contains(figure) || is_zero
        };
        run.figures.iter().filter(|figure| !is_shared(figure)).cloned().collect()
    };
    assert_eq!(only_in(one, other), only_in(other, one));
}
