//! The varied values of a sweep in tables and on axes: named parameters, and the numbers behind values with a unit.

use serde_json::Value;

use crate::scenario::{duration, per_second};

use super::many::PointSummary;
use super::values::plain;

/// Returns the name of the parameter or variant that a pointer sets, or else the pointer.
pub(super) fn dimension_name(pointer: &str) -> &str {
    let parameter = pointer.strip_prefix("/parameters/").filter(|name| !name.contains('/'));
    parameter.unwrap_or(if pointer == "/variant" { "variant" } else { pointer })
}

/// Returns the values of a point in words: `rate = "10/s", /network/loss = 0.1`.
pub(crate) fn point_name(values: &[(String, String)]) -> String {
    let set = values.iter().map(|(pointer, value)| format!("{} = {value}", dimension_name(pointer)));
    set.collect::<Vec<_>>().join(", ")
}

/// Returns the number that a JSON text stands for, and the suffix for its unit in a header.
fn amount(json: &str) -> Option<(f64, &'static str)> {
    match serde_json::from_str(json).ok()? {
        Value::Number(number) => Some((number.as_f64()?, "")),
        Value::String(text) => {
            // The exponent keeps 7% at exactly 0.07.
            let share = text.strip_suffix('%').and_then(|number| format!("{}e-2", number.trim()).parse().ok());
            let time = || duration(&text).ok().map(|span| (span.as_nanos() as f64, "_ns"));
            share.map(|share| (share, "")).or_else(time).or_else(|| Some((per_second(&text)?, "_per_s")))
        }
        _ => None,
    }
}

/// Returns the numbers of these values and their suffix, if all are numbers of one kind.
pub(super) fn amounts<'a>(values: impl Iterator<Item = &'a str>) -> Option<(Vec<f64>, &'static str)> {
    let amounts: Vec<_> = values.map(amount).collect::<Option<_>>()?;
    let &(_, unit) = amounts.first()?;
    amounts.iter().all(|it| it.1 == unit).then(|| (amounts.iter().map(|it| it.0).collect(), unit))
}

/// The columns that identify the point of a sweep in each row of a table. A named parameter has plain numbers, with
/// the unit in its header.
pub(super) struct VariedColumns(Vec<(String, Vec<String>)>);

impl VariedColumns {
    /// `values` has the JSON texts of each point, in the order of `pointers`.
    pub(super) fn new(pointers: &[String], values: &[Vec<String>]) -> Self {
        let column = |(place, pointer): (usize, &String)| {
            let (name, texts) =
                (dimension_name(pointer), values.iter().map(|it| it.get(place).map_or("", String::as_str)));
            match amounts(texts.clone()).filter(|_| name != pointer) {
                Some((numbers, unit)) => (format!("{name}{unit}"), numbers.iter().map(f64::to_string).collect()),
                None => (name.to_owned(), texts.map(plain).collect()),
            }
        };
        Self(pointers.iter().enumerate().map(column).collect())
    }

    pub(super) fn of_points(points: &[PointSummary]) -> Self {
        Self::of_values(points.iter().map(|point| point.values.as_slice()))
    }

    pub(super) fn of_values<'a>(points: impl Iterator<Item = &'a [(String, String)]>) -> Self {
        let (pointers, values): (Vec<Vec<_>>, Vec<Vec<_>>) = points.map(|it| it.iter().cloned().unzip()).unzip();
        Self::new(pointers.first().map_or(&[], Vec::as_slice), &values)
    }

    /// Returns the whole header of a table, with these columns between others. A parameter that has the name of another column gets a prefix.
    pub(super) fn header(&self, before: &[&str], after: &[&str]) -> Vec<String> {
        let is_taken = |header: &str| before.contains(&header) || after.contains(&header);
        let own = self.0.iter().map(|(it, _)| if is_taken(it) { format!("parameter_{it}") } else { it.clone() });
        let owned = |names: &[&str]| names.iter().map(|&name| name.to_owned()).collect::<Vec<_>>();
        [owned(before), own.collect(), owned(after)].concat()
    }

    pub(super) fn cells(&self, point: usize) -> impl Iterator<Item = String> {
        self.0.iter().filter_map(move |(_, cells)| cells.get(point).cloned())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parameters_have_numbers_and_pointers_keep_their_text() {
        let pointers =
            ["/parameters/rate", "/parameters/delay", "/parameters/loss", "/variant", "/duration"].map(String::from);
        let values =
            [["\"30/min\"", "\"2ms\"", "\"7%\"", "\"a\"", "\"1s\""], ["\"2/s\"", "\"1s\"", "0.5", "\"b\"", "\"2s\""]];
        let columns = VariedColumns::new(&pointers, &values.map(|point| point.map(String::from).to_vec()));
        assert_eq!(
            columns.header(&[], &["loss"]),
            ["rate_per_s", "delay_ns", "parameter_loss", "variant", "/duration", "loss"]
        );
        assert_eq!(columns.cells(0).collect::<Vec<_>>(), ["0.5", "2000000", "0.07", "a", "1s"]);
        assert_eq!(columns.cells(1).collect::<Vec<_>>(), ["2", "1000000000", "0.5", "b", "2s"]);
    }
}
