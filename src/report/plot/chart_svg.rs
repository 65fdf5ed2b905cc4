//! Draws a line chart from top to bottom: title, legend, rows of panels, the title of the horizontal axis, and notes.

use super::axis::{HorizontalTicks, Tick, widest};
use super::chart::{Chart, Curve, Point};
use super::svg::{Anchor, Drawing, FAULT_FILL, LINE, MARGIN, STYLES, WIDTH, text_width, wrapped};
use super::value_labels::{Area, ValueLabel, placed};

/// The height of the only panel, and of each of several.
const LARGE_PANEL: f64 = 190.0;
const SMALL_PANEL: f64 = 115.0;

/// A chart with more rows than this has flat panels, and labels its horizontal axis only at the bottom.
const MOST_TALL_ROWS: usize = 4;
const FLAT_PANEL: f64 = 54.0;

/// The label of the strip for infinite values, the height of each of its rows, and its distance from the panel below.
const NEVER: &str = "never";
const NEVER_ROW: f64 = 8.0;
const NEVER_GAP: f64 = 12.0;

/// The length of the sample of a curve in the legend.
const SAMPLE: f64 = 32.0;

/// The area of one panel.
#[derive(Clone, Copy)]
struct Panel<'a> {
    chart: &'a Chart,
    /// The series that have a row in the strip above the panel.
    never: &'a [usize],
    left: f64,
    top: f64,
    width: f64,
    height: f64,
}

pub(super) fn draw(chart: &Chart) -> String {
    let mut drawing = Drawing::titled(&chart.title);
    legend(&mut drawing, chart);

    let columns = if chart.panels.len() > 2 { 2 } else { 1 };
    let rows = chart.panels.len().div_ceil(columns).max(1);
    let is_flat = rows > MOST_TALL_ROWS;
    let (height, y_intervals) = match rows {
        1 => (LARGE_PANEL, 7),
        _ if is_flat => (FLAT_PANEL, 3),
        _ => (SMALL_PANEL, 5),
    };
    let y_title = wrapped(&chart.y.title, height * rows as f64 + LINE);
    let y_ticks = chart.y.ticks(y_intervals);

    let never = &chart.series_with_never();
    let strip = if never.is_empty() { 0.0 } else { never.len() as f64 * NEVER_ROW + NEVER_GAP };
    let y_labels = widest(&y_ticks).max(if never.is_empty() { 0.0 } else { text_width(NEVER) });

    // The labels at the ends of a horizontal axis reach beyond their panel by half of their width.
    let overhang = if chart.x.categories.is_empty() { widest(&chart.x.ticks(7)) / 2.0 + 5.0 } else { 8.0 };
    let left = (MARGIN + y_title.len() as f64 * LINE + y_labels + 10.0).max(overhang);
    let width = (WIDTH - left + overhang) / columns as f64 - 2.0 * overhang;
    let x_labels = chart.x.horizontal_ticks(width);

    let mut curves = vec![Vec::new(); chart.panels.len()];
    chart.curves.iter().for_each(|curve| curves[curve.panel].push(curve));

    let first_top = drawing.bottom;
    for (row, (titles, curves)) in chart.panels.chunks(columns).zip(curves.chunks(columns)).enumerate() {
        // A flat panel leaves the labels of its horizontal axis to the panel below it, if there is one.
        let has_x_labels = |column: usize| !is_flat || (row + 1) * columns + column >= chart.panels.len();
        let titles: Vec<_> = titles.iter().map(|title| wrapped(title, width)).collect();
        let top = drawing.bottom + titles.iter().map(Vec::len).max().unwrap_or(0) as f64 * LINE + 10.0 + strip;
        for (column, (title, curves)) in titles.iter().zip(curves).enumerate() {
            let panel =
                Panel { chart, never, left: left + column as f64 * (width + 2.0 * overhang), top, width, height };
            drawing.lines((panel.left + width / 2.0, drawing.bottom), Anchor::Middle, "label", title);
            panel.frame(&mut drawing, &x_labels.ticks, &y_ticks);
            if has_x_labels(column) {
                panel.x_labels(&mut drawing, &x_labels);
            }
            if column == 0 {
                panel.y_labels(&mut drawing, &y_ticks);
            }
            curves.iter().for_each(|curve| panel.intervals(&mut drawing, curve));
            curves.iter().for_each(|curve| panel.curve(&mut drawing, curve));
            if chart.has_markers {
                panel.value_labels(&mut drawing, curves);
            }
        }
        drawing.bottom = top + height + if has_x_labels(columns - 1) { 26.0 + x_labels.extra_height() } else { 8.0 };
    }

    drawing.upright(f64::midpoint(first_top, drawing.bottom) - 4.0, &y_title);
    drawing.axis_title(left, &chart.x.title);
    drawing.finish(x_labels.key.iter().chain(&chart.notes))
}

/// Whether a curve has a point that no line reaches, which gets a marker in every chart.
fn has_lone_point(curve: &Curve) -> bool {
    let mut runs = curve.points.split(|point| !point.y.is_finite());
    runs.any(|run| run.len() == 1) || curve.points.iter().any(|point| point.y.is_infinite())
}

/// Draws the entries of the legend side by side, in as many lines as they need.
fn legend(drawing: &mut Drawing, chart: &Chart) {
    let mut left = MARGIN;
    let mut top = drawing.bottom;
    let has_markers = chart.has_markers || chart.curves.iter().any(has_lone_point);
    for (name, style) in chart.series.iter().zip(&STYLES).filter(|(name, _)| !name.is_empty()) {
        let width = SAMPLE + 5.0 + text_width(name);
        if left + width > WIDTH - MARGIN {
            left = MARGIN;
            top = drawing.bottom;
        }

        let middle = top + LINE / 2.0;
        drawing.curve(&[(left, middle), (left + SAMPLE, middle)], style);
        if has_markers {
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

    /// Returns the vertical position of a row of the strip "never". The rows count upwards from 0.
    fn never_y(self, row: f64) -> f64 {
        self.top - NEVER_GAP - (row + 0.5) * NEVER_ROW
    }

    fn frame(self, drawing: &mut Drawing, x_ticks: &[Tick], y_ticks: &[Tick]) {
        for &(start, end) in &self.chart.shaded {
            let [from, to] = [start, end].map(|it| self.x(self.chart.x.place(it)));
            drawing.rectangle((from, self.top), ((to - from).max(1.5), self.height), "shade", FAULT_FILL);
        }

        if !self.never.is_empty() {
            let height = self.never.len() as f64 * NEVER_ROW + 4.0;
            drawing.rectangle(
                (self.left, self.top - NEVER_GAP + 2.0 - height),
                (self.width, height),
                "strip",
                "#eee",
            );
        }

        for (place, _) in y_ticks {
            let y = self.y(*place);
            drawing.line((self.left, y), (self.x(1.0), y), "grid");
        }

        let floor = self.y(0.0);
        for (place, _) in x_ticks {
            let x = self.x(*place);
            drawing.line((x, floor), (x, floor + 4.0), "axis");
        }
        drawing.line((self.left, floor), (self.x(1.0), floor), "axis");
        drawing.line((self.left, self.top), (self.left, floor), "axis");
    }

    fn x_labels(self, drawing: &mut Drawing, labels: &HorizontalTicks) {
        for (place, label) in &labels.ticks {
            drawing.tick_label((self.x(*place), self.y(0.0) + 7.0), labels.are_upright, label);
        }
    }

    /// Writes the value of each point beside it, if there is room for all of them.
    fn value_labels(self, drawing: &mut Drawing, curves: &[&Curve]) {
        let mut labels = Vec::new();
        for curve in curves {
            labels.extend(curve.points.iter().filter(|point| point.y.is_finite()).map(|point| ValueLabel {
                point: self.position(curve, point.x, point.y),
                text: self.chart.y.value_label(point.y),
            }));
        }

        let area = Area { left: self.left + 1.0, right: self.x(1.0), top: self.top, bottom: self.y(0.0) };
        let has_bars = !self.chart.x.categories.is_empty();
        for (label, place) in labels.iter().zip(placed(&labels, area, has_bars).unwrap_or_default()) {
            drawing.text(
                (f64::midpoint(place.left, place.right), place.bottom - 3.5),
                Anchor::Middle,
                "value",
                &label.text,
            );
        }
    }

    fn y_labels(self, drawing: &mut Drawing, ticks: &[Tick]) {
        for (place, label) in ticks {
            drawing.text((self.left - 6.0, self.y(*place) + 4.0), Anchor::End, "label", label);
        }

        if let Some(last) = self.never.len().checked_sub(1) {
            drawing.text((self.left - 6.0, self.never_y(last as f64 / 2.0) + 4.0), Anchor::End, "label", NEVER);
        }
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
            drawing.band(&upper.chain(lower).collect::<Vec<_>>(), &STYLES[curve.series], self.chart.band_opacity());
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

        // Each series has its own row in the strip, so that none hides another.
        let Some(row) = self.never.iter().position(|&series| series == curve.series) else { return };
        for point in curve.points.iter().filter(|point| point.y.is_infinite()) {
            let (x, _) = self.position(curve, point.x, point.y);
            drawing.marker((x, self.never_y(row as f64)), style, "infinite");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::axis::{Axis, Domain};
    use super::*;
    use partita_explore::Unit;

    /// Draws curves over 1, 2 and 3.
    fn drawn(curves: impl Iterator<Item = (String, [f64; 3])>) -> String {
        let x = Axis::new("x", &Domain::Amounts(Unit::Count), &[1.0, 3.0], false);
        let points = |values: [f64; 3]| (1..).zip(values).map(|(x, y)| Point::exact(f64::from(x), y)).collect();
        let curves = curves.map(|(name, values)| (vec![name], points(values))).collect();
        draw(&Chart::new("title", x, ("y", Unit::Count), curves))
    }

    /// Returns the number that follows each match of a pattern.
    fn numbers(svg: &str, pattern: &str) -> Vec<f64> {
        let pattern = regex_lite::Regex::new(&format!("{pattern}([0-9.]+)")).expect("a valid pattern");
        pattern.captures_iter(svg).map(|found| found[1].parse().expect("a number")).collect()
    }

    #[test]
    fn infinite_values_are_above_the_axis_and_their_markers_are_in_the_legend() {
        let svg = drawn((0..5).map(|series| (series.to_string(), [1.0, 2.0, f64::INFINITY])));
        let top = numbers(&svg, r#"class="axis".* y1=""#).into_iter().fold(f64::INFINITY, f64::min);
        let never = numbers(&svg, r#"class="infinite".* d="M[0-9.]+ "#);

        assert_eq!(never.len(), 5);
        assert!(never.iter().all(|&y| y < top) && svg.contains(">never<"), "{svg}");
        assert_eq!(svg.matches(r#"class="sample""#).count(), 5);
    }

    #[test]
    fn twenty_panels_fit_on_a_page() {
        let svg = drawn((0..20).map(|panel| (panel.to_string(), [1.0, 2.0, 3.0])));
        let centimetres = numbers(&svg, r#"<svg.* height=""#)[0] / WIDTH * 8.5;
        assert!(centimetres < 24.0, "{centimetres}");
    }
}
