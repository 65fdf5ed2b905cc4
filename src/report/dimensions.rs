//! The varied values of a sweep in tables and on axes: named parameters, and the numbers behind values with a unit.

use serde_json::Value;

use partita_scenario::{duration, per_second};

use super::many::PointSummary;
use super::values::plain;

/// Returns the name of the parameter or variant that a pointer sets, or else the pointer.
pub(super) fn dimension_name(pointer: &str) -> &str {
    let parameter = pointer.strip_prefix("/parameters/").filter(|name| !name.contains('/'));
    parameter.unwrap_or(if pointer == "/variant" { "variant" } else { pointer })
}

/// Returns the values of a point in words: `rate = "10/s", /network/loss = 0.1`.
pub fn point_name(values: &[(String, String)]) -> String {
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
            let (sign, magnitude) = text.strip_prefix('-').map_or((1.0, text.as_str()), |rest| (-1.0, rest));
            let time = || duration(magnitude).ok().map(|span| (sign * span.as_nanos() as f64 + 0.0, "_ns"));
            let drift = || Some((text.strip_suffix("ppm")?.trim().parse().ok()?, "_ppm"));
            let rate = || Some((per_second(&text)?, "_per_s"));
            share.map(|share| (share, "")).or_else(time).or_else(drift).or_else(rate)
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
pub(super) struct VariedColumns {
    first: Vec<Column>,
    /// The numbers of signed durations and of drifts. Earlier releases have only their text, which keeps its column.
    last: Vec<Column>,
}

/// A header, and the cell of each point.
type Column = (String, Vec<String>);

impl VariedColumns {
    /// `values` has the JSON texts of each point, in the order of `pointers`.
    pub(super) fn new(pointers: &[String], values: &[Vec<String>]) -> Self {
        let mut columns = Self { first: Vec::new(), last: Vec::new() };
        for (place, pointer) in pointers.iter().enumerate() {
            let name = dimension_name(pointer);
            let texts = values.iter().map(|it| it.get(place).map_or("", String::as_str));
            let as_text = (name.to_owned(), texts.clone().map(plain).collect());
            let parsed = if name == pointer { None } else { amounts(texts) };
            let Some((numbers, unit)) = parsed else {
                columns.first.push(as_text);
                continue;
            };

            let as_numbers = (format!("{name}{unit}"), numbers.iter().map(f64::to_string).collect());
            if unit == "_ppm" || unit == "_ns" && numbers.iter().any(|&number| number < 0.0) {
                columns.first.push(as_text);
                columns.last.push(as_numbers);
            } else {
                columns.first.push(as_numbers);
            }
        }
        columns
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
        let own =
            |(header, _): &Column| if is_taken(header) { format!("parameter_{header}") } else { header.clone() };
        let owned = |names: &[&str]| names.iter().map(|&name| name.to_owned()).collect::<Vec<_>>();
        [owned(before), self.first.iter().map(own).collect(), owned(after), self.last.iter().map(own).collect()]
            .concat()
    }

    /// Returns a whole row for the columns of [`Self::header`].
    pub(super) fn row(
        &self,
        point: usize,
        before: impl IntoIterator<Item = String>,
        after: impl IntoIterator<Item = String>,
    ) -> impl Iterator<Item = String> {
        let cell = move |(_, cells): &Column| cells.get(point).cloned();
        let [first, last] = [&self.first, &self.last].map(|columns| columns.iter().filter_map(cell));
        before.into_iter().chain(first).chain(after).chain(last)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_signed_duration_keeps_its_text_and_gains_a_last_column() {
        let values = ["\"-2ms\"", "\"0s\""].map(|value| vec![value.to_owned()]);
        let columns = VariedColumns::new(&["/parameters/error".to_owned()], &values);
        assert_eq!(columns.header(&["seed"], &["verdict"]), ["seed", "error", "verdict", "error_ns"]);
        let row: Vec<_> = columns.row(0, ["1".to_owned()], ["holds".to_owned()]).collect();
        assert_eq!(row, ["1", "-2ms", "holds", "-2000000"]);
    }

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
        assert_eq!(columns.row(0, [], []).collect::<Vec<_>>(), ["0.5", "2000000", "0.07", "a", "1s"]);
        assert_eq!(columns.row(1, [], []).collect::<Vec<_>>(), ["2", "1000000000", "0.5", "b", "2s"]);
    }
}
