//! Line charts with confidence bands.

use crate::explore::{Estimate, Unit};

use super::super::paired::words;
use super::svg::{Anchor, COLOURS, DASHES, Drawing};

/// Curves over one axis.
pub(super) struct Chart {
    pub(super) title: String,
    /// The label of the horizontal axis, and the position and text of each tick.
    pub(super) x: String,
    pub(super) marks: Vec<(f64, String)>,
    /// Whether the horizontal axis is logarithmic.
    pub(super) is_logarithmic: bool,
    pub(super) y: String,
    pub(super) unit: Unit,
    pub(super) curves: Vec<Curve>,
    /// Names, starts and ends of faults, for an axis of time.
    pub(super) faults: Vec<(String, f64, f64)>,
}

/// One curve.
pub(super) struct Curve {
    pub(super) name: String,
    /// The points of the curve. NaN leaves a gap.
    pub(super) points: Vec<(f64, f64)>,
    /// The confidence band, as `(x, low, high)`.
    pub(super) band: Vec<(f64, f64, f64)>,
    /// Whether each point gets a dot, as measured points do and those of a distribution do not.
    pub(super) has_dots: bool,
}

impl Curve {
    fn is_empty(&self) -> bool {
        self.points.iter().all(|(_, y)| y.is_nan())
    }

    /// Returns the curve's text in the legend, which says "never" if it has no points.
    fn label(&self) -> String {
        if self.is_empty() { format!("{}: never", self.name) } else { self.name.clone() }
    }

    /// Returns the curve of estimates with its band. An infinite value leaves a gap in the curve, and a missing interval one in the band.
    pub(super) fn of_estimates(name: String, estimates: &[(f64, Estimate)]) -> Self {
        let finite = |value: f64| if value.is_finite() { value } else { f64::NAN };
        let points = estimates.iter().map(|&(x, estimate)| (x, finite(estimate.value))).collect();
        let band = estimates.iter().map(|&(x, estimate)| (x, finite(estimate.low), finite(estimate.high))).collect();
        Self { name, points, band, has_dots: true }
    }
}

const WIDTH: f64 = 640.0;
const HEIGHT: f64 = 400.0;
const LEFT: f64 = 100.0;
const TOP: f64 = 40.0;
const BOTTOM: f64 = 52.0;
const RIGHT: f64 = 20.0;
/// The width of the legend on the right.
const LEGEND: f64 = 150.0;
/// The approximate width of a character in a label.
const CHARACTER: f64 = 7.0;
/// About how many marks fit on an axis.
const MARKS: usize = 8;

/// The mapping from values to drawing coordinates.
struct Projection {
    x: (f64, f64),
    y: (f64, f64),
    is_logarithmic: bool,
    right: f64,
}

impl Projection {
    fn x(&self, value: f64) -> f64 {
        let scale = |value: f64| if self.is_logarithmic { libm::log10(value.max(1.0)) } else { value };
        let (low, high) = (scale(self.x.0), scale(self.x.1));
        let share = if high > low { (scale(value) - low) / (high - low) } else { 0.5 };
        LEFT + share * (self.right - LEFT)
    }

    fn y(&self, value: f64) -> f64 {
        let (low, high) = self.y;
        HEIGHT - BOTTOM - (value.clamp(low, high) - low) / (high - low) * (HEIGHT - BOTTOM - TOP)
    }
}

impl Chart {
    pub(super) fn draw(&self) -> String {
        let has_legend = self.curves.len() > 1;
        let names = self.curves.iter().filter(|_| has_legend).map(|curve| curve.label().chars().count());
        let overhang = 44.0 + names.max().unwrap_or(0) as f64 * CHARACTER - LEGEND - RIGHT;
        let mut drawing = Drawing::new(WIDTH + overhang.max(0.0), HEIGHT);
        let right = WIDTH - RIGHT - if has_legend { LEGEND } else { 0.0 };
        let ends = |curve: &Curve| curve.band.iter().flat_map(|&(_, low, high)| [low, high]).collect::<Vec<_>>();
        let values = || self.curves.iter().flat_map(|curve| curve.points.iter());
        let heights = values().map(|&(_, y)| y).chain(self.curves.iter().flat_map(ends));
        let ticks = ticks(range(heights), self.unit);
        let frame = Projection {
            x: range(values().map(|&(x, _)| x).chain(self.marks.iter().map(|&(x, _)| x))),
            y: (ticks[0], ticks[ticks.len() - 1]),
            is_logarithmic: self.is_logarithmic,
            right,
        };
        drawing.text((LEFT, 22.0), Anchor::Start, "title", &self.title);
        self.faults(&mut drawing, &frame);
        self.axes(&mut drawing, &frame, &ticks);
        for (number, curve) in self.curves.iter().enumerate() {
            let (colour, dash) = (COLOURS[number % COLOURS.len()], DASHES[number % DASHES.len()]);
            let place = |&(x, y): &(f64, f64)| (frame.x(x), frame.y(y));
            for part in curve.band.split(|(_, low, _)| low.is_nan()).filter(|part| !part.is_empty()) {
                let upper = part.iter().map(|&(x, _, high)| place(&(x, high)));
                let lower = part.iter().rev().map(|&(x, low, _)| place(&(x, low)));
                let band: Vec<_> = upper.chain(lower).collect();
                // A single interval has no area.
                if let [_] = part { drawing.polyline(&band, colour, DASHES[0]) } else { drawing.band(&band, colour) }
            }
            let points: Vec<_> = curve.points.iter().map(place).collect();
            drawing.curve(&points, colour, dash);
            if curve.has_dots {
                points.iter().filter(|(_, y)| !y.is_nan()).for_each(|&point| drawing.dot(point, colour));
            }
            if has_legend {
                let y = TOP + 10.0 + 18.0 * number as f64;
                if !curve.is_empty() {
                    drawing.polyline(&[(right + 14.0, y), (right + 38.0, y)], colour, dash);
                }
                drawing.text((right + 44.0, y + 4.0), Anchor::Start, "label", &curve.label());
            }
        }
        drawing.finish()
    }

    /// Draws each fault as a band behind the curves, with its name at the top.
    fn faults(&self, drawing: &mut Drawing, frame: &Projection) {
        let (first, last) = frame.x;
        for (name, start, end) in self.faults.iter().filter(|(_, start, end)| *start < last && *end >= first) {
            let (left, right) = (frame.x(start.max(first)), frame.x(end.min(last)));
            let size = ((right - left).max(1.5), HEIGHT - BOTTOM - TOP);
            drawing.rectangle((left, TOP), size, "fault", "#d55e00");
            drawing.text((left + 3.0, TOP - 4.0), Anchor::Start, "label", name);
        }
    }

    fn axes(&self, drawing: &mut Drawing, frame: &Projection, ticks: &[f64]) {
        let floor = HEIGHT - BOTTOM;
        for &tick in ticks {
            let y = frame.y(tick);
            drawing.line((LEFT, y), (frame.right, y), "grid");
            drawing.text((LEFT - 8.0, y + 4.0), Anchor::End, "label", &words(tick, self.unit));
        }
        let (every, mut free_from) = (self.marks.len().div_ceil(MARKS).max(1), f64::MIN);
        for (x, says) in self.marks.iter().step_by(every) {
            let (x, half) = (frame.x(*x), says.chars().count() as f64 * CHARACTER / 2.0);
            if x - half < free_from {
                continue;
            }
            free_from = x + half;
            drawing.line((x, floor), (x, floor + 5.0), "axis");
            drawing.text((x, floor + 19.0), Anchor::Middle, "label", says);
        }
        drawing.line((LEFT, floor), (frame.right, floor), "axis");
        drawing.line((LEFT, TOP), (LEFT, floor), "axis");
        drawing.text(((LEFT + frame.right) / 2.0, HEIGHT - 12.0), Anchor::Middle, "label", &self.x);
        drawing.upright((18.0, (TOP + floor) / 2.0), &self.y);
    }
}

fn range(values: impl Iterator<Item = f64>) -> (f64, f64) {
    let fold = |(low, high): (f64, f64), value: f64| (low.min(value), high.max(value));
    let (low, high) = values.filter(|value| value.is_finite()).fold((f64::INFINITY, f64::NEG_INFINITY), fold);
    if low <= high { (low, high) } else { (0.0, 1.0) }
}

/// Returns a few round ticks that cover a range. Those of a share stay within 0 to 1.
fn ticks((low, high): (f64, f64), unit: Unit) -> Vec<f64> {
    let width = if high > low { high - low } else { high.abs().max(1.0) * 0.01 };
    // The labels of a narrower range would be equal, because times have four digits and larger counts two decimals.
    let width = match unit {
        Unit::Time => width.max(high.abs() * 0.05),
        Unit::Count if high.abs() >= 0.1 => width.max(0.05),
        _ => width,
    };
    let rough = width / 5.0;
    let power = libm::pow(10.0, libm::floor(libm::log10(rough)));
    let step = [1.0, 2.0, 5.0, 10.0].map(|factor| factor * power).into_iter().find(|&step| step >= rough);
    let step = step.unwrap_or(power);
    let (first, last) = (libm::floor(low / step) as i64, libm::ceil(high / step) as i64);
    let last = last.max(first + 1);
    let mut ticks: Vec<f64> = (first..=last).map(|number| number as f64 * step).collect();
    if unit == Unit::Share {
        let most = 1.0 + step * 1e-6;
        ticks.retain(|&tick| (-step * 1e-6..=most).contains(&tick));
        if ticks.len() < 2 {
            ticks = vec![(1.0 - step).max(0.0), 1.0];
        }
    }
    ticks
}

/// Returns labelled round ticks that cover these values.
#[cfg(feature = "cli")]
pub(super) fn round_marks(values: impl Iterator<Item = f64>, unit: Unit) -> Vec<(f64, String)> {
    ticks(range(values), unit).into_iter().map(|tick| (tick, words(tick, unit))).collect()
}

/// Returns a tick for each power of ten in a range of nanoseconds.
pub(super) fn decades(values: impl Iterator<Item = f64>) -> Vec<(f64, String)> {
    let (low, high) = range(values);
    let (first, last) =
        (libm::floor(libm::log10(low.max(1.0))) as i32, libm::ceil(libm::log10(high.max(1.0))) as i32);
    let mark = |power: i32| {
        let value = libm::pow(10.0, f64::from(power));
        (value, words(value, Unit::Time))
    };
    (first..=last).map(mark).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ticks_are_round_and_cover_the_range() {
        let check = |range, unit, expected: &[f64]| {
            let found = ticks(range, unit);
            assert_eq!(found.len(), expected.len(), "{found:?}");
            found.iter().zip(expected).for_each(|(a, b)| assert!((a - b).abs() < 1e-9, "{found:?}"));
        };
        check((0.0, 1.0), Unit::Share, &[0.0, 0.2, 0.4, 0.6, 0.8, 1.0]);
        check((0.93, 1.0), Unit::Share, &[0.92, 0.94, 0.96, 0.98, 1.0]);
        check((3.0, 47.0), Unit::Count, &[0.0, 10.0, 20.0, 30.0, 40.0, 50.0]);
        check((5.0, 5.0), Unit::Count, &[5.0, 5.01]);
        assert!(ticks((1.0, 1.0), Unit::Share).windows(2).all(|pair| pair[0] < pair[1]));
    }

    #[test]
    fn decades_are_said_as_times() {
        let marks = decades([2e6, 3e7].into_iter());
        assert_eq!(marks.iter().map(|(_, says)| says.as_str()).collect::<Vec<_>>(), ["1ms", "10ms", "100ms"]);
    }
}
