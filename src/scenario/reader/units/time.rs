//! Durations and rates in their usual spellings: `"1h30m"`, `"90 sec"`, `"200/s"`, `"200 rps"`.
//!
//! The readers and the regular expressions of the schema use the same tables, so they accept the same texts.

use partita_kernel::Span;

use super::number::{Decimal, Misfit, signed, split_number, split_sign, unknown_unit};

/// A unit of time.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct TimeUnit {
    pub(super) nanos: u64,
    /// Messages use the first symbol.
    symbols: &'static [&'static str],
    /// The names that may also end in `s`.
    words: &'static [&'static str],
}

const SECOND: TimeUnit = TimeUnit { nanos: 1_000_000_000, symbols: &["s"], words: &["sec", "second"] };
const MINUTE: TimeUnit = TimeUnit { nanos: 60 * SECOND.nanos, symbols: &["m"], words: &["min", "minute"] };

/// The units in ascending order. Microseconds are also written with the micro sign or the Greek letter.
const UNITS: [TimeUnit; 7] = [
    TimeUnit { nanos: 1, symbols: &["ns"], words: &["nsec", "nanosecond"] },
    TimeUnit { nanos: 1_000, symbols: &["us", "\u{b5}s", "\u{3bc}s"], words: &["usec", "microsecond"] },
    TimeUnit { nanos: 1_000_000, symbols: &["ms"], words: &["msec", "millisecond"] },
    SECOND,
    MINUTE,
    TimeUnit { nanos: 60 * MINUTE.nanos, symbols: &["h"], words: &["hr", "hour"] },
    TimeUnit { nanos: 24 * 60 * MINUTE.nanos, symbols: &["d"], words: &["day"] },
];

/// The texts between the number of a rate and its unit of time.
const PER: [&str; 5] = ["/", "per ", "req/", "requests/", "ops/"];

/// The abbreviations of rates, with their units of time.
const ABBREVIATED: [(&str, TimeUnit); 4] = [("rps", SECOND), ("qps", SECOND), ("tps", SECOND), ("rpm", MINUTE)];

impl TimeUnit {
    fn named(name: &str) -> Option<Self> {
        let singular = name.strip_suffix('s').unwrap_or(name);
        UNITS.into_iter().find(|unit| unit.symbols.contains(&name) || unit.words.contains(&singular))
    }

    /// The unit of time in the unit of a rate, such as `/s` or `rps`.
    fn of_rate(name: &str) -> Option<Self> {
        let abbreviated = ABBREVIATED.into_iter().find(|(known, _)| *known == name).map(|(_, unit)| unit);
        abbreviated.or_else(|| PER.iter().find_map(|per| Self::named(name.strip_prefix(per)?)))
    }

    const fn symbol(self) -> &'static str {
        self.symbols[0]
    }

    /// Its names as the alternatives of a regular expression.
    fn pattern(self) -> String {
        format!("{}|({})s?", self.symbols.join("|"), self.words.join("|"))
    }
}

/// Parses a duration such as `250ms`, `1.5s`, `2 min` or `1h30m`.
///
/// # Errors
///
/// If the string is invalid. The message says why, and shows the syntax.
pub fn duration(text: &str) -> Result<Span, String> {
    sum_of_parts(text).map(|(nanos, _)| Span::from_nanos(nanos))
}

/// Parses the unit of a series of times: the name of a unit, such as `ms`, or a tick, such as `100ns`.
///
/// # Errors
/// If the text is neither.
pub fn time_unit(text: &str) -> Result<Span, String> {
    let unit =
        if text.starts_with(|c: char| c.is_ascii_digit()) { duration(text)? } else { duration(&format!("1{text}"))? };
    if unit.is_zero() { Err("a unit must be longer than zero".to_owned()) } else { Ok(unit) }
}

/// Converts a measured number of units to nanoseconds, rounded half up; `None` if the text is no number, or a negative one.
///
/// Plain decimals are exact, because a Unix time in nanoseconds has more digits than a double.
pub fn measured_nanos(number: &str, unit: Span) -> Option<u128> {
    const MOST_DECIMALS: usize = 18;

    let unit = u128::from(unit.as_nanos());
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    if let Ok(whole) = whole.parse::<u64>()
        && fraction.bytes().all(|byte| byte.is_ascii_digit())
    {
        let digits = &fraction[..fraction.len().min(MOST_DECIMALS)];
        let (parts, of) = (digits.parse::<u64>().unwrap_or(0), 10_u128.pow(digits.len() as u32));
        return Some(u128::from(whole) * unit + (u128::from(parts) * unit + of / 2) / of);
    }

    let number = number.parse::<f64>().ok().filter(|number| number.is_finite() && *number >= 0.0)?;
    Some((number * unit as f64 + 0.5) as u128)
}

/// Returns a duration in nanoseconds, and the unit of its last part.
fn sum_of_parts(mut text: &str) -> Result<(u64, TimeUnit), String> {
    let (mut sum, mut before) = (0_u64, None::<TimeUnit>);
    loop {
        let (number, rest) = split_number(without_leading_zeros(text))?;
        let (name, next) = rest.split_at(rest.find(|c: char| c.is_ascii_digit()).unwrap_or(rest.len()));
        let name = if next.is_empty() { name } else { name.strip_suffix(char::is_whitespace).unwrap_or(name) };
        let Some(unit) = TimeUnit::named(name) else {
            let lower = name.to_ascii_lowercase();
            let near = TimeUnit::named(&lower).map(|_| lower.as_str());
            return Err(unknown_unit(name, near, &UNITS.map(TimeUnit::symbol)));
        };
        match before {
            Some(before) if before == unit => {
                return Err(format!("the unit {} occurs twice: write the sum of the two parts", unit.symbol()));
            }
            Some(before) if before.nanos < unit.nanos => {
                let (larger, smaller) = (unit.symbol(), before.symbol());
                return Err(format!(
                    "{larger} must come before {smaller}: write the largest unit first, as in 1h30m"
                ));
            }
            _ => before = Some(unit),
        }
        let nanos = number.times(unit.nanos).and_then(|part| sum.checked_add(part).ok_or(Misfit::TooLarge));
        sum = nanos.map_err(|misfit| match misfit {
            Misfit::TooLarge => "it is too long: a duration is at most about 584 years".to_owned(),
            Misfit::TooFine => misfit.says("a nanosecond"),
        })?;
        if next.is_empty() {
            return Ok((sum, unit));
        }
        text = next;
    }
}

/// The parts of a duration may be padded, as in `1h05m`.
fn without_leading_zeros(mut text: &str) -> &str {
    while let [b'0', b'0'..=b'9', ..] = text.as_bytes() {
        text = &text[1..];
    }
    text
}

/// A duration that may be negative, such as `-50ms`, in nanoseconds. The sign applies to all its parts.
pub(crate) fn signed_duration(text: &str) -> Result<i64, String> {
    let (negative, magnitude) = split_sign(text);
    signed(negative, duration(magnitude)?.as_nanos())
}

/// Returns the number of a rate, and its unit of time.
pub(super) fn split_rate(text: &str) -> Result<(Decimal, TimeUnit), String> {
    let (number, name) = split_number(text)?;
    let unit = TimeUnit::of_rate(name).ok_or_else(|| {
        let lower = name.to_ascii_lowercase();
        let near = TimeUnit::of_rate(&lower).map(|_| lower.as_str());
        unknown_unit(name, near, &["/ms", "/s", "/m", "/h", "rps"])
    })?;
    Ok((number, unit))
}

/// Rewrites the ends of a range of durations or rates so that each is one number with the same unit: `30s` and `1m30s` become
/// `30s` and `90s`. Returns `None` if they have that form already, or are not two durations or two rates.
pub fn in_one_unit(ends: [&str; 2]) -> Option<[String; 2]> {
    let [one, other] = ends.map(|end| split_number(split_sign(end).1).ok().map(|(_, unit)| unit));
    if one == other && one.is_some_and(|unit| !unit.contains(|c: char| c.is_ascii_digit())) {
        return None;
    }
    durations_in_one_unit(ends).or_else(|| rates_in_one_unit(ends))
}

/// Uses the smallest unit that is written, or a smaller one if the ends are not whole numbers in it.
fn durations_in_one_unit(ends: [&str; 2]) -> Option<[String; 2]> {
    let [one, other] = ends.map(split_sign).map(|(negative, text)| Some((negative, sum_of_parts(text).ok()?)));
    let ends = [one?, other?];
    let fits = |unit: &TimeUnit| {
        ends.iter().all(|(_, (nanos, written))| unit.nanos <= written.nanos && nanos.is_multiple_of(unit.nanos))
    };
    let unit = UNITS.into_iter().rfind(fits)?;
    Some(ends.map(|(negative, (nanos, _))| {
        format!("{}{}{}", if negative { "-" } else { "" }, nanos / unit.nanos, unit.symbol())
    }))
}

/// Uses the longer unit of time, which is a multiple of the shorter one.
fn rates_in_one_unit(ends: [&str; 2]) -> Option<[String; 2]> {
    let ends = [split_rate(ends[0]).ok()?, split_rate(ends[1]).ok()?];
    let (_, unit) = ends.into_iter().max_by_key(|(_, unit)| unit.nanos)?;
    let [one, other] = ends.map(|(Decimal { mantissa, scale }, written)| {
        let (count, places) = (mantissa.checked_mul((unit.nanos / written.nanos).into())?, scale as usize);
        let power = 10_u128.checked_pow(scale)?;
        let number = format!("{}.{:0places$}", count / power, count % power);
        Some(format!("{}/{}", number.trim_end_matches('0').trim_end_matches('.'), unit.symbol()))
    });
    Some([one?, other?])
}

/// Converts a duration or a rate to a number of `unit`. Returns `None` if the unit is one of another quantity.
pub(crate) fn amount_in(text: &str, unit: &str) -> Option<f64> {
    if let Some(unit) = TimeUnit::named(unit) {
        return Some(duration(text).ok()?.as_nanos() as f64 / unit.nanos as f64);
    }
    let (Decimal { mantissa, scale }, written) = split_rate(text).ok()?;
    let per = 10_u128.checked_pow(scale)? as f64 * written.nanos as f64;
    Some(mantissa as f64 * TimeUnit::of_rate(unit)?.nanos as f64 / per)
}

/// The regular expression of a duration, without anchors. The word boundary excludes an empty text and a leading space.
pub(super) fn duration_pattern() -> String {
    let parts = UNITS.iter().rev().map(|unit| format!("(\\s?[0-9]+(\\.[0-9]+)?\\s?({}))?", unit.pattern()));
    format!("\\b{}", parts.collect::<String>())
}

/// The units of a rate as the alternatives of a regular expression.
pub(super) fn rate_units_pattern() -> String {
    let abbreviated = ABBREVIATED.map(|(name, _)| name).join("|");
    format!("{abbreviated}|({})({})", PER.join("|"), UNITS.map(TimeUnit::pattern).join("|"))
}
