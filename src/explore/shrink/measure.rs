//! The size of a scenario. Shrinking keeps only smaller scenarios, and a natural number cannot decrease forever, so it terminates.

use serde_json::Value;

use partita_kernel::Span;

use super::chance::{MOST_LEFT, has_chance};
use super::edit::{LENGTHS, faults, limits, members, size, span, span_at};

/// How much a scenario is: what stands first goes before all that follows.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct ScenarioSize {
    /// Faults, single messages and operations. Chance in the network counts as much as the messages that may take its place.
    parts: u64,
    /// Clients, services and replicas.
    cast: u64,
    /// Everything else that is said: the parts of the text.
    said: u64,
    /// The sum of the limits of services.
    room: u64,
    /// How long operations are started, to two digits.
    duration: Span,
    /// Whether messages take a time of their own.
    latency: bool,
    /// The digits that it takes to say when things happen and for how long.
    digits: u64,
    /// The sum of these instants and lengths, in nanoseconds.
    times: u128,
}

/// What messages take where nothing else is said.
pub(super) const PLAIN_LATENCY: &str = "1ms";

impl ScenarioSize {
    pub(super) fn of(scenario: &Value) -> Self {
        let size = size(scenario);
        let chance = if has_chance(scenario) { MOST_LEFT + 1 } else { 0 };
        let duration = span_at(scenario, "/duration").unwrap_or(Span::MAX);
        let times: Vec<u64> = times(scenario).chain([duration]).map(Span::as_nanos).collect();
        Self {
            parts: (size.faults + size.messages + size.operations + chance) as u64,
            cast: (size.clients + members(&scenario["services"]).count()) as u64 + size.replicas,
            said: said(scenario),
            room: limits(scenario).iter().map(|&(_, value, _)| value).sum(),
            duration: coarse(duration),
            latency: scenario["network"]["latency"] != PLAIN_LATENCY,
            digits: times.iter().map(|&nanos| digits(nanos)).sum(),
            times: times.iter().map(|&nanos| u128::from(nanos)).sum(),
        }
    }
}

/// The values in a text, and the members and lists around them.
fn said(value: &Value) -> u64 {
    1 + match value {
        Value::Array(items) => items.iter().map(said).sum(),
        Value::Object(entries) => entries.values().map(said).sum(),
        _ => 0,
    }
}

/// The instants and lengths of faults and operations.
fn times(scenario: &Value) -> impl Iterator<Item = Span> {
    let of_fault = |fault| members(fault).flat_map(|(_, settings)| members(settings));
    let faults = faults(scenario).flat_map(of_fault).filter(|(name, _)| LENGTHS.contains(&name.as_str()));
    let scripts = members(&scenario["clients"]).flat_map(|(_, client)| client["operations"]["script"].as_array());
    let operations = scripts.flatten().map(|operation| &operation["at"]);
    faults.map(|(_, value)| value).chain(operations).filter_map(span)
}

/// A length rounded up to two digits.
pub(super) fn coarse(length: Span) -> Span {
    let nanos = length.as_nanos();
    let unit = 10u64.pow(nanos.checked_ilog10().unwrap_or(0).saturating_sub(1));
    Span::from_nanos(nanos.div_ceil(unit).saturating_mul(unit))
}

/// The digits of a number without the zeros at its end.
fn digits(mut number: u64) -> u64 {
    while number > 0 && number.is_multiple_of(10) {
        number /= 10;
    }
    number.checked_ilog10().map_or(0, |log| u64::from(log) + 1)
}
