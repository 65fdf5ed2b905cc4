//! Plots of a sweep for papers: curves with their intervals, heat maps, distributions of latency. Each is one SVG file.
//!
//! No plotting library is used, because it would embed a font in the binary and lay out text differently on different
//! machines.

mod chart;
mod heat;
mod over_values;
mod svg;

use crate::explore::{Estimate, Latencies, Moment, Summary, Unit};
use crate::kernel::Span;

use super::dimensions::dimension_name;
use super::many::PointSummary;
use super::values::plain;
use chart::{Chart, Curve, decades};
use heat::HeatMap;
use over_values::{ValueAxis, figure, first_of_each, named_value};

/// The results of a sweep, as the plots need them.
#[derive(Clone, Copy)]
#[expect(clippy::exhaustive_structs, reason = "frozen API")]
pub struct Plotted<'a> {
    /// The name of the scenario.
    pub scenario: &'a str,
    /// The points of the grid, with their settings and summaries.
    pub points: &'a [PointSummary],
    /// The latencies of each point.
    pub latencies: &'a [Latencies],
    /// The time series of each point, if the sweep kept them.
    pub moments: &'a [Vec<Moment>],
}

/// The name of a fault, its start and its end.
type FaultTimes = (String, Span, Span);

/// A rate that is plotted over the varied value: its file name, its label, and its accessor in a summary.
type Drawn = (&'static str, &'static str, fn(&Summary) -> Option<Estimate>);

const DRAWN: [Drawn; 2] = [
    ("holding", "share of runs that hold", |summary| summary.holding),
    ("availability", "availability", |summary| summary.availability),
];

/// The figures that are always drawn: a file's name, the axis, and the column.
const FIGURES: [(&str, &str, &str); 2] = [
    ("latency-mean.svg", "mean latency of the answered", "answered_latency_mean_ns"),
    ("throughput.svg", "answers per second", "throughput_per_second"),
];

/// The files of the standard plots, which do not depend on a chosen figure.
#[cfg(feature = "cli")]
pub(crate) const PLOT_FILES: [&str; 10] = [
    "latency-mean.svg",
    "throughput.svg",
    "latency-cdf.svg",
    "holding.svg",
    "availability.svg",
    "latency.svg",
    "holding-heat.svg",
    "availability-heat.svg",
    "availability-over-time.svg",
    "latency-over-time.svg",
];

/// Returns the start of the names of a figure's plots. The columns of endpoints have a slash.
#[cfg(feature = "cli")]
pub(crate) fn figure_file_stem(column: &str) -> String {
    format!("figure-{}", column.replace('/', "-"))
}

/// Whether a text is a plot as any release has written it.
#[cfg(feature = "cli")]
pub(crate) fn is_plot(text: &str) -> bool {
    text.starts_with("<svg ") && text.split_once('\n').is_some_and(|(_, rest)| rest.starts_with(svg::STYLE_START))
}

/// Returns the file name and the content of each plot that the sweep's data allows.
#[must_use]
pub fn plots(plotted: Plotted<'_>) -> Vec<(String, String)> {
    plots_with_faults(plotted, &[])
}

/// Like [`plots`], and draws the faults as bands in the plots over time.
pub(crate) fn plots_with_faults(plotted: Plotted<'_>, faults: &[FaultTimes]) -> Vec<(String, String)> {
    let mut files = vec![("latency-cdf.svg".to_owned(), distributions(plotted))];
    if let Some(axis) = ValueAxis::of(plotted.scenario, plotted.points) {
        let curve = |(file, says, of): Drawn| (format!("{file}.svg"), axis.chart(says, Unit::Share, &[(says, &of)]));
        files.extend(DRAWN.map(curve));
        files.push(("latency.svg".to_owned(), latency_over_value(&axis)));
        let of_figure =
            |(file, says, column): (&str, _, _)| Some((file.to_owned(), axis.chart_of_figure(says, column)?));
        files.extend(FIGURES.into_iter().filter_map(of_figure));
    }
    if plotted.points.first().is_some_and(|point| point.values.len() == 2) {
        files.extend(DRAWN.map(|(file, says, of)| (format!("{file}-heat.svg"), heat(plotted, says, of))));
    }
    if plotted.moments.iter().any(|moments| !moments.is_empty()) {
        files.push(("availability-over-time.svg".to_owned(), availability_over_time(plotted, faults)));
        files.push(("latency-over-time.svg".to_owned(), latency_over_time(plotted, faults)));
    }
    files
}

/// Returns a point's settings as a label.
fn label(point: &PointSummary) -> String {
    let values: Vec<_> = point.values.iter().map(named_value).collect();
    if values.is_empty() { "all runs".to_owned() } else { values.join(", ") }
}

/// Returns the middle of a bucket, where its value is drawn.
fn middle(moments: &[Moment], moment: &Moment) -> f64 {
    moment.start_ns as f64 + moments.get(1).map_or(0.0, |second| second.start_ns as f64 / 2.0)
}

fn varied(plotted: Plotted<'_>, dimension: usize) -> String {
    plotted
        .points
        .first()
        .and_then(|point| point.values.get(dimension))
        .map_or_else(String::new, |(pointer, _)| dimension_name(pointer).to_owned())
}

/// Draws three quantiles, or only the 99th percentile if there are several labels.
fn latency_over_value(axis: &ValueAxis<'_>) -> String {
    let quantile = |column: &'static str| move |summary: &Summary| Some(figure(summary, column)?.mean);
    let [p50, p90, p99] = ["latency_p50_ns", "latency_p90_ns", "latency_p99_ns"].map(quantile);
    match axis.has_one_label() {
        true => axis.chart("latency, all runs together", Unit::Time, &[("p50", &p50), ("p90", &p90), ("p99", &p99)]),
        false => axis.chart("p99 of latency, all runs together", Unit::Time, &[("p99", &p99)]),
    }
}

/// Returns the plots of a figure: its estimate over the varied value, if there is a grid, and its distribution over the runs. `values`
/// has the figure of each run at each point, infinite where something never ended.
#[cfg(feature = "cli")]
pub(crate) fn plots_of_figure(plotted: Plotted<'_>, column: &str, values: &[Vec<f64>]) -> Vec<(String, String)> {
    let Some(known) = plotted.points.iter().find_map(|point| figure(&point.summary, column)) else {
        return Vec::new();
    };
    let (file, name) = (figure_file_stem(column), column.strip_suffix("_ns").unwrap_or(column));
    let curve = |(point, values): (&PointSummary, &Vec<f64>)| {
        let mut ascending = values.clone();
        ascending.sort_by(f64::total_cmp);
        let share = |runs: usize| runs as f64 / values.len() as f64;
        let finite = ascending.into_iter().take_while(|value| value.is_finite()).enumerate();
        let points = finite.flat_map(|(place, value)| [(value, share(place)), (value, share(place + 1))]).collect();
        Curve { name: label(point), points, band: Vec::new(), has_dots: false }
    };
    let chart = Chart {
        title: plotted.scenario.to_owned(),
        x: name.to_owned(),
        marks: chart::round_marks(values.iter().flatten().copied(), known.unit),
        is_logarithmic: false,
        y: "cumulative share of runs".to_owned(),
        unit: Unit::Share,
        curves: plotted.points.iter().zip(values).map(curve).collect(),
        faults: Vec::new(),
    };
    let over_value =
        ValueAxis::of(plotted.scenario, plotted.points).and_then(|axis| axis.chart_of_figure(name, column));
    over_value
        .map(|svg| (format!("{file}.svg"), svg))
        .into_iter()
        .chain([(format!("{file}-cdf.svg"), chart.draw())])
        .collect()
}

/// Returns a finite latency, or `None` for that of an unanswered operation.
fn answered(nanos: u64) -> Option<f64> {
    (nanos != u64::MAX).then_some(nanos as f64)
}

/// Plots the cumulative distribution of latency. Unanswered operations keep a curve below 100%.
fn distributions(plotted: Plotted<'_>) -> String {
    let curve = |(point, latencies): (&PointSummary, &Latencies)| {
        let points = latencies.distribution().into_iter().map(|(nanos, share)| (nanos as f64, share)).collect();
        Curve { name: label(point), points, band: Vec::new(), has_dots: false }
    };
    let curves: Vec<Curve> = plotted.points.iter().zip(plotted.latencies).map(curve).collect();
    let nanos = curves.iter().flat_map(|curve| curve.points.iter().map(|&(nanos, _)| nanos));
    let chart = Chart {
        title: plotted.scenario.to_owned(),
        x: "latency".to_owned(),
        marks: decades(nanos),
        is_logarithmic: true,
        y: "cumulative share of operations".to_owned(),
        unit: Unit::Share,
        curves,
        faults: Vec::new(),
    };
    chart.draw()
}

fn heat(plotted: Plotted<'_>, says: &str, of: fn(&Summary) -> Option<Estimate>) -> String {
    let values =
        |dimension: usize| first_of_each(plotted.points.iter().map(|point| point.values[dimension].1.clone()));
    let (columns, rows) = (values(0), values(1));
    let cell = |column: &String, row: &String| {
        let is_here = |point: &&PointSummary| point.values[0].1 == *column && point.values[1].1 == *row;
        plotted.points.iter().find(is_here).and_then(|point| of(&point.summary)).map(|estimate| estimate.value)
    };
    let cells = rows.iter().map(|row| columns.iter().map(|column| cell(column, row)).collect()).collect();
    let plain = |values: &[String]| values.iter().map(|value| plain(value)).collect();
    let map = HeatMap {
        title: format!("{}: {says}", plotted.scenario),
        x: (varied(plotted, 0), plain(&columns)),
        y: (varied(plotted, 1), plain(&rows)),
        cells,
    };
    map.draw()
}

fn chart_over_time(
    (plotted, faults): (Plotted<'_>, &[FaultTimes]),
    y: &str,
    unit: Unit,
    curves: Vec<Curve>,
) -> String {
    let nanos = |span: Span| span.as_nanos() as f64;
    let longest = plotted.moments.iter().max_by_key(|moments| moments.len()).map_or(&[][..], Vec::as_slice);
    let mark = |moment: &Moment| (moment.start_ns as f64, Span::from_nanos(moment.start_ns).to_string());
    let measured = longest.iter().find(|moment| !moment.is_warm_up).filter(|moment| moment.start_ns > 0);
    let warm_up = measured.map(|moment| format!(" (the warm-up has ended by {})", Span::from_nanos(moment.start_ns)));
    let chart = Chart {
        title: plotted.scenario.to_owned(),
        x: format!("time{}", warm_up.unwrap_or_default()),
        marks: longest.iter().map(mark).collect(),
        is_logarithmic: false,
        y: y.to_owned(),
        unit,
        curves,
        faults: faults.iter().map(|(name, start, end)| (name.clone(), nanos(*start), nanos(*end))).collect(),
    };
    chart.draw()
}

fn availability_over_time(plotted: Plotted<'_>, faults: &[FaultTimes]) -> String {
    let curve = |(point, moments): (&PointSummary, &Vec<Moment>)| {
        let estimate = |moment: &Moment| Some((middle(moments, moment), moment.availability?));
        let estimates: Vec<_> = moments.iter().filter_map(estimate).collect();
        Curve { has_dots: false, ..Curve::of_estimates(label(point), &estimates) }
    };
    let curves = plotted.points.iter().zip(plotted.moments).map(curve).collect();
    chart_over_time((plotted, faults), "availability, mean of the runs", Unit::Share, curves)
}

fn latency_over_time(plotted: Plotted<'_>, faults: &[FaultTimes]) -> String {
    let several = plotted.points.len() > 1;
    let curves = plotted.points.iter().zip(plotted.moments).flat_map(|(point, moments)| {
        [("p50", 0.5), ("p99", 0.99)].map(|(name, share)| {
            let quantile = |moment: &Moment| {
                let latency = moment.latencies.quantile(share).and_then(answered);
                (middle(moments, moment), latency.unwrap_or(f64::NAN))
            };
            let name = if several { format!("{name} {}", label(point)) } else { name.to_owned() };
            Curve { name, points: moments.iter().map(quantile).collect(), band: Vec::new(), has_dots: false }
        })
    });
    chart_over_time((plotted, faults), "latency, all runs together", Unit::Time, curves.collect())
}
