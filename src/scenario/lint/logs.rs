//! Logs that do not fit the duration of a run, and steps that wait for sizes which no client has.

use partita_kernel::{Span, Time};

use crate::model::client::SIZES;
use crate::model::scenario::Scenario;
use crate::reader::problem::{Place, Problem, quoted};

/// Adds the warnings about the clients that are written at these places.
pub(crate) fn warn(scenario: &mut Scenario, places: &[&Place]) {
    let duration = scenario.duration;
    let mut warnings = Vec::new();
    for (client, place) in scenario.clients.iter().zip(places) {
        let Some(log) = client.written.log().filter(|log| !log.repeats && log.steady_rate.is_none()) else {
            continue;
        };
        let (name, sent, all) = (quoted(&client.name), log.count_before(Time::ZERO + duration), log.times.len());
        let whole = Span::from_secs(log.times[all - 1].as_nanos() / 1_000_000_000 + 1);

        if sent < all as u64 {
            let says = format!(
                "{name} sends only {sent} of the {all} requests of its log, because \"duration\" is {duration}"
            );
            warnings
                .push(Problem::new(place, says).help(format!("raise it to {whole}, or choose a part with \"for\"")));
        } else if log.length.max(whole).times(2) < duration {
            let says = format!("the log of {name} ends within {whole}, but \"duration\" is {duration}");
            warnings.push(
                Problem::new(place, says).help("check its \"unit\", lower \"duration\", or add \"repeat\": true"),
            );
        }
    }

    for (name, kind) in SIZES {
        let mut declarations = scenario.services.iter().map(|service| service.what.declaration());
        let mut sizes = scenario.clients.iter().flat_map(|client| client.written.all_sizes());
        if let Some(place) = places.first()
            && declarations.any(|it| !it.time_per_unit[kind as usize].is_zero())
            && sizes.all(|sizes| sizes.get(kind) == 1.0)
        {
            let says = format!("a step takes its time per \"{name}\", but that is 1 for every request");
            warnings.push(Problem::new(place, says).help(format!("give a client, or its log, a \"{name}\"")));
        }
    }
    warnings.into_iter().for_each(|warning| scenario.warnings.add(warning));
}
