//! Summaries of the measured data in a scenario, by which a user can notice a wrong column or unit.

use std::collections::BTreeMap;

use partita_check::counted;
use partita_host::SizeKind;
use partita_kernel::{Gather, Span, SplitMix64, Time};
use partita_load::RequestLog;

use crate::format::distribution::samples;
use crate::model::client::SIZES;
use crate::model::scenario::Scenario;
use crate::reader::document::Document;
use crate::reader::input::object;

/// Returns a line for each distribution of samples, for each log and for the round trips, which begins with its JSON Pointer.
pub fn summaries_of_data(scenario: &Scenario) -> Vec<String> {
    let mut lines = Vec::new();
    for setting in scenario.indexed().all().filter(|it| it.name == "samples" && it.value.get("values").is_some()) {
        let document = Document::without_text(setting.value);
        if let Some(reading) = object(samples).read(&document, &mut document.problems()) {
            lines.push(format!("{}: {}", setting.pointer, of_samples(reading.value)));
        }
    }

    for client in &scenario.clients {
        lines.extend(
            client.written.log().map(|log| format!("/clients/{}/arrivals/log: {}", client.name, of_log(log))),
        );
    }
    if scenario.resolved["network"].get("round_trips").is_some() {
        lines.extend(of_round_trips(scenario).map(|line| format!("/network/round_trips: {line}")));
    }
    lines
}

/// Describes the nearest and the farthest pair of the scenario's zones, by one draw of each direction.
fn of_round_trips(scenario: &Scenario) -> Option<String> {
    let mut trips = BTreeMap::new();
    let links: BTreeMap<_, _> = scenario.zone_links.iter().map(|(from, to, link)| ((from.0, to.0), link)).gather();
    for ((from, to), link) in links.into_iter().filter(|((from, to), _)| from != to) {
        let trip: &mut Span = trips.entry([from.min(to), from.max(to)]).or_default();
        *trip = *trip + link.latency.sample(&mut SplitMix64::new(0));
    }

    let ends = [trips.iter().min_by_key(|it| it.1)?, trips.iter().max_by_key(|it| it.1)?];
    let [nearest, farthest] = ends.map(|(zones, trip)| {
        let [one, other] = zones.map(|zone| &scenario.zones[zone as usize]);
        format!("{trip} between {one} and {other}")
    });
    Some(format!("from {nearest} to {farthest}"))
}

fn of_samples(mut samples: Vec<Span>) -> String {
    samples.sort_unstable();
    let count = samples.len();
    let sum: u128 = samples.iter().map(|sample| u128::from(sample.as_nanos())).sum();
    let mean = Span::from_nanos((sum / count as u128) as u64);
    let [p50, p99, longest] = [50, 99, 100].map(|percent| samples[(count * percent).div_ceil(100) - 1]);
    format!("{}; mean {mean}, p50 {p50}, p99 {p99}, longest {longest}", counted(count, "sample"))
}

fn of_log(log: &RequestLog) -> String {
    let (count, rate) = (log.times.len(), log.mean_rate());
    let last = log.times[count - 1].since(Time::ZERO);
    let mut line = format!("{}, the last at {last}; {rate:.3}/s", counted(count, "request"));

    for (name, kind) in SIZES {
        line.extend(mean_size(log, kind).map(|mean| format!(", mean {name} {mean}")));
    }
    line.extend(log.keys.iter().max().map(|last| format!(", {}", counted(last.0 + 1, "key"))));
    line
}

fn mean_size(log: &RequestLog, kind: SizeKind) -> Option<f32> {
    let sizes = log.sizes.iter().map(|sizes| f64::from(sizes.get(kind)));
    sizes.clone().any(|size| size != 1.0).then(|| (sizes.sum::<f64>() / log.sizes.len() as f64) as f32)
}
