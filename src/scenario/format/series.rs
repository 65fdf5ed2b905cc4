//! Series of measured values. A long one is a single string, because a million values of JSON would slow down every search.

use serde_json::Value;

use partita_kernel::Span;

use crate::format::tables::UNIT;
use crate::reader::input::{Fields, Shape, anything, either, list, text};
use crate::reader::problem::quoted;
use crate::reader::units::{measured_nanos, time_unit};

/// The values of a series as they are written, with white space between them.
pub(super) struct Series(String);

/// A list, or a string with spaces between the values.
pub(super) fn series() -> Shape<Series> {
    let word = |item: &Value| item.as_str().map_or_else(|| item.to_string(), str::to_owned);
    either(text(), list(anything()).map(move |items| items.iter().map(word).collect::<Vec<_>>().join(" ")))
        .map(Series)
}

impl Series {
    /// Parses each value, or reports the first that is not `expected` at the field `name`.
    pub(super) fn parse<'s, T>(
        &'s self,
        fields: &mut Fields<'_>,
        (name, expected): (&str, &str),
        parse: impl Fn(&'s str) -> Option<T>,
    ) -> Option<Vec<T>> {
        let mut values = Vec::new();
        for word in self.0.split_ascii_whitespace() {
            let Some(value) = parse(word) else {
                fields.refuse(name, format!("value {} is not {expected}: {}", values.len() + 1, quoted(word)));
                return None;
            };
            values.push(value);
        }
        Some(values)
    }
}

pub(super) const A_TIME: &str = "a number of units from 0 to 584 years";

pub(super) fn span_of(number: &str, unit: Span) -> Option<Span> {
    Some(Span::from_nanos(measured_nanos(number, unit)?.try_into().ok()?))
}

/// Reads the unit of a series. A file may do without one, but then its loader has added it.
pub(super) fn unit(fields: &mut Fields<'_>) -> Option<Option<Span>> {
    let doc = "The unit of plain numbers, such as `ms`, or their tick, such as `100ns`.";
    fields.maybe(UNIT, doc, text().try_map(|it| time_unit(&it)))
}

/// Returns a series and its unit, or reports the one that is missing.
pub(super) fn required(
    fields: &mut Fields<'_>,
    (name, series): (&str, Option<Series>),
    unit: Option<Span>,
) -> Option<(Series, Span)> {
    match (&series, unit) {
        (None, _) => fields.refuse("", format!("write either {} or a \"file\"", quoted(name))),
        (_, None) => fields.refuse("", format!("{} needs a \"unit\", such as \"ms\"", quoted(name))),
        _ => {}
    }
    series.zip(unit)
}
