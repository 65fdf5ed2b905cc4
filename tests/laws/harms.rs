//! The table of planted harms, with at least one for each expectation.
//!
//! A row builds a healthy system in random surroundings, and names one fault or setting that harms it. The row also computes, without
//! the expectation's checker, how much harm a run has suffered.

mod callers;
mod contracts;
pub mod evidence;
mod load;
mod reads;
mod state;
mod transactions;
mod volatile;

use std::collections::BTreeSet;

use partita::scenario::{Registry, Run, Scenario};
use serde_json::{Value as Json, json};

use super::generator::surroundings::Surroundings;
use crate::support;

/// The id of the harmful fault.
pub const HARMFUL_FAULT: &str = "harm";

/// What harms a system.
#[derive(Clone, Debug)]
pub enum Cause {
    /// A fault, as in a scenario file.
    Fault(Json),
    /// Another value at a JSON Pointer.
    Setting(&'static str, Json),
}

/// What a run shows, computed from its history, its calls or its trees of requests.
#[derive(Clone, Copy, Debug)]
pub struct Tally {
    /// The harm that is certain, in the unit of the expectation: a count, seconds, or the share that is bad.
    pub harm: f64,
    /// The number of items that the check has to account for; `None` if it counts none.
    pub population: Option<usize>,
}

impl Tally {
    fn count(harm: usize, population: usize) -> Self {
        Self { harm: harm as f64, population: Some(population) }
    }

    fn share(bad: usize, population: usize) -> Self {
        Self { harm: bad as f64 / population.max(1) as f64, population: Some(population) }
    }

    const fn peak(harm: f64) -> Self {
        Self { harm, population: None }
    }
}

/// A row of the table.
pub struct Harm {
    pub name: &'static str,
    /// The expectation, as in a scenario file.
    pub clause: Json,
    /// The largest [harm](Tally::harm) that the expectation allows.
    pub limit: f64,
    /// Builds the healthy system, and returns what harms it.
    build: fn(&mut Surroundings) -> Cause,
    pub tally: fn(&Run) -> Tally,
}

/// The scenarios of one case. Their only expectation is that of the row.
pub struct Planted {
    pub healthy: Json,
    pub harmed: Json,
    pub cause: Cause,
}

impl Harm {
    fn new(
        name: &'static str,
        (clause, limit): (Json, f64),
        build: fn(&mut Surroundings) -> Cause,
        tally: fn(&Run) -> Tally,
    ) -> Self {
        Self { name, clause, limit, build, tally }
    }

    pub fn expectation(&self) -> &str {
        self.clause.as_object().and_then(|clause| clause.keys().find(|name| *name != "of")).expect("an expectation")
    }

    pub fn plant(&self, case: u64) -> Planted {
        let mut surroundings = Surroundings::new(case);
        let cause = (self.build)(&mut surroundings);
        let mut healthy = surroundings.file;
        healthy["hypothesis"] = json!({ "always": [self.clause] });
        let mut harmed = healthy.clone();
        match cause.clone() {
            Cause::Fault(mut fault) => {
                fault["id"] = json!(HARMFUL_FAULT);
                harmed["faults"].as_array_mut().expect("a list").push(fault);
            }
            Cause::Setting(pointer, value) => *harmed.pointer_mut(pointer).expect("a setting") = value,
        }
        Planted { healthy, harmed, cause }
    }
}

pub fn table() -> Vec<Harm> {
    let subjects = [callers::harms, load::harms, reads::harms, state::harms, transactions::harms, contracts::harms];
    subjects.into_iter().flat_map(|harms| harms()).collect()
}

/// The built-in kinds, and one for the contracts that none of them offers.
pub fn registry() -> Registry {
    volatile::add_to(Registry::standard())
}

/// Runs a scenario of the table with its trace, which tallies need.
pub fn run(file: &Json) -> Run {
    let scenario = support::read_with(file, &registry());
    support::run_traced(&scenario, scenario.seed)
}

/// A fault that takes replicas down for half of the load.
fn outage(targets: Json, is_silent: bool) -> Cause {
    Cause::Fault(json!({ "crash": { "where": targets, "silent": is_silent, "at": "2s", "for": "1500ms" } }))
}

/// A fault that restarts the store `db`, or one of its shards, with empty disks.
fn wipe(surroundings: &mut Surroundings) -> Cause {
    Cause::Fault(json!({ "restart": { "where": surroundings.group("db"), "disk_keeps": "wiped", "at": "2500ms" } }))
}

#[test]
fn every_expectation_has_a_planted_harm() {
    let schema = Scenario::plain_schema(&Registry::standard());
    let forms = schema["$defs"]["expectation"]["anyOf"].as_array().expect("forms");
    let fields = forms.iter().find_map(|form| form["properties"].as_object()).expect("fields");
    let known = fields.keys().map(String::as_str).filter(|name| !["of", "endpoint", "shard", "note"].contains(name));
    let table = table();
    assert_eq!(table.iter().map(Harm::expectation).collect::<BTreeSet<_>>(), known.collect());
}
