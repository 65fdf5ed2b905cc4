//! Draws a line chart from top to bottom: title, legend, rows of panels, the title of the horizontal axis, and notes.

use super::axis::Tick;
use super::chart::{Chart, Curve, Point};
use super::svg::{Anchor, Drawing, LINE, MARGIN, STYLES, WIDTH, text_width, wrapped};

/// The height of the only panel, and of each of several.
const LARGE_PANEL: f64 = 190.0;
const SMALL_PANEL: f64 = 115.0;

/// The length of the sample of a curve in the legend.
const SAMPLE: f64 = 32.0;

/// The area of one panel.
#[derive(Clone, Copy)]
struct Panel<'a> {
    chart: &'a Chart,
    left: f64,
    top: f64,
    width: f64,
    height: f64,
}

pub(super) fn draw(chart: &Chart) -> String {
    let mut drawing = Drawing::titled(&chart.title);
    legend(&mut drawing, chart);

    let columns = if chart.panels.len() > 2 { 2 } else { 1 };
    let height = if chart.panels.len() > 1 { SMALL_PANEL } else { LARGE_PANEL };
    let rows = chart.panels.len().div_ceil(columns).max(1);
    let y_title = wrapped(&chart.y.title, height * rows as f64 + LINE);
    let y_ticks = chart.y.ticks(if rows > 1 { 5 } else { 7 });

    // The labels at the ends of a horizontal axis reach beyond their panel by half of their width.
    let overhang = if chart.x.categories.is_empty() { widest(&chart.x.ticks(7)) / 2.0 + 3.0 } else { 8.0 };
    let left = (MARGIN + y_title.len() as f64 * LINE + widest(&y_ticks) + 10.0).max(overhang);
    let width = (WIDTH - left + overhang) / columns as f64 - 2.0 * overhang;
    let (x_ticks, key) = chart.x.horizontal_ticks(width);

    let mut curves = vec![Vec::new(); chart.panels.len()];
    chart.curves.iter().for_each(|curve| curves[curve.panel].push(curve));

    let first_top = drawing.bottom;
    for (titles, curves) in chart.panels.chunks(columns).zip(curves.chunks(columns)) {
        let titles: Vec<_> = titles.iter().map(|title| wrapped(title, width)).collect();
        let top = drawing.bottom + titles.iter().map(Vec::len).max().unwrap_or(0) as f64 * LINE + 10.0;
        for (column, (title, curves)) in titles.iter().zip(curves).enumerate() {
            let panel = Panel { chart, left: left + column as f64 * (width + 2.0 * overhang), top, width, height };
            drawing.lines((panel.left + width / 2.0, drawing.bottom), Anchor::Middle, "label", title);
            panel.frame(&mut drawing, &x_ticks, &y_ticks, column == 0);
            curves.iter().for_each(|curve| panel.intervals(&mut drawing, curve));
            curves.iter().for_each(|curve| panel.curve(&mut drawing, curve));
        }
        drawing.bottom = top + height + 26.0;
    }

    drawing.upright(f64::midpoint(first_top, drawing.bottom) - 4.0, &y_title);
    drawing.axis_title(left, &chart.x.title);
    drawing.finish(key.iter().chain(&chart.notes))
}

fn widest(ticks: &[Tick]) -> f64 {
    ticks.iter().map(|(_, label)| text_width(label)).fold(0.0, f64::max)
}

/// Draws the entries of the legend side by side, in as many lines as they need.
fn legend(drawing: &mut Drawing, chart: &Chart) {
    let mut left = MARGIN;
    let mut top = drawing.bottom;
    for (name, style) in chart.series.iter().zip(&STYLES).filter(|(name, _)| !name.is_empty()) {
        let width = SAMPLE + 5.0 + text_width(name);
        if left + width > WIDTH - MARGIN {
            left = MARGIN;
            top = drawing.bottom;
        }

        let middle = top + LINE / 2.0;
        drawing.curve(&[(left, middle), (left + SAMPLE, middle)], style);
        if chart.has_markers {
            drawing.marker((left + SAMPLE / 2.0, middle), style, "sample");
        }

        let lines = wrapped(name, WIDTH - 2.0 * MARGIN - SAMPLE - 5.0);
        drawing.bottom = drawing.lines((left + SAMPLE + 5.0, top), Anchor::Start, "label", &lines) + 2.0;
        left += width + 10.0;
    }
}

impl Panel<'_> {
    fn x(self, place: f64) -> f64 {
        self.left + place * self.width
    }

    fn y(self, place: f64) -> f64 {
        self.top + (1.0 - place) * self.height
    }

    /// Returns the position of a value of a curve. Within a category, the curves stand side by side.
    fn position(self, curve: &Curve, x: f64, y: f64) -> (f64, f64) {
        let Chart { x: across, y: up, series, .. } = self.chart;
        let share = (curve.series as f64 + 0.5) / series.len() as f64;
        let offset = if across.categories.is_empty() { 0.0 } else { (share - 0.5) * 0.6 };
        (self.x(across.place(x + offset)), self.y(up.place(y)))
    }

    fn frame(self, drawing: &mut Drawing, x_ticks: &[Tick], y_ticks: &[Tick], has_y_labels: bool) {
        for &(start, end) in &self.chart.shaded {
            let [from, to] = [start, end].map(|it| self.x(self.chart.x.place(it)));
            drawing.rectangle((from, self.top), ((to - from).max(1.5), self.height), "shade", "#000");
        }

        for (place, label) in y_ticks {
            let y = self.y(*place);
            drawing.line((self.left, y), (self.x(1.0), y), "grid");
            if has_y_labels {
                drawing.text((self.left - 6.0, y + 4.0), Anchor::End, "label", label);
            }
        }

        let floor = self.y(0.0);
        for (place, label) in x_ticks {
            let x = self.x(*place);
            drawing.line((x, floor), (x, floor + 4.0), "axis");
            drawing.text((x, floor + 19.0), Anchor::Middle, "label", label);
        }
        drawing.line((self.left, floor), (self.x(1.0), floor), "axis");
        drawing.line((self.left, self.top), (self.left, floor), "axis");
    }

    /// Returns the runs of consecutive points that have a property. Categories have no values between them, so each is a run.
    fn runs(self, curve: &Curve, has: fn(&Point) -> bool) -> impl Iterator<Item = &[Point]> {
        let longest = if self.chart.x.categories.is_empty() { usize::MAX } else { 1 };
        curve.points.split(move |point| !has(point)).flat_map(move |run| run.chunks(longest))
    }

    fn intervals(self, drawing: &mut Drawing, curve: &Curve) {
        for run in self.runs(curve, |point| point.interval.is_some()) {
            let intervals = run.iter().filter_map(|point| Some((point.x, point.interval?)));
            let upper = intervals.clone().map(|(x, (_, high))| self.position(curve, x, high));
            let lower = intervals.rev().map(|(x, (low, _))| self.position(curve, x, low));
            drawing.band(&upper.chain(lower).collect::<Vec<_>>(), &STYLES[curve.series]);
        }
    }

    fn curve(self, drawing: &mut Drawing, curve: &Curve) {
        let style = &STYLES[curve.series];
        for run in self.runs(curve, |point| point.y.is_finite()) {
            let positions: Vec<_> = run.iter().map(|point| self.position(curve, point.x, point.y)).collect();
            if run.len() > 1 {
                drawing.curve(&positions, style);
            }
            for (point, position) in run.iter().zip(positions).filter(|_| self.chart.has_markers || run.len() == 1) {
                let is_hollow = self.chart.has_markers && point.interval.is_none();
                drawing.marker(position, style, if is_hollow { "hollow" } else { "dot" });
            }
        }

        for point in curve.points.iter().filter(|point| point.y.is_infinite()) {
            // Each curve has its own row of crosses, so that none hides another.
            let (x, top) = self.position(curve, point.x, point.y);
            drawing.cross((x, top + 6.0 * curve.series as f64), style);
        }
    }
}
