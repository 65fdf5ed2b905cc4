//! Quantities with units, in exact decimal arithmetic: `"250ms"`, `"200/s"`, `"20%"`, `"4KiB"`, `"10Mbit/s"`.
//!
//! No floating point is used, so a run uses exactly the file's values, to the nanosecond and to the part per billion.
//! Each reader returns an exact integer or an error.

mod number;
mod time;

use partita_host::Drift;
use partita_kernel::Span;

use number::{Decimal, Misfit, gcd, signed, split_number, split_sign, unknown_unit};
pub(crate) use time::{amount_in, signed_duration};
pub use time::{duration, in_one_unit, measured_nanos, time_unit};

/// An average rate of `events` per `per`, in lowest terms: `"0.5/s"` is 1 per 2 s. It lies between one event per nanosecond and one
/// per maximum [`Span`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Frequency {
    /// The number of events.
    pub events: u64,
    /// The period.
    pub per: Span,
}

/// A unit's name, and its size as a multiple of the smallest unit.
type Unit = (&'static str, u64);

const DRIFT_UNITS: &[Unit] = &[("ppb", 1), ("ppm", 1_000), ("%", 10_000_000)];
const SIZE_UNITS: &[Unit] = &[
    ("B", 1),
    ("kB", 1_000),
    ("KiB", 1 << 10),
    ("MB", 1_000_000),
    ("MiB", 1 << 20),
    ("GB", 1_000_000_000),
    ("GiB", 1 << 30),
];
/// In bits a second.
const BANDWIDTH_UNITS: &[Unit] = &[
    ("bit/s", 1),
    ("kbit/s", 1_000),
    ("Mbit/s", 1_000_000),
    ("Gbit/s", 1_000_000_000),
    ("B/s", 8),
    ("kB/s", 8_000),
    ("KiB/s", 8 << 10),
    ("MB/s", 8_000_000),
    ("MiB/s", 8 << 20),
    ("GB/s", 8_000_000_000),
    ("GiB/s", 8 << 30),
];

/// Ratios and drifts are counted in parts per billion.
const BILLION: u64 = 1_000_000_000;

/// By how much a clock runs fast (or slow, if negative), such as `50ppm`.
pub(crate) fn drift(text: &str) -> Result<Drift, String> {
    let (negative, magnitude) = split_sign(text);
    let (decimal, unit) = split_unit(magnitude, DRIFT_UNITS)?;
    let parts = decimal.times(unit).map_err(|misfit| misfit.says("a part per billion"))?;
    let says = "a clock runs forwards: its drift must be above -100% and at most 1000%";
    signed(negative, parts).ok().and_then(Drift::from_ppb).ok_or_else(|| says.to_owned())
}

/// A rate such as `200/s`, `12000/min` or `200 rps`; more than zero.
pub(crate) fn rate(text: &str) -> Result<Frequency, String> {
    let (decimal, unit) = time::split_rate(text)?;
    if decimal.mantissa == 0 {
        return Err("a rate must be above zero".into());
    }
    // mantissa / 10^scale events in `unit`: mantissa events in unit x 10^scale.
    let per = 10_u128.checked_pow(decimal.scale).and_then(|power| power.checked_mul(unit.nanos.into()));
    let (events, per) = match per {
        Some(per) => (decimal.mantissa / gcd(decimal.mantissa, per), per / gcd(decimal.mantissa, per)),
        None => return Err("too many decimal places".into()),
    };
    match (u64::try_from(events), u64::try_from(per)) {
        (Ok(events), Ok(per)) if events <= per => Ok(Frequency { events, per: Span::from_nanos(per) }),
        (_, Ok(_)) => Err("a rate must be at most one event per nanosecond".into()),
        (_, Err(_)) => Err("too many decimal places".into()),
    }
}

/// A rate that may be zero, in events per second.
pub(crate) fn rate_or_zero(text: &str) -> Result<f64, String> {
    if time::split_rate(text)?.0.mantissa == 0 {
        return Ok(0.0);
    }
    rate(text).map(|Frequency { events, per }| events as f64 * 1e9 / per.as_nanos() as f64)
}

/// Returns the events per second of a rate such as `200/s`, if the text is one.
pub fn per_second(text: &str) -> Option<f64> {
    rate_or_zero(text).ok()
}

/// A percentage such as `20%` or `99.9%`, in parts per billion of one; at most 100%.
pub(crate) fn percentage(text: &str) -> Result<u64, String> {
    let (decimal, unit) = split_unit(text, &[("%", 10_000_000)])?;
    ratio_of(decimal, unit)
}

/// A JSON number from 0 to 1, in parts per billion.
pub(crate) fn ratio(number: &str) -> Result<u64, String> {
    ratio_of(Decimal::of_number(number)?, BILLION)
}

fn ratio_of(decimal: Decimal, unit: u64) -> Result<u64, String> {
    match decimal.times(unit) {
        Ok(parts) if parts <= BILLION => Ok(parts),
        Ok(_) | Err(Misfit::TooLarge) => Err("a ratio must be at most 1, that is 100%".into()),
        Err(misfit) => Err(misfit.says("a part per billion")),
    }
}

/// A size such as `512B`, `4KiB`, `1MB`, in bytes.
pub(crate) fn size(text: &str) -> Result<u64, String> {
    let (decimal, unit) = split_unit(text, SIZE_UNITS)?;
    decimal.times(unit).map_err(|misfit| misfit.says("a byte"))
}

/// A bandwidth such as `10Mbit/s` or `1MiB/s`, in bytes a second; more than zero.
pub(crate) fn bandwidth(text: &str) -> Result<u64, String> {
    let (decimal, unit) = split_unit(text, BANDWIDTH_UNITS)?;
    match decimal.times(unit).map_err(|misfit| misfit.says("a bit a second"))? {
        0 => Err("a bandwidth must be above zero".into()),
        bits if bits % 8 != 0 => Err("a bandwidth must be a whole number of bytes per second".into()),
        bits => Ok(bits / 8),
    }
}

/// A whole number, however it is written: `3`, `3.0`, `3e0`.
pub(crate) fn integer(number: &str) -> Result<i64, String> {
    let (negative, magnitude) = split_sign(number);
    signed(negative, Decimal::of_number(magnitude)?.times(1).map_err(|misfit| misfit.says("one"))?)
}

/// Parses a non-negative whole number in any notation.
pub(crate) fn count(number: &str) -> Result<u64, String> {
    Decimal::of_number(number)?.times(1).map_err(|misfit| misfit.says("one"))
}

/// Parses a non-negative JSON number into billionths.
pub(crate) fn billionths(number: &str) -> Result<u128, String> {
    if let Ok(whole) = count(number) {
        return Ok(u128::from(whole) * u128::from(BILLION));
    }
    Decimal::of_number(number)?.times(BILLION).map(u128::from).map_err(|misfit| misfit.says("a billionth"))
}

/// Parses a number without sign or exponent, an optional space, and one of the units.
fn split_unit(text: &str, units: &[Unit]) -> Result<(Decimal, u64), String> {
    let (decimal, name) = split_number(text)?;
    let Some(&(_, factor)) = units.iter().find(|(unit, _)| *unit == name) else {
        let names: Vec<&str> = units.iter().map(|(name, _)| *name).collect();
        return Err(unknown_unit(name, names.iter().copied().find(|unit| unit.eq_ignore_ascii_case(name)), &names));
    };
    Ok((decimal, factor))
}

/// The kind of quantity that a unit measures.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum UnitKind {
    Duration,
    PositiveDuration,
    SignedDuration,
    DurationOrPercentile,
    Drift,
    Rate,
    Size,
    Bandwidth,
}

/// The regular expression (ECMA 262, as JSON Schema has it) of a number with one of the quantity's units.
pub(crate) fn pattern(quantity: UnitKind) -> String {
    const ANY: &str = "(0|[1-9][0-9]*)(\\.[0-9]+)?";
    const POSITIVE: &str = "([1-9][0-9]*(\\.[0-9]+)?|0\\.0*[1-9][0-9]*)";
    let names = |units: &[Unit]| units.iter().map(|(name, _)| *name).collect::<Vec<_>>().join("|");
    let (number, units) = match quantity {
        UnitKind::Duration | UnitKind::PositiveDuration => return format!("^{}$", time::duration_pattern()),
        UnitKind::SignedDuration => return format!("^-?{}$", time::duration_pattern()),
        UnitKind::DurationOrPercentile => {
            return format!("^({}|\\s*p(100(\\.0+)?|[1-9]?[0-9](\\.[0-9]+)?)\\s*)$", time::duration_pattern());
        }
        UnitKind::Drift => (format!("-?{ANY}"), names(DRIFT_UNITS)),
        UnitKind::Rate => (POSITIVE.to_owned(), time::rate_units_pattern()),
        UnitKind::Size => (ANY.to_owned(), names(SIZE_UNITS)),
        UnitKind::Bandwidth => (POSITIVE.to_owned(), names(BANDWIDTH_UNITS)),
    };
    format!("^{number}\\s?({units})$")
}

/// The regular expression of a duration of zero. The schema of a positive duration excludes it with `not`, because not every
/// validator supports lookahead.
pub(crate) const ZERO_PATTERN: &str = "^[^1-9]*$";

/// The regular expression of a percentage.
pub(crate) const PERCENTAGE_PATTERN: &str = "^(100(\\.0+)?|[1-9]?[0-9](\\.[0-9]+)?)\\s?%$";

#[cfg(test)]
mod tests;
