//! The varied values of a sweep as the labels and axes of plots.

use std::collections::BTreeMap;

use partita_explore::Unit;

use super::super::dimensions::amounts;
use super::super::many::PointSummary;
use super::super::values::plain;
use super::axis::{Axis, Domain, calls_for_logarithm};

/// The fields whose names say little without the field around them.
const VAGUE_FIELDS: [&str; 12] =
    ["at", "for", "after", "every", "add", "share", "count", "mean", "median", "constant", "poisson", "exponential"];

/// One varied setting.
pub(super) struct Dimension {
    name: String,
    /// The distinct values as JSON texts, and for each point of the grid the place of its value.
    pub(super) values: Vec<String>,
    pub(super) places: Vec<usize>,
}

/// Returns the distinct items in the order of their first occurrence, and the place of each item among them.
pub(super) fn numbered<T: Ord + Clone>(items: Vec<T>) -> (Vec<T>, Vec<usize>) {
    let mut distinct = Vec::new();
    let mut known = BTreeMap::new();
    let mut places = Vec::new();
    for item in items {
        places.push(*known.entry(item).or_insert_with_key(|item| {
            distinct.push(item.clone());
            distinct.len() - 1
        }));
    }
    (distinct, places)
}

/// Returns the shortest end of a pointer that says something, and that no other pointer has.
fn short_name(pointer: &str, all: &[&str]) -> String {
    let mut ends = pointer.rmatch_indices('/').map(|(at, _)| &pointer[at..]);
    let end = ends.find(|end| {
        let first = end[1..].split('/').next().unwrap_or_default();
        let is_vague = VAGUE_FIELDS.contains(&first) || first.parse::<usize>().is_ok();
        !is_vague && all.iter().filter(|other| other.ends_with(end)).count() == 1
    });

    let end = end.unwrap_or(pointer);
    end.strip_prefix("/parameters/").unwrap_or(end).trim_start_matches('/').replace('/', ".")
}

impl Dimension {
    pub(super) fn all(points: &[PointSummary]) -> Vec<Self> {
        let pointers: Vec<_> =
            points.iter().take(1).flat_map(|it| &it.values).map(|(pointer, _)| pointer.as_str()).collect();

        let mut dimensions = Vec::new();
        for (place, pointer) in pointers.iter().enumerate() {
            let texts: Vec<_> = points.iter().map(|point| point.values[place].1.clone()).collect();

            // Numbers ascend, in whatever order they were given.
            let numbers = amounts(texts.iter().map(String::as_str)).into_iter().flat_map(|(numbers, _)| numbers);
            let mut sorted: Vec<_> = numbers.zip(&texts).collect();
            sorted.sort_by(|one, other| one.0.total_cmp(&other.0));
            let (values, mut places) =
                numbered(sorted.iter().map(|(_, text)| *text).chain(&texts).cloned().collect());
            places.drain(..sorted.len());

            dimensions.push(Self { name: short_name(pointer, &pointers), values, places });
        }
        dimensions
    }

    /// Returns the value of a point for a legend. The label of a variant speaks for itself.
    pub(super) fn label(&self, point: usize) -> String {
        let value = plain(&self.values[self.places[point]]);
        if self.name == "variant" { value } else { format!("{} = {value}", self.name) }
    }

    pub(super) fn is_numeric(&self) -> bool {
        amounts(self.values.iter().map(String::as_str)).is_some()
    }

    pub(super) fn categorical_axis(&self) -> Axis {
        Axis::new(&self.name, &Domain::Categories(self.values.iter().map(|it| plain(it)).collect()), &[], false)
    }

    /// Returns the axis, and the number of each distinct value on it.
    pub(super) fn axis(&self) -> (Axis, Vec<f64>) {
        let Some((numbers, suffix)) = amounts(self.values.iter().map(String::as_str)) else {
            return (self.categorical_axis(), (0..self.values.len()).map(|place| place as f64).collect());
        };

        let domain = match suffix {
            "_ns" => Domain::Amounts(Unit::Time),
            "_per_s" => Domain::PerSecond,
            "_ppm" => Domain::PartsPerMillion,
            _ if self.values.iter().any(|value| value.contains('%')) => Domain::Amounts(Unit::Share),
            _ => Domain::Amounts(Unit::Count),
        };
        let mut axis = Axis::new(&self.name, &domain, &numbers, calls_for_logarithm(&numbers));
        axis.has_zero = axis.is_logarithmic && numbers.contains(&0.0);
        axis.marked.clone_from(&numbers);
        (axis, numbers)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_as_short_as_it_can_be() {
        let all = [
            "/services/a/quorum/r",
            "/clients/a/timeout",
            "/clients/b/timeout",
            "/faults/0/crash/for",
            "/parameters/at",
        ];
        assert_eq!(all.map(|pointer| short_name(pointer, &all)), ["r", "a.timeout", "b.timeout", "crash.for", "at"]);
    }
}
