//! Estimates over a varied value: a numeric axis, a curve for each combination of the other values, and bands for the intervals.

use crate::explore::{Estimate, FigureMean, Summary, Unit};

use super::super::dimensions::{amounts, dimension_name};
use super::super::many::PointSummary;
use super::super::values::plain;
use super::chart::{Chart, Curve};

/// The points of a grid along one of its dimensions.
pub(super) struct ValueAxis<'a> {
    title: &'a str,
    points: &'a [PointSummary],
    dimension: usize,
    /// The position of each point.
    places: Vec<f64>,
    is_numeric: bool,
}

/// The name of a quantity, and its estimate at a point.
pub(super) type Series<'a> = (&'a str, &'a dyn Fn(&Summary) -> Option<Estimate>);

pub(super) fn figure<'s>(summary: &'s Summary, column: &str) -> Option<&'s FigureMean> {
    summary.figures.iter().find(|figure| figure.column == column)
}

/// Returns a varied value for a legend, with the name of its parameter if it has one.
pub(super) fn named_value((pointer, value): &(String, String)) -> String {
    match dimension_name(pointer) {
        name if name == pointer || pointer == "/variant" => plain(value),
        name => format!("{name} {}", plain(value)),
    }
}

impl<'a> ValueAxis<'a> {
    /// The axis is the numeric dimension with the most values, or else the last one; `None` without a grid.
    pub(super) fn of(title: &'a str, points: &'a [PointSummary]) -> Option<Self> {
        let texts = |dimension: usize| points.iter().map(move |point| point.values[dimension].1.as_str());
        let distinct = |dimension: usize| first_of_each(texts(dimension));
        let rank = |&dimension: &usize| amounts(texts(dimension)).map(|_| distinct(dimension).len());
        let dimension = (0..points.first()?.values.len()).max_by_key(rank)?;
        let in_order = || {
            let distinct = distinct(dimension);
            texts(dimension).map(|text| distinct.iter().position(|it| *it == text).unwrap_or(0) as f64).collect()
        };
        Some(Self {
            title,
            points,
            dimension,
            is_numeric: amounts(texts(dimension)).is_some(),
            places: amounts(texts(dimension)).map_or_else(in_order, |(places, _)| places),
        })
    }

    /// Returns the other values of a point, which name its curve.
    fn label(&self, point: &PointSummary) -> String {
        let others = point.values.iter().enumerate().filter(|&(dimension, _)| dimension != self.dimension);
        others.map(|(_, value)| named_value(value)).collect::<Vec<_>>().join(", ")
    }

    pub(super) fn has_one_label(&self) -> bool {
        first_of_each(self.points.iter().map(|point| self.label(point))).len() == 1
    }

    /// Draws a curve for each series and label. An infinite value leaves a gap.
    pub(super) fn chart(&self, y: &str, unit: Unit, series: &[Series<'_>]) -> String {
        let points = self.points;
        let mut along: Vec<_> =
            self.places.iter().copied().zip(points).map(|(x, it)| (x, self.label(it), it)).collect();
        let labels = first_of_each(along.iter().map(|(_, label, _)| label.clone()));
        along.sort_by(|one, other| one.0.total_cmp(&other.0));
        let curve = |label: &String, &(name, of): &Series<'_>| {
            let own = along.iter().filter(|(_, other, _)| other == label);
            let estimates: Vec<_> = own.filter_map(|(x, _, point)| Some((*x, of(&point.summary)?))).collect();
            let name = [if series.len() > 1 { name } else { "" }, label].join(" ").trim().to_owned();
            // Categories have no values between them, so a gap follows each point.
            let gap = Estimate { value: f64::NAN, low: f64::NAN, high: f64::NAN };
            let apart = estimates.iter().flat_map(|&(x, estimate)| [(x, estimate), (x, gap)]);
            Curve::of_estimates(name, &if self.is_numeric { estimates.clone() } else { apart.collect() })
        };
        let curves = labels.iter().flat_map(|label| series.iter().map(|series| curve(label, series))).collect();
        let mut marks: Vec<_> = along.iter().map(|(x, _, it)| (*x, plain(&it.values[self.dimension].1))).collect();
        marks.dedup_by(|one, other| one.1 == other.1);
        let chart = Chart {
            title: self.title.to_owned(),
            x: dimension_name(&points[0].values[self.dimension].0).to_owned(),
            marks,
            is_logarithmic: false,
            y: y.to_owned(),
            unit,
            curves,
            faults: Vec::new(),
        };
        chart.draw()
    }

    /// Draws the figure in a column, if some point has it.
    pub(super) fn chart_of_figure(&self, y: &str, column: &str) -> Option<String> {
        let unit = self.points.iter().find_map(|point| figure(&point.summary, column))?.unit;
        Some(self.chart(y, unit, &[(column, &|summary| Some(figure(summary, column)?.mean))]))
    }
}

/// Returns the distinct items in the order of their first occurrence.
pub(super) fn first_of_each<T: Ord + Clone>(items: impl Iterator<Item = T>) -> Vec<T> {
    let mut seen = std::collections::BTreeSet::new();
    items.filter(|item| seen.insert(item.clone())).collect()
}
