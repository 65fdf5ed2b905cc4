//! The content of a line chart: its axes, and its curves divided into panels.

use std::cmp::Reverse;

use partita_explore::{Estimate, Unit};
use partita_kernel::Arrange;

use super::axis::{Axis, Domain, calls_for_logarithm, range};
use super::grid::numbered;
use super::svg::STYLES;

const SMALLEST_RELATIVE_SPAN: f64 = 0.01;

pub(super) struct Chart {
    pub(super) title: String,
    pub(super) x: Axis,
    pub(super) y: Axis,
    pub(super) curves: Vec<Curve>,
    /// The titles of the panels, and the entries of the legend. Each list has one empty name if there is nothing to tell apart.
    pub(super) panels: Vec<String>,
    pub(super) series: Vec<String>,
    /// Whether each point is an estimate with a marker, and not a part of a distribution or a time series.
    pub(super) has_markers: bool,
    /// The shaded intervals of the horizontal axis.
    pub(super) shaded: Vec<(f64, f64)>,
    /// The sentences below the chart.
    pub(super) notes: Vec<String>,
}

pub(super) struct Curve {
    /// Places in the chart's `panels` and `series`.
    pub(super) panel: usize,
    pub(super) series: usize,
    pub(super) points: Vec<Point>,
}

/// The points of a curve, with the labels that tell it from the others, such as `sloppy = true` and `p99`.
pub(super) type LabelledPoints = (Vec<String>, Vec<Point>);

#[derive(Clone, Copy)]
pub(super) struct Point {
    pub(super) x: f64,
    /// Infinite if something never ended, and NaN if there was nothing to measure.
    pub(super) y: f64,
    pub(super) interval: Option<(f64, f64)>,
}

impl Point {
    pub(super) const fn exact(x: f64, y: f64) -> Self {
        Self { x, y, interval: None }
    }

    pub(super) fn estimated(x: f64, estimate: Option<Estimate>) -> Self {
        let Some(Estimate { value, low, high }) = estimate else { return Self::exact(x, f64::NAN) };
        Self { x, y: value, interval: [value, low, high].iter().all(|it| it.is_finite()).then_some((low, high)) }
    }
}

impl Chart {
    /// Lays out curves over an axis. All curves have the same number of labels.
    pub(super) fn new(title: &str, x: Axis, (name, unit): (&str, Unit), curves: Vec<LabelledPoints>) -> Self {
        let points = curves.iter().flat_map(|(_, points)| points);
        let mut values: Vec<_> = points.clone().map(|point| point.y).collect();
        // Shares of rare events span decades too. Large shares, such as an availability, differ at the top of their axis.
        let is_large_share = unit == Unit::Share && range(values.iter().copied()).1 > 0.5;
        let is_logarithmic = !is_large_share && calls_for_logarithm(&values);
        let has_zero = is_logarithmic && values.contains(&0.0);
        let is_signed = values.iter().any(|&value| value < 0.0);
        let ends = points.filter_map(|point| point.interval).flat_map(<[f64; 2]>::from);
        values.extend(ends.map(|end| if is_signed { end } else { end.max(0.0) }));

        // An axis that spans only a tiny part of its values would magnify noise. Shares are the exception, as in 99.9% against 100%.
        let (low, high) = range(values.iter().copied());
        if unit != Unit::Share && high - low < high * SMALLEST_RELATIVE_SPAN {
            values.push(0.0);
        }

        let mut y = Axis::new(name, &Domain::Amounts(unit), &values, is_logarithmic);
        y.has_zero = has_zero;

        let in_legend = legend_labels(&curves);
        let (series, series_of) = numbered(joined_labels(&curves, &|label| in_legend.contains(&label)));
        let (panels, panel_of) = numbered(joined_labels(&curves, &|label| !in_legend.contains(&label)));
        let placed = curves.into_iter().zip(panel_of).zip(series_of);

        Self {
            title: title.to_owned(),
            x,
            y,
            curves: placed.map(|(((_, points), panel), series)| Curve { panel, series, points }).collect(),
            panels,
            series,
            has_markers: false,
            shaded: Vec::new(),
            notes: Vec::new(),
        }
    }

    /// Adds the notes that explain the intervals and the special marks that the chart has.
    pub(super) fn explained(mut self, confidence: Option<f64>) -> Self {
        let points = self.curves.iter().flat_map(|curve| &curve.points);
        if points.clone().any(|point| point.interval.is_some()) {
            let mut runs = self.curves.iter().flat_map(|curve| curve.points.split(|point| point.interval.is_none()));
            let shapes = match self.x.categories.is_empty() {
                true if runs.any(|run| run.len() == 1) => "Bands and vertical bars",
                true => "Bands",
                false => "Bars",
            };
            let level = confidence.map(|share| format!("{}% ", (share * 1e6).round() / 1e4)).unwrap_or_default();
            self.notes.push(format!("{shapes} are {level}confidence intervals."));
        }
        if self.x.has_zero || self.y.has_zero {
            self.notes.push("Zero stands apart from the logarithmic scale.".to_owned());
        }
        if self.has_markers && points.clone().any(|point| point.y.is_finite() && point.interval.is_none()) {
            self.notes.push("Hollow points have no interval.".to_owned());
        }
        self
    }

    /// Returns the series that have an infinite value. Each gets a row in the strip "never" above a panel.
    pub(super) fn series_with_never(&self) -> Vec<usize> {
        let has_never = |curve: &&Curve| curve.points.iter().any(|point| point.y.is_infinite());
        let curves: Vec<_> = self.curves.iter().filter(has_never).collect();
        (0..self.series.len()).filter(|&series| curves.iter().any(|curve| curve.series == series)).collect()
    }

    /// Returns the opacity of a band. The bands of all series may overlap, and must not hide the curves then.
    pub(super) fn band_opacity(&self) -> f64 {
        (30 / self.series.len().max(1)).min(20) as f64 / 100.0
    }
}

fn joined_labels(curves: &[LabelledPoints], is_wanted: &dyn Fn(usize) -> bool) -> Vec<String> {
    let mut names = Vec::new();
    for (labels, _) in curves {
        let wanted = labels.iter().enumerate().filter(|&(place, _)| is_wanted(place));
        names.push(wanted.map(|(_, label)| label.as_str()).collect::<Vec<_>>().join(", "));
    }
    names
}

/// Chooses the labels that the legend tells apart, as many as there are styles for. The other labels make panels.
fn legend_labels(curves: &[LabelledPoints]) -> Vec<usize> {
    let count = |labels: &[usize]| numbered(joined_labels(curves, &|label| labels.contains(&label))).0.len();
    let mut labels: Vec<_> = (0..curves.first().map_or(0, |(labels, _)| labels.len())).rev().collect();
    labels.arrange_by_key(|&label| Reverse(count(&[label])));

    let mut chosen = Vec::new();
    for label in labels {
        chosen.push(label);
        if count(&chosen) > STYLES.len() {
            chosen.pop();
        }
    }
    chosen
}
