//! Reads and runs scenarios. A `file` is the JSON of a scenario, and the functions without a registry know the built-in kinds.

use partita::scenario::{Document, Registry, Run, RunOptions, Scenario};
use serde_json::Value as Json;

use super::{files_with_extension, relative_name, text_of};

pub fn document(file: &Json) -> Document {
    Document::from_value("test", file).expect("not too deep")
}

/// Returns the scenario, or its errors as a user sees them.
pub fn try_read_with(file: &Json, registry: &Registry) -> Result<Scenario, String> {
    Scenario::read(&document(file), registry)
        .map(super::time_limit::applied_to)
        .map_err(|problems| problems.to_string())
}

pub fn try_read(file: &Json) -> Result<Scenario, String> {
    try_read_with(file, &Registry::standard())
}

pub fn read_with(file: &Json, registry: &Registry) -> Scenario {
    try_read_with(file, registry).unwrap_or_else(|problems| panic!("{problems}\n{file}"))
}

pub fn read(file: &Json) -> Scenario {
    read_with(file, &Registry::standard())
}

pub fn read_document(document: &Document) -> Scenario {
    Scenario::read(document, &Registry::standard()).unwrap_or_else(|problems| panic!("{problems}"))
}

/// Reads a scenario file of the repository.
pub fn read_path(path: &str) -> Scenario {
    read_document(&document_at(path))
}

fn document_at(path: &str) -> Document {
    Document::parse(path, text_of(path).as_bytes()).unwrap_or_else(|problems| panic!("{problems}"))
}

pub fn run(scenario: &Scenario, seed: u64) -> Run {
    scenario.run(RunOptions { seed, keep_trace: false }).expect("a run")
}

/// Returns a run that keeps its trace, its calls and its gauges.
pub fn run_traced(scenario: &Scenario, seed: u64) -> Run {
    scenario.run(RunOptions { seed, keep_trace: true }).expect("a run")
}

pub fn run_file(file: &Json, seed: u64) -> Run {
    run(&read(file), seed)
}

pub fn run_file_traced(file: &Json, seed: u64) -> Run {
    run_traced(&read(file), seed)
}

/// Returns the sorted names of the bundled scenarios, such as `first/one-node`.
pub fn bundled_names() -> Vec<String> {
    let files = files_with_extension("scenarios", "json");
    let mut names: Vec<_> = files.iter().map(|file| relative_name(&file.with_extension(""), "scenarios")).collect();
    names.sort();
    names
}

pub fn bundled_document(name: &str) -> Document {
    document_at(&format!("scenarios/{name}.json"))
}

pub fn bundled_file(name: &str) -> Json {
    bundled_document(name).tree().to_value()
}

/// Reads a bundled scenario. Each change is a pointer and a JSON text, as for `--set`.
pub fn bundled(name: &str, changes: &[(&str, &str)]) -> Scenario {
    read_document(&bundled_document(name).set_all(changes.iter().copied()).expect(name))
}

/// Runs a bundled scenario with its own seed.
pub fn run_bundled(name: &str, changes: &[(&str, &str)]) -> Run {
    let scenario = bundled(name, changes);
    run(&scenario, scenario.seed)
}

/// Returns the explanation of a check without the sentences on the weakness, with which it begins.
pub fn after_weakness<'c>(_: &Run, check: &'c partita::check::Check) -> &'c str {
    let weakness = check.weakness().to_string();
    check.explanation.strip_prefix(&weakness).expect("the weakness comes first").trim_start()
}

/// Returns the families of faults that none of these faults or nemeses has.
pub fn missing_families<'a>(faults: impl Iterator<Item = &'a Json> + Clone) -> Vec<&'static str> {
    let names = partita_fault::FAMILIES.iter().map(|family| family.name);
    names.filter(|name| faults.clone().all(|fault| fault.get(name).is_none())).collect()
}
