//! The size of a scenario. Shrinking keeps only smaller scenarios, and a natural number cannot decrease forever, so it terminates.

use serde_json::Value;

use partita_kernel::Span;
use partita_scenario::settings::IndexedSetting;

use super::chance::{MOST_LEFT, has_chance};
use super::edit::{members, size, span_at};
use super::roles::{limits, times};

/// The size of a scenario. Sizes are compared field by field, in declaration order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct ScenarioSize {
    /// The number of faults, single messages and operations. A random network counts as the most messages that may
    /// replace it.
    parts: u64,
    /// The number of clients, services and replicas.
    cast: u64,
    /// The number of JSON values in the scenario.
    said: u64,
    /// The sum of the limits of services.
    room: u64,
    /// The duration of the load, rounded to two significant digits.
    duration: Span,
    /// Whether the network's latency differs from the plain one.
    latency: bool,
    /// The total number of significant digits in start times and durations.
    digits: u64,
    /// The sum of all start times and durations, in nanoseconds.
    times: u128,
    /// The number of long numbers in scripts.
    long_numbers: u64,
}

/// The default latency of messages.
pub(super) const PLAIN_LATENCY: &str = "1ms";

impl ScenarioSize {
    pub(super) fn of(index: &IndexedSetting<'_>) -> Self {
        let scenario = index.value;
        let size = size(scenario);
        let chance = if has_chance(index) { MOST_LEFT + 1 } else { 0 };
        let duration = span_at(scenario, "/duration").unwrap_or(Span::MAX);
        let times: Vec<u64> = times(index).map(|(_, time)| time).chain([duration]).map(Span::as_nanos).collect();
        Self {
            parts: (size.faults + size.messages + size.operations + chance) as u64,
            cast: (size.clients + members(&scenario["services"]).count()) as u64 + size.replicas,
            said: said(scenario),
            room: limits(index).iter().map(|limit| limit.value).sum(),
            duration: coarse(duration),
            latency: scenario["network"]["latency"] != PLAIN_LATENCY,
            digits: times.iter().map(|&nanos| digits(nanos)).sum(),
            times: times.iter().map(|&nanos| u128::from(nanos)).sum(),
            long_numbers: long_numbers(&scenario["clients"]),
        }
    }
}

/// Counts the JSON values in `value`, including objects and arrays.
fn said(value: &Value) -> u64 {
    1 + match value {
        Value::Array(items) => items.iter().map(said).sum(),
        Value::Object(entries) => entries.values().map(said).sum(),
        _ => 0,
    }
}

/// Rounds a duration up to two significant digits.
pub(super) fn coarse(length: Span) -> Span {
    let nanos = length.as_nanos();
    let unit = 10u64.pow(nanos.checked_ilog10().unwrap_or(0).saturating_sub(1));
    Span::from_nanos(nanos.div_ceil(unit).saturating_mul(unit))
}

/// Counts the digits of a number, ignoring trailing zeros.
fn digits(mut number: u64) -> u64 {
    while number > 0 && number.is_multiple_of(10) {
        number /= 10;
    }
    number.checked_ilog10().map_or(0, |log| u64::from(log) + 1)
}

/// A number from this size on is hard to read.
pub(super) const LONG: u64 = 1_000_000;

/// Counts the long numbers in a part of a scenario.
fn long_numbers(value: &Value) -> u64 {
    match value {
        Value::Array(items) => items.iter().map(long_numbers).sum(),
        Value::Number(number) => (number.as_u64() >= Some(LONG)).into(),
        _ => members(value).map(|(_, member)| long_numbers(member)).sum(),
    }
}
