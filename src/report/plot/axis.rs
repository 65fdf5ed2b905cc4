//! Axes: their units, scales and round ticks.

use crate::explore::Unit;

use super::svg::text_width;

/// The free space between the labels of two ticks.
const LABEL_GAP: f64 = 10.0;

/// The largest number of intervals between ticks.
const MOST_INTERVALS: usize = 6;

/// The smallest ratio of the largest to the smallest value for a logarithmic scale.
const WIDE_RATIO: f64 = 50.0;

/// What the numbers on an axis stand for.
#[derive(Clone, PartialEq, Debug)]
pub(super) enum Domain {
    Amounts(Unit),
    PerSecond,
    /// The numbers are places in this list.
    Categories(Vec<String>),
}

pub(super) struct Axis {
    /// The name of the quantity, with its unit.
    pub(super) title: String,
    pub(super) categories: Vec<String>,
    pub(super) is_logarithmic: bool,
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

/// Whether a linear scale would crowd most of these values into its lowest fifth, or the lowest into zero.
pub(super) fn calls_for_logarithm(values: &[f64]) -> bool {
    let finite = values.iter().copied().filter(|value| value.is_finite());
    let (low, high) = range(finite.clone());
    let crowded = finite.clone().filter(|&value| value < high / 5.0).count();
    low > 0.0 && high >= low * WIDE_RATIO && (crowded * 2 >= finite.count() || high >= low * WIDE_RATIO * WIDE_RATIO)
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

impl Axis {
    /// Returns an axis that covers these values. A logarithmic one ignores values that are not positive.
    pub(super) fn new(name: &str, domain: &Domain, values: &[f64], is_logarithmic: bool) -> Self {
        let (low, high) = range(values.iter().copied().filter(|&value| !is_logarithmic || value > 0.0));
        let typical = if is_logarithmic { libm::sqrt(low * high) * 5.0 } else { high };
        let (unit, symbol) = match domain {
            Domain::Amounts(Unit::Share) => (0.01, " (%)"),
            Domain::Amounts(Unit::Time) if typical >= 1e9 || typical == 0.0 => (1e9, " (s)"),
            Domain::Amounts(Unit::Time) if typical >= 1e6 => (1e6, " (ms)"),
            Domain::Amounts(Unit::Time) => (1e3, " (µs)"),
            Domain::PerSecond => (1.0, " (1/s)"),
            Domain::Amounts(Unit::Count) | Domain::Categories(_) => (1.0, ""),
        };

        let mut axis = Self {
            title: format!("{name}{symbol}"),
            categories: Vec::new(),
            is_logarithmic,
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
    #[cfg(feature = "cli")]
    pub(super) fn in_unit(&self, value: f64) -> f64 {
        tidy(value / self.unit)
    }

    /// Returns the place of a value of the data, from 0 to 1.
    pub(super) fn place(&self, value: f64) -> f64 {
        let ends = [self.low, (value / self.unit).clamp(self.low, self.high), self.high];
        let [low, value, high] = if self.is_logarithmic { ends.map(libm::log10) } else { ends };
        (value - low) / (high - low)
    }

    /// Returns round ticks with at most this many intervals between them.
    pub(super) fn ticks(&self, intervals: usize) -> Vec<Tick> {
        let values: Vec<f64> = if self.is_logarithmic {
            let [first, last] = [self.low, self.high].map(|end| libm::round(libm::log10(end)) as i32);
            let every = ((last - first) as usize).div_ceil(intervals).max(1);
            (first..=last).step_by(every).map(|power| libm::pow(10.0, power.into())).collect()
        } else {
            let step = self.step(intervals);
            let first = libm::ceil(tidy(self.low / step)) as i64;
            let last = libm::floor(tidy(self.high / step)) as i64;
            if first < last { (first..=last).map(|it| it as f64 * step).collect() } else { vec![self.low, self.high] }
        };
        values.into_iter().map(|value| (self.place(value * self.unit), label(value))).collect()
    }

    /// Returns the ticks whose labels fit side by side. Categories that do not fit are numbered, and come with a key to the numbers.
    pub(super) fn horizontal_ticks(&self, length: f64) -> (Vec<Tick>, Option<String>) {
        if self.categories.is_empty() {
            let fitting = (2..=MOST_INTERVALS + 1).rev().map(|it| self.ticks(it)).find(|ticks| fit(ticks, length));
            return (fitting.unwrap_or_else(|| self.ticks(1)), None);
        }

        let slot = length / self.categories.len() as f64;
        let (labels, key) = self.category_labels(slot - LABEL_GAP / 2.0);
        let widest = labels.iter().map(|label| text_width(label)).fold(0.0, f64::max);
        let every = libm::ceil((widest + LABEL_GAP / 2.0) / slot).max(1.0) as usize;
        let ticks = labels.into_iter().enumerate().map(|(place, label)| (self.place(place as f64), label));
        (ticks.step_by(every).collect(), key)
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
}
