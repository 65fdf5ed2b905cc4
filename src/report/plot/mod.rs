//! Plots of a sweep for papers: curves with their intervals, heat maps, distributions of latency.
//!
//! `sweep` and `over_time` choose the data of each plot. A `Chart` or a `HeatMap` then becomes an SVG file for one column of a paper,
//! and a Vega-Lite specification of the same data. No plotting library is used, because it would embed a font in the binary and lay
//! out text differently on different machines.

mod axis;
mod chart;
mod chart_svg;
mod grid;
mod heat;
mod over_time;
mod svg;
mod sweep;
mod value_labels;
mod vega_lite;

use chart::Chart;
use heat::HeatMap;
pub use sweep::Study;

pub struct Plot {
    /// The name of its files, without their endings.
    pub name: String,
    content: Content,
}

enum Content {
    Chart(Chart),
    HeatMap(HeatMap),
}

impl Plot {
    fn of_chart(name: &str, chart: Chart) -> Self {
        Self { name: name.to_owned(), content: Content::Chart(chart) }
    }

    pub fn svg(&self) -> String {
        match &self.content {
            Content::Chart(chart) => chart_svg::draw(chart),
            Content::HeatMap(map) => map.draw(),
        }
    }

    /// The names of the standard plots, which do not depend on a chosen figure, the most telling first.
    pub const STANDARD: [&str; 11] = [
        "holding",
        "availability",
        "latency",
        "latency-mean",
        "throughput",
        "availability-over-time",
        "latency-over-time",
        "latency-cdf",
        "latency-tail",
        "holding-heat",
        "availability-heat",
    ];

    /// Returns the names of a figure's two plots. The columns of endpoints have a slash.
    pub fn names_of_figure(column: &str) -> [String; 2] {
        ["", "-cdf"].map(|ending| format!("figure-{}{ending}", column.replace('/', "-")))
    }

    /// Adds a sentence below the plot.
    pub fn add_note(&mut self, note: &str) {
        match &mut self.content {
            Content::Chart(chart) => chart.notes.push(note.to_owned()),
            Content::HeatMap(map) => map.notes.push(note.to_owned()),
        }
    }

    /// Whether a text is a plot or a specification as any release has written it.
    pub fn is_unedited(text: &str) -> bool {
        let Some((first, rest)) = text.split_once('\n') else { return false };
        first.starts_with("<svg ") && rest.starts_with(svg::STYLE_START) || first == vega_lite::first_line(rest)
    }

    pub fn vega_lite(&self) -> String {
        match &self.content {
            Content::Chart(chart) => vega_lite::of_chart(chart),
            Content::HeatMap(map) => vega_lite::of_heat_map(map),
        }
    }

    /// Whether the plot has curves, and their values differ by more than a percent.
    pub(crate) fn varies(&self) -> bool {
        let Content::Chart(chart) = &self.content else { return false };
        let (low, high) = axis::range(chart.curves.iter().flat_map(|curve| &curve.points).map(|point| point.y));
        high > low * 1.01
    }
}
