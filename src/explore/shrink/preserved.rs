//! The limits of shrinking that need no run: a smaller scenario must not ask more of the system than the original does.

use serde_json::Value;

use partita_check::Class;
use partita_check::finding::Finality;
use partita_kernel::Span;
use partita_scenario::Scenario;
use partita_scenario::settings::{IndexedSetting, Outline, Part};

use super::super::row::Failure;
use super::edit::{SHORTEST, is_of_message, names_check, span_at};
use super::measure::coarse;
use super::pins::Pin;
use super::roles::times;

/// The parts of the original scenario that every smaller one keeps.
pub(super) struct Preserved {
    /// Whether the settings of services and clients stay. A setting that the failure does not need may be one that its repair needs.
    pub(super) keeps_system: bool,
    /// Whether no later event could undo the violation.
    pub(super) is_final: bool,
    /// The lower bound of `duration`.
    pub(super) shortest: Span,
    /// The upper bounds of times, if the failure may be one of the final state.
    latest: Option<Timing>,
    pins: Vec<Pin>,
}

impl Preserved {
    pub(super) fn new(
        original: &Value,
        outline: &Outline,
        failure: &Failure,
        finality: Finality,
        mut pins: Vec<Pin>,
    ) -> Self {
        let keeps_system = [Class::Crash, Class::Safety, Class::Liveness].iter().any(|it| it.name() == failure.class);
        let needs_recovery = keeps_system && finality != Finality::Irrevocable;
        if needs_recovery {
            pins.extend(liveness_expectations(original));
        }
        let span_of = |pointer| span_at(original, pointer).unwrap_or_default();
        let keeps_duration = needs_recovery || pins.iter().any(|pin| pin.overlaps("/duration"));
        let shortest = if keeps_duration { Span::MAX } else { coarse(span_of("/warm_up") + SHORTEST) };
        let latest = needs_recovery.then(|| {
            let timing = Timing::of(original, outline);
            // Single messages take the place of random latencies, so the original may have none.
            let half_of_settle = Span::from_nanos(span_of("/settle").as_nanos() / 2);
            let latency = timing.latency.or(Some(Span::MAX));
            Timing { delay: timing.delay.max(half_of_settle), latency, ..timing }
        });

        let is_proven = failure.class == Class::Safety.name() && finality == Finality::ProvenByEpilogue;
        let is_final = is_proven || keeps_system && !needs_recovery;
        Self { keeps_system, is_final, shortest: shortest.min(span_of("/duration")), latest, pins }
    }

    /// Whether the failure may be one of the final state, so that the system keeps its time and its means to recover.
    pub(super) const fn needs_recovery(&self) -> bool {
        self.latest.is_some()
    }

    pub(super) fn is_pinned(&self, pointer: &str) -> bool {
        self.pins.iter().any(|pin| pin.overlaps(pointer))
    }

    pub(super) fn admits(&self, candidate: &Value, outline: &Outline) -> bool {
        self.pins.iter().all(|pin| pin.is_in(candidate))
            && self.latest.as_ref().is_none_or(|latest| Timing::of(candidate, outline).is_within(latest))
    }
}

/// Pins the expectations of liveness. Their reads can repair replicas, and the run lasts until they are answered.
fn liveness_expectations(scenario: &Value) -> Vec<Pin> {
    let of_list = |list: &'static str| {
        let expectations = scenario.pointer(list).and_then(Value::as_array).into_iter().flatten().enumerate();
        let of_liveness = expectations.filter(|(_, expectation)| names_check(expectation, "liveness"));
        of_liveness.filter_map(move |(index, _)| Pin::new(&format!("{list}/{index}"), scenario, scenario).ok())
    };
    Scenario::EXPECTATION_LISTS.into_iter().flat_map(of_list).collect()
}

/// The times of a scenario that decide how long its system has to recover.
struct Timing {
    /// The planned end of the last fault.
    fault: Span,
    /// The start of the last operation.
    operation: Span,
    /// The longest delay of a single message or its duplicate.
    delay: Span,
    /// The latency of the network, if it is constant.
    latency: Option<Span>,
}

impl Timing {
    fn of(scenario: &Value, outline: &Outline) -> Self {
        let index = IndexedSetting::of(scenario, outline);
        let latest_end = |part: Part, of_messages: bool| {
            let events = index.parts(part).filter(|event| is_of_message(event.value) == of_messages);
            events.map(|event| times(event).fold(Span::ZERO, |sum, (_, time)| sum + time)).max().unwrap_or_default()
        };
        Self {
            fault: latest_end(Part::Fault, false),
            operation: latest_end(Part::Operation, false),
            delay: latest_end(Part::Fault, true),
            latency: span_at(scenario, "/network/latency"),
        }
    }

    fn is_within(&self, bounds: &Self) -> bool {
        self.fault <= bounds.fault
            && self.operation <= bounds.operation
            && self.delay <= bounds.delay
            && self.latency <= bounds.latency
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::super::edit::with;
    use super::super::tests::standard_outline;
    use super::*;

    #[test]
    fn only_a_failure_of_the_final_state_keeps_its_time_to_recover() {
        let original = json!({
            "duration": "10s", "warm_up": "1s", "settle": "2s", "network": { "latency": "100us" },
            "clients": { "a": { "operations": { "script": [{ "at": "1500ms" }] } } },
            "faults": [{ "pause": { "at": "1s", "for": "1500ms" } }, { "message": { "delay": "100ms" } }],
            "hypothesis": { "always": ["convergence", { "liveness": { "within": "5s" } }] },
        });
        let outline = standard_outline();
        let preserved = |check: &str, finality| {
            let failure = Failure { check: check.into(), service: None, class: "safety".into(), anomaly: None };
            Preserved::new(&original, &outline, &failure, finality, Vec::new())
        };
        let eventual = preserved("convergence", Finality::Revocable);
        let irrevocable = preserved("linearizable", Finality::Irrevocable);
        assert_eq!([eventual.shortest, irrevocable.shortest], [10_000, 1_100].map(Span::from_millis));
        for (pointer, harmless, harmful) in [
            ("/faults/0/pause/for", json!("1s"), json!("2s")),
            ("/faults/1/message/delay", json!("1s"), json!("2s")),
            ("/clients/a/operations/script/0/at", json!("1s"), json!("2s")),
            ("/network/latency", json!("50us"), json!("1ms")),
            ("/hypothesis/always", json!([original["hypothesis"]["always"][1]]), json!(["convergence"])),
        ] {
            let [harmless, harmful] = [harmless, harmful].map(|value| with(&original, pointer, value));
            assert!(eventual.admits(&harmless, &outline) && !eventual.admits(&harmful, &outline), "{pointer}");
            assert!(irrevocable.admits(&harmful, &outline), "{pointer}");
        }
    }
}
