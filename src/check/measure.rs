//! Measured values, their limits, and their digits.

use std::cmp::Ordering;
use std::fmt;

use partita_kernel::Span;

/// The denominator of all ratios: 99.9% is 999,000,000.
pub const BILLION: u64 = 1_000_000_000;

/// A measured value or a limit. `Display` prints every digit.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Measure {
    Count(u64),
    /// A part of a whole, in parts per billion.
    Share(u64),
    /// A plain number, in billionths.
    Ratio(u128),
    Duration(Span),
    /// The duration of a wait that did not end.
    Never,
}

/// The number of decimals that prints any measure exactly.
pub const ALL_DECIMALS: u32 = 9;

impl Measure {
    /// Compares two measures; `None` if only one of them is a duration.
    pub fn compare(self, other: Self) -> Option<Ordering> {
        let key = |measure| match measure {
            Self::Count(count) => (false, u128::from(count) * u128::from(BILLION)),
            Self::Share(share) => (false, share.into()),
            Self::Ratio(ratio) => (false, ratio),
            Self::Duration(span) => (true, span.as_nanos().into()),
            Self::Never => (true, u128::MAX),
        };
        let (one, other) = (key(self), key(other));
        (one.0 == other.0).then(|| one.1.cmp(&other.1))
    }

    /// Returns the number of decimals that the measure has in the unit in which it is printed.
    const fn scale(self) -> u32 {
        match self {
            Self::Count(_) | Self::Never => 0,
            Self::Share(_) => 7,
            Self::Ratio(_) => 9,
            Self::Duration(span) => match span.as_nanos() {
                0..1_000 => 0,
                1_000..1_000_000 => 3,
                1_000_000..1_000_000_000 => 6,
                _ => 9,
            },
        }
    }
}

impl fmt::Display for Measure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (value, unit) = match *self {
            Self::Count(count) => return write!(f, "{count}"),
            Self::Duration(span) => return write!(f, "{span}"),
            Self::Never => return f.write_str("never"),
            Self::Share(share) => (u128::from(share), "%"),
            Self::Ratio(ratio) => (ratio, ""),
        };
        let one = 10u128.pow(self.scale());
        let (whole, mut fraction, mut width) = (value / one, value % one, self.scale() as usize);
        if fraction == 0 {
            return write!(f, "{whole}{unit}");
        }
        while fraction.is_multiple_of(10) {
            (fraction, width) = (fraction / 10, width - 1);
        }
        write!(f, "{whole}.{fraction:0width$}{unit}")
    }
}

/// A measure in a sentence, with the rounding that it has in JSON.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Number {
    pub value: Measure,
    pub decimals: u32,
    is_rounded_up: bool,
}

impl Number {
    /// A number with all its digits.
    pub const fn exact(value: Measure) -> Self {
        Self { value, decimals: ALL_DECIMALS, is_rounded_up: false }
    }

    /// Returns the value with at most this number of decimals.
    pub fn rounded(self, decimals: u32) -> Measure {
        let step = 10u128.pow(self.value.scale().saturating_sub(decimals));
        let round = |value: u128| if self.is_rounded_up { value.div_ceil(step) * step } else { value / step * step };
        let narrow = |value: u64| u64::try_from(round(value.into())).unwrap_or(value);
        match self.value {
            Measure::Share(share) => Measure::Share(narrow(share)),
            Measure::Ratio(ratio) => Measure::Ratio(round(ratio)),
            Measure::Duration(span) => Measure::Duration(Span::from_nanos(narrow(span.as_nanos()))),
            whole @ (Measure::Count(_) | Measure::Never) => whole,
        }
    }
}

impl From<Measure> for Number {
    /// Rounds pessimistically: a share is rounded down, and a ratio, which is a cost, is rounded up.
    fn from(value: Measure) -> Self {
        match value {
            Measure::Share(_) => Self { value, decimals: 4, is_rounded_up: false },
            Measure::Ratio(_) => Self { value, decimals: 2, is_rounded_up: true },
            _ => Self::exact(value),
        }
    }
}

impl fmt::Display for Number {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.rounded(self.decimals).fmt(f)
    }
}

/// The bound that an expectation sets for its measured value.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Limit {
    pub bound: Measure,
    /// Whether the bound is a maximum.
    pub is_upper: bool,
    /// The quantile that the bound applies to, in parts per billion.
    pub quantile: Option<u64>,
}

impl Limit {
    pub const fn at_most(bound: Measure) -> Self {
        Self { bound, is_upper: true, quantile: None }
    }

    pub const fn at_least(bound: Measure) -> Self {
        Self { bound, is_upper: false, quantile: None }
    }

    /// Whether a value is on the wrong side of the bound.
    pub fn is_exceeded_by(self, value: Measure) -> bool {
        value.compare(self.bound) == Some(if self.is_upper { Ordering::Greater } else { Ordering::Less })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rounding_never_flatters() {
        let check = |measure, expected: &str| assert_eq!(Number::from(measure).to_string(), expected);
        check(Measure::Share(BILLION), "100%");
        check(Measure::Share(999_999_999), "99.9999%");
        check(Measure::Share(999_000_000), "99.9%");
        check(Measure::Share(0), "0%");
        check(Measure::Share(50_000_000), "5%");
        check(Measure::Ratio(1_000_000_001), "1.01");
        check(Measure::Ratio(10_000_000_000), "10");
        check(Measure::Duration(Span::from_nanos(2_000_001)), "2.000001ms");
    }

    #[test]
    fn decimals_count_in_the_printed_unit() {
        let check = |measure, expected: &str| assert_eq!(Number::exact(measure).rounded(3).to_string(), expected);
        check(Measure::Duration(Span::from_nanos(11_033_148_311)), "11.033s");
        check(Measure::Duration(Span::from_nanos(490_328_999)), "490.328ms");
        check(Measure::Duration(Span::from_nanos(1_001)), "1.001us");
        check(Measure::Share(2_066_115), "0.206%");
        check(Measure::Ratio(1_050_999_999), "1.05");
    }

    #[test]
    fn only_measures_of_one_dimension_compare() {
        let limit = Limit::at_most(Measure::Duration(Span::from_secs(1)));
        assert!(limit.is_exceeded_by(Measure::Never));
        assert!(!limit.is_exceeded_by(Measure::Count(u64::MAX)));
        assert_eq!(Measure::Share(BILLION).compare(Measure::Count(1)), Some(Ordering::Equal));
    }
}
