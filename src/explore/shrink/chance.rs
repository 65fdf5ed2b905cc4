//! Scenarios in which the fate of messages is random.

use serde_json::Value;

use super::edit::{faults, members};

/// The most message faults that a reader can follow. A random network counts as this many, and is kept if more
/// messages matter.
pub(super) const MOST_LEFT: usize = 8;
/// The fault families that affect single messages at random.
const BY_CHANCE: [&str; 6] = ["loss", "burst_loss", "duplication", "reordering", "corruption", "latency"];
/// The link settings that are probabilities.
const SHARES: [&str; 3] = ["loss", "duplication", "corruption"];

/// Whether the network or the scheduler treats messages randomly.
pub(super) fn has_chance(scenario: &Value) -> bool {
    let of_priorities = scenario.get("scheduling").is_some_and(|scheduling| !scheduling.is_null());
    of_priorities || has_chance_on_links(&scenario["network"]) || faults(scenario).any(is_by_chance)
}

fn has_chance_on_links(settings: &Value) -> bool {
    members(settings).any(|(name, value)| match value {
        Value::Array(links) => links.iter().any(has_chance_on_links),
        Value::Object(_) => name == "latency",
        Value::String(share) => SHARES.contains(&name.as_str()) && !share.starts_with("0%"),
        Value::Number(share) => SHARES.contains(&name.as_str()) && share.as_f64() != Some(0.0),
        _ => false,
    })
}

pub(super) fn is_by_chance(fault: &Value) -> bool {
    BY_CHANCE.iter().any(|family| fault.get(family).is_some())
}
