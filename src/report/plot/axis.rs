//! Axes: their units, scales and round ticks.

use partita_explore::Unit;

use super::svg::{LINE, text_width};

/// The free space between the labels of two ticks.
const LABEL_GAP: f64 = 10.0;

/// The largest number of intervals between ticks.
const MOST_INTERVALS: usize = 6;

/// The ratio of the largest to the smallest value from which a scale is logarithmic if most values are small, and whatever they are.
const WIDE_RATIO: f64 = 20.0;
const VERY_WIDE_RATIO: f64 = 200.0;

/// The part of a logarithmic axis between its zero and its lowest power of ten.
const ZERO_GAP: f64 = 0.14;

/// The longest label of a category that stands upright below its axis.
const LONGEST_UPRIGHT_LABEL: f64 = 150.0;

/// What the numbers on an axis stand for.
#[derive(Clone, PartialEq, Debug)]
pub(super) enum Domain {
    Amounts(Unit),
    PerSecond,
    PartsPerMillion,
    /// The numbers are places in this list.
    Categories(Vec<String>),
}

pub(super) struct Axis {
    /// The name of the quantity, with its unit.
    pub(super) title: String,
    pub(super) categories: Vec<String>,
    pub(super) is_logarithmic: bool,
    /// Whether a logarithmic axis begins with a place for zero, below `low`.
    pub(super) has_zero: bool,
    /// The values of a grid, which are the ticks if their labels fit.
    pub(super) marked: Vec<f64>,
    /// The size of the title's unit in the unit of the data, such as a million for milliseconds.
    unit: f64,
    /// The ends of the axis, in the title's unit.
    pub(super) low: f64,
    pub(super) high: f64,
    has_only_integers: bool,
}

/// A label, and its place from 0 at the low end of an axis to 1 at the high end.
pub(super) type Tick = (f64, String);

/// Returns the smallest and the largest finite value, or zeros if there is none.
pub(super) fn range(values: impl Iterator<Item = f64>) -> (f64, f64) {
    let finite = values.filter(|value| value.is_finite()).map(|value| (value, value));
    finite.reduce(|(low, high), (value, _)| (low.min(value), high.max(value))).unwrap_or_default()
}

/// Whether a linear scale would crowd most of these values into its lowest fifth, or the lowest into zero. Zeros do not count, since
/// a logarithmic axis has a place for them.
pub(super) fn calls_for_logarithm(values: &[f64]) -> bool {
    let nonzero = values.iter().copied().filter(|&value| value.is_finite() && value != 0.0);
    let (low, high) = range(nonzero.clone());
    let crowded = nonzero.clone().filter(|&value| value < high / 5.0).count();
    low > 0.0 && (high >= low * WIDE_RATIO && crowded * 2 >= nonzero.count() || high >= low * VERY_WIDE_RATIO)
}

/// Returns the smallest step of 1, 2 or 5 times a power of ten that is at least `rough`.
fn round_step(rough: f64) -> f64 {
    let power = libm::pow(10.0, libm::floor(libm::log10(rough)));
    [1.0, 2.0, 5.0]
        .map(|factor| factor * power)
        .into_iter()
        .find(|&step| step >= rough * 0.999)
        .unwrap_or(10.0 * power)
}

/// Removes the noise of binary fractions, as in 0.30000000000000004.
fn tidy(value: f64) -> f64 {
    format!("{value:.11e}").parse::<f64>().unwrap_or(value) + 0.0
}

fn label(value: f64) -> String {
    let value = tidy(value);
    if value == 0.0 || (1e-4..1e7).contains(&value.abs()) { value.to_string() } else { format!("{value:e}") }
}

/// The labels below a horizontal axis.
pub(super) struct HorizontalTicks {
    pub(super) ticks: Vec<Tick>,
    /// Whether the labels read upwards, because they do not fit side by side.
    pub(super) are_upright: bool,
    /// The meaning of the numbers that stand for categories with very long names.
    pub(super) key: Option<String>,
}

impl HorizontalTicks {
    const fn level(ticks: Vec<Tick>) -> Self {
        Self { ticks, are_upright: false, key: None }
    }

    /// The height that the labels need beyond one line.
    pub(super) fn extra_height(&self) -> f64 {
        if !self.are_upright {
            return 0.0;
        }
        self.ticks.iter().map(|(_, label)| text_width(label) - LINE).fold(0.0, f64::max)
    }
}

impl Axis {
    /// Returns an axis that covers these values. A logarithmic one ignores values that are not positive, until it gets `has_zero`.
    pub(super) fn new(name: &str, domain: &Domain, values: &[f64], is_logarithmic: bool) -> Self {
        let (low, high) = range(values.iter().copied().filter(|&value| !is_logarithmic || value > 0.0));
        let typical = if is_logarithmic { libm::sqrt(low * high) * 5.0 } else { high.max(-low) };
        let (unit, symbol) = match domain {
            Domain::Amounts(Unit::Share) => (0.01, " (%)"),
            Domain::Amounts(Unit::Time) if typical >= 1e9 || typical == 0.0 => (1e9, " (s)"),
            Domain::Amounts(Unit::Time) if typical >= 1e6 => (1e6, " (ms)"),
            Domain::Amounts(Unit::Time) => (1e3, " (µs)"),
            Domain::PerSecond => (1.0, " (1/s)"),
            Domain::PartsPerMillion => (1.0, " (ppm)"),
            Domain::Amounts(Unit::Count) | Domain::Categories(_) => (1.0, ""),
        };

        let mut axis = Self {
            title: format!("{name}{symbol}"),
            categories: Vec::new(),
            is_logarithmic,
            has_zero: false,
            marked: Vec::new(),
            unit,
            low: tidy(low / unit),
            high: tidy(high / unit),
            has_only_integers: symbol.is_empty() && values.iter().all(|it| !it.is_finite() || it.fract() == 0.0),
        };
        match domain {
            Domain::Categories(categories) => {
                axis.categories.clone_from(categories);
                axis.low = -0.5;
                axis.high = categories.len() as f64 - 0.5;
            }
            _ if is_logarithmic => {
                axis.low = libm::pow(10.0, libm::floor(libm::log10(axis.low)));
                axis.high = libm::pow(10.0, libm::ceil(libm::log10(axis.high)));
            }
            _ => axis.round_ends(*domain == Domain::Amounts(Unit::Share)),
        }
        axis
    }

    /// Moves the ends of a linear axis outwards to ticks. Equal values get an axis from zero.
    fn round_ends(&mut self, is_share: bool) {
        if self.high - self.low <= self.high.abs() * 1e-6 {
            self.low = self.low.min(0.0);
            self.high = if is_share {
                self.high.max(100.0)
            } else if self.high > 0.0 {
                self.high * 1.2
            } else {
                1.0
            };
        }

        let step = self.step(MOST_INTERVALS);
        self.low = tidy(libm::floor(tidy(self.low / step)) * step);
        self.high = tidy(libm::ceil(tidy(self.high / step)) * step);
    }

    fn step(&self, intervals: usize) -> f64 {
        let step = round_step((self.high - self.low) / intervals as f64);
        if self.has_only_integers { step.max(1.0) } else { step }
    }

    /// Converts a value of the data to the title's unit.
    pub(super) fn in_unit(&self, value: f64) -> f64 {
        tidy(value / self.unit)
    }

    /// Returns the place of a value of the data, from 0 to 1.
    pub(super) fn place(&self, value: f64) -> f64 {
        if self.has_zero && value <= 0.0 {
            return 0.0;
        }

        let ends = [self.low, (value / self.unit).clamp(self.low, self.high), self.high];
        let [low, value, high] = if self.is_logarithmic { ends.map(libm::log10) } else { ends };
        let gap = if self.has_zero { ZERO_GAP } else { 0.0 };
        gap + (1.0 - gap) * (value - low) / (high - low)
    }

    /// Returns round ticks with at most this many intervals between them.
    pub(super) fn ticks(&self, intervals: usize) -> Vec<Tick> {
        let values: Vec<f64> = if self.is_logarithmic {
            let [first, last] = [self.low, self.high].map(|end| libm::round(libm::log10(end)) as i32);
            let every = ((last - first) as usize).div_ceil(intervals).max(1);
            let powers = (first..=last).step_by(every).map(|power| libm::pow(10.0, power.into()));
            self.has_zero.then_some(0.0).into_iter().chain(powers).collect()
        } else {
            let step = self.step(intervals);
            let first = libm::ceil(tidy(self.low / step)) as i64;
            let last = libm::floor(tidy(self.high / step)) as i64;
            if first < last { (first..=last).map(|it| it as f64 * step).collect() } else { vec![self.low, self.high] }
        };
        values.into_iter().map(|value| (self.place(value * self.unit), label(value))).collect()
    }

    /// Returns the labels for an axis of this length: the values of the grid if they fit, and otherwise round numbers.
    pub(super) fn horizontal_ticks(&self, length: f64) -> HorizontalTicks {
        if !self.categories.is_empty() {
            return self.category_ticks(length);
        }

        let marked: Vec<_> = self.marked.iter().map(|&value| (self.place(value), label(value / self.unit))).collect();
        let is_short =
            |(_, label): &Tick| text_width(label) <= widest(&self.ticks(MOST_INTERVALS + 1)) + LABEL_GAP / 2.0;
        if marked.len() > 2 && fit(&marked, length) && marked.iter().all(is_short) {
            return HorizontalTicks::level(marked);
        }

        let fitting = (2..=MOST_INTERVALS + 1).rev().map(|it| self.ticks(it)).find(|ticks| fit(ticks, length));
        HorizontalTicks::level(fitting.unwrap_or_else(|| self.ticks(1)))
    }

    /// Names that do not fit side by side stand upright. If that fails too, they are numbered.
    fn category_ticks(&self, length: f64) -> HorizontalTicks {
        let slot = length / self.categories.len() as f64;
        let placed =
            |labels: Vec<String>| (0..).map(|place| self.place(f64::from(place))).zip(labels).collect::<Vec<_>>();
        let (labels, key) = self.category_labels(slot - LABEL_GAP / 2.0);

        let named = placed(self.categories.clone());
        if key.is_some() && slot >= LINE && widest(&named) <= LONGEST_UPRIGHT_LABEL {
            return HorizontalTicks { ticks: named, are_upright: true, key: None };
        }

        let ticks = placed(labels);
        let every = libm::ceil((widest(&ticks) + LABEL_GAP / 2.0) / slot).max(1.0) as usize;
        HorizontalTicks { ticks: ticks.into_iter().step_by(every).collect(), are_upright: false, key }
    }

    /// Returns a value of the data in the title's unit, to three digits. A share just below the whole keeps the digits that show this.
    pub(super) fn value_label(&self, value: f64) -> String {
        let value = value / self.unit;
        let rounded = |digits: usize| format!("{value:.digits$e}").parse().unwrap_or(value);
        let hides_shortfall = |&rounded: &f64| rounded == 100.0 && tidy(value) < 100.0;
        label((2..8).map(rounded).find(|it| !hides_shortfall(it)).unwrap_or(value))
    }

    /// Returns the names of the categories if each fits into a width, and otherwise numbers with their key.
    pub(super) fn category_labels(&self, width: f64) -> (Vec<String>, Option<String>) {
        if self.categories.iter().all(|name| text_width(name) <= width) {
            return (self.categories.clone(), None);
        }

        let numbers: Vec<_> = (1..=self.categories.len()).map(|number| format!("#{number}")).collect();
        let entries: Vec<_> =
            numbers.iter().zip(&self.categories).map(|(number, name)| format!("{number} is {name}")).collect();
        (numbers, Some(format!("{}: {}.", self.title, entries.join("; "))))
    }
}

pub(super) fn widest(ticks: &[Tick]) -> f64 {
    ticks.iter().map(|(_, label)| text_width(label)).fold(0.0, f64::max)
}

fn fit(ticks: &[Tick], length: f64) -> bool {
    ticks.windows(2).all(|pair| {
        (pair[1].0 - pair[0].0) * length >= f64::midpoint(text_width(&pair[0].1), text_width(&pair[1].1)) + LABEL_GAP
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn check(unit: Unit, values: &[f64], expected: &str) {
        let axis = Axis::new("x", &Domain::Amounts(unit), values, calls_for_logarithm(values));
        let labels: Vec<_> = axis.ticks(7).into_iter().map(|(_, label)| label).collect();
        assert_eq!(format!("{}: {}", axis.title, labels.join(" ")), expected);
    }

    #[test]
    fn ticks_are_round_and_cover_the_values() {
        check(Unit::Share, &[0.91, 1.0], "x (%): 90 92 94 96 98 100");
        check(Unit::Share, &[1.0, 1.0], "x (%): 0 20 40 60 80 100");
        check(Unit::Count, &[1.0, 2.0, 3.0], "x: 1 2 3");
        check(Unit::Time, &[0.0, 1.68e9, 3.36e9], "x (s): 0 1 2 3 4");
        check(Unit::Count, &[f64::INFINITY], "x: 0 1");
    }

    #[test]
    fn only_values_that_grow_by_factors_get_a_logarithmic_scale() {
        check(Unit::Count, &[0.0001, 0.001, 0.01, 0.1], "x: 0.0001 0.001 0.01 0.1");
        check(Unit::Count, &[1.0, 25.0, 50.0, 75.0, 100.0], "x: 0 20 40 60 80 100");
    }

    #[test]
    fn a_logarithmic_axis_has_a_place_for_zero() {
        let values = [0.0, 0.001, 0.01, 0.1];
        let axis = Axis::new("x", &Domain::Amounts(Unit::Count), &values, calls_for_logarithm(&values));
        let axis = Axis { has_zero: true, ..axis };
        let places = values.map(|value| tidy(axis.place(value)));
        assert_eq!(places, [0.0, ZERO_GAP, tidy(f64::midpoint(ZERO_GAP, 1.0)), 1.0]);
    }

    #[test]
    fn the_values_of_a_grid_are_its_ticks() {
        let values = [-120e6, -70e6, 10e6, 70e6, 120e6];
        let axis = Axis { marked: values.to_vec(), ..Axis::new("x", &Domain::Amounts(Unit::Time), &values, false) };
        let labels: Vec<_> = axis.horizontal_ticks(300.0).ticks.into_iter().map(|(_, label)| label).collect();
        assert_eq!(format!("{}: {}", axis.title, labels.join(" ")), "x (ms): -120 -70 10 70 120");
    }

    #[test]
    fn a_label_does_not_round_up_to_the_whole() {
        let axis = Axis::new("x", &Domain::Amounts(Unit::Share), &[0.0, 1.0], false);
        assert_eq!([0.123_456, 0.999_87, 1.0].map(|share| axis.value_label(share)), ["12.3", "99.99", "100"]);
    }
}
