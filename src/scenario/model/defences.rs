//! The guarantees that follow from the way in which a service or a client makes its calls.

use serde_json::Value;

use crate::model::guarantee::Guarantee;
use crate::reader::units::duration;

/// The guards that protect against failures which a scenario may not have. `retry` has guarantees of its own.
const PROTECTIVE_GUARDS: [&str; 8] =
    ["timeout", "circuit_breaker", "bulkhead", "rate_limit", "adaptive_limit", "throttle", "hedge", "fallback"];

/// Returns the guarantees of the guards and of the balancing in the resolved settings of a service or a client.
pub(super) fn defences(settings: &Value) -> Vec<Guarantee> {
    let objects = objects_within(settings);
    let mut guarantees = Vec::new();

    for guards in objects.iter().filter_map(|object| object["guards"].as_array()) {
        let place_of = |kind: &str| guards.iter().rposition(|guard| guard.get(kind).is_some());
        guarantees
            .extend(PROTECTIVE_GUARDS.into_iter().filter(|kind| place_of(kind).is_some()).map(Guarantee::Guard));

        // The first guard of a list is the outermost, and a retry sees only the timeouts within it.
        for (place, guard) in guards.iter().enumerate() {
            let Some(attempts @ 2..) = guard["retry"]["attempts"].as_u64() else { continue };
            guarantees.push(Guarantee::Attempts(attempts));
            guarantees.extend((Some(place) < place_of("timeout")).then_some(Guarantee::RetriedTimeouts));
        }
    }

    let prefers_zone = objects.iter().any(|object| object["prefer_zone"] == true);
    guarantees.extend((!prefers_zone).then_some(Guarantee::CallsAcrossZones));
    guarantees
}

/// Returns the bounds that the settings of a kind put on the detection of failures.
pub(super) fn detection_bounds(settings: &Value) -> Vec<Guarantee> {
    let detectors = [
        &settings["lease"],
        &settings["visibility_timeout"],
        &settings["failover"]["after"],
        &settings["from"]["session_timeout"],
    ];
    let ranges = detectors.into_iter().map(|timeout| [timeout, timeout]);
    let election = [&settings["election_timeout"]["min"], &settings["election_timeout"]["max"]];

    let mut guarantees = Vec::new();
    for range in ranges.chain([election]) {
        let [shortest, longest] = range.map(|timeout| duration(timeout.as_str()?).ok());
        guarantees.extend(shortest.map(Guarantee::ToleratedSilence));
        guarantees.extend(longest.map(Guarantee::Takeover));
    }
    guarantees
}

/// Whether a client, a service or one of their guards may send a write again that has already taken effect.
pub(crate) fn resends_writes(settings: &Value) -> bool {
    objects_within(settings).iter().any(|object| object["resend_writes"] == true)
}

/// Whether a consumer repeats the work for a message after a failure, although that work may have taken effect.
pub(super) fn repeats_failed_work(settings: &Value) -> bool {
    objects_within(settings).iter().any(|object| object["on_failure"] == "retry")
}

/// Returns a value and all values within it, as far as they are objects.
fn objects_within(value: &Value) -> Vec<&Value> {
    match value {
        Value::Object(fields) => std::iter::once(value).chain(fields.values().flat_map(objects_within)).collect(),
        Value::Array(items) => items.iter().flat_map(objects_within).collect(),
        _ => Vec::new(),
    }
}
