//! The `sweep` part of a scenario, for runs with other values: `"sweep": { "grid": { "/network/loss": [0, 0.1] }, "repeat": 30 }`.

use serde_json::{Value, json};

use crate::model::grid::{Dimension, Grid};
use crate::reader::input::{
    Fields, Role, Shape, Spanned, anything, count, either, list, non_empty_list, object, text, titled,
};
use crate::reader::range::Range;

/// A sweep grid as written in a scenario file.
pub(crate) struct WrittenGrid {
    pub(crate) dimensions: Vec<(Spanned<String>, Vec<Spanned<Value>>)>,
    repeat: u64,
    /// The labels of the file's variants, which are the first dimension.
    pub(crate) variants: Vec<String>,
    pub(crate) plotted: Vec<String>,
}

/// The maximum number of runs for each grid point. A larger number is assumed to be a mistake.
const MOST_REPEATS: u64 = 1 << 32;

pub(crate) fn grid() -> Shape<WrittenGrid> {
    object(|fields| {
        let dimensions = fields.optional(
            "grid",
            "The values to run with, by parameter or JSON Pointer: a list or a range. Every combination is a point of the sweep.",
            titled(either(non_empty_list(anything().spanned()), object(range))),
            json!({}),
        );
        let repeat = fields.optional(
            "repeat",
            "The number of seeds for each combination, from the file's `seed` on.",
            count(1..=MOST_REPEATS).role(Role::Other),
            1,
        );
        let plotted =
            fields.maybe("plot", "Further figures to plot, by their columns in `results.csv`.", list(text()));
        let (dimensions, repeat, plotted) = (dimensions?, repeat?, plotted?.unwrap_or_default());
        Some(WrittenGrid { dimensions, repeat, variants: Vec::new(), plotted })
    })
}

fn range(fields: &mut Fields<'_>) -> Option<Vec<Spanned<Value>>> {
    let from = fields.required("from", "The first value, a number with or without a unit.", anything().spanned());
    let to = fields.required("to", "The last value, if a step meets it.", anything());
    let step = fields.required("step", "The distance between two values.", anything());
    let Spanned { value: from, place } = from?;
    let values = range_values(&from, &to?, &step?).map_err(|says| fields.refuse("", says)).ok()?;
    Some(values.into_iter().map(|value| Spanned { value, place: place.clone() }).collect())
}

/// Returns the values from `from` to `to` in equal steps, in the notation of the file.
///
/// # Errors
/// If the arguments do not form a range; the message explains why.
pub fn range_values(from: &Value, to: &Value, step: &Value) -> Result<Vec<Value>, String> {
    Range::in_steps(from, to, step)
}

impl WrittenGrid {
    /// Returns the grid of a file with these variants.
    pub(crate) fn with_variants(grid: Option<Self>, variants: Vec<String>) -> Option<Self> {
        let alone = || {
            (!variants.is_empty()).then(|| Self {
                dimensions: Vec::new(),
                repeat: 1,
                variants: Vec::new(),
                plotted: Vec::new(),
            })
        };
        grid.or_else(alone).map(|grid| Self { variants, ..grid })
    }
}

/// Returns the pointer for a key of a grid, which is a pointer or the name of a parameter.
pub fn pointer_of(key: &str) -> String {
    match key {
        "variant" => "/variant".to_owned(),
        _ if key.is_empty() || key.contains('/') => key.to_owned(),
        name => format!("/parameters/{name}"),
    }
}

/// Checks that a sweep may vary the value at this pointer.
///
/// # Errors
/// If the sweep itself sets that value; the message explains why.
pub fn check_pointer(pointer: &str) -> Result<(), String> {
    match pointer.split('/').nth(1) {
        Some("sweep") => Err("a grid cannot vary itself".to_owned()),
        Some("seed") => Err("all points use the same seeds: set them by --seeds or \"repeat\"".to_owned()),
        _ => Ok(()),
    }
}

impl From<WrittenGrid> for Grid {
    fn from(WrittenGrid { dimensions, repeat, variants, .. }: WrittenGrid) -> Self {
        let dimension = |(pointer, values): (Spanned<String>, Vec<Spanned<Value>>)| Dimension {
            pointer: pointer_of(&pointer.value),
            values: values.iter().map(|value| value.value.to_string()).collect(),
        };
        let labels: Vec<_> = variants.iter().map(|label| json!(label).to_string()).collect();
        let variants = (!labels.is_empty() && dimensions.iter().all(|(key, _)| pointer_of(&key.value) != "/variant"))
            .then(|| Dimension { pointer: "/variant".to_owned(), values: labels });
        Self { dimensions: variants.into_iter().chain(dimensions.into_iter().map(dimension)).collect(), repeat }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Registry, Scenario};

    const TEXT: &str = r#"{
  "version": 1, "title": "Small", "duration": "2s",
  "services": { "store": { "majority_register": { "replicas": 3 } } },
  "network": { "loss": 0.1 },
  "sweep": GRID
}"#;

    fn read(grid: &str) -> Result<Scenario, String> {
        let text = TEXT.replace("GRID", grid);
        Scenario::parse("a.json", text.as_bytes(), &Registry::standard()).map_err(|problems| problems.to_string())
    }

    #[test]
    fn a_grid_is_read_and_stays_out_of_the_resolved_scenario() {
        let scenario =
            read(r#"{ "grid": { "/network/loss": [0, "5%"], "/duration": ["1s"] }, "repeat": 30 }"#).unwrap();
        let dimension = |pointer: &str, values: &[&str]| Dimension {
            pointer: pointer.into(),
            values: values.iter().map(|&value| value.to_owned()).collect(),
        };
        let dimensions = vec![dimension("/network/loss", &["0", "\"5%\""]), dimension("/duration", &["\"1s\""])];
        assert_eq!(scenario.grid, Some(Grid { dimensions, repeat: 30 }));
        assert_eq!(scenario.resolved.get("sweep"), None);
        assert_eq!(read("{}").unwrap().grid, Some(Grid { dimensions: Vec::new(), repeat: 1 }));
    }

    #[test]
    fn a_value_that_the_scenario_refuses_is_found_where_it_stands() {
        let check = |grid: &str, expected: &str| {
            let problems = read(grid).err().unwrap_or_else(|| panic!("{grid} is accepted"));
            assert!(problems.contains(expected), "{problems}");
        };
        check(r#"{ "grid": { "/network/loss": [0, 1.5] } }"#, "1.5 at /network/loss: expected a ratio");
        check(r#"{ "grid": { "/network/loss": [0, 1.5] } }"#, "--> a.json:5:45 (at /sweep/grid/~1network~1loss/1)");
        check(r#"{ "grid": { "/netwrok/loss": [0] } }"#, "did you mean \"network\"?");
        check(
            r#"{ "grid": { "network": [0] } }"#,
            "\"network\" is not a JSON Pointer, and the file has no parameters",
        );
        check(r#"{ "grid": { "/network/loss": [] } }"#, "expected a list that is not empty");
        check(r#"{ "grid": { "/network/loss": 0.1 } }"#, "expected a list that is not empty");
        check(r#"{ "grid": { "/sweep/repeat": [5] } }"#, "a grid cannot vary itself");
        check(r#"{ "grid": { "/seed": [5] } }"#, "all points use the same seeds");
        check(r#"{ "repeat": 0 }"#, "expected a whole number");
        check(r#"{ "repeats": 5 }"#, "repeats");
    }
}
