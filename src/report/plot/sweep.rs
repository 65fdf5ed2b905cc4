//! The plots of a sweep over its varied values, and its distributions.

use partita_check::counted;
use partita_explore::{Estimate, FigureMean, Latencies, Moment, Summary, Unit};
use partita_kernel::{Arrange, Span};

use super::super::many::PointSummary;
use super::super::means::{crashed_runs, inconclusive_runs, runs_left_out};
use super::axis::{Axis, Domain, calls_for_logarithm};
use super::chart::{Chart, LabelledPoints, Point};
use super::grid::{Dimension, numbered};
use super::heat::HeatMap;
use super::{Content, Plot};

/// How the estimates of a plot treat inconclusive runs.
#[derive(Clone, Copy)]
enum InconclusiveRuns {
    NotHolding,
    Included,
}

/// The results of a sweep, as the plots need them.
pub struct Study<'a> {
    /// The name of the scenario, which is the title of each plot.
    pub scenario: &'a str,
    /// The points of the grid, with their settings and summaries.
    pub points: &'a [PointSummary],
    /// The latencies of each point.
    pub latencies: &'a [Latencies],
    /// The time series of each point, if the sweep kept them.
    pub moments: &'a [Vec<Moment>],
    pub confidence: Option<f64>,
    /// The length of the load, if all points have the same.
    pub duration: Option<Span>,
    /// The name, the start and the end of each fault with a fixed time.
    pub faults: &'a [(String, Span, Span)],
}

/// The name of a quantity in a legend, and its estimate at a point.
type Series<'a> = (&'a str, &'a dyn Fn(&Summary) -> Option<Estimate>);

fn figure<'s>(summary: &'s Summary, column: &str) -> Option<&'s FigureMean> {
    summary.figures.iter().find(|figure| figure.column == column)
}

fn estimate_of(column: &str) -> impl Fn(&Summary) -> Option<Estimate> {
    move |summary| Some(figure(summary, column)?.mean)
}

/// Returns the corners of a cumulative distribution. A histogram has thousands of buckets, so steps that no plot could show are
/// merged into the next one. The steps get finer towards the end, for a logarithmic plot of the tail.
fn visible_steps(distribution: &[(u64, f64)]) -> Vec<Point> {
    const LARGEST_MERGED_SHARE: f64 = 0.002;
    const LARGEST_MERGED_PART_OF_TAIL: f64 = 0.05;

    let end = distribution.last().map_or(0.0, |&(_, share)| share);
    let mut corners = Vec::new();
    let mut drawn = 0.0;
    for &(nanos, share) in distribution {
        let is_visible = share - drawn >= LARGEST_MERGED_SHARE.min((end - drawn) * LARGEST_MERGED_PART_OF_TAIL);
        if is_visible || corners.is_empty() {
            corners.extend([drawn, share].map(|share| Point::exact(nanos as f64, share)));
            drawn = share;
        }
    }
    corners
}

impl Study<'_> {
    pub fn standard_plots(&self) -> Vec<Plot> {
        let shares: [(&str, Series<'_>, InconclusiveRuns); 2] = [
            ("holding", ("runs that hold", &|summary| summary.holding), InconclusiveRuns::NotHolding),
            ("availability", ("availability", &|summary| summary.availability), InconclusiveRuns::Included),
        ];
        let mut plots = vec![Plot::of_chart("latency-cdf", self.latency_distribution())];
        plots.push(Plot::of_chart("latency-tail", self.latency_tail()));
        plots.extend(shares.iter().filter_map(|&(name, series, treatment)| {
            self.over_value(name, (series.0, Unit::Share), &[series], treatment)
        }));

        let [p50, p90, p99] = ["latency_p50_ns", "latency_p90_ns", "latency_p99_ns"].map(estimate_of);
        let quantiles: [Series<'_>; 3] = [("p50", &p50), ("p90", &p90), ("p99", &p99)];
        plots.extend(match Dimension::all(self.points).len() {
            1 => self.over_value("latency", ("latency", Unit::Time), &quantiles, InconclusiveRuns::Included),
            _ => self.over_value("latency", ("p99 latency", Unit::Time), &quantiles[2..], InconclusiveRuns::Included),
        });
        plots.extend(self.figure_over_value("latency-mean", "mean latency of answers", "answered_latency_mean_ns"));
        plots.extend(self.figure_over_value("throughput", "answers per second", "throughput_per_second"));

        plots.extend(shares.iter().filter_map(|&(name, series, _)| self.heat_map(name, series)));
        plots.extend(self.plots_over_time());
        plots
    }

    /// Returns the plots of a figure: its estimate over the varied value, if there is a grid, and its distribution over the runs.
    /// `values` has the figure of each run at each point, infinite where something never ended.
    pub fn plots_of_figure(&self, column: &str, values: Vec<Vec<f64>>) -> Vec<Plot> {
        let Some(unit) = self.unit_of(column) else { return Vec::new() };
        let [name, name_of_distribution] = Plot::names_of_figure(column);
        let stem = column.strip_suffix("_ns").unwrap_or(column);
        let title = match stem.rsplit_once('.') {
            Some((subject, figure)) => format!("{} of {subject}", figure.replace('_', " ")),
            None => stem.replace('_', " "),
        };

        let mut curves = Vec::new();
        for mut values in values {
            values.arrange_by(f64::total_cmp);
            let finite = values.iter().take_while(|value| value.is_finite()).enumerate();
            let steps = finite.flat_map(|(below, &value)| [(value, below), (value, below + 1)]);
            curves.push(steps.map(|(value, runs)| Point::exact(value, runs as f64 / values.len() as f64)).collect());
        }

        let distribution = Plot::of_chart(&name_of_distribution, self.distribution((&title, unit), "runs", curves));
        self.figure_over_value(&name, &title, column).into_iter().chain([distribution]).collect()
    }

    fn unit_of(&self, column: &str) -> Option<Unit> {
        self.points.iter().find_map(|point| Some(figure(&point.summary, column)?.unit))
    }

    /// Labels one curve for each point of the grid.
    pub(super) fn labelled(&self, curves: impl IntoIterator<Item = Vec<Point>>) -> Vec<LabelledPoints> {
        let dimensions = Dimension::all(self.points);
        let labels = (0..self.points.len()).map(|point| dimensions.iter().map(|it| it.label(point)).collect());
        labels.zip(curves).collect()
    }

    fn figure_over_value(&self, name: &str, title: &str, column: &str) -> Option<Plot> {
        let mut plot = self.over_value(
            name,
            (title, self.unit_of(column)?),
            &[(title, &estimate_of(column))],
            InconclusiveRuns::Included,
        )?;

        let left_out = |point: &PointSummary| Some(runs_left_out(figure(&point.summary, column)?));
        let most = self.points.iter().filter_map(left_out).max().unwrap_or(0);
        if let (Content::Chart(chart), 1..) = (&mut plot.content, most) {
            chart.notes.push(format!("A point leaves out up to {} without a value.", counted(most, "run")));
        }
        Some(plot)
    }

    /// Plots estimates over the numeric dimension with the most values, or else the last one; `None` without a grid.
    fn over_value(
        &self,
        name: &str,
        y: (&str, Unit),
        series: &[Series<'_>],
        treatment: InconclusiveRuns,
    ) -> Option<Plot> {
        let Self { scenario, points, .. } = *self;
        let mut others = Dimension::all(points);
        let along = (0..others.len()).max_by_key(|&it| {
            (others[it].values.len() > 1, others[it].is_numeric().then_some(others[it].values.len()))
        })?;
        let along = others.remove(along);
        let (axis, numbers) = along.axis();

        let mut labels = Vec::new();
        let mut estimates = Vec::new();
        for (place, point) in points.iter().enumerate() {
            for &(quantity, estimate) in series {
                let quantity = (series.len() > 1).then(|| quantity.to_owned());
                labels.push(others.iter().map(|it| it.label(place)).chain(quantity).collect::<Vec<_>>());
                estimates.push(Point::estimated(numbers[along.places[place]], estimate(&point.summary)));
            }
        }

        let (labels, curve_of) = numbered(labels);
        let mut curves: Vec<LabelledPoints> = labels.into_iter().map(|labels| (labels, Vec::new())).collect();
        curve_of.into_iter().zip(estimates).for_each(|(curve, point)| curves[curve].1.push(point));
        curves.iter_mut().for_each(|(_, points)| points.arrange_by(|one, other| one.x.total_cmp(&other.x)));

        let mut chart =
            Chart { has_markers: true, ..Chart::new(scenario, axis, y, curves) }.explained(self.confidence);
        let inconclusive = points.iter().map(|point| inconclusive_runs(&point.summary)).max().unwrap_or(0);
        if inconclusive > 0 {
            chart.notes.push(match treatment {
                InconclusiveRuns::NotHolding => "Inconclusive runs count as not holding.".to_owned(),
                InconclusiveRuns::Included => {
                    format!("A point has up to {}.", counted(inconclusive, "inconclusive run"))
                }
            });
        }

        let crashed = points.iter().map(|point| crashed_runs(&point.summary)).sum::<u64>();
        if crashed > 0 {
            chart.notes.push(format!("{} crashed, and ended early.", counted(crashed, "run")));
        }
        Some(Plot::of_chart(name, chart))
    }

    fn latency_distribution(&self) -> Chart {
        let curves = self.latencies.iter().map(|latencies| visible_steps(&latencies.distribution()));
        self.distribution(("latency", Unit::Time), "operations", curves.collect())
    }

    /// Plots the share of the operations that took longer than each latency. The axis is logarithmic, so a curve ends before its zero.
    fn latency_tail(&self) -> Chart {
        let mut curves = Vec::new();
        for latencies in self.latencies {
            let corners = visible_steps(&latencies.distribution()).into_iter().filter(|corner| corner.y < 1.0);
            curves.push(corners.map(|corner| Point::exact(corner.x, 1.0 - corner.y)).collect::<Vec<_>>());
        }

        let (latencies, mut shares): (Vec<_>, Vec<_>) =
            curves.iter().flatten().map(|point| (point.x, point.y)).unzip();
        shares.extend([0.1, 1.0]);
        let x = Axis::new("latency", &Domain::Amounts(Unit::Time), &latencies, calls_for_logarithm(&latencies));

        let mut chart = Chart::new(self.scenario, x, ("", Unit::Share), self.labelled(curves));
        chart.y = Axis::new("operations that took longer", &Domain::Amounts(Unit::Share), &shares, true);
        if self.latencies.iter().any(|it| it.distribution().last().is_some_and(|&(_, share)| share < 1.0)) {
            chart.notes.push("An operation without an answer counts as longer than all others.".to_owned());
        }
        chart
    }

    fn distribution(&self, (name, unit): (&str, Unit), counted: &str, curves: Vec<Vec<Point>>) -> Chart {
        // The lowest values would stretch a logarithmic axis over decades in which no curve visibly rises.
        let values: Vec<_> = curves.iter().flatten().filter(|point| point.y >= 0.002).map(|point| point.x).collect();

        // Each curve has the same say in the choice of the scale, however many steps it has.
        let mut deciles = Vec::new();
        for curve in &curves {
            let reached = (0..10).map(|tenth| (f64::from(tenth) / 10.0).max(0.002));
            let points = reached.filter_map(|share| curve.iter().find(|point| point.y >= share)).chain(curve.last());
            deciles.extend(points.map(|point| point.x));
        }
        let x = Axis::new(name, &Domain::Amounts(unit), &values, calls_for_logarithm(&deciles));
        let ends_early = curves.iter().any(|curve| curve.last().is_some_and(|point| point.y < 0.9999));

        let mut chart = Chart::new(self.scenario, x, ("", Unit::Share), self.labelled(curves));
        chart.y = Axis::new(&format!("{counted}, cumulative"), &Domain::Amounts(Unit::Share), &[0.0, 1.0], false);
        chart.notes.extend(
            ends_early
                .then(|| format!("A curve that ends below 100% leaves out the {counted} with the value \"never\".")),
        );
        chart
    }

    /// Returns `None` unless the grid has two dimensions.
    fn heat_map(&self, name: &str, (quantity, estimate): Series<'_>) -> Option<Plot> {
        let [columns, rows] = &Dimension::all(self.points)[..] else { return None };
        // Rows have more room for their labels, and may be many.
        let [columns, rows] =
            if columns.values.len() > rows.values.len() { [rows, columns] } else { [columns, rows] };

        let mut cells = vec![vec![None; columns.values.len()]; rows.values.len()];
        for (place, point) in self.points.iter().enumerate() {
            cells[rows.places[place]][columns.places[place]] = estimate(&point.summary).map(|it| it.value);
        }

        let title = self.scenario.to_owned();
        let map = HeatMap {
            title,
            quantity: format!("{quantity} (%)"),
            x: columns.categorical_axis(),
            y: rows.categorical_axis(),
            cells,
            notes: Vec::new(),
        };
        Some(Plot { name: format!("{name}-heat"), content: Content::HeatMap(map) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_distribution_keeps_its_shape_and_its_tail_with_few_steps() {
        // Each of 100,000 operations has a latency of its own.
        let distribution: Vec<_> = (1..=100_000).map(|nanos| (nanos, nanos as f64 / 1e5)).collect();
        let corners = visible_steps(&distribution);
        assert!(corners.len() < 1_500, "{}", corners.len());

        for corner in &corners {
            let error = corner.x / 1e5 - corner.y;
            assert!((0.0..0.0021).contains(&error) && error <= (1.0 - corner.y) * 0.05 + 1.1e-5, "{}", corner.x);
        }
        assert_eq!(corners.last().map(|corner| (corner.x, corner.y)), Some((1e5, 1.0)));
    }
}
