//! The irrelevant parts of a scenario: those that the original has and the shrunk one lacks.

use std::collections::BTreeSet;

use serde_json::Value;

use partita_kernel::Gather;
use partita_load::SURGE;
use partita_scenario::{duration as parse_duration, escaped};

use super::edit::{Scripted, kinds, limits, members, names_at, scripts, size};
use super::task::Size;

/// Returns the removed parts, in a few words each. `resolved` is the smaller scenario with its defaults.
pub(super) fn irrelevant(original: &Value, smaller: &Value, resolved: &Value) -> Vec<String> {
    let mut said = Vec::new();
    let (mut families, left) = (families(original), families(smaller));
    // The operations of a surge are in the scripts, so the surge may matter although its fault is gone.
    let is_of_surge = |(_, operation): &Scripted| operation["number"].as_u64().is_some_and(|number| number >= SURGE);
    let has_surge = scripts(smaller).iter().any(is_of_surge) && families.remove("surge");
    let gone: Vec<_> = families.difference(&left).map(String::as_str).collect();
    // Single messages may have taken the place of a fault.
    if !gone.is_empty() && size(smaller).faults > 0 && size(smaller).messages == 0 {
        said.push(format!("{} faults", gone.join(", ")));
    }
    let (before, after) = (size(original), size(smaller));
    said.extend(counts(before, if has_surge { Size { faults: before.faults, ..after } } else { after }));
    for (pointer, limit, _) in limits(original) {
        let lower = smaller.pointer(&pointer).and_then(Value::as_u64).filter(|&lower| lower < limit);
        said.extend(lower.map(|lower| format!("the size of {pointer} ({lower} for {limit})")));
    }
    let length = |scenario: &Value| scenario["duration"].as_str().and_then(|text| parse_duration(text).ok());
    if let (Some(full), Some(end)) = (length(original), length(smaller))
        && end < full
    {
        said.push(format!("what happens after {end}"));
    }
    said.extend(network(&original["network"], &smaller["network"]));
    let names = ["hosts", "ties", "scheduling", "warm_up", "final_reads"];
    let was_set =
        |name: &&str| original[*name] != smaller[*name] && smaller[*name].is_null() && !is_plain(&original[*name]);
    said.extend(names.into_iter().filter(was_set).map(|name| format!("\"{name}\"")));
    match &reset_settings(original, smaller, resolved)[..] {
        [] => {}
        [only] => said.push(format!("the setting {only}")),
        several => said.push(format!("the settings {}", several.join(", "))),
    }
    said
}

/// Returns the pointers of the settings that the remaining parts have lost, and whose defaults differ from the original values.
fn reset_settings(original: &Value, smaller: &Value, resolved: &Value) -> Vec<String> {
    let below = |pointer: &str| -> Vec<String> {
        names_at(original, pointer).iter().map(|name| format!("{pointer}/{}", escaped(name))).collect()
    };
    let parts = [below("/services"), kinds(original), below("/clients")].concat();
    let of_parts = parts.iter().filter(|part| smaller.pointer(part).is_some()).flat_map(|part| below(part));
    let top = ["/settle", "/heal", "/limits"].map(str::to_owned).into_iter().chain(below("/maybe"));
    let is_reset = |pointer: &String| {
        let [before, after] = [original, resolved].map(|it| it.pointer(pointer).unwrap_or(&Value::Null));
        smaller.pointer(pointer).is_none() && before != after && !pointer.ends_with("/note")
    };
    of_parts.chain(top).filter(is_reset).collect()
}

fn counts(before: Size, after: Size) -> impl Iterator<Item = String> {
    let counts = [
        (before.faults as u64, after.faults as u64, "faults"),
        (before.operations as u64, after.operations as u64, "operations"),
        (before.clients as u64, after.clients as u64, "clients"),
        (before.replicas, after.replicas, "replicas"),
    ];
    let gone = |&(before, after, _): &(u64, u64, &str)| after < before;
    counts.into_iter().filter(gone).map(|(before, after, what)| match after {
        0 => format!("all {what}"),
        _ => format!("{} of {before} {what}", before - after),
    })
}

/// The families of a scenario's faults.
fn families(scenario: &Value) -> BTreeSet<String> {
    let faults = scenario["faults"].as_array().into_iter().flatten();
    let family =
        |fault: &Value| members(fault).find(|(_, settings)| settings.is_object()).map(|(family, _)| family.clone());
    faults.filter_map(family).gather()
}

/// What is different about links.
fn network(original: &Value, smaller: &Value) -> Vec<String> {
    let mut said = Vec::new();
    if original["latency"].is_object() && smaller["latency"].is_string() {
        said.push("the distribution of latency".to_owned());
    }
    let others = members(original).filter(|(name, value)| *name != "latency" && !is_plain(value));
    said.extend(
        others.filter(|(name, _)| smaller.get(name).is_none_or(is_plain)).map(|(name, _)| format!("{name} of links")),
    );
    said
}

/// Whether a setting is what it is by default.
fn is_plain(value: &Value) -> bool {
    match value {
        Value::Null => true,
        Value::Bool(value) => !value,
        Value::Number(number) => number.as_f64() == Some(0.0),
        Value::String(text) => matches!(&**text, "0s" | "first_in_first_out"),
        Value::Array(list) => list.is_empty(),
        Value::Object(object) => object.values().all(is_plain),
    }
}
