//! The latencies between zones, from a matrix of measured round trips.

use std::collections::BTreeMap;

use partita_host::{Link, MOST_ZONES, ZoneId};
use partita_kernel::{Gather, Sampler, Span};

use crate::format::series::{self, series, span_of};
use crate::format::tables::declare_source;
use crate::reader::input::{Fields, Spanned, name, non_empty_list};
use crate::reader::problem::{Problem, Problems, listed};
use crate::reader::table_loader::TableKind;

/// The value of a pair that was not measured.
const HOLE: &str = "-";

#[derive(Clone, Debug)]
pub(crate) struct RoundTrips {
    zones: Vec<String>,
    /// Row by row, the measurements of each pair. A hole has none.
    cells: Vec<Vec<Span>>,
}

pub(super) fn round_trips(fields: &mut Fields<'_>) -> Option<RoundTrips> {
    let zones = fields.maybe("zones", "The names of the rows, and of the columns.", non_empty_list(name()));
    let values = fields.maybe(
        "values",
        "The round trips, row by row, as a list or in one string with spaces. `-` is a hole, and `71,74` are two samples.",
        series(),
    );
    let unit = series::unit(fields);
    let doc = "Instead of these lists: a matrix, a list of pairs, or a folder with a list for each zone, relative to the scenario.";
    declare_source(fields, TableKind::RoundTrips, doc)?;

    let (values, unit) = series::required(fields, ("values", values?), unit?)?;
    let cell = |word: &str| match word {
        HOLE => Some(Vec::new()),
        _ => word.split(',').map(|number| span_of(number, unit)).collect(),
    };
    let cells = values.parse(fields, ("values", "a round trip"), cell)?;

    let zones = zones?.unwrap_or_default();
    if zones.len() > MOST_ZONES || cells.len() != zones.len().pow(2) {
        let says = format!("{} \"zones\", of at most {MOST_ZONES}, need {} values", zones.len(), zones.len().pow(2));
        fields.refuse("values", format!("{says}, but there are {}", cells.len()));
        return None;
    }
    Some(RoundTrips { zones, cells })
}

impl RoundTrips {
    /// Returns the one-way latency from one zone of the matrix to another. If only the way back was measured, it stands for both.
    fn latency(&self, from: usize, to: usize) -> Option<Sampler> {
        let [there, back] =
            [(from, to), (to, from)].map(|(row, column)| &self.cells[row * self.zones.len() + column]);
        let measured = if there.is_empty() { back } else { there };
        Sampler::samples(measured.iter().map(|trip| Span::from_nanos(trip.as_nanos() / 2)).collect()).ok()
    }
}

/// Returns the links between the `zones` of a scenario. Within a zone that has no measurement, the base link applies.
pub(super) fn links(
    Spanned { value: matrix, place }: &Spanned<RoundTrips>,
    zones: &[String],
    base: &Link,
    problems: &mut Problems,
) -> BTreeMap<(ZoneId, ZoneId), Link> {
    let known = || matrix.zones.iter().map(String::as_str);
    let rows: BTreeMap<_, _> = known().zip(0..).gather();
    let mut links = BTreeMap::new();
    if let Some(unknown) = zones.iter().find(|zone| !rows.contains_key(zone.as_str())) {
        let says = match unknown.as_str() {
            "" => r#"round trips need zones: name them in "hosts.zones", as in { "eu": {}, "us": {} }"#.to_owned(),
            _ => format!("the zone \"{unknown}\" has no round trips"),
        };
        problems.add(Problem::new(place, says).help(format!("the table has {}", listed(known()))));
        return links;
    }

    for (from, one) in (0..).zip(zones) {
        for (to, other) in (0..).zip(zones) {
            if let Some(latency) = matrix.latency(rows[one.as_str()], rows[other.as_str()]) {
                let mut link = base.clone();
                link.latency = latency;
                links.insert((ZoneId(from), ZoneId(to)), link);
            } else if from < to {
                let says = format!("there is no round trip between \"{one}\" and \"{other}\"");
                problems.add(Problem::new(place, says).help("add it to the table, or leave out one of these zones"));
                return links;
            }
        }
    }
    links
}
